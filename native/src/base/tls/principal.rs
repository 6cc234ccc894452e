//! `ssl.principal.mapping.rules`, which turn a certificate's distinguished name into a user name (KIP-371, Kafka:
//! `SslPrincipalMapper`).

use regex_lite::{Captures, Regex};

/// One rule at the start of the text, up to and including the comma after it.
const RULE: &str = r"^(?:DEFAULT\s*|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)\s*)(?:,\s*|$)";

#[derive(Debug)]
pub(super) struct MappingRules(Vec<Rule>);

#[derive(Debug)]
enum Rule {
    /// Keeps the distinguished name.
    Default,
    /// Applies if `whole`, which is `pattern` anchored at both ends, matches.
    Replace { whole: Regex, pattern: Regex, replacement: String, case: Option<char> },
}

impl MappingRules {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let syntax = Regex::new(RULE).expect("a valid pattern");
        let (mut rules, mut rest) = (Vec::new(), text.trim());
        while !rest.is_empty() {
            let Some(found) = syntax.captures(rest) else {
                return Err(format!("expected DEFAULT or RULE:pattern/replacement/[LU] at `{rest}`"));
            };
            rules.push(match found.get(1).map(|pattern| pattern.as_str()) {
                None => Rule::Default,
                Some(pattern) => {
                    let compile = |text: &str| Regex::new(text).map_err(|error| format!("`{pattern}`: {error}"));
                    let (pattern, whole) = (compile(pattern)?, compile(&format!("^(?:{pattern})$"))?);
                    Rule::Replace { whole, pattern, replacement: found[2].to_owned(), case: found[3].chars().next() }
                }
            });
            rest = rest[found[0].len()..].trim_start_matches([',', ' ']);
        }
        Ok(Self(rules))
    }

    /// Returns the user name that the first matching rule gives.
    pub(super) fn apply(&self, name: &str) -> Option<String> {
        self.0.iter().find_map(|rule| match rule {
            Rule::Default => Some(name.to_owned()),
            Rule::Replace { whole, pattern, replacement, case } => whole.is_match(name).then(|| {
                let user = replace_all(pattern, name, replacement);
                match case {
                    Some('L') => user.to_lowercase(),
                    Some(_) => user.to_uppercase(),
                    None => user,
                }
            }),
        })
    }
}

/// Java's `String.replaceAll`, which also replaces an empty match that directly follows another match.
fn replace_all(pattern: &Regex, text: &str, replacement: &str) -> String {
    let (mut result, mut copied, mut from) = (String::new(), 0, Some(0));
    while let Some(groups) = from.and_then(|from| pattern.captures_at(text, from)) {
        let found = groups.get(0).expect("group 0 is the match");
        result.push_str(&text[copied..found.start()]);
        expand(&groups, replacement, &mut result);
        copied = found.end();
        from =
            if found.is_empty() { text[copied..].chars().next().map(|c| copied + c.len_utf8()) } else { Some(copied) };
    }
    result + &text[copied..]
}

/// Appends `replacement` with its group references resolved. A reference to a missing group stays as it is written.
fn expand(groups: &Captures<'_>, replacement: &str, result: &mut String) {
    let mut chars = replacement.chars();
    while let Some(c) = chars.next() {
        let rest = chars.as_str();
        match (c, (c == '$').then(|| reference(groups, rest)).flatten()) {
            ('\\', _) => result.extend(chars.next()),
            (_, Some((len, text))) => {
                result.push_str(text);
                chars = rest[len..].chars();
            }
            _ => result.push(c),
        }
    }
}

/// Resolves the `{name}` or the longest group number at the start of `text`. Returns its length and the group's text.
fn reference<'a>(groups: &Captures<'a>, text: &str) -> Option<(usize, &'a str)> {
    if let Some((name, _)) = text.strip_prefix('{').and_then(|rest| rest.split_once('}')) {
        return Some((name.len() + 2, groups.name(name)?.as_str()));
    }
    (1..=text.bytes().take_while(u8::is_ascii_digit).count()).rev().find_map(|len| {
        let number = text[..len].parse().ok().filter(|number| *number < groups.len())?;
        Some((len, groups.get(number).map_or("", |group| group.as_str())))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_matching_rule_names_the_user() {
        let several = "RULE:^CN=(.*?),OU=Services.*$/$1/L, RULE:^CN=([^,]*),OU=([^,]*)$/$1@$2/U,DEFAULT";
        for (rules, name, user) in [
            (several, "CN=Billing,OU=Services,O=Shop", Some("billing")),
            (several, "CN=ann,OU=ops", Some("ANN@OPS")),
            (several, "O=Shop", Some("O=Shop")),
            ("RULE:CN=a/b/", "CN=ab", None),
            ("", "CN=a", None),
            (r"RULE:^CN=(\w+)\/(\w+)$/$2\/$1/", "CN=a/b", Some("b/a")),
            ("RULE:^CN=(?<user>.*)$/${user}-$10-$2/", "CN=a", Some("a-a0-$2")),
            ("RULE:(.*)/x$1/", "CN=é", Some("xCN=éx")),
        ] {
            assert_eq!(MappingRules::parse(rules).unwrap().apply(name).as_deref(), user, "{rules}");
        }
    }

    #[test]
    fn a_malformed_rule_is_rejected() {
        for rules in ["default", "DEFAULT/L", "RULE:a/b", "RULE:a/b/X", "RULE:(/b/", "RULE:a)(b/c/", "DEFAULT,x"] {
            assert!(MappingRules::parse(rules).is_err(), "{rules}");
        }
    }
}

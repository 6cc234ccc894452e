//! Finds the passwords and tokens in a command line or in settings, so that they stay out of links and reports.

use std::{ops::Range, sync::LazyLock};

use regex_lite::Regex;

/// A pattern for the end of the name of a variable, option or setting that holds a secret.
pub const NAME: &str = "(?:password|passwd|passphrase|[_.-]pass|_pwd|secret|token|(?:api|access|secret|private|keystore)[_.-]?key|user[_.-]info|(?-i:[A-Z]_KEY))";

/// In each, the first group that takes part in a match is the secret.
static PATTERNS: LazyLock<[Regex; 8]> = LazyLock::new(|| {
    // A JAAS entry within double quotes has escaped ones.
    let quoted = r#"\\"(.*?)\\"|'\\''(.*?)'\\''|'([^'\n]*)'|"((?:[^"\\\n]|\\.)*)""#;
    let value = format!(r#"(?:{quoted}|([^\s'"]+))"#);
    [
        // A SCRAM credential of `kafka-configs` ends only at its bracket.
        r#"\[(?:[\w.]+=[^\],]*,)*password=(?:"([^"]*)"|([^\]]+))\]"#.into(),
        r"(?s)PRIVATE KEY-----(.+?)-----END".into(),
        format!(r#"(?i)(?:{NAME}|;pwd)(?: ?= ?|["']: ?){value}"#),
        // `PlainLoginModule` lists the password of each user.
        format!(r"\buser_[\w.-]+=(?:{quoted})"),
        format!(r"(?i)(?:--[\w.-]*{NAME} +|authorization: \w+ ){value}"),
        format!(r#"(?:(?:mysql|mariadb)\b[^|;]*? -p|redis-cli\b[^|;]*? -a |(?:mongosh|cqlsh|sqlcmd)\b[^|;]*? -[pP] ){value}"#),
        format!(r#"(?: -u| --user) ["']?[^\s:]+:{value}"#),
        // A URL, or a data source name such as Go's.
        r#"://[^\s:/]*:(\S+)@|(?:^|[\s='"])[\w.-]+:([^\s/]\S*)@(?:tcp|unix)\("#.into(),
    ]
    .map(|pattern: String| Regex::new(&pattern).expect("a fixed pattern"))
});

/// Returns the places of the secrets in `text`, without their quotes. They are in order, and do not overlap.
pub fn find(text: &str) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    for captures in PATTERNS.iter().flat_map(|pattern| pattern.captures_iter(text)) {
        let Some(secret) = captures.iter().skip(1).flatten().next().map(|it| it.range()) else { continue };
        // An earlier pattern knows better where a secret ends.
        let at = found.partition_point(|known| known.end <= secret.start);
        if !secret.is_empty() && found.get(at).is_none_or(|next| next.start >= secret.end) {
            found.insert(at, secret);
        }
    }
    found
}

/// Returns `text` with what `stand_in` gives for each of its secrets.
pub fn replace(text: &str, mut stand_in: impl FnMut(&str) -> String) -> String {
    let mut replaced = String::new();
    let mut end = 0;
    for secret in find(text) {
        replaced += &text[end..secret.start];
        replaced += &stand_in(&text[secret.clone()]);
        end = secret.end;
    }
    replaced + &text[end..]
}

#[cfg(test)]
mod tests {
    use super::replace;

    #[test]
    fn a_secret_is_replaced_and_its_surroundings_stay() {
        for template in [
            "kafka-configs --add-config SCRAM-SHA-512=[password=#],SCRAM-SHA-256=[iterations=8192,password=#]",
            r##"--producer-property 'sasl.jaas.config=Module required username="ana" password="#";'"##,
            r##"--producer-property "sasl.jaas.config=Module required password=\"#\" user_bob=\"#\";""##,
            "sasl.jaas.config=Module required clientId='shop' clientSecret='#';",
            "ssl.keystore.password=#\nssl.keystore.type=PKCS12",
            "env STRIPE_KEY=# DSN=app:#@tcp(db)/shop ./run postgres://app:#@db/shop",
            r##"{"apiKey": "#"}"##,
        ] {
            assert_eq!(replace(&template.replace('#', "hunter2"), |_| "#".into()), template);
        }
        assert_eq!(replace("SCRAM-SHA-256=[password=two words,more]", |_| "#".into()), "SCRAM-SHA-256=[password=#]");
    }

    #[test]
    fn ordinary_settings_are_no_secrets() {
        let text = "--property parse.key=true --property key.separator=: user_id=7 voters=1:9093@host key=ana";
        assert_eq!(replace(text, |_| "#".into()), text);
    }
}

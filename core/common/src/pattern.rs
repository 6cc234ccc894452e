//! Regular expressions supplied by clients and users, matched in linear time as with Kafka's RE2/J.

use regex_lite::{Regex, RegexBuilder};

/// The longest accepted pattern, in bytes.
const MAX_PATTERN_BYTES: usize = 16 * 1024;
/// The maximum size in bytes of a compiled regular expression. The limit bounds the matching time, which is
/// proportional to the compiled size times the length of the text.
const MAX_COMPILED_BYTES: usize = 128 * 1024;

/// A regular expression that must match the whole text, like Java's `Matcher.matches`.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

/// The reason why a pattern was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    #[error("the pattern is too large")]
    TooLarge,
    /// The pattern uses a construct that Java's `java.util.regex` supports but this engine does not, such as
    /// look-around or a backreference.
    #[error("{0}")]
    Unsupported(String),
    #[error("{0}")]
    Syntax(String),
}

impl Pattern {
    pub fn new(pattern: &str) -> Result<Self, PatternError> {
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(PatternError::TooLarge);
        }
        let pattern = expand_quotes(pattern);
        // Compile the bare pattern first, because the anchoring group would make an unbalanced pattern such as `a)|(b`
        // valid.
        compile(&pattern)?;
        compile(&format!(r"\A(?:{pattern})\z")).map(Self)
    }

    pub fn matches(&self, text: &str) -> bool {
        self.0.is_match(text)
    }
}

fn compile(pattern: &str) -> Result<Regex, PatternError> {
    // The library's errors have no kind, only a message.
    RegexBuilder::new(pattern).size_limit(MAX_COMPILED_BYTES).build().map_err(|error| match error.to_string() {
        message if message.contains("size limit") => PatternError::TooLarge,
        message if message.ends_with("not supported") => PatternError::Unsupported(message),
        message => PatternError::Syntax(message),
    })
}

/// Replaces each `\Q...\E`, the output of Java's `Pattern.quote`, with the escaped literal.
fn expand_quotes(pattern: &str) -> String {
    let mut expanded = String::with_capacity(pattern.len());
    let mut rest = pattern;
    while let Some((before, after)) = rest.split_once('\\') {
        expanded.push_str(before);
        if let Some(quoted) = after.strip_prefix('Q') {
            let (literal, after) = quoted.split_once(r"\E").unwrap_or((quoted, ""));
            expanded.push_str(&regex_lite::escape(literal));
            rest = after;
        } else {
            let mut chars = after.chars();
            expanded.push('\\');
            expanded.extend(chars.next());
            rest = chars.as_str();
        }
    }
    expanded + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn matches(pattern: &str, text: &str) -> bool {
        Pattern::new(pattern).unwrap().matches(text)
    }

    #[test]
    fn a_pattern_matches_the_whole_text() {
        for (pattern, text) in [
            ("or.*", "orders"),
            ("a|ab", "ab"),
            (r"pay-\d{2}", "pay-07"),
            ("(?i)[a-c]+", "CAB"),
            (r"\Qa.b(\E.*", "a.b(c"),
            (r"a\\Q", r"a\Q"),
            ("[a-z0-9._-]{1,249}", "my.topic"),
        ] {
            assert!(matches(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [("orders", "orders2"), ("a|b", "ab"), (r"\Qa.b", "axb"), ("a", "a\n"), ("", "a")] {
            assert!(!matches(pattern, text), "{pattern} {text}");
        }
    }

    /// Checks that a pattern with many wildcards matches quickly. A backtracking matcher would take exponential time.
    #[test]
    fn repeated_wildcards_do_not_backtrack() {
        let id = "payments-service-instance-0000000001";
        assert!(!matches(&format!("{}z", ".*".repeat(200)), id));
        assert!(matches(&format!("{}1", ".*".repeat(200)), id));
    }

    #[test]
    fn errors_name_their_kind() {
        let error = |pattern: &str| Pattern::new(pattern).unwrap_err();
        for pattern in ["[", "a)|(b", "*a", "a\\"] {
            assert!(matches!(error(pattern), PatternError::Syntax(_)), "{pattern}");
        }
        for pattern in ["(?!a).*", r"(a)\1", r"\p{L}"] {
            assert!(matches!(error(pattern), PatternError::Unsupported(_)), "{pattern}");
        }
        assert_eq!(error("((a{100}){100}){100}"), PatternError::TooLarge);
        assert_eq!(error(&"a".repeat(MAX_PATTERN_BYTES + 1)), PatternError::TooLarge);
    }
}

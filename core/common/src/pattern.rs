//! Regular expressions supplied by clients and users, matched in linear time as with Kafka's RE2/J.

mod class;
mod translate;

use regex_lite::{Regex, RegexBuilder};

/// The longest accepted pattern, in bytes.
const MAX_PATTERN_BYTES: usize = 16 * 1024;
/// The maximum size in bytes of a compiled regular expression. The limit bounds the matching time, which is
/// proportional to the compiled size times the length of the text.
const MAX_COMPILED_BYTES: usize = 128 * 1024;

/// A regular expression that must match the whole text, like Java's `Matcher.matches`.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Dialect {
    Re2,
    Java,
}

/// The reason why a pattern was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    #[error("the pattern is too large")]
    TooLarge,
    /// The pattern uses a construct of its dialect that this engine lacks, such as a Unicode class or Java's look-around.
    #[error("{0}")]
    Unsupported(String),
    #[error("{0}")]
    Syntax(String),
}

impl Pattern {
    /// Compiles a pattern in the syntax of RE2/J, which Kafka's coordinators use.
    pub fn new(pattern: &str) -> Result<Self, PatternError> {
        Self::compile(pattern, Dialect::Re2)
    }

    /// Compiles a pattern in the syntax of `java.util.regex`, which Kafka's tools use. It matches as in Java if the text
    /// is printable ASCII and not empty, as topic names are.
    pub fn java(pattern: &str) -> Result<Self, PatternError> {
        Self::compile(pattern, Dialect::Java)
    }

    pub fn matches(&self, text: &str) -> bool {
        self.0.is_match(text)
    }

    fn compile(pattern: &str, dialect: Dialect) -> Result<Self, PatternError> {
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(PatternError::TooLarge);
        }
        let anchored = format!(r"\A(?:{})\z", translate::translate(pattern, dialect)?);
        // The translation is valid, so only the limits on size and nesting can reject it.
        RegexBuilder::new(&anchored)
            .size_limit(MAX_COMPILED_BYTES)
            .build()
            .map(Self)
            .map_err(|_| PatternError::TooLarge)
    }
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
        for pattern in ["(?!a).*", r"(a)\1", r"\p{L}", "a++"] {
            assert!(matches!(Pattern::java(pattern), Err(PatternError::Unsupported(_))), "{pattern}");
        }
        for pattern in ["[".repeat(10_000), "(".repeat(5000) + &")".repeat(5000)] {
            assert_eq!(Pattern::java(&pattern).unwrap_err(), PatternError::TooLarge);
        }
        assert_eq!(error("((a{100}){100}){100}"), PatternError::TooLarge);
        assert_eq!(error(&"a".repeat(MAX_PATTERN_BYTES + 1)), PatternError::TooLarge);
    }
}

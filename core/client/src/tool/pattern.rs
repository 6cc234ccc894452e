//! Regular expressions for topic names (Kafka: `TopicFilter.IncludeList`).

use lab_common::pattern::Pattern;

use super::cluster::{Stop, failed};

/// Compiles a topic filter into a regular expression. Commas are treated as `|`, and spaces and enclosing quotes are
/// dropped.
pub(super) fn topic_filter(text: &str) -> Result<Pattern, Stop> {
    let regex = text.trim().replace(',', "|").replace(' ', "");
    compile(regex.trim_matches(['"', '\'']))
}

/// Compiles a regular expression in Java's syntax.
pub(super) fn compile(regex: &str) -> Result<Pattern, Stop> {
    Pattern::java(regex).or_else(|error| failed(format!("{regex} is an invalid regex: {error}")))
}

#[cfg(test)]
mod tests {
    use super::topic_filter;

    #[test]
    fn a_filter_is_a_regular_expression_with_commas() {
        let matches = |filter, name| topic_filter(filter).unwrap().matches(name);
        for (filter, name) in [("or.*", "orders"), ("'a , b'", "b"), ("my\\.t", "my.t"), ("(a|b)-[0-9]+", "b-12")] {
            assert!(matches(filter, name), "{filter} {name}");
        }
        for (filter, name) in [("orders", "orders2"), ("my\\.t", "myxt"), ("o.+", "o"), ("", "a")] {
            assert!(!matches(filter, name), "{filter} {name}");
        }
        assert!(topic_filter("[").is_err() && topic_filter("*").is_err());
    }
}

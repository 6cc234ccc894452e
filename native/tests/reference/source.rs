//! Reads lists from source files whose items are private, or whose crate this test cannot link.

use std::fs;

use regex_lite::Regex;

/// Returns the text of `file`, whose path starts at the repository.
pub(crate) fn read(file: &str) -> String {
    fs::read_to_string(crate::repository().join(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

/// Returns the groups of each match of `pattern` in `text`. Fails without a match, so that a table cannot become empty
/// unnoticed when the code changes its shape.
#[track_caller]
pub(crate) fn find_all<'a, const N: usize>(text: &'a str, pattern: &str) -> Vec<[&'a str; N]> {
    let found: Vec<_> = Regex::new(pattern).unwrap().captures_iter(text).map(|groups| groups.extract().1).collect();
    assert!(!found.is_empty(), "the source no longer matches {pattern}");
    found
}

/// Returns the expression of the constant `name` in `file`.
#[track_caller]
pub(crate) fn constant(file: &str, name: &str) -> String {
    let text = read(file);
    let [expression] = find_all(&text, &format!(r"(?s)const {name}: [^=]+=\s+(.*?);\n"))[0];
    expression.to_owned()
}

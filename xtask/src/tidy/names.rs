//! Rules for identifiers: standard terms, and no display text read as data.

use proc_macro2::{TokenStream, TokenTree};

/// Words that a variable, function or type may not be named with, and the term to use. Fields are exempt, because
/// stored data and JSON output have their names.
const BANNED: [(&str, &str); 19] = [
    ("asked", "request"),
    ("boss", "incident"),
    ("ghost", "baseline"),
    ("hammer", "input_fuzz"),
    ("life", "incarnation"),
    ("mishap", "anomaly"),
    ("packed", "compressed"),
    ("promise", "invariant"),
    ("refuse", "reject"),
    ("said", "output"),
    ("seam", "machine"),
    ("sitting", "attempt"),
    ("story", "history"),
    ("tape", "recorder"),
    ("told", "reported"),
    ("trouble", "error"),
    ("wanted", "expected"),
    ("wish", "spec"),
    ("zoo", "mutations"),
];
const DECLARATIONS: [&str; 8] = ["let", "mut", "for", "fn", "struct", "enum", "mod", "const"];

/// Fields that hold text for people, and the operations that would read it as data.
const DISPLAY_TEXT: [&str; 4] = ["label", "said", "last_error", "mark"];
const PARSING: [&str; 7] = ["contains", "starts_with", "ends_with", "strip_prefix", "split", "split_once", "find"];

/// Returns a message for each violation in `code`, the content of `file`.
pub(super) fn check(file: &str, code: TokenStream) -> Vec<String> {
    let (mut tokens, mut complaints) = (Vec::new(), Vec::new());
    flatten(code, &mut tokens);
    let tokens: Vec<&str> = tokens.iter().map(String::as_str).collect();
    for at in 0..tokens.len() {
        match tokens[at..] {
            [keyword, name, ..] if DECLARATIONS.contains(&keyword) => {
                let name = name.trim_start_matches("is_").trim_end_matches('s');
                let found = BANNED.iter().find(|(word, _)| name.eq_ignore_ascii_case(word.trim_end_matches('s')));
                complaints.extend(found.map(|(word, term)| format!("`{word}`: use a standard term, such as `{term}`")));
            }
            [owner, ".", field, a, b, c, ..]
                if DISPLAY_TEXT.contains(&field) && owner != "self" && !file.contains("tests") =>
            {
                let is_compared = matches!((a, b), ("=" | "!", "=")) && c.starts_with('"');
                let is_parsed = is_compared || a == "." && PARSING.contains(&b);
                complaints.extend(is_parsed.then(|| format!("`{owner}.{field}` is display text: read a typed field")));
            }
            _ => {}
        }
    }
    complaints
}

pub(super) fn flatten(code: TokenStream, tokens: &mut Vec<String>) {
    for token in code {
        match token {
            TokenTree::Group(group) => flatten(group.stream(), tokens),
            token => tokens.push(token.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn names_are_checked_but_not_text_or_released_fields() {
        let count = |code: &str| super::check("a.rs", code.parse().unwrap()).len();
        assert_eq!(count("let (told, a) = b; struct Wish; fn is_wanted() {}"), 3);
        assert_eq!(count(r#"let history = (typed.said, "let told", frame.label.len()); // let told"#), 0);
        assert_eq!(count(r#"frame.label.contains("granted") || frame.label != "OK""#), 2);
    }
}

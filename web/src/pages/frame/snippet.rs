//! A step's Java code, with the current line highlighted.

use lab_lessons::format::scene::Snippet;
use yew::prelude::*;

const KEYWORDS: [&str; 15] = [
    "catch", "class", "else", "false", "finally", "for", "if", "new", "null", "public", "return", "true", "try", "var",
    "while",
];

/// Renders a line of Java with syntax highlighting for keywords and comments.
fn java(line: &str) -> Html {
    let (code, comment) = line.split_at(line.find("// ").unwrap_or(line.len()));
    let word = |word: &str| {
        let name = word.trim_end_matches([' ', '(', ')']);
        html! { if KEYWORDS.contains(&name) { <em>{ name }</em>{ &word[name.len()..] } } else { { word } } }
    };
    html! { <>{ for code.split_inclusive([' ', '(', ')']).map(word) }if !comment.is_empty() { <span>{ comment }</span> }</> }
}

pub(crate) fn snippet(snippet: &Snippet) -> Html {
    let line = |(index, text): (usize, &str)| {
        let is_current = index == snippet.current;
        html! { <li class={is_current.then_some("is-current")} aria-current={is_current.then_some("step")}><code>{ java(text) }</code></li> }
    };
    html! { <ol class="ls-code" aria-label="Java code">{ for snippet.text.lines().enumerate().map(line) }</ol> }
}

//! Renders the lab's own messages as HTML, and explains the glossary's terms. `markdown` renders a lesson's text.

use lab_lessons::{
    course::glossary::{self, Piece},
    format::words::{Inline, inline},
};
use yew::prelude::*;

/// Renders plain text with a button for each glossary term that is not `known` yet. A `familiar` term looks like any
/// other word, and is explained only when it is pointed at.
pub(crate) fn linked(text: &str, known: &mut Vec<&'static str>, familiar: &[&str]) -> Html {
    let mut pieces = glossary::find(text, known).into_iter().peekable();
    let mut html = Vec::new();
    while let Some(piece) = pieces.next() {
        html.push(match piece {
            Piece::Text(text) => html! { { text } },
            Piece::Word(form, word) if familiar.contains(&word.name) => {
                html! { <span class="ls-familiar" data-word={word.name}>{ form }</span> }
            }
            Piece::Word(form, word) => {
                let mut suffix = "";
                if let Some(Piece::Text(rest)) = pieces.peek_mut() {
                    (suffix, *rest) = split_suffix(rest);
                }
                let button = html! {
                    <button type="button" class="word" data-word={word.name} aria-description={word.means}>{ form }</button>
                };
                unbroken(button, suffix)
            }
        });
    }
    html.into_iter().collect()
}

/// Splits the text after a term into what belongs on the term's line, such as a full stop or `'s`, and the rest.
pub(crate) fn split_suffix(text: &str) -> (&str, &str) {
    text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()))
}

/// Keeps `suffix` on the line of `button`. Browsers may break a line after a button, even before a word joiner.
pub(crate) fn unbroken(button: Html, suffix: &str) -> Html {
    if suffix.is_empty() {
        button
    } else {
        html! { <span class="ls-unbroken">{ button }{ suffix }</span> }
    }
}

/// Renders a message with its bold and code spans, but no glossary links.
pub(crate) fn filled(text: &str) -> Html {
    styled(inline(text))
}

pub(super) fn styled(spans: Vec<Inline>) -> Html {
    let span = |span| match span {
        Inline::Plain(text) | Inline::Tie { text, .. } => html! { { text } },
        Inline::Code(text) => html! { <code>{ text }</code> },
        Inline::Strong(text) => html! { <b>{ text }</b> },
    };
    spans.into_iter().map(span).collect()
}

//! Renders a lesson's text as HTML.

use lab_lessons::{
    Inline,
    glossary::{self, Piece},
    inline,
};
use yew::prelude::*;

const WORD_JOINER: char = '\u{2060}';

/// Renders a paragraph of lesson text as HTML, with links for glossary terms. Variables in `text` must already be
/// substituted. `known` lists the terms that have been linked already, which are not linked again.
pub fn explained(text: &str, known: &mut Vec<&'static str>) -> Html {
    let pieces = inline(text).into_iter().map(|piece| match piece {
        Inline::Plain(text) | Inline::Tie { text, .. } => linked(&text, known),
        Inline::Code(text) => html! { <code>{ text }</code> },
        Inline::Strong(text) => html! { <b>{ linked(&text, known) }</b> },
    });
    pieces.collect()
}

fn linked(text: &str, known: &mut Vec<&'static str>) -> Html {
    let mut after_word = false;
    let pieces = glossary::find(text, known).into_iter().map(|piece| match piece {
        // A line can break after a button, so join the punctuation to it.
        Piece::Text(text) if std::mem::take(&mut after_word) && text.starts_with(['.', ',', ':', ';', '?', '!', ')']) => {
            html! { { format!("{WORD_JOINER}{text}") } }
        }
        Piece::Text(text) => html! { { text } },
        Piece::Word(form, word) => {
            after_word = true;
            html! { <button type="button" class="word" data-word={word.name} aria-description={word.means}>{ form }</button> }
        }
    });
    pieces.collect()
}

/// Renders lesson text, whose variables are already substituted, as HTML with bold and code spans but no glossary
/// links.
pub fn filled(text: &str) -> Html {
    inline(text)
        .into_iter()
        .map(|piece| match piece {
            Inline::Plain(text) | Inline::Tie { text, .. } => html! { { text } },
            Inline::Code(text) => html! { <code>{ text }</code> },
            Inline::Strong(text) => html! { <b>{ text }</b> },
        })
        .collect()
}

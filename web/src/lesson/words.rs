//! The words of a lesson as HTML, with their values.

use lab_lessons::{
    Inline,
    glossary::{self, Piece},
    inline,
};
use yew::prelude::*;

const WORD_JOINER: char = '\u{2060}';

/// One paragraph whose values are filled in.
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
        // A full stop does not begin a line: a button could end before it.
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

/// Text whose values are filled in already.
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

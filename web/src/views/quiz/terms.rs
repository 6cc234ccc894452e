//! Explains the terms of a Beginner question that its own sentences do not link: those of its picture and its options.

use lab_common::{order::Order, text::capitalize};
use lab_lessons::{
    course::glossary::{self, Piece, Word},
    questions::quiz::Question,
    step::DrawnQuestion,
};
use yew::prelude::*;

use crate::{state::lab::ActiveQuestion, views::widgets::text::linked};

const BEGINNER: &str = "B";
/// The number of a picture's terms whose definitions stand below it. The others are one press away.
const DEFINED: usize = 2;

/// Returns the terms of `text` that are not `known` yet.
fn found(text: &str, known: &mut Vec<&'static str>) -> Vec<&'static Word> {
    let word = |piece| if let Piece::Word(_, word) = piece { Some(word) } else { None };
    glossary::find(&text.replace(['`', '='], " "), known).into_iter().filter_map(word).collect()
}

fn buttons(label: &'static str, words: &[&Word]) -> Html {
    let names = Vec::from_iter(words.iter().map(|word| word.name)).join(", ");
    html! { if !words.is_empty() { <p class="qz-terms">{ label }{ linked(&names, &mut Vec::new(), &[]) }</p> } }
}

pub(super) fn of_options(question: &Question) -> Html {
    let mut known = Vec::new();
    found(&question.stem, &mut known);
    let words = Vec::from_iter(question.options.iter().flat_map(|option| found(&option.text, &mut known)));
    html! { if question.level == BEGINNER { { buttons("Terms in the options: ", &words) } } }
}

pub(super) fn of_picture(active: &ActiveQuestion, drawn: &DrawnQuestion) -> Html {
    if !active.question.as_ref().is_ok_and(|question| question.level == BEGINNER) {
        return Html::default();
    }
    let mut words = found(&drawn.labels(), &mut Vec::new());
    // The glossary is in teaching order, so a beginner is least likely to know its last terms.
    words.order_by_key(|word| glossary::words().iter().rev().position(|it| it == *word));

    let (defined, others) = words.split_at(words.len().min(DEFINED));
    let definition = |word: &&Word| {
        let sentence = word.means.split_inclusive(". ").next().unwrap_or_default();
        html! { <p class="qz-terms"><b>{ format!("{}: ", if word.name.contains('.') { word.name.into() } else { capitalize(word.name) }) }</b>{ linked(sentence, &mut vec![word.name], &[]) }</p> }
    };
    html! { <div class="qz-glossary">{ for defined.iter().map(definition) }{ buttons("Also in the picture: ", others) }</div> }
}

//! Explains the terms of a question that its own sentences do not link: those of its picture and its options.

use lab_common::{order::Order, text::capitalize};
use lab_lessons::{
    course::glossary::{self, Piece, Word},
    questions::{quiz::Question, reply::Kind},
    step::DrawnQuestion,
};
use yew::prelude::*;

use crate::{state::lab::ActiveQuestion, views::widgets::text::linked};

const BEGINNER: &str = "B";
/// Only this level has no help. A Beginner interview also asks questions of the level between the two.
const ADVANCED: &str = "A";
/// The number of a picture's terms whose definitions stand below it for a beginner. The others are one press away.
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
    let shows_options = !matches!(question.kind, Kind::Words | Kind::Number);
    html! { if shows_options && question.level != ADVANCED { { buttons("Terms in the options: ", &words) } } }
}

pub(super) fn of_picture(active: &ActiveQuestion, drawn: &DrawnQuestion) -> Html {
    let level = active.question.as_ref().map_or(ADVANCED, |question| &question.level);
    if level == ADVANCED {
        return Html::default();
    }
    let mut words = found(&drawn.labels(), &mut Vec::new());
    // The glossary is in teaching order, so a beginner is least likely to know its last terms.
    words.order_by_key(|word| glossary::words().iter().rev().position(|it| it == *word));

    let (defined, others) = words.split_at(if level == BEGINNER { words.len().min(DEFINED) } else { 0 });
    let label = if defined.is_empty() { "Terms in the picture: " } else { "Also in the picture: " };
    let definition = |word: &&Word| {
        let sentence = word.means.split_inclusive(". ").next().unwrap_or_default();
        html! { <p class="qz-terms"><b>{ format!("{}: ", if word.name.contains('.') { word.name.into() } else { capitalize(word.name) }) }</b>{ linked(sentence, &mut vec![word.name], &[]) }</p> }
    };
    html! { <div class="qz-glossary">{ for defined.iter().map(definition) }{ buttons(label, others) }</div> }
}

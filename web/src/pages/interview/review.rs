//! What is due for review: the key points that the learner did not tick, and questions of every kind.

use lab_common::{order::Order, sorted::SortedSet};
use lab_lessons::{
    course::{entry, is_loaded},
    interview::answers::{self, EvidenceKind, KeyPoint},
};
use yew::prelude::*;

use crate::{
    base::route::Review,
    state::saved::{Answer, Readiness, SavedProgress, Scoring},
    views::widgets::markdown::formatted,
};

/// The most open questions that are asked again at a time.
const MAX_QUESTIONS: usize = 8;
/// The number of missed questions that are listed before "more".
const SHOWN_QUESTIONS: usize = 5;

/// Returns the latest answer to each question that is due, in the order in which a candidate of `level` should review.
pub(super) fn due<'a>(saved: &'a SavedProgress, readiness: &Readiness, level: &str) -> Vec<&'a Answer> {
    let mut due = Vec::new();
    let concepts = saved.due(js_sys::Date::now());
    let mut questions = SortedSet::new();
    for answer in saved.answers.iter().rev() {
        let is_latest = questions.insert(answer.key());
        // A right answer to another question about the same concept does not correct a mistake.
        let is_due =
            !answer.right || concepts.contains_key(&answer.concept) && saved.latest(&answer.concept) == Some(answer);
        // A teacher's lesson can be opened only while it is being served.
        if is_latest && is_due && (answer.teaching_lesson().is_some() || is_loaded(&answer.lesson)) {
            due.push(((readiness.priority(answer, level), !answer.sure), answer));
        }
    }

    due.order_by_key(|(rank, _)| *rank);
    due.into_iter().map(|(_, answer)| answer).collect()
}

/// Renders the key points that the learner missed. Each stays listed until a later answer covers it.
pub(super) fn missed_points(due: &[&Answer]) -> Html {
    let mut ids = Vec::new();
    let mut rows = Vec::new();
    for answer in due {
        let Some(model) = answers::get(&answer.quiz) else { continue };
        let points = Vec::from_iter(model.points.iter().filter(|it| answer.missed.contains(&it.text)).map(point));
        if !points.is_empty() {
            ids.push(model.id.clone());
            rows.push(
                html! { <div><h3>{ formatted(&model.question) }</h3><ul class="iv-missed">{ for points }</ul></div> },
            );
        }
    }
    if rows.is_empty() {
        return Html::default();
    }

    ids.truncate(MAX_QUESTIONS);
    html! {
        <section class="ui-card rd-card iv-due" aria-label="Key points to review">
            <header class="rd-heading">
                <h2>{ "Key points to review" }</h2>
                <a class="ui-button" href={Review::Questions(ids).address()}>{ "Answer these questions again" }</a>
            </header>
            <p class="iv-note">{ "You did not tick these. Each stays here until a later answer covers it." }</p>
            <div class="rd-points" role="group" aria-label="Key points" tabindex="0">{ for rows }</div>
        </section>
    }
}

/// Renders the questions that are due, each with a link that asks it again.
pub(super) fn questions(due: &[&Answer]) -> Html {
    let rows = |right: bool| Vec::from_iter(due.iter().filter(|it| it.right == right).map(|it| question(it)));
    let folded = |rows: Vec<Html>, label: &str| {
        html! { if !rows.is_empty() { <details><summary>{ format!("{} {label}", rows.len()) }</summary><ul>{ for rows }</ul></details> } }
    };
    let mut missed = rows(false);
    let more = missed.split_off(missed.len().min(SHOWN_QUESTIONS));
    let note = match missed.is_empty() {
        true => "Questions that you miss in lessons, Quiz me and interviews appear here.",
        false => "Your level and your weakest topics come first. A right answer removes a question from this list.",
    };
    html! {
        <section class="ui-card rd-card iv-review" id="review" tabindex="-1" aria-label="Review next">
            <h2>{ "Review next" }</h2>
            <p class="iv-note">{ note }</p>
            <ul>{ for missed }</ul>
            { folded(more, "more that you missed") }
            { folded(rows(true), "that you knew, and could refresh") }
        </section>
    }
}

fn question(answer: &Answer) -> Html {
    let model = answers::get(&answer.quiz);
    let text = match (model, answer.step()) {
        (Some(model), _) => model.question.clone(),
        _ if !answer.stem.is_empty() => answer.stem.clone(),
        (None, Some(step)) => format!("The prediction of the step “{step}”"),
        (None, None) => format!("A question about {}", answer.concept),
    };
    let lesson = answer.teaching_lesson().map(|lesson| {
        let href = model.map_or_else(|| format!("#lesson={}", lesson.name), |model| model.link.address());
        html! { <>{ " · " }<a {href}>{ format!("Lesson: {}", lesson.title) }</a></> }
    });
    html! {
        <li>
            <a href={Review::Questions(vec![answer.key()]).address()}>{ formatted(&text) }</a>
            <small>{ answer.topic() }if answer.scoring == Scoring::Untaught { { " · not counted" } }{ lesson }</small>
        </li>
    }
}

/// Renders a key point, with a link to the step or question that teaches it.
fn point(point: &KeyPoint) -> Html {
    let link = point.evidence.as_ref().and_then(|evidence| {
        let href = match evidence.kind {
            EvidenceKind::Question => format!("#question={}/{}", evidence.lesson, evidence.name),
            _ => format!("#lesson={}&step={}", evidence.lesson, evidence.name),
        };
        Some(html! { <>{ " · " }<a {href}>{ entry(&evidence.lesson)?.title }</a></> })
    });
    html! { <li>{ formatted(&point.text) }{ link }</li> }
}

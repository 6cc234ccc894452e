//! The view of progress that the setup and the report share: each topic's standing, with the counts behind it.

use lab_lessons::course::catalog::course_entries;
use yew::prelude::*;

use crate::{
    base::icon::Glyph,
    state::saved::{RECENT, Readiness, SOLID, SavedProgress, Standing, Topic},
};

/// Renders the report's card with every topic.
pub(super) fn overview(readiness: &Readiness, saved: &SavedProgress) -> Html {
    html! {
        <section class="ui-card rd-card" aria-label="Your topics">
            <header class="rd-heading"><h2>{ "Your topics" }</h2>{ totals(readiness) }</header>
            { tiles(&readiness.topics, saved) }
            { rule() }
        </section>
    }
}

pub(super) fn tiles(topics: &[Topic], saved: &SavedProgress) -> Html {
    html! { <ul class="rd-topics">{ for topics.iter().map(|topic| html! { <li>{ tile(topic, saved) }</li> }) }</ul> }
}

pub(super) fn tile(topic: &Topic, saved: &SavedProgress) -> Html {
    let (class, glyph) = match topic.standing() {
        Standing::Solid => ("is-solid", Some("done")),
        Standing::RightSoFar => ("is-right", Some("half")),
        Standing::Weak => ("is-weak", Some("x")),
        Standing::NotAsked => ("is-new", None),
    };
    html! {
        <span class={classes!("rd-topic", class)}>
            <b>{ topic.name }</b>
            <span class="rd-standing">if let Some(name) = glyph { <Glyph {name} /> }{ standing(topic) }</span>
            <span class="rd-counts">{ for counts(topic, saved).into_iter().map(|text| html! { <span>{ text }</span> }) }</span>
        </span>
    }
}

/// Returns what a tile shows below the topic's name, for a screen reader.
pub(super) fn description(topic: &Topic, saved: &SavedProgress) -> String {
    format!("{}. {}", standing(topic), counts(topic, saved).join(", "))
}

pub(super) fn totals(readiness: &Readiness) -> Html {
    let count = |standing| readiness.with_standing(standing).len();
    let [solid, right, weak, new] =
        [Standing::Solid, Standing::RightSoFar, Standing::Weak, Standing::NotAsked].map(count);
    html! { <p class="iv-note">{ format!("{solid} solid, {right} right so far, {weak} weak, {new} not yet asked. Solid means that {SOLID} of your last {RECENT} marked questions were right.") }</p> }
}

pub(super) fn rule() -> Html {
    let text = "These counts cover all your lessons, quizzes and interviews. Each question counts once. A right answer replaces \
        a wrong one only a day or more later. A lesson's first guesses do not count. \
        “With all points” counts the answers in which you ticked every key point. These are self-assessed, so they cannot make a \
        topic solid. None of this predicts the result of a real interview.";
    html! { <p class="iv-note rd-rule">{ text }</p> }
}

fn standing(topic: &Topic) -> &'static str {
    match topic.standing() {
        Standing::Solid => "Solid",
        Standing::RightSoFar => "Right so far",
        Standing::Weak => "Weak",
        Standing::NotAsked => "Not yet asked",
    }
}

fn counts(topic: &Topic, saved: &SavedProgress) -> Vec<String> {
    let mut counts = Vec::new();
    for (tally, name) in [(topic.marked, "correct"), (topic.self_assessed, "with all points")] {
        if tally.of > 0 {
            counts.push(format!("{} of {} {name}", tally.right, tally.of));
        }
    }

    if counts.is_empty() {
        let lessons = course_entries().iter().filter(|lesson| lesson.module == topic.name);
        let done = lessons.clone().filter(|lesson| saved.has_passed(lesson.name)).count();
        counts.push(format!("{done} of {} lessons done", lessons.count()));
    }
    counts
}

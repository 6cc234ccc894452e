//! The report of a finished interview: its scores, what to do next, and what to review.

use lab_common::text::count;
use lab_lessons::interview::{InterviewOptions, MINUTES};
use yew::prelude::*;

use super::{ViewProps, results, review, setup, topics};
use crate::{
    base::hooks::use_heading,
    state::{
        context::use_lab,
        driver,
        lab::InterviewKind,
        library::Loading,
        saved::{Advice, Readiness, SavedProgress, Topic, use_saved_progress},
    },
};

/// The most topics that the report's first card shows.
const SHOWN_TOPICS: usize = 2;

/// The topics with which the report suggests going on, and the interview that its main button begins.
struct NextStep {
    heading: String,
    button: &'static str,
    kind: InterviewKind,
    topics: Vec<Topic>,
}

impl NextStep {
    fn of(advice: Advice, has_clock: bool) -> Option<Self> {
        let (heading, button, topics) = match advice {
            Advice::Practise(topics) if topics.len() == 1 => ("Your weak topic", "Practise this topic", topics),
            Advice::Practise(topics) => ("Your two weakest topics", "Practise these two topics", topics),
            Advice::Confirm(topics) if topics.len() == 1 => ("Not solid yet", "Make this topic solid", topics),
            Advice::Confirm(topics) => ("Not solid yet", "Make these two topics solid", topics),
            Advice::NewTopics(topics) => {
                let heading = format!("{} not yet asked", count(topics.len(), "topic"));
                let kind = if has_clock { InterviewKind::Timed } else { InterviewKind::Untimed };
                return Some(Self { heading, button: "Go on to new topics", kind, topics });
            }
            Advice::AllSolid => return None,
        };
        Some(Self { heading: heading.into(), button, kind: InterviewKind::Practice, topics })
    }
}

#[component]
pub(super) fn Report(ViewProps { interview }: &ViewProps) -> Html {
    let lab = use_lab();
    let heading = use_heading();
    let saved = use_saved_progress();
    let loading = use_state(Loading::default);

    let attempt = &interview.attempt;
    let readiness = Readiness::of(&saved);
    let next = NextStep::of(readiness.advice(attempt.is_faultless()), attempt.clock.is_some());
    let due = review::due(&saved, &readiness, &attempt.level);
    let answered = attempt.outcomes.iter().filter(|it| !it.is_follow_up && !it.is_about_cluster && !it.is_skipped);
    let praise = if attempt.is_faultless() { ", without a mistake" } else { "" };
    let note = if SavedProgress::persists() { " This report is saved until you start another interview." } else { "" };

    let main_button = |next: &NextStep| {
        let lab = lab.clone();
        let kind = next.kind;
        let report = loading.setter().to_callback();
        let options = InterviewOptions {
            level: attempt.level.clone(),
            modules: next.topics.iter().map(|topic| topic.name.into()).collect(),
            minutes: MINUTES[1],
            ..InterviewOptions::default()
        };

        let onclick = move |_| driver::begin_interview(&lab, kind, options.clone(), report.clone());
        html! { <button class="ui-button is-primary" disabled={matches!(*loading, Loading::Files { .. })} {onclick}>{ next.button }</button> }
    };
    let main_button = next.as_ref().map(main_button);
    html! {
        <div class="rd-page">
            <div class="rd-pair">
                <article class="ui-card rd-card rd-summary">
                    <header class="rd-heading"><h1 ref={heading} tabindex="-1">{ "Your results" }</h1>{ results::score(attempt) }</header>
                    <p class="iv-note">{ format!("You answered {} of {} questions{praise}.{note}", answered.count(), attempt.rounds.len()) }</p>
                    if let Some(NextStep { heading, topics, .. }) = &next {
                        <section aria-label={heading.clone()}>
                            <h2>{ heading }</h2>
                            { topics::tiles(&topics[..topics.len().min(SHOWN_TOPICS)], &saved) }
                        </section>
                    } else {
                        <section aria-label="Every topic is solid"><h2>{ "Every topic is solid" }</h2></section>
                    }
                    <footer>
                        { main_button }
                        <button class={classes!("ui-button", next.is_none().then_some("is-primary"))} onclick={move |_| lab.show_interview_setup(true)}>{ "Start a new interview" }</button>
                    </footer>
                    { setup::status(&loading, "") }
                </article>
                { review::missed_points(&due) }
            </div>
            { topics::overview(&readiness, &saved) }
            <div class="rd-pair is-uneven">
                { review::questions(&due) }
                if !attempt.outcomes.is_empty() { <div class="ui-card iv-card">{ results::answers(attempt, Some(&readiness)) }</div> }
            </div>
        </div>
    }
}

//! The report of a finished interview: its scores, the weakest topics, and what to review.

use lab_lessons::interview::InterviewOptions;
use yew::prelude::*;

use super::{ViewProps, results, review, setup, topics};
use crate::{
    base::hooks::use_heading,
    state::{
        context::use_lab,
        driver,
        lab::InterviewKind,
        library::Loading,
        saved::{Readiness, SavedProgress, use_saved_progress},
    },
};

#[component]
pub(super) fn Report(ViewProps { interview }: &ViewProps) -> Html {
    let lab = use_lab();
    let heading = use_heading();
    let saved = use_saved_progress();
    let loading = use_state(Loading::default);

    let attempt = &interview.attempt;
    let readiness = Readiness::of(&saved);
    let weakest = readiness.weakest();
    let due = review::due(&saved, &readiness, &attempt.level);
    let answered = attempt.outcomes.iter().filter(|it| !it.is_follow_up && !it.is_about_cluster && !it.is_skipped);
    let note = if SavedProgress::persists() { " This report is saved until you start another interview." } else { "" };

    let practise = {
        let lab = lab.clone();
        let report = loading.setter().to_callback();
        let modules = weakest.iter().map(|topic| topic.name.into()).collect();
        let options = InterviewOptions { level: attempt.level.clone(), modules, ..InterviewOptions::default() };
        move |_| driver::begin_interview(&lab, InterviewKind::Practice, options.clone(), report.clone())
    };
    html! {
        <div class="rd-page">
            <div class="rd-pair">
                <article class="ui-card rd-card rd-summary">
                    <header class="rd-heading"><h1 ref={heading} tabindex="-1">{ "Your results" }</h1>{ results::score(attempt) }</header>
                    <p class="iv-note">{ format!("You answered {} of {} questions.{note}", answered.count(), attempt.rounds.len()) }</p>
                    <section aria-label="Your two weakest topics">
                        <h2>{ "Your two weakest topics" }</h2>
                        { topics::tiles(&weakest, &saved) }
                    </section>
                    <footer>
                        <button class="ui-button is-primary" disabled={matches!(*loading, Loading::Files { .. })} onclick={practise}>{ "Practise these two topics" }</button>
                        <button class="ui-button" onclick={move |_| lab.show_interview_setup(true)}>{ "Start a new interview" }</button>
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

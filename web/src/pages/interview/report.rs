//! The report of a finished interview: its scores, what to do next, and what to review.

use lab_common::text::count;
use lab_lessons::{
    course::entry,
    interview::{LEVELS, question_count},
};
use yew::prelude::*;

use super::{ViewProps, results, review, setup, topics};
use crate::{
    base::hooks::use_heading,
    state::{
        context::use_lab,
        driver,
        lab::InterviewCommand,
        library::Loading,
        saved::{self, Advice, InterviewAttempt, Readiness, SOLID, SavedProgress, Topic, use_saved_progress},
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
    let steps = readiness.next_steps(attempt, &saved);
    let due = review::due(&saved, &readiness, &attempt.level);
    let answered = attempt.outcomes.iter().filter(|it| !it.is_follow_up && !it.is_about_cluster && !it.is_skipped);
    let praise = if attempt.is_faultless() { ", without a mistake" } else { "" };
    let note = if saved::persists() { " This report is saved until you start another interview." } else { "" };

    let button = |advice: &Advice| {
        let class = classes!("ui-button", (*advice == steps[0]).then_some("is-primary"));
        let label = label(advice)?;
        if let Advice::Lesson(name, _) = advice {
            return Some(html! { <a {class} href={format!("#lesson={name}")}>{ label }</a> });
        }

        let (kind, options) = advice.interview(attempt)?;
        let lab = lab.clone();
        let report = loading.setter().to_callback();
        let onclick = move |_| driver::begin_interview(&lab, kind, options.clone(), report.clone());
        Some(
            html! { <button {class} disabled={matches!(*loading, Loading::Files { .. })} {onclick}>{ label }</button> },
        )
    };
    let buttons = Vec::from_iter(steps.iter().filter_map(button));
    html! {
        <div class="rd-page">
            <div class="rd-pair">
                <article class="ui-card rd-card rd-summary">
                    <header class="rd-heading"><h1 ref={heading} tabindex="-1">{ "Your results" }</h1>{ results::score(attempt) }</header>
                    <p class="iv-note">{ format!("You answered {} of {} questions{praise}.{note}", answered.count(), attempt.rounds.len()) }</p>
                    { reason(&steps[0], attempt, &saved) }
                    <footer>
                        { for buttons }
                        <button class={classes!("ui-button", (steps[0] == Advice::AllSolid).then_some("is-primary"))} onclick={move |_| lab.send(InterviewCommand::ShowSetup(true))}>{ "Start a new interview" }</button>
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

/// Explains why a right answer may not have raised a weak topic's count.
const CORRECTIONS: &str = "A corrected mistake counts only a day or more later.";

/// Renders why the report gives this `advice`, and the topics that it concerns.
fn reason(advice: &Advice, attempt: &InterviewAttempt, saved: &SavedProgress) -> Html {
    let section = |heading: &str, note: &str, shown: &[Topic]| {
        html! {
            <section aria-label={heading.to_owned()}>
                <h2>{ heading }</h2>
                if !shown.is_empty() { { topics::tiles(shown, saved) } }
                if !note.is_empty() { <p class="iv-note">{ note }</p> }
            </section>
        }
    };

    match advice {
        Advice::Lesson(_, topic) => {
            let note = format!("This lesson teaches what you missed. {CORRECTIONS}");
            section("Study before you practise again", &note, &[*topic])
        }
        Advice::Practise(topics) if topics.len() == 1 => section("Your weak topic", CORRECTIONS, topics),
        Advice::Practise(topics) => section("Your two weakest topics", CORRECTIONS, topics),
        Advice::Confirm(topics) => section("Not solid yet", "", topics),
        Advice::NewTopics(topics) => {
            let questions = question_count(attempt.chosen_minutes());
            let names = Vec::from_iter(topics.iter().take(questions).map(|topic| topic.name));
            let note = format!("The next interview covers: {}.", names.join(", "));
            section(&format!("{} not yet asked", count(topics.len(), "topic")), &note, &[])
        }
        Advice::NextLevel(_) => section("Ready for the next level", "You have been asked about every topic.", &[]),
        Advice::AllSolid => section("Every topic is solid", "", &[]),
    }
}

/// Returns the label of the button that follows `advice`. A practice has a length of its own, so its label states it.
fn label(advice: &Advice) -> Option<String> {
    let practice = |text: &str, topics: &[Topic]| format!("{text} ({} questions)", topics.len() * (SOLID + 1));
    Some(match advice {
        Advice::Lesson(name, _) => format!("Take the lesson: {}", entry(name)?.title),
        Advice::Practise(topics) if topics.len() == 1 => practice("Practise this topic", topics),
        Advice::Practise(topics) => practice("Practise these two topics", topics),
        Advice::Confirm(topics) if topics.len() == 1 => practice("Make this topic solid", topics),
        Advice::Confirm(topics) => practice("Make these two topics solid", topics),
        Advice::NewTopics(_) => "Go on to new topics".into(),
        Advice::NextLevel(index) => format!("Go on to {}", LEVELS[*index].1),
        Advice::AllSolid => return None,
    })
}

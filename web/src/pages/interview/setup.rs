//! The form that starts an interview: level, length, clock and topics.

use std::collections::BTreeSet;

use lab_lessons::{
    course::catalog::course_entries,
    interview::{InterviewOptions, LEVELS, MINUTES, modules, question_count},
};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use super::{ViewProps, review, topics};
use crate::{
    base::{
        handlers::{on_submit, sets},
        hooks::use_heading,
    },
    state::{
        context::use_lab,
        driver,
        lab::{InterviewCommand, InterviewKind},
        library::Loading,
        saved::{Readiness, SavedProgress, Standing, Topic, use_saved_progress},
    },
};

#[component]
pub(super) fn Setup(ViewProps { interview }: &ViewProps) -> Html {
    let (lab, heading, saved) = (use_lab(), use_heading(), use_saved_progress());
    let options = use_state(|| {
        let level = LEVELS.iter().find(|(letter, _)| *letter == interview.attempt.level).unwrap_or(&LEVELS[0]).0;
        // A beginner who is taking the course cannot know the topics that it has yet to teach.
        let started = started_modules(&saved);
        let modules = if level == LEVELS[0].0 && !started.is_empty() { started } else { all_modules() };
        InterviewOptions { level: level.into(), modules, minutes: MINUTES[1], ..InterviewOptions::default() }
    });
    let has_clock = use_state(|| false);
    let loading = use_state(Loading::default);
    let onsubmit = {
        let options = options.clone();
        let has_clock = *has_clock;
        let report = loading.setter().to_callback();
        on_submit(&lab, move |lab| {
            let kind = if has_clock { InterviewKind::Timed } else { InterviewKind::Untimed };
            driver::begin_interview(lab, kind, (*options).clone(), report.clone());
        })
    };
    let is_busy = matches!(*loading, Loading::Files { .. });

    let level = |(letter, name): (&str, &'static str)| {
        choice(
            "level",
            name,
            None,
            options.level == letter,
            sets(&options, InterviewOptions { level: letter.into(), ..(*options).clone() }),
        )
    };
    let length = |minutes: usize| {
        let (name, detail) = (format!("{minutes} minutes"), format!("{} questions", question_count(minutes)));
        choice(
            "minutes",
            &name,
            Some(detail),
            options.minutes == minutes,
            sets(&options, InterviewOptions { minutes, ..(*options).clone() }),
        )
    };
    let toggle_clock = sets(&has_clock, !*has_clock);

    let readiness = Readiness::of(&saved);
    let due = review::due(&saved, &readiness, &options.level);
    let missed = due.iter().filter(|answer| !answer.right).count();
    let note = match options.modules.len() {
        0 => "Select at least one topic.".into(),
        count if count < readiness.topics.len() && options.modules == started_modules(&saved) => {
            format!("{count} of {} topics: those that you have started.", readiness.topics.len())
        }
        count => format!("{count} of {} topics. New and weak ones come first.", readiness.topics.len()),
    };
    html! {
        <div class="rd-page">
            <form class="ui-card iv-card iv-setup" aria-label="Interview" {onsubmit}>
                <header class="rd-heading">
                    <h1 ref={heading} tabindex="-1">{ "Interview practice" }</h1>
                    <p class="iv-note">{ "Predict what a cluster will do, and compare your own words with model answers." }</p>
                    if missed > 0 { <button type="button" class="ui-quiet" onclick={focus_review}>{ format!("{missed} to review") }</button> }
                    if !interview.attempt.rounds.is_empty() {
                        <button type="button" class="ui-quiet" onclick={move |_| lab.send(InterviewCommand::ShowSetup(false))}>{ "Back to your last results" }</button>
                    }
                </header>
                <div class="iv-pair">
                    <fieldset><legend>{ "Level" }</legend><div class="iv-choices">{ for LEVELS.into_iter().map(level) }</div></fieldset>
                    <fieldset><legend>{ "Length" }</legend><div class="iv-choices">{ for MINUTES.into_iter().map(length) }</div></fieldset>
                </div>
                { topic_choices(&options, &readiness, &saved) }
                <footer class="iv-footer">
                    <div>
                        <label class="iv-check"><input type="checkbox" checked={*has_clock} onchange={toggle_clock} />{ "Show a countdown clock" }</label>
                        { status(&loading, &note) }
                    </div>
                    <button class="ui-button is-primary" disabled={options.modules.is_empty() || is_busy}>{ "Begin" }</button>
                </footer>
            </form>
            if !due.is_empty() { <div class="rd-pair">{ review::missed_points(&due) }{ review::questions(&due) }</div> }
        </div>
    }
}

/// Renders the progress or the failure of an interview's downloads, or else `note`.
pub(super) fn status(loading: &Loading, note: &str) -> Html {
    let content = match loading {
        Loading::Idle => note.into(),
        Loading::Files { done, of } => {
            html! { <>{ "Preparing the questions… " }<progress aria-label="Downloads" max={of.to_string()} value={done.to_string()} /></> }
        }
        Loading::Failed(why) => html! { <b>{ why }</b> },
    };
    html! { <p class="iv-note rd-status" role="status">{ content }</p> }
}

/// Moves to the list of questions to review. A link would change the URL fragment, and so open another page.
fn focus_review(_: MouseEvent) {
    if let Some(list) = gloo::utils::document().get_element_by_id("review") {
        list.scroll_into_view();
        let _ = list.unchecked_ref::<HtmlElement>().focus();
    }
}

fn topic_choices(options: &UseStateHandle<InterviewOptions>, readiness: &Readiness, saved: &SavedProgress) -> Html {
    let with = |modules: BTreeSet<String>| InterviewOptions { modules, ..(**options).clone() };
    let shortcut = |label: &str, modules| html! { <button type="button" class="ui-quiet" onclick={sets(options, with(modules))}>{ label }</button> };
    let started = started_modules(saved);
    let weak = BTreeSet::from_iter(
        readiness.topics.iter().filter(|topic| topic.standing() == Standing::Weak).map(|topic| topic.name.to_owned()),
    );

    let tile = |topic: &Topic| {
        let checked = options.modules.contains(topic.name);
        let onchange = sets(options, with(&options.modules ^ &BTreeSet::from([topic.name.to_owned()])));
        html! {
            <label>
                <input type="checkbox" name="topic" aria-label={topic.name} aria-description={topics::description(topic, saved)} {checked} {onchange} />
                { topics::tile(topic, saved) }
            </label>
        }
    };
    html! {
        <fieldset aria-label="Topics">
            <div class="rd-heading">
                <h2>{ "Topics" }</h2>
                { topics::totals(readiness) }
                { shortcut("Select all", all_modules()) }
                { shortcut("Clear", BTreeSet::new()) }
                if !weak.is_empty() { { shortcut("Only weak", weak) } }
                if !started.is_empty() { { shortcut("Only started", started) } }
            </div>
            <div class="rd-topics">{ for readiness.topics.iter().map(tile) }</div>
            { topics::rule() }
        </fieldset>
    }
}

/// Returns the topics of which the learner has opened a lesson.
fn started_modules(saved: &SavedProgress) -> BTreeSet<String> {
    let is_started =
        |module: &String| course_entries().iter().any(|it| it.module == *module && saved.lessons.contains_key(it.name));
    all_modules().into_iter().filter(is_started).collect()
}

fn all_modules() -> BTreeSet<String> {
    modules().into_iter().map(String::from).collect()
}

/// Renders a radio button as a tile labelled `name`, with `detail` as its subtitle and accessible
/// description. `group` becomes the `name` attribute.
fn choice(group: &'static str, name: &str, detail: Option<String>, checked: bool, onchange: Callback<Event>) -> Html {
    html! {
        <label>
            <input type="radio" name={group} aria-label={name.to_owned()} aria-description={detail.clone()} {checked} {onchange} />
            <span>{ name.to_owned() }if let Some(detail) = detail { <small>{ detail }</small> }</span>
        </label>
    }
}

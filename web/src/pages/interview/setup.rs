//! The form that starts an interview: level, length, clock and topics.

use std::collections::BTreeSet;

use lab_lessons::{
    course_entries,
    interview::{InterviewOptions, LEVELS, MINUTES, modules, question_count},
};
use yew::prelude::*;

use super::ViewProps;
use crate::{
    base::hooks::use_heading,
    state::{
        context::use_lab,
        memory::{Memory, use_memory},
    },
};

#[component]
pub(super) fn Setup(ViewProps { interview }: &ViewProps) -> Html {
    let (lab, heading, memory) = (use_lab(), use_heading(), use_memory());
    let options = use_state(|| {
        let level = LEVELS.iter().find(|(letter, _)| *letter == interview.attempt.level).unwrap_or(&LEVELS[0]).0;
        InterviewOptions {
            level: level.into(),
            modules: all_modules(),
            minutes: MINUTES[1],
            ..InterviewOptions::default()
        }
    });
    let (has_clock, is_starting) = (use_state(|| false), use_state(|| false));
    let onsubmit = {
        let (lab, options, has_clock, is_starting) = (lab.clone(), options.clone(), *has_clock, is_starting.setter());
        move |event: SubmitEvent| {
            event.prevent_default();
            is_starting.set(true);
            lab.begin_interview((*options).clone(), has_clock);
        }
    };
    let is_busy = *is_starting && interview.error.is_none();
    let level = |(letter, name): (&str, &'static str)| {
        choice(
            "radio",
            "level",
            name,
            None,
            options.level == letter,
            set(&options, InterviewOptions { level: letter.into(), ..(*options).clone() }),
        )
    };
    let length = |minutes: usize| {
        let (name, detail) = (format!("{minutes} minutes"), format!("{} questions", question_count(minutes)));
        choice(
            "radio",
            "minutes",
            &name,
            Some(detail),
            options.minutes == minutes,
            set(&options, InterviewOptions { minutes, ..(*options).clone() }),
        )
    };
    let toggle_clock = set(&has_clock, !*has_clock);
    let has_due = !memory.due(js_sys::Date::now()).is_empty();
    html! {
        <form class="ui-card iv-card iv-setup" aria-label="Interview" {onsubmit}>
            <h1 ref={heading} tabindex="-1">{ "Interview practice" }</h1>
            <p>{ "Answer open questions in your own words and compare them with a model answer. In between, predict what a simulated cluster will do." }</p>
            <div class="iv-pair">
                <fieldset><legend>{ "Level" }</legend><div class="iv-choices">{ for LEVELS.into_iter().map(level) }</div></fieldset>
                <fieldset><legend>{ "Length" }</legend><div class="iv-choices">{ for MINUTES.into_iter().map(length) }</div></fieldset>
            </div>
            { topics(&options, &memory) }
            <footer class="iv-footer">
                <div>
                    <label class="iv-check"><input type="checkbox" checked={*has_clock} onchange={toggle_clock} />{ "Show a countdown clock" }</label>
                    <p class="iv-note" role="status">{ match &interview.error {
                        Some(error) => error.as_str(),
                        None if is_busy => "Preparing the questions…",
                        None if options.modules.is_empty() => "Select at least one topic.",
                        None if has_due => "Questions that are due for review come first, if they match your selection.",
                        None => "",
                    } }</p>
                </div>
                if !interview.attempt.rounds.is_empty() {
                    <button type="button" class="ui-quiet" onclick={move |_| lab.show_interview_setup(false)}>{ "Back to your last results" }</button>
                }
                <button class="ui-button is-primary" disabled={options.modules.is_empty() || is_busy}>{ "Begin" }</button>
            </footer>
        </form>
    }
}

fn topics(options: &UseStateHandle<InterviewOptions>, memory: &Memory) -> Html {
    let with = |modules: BTreeSet<String>| InterviewOptions { modules, ..(**options).clone() };
    let started = course_entries().iter().filter(|lesson| memory.lessons.contains_key(lesson.name));
    let started: BTreeSet<String> = started.map(|lesson| lesson.module.into()).collect();
    let topic = |module: &'static str| {
        let lessons = || course_entries().iter().filter(move |lesson| lesson.module == module);
        let done = lessons().filter(|lesson| memory.has_passed(lesson.name)).count();
        let detail = format!("{done} of {} lessons done", lessons().count());
        let toggled = &options.modules ^ &BTreeSet::from([module.to_owned()]);
        choice("checkbox", "topic", module, Some(detail), options.modules.contains(module), set(options, with(toggled)))
    };
    html! {
        <fieldset>
            <legend>{ "Topics" }</legend>
            <div class="iv-shortcuts">
                <p class="iv-note">{ format!("{} of {} selected. Topics that come up more often in interviews get more questions.", options.modules.len(), modules().len()) }</p>
                <button type="button" class="ui-quiet" onclick={set(options, with(all_modules()))}>{ "Select all" }</button>
                <button type="button" class="ui-quiet" onclick={set(options, with(BTreeSet::new()))}>{ "Clear" }</button>
                if !started.is_empty() { <button type="button" class="ui-quiet" onclick={set(options, with(started))}>{ "Only topics I have started" }</button> }
            </div>
            <div class="iv-choices is-topics">{ for modules().into_iter().map(topic) }</div>
        </fieldset>
    }
}

fn all_modules() -> BTreeSet<String> {
    modules().into_iter().map(String::from).collect()
}

/// Returns an event handler that ignores its event and sets `state` to `value`.
fn set<T: Clone + 'static, E>(state: &UseStateHandle<T>, value: T) -> Callback<E> {
    let state = state.setter();
    Callback::from(move |_| state.set(value.clone()))
}

/// Renders a radio button or checkbox as a tile labelled `name`, with `detail` as its subtitle and accessible
/// description. `kind` becomes the HTML `type` attribute, and `group` the `name` attribute.
fn choice(
    kind: &'static str,
    group: &'static str,
    name: &str,
    detail: Option<String>,
    checked: bool,
    onchange: Callback<Event>,
) -> Html {
    html! {
        <label>
            <input type={kind} name={group} aria-label={name.to_owned()} aria-description={detail.clone()} {checked} {onchange} />
            <span>{ name.to_owned() }if let Some(detail) = detail { <small>{ detail }</small> }</span>
        </label>
    }
}

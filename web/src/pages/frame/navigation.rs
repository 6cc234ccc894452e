//! The ways to another step of a lesson: the progress bar, and the browser's Back and Forward buttons.

use std::cmp::Ordering;

use gloo::{events::EventListener, utils::history};
use lab_lessons::{
    format::{markdown, model::Lesson},
    step,
};
use yew::prelude::*;

use crate::state::{
    context::{sends, use_lab},
    lab::{LessonCommand, OpenLessonView},
    saved,
};

/// Returns a step's number, with its heading unless that needs the step's own values.
pub(super) fn step_name(lesson: &Lesson, step: usize) -> String {
    let heading = markdown::plain(lesson.words.heading(&lesson.steps[step].key()));
    if heading.contains('{') { format!("Step {}", step + 1) } else { format!("Step {}: {heading}", step + 1) }
}

#[derive(Properties, PartialEq)]
pub(super) struct StepsProps {
    pub step: usize,
    pub is_summary: bool,
}

/// The progress bar. In the simulator, it leads to each directed step that the learner has reached.
#[component]
pub(super) fn Steps(props: &StepsProps) -> Html {
    let lab = use_lab();
    let Some(lesson) = lab.lesson() else { return Html::default() };
    let furthest = saved::load().lessons.get(&lesson.name).map_or(0, |it| it.step).max(props.step);
    let has_links = step::is_directed(&lesson) && !lab.is_live();

    let segment = |index: usize| {
        let class = match index.cmp(&props.step) {
            Ordering::Equal if !props.is_summary => "is-current",
            Ordering::Less | Ordering::Equal => "is-done",
            Ordering::Greater => "",
        };
        let bar = html! { <i {class} /> };
        if !has_links || index > furthest {
            return bar;
        }
        let name = step_name(&lesson, index);
        let current = (index == props.step).then_some("step");
        html! { <button aria-label={format!("Go to step {}", index + 1)} title={name} aria-current={current} tabindex={if index == props.step { "0" } else { "-1" }} onclick={sends(&lab, LessonCommand::GoToStep(index))}>{ bar }</button> }
    };
    html! { <div class="ui-steps" data-roving="horizontal">{ for (0..lesson.steps.len()).map(segment) }</div> }
}

/// Gives each visited step an entry in the browser's history. The address stays that of the lesson.
#[hook]
pub(super) fn use_history(course: &OpenLessonView) {
    let lab = use_lab();
    let is_first = use_mut_ref(|| true);
    let can_return = !course.is_incident && !lab.is_live();
    use_effect_with((course.name.clone(), course.step), move |(name, step)| {
        let prefix = format!("lesson={name}&step=");
        let entry = format!("{prefix}{step}").into();
        let stored = move || history().state().ok()?.as_string()?.strip_prefix(&prefix)?.parse::<usize>().ok();
        let _ = match is_first.replace(false) {
            _ if !can_return || stored() == Some(*step) => Ok(()),
            true => history().replace_state(&entry, ""),
            false => history().push_state(&entry, ""),
        };

        let follow = move |_: &Event| {
            stored().into_iter().filter(|_| can_return).for_each(|step| lab.send(LessonCommand::GoToStep(step)))
        };
        let listener = EventListener::new(&gloo::utils::window(), "popstate", follow);
        move || drop(listener)
    });
}

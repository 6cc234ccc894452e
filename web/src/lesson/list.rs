//! Links from a lesson to the next one, the course page and the interview.

use lab_lessons::{Entry, LIST};
use yew::prelude::*;

use crate::memory::use_memory;

pub(super) fn address(entry: &Entry) -> String {
    format!("#lesson={}", entry.name)
}

#[derive(Properties, PartialEq)]
pub(super) struct NextProps {
    pub number: u32,
}

#[component]
pub(super) fn NextLesson(props: &NextProps) -> Html {
    match LIST.iter().find(|entry| entry.number > props.number) {
        Some(next) => {
            html! { <a class="btn tall main" href={address(next)}>{ format!("Next: {} {}", next.number, next.title) }</a> }
        }
        None => html! { <a class="btn tall main" href="#interview">{ "Now be asked" }</a> },
    }
}

/// The lesson to take next and the interview, for the page's navigation.
#[component]
pub fn LessonLinks() -> Html {
    let memory = use_memory();
    let next = memory.next_lesson(&Vec::from_iter(LIST));
    let word = if memory.lessons.is_empty() { "begin" } else { "next" };
    html! {
        <>
            if let Some(next) = next { <a href={address(next)} class="small">{ format!("{word}: {}", next.title) }</a> }
            <a href="#interview" class="small">{ "interview" }</a>
        </>
    }
}

/// A link to the course page, which lists every lesson.
#[component]
pub(super) fn CourseLink() -> Html {
    html! { <a class="btn low quiet" href="#course">{ "All lessons" }</a> }
}

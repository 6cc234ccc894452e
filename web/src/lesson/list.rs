//! Links from a lesson to the next one and the course page.

use lab_lessons::{Entry, LIST};
use yew::prelude::*;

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

/// A link to the course page, which lists every lesson.
#[component]
pub(super) fn CourseLink() -> Html {
    html! { <a class="btn low quiet" href="#course">{ "All lessons" }</a> }
}

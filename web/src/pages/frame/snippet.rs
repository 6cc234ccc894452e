//! A step's Java code, with the current line highlighted.

use lab_lessons::Snippet;
use yew::prelude::*;

use crate::views::scene::java;

pub(super) fn snippet(snippet: &Snippet) -> Html {
    let line = |(index, text): (usize, &str)| {
        let is_current = index == snippet.current;
        html! { <li class={is_current.then_some("is-current")} aria-current={is_current.then_some("step")}><code>{ java(text) }</code></li> }
    };
    html! { <ol class="ls-code" aria-label="Java code">{ for snippet.text.lines().enumerate().map(line) }</ol> }
}

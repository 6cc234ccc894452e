//! The list of everyday tasks, which is also a cheat sheet, and the sheet of one: its command, its trap and the link
//! that runs both in the Sandbox.

use lab_lessons::handbook::tasks::{Example, Task};
use yew::prelude::*;

use super::{
    HandbookPage, TASKS_INTRODUCTION, TASKS_TITLE,
    sheet::{Sheet, steps, unavailable},
    task_address, use_contents,
};
use crate::{
    base::{icon::Glyph, route::console_address},
    views::widgets::{command::use_copy_button, text::filled},
};

#[derive(Properties, PartialEq)]
pub(super) struct TasksProps {
    /// The name of one task, or empty for the list.
    pub target: String,
}

#[component]
pub(super) fn Tasks(TasksProps { target }: &TasksProps) -> Html {
    let tasks = use_contents().map(|contents| contents.tasks.as_slice());
    if let Some(task) = tasks.unwrap_or_default().iter().find(|task| task.name == *target) {
        return html! { <div key="task" class="hb-answer"><Sheet title={task.question.clone()} context="Everyday task">{ details(task) }</Sheet></div> };
    }

    let group = |tasks: &[Task]| {
        html! { <section class="hb-section"><h2>{ &tasks[0].group }</h2><ul class="hb-tasks">{ for tasks.iter().map(entry) }</ul></section> }
    };
    let listed = tasks.filter(|tasks| !tasks.is_empty());
    html! {
        <div key="list">
            <Sheet title={TASKS_TITLE} is_unknown={listed.is_some() && !target.is_empty()}>
                <p class="hb-lead">{ TASKS_INTRODUCTION }</p>
                if let Some(listed) = listed {
                    { for listed.chunk_by(|a, b| a.group == b.group).map(group) }
                } else {
                    { unavailable("the handbook", tasks.is_none()) }
                }
            </Sheet>
        </div>
    }
}

fn entry(task: &Task) -> Html {
    html! {
        <li>
            <div class="hb-run">
                <h3><a href={task_address(&task.name)}>{ &task.question }</a></h3>
                { run_link(task, Classes::new()) }
            </div>
            <Commands text={task.answer.commands.clone()} label={format!("Copy the command: {}", task.question)} />
        </li>
    }
}

fn details(task: &Task) -> Html {
    html! {
        <>
            <p class="hb-lead">{ filled(&task.answer.text) }</p>
            <div class="hb-run is-premise">
                <p>{ filled(&task.premise) }</p>
                { run_link(task, classes!("is-primary")) }
            </div>
            <section class="hb-section"><h2>{ "The command" }</h2>{ example(&task.answer, "Copy the command") }</section>
            <section class="hb-section is-trap">
                <h2>{ "The trap" }</h2>
                <p class="hb-note">{ filled(&task.trap.text) }</p>
                { example(&task.trap, "Copy the command that shows the trap") }
            </section>
            { steps(&task.links) }
            <p class="hb-see"><a href={HandbookPage::Tasks.address()}>{ "All everyday tasks" }</a></p>
        </>
    }
}

fn run_link(task: &Task, class: Classes) -> Html {
    html! {
        <a class={classes!("ui-button", class)} href={console_address(&task.scenario, &task.script())}
            aria-label={format!("Run it: {}", task.question)}>
            <Glyph name="play" />{ "Run it" }
        </a>
    }
}

fn example(example: &Example, label: &'static str) -> Html {
    let part = |text: &str| html! { if text == "*" { <var title="This part varies">{ "…" }</var> } else { { text } } };
    let parts = example.output.split('*').flat_map(|text| ["*", text]).skip(1);
    html! {
        <>
            <Commands text={example.commands.clone()} {label} />
            <div class="hb-output"><span class="ui-label">{ "Output" }</span><pre tabindex="0"><samp>{ for parts.map(part) }</samp></pre></div>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct CommandsProps {
    text: AttrValue,
    /// The accessible name of the copy button.
    label: AttrValue,
}

#[component]
fn Commands(CommandsProps { text, label }: &CommandsProps) -> Html {
    let (button, status) = use_copy_button(text, label, "copy");
    // Each word is one box, so that a line wraps at a space and not at the hyphen of an option.
    let word = |word: &str| {
        let letters = word.trim_end();
        html! { <>if !letters.is_empty() { <span>{ letters }</span> }{ &word[letters.len()..] }</> }
    };
    html! { <><div class="hb-script is-wrapped"><pre>{ for text.split_inclusive([' ', '\n']).map(word) }</pre>{ button }</div>{ status }</> }
}

//! The text of a challenge: its task, hints and solution, and the commands that grade a program locally.

use std::rc::Rc;

use lab_lessons::course::catalog::course_entries;
use yew::prelude::*;

use super::prose::prose;
use crate::{
    base::{handlers::sets, icon::Glyph},
    state::challenge::Content,
    views::widgets::{command::Command, project::project_links, text::filled},
};

const CLIENT_NOTE: &str = "The editor uses KafkaJS, because it runs in a browser. KafkaJS is no longer maintained, so at work use \
    Confluent's JavaScript client, `@confluentinc/kafka-javascript`. Its API is similar, but its defaults differ: it commits \
    offsets every 5 s instead of after each batch, for example.";
const INSTALL: &str = "Install `kafka-lab`, on Linux, macOS or WSL. With Rust from rustup.rs, run this in the top directory of \
    Kafka Lab's source code.";

#[derive(Properties, PartialEq)]
pub(super) struct ContentProps {
    pub content: Rc<Content>,
}

pub(super) fn statement(content: &Content) -> Html {
    let challenge = &content.challenge;
    html! { <section class="vd-card ch-task"><h2>{ filled(&challenge.summary) }</h2>{ prose(&challenge.task) }</section> }
}

/// Renders the hints that have been revealed, the link to the lesson, and the solution behind a click. The last of
/// those hints gets the ref `newest`.
pub(super) fn help(content: &Content, newest: &NodeRef) -> Html {
    let challenge = &content.challenge;
    let revealed = content.revealed_hints();
    let hint = |(number, text): (usize, &String)| {
        html! {
            <div class="ch-hint" tabindex="-1" ref={if number == revealed { newest.clone() } else { NodeRef::default() }}>
                <h3 class="ui-label"><Glyph name="bulb" />{ format!("Hint {number} of {}", challenge.hints.len()) }</h3>
                { prose(text) }
            </div>
        }
    };
    html! {
        <section class="ch-help" aria-label="Help">
            <>{ for (1..).zip(&challenge.hints).take(revealed).map(hint) }</>
            if let Some(lesson) = course_entries().iter().find(|lesson| lesson.name == challenge.lesson) {
                <a class="ui-quiet" href={format!("#lesson={}", lesson.name)}><Glyph name="book" />{ format!("Lesson: {}", lesson.title) }</a>
            }
            <details><summary>{ "Show the solution" }</summary>{ prose(&challenge.solution) }</details>
        </section>
    }
}

/// Renders what the learner should know about the editor's client library.
pub(super) fn client_note() -> Html {
    html! { <p class="ch-client">{ filled(CLIENT_NOTE) }</p> }
}

/// Renders the commands that install `kafka-lab`, write a starter project and grade it.
#[component]
pub(super) fn Commands(ContentProps { content }: &ContentProps) -> Html {
    let (name, chosen) = (&content.challenge.name, use_state_eq(|| 0));
    let language = content.languages.get(*chosen).map_or("python", String::as_str);
    let choice = |(index, language): (usize, &String)| {
        html! { <button aria-pressed={(index == *chosen).to_string()} onclick={sets(&chosen, index)}>{ language }</button> }
    };
    html! {
        <ol class="ch-commands">
            <li>
                <p>{ filled(INSTALL) }</p>
                <Command text="cargo install --locked --path native" label="Copy the install command" />
                { project_links() }
            </li>
            <li>
                <p>{ "Write a starter project. It runs, but it has a typical mistake. Its README says how to install the client." }</p>
                <div class="ch-languages" role="group" aria-label="Language">{ for content.languages.iter().enumerate().map(choice) }</div>
                <Command text={format!("kafka-lab challenge init {name} --lang {language}")} label="Copy the init command" />
            </li>
            <li>
                <p>{ filled("Grade it against a real cluster. `COMMAND` starts your program, in any language and with any Kafka client.") }</p>
                <Command text={format!("kafka-lab challenge run {name} --report report.json -- COMMAND")} label="Copy the run command" />
            </li>
            <li><p>{ filled("Open `report.json` here, or drop it on this page. You see what happened to each record, and a pass is added to your progress.") }</p></li>
        </ol>
    }
}

//! A challenge as a plain page: its task, the commands that grade it, and its hints and solution behind a click.

use lab_lessons::course::entry;
use yew::prelude::*;

use super::heading;
use crate::{pages::challenge::prose, state::challenge::Content, views::widgets::project::project_links};

pub(super) fn article(content: &Content) -> Html {
    let challenge = &content.challenge;
    let name = &challenge.name;
    let hint = |(number, text): (usize, &String)| html! { <details><summary>{ format!("Hint {number}") }</summary>{ prose(text) }</details> };
    let place =
        if challenge.browser { "You can solve it in your browser, or in any" } else { "You can solve it in any" };
    let commands = format!(
        "{place} language on your computer. `--lang` selects the starter ({}), and `COMMAND` starts your program.\n\
         ```shell\n\
         cargo install --locked --path native    # in Kafka Lab's source code\n\
         kafka-lab challenge init {name} --lang {}\n\
         kafka-lab challenge run {name} -- COMMAND\n\
         ```",
        content.languages.join(", "),
        content.languages.first().map_or("python", String::as_str),
    );
    html! {
        <>
            { heading("Challenge", &challenge.title, &challenge.summary) }
            <section class="hb-section"><h2>{ "Task" }</h2>{ prose(&challenge.task) }</section>
            <section class="hb-section"><h2>{ "Have it graded" }</h2>{ prose(&commands) }{ project_links() }</section>
            <section class="hb-section">
                <h2>{ "Help" }</h2>
                { for (1..).zip(&challenge.hints).map(hint) }
                <details><summary>{ "Solution" }</summary>{ prose(&challenge.solution) }</details>
                if let Some(lesson) = entry(&challenge.lesson) {
                    <p class="hb-see"><span>{ "Lesson:" }</span><a href={format!("#lesson={}", lesson.name)}>{ lesson.title }</a></p>
                }
            </section>
        </>
    }
}

//! The list of common error messages, and the sheet of one: its causes, remedies and a command that reproduces it.

use lab_lessons::handbook::error_pages::{Advice, Cause, ErrorPage, Origin, Reproduction, parts};
use yew::prelude::*;

use super::{
    message_address,
    sheet::{Sheet, citations, steps, unavailable},
    use_contents,
};
use crate::{
    pages::site::Chapter,
    views::widgets::{command::use_copy_button, project::project_links, text::filled},
};

pub(crate) const MESSAGES_INTRODUCTION: &str =
    "The messages that people ask about most, each with its causes, remedies and a command that reproduces it.";

#[derive(Properties, PartialEq)]
pub(super) struct MessagesProps {
    /// The name of one page, or empty for the list.
    pub target: String,
}

#[component]
pub(super) fn Messages(MessagesProps { target }: &MessagesProps) -> Html {
    let pages = use_contents().map(|contents| contents.errors.as_slice());
    if let Some(page) = pages.unwrap_or_default().iter().find(|page| page.name == *target) {
        return html! { <div key="page" class="hb-answer"><Sheet title={page.title.clone()} context={page.origin.label()}>{ details(page) }</Sheet></div> };
    }
    let link = |page: &ErrorPage| html! { <li><a href={message_address(&page.name)}>{ &page.title }</a></li> };
    let section = |origin: Origin| {
        let listed = pages.unwrap_or_default().iter().filter(|page| page.origin == origin);
        html! { <section class="hb-section"><h2>{ origin.label() }</h2><ul class="hb-questions">{ for listed.map(link) }</ul></section> }
    };
    let has_pages = pages.is_some_and(|pages| !pages.is_empty());
    html! {
        <div key="list">
            <Sheet title="Error messages" is_unknown={has_pages && !target.is_empty()}>
                <p class="hb-lead">{ MESSAGES_INTRODUCTION }{ " To find yours, paste the whole log line into the search." }</p>
                if has_pages { { for Origin::ALL.map(section) } } else { { unavailable("the handbook", pages.is_none()) } }
            </Sheet>
        </div>
    }
}

fn details(page: &ErrorPage) -> Html {
    let code = |name: &String| {
        let address = Chapter::Errors.find(name).map(|article| Chapter::Errors.address(article));
        html! { <a href={address}>{ name }</a> }
    };
    html! {
        <>
            { for page.messages.iter().take(1).map(|text| message(text)) }
            <p class="hb-lead">{ filled(&page.summary) }</p>
            <section class="hb-section">
                <h2>{ "Causes, the likeliest first" }</h2>
                <ol class="hb-causes">{ for page.causes.iter().map(cause) }</ol>
            </section>
            <Reproduce reproduction={page.reproduction.clone()} />
            if page.messages.len() > 1 {
                <section class="hb-section"><h2>{ "Other wordings" }</h2>{ for page.messages[1..].iter().map(|text| message(text)) }</section>
            }
            if !page.codes.is_empty() { <p class="hb-see"><span>{ "Error codes and exceptions:" }</span>{ for page.codes.iter().map(code) }</p> }
            { steps(&page.links) }
            { citations(&page.citations) }
        </>
    }
}

/// Renders a message as a log has it. The parts that vary are set apart.
fn message(text: &str) -> Html {
    let part = |(text, is_variable): (&str, bool)| html! { if is_variable { <var>{ text }</var> } else { { text } } };
    html! { <p class="hb-message"><samp>{ for parts(text).into_iter().map(part) }</samp></p> }
}

fn cause(cause: &Cause) -> Html {
    html! {
        <li>
            <h3>{ filled(&cause.title) }</h3>
            { for cause.paragraphs.iter().map(|text| html! { <p>{ filled(text) }</p> }) }
            <dl>
                <div><dt>{ "How to tell" }</dt><dd>{ filled(&cause.check) }</dd></div>
                <div><dt>{ "Remedy" }</dt><dd>{ for cause.remedy.iter().map(advice) }</dd></div>
            </dl>
        </li>
    }
}

fn advice(advice: &Advice) -> Html {
    match advice {
        Advice::Paragraph(text) => html! { <p>{ filled(text) }</p> },
        Advice::Java(code) => html! { <div class="hb-script"><pre tabindex="0">{ code }</pre></div> },
    }
}

#[derive(Properties, PartialEq)]
struct ReproduceProps {
    reproduction: Reproduction,
}

#[component]
fn Reproduce(ReproduceProps { reproduction }: &ReproduceProps) -> Html {
    let (button, status) = use_copy_button(&reproduction.script.clone().into(), &"Copy the command".into(), "copy");
    let needs = [
        (true, "`kafka-lab`, which `cargo install --locked --path native` installs from Kafka Lab's source code"),
        (
            reproduction.needs_kafka(),
            "Apache Kafka's absolute path in `KAFKA_HOME`, with its `bin` directory on your PATH",
        ),
        (reproduction.script.contains("kcat"), "kcat"),
        (reproduction.needs_python(), "`pip install 'confluent-kafka[avro,json,schemaregistry]'`"),
    ];
    let needs = Vec::from_iter(needs.into_iter().filter(|(is_needed, _)| *is_needed).map(|(_, need)| need));
    html! {
        <section class="hb-section">
            <h2>{ "Reproduce it" }</h2>
            <p class="hb-note">{ filled(&reproduction.caption) }</p>
            <div class="hb-script"><pre tabindex="0">{ &reproduction.script }</pre>{ button }</div>
            { status }
            <p class="hb-note">{ "The output includes " }<code>{ &reproduction.expected }</code></p>
            <p class="hb-note">{ filled(&format!("Paste it into bash. It works in a temporary directory, and needs {}.", needs.join("; "))) }</p>
            { project_links() }
        </section>
    }
}

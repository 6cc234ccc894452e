//! The home page: a running cluster whose leader the visitor kills, and links to the site's sections.

mod failover;
mod narration;
mod stage;
mod steps;

use yew::prelude::*;

use self::narration::Narration;
use crate::{
    base::{
        icon::Glyph,
        route::{BREAK, Section},
    },
    pages::{
        breaking,
        site::{SiteHeader, path_place, real_cluster_address},
    },
    state::{
        context::SnapshotProps,
        path::{self, Stop},
        saved::{SavedProgress, use_saved_progress},
    },
    views::widgets::{
        command::{copy_status, use_copy},
        project::project_links,
    },
};

const COMMAND: &str = "kafka-lab up";
const WAYS: [(&str, &str, &str, &str); 3] = [
    ("#interview", "talk", "Interview practice", "Answer common questions, then see the cluster prove the answer."),
    ("#sandbox", "sliders", "Sandbox", "Build your own cluster and inspect every request."),
    (BREAK, "bolt", breaking::TITLE, breaking::OFFER),
];

#[component]
pub(crate) fn Home(props: &SnapshotProps) -> Html {
    html! {
        <div class="ui-site hm-page">
            <SiteHeader section={Section::Home} />
            <main class="hm-hero" id="cluster" tabindex="-1" aria-label="Cluster">
                <h1>{ "Learn Apache Kafka by " }<em>{ "breaking a cluster" }</em>{ " in your browser." }</h1>
                <Narration snapshot={props.snapshot.clone()} />
            </main>
            <Ways />
        </div>
    }
}

#[component]
fn Ways() -> Html {
    let saved = use_saved_progress();
    let (copy, outcome) = use_copy(&COMMAND.into());
    let way = |(href, glyph, name, text): (&'static str, &'static str, &'static str, &'static str)| {
        html! { <a class="ui-card" {href}><span class="ui-badge"><Glyph name={glyph} /></span><div><h2>{ name }</h2><p>{ text }</p></div><Glyph name="right" /></a> }
    };
    html! {
        <div class="ui-page">
            <nav class="hm-ways" aria-label="Lessons">{ next_step(&saved) }{ for WAYS.into_iter().map(way) }</nav>
            <section class="hm-real" aria-labelledby="real-cluster">
                <h2 id="real-cluster"><a href={real_cluster_address()}>{ "Run it as a real cluster" }</a></h2>
                <span class="hm-command"><code>{ COMMAND }</code><button class="ui-icon" aria-label="Copy the command" onclick={copy}><Glyph name="copy" /></button></span>
                <p role="status">{ outcome.map_or("Works with standard Kafka clients.", copy_status) }</p>
                { project_links() }
            </section>
        </div>
    }
}

/// Renders what Kafka is, and that the picture shows running brokers, which a visitor could take for an animation.
fn real_code_note() -> Html {
    html! {
        <p class="hm-note">
            <b>{ "Kafka stores a stream of records, such as a shop's orders, on several brokers. " }</b>
            { "Real broker code is running in your browser: our own implementation, which also serves real Kafka clients. " }
            <a href={real_cluster_address()}>{ "Run a real cluster" }</a>
        </p>
    }
}

/// Renders the note that the failover's result depends on the settings, which a visitor's service may not share.
fn settings_note() -> Html {
    html! {
        <small>
            { "This result depends on the settings, such as the producer's acks=all. " }
            <a href={BREAK}>{ "Test your own settings" }</a>
        </small>
    }
}

/// Returns the address of the lesson or challenge that the learner should take next, a call to action and a description.
fn next_stop(saved: &SavedProgress) -> (String, &'static str, String) {
    let followed = saved.learning_path();
    match path::next(saved, followed) {
        Some(stop) => {
            let title = if saved.lessons.is_empty() { "Start the course" } else { "Continue the course" };
            let detail = match stop {
                Stop::Lesson(lesson) => {
                    followed.and_then(|path| path_place(path, lesson.name)).unwrap_or(format!("{} min", lesson.minutes))
                }
                Stop::Challenge(_) => "Challenge".into(),
            };
            (stop.address(), title, format!("{} · {detail}", stop.title()))
        }
        None => ("#course".into(), "Choose what to learn next", "You have finished your lessons.".into()),
    }
}

fn next_step(saved: &SavedProgress) -> Html {
    let (href, title, text) = next_stop(saved);
    html! { <a class="ui-card is-next" {href}><span class="ui-badge"><Glyph name="book" /></span><div><h2>{ title }</h2><p>{ text }</p></div><Glyph name="right" /></a> }
}

//! The home page: a running cluster, one call to action, and links to the site's three sections.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use lab_common::id::{NodeId, TopicPartition};
use lab_lessons::Scene;
use lab_runtime::view::{Action, ProcessState};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, route::Section},
    pages::site::{SiteHeader, path_place},
    state::{
        context::use_lab,
        lab::Snapshot,
        memory::{Memory, use_memory},
        model::{self, health::runs, subject::Subject},
        path::{self, Stop},
    },
    views::{scene::SceneView, widgets::health::HealthLine},
};

const COMMAND: &str = "kafka-lab up";
const WAYS: [(&str, &str, &str, &str); 2] = [
    ("#interview", "talk", "Interview practice", "Answer common questions, then see the cluster prove the answer."),
    ("#sandbox", "sliders", "Sandbox", "Build your own cluster and inspect every request."),
];

#[derive(Properties, PartialEq)]
pub(crate) struct HomeProps {
    pub snapshot: Rc<Snapshot>,
}

#[component]
pub(crate) fn Home(props: &HomeProps) -> Html {
    let (lab, snapshot) = (use_lab(), &props.snapshot);
    let partition = TopicPartition::new("orders", 0);
    let subject = Subject { is_overview: true, ..Subject::new(Scene::Replication, partition.clone()) };
    let toggle = Callback::from(move |_: MouseEvent| lab.toggle());
    let (label, glyph) = if snapshot.playing { ("Pause", "pause") } else { ("Play", "play") };
    html! {
        <div class="ui-site hm-page">
            <SiteHeader section={Section::Home} />
            <main class="hm-hero" id="cluster" tabindex="-1" aria-label="Cluster">
                <h1>{ "Learn Apache Kafka by " }<em>{ "breaking a cluster" }</em>{ " in your browser." }</h1>
                <div class="ui-page hm-scene"><SceneView snapshot={snapshot.clone()} {subject} verbs={vec!["kill", "start"]} has_status=false /></div>
                <div class="hm-action">
                    <Invitation snapshot={snapshot.clone()} partition={partition.clone()} />
                    <button class="ui-icon" aria-label={label} title={label} onclick={toggle}><Glyph name={glyph} /></button>
                </div>
                <HealthLine snapshot={snapshot.clone()} focus={partition} />
            </main>
            <Ways />
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct InvitationProps {
    snapshot: Rc<Snapshot>,
    partition: TopicPartition,
}

/// Renders the home page's main button. If the partition's leader is running and no broker is down, the button kills
/// that leader. Otherwise it opens the failover lesson.
///
/// The same HTML element is used in both cases, so that it keeps the keyboard focus when its action changes.
#[component]
fn Invitation(props: &InvitationProps) -> Html {
    let (lab, view) = (use_lab(), &props.snapshot.view);
    let headlines = model::headlines(view);
    let leader = headlines.iter().find(|h| h.partition.name == props.partition).map(|h| NodeId(h.partition.leader));
    let leader = leader.filter(|leader| view.node(*leader).is_some_and(runs));
    let is_whole = model::brokers(view).all(|(node, _)| node.process != ProcessState::Down);
    let victim = leader.filter(|_| is_whole);
    let onclick = Callback::from(move |_: MouseEvent| match victim {
        Some(node) => lab.act_on_scene(&Action::Kill { node }),
        None => drop(gloo::utils::window().location().set_hash("lesson=kill-the-leader")),
    });
    html! {
        <button class="ui-button is-primary" {onclick}>
            if victim.is_some() { <Glyph name="bolt" />{ "Kill the leader" } } else { { "Learn how failover works" }<Glyph name="arrow" /> }
        </button>
    }
}

#[component]
fn Ways() -> Html {
    let (outcome, memory) = (use_state_eq(|| ""), use_memory());
    let copy = Callback::from({
        let outcome = outcome.setter();
        move |_: MouseEvent| {
            let outcome = outcome.clone();
            spawn_local(async move {
                // Outside a secure context, `navigator.clipboard` is undefined.
                let clipboard = gloo::utils::window().navigator().clipboard();
                let is_copied =
                    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(COMMAND)).await.is_ok();
                outcome.set(if is_copied {
                    "Copied."
                } else {
                    "The browser blocked copying. Select the text instead."
                });
                Timeout::new(4000, move || outcome.set("")).forget();
            });
        }
    });
    let way = |(href, glyph, name, text): (&'static str, &'static str, &'static str, &'static str)| {
        html! { <a class="ui-card" {href}><span class="ui-badge"><Glyph name={glyph} /></span><div><h2>{ name }</h2><p>{ text }</p></div><Glyph name="right" /></a> }
    };
    html! {
        <div class="ui-page">
            <nav class="hm-ways" aria-label="Lessons">{ next_step(&memory) }{ for WAYS.into_iter().map(way) }</nav>
            <section class="hm-real" aria-labelledby="real-cluster">
                <h2 id="real-cluster">{ "Run it as a real cluster" }</h2>
                <span class="hm-command"><code>{ COMMAND }</code><button class="ui-icon" aria-label="Copy the command" onclick={copy}><Glyph name="copy" /></button></span>
                <p role="status">{ if outcome.is_empty() { "Works with standard Kafka clients." } else { *outcome } }</p>
            </section>
        </div>
    }
}

/// Renders the card of the lesson or challenge that the learner should take next.
fn next_step(memory: &Memory) -> Html {
    let followed = memory.learning_path();
    let (href, title, text) = match path::next(memory, followed) {
        Some(stop) => {
            let title = if memory.lessons.is_empty() { "Start the course" } else { "Continue the course" };
            let detail = match stop {
                Stop::Lesson(lesson) => {
                    followed.and_then(|path| path_place(path, lesson.name)).unwrap_or(format!("{} min", lesson.minutes))
                }
                Stop::Challenge(_) => "Challenge".into(),
            };
            (stop.address(), title, format!("{} · {detail}", stop.title()))
        }
        None => ("#course".into(), "Choose what to learn next", "You have finished your lessons.".into()),
    };
    html! { <a class="ui-card is-next" {href}><span class="ui-badge"><Glyph name="book" /></span><div><h2>{ title }</h2><p>{ text }</p></div><Glyph name="right" /></a> }
}

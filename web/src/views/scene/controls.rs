//! The buttons on a scene's cards. A step allows only the verbs of its action; an incident and the Sandbox allow all.

use lab_common::id::{NodeId, NodeKind};
use lab_runtime::{
    trace::Names,
    view::{Action, ConsumerView, NodeView, ProcessState, ProducerView},
};
use yew::prelude::*;

use super::context::SceneContext;
use crate::{
    base::icon::Glyph,
    state::{context::sends, lab::SandboxCommand},
};

/// Renders the buttons, such as Kill or Start, that the lesson step allows for `node` in its current `state`. `name`,
/// such as `broker 1`, is appended to their labels. If there is only one button, the node's whole box is clickable.
pub(super) fn process(cx: &SceneContext<'_>, node: NodeId, name: &str, state: ProcessState) -> Html {
    let runs = state != ProcessState::Down;
    let is_consumer = cx.view.kind(node) == Some(NodeKind::Consumer);
    let can_pause = matches!(state, ProcessState::Alive | ProcessState::Stopping);
    let can_remove = state == ProcessState::Alive && is_consumer;
    let buttons = [
        ("pause", "Pause", "pause", can_pause, Action::Pause { node }),
        ("resume", "Resume", "play", state == ProcessState::Paused, Action::Resume { node }),
        ("stop", "Stop", "power", runs && state != ProcessState::Stopping, Action::Stop { node }),
        ("remove-consumer", "Remove", "x", can_remove, Action::RemoveConsumer { consumer: node }),
        ("kill", "Kill", "bolt", runs, Action::Kill { node }),
        ("start", "Start", "play", !runs, Action::Start { node }),
    ];
    let is_allowed = |verb: &str| {
        cx.verbs.contains(&verb) && !(verb == "stop" && is_consumer && cx.verbs.contains(&"remove-consumer"))
    };
    let shown: Vec<_> = buttons.into_iter().filter(|(verb, _, _, applies, _)| *applies && is_allowed(verb)).collect();
    if shown.is_empty()
        || !cx.targets.is_empty() && cx.targets.iter().all(|target| cx.view.kind(*target) != cx.view.kind(node))
    {
        return Html::default();
    }
    let is_single = shown.len() == 1;
    let buttons = shown.into_iter().map(|(_, word, glyph, _, action)| {
        button(cx, action, format!("{word} {name}"), glyph, is_single.then_some(word))
    });
    html! { <div class={classes!("sc-controls", is_single.then_some("is-single"))}>{ for buttons }</div> }
}

pub(super) fn broker(cx: &SceneContext<'_>, node: &NodeView) -> Html {
    process(cx, node.id, &format!("broker {}", node.id), node.process)
}

pub(super) fn producer(cx: &SceneContext<'_>, view: &ProducerView) -> Option<Html> {
    (!view.foreign).then(|| process(cx, view.id, &format!("producer {}", view.name), view.process))
}

pub(super) fn consumer(cx: &SceneContext<'_>, view: &ConsumerView) -> Option<Html> {
    (!view.foreign).then(|| process(cx, view.id, &format!("consumer {}", view.name), view.process))
}

/// Renders a button that only the Sandbox has. It shows `verb`, and its accessible name adds `object`.
pub(super) fn sandbox(
    cx: &SceneContext<'_>,
    action: Action,
    (verb, object): (&'static str, &str),
    glyph: &'static str,
) -> Html {
    let is_sandbox = !cx.verbs.is_empty() && cx.lab.lesson().is_none();
    html! { if is_sandbox { <div class="sc-extra">{ button(cx, action, format!("{verb} {object}"), glyph, Some(verb)) }</div> } }
}

fn button(
    cx: &SceneContext<'_>,
    action: Action,
    label: String,
    glyph: &'static str,
    text: Option<&'static str>,
) -> Html {
    let onclick = sends(cx.lab, SandboxCommand::ActAndPlay(action));
    html! { <button class="sc-act" aria-label={label.clone()} title={label} {onclick}><Glyph name={glyph} />if let Some(text) = text { <span>{ text }</span> }</button> }
}

//! The status line above a scene and above the Sandbox's stage.

use std::rc::Rc;

use gloo::events::{EventListener, EventListenerOptions};
use lab_common::{id::TopicPartition, text::tenths};
use lab_diagnosis::status::Level;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::{
    base::{handlers::toggles, icon::Glyph},
    state::{context::use_lab, lab::Snapshot, model},
};

#[derive(Properties, PartialEq)]
pub(crate) struct HealthLineProps {
    pub snapshot: Rc<Snapshot>,
    /// The partition shown in the diagram. When a problem affects several partitions, the status line prefers to name
    /// this one.
    pub focus: TopicPartition,
    /// A sentence about a recent event of an application, such as a dropped record. It replaces a healthy status, which
    /// would seem to contradict it, and is omitted during an outage.
    #[prop_or_default]
    pub event: Option<String>,
    /// Whether the status line ends with a "Why?" button, which explains the line's cause below it.
    #[prop_or_default]
    pub has_why: bool,
}

#[component]
pub(crate) fn HealthLine(props: &HealthLineProps) -> Html {
    let snapshot = &props.snapshot;
    let lab = use_lab();
    let is_why_open = use_state_eq(|| false);
    use_dismissal(&is_why_open);
    // In an incident, even the symptom's name would tell the learner where to look.
    if snapshot.course.as_ref().is_some_and(|course| course.is_incident && !course.passed) {
        return Html::default();
    }

    // A fault hunt masks the fault in the view, so the line would wrongly report a healthy cluster. And it
    // would answer some questions of a quiz.
    if snapshot.hides_diagnosis() {
        return html! {
            <div class="ui-health"><Glyph name="info" /><p role="status" aria-label="Cluster health">{ "The cluster's health is hidden until you answer." }</p></div>
        };
    }

    // The last report says nothing about the cluster now.
    if snapshot.live.as_ref().is_some_and(|live| !live.connected) && !snapshot.view.nodes.is_empty() {
        return html! {
            <div class="ui-health is-outage">
                <Glyph name="alert" />
                <p role="status" aria-label="Cluster health"><b>{ "Not connected:" }</b>{ " this is the last state that the cluster reported." }</p>
            </div>
        };
    }

    let diagnosis = lab.diagnosis(snapshot, &props.focus);
    let mut health = diagnosis.health.clone();
    if snapshot.view.nodes.is_empty()
        && let Some(error) = snapshot.live.as_ref().and_then(|live| live.error.as_deref())
    {
        health.cause = error.strip_suffix('.').unwrap_or(error).into();
    }

    let mut explanation =
        is_why_open.then(|| lab.history(|history| diagnosis.why(&snapshot.view, history.until(snapshot.now))));
    if let Some(lesson) = lab.lesson() {
        for text in [&mut health.symptom, &mut health.cause].into_iter().chain(explanation.as_mut()) {
            *text = model::application::with_labels(text, &snapshot.view, &lesson);
        }
    }
    let event = if health.level == Level::Outage { None } else { props.event.as_ref() };
    let (class, glyph) = match health.level {
        _ if snapshot.sent.is_some() => ("is-event", "timer"),
        Level::Healthy if event.is_some() => ("is-event", "info"),
        Level::Healthy => ("is-healthy", "check"),
        Level::Degraded => ("is-degraded", "info"),
        Level::Outage => ("is-outage", "alert"),
    };
    let expanded = explanation.is_some().to_string();
    let toggle = toggles(&is_why_open);
    html! {
        <>
            <div class={classes!("ui-health", class)}>
                <Glyph name={glyph} />
                <p role="status" aria-label="Cluster health">
                    if let Some(action) = &snapshot.sent { <b>{ "Sent to the cluster:" }</b>{ format!(" {action}.") } }
                    else if event.is_some() { <b>{ format!("{}.", health.symptom) }</b> } else {
                        <b>{ format!("{}:", health.symptom) }</b>{ format!(" {}.", health.cause) }
                    }
                    // These change many times a second, which a screen reader must not announce.
                    <span aria-hidden="true" hidden={snapshot.sent.is_some()}>
                        if let Some((next, ms)) = health.countdown { { format!(" {next} in {}.", tenths(ms)) } }
                        if let Some(event) = event { { format!(" {event}") } }
                    </span>
                </p>
                if props.has_why { <button aria-expanded={expanded} onclick={toggle}>{ "Why?" }</button> }
            </div>
            if let Some(explanation) = explanation { <p class="ui-why">{ explanation }</p> }
        </>
    }
}

/// Closes the explanation on Escape and on a press anywhere else, because it may cover the picture.
#[hook]
fn use_dismissal(is_open: &UseStateHandle<bool>) {
    let setter = is_open.setter();
    use_effect_with(**is_open, move |is_open| {
        let listen = |name: &'static str| {
            let setter = setter.clone();
            // A menu's button keeps its click from bubbling.
            let options = EventListenerOptions::run_in_capture_phase();
            EventListener::new_with_options(&gloo::utils::document(), name, options, move |event| {
                let key = event.dyn_ref::<KeyboardEvent>().map(KeyboardEvent::key);
                if key.as_deref() == Some("Escape") {
                    // The page's own Escape would close a panel too.
                    event.stop_propagation();
                    setter.set(false);
                } else if key.is_none() && !is_in_explanation(event) {
                    setter.set(false);
                }
            })
        };
        let listeners = is_open.then(|| ["keydown", "click"].map(listen));
        move || drop(listeners)
    });
}

fn is_in_explanation(event: &Event) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_some_and(|target| matches!(target.closest(".ui-why, .ui-health > button"), Ok(Some(_))))
}

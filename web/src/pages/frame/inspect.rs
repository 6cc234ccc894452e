//! The Sandbox's tools, in a drawer beside a lesson's picture: protocol messages, the inspector, the timeline and the console.

use std::rc::Rc;

use lab_runtime::trace::{Event, EventKind, Names};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, pace},
    state::{
        context::{use_choose, use_click, use_lab},
        lab::Snapshot,
        ui::{Dialog, Ui, UiAction},
    },
    views::{
        console::DockBar,
        inspector::{Inspector, WireRoom},
        timeline::Timeline,
    },
};

const MESSAGES: usize = 30;

#[derive(Properties, PartialEq)]
pub(super) struct InspectProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub(super) fn Inspect(props: &InspectProps) -> Html {
    let (InspectProps { snapshot, ui }, lab, choose) = (props, use_lab(), use_choose());
    let (settings, help) =
        (use_click(|| UiAction::Dialog(Some(Dialog::Settings))), use_click(|| UiAction::Dialog(Some(Dialog::Help))));
    let share = use_click(|| UiAction::Dialog(Some(Dialog::Share)));
    let message = |(index, event): (usize, &Event)| {
        let EventKind::Sent(frame) = &event.kind else { return None };
        let (choose, id, view) = (choose.clone(), event.id, &snapshot.view);
        Some(html! {
            <li key={id.0}><button aria-current={(ui.frame == Some(id)).then_some("true")} tabindex={if index == 0 { "0" } else { "-1" }} onclick={move |_| choose.dispatch(UiAction::Frame(id))}>
                <span>{ pace::seconds(event.at) }</span><b>{ format!("{} → {}", view.name(frame.from), view.name(frame.to)) }</b><span>{ &frame.label }</span>
            </button></li>
        })
    };
    let messages: Vec<Html> = lab.history(|history| {
        let sent = history.until(snapshot.now).iter().rev().filter(|event| matches!(event.kind, EventKind::Sent(_)));
        sent.take(MESSAGES).enumerate().filter_map(message).collect()
    });
    html! {
        <div class="ls-inspect">
            <section class="ls-messages" aria-label="Protocol messages">
                <header>
                    <h2>{ "Protocol messages" }</h2>
                    <button class="btn low quiet" onclick={share}>{ "Share" }</button>
                    <button class="btn low quiet" onclick={settings}>{ "Settings" }</button>
                    <button class="btn low quiet" onclick={help}>{ "Help" }</button>
                    <CloseButton />
                </header>
                <ol data-roving="vertical" aria-label="Newest first">{ for messages }</ol>
            </section>
            if ui.wide { <WireRoom snapshot={snapshot.clone()} ui={ui.clone()} /> } else { <Inspector snapshot={snapshot.clone()} ui={ui.clone()} /> }
            <Timeline snapshot={snapshot.clone()} partition={ui.partition.clone()} />
            <DockBar snapshot={snapshot.clone()} dock={ui.dock} partition={ui.partition.clone()} theme={ui.settings.theme} />
        </div>
    }
}

/// The button that closes a drawer. It takes the keyboard focus when the drawer opens, and returns it afterwards.
#[component]
pub(crate) fn CloseButton() -> Html {
    let close = use_click(|| UiAction::Inspect(false));
    let button = use_node_ref();
    use_effect_with(button.clone(), |button| {
        // If the user opened the console, its input field already has the focus.
        if gloo::utils::document().active_element().is_none_or(|active| active.tag_name() != "TEXTAREA") {
            button.cast::<HtmlElement>().iter().for_each(|button| drop(button.focus()));
        }
        || drop(gloo::timers::callback::Timeout::new(0, return_focus).forget())
    });

    html! { <button class="ui-icon" aria-label="Close the inspector" ref={button} onclick={close}><Glyph name="x" /></button> }
}

/// Moves the keyboard focus back to the Inspect button. Called when the user closes the drawer that this button
/// opens, which shows protocol messages and cluster details.
fn return_focus() {
    let button = gloo::utils::document().get_element_by_id("inspect").and_then(|it| it.dyn_into::<HtmlElement>().ok());
    button.iter().for_each(|button| drop(button.focus()));
}

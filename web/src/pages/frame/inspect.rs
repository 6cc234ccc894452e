//! The Sandbox's tools, in a drawer beside a lesson's picture: protocol messages, the inspector, the timeline and the console.

use lab_runtime::trace::{Event, EventKind, Names};
use yew::prelude::*;

use crate::{
    base::{dom, icon::Glyph, pace},
    state::{
        context::{PageProps, chooses, use_choose, use_click, use_lab},
        ui::{Dialog, UiAction},
    },
    views::{
        console::DockBar,
        inspector::{Inspector, WireRoom},
        timeline::Timeline,
    },
};

const MESSAGES: usize = 30;

#[component]
pub(super) fn Inspect(props: &PageProps) -> Html {
    let (PageProps { snapshot, ui }, lab, choose) = (props, use_lab(), use_choose());
    let open = |dialog| chooses(&choose, UiAction::Dialog(Some(dialog)));
    let message = |(index, event): (usize, &Event)| {
        let EventKind::Sent(frame) = &event.kind else { return None };
        let id = event.id;
        let view = &snapshot.view;
        Some(html! {
            <li key={id.0}><button aria-current={(ui.frame == Some(id)).then_some("true")} tabindex={if index == 0 { "0" } else { "-1" }} onclick={chooses(&choose, UiAction::Frame(id))}>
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
                    <button class="btn low quiet" onclick={open(Dialog::Share)}>{ "Share" }</button>
                    <button class="btn low quiet" onclick={open(Dialog::Settings)}>{ "Settings" }</button>
                    <button class="btn low quiet" onclick={open(Dialog::Help)}>{ "Help" }</button>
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
            dom::focus_node(button);
        }
        || drop(gloo::timers::callback::Timeout::new(0, || dom::focus("#inspect")).forget())
    });

    html! { <button class="ui-icon" aria-label="Close the inspector" ref={button} onclick={close}><Glyph name="x" /></button> }
}

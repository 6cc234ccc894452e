//! The wide mode of the Wire tab: a request and its response side by side, in place of the cluster diagram and the
//! inspector.

use lab_common::id::EventId;
use lab_runtime::trace::{EventKind, FrameFacts, Names};
use yew::prelude::*;

use super::{
    badge,
    bytes::BytesOf,
    bytes_of, listed,
    pair::{self, PairMessage},
    sequence, title,
};
use crate::{
    base::icon::{Hotkey, Icon},
    state::{
        context::{PageProps, chooses, use_choose, use_click, use_lab},
        lab::{Lab, Snapshot},
        model::external_end,
        ui::UiAction,
    },
    views::{inspector::Tabs, widgets::chip::Chip},
};

/// The number of bytes per row of the hex dump when a request and its response are shown side by side.
const ROW: usize = 16;

#[component]
pub(crate) fn Room(props: &PageProps) -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let back = use_click(|| UiAction::Wide(false));
    let snapshot = &props.snapshot;
    let frames = listed(&lab, snapshot);
    // Default to the newest complete pair.
    let newest =
        frames.iter().rev().find(|(_, facts)| facts.response && external_end(facts).is_none()).or(frames.last());
    let chosen = props.ui.frame.or(newest.map(|(id, _)| *id));
    let found = chosen.and_then(|id| {
        lab.event(id).and_then(|event| match event.kind {
            EventKind::Sent(facts) => Some((id, *facts)),
            _ => None,
        })
    });
    let at = frames.iter().position(|(id, _)| Some(*id) == chosen);
    let step = |by: isize| {
        let to = at.and_then(|at| frames.get(at.checked_add_signed(by)?)).map(|(id, _)| *id);
        let onclick = to.map(|id| chooses(&choose, UiAction::Frame(id)));
        let (label, icon) = if by < 0 { ("Earlier message", "up") } else { ("Later message", "down") };
        html! { <button aria-label={label} title={label} disabled={to.is_none()} {onclick}><Icon name={icon} /></button> }
    };
    html! {
        <aside class="inspector wide" aria-label="Inspector">
            <header>
                <h2>{ "Wire" }</h2>
                <span class="small dim">{ found.as_ref().map_or_else(String::new, |(_, f)| format!("{} to {}: {}", snapshot.view.name(f.from), snapshot.view.name(f.to), f.label)) }</span>
                <span class="push small dim">{ at.map_or_else(String::new, |at| format!("message {} of the last {}", at + 1, frames.len())) }</span>
                <span class="choice">{ step(-1) }{ step(1) }</span>
                <Tabs tab={props.ui.tab} />
                <button class="btn" onclick={back}>{ "Back to the cluster" } <Hotkey name="Esc" /></button>
            </header>
            <div class="room" role="tabpanel" id="inspected">
                if let Some((id, facts)) = found {
                    { exchange(&lab, snapshot, id, &facts) }
                } else {
                    <p class="mid" style="padding:16px 20px">{ "No message has been sent here yet. Press Play, or step to the next event." }</p>
                }
            </div>
        </aside>
    }
}

/// Renders a request and its response side by side, below a sequence diagram. `id` identifies the `Sent` event of
/// either message, and `facts` describes that message. A message to or from a non-Kafka system is rendered alone.
fn exchange(lab: &Lab, snapshot: &Snapshot, id: EventId, facts: &FrameFacts) -> Html {
    let pair = pair::of(lab, snapshot, id, facts);
    if external_end(facts).is_some() {
        return half(lab, pair.request.or(pair.response).as_ref(), "");
    }
    html! {
        <>
            <div class="way">{ sequence::diagram(&pair, &snapshot.view, snapshot.now) }</div>
            <div class="halves">
                { half(lab, pair.request.as_ref(), "The request was background traffic: press B to show it.") }
                { half(lab, pair.response.as_ref(), "There is no response yet. Press → until it is sent.") }
            </div>
        </>
    }
}

fn half(lab: &Lab, half: Option<&PairMessage>, none: &str) -> Html {
    let Some(half) = half else {
        return html! { <section class="half"><p class="mid" style="padding:16px 20px">{ none }</p></section> };
    };
    html! {
        <section class="half" key={half.id.0} role="group" aria-label={title(&half.facts)}>
            <header>
                <svg width="36" height="18" aria-hidden="true"><Chip api_key={half.facts.api_key} response={half.facts.response} records={half.facts.records} hot={half.facts.response} x=17.0 y=9.0 /></svg>
                <h3>{ title(&half.facts) }</h3><span class="dim">{ format!("{} bytes", half.facts.bytes) }</span>
                { badge(&half.facts) }
            </header>
            { match bytes_of(lab, half.id, &half.facts) {
                Ok(bytes) => html! { <BytesOf {bytes} facts={half.facts.clone()} row={ROW} roomy=true /> },
                Err(why) => html! { <p class="mid" style="padding:4px 20px">{ why }</p> },
            } }
        </section>
    }
}

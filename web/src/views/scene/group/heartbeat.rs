//! Each member's heartbeats, for a step that highlights them. They are background traffic, so no flight has them.

use lab_common::id::NodeId;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::EventKind;
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, pace},
    views::scene::context::Cx,
};

/// The number of recent events that are searched, which covers several heartbeat intervals of a lesson's cluster.
const LOOK_BACK: u64 = 1500;
/// How long a member's label stays lit after a heartbeat, in simulated milliseconds.
const BEAT_MS: u64 = 600;

/// Returns (consumer, age in milliseconds) for the recent heartbeat requests, newest first.
pub(super) fn recent(cx: &Cx<'_>) -> Vec<(NodeId, u64)> {
    if cx.highlight("heartbeat").is_none() {
        return Vec::new();
    }
    let keys = [ApiKey::Heartbeat, ApiKey::ConsumerGroupHeartbeat, ApiKey::ShareGroupHeartbeat].map(ApiKey::code);
    let events = cx.lab.events_since(cx.view.events.saturating_sub(LOOK_BACK) as usize);
    let sent = events.iter().rev().filter_map(|event| match &event.kind {
        EventKind::Sent(frame) if !frame.response && keys.contains(&frame.api_key) => {
            Some((frame.from, cx.view.at.ms_since(event.at)))
        }
        _ => None,
    });
    sent.collect()
}

/// Renders the time since the last heartbeat of the consumer `name`.
pub(super) fn label(cx: &Cx<'_>, name: &str, age_ms: Option<u64>) -> Html {
    let part = format!("heartbeat:{name}");
    let text =
        age_ms.map_or_else(|| "Silent".into(), |ms| format!("{}{}", cx.pick("Heartbeat ", ""), pace::tenths(ms)));
    html! {
        <small class={classes!("sc-heartbeat", age_ms.is_some_and(|ms| ms < BEAT_MS).then_some("is-beating"))} data-part={part}>
            <Glyph name="pulse" />{ text }
        </small>
    }
}

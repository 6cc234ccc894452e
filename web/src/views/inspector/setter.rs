//! Finds the config change behind a decision. The causal chain cannot show such a change, because it follows only
//! protocol messages.

use lab_runtime::trace::{Event, EventKind};
use yew::prelude::*;

use super::why::{Clause, causes};
use crate::state::lab::{Lab, Snapshot};

/// A change to the config `key` that explains a later event, shown in the inspector's Why tab. `events` holds the
/// `ConfigChanged` event, then the user action behind it, if known.
pub(super) struct SettingChange {
    key: &'static str,
    events: Vec<Event>,
}

impl SettingChange {
    pub(super) fn html(&self, snapshot: &Snapshot) -> Html {
        html! {
            <section class="why" key={self.key}>
                <h2>{ format!("What set {}?", self.key) }</h2>
                <ol class="chain" aria-label={format!("Changes to {}, newest first", self.key)}>
                    { for self.events.iter().enumerate().map(|(i, event)| html! { <Clause key={event.id.0} event={event.clone()} text={event.text(snapshot.view.as_ref())} first={i == 0} /> }) }
                </ol>
            </section>
        }
    }
}

/// Returns the config changes that help explain the events in `chain`. There is at most one per key: the last change up
/// to an event that the key affects.
pub(super) fn setting_changes(lab: &Lab, chain: &[Event]) -> Vec<SettingChange> {
    let mut setters: Vec<SettingChange> = Vec::new();
    for event in chain {
        let topic = event.kind.partition().map(|partition| &*partition.topic);
        for key in event.kind.settings() {
            if setters.iter().any(|setter| setter.key == *key) {
                continue;
            }
            // A topic-level override takes precedence over the broker-level value.
            let of_topic = newest(lab, event, key, topic);
            let changed = of_topic.or_else(|| newest(lab, event, key, None));
            let Some(changed) = changed else { continue };
            let by = causes(lab, changed.clone(), None).into_iter().find(|event| event.kind.is_action());
            setters.push(SettingChange { key, events: std::iter::once(changed).chain(by).collect() });
        }
    }
    setters
}

/// Returns the last change of the config `name` of the topic `of`, or without a topic, of the brokers.
fn newest(lab: &Lab, before: &Event, name: &str, of: Option<&str>) -> Option<Event> {
    let is_change = |event: &&Event| match &event.kind {
        EventKind::ConfigChanged { topic, of_brokers, key, .. } => {
            key == name && topic.as_deref() == of && (of.is_some() || *of_brokers)
        }
        _ => false,
    };
    lab.history(|history| history.until(before.at).iter().rev().find(is_change).cloned())
}

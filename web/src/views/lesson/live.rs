//! The guide for a real cluster that the lab runs.

use yew::prelude::*;

use super::{GuideProps, attached::browser_links};
use crate::state::{lab::Snapshot, model};

#[component]
pub(super) fn Live(GuideProps { snapshot }: &GuideProps) -> Html {
    html! {
        <>
            <h2>{ "A real cluster" }</h2>
            <p class="text">{ "These are real processes, and Kill sends SIGKILL. You can start every process again, but you cannot rewind." }</p>
            if let Some(live) = snapshot.live.as_ref().filter(|live| live.connected) {
                <p class="text">{ "Any Kafka client can connect to " }<code>{ &live.bootstrap }</code>{ "." }</p>
                { browser_links() }
            }
            if let Some(command) = missing_topic(snapshot) {
                <p class="text">
                    { "This cluster has no topic yet, so there is no partition leader to elect. Press Add and then New topic, or run: " }
                    <code>{ command }</code>
                </p>
            }
        </>
    }
}

/// Returns the command that creates a replicated topic, if the cluster has only internal topics.
fn missing_topic(snapshot: &Snapshot) -> Option<String> {
    let live = snapshot.live.as_ref().filter(|live| live.connected)?;
    let brokers = model::brokers(&snapshot.view).count();
    if brokers == 0 || model::headlines(&snapshot.view).iter().any(|h| !model::is_internal(&h.partition)) {
        return None;
    }
    let address = live.bootstrap.split(',').next().filter(|first| !["", "127.0.0.1:9092"].contains(first));
    let bootstrap = address.map(|address| format!(" --bootstrap {address}")).unwrap_or_default();
    Some(format!("kafka-lab topics create orders --partitions 3 --replication-factor {}{bootstrap}", brokers.min(3)))
}

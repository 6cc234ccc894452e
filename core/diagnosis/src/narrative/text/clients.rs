//! The step about a consumer that is cut off from a leader. No event marks that, so it is read from the view.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{trace::EventKind, view::ClusterView};

use super::{NarrativeFacts, Step, Tone, words};

/// Returns what a consumer cannot fetch while the link that `narrative` cut stays cut.
pub(super) fn cut_off(narrative: &NarrativeFacts, view: &ClusterView) -> Option<Step> {
    let [action] = &narrative.actions[..] else { return None };
    let EventKind::LinkCut { a, b, .. } = action.kind else { return None };
    view.links.iter().find(|link| link.cut && [(a, b), (b, a)].contains(&(link.a, link.b)))?;

    let (client, broker) = if view.node(a).is_some() { (b, a) } else { (a, b) };
    let text = waiting_reads(view, client, broker)?;
    Some(Step { at: narrative.began, event: None, part: words::part(view, client), text, tone: Tone::Bad })
}

fn waiting_reads(view: &ClusterView, client: NodeId, broker: NodeId) -> Option<String> {
    // A consumer that fetches from a follower does not need the leader (KIP-392).
    let consumer = view.consumers().find(|it| it.id == client && it.read_replicas.is_empty())?;
    let partitions = led_by(view, broker, &mut consumer.positions.iter().map(|position| &position.name))?;
    Some(format!("{} cannot fetch {partitions}.", consumer.name))
}

/// Names those of `partitions` that `broker` leads, if there are any.
fn led_by(view: &ClusterView, broker: NodeId, partitions: &mut dyn Iterator<Item = &TopicPartition>) -> Option<String> {
    let mut led = words::distinct(partitions);
    led.retain(|name| view.replica(broker, name).is_some_and(|replica| replica.is_leader));
    (!led.is_empty()).then(|| words::partitions(&led, 2))
}

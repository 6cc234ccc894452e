//! The words under the home page's picture: the steps of a failover, or the state of the followers.

use lab_common::{id::NodeId, text::tenths};
use lab_runtime::view::{BrokerState, ProcessState};
use yew::prelude::*;

use super::{
    failover::{Failover, Outcome},
    stage::FailoverPicture,
};
use crate::state::{
    model,
    model::{count, runs},
};

/// Renders the steps of the failover so far, or what the picture shows without one.
pub(super) fn draw(stage: &FailoverPicture<'_>) -> Html {
    let Some(failover) = stage.failover else { return html! { <p>{ without_failover(stage) }</p> } };

    let mut others = down(stage);
    others.retain(|id| *id != failover.victim);
    let also = match others[..] {
        [] => String::new(),
        [one] => format!(" Broker {one} is down too."),
        _ => " The others are down too.".into(),
    };
    html! {
        <ol>
            <li><b aria-hidden="true">{ "1" }</b><span>{ format!("You killed broker {}, the leader.{also}", failover.victim) }</span></li>
            <li><b aria-hidden="true">{ "2" }</b><span>{ election(stage, failover) }</span></li>
            { failover.outcome.map(ending) }
        </ol>
    }
}

/// Returns a running broker that has not rejoined the ISR yet.
pub(super) fn catching_up(stage: &FailoverPicture<'_>) -> Option<NodeId> {
    let mut outside = stage.partition.replicas.iter().copied().filter(|id| !stage.partition.isr.contains(id));
    outside.find(|id| stage.view.node(*id).is_some_and(runs))
}

fn without_failover(stage: &FailoverPicture<'_>) -> String {
    let partition = stage.partition;
    let leader = partition.leader;
    if leader < 0 {
        return "The partition has no leader. Start a broker.".into();
    }

    let down = down(stage);
    let (killed, silent) = match down[..] {
        [] => return all_running(stage),
        [one] => (format!("You killed broker {one}, which is a follower."), "it"),
        _ => (format!("You killed brokers {}.", model::list(&down, " and ")), "an in-sync follower"),
    };
    // The leader waits for every in-sync replica (`Partition.checkEnoughReplicasReachOffset`).
    if down.iter().any(|id| partition.isr.contains(id)) {
        format!("{killed} Orders wait for {silent} until the controller notices the missing heartbeats.")
    } else if (partition.isr.len() as i32) < partition.min_insync_replicas {
        format!("{killed} Too few replicas are in sync, so the leader acknowledges no orders. Start a broker.")
    } else {
        format!("{killed} Broker {leader} is still the leader, and acknowledges orders without it.")
    }
}

fn all_running(stage: &FailoverPicture<'_>) -> String {
    // The controller rejects a new incarnation while the previous one has a session (KIP-631).
    let mut brokers = model::brokers(stage.view);
    let waiting =
        brokers.find(|(node, it)| it.state == BrokerState::Starting && stage.partition.isr.contains(&node.id));
    match (waiting, catching_up(stage)) {
        (Some((node, _)), _) => format!("Broker {} has restarted, and waits for its old session to expire.", node.id),
        (_, Some(broker)) => format!("Broker {broker} is catching up with the leader."),
        _ => format!(
            "The producer sends orders to broker {}, the leader. The followers replicate them.",
            stage.partition.leader
        ),
    }
}

fn election(stage: &FailoverPicture<'_>, failover: &Failover) -> &'static str {
    let leader = NodeId(stage.partition.leader);
    let is_lossless = failover.outcome.is_none_or(|outcome| outcome.lost == 0);
    match failover.election {
        Some(election) if election.leader == failover.victim => "It restarted, and the controller elected it again.",
        Some(_) if is_lossless => "Its heartbeats stopped, so the controller elected an up-to-date follower.",
        Some(_) => "Its heartbeats stopped, so the controller elected a follower that was behind.",
        None if leader.0 < 0 => "The controller has no up-to-date follower to elect. Start a broker.",
        None if leader != failover.victim => "The new leader is down. The controller waits for its session to expire.",
        None => "Its heartbeats stopped. The controller waits for the broker session to expire.",
    }
}

fn ending(outcome: Outcome) -> Html {
    let (class, loss) = match outcome.lost {
        0 => ("is-good", "No acknowledged record was lost.".to_owned()),
        lost => ("is-bad", format!("The cluster lost {}.", count(lost as usize, "acknowledged record"))),
    };
    let takeover = format!("Broker {} took over in {}. ", outcome.leader, tenths(outcome.took_ms));
    html! { <li {class}><b aria-hidden="true">{ "3" }</b><strong><span>{ takeover }</span><span>{ loss }</span></strong></li> }
}

/// Returns the brokers that are down. On the home page, only the visitor kills them.
fn down(stage: &FailoverPicture<'_>) -> Vec<NodeId> {
    model::brokers(stage.view).filter(|(node, _)| node.process == ProcessState::Down).map(|(node, _)| node.id).collect()
}

//! The sentences of a turn. Each is chosen from the turn's facts and states, and the search checks it against them.

use lab_common::id::NodeId;
use lab_picture::board::Progress;
use lab_runtime::trace::ElectionBasis;

use crate::{
    facts::{Fact, copiers, missing, struck_off, truncaters},
    level::BoardKind,
    moves::{Move, message_name, node_name, rack_name},
    state::{Cargo, Condition, SHOP, Worker, worker_index},
    turn::Turn,
};

/// Returns what has happened in `turn`, as one text for the move and one for each fact.
pub(crate) fn sentences(turn: &Turn) -> Vec<String> {
    let facts = turn.facts.iter().map(|fact| describe(turn, *fact));
    turn.made.map(|made| describe_move(turn, made)).into_iter().chain(facts).filter(|it| !it.is_empty()).collect()
}

/// Returns the name of `turn` in the trail.
pub(crate) fn label(turn: &Turn) -> String {
    if let Some(made) = turn.made {
        return match made {
            Move::Drop(_) => "Drop".into(),
            Move::Cut { follower, .. } => format!("Cut off broker {follower}"),
            Move::Destroy(_) => "Destroy disk".into(),
            _ => made.name(turn.setup()),
        };
    }

    let labels = [
        (Fact::Elected, "New leader"),
        (Fact::Leaderless, "No leader"),
        (Fact::Truncated, "Deleted"),
        (Fact::LeftIsr, "Out of sync"),
        (Fact::Read, "Read"),
        (Fact::Sent, "Sent"),
        (Fact::Stored, "Stored"),
        (Fact::Confirmed, "OK"),
        (Fact::Copied, "Copied"),
        (Fact::Replied, "Replied"),
        (Fact::Recognized, "Recognized"),
        (Fact::JoinedIsr, "In sync"),
        (Fact::TookOver, "Took over"),
        (Fact::ChargeSent, "Charge sent"),
        (Fact::CommitSent, "Commit sent"),
        (Fact::Collected, "Charged"),
        (Fact::Committed, "Bookmark moved"),
        (Fact::Aborted, "Aborted"),
        (Fact::JoinedElr, "Reserve"),
    ];
    labels.into_iter().find(|(fact, _)| turn.has(*fact)).map_or("Rejected", |(_, label)| label).into()
}

/// Returns "brokers 2 and 3", or "broker 2".
pub(crate) fn brokers(ids: &[NodeId]) -> String {
    let numbers = Vec::from_iter(ids.iter().map(NodeId::to_string));
    format!("{} {}", by_count(ids, "broker", "brokers"), listed(&numbers))
}

fn by_count<'a>(ids: &[NodeId], one: &'a str, several: &'a str) -> &'a str {
    if ids.len() == 1 { one } else { several }
}

fn listed(items: &[String]) -> String {
    match items {
        [earlier @ .., last] if !earlier.is_empty() => format!("{} and {last}", earlier.join(", ")),
        _ => items.concat(),
    }
}

pub(crate) fn capitalized(text: &str) -> String {
    text[..1].to_uppercase() + &text[1..]
}

/// Returns a sentence about `ids`, with the predicate for one broker or for several.
fn about(ids: &[NodeId], one: &str, several: &str) -> String {
    format!("{} {}", capitalized(&brokers(ids)), by_count(ids, one, several))
}

fn describe_move(turn: &Turn, made: Move) -> String {
    let state = turn.state();
    let deed = match made {
        Move::Drop(message) if message.cargo == Cargo::Copy && state.broker(message.from).runs() => {
            return format!("You dropped {}. It will ask again in a second.", message_name(message));
        }
        Move::Drop(message) => return format!("You dropped {}.", message_name(message)),
        Move::Cut { follower, .. } => {
            return format!("You cut the link to broker {follower}. It can copy nothing more from the leader.");
        }
        Move::Freeze(node) => format!("You froze {}. It will carry on when it wakes.", node_name(node)),
        Move::Crash(SHOP) if state.is_confirmed => "You crashed the shop. It already had its OK.".into(),
        Move::Crash(SHOP) => "You crashed the shop. It will never get this OK.".into(),
        Move::Crash(node) if worker_index(node).is_some() => {
            format!("You crashed {}. It forgets what it has read.", node_name(node))
        }
        Move::Crash(node) => {
            let role = if state.leader == Some(node) { ", the leader" } else { "" };
            format!("You crashed broker {node}{role}. It keeps its orders.")
        }
        Move::Destroy(node) => format!("You destroyed the disk of broker {node}, which stops it."),
        Move::Unplug(node) => {
            let erased = state.ids(|it| it.copies() < turn.before.broker(it.id).copies());
            let rack = rack_name(turn.setup(), node);
            match erased[..] {
                [] => format!("You unplugged {rack}. That erased no order."),
                _ => format!("You unplugged {rack}. The tea is erased from the memory of {}.", brokers(&erased)),
            }
        }
    };

    let is_hit = |node: NodeId| match made {
        Move::Unplug(_) => node < SHOP && turn.before.broker(node).runs() && !state.broker(node).runs(),
        _ => [Move::Crash(node), Move::Freeze(node), Move::Destroy(node)].contains(&made),
    };
    let sent = Vec::from_iter(state.wire.iter().filter(|it| is_hit(it.from)).map(|it| it.cargo));
    match sent[..] {
        [] => deed,
        [Cargo::Ok] => deed + " Its OK has already left.",
        _ => deed + " What it has sent is still on the wire.",
    }
}

fn describe(turn: &Turn, fact: Fact) -> String {
    let before = &turn.before;
    let state = turn.state();
    let leader = state.last_leader;
    match fact {
        Fact::Repaired => describe_repair(turn),
        Fact::DiskReplaced => {
            format!("The owner gives {} a new, empty disk.", brokers(&before.ids(|it| !it.runs())))
        }
        Fact::LeftIsr => describe_shrink(turn),
        Fact::JoinedElr => {
            let joined = missing(&state.elr, &before.elr);
            let reserves = by_count(&joined, "a **reserve**", "**reserves**");
            format!("Kafka keeps {}, the last to drop out, as {reserves}.", brokers(&joined))
        }
        Fact::LeftElr => about(
            &struck_off(before, state),
            "may have lost orders while it was down, so it is **no longer a reserve**.",
            "may have lost orders while they were down, so they are **no longer reserves**.",
        ),
        Fact::Leaderless if state.brokers.len() == 1 => {
            "Kafka notices that the broker is gone. There is no other one.".into()
        }
        // The controller fences one broker at a time, and elects a leader after each (`ReplicationControlManager`).
        Fact::Leaderless if leader != before.last_leader => format!(
            "Kafka notices that the leader is gone. It elects broker {leader}, but finds that one gone too. No \
             in-sync broker is left."
        ),
        Fact::Leaderless => "Kafka notices that the leader is gone. No in-sync broker is left to take over.".into(),
        Fact::Elected => describe_election(turn),
        Fact::JoinedIsr => about(&missing(&state.isr, &before.isr), "has caught up.", "have caught up."),
        Fact::Sent if turn.run.is_first_send() => "The shop sends the order.".into(),
        Fact::Sent => "The shop has no OK, so it sends the order again.".into(),
        Fact::Rejected if state.lacks_replicas() => {
            "The leader rejects the order while too few brokers are in sync.".into()
        }
        Fact::Rejected if before.lacks_replicas() => {
            "Just before, too few brokers were in sync, so the shop's attempt was rejected.".into()
        }
        Fact::Rejected => "The broker rejects the order, so the shop will retry.".into(),
        Fact::Stored => describe_append(turn),
        Fact::Recognized => {
            format!("Broker {leader} **recognizes the retry** by its number, and does not store it again.")
        }
        Fact::Copied => about(&copiers(before, state), "stores its copy.", "store their copies."),
        Fact::Replied if turn.has(Fact::Stored) => String::new(),
        Fact::Replied if state.isr.len() == 1 => {
            "The leader is the only broker in sync, so “all” have the order. It replies OK.".into()
        }
        Fact::Replied if turn.setup().level.board == BoardKind::Brokers => {
            "The followers have the order, so the leader replies OK.".into()
        }
        Fact::Replied => "Every in-sync broker has the order, so the leader replies OK.".into(),
        Fact::Confirmed => "The shop tells the customer OK, and will not send the order again.".into(),
        Fact::Truncated if state.broker(leader).copies() > 0 => about(
            &truncaters(before, state),
            "deletes a copy from an earlier attempt, so that its log matches the leader's.",
            "delete a copy from an earlier attempt, so that their logs match the leader's.",
        ),
        Fact::Truncated => about(
            &truncaters(before, state),
            "**deletes its copy**, because the leader does not have it.",
            "**delete their copies**, because the leader does not have them.",
        ),
        _ => describe_billing(turn, fact),
    }
}

fn describe_repair(turn: &Turn) -> String {
    let before = &turn.before;
    let stopped = before.ids(|it| matches!(it.condition, Condition::Crashed | Condition::Unpowered));

    let mut jobs = Vec::new();
    jobs.extend((!before.cuts.is_empty()).then(|| "repairs the network".to_owned()));
    jobs.extend((!stopped.is_empty()).then(|| format!("restarts {}", brokers(&stopped))));
    jobs.extend((before.shop == Condition::Crashed).then(|| "restarts the shop".to_owned()));
    for (number, worker) in (1..).zip(before.billing.workers) {
        match worker.condition {
            Condition::Crashed => jobs.push(format!("restarts worker {number}")),
            Condition::Frozen => jobs.push(format!("wakes worker {number}")),
            _ => {}
        }
    }
    format!("The owner {}.", listed(&jobs))
}

fn describe_shrink(turn: &Turn) -> String {
    let state = turn.state();
    let left = missing(&turn.before.isr, &state.isr);
    let text = if turn.setup().level.board == BoardKind::Brokers {
        about(&left, "has been silent for too long, and is no longer in line.", "have been silent for too long.")
    } else if left.iter().all(|id| !state.broker(*id).runs()) {
        // `broker.session.timeout.ms` ends before `replica.lag.time.max.ms` does.
        about(
            &left,
            "sends no heartbeats, so it no longer counts as in sync.",
            "send no heartbeats, so they no longer count as in sync.",
        )
    } else {
        about(
            &left,
            "has been silent for too long, and no longer counts as in sync.",
            "have been silent for too long, and no longer count as in sync.",
        )
    };
    let is_blocked = state.lacks_replicas() && !state.is_confirmed && !state.is_on_wire(Cargo::Ok);
    if is_blocked { text + " **One broker in sync is too few for an OK.**" } else { text }
}

fn describe_election(turn: &Turn) -> String {
    let state = turn.state();
    let leader = state.last_leader;
    match state.election {
        _ if state.brokers.len() == 1 => "The broker is back, with an empty disk.".into(),
        Some(ElectionBasis::Unclean) if state.allows_unclean_election => {
            format!("No in-sync broker is left, so Kafka elects broker {leader}, **although it is out of sync**.")
        }
        Some(ElectionBasis::Unclean) => {
            format!("The leader's data is gone for good, so the owner makes broker {leader} the leader by hand.")
        }
        Some(ElectionBasis::Elr) => {
            format!("Kafka elects broker {leader}. It was among the last in sync, so it has every confirmed order.")
        }
        Some(ElectionBasis::LastKnown) => {
            // `PartitionChangeBuilder.electAnyLeader` tries the last known leader whatever that setting is (KIP-966).
            let despite = if state.allows_unclean_election { "" } else { " The ban on unclean elections allows this." };
            format!("Kafka elects broker {leader}, **the last leader**, without checking what it has.{despite}")
        }
        Some(ElectionBasis::Isr) | None => format!(
            "Kafka notices that the leader is gone, and elects broker {leader}, the next in line. It does not check \
             which broker has the most orders."
        ),
    }
}

fn describe_append(turn: &Turn) -> String {
    let state = turn.state();
    let leader = state.last_leader;
    let again = if state.broker(leader).copies() > 1 { " **again**" } else { "" };
    let is_replied = turn.has(Fact::Replied);
    match turn.setup().level.board {
        BoardKind::Billing => format!("Kafka stores the order{again}. The shop has no OK yet."),
        _ if state.brokers.len() == 1 && is_replied => format!("The broker stores the order{again}, and replies OK."),
        _ if state.brokers.len() == 1 => format!("The broker stores the order{again}."),
        _ if is_replied && state.is_on_wire(Cargo::Copy) => format!(
            "Broker {leader} stores the order{again} and replies OK immediately. Its copies are still on the wire."
        ),
        _ if is_replied => format!("Broker {leader} stores the order{again} and replies OK immediately."),
        BoardKind::Brokers => {
            format!("Broker {leader} stores the order{again}. It holds its OK until its followers have a copy.")
        }
        _ => {
            format!("Broker {leader} stores the order{again}. It holds its OK until every in-sync follower has a copy.")
        }
    }
}

fn describe_billing(turn: &Turn, fact: Fact) -> String {
    let before = &turn.before.billing;
    let billing = &turn.state().billing;
    // Returns the number of the worker whose `step` has begun in this turn.
    let worker = |step: fn(&Worker) -> Progress| {
        let has_begun = |index: &usize| {
            step(&billing.workers[*index]) == Progress::Underway && step(&before.workers[*index]) != Progress::Underway
        };
        (0..2).find(has_begun).unwrap_or(billing.active) + 1
    };
    let active = billing.active + 1;
    let is_transactional = turn.setup().is_transactional();
    match fact {
        Fact::TookOver if before.workers[before.active].condition != Condition::Running => {
            format!(
                "Kafka notices that worker {} is silent. Worker {active} takes over at the bookmark.",
                before.active + 1
            )
        }
        Fact::TookOver => format!("Worker {active} is back, and continues at the bookmark."),
        Fact::Read => format!("Worker {active} reads the tea."),
        Fact::ChargeSent => format!("Worker {} sends a charge for the tea.", worker(|it| it.charge)),
        Fact::ChargeStored => "Kafka has stored the charge.".into(),
        Fact::CommitSent if is_transactional => {
            format!("Worker {} asks Kafka to end its transaction.", worker(|it| it.commit))
        }
        Fact::CommitSent => format!("Worker {} sends its commit, to move the bookmark.", worker(|it| it.commit)),
        Fact::CommitRejected => "Kafka **rejects the commit** of a worker that has been replaced.".into(),
        Fact::Committed if is_transactional => "The transaction commits, so the bookmark moves past the tea.".into(),
        Fact::Committed if billing.charges.is_empty() => {
            "The bookmark moves past the tea, which **has not been charged yet**.".into()
        }
        Fact::Committed => "The bookmark moves past the tea.".into(),
        Fact::Aborted => "Kafka **aborts** the unfinished transaction, so its charge does not count.".into(),
        Fact::Collected if billing.collected > 1 => "The bank charges the customer **again**.".into(),
        Fact::Collected => "The bank charges the customer.".into(),
        Fact::ChargeRejected => "The bank already has this order ID, so it **rejects the second charge**.".into(),
        _ => unreachable!("{fact:?} is not about billing"),
    }
}

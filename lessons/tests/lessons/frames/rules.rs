//! The rules that hold in every frame. They consult only the simulator's view and events, never the fold that they check.

use std::collections::{BTreeMap, BTreeSet};

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::{
    activity::{Channel, Content, History, Transfer, is_drawn},
    frame::{Flight, Frame},
    marks,
    replica::{self, ReplicaStanding},
    rows::TileKind,
};
use lab_runtime::{
    trace::{Event, EventKind, FrameFacts},
    view::{ClusterView, ProcessState},
};
use lab_sim::sim::World;

use super::text;

pub(crate) type Verdict = Result<(), String>;

pub(crate) fn require(holds: bool, fault: &str) -> Verdict {
    if holds { Ok(()) } else { Err(fault.into()) }
}

/// Checks `frame` against `view`. `world` has the events up to then, and may have later ones.
pub(crate) fn check_frame(frame: &Frame, view: &ClusterView, world: &World) -> Verdict {
    require(frame.time == view.at, "the frame and the view are of different instants")?;
    for (flight, _) in &frame.flights {
        check_flight(flight, view, world).map_err(|fault| format!("{}: {fault}", text::flight(flight)))?;
    }
    for countdown in &frame.countdowns {
        require(view.deadlines().contains(&countdown.deadline), "the engine does not hold a countdown's deadline")?;
        require(countdown.timer.left_ms == countdown.deadline.at.ms_since(view.at), "a countdown misses its deadline")?;
    }
    Ok(())
}

fn check_flight(flight: &Flight, view: &ClusterView, world: &World) -> Verdict {
    let transfer = &flight.transfer;
    let event = world.event(transfer.event).ok_or("it has no event")?;
    let frame = match &event.kind {
        EventKind::Sent(frame) if transfer.sender != transfer.receiver || frame.from == frame.to => frame,
        _ => return check_local(flight, event, view),
    };

    require((frame.from, frame.to) == (transfer.sender, transfer.receiver), "its event has other ends")?;
    require(event.at <= view.at, "it has not been sent yet")?;
    // A frame that has left still arrives if its sender dies.
    require(is_running(view, frame.from) || view.at < frame.arrives_at, "its sender is not running")?;
    require(transfer.is_lost || !is_cut(view, frame.from, frame.to), "it crosses a cut link")?;
    check_payload(transfer, frame, view)?;

    let log = |broker| view.replica(broker, transfer.partition.as_ref()?);
    match transfer.channel {
        _ if flight.is_pulse || transfer.is_lost || transfer.offsets.is_empty() => Ok(()),
        Channel::Write | Channel::Marker => require(
            log(frame.to).is_none_or(|log| log.log_end_offset <= transfer.offsets.start),
            "it has arrived already",
        ),
        Channel::Replicate if matches!(transfer.content, Content::Tile(_)) => require(
            log(frame.to).is_none_or(|log| log.log_end_offset <= transfer.offsets.start),
            "it has arrived already",
        ),
        Channel::Read => require(
            log(frame.from).is_none_or(|log| transfer.offsets.start < log.high_watermark),
            "it is not committed",
        ),
        _ => Ok(()),
    }
}

/// Checks something that happens within one process, and so in one instant.
fn check_local(flight: &Flight, event: &Event, view: &ClusterView) -> Verdict {
    let transfer = &flight.transfer;
    require([transfer.sender, transfer.receiver] == [event.node; 2], "it crosses a link without a frame")?;
    require(event.at.0 <= view.at.0 + 1 && (flight.is_pulse || view.at <= event.at), "it belongs to another instant")?;
    let is_election =
        matches!(event.kind, EventKind::PartitionChanged { leader, previous_leader, .. } if leader != previous_leader);
    require(transfer.content != Content::Crown || is_election, "no leader was elected")
}

fn check_payload(transfer: &Transfer, frame: &FrameFacts, view: &ClusterView) -> Verdict {
    // A share group's response has a payload for each acquired range.
    let mut payloads = frame.payloads.iter().filter(|it| Some(&it.name) == transfer.partition.as_ref());
    let payload = payloads.rfind(|it| it.base_offset <= transfer.offsets.start).ok_or("its frame lacks the records");
    let is_carried = match (&transfer.content, transfer.channel) {
        (Content::Records { count, .. }, _) => payload?.count == *count,
        (Content::Tile(tile), Channel::Write) => {
            let payload = payload?;
            // A request previews only the beginnings of its first records.
            let mut previews = payload.records.iter().map(|it| marks::shortened(it.value.as_deref().unwrap_or("null")));
            payload.records.len() < payload.count as usize || previews.any(|value| value == tile.value)
        }
        (Content::Tile(tile), Channel::Replicate | Channel::Read) => {
            let payload = payload?;
            let stored = view.replica(frame.from, &payload.name).and_then(|log| marks::tile(log, None, tile.offset));
            let stored = stored.filter(|stored| stored.kind != TileKind::Removed);
            stored.is_none_or(|it| (&it.key, &it.value) == (&tile.key, &tile.value))
        }
        _ => true,
    };
    require(is_carried, "its frame carries something else")
}

pub(crate) fn is_running(view: &ClusterView, id: NodeId) -> bool {
    let client = || view.clients.iter().map(|client| client.who()).find(|it| it.id == id).map(|it| it.process);
    !matches!(view.node(id).map(|node| node.process).or_else(client), Some(ProcessState::Down | ProcessState::Paused))
}

pub(crate) fn is_cut(view: &ClusterView, from: NodeId, to: NodeId) -> bool {
    view.links.iter().any(|it| it.cut && ((it.a, it.b) == (from, to) || !it.one_way && (it.b, it.a) == (from, to)))
}

/// The records and offsets that earlier frames have shown as committed.
#[derive(Default)]
pub(crate) struct Commitments {
    /// Each record by its offset and leader epoch (KIP-101).
    records: BTreeMap<TopicPartition, BTreeSet<(i64, i32)>>,
    offsets: BTreeMap<(String, TopicPartition), i64>,
    /// The latest offset that a member has asked to commit, which may lower the committed one.
    requested: BTreeMap<(String, TopicPartition), i64>,
}

impl Commitments {
    /// Releases whatever `event` reports as lost.
    pub(crate) fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::RecordsLost { partition, from, .. }
            | EventKind::BecameLeader { partition, start_offset: from, .. }
                if is_drawn(partition) =>
            {
                self.records.entry(partition.clone()).or_default().retain(|(offset, _)| offset < from);
            }
            EventKind::RecordsLost { .. } => self.offsets.clear(),
            EventKind::OffsetCommitted { group, partition, offset, .. } => {
                self.requested.insert((group.clone(), partition.clone()), *offset);
            }
            _ => {}
        }
    }

    pub(crate) fn check_offsets(&mut self, view: &ClusterView) -> Verdict {
        for group in view.groups() {
            for (partition, offset) in group.committed {
                let key = (group.id.clone(), partition);
                let is_requested = self.requested.get(&key) == Some(&offset);
                let before = self.offsets.insert(key, offset).unwrap_or_default();
                require(
                    before <= offset || is_requested,
                    &format!("{}'s offset falls from {before} to {offset}", group.id),
                )?;
            }
        }
        Ok(())
    }

    pub(crate) fn check_records(&mut self, view: &ClusterView, history: History<'_>) -> Verdict {
        for headline in view.headline().iter().filter(|it| is_drawn(&it.partition.name)) {
            let partition = &headline.partition;
            let committed = self.records.entry(partition.name.clone()).or_default();
            for (broker, log) in
                partition.replicas.iter().filter_map(|id| Some((*id, view.replica(*id, &partition.name)?)))
            {
                let standing = ReplicaStanding::of(view, headline, broker);
                let is_deposed = log.is_leader
                    && is_running(view, broker)
                    && log.leader_epoch < partition.leader_epoch
                    && partition.leader != broker.0;
                require(
                    !is_deposed || matches!(standing, ReplicaStanding::StaleLeader | ReplicaStanding::Outgoing),
                    "a stale leader is not marked",
                )?;
                require(standing != ReplicaStanding::Leader || log.is_leader, "a broker leads without knowing it")?;

                for record in log.tail.iter().rev().take(text::DRAWN_RECORDS as usize) {
                    let id = (record.offset, record.epoch);
                    match replica::tile(view, history, headline, log, record.offset).map(|tile| tile.kind) {
                        Some(TileKind::Record) => _ = committed.insert(id),
                        Some(TileKind::Uncommitted | TileKind::Diverged) if committed.contains(&id) => {
                            return Err(format!(
                                "offset {} of {}@{broker} is no longer committed",
                                record.offset, partition.name
                            ));
                        }
                        _ => {}
                    }
                }
            }
        }
        Ok(())
    }
}

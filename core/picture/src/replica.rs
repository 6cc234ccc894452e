//! A replica as the map draws it. A node's own belief, such as a stale leadership, is kept apart from the cluster's facts.

use lab_common::id::NodeId;
use lab_runtime::view::{ClusterView, Headline, ProcessState, ReplicaView};

use crate::{
    activity::{History, Mark},
    marks,
    rows::{Tile, TileKind},
    unloaded,
};

/// The standing of a replica in its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaStanding {
    Leader,
    /// The controller has elected it, but it has not learned of that yet.
    Elected,
    /// It still acts as leader, and so far its elected successor does not.
    Outgoing,
    /// It still acts as leader, although its epoch has ended.
    StaleLeader,
    InSync,
    OutOfSync,
    Adding,
    Removing,
    /// Its broker is starting, and has not loaded the log yet.
    Unloaded,
    NoLog,
}

impl ReplicaStanding {
    pub fn of(view: &ClusterView, headline: &Headline, broker: NodeId) -> Self {
        let partition = &headline.partition;
        let is_up = view.node(broker).is_some_and(|node| node.process != ProcessState::Down);
        let is_handing_over = view.replica(NodeId(partition.leader), &partition.name).is_some_and(|log| !log.is_leader);
        let is_starting = view.node(broker).is_some_and(unloaded::is_starting) && partition.replicas.contains(&broker);
        match view.replica(broker, &partition.name) {
            log if is_starting && log.is_none_or(unloaded::is_unloaded) => Self::Unloaded,
            Some(log) if partition.leader == broker.0 && log.is_leader => Self::Leader,
            Some(_) if partition.leader == broker.0 => Self::Elected,
            _ if partition.adding.contains(&broker) => Self::Adding,
            _ if !partition.replicas.contains(&broker) => Self::Removing,
            None => Self::NoLog,
            Some(log) if log.is_leader && is_up && log.leader_epoch < partition.leader_epoch => {
                if is_handing_over {
                    Self::Outgoing
                } else {
                    Self::StaleLeader
                }
            }
            _ if partition.removing.contains(&broker) => Self::Removing,
            _ if partition.isr.contains(&broker) => Self::InSync,
            _ => Self::OutOfSync,
        }
    }
}

/// Returns the offset below which the records of `replica` are committed. Its own high watermark can be lower, and so
/// can a new leader's (KIP-207).
pub fn committed_to(history: History<'_>, headline: &Headline, replica: &ReplicaView) -> i64 {
    let earlier = history.value(&replica.name, &Mark::Committed).unwrap_or_default();
    earlier.max(headline.high_watermark).max(replica.high_watermark)
}

/// Returns a replica's tile at `offset`, marked if the record is uncommitted or diverges from the leader's log.
pub fn tile(
    view: &ClusterView,
    history: History<'_>,
    headline: &Headline,
    replica: &ReplicaView,
    offset: i64,
) -> Option<Tile> {
    // The view lacks the records that a broker appended while it shut down, and those that only an unloaded log has.
    let oldest = replica.cleaned_to.unwrap_or_default().max(replica.log_start_offset);
    let unseen = match replica.tail.last() {
        Some(newest) => oldest.max(newest.offset + 1)..replica.log_end_offset,
        None if unloaded::is_unloaded(replica) => oldest..replica.log_end_offset,
        None => 0..0,
    };
    let tile = match unseen.contains(&offset) {
        true => Tile { offset, key: None, value: "…".into(), kind: TileKind::Record },
        false => marks::tile(replica, None, offset)?,
    };

    let leader = view.replica(NodeId(headline.partition.leader), &replica.name);
    let record = replica.tail.iter().rfind(|record| record.offset == offset);
    let kind = match tile.kind {
        _ if record.zip(leader).is_some_and(|(record, leader)| marks::has_diverged(record, leader)) => {
            TileKind::Diverged
        }
        TileKind::Record if offset >= committed_to(history, headline, replica) => TileKind::Uncommitted,
        kind => kind,
    };
    Some(Tile { kind, ..tile })
}

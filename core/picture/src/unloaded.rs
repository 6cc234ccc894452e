//! The logs on the disk of a starting broker. It reports them only once it has registered and caught up with the
//! metadata log (`BrokerMetadataPublisher.initializeManagers`), so the picture rebuilds them from its events.

use lab_common::id::TopicPartition;
use lab_diagnosis::cluster::{brokers, headlines, is_internal};
use lab_runtime::{
    trace::{DirectoryChange, Event, EventKind},
    view::{BrokerState, ClusterView, DirectoryFault, NodeView, RecordView, ReplicaView},
};

/// The leader epoch of a rebuilt log, whose broker has no role in the partition yet. A reported log may have -1.
const NO_EPOCH: i32 = -2;

/// Adds to `view` the logs of user topics that its starting brokers have not loaded. `events` are those up to `view`.
pub fn add_logs(view: &mut ClusterView, events: &[Event]) {
    for index in 0..view.nodes.len() {
        let node = &view.nodes[index];
        if !is_starting(node) {
            continue;
        }

        let own = events.iter().rev().filter(|it| it.node == node.id).map(|it| &it.kind);
        let newest_first: Vec<&EventKind> = own.take_while(|it| !ends_disk(it)).collect();
        let mut logs = Vec::new();
        for partition in headlines(view).into_iter().map(|it| it.partition).filter(|it| !is_internal(it)) {
            if partition.replicas.contains(&node.id) && view.replica(node.id, &partition.name).is_none() {
                logs.extend(rebuild(view, partition.name, &newest_first));
            }
        }

        if let Some(broker) = &mut view.nodes[index].broker {
            broker.replicas.append(&mut logs);
        }
    }
}

/// Whether `node` is a broker that is starting, or went down while it was.
pub(crate) fn is_starting(node: &NodeView) -> bool {
    node.broker.as_ref().is_some_and(|it| it.state == BrokerState::Starting)
}

/// Whether [`add_logs`] has added `log`.
pub fn is_unloaded(log: &ReplicaView) -> bool {
    log.leader_epoch == NO_EPOCH
}

/// Whether a broker's earlier events may no longer describe its disks.
fn ends_disk(event: &EventKind) -> bool {
    match event {
        EventKind::Directory(it) => matches!(
            it.change,
            DirectoryChange::Injected {
                fault: DirectoryFault::Fail | DirectoryFault::Replace | DirectoryFault::Withhold
            }
        ),
        _ => matches!(event, EventKind::DiskFailed | EventKind::DiskReplaced),
    }
}

fn rebuild(view: &ClusterView, name: TopicPartition, newest_first: &[&EventKind]) -> Option<ReplicaView> {
    let mut end = None;
    let mut last_epoch = None;
    let mut start = None;
    let mut high_watermark = None;
    for event in newest_first.iter().filter(|it| it.partition() == Some(&name)) {
        match **event {
            EventKind::Appended { last_offset, leader_epoch, .. } => {
                end = end.or(Some(last_offset + 1));
                last_epoch = last_epoch.or(Some(leader_epoch));
            }
            EventKind::Truncated { to, .. } | EventKind::Recovered { end_offset: to, .. } => end = end.or(Some(to)),
            EventKind::LogRestarted { start_offset, .. } => {
                end = end.or(Some(start_offset));
                start = start.or(Some(start_offset));
            }
            EventKind::RetentionApplied { to, .. } => start = start.or(Some(to)),
            EventKind::HighWatermark { to, .. } => high_watermark = high_watermark.or(Some(to)),
            _ => {}
        }
    }
    let log_end_offset = end?;
    let high_watermark = high_watermark.unwrap_or(0).min(log_end_offset);

    // Events have no keys or values. Another replica has the same records, unless a later leader wrote them (KIP-101).
    let is_shared = |record: &&RecordView| record.offset < log_end_offset && Some(record.epoch) <= last_epoch;
    let peers = brokers(view).filter_map(|(_, broker)| broker.replica(&name));
    let peer = peers.max_by_key(|it| it.tail.iter().rfind(is_shared).map(|record| record.offset));

    Some(ReplicaView {
        name,
        leader: -1,
        leader_epoch: NO_EPOCH,
        log_start_offset: start.unwrap_or(0).min(log_end_offset),
        high_watermark,
        last_stable_offset: high_watermark,
        log_end_offset,
        cleaned_to: peer.and_then(|it| it.cleaned_to),
        tail: peer.iter().flat_map(|it| &it.tail).filter(is_shared).cloned().collect(),
        ..ReplicaView::default()
    })
}

//! The marks that need only the cluster's view. A directed step and the picture of a whole cluster share them.

mod group_record;

use std::ops::Range;

use lab_common::{
    id::{NodeId, NodeKind},
    order::Order,
};
use lab_runtime::{
    trace::QuorumRole,
    view::{
        ClusterView, ControllerView, Headline, InTransaction, MetadataRecordView, NodeView, PartitionView,
        ProcessState, RecordView, ReplicaView,
    },
};

use crate::rows::{Card, Chip, Line, Participant, Shelf, Stamp, Tile, TileKind, Tone};

/// The number of metadata records that fit on a phone.
const METADATA_COLUMNS: usize = 5;
/// A longer value is cut.
const MAX_LETTERS: usize = 12;

/// Returns the state of a process that is not running as usual.
pub fn process_state(process: ProcessState) -> Option<(&'static str, Tone)> {
    match process {
        ProcessState::Alive => None,
        ProcessState::Down => Some(("Down", Tone::Down)),
        ProcessState::Paused => Some(("Paused", Tone::Bad)),
        ProcessState::Stopping => Some(("Stopping", Tone::Plain)),
    }
}

/// Whether the active controller has fenced `broker`.
pub fn is_fenced(view: &ClusterView, broker: NodeId) -> bool {
    let active = view.active_controller().and_then(|node| node.controller.as_ref()?.active.as_ref());
    active.is_some_and(|active| active.brokers.iter().any(|it| it.id == broker && it.fenced))
}

/// Returns a card for each broker, with a chip for each of its replicas of `partitions`.
pub fn placement(view: &ClusterView, partitions: &[&Headline]) -> Vec<Card> {
    let card = |node: &NodeView| {
        let chips: Vec<Chip> = partitions.iter().filter_map(|it| replica_chip(&it.partition, node.id)).collect();
        let leads = chips.iter().filter(|chip| chip.tone == Tone::Leader).count();
        let (state, tone) = match process_state(node.process) {
            Some((state, tone)) => (state.to_owned(), tone),
            None if is_fenced(view, node.id) => ("Fenced".into(), Tone::Bad),
            None if chips.is_empty() => ("No replicas".into(), Tone::Plain),
            None if leads == 0 => ("Leads none".into(), Tone::Plain),
            None => (format!("Leads {leads}"), Tone::Plain),
        };
        let participant =
            Participant { part: format!("broker:{}", node.id), name: format!("Broker {}", node.id), state, tone };
        Card { name: node.id.to_string(), participant, gauge: None, chips }
    };
    let mut brokers: Vec<&NodeView> = view.nodes.iter().filter(|node| node.kind != NodeKind::Controller).collect();
    brokers.order_by_key(|node| (&node.rack, node.id));
    brokers.into_iter().map(card).collect()
}

/// Returns the chip of the replica of `partition` on `broker`, if there is one.
pub fn replica_chip(partition: &PartitionView, broker: NodeId) -> Option<Chip> {
    let (role, tone) = match () {
        () if !partition.replicas.contains(&broker) => return None,
        () if partition.leader == broker.0 => ("leader", Tone::Leader),
        () if partition.isr.contains(&broker) => ("in sync", Tone::Plain),
        () if partition.adding.contains(&broker) => ("being added", Tone::Absent),
        () => ("out of sync", Tone::Bad),
    };
    Some(Chip {
        part: format!("partition:{}", partition.name),
        text: partition.name.to_string(),
        role: role.into(),
        tone,
    })
}

/// Returns a controller with its role in the quorum (KIP-595).
pub fn voter(node: &NodeView) -> Participant {
    let role = |controller: &ControllerView| {
        let (role, tone) = match controller.role {
            QuorumRole::Leader => ("Active", Tone::Leader),
            _ if controller.is_observer => ("Observer", Tone::Plain),
            QuorumRole::Follower => ("Standby", Tone::Plain),
            QuorumRole::Candidate => ("Candidate", Tone::Bad),
            _ => ("No leader", Tone::Bad),
        };
        (format!("{role}, epoch {}", controller.epoch), tone)
    };
    let process = process_state(node.process).map(|(state, tone)| (state.to_owned(), tone));
    let (state, tone) = process.or(node.controller.as_ref().map(role)).unwrap_or_default();
    Participant { part: format!("controller:{}", node.id), name: format!("Controller {}", node.id), state, tone }
}

/// Returns the offset from which the newest records of the longest metadata log fill a row.
pub fn first_metadata_offset(view: &ClusterView) -> i64 {
    let logs = view.nodes.iter().filter_map(|node| node.controller.as_ref());
    let longest = logs.max_by_key(|log| log.tail.last().map(|record| (record.epoch, record.offset)));
    let newest = longest.and_then(|log| drawn_metadata(log).rev().take(METADATA_COLUMNS).last());
    newest.map_or(0, |record| record.offset)
}

/// Returns the records of a metadata log that describe the cluster, without those that only keep it running.
fn drawn_metadata(log: &ControllerView) -> impl DoubleEndedIterator<Item = &MetadataRecordView> {
    log.tail.iter().filter(|record| metadata_word(record).is_some())
}

/// Returns the records of a controller's metadata log from the offset `first` on.
pub fn metadata_log(node: &NodeView, first: i64) -> Shelf {
    let Some(log) = &node.controller else { return Shelf { folded: 0, tiles: Vec::new() } };
    let tile = |(record, column): (&MetadataRecordView, i64)| Tile {
        offset: column,
        key: metadata_subject(record),
        value: metadata_word(record).unwrap_or_default().into(),
        kind: if record.offset < log.high_watermark { TileKind::Record } else { TileKind::Uncommitted },
    };
    let records = drawn_metadata(log).filter(|record| record.offset >= first).take(METADATA_COLUMNS);
    Shelf { folded: 0, tiles: records.zip(0..).map(tile).collect() }
}

/// Returns those tiles of [`metadata_log`] whose records have one of these `offsets`.
pub fn metadata_tiles(node: &NodeView, first: i64, offsets: &Range<i64>) -> Vec<Tile> {
    let records = node.controller.iter().flat_map(drawn_metadata).filter(|record| record.offset >= first);
    let tiles = records.zip(metadata_log(node, first).tiles);
    tiles.filter(|(record, _)| offsets.contains(&record.offset)).map(|(_, tile)| tile).collect()
}

/// Returns one word for what a metadata record does, or `None` for one that only keeps the cluster running.
fn metadata_word(record: &MetadataRecordView) -> Option<&'static str> {
    Some(match record.name.trim_end_matches("Record") {
        "LeaderChange" => "Election",
        "RegisterBroker" | "RegisterController" => "Register",
        "UnregisterBroker" | "UnregisterController" | "RemoveTopic" => "Remove",
        "Topic" => "Topic",
        "Partition" => "Partition",
        "PartitionChange" if record.detail.contains("leader") => "Leader",
        "PartitionChange" => "ISR",
        "Config" => "Config",
        "ClientQuota" => "Quota",
        "AccessControlEntry" | "RemoveAccessControlEntry" => "ACL",
        _ if record.detail.ends_with(" is fenced") => "Fence",
        _ if record.detail.ends_with(" is unfenced") => "Unfence",
        _ if record.detail.ends_with(" is shutting down") => "Stopping",
        _ => return None,
    })
}

/// Returns the broker, topic or partition that a metadata record is about, with which its detail begins.
fn metadata_subject(record: &MetadataRecordView) -> Option<String> {
    let mut words = record.detail.split([' ', ':', ',']);
    match words.next()? {
        _ if record.name == "LeaderChange" => None,
        "broker" => Some(format!("broker {}", words.next()?)),
        "controller" => words.next().map(str::to_owned),
        // Until a topic is committed, its partitions know it only by its ID, which does not fit.
        name => Some(name.to_owned()).filter(|name| (1..=MAX_LETTERS).contains(&name.len())),
    }
}

/// Returns the settings by which `node` identifies itself. One that keeps it from working is marked.
pub fn files(view: &ClusterView, node: &NodeView) -> Vec<Line> {
    let line = |key: &str, value: &str, is_wrong: bool| Line {
        name: key.into(),
        text: format!("{key}={value}"),
        tone: if is_wrong { Tone::Bad } else { Tone::Plain },
    };
    let is_broker = node.kind != NodeKind::Controller;
    let controllers = || view.nodes.iter().filter(|it| it.kind != NodeKind::Broker);
    let voters: Vec<&str> = controllers().map(|it| it.address.as_str()).take(3).collect();
    let mut lines = vec![
        line("process.roles", if is_broker { "broker" } else { "controller" }, false),
        line("node.id", &node.id.to_string(), false),
        line("controller.quorum.bootstrap.servers", &voters.join(","), false),
    ];
    if is_broker {
        let address = node.wrong_address.as_ref().unwrap_or(&node.address);
        lines.push(line("advertised.listeners", &format!("PLAINTEXT://{address}"), node.wrong_address.is_some()));
    }
    if let Some(own) = &node.cluster_id {
        let expected = controllers().find_map(|it| it.cluster_id.as_ref());
        lines.push(line("cluster.id", own, expected.is_some_and(|it| it != own)));
    }
    lines
}

/// Returns the stamps that say which records of `log` have reached the disk of `broker`.
pub fn disk_stamps(view: &ClusterView, broker: Option<NodeId>, log: &ReplicaView) -> Vec<Stamp> {
    // A broker that is down is drawn as it last was, but it may have lost its page cache with its power.
    let is_down = broker.and_then(|broker| view.node(broker)).is_some_and(|node| node.process == ProcessState::Down);
    let rest = if is_down { "Not flushed" } else { "Page cache" };
    let flushed = log.flushed_offset.unwrap_or(log.log_start_offset).min(log.log_end_offset);
    let places = [(log.log_start_offset, flushed, "On disk"), (flushed, log.log_end_offset, rest)];
    let filled = places.into_iter().filter(|(first, end, _)| first < end);
    filled.map(|(first, end, text)| Stamp { first, last: end - 1, text: text.into() }).collect()
}

/// Returns the texts of the stamp `kind`, such as `segment`, under the records of `log`.
pub fn stamps(log: &ReplicaView, kind: &str) -> Vec<Stamp> {
    match kind {
        "segment" => {
            let segment = |(at, first): (usize, &i64)| match log.segments.get(at + 1) {
                Some(next) => Stamp { first: *first, last: next - 1, text: "Closed".into() },
                None => Stamp { first: *first, last: (log.log_end_offset - 1).max(*first), text: "Active".into() },
            };
            log.segments.iter().enumerate().map(segment).collect()
        }
        _ => {
            let stamp = |it: &RecordView| Some(Stamp { first: it.offset, last: it.offset, text: field(it, kind)? });
            log.tail.iter().filter_map(stamp).collect()
        }
    }
}

/// Returns the text of the stamp `kind` for one record.
fn field(record: &RecordView, kind: &str) -> Option<String> {
    match (kind, record.transaction) {
        ("producer", _) if record.producer_id < 0 => Some("No ID".into()),
        ("producer", _) => Some(format!("ID {}", record.producer_id)),
        ("epoch", _) => Some(format!("Epoch {}", record.epoch)),
        ("transaction", InTransaction::Open) => Some("Open".into()),
        ("transaction", InTransaction::Committed) => Some("Committed".into()),
        ("transaction", InTransaction::Aborted) => Some("Aborted".into()),
        _ => {
            let header = kind.strip_prefix("header:")?;
            record.headers.iter().find(|(name, _)| name == header).map(|(_, value)| value.clone())
        }
    }
}

/// Returns what the log `now` has at `offset`. A removed record keeps the key that it had in `before`.
pub fn tile(now: &ReplicaView, before: Option<&ReplicaView>, offset: i64) -> Option<Tile> {
    let is_here = |record: &&RecordView| record.offset == offset;
    let Some(record) = now.tail.iter().find(is_here).filter(|_| offset >= now.log_start_offset) else {
        let truncated = now.cut.iter().rfind(is_here).filter(|_| offset >= now.log_end_offset);
        let is_cleaned = now.cleaned_to.is_some_and(|cleaned_to| offset < cleaned_to);
        let why = match () {
            () if truncated.is_some() => "Truncated",
            () if offset < now.log_start_offset => "Deleted",
            () if is_cleaned && offset < now.log_end_offset => "Removed",
            () => return None,
        };
        let key = truncated.or_else(|| before?.tail.iter().find(is_here)).and_then(|record| record.key.clone());
        return Some(Tile { offset, key, value: why.into(), kind: TileKind::Removed });
    };
    let (value, kind) = match record.transaction {
        InTransaction::CommitMarker => ("Commit", TileKind::Marker),
        InTransaction::AbortMarker => ("Abort", TileKind::Marker),
        InTransaction::Open => (record.value.as_str(), TileKind::Open),
        InTransaction::Aborted => (record.value.as_str(), TileKind::Aborted),
        _ if record.tombstone => ("null", TileKind::Tombstone),
        InTransaction::None | InTransaction::Committed => (record.value.as_str(), TileKind::Record),
    };
    if now.name.topic == group_record::TOPIC && kind == TileKind::Record {
        let (key, value) = group_record::labels(record);
        return Some(Tile { offset, key, value, kind });
    }

    let key = record.key.clone().filter(|_| kind != TileKind::Marker);
    Some(Tile { offset, key, value: shortened(value), kind })
}

/// Whether `record`, of another replica, is not in the log of the `leader`. Two records are the same if they have the
/// same offset and leader epoch (KIP-101).
pub fn has_diverged(record: &RecordView, leader: &ReplicaView) -> bool {
    let epoch = leader.epochs.iter().rfind(|(_, start)| *start <= record.offset).filter(|(_, start)| *start >= 0);
    let differs = record.offset >= leader.log_end_offset || epoch.is_some_and(|(epoch, _)| *epoch != record.epoch);
    leader.is_leader && (0..leader.leader_epoch).contains(&record.epoch) && differs
}

/// Returns `value` without the padding that gives a generated record its size, and cut to fit a tile. A value
/// in Confluent's wire format, which is binary, is shown as its schema ID.
pub fn shortened(value: &str) -> String {
    if let [0, 0, 0, 0, id @ 1..128, ..] = value.as_bytes() {
        return format!("ID {id}");
    }
    let value = value.split("xxxx").next().unwrap_or_default().trim_end_matches(['.', ' ']);
    match value.char_indices().nth(MAX_LETTERS) {
        Some(_) => value.chars().take(MAX_LETTERS - 1).chain(['…']).collect(),
        None => value.to_owned(),
    }
}

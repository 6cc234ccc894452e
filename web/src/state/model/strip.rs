//! The view model of one replica's log: its offsets, its leader epochs, and its consumers' positions.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{ClusterView, Headline, InTransaction, ProcessState, RecordView, ReplicaView};

use super::{Record, brokers, directories, isr_label, key::KeyStyle, reassign};

/// The maximum number of records drawn for one replica's log.
const MAX_DRAWN: usize = 32;

/// A replica's role as the page shows it: leader, in-sync follower, or neither (`Out`). It follows the active
/// controller's metadata, except that a replica whose broker is down is always `Out`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    InSync,
    Out,
}

/// The view model of one replica's log, which is drawn as a horizontal strip of records.
#[derive(Clone, Debug, PartialEq)]
pub struct Strip {
    pub broker: NodeId,
    pub partition: TopicPartition,
    pub role: Role,
    /// Whether the replica still considers itself the leader, but is down or has been replaced.
    pub was_leader: bool,
    /// Whether the broker's process is down, in which case the log is shown as it is on disk.
    pub old: bool,
    pub log_start: i64,
    pub high_watermark: i64,
    /// The last stable offset, which is below the high watermark while a transaction is open.
    pub last_stable: i64,
    pub log_end: i64,
    /// The highest log end offset among the partition's replicas. All their logs are drawn on an axis that ends here,
    /// so that they line up.
    pub axis_end: i64,
    pub epochs: Vec<(i32, i64)>,
    /// The offsets at which segment boundaries are drawn, newest first. They are the base offsets of the newest
    /// segments. The log's first segment has no boundary before it, so it is omitted.
    pub segments: Vec<i64>,
    /// The (first, last) offsets, inclusive, of the records that were recently truncated from this log, if any.
    pub cut: Option<(i64, i64)>,
    /// Whether truncation may have removed more records than the range in `cut` shows. The cluster view reports only a
    /// limited number of truncated records.
    pub cut_more: bool,
    /// The log's newest records, each with its tooltip. Empty if the log is drawn too small for the user to hover over
    /// single records.
    pub tail: Vec<Record>,
    /// The colours of the log's newest records, as (offset, CSS class), sorted by offset. A record's colour depends on
    /// its key.
    pub colours: Vec<(i64, &'static str)>,
    /// The transaction state of the log's newest records, as (offset, state), sorted by offset. Includes transaction
    /// markers and omits non-transactional records.
    pub transactions: Vec<(i64, InTransaction)>,
    /// Half-open ranges of recent offsets whose records were removed by compaction.
    pub gaps: Vec<(i64, i64)>,
    /// The offsets in this partition that consumers are currently processing. Only consumers with a simulated
    /// processing delay report one.
    pub at_work: Vec<i64>,
    /// The log directory, if the broker has several, and the local log start offset, if the topic is tiered.
    pub place: Option<String>,
    pub isr: String,
    /// `adding` or `removing` if a reassignment is adding or removing this replica.
    pub reassignment: Option<&'static str>,
    /// Whether this replica can be reassigned to another broker.
    pub is_movable: bool,
    /// Whether this is a leader whose ISR is smaller than `min.insync.replicas`.
    pub under_min: bool,
    /// Markers for the consumers' positions in this log. Empty unless this replica is the leader.
    pub pins: Vec<Pin>,
}

/// A marker for the position of one or more consumers in a log.
#[derive(Clone, Debug, PartialEq)]
pub struct Pin {
    /// The marker's label: the initials of the consumers at this position, such as `AB` for consumers A and B.
    pub names: String,
    pub position: i64,
    /// The committed offset of the consumers that this marker stands for, or -1 if they have none.
    pub committed: i64,
}

/// Returns the data for drawing `broker`'s log of the partition that `headline` describes, or `None` if the broker has
/// no such replica. It includes the newest `records` records.
pub fn strip(view: &ClusterView, headline: &Headline, broker: NodeId, records: usize) -> Option<Strip> {
    let partition = headline.partition.name.clone();
    let node = view.node(broker)?;
    let r = node.broker.as_ref()?.replica(&partition)?;
    let axis_end = brokers(view).filter_map(|(_, b)| b.replica(&partition)).map(|r| r.log_end_offset).max()?;
    let down = node.process == ProcessState::Down;
    let leads = headline.partition.leader == broker.0;
    let role = match () {
        () if leads && !down => Role::Leader,
        () if headline.partition.isr.contains(&broker) && !down => Role::InSync,
        () => Role::Out,
    };
    let newest = &r.tail[r.tail.len().saturating_sub(records)..];
    let tail = newest.iter().map(|record| Record::new(view, &partition, record)).collect();
    let in_transaction = r.tail.iter().filter(|record| record.transaction != InTransaction::None);
    let working = view.consumers().filter(|c| c.process != ProcessState::Down).filter_map(|c| c.working_on.as_ref());
    let p = &headline.partition;
    let isr = match role {
        Role::Leader => isr_label(p),
        Role::InSync => "in sync".into(),
        Role::Out if down && leads => "leader, down".into(),
        Role::Out if r.is_leader && !down => "stale leader".into(),
        Role::Out if p.isr.contains(&broker) => "still in the ISR".into(),
        Role::Out => "out of ISR".into(),
    };
    let place = directories::place(node.broker.as_ref()?, r);
    let local = r.tiered.as_ref().map(|tier| format!("local from {}", tier.local_log_start_offset));
    Some(Strip {
        broker,
        role,
        was_leader: r.is_leader && role != Role::Leader,
        old: down,
        log_start: r.log_start_offset,
        high_watermark: r.high_watermark,
        last_stable: r.last_stable_offset.min(r.high_watermark),
        log_end: r.log_end_offset,
        axis_end,
        epochs: r.epochs.clone(),
        segments: r.segments.iter().skip(1).rev().take(RecordView::KEPT).copied().collect(),
        cut: r.cut.first().zip(r.cut.last()).map(|(a, b)| (a.offset, b.offset)),
        cut_more: r.cut.len() >= RecordView::CUT,
        tail,
        colours: r.tail[r.tail.len().saturating_sub(MAX_DRAWN)..].iter().map(colour).collect(),
        transactions: in_transaction.map(|record| (record.offset, record.transaction)).collect(),
        gaps: gaps(r),
        at_work: working.filter(|(of, _)| *of == partition).map(|(_, offset)| *offset).collect(),
        place: place.into_iter().chain(local).reduce(|place, local| format!("{place}, {local}")),
        isr,
        reassignment: reassign::state(p, broker),
        is_movable: p.replicas.contains(&broker) && !reassign::targets(view, p).is_empty(),
        under_min: role == Role::Leader && (p.isr.len() as i32) < p.min_insync_replicas,
        pins: if role == Role::Leader { pins(view, &partition) } else { Vec::new() },
        partition,
    })
}

fn colour(record: &RecordView) -> (i64, &'static str) {
    // The keys of internal topics are binary.
    let key = record.key.as_deref().filter(|key| !key.starts_with(char::is_control));
    (record.offset, KeyStyle::of(key).class)
}

/// Returns the half-open offset ranges that compaction has removed from the replica `r`. Only recent offsets are
/// covered, because the cluster view lists only a log's newest records.
fn gaps(r: &ReplicaView) -> Vec<(i64, i64)> {
    let mut next = match r.tail.first() {
        Some(first) if r.tail.len() == RecordView::KEPT => first.offset,
        _ => r.log_start_offset.max(r.log_end_offset - RecordView::KEPT as i64),
    };
    let mut gaps = Vec::new();
    for record in &r.tail {
        if record.offset > next {
            gaps.push((next, record.offset));
        }
        next = record.offset + 1;
    }
    gaps
}

impl Strip {
    pub fn is_gone(&self, offset: i64) -> bool {
        self.gaps.iter().any(|&(from, to)| (from..to).contains(&offset))
    }

    /// Returns the CSS colour class for the key of the record at `offset`. Returns a neutral colour if the record is
    /// not among the log's newest records, so that its key is unknown.
    pub(crate) fn colour(&self, offset: i64) -> &'static str {
        self.colours.binary_search_by_key(&offset, |(at, _)| *at).map_or("key-none", |i| self.colours[i].1)
    }

    pub fn transaction(&self, offset: i64) -> InTransaction {
        let found = self.transactions.binary_search_by_key(&offset, |(at, _)| *at);
        found.map_or(InTransaction::None, |i| self.transactions[i].1)
    }

    /// Returns a label with the replica's high watermark and log end offset, such as `HW 12 LEO 14`. If the last stable
    /// offset is below the high watermark, it comes first: `LSO 10 HW 12 LEO 14`.
    pub fn offsets(&self) -> String {
        let stable = self.stable_word().map(|word| format!("{word} ")).unwrap_or_default();
        format!("{stable}HW {} LEO {}", self.high_watermark, self.log_end)
    }

    pub fn stable_word(&self) -> Option<String> {
        (self.last_stable < self.high_watermark).then(|| format!("LSO {}", self.last_stable))
    }
}

/// Returns the markers for the positions of the running consumers in `partition`. Consumers with the same position and
/// committed offset share a marker.
fn pins(view: &ClusterView, partition: &TopicPartition) -> Vec<Pin> {
    let mut pins: Vec<Pin> = Vec::new();
    for consumer in view.consumers().filter(|c| c.process != ProcessState::Down) {
        let Some(p) = consumer.positions.iter().find(|p| p.name == *partition && p.position >= 0) else { continue };
        let letter: String = consumer.name.chars().take(1).collect();
        match pins.iter_mut().find(|pin| (pin.position, pin.committed) == (p.position, p.committed)) {
            Some(pin) => pin.names.push_str(&letter),
            None => pins.push(Pin { names: letter, position: p.position, committed: p.committed }),
        }
    }
    pins
}

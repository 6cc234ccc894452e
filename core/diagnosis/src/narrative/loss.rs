//! Finds out why a new leader lacks acknowledged records.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_runtime::trace::{Elected, ElectionBasis, ElectionTrigger, Event, EventKind};

use super::{lineage::LogLineage, push_bounded};

const MAX_ELECTIONS: usize = 128;

/// The reason why acknowledged records were lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LossCause {
    /// The old leader acknowledged them before they were committed.
    AcksOne,
    /// `unclean.leader.election.enable` let a replica outside the ISR lead.
    UncleanAllowed,
    /// An administrator requested an unclean election (KIP-460).
    UncleanRequested,
    /// The new leader had them only in its page cache, and lost power.
    Unflushed,
    /// The new leader's disk no longer has them, as after a replacement.
    DamagedLog,
}

impl LossCause {
    /// Returns the cause of whatever `elected` loses, if that election is unclean.
    pub(super) fn of_unclean(elected: Elected) -> Option<Self> {
        let cause =
            if elected.occasion == ElectionTrigger::Asked { Self::UncleanRequested } else { Self::UncleanAllowed };
        (elected.claim == ElectionBasis::Unclean).then_some(cause)
    }

    /// Returns the words that follow "were lost".
    pub(super) fn clause(self) -> &'static str {
        match self {
            Self::AcksOne => ": with acks=1, the leader did not wait for its followers",
            Self::UncleanAllowed => " in an unclean election (unclean.leader.election.enable)",
            Self::UncleanRequested => " in an unclean election that an administrator requested",
            Self::Unflushed => ": the power failed before the page cache was flushed",
            Self::DamagedLog => ": the new leader's log was missing or damaged",
        }
    }

    /// Returns its name in a list of causes.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::AcksOne => "acks=1",
            Self::UncleanAllowed | Self::UncleanRequested => "an unclean election",
            Self::Unflushed => "unflushed data",
            Self::DamagedLog => "a damaged log",
        }
    }
}

/// The facts about one partition that explain a loss.
#[derive(Default)]
pub(super) struct LossContext {
    logs: SortedMap<NodeId, StoredLog>,
    /// Each election, with its leader epoch.
    elections: Vec<(i32, Elected)>,
}

/// A replica's log, as its broker last changed it.
#[derive(Default)]
struct StoredLog {
    end_offset: i64,
    has_lost_power: bool,
}

/// The records that a new leader had stored, and no longer has.
#[derive(Clone, Copy)]
pub(super) struct ErasedRecords {
    cause: LossCause,
    /// Whether it had stored every acknowledged record.
    is_total: bool,
}

impl LossContext {
    /// Takes the partition's events, and the faults of every broker's power and disk.
    pub(super) fn observe(&mut self, event: &Event) {
        match (&event.kind, self.logs.get_mut(&event.node)) {
            (EventKind::Appended { last_offset, .. }, _) => {
                self.logs.insert(event.node, StoredLog { end_offset: last_offset + 1, has_lost_power: false });
            }
            (EventKind::Truncated { to, .. }, Some(log)) => log.end_offset = *to,
            (EventKind::PowerLost, Some(log)) => log.has_lost_power = true,
            (EventKind::DiskReplaced, Some(log)) => log.has_lost_power = false,
            (EventKind::PartitionChanged { leader_epoch, elected: Some(elected), .. }, _) => {
                push_bounded(&mut self.elections, (*leader_epoch, *elected), MAX_ELECTIONS);
            }
            _ => {}
        }
    }

    /// Notes that `leader` leads from `start_offset`, and returns what it has lost of its own log. The acknowledged
    /// records end at `acknowledged_to`.
    pub(crate) fn begin_epoch(
        &mut self,
        leader: NodeId,
        start_offset: i64,
        acknowledged_to: i64,
    ) -> Option<ErasedRecords> {
        let stored = self.logs.insert(leader, StoredLog { end_offset: start_offset, has_lost_power: false })?;
        let cause = if stored.has_lost_power { LossCause::Unflushed } else { LossCause::DamagedLog };
        (stored.end_offset > start_offset)
            .then_some(ErasedRecords { cause, is_total: stored.end_offset >= acknowledged_to })
    }
}

impl LogLineage {
    /// Returns why the leader of `epoch` lacks acknowledged records, or `None` if its election was not observed.
    pub(super) fn cause(&self, epoch: i32) -> Option<LossCause> {
        let erased_records = self.epoch(epoch)?.erased_records;

        // A broker that fails before it leads may be elected again, and is then in the ISR.
        let previous = self.epochs.iter().rfind(|it| it.number < epoch).map_or(-1, |it| it.number);
        let elections = || self.circumstances.elections.iter().filter(|(it, _)| (previous + 1..=epoch).contains(it));
        let unclean = elections().find_map(|(_, elected)| LossCause::of_unclean(*elected));

        match (erased_records, unclean) {
            (Some(ErasedRecords { cause, is_total: true }), _) | (Some(ErasedRecords { cause, .. }), None) => {
                Some(cause)
            }
            (_, Some(unclean)) => Some(unclean),
            // Any other leader has every committed record (KIP-966), and acks=all acknowledges only those.
            (None, None) => elections().next().map(|_| LossCause::AcksOne),
        }
    }
}

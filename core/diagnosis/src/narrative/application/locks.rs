//! Follows the records that a share consumer had locked when it was killed (KIP-932).

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
    time::Time,
};
use lab_runtime::trace::{Event, EventKind, GroupEvent, ShareOutcome, ShareRecords};

use super::{MAX_ENTRIES, Narratives, Symptom};
use crate::narrative::push_bounded;

const MAX_MEMBERS: usize = 256;

#[derive(Default)]
pub(super) struct Locks {
    members: Vec<Member>,
    /// The records of killed members that are available again.
    released: Vec<ShareRecords>,
}

struct Member {
    id: String,
    group: String,
    consumer: NodeId,
    /// The number of locked records in each partition.
    held: SortedMap<TopicPartition, u64>,
    /// The number of the narrative that killed it.
    killed_in: Option<u64>,
}

#[derive(Clone, Copy, PartialEq)]
pub(in crate::narrative) enum LockChange {
    Acquired,
    /// An acknowledgement that was in flight at the kill took effect.
    Acknowledged,
    SessionClosed,
    Expired,
    Archived,
    Redelivered,
}

impl Locks {
    fn held(&mut self, records: &ShareRecords) -> Option<&mut u64> {
        let member = self.members.iter_mut().rfind(|it| it.id == records.member)?;
        Some(member.held.entry(records.partition.clone()).or_default())
    }
}

impl Narratives {
    pub(super) fn observe_locks(&mut self, event: &Event) -> Option<()> {
        let members = &mut self.application.locks.members;
        match &event.kind {
            EventKind::PartitionsAssigned { group, member, .. } if members.iter().all(|it| it.id != *member) => {
                let member = Member {
                    id: member.clone(),
                    group: group.clone(),
                    consumer: event.node,
                    held: SortedMap::new(),
                    killed_in: None,
                };
                push_bounded(members, member, MAX_MEMBERS);
            }
            EventKind::Killed | EventKind::PowerLost if self.application.reads.is_share_consumer(event.node) => {
                let member =
                    members.iter_mut().rfind(|it| it.consumer == event.node).filter(|it| it.killed_in.is_none())?;
                let narrative = self.narratives.iter_mut().rfind(|it| it.silences(event.node))?;
                member.killed_in = Some(narrative.number);

                let records = member.held.values().sum();
                narrative.add_symptom(
                    event.at,
                    Symptom::Locks { consumer: event.node, change: LockChange::Acquired, records },
                );
            }
            // Locks are not stored, so a new leader starts without them (`SharePartition.maybeInitialize`).
            EventKind::Group(GroupEvent::ShareLoaded { group, partition, .. }) => {
                for member in members.iter_mut().filter(|it| it.group == *group) {
                    member.held.remove(partition);
                }
            }
            EventKind::Group(GroupEvent::Acquired { records, .. }) => {
                self.redeliver(records, event.at);
                *self.application.locks.held(records)? += count(records);
                self.add_lock_change(records, LockChange::Acquired, event.at);
            }
            EventKind::Group(GroupEvent::Settled { records, outcome, archived }) => {
                self.unlock(records, *outcome, *archived, event.at);
            }
            _ => {}
        }
        Some(())
    }

    /// Unlocked records become available again, unless they are at the delivery limit (`SharePartition.releaseAcquiredRecords`).
    fn unlock(&mut self, records: &ShareRecords, outcome: ShareOutcome, is_archived: bool, at: Time) -> Option<()> {
        let change = match outcome {
            ShareOutcome::Renewed => return None,
            ShareOutcome::SessionClosed => LockChange::SessionClosed,
            ShareOutcome::LockExpired => LockChange::Expired,
            _ => LockChange::Acknowledged,
        };
        let held = self.application.locks.held(records)?;
        *held = held.saturating_sub(count(records));

        self.add_lock_change(records, change, at)?;
        match change {
            LockChange::Acknowledged => {}
            _ if is_archived => self.add_lock_change(records, LockChange::Archived, at)?,
            _ => push_bounded(&mut self.application.locks.released, records.clone(), MAX_ENTRIES),
        }
        Some(())
    }

    fn redeliver(&mut self, new: &ShareRecords, at: Time) {
        let overlaps = |old: &mut ShareRecords| {
            old.group == new.group && old.partition == new.partition && old.first <= new.last && new.first <= old.last
        };
        let taken: Vec<ShareRecords> = self.application.locks.released.extract_if(.., overlaps).collect();

        for old in taken {
            let part = |first, last| ShareRecords { first, last, ..old.clone() };
            self.add_lock_change(&part(old.first.max(new.first), old.last.min(new.last)), LockChange::Redelivered, at);

            let rest = [part(old.first, new.first - 1), part(new.last + 1, old.last)];
            self.application.locks.released.extend(rest.into_iter().filter(|it| it.first <= it.last));
        }
    }

    /// Returns `None` unless the member of `records` was killed.
    fn add_lock_change(&mut self, records: &ShareRecords, change: LockChange, at: Time) -> Option<()> {
        let member = self.application.locks.members.iter().rfind(|it| it.id == records.member)?;
        let number = member.killed_in?;
        let narrative = self.narratives.iter_mut().rfind(|it| it.number == number)?;

        // Equal changes add up, so none is dropped as a duplicate. The member's locks limit their number.
        narrative.symptoms.push((at, Symptom::Locks { consumer: member.consumer, change, records: count(records) }));
        Some(())
    }
}

fn count(records: &ShareRecords) -> u64 {
    records.last.abs_diff(records.first) + 1
}

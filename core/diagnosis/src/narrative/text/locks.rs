//! The steps about the records that a killed share consumer had locked (KIP-932).

use lab_common::{id::NodeId, time::Time};

use super::{NarrativeWriter, Step, Symptom, Tone, words};
use crate::narrative::application::{IN_FLIGHT_MS, LockChange};

impl NarrativeWriter<'_> {
    /// Returns the steps up to the release of the locks.
    pub(super) fn locks(&self) -> impl Iterator<Item = Step> {
        self.lock_steps(&[LockChange::Acquired, LockChange::SessionClosed, LockChange::Expired])
    }

    pub(super) fn lock_endings(&self) -> impl Iterator<Item = Step> {
        let idle = self.lock_holders().into_iter().filter(|it| self.held(*it) == 0).map(|consumer| {
            let name = words::client(self.view, consumer);
            let text = format!("{name} held no record locks, so no record waits for it.");
            Step {
                at: self.narrative.began,
                event: None,
                part: words::part(self.view, consumer),
                text,
                tone: Tone::Good,
            }
        });
        idle.chain(self.lock_steps(&[LockChange::Archived, LockChange::Redelivered]))
    }

    fn lock_steps(&self, changes: &[LockChange]) -> impl Iterator<Item = Step> {
        let holders = self.lock_holders().into_iter().filter(|it| self.held(*it) > 0);
        holders.flat_map(move |consumer| changes.iter().filter_map(move |it| self.lock_step(consumer, *it)))
    }

    fn lock_step(&self, consumer: NodeId, change: LockChange) -> Option<Step> {
        let (at, total) = self.lock_total(consumer, change)?;
        let name = words::client(self.view, consumer);
        let records = words::count(total, "record");
        let were = if total == 1 { "was" } else { "were" };

        let text = match change {
            LockChange::Acknowledged => return None,
            LockChange::Acquired => format!(
                "{name} had locked {}, which no other member can acquire yet.",
                words::count(self.held(consumer), "record")
            ),
            LockChange::SessionClosed => format!("The share session of {name} closed, which released {records}."),
            LockChange::Expired => format!("The lock on {records} expired after share.record.lock.duration.ms."),
            LockChange::Archived => {
                format!("{records} reached share.delivery.count.limit, and will not be delivered again.")
            }
            LockChange::Redelivered => format!("{records} that {name} had locked {were} delivered to another member."),
        };
        let tone = if change == LockChange::Archived { Tone::Bad } else { Tone::Plain };
        Some(Step { at, event: None, part: words::part(self.view, consumer), text, tone })
    }

    /// Returns the killed share consumers, once their last requests have taken effect.
    fn lock_holders(&self) -> Vec<NodeId> {
        words::distinct(&mut self.symptoms().filter_map(|(at, it)| match it {
            Symptom::Locks { consumer, .. } if self.view.at.ms_since(*at) >= IN_FLIGHT_MS => Some(*consumer),
            _ => None,
        }))
    }

    /// Returns the number of records that `consumer` acquired and never acknowledged.
    fn held(&self, consumer: NodeId) -> u64 {
        let total = |change| self.lock_total(consumer, change).map_or(0, |(_, records)| records);
        total(LockChange::Acquired).saturating_sub(total(LockChange::Acknowledged))
    }

    /// Returns the time of the first change of one `kind`, and the number of records in all of them.
    fn lock_total(&self, holder: NodeId, kind: LockChange) -> Option<(Time, u64)> {
        let changes = self.symptoms().filter_map(|(at, it)| match *it {
            Symptom::Locks { consumer, change, records } if consumer == holder && change == kind => {
                Some((*at, records))
            }
            _ => None,
        });
        changes.reduce(|(first, total), (_, records)| (first, total + records))
    }
}

//! Judges a group's lag by its trend instead of a threshold, after Burrow's evaluation rules.
//!
//! Burrow reads every offset commit, so it knows whether a consumer still commits an unchanged offset. Polling cannot
//! see that, so here a partition is stalled if it has an owner, and stopped if it has none.

use lab_common::{id::TopicPartition, sorted::SortedMap};
use strum::IntoStaticStr;

use crate::{machine::Time, view::ClusterView};

/// How far from the latest observed time [`LagHistory`] keeps samples, so that a rewound cluster still has a status.
const KEPT_SECONDS: u64 = 90;

/// One reading of a partition's committed offset and high watermark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LagSample {
    pub committed: i64,
    pub end: i64,
}

impl LagSample {
    pub(crate) fn lag(self) -> i64 {
        self.end.saturating_sub(self.committed).max(0)
    }
}

/// The trend of a partition's lag, from best to worst. A group has the worst status of its partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum LagStatus {
    Ok,
    /// The committed offset advances, but the lag grows.
    Warning,
    /// A member owns the partition, but its committed offset does not advance.
    Stalled,
    /// Records are waiting, and no member owns the partition.
    Stopped,
}

impl LagStatus {
    /// The window over which the page judges a group: three of the default `auto.commit.interval.ms`.
    pub const WINDOW_SECONDS: u64 = 15;

    /// Judges a window of samples, oldest first. Returns `None` if there are fewer than two.
    pub fn of(samples: &[LagSample], has_owner: bool) -> Option<Self> {
        let [first, .., last] = samples else { return None };
        if samples.iter().any(|sample| sample.lag() == 0) {
            return Some(Self::Ok);
        }
        // Lag always rises between offset commits, so compare it only just after each one.
        let commits = samples.windows(2).filter(|pair| pair[0].committed != pair[1].committed);
        let commits: Vec<LagSample> = commits.map(|pair| pair[1]).collect();
        // A consumer that has committed what was written before the earlier sample is keeping up. Its lag then varies
        // only with the timing of the samples.
        let grows = |before: LagSample, after: LagSample| after.committed < before.end && after.lag() > before.lag();
        Some(match commits[..] {
            [] if has_owner => Self::Stalled,
            [] => Self::Stopped,
            _ if grows(*first, *last) => Self::Warning,
            [.., previous, newest] if grows(previous, newest) && commits.is_sorted_by_key(|it| it.lag()) => {
                Self::Warning
            }
            _ => Self::Ok,
        })
    }

    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A group's sample of each partition, and whether a member owns that partition.
type GroupSample = SortedMap<TopicPartition, (LagSample, bool)>;

/// Samples every group of a cluster once per second, from which it judges their lag.
#[derive(Clone, Debug, Default)]
pub struct LagHistory {
    seconds: SortedMap<u64, SortedMap<String, GroupSample>>,
}

impl LagHistory {
    /// Samples `view`, unless its second already has a sample. Views may come in any order.
    pub fn observe(&mut self, view: &ClusterView) {
        let second = view.at.as_ms() / 1000;
        if self.seconds.contains_key(&second) {
            return;
        }
        let ends: SortedMap<_, _> =
            view.headline().into_iter().map(|it| (it.partition.name, it.high_watermark)).collect();
        let groups = view.groups().into_iter().map(|group| {
            let sample = |(name, committed): (TopicPartition, i64)| {
                let end = *ends.get(&name).filter(|end| **end >= 0 && committed >= 0)?;
                let has_owner = group.members.iter().flat_map(|member| &member.partitions).any(|it| it.name == name);
                Some((name, (LagSample { committed, end }, has_owner)))
            };
            (group.id, group.committed.into_iter().filter_map(sample).collect())
        });
        self.seconds.retain(|other, _| other.abs_diff(second) <= KEPT_SECONDS);
        self.seconds.insert(second, groups.collect());
    }

    /// Returns the worst status of a group's partitions at `now`. A partition counts only if it has samples for now and
    /// for the start of the window.
    pub fn status(&self, group: &str, now: Time) -> Option<LagStatus> {
        let now = now.as_ms() / 1000;
        let (start, oldest) = self.seconds.range(..=now.checked_sub(LagStatus::WINDOW_SECONDS)?).next_back()?;
        let (oldest, newest) = (oldest.get(group)?, self.seconds.get(&now)?.get(group)?);
        let statuses =
            newest.iter().filter(|(name, _)| oldest.contains_key(name)).filter_map(|(name, (_, has_owner))| {
                let samples = self.seconds.range(*start..=now).filter_map(|(_, it)| Some(it.get(group)?.get(name)?.0));
                LagStatus::of(&samples.collect::<Vec<_>>(), *has_owner)
            });
        statuses.max()
    }
}

#[cfg(test)]
mod tests {
    use super::{LagStatus::*, *};

    #[test]
    fn lag_is_judged_by_its_trend() {
        let judge = |samples: &[(i64, i64)], has_owner| {
            let samples: Vec<_> = samples.iter().map(|&(committed, end)| LagSample { committed, end }).collect();
            LagStatus::of(&samples, has_owner)
        };
        assert_eq!(judge(&[(0, 9)], true), None);
        assert_eq!(judge(&[(5, 5), (5, 900)], true), Some(Ok), "a burst");
        assert_eq!(judge(&[(0, 900), (100, 910), (200, 920)], true), Some(Ok), "catching up");
        assert_eq!(judge(&[(0, 5), (9, 10), (9, 15), (19, 20), (19, 29)], true), Some(Ok), "periodic commits");
        assert_eq!(judge(&[(0, 5), (9, 10), (19, 21), (29, 32)], true), Some(Ok), "samples drift against commits");
        assert_eq!(judge(&[(0, 10), (2, 20), (2, 25), (4, 30)], true), Some(Warning));
        assert_eq!(judge(&[(0, 10), (2, 20)], true), Some(Warning));
        assert_eq!(judge(&[(0, 90), (9, 95), (9, 120)], true), Some(Warning), "busy with another partition");
        assert_eq!(judge(&[(3, 10), (3, 10)], true), Some(Stalled));
        assert_eq!(judge(&[(3, 10), (3, 12)], false), Some(Stopped));
    }
}

//! Judges a group's lag by its trend instead of a threshold, after Burrow's evaluation rules.
//!
//! Burrow reads every offset commit, so it knows whether a consumer still commits an unchanged offset. Polling cannot
//! see that, so here a partition is stalled if it has an owner, and stopped if it has none.

use strum::IntoStaticStr;

/// One reading of a partition's committed offset and high watermark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LagSample {
    pub committed: i64,
    pub end: i64,
}

impl LagSample {
    pub fn lag(self) -> i64 {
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
    /// Judges a window of samples, oldest first. Returns `None` if there are fewer than two.
    pub fn of(samples: &[LagSample], has_owner: bool) -> Option<Self> {
        let [first, .., last] = samples else { return None };
        if samples.iter().any(|sample| sample.lag() == 0) {
            return Some(Self::Ok);
        }
        // Lag always rises between offset commits, so compare it only just after each one.
        let commits = samples.windows(2).filter(|pair| pair[0].committed != pair[1].committed);
        let lags: Vec<i64> = commits.map(|pair| pair[1].lag()).collect();
        Some(match lags[..] {
            [] if has_owner => Self::Stalled,
            [] => Self::Stopped,
            [_] if last.committed < first.end && lags[0] > first.lag() => Self::Warning,
            [oldest, .., newest] if newest > oldest && lags.is_sorted() => Self::Warning,
            _ => Self::Ok,
        })
    }

    pub fn name(self) -> &'static str {
        self.into()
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
        assert_eq!(judge(&[(0, 10), (2, 20), (2, 25), (4, 30)], true), Some(Warning));
        assert_eq!(judge(&[(0, 10), (2, 20)], true), Some(Warning));
        assert_eq!(judge(&[(3, 10), (3, 10)], true), Some(Stalled));
        assert_eq!(judge(&[(3, 10), (3, 12)], false), Some(Stopped));
    }
}

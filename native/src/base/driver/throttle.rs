//! Rate-limited warnings: the first occurrence of a problem is logged immediately, and its repeats are summarized once per
//! window. The state is per process, like the log, so the two halves of a combined node do not report a problem twice.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use lab_common::{printable::printable, sorted::SortedMap};
use tracing::warn;

pub(super) const WINDOW: Duration = Duration::from_secs(10);
/// The maximum number of distinct rate-limited warnings that are logged individually in each category. Any further
/// warnings in the category are only counted, and reported in one shared summary line.
const PROBLEMS_MAX: usize = 20;

static THROTTLE: Mutex<Throttle> = Mutex::new(Throttle(SortedMap::new()));

/// The category of a rate-limited warning. Each has its own limit, so that a flood of bad clients cannot hide a stalled
/// follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Category {
    Client,
    Peer,
    Registration,
    Replication,
    Storage,
}

/// Logs `line` as a rate-limited warning. The first occurrence of `key` in `category` is logged immediately; repeats
/// are only counted for a periodic summary.
pub(crate) fn warn(category: Category, key: &str, line: &str) {
    if throttle().admit(category, key, line, Instant::now()) {
        warn!("{}", printable(line));
    }
}

/// Resets the rate limit of the warnings in `category` whose key starts with `prefix`. Call this when their cause is
/// fixed. Repeats that have not been reported yet are discarded, and the next occurrence is logged immediately.
pub(super) fn resolved(category: Category, prefix: &str) {
    if let Some(problems) = throttle().0.get_mut(&category) {
        problems.retain(|key, _| !key.as_ref().is_some_and(|key| key.starts_with(prefix)));
    }
}

/// Logs a rate-limited warning that the connection from `remote` is being closed, and why. The port is ignored when
/// detecting repeats, because every new connection has a different one.
pub(crate) fn warn_rejected(remote: &str, why: &str) {
    let host = remote.rsplit_once(':').map_or(remote, |(host, _)| host);
    warn(Category::Client, &format!("{host} {why}"), &format!("closing the connection from {remote}: {why}"));
}

/// Logs how often each rate-limited warning was repeated, for those whose 10-second window has elapsed.
pub(super) fn flush() {
    let lines = throttle().summaries(Instant::now());
    lines.iter().for_each(|line| warn!("{}", printable(line)));
}

fn throttle() -> MutexGuard<'static, Throttle> {
    THROTTLE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The rate limiter for warnings. Counts each warning's repeats in the current time window, by category and key.
///
/// Once a category has [`PROBLEMS_MAX`] keys, further warnings are counted together under `None`.
#[derive(Debug, Default)]
struct Throttle(SortedMap<Category, SortedMap<Option<String>, Repeats>>);

#[derive(Debug)]
struct Repeats {
    window_start: Instant,
    count: u64,
    last_line: String,
}

impl Throttle {
    /// Records one occurrence of a warning. `key` identifies the warning, and `line` is its text. Returns `true` if the
    /// warning is new and should be logged now, or `false` if it is only counted for the next periodic summary.
    fn admit(&mut self, category: Category, key: &str, line: &str, now: Instant) -> bool {
        let problems = self.0.entry(category).or_default();
        let key = Some(key.to_owned());
        let is_known = problems.contains_key(&key);
        let is_first = !is_known && problems.keys().flatten().count() < PROBLEMS_MAX;
        let new = || Repeats { window_start: now, count: 0, last_line: String::new() };
        let repeats = problems.entry(key.filter(|_| is_known || is_first)).or_insert_with(new);
        repeats.count += u64::from(!is_first);
        line.clone_into(&mut repeats.last_line);
        is_first
    }

    /// Returns a summary line for each warning whose repeats have been counted for 10 seconds, and restarts its count.
    /// A warning that did not repeat in that time is forgotten instead.
    fn summaries(&mut self, now: Instant) -> Vec<String> {
        let mut lines = Vec::new();
        for problems in self.0.values_mut() {
            problems.retain(|key, Repeats { window_start, count, last_line }| {
                let elapsed = now - *window_start;
                if elapsed < WINDOW {
                    return true;
                }
                let (count, seconds) = (std::mem::take(count), elapsed.as_secs());
                *window_start = now;
                match (key, count) {
                    (_, 0) => return false,
                    (Some(_), _) => lines.push(format!("{last_line} ({count} more in the last {seconds} s)")),
                    (None, _) => {
                        lines.push(format!("{count} similar warnings in the last {seconds} s, such as: {last_line}"))
                    }
                }
                true
            });
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeats_are_summarized_until_the_problem_ends() {
        let (mut throttle, start) = (Throttle::default(), Instant::now());
        assert!(throttle.admit(Category::Peer, "a", "first", start));
        assert!(!throttle.admit(Category::Peer, "a", "second", start));
        assert!(!throttle.admit(Category::Peer, "a", "third", start));
        assert!(throttle.summaries(start + WINDOW / 2).is_empty());
        assert_eq!(throttle.summaries(start + WINDOW), ["third (2 more in the last 10 s)"]);
        assert!(throttle.summaries(start + 2 * WINDOW).is_empty());
        assert!(throttle.admit(Category::Peer, "a", "again", start + 2 * WINDOW));
    }

    #[test]
    fn a_flood_is_bounded_and_hides_no_other_category() {
        let (mut throttle, start) = (Throttle::default(), Instant::now());
        let logged = (0..10_000).map(|n| n.to_string()).filter(|n| throttle.admit(Category::Client, n, n, start));
        assert_eq!(logged.count(), PROBLEMS_MAX);
        assert_eq!(throttle.0[&Category::Client].len(), PROBLEMS_MAX + 1);
        assert!(throttle.admit(Category::Replication, "orders-0", "stalled", start));
        assert_eq!(throttle.summaries(start + WINDOW), ["9980 similar warnings in the last 10 s, such as: 9999"]);
    }
}

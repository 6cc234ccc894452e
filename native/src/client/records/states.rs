//! Finds the outcome of the transactions that a `read_uncommitted` consumer's records belong to.
//!
//! A broker does not tell such a consumer which records are aborted (KIP-98), so a scan reads them a second time.

use std::time::{Duration, Instant};

use lab_browse::records::{Seek, State};
use lab_common::sorted::SortedMap;

use super::{Decoder, Query, Scan, Step, stream::PATIENCE};
use crate::{base::failure::Outcome, client::admin::Connections};

/// The number of records that one scan reads ahead, and the time after which it stops doing so.
const READ_AHEAD: (u64, Duration) = (10_000, Duration::from_millis(200));

pub(crate) struct States {
    cluster: Connections,
    topic: String,
    /// The result of the last scan of each partition: offsets in ascending order, with their states.
    known: SortedMap<i32, Vec<(i64, State)>>,
}

impl States {
    pub(crate) fn new(cluster: Connections, topic: &str) -> Self {
        Self { cluster, topic: topic.into(), known: SortedMap::new() }
    }

    /// Returns the state of a transactional record. It is [`State::Unstable`] if the log no longer has the record.
    pub(crate) fn of(&mut self, partition: i32, offset: i64) -> Outcome<State> {
        let is_covered = |states: &Vec<(i64, State)>| {
            states.first().zip(states.last()).is_some_and(|(first, last)| (first.0..=last.0).contains(&offset))
        };
        if !self.known.get(&partition).is_some_and(is_covered) {
            let states = self.scan(partition, offset)?;
            self.known.insert(partition, states);
        }
        let states = &self.known[&partition];
        let found = states.binary_search_by_key(&offset, |(offset, _)| *offset);
        Ok(found.map_or(State::Unstable, |index| states[index].1))
    }

    fn scan(&mut self, partition: i32, offset: i64) -> Outcome<Vec<(i64, State)>> {
        let (limit, duration) = READ_AHEAD;
        let query = Query::new(&self.topic, Some(partition), &Seek::Offset(offset), "")?;
        let decoder = Decoder::default();
        let mut scan = Scan::start(&mut self.cluster, &query, &decoder, limit, PATIENCE)?;
        let mut states = Vec::new();
        let mut until = Instant::now() + duration;
        loop {
            let step = scan.next(until)?;
            if let Some((_, failure)) = scan.problems.pop() {
                return Err(failure);
            }
            match step {
                Step::Match(entry) => states.push((entry.offset, entry.state)),
                Step::Paused if states.is_empty() => until = Instant::now() + duration,
                Step::Paused | Step::End => return Ok(states),
            }
        }
    }
}

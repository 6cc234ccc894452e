//! Fuzzer coverage: every event kind, every error code that an API returns, and every coverage point of an invariant.
//! An invariant that is never exercised holds trivially.
//!
//! `expected.txt` has a row for each, with a reason if no run reaches it.

use std::{
    collections::{BTreeMap, VecDeque},
    mem::{Discriminant, discriminant},
};

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    annotate::{FrameKind, annotate},
    api::ApiKey,
    frame::{parse_request, peek_correlation_id},
};
use lab_runtime::trace::EventKind;

/// The situations that fuzzer runs should reach, one per line: event kinds, API error codes and cases of invariant
/// checks. One that no run is expected to reach is followed by `|` and the reason.
const EXPECTED: &str = include_str!("reach/expected.txt");

#[derive(Clone, Debug, Default)]
pub struct Reach {
    times: BTreeMap<String, u64>,
    events: Vec<(Discriminant<EventKind>, &'static str, String, u64)>,
    /// Maps each (server, connection) to its requests that have no response yet. Needed to decode each response, which
    /// does not name its API or version.
    requests: SortedMap<(NodeId, ConnId), VecDeque<PendingRequest>>,
}

/// A pending request, as (correlation id, API key, API version).
type PendingRequest = (i32, ApiKey, i16);

/// A row of the fuzzer's coverage table: one situation, such as an event kind or an API error code, and how often the
/// runs reached it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub name: String,
    pub times: u64,
    /// Why the fuzzer is not expected to reach this row's situation, such as an event kind or an API error code. `None`
    /// if it should be reached.
    pub reason: Option<&'static str>,
    /// Whether `expected.txt` lists this row's situation, such as an event kind or an error code, as one that the
    /// fuzzer should reach.
    pub known: bool,
}

impl Reach {
    pub(super) fn event(&mut self, kind: &EventKind) {
        let (is, rule) = (discriminant(kind), kind.rule());
        match self.events.iter_mut().find(|(known, of, ..)| *known == is && std::ptr::eq(*of, rule)) {
            Some((.., times)) => *times += 1,
            None => {
                let json = serde_json::to_value(kind).unwrap_or_default();
                let name = json["kind"].as_str().unwrap_or_default();
                let rule = if rule.is_empty() { String::new() } else { format!(" ({rule})") };
                self.events.push((is, kind.rule(), format!("event {name}{rule}"), 1));
            }
        }
    }

    /// Counts one occurrence of the situation `what`, such as "a replica joins the ISR", in the fuzzer's coverage. The
    /// counts show whether the invariant checks were exercised.
    pub(super) fn cover(&mut self, what: &str) {
        *self.times.entry(format!("promise {what}")).or_default() += 1;
    }

    pub(super) fn on_request(&mut self, id: NodeId, conn: ConnId, frame: &Bytes) {
        if let Ok((head, _)) = parse_request(frame) {
            let request = (head.correlation_id, head.api_key, head.api_version);
            self.requests.entry((id, conn)).or_default().push_back(request);
        }
    }

    pub(super) fn on_response(&mut self, id: NodeId, conn: ConnId, frame: &Bytes) {
        let Some(request) = self.requests.get_mut(&(id, conn)) else { return };
        let Some(at) = request.iter().position(|(id, ..)| Some(*id) == peek_correlation_id(frame)) else { return };
        let (_, api_key, api_version) = request.remove(at).expect("it was just found");
        for note in annotate(frame, FrameKind::Response { api_key, api_version }) {
            if note.path.ends_with("error_code") {
                let error = note.value.split(' ').next().filter(|error| *error != "no").unwrap_or("NONE");
                *self.times.entry(format!("answer {} {error}", api_key.name())).or_default() += 1;
            }
        }
    }

    pub(super) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.requests.remove(&(id, conn));
    }

    /// Adds the coverage counts of another fuzzer run to this one.
    pub fn add(&mut self, other: &Self) {
        let events = other.events.iter().map(|(.., name, times)| (name, times));
        for (name, times) in events.chain(&other.times) {
            *self.times.entry(name.clone()).or_default() += times;
        }
    }

    /// Returns the fuzzer's coverage table, sorted by name. It has a row for each event kind, error code or invariant
    /// case that was reached or is listed in `expected.txt`.
    pub fn table(&self) -> Vec<Row> {
        let rows = EXPECTED.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        let expected: SortedMap<&str, Option<&'static str>> =
            rows.map(|row| row.split_once(" | ").map_or((row, None), |(name, why)| (name, Some(why)))).collect();
        let row = |name: &str| Row {
            name: name.to_owned(),
            times: self.times.get(name).copied().unwrap_or(0),
            reason: expected.get(name).copied().flatten(),
            known: expected.contains_key(name),
        };
        let names = expected.keys().copied().chain(self.times.keys().map(String::as_str));
        let names: SortedSet<&str> = names.collect();
        names.into_iter().map(row).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_has_each_row_once_and_in_order() {
        let rows: Vec<&str> = EXPECTED.lines().filter(|row| !row.starts_with('#')).collect();
        let names: Vec<&str> = rows.iter().map(|row| row.split(" | ").next().unwrap_or_default()).collect();
        assert!(names.is_sorted_by(|a, b| a < b), "{names:?}");
        assert_eq!(Reach::default().table().len(), rows.len());
    }
}

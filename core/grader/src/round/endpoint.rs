//! The HTTP endpoint that stands for the world outside Kafka. A POST takes effect when the endpoint responds to it.

use std::rc::Rc;

use bytes::Bytes;
use lab_common::sorted::SortedSet;

use super::{
    Sink,
    state::{Arrival, Role, State, excerpt},
};
use crate::{
    NO_RESPONSE, Output,
    challenge::Endpoint,
    report::{Event, EventKind, Lane},
};

/// The length of the start of a body in which the name of a misread record is looked for.
const MAX_SEARCHED_BYTES: usize = 256;

/// Selects the POSTs to hold.
type Hold = Rc<dyn Fn(&Post) -> bool>;

#[derive(Default)]
pub(super) struct EndpointState {
    pub pending: Vec<Post>,
    pub hold: Option<Hold>,
    /// How long each POST takes.
    pub delay_ms: u64,
    /// The most POSTs that were in progress at one time.
    pub most_pending: usize,
    /// The time during which at least one POST was in progress, and when the last of them is due.
    pub busy_ms: u64,
    busy_until: u64,
    /// The POSTs of whole tables, each with its event.
    pub tables: Vec<(Post, Option<usize>)>,
    idempotency_keys: SortedSet<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Post {
    pub id: u64,
    pub run: usize,
    pub body: Bytes,
    idempotency_key: Option<String>,
    /// The input records that the body names.
    pub records: Vec<usize>,
    due: u64,
}

/// Returns the lines of a body that are not blank.
pub(super) fn lines(body: &[u8]) -> impl Iterator<Item = &[u8]> {
    body.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).filter(|line| !line.is_empty())
}

impl State {
    pub(crate) fn receive_post(&mut self, id: u64, run: usize, body: Bytes, idempotency_key: Option<String>) {
        if self.programs.runs[run].is_killed || !self.challenge.has_endpoint() {
            return self.outputs.push(Output::Reply { id, status: 404 });
        }
        let records = match &self.traffic {
            Some(traffic) => traffic.inputs_named_in(&[&body]),
            None => self.items(&body).into_iter().filter_map(|item| self.record_named(item)).collect(),
        };
        let due = self.now + self.endpoint.delay_ms;
        self.endpoint.busy_ms += due.saturating_sub(self.endpoint.busy_until.max(self.now));
        self.endpoint.busy_until = due;
        self.endpoint.pending.push(Post { id, run, body, idempotency_key, records, due });
        self.endpoint.most_pending = self.endpoint.most_pending.max(self.endpoint.pending.len());
    }

    fn items<'a>(&self, body: &'a [u8]) -> Vec<&'a [u8]> {
        match self.challenge.output.endpoint {
            _ if self.traffic.is_some() => Vec::new(),
            Some(Endpoint::Bulk) => lines(body).collect(),
            Some(Endpoint::Table) => Vec::new(),
            _ => vec![body.trim_ascii()],
        }
    }

    fn record_named(&self, item: &[u8]) -> Option<usize> {
        match self.challenge.output.endpoint {
            Some(Endpoint::Failures) => self.records.iter().position(|it| it.is_expected() && it.key == item),
            _ => self.by_value.get(item).copied().or_else(|| self.misread(item)),
        }
    }

    /// Returns the Avro record whose name is in `item`, although `item` is not the right text for it.
    fn misread(&self, item: &[u8]) -> Option<usize> {
        if !self.challenge.has_registry() || self.by_value.contains_key(item) {
            return None;
        }
        let start = String::from_utf8_lossy(&item[..item.len().min(MAX_SEARCHED_BYTES)]);
        self.records.iter().position(|it| it.is_expected() && start.contains(&it.name))
    }

    /// Drops the unfinished POSTs of a run that has ended. They are not recorded.
    pub(crate) fn drop_posts(&mut self, run: usize) {
        for post in self.endpoint.pending.extract_if(.., |post| post.run == run) {
            self.outputs.push(Output::Reply { id: post.id, status: 503 });
        }
    }

    pub(crate) fn is_held(&self, post: &Post) -> bool {
        self.endpoint.hold.as_ref().is_some_and(|hold| hold(post))
    }

    pub(crate) fn held_post(&self) -> Option<Post> {
        self.endpoint.pending.iter().find(|post| self.is_held(post)).cloned()
    }

    /// Responds to a held POST with `status`, without recording it.
    pub(crate) fn fail_post(&mut self, post: &Post, status: u16) {
        self.endpoint.pending.retain(|it| it.id != post.id);
        self.outputs.push(Output::Reply { id: post.id, status });
        // A program that tries again has not stalled.
        self.progress_at = self.now;
        let (label, outcome) = match status {
            NO_RESPONSE => ("POST: closed".into(), "the connection closed without a response".into()),
            _ => (format!("POST: {status}"), format!("got the status {status}")),
        };
        let text = format!("{} posted {}, and {outcome}.", self.instance(post.run), self.names(&post.records));
        let event = self.fault(Lane::Endpoint, &label, text, post.records.clone());
        self.note(event, "The endpoint did not process it, so it has to be sent again.");
    }

    /// Records a held POST, and never responds to it.
    pub(crate) fn perform_without_response(&mut self, post: &Post) {
        self.endpoint.pending.retain(|it| it.id != post.id);
        self.perform(post.clone());
    }

    pub(crate) fn complete_posts(&mut self) -> bool {
        let mut has_moved = false;
        for post in std::mem::take(&mut self.endpoint.pending) {
            if self.is_held(&post) || !self.is_past(post.due) {
                self.endpoint.pending.push(post);
            } else {
                let id = post.id;
                let status = self.perform(post);
                self.outputs.push(Output::Reply { id, status });
                has_moved = true;
            }
        }
        has_moved
    }

    /// Records a POST, and returns its HTTP status.
    fn perform(&mut self, post: Post) -> u16 {
        let instance = self.instance(post.run);
        let lane = self.lane(post.run);
        let kind = self.challenge.output.endpoint;
        let records = post.records.clone();
        let cause = self.origin(post.run, &post.records);
        let is_wrong = records.is_empty() || self.misread(post.body.trim_ascii()).is_some();
        let what = if is_wrong { format!("{:?}", excerpt(&post.body)) } else { self.names(&records) };
        let event = |kind, label: &str, text| Event {
            to: Some(Lane::Endpoint),
            records: records.clone(),
            cause,
            ..Event::new(kind, lane, label, text)
        };
        if records.iter().any(|record| self.records[*record].role == Role::Invalid) {
            self.log(event(
                EventKind::Rejected,
                "POST: 400",
                format!("{instance} posted {what}, and got 400 Bad Request."),
            ));
            return 400;
        }
        let key = post.idempotency_key.clone().filter(|_| kind == Some(Endpoint::Idempotent));
        let quoted = key.as_ref().map(|key| format!("{:?}", excerpt(key.as_bytes())));
        let is_new = match key {
            Some(key) => self.endpoint.idempotency_keys.insert(key),
            None => true,
        };
        if !is_new {
            let text = format!("{instance} posted {what} with the Idempotency-Key {}.", quoted.unwrap_or_default());
            let event = self.log(event(EventKind::Rejected, "POST: ignored", text));
            self.note(event, "The endpoint had seen this key before, so it ignored the POST.");
            return 200;
        }
        let text = match kind {
            Some(Endpoint::Table) => format!("{instance} posted a table of {} rows.", lines(&post.body).count()),
            Some(Endpoint::Failures) => format!("{instance} reported {what} as failed."),
            _ => format!("{instance} posted {what}."),
        };
        let event = self.log(event(EventKind::Effect, "POST", text));
        if self.traffic.is_some() {
            self.match_sink(&Sink::Endpoint, &records, event, None);
        } else if kind == Some(Endpoint::Idempotent) {
            self.note(
                event,
                quoted
                    .map_or_else(|| "It had no Idempotency-Key.".into(), |it| format!("Its Idempotency-Key was {it}.")),
            );
        }
        for item in self.items(&post.body) {
            let record = match self.record_named(item) {
                Some(record) => record,
                None => self.foreign(item),
            };
            let wrong_value = self.misread(item).map(|_| excerpt(item));
            self.arrive(Arrival { record, event, at: None, wrong_key: None, wrong_value });
        }
        if kind == Some(Endpoint::Table) && self.endpoint.tables.iter().all(|(earlier, _)| earlier.run != post.run) {
            self.programs.runs[post.run].restarts = false;
            self.endpoint.tables.push((post, event));
        }
        200
    }
}

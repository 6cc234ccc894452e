//! Counts the requests on a state machine's listeners by API, with their time from arrival to response (Kafka:
//! `RequestMetrics`).

use std::{
    cell::RefCell,
    collections::{HashMap, VecDeque},
    rc::Rc,
    time::{Duration, Instant},
};

use hdrhistogram::Histogram;
use lab_common::{id::ConnId, sorted::SortedMap};
use lab_protocol::wire::api::ApiKey;
use serde::{Deserialize, Serialize};

use crate::base::driver::TappedFrame;

/// The length of one time window for request latency metrics. The reported percentiles cover the current window and the
/// previous one.
const WINDOW: Duration = Duration::from_secs(30);
/// The maximum number of connections whose requests are being timed for the latency metrics. When it is reached, all
/// unfinished measurements are discarded.
const MAX_CONNS: usize = 20_000;
/// The maximum number of unanswered requests per connection whose latency is being measured. Without a limit, Produce
/// requests with `acks=0` would accumulate, because they get no response.
const MAX_PENDING: usize = 256;

/// The request count and latency of one Kafka API, such as Produce, on one node. The count and total time are since the
/// node started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RequestMetrics {
    /// The API's name, such as `Produce`.
    pub request: String,
    pub count: u64,
    pub total_ms: f64,
    /// The median latency over roughly the last half minute. `p99_ms` and `max_ms` cover the same period.
    pub p50_ms: f64,
    pub p99_ms: f64,
    pub max_ms: f64,
}

impl RequestMetrics {
    /// Merges the per-API metrics in `more` into `all`, to combine a node's broker and controller. Counts and total
    /// times are summed, and the higher value of each percentile is kept.
    pub(crate) fn merge(all: &mut Vec<Self>, more: Vec<Self>) {
        for other in more {
            match all.iter_mut().find(|known| known.request == other.request) {
                Some(known) => {
                    known.count += other.count;
                    known.total_ms += other.total_ms;
                    known.p50_ms = known.p50_ms.max(other.p50_ms);
                    known.p99_ms = known.p99_ms.max(other.p99_ms);
                    known.max_ms = known.max_ms.max(other.max_ms);
                }
                None => all.push(other),
            }
        }
    }
}

#[derive(Default)]
pub(super) struct Requests {
    /// The requests on each connection that are awaiting a response, oldest first, as (correlation ID, API key, arrival
    /// time). Used to measure latency.
    open: HashMap<ConnId, VecDeque<(i32, i16, Instant)>>,
    apis: SortedMap<i16, ApiMetrics>,
}

struct ApiMetrics {
    count: u64,
    total: Duration,
    /// The request latencies of the current time window, in microseconds. The field `before` holds those of the
    /// previous window.
    window: Histogram<u32>,
    before: Histogram<u32>,
    since: Instant,
}

impl Requests {
    pub(super) fn shared() -> Rc<RefCell<Self>> {
        Rc::default()
    }

    /// Updates the metrics with a frame on an inbound connection: a request starts a timer, and its response records
    /// the latency. Reads only the frame's header.
    pub(super) fn observe(&mut self, passing: &TappedFrame<'_>) {
        if passing.conn.is_outbound() {
            return;
        }
        let now = Instant::now();
        let int = |at: usize| passing.head.get(at..)?.first_chunk::<4>().map(|bytes| i32::from_be_bytes(*bytes));
        if !passing.sent {
            // api key, api version, correlation id
            if let (Some(head), Some(correlation_id)) = (int(0), int(4)) {
                if self.open.len() >= MAX_CONNS {
                    self.open.clear();
                }
                let pending = self.open.entry(passing.conn).or_default();
                if pending.len() == MAX_PENDING {
                    pending.pop_front();
                }
                pending.push_back((correlation_id, (head >> 16) as i16, now));
            }
            return;
        }
        let Some(correlation_id) = int(0) else { return };
        let Some(open) = self.open.get_mut(&passing.conn) else { return };
        // Responses are in order, so earlier requests will never get one (acks=0).
        while let Some((requested, api, at)) = open.pop_front() {
            if requested == correlation_id {
                self.apis.entry(api).or_insert_with(|| ApiMetrics::new(now)).record(now, now - at);
                break;
            }
        }
        if self.open.get(&passing.conn).is_some_and(VecDeque::is_empty) {
            self.open.remove(&passing.conn);
        }
    }

    pub(super) fn metrics(&self) -> Vec<RequestMetrics> {
        let metrics = self.apis.iter().map(|(key, metrics)| {
            let mut both = metrics.before.clone();
            both.add(&metrics.window).expect("both have the same precision");
            let at = |percentile: f64| both.value_at_percentile(percentile) as f64 / 1000.0;
            RequestMetrics {
                request: ApiKey::from_code(*key).map_or_else(|| key.to_string(), |key| key.name().to_string()),
                count: metrics.count,
                total_ms: metrics.total.as_secs_f64() * 1000.0,
                p50_ms: at(50.0),
                p99_ms: at(99.0),
                max_ms: at(100.0),
            }
        });
        metrics.collect()
    }
}

impl ApiMetrics {
    fn new(now: Instant) -> Self {
        // Latencies above one hour are recorded as one hour.
        let empty = || Histogram::new_with_bounds(1, 3_600_000_000, 2).expect("these bounds are allowed");
        Self { count: 0, total: Duration::ZERO, window: empty(), before: empty(), since: now }
    }

    fn record(&mut self, now: Instant, time: Duration) {
        if now - self.since > WINDOW {
            std::mem::swap(&mut self.before, &mut self.window);
            self.window.reset();
            self.since = now;
        }
        self.count += 1;
        self.total += time;
        self.window.saturating_record(time.as_micros() as u64);
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use lab_runtime::machine::Time;

    use super::*;

    fn see(requests: &mut Requests, sent: bool, head: &[u8]) {
        let bytes = |_: usize| Bytes::new();
        let (conn, at) = (ConnId(7), Time::ZERO);
        requests.observe(&TappedFrame { conn, peer: None, remote: "", sent, at, len: head.len(), head, bytes: &bytes });
    }

    #[test]
    fn answers_are_counted_by_the_api_of_their_question() {
        let mut requests = Requests::default();
        // A Produce with acks=0 and correlation ID 1, a Fetch with ID 2, and the Fetch response.
        see(&mut requests, false, &[0, 0, 0, 9, 0, 0, 0, 1, 0xff, 0xff]);
        see(&mut requests, false, &[0, 1, 0, 12, 0, 0, 0, 2, 0xff, 0xff]);
        see(&mut requests, true, &[0, 0, 0, 2, 0]);
        see(&mut requests, true, &[0, 0, 0, 9, 0]);
        see(&mut requests, false, &[0, 1]);
        for metrics in requests.apis.values_mut() {
            metrics.record(Instant::now(), Duration::from_millis(80));
        }
        let metrics = requests.metrics();
        assert!((79.0..81.0).contains(&metrics[0].max_ms), "{metrics:?}");
        assert_eq!(metrics.len(), 1);
        assert_eq!((metrics[0].request.as_str(), metrics[0].count), ("Fetch", 2));
        assert!(requests.open.is_empty());
    }
}

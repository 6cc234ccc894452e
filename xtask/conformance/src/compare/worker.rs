//! A worker that runs rounds concurrently with others: it sends the requests and shrinks any difference.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::Result;
use serde_json::json;

use super::{
    acls,
    diff::Difference,
    groups, known,
    nodes::Nodes,
    pair::{Apis, Outcome, Pair},
    report::{Finding, Report},
    request::Request,
    round::{self, Barrier},
    seeds::{self, RoundKind, Served},
    shrink, storage,
    value::Value,
};

/// When a sequence of requests exposes a difference, it is replayed at most this many times to remove the unnecessary
/// ones.
const ROUNDS: usize = 16;
const MAX_SHRINK_REQUESTS: usize = 300;

pub(super) struct Worker<'a> {
    pair: Pair<'a>,
    served: &'a BothServed,
    report: &'a Report,
    barrier: Barrier,
    /// The number of this worker's current round: one set of test requests against new topics and groups. The number
    /// goes into their names. Workers start at different numbers and count in steps of 64, so names never collide.
    round: u64,
    pub only: Option<String>,
    /// Whether every round is of the kind [`RoundKind::Groups`] or [`RoundKind::Streams`].
    pub groups: bool,
    /// Whether a difference that repeats is also minimized.
    pub shrinks: bool,
    /// Whether SASL users send the generated requests, under generated ACLs.
    is_secured: bool,
    /// Whether the nodes have two log directories and a remote store.
    has_storage: bool,
}

/// The APIs to test, with their version ranges. `built` holds those that both Apache Kafka and Kafka Lab implement, and
/// `unbuilt` those that only Apache Kafka implements.
pub(super) struct BothServed {
    pub built: Served,
    pub unbuilt: Served,
}

/// The first request in a sequence for which the responses of Apache Kafka and Kafka Lab differ unexpectedly. Holds the
/// request's index, both responses and the unexpected differences.
struct Stop {
    at: usize,
    outcome: Outcome,
    unknown: Vec<Difference>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(
        number: usize,
        apis: &'a Apis,
        served: &'a BothServed,
        report: &'a Report,
        kafka: &str,
        lab: &str,
    ) -> Result<Self> {
        let mut pair = Pair::new(apis, kafka, lab);
        pair.begin(number as u64);
        // The first FindCoordinator request creates the offsets topic.
        pair.retry_until_ok(&pair.request(10, 2, &json!({ "Key": "compare" })))?;
        let share_partition = json!({ "KeyType": 2, "CoordinatorKeys": ["compare:AAAAAAAAAAAAAAAAAAAAAQ:0"] });
        pair.retry_until_ok(&pair.request(10, 6, &share_partition))?;
        // The response has the cluster's id.
        pair.retry_until_ok(&pair.request(60, 0, &json!({})))?;
        let barrier = Barrier::new(&mut pair, number)?;
        Ok(Self {
            pair,
            served,
            report,
            barrier,
            round: 1000 + number as u64,
            only: None,
            groups: false,
            shrinks: true,
            is_secured: false,
            has_storage: false,
        })
    }

    pub(super) fn secure(&mut self, nodes: &Nodes) {
        (self.pair.kafka.addresses, self.pair.lab.addresses) = (nodes.kafka.clone(), nodes.lab.clone());
        self.is_secured = true;
    }

    /// Makes every round one of `storage`, on `nodes` whose directories are below `root`.
    pub(super) fn use_storage(&mut self, nodes: &Nodes, root: &Path) -> Result<()> {
        (self.pair.kafka.addresses, self.pair.lab.addresses) = (nodes.kafka.clone(), nodes.lab.clone());
        self.has_storage = true;
        storage::learn_names(&mut self.pair, root)
    }

    fn requests(&self, seed: u64) -> Vec<Request> {
        let sort = match self.only {
            _ if self.has_storage => return storage::requests(&self.pair, &self.served.built, seed),
            _ if self.groups => [RoundKind::Groups, RoundKind::Streams][usize::from(seed % 2 == 1)],
            Some(_) => RoundKind::Mixed,
            None if self.is_secured => match seed % 8 {
                0 | 1 => RoundKind::Groups,
                2 | 3 => RoundKind::Streams,
                _ => RoundKind::Mixed,
            },
            None => match RoundKind::of(seed) {
                RoundKind::Unbuilt if self.served.unbuilt.is_empty() => RoundKind::Mixed,
                sort => sort,
            },
        };
        match sort {
            RoundKind::Unbuilt => seeds::requests(&self.pair, &self.served.unbuilt, seed, sort),
            _ => {
                let mut built = self.served.built.clone();
                built.retain(|key, _| self.only.as_ref().is_none_or(|name| self.pair.apis[key].name() == name));
                let mut requests = seeds::requests(&self.pair, &built, seed, sort);
                if self.is_secured {
                    requests = acls::secure(&self.pair, &self.served.built, &requests, seed);
                }
                requests.extend(round::final_state_requests(&self.pair));
                requests
            }
        }
    }

    pub(super) fn seed(&mut self, seed: u64) -> Result<()> {
        let requests = self.requests(seed);
        let Some(stop) = self.run(&requests, true)? else { return Ok(()) };
        let kind = self.kind(&requests[stop.at], &stop.unknown);
        if !self.report.is_new(&kind, seed) {
            return Ok(());
        }
        let began = Instant::now();
        let shrunk = self.shrink(&requests[..=stop.at], &kind)?;
        self.report.spent("differences shrunk", began.elapsed());
        let Some((small, stop)) = shrunk else {
            let Difference { path, kafka, lab } = &stop.unknown[0];
            self.report.unrepeated(format!("seed {seed}: {kind}. At {path}: Kafka {kafka}, lab {lab}"));
            return Ok(());
        };
        let text = |request: &Request| request.text(&self.pair.apis[&request.key]);
        let (last, before) = small.split_last().expect("at least the one that differs");
        let api = &self.pair.apis[&last.key];
        self.report.found(&Finding {
            seed,
            api: api.name().to_owned(),
            before: before.iter().map(text).collect(),
            request: text(last),
            test: last.as_test(api),
            kafka: stop.outcome.kafka.text(api, last.version),
            lab: stop.outcome.lab.text(api, last.version),
            differences: stop.unknown,
        });
        Ok(())
    }

    /// Sends random requests that change a whole broker or cluster, such as its configs or quorum voters. Reports the
    /// first unexpected difference in the responses, without minimizing it. Nothing else may use the two clusters,
    /// because the requests may break them.
    pub(super) fn run_cluster_wide(&mut self, seed: u64) -> Result<()> {
        let requests = seeds::cluster_wide_requests(&self.pair, &self.served.built, seed);
        self.prepare()?;
        for (at, request) in requests.iter().enumerate() {
            // The round is over once a broker on either side is unreachable.
            let Ok(outcome) = self.pair.exchange(request) else { return Ok(()) };
            let api = &self.pair.apis[&request.key];
            self.report.record_request(api.name(), 0);
            let unknown = self.report.unknown(api, request, &outcome);
            if unknown.is_empty() {
                self.report.explained(api, request, &outcome);
            } else {
                if !self.report.is_new(&self.kind(request, &unknown), seed) {
                    return Ok(());
                }
                let text = |request: &Request| request.text(&self.pair.apis[&request.key]);
                self.report.found(&Finding {
                    seed,
                    api: api.name().to_owned(),
                    before: requests[..at].iter().map(text).collect(),
                    request: text(request),
                    test: request.as_test(api),
                    kafka: outcome.kafka.text(api, request.version),
                    lab: outcome.lab.text(api, request.version),
                    differences: unknown,
                });
                return Ok(());
            }
            if round::propagates_asynchronously(request) && self.barrier.pass(&mut self.pair).is_err() {
                return Ok(());
            }
        }
        Ok(())
    }

    /// Sends `requests` to Apache Kafka and Kafka Lab in a fresh test round, and returns the first unexpected
    /// difference between their responses, if any. Stops early after a request that is known to leave the two in
    /// different states. If `counts` is true, the requests are included in the report's statistics.
    fn run(&mut self, requests: &[Request], counts: bool) -> Result<Option<Stop>> {
        self.prepare()?;
        let mut stopped = None;
        for (at, request) in requests.iter().enumerate() {
            let outcome = self.exchange(request)?;
            let api = &self.pair.apis[&request.key];
            if counts {
                self.report.record_request(api.name(), batches(&request.body));
                if self.is_secured && request.sender.is_some() {
                    self.report.record_verdict(api.name(), outcome.kafka.denials(api, request.version) > 0);
                }
            }
            let unknown = self.report.unknown(api, request, &outcome);
            if !unknown.is_empty() {
                stopped = Some(Stop { at, outcome, unknown });
                break;
            }
            if counts && !outcome.differences.is_empty() {
                self.report.explained(api, request, &outcome);
            }
            // If only one side has failed, only the other has changed its state.
            if known::causes_divergence(api, request, &outcome)
                || outcome.differences.iter().any(|it| it.path == "ErrorCode")
            {
                break;
            }
        }
        let began = Instant::now();
        round::clean_up(&mut self.pair)?;
        self.report.spent("rounds cleaned up", began.elapsed());
        Ok(stopped)
    }

    /// Starts a new test round by creating fresh topics, producers and groups on Apache Kafka and Kafka Lab. Tries up
    /// to three times, because a group member's session can expire during setup if the host machine stalls.
    fn prepare(&mut self) -> Result<()> {
        let began = Instant::now();
        if self.is_secured {
            self.pair.retry_until_ok(&acls::delete_all(&self.pair))?;
        }
        let mut outcome = Ok(());
        for _ in 0..3 {
            self.round += 64;
            self.pair.begin(self.round);
            if self.has_storage {
                storage::place_partitions(&mut self.pair)?;
            }
            outcome = round::prepare(&mut self.pair, &mut self.barrier);
            if outcome.is_ok() {
                break;
            }
        }
        if self.has_storage {
            outcome = outcome.and_then(|()| storage::prepare(&mut self.pair, &mut self.barrier));
        }
        self.report.spent("rounds prepared", began.elapsed());
        outcome
    }

    fn exchange(&mut self, request: &Request) -> Result<Outcome> {
        let began = Instant::now();
        let api = &self.pair.apis[&request.key];
        let mut outcome = self.pair.exchange(request)?;
        let may_lag =
            if self.has_storage { storage::only_reads(request) } else { groups::may_lag(&self.pair, request) };
        while may_lag
            && began.elapsed() < storage::SETTLES_WITHIN
            && !self.report.unknown(api, request, &outcome).is_empty()
        {
            std::thread::sleep(Duration::from_millis(100));
            outcome = self.pair.exchange(request)?;
        }
        self.report.spent(api.name(), began.elapsed());
        if round::propagates_asynchronously(request) {
            let began = Instant::now();
            self.barrier.pass(&mut self.pair)?;
            self.report.spent("barriers", began.elapsed());
        }
        if groups::continues_in_background(api, request, &outcome) {
            std::thread::sleep(groups::BACKGROUND_WORK);
        }
        // Otherwise the two sides could agree only because neither has begun.
        if self.has_storage && storage::starts_background_work(&self.pair, request) {
            std::thread::sleep(storage::BACKGROUND_WORK);
        }
        Ok(outcome)
    }

    /// Returns a short label for the first `unknown` difference: the API, the field path, and Apache Kafka's and Kafka
    /// Lab's values, abbreviated. Differences with the same label are investigated only once.
    fn kind(&self, request: &Request, unknown: &[Difference]) -> String {
        let api = self.pair.apis[&request.key].name();
        let first = &unknown[0];
        let short = |text: &str| match text.starts_with(|c: char| c.is_ascii_uppercase()) {
            true => text.to_owned(),
            false => text.chars().take(12).filter(|c| c.is_alphabetic()).collect(),
        };
        format!("{api} {}: Kafka {}, lab {}", first.kind(), short(&first.kafka), short(&first.lab))
    }

    /// Shrinks a sequence of `requests` whose last one got different responses from Apache Kafka and Kafka Lab. Returns
    /// the shortest sequence found that still shows the difference named by `kind`, with that difference. Returns
    /// `None` if it cannot be reproduced.
    fn shrink(&mut self, requests: &[Request], kind: &str) -> Result<Option<(Vec<Request>, Stop)>> {
        let alone = &requests[requests.len() - 1..];
        let mut best = match self.repeats(alone, kind)? {
            Some(stop) => (alone.to_vec(), stop),
            None => match self.repeats(requests, kind)? {
                Some(stop) => (requests.to_vec(), stop),
                None => return Ok(None),
            },
        };
        if !self.shrinks {
            return Ok(Some(best));
        }
        // Remove preceding requests in halves, quarters, and so on.
        let mut left = ROUNDS;
        let mut size = best.0.len().div_ceil(2);
        while best.0.len() > 1 && left > 0 && size > 0 {
            let mut at = 0;
            while at + 1 < best.0.len() && left > 0 {
                let mut fewer = best.0.clone();
                fewer.drain(at..(at + size).min(best.0.len() - 1));
                left -= 1;
                match self.repeats(&fewer, kind)? {
                    Some(stop) => best = (fewer, stop),
                    None => at += size,
                }
            }
            size /= 2;
        }
        let small = self.simplest(&best.0, kind)?;
        match self.repeats(&small, kind)? {
            Some(stop) => Ok(Some((small, stop))),
            None => Ok(Some(best)),
        }
    }

    /// Simplifies the last of `requests` as far as possible while Apache Kafka and Kafka Lab still show the difference
    /// `kind`. Returns the whole sequence, ending with the simplified request.
    ///
    /// Attempts share topics and groups and may affect each other, so the caller must verify the result with fresh
    /// ones.
    fn simplest(&mut self, requests: &[Request], kind: &str) -> Result<Vec<Request>> {
        let (last, before) = requests.split_last().expect("at least the one that differs");
        self.prepare()?;
        for request in before {
            self.exchange(request)?;
        }
        let mut best = last.clone();
        let mut left = MAX_SHRINK_REQUESTS;
        'smaller: loop {
            let api = &self.pair.apis[&best.key];
            let served = self.served.built.get(&best.key).or(self.served.unbuilt.get(&best.key));
            let lowest = served.map_or(best.version, |(lowest, _)| *lowest);
            for simpler in shrink::simpler(api, &best, lowest) {
                if !groups::Comparable::default().admits(api, &simpler) {
                    continue;
                }
                let began = Instant::now();
                let outcome = self.exchange(&simpler)?;
                let waited = began.elapsed() > Duration::from_secs(2);
                left = left.saturating_sub(if waited { MAX_SHRINK_REQUESTS / 8 } else { 1 });
                let unknown = self.report.unknown(api, &simpler, &outcome);
                if !unknown.is_empty() && self.kind(&simpler, &unknown) == kind {
                    best = simpler;
                    continue 'smaller;
                }
                if left == 0 {
                    break 'smaller;
                }
            }
            break;
        }
        round::clean_up(&mut self.pair)?;
        Ok([before, &[best]].concat())
    }

    fn repeats(&mut self, requests: &[Request], kind: &str) -> Result<Option<Stop>> {
        let stop = self.run(requests, false)?;
        Ok(stop.filter(|stop| stop.at + 1 == requests.len() && self.kind(&requests[stop.at], &stop.unknown) == kind))
    }
}

fn batches(value: &Value) -> usize {
    match value {
        Value::Batches(batches) => batches.len(),
        Value::Array(items) | Value::Struct(items) => items.iter().map(batches).sum(),
        _ => 0,
    }
}

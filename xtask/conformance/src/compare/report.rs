//! Collects results while the workers run and prints them at the end.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::Duration,
};

use serde_json::json;

use super::{
    diff::Difference,
    known::{self, Row},
    pair::Outcome,
    request::Request,
    schema::Api,
};

/// A difference between Apache Kafka's and Kafka Lab's responses that is not listed as known, with the requests that
/// reproduce it.
pub(super) struct Finding {
    pub seed: u64,
    pub api: String,
    /// The text of the requests that must precede `request` to reproduce the difference between Apache Kafka and Kafka
    /// Lab.
    pub before: Vec<String>,
    pub request: String,
    /// The request in the syntax of the regression tests in `core/testdata/answers`, ready to paste there. `None` if
    /// that syntax cannot express it.
    pub test: Option<String>,
    pub kafka: String,
    pub lab: String,
    pub differences: Vec<Difference>,
}

pub(super) struct Report {
    rows: Vec<Row>,
    counts: Mutex<Counts>,
    verbose: bool,
}

#[derive(Default)]
struct Counts {
    requests: u64,
    batches: u64,
    by_api: BTreeMap<String, u64>,
    /// For each API, the number of SASL users' requests that Apache Kafka allowed, and that it denied at least in part.
    verdicts: BTreeMap<String, [u64; 2]>,
    /// The number of occurrences and the total duration of each timed activity, such as an API's requests or a round's
    /// setup, by name. Printed in the verbose report.
    spent: BTreeMap<String, (u64, Duration)>,
    /// How often each known difference between the responses of Apache Kafka and Kafka Lab occurred, keyed by the
    /// difference's index in `Report::rows`.
    known: BTreeMap<usize, u64>,
    /// The seeds that showed each kind of difference that is not listed as known. The key is the difference's
    /// signature: its API, field and two values. Only the first occurrence of each kind is minimized and reported.
    kinds: BTreeMap<String, Vec<u64>>,
    unexplained: u64,
    /// The differences between Apache Kafka's and Kafka Lab's responses that did not recur when the requests were
    /// replayed on fresh topics and groups.
    unrepeated: BTreeSet<String>,
}

impl Report {
    pub(super) fn new(verbose: bool) -> Self {
        Self { rows: known::rows(), counts: Mutex::default(), verbose }
    }

    fn counts(&self) -> std::sync::MutexGuard<'_, Counts> {
        self.counts.lock().expect("no worker panics")
    }

    pub(super) fn record_verdict(&self, api: &str, is_denied: bool) {
        self.counts().verdicts.entry(api.to_owned()).or_default()[usize::from(is_denied)] += 1;
    }

    pub(super) fn record_request(&self, api: &str, batches: usize) {
        let mut counts = self.counts();
        counts.requests += 1;
        counts.batches += batches as u64;
        *counts.by_api.entry(api.to_owned()).or_default() += 1;
    }

    /// Adds one run of duration `took` to the activity named `on`, such as calling one API. The verbose report prints
    /// each activity's count and total time.
    pub(super) fn spent(&self, on: &str, took: Duration) {
        let mut counts = self.counts();
        let (times, whole) = counts.spent.entry(on.to_owned()).or_default();
        (*times, *whole) = (*times + 1, *whole + took);
    }

    /// Whether all the differences between the responses to `request` are listed in `known_differences.txt`. If so,
    /// also counts them for the final report.
    pub(super) fn explained(&self, api: &Api, request: &Request, outcome: &Outcome) -> bool {
        let row =
            |difference: &Difference| self.rows.iter().position(|row| row.covers(api, request, outcome, difference));
        let rows: Option<Vec<usize>> = self.causes(api, request, outcome).iter().map(row).collect();
        let mut counts = self.counts();
        rows.iter().flatten().for_each(|row| *counts.known.entry(*row).or_default() += 1);
        rows.is_some()
    }

    /// Returns the differences between the responses to `request` that are not listed in `known_differences.txt`.
    pub(super) fn unknown(&self, api: &Api, request: &Request, outcome: &Outcome) -> Vec<Difference> {
        let is_known = |one: &&Difference| self.rows.iter().any(|row| row.covers(api, request, outcome, one));
        self.causes(api, request, outcome).iter().filter(|one| !is_known(one)).cloned().collect()
    }

    /// Returns only the difference of the whole response's error code if it is known, because it explains all others.
    fn causes<'a>(&self, api: &Api, request: &Request, outcome: &'a Outcome) -> &'a [Difference] {
        let is_known = |one: &&Difference| self.rows.iter().any(|row| row.covers(api, request, outcome, one));
        let error = outcome.differences.iter().find(|one| one.path == "ErrorCode").filter(is_known);
        error.map_or(outcome.differences.as_slice(), std::slice::from_ref)
    }

    /// Counts a difference between Apache Kafka's and Kafka Lab's responses, and returns whether it is the first of its
    /// `kind`. A `kind` consists of the API, the field and the two values.
    pub(super) fn is_new(&self, kind: &str, seed: u64) -> bool {
        let mut counts = self.counts();
        let seen = counts.kinds.entry(kind.to_owned()).or_default();
        seen.push(seed);
        seen.len() == 1
    }

    pub(super) fn unrepeated(&self, what: String) {
        self.counts().unrepeated.insert(what);
    }

    pub(super) fn found(&self, finding: &Finding) {
        let mut counts = self.counts();
        counts.unexplained += 1;
        println!("\n## seed {}: {}", finding.seed, finding.api);
        finding.before.iter().for_each(|request| println!("- before: {request}"));
        finding.test.iter().for_each(|test| println!("- as a test: {test}"));
        println!("- request: {}\n- Kafka: {}\n- lab: {}", finding.request, finding.kafka, finding.lab);
        for Difference { path, kafka, lab } in finding.differences.iter().take(8) {
            println!("- at {path}: Kafka {kafka}, lab {lab}");
        }
    }

    pub(super) fn unexplained(&self) -> u64 {
        self.counts().unexplained
    }

    /// Returns the totals as a Markdown table.
    pub(super) fn totals(&self) -> String {
        let counts = self.counts();
        let mut text = format!(
            "{} requests and {} batches. Differences: {} known, {} unexplained, and {} that did not repeat.",
            counts.requests,
            counts.batches,
            counts.known.values().sum::<u64>(),
            counts.unexplained,
            counts.unrepeated.len()
        );
        if !counts.verdicts.is_empty() {
            let [allowed, denied]: [u64; 2] = [0, 1].map(|at| counts.verdicts.values().map(|counts| counts[at]).sum());
            text += &format!(" Kafka allowed {allowed} of the users' requests, and denied {denied} at least in part.");
        }
        text
    }

    pub(super) fn print(&self, took: Duration, as_json: bool) {
        let counts = self.counts();
        if self.verbose {
            let by_api: Vec<String> = counts.by_api.iter().map(|(api, count)| format!("{api} {count}")).collect();
            println!("\nrequests: {}", by_api.join(", "));
            let mut spent: Vec<_> = counts.spent.iter().collect();
            spent.sort_by_key(|(_, (_, took))| std::cmp::Reverse(*took));
            spent.iter().for_each(|(on, (times, took))| println!("{:>8.1} s in {times} {on}", took.as_secs_f64()));
        }
        // Differences of one kind can have different causes, and only the first was printed.
        for (kind, seeds) in &counts.kinds {
            let seeds: Vec<String> = seeds.iter().map(u64::to_string).collect();
            println!("--repeat {}: {kind}", seeds.join(","));
        }
        if !counts.verdicts.is_empty() {
            let [allowed, denied] = [0, 1].map(|at| counts.verdicts.values().map(|counts| counts[at]).sum::<u64>());
            println!("users sent requests to {} APIs: {allowed} allowed, {denied} denied", counts.verdicts.len());
            for (at, verdict) in ["allowed", "denied"].into_iter().enumerate() {
                let never = counts.verdicts.iter().filter(|(_, counts)| counts[at] == 0).map(|(api, _)| api.as_str());
                println!("never {verdict}: {}", never.collect::<Vec<_>>().join(", "));
            }
        }
        for what in &counts.unrepeated {
            println!("did not reproduce: {what}");
        }
        for (row, count) in &counts.known {
            println!("known, {count} times: {}", self.rows[*row].reason);
        }
        let known: u64 = counts.known.values().sum();
        println!(
            "{} requests, {} batches in {:.0} s; {known} known differences, {} unexplained, {} not reproduced",
            counts.requests,
            counts.batches,
            took.as_secs_f64(),
            counts.unexplained,
            counts.unrepeated.len(),
        );
        if as_json {
            let of = json!({ "requests": counts.requests, "batches": counts.batches, "known": known,
                "unexplained": counts.unexplained });
            println!("{of}");
        }
    }
}

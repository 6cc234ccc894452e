//! The end of a `chaos` run: the program catches up and is stopped, and a pass must then rest on evidence.
//!
//! A pass needs evidence. Without a violation, a run is still inconclusive, with exit status 3, if:
//!
//! - a fault that an option names or that applies to the program did not fire, and another run would not help;
//! - no record was judged, or no output matched an input;
//! - every input was dead-lettered, unless that topic is the only `--output`;
//! - without `--require`, a sink other than that of the dead letters stayed empty, or two sinks share an input;
//! - an input is excused only because a topic is named like one of dead letters;
//! - without `--input` or idempotence, a send failed among equal records, so that a retry looks like the next record;
//! - the application exited or fell behind, and left input unfinished;
//! - the `--check` command failed, printed no ID of an input, or repeated an ID in a line that names several inputs;
//! - the lab's standard output was closed early, as by `head`;
//! - only a time limit was missed, on a machine that was overloaded in two tries.

use super::{Chaos, FEED_INTERVAL_MS, Sink};
use crate::{
    Output,
    report::Place,
    round::{
        endpoint::lines,
        scripts::{SKIPPED_MS, STALL_MS},
        state::{Role, State, count},
        tasks::Lab,
    },
};

/// How long a program that is making progress may take to catch up after the faults.
const CATCH_UP_MS: u64 = 120_000;
/// How long a write may take that the grader does not see finish: one to the application's own sink, or its last send.
const WRITE_MS: u64 = 2000;

pub(super) async fn conclude(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let faults_ended = lab.now();
    read_all(lab).await?;
    lab.state().progress_at = lab.now();
    lab.state().exclude_before_start();
    let inputs = lab.state().records.len();
    catch_up(lab, chaos, inputs, faults_ended).await;
    lab.state().judge_transactions();

    let has_finished = lab.state().has_ended();
    let interrupted = lab.state().interrupted_runs();
    let sent_by = if has_finished { u64::MAX } else { lab.now().saturating_sub(WRITE_MS).max(faults_ended) };
    // SIGTERM comes first, because output that is still on its way must not count as missing.
    lab.stop_all().await;
    read_all(lab).await?;
    forget_deleted_topics(lab).await?;
    if let Some(command) = &chaos.check {
        check(lab, command, chaos.allows_duplicates).await?;
    }

    let mut state = lab.state();
    state.judge_sends(sent_by, &interrupted);
    if chaos.input.is_some() {
        state.weigh_evidence(chaos, inputs, has_finished);
        state.weigh_sinks(chaos);
    }
    let compared = state.judge_traffic(chaos);
    if chaos.input.is_none() {
        state.weigh_frames(compared);
    }
    Ok(())
}

/// Waits until the topics have been read to their present ends.
async fn read_all(lab: &Lab) -> Result<(), String> {
    let began = lab.now() + 2 * FEED_INTERVAL_MS;
    let read =
        lab.wait(|state| state.traffic().read.clone().filter(|read| !read.as_ref().is_ok_and(|at| *at <= began)));
    read.await.map(drop)
}

/// Lets the program finish the first `inputs` records, and what it sent by `faults_ended`.
async fn catch_up(lab: &Lab, chaos: &Chaos, inputs: usize, faults_ended: u64) {
    let ends = lab.state().log_ends();
    let is_sink_hidden = chaos.check.is_some() || (chaos.outputs.is_empty() && lab.state().endpoint.most_pending == 0);
    let is_decided = |state: &mut State| {
        let waiting: Vec<usize> = state.missing().filter(|record| *record < inputs).collect();
        let is_complete = waiting.iter().all(|record| is_sink_hidden && state.is_committed(*record));
        // A commit past an input proves little if the record may be in a retry topic or a repartition topic.
        let has_detour = state.frames().topics_written.iter().any(|topic| !chaos.outputs.contains(topic));
        let are_skipped = !has_detour && waiting.iter().all(|record| state.is_skipped(*record));
        let limit_ms = if are_skipped { SKIPPED_MS } else { STALL_MS };
        state.has_stalled = !is_complete && !state.is_starting() && state.is_past(state.last_progress() + limit_ms);
        is_complete || state.has_stalled || state.is_pointless()
    };
    lab.until(CATCH_UP_MS, is_decided).await;
    let is_caught_up = |state: &mut State| {
        let is_behind = state.lagging(&ends).is_some() || state.is_resending(faults_ended);
        !is_behind || state.has_ended() || state.is_past(state.frames().fetched_at.max(state.progress_at) + STALL_MS)
    };
    if lab.until(3 * STALL_MS, is_caught_up).await {
        lab.state().judge_lag(&ends);
    } else {
        lab.state().doubt_lag(&ends);
    }
    if chaos.check.is_some() {
        lab.until(WRITE_MS, |state| state.has_ended()).await;
    }
}

async fn forget_deleted_topics(lab: &Lab) -> Result<(), String> {
    let topics = lab.retry("list the topics", async || lab.metadata().await).await?.topics;
    let exists = |name: &String| topics.iter().any(|topic| topic.name.as_ref() == Some(name));
    let mut state = lab.state();
    let logs_before = state.logs.len();
    state.logs.retain(|(topic, _), _| exists(topic));
    if state.logs.len() < logs_before {
        state.notes.push("Not judged: the records of topics that the program deleted.".into());
    }
    Ok(())
}

/// Runs `--check`, and takes each of its lines as one copy of a record in the sink.
async fn check(lab: &Lab, command: &str, allows_duplicates: bool) -> Result<(), String> {
    lab.state().outputs.push(Output::Check { command: command.into() });
    let printed = lab.wait(|state| state.checked.take()).await.map_err(|why| format!("the --check command {why}"))?;
    let mut state = lab.state();
    let matched_before = state.frames().matched;
    for line in lines(&printed) {
        let mut records = state.frames().inputs_in_line(line);
        let mentions = records.len();
        records.dedup();
        // One row may have its ID in two columns. In a list of rows, that looks the same as a duplicate.
        if records.len() > 1 && mentions > records.len() && !allows_duplicates {
            let doubt = "A line of the --check command named several inputs and repeated one, which may be a duplicate. \
                         Print one line for each row.";
            state.doubt = Some(doubt.into());
        }
        state.match_sink(&Sink::Check, &records, None, None);
    }
    // Another sink may have every input, and would then hide a command that does not work.
    if state.frames().matched == matched_before {
        let lines = count(lines(&printed).count(), "line");
        let example = state.records.first().map_or("", |record| &record.name);
        let doubt = format!("The --check command printed {lines}, and none had the ID of an input, such as {example}.");
        state.notes.push("Not judged: the sink of --check, because the command printed no ID of an input.".into());
        state.doubt = Some(doubt);
    }
    Ok(())
}

impl State {
    /// Stops expecting the inputs that precede the program's first fetch, as with `auto.offset.reset=latest`. Where a
    /// group begins is its own choice, but skipping the start of a partition that was added later is a loss.
    fn exclude_before_start(&mut self) {
        let is_original = |at: &&Place| self.frames().first_new_partition.is_none_or(|first| at.partition < first);
        // Any instance may have had the partition first. One that took it over began at a committed offset.
        let start = |at: &Place| {
            self.programs.runs.iter().filter_map(|run| Some(run.positions.get(&at.partition())?.lowest)).min()
        };
        let is_before = |record: &usize| {
            self.records[*record].places.iter().filter(is_original).any(|at| start(at).is_some_and(|it| it > at.offset))
        };
        let early: Vec<usize> = self.missing().filter(is_before).collect();
        self.exclude(&early, "before the offset at which the program began");
    }

    fn exclude(&mut self, records: &[usize], which: &str) {
        records.iter().for_each(|record| self.records[*record].role = Role::Unjudged);
        if !records.is_empty() {
            self.notes.push(format!("Not judged: {} {which}.", count(records.len(), "input record")));
        }
    }

    /// Makes the run inconclusive if the program is still reading the records up to `ends`.
    fn doubt_lag(&mut self, ends: &[Place]) {
        if let Some((_, at)) = self.lagging(ends) {
            let unread = format!("{} unread from offset {} on", at.name(), at.offset);
            self.doubt = Some(format!("The program did not catch up in time, and left {unread}."));
        }
    }

    /// Decides whether a run without an input has shown enough to pass, with `compared` records found in the logs.
    fn weigh_frames(&mut self, compared: usize) {
        if compared == 0 && self.unfired.is_none() {
            self.doubt =
                Some("No record was judged, because the logs have none from the program. Give it an --input.".into());
        }
        if self.frames().sends.ambiguous() > 0 {
            self.doubt = Some("The program sent equal records, so a retry cannot be told from a loss. Make them distinct, or enable idempotence.".into());
        }
        self.proof = Some(format!("The requests and responses showed no violation in {}.", count(compared, "record")));
    }

    /// Decides which missing inputs count, and whether the run has shown enough to pass. `inputs` is the number that the
    /// program had when the faults stopped, and `has_finished` says that it exited by itself.
    fn weigh_evidence(&mut self, chaos: &Chaos, inputs: usize, has_finished: bool) {
        let traffic = self.frames();
        if traffic.matched == 0 {
            self.doubt = Some(self.explain_no_match(chaos));
            return self.exclude(&self.missing().collect::<Vec<_>>(), "without a matching output");
        }
        // Nothing more can arrive once the program has finished, or once its sink has been listed.
        let is_final = has_finished || chaos.check.is_some();
        let is_judged = |record: usize| (self.has_stalled && record < inputs) || (is_final && self.is_skipped(record));
        let unfinished: Vec<usize> = self.missing().filter(|record| !is_judged(*record)).collect();
        self.exclude(&unfinished, "that the program had not finished");
        // Only a program that writes its own input, and was stopped, can have some that is too recent to expect.
        let due = if has_finished { self.records.len() } else { inputs };
        let overdue = count(unfinished.iter().filter(|record| **record < due).count(), "input record");
        if unfinished.first().is_some_and(|record| *record < due) {
            self.doubt = Some(match has_finished {
                true => format!("The program exited with status 0, and left {overdue} unfinished."),
                false => format!("The program did not catch up in time, and left {overdue} unfinished."),
            });
        }
    }

    fn explain_no_match(&self, chaos: &Chaos) -> String {
        let traffic = self.frames();
        let example = self.records.first().map_or("", |record| &record.name);
        let unmatched = traffic.unmatched;
        let lacks_id = chaos.feeds() && !chaos.value.has_id();
        let hint = if lacks_id { " The --value has no {id}, {n} or {uuid}." } else { "" };
        let other_topic = traffic.topics_written.iter().find(|topic| chaos.input.as_ref() != Some(topic));
        if self.records.is_empty() {
            "No record was judged, because the program wrote no input that has a key or the header to match.".into()
        } else if self.observed.deliveries.is_empty() && traffic.first_fetched_at.is_none() {
            "No record was judged, because the program never read its input.".into()
        } else if traffic.would_match_by_value {
            format!("None of {unmatched} output records matched an input, but they contain its ID. Add --match value.")
        } else if chaos.check.is_some() {
            let lines = count(unmatched, "line");
            format!("The --check command printed {lines}, and none had the ID of an input, such as {example}.{hint}")
        } else if unmatched > 0 {
            let hint = if lacks_id { hint } else { " See --match and --value." };
            format!("None of {unmatched} outputs had the ID of an input, such as {example}.{hint}")
        } else if let Some(topic) = other_topic {
            format!("No input reached an --output topic, but the program wrote to {topic}.")
        } else {
            "No output was seen. Name the program's sink with --output or --check.".into()
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{
        pin::pin,
        task::{Context, Poll, Waker},
    };

    use bytes::Bytes;
    use lab_protocol::wire::{api::ApiKey, batch::Record, frame::RequestHead};

    use super::*;
    use crate::{
        report::Verdict,
        round::{
            call::{Call, Member, Request, Write},
            chaos::{
                Field,
                faults::Trigger,
                ids,
                tests::{fed, orders, started},
            },
        },
    };

    /// Runs `script` to its end, and calls `each_second` while it waits.
    fn complete<T>(lab: &Lab, script: impl Future<Output = T>, each_second: impl Fn(&mut State)) -> T {
        let mut script = pin!(script);
        loop {
            if let Poll::Ready(result) = script.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                return result;
            }
            let mut state = lab.state();
            state.now += 1000;
            assert!(state.now < 600_000, "the script does not end");
            each_second(&mut state);
        }
    }

    /// Ends the run, and returns its verdict and summary.
    fn verdict(lab: &Lab) -> (Verdict, String) {
        let mut state = lab.state();
        state.finish(None);
        let report = state.report.take().unwrap();
        (report.verdict, report.summary)
    }

    fn request(run: usize, api_key: ApiKey, call: Call) -> Request {
        let head = RequestHead { api_key, api_version: 0, correlation_id: 0, client_id: None };
        Request { conn: 1, run, head, frame: Bytes::new(), body: Bytes::new(), call }
    }

    fn fetch_from(state: &mut State, run: usize, offset: i64) {
        let call = Call::Fetch { positions: vec![Place::new(&orders(), offset)], is_read_committed: false };
        state.observe_request(&request(run, ApiKey::Fetch, call));
    }

    fn one_record() -> Write {
        let record = Record { offset: 0, timestamp: 0, key: None, value: Some("a".into()), headers: Vec::new() };
        Write { partition: orders(), sequence: None, records: vec![record] }
    }

    /// Judges a run with two inputs. Its `--check` prints the template `row` for each of them, `copies` times, and
    /// another sink has the inputs `elsewhere`.
    fn checked(row: &str, copies: usize, elsewhere: &[usize]) -> (Verdict, String) {
        let chaos = Chaos { check: Some("list".into()), ..fed() };
        let lab = started(&chaos, 1, 2);
        let first = lab.state().frames().first_number;
        let printed = [first, first + 1].map(|number| ids::fill(row, number, 0)).concat().repeat(copies);
        for &record in elsewhere {
            lab.state().match_sink(&Sink::Endpoint, &[record], None, None);
        }
        complete(&lab, check(&lab, "list", false), |state| state.checked = Some(Ok(printed.clone().into()))).unwrap();
        lab.state().weigh_evidence(&chaos, 2, false);
        verdict(&lab)
    }

    #[test]
    fn another_sink_does_not_hide_a_check_that_lists_nothing() {
        let (verdict, summary) = checked("", 1, &[0, 1]);
        assert!(verdict == Verdict::Inconclusive && summary.contains("printed 0 lines"), "{summary}");
    }

    #[test]
    fn a_check_may_print_an_id_anywhere_in_its_row() {
        for row in ["{id}\r\n", "\u{feff}{n}\n", " {n} | 1250\n---\n", "7,{uuid}\n", "{id}|{n}|{uuid}\n"] {
            assert_eq!(checked(row, 1, &[]), (Verdict::Passed, "Each of 2 records arrived once.".into()), "{row:?}");
            assert_eq!(checked(row, 2, &[]).0, Verdict::Failed, "{row:?}");
        }
    }

    #[test]
    fn a_list_on_one_line_does_not_hide_duplicates() {
        assert_eq!(checked("{id},", 1, &[]).0, Verdict::Passed);
        let (verdict, summary) = checked("{id},", 2, &[]);
        assert!(verdict == Verdict::Inconclusive && summary.contains("one line for each row"), "{summary}");
    }

    #[test]
    fn the_inputs_before_a_takeover_are_still_expected() {
        let lab = started(&fed(), 2, 4);
        let mut state = lab.state();
        fetch_from(&mut state, 1, 1);
        fetch_from(&mut state, 0, 3);
        state.exclude_before_start();
        assert_eq!(state.missing().collect::<Vec<_>>(), [1, 2, 3]);
    }

    #[test]
    fn no_fault_is_spent_on_an_output_that_has_already_arrived() {
        let lab = started(&Chaos { outputs: vec![orders().0], ..fed() }, 1, 1);
        let mut state = lab.state();
        let mut write = one_record();
        write.records[0].key = Some(ids::id(1).into());
        let call = Call::Produce { acks: -1, transactional_id: None, writes: vec![write] };
        let produce = request(0, ApiKey::Produce, call);
        assert!(Trigger::Output.selects(&state, &produce, &[orders().0]));
        state.match_sink(&Sink::Topic(orders().0), &[0], None, None);
        assert!(!Trigger::Output.selects(&state, &produce, &[orders().0]));
    }

    /// Judges a run without an input that sent one record, and whose log has ended up with or without it.
    fn produced(acks: i16, is_stored: bool) -> Verdict {
        let chaos = Chaos::default();
        let lab = started(&chaos, 1, 0);
        let mut state = lab.state();
        let write = one_record();
        let call = Call::Produce { acks, transactional_id: None, writes: vec![write.clone()] };
        state.traffic().sends.see(&request(0, ApiKey::Produce, call), 0, 0);
        state.traffic().acknowledge(&write, if acks == 0 { -1 } else { 0 }, None, 0);
        // An acknowledged offset below the log's end that has no record was deleted.
        state.logs.entry(orders()).or_default().end = 1;
        if is_stored {
            state.traffic().store(&orders(), &write.records);
        }
        let compared = state.judge_traffic(&chaos);
        state.weigh_frames(compared);
        drop(state);
        verdict(&lab).0
    }

    #[test]
    fn only_a_record_that_was_found_in_a_log_is_evidence() {
        for acks in [-1, 0] {
            assert_eq!(produced(acks, true), Verdict::Passed, "acks={acks}");
            assert_eq!(produced(acks, false), Verdict::Inconclusive, "acks={acks}");
        }
    }

    #[test]
    fn one_stored_copy_does_not_settle_every_equal_record() {
        // Each character is a send of the same record, which is stored (+) or not (-).
        for (acks, sends, is_idempotent, expected) in [
            (-1, "+++", false, Verdict::Passed),
            (-1, "--+", false, Verdict::Passed),
            (-1, "+-+", true, Verdict::Passed),
            (-1, "+-+", false, Verdict::Inconclusive),
            (-1, "++-", false, Verdict::Failed),
            (0, "+-+", false, Verdict::Failed),
        ] {
            let chaos = Chaos::default();
            let lab = started(&chaos, 1, 0);
            let mut state = lab.state();
            let mut offset = 0;
            for outcome in sends.chars() {
                let mut write = Write { sequence: is_idempotent.then_some((7, 0, offset as i32)), ..one_record() };
                let call = Call::Produce { acks, transactional_id: None, writes: vec![write.clone()] };
                state.traffic().sends.see(&request(0, ApiKey::Produce, call), 0, 0);
                if outcome == '+' {
                    write.records[0].offset = offset;
                    state.traffic().acknowledge(&write, if acks == 0 { -1 } else { offset }, None, 0);
                    state.traffic().store(&orders(), &write.records);
                    offset += 1;
                }
            }

            state.judge_sends(0, &[]);
            state.weigh_frames(1);
            drop(state);
            assert_eq!(verdict(&lab).0, expected, "acks={acks}: {sends}");
        }
    }

    #[test]
    fn a_consumer_that_keeps_fetching_but_stays_behind_does_not_pass() {
        for (position, expected) in [(1, Verdict::Passed), (0, Verdict::Inconclusive)] {
            let chaos = Chaos::default();
            let lab = started(&chaos, 1, 0);
            let mut state = lab.state();
            let member =
                Member { group: "g".into(), id: "m".into(), instance_id: None, is_classic: true, max_poll_ms: 0 };
            state.programs.runs[0].members.push(member);
            state.programs.runs[0].partitions.insert("m".into(), vec![orders()]);
            state.traffic().store(&orders(), &one_record().records);
            fetch_from(&mut state, 0, position);
            drop(state);
            complete(&lab, catch_up(&lab, &chaos, 0, 0), |state| state.traffic().fetched_at = state.now);
            let (verdict, summary) = verdict(&lab);
            assert_eq!(verdict, expected, "{summary}");
            assert_eq!(summary.contains("left orders-0 unread from offset 0 on"), position == 0, "{summary}");
        }
    }

    #[test]
    fn a_late_observed_input_is_excused_only_if_the_lab_stopped_the_program() {
        for (has_finished, expected) in [(false, Verdict::Passed), (true, Verdict::Inconclusive)] {
            let chaos = Chaos { observes: true, outputs: vec!["out".into()], ..fed() };
            let lab = started(&chaos, 1, 2);
            lab.state().match_sink(&chaos.sinks()[0], &[0], None, None);
            lab.state().weigh_evidence(&chaos, 1, has_finished);
            let (verdict, summary) = verdict(&lab);
            assert_eq!(verdict, expected, "{summary}");
        }
    }

    #[test]
    fn a_template_without_an_id_is_named_when_nothing_matches() {
        for (value, is_named) in [("{ID}", true), ("{uuid}", false)] {
            let chaos = Chaos { value: Field { template: value.into(), serializer: None }, ..fed() };
            let lab = started(&chaos, 1, 1);
            let mut state = lab.state();
            state.traffic().fetch(&orders(), 0..1, 0);
            state.match_sink(&Sink::Endpoint, &[], None, None);
            assert_eq!(state.explain_no_match(&chaos).contains("The --value has no {id}"), is_named, "{value}");
        }
    }
}

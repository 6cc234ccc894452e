//! The end of a `chaos` run: the program catches up and is stopped, and a pass must then rest on evidence.

use super::{Chaos, FEED_INTERVAL_MS};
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
        check(lab, command).await?;
    }

    let mut state = lab.state();
    state.judge_sends(sent_by, &interrupted);
    if chaos.input.is_some() {
        state.weigh_evidence(chaos, inputs, has_finished);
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
async fn check(lab: &Lab, command: &str) -> Result<(), String> {
    lab.state().outputs.push(Output::Check { command: command.into() });
    let printed = lab.wait(|state| state.checked.take()).await.map_err(|why| format!("the --check command {why}"))?;
    let mut state = lab.state();
    let matched_before = state.frames().matched;
    for line in lines(&printed) {
        let records = state.frames().inputs_in_line(line);
        state.match_sink(&records, None, None);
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
        self.proof = Some(format!("The frames showed no violation in {}.", count(compared, "record")));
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
        let other_topic = traffic.topics_written.iter().find(|topic| chaos.input.as_ref() != Some(topic));
        if self.records.is_empty() {
            "No record was judged, because the program wrote no input that has a key or the header to match.".into()
        } else if self.observed.deliveries.is_empty() && traffic.first_fetched_at.is_none() {
            "No record was judged, because the program never read its input.".into()
        } else if traffic.would_match_by_value {
            format!("None of {unmatched} output records matched an input, but they contain its ID. Add --match value.")
        } else if chaos.check.is_some() {
            let lines = count(unmatched, "line");
            format!("The --check command printed {lines}, and none had the ID of an input, such as {example}.")
        } else if unmatched > 0 {
            format!("None of {unmatched} outputs had the ID of an input, such as {example}. See --match and --value.")
        } else if let Some(topic) = other_topic {
            format!("No input reached an --output topic, but the program wrote to {topic}.")
        } else {
            "No output was seen. Name the program's sink with --output or --check.".into()
        }
    }
}

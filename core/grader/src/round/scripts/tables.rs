//! Rounds in which the program rebuilds a table from a compacted topic, and posts it.

use bytes::Bytes;
use lab_common::text::tenths;
use lab_protocol::wire::{fetch::FetchRequest, frame::decode_body};

use super::STALL_MS;
use crate::{
    challenge::Fault,
    fault::reject,
    report::Lane,
    round::{
        call::Call,
        input::Writing,
        programs::Run,
        state::{Role, State},
        tasks::Lab,
        violation::ViolationKind,
    },
};

/// The number of batches in each partition.
const WAVES: usize = 4;
/// The number of records that compaction removes.
const REPLACED: usize = 6;
const UPDATE_MS: u64 = 400;

pub(super) async fn run(lab: &Lab, number: usize) -> Result<(), String> {
    let (fault, hold_ms) = lab.get(|it| (it.round.fault, it.round.hold_ms));
    if fault == Some(Fault::Compacted) {
        write_compacted(lab).await?;
    }
    for _ in 0..WAVES {
        lab.feed(number / WAVES).await?;
    }
    if fault == Some(Fault::Tombstones) {
        delete_keys(lab).await?;
    }
    if fault == Some(Fault::Compacted) {
        end_with_markers(lab).await?;
    }
    if fault == Some(Fault::TwoInstances) {
        two_instances(lab, hold_ms).await;
        return Ok(());
    }
    let run = lab.start(1, Bytes::new());
    if fault == Some(Fault::LiveUpdates) {
        lab.spawn(keep_updating(lab.clone()));
    }
    if fault == Some(Fault::SlowFetch) {
        slow_fetch(lab, hold_ms).await;
    }
    if let Some(run) = judge_table(lab, run).await.filter(|_| fault == Some(Fault::RebuildAgain)) {
        // An automatic offset commit has time to happen.
        lab.until(hold_ms, |state| state.has_exited(run)).await;
        lab.kill(run, None).await;
        lab.feed(3).await?;
        judge_table(lab, lab.start(1, Bytes::new())).await;
    }
    Ok(())
}

/// Writes old records, of which the log cleaner removes some as soon as newer records have rolled the segment.
async fn write_compacted(lab: &Lab) -> Result<(), String> {
    for number in [12, REPLACED] {
        let records = lab.state().generate(number, Role::Valid);
        lab.write_as(&records, Writing::Old).await?;
    }
    Ok(())
}

/// Waits for the log cleaner, and makes a transaction marker the last entry of each partition.
async fn end_with_markers(lab: &Lab) -> Result<(), String> {
    let topic = lab.state().challenge.input.topic.clone();
    let remaining = lab.state().records.len() - REPLACED;
    let is_compacted = async || {
        lab.state().logs.clear();
        let found = lab.read(std::slice::from_ref(&topic)).await?.len();
        if found <= remaining { Ok(()) } else { Err("the log cleaner has not run".into()) }
    };
    lab.retry("compact the topic", is_compacted).await?;
    let records = lab.state().generate(6, Role::Valid);
    lab.write_as(&records, Writing::Committed).await?;
    let text = format!("The log cleaner removed {REPLACED} old records, and each partition ends with a marker.");
    let fault = lab.state().fault(Lane::Kafka, "Gaps and markers", text, Vec::new());
    lab.state().note(fault, "Removed records and transaction markers have offsets, but a consumer never returns them.");
    Ok(())
}

/// Keeps changing prices, so that the topic is never quiet.
async fn keep_updating(lab: Lab) {
    let text = format!("New prices kept arriving every {UPDATE_MS} ms.");
    let fault = lab.state().fault(Lane::Kafka, "Live updates", text, Vec::new());
    lab.state().note(fault, "A busy topic has no pause that would show that a consumer has caught up.");
    let partitions = lab.state().challenge.input.partitions as usize;
    loop {
        // The partitions take turns, because librdkafka reports a partition's end only after a fetch that finds it empty.
        let records = lab.state().generate(partitions, Role::Unjudged);
        for record in records {
            if let Err(why) = lab.write(&[record]).await {
                lab.state().doubt = Some(format!("The round could not be completed: {why}."));
                return;
            }
            lab.sleep(UPDATE_MS).await;
        }
    }
}

async fn delete_keys(lab: &Lab) -> Result<(), String> {
    let tombstones: Vec<usize> = {
        let mut state = lab.state();
        let keys: Vec<Bytes> = state.records.iter().rev().take(4).map(|record| record.key.clone()).collect();
        let name = |key: &[u8]| format!("the tombstone of {}", String::from_utf8_lossy(key));
        let mut tombstones = Vec::new();
        for key in keys {
            let record = state.add_record(name(&key), key, None, Role::Valid);
            tombstones.push(record);
        }
        tombstones
    };
    lab.write(&tombstones).await?;
    let text = format!("{} keys were deleted with tombstones, which are records without a value.", tombstones.len());
    let key = lab.state().records[tombstones[0]].key.clone();
    lab.state().fault(Lane::Kafka, "Tombstones", text, tombstones);
    // A deleted key can come back.
    let revived = lab.state().generate(1, Role::Valid);
    lab.state().records[revived[0]].key = key;
    lab.write(&revived).await
}

/// Lets the program fetch one batch, and holds its next fetches.
async fn slow_fetch(lab: &Lab, hold_ms: u64) {
    lab.state().hold(|_, request| matches!(request.call, Call::Fetch { .. }));
    while lab.state().observed.deliveries.is_empty() {
        let find = |state: &mut State| state.held().map(Some).or((!state.endpoint.tables.is_empty()).then_some(None));
        let Some(request) = lab.trigger("the program never fetched", find).await.flatten() else { return };
        // A broker returns the first batch even if it is larger than the limit (KIP-74).
        let small = decode_body(request.head.api_version, &request.body).map(|it| FetchRequest { max_bytes: 1, ..it });
        let frame = small.ok().and_then(|small| reject::request(&request.head, &small));
        lab.state().rewrite(request.conn, frame.unwrap_or(request.frame));
        lab.state().forward(request.conn, true);
        lab.wait_for(10_000, |state| state.kept(request.conn)).await;
        lab.state().deliver(request.conn);
    }
    let text = format!("After the first batch, the broker did not respond to fetches for {}.", tenths(hold_ms));
    let fault = lab.state().fault(Lane::Kafka, "Slow fetches", text, Vec::new());
    lab.state().note(fault, "An empty poll does not mean that a consumer has reached the end offsets.");
    lab.until(hold_ms, |state| !state.endpoint.tables.is_empty()).await;
    let mut state = lab.state();
    state.release();
    state.progress_at = state.now;
}

/// Starts two instances, and judges the table of each. The fetches of a group member are held until both instances have
/// partitions, because the first could otherwise read the whole topic before the second joins.
async fn two_instances(lab: &Lab, hold_ms: u64) {
    lab.state().hold(|state, request| {
        matches!(request.call, Call::Fetch { .. }) && !state.programs.runs[request.run].members.is_empty()
    });
    let runs = [1, 2].map(|instance| lab.start(instance, Bytes::new()));
    let text = "Two instances ran at the same time.".into();
    let fault = lab.state().fault(Lane::Kafka, "Two instances", text, Vec::new());
    lab.state().note(fault, "Each has a table of its own, so each has to read every partition.");
    lab.expect(|state| runs.iter().all(|run| state.programs.runs[*run].has_connected).then_some(())).await;
    let has_partitions = |run: &Run| !run.positions.is_empty() || run.partitions.values().any(|it| !it.is_empty());
    lab.until(hold_ms, |state| {
        state.programs.is_broken
            || state.programs.current().iter().all(|run| has_partitions(&state.programs.runs[*run]))
    })
    .await;
    lab.state().note_shared_group();
    lab.state().release();
    lab.state().progress_at = lab.now();
    for run in runs {
        if judge_table(lab, run).await.is_none() || !lab.state().violations.is_empty() {
            break;
        }
    }
}

impl State {
    /// Explains the assignments of instances 1 and 2, if they are members of the same group.
    fn note_shared_group(&mut self) {
        let [first, second] = [1, 2].map(|instance| &self.programs.runs[self.programs.run_of(instance)]);
        if first.members.iter().any(|member| second.members.iter().any(|other| other.group == member.group)) {
            for event in [first.assigned, second.assigned] {
                self.note(event, "Both instances were in this group, which gives each partition to only one member.");
            }
        }
    }
}

/// Waits for the table of `first` or of a later run of its instance, and judges it. Returns the run that posted it.
async fn judge_table(lab: &Lab, first: usize) -> Option<usize> {
    let instance = lab.state().programs.runs[first].instance;
    let table = lab.wait(|state| {
        let is_own = |run: usize| run >= first && state.programs.runs[run].instance == instance;
        let table = state.endpoint.tables.iter().find(|(post, _)| is_own(post.run)).cloned();
        let is_starting = !state.programs.runs[state.programs.run_of(instance)].has_connected;
        let is_over = state.programs.is_broken || (!is_starting && state.is_past(state.progress_at + STALL_MS));
        (table.is_some() || is_over).then_some(table)
    });
    let table = table.await;
    let mut state = lab.state();
    let Some((post, event)) = table else {
        if !state.programs.is_broken {
            let summary = format!("The program posted no table within {}.", tenths(STALL_MS));
            let violation = state.about_run(ViolationKind::Stalled, summary, state.programs.run_of(instance));
            state.violations.push(violation);
        }
        return None;
    };
    state.judge_table(&post, event);
    Some(post.run)
}

//! Rounds in which the program rebuilds a table from a compacted topic, and posts it.

use bytes::Bytes;
use lab_protocol::wire::{fetch::FetchRequest, frame::decode_body};

use super::STALL_MS;
use crate::{
    challenge::Fault,
    fault::reject,
    report::Lane,
    round::{
        call::Call,
        state::{Role, seconds},
        tasks::Lab,
        violation::ViolationKind,
    },
};

/// The number of batches in each partition.
const WAVES: usize = 4;

pub(super) async fn run(lab: &Lab, number: usize) -> Result<(), String> {
    let (fault, hold_ms) = lab.get(|it| (it.round.fault, it.round.hold_ms));
    for _ in 0..WAVES {
        lab.feed(number / WAVES).await?;
    }
    if fault == Some(Fault::Tombstones) {
        delete_keys(lab).await?;
    }
    let run = lab.start(1, Bytes::new());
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
        let find = |state: &mut crate::round::State| {
            state.held().map(Some).or((!state.endpoint.tables.is_empty()).then_some(None))
        };
        let Some(request) = lab.trigger("the program never fetched", find).await.flatten() else { return };
        // A broker returns the first batch even if it is larger than the limit (KIP-74).
        let small = decode_body(request.head.api_version, &request.body).map(|it| FetchRequest { max_bytes: 1, ..it });
        let frame = small.ok().and_then(|small| reject::request(&request.head, &small));
        lab.state().rewrite(request.conn, frame.unwrap_or(request.frame));
        lab.state().forward(request.conn, true);
        lab.wait_for(10_000, |state| state.kept(request.conn)).await;
        lab.state().deliver(request.conn);
    }
    let text = format!("After the first batch, the broker did not respond to fetches for {}.", seconds(hold_ms));
    let fault = lab.state().fault(Lane::Kafka, "Slow fetches", text, Vec::new());
    lab.state().note(fault, "An empty poll does not mean that a consumer has reached the end offsets.");
    lab.until(hold_ms, |state| !state.endpoint.tables.is_empty()).await;
    let mut state = lab.state();
    state.release();
    state.progress_at = state.now;
}

/// Waits for the table of `first` or of a later run, and judges it. Returns the run that posted it.
async fn judge_table(lab: &Lab, first: usize) -> Option<usize> {
    let table = lab.wait(|state| {
        let table = state.endpoint.tables.iter().find(|(post, _)| post.run >= first).cloned();
        let is_starting = state.programs.runs.last().is_some_and(|run| !run.has_connected);
        let is_over = state.programs.is_broken || (!is_starting && state.is_past(state.progress_at + STALL_MS));
        (table.is_some() || is_over).then_some(table)
    });
    let table = table.await;
    let mut state = lab.state();
    let Some((post, event)) = table else {
        if !state.programs.is_broken {
            let summary = format!("The program posted no table within {}.", seconds(STALL_MS));
            let violation = state.about_run(ViolationKind::Stalled, summary, state.programs.runs.len() - 1);
            state.violations.push(violation);
        }
        return None;
    };
    state.judge_table(&post, event);
    Some(post.run)
}

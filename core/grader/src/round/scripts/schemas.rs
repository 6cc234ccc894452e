//! Rounds in which the schema of the input evolves while the program reads it.

use bytes::Bytes;
use lab_common::random;

use super::failures::MAX_ATTEMPTS;
use crate::{
    Output,
    challenge::Fault,
    report::Lane,
    round::{avro::Change, state::State, tasks::Lab},
};

/// The number of orders that each partition gets in a new version.
const ORDERS: usize = 2;

pub(super) async fn run(lab: &Lab, number: usize) -> Result<(), String> {
    let (fault, partitions) = lab.get(|it| (it.round.fault, it.challenge.input.partitions as usize));
    let first = lab.register(None).await?;
    lab.feed_orders(&vec![first; number / partitions]).await?;
    lab.start(1, Bytes::new());
    let Some(fault) = fault else { return Ok(()) };
    let changes = Change::all(&mut lab.state().rng);
    if fault == Fault::RegistryFails {
        return outage(lab, changes[0].clone()).await;
    }
    for (count, change) in (1..).zip(changes.clone()) {
        // A version appears only after the program has used the previous one, and has had the chance to cache it.
        if !lab.drain().await || lab.state().arrivals.iter().any(|it| it.wrong_value.is_some()) {
            break;
        }
        let run = lab.state().programs.run_of(1);
        let restarts = fault == Fault::SchemaBacklog && count == changes.len();
        if restarts {
            lab.kill(run, None).await;
        }
        let latest = lab.register(Some(change)).await?;
        let mut versions = vec![latest; ORDERS];
        if restarts {
            versions.splice(0..0, shuffled(lab, latest));
        } else if fault == Fault::MixedSchemas {
            versions.extend(shuffled(lab, latest));
            versions.push(latest);
        }
        lab.feed_orders(&versions).await?;
        if restarts {
            lab.restart(run);
        }
    }
    Ok(())
}

/// Writes orders in a new version while the registry is unavailable. A restart ends the outage, so that a program which
/// exits at an error does not count as a crash loop.
async fn outage(lab: &Lab, change: Change) -> Result<(), String> {
    if !lab.drain().await {
        return Ok(());
    }
    lab.state().outputs.push(Output::RegistryOutage(true));
    let latest = lab.register(Some(change)).await?;
    lab.feed_orders(&[latest; ORDERS]).await?;
    let records: Vec<usize> = lab.state().missing().collect();
    let text = "The registry was unavailable for a while, and responded with status 503.".into();
    lab.state().fault(Lane::Registry, "Registry unavailable", text, records);
    let find = |state: &mut State| {
        let failed = state.failed_lookups().next();
        (failed.is_some() || state.missing().next().is_none()).then_some(failed)
    };
    if let Some(run) = lab.expect(find).await.flatten() {
        let hold_ms = lab.state().round.hold_ms;
        let is_over = |state: &mut State| {
            state.has_exited(run)
                || state.failed_lookups().count() >= MAX_ATTEMPTS
                || state.missing().any(|record| state.is_committed(record))
        };
        lab.until(hold_ms, is_over).await;
        // A program that tries again has not stalled.
        lab.state().progress_at = lab.now();
    }
    lab.state().outputs.push(Output::RegistryOutage(false));
    // A program that commits only after a success passes the skipped records when it has later ones.
    lab.feed_orders(&[latest]).await
}

/// Returns the versions before `latest` in a random order.
fn shuffled(lab: &Lab, latest: usize) -> Vec<usize> {
    let mut versions: Vec<usize> = (0..latest).collect();
    random::shuffle(&mut lab.state().rng, &mut versions);
    versions
}

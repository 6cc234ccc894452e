//! Rounds in which the schema of the input evolves while the program reads it.

use bytes::Bytes;
use lab_common::random;

use crate::{
    challenge::Fault,
    round::{avro::Change, tasks::Lab},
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

/// Returns the versions before `latest` in a random order.
fn shuffled(lab: &Lab, latest: usize) -> Vec<usize> {
    let mut versions: Vec<usize> = (0..latest).collect();
    random::shuffle(&mut lab.state().rng, &mut versions);
    versions
}

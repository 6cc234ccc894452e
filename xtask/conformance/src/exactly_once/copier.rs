//! Runs Kafka's `TransactionalMessageCopier` as its system tests do (`transactions_test.py`). It copies the records
//! that a topic contains at startup, ten per transaction. When a killed copier restarts, its previous producer is
//! fenced.

use std::time::Duration;

use anyhow::Result;
use xtask::interrupt;

use super::{Outcome, Stage, instance::Instance, records};

const CLASS: &str = "org.apache.kafka.tools.TransactionalMessageCopier";
const PARTITIONS: usize = 2;
/// The number of input records that the exactly-once copier test copies. The copier puts ten in each transaction.
const RECORDS: usize = 8_000;

/// Tests exactly-once copying with one `TransactionalMessageCopier` per input partition, using manual partition
/// assignment.
pub(super) fn by_partition(stage: &mut Stage) -> Result<Outcome> {
    copy(stage, &[])
}

/// Tests exactly-once copying with `TransactionalMessageCopier` instances in a consumer group, which abort some
/// transactions on purpose.
pub(super) fn in_a_group(stage: &mut Stage) -> Result<Outcome> {
    copy(stage, &["--group-mode", "--use-group-metadata", "--enable-random-aborts"])
}

fn copy(stage: &mut Stage, more: &[&str]) -> Result<Outcome> {
    for topic in ["input", "output"] {
        stage.cluster.create_topic(stage.binary, topic, PARTITIONS)?;
    }
    stage.cluster.produce(stage.binary, "input", RECORDS)?;
    let start = |number: usize| {
        let (partition, id) = (number.to_string(), format!("copier-{number}"));
        let mut args =
            vec!["--broker-list", stage.cluster.bootstrap(), "--input-topic", "input", "--output-topic", "output"];
        args.extend(["--input-partition", &partition, "--transactional-id", &id, "--consumer-group", "copiers"]);
        args.extend(["--transaction-size", "10", "--transaction-timeout", "10000"]);
        args.extend(more);
        stage.java.start(&id, CLASS, &args)
    };
    let mut copiers: Vec<Instance> = (0..PARTITIONS).map(start).collect::<Result<_>>()?;
    let mut done = false;
    while !done || !stage.faults.is_finished() {
        stage.faults.step(&mut stage.cluster, &mut copiers)?;
        // Check every copier without short-circuiting, because the check also restarts a failed one.
        done = copiers.iter_mut().map(Instance::is_done).collect::<Result<Vec<_>>>()?.into_iter().all(|done| done);
        interrupt::check()?;
        std::thread::sleep(Duration::from_millis(100));
    }
    let given_up = copiers.iter().map(|copier| copier.given_up).sum();
    let (expected, found) = (stage.read("input")?, stage.read("output")?);
    Ok(Outcome { expected: expected.len(), given_up, wrong: records::compare(&expected, &found) })
}

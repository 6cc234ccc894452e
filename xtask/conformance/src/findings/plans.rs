//! The findings, and the faults that show them. Each has the name of the simulator's plan.

use std::{thread::sleep, time::Duration};

use anyhow::Result;
use lab_history::Sink;
use xtask::peer::Peer;

use super::run::{GROUP, Harm, Run};

/// The indexes of the nodes. The clients create each topic with this leader.
pub(super) const LEADER: usize = 0;
pub(super) const FOLLOWERS: [usize; 2] = [1, 2];

pub(super) struct Finding {
    pub name: &'static str,
    pub weak: &'static str,
    pub repair: &'static str,
    /// The settings of both runs that differ from the recommended ones.
    pub shared: &'static [&'static str],
    pub harm: Harm,
    /// Where the records are counted.
    pub sink: Sink,
    pub plan: fn(&mut Stage) -> Result<()>,
    pub fault: &'static str,
    /// How the fault differs from the simulator's.
    pub difference: &'static str,
}

pub(super) const FINDINGS: [Finding; 7] = [
    Finding {
        name: "broker-restart",
        weak: "min.insync.replicas=3",
        repair: "min.insync.replicas=2",
        shared: &["delivery.timeout.ms=30000"],
        harm: Harm::Blocked,
        sink: Sink::Log,
        plan: broker_restart,
        fault: "The leader is stopped with SIGTERM, and restarted.",
        difference: "A send fails after 30 s, and the broker stays down until then.",
    },
    Finding {
        name: "broker-crash",
        weak: "acks=1",
        repair: "acks=all",
        shared: &["enable.idempotence=false"],
        harm: Harm::Lost,
        sink: Sink::Log,
        plan: broker_crash,
        fault: "The leader is killed with SIGKILL before its followers fetch the latest records.",
        difference: "SIGSTOP holds the followers for 3 s. The simulator aims the crash between two fetches.",
    },
    Finding {
        name: "disk-loss",
        weak: "replication.factor=1",
        repair: "replication.factor=3",
        shared: &[],
        harm: Harm::Lost,
        sink: Sink::Log,
        plan: disk_loss,
        fault: "The leader is killed with SIGKILL, and restarts with an emptied log directory.",
        difference: "The node keeps `meta.properties` and its metadata log, because it is also a controller.",
    },
    Finding {
        name: "lost-response",
        weak: "enable.idempotence=false",
        repair: "enable.idempotence=true",
        shared: &["request.timeout.ms=1000"],
        harm: Harm::Duplicated,
        sink: Sink::Log,
        plan: lost_response,
        fault: "The producer retries a batch that the leader has appended.",
        difference: "No link is cut. SIGSTOP holds a follower for 3 s, so the leader responds with `REQUEST_TIMED_OUT`.",
    },
    Finding {
        name: "new-group",
        weak: "auto.offset.reset=latest",
        repair: "auto.offset.reset=earliest",
        shared: &[],
        harm: Harm::Lost,
        sink: Sink::Processed(GROUP),
        plan: new_group,
        fault: "A new consumer group starts after the first records were written.",
        difference: "None",
    },
    Finding {
        name: "crash-after-commit",
        weak: "enable.auto.commit=true",
        repair: "enable.auto.commit=false",
        shared: &[],
        harm: Harm::Lost,
        sink: Sink::Processed(GROUP),
        plan: crash_after_commit,
        fault: "The consumer is killed with SIGKILL just after an offset commit, with a record in progress. By default, \
                librdkafka commits in the background. The repair commits after processing.",
        difference: "One record stays in progress until the offset commit, instead of each taking 900 ms. \
                     `session.timeout.ms` is 6 s.",
    },
    Finding {
        name: "aborted-transaction",
        weak: "isolation.level=read_uncommitted",
        repair: "isolation.level=read_committed",
        shared: &[],
        harm: Harm::AbortedRead,
        sink: Sink::Processed(GROUP),
        plan: aborted_transaction,
        fault: "The producer aborts the second of three transactions.",
        difference: "The consumer starts after the transactions have ended.",
    },
];

/// The cluster, and the two runs that a fault strikes.
pub(super) struct Stage<'a> {
    pub kafka: &'a mut Peer,
    pub runs: [Run; 2],
}

impl Stage<'_> {
    pub(super) fn command(&mut self, command: &str) -> Result<()> {
        self.runs.iter_mut().try_for_each(|run| run.command(command))
    }

    /// Sends ten records in each run, and waits until each is acknowledged or has failed.
    pub(super) fn write(&mut self) -> Result<()> {
        self.command("send 10")?;
        self.command("flush")
    }
}

fn broker_restart(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    stage.kafka.stop(LEADER)?;
    stage.write()?;

    stage.kafka.start(LEADER)?;
    stage.command("await_replicas")?;
    stage.write()
}

fn broker_crash(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    FOLLOWERS.iter().try_for_each(|follower| stage.kafka.pause(*follower))?;
    // A fetch that still waits at the leader (`replica.fetch.wait.max.ms`) would replicate the next records.
    sleep(Duration::from_secs(1));
    stage.command("send 10")?;
    sleep(Duration::from_secs(2));
    stage.kafka.kill(LEADER)?;
    FOLLOWERS.iter().try_for_each(|follower| stage.kafka.resume(*follower))?;

    stage.command("await_fencing")?;
    stage.write()?;
    stage.kafka.start(LEADER)
}

fn disk_loss(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    stage.kafka.kill(LEADER)?;
    stage.kafka.empty_log_directory(LEADER)?;
    stage.command("await_fencing")?;
    stage.kafka.start(LEADER)
}

fn lost_response(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    // The pause is shorter than a broker session, so the follower stays in the ISR, and `acks=all` waits for it.
    stage.kafka.pause(FOLLOWERS[0])?;
    stage.command("send 10")?;
    sleep(Duration::from_secs(3));
    stage.kafka.resume(FOLLOWERS[0])?;
    stage.command("flush")
}

fn new_group(stage: &mut Stage) -> Result<()> {
    stage.write()?;
    stage.command("consume")?;

    stage.write()?;
    stage.command("consume")
}

fn crash_after_commit(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    for run in &mut stage.runs {
        run.command("consume 5")?;
        run.kill_and_start()?;
    }
    stage.command("consume")
}

fn aborted_transaction(stage: &mut Stage) -> Result<()> {
    for outcome in ["commit", "abort", "commit"] {
        stage.command(&format!("transact 10 {outcome}"))?;
    }
    stage.command("consume")
}

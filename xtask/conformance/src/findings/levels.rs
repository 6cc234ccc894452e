//! Levels 3, 4 and 5 of "Lose a record": the winning moves, with the level's settings and with its defence.

use std::{thread::sleep, time::Duration};

use anyhow::Result;
use lab_history::Sink;

use super::{
    plans::{FOLLOWERS, Finding, LEADER, Stage},
    run::Harm,
};

/// Longer than a broker session, after which the controller removes a silent broker from the ISR.
const FENCING: Duration = Duration::from_secs(15);

pub(super) const LEVELS: [Finding; 3] = [
    Finding {
        name: "early-ok",
        weak: "acks=1",
        repair: "acks=all",
        shared: &["enable.idempotence=false", "min.insync.replicas=1"],
        harm: Harm::Lost,
        sink: Sink::Log,
        plan: early_ok,
        fault: "Broker 2 misses the records, which broker 3 copies. The leader is killed, and broker 2 is next in line.",
        difference: "SIGSTOP holds broker 2 for 3 s, instead of a reset of its connection.",
    },
    Finding {
        name: "all-means-one",
        weak: "min.insync.replicas=1",
        repair: "min.insync.replicas=2",
        shared: &["enable.idempotence=false"],
        harm: Harm::Lost,
        sink: Sink::Log,
        plan: all_means_one,
        fault: "Both followers leave the ISR, and the leader loses its disk. A follower is elected by hand if none is eligible.",
        difference: "SIGSTOP holds the followers, instead of cut links. The records are sent after they have left the ISR.",
    },
    Finding {
        name: "wrong-leader",
        weak: "unclean.leader.election.enable=true",
        repair: "unclean.leader.election.enable=false",
        shared: &["enable.idempotence=false"],
        harm: Harm::Lost,
        sink: Sink::Log,
        plan: wrong_leader,
        fault: "Broker 2 leaves the ISR. The other two acknowledge the records, are killed, and restart later.",
        difference: "SIGSTOP holds broker 2, instead of a cut link. The records are sent after it has left the ISR.",
    },
];

fn early_ok(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    stage.kafka.pause(FOLLOWERS[0])?;
    // A fetch that still waits at the leader (`replica.fetch.wait.max.ms`) would replicate the next records.
    sleep(Duration::from_secs(1));
    stage.command("send 10")?;
    sleep(Duration::from_secs(2));
    stage.kafka.kill(LEADER)?;
    stage.kafka.resume(FOLLOWERS[0])?;

    stage.command("await_fencing")?;
    stage.command("flush")?;
    stage.kafka.start(LEADER)
}

fn all_means_one(stage: &mut Stage) -> Result<()> {
    stage.write()?;

    FOLLOWERS.iter().try_for_each(|follower| stage.kafka.pause(*follower))?;
    sleep(FENCING);
    // With the defence, these sends stay pending until the followers are back.
    stage.command("send 10")?;
    sleep(Duration::from_secs(5));
    stage.kafka.kill(LEADER)?;
    stage.kafka.empty_log_directory(LEADER)?;
    FOLLOWERS.iter().try_for_each(|follower| stage.kafka.resume(*follower))?;

    stage.command("await_fencing")?;
    stage.command("elect")?;
    stage.command("flush")?;
    stage.kafka.start(LEADER)
}

fn wrong_leader(stage: &mut Stage) -> Result<()> {
    let [stale, fresh] = FOLLOWERS;
    stage.write()?;

    stage.kafka.pause(stale)?;
    sleep(FENCING);
    stage.write()?;
    stage.kafka.kill(LEADER)?;
    stage.kafka.kill(fresh)?;
    stage.kafka.resume(stale)?;

    sleep(FENCING);
    stage.kafka.start(LEADER)?;
    stage.kafka.start(fresh)
}

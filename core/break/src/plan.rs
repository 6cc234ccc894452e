//! The sequences of faults that the search tries. A fault is one event, together with its recovery.

use lab_settings::{Key, Origin, Settings, Value, Word};

use crate::{
    Place,
    scenario::{OUTAGE_DAYS, number},
};

/// The faults of the longest plan.
pub const MAX_FAULTS: u32 = 3;
const DAY_MS: i64 = 86_400_000;
/// A `linger.ms` with which two batches reach the leader within one round trip of its followers.
pub(crate) const CRASH_LINGER_MS: i64 = 5;

pub struct Plan {
    pub name: &'static str,
    /// What happens, as it follows "1 fault: ".
    pub summary: &'static str,
    /// The same as the subject of a sentence, such as "One broker crash".
    pub subject: &'static str,
    pub faults: u32,
    /// The fault of `kafka-lab chaos` that does the same to a real program.
    pub(crate) chaos: Option<&'static str>,
    /// Whether that fault is another one, which only tests the same weakness.
    pub(crate) is_chaos_different: bool,
    /// Whether a team sees this only now and then, unlike a restart or a crash.
    pub(crate) is_rare: bool,
    /// Where the plan looks for harm.
    pub(crate) place: Place,
    pub(crate) needs: Need,
    /// The statements that it adds to the scenario.
    pub(crate) setup: &'static str,
    pub(crate) shape: Shape,
    pub(crate) steps: &'static [Step],
    /// The time by which everything has recovered, before the plan is stretched.
    pub(crate) ends_ms: u64,
}

/// A time, its console actions, and the sentence that tells them. A word in capitals is a role, which `run.rs` resolves.
pub(crate) type Step = (When, &'static str, &'static str);

#[derive(Clone, Copy)]
pub(crate) enum When {
    At(u64),
    /// Just after the leader has appended this many batches since the previous step.
    AfterAppends(usize),
    /// Just after the group's next offset commit.
    AfterCommit,
    /// This many milliseconds after the previous step.
    Later(u64),
    /// At this time, plus the wait that the plan's [`Shape`] takes from the settings.
    Stretched(u64),
}

/// How a plan's run depends on the settings beyond their values. `scenario.rs` has the rules.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shape {
    Plain,
    /// Its group has no committed offsets.
    NewGroup,
    /// It needs batches in quick succession, and the search's few records never fill one.
    QuickBatches,
    /// It lasts until the session of a crashed consumer has expired.
    Session,
    /// It lasts as long as the consumer needs for a full poll.
    FullPoll,
    /// It stands for days, so the retentions are scaled.
    Outage,
    /// It waits until the followers have left the ISR.
    LoneLeader,
}

/// A precondition that the settings must meet for a plan to apply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    Nothing,
    OtherBrokers,
    Followers,
    Racks,
    FewOffsetReplicas,
    Transactions,
    /// Records or offsets that expire within the outage.
    ShortRetention,
    /// A poll that is larger than the backlog of `slow-consumer`.
    LargePoll,
}

impl Plan {
    pub(crate) fn named(name: &str) -> Option<&'static Self> {
        PLANS.iter().find(|plan| plan.name == name)
    }

    pub(crate) fn applies_to(&self, settings: &Settings) -> bool {
        match self.needs {
            Need::Nothing => true,
            Need::OtherBrokers => number(settings, Key::Brokers) > 1,
            Need::Followers => number(settings, Key::ReplicationFactor) > 1,
            Need::Racks => number(settings, Key::Racks) > 0 && settings.get(Key::Racks).origin != Origin::Assumed,
            // With one replica, the failed disk may also take the records, which `disk-loss` reports.
            Need::FewOffsetReplicas => {
                number(settings, Key::OffsetsReplicationFactor) < 3 && number(settings, Key::ReplicationFactor) > 1
            }
            Need::Transactions => settings.get(Key::Transactions).value == Value::Word(Word::True),
            Need::ShortRetention => {
                let retentions =
                    [number(settings, Key::RetentionMs), number(settings, Key::OffsetsRetentionMinutes) * 60_000];
                retentions.iter().any(|ms| (0..OUTAGE_DAYS * DAY_MS).contains(ms))
            }
            Need::LargePoll => settings.get(Key::MaxPollRecords).value > Key::MaxPollRecords.recommended(),
        }
    }
}

use When::{AfterAppends, AfterCommit, At, Later, Stretched};

const WRITING: Plan = Plan {
    name: "",
    summary: "",
    subject: "",
    faults: 1,
    chaos: None,
    is_chaos_different: false,
    is_rare: false,
    place: Place::Log,
    needs: Need::Nothing,
    setup: "",
    shape: Shape::Plain,
    steps: &[],
    ends_ms: 0,
};
const READING: Plan = Plan { place: Place::Consumer, ..WRITING };

const CUT_OFF_FOLLOWERS: Step =
    (At(10_000), "cut LEADER FOLLOWERS", "The leader, broker LEADER, loses the network to its followers.");
/// Gives the consumer a poll of many records, so that a fault strikes in the middle of one.
const BACKLOG: Step = (At(12_000), "producer P1 send orders count=30", "The producer sends 30 records in a burst.");

/// The plans, those with fewer faults first, and then the routine ones.
pub(crate) static PLANS: [Plan; 21] = [
    Plan {
        name: "broker-restart",
        summary: "the leader is restarted",
        subject: "One clean restart",
        chaos: Some("leader-crash"),
        is_chaos_different: true,
        steps: &[
            (At(10_000), "stop LEADER", "The leader, broker LEADER, shuts down cleanly."),
            (At(50_000), "start LEADER", "Broker LEADER starts again."),
        ],
        ends_ms: 60_000,
        ..WRITING
    },
    Plan {
        name: "broker-crash",
        summary: "the leader crashes",
        subject: "One broker crash",
        chaos: Some("leader-crash"),
        shape: Shape::QuickBatches,
        // The second record reaches the leader between two fetches of its followers.
        steps: &[
            (At(10_000), "", ""),
            (At(10_006), "produce orders value=aimed", "The producer sends one more record."),
            (AfterAppends(2), "kill LEADER", "The leader, broker LEADER, crashes."),
            (At(50_000), "start LEADER", "Broker LEADER starts again."),
        ],
        ends_ms: 62_000,
        ..WRITING
    },
    Plan {
        name: "lost-response",
        summary: "a response is lost",
        subject: "One lost response",
        chaos: Some("lost-response"),
        steps: &[
            (At(10_000), "cut LEADER P1 one-way", "The leader's responses no longer reach the producer."),
            (At(11_000), "reset LEADER P1; heal", "The connection is reset, and the network works again."),
        ],
        ends_ms: 20_000,
        ..WRITING
    },
    Plan {
        name: "new-group",
        summary: "a new group starts late",
        subject: "A new consumer group",
        chaos: Some("new-partitions"),
        is_chaos_different: true,
        shape: Shape::NewGroup,
        setup: "A.runs=later",
        steps: &[(At(10_000), "start A", "Consumer A starts.")],
        ends_ms: 25_000,
        ..READING
    },
    Plan {
        name: "aborted-transaction",
        summary: "a transaction is aborted",
        subject: "An aborted transaction",
        needs: Need::Transactions,
        setup: "P1.transactional.id=shop, P1.aborts=3",
        steps: &[(At(6000), "", "The producer aborts every third transaction.")],
        ends_ms: 20_000,
        ..READING
    },
    Plan {
        name: "consumer-restart",
        summary: "the consumer is restarted",
        subject: "One consumer restart",
        chaos: Some("restart"),
        steps: &[
            BACKLOG,
            (At(14_000), "stop A", "Consumer A shuts down cleanly."),
            (At(20_000), "start A", "Consumer A starts."),
        ],
        ends_ms: 35_000,
        ..READING
    },
    Plan {
        name: "consumer-crash",
        summary: "the consumer crashes",
        subject: "One consumer crash",
        shape: Shape::Session,
        chaos: Some("crash-before-output"),
        steps: &[BACKLOG, (At(14_000), "kill A", "Consumer A crashes."), (At(16_000), "start A", "Consumer A starts.")],
        ends_ms: 35_000,
        ..READING
    },
    Plan {
        name: "crash-after-commit",
        summary: "the consumer crashes just after a commit",
        subject: "A crash just after a commit",
        shape: Shape::Session,
        chaos: Some("crash-before-output"),
        is_chaos_different: true,
        // A consumer that is never idle has a record in progress whenever a timer commits.
        steps: &[
            (At(10_000), "consumer A processing 900", "Consumer A now needs 900 ms for a record."),
            (At(12_000), "", ""),
            (AfterCommit, "kill A", "Consumer A crashes."),
            (Later(2000), "start A; consumer A processing 100", "Consumer A starts again."),
        ],
        ends_ms: 35_000,
        ..READING
    },
    Plan {
        name: "slow-consumer",
        summary: "a backlog of 500 records takes 500 ms each",
        subject: "A slow backlog",
        steps: &[
            (At(11_000), "consumer A processing 500", "Consumer A now needs 500 ms for a record."),
            (At(12_000), "producer P1 send orders count=500", "The producer sends 500 records in a burst."),
            (At(280_000), "consumer A processing 1", "Consumer A is fast again."),
        ],
        ends_ms: 295_000,
        ..READING
    },
    Plan {
        name: "full-poll",
        summary: "a backlog fills a whole poll",
        subject: "A full poll",
        needs: Need::LargePoll,
        shape: Shape::FullPoll,
        steps: &[
            (At(10_000), "stop A", "Consumer A shuts down cleanly."),
            (At(11_000), "producer P1 send orders count=BACKLOG", "The producer sends BACKLOG records in a burst."),
            (At(14_000), "start A", "Consumer A starts, and gets the backlog in one poll."),
            (Stretched(22_000), "consumer A processing 1", "Consumer A now needs only 1 ms for a record."),
        ],
        ends_ms: 45_000,
        ..READING
    },
    Plan {
        name: "leader-isolated",
        summary: "the leader is cut off from the cluster",
        subject: "An isolated leader",
        chaos: Some("leader-crash"),
        is_chaos_different: true,
        is_rare: true,
        needs: Need::OtherBrokers,
        steps: &[
            (
                At(10_000),
                "cut LEADER OTHERS",
                "The leader, broker LEADER, loses the network to all other nodes. Clients still reach it.",
            ),
            (At(25_000), "heal", "The network works again."),
        ],
        ends_ms: 70_000,
        ..WRITING
    },
    Plan {
        name: "disk-loss",
        summary: "the leader's disk fails",
        subject: "One failed disk",
        is_rare: true,
        steps: &[
            (At(10_000), "disk-fail LEADER", "The disk of the leader, broker LEADER, fails."),
            (At(25_000), "disk-replace LEADER; start LEADER", "Broker LEADER starts with an empty disk."),
        ],
        ends_ms: 40_000,
        ..WRITING
    },
    Plan {
        name: "rack-loss",
        summary: "a rack loses power",
        subject: "One rack's power cut",
        is_rare: true,
        needs: Need::Racks,
        steps: &[
            (At(10_000), "power-loss RACK", "The rack with the most replicas loses power."),
            (At(50_000), "start RACK", "The rack has power again."),
        ],
        ends_ms: 70_000,
        ..WRITING
    },
    Plan {
        name: "long-outage",
        summary: "the consumer is down for three days",
        subject: "A long consumer outage",
        is_rare: true,
        needs: Need::ShortRetention,
        shape: Shape::Outage,
        setup: "log.retention.check.interval.ms=1000, offsets.retention.check.interval.ms=1000, segment.ms=2000",
        steps: &[
            (At(12_000), "stop A", "Consumer A shuts down cleanly. From here on, a minute stands for a day."),
            (At(196_000), "start A", "Consumer A starts."),
        ],
        ends_ms: 230_000,
        ..READING
    },
    Plan {
        name: "slow-handover",
        summary: "a slow link, then a restart",
        subject: "A restart behind a slow link",
        chaos: Some("retriable-error"),
        is_chaos_different: true,
        faults: 2,
        steps: &[
            (At(9000), "slow LEADER P1 700", "The link between the producer and the leader becomes slow."),
            (At(10_000), "stop LEADER", "The leader, broker LEADER, shuts down cleanly."),
            (At(20_000), "heal; start LEADER", "The link is fast again, and broker LEADER starts."),
        ],
        ends_ms: 30_000,
        ..WRITING
    },
    Plan {
        name: "lone-leader-crash",
        summary: "the followers are cut off, then the leader crashes",
        subject: "The crash of the last in-sync replica",
        shape: Shape::LoneLeader,
        faults: 2,
        is_rare: true,
        needs: Need::Followers,
        steps: &[
            CUT_OFF_FOLLOWERS,
            (At(60_000), "kill LEADER", "The leader, broker LEADER, crashes."),
            (At(61_000), "heal", "The network works again."),
            (At(75_000), "start LEADER", "Broker LEADER starts again."),
        ],
        ends_ms: 90_000,
        ..WRITING
    },
    Plan {
        name: "lone-leader-disk",
        summary: "the followers are cut off, then the leader's disk fails",
        subject: "The failed disk of the last in-sync replica",
        shape: Shape::LoneLeader,
        faults: 2,
        is_rare: true,
        needs: Need::Followers,
        steps: &[
            CUT_OFF_FOLLOWERS,
            (At(60_000), "disk-fail LEADER", "The disk of the leader, broker LEADER, fails."),
            (At(61_000), "heal", "The network works again."),
            (At(75_000), "disk-replace LEADER; start LEADER", "Broker LEADER starts with an empty disk."),
        ],
        ends_ms: 90_000,
        ..WRITING
    },
    Plan {
        name: "stale-replica",
        summary: "a follower is down, then the other replicas stop, and it returns first",
        subject: "A stale replica that returns first",
        faults: 2,
        is_rare: true,
        needs: Need::Followers,
        steps: &[
            (At(10_000), "stop STALE", "A follower, broker STALE, shuts down, and misses the next records."),
            (At(20_000), "stop FRESH", "The other replicas shut down too."),
            (At(25_000), "start STALE", "Broker STALE starts first."),
            (At(32_000), "start FRESH", "The other replicas start again."),
        ],
        ends_ms: 50_000,
        ..WRITING
    },
    Plan {
        name: "coordinator-disk",
        summary: "the consumer restarts while its coordinator's disk fails",
        subject: "The failed disk of a group's coordinator",
        faults: 2,
        is_rare: true,
        needs: Need::FewOffsetReplicas,
        steps: &[
            (At(12_000), "stop A", "Consumer A commits, and shuts down cleanly."),
            (
                At(14_000),
                "disk-fail COORDINATOR",
                "The disk of broker COORDINATOR fails, which has the group's offsets.",
            ),
            (
                At(28_000),
                "disk-replace COORDINATOR; start COORDINATOR",
                "Broker COORDINATOR starts with an empty disk.",
            ),
            (At(35_000), "start A", "Consumer A starts."),
        ],
        ends_ms: 55_000,
        ..READING
    },
    Plan {
        name: "last-replica-disk",
        summary: "the followers crash, then the leader's disk fails",
        subject: "A failed disk after two crashes",
        faults: 3,
        is_rare: true,
        needs: Need::Followers,
        steps: &[
            (At(10_000), "kill FOLLOWERS", "The followers crash."),
            (At(25_000), "disk-fail LEADER", "The disk of the leader, broker LEADER, fails."),
            (
                At(26_000),
                "disk-replace LEADER; start FOLLOWERS",
                "The followers start again, and broker LEADER gets an empty disk.",
            ),
            (At(40_000), "start LEADER", "Broker LEADER starts again."),
        ],
        ends_ms: 60_000,
        ..WRITING
    },
    Plan {
        name: "power-cut",
        summary: "every replica loses power",
        subject: "A power cut of all replicas",
        faults: 3,
        is_rare: true,
        steps: &[
            (At(10_000), "power-loss LEADER; power-loss FOLLOWERS", "All replicas lose power."),
            (At(12_000), "start LEADER; start FOLLOWERS", "They start again."),
        ],
        ends_ms: 40_000,
        ..WRITING
    },
];

//! The presets of the Sandbox. Each is an experiment: a built-in scenario, a claim, and the moves that test it.

use super::first_moves::FirstMove::{self, *};

/// The part of Kafka that a preset is about, if that needs a picture of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aspect {
    Log,
    Group,
    Pipeline,
}

#[derive(Debug, PartialEq)]
pub struct Preset {
    /// The scenario's name, and any adjustments after a comma.
    pub name: &'static str,
    pub title: &'static str,
    /// The sentence that the first move proves.
    pub claim: &'static str,
    pub aspect: Option<Aspect>,
    /// The group that is its subject. Without one, the subject is a partition.
    pub group: Option<&'static str>,
    pub(super) first_moves: &'static [FirstMove],
}

/// The first is the one that `#sandbox` opens.
pub static PRESETS: [Preset; 21] = [
    Preset::new(
        "shop",
        "Failover",
        "If the leader fails, an in-sync follower replaces it, and no acknowledged record is lost.",
        &[KillLeader, AddConsumer, KillController],
    ),
    Preset::new(
        "transactions,opens=9000",
        "Transactions",
        "If P1 fails in a transaction, read_committed consumers wait until it is aborted.",
        &[KillTransactional, KillLeader],
    ),
    Preset::new(
        "compaction",
        "Compaction",
        "Compaction keeps the latest record of each key, so a replay skips older ones. Offsets never change.",
        &[Replay],
    )
    .about(Aspect::Log),
    Preset::new(
        "short-retention",
        "Retention",
        "Retention deletes records after 20 s, even those that the slow consumer B has not read.",
        &[TreatSlowConsumer],
    )
    .about(Aspect::Log),
    Preset::new(
        "share-groups",
        "Share groups",
        "A member locks the records that it processes. If it fails, another member gets them.",
        &[KillMember, AddConsumer, SlowMember],
    )
    .of_group("workers")
    .about(Aspect::Group),
    Preset::new(
        "three-racks",
        "Zones",
        "With a controller and a replica in each of three zones, or racks, the cluster survives the loss of one.",
        &[LoseRack, KillLeader],
    ),
    Preset::new(
        "nine-brokers",
        "Nine brokers",
        "Each broker leads only a few of the 24 partitions, so only those need a new leader if it fails.",
        &[KillLeader, KillController],
    ),
    Preset::new(
        "fan-out",
        "Eager rebalance",
        "In an eager rebalance, every member revokes all its partitions, even those that it keeps.",
        &[AddConsumer, KillMember, SlowMember],
    )
    .of_group("billing"),
    Preset::new(
        "groups",
        "Cooperative rebalance",
        "In a cooperative rebalance, only the partitions that move are revoked.",
        &[AddConsumer, KillMember, SlowMember],
    )
    .of_group("billing"),
    Preset::new(
        "consumer-groups",
        "Consumer protocol",
        "The coordinator assigns the partitions, and only the members that lose one have to revoke it.",
        &[AddConsumer, KillMember, SlowMember],
    )
    .of_group("billing"),
    Preset::new(
        "static-members",
        "Static members",
        "A static member that restarts within its session timeout causes no rebalance.",
        &[RestartMember, KillMember],
    )
    .of_group("billing"),
    Preset::new(
        "busy-group",
        "Growing lag",
        "Records arrive faster than two members can process them. With four, the lag shrinks.",
        &[AddSpareConsumers, TreatSlowConsumer],
    )
    .of_group("billing"),
    Preset::new(
        "two-racks",
        "Two zones",
        "One of two zones, or racks, holds the majority of the controllers. Without it, writes stop.",
        &[LoseMajorityRack, LoseMinorityRack],
    ),
    Preset::new(
        "one-in-sync",
        "One in-sync replica",
        "With min.insync.replicas=1, even acks=all can rely on a single replica.",
        &[KillFollowers, KillLeader],
    ),
    Preset::new(
        "exactly-once,opens=12000",
        "Exactly once",
        "After a crash, T1 reads an order twice. Its first payment is aborted, so consumer A sees only one.",
        &[CrashTransactional, KillLeader],
    ),
    Preset::new(
        "pipelines",
        "Pipelines",
        "T3 and T4 count orders. If one fails, the other restores its counts from the changelog topic.",
        &[KillStateful],
    )
    .about(Aspect::Pipeline),
    Preset::new(
        "streams-groups",
        "Streams groups",
        "A standby task keeps a replica of a state store, so it takes over with nothing to restore.",
        &[KillStateful],
    )
    .about(Aspect::Pipeline),
    Preset::new(
        "secure",
        "Security",
        "TLS and a login are not enough: the broker rejects a client that no ACL allows.",
        &[RemoveAcl],
    ),
    Preset::new(
        "quotas",
        "Quotas",
        "However much the noisy producer P2 sends, its quota throttles it, and does not slow P1.",
        &[Flood, RaiseQuota],
    ),
    Preset::new(
        "disks",
        "Log directories",
        "If one of a broker's two log directories fails, only the replicas in it go offline.",
        &[FailDirectory],
    ),
    Preset::new(
        "tiered",
        "Tiered storage",
        "A closed segment leaves the brokers' disks only after its upload to remote storage.",
        &[CutRemoteStorage],
    ),
];

impl Preset {
    /// Finds a preset by its name, with or without its adjustments.
    pub fn named(name: &str) -> Option<&'static Self> {
        PRESETS.iter().find(|preset| [preset.name, preset.built_in_name()].contains(&name))
    }

    pub fn built_in_name(&self) -> &'static str {
        self.name.split_once(',').map_or(self.name, |(name, _)| name)
    }

    pub fn address(&self) -> String {
        format!("#scenario={}", self.name)
    }

    const fn new(
        name: &'static str,
        title: &'static str,
        claim: &'static str,
        first_moves: &'static [FirstMove],
    ) -> Self {
        Self { name, title, claim, aspect: None, group: None, first_moves }
    }

    const fn about(self, aspect: Aspect) -> Self {
        Self { aspect: Some(aspect), ..self }
    }

    const fn of_group(self, group: &'static str) -> Self {
        Self { group: Some(group), ..self }
    }
}

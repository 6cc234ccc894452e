//! The kinds of diagram.

use lab_diagnosis::moves::Aspect;

/// The kind of diagram that illustrates a lesson step. Each shows one aspect of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scene {
    /// Shows records moving from a producer, through the partitioner and the logs, to a consumer. In a cluster with
    /// security settings, it stands for [`Self::Gate`].
    Flow,
    /// Shows the replicas of one partition on their brokers, with the ISR and the high watermark.
    Replication,
    /// Shows how a group's members divide its partitions or, in a share group, its records.
    Group,
    /// Shows the KRaft controller quorum, its elections and the metadata log.
    Quorum,
    /// Shows one partition's whole log, divided into its segments.
    Log,
    /// Shows how records flow between topics, applications and external systems.
    Pipeline,
    /// Shows charts of the cluster's metrics over time, and nothing else about it.
    Dashboard,
    /// Shows an application's windows on an axis of event time, with stream time and the grace period.
    Windows,
    /// Shows the inside of a partition's leader: its threads, sockets, page cache and disk.
    Machine,
    /// Shows where each broker keeps its replica of a partition: in the page cache or on its disk.
    Storage,
    /// Shows the checks on each client's requests: TLS, authentication, ACLs and quotas.
    Gate,
    /// Shows named services, and the connections or the topic between them.
    Services,
    /// Shows the bytes of a partition's newest record batch, mapped to their fields.
    Batch,
    /// Shows a transaction's coordinator with its log, and the markers in the partitions.
    Transaction,
    /// Shows the two sides of a join, and their windows on an axis of event time.
    Join,
    /// Shows a partition in two clusters, and how MirrorMaker 2 translates its offsets.
    Mirror,
    /// Shows a capacity calculator beside each broker's measured disk and network use.
    Sizing,
    /// Shows a partition's segments in the remote tier and on its brokers' disks.
    Tiered,
    /// Shows each broker's log directories, with the replicas that they hold.
    Directories,
}

impl Scene {
    pub const ALL: [Self; 19] = [
        Self::Flow,
        Self::Replication,
        Self::Group,
        Self::Quorum,
        Self::Log,
        Self::Pipeline,
        Self::Dashboard,
        Self::Windows,
        Self::Machine,
        Self::Storage,
        Self::Gate,
        Self::Services,
        Self::Batch,
        Self::Transaction,
        Self::Join,
        Self::Mirror,
        Self::Sizing,
        Self::Tiered,
        Self::Directories,
    ];

    /// Returns the name by which `lesson.toml` selects this kind of diagram, such as `replication`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Flow => "flow",
            Self::Replication => "replication",
            Self::Group => "group",
            Self::Quorum => "quorum",
            Self::Log => "log",
            Self::Pipeline => "pipeline",
            Self::Dashboard => "dashboard",
            Self::Windows => "windows",
            Self::Machine => "machine",
            Self::Storage => "storage",
            Self::Gate => "gate",
            Self::Services => "services",
            Self::Batch => "batch",
            Self::Transaction => "transaction",
            Self::Join => "join",
            Self::Mirror => "mirror",
            Self::Sizing => "sizing",
            Self::Tiered => "tiered",
            Self::Directories => "directories",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|scene| scene.name() == name)
    }
}

impl From<Aspect> for Scene {
    fn from(aspect: Aspect) -> Self {
        match aspect {
            Aspect::Log => Self::Log,
            Aspect::Group => Self::Group,
            Aspect::Pipeline => Self::Pipeline,
        }
    }
}

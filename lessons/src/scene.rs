//! A step's settings for the scene view: the scene, its highlighted parts, and the step's action.

use std::fmt;

use crate::{Inline, directed::Direction, inline};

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

    /// Returns the kinds of element that this diagram draws, such as `isr` or `broker`. A lesson step can highlight
    /// them or link its text to them.
    #[expect(clippy::too_many_lines, reason = "one flat match")]
    pub(crate) fn parts(self) -> &'static [&'static str] {
        match self {
            Self::Flow => &[
                "producer",
                "buffer",
                "partitioner",
                "topic",
                "partition",
                "key",
                "consumer",
                // In a cluster with security settings.
                "client",
                "listener",
                "capture",
                "acls",
                "quotas",
            ],
            Self::Replication => &[
                "producer",
                "controller",
                "session-timer",
                "isr",
                "elr",
                "broker",
                "link",
                "lag-timer",
                "high-watermark",
                "key",
                "consumer",
            ],
            Self::Group => &[
                "phases",
                "partition",
                "committed-offset",
                "position",
                "lag",
                "group",
                "coordinator",
                "consumer",
                "key",
                "epoch",
                "member-epoch",
                "target",
                "start-offset",
                "in-flight",
                "lock",
                "delivery-count",
                "heartbeat",
                "dead-letters",
            ],
            Self::Quorum => {
                &["quorum", "controller", "election-timer", "votes", "epoch", "metadata-log", "broker", "link"]
            }
            Self::Log => &[
                "producer",
                "policy",
                "segment",
                "active-segment",
                "log-start",
                "high-watermark",
                "last-stable-offset",
                "committed-offset",
                "key",
                "consumer",
            ],
            Self::Pipeline => &[
                "producer",
                "topic",
                "last-stable-offset",
                "application",
                "code",
                "external",
                "consumer",
                "key",
                "record",
                "headers",
                "store",
                "table",
                "queue",
                "registry",
                "schema-editor",
                "standby",
                // In a scenario with connectors.
                "connector",
                "converter",
                "transforms",
                "put",
                "tasks",
                "errors",
                "snapshot",
            ],
            Self::Dashboard => &["chart"],
            Self::Windows => &["topic", "application", "window", "grace", "stream-time", "store", "dropped", "key"],
            Self::Machine => &[
                "producer",
                "consumer",
                "broker",
                "network-threads",
                "request-queue",
                "handlers",
                "tls",
                "socket",
                "zero-copy",
                "page-cache",
                "disk",
                "key",
            ],
            Self::Storage => &["producer", "broker", "isr", "page-cache", "disk", "key"],
            Self::Gate => {
                &["client", "listener", "tls", "authentication", "acls", "topic", "quotas", "buffer", "capture"]
            }
            Self::Services => &[
                "sources",
                "destinations",
                "service",
                "connections",
                "blocked",
                "topic",
                "broker",
                "producer",
                "consumer",
                "lag",
                "key",
            ],
            Self::Batch => &["producer", "batch", "header", "record", "field"],
            Self::Transaction => &[
                "producer",
                "epoch",
                "coordinator",
                "state",
                "broker",
                "partition",
                "marker",
                "last-stable-offset",
                "consumer",
                "key",
            ],
            Self::Join => {
                &["left", "right", "output", "application", "task", "window", "grace", "stream-time", "error", "key"]
            }
            Self::Mirror => &[
                "cluster",
                "mirror",
                "offset-sync",
                "checkpoint",
                "committed-offset",
                "duplicates",
                "skipped",
                "missing",
                "link",
                "key",
            ],
            Self::Sizing => &["calculator", "estimate", "broker", "zone", "disk", "network", "total", "lag"],
            Self::Tiered => &[
                "remote-tier",
                "broker",
                "segment",
                "active-segment",
                "log-start",
                "local-start",
                "backlog",
                "policy",
                "producer",
                "consumer",
            ],
            Self::Directories => &["broker", "directory", "metadata-log", "replica", "future"],
        }
    }
}

/// A reference to an element of a lesson's diagram, written `KIND` or `KIND:NAME`, such as `isr` or `broker:2`. Without
/// a name it means all elements of that kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    pub kind: String,
    pub name: Option<String>,
}

impl Part {
    pub fn parse(text: &str) -> Self {
        let (kind, name) = text.split_once(':').map_or((text, None), |(kind, name)| (kind, Some(name.to_owned())));
        Self { kind: kind.to_owned(), name }
    }

    /// Returns the part that the first link in a lesson's `text` names.
    pub fn first_in(text: &str) -> Option<Self> {
        inline(text).into_iter().find_map(|piece| match piece {
            Inline::Tie { part, .. } => Some(Self::parse(&part)),
            _ => None,
        })
    }

    /// Whether `self` and `other` can refer to the same diagram element. A reference without a name matches every
    /// element of its kind.
    pub fn matches(&self, other: &Self) -> bool {
        self.kind == other.kind && (self.name.is_none() || other.name.is_none() || self.name == other.name)
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "{}:{name}", self.kind),
            None => f.write_str(&self.kind),
        }
    }
}

/// The names of the commands that the learner can perform by pressing a button in a lesson's diagram.
pub const SCENE_VERBS: [&str; 7] = ["kill", "stop", "start", "pause", "resume", "add-consumer", "remove-consumer"];

/// The settings that control how a lesson step is presented: which diagram it shows, which elements it highlights, and
/// which commands it runs on the cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct SceneStep {
    pub scene: Scene,
    /// The diagram elements to highlight, such as `isr` or `broker:{leader}`. Their names may contain `{placeholders}`.
    pub highlight: Vec<String>,
    /// The commands that carry out this lesson step, such as `kill {leader}`. In an `observe` step, the learner presses
    /// one button to run them all. In an `act` step, the learner performs each of them by hand.
    pub lines: Vec<String>,
    /// The factor by which this lesson step speeds up the simulation's playback while the diagram shows no network
    /// message in flight.
    pub speed: u32,
    pub code: Option<Snippet>,
    /// The key of the section in `en.md` that describes a model, which is drawn beside the scene.
    pub diagram: Option<String>,
    /// The source text of the step's `done` expression, which becomes true when the step is complete.
    pub(crate) until: Option<String>,
    /// The step's own picture. `scene` is then drawn only for questions that play their outcome.
    pub(crate) direction: Option<Box<Direction>>,
}

/// Java code shown next to a lesson step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snippet {
    pub name: String,
    pub text: String,
    /// The zero-based index of the line in `text` that the lesson step highlights.
    pub current: usize,
}

impl SceneStep {
    /// The default visualization settings, for a lesson step that does not choose a diagram. They show the replication
    /// diagram at normal speed, with no highlights or commands.
    pub const PLAIN: &Self = &Self {
        scene: Scene::Replication,
        highlight: Vec::new(),
        lines: Vec::new(),
        speed: 1,
        code: None,
        diagram: None,
        until: None,
        direction: None,
    };

    /// Whether the learner writes an alert rule in this step.
    pub fn has_alert(&self) -> bool {
        self.lines.iter().any(|line| line.starts_with("alert "))
    }

    /// Returns the names of the commands in this lesson step that the learner can perform with a button in the diagram,
    /// such as `kill` or `start`.
    pub fn verbs(&self) -> Vec<&'static str> {
        let is_used = |verb: &&str| self.lines.iter().any(|line| line.split_whitespace().next() == Some(verb));
        SCENE_VERBS.into_iter().filter(is_used).collect()
    }
}

//! A step's settings for the scene view: the scene, its highlighted parts, and the step's action.

use std::fmt;

pub use lab_picture::Scene;

use crate::{
    format::{markdown, words::Inline},
    step::StepSpec,
};

/// Returns the kinds of element that `scene` draws, such as `isr` or `broker`. A lesson step can highlight
/// them or link its text to them.
#[expect(clippy::too_many_lines, reason = "one flat match")]
pub(crate) fn parts(scene: Scene) -> &'static [&'static str] {
    match scene {
        Scene::Flow => &[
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
        Scene::Replication => &[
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
        Scene::Group => &[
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
        Scene::Quorum => {
            &["quorum", "controller", "election-timer", "votes", "epoch", "metadata-log", "broker", "link"]
        }
        Scene::Log => &[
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
        Scene::Pipeline => &[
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
        Scene::Dashboard => &["chart"],
        Scene::Windows => &["topic", "application", "window", "grace", "stream-time", "store", "dropped", "key"],
        Scene::Machine => &[
            "producer",
            "consumer",
            "broker",
            "network-threads",
            "request-queue",
            "handlers",
            "tls",
            "socket",
            "zero-copy",
            "copies",
            "record",
            "page-cache",
            "disk",
            "key",
        ],
        Scene::Storage => &["producer", "broker", "isr", "page-cache", "disk", "key"],
        Scene::Gate => &[
            "client",
            "listener",
            "tls",
            "authentication",
            "acls",
            "topic",
            "quotas",
            "buffer",
            "capture",
            "tap",
            "authorizer",
        ],
        Scene::Services => &[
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
        Scene::Batch => &["producer", "batch", "header", "record", "field", "clock"],
        Scene::Transaction => &[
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
        Scene::Join => {
            &["left", "right", "output", "application", "task", "window", "grace", "stream-time", "error", "key"]
        }
        Scene::Mirror => &[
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
        Scene::Sizing => &["calculator", "estimate", "broker", "zone", "disk", "network", "total", "lag"],
        Scene::Tiered => &[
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
        Scene::Directories => &["broker", "directory", "metadata-log", "replica", "future"],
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
        markdown::spans(text).into_iter().find_map(|piece| match piece {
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
    pub(crate) spec: Option<Box<StepSpec>>,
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
        spec: None,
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

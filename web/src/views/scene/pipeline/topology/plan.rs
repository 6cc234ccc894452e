//! The contents of the scene, without positions: its topics, clients and resources, and the links between them.

use std::borrow::Cow;

use lab_runtime::view::{
    ApplicationPhase, ApplicationView, ConsumerView, ExternalKind, GroupView, ProcessState, SourceKind, TopologyView,
};

use super::lag;
use crate::{state::model, views::scene::context::Cx};

/// The diagram adds unused topics only until it shows this many topics. Topics that an application or consumer uses are
/// always drawn.
const MAX_WITH_UNUSED: usize = 6;
/// The scene's width, in pixels, below which wires have short labels.
const SHORT_LABELS_BELOW: f64 = 500.0;

#[derive(Default)]
pub(super) struct Plan<'a> {
    /// The (name, partition count) of each topic in the diagram, from left to right.
    pub topics: Vec<(String, usize)>,
    pub clients: Vec<Client<'a>>,
    pub resources: Vec<Resource>,
    /// The connections from applications and consumers to topics. The topics are drawn in the row above these clients.
    pub upper: Vec<Link>,
    /// The connections from applications to resources such as database tables. The resources are drawn in the row below
    /// the applications.
    pub lower: Vec<Link>,
}

/// A Kafka client in the diagram's middle row: either a simulated application that processes records, or a consumer
/// that only reads them.
pub(super) struct Client<'a> {
    pub consumer: &'a ConsumerView,
    pub application: Option<&'a ApplicationView>,
    /// The client's inputs, processing steps and outputs. For a client that is not defined by processing steps, only
    /// the input and output topics are filled in.
    pub topology: Cow<'a, TopologyView>,
    /// The consumer lag of the client's partitions, or `None` if no record is waiting for it.
    /// The text for each processor, and for the client itself if the lesson names it.
    pub labels: Vec<String>,
    pub title: Option<String>,
    pub lag: Option<i64>,
}

/// A data store or service, other than a topic, that an application uses: a database table, a message queue, the schema
/// registry or a local state store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Resource {
    Table(String),
    Queue(String),
    Registry,
    /// The local state stores of one application. Holds the application's index in `Plan::clients`.
    Store(usize),
}

/// A connection, drawn as a line, between a client (an application or a consumer) and a topic or a resource such as a
/// database table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Link {
    pub client: usize,
    /// The column of the client's box to which this line is attached. Column 0 is for the client's input, and column N
    /// for its Nth retry topic.
    pub stage: usize,
    /// The topic or resource that this link connects to the client, as an index into `Plan::topics` or
    /// `Plan::resources`.
    pub target: usize,
    pub role: Role,
}

/// The way in which a client uses a topic or a resource, such as polling it or sending failed records to it. Determines
/// the label and the direction of the line between them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Poll,
    Send,
    Success,
    Failure,
    Changelog,
    /// The client saves its read position in this topic. Its input is a database table's changes.
    Offsets,
    Write,
    Changes,
    Deliver,
    Publish,
    Schema,
    State,
}

impl Role {
    /// Returns the label of this role's wires in a scene that is `scene_width` pixels wide.
    pub(super) fn label(self, scene_width: f64) -> &'static str {
        match self {
            Self::Success if scene_width < SHORT_LABELS_BELOW => "success",
            Self::Failure if scene_width < SHORT_LABELS_BELOW => "failure",
            Self::Poll => "poll",
            Self::Send => "send",
            Self::Success => "on success",
            Self::Failure => "on failure",
            Self::Changelog => "changelog",
            Self::Offsets => "offsets",
            Self::Write => "write",
            Self::Changes => "changes",
            Self::Deliver => "deliver",
            Self::Publish => "publish",
            Self::Schema => "schemas",
            Self::State => "",
        }
    }

    /// Whether the client receives records over this kind of connection, so that the line's arrow points at the client.
    pub(super) fn is_input(self) -> bool {
        matches!(self, Self::Poll | Self::Changes | Self::Deliver)
    }
}

impl Resource {
    /// Returns the system outside Kafka that holds this resource, or `None` for a state store.
    pub(super) fn system(&self) -> Option<ExternalKind> {
        match self {
            Self::Table(_) => Some(ExternalKind::Database),
            Self::Queue(_) => Some(ExternalKind::QueueBroker),
            Self::Registry => Some(ExternalKind::SchemaRegistry),
            Self::Store(_) => None,
        }
    }
}

impl<'a> Client<'a> {
    fn new(cx: &Cx<'a>, groups: &[GroupView], consumer: &'a ConsumerView) -> Self {
        let application = cx.view.applications().find(|it| it.consumer.id == consumer.id);
        let inferred = || {
            let mut inputs: Vec<String> = consumer.positions.iter().map(|it| it.name.topic.clone()).collect();
            inputs.dedup();
            let outputs = application.iter().map(|it| it.into.clone()).collect();
            Cow::Owned(TopologyView { inputs, outputs, ..TopologyView::default() })
        };
        let topology = application.and_then(|it| it.topology.as_deref()).map_or_else(inferred, Cow::Borrowed);
        let lesson = cx.lab.lesson();
        let authored = |key: &String| lesson.as_ref()?.labels.get(key).cloned();
        let steps = topology.steps.iter().zip(&topology.step_labels);
        let labels = steps.map(|(step, label)| authored(step).unwrap_or_else(|| label.clone())).collect();
        Self {
            consumer,
            application,
            topology,
            labels,
            title: authored(&consumer.name),
            lag: lag::of(cx, groups, consumer),
        }
    }

    /// Returns the number of columns in this client's box. One column shows the processing of its input, and one more
    /// is added for each retry topic.
    pub(super) fn stages(&self) -> usize {
        1 + self.topology.retry_topics.len()
    }

    /// Returns what this client's application is doing, such as polling or committing. Returns `None` if the
    /// application is down, or if the client is a plain consumer with no application.
    pub(super) fn phase(&self) -> Option<ApplicationPhase> {
        self.application.filter(|_| self.consumer.process != ProcessState::Down).map(|it| it.phase)
    }

    fn is_stateful(&self) -> bool {
        self.topology
            .steps
            .iter()
            .any(|step| matches!(step.split(' ').next(), Some("count" | "sum" | "latest" | "join")))
    }
}

impl<'a> Plan<'a> {
    pub(super) fn of(cx: &Cx<'a>) -> Self {
        let groups = cx.view.groups();
        let mut clients: Vec<Client<'a>> = cx.view.consumers().map(|it| Client::new(cx, &groups, it)).collect();
        let readers: Vec<_> = clients.extract_if(.., |client| client.application.is_none()).collect();
        clients.extend(readers);
        let mut plan = Self::linking(clients);
        for partition in cx.headlines.iter().map(|it| &it.partition).filter(|it| !model::is_internal(it)) {
            let (name, has_room) = (&partition.name.topic, plan.topics.len() < MAX_WITH_UNUSED);
            match plan.topics.iter_mut().find(|(known, _)| known == name) {
                Some((_, partitions)) => *partitions += 1,
                None if has_room => plan.topics.push((name.clone(), 1)),
                None => {}
            }
        }
        for system in &cx.view.externals {
            let tables = system.tables.iter().map(|table| Resource::Table(table.name.clone()));
            for resource in tables.chain(system.queues.iter().map(|queue| Resource::Queue(queue.name.clone()))) {
                index_of(&mut plan.resources, resource);
            }
        }
        plan
    }

    /// Builds the diagram's contents: `clients`, the topics and resources that they use, and the links between them.
    /// Topics and resources are in the order in which records reach them. The caller must fill in the topics' partition
    /// counts.
    pub(super) fn linking(clients: Vec<Client<'a>>) -> Self {
        let mut plan = Self::default();
        for (index, client) in clients.iter().enumerate() {
            // A further input that a later client writes, such as a reply, is placed with that client.
            let is_reply = |name: &str| {
                client.topology.inputs.first().is_some_and(|first| first != name)
                    && clients[index + 1..].iter().any(|later| later.topology.outputs.iter().any(|it| it == name))
            };
            plan.link_topics(index, &client.topology, is_reply);
            plan.link_resources(index, client);
        }
        for (index, client) in clients.iter().enumerate() {
            plan.link_topics(index, &client.topology, |_| false);
        }
        Self { clients, ..plan }
    }

    /// Adds the missing links between a client and its topics, except for the inputs that `is_skipped` selects.
    fn link_topics(&mut self, client: usize, topology: &TopologyView, is_skipped: impl Fn(&str) -> bool) {
        let mut link = |name: &str, stage, role| {
            let link = Link { client, stage, target: index_of(&mut self.topics, (name.to_owned(), 0)), role };
            index_of(&mut self.upper, link);
        };
        let joined = topology.joined.iter().map(String::as_str);
        let inputs = topology.inputs.iter().map(String::as_str).filter(|_| topology.source == SourceKind::Topics);
        inputs.chain(joined).filter(|name| !is_skipped(name)).for_each(|name| link(name, 0, Role::Poll));
        for (stage, (name, _)) in topology.retry_topics.iter().enumerate() {
            link(name, stage, Role::Failure);
            link(name, stage + 1, Role::Poll);
        }
        let last = topology.retry_topics.len();
        let output = if forwards_failures(topology) { Role::Success } else { Role::Send };
        topology.outputs.iter().for_each(|name| link(name, last, output));
        topology.dead_letter.iter().for_each(|name| link(name, last, Role::Failure));
        let backup = if topology.source == SourceKind::Table { Role::Offsets } else { Role::Changelog };
        topology.changelog.iter().for_each(|name| link(name, last, backup));
    }

    fn link_resources(&mut self, index: usize, client: &Client<'_>) {
        let topology = &*client.topology;
        let mut link = |resource, role| {
            self.lower.push(Link { client: index, stage: 0, target: index_of(&mut self.resources, resource), role });
        };
        match (topology.source, topology.inputs.first()) {
            (SourceKind::Table, Some(name)) => link(Resource::Table(name.clone()), Role::Changes),
            (SourceKind::Queue, Some(name)) => link(Resource::Queue(name.clone()), Role::Deliver),
            _ => {}
        }
        if topology.uses_registry {
            link(Resource::Registry, Role::Schema);
        }
        if client.is_stateful() {
            link(Resource::Store(index), Role::State);
        }
        let write = if forwards_failures(topology) { Role::Success } else { Role::Write };
        topology.tables.iter().for_each(|name| link(Resource::Table(name.clone()), write));
        topology.queues.iter().for_each(|name| link(Resource::Queue(name.clone()), Role::Publish));
    }
}

/// Whether the application has a retry topic or a dead-letter topic.
pub(super) fn forwards_failures(topology: &TopologyView) -> bool {
    topology.dead_letter.is_some() || !topology.retry_topics.is_empty()
}

/// Returns the index of `item` in `list`, after appending it if it is missing.
pub(super) fn index_of<T: PartialEq>(list: &mut Vec<T>, item: T) -> usize {
    list.iter().position(|known| *known == item).unwrap_or_else(|| {
        list.push(item);
        list.len() - 1
    })
}

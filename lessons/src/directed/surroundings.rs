//! The wires between a step's rows, and the overview of the cluster of which those rows are a close-up.

use lab_common::id::{NodeId, NodeKind, TopicPartition};
use lab_picture::place::{Place, Spot};
use lab_runtime::view::{ClusterView, Headline, ProcessState};
use lab_sim::goal::Fact;

use super::{
    Captions, Plan, RowKind,
    draw::has,
    marks, of,
    picture::{Body, Picture, Tone},
    places::{self, CONTROLLER},
    plan::Source,
};
use crate::{Lesson, Progress, Scene, glossary};

/// The most clients that fit into the overview. Those that the rows draw have priority.
const MAX_PRODUCERS: usize = 3;
const MAX_CONSUMERS: usize = 5;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Surroundings {
    pub overview: Option<Overview>,
    pub links: Vec<Link>,
}

/// The Sandbox's map in one line, with the kinds of part that the course has introduced so far.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Overview {
    pub producers: Vec<Miniature>,
    /// The brokers, and then the controller.
    pub nodes: Vec<Miniature>,
    /// The consumers by the name of their group, which may be empty.
    pub groups: Vec<(String, Vec<Miniature>)>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Miniature {
    pub kind: &'static str,
    pub name: String,
    pub place: Place,
    /// The lesson's own name for it.
    pub label: Option<String>,
    pub process: ProcessState,
    /// Whether the rows show it, or a log that it holds.
    pub is_in_focus: bool,
    /// A broker's replicas of the step's topic.
    pub replicas: Vec<(TopicPartition, Tone)>,
}

/// A relation between two places.
#[derive(Clone, Debug, PartialEq)]
pub struct Link {
    pub kind: LinkKind,
    pub from: Place,
    pub to: Place,
    /// Whether the network is cut, or a process at one end is not running.
    pub is_silent: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkKind {
    Write,
    /// A follower or a consumer fetches from a log.
    Fetch,
    /// A party of a row of messages holds the neighbouring row.
    Holds,
    /// The rows from one to the other are in the ISR.
    InSync,
}

/// The facts about a whole step that keep its surroundings the same while it plays.
#[derive(Clone, Debug, Default)]
pub(super) struct Cast {
    /// The clients that send during the step, each with a partition that it sends to.
    writers: Vec<(String, TopicPartition)>,
    /// The applications that do not consume from Kafka, and so stand among the producers.
    sources: Vec<NodeId>,
    /// The clients that run at its premise or at its ending.
    running: Vec<NodeId>,
    /// The terms, among those that decide what is drawn, that the course has introduced.
    terms: Vec<&'static str>,
    pub(super) has_overview: bool,
}

impl Cast {
    pub(super) fn of(lesson: &Lesson, plan: &Plan, ending: &Progress) -> Self {
        let step = plan.opening.step;
        let views = [&plan.opening.view, ending.evidence.view()];
        let mut cast = Self::default();
        for event in plan.events(ending).iter().filter(|event| event.name == "BatchSent") {
            let index = event.field("partition").as_int().unwrap_or_default() as i32;
            let writer =
                (event.field("producer").to_string(), TopicPartition::new(event.field("topic").to_string(), index));
            if !cast.writers.contains(&writer) && !writer.1.topic.starts_with("__") {
                cast.writers.push(writer);
            }
        }
        for client in views.iter().flat_map(|view| &view.clients).map(|client| client.who()) {
            cast.running.extend((client.process != ProcessState::Down).then_some(client.id));
        }
        cast.sources = views[1]
            .applications()
            .filter(|it| is_source(lesson, &it.producer.name, ending.evidence.facts()))
            .map(|it| it.producer.id)
            .collect();
        cast.terms = vec!["partition", "replica", "in-sync replicas", CONTROLLER, "consumer group"];
        cast.terms.retain(|term| is_introduced(lesson, step, term));

        // The course begins without Kafka. A scene has its own parts, and a dashboard asks for a diagnosis.
        let draws = |step: usize, kind: &str| {
            of(&lesson.steps[step]).is_some_and(|it| it.subject.iter().any(|row| row.starts_with(kind)))
        };
        let has_kafka = lesson.number != 1 || (0..=step).any(|step| draws(step, "log:"));
        let is_dashboard = lesson.steps[step].scene.as_ref().is_some_and(|it| it.scene == Scene::Dashboard);
        cast.has_overview = has_kafka && !is_dashboard && !draws(step, "scene:");
        cast
    }

    fn knows(&self, term: &str) -> bool {
        self.terms.contains(&term)
    }
}

/// Whether the lesson draws the client `name` as a producer, or it has sent records without receiving any.
fn is_source(lesson: &Lesson, name: &str, history: &[Fact]) -> bool {
    let part = format!("producer:{name}");
    let mut rows = lesson.steps.iter().filter_map(of).flat_map(|it| &it.rows);
    let did = |event: &str, field: &str| history.iter().any(|it| it.name == event && has(it, field, name));
    rows.any(|row| matches!(&row.kind, RowKind::Messages { left, .. } if *left == part))
        || did("BatchSent", "producer") && !did("Delivered", "reader")
}

/// Whether an earlier lesson has introduced `term`, or this one by the opening of `step`.
fn is_introduced(lesson: &Lesson, step: usize, term: &str) -> bool {
    let is_known_in = |number: u32| glossary::word(term).is_none_or(|word| word.is_known_in(number));
    let has_term = |key: &str| lesson.words.paragraphs(key).concat().contains(term.trim_end_matches('s'));
    let is_in_step = |index: usize| {
        let captions = Captions::of(lesson, index);
        has_term(&captions.key) || index < step && has_term(&captions.after_key())
    };
    is_known_in(lesson.number.saturating_sub(1)) || is_known_in(lesson.number) && (0..=step).any(is_in_step)
}

/// A row that draws the log of `partition` on `broker`.
struct DrawnLog<'a> {
    index: usize,
    partition: &'a TopicPartition,
    broker: NodeId,
    is_leader: bool,
    is_in_sync: bool,
}

struct Context<'a> {
    lesson: &'a Lesson,
    plan: &'a Plan,
    picture: &'a Picture,
    view: &'a ClusterView,
    headlines: &'a [Headline],
    logs: Vec<DrawnLog<'a>>,
}

impl Plan {
    /// Returns the surroundings of `picture`, which this plan has drawn from `view`.
    pub fn surroundings(&self, lesson: &Lesson, picture: &Picture, view: &ClusterView) -> Surroundings {
        let headlines = view.headline();
        let mut logs = Vec::new();
        for (index, row) in self.rows.iter().enumerate() {
            let Some((partition, _)) = &row.columns else { continue };
            let Some(state) = headlines.iter().map(|it| &it.partition).find(|it| it.name == *partition) else {
                continue;
            };
            let (broker, is_in_sync) = match row.source {
                Source::Log => (NodeId(state.leader), false),
                Source::Replica(broker) if state.replicas.contains(&broker) => {
                    // A boundary around some of the ISR would seem to exclude the rest.
                    let is_drawn = |id: &NodeId| self.rows.iter().any(|row| row.source == Source::Replica(*id));
                    (broker, state.isr.contains(&broker) && state.isr.iter().all(is_drawn))
                }
                _ => continue,
            };
            logs.push(DrawnLog { index, partition, broker, is_leader: broker.0 == state.leader, is_in_sync });
        }

        let cx = Context { lesson, plan: self, picture, view, headlines: &headlines, logs };
        Surroundings { overview: self.cast.has_overview.then(|| cx.overview()), links: cx.links() }
    }
}

impl Context<'_> {
    fn overview(&self) -> Overview {
        let cast = &self.plan.cast;
        let mut overview = Overview { nodes: self.nodes(), ..Overview::default() };
        for producer in self.view.writers() {
            let is_application = self.view.applications().any(|it| it.producer.id == producer.id);
            if (!is_application || cast.sources.contains(&producer.id)) && cast.running.contains(&producer.id) {
                overview.producers.push(self.miniature("producer", producer.id, &producer.name, producer.process));
            }
        }
        keep_most(&mut overview.producers, MAX_PRODUCERS);

        let mut consumers = Vec::new();
        for consumer in self.view.consumers().filter(|it| cast.running.contains(&it.id)) {
            if !cast.sources.contains(&consumer.id) {
                consumers.push(self.miniature("consumer", consumer.id, &consumer.name, consumer.process));
            }
        }
        keep_most(&mut consumers, MAX_CONSUMERS);
        for member in consumers {
            let group = self.view.consumers().find(|it| it.name == member.name).and_then(|it| it.group_id.clone());
            let group = group.filter(|_| cast.knows("consumer group") && member.label.is_none()).unwrap_or_default();
            match overview.groups.iter_mut().find(|(name, _)| *name == group) {
                Some((_, members)) => members.push(member),
                None => overview.groups.push((group, vec![member])),
            }
        }
        overview
    }

    fn nodes(&self) -> Vec<Miniature> {
        let cast = &self.plan.cast;
        let drawn = self.plan.rows.iter().find_map(|row| match &row.source {
            Source::Group { topic, .. } => Some(topic),
            _ => row.columns.as_ref().map(|(partition, _)| &partition.topic),
        });
        let partitions = || self.headlines.iter().map(|it| &it.partition);
        let topic = drawn.or_else(|| partitions().map(|it| &it.name.topic).find(|it| !it.starts_with("__")));

        let mut nodes = Vec::new();
        for node in self.view.nodes.iter().filter(|node| node.kind != NodeKind::Controller) {
            let mut broker = self.miniature("broker", node.id, &node.id.to_string(), node.process);
            broker.is_in_focus |= self.logs.iter().any(|log| log.broker == node.id);
            for partition in partitions().filter(|it| Some(&it.name.topic) == topic && cast.knows("partition")) {
                let chip = marks::replica_chip(partition, node.id);
                let chip = chip.filter(|chip| chip.tone == Tone::Leader || cast.knows("replica"));
                broker.replicas.extend(chip.map(|chip| (partition.name.clone(), chip.tone)));
            }
            nodes.push(broker);
        }
        if cast.knows(CONTROLLER) {
            let process = self.view.running_controller().map_or(ProcessState::Down, |node| node.process);
            let mut parties = self.picture.rows.iter().flat_map(places::parties);
            let is_in_focus = parties.any(|(party, _)| party.part.split(':').next() == Some(CONTROLLER));
            let controller = self.miniature(CONTROLLER, NodeId(-1), CONTROLLER, process);
            nodes.push(Miniature { place: Place::Quorum, is_in_focus, ..controller });
        }
        nodes
    }

    fn miniature(&self, kind: &'static str, id: NodeId, name: &str, process: ProcessState) -> Miniature {
        let label = self.lesson.labels.get(name).cloned();
        let is_in_focus = places::in_rows(self.picture, self.view, id).is_some();
        Miniature { kind, name: name.into(), place: Place::Node(id), label, process, is_in_focus, replicas: Vec::new() }
    }

    fn links(&self) -> Vec<Link> {
        let mut links = Vec::new();
        for log in &self.logs {
            self.link_source(log, &mut links);
            self.link_readers(log, &mut links);
        }

        let runs = self.logs.chunk_by(|a, b| a.is_in_sync == b.is_in_sync && a.index + 1 == b.index);
        for run in runs.filter(|run| run[0].is_in_sync && self.plan.cast.knows("in-sync replicas")) {
            let [from, to] = [&run[0], &run[run.len() - 1]].map(|log| self.place(log));
            links.push(Link { kind: LinkKind::InSync, from, to, is_silent: false });
        }
        for pair in self.picture.rows.windows(2) {
            let is_own = pair[0].party.part == "buffer" || pair[0].party.part == pair[1].party.part;
            if is_own && matches!((&pair[0].body, &pair[1].body), (Body::Shelf(_), Body::Messages(_))) {
                let from = pair[1].place(Spot::Left);
                links.push(Link { kind: LinkKind::Holds, from, to: pair[0].place(Spot::Whole), is_silent: false });
            }
        }
        links
    }

    /// Joins `log` to where its records come from: its broker in the row above, its leader, or its producers.
    fn link_source(&self, log: &DrawnLog<'_>, links: &mut Vec<Link>) {
        if let Some(above) = self.picture.rows[..log.index].last()
            && let Body::Messages(messages) = &above.body
            && [format!("broker:{}", log.broker), format!("topic:{}", log.partition.topic)]
                .contains(&messages.other.part)
        {
            let from = above.place(Spot::Right);
            return links.push(Link { kind: LinkKind::Holds, from, to: self.place(log), is_silent: false });
        }

        if !log.is_leader {
            let Some(leader) = self.logs.iter().find(|it| it.is_leader && it.partition == log.partition) else {
                return;
            };
            let is_silent = self.is_silent(leader.broker, log.broker);
            return links.push(Link {
                kind: LinkKind::Fetch,
                from: self.place(leader),
                to: self.place(log),
                is_silent,
            });
        }

        // A producer is joined to every drawn partition of its topic, so that no wire gives its choice away.
        let is_drawn =
            |to: &TopicPartition| to.topic == log.partition.topic && self.logs.iter().any(|it| it.partition == to);
        for producer in self.view.writers() {
            if self.plan.cast.writers.iter().any(|(name, to)| *name == producer.name && is_drawn(to)) {
                let from = places::of(self.picture, self.view, producer.id);
                let is_silent = self.is_silent(producer.id, log.broker);
                links.push(Link { kind: LinkKind::Write, from, to: self.place(log), is_silent });
            }
        }
    }

    /// Joins `log` to the rows of the consumers that fetch from it, which may prefer a follower (KIP-392).
    fn link_readers(&self, log: &DrawnLog<'_>, links: &mut Vec<Link>) {
        for (row, planned) in self.picture.rows.iter().zip(&self.plan.rows) {
            let is_reader = match &planned.columns {
                Some((partition, _)) => partition == log.partition && matches!(row.body, Body::Lane(_)),
                None => matches!(row.body, Body::Shelf(_)) && row.party.part.starts_with("consumer:"),
            };
            if !is_reader || matches!(row.party.tone, Tone::Absent | Tone::Down) {
                continue;
            }

            let consumer = self.view.consumers().find(|it| places::process(self.view, &row.party.part) == Some(it.id));
            let is_assigned = consumer.is_none_or(|it| it.positions.iter().any(|it| it.name == *log.partition));
            let preferred = consumer.and_then(|it| it.read_replicas.iter().find(|(name, _)| name == log.partition));
            if is_assigned && preferred.map_or(log.is_leader, |(_, broker)| *broker == log.broker) {
                let is_silent = self.is_silent(log.broker, consumer.map_or(log.broker, |it| it.id));
                links.push(Link {
                    kind: LinkKind::Fetch,
                    from: self.place(log),
                    to: row.place(Spot::Whole),
                    is_silent,
                });
            }
        }
    }

    fn place(&self, log: &DrawnLog<'_>) -> Place {
        self.picture.rows[log.index].place(Spot::Whole)
    }

    fn is_silent(&self, a: NodeId, b: NodeId) -> bool {
        let runs = |id: NodeId| {
            let client = self.view.clients.iter().map(|it| it.who()).find(|it| it.id == id).map(|it| it.process);
            let process = self.view.node(id).map(|node| node.process).or(client);
            matches!(process, Some(ProcessState::Alive | ProcessState::Stopping))
        };
        !runs(a) || !runs(b) || self.view.links.iter().any(|it| it.cut && [(a, b), (b, a)].contains(&(it.a, it.b)))
    }
}

/// Drops the last of `parts`, first those that are not in focus, until `most` are left.
fn keep_most(parts: &mut Vec<Miniature>, most: usize) {
    while parts.len() > most {
        parts.remove(parts.iter().rposition(|part| !part.is_in_focus).unwrap_or(most));
    }
}

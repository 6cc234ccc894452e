//! The processes that exchange records during a step. They are known in advance, so wires keep their places while it plays.

use lab_common::{
    id::{EventId, NodeId, NodeKind},
    sorted::SortedMap,
};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    machine::Time,
    trace::{EventKind, PipelineEvent},
    view::{Action, ClusterView, ProcessState},
};
use lab_sim::{goal::ObservedEvent, sim::World};

use super::{Captions, Plan, RowKind, places, plan::Source};
use crate::{course::glossary, format::model::Lesson, run::progress::Progress};

#[derive(Clone, Debug, Default)]
pub(super) struct StepParticipants {
    pub exchanges: Vec<Exchange>,
    /// The scenario's clients at the ending. Any other writer is a broker or a console tool.
    pub clients: Vec<NodeId>,
    /// For each row that is a shelf, its holder if it has one.
    pub holders: Vec<Option<ShelfOwner>>,
    /// Whether the controller changes the leader of a drawn partition.
    pub has_election: bool,
    /// Whether a reader is drawn although no row shows what it does with the records.
    pub has_readers: bool,
    /// Each node that has lost power, with the time. Its view cannot tell that from a crash.
    pub power_losses: Vec<(NodeId, Time)>,
    /// The terms, among those that decide what is drawn, that the course has introduced.
    terms: Vec<&'static str>,
}

/// A process's use of a topic or a table.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Exchange {
    pub role: Role,
    pub target: String,
    /// Whether it can be drawn before a prediction without giving the answer away.
    pub is_foreseen: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Role {
    Writer(NodeId),
    Reader(NodeId),
    /// A transaction coordinator, which sends markers.
    Coordinator,
}

/// The owner of the items on a shelf, as the lesson declares it.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum ShelfOwner {
    Client(NodeId),
    /// An application's state store.
    Store(NodeId),
    Group(String),
    Partition(String),
    Table(String),
}

impl StepParticipants {
    pub(super) fn of(lesson: &Lesson, plan: &Plan, ending: &Progress) -> Self {
        let is_drawn_election = |event: &ObservedEvent| {
            let EventKind::PartitionChanged { partition, leader, previous_leader, .. } = &event.kind else {
                return false;
            };
            let mut drawn = plan.rows.iter().flat_map(|row| &row.columns);
            leader != previous_leader && *leader >= 0 && drawn.any(|it| it.0 == *partition)
        };
        let mut participants = Self {
            exchanges: Vec::new(),
            clients: ending
                .evidence
                .view()
                .clients
                .iter()
                .map(|it| it.who())
                .filter(|it| !it.foreign)
                .map(|it| it.id)
                .collect(),
            holders: plan.rows.iter().map(|row| holder(lesson, plan, ending, &row.source)).collect(),
            has_election: plan.events(ending).any(is_drawn_election),
            has_readers: false,
            power_losses: Vec::new(),
            terms: vec!["in-sync replicas", "coordinator"],
        };
        participants.terms.retain(|term| is_introduced(lesson, plan.opening.step, term));

        for event in ObservedEvent::since(&ending.evidence, 0) {
            let (partition, role): (_, fn(NodeId) -> Role) = match &event.kind {
                EventKind::RecordBuffered { partition, .. } | EventKind::BatchSent { partition, .. } => {
                    (partition, Role::Writer)
                }
                EventKind::RecordsRead { partition, .. } => (partition, Role::Reader),
                _ => continue,
            };
            let mut clients = ending.evidence.view().clients.iter().map(|client| client.who());
            let Some(client) = clients.find(|client| client.name == event.node_name) else { continue };

            // A producer sends because the step tells it to. What another client does is an outcome, so only its past
            // may be drawn in advance.
            let is_scripted = client.kind == NodeKind::Producer;
            let is_past = event.number < plan.opening.since;
            let premise = &plan.opening.view;
            let is_still_active = || match is_scripted {
                true => premise.producers().any(|it| it.id == client.id && it.waiting > 0),
                false => places::state(premise, client.id).is_some_and(|it| it != ProcessState::Down),
            };
            if !is_past || is_still_active() {
                participants.add(role(client.id), &partition.topic, is_scripted || is_past);
            }
        }
        participants
    }

    /// Adds what only `world` shows: power losses, and the exchanges from the event with the number `since` on.
    pub(super) fn trace(&mut self, world: &World, since: u64) {
        for (at, action) in world.actions() {
            if let Action::PowerLoss { node } = action {
                self.power_losses.push((*node, *at));
            }
        }

        // For each event, the sender of the request that has caused it, if that brings a record or a row.
        let mut origins: SortedMap<EventId, Role> = SortedMap::default();
        let first = world.events_since(since as usize).next().map(|event| event.id);
        let mut has_begun = false;
        for event in world.events_since(0) {
            let origin = match &event.kind {
                EventKind::Sent(frame) => match ApiKey::from_code(frame.api_key) {
                    Some(ApiKey::WriteTxnMarkers) => Some(Role::Coordinator),
                    Some(ApiKey::Produce | ApiKey::OffsetCommit) | None => Some(Role::Writer(frame.from)),
                    Some(_) => None,
                },
                _ => event.cause.and_then(|cause| origins.get(&cause).copied()),
            };
            if let Some(origin) = origin {
                origins.insert(event.id, origin);
            }
            has_begun |= first == Some(event.id);

            let (role, target) = match &event.kind {
                EventKind::Appended { partition, as_leader: true, .. } => (origin, &partition.topic),
                EventKind::Pipeline(PipelineEvent::Inserted { table, .. }) => (origin, table),
                EventKind::Pipeline(PipelineEvent::RowRead { table, .. }) => (Some(Role::Reader(event.node)), table),
                _ => continue,
            };
            if let Some(role) = role.filter(|_| has_begun) {
                self.add(role, target, false);
            }
        }
    }

    /// Adds the producers that the step tells to send. One that never gets metadata reports no record, and its absence
    /// would give a prediction away.
    pub(crate) fn add_senders(&mut self, world: &World, premise: &ClusterView) {
        for (_, action) in world.actions().iter().filter(|(at, _)| *at >= premise.at) {
            let Action::Produce { producer, topic, .. } = action else { continue };
            let mut producers = premise.clients.iter().map(|it| it.who()).filter(|it| it.kind == NodeKind::Producer);
            let has_writer = self.exchanges.iter().any(|it| matches!(it.role, Role::Writer(_)) && it.target == *topic);
            let is_topic = premise.headline().iter().any(|it| it.partition.name.topic == *topic);

            if let Some(sender) =
                producers.find(|it| producer.map_or(!has_writer, |id| id == it.id)).filter(|_| is_topic)
            {
                self.add(Role::Writer(sender.id), topic, true);
            }
        }
    }

    /// Draws the ISR and every reader, whatever the course has introduced, and the controller if it `has_election`.
    pub(super) fn show_all(&mut self, has_election: bool) {
        self.terms = vec!["in-sync replicas"];
        self.has_readers = true;
        self.has_election = has_election;
    }

    pub(super) fn add(&mut self, role: Role, target: &str, is_foreseen: bool) {
        if !self.exchanges.iter().any(|it| it.role == role && it.target == target) {
            self.exchanges.push(Exchange { role, target: target.into(), is_foreseen });
        }
    }

    pub(super) fn knows(&self, term: &str) -> bool {
        self.terms.contains(&term)
    }

    /// Returns the index of the row that is the shelf of `holder`.
    pub(super) fn shelf(&self, holder: &ShelfOwner) -> Option<usize> {
        self.holders.iter().position(|it| it.as_ref() == Some(holder))
    }

    /// Returns the index of the shelf on which `client` keeps its records, or else that of its `group`.
    pub(crate) fn shelf_of(&self, client: NodeId, group: Option<&String>) -> Option<usize> {
        let own = self.shelf(&ShelfOwner::Client(client)).or_else(|| self.shelf(&ShelfOwner::Store(client)));
        own.or_else(|| self.shelf(&ShelfOwner::Group(group?.clone())))
    }
}

/// Returns the holder of a shelf: its `part`, or else the table or application from which it takes its items.
fn holder(lesson: &Lesson, plan: &Plan, ending: &Progress, source: &Source) -> Option<ShelfOwner> {
    let Source::Declared(index) = source else { return None };
    let opening = &plan.opening;
    let RowKind::Shelf { part, keys, values, .. } = &opening.spec(lesson).rows[*index].kind else { return None };
    let evidence = &ending.evidence;

    let argument = |function: &str| {
        let name = [values].into_iter().chain(keys).find_map(|list| list.argument_of(function))?;
        Some(format!("{function}:{}", name.eval(&ending.variables(lesson).scope(evidence)).ok()?))
    };
    let part = part.as_ref().map(|part| opening.variables.fill(part));
    let part = part.or_else(|| argument("table")).or_else(|| argument("application"))?;
    match part.split_once(':')? {
        ("producer" | "consumer", _) => places::process(evidence.view(), &part).map(ShelfOwner::Client),
        ("application", _) => places::process(evidence.view(), &part).map(ShelfOwner::Store),
        ("group", name) => Some(ShelfOwner::Group(name.into())),
        ("partition", name) => Some(ShelfOwner::Partition(name.into())),
        ("table", name) => Some(ShelfOwner::Table(name.into())),
        _ => None,
    }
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

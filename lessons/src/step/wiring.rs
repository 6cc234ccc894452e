//! Decides which parts of a step's picture are joined by a wire.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::place::{Place, Spot};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, ProcessState},
};

use super::{
    Link, LinkKind, Plan,
    participants::{Role, ShelfOwner},
    picture::{Body, Group, Picture, Row, Tone},
    places,
    plan::Source,
};

/// A row that stores records: the log of `partition` on `broker`, or else a table.
struct Store<'a> {
    index: usize,
    /// The topic or the table.
    name: &'a str,
    partition: Option<&'a TopicPartition>,
    broker: Option<NodeId>,
    is_leader: bool,
    is_in_sync: bool,
}

struct Wiring<'a> {
    plan: &'a Plan,
    picture: &'a Picture,
    view: &'a ClusterView,
    stores: &'a [Store<'a>],
    is_asking: bool,
    links: Vec<Link>,
}

/// Returns the links of `picture`, which `plan` has drawn from `view`. While the step `is_asking` for a prediction, none
/// depends on its outcome.
pub(super) fn links(plan: &Plan, picture: &Picture, view: &ClusterView, is_asking: bool) -> Vec<Link> {
    let headlines = view.headline();
    let mut stores = Vec::new();
    for (index, (row, holder)) in plan.rows.iter().zip(&plan.participants.holders).enumerate() {
        let mut partitions = headlines.iter().map(|it| &it.partition);
        let state = match (&row.source, &row.columns, holder) {
            (Source::Log | Source::Replica(_), Some((name, _)), _) => partitions.find(|it| it.name == *name),
            (.., Some(ShelfOwner::Partition(name))) => partitions.find(|it| it.name.to_string() == *name),
            (.., Some(ShelfOwner::Table(name))) => {
                stores.push(Store { index, name, partition: None, broker: None, is_leader: true, is_in_sync: false });
                None
            }
            _ => None,
        };
        let Some(state) = state else { continue };

        // A boundary around some of the ISR would seem to exclude the rest.
        let is_drawn = |id: &NodeId| plan.rows.iter().any(|row| row.source == Source::Replica(*id));
        let (broker, is_in_sync) = match row.source {
            Source::Replica(broker) if !state.replicas.contains(&broker) => continue,
            Source::Replica(broker) => (broker, state.isr.contains(&broker) && state.isr.iter().all(is_drawn)),
            _ => (NodeId(state.leader), false),
        };
        let is_leader = broker.0 == state.leader;
        let partition = Some(&state.name);
        stores.push(Store { index, name: &state.name.topic, partition, broker: Some(broker), is_leader, is_in_sync });
    }

    let mut wiring = Wiring { plan, picture, view, stores: &stores, is_asking, links: Vec::new() };
    wiring.add_areas();
    for store in &stores {
        wiring.add_replication(store);
        wiring.add_lanes(store);
    }
    for store in &stores {
        wiring.add_exchanges(store);
    }
    for row in &picture.rows {
        if let Body::Group(group) = &row.body {
            wiring.add_group(row, group);
        }
    }
    wiring.add_voters();
    wiring.links
}

impl Wiring<'_> {
    /// Joins two parts, between which these `processes` talk. A shared wire is silent only if all its users are.
    fn add(&mut self, kind: LinkKind, from: Place, to: Place, processes: [Option<NodeId>; 2]) {
        let view = self.view;
        let runs = |id: &NodeId| {
            id.0 >= 0 && !matches!(places::state(view, *id), Some(ProcessState::Down | ProcessState::Paused))
        };
        let is_cut = self.is_cut(processes);
        let is_silent = is_cut || !processes.iter().flatten().all(runs);
        let cut_from = processes[0].filter(|_| is_cut).map(|id| match kind {
            LinkKind::Control => "the controller".to_owned(),
            _ => view.name(id),
        });

        let is_same_kind = |link: &Link| link.kind == kind || link.kind == LinkKind::Holds;
        match self.links.iter_mut().find(|link| is_same_kind(link) && link.from == from && link.to == to) {
            Some(link) => {
                link.is_silent &= is_silent;
                link.cut_from.take_if(|_| !is_cut);
            }
            None => self.links.push(Link { kind, from, to, is_silent, cut_from }),
        }
    }

    fn is_cut(&self, processes: [Option<NodeId>; 2]) -> bool {
        self.view.links.iter().any(|it| it.cut && [it.a, it.b].iter().all(|id| processes.contains(&Some(*id))))
    }

    fn place(&self, row: usize) -> Place {
        self.picture.rows[row].place(Spot::Whole)
    }

    /// Returns the users of the topic or table `name` that may be drawn.
    fn roles(&self, name: &str) -> Vec<Role> {
        let is_yet_to_come =
            |id: &NodeId| self.plan.participants.clients.contains(id) && self.view.known(*id).is_none();
        let exists = |role: &Role| !matches!(role, Role::Writer(id) | Role::Reader(id) if is_yet_to_come(id));
        let exchanges = self.plan.participants.exchanges.iter().filter(|it| it.is_foreseen || !self.is_asking);
        exchanges.filter(|it| it.target == name).map(|it| it.role).filter(exists).collect()
    }

    fn add_areas(&mut self) {
        let runs = self.stores.chunk_by(|a, b| a.is_in_sync == b.is_in_sync && a.index + 1 == b.index);
        for run in runs.filter(|run| run[0].is_in_sync && self.plan.participants.knows("in-sync replicas")) {
            self.add(LinkKind::InSync, self.place(run[0].index), self.place(run[run.len() - 1].index), [None; 2]);
        }

        for (index, [above, below]) in self.picture.rows.array_windows().enumerate() {
            let holds = |part: &str, log: &Store<'_>| {
                part.strip_prefix("topic:") == Some(log.name) || places::process(self.view, part) == log.broker
            };
            let store = self.stores.iter().find(|store| store.index == index + 1);
            match (&above.body, &below.body) {
                (Body::Shelf(_), Body::Messages(_))
                    if ["buffer", &below.participant.part].contains(&&*above.participant.part) =>
                {
                    self.add(LinkKind::Holds, below.place(Spot::Left), self.place(index), [None; 2]);
                }
                (Body::Messages(it), Body::Log(_)) if store.is_some_and(|log| holds(&it.other.part, log)) => {
                    self.add(LinkKind::Holds, above.place(Spot::Right), self.place(index + 1), [None; 2]);
                }
                _ => {}
            }
        }
    }

    /// Joins a replica to the broker that it takes for its leader, and to the controller if that takes part.
    fn add_replication(&mut self, log: &Store<'_>) {
        let (&Source::Replica(broker), Some(partition)) = (&self.plan.rows[log.index].source, log.partition) else {
            return;
        };
        let controller = places::controller(self.picture);
        let active = self.view.active_controller().map(|node| node.id);
        let has_cut = self.stores.iter().any(|it| self.is_cut([active, it.broker]));
        if controller != Place::Quorum || has_cut || self.plan.participants.has_election && !self.is_asking {
            self.add(LinkKind::Control, controller, self.place(log.index), [active, log.broker]);
        }

        let mut replicas = self.stores.iter().filter(|it| it.partition == log.partition);
        let followed = self.view.replica(broker, partition).map(|it| NodeId(it.leader));
        let followed = followed.filter(|id| id.0 >= 0 && self.is_up(broker));
        let leader = followed.or_else(|| replicas.clone().find(|it| it.is_leader)?.broker);
        if let Some(leader) = leader.filter(|id| *id != broker) {
            let row = replicas.find(|it| it.broker == Some(leader)).map(|it| self.place(it.index));
            let kind = if row.is_some() { LinkKind::Replicate } else { LinkKind::Fetch };
            let from = row.unwrap_or_else(|| places::of(self.picture, self.view, leader));
            self.add(kind, from, self.place(log.index), [Some(leader), log.broker]);
        }
    }

    /// In a controlled shutdown, a broker serves its partitions until it learns of their new leaders.
    fn is_up(&self, id: NodeId) -> bool {
        matches!(places::state(self.view, id), Some(ProcessState::Alive | ProcessState::Stopping))
    }

    /// Joins `log` to the rows of the consumers that fetch from it, which may prefer a follower (KIP-392).
    fn add_lanes(&mut self, log: &Store<'_>) {
        let Some(partition) = log.partition else { return };
        let is_lane = |index: usize| {
            matches!(self.picture.rows[index].body, Body::Lane(_))
                && self.plan.rows[index].columns.as_ref().is_some_and(|it| it.0 == *partition)
        };
        let lanes: Vec<usize> = (0..self.plan.rows.len()).filter(|index| is_lane(*index)).collect();

        for (index, row) in self.picture.rows.iter().enumerate() {
            let is_shelf = matches!(row.body, Body::Shelf(_)) && row.participant.part.starts_with("consumer:");
            let is_reader = lanes.contains(&index) || is_shelf && lanes.is_empty();
            if !is_reader || matches!(row.participant.tone, Tone::Absent | Tone::Down) {
                continue;
            }

            let reader = places::process(self.view, &row.participant.part);
            let consumer = self.view.consumers().find(|it| reader == Some(it.id));
            let position = consumer.and_then(|it| it.positions.iter().find(|it| it.name == *partition));
            let is_assigned = consumer.is_none() || position.is_some();
            let preferred = consumer.and_then(|it| it.read_replicas.iter().find(|(name, _)| name == partition));
            if is_assigned && preferred.map_or(log.is_leader, |(_, broker)| Some(*broker) == log.broker) {
                self.add(LinkKind::Fetch, self.place(log.index), self.place(index), [log.broker, reader]);
            }
        }
    }

    /// Joins `store` to its topic's users. Each gets a wire for every drawn partition, so that none gives a choice away.
    fn add_exchanges(&mut self, store: &Store<'_>) {
        let place = self.place(store.index);
        for role in self.roles(store.name) {
            match role {
                Role::Writer(id) if self.is_target(store, id) => self.add_writer(store, id),
                Role::Reader(id)
                    if store.is_leader
                        && let Some(to) = self.inlet(store, id) =>
                {
                    self.add(LinkKind::Fetch, place.clone(), to, [store.broker, Some(id)]);
                }
                Role::Coordinator if store.is_leader => {
                    self.add(
                        LinkKind::Write,
                        places::transaction_coordinator(self.picture),
                        place.clone(),
                        [store.broker, None],
                    );
                }
                _ => {}
            }
        }
    }

    /// Whether `writer` sends to `store`. Until it refreshes its metadata, a producer stays with a deposed leader.
    fn is_target(&self, store: &Store<'_>, writer: NodeId) -> bool {
        let known = self.view.writers().find(|it| it.id == writer).map_or(&[][..], |it| &it.leaders);
        let is_stale = |it: &&Store<'_>| {
            let Some((broker, partition)) = it.broker.zip(it.partition) else { return false };
            let claims = self.is_up(broker) && self.view.replica(broker, partition).is_some_and(|log| log.is_leader);
            claims && !it.is_leader && known.contains(&broker)
        };
        let stale = self.stores.iter().filter(|it| it.partition == store.partition).find(is_stale);
        stale.map_or(store.is_leader, |stale| stale.index == store.index)
    }

    fn add_writer(&mut self, store: &Store<'_>, writer: NodeId) {
        let from = places::outlet(self.plan, self.picture, self.view, writer, store.broker, store.name);
        let mut cards: Vec<_> = self.picture.rows.iter().flat_map(places::participants).collect();
        cards.retain(|(it, _)| store.partition.is_some() && (it.part == "partitioner" || it.part.starts_with("key:")));

        if cards.is_empty() {
            // Beyond a row of messages, the record has crossed the network.
            let sender = (!matches!(from, Place::Row(_, Spot::Right))).then_some(writer);
            self.add(LinkKind::Write, from.clone(), self.place(store.index), [sender, store.broker]);
        }
        for (_, card) in cards {
            self.add(LinkKind::Write, from.clone(), card.clone(), [Some(writer), None]);
            self.add(LinkKind::Write, card, self.place(store.index), [Some(writer), store.broker]);
        }
    }

    /// Returns the part at which `reader` receives the records of `store`, unless that is a lane or of no concern.
    fn inlet(&self, store: &Store<'_>, reader: NodeId) -> Option<Place> {
        let process = places::of(self.picture, self.view, reader);
        let Some(partition) = store.partition else { return Some(process) };
        let consumer = self.view.consumers().find(|it| it.id == reader)?;
        let has_lane = self.plan.rows.iter().any(|row| {
            matches!(&row.source, Source::Lane { reader, .. } if *reader == consumer.name)
                && row.columns.as_ref().is_some_and(|it| it.0 == *partition)
        });
        let own = || consumer.positions.iter().filter(|it| it.name.topic == store.name);
        let reads_others = own().next().is_some() && own().all(|it| it.name != *partition);
        if has_lane || reads_others {
            return None;
        }

        let shelf = self.plan.participants.shelf_of(reader, consumer.group_id.as_ref()).map(|row| self.place(row));
        let has_output = self.stores.iter().any(|it| self.roles(it.name).contains(&Role::Writer(reader)));
        shelf.or((has_output || self.plan.participants.has_readers).then_some(process))
    }

    /// Joins a group's partitions to their producers, and its members to their coordinator.
    fn add_group(&mut self, row: &Row, group: &Group) {
        let has_log = self.stores.iter().any(|store| store.name == group.topic);
        for role in self.roles(&group.topic) {
            let (Role::Writer(id), false) = (role, has_log) else { continue };
            for queue in group.queues.iter().filter(|queue| queue.exists) {
                let from = places::of(self.picture, self.view, id);
                self.add(LinkKind::Feed, from, row.place(Spot::Item(queue.name.clone())), [Some(id), None]);
            }
        }

        let Some(coordinator) = places::coordinator(self.plan, self.picture, group) else { return };
        for (member, place) in places::participants(row) {
            if let Some(id) = places::process(self.view, &member.part).filter(|_| member.tone != Tone::Absent) {
                self.add(LinkKind::Membership, place, coordinator.clone(), [Some(id), None]);
            }
        }
    }

    /// Joins the controllers that have a row: each pair for votes, and the active one to the others for its log.
    fn add_voters(&mut self) {
        for (a, first) in self.plan.rows.iter().enumerate() {
            for (b, second) in self.plan.rows.iter().enumerate().filter(|(b, _)| a != *b) {
                let (Source::Metadata { controller: from, .. }, Source::Metadata { controller: to, .. }) =
                    (&first.source, &second.source)
                else {
                    continue;
                };
                if a < b {
                    self.add(LinkKind::Control, self.place(a), self.place(b), [Some(*from), Some(*to)]);
                }
                if self.picture.rows[a].participant.tone == Tone::Leader {
                    self.add(LinkKind::Replicate, self.place(a), self.place(b), [Some(*from), Some(*to)]);
                }
            }
        }
    }
}

//! Completes a question's rows, so that the picture has every part and setting that the text names.

use lab_common::{
    id::{NodeId, NodeKind},
    text::{capitalize, count},
};
use lab_picture::place::Place;
use lab_runtime::{trace::Names, view::ClusterView};

use super::{QuestionPicture, frame::find};
use crate::{
    questions::focus::Shown,
    step::{
        Surroundings, marks,
        picture::{Body, Card, Participant, Picture, Row, Tone},
        places,
    },
};

/// The IDs of the rows that this module adds.
const TITLE: &str = "title";
const OTHERS: &str = "others";

impl QuestionPicture {
    pub(super) fn add_parts(&self, picture: &mut Picture, surroundings: &mut Surroundings, view: &ClusterView) {
        // An empty line above the rows would only hold a countdown, which a question does not have.
        surroundings.actors.take_if(|actors| actors.is_empty());
        let actors = surroundings.actors.iter_mut().flatten();
        for actor in actors {
            let Place::Node(id) = actor.place else { continue };
            actor.participant = self.participant(view, id);
        }
        for row in picture.rows.iter_mut().filter(|row| matches!(row.body, Body::Log(_))) {
            let condition = places::process(view, &row.participant.part).and_then(|id| condition(view, id));
            if let Some(condition) = condition.filter(|_| row.participant.tone != Tone::Down) {
                row.participant.state += &format!(", {condition}");
            }
        }

        let named = self.mentions.nodes.iter().copied().chain(self.clients(view).into_iter().map(|it| it.id));
        let mut missing: Vec<NodeId> = Vec::new();
        for id in named {
            if !is_drawn(picture, surroundings, view, id) && !missing.contains(&id) && view.kind(id).is_some() {
                missing.push(id);
            }
        }
        let card = |id: &NodeId| Card {
            name: id.to_string(),
            participant: self.participant(view, *id),
            gauge: None,
            chips: Vec::new(),
        };
        if !missing.is_empty() {
            picture.rows.push(cards(OTHERS, Participant::default(), missing.iter().map(card).collect()));
        }

        if !picture.rows.is_empty() {
            let title = self.title(picture, surroundings, view);
            picture.rows.insert(0, cards(TITLE, title, Vec::new()));
        }
    }

    /// Describes a server or a client. A setting that the question states replaces the client's own.
    fn participant(&self, view: &ClusterView, id: NodeId) -> Participant {
        let stated = self.stated_acks().cloned();
        let producer = view.producers().find(|it| it.id == id);
        let own = producer.filter(|it| !it.acks.is_empty()).map(|it| format!("acks={}", it.acks));
        let acks = stated.or(own).map(|setting| format!("`{setting}`")).unwrap_or_default();

        let (kind, name, usual) = match view.known(id) {
            Some((NodeKind::Producer, name)) => ("producer", name.to_owned(), acks),
            Some((NodeKind::Consumer, name)) => ("consumer", name.to_owned(), pace(view, id)),
            Some((NodeKind::Application, name)) => ("application", name.to_owned(), String::new()),
            Some((NodeKind::Controller, _)) => return view.node(id).map(marks::voter).unwrap_or_default(),
            Some(_) => ("broker", id.to_string(), self.broker_role(view, id)),
            None => ("producer", String::new(), acks),
        };
        let (state, tone) = match places::state(view, id).and_then(marks::process_state) {
            Some((state, tone)) if kind == "producer" && !usual.is_empty() => (format!("{state}, {usual}"), tone),
            Some((state, tone)) => (state.into(), tone),
            None => (usual, Tone::Plain),
        };
        let label = self.labels.get(&name).cloned().unwrap_or_else(|| capitalize(format!("{kind} {name}").trim()));
        Participant { part: format!("{kind}:{name}"), name: label, state, tone }
    }

    /// Returns the question's `acks` setting, unless it compares several.
    fn stated_acks(&self) -> Option<&String> {
        let mut stated = self.mentions.settings.iter().filter(|setting| setting.starts_with("acks="));
        let first = stated.next();
        if stated.next().is_some() { None } else { first }
    }

    /// Returns the state of a running broker that has no row.
    fn broker_role(&self, view: &ClusterView, broker: NodeId) -> String {
        let partition = self.focus.partition.as_ref().and_then(|name| find(view, name));
        let role = partition.map(|it| match marks::replica_chip(&it, broker) {
            Some(chip) => format!("{} of {}", if chip.tone == Tone::Leader { "leader" } else { "follower" }, it.name),
            None => "no replica".into(),
        });
        let is_relevant = self.shows(Shown::Replicas) || self.shows(Shown::Log);
        capitalize(&Vec::from_iter(role.filter(|_| is_relevant).into_iter().chain(condition(view, broker))).join(", "))
    }

    /// Names the subject, with the facts about it that no row shows.
    fn title(&self, picture: &Picture, surroundings: &Surroundings, view: &ClusterView) -> Participant {
        let partition = self.focus.partition.as_ref().and_then(|name| find(view, name));
        let has_replicas = picture.rows.iter().any(|row| row.id.starts_with("broker:"));
        let mut facts = Vec::new();

        let mut settings = self.mentions.settings.clone();
        let actors = Vec::from_iter(surroundings.actors.iter().flatten().map(|actor| &actor.participant.state));
        settings.retain(|setting| !actors.iter().any(|state| state.contains(&format!("`{setting}`"))));
        let is_stated = settings.iter().any(|setting| setting.starts_with("min.insync.replicas="));
        if let Some(partition) = partition.as_ref().filter(|_| self.shows(Shown::MinIsr) && !is_stated) {
            settings.push(format!("min.insync.replicas={}", partition.min_insync_replicas));
        }
        facts.extend(settings.iter().map(|setting| format!("`{setting}`")));

        if let Some(partition) = &partition {
            let list = |ids: &[NodeId]| Vec::from_iter(ids.iter().map(NodeId::to_string)).join(", ");
            if has_replicas && !partition.adding.is_empty() {
                facts.push(format!("Adding {}", list(&partition.adding)));
            }
            if has_replicas && partition.leader < 0 && !partition.elr.is_empty() {
                facts.push(format!("Eligible leader replicas: {}", list(&partition.elr)));
            }
        }

        let has_row = |kinds: &[&str]| picture.rows.iter().any(|row| kinds.iter().any(|it| row.id.starts_with(it)));
        let is_about_group = self.shows(Shown::Committed) || self.shows(Shown::Group) || self.shows(Shown::Lag);
        for group in view.groups().into_iter().filter(|_| !has_row(&["group:", "piles:", "shares:"])) {
            if self.mentions.groups.contains(&group.id)
                || is_about_group && self.focus.group.as_ref() == Some(&group.id)
            {
                facts.push(format!(
                    "Group {} has {}",
                    group.id.replace('`', "'"),
                    count(group.members.len(), "member")
                ));
            }
        }

        // A cut between two rows has its own label.
        for link in &view.links {
            let is_row = |id| picture.rows.iter().any(|row| places::process(view, &row.participant.part) == Some(id));
            let is_shown = [link.a, link.b].into_iter().all(|id| is_drawn(picture, surroundings, view, id));
            let ends = format!("The link between {} and {}", view.name(link.a), view.name(link.b));
            if is_shown && !link.cut {
                facts.push(format!("{ends} adds {} ms", link.extra_ms));
            } else if is_shown && self.mentions.nodes.contains(&link.a) && !(is_row(link.a) && is_row(link.b)) {
                facts.push(format!("{ends} is cut"));
            }
        }

        // A log's row has the partition's name already.
        let is_named =
            |name| has_replicas || self.mentions.partitions.contains(name) && !has_row(&["log:", "group:", "piles:"]);
        let name = partition.as_ref().map(|it| &it.name).filter(|name| is_named(*name)).map(ToString::to_string);
        let name = name.unwrap_or_default();
        Participant { part: format!("partition:{name}"), name, state: facts.join(" · "), tone: Tone::Plain }
    }

    /// Counts the parts of the cluster that the picture leaves out.
    pub(super) fn omitted(&self, picture: &Picture, surroundings: &Surroundings, view: &ClusterView) -> Vec<String> {
        let servers = view.nodes.iter().map(|node| (node.id, node.kind));
        let all = Vec::from_iter(servers.chain(view.clients.iter().map(|it| (it.who().id, it.who().kind))));
        let kinds = [
            (&[NodeKind::Broker, NodeKind::Combined][..], "broker"),
            (&[NodeKind::Controller], "controller"),
            (&[NodeKind::Producer], "producer"),
            (&[NodeKind::Consumer], "consumer"),
            (&[NodeKind::Application], "application"),
        ];
        // The card "Controller" stands for the active one.
        let has_controller = surroundings.actors.iter().flatten().any(|it| it.participant.part == places::CONTROLLER);
        let active = view.active_controller().filter(|_| has_controller).map(|node| node.id);
        let is_missing = |id| Some(id) != active && !is_drawn(picture, surroundings, view, id);
        let omitted = |(kinds, noun): (&[NodeKind], &str)| {
            let missing = all.iter().filter(|(id, kind)| kinds.contains(kind) && is_missing(*id));
            Some(missing.count()).filter(|missing| *missing > 0).map(|missing| count(missing, noun))
        };
        kinds.into_iter().filter_map(omitted).collect()
    }
}

fn cards(id: &str, participant: Participant, cards: Vec<Card>) -> Row {
    Row { id: id.into(), participant, axis: None, body: Body::Cards(cards), notes: Vec::new() }
}

fn is_drawn(picture: &Picture, surroundings: &Surroundings, view: &ClusterView, id: NodeId) -> bool {
    let is_actor = surroundings.actors.iter().flatten().any(|actor| actor.place == Place::Node(id));
    is_actor || places::in_rows(picture, view, id).is_some()
}

/// Returns what is wrong with a running broker, as its log and its metrics would report it.
fn condition(view: &ClusterView, id: NodeId) -> Option<String> {
    let node = view.node(id)?;
    let broker = node.broker.as_ref()?;
    if broker.directories.iter().any(|directory| directory.is_offline) {
        Some("a disk has failed".into())
    } else if broker.storage_error.is_some() {
        Some("disk error".into())
    } else {
        // The label of a cut says why the broker is fenced, and needs the space on a phone.
        let is_cut = view.links.iter().any(|link| link.cut && [link.a, link.b].contains(&id));
        (marks::is_fenced(view, id) && !is_cut).then(|| "fenced".into())
    }
}

/// Returns the time that a consumer takes for each record, if that is noticeable.
fn pace(view: &ClusterView, id: NodeId) -> String {
    let slow = view.consumers().find(|it| it.id == id && it.processing_ms > 1);
    slow.map(|it| format!("{} ms per record", it.processing_ms)).unwrap_or_default()
}

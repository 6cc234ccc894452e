//! The wires between a step's rows, and the actors at their ends that no row draws.

use lab_common::{id::NodeKind, order::Order, text::capitalize};
use lab_picture::{
    activity::{Channel, Content},
    frame::Flight,
    place::{Place, Spot},
};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, ProcessState},
};

use super::{
    Captions, Plan, marks,
    participants::{Exchange, Role},
    picture::{Body, Participant, Picture, Row, Tone},
    places,
    places::CONTROLLER,
    wiring,
};
use crate::{format::model::Lesson, run::progress::Progress};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Surroundings {
    /// The parts beside the rows, or else in the line above them, which also takes a countdown. Scenes and traffic have
    /// no such line.
    pub actors: Option<Vec<Actor>>,
    pub links: Vec<Link>,
    /// Whether the step needs room to the left of its rows, and to their right, at any of its moments.
    pub sides: [bool; 2],
}

#[derive(Clone, Debug, PartialEq)]
pub struct Actor {
    pub participant: Participant,
    pub place: Place,
    pub is_left: bool,
    /// The ID of the row beside which it stands.
    pub row: String,
}

/// A relation between two parts.
#[derive(Clone, Debug, PartialEq)]
pub struct Link {
    pub kind: LinkKind,
    pub from: Place,
    pub to: Place,
    /// Whether the network is cut, or a process at one end is not running.
    pub is_silent: bool,
    /// The name of the process at the start, if the network is cut.
    pub cut_from: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkKind {
    Write,
    /// A producer writes to a partition in a group's row.
    Feed,
    /// A consumer fetches from a log, or a follower from a leader that has no row.
    Fetch,
    /// A follower fetches from its leader's row.
    Replicate,
    /// A controller exchanges heartbeats, metadata or votes with a node.
    Control,
    /// A member sends heartbeats to its group's coordinator.
    Membership,
    /// A participant of a row of messages holds the neighbouring row.
    Holds,
    /// The rows from one to the other are in the ISR.
    InSync,
}

/// One wire of a flight's way.
pub struct Leg {
    /// The wire's index among the links.
    pub link: usize,
    pub is_backwards: bool,
}

impl Actor {
    /// Whether it is a card that a row declares.
    pub fn is_card(&self) -> bool {
        matches!(self.place, Place::Row(..))
    }
}

impl LinkKind {
    /// Whether its actor stands to the left of the rows. A log's records come and go on its right, where it grows.
    fn is_left(self) -> bool {
        matches!(self, Self::Feed | Self::Control)
    }
}

impl Surroundings {
    /// Returns the wires on which `flight` travels from one part to another, if they are drawn.
    pub fn way(&self, flight: &Flight) -> Option<Vec<Leg>> {
        let Flight { transfer, from, to, via, .. } = flight;
        let is_control = matches!(transfer.channel, Channel::ToController | Channel::FromController)
            || matches!((from, to), (Place::Row(_, Spot::Head), Place::Row(_, Spot::Head)));
        let is_record = matches!(transfer.content, Content::Tile(_) | Content::Records { .. });
        let find = |from: &Place, to: &Place| {
            self.links.iter().position(|link| {
                let is_fit = link.kind != LinkKind::InSync && is_control == (link.kind == LinkKind::Control);
                is_fit && is_within(from, &link.from) && is_within(to, &link.to)
            })
        };
        // Only a message, such as an acknowledgement, travels against an arrow.
        let leg = |from: &Place, to: &Place| match find(from, to) {
            Some(link) => Some(Leg { link, is_backwards: false }),
            None => find(to, from).filter(|_| !is_record).map(|link| Leg { link, is_backwards: true }),
        };

        Some(match via {
            Some(via) => vec![leg(from, via)?, leg(via, to)?],
            None => vec![leg(from, to)?],
        })
    }
}

/// Whether `place` is the `end` of a link, or lies in it.
fn is_within(place: &Place, end: &Place) -> bool {
    match end {
        Place::Row(row, Spot::Whole) => place.spot_in(row).is_some(),
        Place::Row(row, Spot::Right) => matches!(place.spot_in(row), Some(Spot::Right | Spot::Inbox)),
        _ => place == end,
    }
}

/// Returns the cards of producers and of the controller in a picture of logs, unless their row has a title.
fn wired_cards(picture: &Picture) -> Vec<Actor> {
    let has_log = picture.rows.iter().any(|row| matches!(row.body, Body::Log(_)));
    let is_deck = |row: &&Row| has_log && matches!(row.body, Body::Cards(_)) && row.participant.name.is_empty();
    let cards = picture.rows.iter().filter(is_deck).flat_map(places::participants);

    let wired =
        cards.filter(|(participant, _)| participant.part == CONTROLLER || participant.part.starts_with("producer:"));
    let actor = |(participant, place): (&Participant, Place)| Actor {
        participant: participant.clone(),
        place,
        is_left: participant.part == CONTROLLER,
        row: String::new(),
    };
    wired.map(actor).collect()
}

/// Puts each of `actors` beside the middle one of the rows that it is joined to, by the first of `links` that has any.
/// Those of the premise come first, so that an actor stays where it is when its wire moves to a new leader.
fn assign_rows(actors: &mut [Actor], picture: &Picture, links: [&[Link]; 2]) {
    let joined = |actor: &Actor| {
        let rows = |links: &[Link]| {
            let own = links.iter().filter(|link| link.from == actor.place || link.to == actor.place);
            let ends = Vec::from_iter(own.flat_map(|link| [&link.from, &link.to]).filter(|end| **end != actor.place));
            let is_joined = |index: &usize| ends.iter().any(|end| end.spot_in(&picture.rows[*index].id).is_some());
            Vec::from_iter((0..picture.rows.len()).filter(is_joined))
        };
        links.into_iter().map(rows).find_map(|rows| rows.get(rows.len().saturating_sub(1) / 2).copied())
    };
    let mut indices = Vec::from_iter(actors.iter().map(joined));

    // Cards are higher than rows, so all actors on their side stand in one column.
    for is_left in [false, true] {
        let side = Vec::from_iter((0..actors.len()).filter(|at| actors[*at].is_left == is_left));
        let first_log = picture.rows.iter().position(|row| matches!(row.body, Body::Log(_)));
        let common = side.iter().find_map(|at| indices[*at]).or(first_log);
        let has_card = side.iter().any(|at| actors[*at].is_card());
        for at in side {
            indices[at] = indices[at].filter(|_| !has_card).or(common);
        }
    }

    for (actor, index) in actors.iter_mut().zip(indices) {
        actor.row = picture.rows.get(index.unwrap_or_default()).map(|row| row.id.clone()).unwrap_or_default();
    }
}

impl Plan {
    /// Returns the surroundings of `picture`, which this plan has drawn from `view`.
    pub fn surroundings(&self, lesson: &Lesson, picture: &Picture, view: &ClusterView) -> Surroundings {
        if picture.rows.iter().any(|row| matches!(row.body, Body::Scene(_) | Body::Traffic(_) | Body::Tiers(_))) {
            return Surroundings::default();
        }

        let is_asking = self.opening.spec(lesson).right.is_some() && view.at <= self.opening.view.at;
        let links = wiring::links(self, picture, view, is_asking);
        let mut actors: Vec<Actor> = Vec::new();
        for link in &links {
            for place in [&link.from, &link.to] {
                if !matches!(place, Place::Row(..)) && actors.iter().all(|actor| actor.place != *place) {
                    let participant = self.actor(lesson, view, place);
                    actors.push(Actor {
                        participant,
                        place: place.clone(),
                        is_left: link.kind.is_left(),
                        row: String::new(),
                    });
                }
            }
        }
        // An actor keeps its place when its wire moves to another row.
        let is_actor = |it: &Exchange, actor: &Actor| matches!(it.role, Role::Writer(id) | Role::Reader(id) if actor.place == Place::Node(id));
        actors.order_by_key(|actor| self.participants.exchanges.iter().position(|it| is_actor(it, actor)));

        actors.extend(wired_cards(picture));
        let at_premise = wiring::links(self, picture, &self.opening.view, false);
        assign_rows(&mut actors, picture, [&at_premise, &links]);

        // A group leaves room for the callouts on its members.
        let has_item = |row: &Row| row.notes.iter().any(|note| note.item.is_some());
        let has_group = picture.rows.iter().any(|row| matches!(row.body, Body::Group(_)) && has_item(row));
        let has_actor = |is_left: bool| actors.iter().any(|it| it.is_left == is_left);
        let sides = [self.sides[0] || has_actor(true), self.sides[1] || has_actor(false) || has_group];
        Surroundings { actors: Some(actors), links, sides }
    }

    /// Notes on which sides actors have appeared by the `ending`, so that the rows leave room for them from the start.
    pub(super) fn reserve_sides(&mut self, lesson: &Lesson, ending: &Progress) {
        self.sides = self.surroundings(lesson, &self.draw(lesson, ending, true), ending.evidence.view()).sides;
    }

    /// Returns the participant at `place`, under the lesson's name for it.
    pub(super) fn actor(&self, lesson: &Lesson, view: &ClusterView, place: &Place) -> Participant {
        let (kind, name, process) = match place {
            Place::Node(id) => {
                let (kind, name) = match view.known(*id) {
                    Some((NodeKind::Producer, name)) => ("producer", name.into()),
                    Some((NodeKind::Consumer, name)) => ("consumer", name.into()),
                    Some((NodeKind::Application, name)) => ("application", name.into()),
                    Some((NodeKind::Broker | NodeKind::Combined, _)) => ("broker", id.to_string()),
                    _ => {
                        return Participant {
                            part: "producer".into(),
                            name: "Console producer".into(),
                            ..Participant::default()
                        };
                    }
                };
                (kind, name, places::state(view, *id))
            }
            Place::Above(name) => {
                return Participant {
                    part: "coordinator".into(),
                    name: capitalize(name.replace('-', " ").trim()),
                    ..Participant::default()
                };
            }
            _ => (CONTROLLER, String::new(), view.running_controller().map(|node| node.process)),
        };

        let part = if name.is_empty() { kind.into() } else { format!("{kind}:{name}") };
        let captions = Captions::of(lesson, self.opening.step);
        let renamed = |id: &str| {
            let fields = captions.named("name", id, &self.opening.variables)?;
            Some(self.opening.variables.fill(fields.first()?)).filter(|name| !name.is_empty())
        };
        let label = renamed(&part).or_else(|| lesson.labels.get(&name).cloned());
        let label = label.or_else(|| renamed(&format!("lane:{name}")));

        let (state, tone) = match process {
            // A client that is not running may never have been started.
            Some(ProcessState::Down) if kind != "broker" => ("Not running", Tone::Absent),
            Some(ProcessState::Paused) => ("Frozen", Tone::Bad),
            _ => marks::process_state(process.unwrap_or(ProcessState::Down)).unwrap_or_default(),
        };
        Participant {
            name: label.unwrap_or_else(|| capitalize(part.replace(':', " ").trim())),
            part,
            state: state.into(),
            tone,
        }
    }
}

//! The wires between a step's rows, and the actors at their ends that no row draws.

use lab_common::id::NodeKind;
use lab_picture::{
    Order,
    activity::{Channel, Content},
    frame::Flight,
    place::{Place, Spot},
};
use lab_runtime::{
    trace::Names,
    view::{ClusterView, ProcessState},
};

use super::{
    Captions, Plan,
    cast::{Exchange, Holder, Role},
    draw::capitalized,
    marks,
    picture::{Body, Party, Picture, Tone},
    places::{self, CONTROLLER},
    plan::Source,
    wiring,
};
use crate::Lesson;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Surroundings {
    /// The parts in the line above the rows, which also takes a countdown. Scenes and traffic have no such line.
    pub actors: Option<Vec<Actor>>,
    pub links: Vec<Link>,
    /// Whether the step's rows can have wires beside them, at any of its moments.
    pub has_gutter: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Actor {
    pub party: Party,
    pub place: Place,
    /// Whether it stands on the left, because its wires run there.
    pub is_left: bool,
}

/// A relation between two parts.
#[derive(Clone, Debug, PartialEq)]
pub struct Link {
    pub kind: LinkKind,
    pub from: Place,
    pub to: Place,
    /// Whether the network is cut, or a process at one end is not running.
    pub is_silent: bool,
    pub is_cut: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkKind {
    Write,
    /// A producer writes to a partition in a group's row.
    Feed,
    /// A follower or a consumer fetches from a log.
    Fetch,
    /// The same, from one column of a log to that of its only lane, directly below.
    Drop,
    /// A controller exchanges heartbeats, metadata or votes with a node.
    Control,
    /// A member sends heartbeats to its group's coordinator.
    Membership,
    /// A party of a row of messages holds the neighbouring row.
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

impl LinkKind {
    /// Whether the wire runs along the left of the rows. A log's records come and go on its right, where it grows.
    pub fn is_left(self) -> bool {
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

impl Plan {
    /// Returns the surroundings of `picture`, which this plan has drawn from `view`.
    pub fn surroundings(&self, lesson: &Lesson, picture: &Picture, view: &ClusterView) -> Surroundings {
        if picture.rows.iter().any(|row| matches!(row.body, Body::Scene(_) | Body::Traffic(_))) {
            return Surroundings::default();
        }

        let is_asking = self.opening.direction(lesson).right.is_some() && view.at <= self.opening.view.at;
        let links = wiring::links(self, picture, view, is_asking);
        let mut actors: Vec<Actor> = Vec::new();
        for link in &links {
            for place in [&link.from, &link.to] {
                if !matches!(place, Place::Row(..)) && actors.iter().all(|actor| actor.place != *place) {
                    let party = self.actor(lesson, view, place);
                    actors.push(Actor { party, place: place.clone(), is_left: link.kind.is_left() });
                }
            }
        }
        // An actor keeps its place when its wire moves to another row.
        let is_actor = |it: &Exchange, actor: &Actor| matches!(it.role, Role::Writer(id) | Role::Reader(id) if actor.place == Place::Node(id));
        actors.order_by_key(|actor| self.cast.exchanges.iter().position(|it| is_actor(it, actor)));

        let has_gutter = self.rows.iter().zip(&self.cast.holders).any(|(row, holder)| {
            row.columns.is_some()
                || matches!(holder, Some(Holder::Partition(_) | Holder::Table(_)))
                || matches!(row.source, Source::Metadata { .. })
        });
        Surroundings { actors: Some(actors), links, has_gutter }
    }

    /// Returns the party at `place`, under the lesson's name for it.
    fn actor(&self, lesson: &Lesson, view: &ClusterView, place: &Place) -> Party {
        let (kind, name, process) = match place {
            Place::Node(id) => {
                let (kind, name) = match view.known(*id) {
                    Some((NodeKind::Producer, name)) => ("producer", name.into()),
                    Some((NodeKind::Consumer, name)) => ("consumer", name.into()),
                    Some((NodeKind::Application, name)) => ("application", name.into()),
                    Some((NodeKind::Broker | NodeKind::Combined, _)) => ("broker", id.to_string()),
                    _ => return Party { part: "producer".into(), name: "Console producer".into(), ..Party::default() },
                };
                (kind, name, places::state(view, *id))
            }
            Place::Above(name) => {
                return Party {
                    part: "coordinator".into(),
                    name: capitalized(&name.replace('-', " ")),
                    ..Party::default()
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
        Party { name: label.unwrap_or_else(|| capitalized(&part.replace(':', " "))), part, state: state.into(), tone }
    }
}

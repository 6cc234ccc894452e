//! The map, reduced to the subject of a lesson's step: controllers above brokers above clients, with racks as areas.
//!
//! Clients and controllers stand on opposite sides of the brokers, so no record passes a controller.

mod bootstrap;
mod cards;
mod wires;

use std::fmt;

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_diagnosis::cluster;
use lab_runtime::view::{ClusterView, ProcessState};

pub use self::{
    bootstrap::ProducerKnowledge,
    wires::{Wire, WireState},
};
use crate::{
    frame::Timer,
    marks,
    quorum::VoterCount,
    rows::{Card, Line, Participant, Tile, Tone},
};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Nodes {
    /// The racks, each with the name by which nodes refer to it.
    pub racks: Vec<(String, Participant)>,
    pub majority: Option<VoterCount>,
    pub nodes: Vec<Node>,
    pub wires: Vec<Wire>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    pub id: NodeId,
    pub rack: Option<String>,
    pub card: Card,
    /// The settings and figures that the step is about.
    pub lines: Vec<Line>,
    pub contents: Contents,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Contents {
    Controller {
        timer: Option<Timer>,
        ballots: Option<VoterCount>,
        log: Option<Vec<Tile>>,
        /// Each broker, with the number of those records that it has applied.
        positions: Vec<(Participant, usize)>,
    },
    /// For each of the card's chips, the newest records of that replica.
    Broker(Vec<Vec<Tile>>),
    /// The number of records that have not been acknowledged.
    Producer(u64),
    /// A producer, with what it knows of the cluster.
    Discovery(ProducerKnowledge),
    /// The newest records that it has read.
    Consumer(Vec<Tile>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    Controllers,
    Brokers,
    Clients,
}

/// The ways to draw the controllers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Control {
    Roles,
    Election,
    Logs,
    /// Only the active controller, with each broker's position in its log.
    Observers,
}

/// The parts that a step draws, from the items of its row `nodes:ITEM,ITEM`.
///
/// | Item | Draws |
/// |---|---|
/// | `controllers` | Each controller's role, and whether a majority is available |
/// | `election`, `metadata` | The same with timers and votes, or with the metadata logs |
/// | `observers` | The active controller's log, with each broker's position |
/// | `brokers`, `orders`, `orders-0` | The brokers, with their replicas of that topic or partition |
/// | `P1`, `A@b` | A client, which the lesson may place in a rack |
/// | `high-watermark`, `cluster.id`, `advertised.listeners` | That value on each node |
/// | `bootstrap.servers` | What each producer knows, and only the connections that it has from that |
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Selection {
    pub control: Option<Control>,
    /// The controllers at the step's ending, so that a new one has its place from the start.
    controllers: Vec<NodeId>,
    /// The offset of the first metadata record that is drawn.
    pub first_metadata: i64,
    has_brokers: bool,
    pub partitions: Vec<TopicPartition>,
    /// The clients, each with the rack in which the lesson places it. The simulator gives a client no location.
    clients: Vec<(NodeId, Option<String>)>,
    settings: Vec<String>,
    /// Whether each replica shows its own high watermark, rather than what the partition has committed.
    pub has_watermarks: bool,
    /// Whether the producers are to be drawn by [`Nodes::add_discoveries`].
    pub has_bootstrap: bool,
}

impl Selection {
    /// Reads a list such as `controllers,orders-0,P1` for a step that ends with `view`.
    ///
    /// # Errors
    /// Fails if an item is neither a keyword nor a part of the cluster.
    pub fn parse(list: &str, view: &ClusterView) -> Result<Self, String> {
        let mut this = Self {
            controllers: cluster::controllers(view).map(|node| node.id).collect(),
            first_metadata: marks::first_metadata_offset(view),
            ..Self::default()
        };
        for item in list.split(',').map(str::trim) {
            match item {
                "controllers" => this.control = Some(Control::Roles),
                "election" => this.control = Some(Control::Election),
                "metadata" => this.control = Some(Control::Logs),
                "observers" => this.control = Some(Control::Observers),
                "brokers" => this.has_brokers = true,
                "high-watermark" => this.has_watermarks = true,
                "bootstrap.servers" => this.has_bootstrap = true,
                "cluster.id" | "advertised.listeners" => this.settings.push(item.into()),
                _ => this.add_part(item, view)?,
            }
        }

        let is_producer = |id: NodeId| view.producers().any(|it| it.id == id);
        let has_others = this.control.is_some() || !this.clients.iter().all(|(id, _)| is_producer(*id));
        if this.has_bootstrap && (has_others || this.partitions.is_empty() || this.clients.is_empty()) {
            return Err("bootstrap.servers needs a topic or partition and a producer, and draws nothing else".into());
        }
        Ok(this)
    }

    fn add_part(&mut self, item: &str, view: &ClusterView) -> Result<(), String> {
        let (name, rack) = item.split_once('@').map_or((item, None), |(name, rack)| (name, Some(rack.to_owned())));
        if rack.is_some() && view.nodes.iter().all(|node| node.rack != rack) {
            return Err(format!("{item} names a rack that no node has; write a value of broker.rack"));
        }
        if view.applications().any(|it| it.consumer.name == name) {
            return Err(format!("{name} is an application; draw it with the row `system`"));
        }
        if let Some(client) = view.clients.iter().map(|client| client.who()).find(|client| client.name == name) {
            self.clients.push((client.id, rack));
            return Ok(());
        }

        let before = self.partitions.len();
        let partitions = cluster::headlines(view).into_iter().map(|it| it.partition.name);
        self.partitions.extend(partitions.filter(|it| it.topic == item || it.to_string() == item));
        if self.partitions.len() == before {
            let keywords = "controllers, election, metadata, observers, brokers, high-watermark, bootstrap.servers, cluster.id or advertised.listeners";
            return Err(format!("{item:?} is not a topic, partition or client; write one of those, or {keywords}"));
        }
        self.has_brokers = true;
        Ok(())
    }
}

impl Nodes {
    /// Draws the `selection` as of `view`, in a step that began with `premise`.
    pub fn of(selection: &Selection, view: &ClusterView, premise: &ClusterView) -> Self {
        let mut headlines = cluster::headlines(view);
        headlines.retain(|it| selection.partitions.contains(&it.partition.name));
        let nodes = cards::Context { selection, view, premise, headlines: &headlines }.nodes();

        let has_quorum = selection.control.is_some_and(|control| control != Control::Observers);
        Self {
            racks: racks(view, &nodes),
            majority: VoterCount::of_available(view).filter(|_| has_quorum),
            wires: wires::between(&nodes, view, &headlines),
            nodes,
        }
    }

    /// Puts the brokers' `cards` of [`marks::placement`] into their racks.
    pub fn in_racks(view: &ClusterView, cards: Vec<Card>) -> Self {
        let nodes = Vec::from_iter(cards.into_iter().filter_map(|card| cards::placed(view, card)));
        Self { racks: racks(view, &nodes), nodes, ..Self::default() }
    }

    /// Describes the picture, one part in each string.
    pub(crate) fn marks(&self) -> Vec<String> {
        let mut marks = Vec::from_iter(self.majority.map(|it| it.to_string()));
        marks.extend(self.racks.iter().map(|(_, participant)| participant.to_string()));
        marks.extend(self.nodes.iter().map(ToString::to_string));
        marks
    }
}

fn racks(view: &ClusterView, nodes: &[Node]) -> Vec<(String, Participant)> {
    let mut names = Vec::from_iter(nodes.iter().filter_map(|node| node.rack.clone()));
    names.order_by(Ord::cmp);
    names.dedup();

    let rack = |name: String| {
        let mut own = view.nodes.iter().filter(|node| node.rack.as_ref() == Some(&name));
        let mut drawn = nodes.iter().filter(|node| node.rack.as_ref() == Some(&name));
        let has_client = drawn.any(|node| node.tier() == Tier::Clients && node.card.participant.tone != Tone::Down);
        let (state, tone) = if !has_client && own.all(|node| node.process == ProcessState::Down) {
            ("Off", Tone::Down)
        } else {
            ("", Tone::Plain)
        };
        let participant =
            Participant { part: format!("rack:{name}"), name: format!("Rack {name}"), state: state.into(), tone };
        (name, participant)
    };
    names.into_iter().map(rack).collect()
}

impl Node {
    pub fn tier(&self) -> Tier {
        match self.contents {
            Contents::Controller { .. } => Tier::Controllers,
            Contents::Broker(_) => Tier::Brokers,
            Contents::Producer(_) | Contents::Discovery(_) | Contents::Consumer(_) => Tier::Clients,
        }
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.card)?;
        self.rack.iter().try_for_each(|rack| write!(f, ", in rack {rack}"))?;
        self.lines.iter().try_for_each(|line| write!(f, ", {}", line.text))?;
        match &self.contents {
            Contents::Controller { ballots, log, positions, .. } => {
                ballots.iter().try_for_each(|ballots| write!(f, ", {ballots}"))?;
                log.iter().flatten().try_for_each(|tile| write!(f, ", [{tile}]"))?;
                positions.iter().try_for_each(|(broker, count)| write!(f, ", {broker} has applied {count} of these"))
            }
            Contents::Broker(logs) => {
                logs.iter().filter_map(|log| log.last()).try_for_each(|it| write!(f, ", up to offset {}", it.offset))
            }
            Contents::Producer(waiting) => write!(f, ", {waiting} waiting"),
            Contents::Discovery(discovery) => write!(f, ", {discovery}"),
            Contents::Consumer(read) => read.last().map_or(Ok(()), |it| write!(f, ", up to offset {}", it.offset)),
        }
    }
}

//! The controllers, brokers and clients of a step's picture, with what each holds.

use lab_common::id::NodeId;
use lab_diagnosis::cluster;
use lab_runtime::view::{ClusterView, DeadlineKind, Headline, NodeState, NodeView, ProcessState, ReplicaView};

use super::{Contents, Control, Node, Selection};
use crate::{
    frame::Timers,
    marks, quorum,
    quorum::VoterCount,
    replica::ReplicaStanding,
    rows::{Card, Line, Participant, Tile, TileKind, Tone},
};

/// The number of records that fit on a card on a phone.
const RECORDS: i64 = 3;

pub(super) struct Context<'a> {
    pub selection: &'a Selection,
    pub view: &'a ClusterView,
    pub premise: &'a ClusterView,
    pub headlines: &'a [Headline],
}

/// Returns the broker that a card of [`marks::placement`] stands for.
pub(super) fn placed(view: &ClusterView, card: Card) -> Option<Node> {
    let node = view.node(NodeId(card.name.parse().ok()?))?;
    Some(Node { id: node.id, rack: node.rack.clone(), card, lines: Vec::new(), contents: Contents::Broker(Vec::new()) })
}

impl Context<'_> {
    pub(super) fn nodes(&self) -> Vec<Node> {
        let mut nodes = Vec::new();
        match self.selection.control {
            Some(Control::Observers) => nodes.extend(self.view.active_controller().map(|node| self.controller(node))),
            Some(_) => {
                for id in &self.selection.controllers {
                    nodes
                        .push(self.view.node(*id).map_or_else(|| future_controller(*id), |node| self.controller(node)));
                }
            }
            None => {}
        }

        if self.selection.has_brokers {
            let cards = marks::placement(self.view, &Vec::from_iter(self.headlines));
            nodes.extend(cards.into_iter().filter_map(|card| self.broker(card)));
        }
        nodes.extend(self.selection.clients.iter().filter_map(|(id, rack)| self.client(*id, rack.clone())));
        nodes
    }

    fn controller(&self, node: &NodeView) -> Node {
        let Selection { control, first_metadata, .. } = *self.selection;
        let is_election = control == Some(Control::Election);
        let mut participant = quorum::voter(node, is_election);
        let voters = cluster::voters(self.view);
        if !voters.is_empty() && !voters.contains(&node.id) {
            participant.state = if cluster::runs(node) { "Observer, no vote" } else { "Not a voter" }.into();
            participant.tone = Tone::Absent;
        }

        let epoch = |node: &NodeView| node.controller.as_ref().map(|log| log.epoch);
        let has_new_epoch = self.premise.node(node.id).and_then(epoch) != epoch(node);
        let won = || quorum::winning_votes(self.view, node.id).filter(|_| has_new_epoch);
        let has_log = matches!(control, Some(Control::Logs | Control::Observers));
        let contents = Contents::Controller {
            timer: Timers::of(self.view).get(DeadlineKind::Election, node.id).filter(|_| is_election),
            ballots: VoterCount::of_ballots(node).or_else(won).filter(|_| is_election),
            log: has_log.then(|| marks::metadata_log(node, first_metadata).tiles),
            positions: if control == Some(Control::Observers) { self.positions(node) } else { Vec::new() },
        };

        // A combined node has two cards.
        let name = if node.broker.is_some() { participant.part.clone() } else { node.id.to_string() };
        Node {
            id: node.id,
            rack: node.rack.clone(),
            card: card(name, participant),
            lines: self.settings(node),
            contents,
        }
    }

    fn positions(&self, controller: &NodeView) -> Vec<(Participant, usize)> {
        let below = |end: i64| marks::metadata_tiles(controller, self.selection.first_metadata, &(0..end)).len();
        let committed = below(controller.controller.as_ref().map_or(0, |log| log.high_watermark));
        let mut positions = Vec::new();
        for (node, broker) in cluster::brokers(self.view) {
            let applied = below(broker.metadata_offset.saturating_add(1));
            let (state, tone) = match committed.saturating_sub(applied) {
                _ if node.process == ProcessState::Down => ("down".into(), Tone::Down),
                0 => ("up to date".into(), Tone::Plain),
                behind => (format!("{behind} behind"), Tone::Bad),
            };
            positions.push((
                Participant { part: format!("broker:{}", node.id), name: format!("Broker {}", node.id), state, tone },
                applied,
            ));
        }
        positions
    }

    fn settings(&self, node: &NodeView) -> Vec<Line> {
        let mut lines = marks::files(self.view, node);
        lines.retain(|line| self.selection.settings.contains(&line.name));
        for line in &mut lines {
            // The whole setting does not fit on a card.
            line.text = line.text.replace("advertised.listeners=PLAINTEXT://", "Advertises ");
        }
        lines
    }

    fn broker(&self, card: Card) -> Option<Node> {
        let mut broker = placed(self.view, card)?;
        let node = self.view.node(broker.id)?;
        broker.lines = self.settings(node);

        let mut logs = Vec::new();
        let own = self.headlines.iter().filter(|it| it.partition.replicas.contains(&node.id));
        for (headline, chip) in own.zip(&mut broker.card.chips) {
            // A broker creates a replica, or takes the lead, only when it has applied that metadata record (KIP-631).
            let log = self.view.replica(node.id, &headline.partition.name);
            match log {
                None => chip.tone = Tone::Absent,
                Some(log) if chip.tone == Tone::Leader && !log.is_leader => chip.tone = Tone::Plain,
                Some(_) => {}
            }
            logs.push(log.map(|log| self.records(log)).unwrap_or_default());
            let shown = log.filter(|_| self.selection.has_watermarks);
            broker.lines.extend(
                shown.map(|log| line("high-watermark", format!("High watermark {}", log.high_watermark), Tone::Plain)),
            );
        }
        broker.contents = Contents::Broker(logs);

        if let Some((state, tone)) = self.condition(node) {
            broker.card.participant = Participant { state, tone, ..broker.card.participant };
        }
        Some(broker)
    }

    /// Returns a broker's state, where there is more to say than how many partitions it leads.
    fn condition(&self, node: &NodeView) -> Option<(String, Tone)> {
        let is_in_isr = self.headlines.iter().any(|it| it.partition.isr.contains(&node.id));
        let (state, tone) = match (self.view.state_of(node), self.headlines) {
            (NodeState::Down, _) if is_in_isr => ("Down, still in ISR", Tone::Down),
            _ if cluster::is_unknown(self.view, node) => ("Not registered", Tone::Bad),
            (NodeState::Down | NodeState::Paused | NodeState::Stopping | NodeState::Fenced, _) => return None,
            (_, []) => ("Registered", Tone::Plain),
            (_, [only @ Headline { partition, .. }]) if partition.replicas.contains(&node.id) => {
                match ReplicaStanding::of(self.view, only, node.id) {
                    ReplicaStanding::Leader if (partition.isr.len() as i32) < partition.min_insync_replicas => {
                        return Some((
                            format!("{} in sync, {} needed", partition.isr.len(), partition.min_insync_replicas),
                            Tone::Bad,
                        ));
                    }
                    ReplicaStanding::Leader => ("Leader", Tone::Leader),
                    ReplicaStanding::Elected => ("Elected, unaware", Tone::Bad),
                    ReplicaStanding::Outgoing | ReplicaStanding::StaleLeader => ("Stale leader", Tone::Bad),
                    ReplicaStanding::OutOfSync => ("Out of sync", Tone::Bad),
                    ReplicaStanding::InSync
                    | ReplicaStanding::Adding
                    | ReplicaStanding::Removing
                    | ReplicaStanding::Unloaded
                    | ReplicaStanding::NoLog => ("Follower", Tone::Plain),
                }
            }
            _ => return None,
        };
        Some((state.into(), tone))
    }

    fn records(&self, log: &ReplicaView) -> Vec<Tile> {
        // A new leader or a restarted broker can have a lower high watermark than its predecessor (KIP-207).
        let replicas = cluster::brokers(self.view)
            .chain(cluster::brokers(self.premise))
            .filter_map(|(_, broker)| broker.replica(&log.name));
        let highest = replicas.map(|it| it.high_watermark).max().filter(|_| !self.selection.has_watermarks);
        let mut tiles = newest(log, log.log_end_offset);
        for tile in tiles.iter_mut().filter(|tile| tile.offset >= highest.unwrap_or(log.high_watermark)) {
            tile.kind = TileKind::Uncommitted;
        }
        tiles
    }

    fn client(&self, id: NodeId, rack: Option<String>) -> Option<Node> {
        let who = self.view.clients.iter().map(|client| client.who()).find(|client| client.id == id)?;
        let mut lines = Vec::new();
        let (kind, state, contents) = if let Some(producer) = self.view.producers().find(|it| it.id == id) {
            // While it cannot connect, its last error is that of an earlier leader.
            let mut leaders = self.headlines.iter().filter_map(|it| self.view.node(NodeId(it.partition.leader)));
            let can_connect = leaders.all(|leader| leader.wrong_address.is_none());
            if producer.waiting > 0 && can_connect || producer.failed > 0 {
                lines.extend(producer.failure.as_ref().map(|it| line("error", it.exception.clone(), Tone::Bad)));
            }
            let failed = if producer.failed > 0 { format!(", {} failed", producer.failed) } else { String::new() };
            ("Producer", format!("{} acknowledged{failed}", producer.acked), Contents::Producer(producer.waiting))
        } else {
            let consumer = self.view.consumers().find(|it| it.id == id)?;
            let position = consumer.positions.iter().find(|it| self.selection.partitions.contains(&it.name));
            let read = position.and_then(|it| Some(newest(self.view.furthest_replica(&it.name)?, it.position)));
            let mut read = read.unwrap_or_default();
            // It may have started at the end of the log.
            read.drain(..read.len().saturating_sub(consumer.read as usize));
            let setting = consumer.rack.as_ref().map_or("No client.rack".into(), |rack| format!("client.rack={rack}"));
            (
                "Consumer",
                if rack.is_some() { setting } else { format!("{} read", consumer.read) },
                Contents::Consumer(read),
            )
        };

        let (state, tone) =
            marks::process_state(who.process).map_or((state, Tone::Plain), |(state, tone)| (state.into(), tone));
        let part = format!("{}:{}", kind.to_ascii_lowercase(), who.name);
        let participant = Participant { part, name: format!("{kind} {}", who.name), state, tone };
        Some(Node { id, rack, card: card(who.name.into(), participant), lines, contents })
    }
}

fn future_controller(id: NodeId) -> Node {
    let participant = Participant {
        part: format!("controller:{id}"),
        name: format!("Controller {id}"),
        state: "Not started".into(),
        tone: Tone::Absent,
    };
    let contents = Contents::Controller { timer: None, ballots: None, log: None, positions: Vec::new() };
    Node { id, rack: None, card: card(id.to_string(), participant), lines: Vec::new(), contents }
}

/// Returns the last records of `log` before the offset `end`.
fn newest(log: &ReplicaView, end: i64) -> Vec<Tile> {
    (end.saturating_sub(RECORDS).max(log.log_start_offset)..end)
        .filter_map(|offset| marks::tile(log, None, offset))
        .collect()
}

fn card(name: String, participant: Participant) -> Card {
    Card { name, participant, gauge: None, chips: Vec::new() }
}

fn line(name: &str, text: String, tone: Tone) -> Line {
    Line { name: name.into(), text, tone }
}

//! The home page's picture: one partition on three brokers, between a producer and the controller.

use std::rc::Rc;

use lab_common::{id::NodeId, text::tenths};
use lab_drawing::{
    Block, Slot,
    home::{self, Contact, FailoverResult, Home},
    map::Link,
    rows::{Setting, Staging},
};
use lab_picture::{
    activity::{Channel, History},
    frame::Timers,
    rows::{Axis, Body, Log, Participant, Picture, Row, Tile, TileKind, Tone},
};
use lab_runtime::view::{Action, ClusterView, DeadlineKind, PartitionView, ProcessState, RecordView};
use yew::prelude::*;

use super::failover::{self, Failover, Outcome};
use crate::{
    base::{hooks::use_size, icon::Glyph},
    state::{
        lab::Snapshot,
        model,
        model::{count, runs},
    },
    views::{drawing::Painter, motion::use_moving_frame},
};

const COLUMNS: i64 = 5;
/// The columns that show records from before the crash. The others fill after the election.
const EARLIER_COLUMNS: i64 = 3;

pub(super) struct FailoverPicture<'a> {
    pub view: &'a ClusterView,
    pub history: History<'a>,
    pub timers: Timers<'a>,
    pub partition: &'a PartitionView,
    pub failover: Option<&'a Failover>,
}

#[derive(Properties, PartialEq)]
struct StageProps {
    home: Rc<Home>,
    /// Each broker's own button, by the ID of its row.
    switches: Vec<(String, Html)>,
    view: Rc<ClusterView>,
    is_leaderless: bool,
}

/// Paints the picture, also in the frames between two snapshots.
#[component]
fn Stage(props: &StageProps) -> Html {
    let stage = use_node_ref();
    let (width, _) = use_size(&stage);
    let mut moving = Home::clone(&props.home);
    moving.staging.frame = use_moving_frame(&moving.staging.frame);
    let drawing = home::draw(&moving, width);

    let fill = |block: &Block, _: &Slot| {
        props.switches.iter().filter(|(row, _)| *row == block.names[0]).map(|(_, switch)| switch.clone()).collect()
    };
    let painter = Painter { lit: Rc::default(), handles: &[], fill: &fill, view: Some(props.view.clone()) };
    html! {
        <div class={classes!("hm-stage", props.is_leaderless.then_some("is-leaderless"))} ref={stage}>
            <div class={classes!("dr-picture", drawing.is_narrow.then_some("is-narrow"))} style={format!("height:{}px", drawing.height)}>
                { painter.paint(&drawing, Html::default()) }
            </div>
        </div>
    }
}

impl FailoverPicture<'_> {
    /// Renders the picture. `onact` is called with the action of a broker's own button.
    pub(super) fn draw(&self, snapshot: &Snapshot, onact: &Callback<Action>) -> Html {
        let brokers = self.brokers();
        let first = self.first_offset();
        let axis = Axis { first, subject: first, end: first + COLUMNS };
        let picture = Picture { rows: brokers.iter().map(|broker| self.row(*broker, axis)).collect() };
        let switches = Vec::from_iter(
            picture.rows.iter().zip(&brokers).map(|(row, id)| (row.id.clone(), self.switch(*id, onact))),
        );

        let leader = NodeId(self.partition.leader);
        let is_scrolling = self.failover.is_none() && first > 0;
        let scroll =
            if is_scrolling { snapshot.frame.scroll(&self.partition.name, leader, self.newest()) } else { 0.0 };
        let reserved = Rc::new(reserved());
        let staging = Staging {
            picture,
            extremes: [Rc::clone(&reserved), reserved],
            frame: if snapshot.playhead.is_settled { Rc::default() } else { snapshot.frame.clone() },
            scrolls: vec![scroll; brokers.len()],
            setting: Setting::Home,
            ..Staging::default()
        };

        let producer = self.view.producers().next();
        let controller = self.view.active_controller().map(|it| it.id);
        let crash = self.failover.filter(|it| self.is_down(it.victim));
        let acks = producer.map(|it| it.acks.as_str());
        let home = Home {
            staging,
            partition: self.partition.name.clone(),
            brokers: brokers.iter().map(|broker| (*broker, self.contact(*broker))).collect(),
            producer: producer.map(|it| it.id),
            sending: self.sending(),
            controller,
            news: self.news(),
            crash: crash.map(|it| (self.position(it.victim), column(it.end_offset, first))),
            result: self.failover.and_then(|it| it.outcome).map(|it| result(it, acks, first, self.newest())),
            links: self.links(producer.map(|it| it.id), controller),
        };
        html! { <Stage home={Rc::new(home)} {switches} view={snapshot.view.clone()} is_leaderless={leader.0 < 0} /> }
    }

    /// Returns the words for what the producer is doing.
    fn sending(&self) -> String {
        let isr = &self.partition.isr;
        let is_available =
            isr.len() as i32 >= self.partition.min_insync_replicas && isr.iter().all(|id| self.is_running(*id));
        match failover::pending(self.view, &self.partition.name) {
            waiting if waiting > 0 && (!is_available || self.failover.is_some()) => {
                format!("{} waiting", count(waiting as usize, "order"))
            }
            _ => "Sends orders".to_owned(),
        }
    }

    fn links(&self, producer: Option<NodeId>, controller: Option<NodeId>) -> Vec<Link> {
        let name = &self.partition.name;
        let leader = NodeId(self.partition.leader);
        let mut links = Vec::from_iter(producer.and_then(|id| Link::of_producer(self.view, self.history, id, name)));
        for broker in self.brokers() {
            links.extend(controller.map(|id| Link::new(self.view, Channel::ToController, None, broker, id)));
            if broker != leader && !self.is_down(broker) {
                links.push(Link::new(self.view, Channel::Replicate, Some(name), leader, broker));
            }
        }
        links
    }

    /// Returns the end of the longest replica.
    fn newest(&self) -> i64 {
        let logs = self.partition.replicas.iter().filter_map(|id| self.view.replica(*id, &self.partition.name));
        logs.map(|log| log.log_end_offset).max().unwrap_or_default()
    }

    /// Returns the brokers that have a replica, in the order of their rows.
    fn brokers(&self) -> Vec<NodeId> {
        model::brokers(self.view).map(|(node, _)| node.id).filter(|id| self.partition.replicas.contains(id)).collect()
    }

    fn position(&self, broker: NodeId) -> usize {
        self.brokers().iter().position(|id| *id == broker).unwrap_or_default()
    }

    fn is_running(&self, broker: NodeId) -> bool {
        self.view.node(broker).is_some_and(runs)
    }

    fn is_down(&self, broker: NodeId) -> bool {
        self.view.node(broker).is_some_and(|node| node.process == ProcessState::Down)
    }

    fn is_elected(&self, broker: NodeId) -> bool {
        self.failover.and_then(|it| it.election).is_some_and(|election| election.leader == broker)
    }

    /// Returns the offset of the first column. The columns follow the newest records, and stand still after the crash.
    fn first_offset(&self) -> i64 {
        let newest = self.newest() + 1;
        self.failover.map_or(newest - COLUMNS, |failover| failover.end_offset - EARLIER_COLUMNS).max(0)
    }

    fn row(&self, broker: NodeId, axis: Axis) -> Row {
        let (state, tone) = match self.view.node(broker) {
            Some(node) if node.process == ProcessState::Down => ("Down", Tone::Down),
            _ if !self.is_running(broker) => ("Paused", Tone::Bad),
            _ if self.is_elected(broker) => ("New leader", Tone::NewLeader),
            _ if self.partition.leader == broker.0 => ("Leader", Tone::Leader),
            _ if self.partition.isr.contains(&broker) => ("Follower", Tone::Plain),
            _ => ("Out of sync", Tone::Bad),
        };
        let tile = |record: &RecordView| Tile {
            offset: record.offset,
            key: record.key.clone(),
            value: record.value.clone(),
            kind: TileKind::Record,
        };
        let log = self.view.replica(broker, &self.partition.name).map(|log| Log {
            start_offset: log.log_start_offset,
            end_offset: log.log_end_offset,
            tiles: log.tail.iter().filter(|it| (axis.first..axis.end).contains(&it.offset)).map(tile).collect(),
            ..Log::default()
        });
        let id = format!("broker:{broker}");
        let participant = Participant { part: id.clone(), name: format!("Broker {broker}"), state: state.into(), tone };
        Row { id, participant, axis: Some(axis), body: Body::Log(log.unwrap_or_default()), notes: Vec::new() }
    }

    /// Renders the button that kills or starts a broker.
    fn switch(&self, node: NodeId, onact: &Callback<Action>) -> Html {
        let (verb, glyph, action) = if self.is_down(node) {
            ("Start", "play", Action::Start { node })
        } else {
            ("Kill", "bolt", Action::Kill { node })
        };
        let onclick = onact.reform(move |_: MouseEvent| action.clone());
        html! {
            <button class="hm-switch" aria-label={format!("{verb} broker {node}")} {onclick}>
                <Glyph name={glyph} />{ verb }
            </button>
        }
    }

    /// Returns the text on how long the controller has had no heartbeat from a broker that is not running.
    fn silence(&self, broker: NodeId) -> Option<String> {
        if self.is_running(broker) {
            return None;
        }
        // The silence began before the crash, so its final length would seem to contradict the failover's.
        if self.failover.is_some_and(|it| it.victim == broker && it.silent_ms.is_some()) {
            return Some("Timed out".to_owned());
        }
        let silent_ms = model::countdown(self.view, broker).map(|(_, silent_ms, _)| silent_ms);
        Some(silent_ms.map_or("Silent".to_owned(), |ms| format!("Silent for {}", tenths(ms))))
    }

    /// Returns the label of the wire between a broker and the controller.
    fn contact(&self, broker: NodeId) -> Contact {
        let session = self.timers.get(DeadlineKind::BrokerSession, broker);
        match self.silence(broker) {
            Some(text) => Contact::Silent(session, text),
            None if self.is_elected(broker) => Contact::Elected("Elected".into()),
            None => Contact::Beating(session),
        }
    }

    /// Returns the latest of those labels that is about the failover.
    fn news(&self) -> Option<Contact> {
        let failover = self.failover?;
        match failover.election {
            Some(election) => Some(Contact::Elected(format!("Elected broker {}", election.leader))),
            None => Some(self.contact(failover.victim)).filter(|contact| matches!(contact, Contact::Silent(..))),
        }
    }
}

/// Returns a picture with folded records on both sides, so that the columns keep their width when those appear.
fn reserved() -> Picture {
    let axis = Some(Axis { first: 1, subject: 1, end: 1 + COLUMNS });
    let body = Body::Log(Log { end_offset: 2 + COLUMNS, ..Log::default() });
    Picture {
        rows: vec![Row { id: String::new(), participant: Participant::default(), axis, body, notes: Vec::new() }],
    }
}

fn column(offset: i64, first: i64) -> i64 {
    (offset - first).clamp(0, COLUMNS)
}

/// Returns the words on the records that were acknowledged before the election, and on those that waited.
fn result(outcome: Outcome, acks: Option<&str>, first: i64, end: i64) -> FailoverResult {
    let Outcome { acknowledged, lost, waited, has_caught_up, .. } = outcome;
    // The bracket also spans the orders that were sent after the outage.
    let later = end - (acknowledged - lost);
    let waiting = match count(waited as usize, "order") {
        orders if !has_caught_up => format!("{orders} still waiting"),
        orders if later > waited => format!("{orders} waited for the new leader, and {} came later", later - waited),
        orders => format!("{orders} waited for the new leader"),
    };
    FailoverResult {
        split: column(acknowledged - lost, first),
        tone: if lost == 0 { Tone::Good } else { Tone::Bad },
        verdict: format!("{acknowledged} acknowledged, {lost} lost"),
        setting: acks.map(|acks| format!("with the setting acks={acks}")),
        waiting: (waited > 0).then_some(waiting),
    }
}

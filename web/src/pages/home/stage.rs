//! The home page's picture: one partition on three brokers, between a producer and the controller.

use std::rc::Rc;

use lab_common::{id::NodeId, text::tenths};
use lab_lessons::step::picture::{Axis, Body, Log, Participant, Picture, Row, Tile, TileKind, Tone};
use lab_picture::{
    activity::{Channel, History},
    frame::Timers,
    place::Place,
};
use lab_runtime::view::{Action, ClusterView, DeadlineKind, PartitionView, ProcessState, RecordView};
use yew::prelude::*;

use super::failover::{self, Failover, Outcome};
use crate::{
    base::icon::Glyph,
    state::{
        lab::Snapshot,
        model,
        model::{count, runs},
    },
    views::{
        directed::{Handle, PictureView},
        motion::{Layer, Routing, Wire, ring},
    },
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

impl FailoverPicture<'_> {
    /// Renders the picture. `onact` is called with the action of a broker's own button.
    pub(super) fn draw(&self, snapshot: &Snapshot, revision: u64, onact: &Callback<Action>) -> Html {
        let brokers = self.brokers();
        let first = self.first_offset();
        let axis = Axis { first, subject: first, end: first + COLUMNS };
        let picture = Picture { rows: brokers.iter().map(|broker| self.row(*broker, axis)).collect() };
        let reserved = Rc::new(reserved());
        let extremes = [Rc::clone(&reserved), reserved];
        let leader = NodeId(self.partition.leader);
        let isr = &self.partition.isr;
        let is_available =
            isr.len() as i32 >= self.partition.min_insync_replicas && isr.iter().all(|id| self.is_running(*id));
        let sending = match failover::pending(self.view, &self.partition.name) {
            waiting if waiting > 0 && (!is_available || self.failover.is_some()) => {
                format!("{} waiting", count(waiting as usize, "order"))
            }
            _ => "Sends orders".to_owned(),
        };
        let is_scrolling = self.failover.is_none() && first > 0;
        let scroll =
            if is_scrolling { snapshot.frame.scroll(&self.partition.name, leader, self.newest()) } else { 0.0 };
        let place = |id: &NodeId| format!("{} {}", Place::Replica(self.partition.name.clone(), *id), Place::Node(*id));
        let handles =
            Vec::from_iter(brokers.iter().map(|id| Handle { place: Some(place(id)), scroll, ..Handle::default() }));
        let producer = self.view.producers().next().map(|it| it.id);
        let acks = self.view.producers().next().map(|it| it.acks.as_str());
        let controller = self.view.active_controller().map(|it| it.id);
        let routing = Routing::Map { wires: self.wires(producer, controller), onpress: None };
        let frame = if snapshot.playhead.is_settled { Rc::default() } else { snapshot.frame.clone() };
        let class = classes!("hm-stage", (leader.0 < 0).then_some("is-leaderless"));
        html! {
            <div {class}>
                <div class="hm-party hm-producer" data-place={producer.map(|id| Place::Producer(id).to_string())}><Glyph name="producer" /><b>{ "Producer" }</b><small>{ sending }</small></div>
                <PictureView {picture} {extremes} {handles}>
                    <i class="hm-board" data-place={Place::Board.to_string()} />
                    <div>{ for brokers.iter().map(|broker| self.switch(*broker, onact)) }</div>
                    { self.crash(first) }
                    <div class="hm-columns hm-result">{ self.failover.and_then(|it| it.outcome).map(|it| result(it, acks, first, self.newest())) }</div>
                </PictureView>
                <div class="hm-beats" aria-hidden="true">{ for brokers.iter().map(|broker| self.heartbeats(*broker)) }</div>
                <div class="hm-party hm-controller" data-place={controller.map(|id| Place::Controller(id).to_string())}><Glyph name="hex" /><b>{ "Controller" }</b>{ self.controller_status() }</div>
                <Layer {frame} {routing} {revision} view={snapshot.view.clone()} />
            </div>
        }
    }

    fn wires(&self, producer: Option<NodeId>, controller: Option<NodeId>) -> Rc<[Wire]> {
        let name = &self.partition.name;
        let leader = NodeId(self.partition.leader);
        let mut wires = Vec::from_iter(producer.and_then(|id| Wire::of_producer(self.view, self.history, id, name)));
        for broker in self.brokers() {
            wires.extend(controller.map(|id| Wire::new(self.view, Channel::ToController, None, broker, id)));
            if broker != leader && !self.is_down(broker) {
                wires.push(Wire::new(self.view, Channel::Replicate, Some(name), leader, broker));
            }
        }
        wires.into()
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
        let (state, tone) = match () {
            () if self.is_down(broker) => ("Down", Tone::Down),
            () if !self.is_running(broker) => ("Paused", Tone::Bad),
            () if self.is_elected(broker) => ("New leader", Tone::NewLeader),
            () if self.partition.leader == broker.0 => ("Leader", Tone::Leader),
            () if self.partition.isr.contains(&broker) => ("Follower", Tone::Plain),
            () => ("Out of sync", Tone::Bad),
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
            <button class="hm-switch" style={format!("--at:{}", self.position(node))} aria-label={format!("{verb} broker {node}")} {onclick}>
                <Glyph name={glyph} />{ verb }
            </button>
        }
    }

    /// Renders the callout in the free columns of the killed leader's row.
    fn crash(&self, first: i64) -> Html {
        let Some(failover) = self.failover.filter(|it| self.is_down(it.victim)) else { return Html::default() };
        let style =
            format!("--at:{};--split:{}", self.position(failover.victim), grid_line(failover.end_offset, first));
        html! { <div class="hm-columns hm-crash" {style} aria-hidden="true">{ callout(1, "You killed it".into(), None) }</div> }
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

    /// Renders the label of the wire between a broker and the controller, with the broker's session.
    fn heartbeats(&self, broker: NodeId) -> Html {
        let (kind, label) = match self.silence(broker) {
            Some(text) => (Some("is-silent"), html! { <span class="hm-label">{ self.session(broker) }{ text }</span> }),
            None if self.is_elected(broker) => (None, callout(2, "Elected".into(), None)),
            None => (None, html! { <span class="hm-label">{ self.session(broker) }{ "Heartbeats" }</span> }),
        };
        let class = classes!("hm-beat", kind);
        html! { <div {class} style={format!("--at:{}", self.position(broker))}>{ label }</div> }
    }

    fn session(&self, broker: NodeId) -> Html {
        let timer = self.timers.get(DeadlineKind::BrokerSession, broker);
        timer.map_or_else(|| html! { <Glyph name="timer" /> }, |timer| ring(timer, "Broker session"))
    }

    /// Renders the controller's job. A phone has no space for labels on the lines, so it shows the latest one here.
    fn controller_status(&self) -> Html {
        let status = self.failover.and_then(|failover| match failover.election {
            Some(election) => Some(callout(2, format!("Elected broker {}", election.leader), None)),
            None => {
                let text = self.silence(failover.victim)?;
                Some(html! { <span class="hm-label">{ self.session(failover.victim) }{ text }</span> })
            }
        });
        html! {
            <>
                if let Some(status) = status { <div class="hm-status" aria-hidden="true">{ status }</div> }
                <small>{ "Watches the brokers, and picks the leader" }</small>
            </>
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

/// Returns the line of the rows' grid before the column of `offset`. The name and the folded records come first.
fn grid_line(offset: i64, first: i64) -> i64 {
    (offset - first).clamp(0, COLUMNS) + 3
}

fn callout(number: usize, text: String, tone: Option<&'static str>) -> Html {
    html! { <span class={classes!("hm-callout", tone)}><b>{ number }</b>{ text }</span> }
}

/// Renders the brackets under the records that were acknowledged before the election, and under those that waited.
fn result(outcome: Outcome, acks: Option<&str>, first: i64, end: i64) -> Html {
    let Outcome { acknowledged, lost, waited, has_caught_up, .. } = outcome;
    let tone = if lost == 0 { "is-good" } else { "is-bad" };
    let style = format!("--split:{}", grid_line(acknowledged - lost, first));
    // The bracket also spans the orders that were sent after the outage.
    let later = end - (acknowledged - lost);
    let waiting = match count(waited as usize, "order") {
        orders if !has_caught_up => format!("{orders} still in the producer"),
        orders if later > waited => format!("{orders} waited in the producer, and {} came later", later - waited),
        orders => format!("{orders} waited in the producer, and then arrived"),
    };
    html! {
        <>
            <p class={classes!("hm-bracket", "is-earlier", tone)} style={style.clone()}>
                { callout(3, format!("{acknowledged} acknowledged, {lost} lost"), Some(tone)) }
                if let Some(acks) = acks { <small>{ format!("with the setting acks={acks}") }</small> }
            </p>
            if waited > 0 { <p class="hm-bracket is-later" {style}>{ waiting }</p> }
        </>
    }
}

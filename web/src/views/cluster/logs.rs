//! The rows of records: the replicas of the open partition, the logs of a scene's partitions, and what clients have read.

use std::rc::Rc;

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_drawing::rows::{Setting, Staging};
use lab_lessons::{
    format::scene::Scene,
    step::{
        marks,
        picture::{
            Axis, Body, Lane, Log, Participant, Picture, Pin, RecordStatus, RecordStatusKind, Row, Shelf, Stamp, Tile,
            TileKind, Tone,
        },
    },
};
use lab_picture::{
    activity::Mark,
    place::Place,
    replica::{self, ReplicaStanding},
};
use lab_runtime::{
    trace::EventKind,
    view::{ConsumerView, DeliveryState, Headline, RecordView, ReplicaView},
};
use yew::prelude::*;

use super::{MapContext, Section, nodes::buttons, reassign::MoveButton};
use crate::{
    state::{
        context::chooses,
        model::{self, RecordId, group::Group, share::Delivery},
        ui::{Selection, UiAction},
    },
    views::drawing::{Handle, PictureView},
};

/// The most logs that a scene draws.
const MAX_LOGS: usize = 6;
/// The width from which eight records fit beside the names without overlapping.
const WIDE_PX: f64 = 760.0;
/// The most lines over which the log scene continues its log, unless it is unfolded.
const MAX_LINES: i64 = 5;
/// The height of such a line, and of the log's extent with its newest line.
const LINE_PX: f64 = 135.0;
const EXTENT_PX: f64 = 350.0;
/// The most events that are searched for a consumer's latest records.
const SEARCHED_EVENTS: usize = 2000;

impl MapContext<'_> {
    /// Draws rows as a directed step does. Space is reserved for the pins, so that nothing moves when they meet.
    pub(super) fn rows(&self, rows: Vec<(Row, Handle)>) -> Html {
        let scrolls = rows.iter().map(|(_, handle)| handle.scroll).collect();
        let with_id = |(row, handle): (Row, Handle)| (Handle { row: row.id.clone(), ..handle }, row);
        let (handles, rows): (Vec<Handle>, Vec<Row>) = rows.into_iter().map(with_id).unzip();
        if rows.is_empty() {
            return Html::default();
        }
        let mut crowded = rows.clone();
        for row in &mut crowded {
            if let (Body::Log(log), Some(axis)) = (&mut row.body, row.axis) {
                log.pins.iter_mut().for_each(|pin| pin.offset = axis.end);
            }
        }
        let crowded = Rc::new(Picture { rows: crowded });
        let extremes = [crowded.clone(), crowded];
        let staging =
            Staging { picture: Picture { rows }, extremes, scrolls, setting: Setting::Map, ..Staging::default() };
        html! { <PictureView staging={Rc::new(staging)} {handles} lit={Vec::from_iter(self.props.pointed.clone())} /> }
    }

    pub(super) fn columns(&self) -> usize {
        if self.layout.board_px < WIDE_PX { 5 } else { 8 }
    }

    /// Returns the end of the longest replica of `partition`.
    fn longest(&self, partition: &TopicPartition) -> i64 {
        let logs = model::brokers(self.view).filter_map(|(_, broker)| broker.replica(partition));
        logs.map(|log| log.log_end_offset).max().unwrap_or_default()
    }

    /// Returns the number of columns that the rows of `partition` have yet to scroll after a record's arrival.
    fn scroll(&self, partition: &TopicPartition, axis: Axis) -> f64 {
        let end = self.longest(partition);
        let leader = if axis.first > 0 && axis.end == end + 1 { self.leader_log(partition) } else { None };
        leader.map_or(0.0, |log| self.frame.scroll(partition, NodeId(log.leader), end))
    }

    /// Returns the columns of the newest records in any replica of `partition`. On the map, the last is the next one's slot.
    fn axis(&self, partition: &TopicPartition) -> Axis {
        let has_slot = self.lesson.is_none() && self.is_map();
        let end = (self.longest(partition) + i64::from(has_slot)).max(self.columns() as i64);
        let mut first = end - self.columns() as i64;
        // The evidence for an answer is about the records that went wrong, which later ones must not displace.
        if self.callouts.iter().any(|callout| callout.at.is_none()) {
            let wrong = self.marked.anomalies.iter().filter(|it| it.partition == *partition);
            first = wrong.map(|it| it.offset).fold(first, i64::min);
        }
        let end = first + self.columns() as i64;
        Axis { first, subject: first, end }
    }

    pub(super) fn replicas(&self) -> Html {
        let Some(open) = self.open() else { return Html::default() };
        let partition = &open.partition;
        let axis = self.axis(&partition.name);
        let has_cards = self.shown.contains(&Section::Brokers);
        let can_move = !model::reassign::targets(self.view, partition).is_empty();
        let mut brokers = partition.replicas.clone();
        brokers.order_by(Ord::cmp);
        let leader = self.view.node(NodeId(partition.leader)).filter(|node| model::runs(node)).map(|node| node.id);
        let row = |(index, id): (usize, &NodeId)| {
            let node = self.view.node(*id);
            let replica = self.view.replica(*id, &partition.name);
            let standing = ReplicaStanding::of(self.view, open, *id);
            let condition = if standing != ReplicaStanding::StaleLeader {
                node.and_then(|node| self.condition(node))
            } else {
                None
            };
            let (state, tone) =
                condition.unwrap_or_else(|| role(open, *id, standing, self.props.snapshot.hides_diagnosis()));
            let participant = Participant { part: format!("broker:{id}"), name: format!("Broker {id}"), state, tone };
            let mut log = self.log(open, Some(*id), replica, axis);
            log.has_flags = leader.map_or(index == 0, |leader| leader == *id);
            if leader.is_none() {
                log.unlabel_leaders_pins();
            }
            log.has_offsets = index + 1 == brokers.len();
            // Without a card of its own, the row stands for the broker.
            let own = if !has_cards { node } else { None };
            let handle = Handle {
                node: own.map(|node| node.id),
                place: Some(format!("{} {}", Place::Replica(partition.name.clone(), *id), Place::Node(*id))),
                scroll: self.scroll(&partition.name, axis),
                name: own.map(|node| {
                    (participant.name.clone(), model::broker_description(self.view, node, &self.headlines))
                }),
                buttons: html! {
                    <>
                        { own.map(|node| buttons(node, "broker")) }
                        if can_move { <MoveButton partition={partition.name.clone()} from={*id} /> }
                        { own.and_then(|node| self.session_ring(node.id)) }
                    </>
                },
                records: self.record_buttons(*id, replica, axis),
                ..Handle::default()
            };
            (
                Row {
                    id: participant.part.clone(),
                    participant,
                    axis: Some(axis),
                    body: Body::Log(log),
                    notes: Vec::new(),
                },
                handle,
            )
        };
        let mut rows: Vec<(Row, Handle)> = brokers.iter().enumerate().map(row).collect();
        rows.extend(self.share_lanes(&partition.name, axis));
        let part = format!("partition:{}", partition.name);
        let minimum = Some(partition.min_insync_replicas).filter(|it| *it > 0).map(|it| format!(", minimum {it}"));
        html! {
            <>
                <p class="cl-heading" data-part={part}>
                    <b>{ partition.name.to_string() }</b>
                    <span>{ format!("Replicas {}", model::list(&partition.replicas, ", ")) }</span>
                    <span data-part="isr" data-word="in-sync replicas">{ format!("{} in sync{}", partition.isr.len(), minimum.unwrap_or_default()) }</span>
                    <span data-word="leader epoch">{ format!("Leader epoch {}", model::number_or_unknown(partition.leader_epoch)) }</span>
                </p>
                { self.rows(rows) }
            </>
        }
    }

    /// Whether a group's scene is about the deliveries of the open partition, and only lists the others.
    pub(super) fn follows_share_partition(&self) -> bool {
        self.is_calm()
            && self.groups.iter().flat_map(|group| &group.share_partitions).any(|it| it.name == self.props.partition)
    }

    /// Returns the partitions whose logs the scene draws, the open one first if not all fit, and the number of the others.
    pub(super) fn logged(&self) -> (Vec<&Headline>, usize) {
        let open = &self.props.partition;
        let in_topic = self.headlines.iter().filter(|it| it.partition.name.topic == open.topic).count();
        let is_subject = |it: &&Headline| match self.props.scene {
            _ if it.partition.name == *open => true,
            Some(Scene::Flow) => it.partition.name.topic == open.topic,
            // A group's row lists every partition.
            Some(Scene::Group) => {
                it.partition.name.topic == open.topic && in_topic <= 2 && !self.follows_share_partition()
            }
            _ => false,
        };
        let mut chosen: Vec<&Headline> = self.headlines.iter().filter(is_subject).collect();
        let more = chosen.len().saturating_sub(MAX_LOGS);
        if more > 0 {
            chosen.order_by_key(|it| (it.partition.name != *open, it.partition.name.topic.ends_with("-changelog")));
            chosen.truncate(MAX_LOGS);
        }
        (chosen, more)
    }

    /// Draws the leaders' logs.
    pub(super) fn logs(&self) -> Html {
        let (chosen, more) = self.logged();
        let rows = chosen.into_iter().flat_map(|headline| self.log_rows(headline));
        html! {
            <>
                { self.rows(rows.collect()) }
                if more > 0 { <span class="dr-nothing">{ format!("+{}", model::count(more, "partition")) }</span> }
            </>
        }
    }

    /// Returns the row of a partition's log. In the log scene, further rows hold its earlier records.
    fn log_rows(&self, headline: &Headline) -> Vec<(Row, Handle)> {
        let name = &headline.partition.name;
        let leader = NodeId(headline.partition.leader);
        let replica = self.leader_log(name);
        let newest = self.axis(name);
        let mut axes = vec![newest];
        let has_lines = self.props.scene == Some(Scene::Log) && (self.props.ui.unfolded || self.log_lines() > 0);
        if let Some(oldest) = replica.and_then(|log| log.tail.first())
            && has_lines
        {
            let columns = self.columns() as i64;
            let most = if self.props.ui.unfolded { RecordView::KEPT as i64 } else { self.log_lines() * columns };
            // The record that blocks `read_committed` consumers stays in view, if the lines may scroll.
            let blocked = replica.filter(|log| (0..log.high_watermark).contains(&log.last_stable_offset));
            let blocked = if !self.shown.contains(&Section::Extent) { blocked } else { None };
            let needed = blocked.map_or(i64::MAX, |log| log.last_stable_offset).min(newest.end - most);
            let first = oldest.offset.max(needed) / columns * columns;
            let firsts = (first..newest.end).step_by(self.columns());
            axes = firsts.map(|first| Axis { first, subject: first, end: first + columns }).collect();
        }
        let row = |(index, axis): (usize, &Axis)| {
            let mut log = self.log(headline, None, replica, *axis);
            let is_last = index + 1 == axes.len();
            log.pins.retain(|pin| (index == 0 || pin.offset >= axis.first) && (is_last || pin.offset < axis.end));
            // The last stable offset's line would cross the label of a log start that is folded away.
            if log.pins.iter().any(|pin| pin.part == "last-stable-offset") && !is_last {
                log.pins.retain(|pin| pin.part != "log-start" || pin.offset >= axis.first);
            }
            log.start_offset = if index == 0 { log.start_offset } else { axis.first };
            log.end_offset = if is_last { log.end_offset } else { axis.end };
            let (state, tone) = match leader.0 {
                _ if index > 0 => ("Continued".to_owned(), Tone::Plain),
                ..0 => ("No leader".to_owned(), Tone::Bad),
                _ => (format!("Leader: broker {leader}"), Tone::Plain),
            };
            let participant = Participant { part: format!("partition:{name}"), name: name.to_string(), state, tone };
            let handle = Handle {
                place: is_last.then(|| Place::Partition(name.clone()).to_string()),
                scroll: if axes.len() == 1 { self.scroll(name, *axis) } else { 0.0 },
                records: self.record_buttons(leader, replica, *axis),
                ..Handle::default()
            };
            (
                Row {
                    id: format!("{name} {index}"),
                    participant,
                    axis: Some(*axis),
                    body: Body::Log(log),
                    notes: Vec::new(),
                },
                handle,
            )
        };
        axes.iter().enumerate().map(row).chain(self.share_lanes(name, newest)).collect()
    }

    /// Returns the number of full lines before the newest in the log scene. Below the log's extent, all must be in view.
    fn log_lines(&self) -> i64 {
        let fitting = ((self.layout.height_px - EXTENT_PX) / LINE_PX) as i64;
        if self.shown.contains(&Section::Extent) { fitting.clamp(0, MAX_LINES) } else { MAX_LINES }
    }

    pub(super) fn leader_log(&self, partition: &TopicPartition) -> Option<&ReplicaView> {
        let leader =
            self.headlines.iter().find(|it| it.partition.name == *partition).map(|it| NodeId(it.partition.leader));
        leader.and_then(|leader| self.view.replica(leader, partition)).or_else(|| self.view.furthest_replica(partition))
    }

    fn log(&self, headline: &Headline, broker: Option<NodeId>, replica: Option<&ReplicaView>, axis: Axis) -> Log {
        let Some(replica) = replica else { return Log::default() };
        let tile = |offset: i64| replica::tile(self.view, self.history, headline, replica, offset);
        let anomalies = self.marked.anomalies.iter().filter(|it| it.partition == replica.name);
        let anomalies = anomalies.map(|it| Stamp {
            first: it.offset,
            last: it.offset,
            text: if it.is_done_again { "Twice" } else { "Skipped" }.into(),
        });
        let mut stamps = match self.props.scene {
            Some(Scene::Storage) => marks::disk_stamps(self.view, broker, replica),
            Some(Scene::Log) if replica.segments.len() > 1 => marks::stamps(replica, "segment"),
            Some(Scene::Log) => marks::stamps(replica, "producer"),
            _ => anomalies.collect(),
        };
        stamps.retain(|stamp| stamp.last >= axis.first && stamp.first < axis.end);
        Log {
            start_offset: replica.log_start_offset,
            end_offset: replica.log_end_offset,
            tiles: (axis.first..axis.end).filter_map(tile).collect(),
            pins: self.pins(&replica.name),
            stamps,
            has_passing_stamps: false,
            has_flags: true,
            has_offsets: true,
        }
    }

    /// Returns the offsets of `partition` that the scene is about.
    fn pins(&self, partition: &TopicPartition) -> Vec<Pin> {
        let Some(log) = self.leader_log(partition) else { return Vec::new() };
        let pin = |part: &'static str, name: &str, offset: i64| Pin {
            id: 0,
            part,
            offset,
            text: format!("{name} {offset}"),
            is_past: false,
            slide: 0.0,
        };
        let mut pins = Vec::new();
        match self.props.scene {
            None | Some(Scene::Replication | Scene::Storage) => {
                let slide =
                    self.frame.position(partition, &Mark::Committed, log.high_watermark) - log.high_watermark as f64;
                pins.push(Pin { slide, ..pin("high-watermark", "High watermark", log.high_watermark) });
            }
            Some(Scene::Log) => pins.push(pin("log-start", "Log start", log.log_start_offset)),
            Some(Scene::Group) => {
                if let Some([position, committed]) = self.group_offsets(partition) {
                    pins.extend([
                        pin("position", "Position", position),
                        pin("committed-offset", "Committed", committed),
                    ]);
                    pins.retain(|pin| pin.offset >= 0);
                }
                let shares =
                    self.groups.iter().flat_map(|group| &group.share_partitions).filter(|it| it.name == *partition);
                pins.extend(
                    shares.filter_map(|it| Some(pin("start-offset", "Start offset", it.start_offset?))).take(1),
                );
            }
            Some(_) => {}
        }
        if (0..log.high_watermark).contains(&log.last_stable_offset) {
            pins.push(pin("last-stable-offset", "Last stable offset", log.last_stable_offset));
        }
        pins
    }

    /// Returns the buttons that describe and select the drawn records of a replica, by offset.
    fn record_buttons(&self, broker: NodeId, replica: Option<&ReplicaView>, axis: Axis) -> Vec<(i64, Html)> {
        let Some(replica) = replica else { return Vec::new() };
        let end = replica.log_end_offset;
        let drawn = replica
            .tail
            .iter()
            .filter(|it| (axis.first.max(replica.log_start_offset)..axis.end.min(end)).contains(&it.offset));
        drawn.map(|it| (it.offset, self.record_button(broker, replica, it, it.offset + 1 == end))).collect()
    }

    /// Returns the button over a record. Each log has one tab stop, at the record that `is_last`.
    pub(super) fn record_button(
        &self,
        broker: NodeId,
        replica: &ReplicaView,
        record: &RecordView,
        is_last: bool,
    ) -> Html {
        let id = RecordId { partition: replica.name.clone(), offset: record.offset, epoch: record.epoch };
        let transaction = model::transaction_description(record.transaction).map(|it| format!(", {it}"));
        let name = format!("{} on broker {broker}{}", id.name(), transaction.unwrap_or_default());
        let tells = model::record::description(self.view, &id, record);
        let is_picked = self.marked.picked.as_ref() == Some(&id);

        let onclick = chooses(&self.choose, UiAction::Select(Selection::Record(id)));
        html! { <button tabindex={if is_last { "0" } else { "-1" }} aria-label={name} aria-pressed={is_picked.to_string()} data-tells={tells} {onclick} /> }
    }

    /// Returns a lane for each share group that reads `partition`, with the delivery state of each record.
    fn share_lanes(&self, partition: &TopicPartition, axis: Axis) -> Vec<(Row, Handle)> {
        let lane = |group: &Group| {
            let share = group.share_partitions.iter().find(|it| it.name == *partition)?;
            let completed =
                self.lab.history(|history| share.completed(&group.id, history.until(self.view.at), axis.first));
            let status = |offset: i64| {
                let (kind, text) =
                    delivery(share.at(offset).or_else(|| completed.iter().find(|it| it.contains(offset)))?);
                let record = self.leader_log(partition)?.tail.iter().find(|record| record.offset == offset);
                Some(RecordStatus { offset, key: record.and_then(|record| record.key.clone()), kind, text })
            };
            let participant = Participant {
                part: "in-flight".into(),
                name: group.id.clone(),
                state: "Share group".into(),
                tone: Tone::Plain,
            };
            let body = Body::Lane(Lane { statuses: (axis.first..axis.end).filter_map(status).collect(), jump: None });
            let handle = Handle {
                name: Some((format!("Deliveries of {partition} to {}", group.id), share.description())),
                ..Handle::default()
            };
            Some((
                Row { id: format!("{}@{partition}", group.id), participant, axis: Some(axis), body, notes: Vec::new() },
                handle,
            ))
        };
        self.groups.iter().filter_map(lane).collect()
    }

    /// Returns the newest records that `consumer` has received since it started, oldest first.
    pub(super) fn received(&self, consumer: &ConsumerView) -> Shelf {
        let mut tiles: Vec<Tile> = self.lab.history(|history| {
            let own =
                history.until(self.view.at).iter().rev().take(SEARCHED_EVENTS).filter(|it| it.node == consumer.id);
            let reads =
                own.take_while(|event| event.kind != EventKind::Started).filter_map(|event| match &event.kind {
                    EventKind::RecordsRead { partition, from, to } => Some((self.leader_log(partition)?, *from..=*to)),
                    _ => None,
                });
            let tiles =
                reads.flat_map(|(log, offsets)| offsets.rev().filter_map(move |offset| marks::tile(log, None, offset)));
            let is_hidden = |tile: &Tile| tile.kind == TileKind::Aborted && consumer.reads_committed;
            let delivered =
                tiles.filter(|tile| !matches!(tile.kind, TileKind::Marker | TileKind::Removed) && !is_hidden(tile));
            delivered.take(self.columns()).collect()
        });
        tiles.reverse();
        tiles.iter_mut().zip(0..).for_each(|(tile, index)| tile.offset = index);
        Shelf { folded: 0, tiles }
    }
}

/// Returns the role of the replica on a broker that is serving.
fn role(headline: &Headline, broker: NodeId, standing: ReplicaStanding, hides_diagnosis: bool) -> (String, Tone) {
    let (state, tone) = match standing {
        ReplicaStanding::Adding => ("Being added", Tone::Absent),
        ReplicaStanding::Unloaded => ("Not loaded", Tone::Plain),
        ReplicaStanding::NoLog => ("No log", Tone::Bad),
        ReplicaStanding::Elected => ("Elected", Tone::Leader),
        ReplicaStanding::Outgoing => ("Outgoing leader", Tone::Plain),
        ReplicaStanding::Leader => ("Leader", Tone::Leader),
        ReplicaStanding::StaleLeader if hides_diagnosis => ("Leader", Tone::Bad),
        ReplicaStanding::StaleLeader => ("Stale leader", Tone::Bad),
        ReplicaStanding::Removing => ("Being removed", Tone::Plain),
        ReplicaStanding::InSync => ("Follower", Tone::Plain),
        ReplicaStanding::OutOfSync if headline.partition.elr.contains(&broker) => ("Out of sync, eligible", Tone::Bad),
        ReplicaStanding::OutOfSync => ("Out of sync", Tone::Bad),
    };
    (state.into(), tone)
}

fn delivery(delivery: &Delivery) -> (RecordStatusKind, String) {
    let holder = delivery.lock.as_ref().map_or("Acquired", |lock| &lock.holder);
    match delivery.state {
        DeliveryState::Available => (RecordStatusKind::Held, "Available".into()),
        DeliveryState::Acquired if delivery.count > 1 => {
            (RecordStatusKind::Busy, format!("{holder}, try {}", delivery.count))
        }
        DeliveryState::Acquired => (RecordStatusKind::Busy, holder.into()),
        DeliveryState::Acknowledged => (RecordStatusKind::Done, "Done".into()),
        DeliveryState::Archiving | DeliveryState::Archived => (RecordStatusKind::Failed, "Archived".into()),
    }
}

//! Declares a question's rows as a lesson's step would, and draws them with that step's plan.

use lab_common::id::{NodeId, NodeKind, TopicPartition};
use lab_runtime::view::{
    ClientIdentity, ClusterView, DeliveryState, GroupView, PartitionView, ReplicaView, ShareRangeView,
};

use super::QuestionPicture;
use crate::{
    format::{
        model::{Lesson, Step, StepKind},
        scene::SceneStep,
    },
    questions::focus::Shown,
    run::progress::Progress,
    step::{
        MAX_COLUMNS, Opening, Plan, StepSpec, Surroundings,
        draw::leader_log,
        participants::Role,
        picture::{Axis, Body, Group, Log, Participant, Picture, Pin, RecordStatus, RecordStatusKind, Tile, TileKind},
        plan::Source,
    },
};

/// The number of columns, unless the question names offsets that are further apart.
const COLUMNS: i64 = 5;
/// A topic with more partitions does not fit in a group's row.
const MAX_QUEUES: usize = 6;
/// The producer of a question that names none.
const ANY_PRODUCER: NodeId = NodeId(i32::MAX);

pub(super) fn find(view: &ClusterView, name: &TopicPartition) -> Option<PartitionView> {
    view.headline().into_iter().map(|it| it.partition).find(|it| it.name == *name)
}

impl QuestionPicture {
    pub(super) fn draw_frame(&self, view: &ClusterView) -> (Picture, Surroundings) {
        let lesson = self.as_lesson(view);
        let progress = Progress::begin(&lesson, view);
        let opening = Opening { view: self.premise.clone(), ..Opening::at(&lesson, &progress) };
        let mut plan = Plan::new(&lesson, opening, &progress);

        plan.has_offsets = self.is_of_lesson;
        for (partition, axis) in plan.rows.iter_mut().filter_map(|row| row.columns.as_mut()) {
            *axis = self.axis(view, partition);
        }
        plan.participants.show_all(self.shows(Shown::Controller));
        for (role, partition) in self.roles(view).into_iter().zip(self.focus.partition.iter().cycle()) {
            plan.participants.add(role, &partition.topic, true);
        }

        let mut picture = plan.draw(&lesson, &progress, true);
        for (row, planned) in picture.rows.iter_mut().zip(&plan.rows) {
            match (&mut row.body, &planned.source, &planned.columns) {
                (Body::Log(log), source, Some((partition, axis))) => {
                    let stored = match source {
                        Source::Replica(broker) => view.replica(*broker, partition),
                        _ => leader_log(view, partition),
                    };
                    self.complete_log(log, stored, *axis);
                }
                (Body::Lane(lane), _, Some((partition, axis))) => lane.statuses = self.locks(view, partition, *axis),
                (Body::Group(drawn), ..) => self.group(view).iter().for_each(|it| add_unknown_members(drawn, it, view)),
                _ => {}
            }
        }
        let surroundings = plan.surroundings(&lesson, &picture, view);
        (picture, surroundings)
    }

    pub(super) fn group(&self, view: &ClusterView) -> Option<GroupView> {
        view.groups().into_iter().find(|it| Some(&it.id) == self.focus.group.as_ref())
    }

    /// Returns a lesson whose only step has the question's rows.
    fn as_lesson(&self, view: &ClusterView) -> Lesson {
        let stamps = [(Shown::Segments, "segment"), (Shown::Transactions, "transaction")];
        let spec = StepSpec {
            subject: self.rows(view),
            pins: self.pins(view),
            stamp: stamps.into_iter().find(|(shown, _)| self.shows(*shown)).map(|(_, stamp)| stamp.into()),
            ..StepSpec::default()
        };
        let scene = SceneStep { spec: Some(Box::new(spec)), ..SceneStep::PLAIN.clone() };
        let step = Step {
            name: String::new(),
            kind: StepKind::Explain,
            done: None,
            offer: Vec::new(),
            about: None,
            show: Vec::new(),
            scene: Some(scene),
        };
        let mut lesson = Lesson::default();
        lesson.steps = vec![step];
        lesson.labels.clone_from(&self.labels);
        lesson
    }

    fn rows(&self, view: &ClusterView) -> Vec<String> {
        let mut rows = Vec::from_iter(self.shows(Shown::Quorum).then(|| "nodes:controllers".to_owned()));
        let applications = self.clients(view).into_iter().filter(|it| it.kind == NodeKind::Application);
        let applications = Vec::from_iter(applications.map(|it| it.name));
        if self.shows(Shown::System) && !applications.is_empty() {
            return vec![format!("system:{}", applications.join(" "))];
        }

        let Some(partition) = self.focus.partition.as_ref().and_then(|name| find(view, name)) else { return rows };
        let PartitionView { name, replicas, .. } = &partition;
        let count = view.headline().iter().filter(|it| it.partition.name.topic == name.topic).count();
        let group = self.focus.group.as_ref();
        let is_about_members = self.shows(Shown::Group) || self.shows(Shown::Lag);

        if let Some(group) = group.filter(|_| is_about_members && count <= MAX_QUEUES) {
            rows.push(format!("{}:{group}@{}", if self.shows(Shown::Lag) { "piles" } else { "group" }, name.topic));
        } else if self.shows(Shown::Placement) {
            rows.push(format!("placement:{}", name.topic));
        } else if self.shows(Shown::Replicas) {
            // A replica that a reassignment removes keeps its row.
            let mut brokers = find(&self.premise, name).map(|it| it.replicas).unwrap_or_default();
            brokers.extend(Vec::from_iter(replicas.iter().filter(|id| !brokers.contains(id))));
            rows.extend(brokers.iter().map(|broker| format!("replica:{name}@{broker}")));
        } else if is_about_members || [Shown::Log, Shown::Shares, Shown::System].into_iter().any(|it| self.shows(it)) {
            rows.push(format!("log:{name}"));
            rows.extend(group.filter(|_| self.shows(Shown::Shares)).map(|group| format!("shares:{group}")));
            rows.extend(self.mentions.partitions.iter().filter(|it| *it != name).map(|it| format!("log:{it}")));
        }
        rows
    }

    fn pins(&self, view: &ClusterView) -> Vec<String> {
        let group = self.focus.group.as_ref();
        let consumer = view.consumers().find(|it| Some(it.id) == self.focus.consumer);
        let log = self.focus.partition.as_ref().and_then(|partition| leader_log(&self.premise, partition));
        let has_transaction = log.is_some_and(|log| log.last_stable_offset < log.high_watermark);
        let pin = |shown: &Shown| match shown {
            Shown::HighWatermark => Some("high-watermark".into()),
            Shown::LogEnd => Some("log-end".into()),
            Shown::LogStart => Some("log-start".into()),
            Shown::LastStableOffset if has_transaction => Some("last-stable-offset".into()),
            Shown::Committed => Some(format!("committed:{}", group?)),
            Shown::Position => Some(format!("position:{}", consumer?.name)),
            Shown::Shares => Some(format!("share-start:{}", group?)),
            _ => None,
        };
        self.focus.shows.iter().filter_map(pin).collect()
    }

    /// Returns the clients that have a wire to the partition.
    fn roles(&self, view: &ClusterView) -> Vec<Role> {
        let role = |client: ClientIdentity<'_>| match client.kind {
            NodeKind::Producer => Role::Writer(client.id),
            _ => Role::Reader(client.id),
        };
        let mut roles = Vec::from_iter(self.clients(view).into_iter().map(role));
        if self.shows(Shown::Producer) && !roles.iter().any(|role| matches!(role, Role::Writer(_))) {
            roles.insert(0, Role::Writer(ANY_PRODUCER));
        }
        roles
    }

    /// Returns the clients that the question names or shows.
    pub(super) fn clients<'a>(&self, view: &'a ClusterView) -> Vec<ClientIdentity<'a>> {
        let shows_consumer = self.shows(Shown::Consumer) || self.shows(Shown::System);
        let is_drawn = |id| self.mentions.nodes.contains(&id) || shows_consumer && self.focus.consumer == Some(id);
        view.clients.iter().map(|client| client.who()).filter(|client| is_drawn(client.id)).collect()
    }

    /// Chooses the columns of `partition`: around the offsets that the question names, or else at the end of the log.
    fn axis(&self, view: &ClusterView, partition: &TopicPartition) -> Axis {
        let columns = |first: i64, count: i64| Axis { first, subject: first, end: first + count };
        let is_subject = self.focus.partition.as_ref() == Some(partition);
        let [stated, offered] = &self.mentions.offsets;
        let premise_end = self.premise.furthest_replica(partition).map_or(0, |log| log.log_end_offset);

        if is_subject && let Some(named) = densest(stated, offered) {
            let count = (named.end - named.start).max(COLUMNS);
            let spare = count - (named.end - named.start);
            let first = (named.start - spare / 2).min((premise_end + 1 - count).max(named.start - spare));
            return columns(first.max(0), count);
        }

        // The columns follow the end of the log, until the question's own record has reached the second one.
        let end = view.furthest_replica(partition).map_or(premise_end, |log| log.log_end_offset);
        let probe = self.probe_offsets(view).filter(|_| is_subject).map_or(i64::MAX, |it| it.start);
        columns((end + 1 - COLUMNS).min(probe - 1).max(0), COLUMNS)
    }

    /// Adds the records that are older than the view's, and a pin for each named offset that has no column.
    fn complete_log(&self, log: &mut Log, stored: Option<&ReplicaView>, axis: Axis) {
        // A commit marker shows as much, and the word is wider than a phone's column.
        log.stamps.retain(|stamp| stamp.text != "Committed");

        let Some(stored) = stored else { return };
        let oldest_known = stored.tail.first().map_or(stored.log_end_offset, |record| record.offset);
        for offset in axis.first.max(stored.log_start_offset)..axis.end.min(oldest_known) {
            log.tiles.retain(|tile| tile.offset != offset);
            log.tiles.push(Tile { offset, key: None, value: String::new(), kind: TileKind::Record });
        }

        if self.focus.partition.as_ref() != Some(&stored.name) {
            return;
        }
        for offset in self.mentions.offsets[0].iter().copied() {
            if !(axis.first..axis.end).contains(&offset) && log.pins.iter().all(|pin| pin.offset != offset) {
                let id = log.pins.last().map_or(0, |pin| pin.id + 1);
                let text = format!("Offset {offset}");
                log.pins.push(Pin { id, part: "offset", offset, text, is_past: false, slide: 0.0 });
            }
        }
    }

    /// Returns the delivery state of each record in the share group (KIP-932).
    fn locks(&self, view: &ClusterView, partition: &TopicPartition, axis: Axis) -> Vec<RecordStatus> {
        let Some(group) = self.group(view) else { return Vec::new() };
        let shares = group.share_partitions.iter().filter(|it| it.name == *partition);
        let ranges: Vec<&ShareRangeView> = shares.flat_map(|it| &it.ranges).collect();
        let status = |offset: i64| {
            let range = ranges.iter().find(|it| (it.first..=it.last).contains(&offset))?;
            let holder = range.lock.as_ref().map(|(member, _)| {
                view.consumers().find(|it| it.member_id.as_ref() == Some(member)).map_or("a member", |it| &it.name)
            });
            let (kind, text) = match range.state {
                DeliveryState::Acquired => (RecordStatusKind::Busy, format!("Lock: {}", holder?)),
                DeliveryState::Available => (RecordStatusKind::Held, "Available".into()),
                DeliveryState::Acknowledged => (RecordStatusKind::Done, "Done".into()),
                DeliveryState::Archiving | DeliveryState::Archived => (RecordStatusKind::Failed, "Archived".into()),
            };
            Some(RecordStatus { offset, key: None, kind, text })
        };
        (axis.first..axis.end).filter_map(status).collect()
    }
}

/// Returns the offsets, at most [`MAX_COLUMNS`] apart, among which are the most of those `stated` or `offered`. The
/// right option weighs as much as a wrong one, so that the columns do not give it away.
fn densest(stated: &[i64], offered: &[i64]) -> Option<std::ops::Range<i64>> {
    let all = || stated.iter().chain(offered).copied();
    let window = |first: i64| all().filter(move |offset| (first..first + MAX_COLUMNS).contains(offset));
    let first = all().max_by_key(|first| (window(*first).count(), *first))?;
    Some(first..window(first).max()? + 1)
}

/// Names the members of which only the coordinator knows, as on a cluster that the lab has only attached to.
fn add_unknown_members(drawn: &mut Group, group: &GroupView, view: &ClusterView) {
    for member in group.members.iter().filter(|it| view.consumers().all(|own| own.member_id.as_ref() != Some(&it.id))) {
        let participant = Participant { name: member.client_id.replace('`', "'"), ..Participant::default() };
        let owns = |name: &String| member.partitions.iter().any(|it| it.name.to_string() == *name);
        let unread = drawn.queues.iter_mut().filter(|queue| queue.reader.part.is_empty() && owns(&queue.name));
        unread.for_each(|queue| queue.reader = participant.clone());

        if member.partitions.is_empty() && view.consumers().all(|it| it.group_id.as_ref() != Some(&group.id)) {
            drawn.others.push(Participant { state: "No partition".into(), ..participant });
        }
    }
}

//! The input of a scene: the view, the events up to now, the flights, and the parts to highlight.

use lab_picture::key::split_window;
use std::{
    cell::{OnceCell, RefCell},
    rc::Rc,
};

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_lessons::format::scene::Part;
use lab_picture::{
    activity::{Channel, Content, History},
    frame::Flight,
};
use lab_runtime::{
    trace::{Event, EventKind},
    view::{ClusterView, ConsumerView, Headline, PartitionView, RecordPreview, RecordView, ReplicaView},
};

use super::gate::Captured;
use crate::{
    state::{
        lab::Lab,
        model::{self, RecordId, subject::Subject},
        settings::Theme,
    },
    views::widgets::record::Chip,
};

pub(super) struct SceneContext<'a> {
    pub subject: &'a Subject,
    pub view: &'a ClusterView,
    /// The same, for a component.
    pub shared_view: &'a Rc<ClusterView>,
    pub events: &'a [Event],
    pub headlines: Vec<Headline>,
    pub flights: Vec<&'a Flight>,
    pub history: History<'a>,
    pub width: f64,
    /// The height available to the diagram, in CSS pixels. A diagram that needs more makes the page scroll.
    pub height: f64,
    /// Whether the scene is a row of a directed step.
    pub is_row: bool,
    pub highlights: &'a [Part],
    pub pointed: Option<&'a Part>,
    /// The names of the actions, such as `kill` and `start`, that the learner can trigger with buttons in the diagram.
    pub verbs: &'a [&'static str],
    /// The nodes that the lesson step asks the learner to act on. If there are any, buttons such as Kill appear only on
    /// nodes of the same kind (broker, consumer and so on).
    pub targets: &'a [NodeId],
    pub picked: Option<&'a RecordId>,

    pub lab: &'a Lab,
    pub theme: Option<Theme>,
    /// The frames in the network capture, which are kept between renders.
    pub captured: &'a RefCell<Captured>,
    pub produced: OnceCell<SortedMap<(&'a TopicPartition, i64), &'a RecordPreview>>,
}

/// The width, in CSS pixels, below which a diagram uses its narrow, vertical layout.
const NARROW: f64 = 700.0;

impl<'a> SceneContext<'a> {
    pub(super) fn is_narrow(&self) -> bool {
        self.width < NARROW
    }

    /// Selects a value by the diagram's width. Returns `narrow` if the diagram uses its layout for narrow screens, and
    /// `wide` otherwise.
    pub(super) fn pick<T>(&self, wide: T, narrow: T) -> T {
        if self.is_narrow() { narrow } else { wide }
    }

    pub(super) fn is_lit(&self, part: &str) -> bool {
        let part = Part::parse(part);
        self.highlights.iter().chain(self.pointed).any(|lit| lit.matches(&part))
    }

    /// Returns the first diagram element of this `kind`, such as `group`, that the lesson step highlights. Mouse hover
    /// does not count, because hovering should not change what is drawn.
    pub(super) fn highlight(&self, kind: &str) -> Option<&'a Part> {
        self.highlights.iter().find(|part| part.kind == kind)
    }

    /// Returns the CSS class `is-lit` if the diagram element named `part`, such as `consumer:A`, is highlighted or
    /// hovered.
    pub(super) fn lit(&self, part: &str) -> Option<&'static str> {
        self.is_lit(part).then_some("is-lit")
    }

    /// Styles `chip`, the box that represents a record, according to its key. The box is emphasized while the user
    /// hovers over that key, and faded if the lesson step highlights only other keys.
    pub(super) fn styled(&self, chip: Chip) -> Chip {
        let key = chip.key.as_deref().map(|key| split_window(key).0);
        let is_its = |part: &Part| part.kind == "key" && key.is_some() && part.name.as_deref() == key;
        let mut keys = self.highlights.iter().filter(|part| part.kind == "key").peekable();
        let is_faded = chip.is_faded || keys.peek().is_some() && !keys.any(is_its);
        Chip { is_faded, is_lit: self.pointed.is_some_and(is_its), ..chip }
    }

    pub(super) fn partition(&self, name: &TopicPartition) -> Option<&PartitionView> {
        self.headlines.iter().map(|headline| &headline.partition).find(|partition| partition.name == *name)
    }

    pub(super) fn partitions_of(&self, topic: &str) -> Vec<TopicPartition> {
        self.headlines.iter().map(|h| &h.partition.name).filter(|name| name.topic == topic).cloned().collect()
    }

    /// Returns the leader's replica of a partition, or the longest replica if there is no leader.
    pub(super) fn log(&self, name: &TopicPartition) -> Option<&'a ReplicaView> {
        let of_leader = self.partition(name).and_then(|partition| self.view.replica(NodeId(partition.leader), name));
        let replicas = model::brokers(self.view).filter_map(|(_, broker)| broker.replica(name));
        of_leader.or_else(|| replicas.max_by_key(|replica| (replica.log_end_offset, replica.high_watermark)))
    }

    /// Returns the number of records in Produce requests that are on their way to the partition. The drawn log scrolls
    /// as soon as they are sent, so that there is space for them on arrival.
    pub(super) fn incoming(&self, name: &TopicPartition) -> i64 {
        let writes = self.flying(Channel::Write).map(|flight| &flight.transfer);
        let arriving = writes.filter(|write| !write.is_lost && write.partition.as_ref() == Some(name));
        arriving
            .map(|write| if let Content::Records { count, .. } = write.content { count.into() } else { 1_i64 })
            .sum()
    }

    /// Returns the half-open offset range (start, end) to draw for partition `name`. The range covers the whole log,
    /// the records in flight to it, and `free` further empty slots.
    pub(super) fn extent(&self, name: &TopicPartition, free: i64) -> (i64, i64) {
        self.log(name).map_or((0, 0), |log| (log.log_start_offset, log.log_end_offset + self.incoming(name) + free))
    }

    pub(super) fn record(&self, name: &TopicPartition, offset: i64) -> Option<&'a RecordView> {
        let tail = &self.log(name)?.tail;
        tail.binary_search_by_key(&offset, |record| record.offset).ok().map(|index| &tail[index])
    }

    /// Returns the tile to draw for the record at `offset` in partition `name`, or `None` if its contents are unknown.
    /// The cluster view lists only a log's newest records, so an older one is looked up in the Produce request that
    /// wrote it.
    pub(super) fn chip_at(&self, name: &TopicPartition, offset: i64) -> Option<Chip> {
        let produced =
            || self.produced.get_or_init(|| produced(self.events)).get(&(name, offset)).map(|it| Chip::preview(it));
        self.record(name, offset).map(Chip::of).or_else(produced).map(|chip| self.styled(chip))
    }

    pub(super) fn flying(&self, channel: Channel) -> impl Iterator<Item = &'a Flight> {
        self.flights.iter().copied().filter(move |flight| flight.transfer.channel == channel)
    }

    /// Returns (partition, offset) for the last `limit` records that `consumer` has received since it started, oldest
    /// first. Only partitions that `is_selected` accepts are included.
    pub(super) fn received(
        &self,
        consumer: &'a ConsumerView,
        is_selected: impl Fn(&TopicPartition) -> bool,
        limit: usize,
    ) -> Vec<(&'a TopicPartition, i64)> {
        let own = self.events.iter().rev().filter(|event| event.node == consumer.id);
        let read = own.take_while(|event| event.kind != EventKind::Started).filter_map(|event| match &event.kind {
            EventKind::RecordsRead { partition, from, to } => Some((partition, *from, *to)),
            _ => None,
        });
        // An external consumer emits no events, so infer its records from its fetch positions.
        let positions = consumer.positions.iter().filter(|_| consumer.foreign);
        let fetched = positions.map(|it| (&it.name, (it.position - 2).max(0), it.position - 1));
        let ranges = read.chain(fetched).filter(|(partition, ..)| is_selected(partition));
        let records = ranges.flat_map(|(partition, from, to)| (from..=to).rev().map(move |offset| (partition, offset)));
        let mut received: Vec<_> = records.take(limit).collect();
        received.reverse();
        received
    }
}

/// Returns the key and value of each successfully produced record in `events`, by partition and offset. The offsets
/// come from pairing each Produce request with its response.
fn produced(events: &[Event]) -> SortedMap<(&TopicPartition, i64), &RecordPreview> {
    let (mut requests, mut records) = (SortedMap::new(), SortedMap::new());
    for event in events {
        let EventKind::Sent(frame) = &event.kind else { continue };
        if frame.payloads.is_empty() {
            continue;
        }
        if !frame.response {
            requests.insert((frame.from, frame.to, frame.correlation_id), &frame.payloads);
        } else if let Some(sent) = requests.remove(&(frame.to, frame.from, frame.correlation_id)) {
            for stored in frame.payloads.iter().filter(|stored| stored.error == 0) {
                let previews = sent.iter().filter(|sent| sent.name == stored.name).flat_map(|sent| &sent.records);
                records.extend((stored.base_offset..).zip(previews).map(|(offset, it)| ((&stored.name, offset), it)));
            }
        }
    }
    records
}

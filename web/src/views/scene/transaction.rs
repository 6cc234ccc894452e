//! The transaction scene: a producer, its coordinator's log in `__transaction_state`, and the partitions that get the
//! transaction's records and markers.

mod coordinator;
mod partition;

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_drawing::geometry::{Path, Rect, rect};
use lab_picture::activity::Channel;
use lab_runtime::view::{ConsumerView, NodeView, PartitionView, ProcessState, ProducerView, TransactionView};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
    controls, producers, widgets,
};
use crate::{
    state::model::{self, count, phase_label},
    views::widgets::{mirror, record::Shape},
};

const MAX_PARTITIONS: usize = 4;
const MAX_BROKERS: usize = 5;
/// The least height of the whole scene with two partitions, in the (wide, narrow) layout.
const COMPACT: (f64, f64) = (410.0, 356.0);

/// The transactional ID that the scene shows.
struct Subject<'a> {
    id: &'a str,
    producer: Option<&'a ProducerView>,
    /// The ID's partition of `__transaction_state`, once a producer has used the ID.
    stored_in: Option<PartitionView>,
    /// The state at the coordinator, unless that is down or loading.
    transaction: Option<&'a TransactionView>,
}

impl<'a> Subject<'a> {
    /// Selects the running transactional producer with the highest epoch, or else any ID that a coordinator knows.
    fn of(cx: &SceneContext<'a>) -> Option<Self> {
        let producers = cx.view.writers().filter(|it| it.transactional_id.is_some());
        let producer = producers.min_by_key(|it| (it.process == ProcessState::Down, -i32::from(it.producer_epoch)));
        let known = || cx.view.transactions().map(|(_, transaction)| transaction);
        let id = producer.and_then(|it| it.transactional_id.as_ref());
        let id = id.or_else(|| Some(&known().next()?.transactional_id))?;
        let transaction = known().find(|it| it.transactional_id == *id);
        Some(Self { id, producer, stored_in: cx.view.transaction_partition(id), transaction })
    }

    fn coordinator(&self) -> Option<NodeId> {
        self.stored_in.as_ref().map(|it| NodeId(it.leader)).filter(|id| id.0 >= 0)
    }

    /// Returns the partitions to draw. If there are too many, those of the producer come first.
    fn partitions(&self, cx: &SceneContext<'_>) -> Vec<PartitionView> {
        let is_used = |name: &TopicPartition| {
            self.producer.is_some_and(|it| it.acked_offsets.iter().any(|(acked, _)| acked == name))
                || self.transaction.is_some_and(|it| it.partitions.contains(name))
        };
        let all = cx.headlines.iter().map(|headline| &headline.partition).filter(|it| !model::is_internal(it));
        let mut shown: Vec<&PartitionView> = all.collect();
        shown.order_by_key(|it| !is_used(&it.name));
        shown.truncate(MAX_PARTITIONS);
        shown.order_by_key(|it| &it.name);
        shown.into_iter().cloned().collect()
    }
}

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    let Some(subject) = Subject::of(cx) else {
        return super::empty(cx, canvas, "This scene needs a producer with a transactional.id.");
    };
    let partitions = subject.partitions(cx);
    let (gutter, row) = cx.pick((76.0, 84.0), (16.0, 58.0));
    let mut top = if cx.is_row { 22.0 } else { 0.0 };
    canvas.countdowns(8.0, cx.width);
    // Spare height goes to the gaps. Without enough for the brokers, the coordinator's card still names its own.
    let spare = cx.height - top - cx.pick(COMPACT.0, COMPACT.1);
    let gap = (spare / 5.0).floor().clamp(0.0, cx.pick(32.0, 20.0)) + cx.pick(8.0, 5.0);

    if !cx.is_narrow() || spare >= 0.0 || !cx.verbs.is_empty() {
        let brokers = rect(0.0, if cx.verbs.is_empty() { top } else { 8.0 }, cx.width, cx.pick(36.0, 44.0));
        draw_brokers(cx, canvas, &subject, brokers);
        top = brokers.bottom() + gap;
    }
    let (producer, coordinator) = if cx.is_narrow() {
        let has_failed = subject.producer.is_some_and(|it| it.failure.is_some());
        let producer = rect(0.0, top, cx.width, if has_failed { 62.0 } else { 44.0 });
        (producer, rect(gutter, producer.bottom() + 10.0, cx.width - gutter, 84.0))
    } else {
        (rect(0.0, top, 220.0, 134.0), rect(256.0, top, cx.width - 256.0, 134.0))
    };
    subject.producer.into_iter().for_each(|view| draw_producer(cx, canvas, view, producer));
    coordinator::draw(cx, canvas, &subject, coordinator);
    draw_end_request(cx, canvas, &subject, producer, coordinator);
    let mut bottom = coordinator.bottom() + gap;
    let mut logs = Vec::new();
    for view in &partitions {
        let card = rect(gutter, bottom, cx.width - 2.0 * gutter, row);
        let (left, right, y) = (gutter * 0.3, cx.width - gutter * 0.3, card.center().1 + cx.pick(11.5, 0.0));
        let records = Path::through(&[(left, producer.bottom()), (left, y), (card.x - 2.0, y)]);
        let markers = Path::through(&[(right, coordinator.bottom()), (right, y), (card.right() + 2.0, y)]);
        partition::draw(cx, canvas, &subject, view, card, [&records, &markers]);
        logs.push((&view.name, card.bottom() - 12.0));
        bottom = card.bottom() + gap;
    }
    let consumers = || widgets::consumers_of(cx, &cx.subject.partition.topic).into_iter().chain(cx.view.consumers());
    let Some(consumer) = consumers().min_by_key(|it| !it.reads_committed) else { return bottom };
    let card = rect(gutter, bottom, cx.width - 2.0 * gutter, cx.pick(40.0, 36.0));
    draw_consumer(cx, canvas, consumer, card);
    for (name, y) in logs.into_iter().filter(|(name, _)| consumer.positions.iter().any(|it| it.name == **name)) {
        let x = card.right() + gutter * 0.4;
        let wire = Path::through(&[(card.right(), y), (x, y), (x, card.center().1), (card.right(), card.center().1)]);
        canvas.link([&format!("partition:{name}"), &format!("reader:{}", consumer.id)], &wire, Line::Idle);
    }
    card.bottom()
}

fn draw_brokers(cx: &SceneContext<'_>, canvas: &mut Canvas, subject: &Subject<'_>, area: Rect) {
    let mut nodes: Vec<&NodeView> = model::brokers(cx.view).map(|(node, _)| node).collect();
    nodes.order_by_key(|node| subject.coordinator() != Some(node.id));
    nodes.truncate(cx.pick(MAX_BROKERS, 3));
    nodes.order_by_key(|node| node.id);
    for (index, node) in nodes.iter().enumerate() {
        let is_coordinator = subject.coordinator() == Some(node.id);
        let role = match node.process {
            ProcessState::Down => "Down",
            ProcessState::Paused => "Paused",
            _ if is_coordinator => "Coordinator",
            _ if subject.stored_in.as_ref().is_some_and(|it| it.isr.contains(&node.id)) => "Replica",
            _ => "Running",
        };
        let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
        let content = html! {
            <>
                { widgets::title(if is_coordinator { "crown" } else { "broker" }, name.clone(), Html::default()) }
                if !cx.is_narrow() && nodes.len() <= 3 { { coordinator::replica(cx, subject, node.id) } }
                <small class="sc-role">{ role }</small>
                { controls::broker(cx, node) }
            </>
        };
        let class = classes!("sc-card", is_coordinator.then_some("is-leader"), widgets::process_class(node.process));
        let card = Card::new(format!("broker:{}", node.id), area.column(index, nodes.len(), cx.pick(14.0, 6.0)), class);
        canvas.card(card.named(name, description).of_node(node.id), content);
    }
}

fn draw_producer(cx: &SceneContext<'_>, canvas: &mut Canvas, view: &ProducerView, area: Rect) {
    let name = format!("Producer {}", view.name);
    let state = match view.process {
        ProcessState::Down => "Down".to_owned(),
        _ => format!("Transaction: {}", phase_label(view.transaction)),
    };
    let epoch = if view.producer_id < 0 { "No epoch yet".into() } else { format!("Epoch {}", view.producer_epoch) };
    let content = html! {
        <>
            { widgets::title("producer", name.clone(), Html::default()) }
            <div class="sc-txn-facts">
                <b>{ &state }</b>
                <small class={cx.lit("epoch")} data-part="epoch">{ &epoch }</small>
            </div>
            { producers::latest_failure(view) }
            { controls::producer(cx, view) }
        </>
    };
    let card =
        Card::new(format!("producer:{}", view.name), area, classes!("sc-card", widgets::process_class(view.process)));
    canvas.card(card.named(name, format!("{state}. {epoch}")).of_node(view.id), content);
}

/// Draws the connection from the producer to the coordinator, and the EndTxn requests on it.
fn draw_end_request(
    cx: &SceneContext<'_>,
    canvas: &mut Canvas,
    subject: &Subject<'_>,
    producer: Rect,
    coordinator: Rect,
) {
    let (x, y) = producer.center();
    let wire = Path::through(
        &cx.pick([(producer.right(), y), (coordinator.x - 2.0, y)], [(x, producer.bottom()), (x, coordinator.y - 2.0)]),
    );
    let is_lost = subject.stored_in.is_some() && subject.transaction.is_none();
    canvas.wire(&wire, if is_lost { Line::Broken } else { Line::Idle });
    for flight in cx.flying(Channel::EndTransaction) {
        canvas.route(flight, &wire.between(&[(x, y)], Some(coordinator.center())));
    }
}

fn draw_consumer<'a>(cx: &SceneContext<'a>, canvas: &mut Canvas, view: &'a ConsumerView, area: Rect) {
    let (shape, width) = cx.pick((Shape::Row, 136.0), (Shape::Letter, 34.0));
    let records = cx.received(view, |_| true, ((area.w - cx.pick(290.0, 220.0)) / width) as usize);
    let isolation = if view.reads_committed { "read_committed" } else { "read_uncommitted" };
    let (name, state) = (format!("Consumer {}", view.name), widgets::consumer_state(view).unwrap_or(isolation));
    let content = html! {
        <>
            { widgets::title("consumer", name.clone(), html! { <small>{ state }</small> }) }
            if records.is_empty() { <small>{ cx.pick("Nothing received", "Nothing") }</small> }
            { widgets::received(cx, &records, shape) }
            { controls::consumer(cx, view) }
        </>
    };
    let class = classes!("sc-card", "sc-txn-reader", widgets::consumer_class(view));
    let card = Card::new(format!("consumer:{}", view.name), area, class);
    canvas.card(card.named(name, count(view.read as usize, "record") + " read").of_node(view.id), content);
}

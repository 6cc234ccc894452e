//! A model of RabbitMQ's classic queues. The broker pushes each message to one consumer, deletes it when it is
//! acknowledged, and requeues it at its original position if it is rejected or the consumer disconnects.

use std::{collections::VecDeque, sync::Arc};

use lab_common::id::ConnId;
use lab_runtime::{
    trace::{MessageChange, PipelineEvent},
    view::{MessageView, QueueView, Row},
};

use super::{
    Effects,
    protocol::{MAX_TEXT_BYTES, Response},
};

/// The maximum number of messages in one queue. A full queue rejects new messages, like a RabbitMQ queue with
/// `x-max-length` and `reject-publish`.
const MAX_MESSAGES: usize = 10_000;
const MESSAGES_IN_VIEW: usize = 64;

#[derive(Clone, Debug)]
pub(super) struct QueueBroker {
    queues: Vec<Queue>,
}

#[derive(Clone, Debug, Default)]
struct Queue {
    name: String,
    messages: VecDeque<Message>,
    /// The queue's consumers in round-robin order. The consumer at the front is the first candidate for the next
    /// message.
    consumers: VecDeque<Subscriber>,
    published: i64,
}

#[derive(Clone, Debug)]
struct Message {
    number: i64,
    row: Arc<Row>,
    /// The connection of the consumer that has received this message and not yet acknowledged it. `None` while the
    /// message is waiting for delivery.
    holder: Option<ConnId>,
    deliveries: u32,
}

#[derive(Clone, Debug)]
struct Subscriber {
    conn: ConnId,
    name: String,
    /// The number of additional messages that the queue broker may push to this consumer: the consumer's prefetch count
    /// minus its unacknowledged messages.
    credit: usize,
}

impl Queue {
    fn holder(&self, message: &Message) -> Option<String> {
        self.consumers.iter().find(|it| Some(it.conn) == message.holder).map(|it| it.name.clone())
    }

    /// Builds the trace event that reports `change`, such as a delivery or an acknowledgement, for the message at
    /// `index` in this queue.
    fn event(&self, index: usize, change: MessageChange) -> PipelineEvent {
        let message = &self.messages[index];
        let Row { key, value, .. } = Row::clone(&message.row);
        let consumer = self.holder(message).unwrap_or_default();
        PipelineEvent::Queued { queue: self.name.clone(), number: message.number, key, value, change, consumer }
    }

    /// Pushes the undelivered messages to the queue's consumers in round-robin order. Skips consumers that have reached
    /// their prefetch limit.
    fn deliver(&mut self, effects: &mut Effects) {
        for index in 0..self.messages.len() {
            let Some(turn) = self.consumers.iter().position(|it| it.credit > 0) else { return };
            let (message, consumer) = (&mut self.messages[index], &mut self.consumers[turn]);
            if message.holder.is_some() {
                continue;
            }
            (message.holder, message.deliveries) = (Some(consumer.conn), message.deliveries + 1);
            consumer.credit -= 1;
            let (number, row, deliveries) = (message.number, Row::clone(&message.row), message.deliveries);
            effects.messages.push((consumer.conn, Response::Delivery { number, row, deliveries }));
            effects.events.push(self.event(index, MessageChange::Delivered));
            self.consumers.rotate_left(turn + 1);
        }
    }
}

impl QueueBroker {
    pub(super) fn new(names: Vec<String>) -> Self {
        Self { queues: names.into_iter().map(|name| Queue { name, ..Queue::default() }).collect() }
    }

    fn queue(&mut self, name: &str) -> Option<&mut Queue> {
        self.queues.iter_mut().find(|queue| queue.name == name)
    }

    /// Returns the sequence number that the next message published to `queue` will get, counting from 0. Returns 0 if
    /// there is no such queue.
    pub(super) fn next_number(&mut self, queue: &str) -> i64 {
        self.queue(queue).map_or(0, |queue| queue.published)
    }

    pub(super) fn publish(&mut self, name: &str, row: Row, effects: &mut Effects) -> Response {
        let Some(queue) = self.queue(name) else {
            return Response::Error(format!("AmqpException: there is no queue {name}"));
        };
        if queue.messages.len() == MAX_MESSAGES {
            return Response::Error(format!("AmqpException: queue {name} is full with {MAX_MESSAGES} messages"));
        }
        if row.key.len().max(row.value.len()).max(row.id.len()) > MAX_TEXT_BYTES {
            return Response::Error(format!("AmqpException: the message is longer than {MAX_TEXT_BYTES} bytes"));
        }
        queue.messages.push_back(Message { number: queue.published, row: Arc::new(row), holder: None, deliveries: 0 });
        queue.published += 1;
        effects.events.push(queue.event(queue.messages.len() - 1, MessageChange::Published));
        effects.is_change = true;
        Response::Done
    }

    pub(super) fn subscribe(&mut self, conn: ConnId, queue: &str, name: &str, prefetch: usize) {
        if let Some(queue) = self.queue(queue) {
            queue.consumers.push_back(Subscriber { conn, name: name.into(), credit: prefetch });
        }
    }

    /// Deletes message `number` from `queue`, or with `requeue` makes it deliverable again. Does nothing unless the
    /// message was delivered on `conn` and is unacknowledged. `conn` is `None` while the queue is rebuilt from its
    /// journal.
    pub(super) fn settle(
        &mut self,
        conn: Option<ConnId>,
        queue: &str,
        number: i64,
        requeue: bool,
        effects: &mut Effects,
    ) {
        let Some(queue) = self.queue(queue) else { return };
        let Some(index) = queue.messages.iter().position(|it| it.number == number && it.holder == conn) else { return };
        effects.events.push(queue.event(index, if requeue { MessageChange::Requeued } else { MessageChange::Acked }));
        queue.consumers.iter_mut().filter(|it| Some(it.conn) == conn).for_each(|it| it.credit += 1);
        if requeue {
            queue.messages[index].holder = None;
        } else {
            queue.messages.remove(index);
            effects.is_change = true;
        }
    }

    /// Removes the consumers of the closed connection `conn`, and redelivers their unacknowledged messages to the
    /// remaining consumers.
    pub(super) fn disconnect(&mut self, conn: ConnId, effects: &mut Effects) {
        for queue in &mut self.queues {
            for index in 0..queue.messages.len() {
                if queue.messages[index].holder == Some(conn) {
                    effects.events.push(queue.event(index, MessageChange::Requeued));
                    queue.messages[index].holder = None;
                }
            }
            queue.consumers.retain(|it| it.conn != conn);
        }
        self.deliver(effects);
    }

    pub(super) fn deliver(&mut self, effects: &mut Effects) {
        self.queues.iter_mut().for_each(|queue| queue.deliver(effects));
    }

    pub(super) fn view(&self) -> Vec<QueueView> {
        let view = |queue: &Queue| {
            let message = |it: &Message| MessageView {
                number: it.number,
                key: it.row.key.clone(),
                value: it.row.value.clone(),
                holder: queue.holder(it),
                deliveries: it.deliveries,
            };
            let unacked = queue.messages.iter().filter(|it| it.holder.is_some()).count();
            QueueView {
                name: queue.name.clone(),
                messages: queue.messages.iter().take(MESSAGES_IN_VIEW).map(message).collect(),
                ready: queue.messages.len() - unacked,
                unacked,
                acked: queue.published as u64 - queue.messages.len() as u64,
            }
        };
        self.queues.iter().map(view).collect()
    }
}

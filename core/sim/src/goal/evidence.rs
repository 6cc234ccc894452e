//! The observed history of a cluster since a lesson began: the latest view, named views, and facts.
//!
//! The caller feeds it with [`Evidence::observe`] as time advances, and calls [`Evidence::rewind`] when the learner
//! goes back in time. It never accesses a cluster itself, so it works the same for real and simulated ones.

use std::{collections::BTreeMap, sync::Arc};

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{ClusterView, ConsumerView},
};

use super::{Expr, Fact, ObservedEvent, Scope, Value, expr::Node, facts, groups, stored::StoredRecords};

/// The learner's actions that the cluster's state does not show: stepping the simulation forward event by event,
/// and answering questions. A lesson's goals can depend on both.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Learner {
    /// The number of times that the learner has stepped the simulation to the next or previous event. A lesson goal can
    /// test this count.
    pub stepped: i64,
    /// Maps each lesson question that the learner has answered to (the learner's answer, whether the answer was
    /// correct).
    pub answers: BTreeMap<String, (String, bool)>,
}

#[derive(Clone, Debug, Default)]
pub struct Evidence {
    pub(super) view: ClusterView,
    pub(super) marks: SortedMap<String, ClusterView>,
    pub(super) facts: Vec<Fact>,
    /// They are shared, because every fork of a lesson clones the evidence.
    pub(super) events: Vec<Arc<ObservedEvent>>,
    pub(super) stored: StoredRecords,
    pub learner: Learner,
    /// The sequence number of the next trace event to observe, counted from the start of the cluster's run.
    seen: u64,
    /// Tracks how long each condition in a goal's `held(condition, duration)` has been true. Maps the condition's text
    /// to the condition and its changes, each as (time, new value).
    held: SortedMap<String, (Expr, Vec<(Time, bool)>)>,
    /// The `client.id` of each group member seen so far, by member id. Views no longer have it once the member has left.
    client_ids: BTreeMap<String, String>,
}

impl Evidence {
    /// Starts recording a cluster's history from the state `view`, which goals can refer to as `was(start)`. Earlier
    /// events are excluded.
    pub fn begin(view: &ClusterView) -> Self {
        let mut evidence = Self { view: view.clone(), seen: view.events, ..Self::default() };
        evidence.client_ids = groups::members(view).map(|m| (m.id.clone(), m.client_id.clone())).collect();
        evidence.stored.observe(view);
        evidence.mark("start");
        evidence
    }

    /// Saves a snapshot of the latest observed cluster state under `name`. A goal expression can later read that
    /// snapshot with `was(name)`.
    pub fn mark(&mut self, name: &str) {
        self.marks.insert(name.into(), self.view.clone());
    }

    pub fn marked(&self, name: &str) -> bool {
        self.marks.contains_key(name)
    }

    /// Starts tracking the condition of each `held(condition, duration)` call in `goal`, so that the goal can later
    /// tell how long it has been true.
    pub fn watch(&mut self, goal: &Expr) {
        goal.visit(&mut |expr| {
            if let Node::Call { on: None, name, args } = &expr.node
                && name == "held"
                && let Some(condition) = args.first()
            {
                self.held.entry(key(&condition.value)).or_insert_with(|| (condition.value.clone(), Vec::new()));
            }
        });
    }

    /// Records `view` as the latest cluster state, and adds the trace `events` since the last call to the history. The
    /// first event must have the sequence number [`Self::seen`].
    pub fn observe<'a>(&mut self, view: &ClusterView, events: impl IntoIterator<Item = &'a Event>) {
        self.view = view.clone();
        for event in events {
            match &event.kind {
                EventKind::MemberJoined { member, client, .. } => {
                    self.client_ids.insert(member.clone(), client.clone());
                }
                EventKind::TopicCreated { topic, .. } => self.stored.topic_created(topic),
                _ => {}
            }

            let facts = facts::of_event(event, self);
            if !facts.is_empty() && !matches!(event.kind, EventKind::Sent(_)) {
                self.events.push(Arc::new(ObservedEvent::new(event, self)));
            }
            for (name, fields) in facts {
                self.facts.push(Fact { event: self.seen, at: event.at, name, fields });
            }
            self.seen += 1;
        }
        self.stored.observe(view);
        // One budget for all conditions: a single expression may contain hundreds of them.
        let scope = Scope::new(self);
        let holds = |(condition, _): &(Expr, _)| condition.value(&scope).is_ok_and(|value| value.is_true());
        let results: Vec<bool> = self.held.values().map(holds).collect();
        for ((_, changes), holds) in self.held.values_mut().zip(results) {
            if changes.last().map(|(_, held)| *held) != Some(holds) {
                changes.push((view.at, holds));
            }
        }
    }

    /// Returns the sequence number of the first trace event that has not been observed yet.
    pub fn seen(&self) -> u64 {
        self.seen
    }

    /// Rewinds the history to the earlier cluster state `view`, discarding everything observed after it. `events` is
    /// the number of trace events up to that point.
    pub fn rewind(&mut self, view: &ClusterView, events: u64) {
        self.facts.retain(|fact| fact.event < events);
        self.events.retain(|event| event.number < events);
        self.seen = self.seen.min(events);
        self.view = view.clone();
        self.stored.rewind(view);
        self.marks.retain(|name, mark| name == "start" || mark.at <= view.at);
        for (_, changes) in self.held.values_mut() {
            changes.retain(|(at, _)| *at <= view.at);
        }
    }

    pub fn view(&self) -> &ClusterView {
        &self.view
    }

    pub fn facts(&self) -> &[Fact] {
        &self.facts
    }

    /// Returns how many milliseconds `condition` has been continuously true. Returns `None` if it is currently false,
    /// or is not being tracked (see `watch`).
    pub(super) fn held_ms(&self, condition: &Expr) -> Option<u64> {
        let (_, changes) = self.held.get(&key(condition))?;
        let (since, holds) = changes.last()?;
        holds.then(|| self.view.at.ms_since(*since))
    }

    /// Returns the display name of the group member with member id `id`, even if it has left its group.
    pub(super) fn member_name(&self, id: &str) -> String {
        let name = groups::member_name(&self.view, id);
        self.client_ids.get(id).filter(|_| name == id).cloned().unwrap_or(name)
    }

    pub(super) fn acks_of(&self, producer: NodeId) -> Value {
        let found = self.view.writers().find(|p| p.id == producer);
        found.map_or(Value::None, |p| p.acks.as_str().into())
    }

    pub(super) fn consumer(&self, id: NodeId) -> Option<&ConsumerView> {
        self.view.clusters().flat_map(ClusterView::consumers).find(|consumer| consumer.id == id)
    }

    /// Returns the consumer's group id, or `Value::None` if the consumer is unknown or has no group.
    pub(super) fn group_of(&self, consumer: NodeId) -> Value {
        let found = self.consumer(consumer).and_then(|c| c.group_id.as_deref());
        found.map_or(Value::None, Value::from)
    }

    /// Returns the milliseconds that the consumer's application spends on each record, or `Value::None` if there is no
    /// such consumer.
    pub(super) fn processing_ms(&self, consumer: NodeId) -> Value {
        self.consumer(consumer).map_or(Value::None, |c| Value::Int(c.processing_ms as i64))
    }

    /// Returns how many times the record at `offset` in `partition` has been processed by the applications in consumer
    /// group `group`. If `group` is `Value::None`, counts processing by applications that have no group.
    pub(super) fn processed(&self, group: &Value, partition: &TopicPartition, offset: i64) -> i64 {
        let same = |fact: &&Fact| {
            fact.name == "Processed"
                && fact.field("offset") == Value::Int(offset)
                && is_about_partition(fact, partition)
                && fact.field("group") == *group
        };
        self.facts.iter().filter(same).count() as i64
    }

    /// Returns the size of the partition's ISR after the last observed leader election or ISR change. If neither has
    /// been observed, returns the size when observation began. Returns `Value::None` for an unknown partition.
    pub(super) fn isr_size(&self, partition: &TopicPartition) -> Value {
        let about = |fact: &&Fact| {
            matches!(fact.name, "LeaderElected" | "IsrShrink" | "IsrExpand") && is_about_partition(fact, partition)
        };
        if let Some(fact) = self.facts.iter().rev().find(about) {
            let Value::List(isr) = fact.field("isr") else { return Value::None };
            return isr.len().into();
        }
        let start = self.marks.get("start").unwrap_or(&self.view);
        let headline = start.headline();
        let found = headline.iter().find(|h| h.partition.name == *partition);
        found.map_or(Value::None, |h| Value::Int(h.partition.isr.len() as i64))
    }

    /// Returns the leader epoch in which the broker `leader` appended `offset` to `partition`, or `Value::None` if no
    /// such append was observed. Other brokers' appends are ignored, because a stale leader may have written the same
    /// offset.
    pub(super) fn appended_epoch(&self, partition: &TopicPartition, leader: i32, offset: i64) -> Value {
        let covers = |fact: &&Fact| {
            fact.name == "Appended"
                && is_about_partition(fact, partition)
                && fact.field("leader").is_true()
                && fact.field("broker").as_int() == Some(leader.into())
                && fact.field("offset").as_int().is_some_and(|base| base <= offset)
                && fact.field("last").as_int().is_some_and(|last| last >= offset)
        };
        self.facts.iter().rev().find(covers).map_or(Value::None, |fact| fact.field("epoch"))
    }

    /// Returns the key of the record at `offset` in `partition`. Returns `None` if the record has no key or is
    /// too old, since the cluster view holds only each replica's latest records.
    pub(super) fn key_at(&self, partition: &TopicPartition, offset: i64) -> Option<&str> {
        let replicas =
            self.view.clusters().flat_map(|it| &it.nodes).filter_map(|node| node.broker.as_ref()?.replica(partition));
        let record = replicas.flat_map(|r| &r.tail).find(|record| record.offset == offset);
        record.and_then(|record| record.key.as_deref())
    }
}

pub(super) fn is_about_partition(fact: &Fact, partition: &TopicPartition) -> bool {
    fact.field("topic") == Value::from(partition.topic.as_str())
        && fact.field("partition") == Value::Int(partition.partition.into())
}

/// Returns a map key that encodes the structure of `expr`. Identical expressions get the same key wherever they occur
/// in the source text.
fn key(expr: &Expr) -> String {
    let mut key = String::new();
    expr.visit(&mut |e| {
        // Only the node itself: its children are visited next.
        key += &match &e.node {
            Node::List(items) => format!("List({})", items.len()),
            Node::Field(_, name) => format!("Field({name})"),
            Node::Index(..) => "Index".into(),
            Node::Call { on, name, args } => {
                let names: Vec<_> = args.iter().map(|arg| &arg.name).collect();
                format!("Call({} {name} {names:?})", on.is_some())
            }
            Node::Event { name, conditions } => {
                let fields: Vec<_> = conditions.iter().map(|c| (&c.field, c.op)).collect();
                format!("Event({name} {fields:?})")
            }
            Node::Each { item, only, .. } => format!("Each({item} {})", only.is_some()),
            Node::Not(_) => "Not".into(),
            Node::Minus(_) => "Minus".into(),
            Node::Binary(op, ..) => format!("{op:?}"),
            leaf => format!("{leaf:?}"),
        };
    });
    key
}

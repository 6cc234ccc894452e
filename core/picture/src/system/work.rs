//! The record that an actor holds, and what it has made of it.

use std::collections::BTreeMap;

use lab_runtime::{
    trace::{DropReason, EventKind, PipelineEvent, RecordPreview},
    view::{ApplicationView, ClientView, ConsumerView, ProcessState, RecordInProgress, TopologyView},
};

use super::{ConnectorStage, Source, Work};
use crate::{
    marks,
    rows::{Tile, TileKind, Tone},
};

pub(super) const AGGREGATIONS: [&str; 3] = ["count", "sum", "latest"];

impl Source<'_> {
    pub(super) fn work(&self, client: &ClientView) -> Option<Work> {
        match client {
            ClientView::Producer(_) => None,
            ClientView::Consumer(consumer) => self.consumer_work(consumer),
            ClientView::Application(application) => match application.topology.as_deref() {
                Some(topology) => self.application_work(application, topology),
                None => self.consumer_work(&application.consumer),
            },
        }
    }

    fn consumer_work(&self, consumer: &ConsumerView) -> Option<Work> {
        let held = consumer.share.as_ref().and_then(|share| share.held.first());
        let current = self.acquired(consumer).or_else(|| consumer.working_on.clone());
        let mut own = self.events.iter().rev().filter(|event| event.node == consumer.id && consumer.share.is_none());
        let last = own.find_map(|event| match &event.kind {
            EventKind::RecordsRead { partition, to, .. } => Some((partition.clone(), *to)),
            _ => None,
        });

        let is_done = current.is_none();
        let (partition, offset) = current.or(last).filter(|_| consumer.process != ProcessState::Down)?;
        let input = marks::tile(self.view.furthest_replica(&partition)?, None, offset)?;
        let text = match held {
            _ if is_done => format!("{} read", consumer.read),
            Some(held) if held.delivery_count > 1 => format!("Delivery {}", held.delivery_count),
            None if consumer.share.is_some() => "Locked".into(),
            _ => progress(consumer).into(),
        };
        Some(Work { input, is_done, text, tone: Tone::Plain })
    }

    fn application_work(&self, application: &ApplicationView, topology: &TopologyView) -> Option<Work> {
        let consumer = &application.consumer;
        let record = topology.record.as_ref()?;
        let is_down = consumer.process == ProcessState::Down;
        let is_done = record.step.is_none() && consumer.working_on != Some((record.partition.clone(), record.offset));
        let (text, tone) = match &record.exception {
            Some(exception) => (exception.split(':').next().unwrap_or_default().to_owned(), Tone::Bad),
            None if is_down && is_done => return None,
            None if is_down => ("Not done".into(), Tone::Bad),
            None if is_done => self.result(application, topology, record),
            None if record.attempt > 1 => (format!("Attempt {}", record.attempt), Tone::Plain),
            None if let Some(sum) = self.addition(application, topology, record) => (sum, Tone::Plain),
            None if let held @ 2.. = self.unacknowledged(consumer) => (format!("Working, holds {held}"), Tone::Bad),
            // The processing time passes before the first processor, whose condition may not even hold.
            None => {
                let step = record.step.filter(|step| *step > 0).and_then(|step| topology.steps.get(step));
                (step.and_then(|it| self.labels.get(it)).map_or(progress(consumer), String::as_str).into(), Tone::Plain)
            }
        };

        let value = marks::shortened(&record.value);
        let kind = if is_down { TileKind::Aborted } else { TileKind::Record };
        let input = Tile { offset: record.offset, key: record.key.clone(), value, kind };
        Some(Work { input, is_done, text, tone })
    }

    /// Counts the messages that a queue has pushed to `consumer`, up to its prefetch count.
    fn unacknowledged(&self, consumer: &ConsumerView) -> usize {
        let messages = self.view.externals.iter().flat_map(|it| &it.queues).flat_map(|queue| &queue.messages);
        messages.filter(|message| message.holder.as_ref() == Some(&consumer.name)).count()
    }

    /// Returns the latest event that says what became of an application's last record.
    fn outcome(&self, application: &ApplicationView) -> Option<&PipelineEvent> {
        let record = application.topology.as_ref()?.record.as_ref().filter(|record| record.step.is_none())?;
        let mut own = self.events.iter().rev().filter(|event| event.node == application.consumer.id);
        own.find_map(|event| match &event.kind {
            EventKind::Pipeline(
                outcome @ (PipelineEvent::Emitted { input: partition, offset, .. }
                | PipelineEvent::Dropped { partition, offset, .. }),
            ) if *partition == record.partition && *offset == record.offset => Some(outcome),
            _ => None,
        })
    }

    fn result(
        &self,
        application: &ApplicationView,
        topology: &TopologyView,
        input: &RecordInProgress,
    ) -> (String, Tone) {
        let text = match self.outcome(application) {
            Some(PipelineEvent::Dropped { why: DropReason::Duplicate, .. }) => {
                return ("Duplicate rejected".into(), Tone::Good);
            }
            Some(PipelineEvent::Dropped { .. }) => "Ignored".into(),
            _ if let Some(sum) = self.addition(application, topology, input) => sum,
            Some(PipelineEvent::Emitted { record: RecordPreview { key: Some(key), .. }, .. })
                if Some(key) != input.key.as_ref() =>
            {
                format!("→ key {}", marks::shortened(key))
            }
            Some(PipelineEvent::Emitted { record: RecordPreview { value: Some(value), .. }, .. })
                if topology.connector.is_none() && marks::shortened(value) != marks::shortened(&input.value) =>
            {
                format!("→ {}", marks::shortened(value))
            }
            _ if topology.tables.is_empty() && !topology.outputs.is_empty() => "Sent".into(),
            _ => "Done".into(),
        };
        (text, Tone::Plain)
    }

    /// Returns the key in the state store that an application's last record has changed, if that is certain.
    pub(super) fn aggregated_key(&self, application: &ApplicationView) -> Option<String> {
        let topology = application.topology.as_deref()?;
        let aggregation = processors(topology).position(|it| AGGREGATIONS.contains(&it))?;
        let record = topology.record.as_ref().filter(|record| record.step.is_none_or(|step| step > aggregation))?;
        match self.outcome(application) {
            Some(PipelineEvent::Dropped { .. }) => None,
            Some(PipelineEvent::Emitted { target, record, .. }) if Some(target) == topology.changelog.as_ref() => {
                record.key.clone()
            }
            _ => record.key.clone().filter(|_| aggregates_input(topology)),
        }
    }

    /// Returns the addition with which `count` or `sum` has reached the total in its state store.
    fn addition(
        &self,
        application: &ApplicationView,
        topology: &TopologyView,
        input: &RecordInProgress,
    ) -> Option<String> {
        let amount: i64 = match processors(topology).find(|it| ["count", "sum"].contains(it))? {
            "count" => 1,
            _ => input.value.parse().ok().filter(|_| aggregates_input(topology))?,
        };
        let key = self.aggregated_key(application)?;
        let store = topology.stores.iter().find(|store| store.task == input.partition.partition)?;
        let total: i64 = store.entries.iter().find(|(it, _)| *it == key)?.1.parse().ok()?;

        let sign = if amount < 0 { '−' } else { '+' };
        Some(format!("{} {sign} {} = {total}", total.checked_sub(amount)?, amount.unsigned_abs()))
    }
}

fn progress(consumer: &ConsumerView) -> &'static str {
    if consumer.process == ProcessState::Paused { "Held" } else { "Working" }
}

/// Returns the kind of each processor, such as `filter`.
pub(super) fn processors(topology: &TopologyView) -> impl Iterator<Item = &str> {
    topology.steps.iter().filter_map(|step| step.split(' ').next())
}

/// Whether each record that passes the filters is counted or added as it is.
fn aggregates_input(topology: &TopologyView) -> bool {
    topology.steps.iter().find(|step| !step.starts_with("filter ")).is_some_and(|it| it == "count" || it == "sum")
}

/// Returns the stages of a connector that has transformations (KIP-66).
pub(super) fn stages(application: &ApplicationView, labels: &BTreeMap<String, String>) -> Vec<ConnectorStage> {
    let Some((topology, connector)) = application.topology.as_deref().zip(application.connector()) else {
        return Vec::new();
    };
    let is_current = topology.record.as_ref().is_some_and(|it| it.step != Some(0) || it.exception.is_some());
    let failed = topology.record.as_ref().filter(|record| record.exception.is_some()).and_then(|record| record.step);
    let stage = |(at, kind): (usize, &str)| ConnectorStage {
        name: labels.get(&topology.steps[at]).map_or(kind, String::as_str).into(),
        value: connector.trail.get(at + 1).filter(|_| is_current).cloned(),
        has_failed: failed == Some(at),
    };

    let stages = processors(topology).take(connector.stages).filter(|_| connector.stages > 1);
    stages.enumerate().map(stage).collect()
}

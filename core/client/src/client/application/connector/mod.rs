//! Tasks of Kafka Connect. A record passes a converter and transformations, and then the application's own processors,
//! which stand for the connector's code.
//!
//! An error that is not tolerated sets the task to `FAILED` until it is started again. Tolerance never covers the
//! steps: they are retried after `fail RetriableException` or while the database is unavailable, and any other failure,
//! including a duplicate key, fails the task.
//!
//! A snapshot takes `processing` milliseconds for each row. The source has no position until the snapshot is complete
//! and its offsets are flushed, so a crash before then repeats the snapshot from the first row.

mod config;
mod convert;
mod snapshot;
mod transform;

use bytes::Bytes;
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine},
    trace::Recovery,
    view::ConnectorView,
};

pub(in crate::client) use self::config::CONNECTOR_SETTINGS;
pub(super) use self::{config::ConnectorConfig, convert::Data};
use self::{convert::Converter, snapshot::Snapshot, transform::Transform};
use super::{
    Application,
    run::{ID, Interruption, Run, event_id, text},
    step::Processor,
    topology_config::Source,
    work::State,
};
use crate::client::{FetchedRecord, Record};

const CHARS_IN_VIEW: usize = 400;

/// A part of a task that belongs to the framework, and so is covered by `errors.tolerance`.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Stage {
    Deserialize(Converter),
    Transform(Transform),
    Serialize(Converter),
}

/// The progress of an application that is a connector's task.
#[derive(Clone, Debug, Default)]
pub(super) struct Task {
    skipped: u64,
    dead_lettered: u64,
    snapshot: Option<Snapshot>,
    /// The exception with which the task fails once its producer has been flushed.
    pub(super) failure: Option<String>,
    /// The value of the last record that reached the stages: as it arrived, and after each stage that it passed.
    trail: Vec<String>,
}

impl Stage {
    /// Applies the stage to a record. `value` holds its bytes, and `data` its form inside Connect, once it has one.
    fn apply(&self, value: &mut Option<Bytes>, data: &mut Option<Data>) -> Result<(), String> {
        if let Self::Deserialize(converter) = self {
            *data = Some(converter.deserialize(value.as_ref())?);
        }
        let data = data.get_or_insert_with(|| Data::of_row(&text(value.as_ref())));
        if let Self::Transform(transform) = self {
            transform.apply(data)?;
        }
        *value = match self {
            Self::Serialize(converter) => converter.serialize(data),
            _ => data.to_row().map(Bytes::from),
        };
        Ok(())
    }

    pub(super) fn label(&self) -> String {
        let format = |converter: &Converter| match converter {
            Converter::String => "a string",
            Converter::Json { has_schemas: true } => "JSON with a schema",
            Converter::Json { has_schemas: false } => "plain JSON",
        };
        match self {
            Self::Deserialize(converter) => format!("Read it as {}", format(converter)),
            Self::Transform(transform) => transform.label(),
            Self::Serialize(converter) => format!("Write it as {}", format(converter)),
        }
    }
}

impl Application {
    pub(super) fn is_connector(&self) -> bool {
        self.topology.config.connector.name.is_some()
    }

    pub(super) fn run_stage(&mut self, run: &mut Run, stage: &Stage) -> Result<(), Interruption> {
        let shown = |value: &Option<Bytes>| text(value.as_ref()).chars().take(CHARS_IN_VIEW).collect();
        let item = &mut run.items[0];
        if item.step == 0 {
            self.task.trail = vec![shown(&item.value)];
        }
        stage.apply(&mut item.value, &mut item.data).map_err(Interruption::Exception)?;
        self.task.trail.push(shown(&item.value));
        Ok(())
    }

    /// Discards the polled records before the first one that will fail the task. A sink converts a whole poll before it
    /// calls `put()` (`WorkerSinkTask.convertMessages`), so they are neither written nor committed.
    pub(super) fn convert_poll(&mut self) {
        if !self.is_connector() || self.topology.config.connector.tolerates_errors {
            return;
        }
        let fails = |record: &FetchedRecord| {
            let (mut value, mut data) = (record.value.clone(), None);
            let mut processors = self.topology.steps.iter().map(|step| &step.processor);
            processors.any(|it| matches!(it, Processor::Stage(stage) if stage.apply(&mut value, &mut data).is_err()))
        };
        let first = self.given.iter().position(fails);
        self.given.drain(..first.unwrap_or(0));
    }

    /// Decides what follows the failure in `run`, and writes the record to the dead-letter topic if it belongs there.
    pub(super) fn recover_task(&mut self, ctx: &mut Ctx<'_>, run: &Run) -> Recovery {
        let topology = self.topology.clone();
        let config = &topology.config.connector;
        let step = run.items.front().and_then(|item| topology.steps.get(item.step));
        let Some(Processor::Stage(stage)) = step.map(|step| &step.processor) else {
            // `errors.tolerance` does not cover `put()` (`WorkerSinkTask.deliverMessages`).
            let is_retriable = |it: &str| it.starts_with("RetriableException") || it.ends_with("is unavailable");
            return if run.exception.as_deref().is_some_and(is_retriable) { Recovery::Retry } else { Recovery::Stop };
        };
        // The record is reported even if the error is not tolerated (`RetryWithToleranceOperator.execute`).
        if let Some(topic) = config.dead_letter.clone() {
            let (key, value) = (run.input.key.clone(), run.input.value.clone());
            let mut headers = vec![(ID.into(), Some(event_id(&run.input).into()))];
            headers.extend(error_headers(run, stage).filter(|_| config.has_error_headers));
            if self.send_output(ctx, run, Record { topic, key, value, headers, ..Record::default() }).is_err() {
                return Recovery::Retry;
            }
            self.task.dead_lettered += 1;
        }
        if !config.tolerates_errors {
            return Recovery::Stop;
        }
        self.task.skipped += 1;
        config.dead_letter.clone().map_or(Recovery::Skip, Recovery::DeadLetter)
    }

    /// Fails the task with `exception`, after its producer has delivered what it holds.
    pub(super) fn fail_task(&mut self, ctx: &mut Ctx<'_>, exception: String) {
        self.task.failure = Some(exception);
        self.producer.handle(ctx, Input::Command(Command::Flush));
        self.doing = State::Flushing;
    }

    pub(super) fn connector_view(&self, definition: ConnectorView) -> ConnectorView {
        let is_assigned = |partition: &i32| self.topology.config.source == Source::Topics || *partition == 0;
        ConnectorView {
            is_deployed: true,
            is_idle: !self.consumer.assigned().any(|name| is_assigned(&name.partition)),
            skipped: self.task.skipped,
            dead_lettered: self.task.dead_lettered,
            snapshot: self.task.snapshot.as_ref().map(Snapshot::progress),
            trail: self.task.trail.clone(),
            ..definition
        }
    }
}

/// Returns the headers about the failure of `run` in `stage` (`DeadLetterQueueReporter.populateContextHeaders`).
fn error_headers(run: &Run, stage: &Stage) -> impl Iterator<Item = (String, Option<Bytes>)> {
    let (class, message) = run.exception.as_deref().and_then(|it| it.split_once(": ")).unwrap_or_default();
    let package = if class == "IllegalArgumentException" { "java.lang" } else { "org.apache.kafka.connect.errors" };
    let headers = [
        ("topic", run.input.partition.topic.clone()),
        ("partition", run.input.partition.partition.to_string()),
        ("offset", run.input.offset.to_string()),
        ("stage", if matches!(stage, Stage::Transform(_)) { "TRANSFORMATION" } else { "VALUE_CONVERTER" }.into()),
        ("exception.class.name", format!("{package}.{class}")),
        ("exception.message", message.into()),
    ];
    headers.into_iter().map(|(name, value)| (format!("__connect.errors.{name}"), Some(value.into())))
}

//! Runs an application's processors on one input record.

use std::collections::VecDeque;

use bytes::Bytes;
use lab_runtime::{
    machine::Ctx,
    trace::{DropReason, PipelineEvent, RecordPreview},
    view::{ExternalKind, Row, TimerView, WindowedRecord},
};

use super::{
    Application,
    connector::Data,
    expression::{Field, Template, decimal},
    step::{Fold, Processor, Window},
    store::MAX_ENTRIES,
    work::SOURCE,
};
use crate::{
    client::{FetchedRecord, Record, SendError},
    external::{
        protocol::{Request, Response},
        schema::{Schema, id_of},
    },
};

/// The name of the record header that holds the event ID. The ID identifies one business event, such as an order, and
/// stays the same in every topic and table that the event is written to.
pub(super) const ID: &str = "id";
/// The maximum number of words in a value that the `split` processor accepts. Each word becomes a record.
const MAX_WORDS: usize = 100;
const TOO_LARGE: &str = "RecordTooLargeException";
const NOT_A_NUMBER: &str = "NumberFormatException";

/// The state of one attempt by an application to pass an input record through its processors.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) input: FetchedRecord,
    /// The number of this attempt to process the input record, where the first attempt is number 1.
    pub(super) attempt: u32,
    /// The records that are still passing through the processors. There are several only after a `split`.
    pub(super) items: VecDeque<Item>,
    /// Whether this attempt to process the input record has sent an output record or changed the state store.
    pub(super) has_written: bool,
    pub(super) exception: Option<String>,
}

/// A record that is passing through the application's processors, with its current key and value and its position in
/// the processor chain.
#[derive(Clone, Debug)]
pub(super) struct Item {
    /// The index, in `Topology::steps`, of the next processor to apply to this record.
    pub(super) step: usize,
    pub(super) key: Option<Bytes>,
    pub(super) value: Option<Bytes>,
    pub(super) id: String,
    pub(super) timestamp: i64,
    pub(super) joined: String,
    /// The value in Connect's data model, while it passes a connector's stages.
    pub(super) data: Option<Data>,
}

/// The reason why an attempt to process a record stopped before the last processor: it has to wait, or it failed.
pub(super) enum Interruption {
    /// A `wait` processor pauses the processing of this record for this many milliseconds.
    Wait(u64),
    /// A processor has sent a request to this external system, and is waiting for the response.
    Call(ExternalKind),
    /// The record has been sent to another service, whose response is awaited.
    CallService,
    Send(SendError),
    Exception(String),
}

/// The fate of a record after one processor has run: it goes to the next processor, is finished, or is dropped.
pub(super) enum Flow {
    Next,
    /// Processing of the record has finished successfully. Any remaining processors are skipped.
    End,
    Drop(DropReason),
}

pub(super) type Outcome = Result<Flow, Interruption>;

fn exception(text: impl Into<String>) -> Interruption {
    Interruption::Exception(text.into())
}

pub(super) fn text(bytes: Option<&Bytes>) -> String {
    bytes.map(|bytes| String::from_utf8_lossy(bytes).into_owned()).unwrap_or_default()
}

pub(super) fn header(record: &FetchedRecord, name: &str) -> Option<String> {
    record.headers.iter().rfind(|(key, _)| key == name).map(|(_, value)| text(value.as_ref()))
}

/// Returns the ID that identifies the business event in `record` across topics and tables. This is the record's `id`
/// header or, without that header, `TOPIC-PARTITION@OFFSET`.
pub fn event_id(record: &FetchedRecord) -> String {
    header(record, ID).unwrap_or_else(|| format!("{}@{}", record.partition, record.offset))
}

impl Run {
    pub(super) fn new(input: FetchedRecord, attempt: u32) -> Self {
        let (key, value, id) = (input.key.clone(), input.value.clone(), event_id(&input));
        let item = Item { step: 0, key, value, id, timestamp: input.timestamp, joined: String::new(), data: None };
        Self { input, attempt, items: [item].into(), has_written: false, exception: None }
    }

    pub(super) fn is_finished(&self) -> bool {
        self.items.is_empty() || self.exception.is_some()
    }

    /// Returns `field` of the record that is being processed (the first of `items`), as text.
    pub(super) fn field(&self, field: Field) -> String {
        let item = &self.items[0];
        match field {
            Field::Key => text(item.key.as_ref()),
            Field::Value => text(item.value.as_ref()),
            Field::Word(number) => text(item.value.as_ref()).split_whitespace().nth(number - 1).unwrap_or("").into(),
            Field::Topic => self.input.partition.topic.clone(),
            Field::Partition => self.input.partition.partition.to_string(),
            Field::Offset => self.input.offset.to_string(),
            Field::Id => item.id.clone(),
            Field::Attempt => self.attempt.to_string(),
            Field::Joined => item.joined.clone(),
        }
    }

    pub(super) fn render(&self, template: &Template) -> Result<String, Interruption> {
        template.render(&|field| self.field(field)).ok_or_else(|| exception(TOO_LARGE))
    }

    pub(super) fn row(&self) -> Row {
        Row { id: self.field(Field::Id), key: self.field(Field::Key), value: self.field(Field::Value) }
    }

    /// Traces that the input record causes a write of `key` and `value` to the topic or table `target`.
    fn trace_output(&self, ctx: &mut Ctx<'_>, target: &str, key: Option<&Bytes>, value: Option<&Bytes>) {
        ctx.out.trace_aside(ctx.out.cause(), || {
            let input = self.input.partition.clone();
            let offset = self.input.offset;
            PipelineEvent::Emitted { input, offset, target: target.into(), record: RecordPreview::new(key, value) }
                .into()
        });
    }

    fn replace(&mut self, old: &str, new: &str) -> Result<(), Interruption> {
        let value = self.field(Field::Value);
        if value.matches(old).count() * new.len() > 1 << 20 {
            return Err(exception(TOO_LARGE));
        }
        self.items[0].value = Some(value.replace(old, new).into());
        Ok(())
    }

    /// Runs the `split` processor: queues a new record for each word of the current record's value, and returns
    /// `Flow::End` for the current record. Fails if there are more than `MAX_WORDS` words.
    fn split(&mut self) -> Outcome {
        let (value, whole) = (self.field(Field::Value), self.items[0].clone());
        if value.split_whitespace().count() > MAX_WORDS {
            return Err(exception(format!("IllegalArgumentException: more than {MAX_WORDS} words")));
        }
        self.items.extend(value.split_whitespace().enumerate().map(|(i, word)| {
            let (value, id) = (Some(word.to_owned().into()), format!("{}.{i}", whole.id));
            Item { step: whole.step + 1, value, id, ..whole.clone() }
        }));
        Ok(Flow::End)
    }
}

impl Application {
    /// Runs the processors on one input record, continuing from where `run` left off. Returns an `Interruption` if a
    /// processor has to wait or fails. Unless that was an exception, call again to resume.
    pub(super) fn run_processors(&mut self, ctx: &mut Ctx<'_>, run: &mut Run) -> Result<(), Interruption> {
        let topology = self.topology.clone();
        while let Some(item) = run.items.front() {
            let flow = match topology.steps.get(item.step) {
                _ if topology.table_topic() == Some(&run.input.partition.topic) => self.update_table(ctx, run)?,
                Some(step) if step.condition.holds(&|field| run.field(field)) => {
                    self.apply(ctx, run, &step.processor)?
                }
                Some(_) => Flow::Next,
                None => Flow::End,
            };
            if let Flow::Drop(why) = flow {
                let (partition, offset, key) = (run.input.partition.clone(), run.input.offset, run.field(Field::Key));
                ctx.out.trace(|| PipelineEvent::Dropped { partition, offset, key, why }.into());
            }
            match flow {
                Flow::Next => run.items[0].step += 1,
                Flow::End | Flow::Drop(_) => drop(run.items.pop_front()),
            }
        }
        Ok(())
    }

    fn apply(&mut self, ctx: &mut Ctx<'_>, run: &mut Run, processor: &Processor) -> Outcome {
        match processor {
            Processor::Filter(passes) if passes.holds(&|field| run.field(field)) => {}
            Processor::Filter(_) => return Ok(Flow::Drop(DropReason::Filtered)),
            Processor::Map(template) => run.items[0].value = Some(run.render(template)?.into()),
            Processor::SelectKey(template) => run.items[0].key = Some(run.render(template)?.into()),
            Processor::Replace(old, new) => run.replace(old, new)?,
            Processor::Split => return run.split(),
            Processor::Parse => drop(decimal(&run.field(Field::Value)).ok_or_else(|| exception(NOT_A_NUMBER))?),
            Processor::Fail(name) => return Err(exception(name)),
            // The second visit, after the wait, continues.
            Processor::Wait(_) if std::mem::take(&mut self.has_waited) => {}
            Processor::Wait(ms) => {
                self.has_waited = true;
                return Err(Interruption::Wait(*ms));
            }
            Processor::EventTime(template) => {
                let ms = run.render(template)?.parse().ok().filter(|ms| (0..1 << 60).contains(ms));
                run.items[0].timestamp = ms.ok_or_else(|| exception(NOT_A_NUMBER))?;
            }
            Processor::Aggregate(..) if run.items[0].key.is_none() => {
                return Ok(Flow::Drop(DropReason::NoKey));
            }
            Processor::Aggregate(fold, window) => return self.aggregate(ctx, run, *fold, *window),
            Processor::Join(join) => return self.join(ctx, run, join),
            Processor::Stage(stage) => self.run_stage(run, stage)?,
            Processor::Encode(schema) => self.encode(ctx, run, schema)?,
            Processor::Decode(schema) => self.decode(ctx, run, schema)?,
            Processor::To(topic) => self.write(ctx, run, topic)?,
            Processor::Route(topic) => return self.write(ctx, run, topic).map(|()| Flow::End),
            Processor::Write { tables, upsert } => {
                // The second visit only takes the response.
                if self.reply.is_none() {
                    let Item { key, value, .. } = &run.items[0];
                    tables.iter().for_each(|table| run.trace_output(ctx, table, key.as_ref(), value.as_ref()));
                }

                let request = Request::Write { tables: tables.clone(), row: run.row(), upsert: *upsert };
                if self.call(ctx, ExternalKind::Database, request)? == Response::Duplicate {
                    if self.is_connector() {
                        return Err(exception("SQLException: the row violates a unique constraint"));
                    }
                    return Ok(Flow::Drop(DropReason::Duplicate));
                }
            }
            Processor::Publish(queue) => {
                self.call(ctx, ExternalKind::QueueBroker, Request::Publish { queue: queue.clone(), row: run.row() })?;
            }
        }
        Ok(Flow::Next)
    }

    fn write(&mut self, ctx: &mut Ctx<'_>, run: &mut Run, topic: &str) -> Result<(), Interruption> {
        if self.service.is_direct() {
            let result = self.service.call_all(ctx, run, self.topology.config.backoff_ms);
            if let Err(Interruption::Wait(ms)) = result {
                self.backoff = Some((run.input.partition.clone(), TimerView::from_ms(ctx.ms(), ctx.ms() + ms)));
            }
            return result;
        }
        let Item { key, value, id, .. } = run.items[0].clone();
        let (name, origin) = if self.topology.is_copier {
            let group = self.consumer.ownership().map_or("", |(group, ..)| group);
            (SOURCE, format!("{group}/{}@{}", run.input.partition, run.input.offset))
        } else {
            (ID, id)
        };
        let headers = vec![(name.into(), Some(origin.into()))];
        let record = Record { topic: topic.into(), key, value, headers, ..Record::default() };
        self.send_output(ctx, run, record).map_err(Interruption::Send)?;
        run.has_written = true;
        Ok(())
    }

    /// Sends `record`, which results from the input record of `run`. A record that the producer rejects is not traced.
    pub(super) fn send_output(&mut self, ctx: &mut Ctx<'_>, run: &Run, record: Record) -> Result<u64, SendError> {
        self.producer.check_send(&record)?;
        run.trace_output(ctx, &record.topic, record.key.as_ref(), record.value.as_ref());
        self.producer.send(ctx, record)
    }

    /// Sends `request` to an external system, such as the database, and suspends the record's processing with
    /// `Interruption::Call`. When called again after the response has arrived, returns it. An error response becomes
    /// `Interruption::Exception`.
    fn call(&mut self, ctx: &mut Ctx<'_>, kind: ExternalKind, request: Request) -> Result<Response, Interruption> {
        match self.reply.take() {
            Some(Response::Error(error)) => Err(exception(error)),
            Some(response) => Ok(response),
            None => {
                self.link(kind).call(ctx, request);
                Err(Interruption::Call(kind))
            }
        }
    }

    /// Adds the current record to the aggregate for its key in the state store, and replaces the record's value with
    /// the new aggregate. Returns `Flow::Drop` if the record's `window` has already closed.
    fn aggregate(&mut self, ctx: &mut Ctx<'_>, run: &mut Run, fold: Fold, window: Option<Window>) -> Outcome {
        let store = self.stores.entry(run.input.partition.partition).or_default();
        let (mut key, timestamp) = (run.field(Field::Key), run.items[0].timestamp);
        if let Some(Window { size_ms, grace_ms }) = window {
            let stream_time = store.advance(timestamp);
            let start = timestamp - timestamp.rem_euclid(size_ms);
            // Only stream time closes a window, not the clock (`KStreamWindowAggregate`; KIP-328).
            let is_late = start.saturating_add(size_ms + grace_ms) <= stream_time;
            let offset = run.input.offset;
            store.note_windowed(WindowedRecord { offset, key: key.clone(), timestamp, stream_time, is_late });
            if is_late {
                return Ok(Flow::Drop(DropReason::Late));
            }
            key = format!("{key}@{start}");
        }
        let total = store.entries.get(&key).and_then(|total| total.parse::<i64>().ok()).unwrap_or(0);
        let value = match fold {
            Fold::Count => Some(total.saturating_add(1).to_string()),
            Fold::Sum => {
                let amount = run.field(Field::Value).parse().map_err(|_| exception(NOT_A_NUMBER))?;
                Some(total.saturating_add(amount).to_string())
            }
            Fold::Latest => run.items[0].value.as_ref().map(|value| text(Some(value))),
        };
        self.put(ctx, run, key.clone(), value.clone())?;
        (run.items[0].key, run.items[0].value) = (Some(key.into()), value.map(Into::into));
        Ok(Flow::Next)
    }

    /// Stores the input record's key and value in the state store, where the `join` processor looks them up. Used for
    /// records of the topic that is the table side of the join. A record without a key is dropped.
    fn update_table(&mut self, ctx: &mut Ctx<'_>, run: &mut Run) -> Outcome {
        let Some(key) = &run.input.key else { return Ok(Flow::Drop(DropReason::NoKey)) };
        let (key, value) = (text(Some(key)), run.input.value.as_ref().map(|value| text(Some(value))));
        self.put(ctx, run, key, value).map(|()| Flow::End)
    }

    /// Sets `key` to `value` in the state store for the input record's partition, or deletes `key` if `value` is
    /// `None`. Also sends the change to the changelog topic, if there is one.
    pub(super) fn put(
        &mut self,
        ctx: &mut Ctx<'_>,
        run: &mut Run,
        key: String,
        value: Option<String>,
    ) -> Result<(), Interruption> {
        let task = run.input.partition.partition;
        let store = self.stores.entry(task).or_default();
        let is_full = store.entries.len() >= MAX_ENTRIES && !store.entries.contains_key(&key);
        if is_full || key.len() + value.as_ref().map_or(0, String::len) > 1000 {
            let limit = format!("a store holds {MAX_ENTRIES} entries of 1000 bytes");
            return Err(exception(format!("ProcessorStateException: {limit}")));
        }
        if let Some(changelog) = &self.topology.config.changelog {
            let change = store.change(changelog, task, &key, value.as_deref());
            self.send_output(ctx, run, change).map_err(Interruption::Send)?;
        }
        self.stores.entry(task).or_default().put(key, value);
        run.has_written = true;
        Ok(())
    }

    /// Serializes the current record's value with `schema`. On first use, registers the schema with the schema
    /// registry, under the subject of the next output topic (`TopicNameStrategy`).
    fn encode(&mut self, ctx: &mut Ctx<'_>, run: &mut Run, schema: &Schema) -> Result<(), Interruption> {
        let step = run.items[0].step;
        if !self.registered.contains_key(&step) {
            let topic = self.topology.steps[step..].iter().find_map(|step| step.output()).unwrap_or("record");
            let request = Request::Register { subject: format!("{topic}-value"), schema: schema.clone() };
            if let Response::Schema { id, .. } = self.call(ctx, ExternalKind::SchemaRegistry, request)? {
                self.registered.insert(step, id);
            }
        }
        let id = self.registered.get(&step).ok_or("the schema is not registered".to_owned());
        let value = id.and_then(|id| schema.encode(*id, &run.field(Field::Value)));
        run.items[0].value = Some(value.map_err(serialization)?.into());
        Ok(())
    }

    /// Deserializes the current record's value with `schema` as the reader schema, and replaces the value with the
    /// decoded text. First fetches the writer's schema from the schema registry, unless that schema is cached.
    fn decode(&mut self, ctx: &mut Ctx<'_>, run: &mut Run, schema: &Schema) -> Result<(), Interruption> {
        let Some(value) = run.items[0].value.clone() else { return Ok(()) };
        let id = id_of(&value).ok_or_else(|| serialization("unknown magic byte".into()))?;
        if !self.schemas.contains_key(&id)
            && let Response::Schema { schema, .. } =
                self.call(ctx, ExternalKind::SchemaRegistry, Request::Lookup { id })?
        {
            self.schemas.insert(id, schema);
        }
        let writer = self.schemas.get(&id).ok_or_else(|| format!("there is no schema with id {id}"));
        run.items[0].value =
            Some(writer.and_then(|writer| schema.decode(writer, &value)).map_err(serialization)?.into());
        Ok(())
    }
}

fn serialization(why: String) -> Interruption {
    exception(format!("SerializationException: {why}"))
}

//! Small models of the systems that surround Kafka: a database, a queue broker and a schema registry.
//!
//! Each runs as its own node and serves applications over connections, so it can be killed, paused and cut off. All
//! three store their changes in a journal, which they flush before they send anything and replay when they start.

mod database;
pub(crate) mod protocol;
mod queue;
mod registry;
pub(crate) mod schema;

use std::collections::VecDeque;

use lab_common::id::{ConnId, Endpoint, EventId, Token};
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine, Output, Part, Time},
    view::{ExternalKind, ExternalView, Row},
};
use lab_storage::disk::{FileId, SyncTarget};
use serde::{Deserialize, Serialize};

use self::{
    database::Database,
    protocol::{Request, Response},
    queue::QueueBroker,
    registry::Registry,
};
pub use self::{
    database::{TableSpec, Unique},
    protocol::summarize,
    schema::Compatibility,
};

const JOURNAL: &str = "journal";

/// The configuration of a simulated database, queue broker or schema registry, as selected by `kind`. A database uses
/// only `tables`, a queue broker only `queues`, and a schema registry only `compatibility`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ExternalConfig {
    pub kind: ExternalKind,
    pub tables: Vec<TableSpec>,
    pub queues: Vec<String>,
    pub compatibility: Compatibility,
}

/// Returns the address at which applications reach the system of this kind.
pub fn endpoint(kind: ExternalKind) -> Endpoint {
    let (host, port) = match kind {
        ExternalKind::Database => ("database", 5432),
        ExternalKind::QueueBroker => ("queue-broker", 5672),
        ExternalKind::SchemaRegistry => ("schema-registry", 8081),
    };
    Endpoint { host: host.into(), port }
}

/// Returns the address at which the application `name` accepts calls from other services.
pub fn service_endpoint(name: &str) -> Endpoint {
    Endpoint { host: format!("service-{name}"), port: 8080 }
}

/// A running database, queue broker or schema registry.
#[derive(Clone, Debug)]
pub struct External {
    kind: ExternalKind,
    database: Database,
    queues: QueueBroker,
    registry: Registry,
    journal: Option<FileId>,
    /// The pending fsyncs of the journal, oldest first. Each holds the messages to send to applications once it
    /// completes.
    flushes: VecDeque<(Token, Vec<Outgoing>)>,
}

/// A message to send to an application, as (connection, message, ID of the trace event that caused the message).
type Outgoing = (ConnId, Response, Option<EventId>);

/// The consequences of one request to an [`External`] system: whether to write the request to the journal, the messages
/// to send, and the trace events to record.
#[derive(Default)]
struct Effects {
    /// Whether the request changed stored data. If so, the request must be appended to the on-disk journal, so that the
    /// change survives a restart.
    is_change: bool,
    messages: Vec<(ConnId, Response)>,
    events: Vec<lab_runtime::trace::PipelineEvent>,
}

impl External {
    pub fn start(config: ExternalConfig, ctx: &mut Ctx<'_>) -> Self {
        let mut system = Self {
            kind: config.kind,
            database: Database::new(config.tables),
            queues: QueueBroker::new(config.queues),
            // Every schema in the journal was accepted under the mode of its time.
            registry: Registry::new(Compatibility::None),
            journal: ctx.disk.open(JOURNAL).ok(),
            flushes: VecDeque::new(),
        };
        system.replay(ctx);
        system.registry.compatibility = config.compatibility;
        ctx.out.push(Output::Listen);
        system
    }

    /// Rebuilds the state of this simulated database, queue broker or schema registry at startup, by executing the
    /// requests in its on-disk journal. Removes the journal's last line if a power loss left it incomplete.
    fn replay(&mut self, ctx: &mut Ctx<'_>) {
        let bytes = ctx.disk.read(JOURNAL).unwrap_or_default();
        let mut end = 0;
        for line in bytes.split_inclusive(|byte| *byte == b'\n') {
            let (Some(b'\n'), Ok(request)) = (line.last(), serde_json::from_slice(line)) else { break };
            self.apply(None, request);
            end += line.len() as u64;
        }
        self.journal = self.journal.filter(|file| ctx.disk.truncate(*file, end).is_ok());
    }

    /// Changes the schema registry's compatibility mode, for schemas that are registered from now on.
    pub fn set_compatibility(&mut self, compatibility: Compatibility) {
        self.registry.compatibility = compatibility;
    }

    /// Returns all rows of a database table, oldest first.
    pub fn rows(&self, table: &str) -> impl Iterator<Item = &Row> {
        self.database.rows(table)
    }

    pub fn view(&self) -> ExternalView {
        let mut view = ExternalView { id: self.kind.id(), kind: self.kind, ..ExternalView::default() };
        match self.kind {
            ExternalKind::Database => view.tables = self.database.view(),
            ExternalKind::QueueBroker => view.queues = self.queues.view(),
            ExternalKind::SchemaRegistry => {
                view.schemas = self.registry.view();
                view.compatibility = self.registry.compatibility.name().into();
            }
        }
        view
    }

    /// Executes `request` against the in-memory state, and returns the resulting messages and trace events. `conn` is
    /// the connection to respond on, or `None` if no response is needed, as during journal replay.
    fn apply(&mut self, conn: Option<ConnId>, request: Request) -> Effects {
        let mut effects = Effects::default();
        let response = match request {
            Request::Write { tables, row, upsert } => Some(self.database.write(&tables, row, upsert, &mut effects)),
            Request::Changes { table, from } => Some(self.database.changes(&table, from)),
            Request::Snapshot { table } => {
                let rows = self.database.rows(&table).cloned().collect();
                Some(Response::Snapshot { rows, position: self.database.next_change(&table) })
            }
            Request::Call { .. } => Some(Response::Error("UnsupportedOperationException: this is no service".into())),
            Request::Register { subject, schema } => Some(self.registry.register(subject, schema, &mut effects)),
            Request::Lookup { id } => Some(self.registry.lookup(id)),
            Request::Publish { queue, row } => Some(self.queues.publish(&queue, row, &mut effects)),
            Request::Consume { queue, consumer, prefetch } => {
                conn.into_iter().for_each(|conn| self.queues.subscribe(conn, &queue, &consumer, prefetch));
                None
            }
            Request::Settle { queue, number, requeue } => {
                self.queues.settle(conn, &queue, number, requeue, &mut effects);
                None
            }
        };
        effects.messages.extend(conn.zip(response));
        self.queues.deliver(&mut effects);
        effects
    }

    fn serve(&mut self, ctx: &mut Ctx<'_>, conn: Option<ConnId>, request: Request) {
        let line = protocol::encode(&request);
        let effects = self.apply(conn, request);
        if effects.is_change {
            let Some(file) = self.journal.filter(|file| ctx.disk.append(*file, &[&line, b"\n"]).is_ok()) else {
                // The state in memory is ahead of the journal, so the process must not answer.
                return ctx.out.push(Output::Exit);
            };
            self.flushes.push_back((ctx.out.sync(SyncTarget::File(file)), Vec::new()));
        }
        self.carry_out(ctx, effects);
    }

    /// Records the trace events in `effects` and sends its messages to the applications. If the journal is being synced
    /// to disk, the messages wait until the latest sync completes.
    fn carry_out(&mut self, ctx: &mut Ctx<'_>, effects: Effects) {
        for event in effects.events {
            ctx.out.trace(|| event.into());
        }
        let cause = ctx.out.cause();
        let messages = effects.messages.into_iter().map(|(conn, response)| (conn, response, cause));
        match self.flushes.back_mut() {
            Some((_, waiting)) => waiting.extend(messages),
            None => messages.for_each(|message| send(ctx, message)),
        }
    }

    /// Inserts a row into the table `target`, or publishes a message to the queue `target`. Used for a record that a
    /// user or a scenario sends directly, not through an application.
    fn accept(&mut self, ctx: &mut Ctx<'_>, target: String, key: Option<String>, value: String) {
        let number = self.database.next_change(&target).max(self.queues.next_number(&target));
        let row = Row { id: format!("{target}@{number}"), key: key.unwrap_or_default(), value };
        let request = match self.kind {
            ExternalKind::QueueBroker => Request::Publish { queue: target, row },
            _ => Request::Write { tables: vec![target], row, upsert: false },
        };
        self.serve(ctx, None, request);
    }
}

fn send(ctx: &mut Ctx<'_>, (conn, response, cause): Outgoing) {
    ctx.out.push(Output::Send { conn, parts: vec![Part::Bytes(protocol::encode(&response))], cause });
}

impl Machine for External {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        let closed = match input {
            Input::Frame { conn, bytes, .. } => match serde_json::from_slice(&bytes) {
                Ok(request) => return self.serve(ctx, Some(conn), request),
                Err(_) => {
                    ctx.out.push(Output::Close { conn });
                    conn
                }
            },
            Input::Closed { conn } => conn,
            Input::Synced { token, result: Ok(()) } => {
                // A flush also covers everything that was appended before it.
                let done = self.flushes.iter().position(|(known, _)| *known == token).map_or(0, |at| at + 1);
                return self.flushes.drain(..done).flat_map(|(_, waiting)| waiting).for_each(|it| send(ctx, it));
            }
            Input::Command(Command::Produce { topic, key, value, .. }) => return self.accept(ctx, topic, key, value),
            Input::Shutdown | Input::Synced { .. } => return ctx.out.push(Output::Exit),
            _ => return,
        };
        let mut effects = Effects::default();
        self.queues.disconnect(closed, &mut effects);
        self.carry_out(ctx, effects);
    }

    fn deadline(&self) -> Option<Time> {
        None
    }
}

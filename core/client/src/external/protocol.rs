//! The messages between applications and the systems outside Kafka, and between services. They are JSON, and imitate
//! no real protocol.

use bytes::Bytes;
use lab_runtime::{trace::FrameDetail, view::Row};
use serde::{Deserialize, Serialize};

use super::schema::Schema;

/// The maximum length in bytes of a key or value in a simulated database table or message queue outside Kafka.
pub(crate) const MAX_TEXT_BYTES: usize = 1000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Request {
    /// Writes `row` to each of the `tables` in one database transaction. With `upsert`, the row replaces an existing
    /// row with the same key.
    Write {
        tables: Vec<String>,
        row: Row,
        upsert: bool,
    },
    /// Reads the rows committed to `table`, for change data capture. `from` is the index, in the table's change log, of
    /// the first row to return.
    Changes {
        table: String,
        from: i64,
    },
    Publish {
        queue: String,
        row: Row,
    },
    /// Subscribes the connection to a queue. The request has no response; the queue broker then pushes
    /// `Response::Delivery` messages. `prefetch` limits how many of them may be unacknowledged.
    Consume {
        queue: String,
        consumer: String,
        prefetch: usize,
    },
    /// Acknowledges the delivered message with the given `number` or, if `requeue` is set, returns that message to the
    /// queue. The request has no response.
    Settle {
        queue: String,
        number: i64,
        requeue: bool,
    },
    Register {
        subject: String,
        schema: Schema,
    },
    Lookup {
        id: u32,
    },
    /// Reads all rows of `table` at one point in its change log.
    Snapshot {
        table: String,
    },
    /// Passes an event from one service to another.
    Call {
        row: Row,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Response {
    Done,
    /// A unique constraint was violated, and the transaction was rolled back.
    Duplicate,
    Changes(Vec<Row>),
    /// A message that the queue broker pushes to a consumer. `number` identifies the message in its queue. `deliveries`
    /// is how many times the message has been delivered, including this time.
    Delivery {
        number: i64,
        row: Row,
        deliveries: u32,
    },
    Schema {
        id: u32,
        schema: Schema,
    },
    /// The request failed. The text is the exception that a Java client would throw.
    Error(String),
    /// A table's rows, and the index of the first change that they do not reflect.
    Snapshot {
        rows: Vec<Row>,
        position: i64,
    },
}

pub(crate) fn encode(message: &impl Serialize) -> Bytes {
    serde_json::to_vec(message).expect("the messages contain no maps").into()
}

/// Returns a short label for a message to or from an external system, whether the message is routine, and the facts behind
/// the label. Polls for a table's changes and their empty responses are routine, and the web page hides them by default.
pub fn summarize(frame: &[u8], is_response: bool) -> (String, bool, Option<FrameDetail>) {
    let unreadable = ("an unreadable frame".into(), false, None);
    if is_response {
        return match serde_json::from_slice(frame) {
            Ok(Response::Done) => ("OK".into(), false, Some(FrameDetail::Done)),
            Ok(Response::Duplicate) => ("duplicate key".into(), false, Some(FrameDetail::DuplicateKey)),
            Ok(Response::Changes(rows)) => (format!("changes: {}", rows.len()), rows.is_empty(), None),
            Ok(Response::Delivery { row, .. }) => (format!("deliver {}", row.value), false, None),
            Ok(Response::Schema { id, .. }) => (format!("schema id {id}"), false, None),
            Ok(Response::Error(error)) => (error, false, Some(FrameDetail::Exception)),
            Ok(Response::Snapshot { rows, .. }) => (format!("rows: {}", rows.len()), false, None),
            Err(_) => unreadable,
        };
    }
    let Ok(request) = serde_json::from_slice(frame) else { return unreadable };
    let (operation, object) = match &request {
        Request::Write { tables, upsert, .. } => {
            (if *upsert { "UPSERT" } else { "INSERT" }, format!(" INTO {}", tables.join(", ")))
        }
        Request::Changes { table, .. } => ("read", format!(" the changes of {table}")),
        Request::Publish { row, .. } => ("publish", format!(" {}", row.value)),
        Request::Consume { queue, .. } => ("consume", format!(" {queue}")),
        Request::Settle { requeue, .. } => (if *requeue { "nack" } else { "ack" }, String::new()),
        Request::Register { subject, .. } => ("register", format!(" {subject}")),
        Request::Lookup { id } => ("get", format!(" schema {id}")),
        Request::Snapshot { table } => ("SELECT", format!(" * FROM {table}")),
        Request::Call { row } => ("POST", format!(" {}", row.value)),
    };
    let detail = FrameDetail::Call { operation: operation.into() };
    (format!("{operation}{object}"), matches!(request, Request::Changes { .. }), Some(detail))
}

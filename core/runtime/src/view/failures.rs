//! A producer's failures and callback results, as a Java application sees them.

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

use crate::trace::RecordPreview;

/// An exception that a producer met, and the way in which it reached the application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducerFailure {
    /// The name of the Java exception, such as `RecordTooLargeException`.
    pub exception: String,
    /// The name of the exception that `exception` wraps.
    pub cause: Option<String>,
    pub class: ErrorClass,
    pub call: ProducerCall,
    pub channel: FailureChannel,
    /// The record of a failed `send()`, if the failure concerns a single one.
    pub record: Option<RecordPreview>,
}

/// The class of a producer's error, which determines how the application can continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ErrorClass {
    /// The same operation may succeed later (`RetriableException`).
    Retriable,
    /// The same operation would fail again, but the producer is usable.
    NonRetriable,
    /// The application must abort its transaction.
    Abortable,
    /// The application must close the producer.
    Fatal,
}

/// A method of `KafkaProducer`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ProducerCall {
    Send,
    Begin,
    Commit,
    Abort,
}

/// The way in which an exception reaches the application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailureChannel {
    /// The application sees nothing, because the producer retries the batch.
    Retried,
    /// The record's callback runs on the sender thread.
    SenderCallback,
    /// The record's callback runs inside `send()`, on the calling thread.
    CallerCallback,
    Thrown,
}

/// A record that the simulated application sent, with the result that its callback received.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallbackView {
    pub record: RecordPreview,
    /// The record's offset or the exception's name. `None` until the callback has run.
    pub result: Option<Result<i64, String>>,
}

impl CallbackView {
    /// The number of a producer's newest records whose callbacks are shown.
    pub const LISTED: usize = 16;
}

impl ErrorClass {
    /// Returns the class's name in prose.
    pub fn label(self) -> &'static str {
        if self == Self::NonRetriable { "non-retriable" } else { self.into() }
    }
}

impl ProducerCall {
    /// Returns the Java method, such as `commitTransaction()`.
    pub fn method(self) -> &'static str {
        match self {
            Self::Send => "send()",
            Self::Begin => "beginTransaction()",
            Self::Commit => "commitTransaction()",
            Self::Abort => "abortTransaction()",
        }
    }
}

impl ProducerFailure {
    /// Describes the failure in a sentence about the producer whose name is `who`.
    pub fn text(&self, who: &str) -> String {
        let cause = self.cause.as_ref().map(|cause| format!(", caused by {cause}")).unwrap_or_default();
        let error = format!("{}{cause} ({})", self.exception, self.class.label());
        match self.channel {
            FailureChannel::Retried => format!("{who} retries after {error}"),
            FailureChannel::SenderCallback => format!("{who} ran a record's callback with {error}"),
            FailureChannel::CallerCallback => format!("{who} ran a record's callback inside send() with {error}"),
            FailureChannel::Thrown => format!("{who} called {}, which threw {error}", self.call.method()),
        }
    }
}

//! The object store that holds the remote tier (KIP-405), and the faults that can be injected into it.

use lab_common::{id::NodeId, time::Time};
use serde::{Deserialize, Serialize};

use crate::remote::RemoteRequest;

/// The state of the object store. A real cluster reports only `fault`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteStorageView {
    pub fault: RemoteStorageFault,
    /// The time that an operation takes without a fault.
    pub latency_ms: u64,
    /// The number of stored objects. A segment and each of its indexes are separate objects.
    pub objects: u64,
    pub bytes: u64,
    /// The number of successful puts so far.
    pub puts: u64,
    /// The number of successful gets so far.
    pub gets: u64,
    /// The number of successful deletes so far.
    pub deletes: u64,
    /// The number of operations that failed or timed out so far.
    pub failures: u64,
    /// The bytes that all gets have returned so far.
    pub bytes_read: u64,
    pub in_flight: Vec<RemoteOperationView>,
}

/// An operation on the object store for which a broker is waiting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteOperationView {
    pub node: NodeId,
    pub kind: RemoteOperation,
    pub key: String,
    /// The size of the object that a put stores, or 0 for another operation.
    pub bytes: u64,
    pub since: Time,
    /// The time at which the operation will finish or time out, unless the fault changes.
    pub until: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RemoteOperation {
    Put,
    Get,
    Delete,
}

impl RemoteOperation {
    pub const ALL: [Self; 3] = [Self::Put, Self::Get, Self::Delete];

    pub fn of(request: &RemoteRequest) -> Self {
        match request {
            RemoteRequest::Put { .. } => Self::Put,
            RemoteRequest::Get { .. } => Self::Get,
            RemoteRequest::Delete { .. } => Self::Delete,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::Get => "get",
            Self::Delete => "delete",
        }
    }
}

/// One of the objects that make up a remote segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RemoteObject {
    Log,
    OffsetIndex,
    TimeIndex,
    TransactionIndex,
    ProducerSnapshot,
    LeaderEpochs,
}

impl RemoteObject {
    pub const ALL: [Self; 6] = [
        Self::Log,
        Self::OffsetIndex,
        Self::TimeIndex,
        Self::TransactionIndex,
        Self::ProducerSnapshot,
        Self::LeaderEpochs,
    ];

    /// Returns the extension of the object's key.
    pub fn extension(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::OffsetIndex => "index",
            Self::TimeIndex => "timeindex",
            Self::TransactionIndex => "txnindex",
            Self::ProducerSnapshot => "snapshot",
            Self::LeaderEpochs => "leader_epoch_checkpoint",
        }
    }
}

/// A fault between all brokers and the object store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RemoteStorageFault {
    #[default]
    None,
    /// Operations get no response, and time out.
    Cut,
    /// Operations fail without any effect.
    Fail,
    /// Each operation takes `ms` longer.
    Slow { ms: u64 },
    /// Operations take effect, but the broker sees them fail.
    LoseResponses,
    /// The `operation` fails without any effect for this `object` of each segment, and works for the others.
    FailObject { operation: RemoteOperation, object: RemoteObject },
}

impl RemoteStorageFault {
    /// Parses the arguments of the action `remote-storage`, such as `cut` or `slow 2000`.
    pub fn parse(words: &[&str]) -> Result<Self, String> {
        match *words {
            ["heal"] => Ok(Self::None),
            ["cut"] => Ok(Self::Cut),
            ["fail"] => Ok(Self::Fail),
            ["lose-responses"] => Ok(Self::LoseResponses),
            ["slow", ms] if let Ok(ms) = ms.parse() => Ok(Self::Slow { ms }),
            ["fail-object", name, extension] => {
                let operation = RemoteOperation::ALL.into_iter().find(|it| it.name() == name);
                let operation = operation.ok_or_else(|| format!("has {name:?} where put, get or delete belongs"))?;
                let object = RemoteObject::ALL.into_iter().find(|it| it.extension() == extension).ok_or_else(|| {
                    let known = RemoteObject::ALL.map(RemoteObject::extension).join(", ");
                    format!("has {extension:?} where an object belongs; the objects are {known}")
                })?;
                Ok(Self::FailObject { operation, object })
            }
            _ => Err("needs cut, fail, lose-responses, heal, or slow with a delay in ms, or fail-object with an \
                      operation and an object"
                .into()),
        }
    }

    /// Whether this fault fails `request` because of its object.
    pub fn fails_object_of(self, request: &RemoteRequest) -> bool {
        let Self::FailObject { operation, object } = self else { return false };
        let extension = request.key().rsplit_once('.').map(|(_, extension)| extension);
        RemoteOperation::of(request) == operation && extension == Some(object.extension())
    }

    /// Returns the first argument of the action that injects this fault.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "heal",
            Self::Cut => "cut",
            Self::Fail => "fail",
            Self::Slow { .. } => "slow",
            Self::LoseResponses => "lose-responses",
            Self::FailObject { .. } => "fail-object",
        }
    }

    /// Returns the time that the fault adds to each operation.
    pub fn delay_ms(self) -> u64 {
        if let Self::Slow { ms } = self { ms } else { 0 }
    }

    /// Fails if the fault's delay is longer than a minute.
    pub fn check(self) -> Result<(), String> {
        match self.delay_ms() {
            ms @ 60_001.. => Err(format!("{ms} ms is longer than a minute; use remote-storage cut")),
            _ => Ok(()),
        }
    }

    pub(crate) fn text(self) -> String {
        match self {
            Self::None => "remote storage works normally again".into(),
            Self::Cut => "the brokers were cut off from remote storage".into(),
            Self::Fail => "remote storage rejects every request".into(),
            Self::Slow { ms } => format!("remote storage has {ms} ms of extra latency"),
            Self::LoseResponses => "the responses of remote storage are lost".into(),
            Self::FailObject { operation, object } => {
                format!("remote storage rejects each {} of a .{} object", operation.name(), object.extension())
            }
        }
    }
}

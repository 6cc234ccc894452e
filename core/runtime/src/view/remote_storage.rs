//! The object store that holds the remote tier (KIP-405), and the faults that can be injected into it.

use lab_common::{id::NodeId, time::Time};
use serde::{Deserialize, Serialize};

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
            _ => Err("needs cut, fail, lose-responses, heal, or slow with a delay in ms".into()),
        }
    }

    /// Returns the first argument of the action that injects this fault.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "heal",
            Self::Cut => "cut",
            Self::Fail => "fail",
            Self::Slow { .. } => "slow",
            Self::LoseResponses => "lose-responses",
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
        }
    }
}

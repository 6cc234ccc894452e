//! The interface of the active controller's request handlers: each makes a decision from the state, or builds an error
//! response.

use lab_common::id::{EventId, NodeId};
use lab_protocol::{
    authorize::{Operation, Resource},
    config::NodeConfig,
    wire::{api::Request, error::ErrorCode},
};
use lab_runtime::machine::Time;

use super::{heartbeat::Sessions, index::Index, write::Batch};
use crate::quota::MutationQuota;
use crate::{
    authorizer::Access,
    metadata::{
        configs,
        image::{MetadataImage, TopicImage},
        loggers::Loggers,
        registration::BrokerRegistration,
    },
};

/// The active controller's state, as passed to a request handler or periodic task. The cluster metadata in `image`
/// already reflects records that this controller has appended but the quorum has not yet committed.
pub(super) struct State<'a> {
    pub config: &'a NodeConfig,
    pub image: &'a MetadataImage,
    pub index: &'a Index,
    pub raft: &'a crate::raft::Raft,
    pub sessions: &'a mut Sessions,
    pub rng: &'a mut fastrand::Rng,
    pub now: Time,
    /// The metadata log offset that the first record produced by this request will get.
    pub next_offset: i64,
    /// The trace event for the request's arrival. It is cited as the cause of later events that result from the
    /// request.
    pub cause: Option<EventId>,
    /// The permissions of the request's sender. `None` for an internal operation, which is always authorized.
    pub asker: Option<Access<'a>>,
    /// Whether a broker forwarded the request in an envelope, and so has validated it.
    pub is_forwarded: bool,
    pub loggers: &'a mut Loggers,
    pub mutations: &'a mut MutationQuota,
}

/// The result of a controller request handler: the metadata records to append, and the response to send once they are
/// committed.
pub(super) struct Decision<T> {
    pub batch: Batch,
    pub response: T,
}

impl<T> From<T> for Decision<T> {
    fn from(response: T) -> Self {
        Self { batch: Batch::default(), response }
    }
}

/// A request that only the active controller can handle.
pub(super) trait Command: Request {
    /// Whether this request comes from a user rather than a broker. A user's request fails with POLICY_VIOLATION if its
    /// metadata records do not fit in one batch (Kafka: `QuorumController.MAX_RECORDS_PER_USER_OP`). Requests from
    /// brokers have no such limit, because the cluster depends on them.
    const OF_USERS: bool = true;

    /// Returns the resource on which the client needs permission before this request is handled. The default is the
    /// cluster. Returns `None` if the handler instead authorizes each item, such as each topic, with [`State::may`].
    fn needs(&self) -> Option<Resource<'_>> {
        Some(Resource::Cluster)
    }

    /// Decides the outcome of the request. Returns the metadata records to append, and the response to send once those
    /// records are committed. This method does not change the metadata itself, but may change in-memory state such as
    /// broker sessions.
    fn decide(&self, version: i16, state: &mut State<'_>) -> Decision<Self::Response>;

    /// Returns the request's timeout in milliseconds. If it is 0 or less, the request fails immediately with
    /// REQUEST_TIMED_OUT. The default, `i32::MAX`, means no timeout.
    fn timeout_ms(&self, _access: Access<'_>) -> i32 {
        i32::MAX
    }

    /// Builds a response with `error` for every item in the request.
    fn reject(&self, error: ErrorCode) -> Self::Response;
}

/// The error code and optional error message for one element of a request, such as a topic.
pub(super) type ApiError = (ErrorCode, Option<String>);

pub(super) fn error<T>(code: ErrorCode, message: impl Into<String>) -> Result<T, ApiError> {
    Err((code, Some(message.into())))
}

/// Returns the error message for a response that fails the whole request with `error`. As in Kafka, it is `None` for
/// every error except CLUSTER_AUTHORIZATION_FAILED (`ApiError.fromThrowable`, `AuthHelper.authorizeClusterOperation`).
pub(super) fn top_level_message(error: ErrorCode) -> Option<String> {
    (error == Resource::Cluster.denied()).then(|| error.message().to_owned())
}

impl State<'_> {
    /// Charges the creation or deletion of `partitions` to the client's `controller_mutation_rate`.
    pub(super) fn charge_mutations(&mut self, partitions: usize) -> Result<(), ApiError> {
        self.mutations.charge(partitions, self.now).map_err(|code| (code, Some(code.message().into())))
    }

    /// Whether the request's principal is authorized to call this API on `resource`.
    pub(super) fn may(&self, resource: Resource<'_>) -> bool {
        self.asker.is_none_or(|access| access.may(resource))
    }

    /// Whether the request's principal may perform `operation` on `resource`.
    pub(super) fn allows(&self, operation: Operation, resource: Resource<'_>) -> bool {
        self.asker.is_none_or(|access| access.allows(operation, resource))
    }

    /// Like [`Self::allows`], without logging a denial.
    pub(super) fn allows_quietly(&self, operation: Operation, resource: Resource<'_>) -> bool {
        self.asker.is_none_or(|access| access.quietly().allows(operation, resource))
    }

    /// Returns the broker's registration, or STALE_BROKER_EPOCH unless `epoch` is its current broker epoch (Kafka:
    /// `ClusterControlManager.checkBrokerEpoch`).
    pub(super) fn check_broker_epoch(&self, id: NodeId, epoch: i64) -> Result<&BrokerRegistration, ErrorCode> {
        self.image.broker(id).filter(|broker| broker.epoch == epoch).ok_or(ErrorCode::StaleBrokerEpoch)
    }

    /// Returns the topic's effective `min.insync.replicas`: the configured value, capped at the number of replicas of
    /// partition 0 (Kafka: `ReplicationControlManager.getTopicEffectiveMinIsr`).
    pub(super) fn effective_min_isr(&self, topic: &TopicImage) -> usize {
        let min_isr = self.image.min_insync_replicas(&topic.name, self.config);
        let replicas = topic.partitions.get(&0).map_or(usize::MAX, |p| p.replicas.len());
        usize::try_from(min_isr).unwrap_or(1).min(replicas)
    }

    pub(super) fn elr_enabled(&self) -> bool {
        self.image.feature_level(configs::ELR_VERSION) > 0
    }
}

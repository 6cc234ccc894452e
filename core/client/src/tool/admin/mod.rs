//! Admin operations as typed functions that return data (Kafka: `KafkaAdminClient`).
//!
//! Both Kafka's tools and the native commands such as `kafka-lab groups` call these functions, and add only flag
//! parsing and output. Each caller supplies a [`Transport`], which owns the connections, retries and timeouts.

mod configs;
mod groups;
mod lookup;
mod offsets;
mod offsets_file;
mod quorum;
mod reset;
mod share_groups;
mod streams_groups;
mod topics;

pub use configs::{BROKER, DEFAULT_CONFIG, TOPIC, alter_configs, describe_configs};
pub(super) use configs::{alter_topic_configs, describe_configs_of};
pub(crate) use groups::find_coordinator;
pub use groups::{
    CommittedOffset, CommittedOffsets, GroupDescription, Member, MemberProgress, PartitionOffsets, committed_offsets,
    delete_group, describe_group, list_groups,
};
pub(super) use groups::{committed_offsets_of, delete_groups, describe_groups, find_coordinators};
use lab_common::sorted::SortedMap;
pub use lab_protocol::wire::list_offsets::{EARLIEST, LATEST};
use lab_protocol::wire::{api::Request, metadata::MetadataResponse};
pub(super) use lookup::look_up_coordinator;
pub use lookup::{API_TIMEOUT_MS, is_transient, with_group_coordinator};
pub use offsets::{Leaders, Offsets, OnPartitionError, delete_records, leaders, list_offsets};
pub(super) use offsets::{by_broker, delete_records_of, metadata_of, partitions_of};
pub use offsets_file::OffsetsFile;
pub use quorum::{Quorum, describe_quorum};
pub(super) use reset::LogRanges;
pub use reset::{ResetTarget, commit_offsets, plan_reset};
pub(crate) use share_groups::delete_share_offsets;
pub use share_groups::{
    ShareOffset, ShareOffsets, alter_share_offsets, describe_share_group, share_offsets, share_offsets_in,
};
pub(super) use streams_groups::describe_streams_group;
pub(crate) use topics::list_topics;
pub(super) use topics::{create_partitions, delete_topics};
pub use topics::{create_topic, delete_topic, describe_topics};

/// Sends the requests of admin operations to a cluster.
pub trait Transport {
    /// The error returned when a request gets no response.
    type Error;

    /// Builds a request for the negotiated API version, which is at most `limit`, then sends it and returns the
    /// response.
    ///
    /// `error` extracts the response's error code, so that transient errors can be retried. `call` is the Java admin
    /// client's name for the operation, such as `describeConfigs`, for error messages.
    fn request_with<R: Request>(
        &mut self,
        limit: i16,
        call: &str,
        to: Destination,
        request: impl FnOnce(i16) -> R,
        error: fn(&R::Response) -> i16,
    ) -> Result<R::Response, Self::Error>;

    /// Sends `request` in the highest supported API version, and returns the response. The function `error` extracts
    /// the response's error code, so that transient errors can be retried. `call` names the operation in error
    /// messages, such as `describeConfigs`.
    fn request<R: Request + Clone>(
        &mut self,
        call: &str,
        to: Destination,
        request: &R,
        error: fn(&R::Response) -> i16,
    ) -> Result<R::Response, Self::Error> {
        self.request_with(i16::MAX, call, to, |_| request.clone(), error)
    }

    /// Like [`Self::request`], but returns `None` if the broker lacks the API, so that the caller can use an older one.
    /// The default implementation assumes that every broker has the API.
    fn request_if_supported<R: Request + Clone>(
        &mut self,
        call: &str,
        broker: i32,
        request: &R,
        error: fn(&R::Response) -> i16,
    ) -> Result<Option<R::Response>, Self::Error> {
        self.request(call, Destination::Broker(broker), request, error).map(Some)
    }

    /// Runs `call`, which looks up brokers such as a coordinator or a leader, and sends requests to them. Runs it again,
    /// with its lookups, if one of them is unreachable or responds with a [transient error](is_transient), until the
    /// call's deadline (Kafka: `AdminApiDriver`). Calls must not be nested.
    ///
    /// Nothing before `call` is repeated. So compute a change first, and send it in a call of its own: if its response
    /// is lost, the same change is sent again. The default implementation makes one attempt.
    fn retrying<T, E>(&mut self, mut call: impl FnMut(&mut Self) -> Result<T, E>) -> Result<T, E> {
        call(self)
    }

    /// Returns the cluster's metadata for `topics`, or for all topics if `None`, and updates the known broker
    /// addresses. `call` names the calling operation in error messages, such as `listTopics`.
    fn metadata(&mut self, call: &str, topics: Option<&[&str]>) -> Result<MetadataResponse, Self::Error>;

    /// Makes the address of broker `id` known to this transport, because the latest metadata may not have listed that
    /// broker.
    fn add_broker(&mut self, id: i32, host: &str, port: i32);

    /// Called when a response has no entry for the requested resource. Return an error to fail the admin operation, or
    /// `Ok` to let it continue with a default result. `subject` is the kind of resource, such as `topic` or `group`.
    fn missing_result(subject: Option<&str>) -> Result<(), Self::Error>;
}

/// The destination of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// Any broker, which handles the request or forwards it to the controller.
    Any,
    /// Send the request to the cluster's controller. In a KRaft cluster, it can go to any broker, which forwards it. In
    /// a ZooKeeper cluster, it must go to the broker that is the controller.
    Controller,
    Broker(i32),
}

/// The result of an admin operation whose requests are sent through the `Transport` implementation `C`.
pub type AdminResult<T, C> = Result<T, AdminError<<C as Transport>::Error>>;

/// The result of an admin operation on several resources: one result for each, in the order of the arguments.
type BatchResult<T, C> = Result<Vec<AdminResult<T, C>>, <C as Transport>::Error>;

/// The reason why an admin operation failed: either the `Transport` reported an error of type `E`, or a broker
/// responded with an error code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminError<E> {
    Transport(E),
    /// The broker responded with an error code.
    Rejected {
        /// A description of the failed operation, such as `cannot delete topic orders`.
        context: String,
        code: i16,
        message: Option<String>,
    },
}

impl<E> From<E> for AdminError<E> {
    fn from(error: E) -> Self {
        Self::Transport(error)
    }
}

/// The last version of OffsetCommit and OffsetFetch that identifies topics by name (KIP-848).
pub const OFFSETS_BY_NAME: i16 = 9;

fn check<E>(code: i16, message: Option<String>, context: impl FnOnce() -> String) -> Result<(), AdminError<E>> {
    if code == 0 { Ok(()) } else { Err(AdminError::Rejected { context: context(), code, message }) }
}

/// Returns the result for the only resource that a request named. If there is none, `Transport::missing_result` decides
/// between an error and a default value. `subject` is the kind of resource, such as `topic`, for the error message.
fn single<C: Transport, T: Default>(results: Vec<T>, subject: Option<&str>) -> Result<T, C::Error> {
    match results.into_iter().next() {
        Some(result) => Ok(result),
        None => C::missing_result(subject).map(|()| T::default()),
    }
}

/// Returns one result for each of `names`, in their order, because a broker may respond in any order. A missing result
/// is treated as in [`single`].
fn in_order<C: Transport, T: Default>(
    names: &[&str],
    results: Vec<T>,
    name_of: fn(&T) -> &str,
    subject: Option<&str>,
) -> Result<Vec<T>, C::Error> {
    // The versions of an API that take only one name do not repeat it in the response.
    if names.len() == 1 {
        return Ok(vec![single::<C, _>(results, subject)?]);
    }
    let positions: SortedMap<&str, usize> = names.iter().copied().zip(0..).collect();
    let mut slots = Vec::from_iter(names.iter().map(|_| Vec::new()));
    for result in results {
        if let Some(&position) = positions.get(name_of(&result)) {
            slots[position].push(result);
        }
    }
    slots.into_iter().map(|slot| single::<C, _>(slot, subject)).collect()
}

/// Returns the first transient error among `codes`, or 0. It retries a batch that is safe to repeat.
pub(super) fn any_transient(codes: impl IntoIterator<Item = i16>) -> i16 {
    codes.into_iter().find(|code| is_transient(*code)).unwrap_or_default()
}

/// Returns the first of `codes` if all are transient errors, or else 0. It retries a batch only if no part of it has
/// taken effect.
fn all_transient(codes: impl Iterator<Item = i16> + Clone) -> i16 {
    if codes.clone().all(is_transient) { any_transient(codes) } else { 0 }
}

pub(super) fn strs(names: &[String]) -> Vec<&str> {
    names.iter().map(String::as_str).collect()
}

/// Applies a closure to the first element of a slice and returns the result, or `U::default()` if the slice is empty.
pub(super) fn first<T, U: Default>(all: &[T], of: impl FnOnce(&T) -> U) -> U {
    all.first().map(of).unwrap_or_default()
}

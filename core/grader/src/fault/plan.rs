//! Decides how a request gets an injected error: the broker performs whatever a real one would have performed, and the
//! error goes into its response.

use std::mem;

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    add_partitions_to_txn::AddPartitionsToTxnRequest,
    api::{ApiKey, Request},
    create_topics::CreateTopicsRequest,
    error::ErrorCode,
    fetch::FetchRequest,
    frame::{RequestHead, decode_body, parse_response},
    join_group::JoinGroupRequest,
    list_offsets::ListOffsetsRequest,
    metadata::{MetadataRequest, MetadataResponse},
    offset_commit::OffsetCommitRequest,
    offset_fetch::OffsetFetchRequest,
    produce::ProduceRequest,
    share_acknowledge::ShareAcknowledgeRequest,
    share_fetch::{ShareFetchRequest, ShareFetchResponse},
    txn_offset_commit::TxnOffsetCommitRequest,
};

use super::{
    errors,
    reject::{self, Failure},
    scope::{Scope, Topic, merge},
};

/// The first JoinGroup version in which a new member must join again with the ID that it is given (KIP-394).
const MEMBER_ID_REQUIRED_SINCE: i16 = 4;
/// The first Metadata version with an error for the whole response (KIP-1102).
const METADATA_ERROR_SINCE: i16 = 13;

/// Changes a response frame.
pub(super) type Edit = Box<dyn FnOnce(Bytes) -> Bytes>;

pub(super) enum Plan {
    /// The broker does not see the request, and the client gets this frame.
    Respond(Bytes),
    /// The broker performs the request, or `instead` if that is set, and the client gets the edited response.
    Perform { instead: Option<Bytes>, edit: Edit },
}

/// Returns how to fail the part of a request that is in `scope`. The result is `None` if the request is malformed, or
/// if a broker could not give this error to it.
pub(super) fn plan(head: &RequestHead, body: &Bytes, scope: &Scope, error: ErrorCode) -> Option<Plan> {
    let failure = Failure::new(head, error);
    // The rule's topic selected the request, but an error of its group, transaction or session fails all of it.
    let scope = if failure.is_request_wide { Scope::default() } else { scope.clone() };
    let planner = Planner { head, body, scope, failure };
    match head.api_key {
        ApiKey::Produce => planner.produce(),
        ApiKey::Fetch => planner.fetch(),
        ApiKey::ListOffsets => planner.list_offsets(),
        ApiKey::Metadata => planner.metadata(),
        ApiKey::CreateTopics => planner.create_topics(),
        ApiKey::OffsetCommit => planner.offset_commit(),
        ApiKey::TxnOffsetCommit => planner.txn_offset_commit(),
        ApiKey::JoinGroup if error == ErrorCode::MemberIdRequired => planner.member_id_required(),
        _ if failure.is_request_wide => planner.reject(),
        ApiKey::OffsetFetch => planner.offset_fetch(),
        ApiKey::AddPartitionsToTxn => planner.add_partitions(),
        ApiKey::ShareFetch => planner.share_fetch(),
        ApiKey::ShareAcknowledge => planner.share_acknowledge(),
        _ => planner.reject(),
    }
}

struct Planner<'a> {
    head: &'a RequestHead,
    body: &'a Bytes,
    scope: Scope,
    failure: Failure,
}

impl Planner<'_> {
    fn produce(self) -> Option<Plan> {
        let request: ProduceRequest = self.decode()?;
        if errors::needs_acks_all(self.failure.error) && request.acks != -1 {
            return None;
        }
        if !self.follows_effect() {
            return self.split(request, |it| &mut it.topic_data, |it| &mut it.responses, reject::produce);
        }
        self.edit::<ProduceRequest>(None, |response, scope, failure| {
            for partition in scope.select(&mut response.responses) {
                replace_success(&mut partition.error_code, failure);
            }
        })
    }

    fn fetch(self) -> Option<Plan> {
        let request: FetchRequest = self.decode()?;
        if self.failure.is_request_wide {
            // Only an incremental fetch depends on its session.
            return self.reject().filter(|_| request.session_epoch > 0);
        }
        // A broker responds immediately if a partition has an error. A session would lack the failed partitions.
        let request = FetchRequest { max_wait_ms: 0, session_epoch: -1, ..request };
        self.split(request, |it| &mut it.topics, |it| &mut it.responses, reject::fetch)
    }

    fn list_offsets(self) -> Option<Plan> {
        let request: ListOffsetsRequest = self.decode()?;
        self.split(request, |it| &mut it.topics, |it| &mut it.topics, reject::list_offsets)
    }

    /// The broker always responds, because only it knows the brokers, the controller and the cluster ID.
    fn metadata(self) -> Option<Plan> {
        let mut request: MetadataRequest = self.decode()?;
        let version = self.failure.version;
        if self.failure.is_request_wide {
            let plan = self.edit::<MetadataRequest>(None, |response, _, failure| response.error_code = failure.code);
            return plan.filter(|_| version >= METADATA_ERROR_SINCE);
        }
        let is_for_all = request.topics.as_ref().is_none_or(|topics| topics.is_empty() && version == 0);
        if !is_for_all && !self.scope.is_named_in(self.head, self.body) {
            return None;
        }
        let is_of_partition = match self.failure.error {
            ErrorCode::ListenerNotFound | ErrorCode::ReplicaNotAvailable => true,
            ErrorCode::LeaderNotAvailable => self.scope.partition.is_some(),
            _ => false,
        };
        if is_of_partition {
            return self.edit::<MetadataRequest>(None, fail_described_partitions);
        }
        if is_for_all {
            return self.edit::<MetadataRequest>(None, fail_described_topics);
        }
        // The broker must not see a failed topic, which it might create.
        let topics = request.topics.take()?.into_iter();
        let (failed, rest): (Vec<_>, Vec<_>) =
            topics.partition(|it| self.scope.has_topic(&(it.name.clone().unwrap_or_default(), it.topic_id)));
        let failed = reject::metadata(MetadataRequest { topics: Some(failed), ..request.clone() }, self.failure).topics;
        let has_rest = !rest.is_empty();
        request.topics = Some(rest);
        self.edit(Some(&request), move |response, _, _| {
            // In version 0, a request for no topics is a request for all.
            response.topics.retain(|_| has_rest);
            response.topics.extend(failed);
        })
    }

    fn create_topics(self) -> Option<Plan> {
        let mut request: CreateTopicsRequest = self.decode()?;
        if self.follows_effect() {
            // The broker timed out while it waited for the controller, so it knows none of the results.
            let failed = reject::create_topics(request, self.failure);
            return self.edit::<CreateTopicsRequest>(None, |response, _, _| *response = failed);
        }
        let topics = mem::take(&mut request.topics).into_iter();
        let (topics, rest): (Vec<_>, Vec<_>) =
            topics.partition(|it| self.scope.has_topic(&(it.name.clone(), Uuid::ZERO)));
        if rest.is_empty() {
            return self.reject();
        }
        let failed = reject::create_topics(CreateTopicsRequest { topics, ..Default::default() }, self.failure).topics;
        request.topics = rest;
        self.edit(Some(&request), |response, _, _| response.topics.extend(failed))
    }

    fn offset_commit(self) -> Option<Plan> {
        let request: OffsetCommitRequest = self.decode()?;
        if !self.follows_effect() {
            return self.split(request, |it| &mut it.topics, |it| &mut it.topics, reject::offset_commit);
        }
        self.edit::<OffsetCommitRequest>(None, |response, scope, failure| {
            for partition in scope.select(&mut response.topics) {
                replace_success(&mut partition.error_code, failure);
            }
        })
    }

    fn txn_offset_commit(self) -> Option<Plan> {
        let request: TxnOffsetCommitRequest = self.decode()?;
        if !self.follows_effect() {
            return self.split(request, |it| &mut it.topics, |it| &mut it.topics, reject::txn_offset_commit);
        }
        self.edit::<TxnOffsetCommitRequest>(None, |response, scope, failure| {
            for partition in scope.select(&mut response.topics) {
                replace_success(&mut partition.error_code, failure);
            }
        })
    }

    fn offset_fetch(self) -> Option<Plan> {
        let request: OffsetFetchRequest = self.decode()?;
        let can_fail = match self.failure.error {
            ErrorCode::UnstableOffsetCommit => request.require_stable,
            // A response with all of a group's offsets leaves out the topics that would have this error.
            _ => self.scope.is_named_in(self.head, self.body),
        };
        if !can_fail {
            return None;
        }
        self.edit::<OffsetFetchRequest>(None, |response, scope, failure| {
            for partition in scope.select(&mut response.topics) {
                *partition = reject::unbatched_offset(partition.partition_index, failure);
            }
            for partition in response.groups.iter_mut().flat_map(|group| scope.select(&mut group.topics)) {
                *partition = reject::batched_offset(partition.partition_index, failure);
            }
        })
    }

    /// A coordinator adds all of the partitions or none, and reports the others as not attempted.
    fn add_partitions(self) -> Option<Plan> {
        let not_attempted = Failure::new(self.head, ErrorCode::OperationNotAttempted);
        let mut response = reject::add_partitions(self.decode()?, not_attempted);
        let batched = response.results_by_transaction.iter_mut().map(|it| &mut it.topic_results);
        for topics in batched.chain([&mut response.results_by_topic_v3_and_below]) {
            for partition in self.scope.select(topics) {
                partition.partition_error_code = self.failure.code;
            }
        }
        Some(Plan::Respond(reject::response::<AddPartitionsToTxnRequest>(self.head, &response)))
    }

    /// The error carries a member ID, so it is left to the coordinator, which gives it to every such request.
    fn member_id_required(self) -> Option<Plan> {
        let request: JoinGroupRequest = self.decode()?;
        let is_new = request.member_id.is_empty() && request.group_instance_id.is_none();
        let plan = Plan::Perform { instead: None, edit: Box::new(|frame| frame) };
        (is_new && self.failure.version >= MEMBER_ID_REQUIRED_SINCE).then_some(plan)
    }

    /// The broker must see the request, or the share session's epoch would fall behind the client's (KIP-932).
    fn share_fetch(self) -> Option<Plan> {
        let mut request: ShareFetchRequest = self.decode()?;
        let failed = reject::share_fetch(request.clone(), self.failure);
        if failed.responses.is_empty() {
            return None;
        }
        if reject::fails_acknowledgements(self.failure) {
            for partition in request.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
                partition.acknowledgement_batches.clear();
            }
        }
        if reject::fails_acquisition(self.failure) {
            request.max_records = 0;
        }
        self.edit(Some(&request), |response, _, _| add_share_errors(response, failed))
    }

    fn share_acknowledge(self) -> Option<Plan> {
        let mut request: ShareAcknowledgeRequest = self.decode()?;
        let failed = reject::share_acknowledge(request.clone(), self.failure).responses;
        if failed.is_empty() {
            return None;
        }
        request.topics.clear();
        self.edit(Some(&request), |response, _, _| {
            if response.error_code == 0 {
                response.responses = failed;
            }
        })
    }

    fn decode<R: Request>(&self) -> Option<R> {
        decode_body(self.head.api_version, self.body).ok()
    }

    fn follows_effect(&self) -> bool {
        errors::follows_effect(self.head.api_key, self.failure.error)
    }

    fn reject(&self) -> Option<Plan> {
        reject::reject(self.head, self.body, self.failure.error).map(Plan::Respond)
    }

    /// Has the broker perform the request, or `instead`, and applies `change` to its response.
    fn edit<R: Request + 'static>(
        self,
        instead: Option<&R>,
        change: impl FnOnce(&mut R::Response, &Scope, Failure) + 'static,
    ) -> Option<Plan> {
        let Self { head, scope, failure, .. } = self;
        let instead = match instead {
            Some(request) => Some(reject::request(head, request)?),
            None => None,
        };
        let head = head.clone();
        let edit = move |frame: Bytes| {
            let Ok((_, mut response)) = parse_response::<R>(head.api_version, &frame) else { return frame };
            change(&mut response, &scope, failure);
            reject::response::<R>(&head, &response)
        };
        Some(Plan::Perform { instead, edit: Box::new(edit) })
    }

    /// Fails the partitions in the scope without performing them, and has the broker perform the others.
    fn split<R: Request + 'static, A: Topic, B: Topic + 'static>(
        self,
        mut request: R,
        topics: fn(&mut R) -> &mut Vec<A>,
        results: fn(&mut R::Response) -> &mut Vec<B>,
        fail: fn(R, Failure) -> R::Response,
    ) -> Option<Plan> {
        let mut selected = R::default();
        *topics(&mut selected) = self.scope.take(topics(&mut request));
        if topics(&mut selected).is_empty() {
            return None;
        }
        if topics(&mut request).is_empty() {
            return self.reject();
        }
        let failed = mem::take(results(&mut fail(selected, self.failure)));
        self.edit(Some(&request), move |response, _, _| merge(results(response), failed))
    }
}

/// Replaces success with the injected error. A real error stays, because its partition did not take effect.
fn replace_success(error_code: &mut i16, failure: Failure) {
    if *error_code == 0 {
        *error_code = failure.code;
    }
}

fn fail_described_partitions(response: &mut MetadataResponse, scope: &Scope, failure: Failure) {
    for partition in scope.select(&mut response.topics) {
        partition.error_code = failure.code;
        if failure.error != ErrorCode::ReplicaNotAvailable {
            partition.leader_id = -1;
        }
    }
}

/// Fails every topic in the response to a request for all topics.
fn fail_described_topics(response: &mut MetadataResponse, _: &Scope, failure: Failure) {
    if errors::hides_topic(failure.error) {
        response.topics.clear();
    }
    for topic in &mut response.topics {
        topic.error_code = failure.code;
        topic.partitions.clear();
    }
}

/// Adds the errors in `failed` to a response, which keeps its records and the results of its acknowledgements.
fn add_share_errors(response: &mut ShareFetchResponse, failed: ShareFetchResponse) {
    if response.error_code != 0 {
        return;
    }
    for mut topic in failed.responses {
        for failed in mem::take(&mut topic.partitions) {
            let listed = response.responses.iter_mut().filter(|it| it.topic_id == topic.topic_id);
            match listed.flat_map(|it| &mut it.partitions).find(|it| it.partition_index == failed.partition_index) {
                Some(real) => {
                    if failed.error_code != 0 {
                        real.error_code = failed.error_code;
                    }
                    if failed.acknowledge_error_code != 0 {
                        real.acknowledge_error_code = failed.acknowledge_error_code;
                    }
                }
                None => topic.partitions.push(failed),
            }
        }
        merge(&mut response.responses, vec![topic]);
    }
}

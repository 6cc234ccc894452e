//! Invariants of authorization (KIP-11): a request that the ACLs deny changes nothing and gets an authorization error,
//! and a fetch returns no records of a topic that its user may not read.
//!
//! The checker has its own rules and its own table of what each API needs, for the APIs of producers and group members
//! and for topic creation.

use bytes::Bytes;
use lab_common::{
    hash::Fold,
    id::{NodeId, Uuid},
};
use lab_protocol::{
    acl::{AclBinding, AclOperation, AuthorizerSettings, CLUSTER_NAME, PatternType, Permission, ResourceKind},
    config::NodeConfig,
    wire::{
        annotate::{FrameKind, annotate},
        api::ApiKey,
        create_topics::CreateTopicsRequest,
        end_txn::EndTxnRequest,
        envelope::EnvelopeRequest,
        fetch::FetchRequest,
        frame::{RequestHead, decode_body, parse_request, parse_response},
        heartbeat::HeartbeatRequest,
        init_producer_id::InitProducerIdRequest,
        join_group::JoinGroupRequest,
        leave_group::LeaveGroupRequest,
        offset_commit::OffsetCommitRequest,
        primitive::Reader,
        produce::{ProduceRequest, TopicProduceData},
        sync_group::SyncGroupRequest,
        txn_offset_commit::TxnOffsetCommitRequest,
    },
};
use lab_server::{broker::Broker, controller::Controller, metadata::image::MetadataImage};

use super::Findings;
use crate::program::Process;

/// The part of a request that the ACLs deny.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Denial {
    Request,
    /// The records of these topics, in a Fetch. Its session may cover topics that the request does not name.
    Records(Vec<(String, Uuid)>),
}

/// A user, and the settings and ACLs of the node that judges it.
struct Rules<'a> {
    principal: String,
    settings: AuthorizerSettings,
    image: &'a MetadataImage,
}

impl<'a> Rules<'a> {
    /// Returns `None` if the node has no authorizer, or if `user` is a super user.
    fn of(config: &NodeConfig, image: &'a MetadataImage, user: &str) -> Option<Self> {
        let (principal, settings) = (format!("User:{user}"), AuthorizerSettings::read(config)?);
        (!settings.super_users.contains(&principal)).then_some(Self { principal, settings, image })
    }

    /// Whether `operation` is denied from every host. No other operation may imply it.
    fn denies(&self, operation: AclOperation, kind: ResourceKind, name: &str) -> bool {
        let matches = |acl: &&AclBinding| match acl.pattern_type {
            _ if acl.resource_type != kind => false,
            PatternType::Prefixed => name.starts_with(&acl.name),
            _ => acl.name == name || acl.name == "*",
        };
        let of_resource: Vec<&AclBinding> = self.image.acls().iter().filter(matches).collect();
        let own = of_resource.iter().filter(|acl| {
            (acl.principal == self.principal || acl.principal == "User:*")
                && (acl.operation == operation || acl.operation == AclOperation::All)
        });
        if of_resource.is_empty() {
            return !self.settings.allow_if_no_acl;
        }
        own.clone().any(|acl| acl.permission == Permission::Deny && acl.host == "*")
            || own.clone().all(|acl| acl.permission != Permission::Allow)
    }
}

/// Returns what the ACLs of `broker` deny of a request from `user`, if anything.
pub(super) fn denial(broker: &Broker, user: &str, head: &RequestHead, body: &Bytes) -> Option<Denial> {
    let (image, version) = (broker.image(), head.api_version);
    let rules = Rules::of(broker.config(), image, user)?;
    let group = |id: String| rules.denies(AclOperation::Read, ResourceKind::Group, &id);
    let transaction = |id: String| rules.denies(AclOperation::Write, ResourceKind::TransactionalId, &id);
    let is_denied = match head.api_key {
        ApiKey::Fetch => {
            let denied = image.topics().filter(|it| rules.denies(AclOperation::Read, ResourceKind::Topic, &it.name));
            return Some(Denial::Records(denied.map(|topic| (topic.name.clone(), topic.id)).collect()));
        }
        ApiKey::Produce => {
            let request: ProduceRequest = decode_body(version, body).ok()?;
            let is_denied = |topic: &TopicProduceData| {
                let known = image.topic_by_id(topic.topic_id).or_else(|| image.topic(&topic.name));
                known.is_some_and(|known| rules.denies(AclOperation::Write, ResourceKind::Topic, &known.name))
            };
            request.topic_data.iter().all(is_denied) || request.transactional_id.is_some_and(transaction)
        }
        ApiKey::InitProducerId => {
            transaction(decode_body::<InitProducerIdRequest>(version, body).ok()?.transactional_id?)
        }
        ApiKey::EndTxn => transaction(decode_body::<EndTxnRequest>(version, body).ok()?.transactional_id),
        ApiKey::TxnOffsetCommit => {
            let request: TxnOffsetCommitRequest = decode_body(version, body).ok()?;
            transaction(request.transactional_id) || group(request.group_id)
        }
        ApiKey::JoinGroup => group(decode_body::<JoinGroupRequest>(version, body).ok()?.group_id),
        ApiKey::SyncGroup => group(decode_body::<SyncGroupRequest>(version, body).ok()?.group_id),
        ApiKey::Heartbeat => group(decode_body::<HeartbeatRequest>(version, body).ok()?.group_id),
        ApiKey::LeaveGroup => group(decode_body::<LeaveGroupRequest>(version, body).ok()?.group_id),
        ApiKey::OffsetCommit => group(decode_body::<OffsetCommitRequest>(version, body).ok()?.group_id),
        _ => false,
    };
    is_denied.then_some(Denial::Request)
}

/// Returns the API and the user of the request in an Envelope (KIP-590), if the ACLs of `controller` deny all of it.
pub(super) fn forwarded_denial(controller: &Controller, head: &RequestHead, body: &Bytes) -> Option<(ApiKey, String)> {
    let envelope: EnvelopeRequest =
        (head.api_key == ApiKey::Envelope).then(|| decode_body(head.api_version, body))?.ok()?;
    let (head, body) = parse_request(&envelope.request_data).ok().filter(|it| it.0.api_key == ApiKey::CreateTopics)?;
    let request: CreateTopicsRequest = decode_body(head.api_version, &body).ok()?;
    let user = user_of(&envelope.request_principal?)?;
    let rules = Rules::of(controller.config(), controller.image(), &user)?;
    let is_denied = rules.denies(AclOperation::Create, ResourceKind::Cluster, CLUSTER_NAME)
        && request.topics.iter().all(|topic| rules.denies(AclOperation::Create, ResourceKind::Topic, &topic.name));
    is_denied.then_some((head.api_key, user))
}

/// Returns the name in a serialized principal: a version, and then the type and the name as compact strings.
fn user_of(principal: &Bytes) -> Option<String> {
    let mut reader = Reader::new(principal);
    reader.i16().ok()?;
    let mut text = || {
        let len = reader.uvarint().ok()?.checked_sub(1)?;
        Some(String::from_utf8_lossy(reader.take(len as usize).ok()?).into_owned())
    };
    text().and_then(|_| text())
}

/// Returns a hash of what a request can change in a server: its logs, and the members of its groups.
pub(super) fn state(process: &Process) -> u64 {
    let mut hash = Fold::default();
    match process {
        Process::Controller(controller) => hash.word(controller.raft().log_end_offset() as u64),
        Process::Broker(broker) => {
            broker.replicas().partitions().for_each(|partition| hash.word(partition.log.log_end_offset() as u64));
            for group in broker.groups().contexts().flat_map(|(_, context)| context.shard.groups()) {
                hash.word(group.generation() as u64);
                hash.word(group.state() as u64);
                hash.word(group.members().count() as u64);
            }
        }
        _ => {}
    }
    hash.finish()
}

impl Denial {
    /// Checks the `response` of broker `id` to the request of `user` that has this `head`.
    pub(super) fn check_response(
        &self,
        (id, user): (NodeId, &str),
        head: &RequestHead,
        response: &Bytes,
        found: &mut Findings,
    ) {
        let (api_key, api_version) = (head.api_key, head.api_version);
        let is_served = match self {
            Self::Request => {
                let fields = annotate(response, FrameKind::Response { api_key, api_version });
                let errors: Vec<_> = fields.iter().filter(|field| field.path.ends_with("error_code")).collect();
                !errors.is_empty() && !errors.iter().any(|error| error.value.contains("AUTHORIZATION_FAILED"))
            }
            Self::Records(denied) => {
                parse_response::<FetchRequest>(api_version, response).is_ok_and(|(_, response)| {
                    response.responses.iter().any(|topic| {
                        denied.iter().any(|(name, id)| *name == topic.topic || *id == topic.topic_id)
                            && topic.partitions.iter().any(|partition| !partition.records.is_empty())
                    })
                })
            }
        };
        if is_served {
            found.add("a denied request is not served", format!("{id} served {api_key:?} of {user}"));
        }
    }
}

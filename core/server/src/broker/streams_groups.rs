//! The APIs of streams groups, and the creation of their internal topics (KIP-1071;
//! `KafkaApis.handleStreamsGroupHeartbeat` and its siblings). The protocol logic is in `group::modern::streams`.

use lab_common::{order::Order, sorted::SortedSet};
use lab_protocol::{
    authorize::Resource,
    wire::{
        create_topics::{CreatableTopic, CreateTopicsRequest},
        envelope::EnvelopeResponse,
        error::ErrorCode,
        frame,
        streams_group_describe::{DescribedGroup, StreamsGroupDescribeRequest, StreamsGroupDescribeResponse},
        streams_group_heartbeat::{StatusCode, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, TopicInfo},
        streams_group_topology_description_update::{
            StreamsGroupTopologyDescriptionUpdateRequest, StreamsGroupTopologyDescriptionUpdateResponse,
        },
    },
};
use lab_runtime::{machine::Ctx, net::assumed_version, reply::Reply};

use super::{Broker, api::Api, controller_requests::Purpose, metadata::is_internal};
use crate::{
    group::modern::GroupError,
    metadata::{configs::STREAMS_VERSION, topic_name},
};

const HIDDEN_TOPICS: &str = "The described group uses topics that the client is not authorized to describe.";

/// The status of a group's topology description without a plug-in that stores them.
const DESCRIPTION_NOT_STORED: i8 = 1;

/// The number of creation errors that a status names.
const ERRORS_NAMED_MAX: usize = 3;

impl Api for StreamsGroupHeartbeatRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        match broker.check_streams_heartbeat(&reply, &self) {
            Ok(()) => {
                let caller = broker.caller(reply);
                broker.groups.streams_heartbeat(ctx, &broker.image, caller, &self);
            }
            Err(GroupError { code, message: error_message }) => {
                let response =
                    StreamsGroupHeartbeatResponse { error_code: code.code(), error_message, ..Default::default() };
                broker.conns.respond::<Self>(ctx, &reply, &response);
            }
        }
    }
}

impl Api for StreamsGroupDescribeRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let describe = |id: &String| {
            broker.check_streams_group(&reply, id)?;
            let mut group = broker.groups.describe_streams_group(&broker.image, id);
            for it in group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten()) {
                let internal = [&it.repartition_source_topics[..], &it.state_changelog_topics];
                broker.check_topics(&reply, topics([&it.source_topics, &it.repartition_sink_topics], internal))?;
            }
            if self.include_authorized_operations && group.error_code == 0 {
                group.authorized_operations = broker.authorized_operations(&reply, Resource::Group(id));
            }
            if self.include_topology_description && group.error_code == 0 {
                group.topology_description_status = DESCRIPTION_NOT_STORED;
            }
            Ok(group)
        };
        let failed = |id: &String, error: ErrorCode| DescribedGroup {
            group_id: id.clone(),
            error_code: error.code(),
            error_message: (error == ErrorCode::TopicAuthorizationFailed).then(|| HIDDEN_TOPICS.to_owned()),
            ..Default::default()
        };
        let mut groups: Vec<_> =
            self.group_ids.iter().map(|id| describe(id).unwrap_or_else(|error| failed(id, error))).collect();
        groups.order_by_key(|group| group.error_code != ErrorCode::GroupAuthorizationFailed.code());
        broker.conns.respond::<Self>(ctx, &reply, &StreamsGroupDescribeResponse { groups, ..Default::default() });
    }
}

/// Kafka passes a description to a Java plug-in. Without one, it rejects the request, and no heartbeat asks for it.
impl Api for StreamsGroupTopologyDescriptionUpdateRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let error = broker.check_streams_group(&reply, &self.group_id).err();
        let message = "The broker has no streams group topology description plugin configured.";
        let response = StreamsGroupTopologyDescriptionUpdateResponse {
            error_code: error.unwrap_or(ErrorCode::UnsupportedVersion).code(),
            error_message: error.is_none().then(|| message.to_owned()),
            ..Default::default()
        };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Broker {
    fn check_streams_group(&self, reply: &Reply, group: &str) -> Result<(), ErrorCode> {
        self.check_group_protocol(reply, group, "streams", STREAMS_VERSION)
    }

    fn check_streams_heartbeat(&self, reply: &Reply, request: &StreamsGroupHeartbeatRequest) -> Result<(), GroupError> {
        self.check_streams_group(reply, &request.group_id)?;
        let mut seen = SortedSet::new();
        let subtopologies = request.topology.iter().flat_map(|it| &it.subtopologies);
        let all = subtopologies.flat_map(|it| {
            topics(
                [&it.source_topics, &it.repartition_sink_topics],
                [&it.repartition_source_topics, &it.state_changelog_topics],
            )
        });
        let names: Vec<&String> = all.filter(|name| seen.insert(name.as_str())).collect();
        let listed = |is_wrong: fn(&str) -> bool| {
            let wrong: Vec<&str> = names.iter().map(|name| name.as_str()).filter(|name| is_wrong(name)).collect();
            (!wrong.is_empty()).then(|| wrong.join(","))
        };
        let fault = listed(is_internal)
            .map(|names| format!("Use of Kafka internal topics {names} in a Kafka Streams topology is prohibited."))
            .or_else(|| {
                listed(|name| topic_name::invalid(name).is_some())
                    .map(|names| format!("Topic names {names} are not valid topic names."))
            });
        match fault {
            Some(message) => Err(GroupError::new(ErrorCode::StreamsInvalidTopology, message)),
            None => Ok(self.check_topics(reply, names.into_iter())?),
        }
    }

    /// Sends `response`, and has the `missing` internal topics created with the member's permissions. The member's next
    /// heartbeats learn the outcome.
    pub(super) fn respond_streams_heartbeat(
        &mut self,
        ctx: &mut Ctx,
        reply: &Reply,
        mut response: StreamsGroupHeartbeatResponse,
        missing: Vec<CreatableTopic>,
    ) {
        let retry_ms = 2 * u64::try_from(response.heartbeat_interval_ms).unwrap_or(0);
        let mut statuses = response.status.iter_mut().flatten();
        if let Some(status) = statuses.find(|status| status.status_code == StatusCode::MissingInternalTopics as i8)
            && let Some(obstacle) = self.create_internal_topics(ctx, reply, missing, retry_ms)
        {
            status.status_detail = format!("{}; {obstacle}.", status.status_detail);
        }
        self.conns.respond::<StreamsGroupHeartbeatRequest>(ctx, reply, &response);
    }

    /// Creates the topics whose creation has not failed within `retry_ms`. Returns why some cannot be created, if any.
    fn create_internal_topics(
        &mut self,
        ctx: &mut Ctx,
        reply: &Reply,
        mut missing: Vec<CreatableTopic>,
        retry_ms: u64,
    ) -> Option<String> {
        let denied: Vec<&str> =
            missing.iter().map(|it| it.name.as_str()).filter(|name| !self.may_create(reply, name)).collect();
        if !denied.is_empty() {
            return Some(format!("Unauthorized to CREATE on topics {}", denied.join(", ")));
        }
        let known = &mut self.groups.creation_errors;
        let mut errors = Vec::new();
        known.retain(|_, (retry_at, _)| *retry_at > ctx.now.mono);
        missing.retain(|topic| {
            errors.extend(known.get(&topic.name).map(|(_, error)| format!("{} ({error})", topic.name)));
            !known.contains_key(&topic.name)
        });
        self.create_topics_for(ctx, Some(reply), missing, &|topics| Purpose::CreateForStreams { topics, retry_ms });
        let others = errors.len().checked_sub(ERRORS_NAMED_MAX).filter(|&others| others > 0);
        let others = others.map(|others| format!(" and {others} more")).unwrap_or_default();
        errors.truncate(ERRORS_NAMED_MAX);
        (!errors.is_empty()).then(|| format!("Creation failed: {}{others}", errors.join(", ")))
    }

    /// Remembers which of the internal `topics` were not created. `envelope` is `None` if no response arrived in time.
    pub(super) fn internal_topics_created(
        &mut self,
        ctx: &Ctx,
        topics: Vec<String>,
        retry_ms: u64,
        envelope: Option<EnvelopeResponse>,
    ) {
        let failure = envelope.as_ref().map_or(ErrorCode::RequestTimedOut, |it| ErrorCode::from_code(it.error_code));
        let response = envelope.and_then(|envelope| envelope.response_data).and_then(|data| {
            frame::parse_response::<CreateTopicsRequest>(assumed_version::<CreateTopicsRequest>(), &data).ok()
        });
        for name in topics {
            self.creating.remove(&name);
            let result = response.iter().flat_map(|(_, response)| &response.topics).find(|result| result.name == name);
            let error = result.map_or(failure, |result| ErrorCode::from_code(result.error_code));
            if error != ErrorCode::None {
                let message = result.and_then(|result| result.error_message.clone()).filter(|text| !text.is_empty());
                let message = message.unwrap_or_else(|| error.message().to_owned());
                self.groups.creation_errors.insert(name, (ctx.now.mono.plus_ms(retry_ms), message));
            }
        }
    }
}

/// Returns the topics of a subtopology, from its lists of names and its lists of internal topics.
fn topics<'a>(names: [&'a [String]; 2], internal: [&'a [TopicInfo]; 2]) -> impl Iterator<Item = &'a String> {
    names.into_iter().flatten().chain(internal.into_iter().flatten().map(|topic| &topic.name))
}

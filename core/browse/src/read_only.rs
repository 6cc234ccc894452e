//! The allow list of a read-only client: the requests that are known to leave a cluster unchanged.

use bytes::Bytes;
use lab_protocol::wire::{
    api::ApiKey,
    describe_share_group_offsets::DescribeShareGroupOffsetsRequest,
    fetch::FetchRequest,
    find_coordinator::{FindCoordinatorRequest, GROUP, TRANSACTION},
    frame::{decode_body, parse_request},
    message::Message,
    metadata::MetadataRequest,
    update_features::UpdateFeaturesRequest,
};

/// The APIs that change nothing, whatever their request holds.
const READS: &[ApiKey] = &[
    ApiKey::ApiVersions,
    ApiKey::SaslHandshake,
    ApiKey::SaslAuthenticate,
    ApiKey::ListOffsets,
    ApiKey::OffsetForLeaderEpoch,
    ApiKey::OffsetFetch,
    ApiKey::ListGroups,
    ApiKey::DescribeGroups,
    ApiKey::ConsumerGroupDescribe,
    ApiKey::ShareGroupDescribe,
    ApiKey::StreamsGroupDescribe,
    ApiKey::DescribeCluster,
    ApiKey::DescribeQuorum,
    ApiKey::DescribeTopicPartitions,
    ApiKey::DescribeConfigs,
    ApiKey::ListConfigResources,
    ApiKey::DescribeLogDirs,
    ApiKey::ListPartitionReassignments,
    ApiKey::DescribeProducers,
    ApiKey::DescribeTransactions,
    ApiKey::ListTransactions,
    ApiKey::DescribeAcls,
    ApiKey::DescribeClientQuotas,
    ApiKey::DescribeUserScramCredentials,
    ApiKey::DescribeDelegationToken,
];

/// The effect that a request may have on a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    Reads,
    /// It looks up a coordinator, which creates that coordinator's topic if it is missing (`KafkaApis.getCoordinator`).
    Finds(Coordinator),
    /// It is not known to be harmless. The text describes the request.
    MayWrite(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coordinator {
    Group,
    Transaction,
}

/// Judges a request `frame`, given without its length prefix.
pub fn effect(frame: &Bytes) -> Effect {
    let Ok((head, body)) = parse_request(frame) else { return Effect::MayWrite("an unknown request".into()) };
    let version = head.api_version;
    let (is_harmless, condition) = match head.api_key {
        ApiKey::Metadata => (holds(version, &body, creates_no_topic), " that may create a topic"),
        ApiKey::Fetch => (holds(version, &body, is_from_consumer), " as a follower"),
        ApiKey::UpdateFeatures => (holds(version, &body, |it: UpdateFeaturesRequest| it.validate_only), ""),
        ApiKey::DescribeShareGroupOffsets => (holds(version, &body, names_no_topic), " for named topics"),
        ApiKey::FindCoordinator => match decode_body::<FindCoordinatorRequest>(version, &body).map(|it| it.key_type) {
            Ok(GROUP) => return Effect::Finds(Coordinator::Group),
            Ok(TRANSACTION) => return Effect::Finds(Coordinator::Transaction),
            Ok(_) | Err(_) => (false, " that may create an internal topic"),
        },
        key => (READS.contains(&key), ""),
    };
    match is_harmless {
        true => Effect::Reads,
        false => Effect::MayWrite(format!("the request {}{condition}", head.api_key.name())),
    }
}

fn holds<M: Message>(version: i16, body: &Bytes, test: fn(M) -> bool) -> bool {
    decode_body(version, body).is_ok_and(test)
}

/// A broker creates the missing topics that Metadata names, unless the request opts out, as it can from version 4 on.
fn creates_no_topic(request: MetadataRequest) -> bool {
    !request.allow_auto_topic_creation || request.topics.is_none_or(|topics| topics.is_empty())
}

/// A follower's fetch can move the high watermark and expand the ISR (`Partition.updateFollowerFetchState`).
fn is_from_consumer(request: FetchRequest) -> bool {
    request.replica_id == -1 && request.replica_state.replica_id == -1
}

/// For a named topic, the broker looks up a share coordinator even if the group has no state, which can create
/// `__share_group_state`.
fn names_no_topic(request: DescribeShareGroupOffsetsRequest) -> bool {
    request.groups.iter().all(|group| group.topics.is_none())
}

#[cfg(test)]
mod tests {
    use lab_protocol::wire::{
        api::Request, describe_share_group_offsets::DescribeShareGroupOffsetsRequestGroup, fetch::ReplicaState,
        find_coordinator::SHARE, frame::request_parts, metadata::MetadataRequestTopic, records::Records,
    };

    use super::*;

    fn effect_of<R: Request>(version: i16, request: &R) -> Effect {
        effect(&Records::Parts(request_parts(version, 1, "", request)).bytes())
    }

    fn reads<R: Request>(version: i16, request: &R) -> bool {
        effect_of(version, request) == Effect::Reads
    }

    #[test]
    fn of_all_api_keys_only_those_that_describe_list_or_log_in_are_allowed() {
        for code in -1..=200_i16 {
            // A header of version 1 with a null client ID, and no tagged fields if it is flexible.
            let frame = [&code.to_be_bytes()[..], &[0, 1, 0, 0, 0, 7, 0xff, 0xff, 0]].concat();
            let name = ApiKey::from_code(code).map_or("unknown", ApiKey::name);
            let is_query = name.contains("Describe") || name.starts_with("List") || name.starts_with("Sasl");
            let is_other_read = ["ApiVersions", "OffsetFetch", "OffsetForLeaderEpoch"].contains(&name);
            // An API that is judged by its body is rejected here, because this frame has none.
            let is_allowed = (is_query || is_other_read) && name != "DescribeShareGroupOffsets";
            match effect(&frame.into()) {
                Effect::Reads => assert!(is_allowed, "{name}"),
                Effect::MayWrite(request) => assert!(!is_allowed && request.contains(name), "{name}: {request}"),
                Effect::Finds(_) => panic!("{name}"),
            }
        }
        assert!(matches!(effect(&Bytes::new()), Effect::MayWrite(_)));
    }

    #[test]
    fn a_read_with_a_side_effect_is_not_allowed() {
        let topics = Some(vec![MetadataRequestTopic { name: Some("t".into()), ..Default::default() }]);
        let creating = MetadataRequest { topics, ..Default::default() };
        for version in MetadataRequest::versions() {
            assert!(!reads(version, &creating));
            assert!(reads(version, &MetadataRequest { topics: Some(Vec::new()), ..creating.clone() }));
        }
        assert!(reads(4, &MetadataRequest { allow_auto_topic_creation: false, ..creating }));

        assert!(FetchRequest::versions().all(|version| reads(version, &FetchRequest::default())));
        assert!(!reads(14, &FetchRequest { replica_id: 0, ..Default::default() }));
        let replica_state = ReplicaState { replica_id: 0, ..Default::default() };
        assert!(!reads(15, &FetchRequest { replica_state, ..Default::default() }));

        assert!(UpdateFeaturesRequest::versions().all(|version| !reads(version, &UpdateFeaturesRequest::default())));
        assert!(reads(1, &UpdateFeaturesRequest { validate_only: true, ..Default::default() }));

        let share = |topics| DescribeShareGroupOffsetsRequest {
            groups: vec![DescribeShareGroupOffsetsRequestGroup { group_id: "g".into(), topics }],
        };
        assert!(reads(0, &share(None)) && !reads(0, &share(Some(vec![Default::default()]))));

        let find = |key_type| effect_of(6, &FindCoordinatorRequest::for_key(6, key_type, "k"));
        assert_eq!([GROUP, TRANSACTION].map(find), [Coordinator::Group, Coordinator::Transaction].map(Effect::Finds));
        assert!(matches!(find(SHARE), Effect::MayWrite(_)));
    }
}

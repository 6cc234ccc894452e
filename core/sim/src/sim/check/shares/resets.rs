//! Tracks the requests that reset or delete a share group's state. Unless it is rejected, such a request exempts the
//! records that its partitions had at that time.

use bytes::Bytes;
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    alter_share_group_offsets::AlterShareGroupOffsetsRequest,
    api::ApiKey,
    delete_groups::DeleteGroupsRequest,
    delete_share_group_offsets::DeleteShareGroupOffsetsRequest,
    error::ErrorCode,
    frame::{decode_body, parse_response},
};
use lab_server::{broker::Broker, replica::PartitionKey};

use super::{Exemption, Losses, RequestId, ShareKey};

#[derive(Clone, Debug, Default)]
pub(super) struct Resets {
    /// The requests that have no response. They may have taken effect already.
    pending: SortedMap<RequestId, Request>,
    ends: SortedMap<ShareKey, SortedMap<Exemption, i64>>,
}

#[derive(Clone, Debug)]
struct Request {
    api_key: ApiKey,
    version: i16,
    /// The share-partitions that the request names, each with the offset at which its exemption ends.
    targets: SortedMap<ShareKey, (TopicPartition, i64)>,
}

impl Resets {
    pub(super) fn request(
        &mut self,
        id: RequestId,
        (api_key, version): (ApiKey, i16),
        body: &Bytes,
        broker: &Broker,
        losses: &Losses,
    ) {
        let mut targets = SortedMap::new();
        // `start_offset` returns an offset for each partition that the request names.
        let mut add = |group: &str, start_offset: &dyn Fn(&TopicPartition) -> Option<i64>| {
            let home = losses.offsets_partition(group).partition;
            let is_coordinator = broker.groups().contexts().any(|(index, it)| index == home && it.is_active());
            for topic in broker.image().topics().filter(|_| is_coordinator) {
                for &partition in topic.partitions.keys() {
                    let name = TopicPartition::new(&topic.name, partition);
                    let Some(end) = start_offset(&name).map(|it| it.max(losses.high_watermark(&name))) else {
                        continue;
                    };
                    targets.insert((group.to_owned(), PartitionKey { topic_id: topic.id, partition }), (name, end));
                }
            }
        };
        match api_key {
            ApiKey::AlterShareGroupOffsets => {
                let Ok(request) = decode_body::<AlterShareGroupOffsetsRequest>(version, body) else { return };
                add(&request.group_id, &|name: &TopicPartition| {
                    let topic = request.topics.iter().find(|it| it.topic_name == name.topic)?;
                    topic.partitions.iter().find(|it| it.partition_index == name.partition).map(|it| it.start_offset)
                });
            }
            ApiKey::DeleteShareGroupOffsets => {
                let Ok(request) = decode_body::<DeleteShareGroupOffsetsRequest>(version, body) else { return };
                add(&request.group_id, &|name: &TopicPartition| {
                    request.topics.iter().any(|it| it.topic_name == name.topic).then_some(0)
                });
            }
            ApiKey::DeleteGroups => {
                let Ok(request) = decode_body::<DeleteGroupsRequest>(version, body) else { return };
                request.groups_names.iter().for_each(|group| add(group, &|_: &TopicPartition| Some(0)));
            }
            _ => return,
        }
        self.pending.insert(id, Request { api_key, version, targets });
    }

    pub(super) fn response(&mut self, id: RequestId, frame: &Bytes, losses: &Losses) {
        // After these errors, the state may have been written all the same.
        const UNDECIDED: [ErrorCode; 4] = [
            ErrorCode::RequestTimedOut,
            ErrorCode::NotCoordinator,
            ErrorCode::CoordinatorNotAvailable,
            ErrorCode::UnknownServerError,
        ];
        let Some(request) = self.pending.remove(&id) else { return };
        for (key, (name, end)) in &request.targets {
            let error = request.error(frame, &key.0, name);
            if error.is_some_and(|code| code == 0 || UNDECIDED.contains(&ErrorCode::from_code(code))) {
                self.exempt(key, Exemption::ResetShareOffsets, losses.high_watermark(name).max(*end));
            }
        }
    }

    /// Exempts the records of a share-partition below `end`.
    pub(super) fn exempt(&mut self, key: &ShareKey, exemption: Exemption, end: i64) {
        let known = self.ends.entry(key.clone()).or_default().entry(exemption).or_default();
        *known = end.max(*known);
    }

    /// Returns the exemptions of a share-partition, each with the offset at which it ends.
    pub(super) fn ends(&self, key: &ShareKey) -> impl Iterator<Item = (Exemption, i64)> {
        let pending = self.pending.values().filter_map(move |request| request.targets.get(key));
        let done = self.ends.get(key).into_iter().flatten().map(|(exemption, end)| (*exemption, *end));
        done.chain(pending.map(|(_, end)| (Exemption::ResetShareOffsets, *end)))
    }
}

impl Request {
    /// Returns the error code that the response `frame` has for a share-partition, if it has one.
    fn error(&self, frame: &Bytes, group: &str, name: &TopicPartition) -> Option<i16> {
        let (top_level, own) = match self.api_key {
            ApiKey::AlterShareGroupOffsets => {
                let (_, response) = parse_response::<AlterShareGroupOffsetsRequest>(self.version, frame).ok()?;
                let topics = response.responses.iter().filter(|it| it.topic_name == name.topic);
                let partition = topics.flat_map(|it| &it.partitions).find(|it| it.partition_index == name.partition);
                (response.error_code, partition.map(|it| it.error_code))
            }
            ApiKey::DeleteShareGroupOffsets => {
                let (_, response) = parse_response::<DeleteShareGroupOffsetsRequest>(self.version, frame).ok()?;
                let topic = response.responses.iter().find(|it| it.topic_name == name.topic);
                (response.error_code, topic.map(|it| it.error_code))
            }
            _ => {
                let (_, response) = parse_response::<DeleteGroupsRequest>(self.version, frame).ok()?;
                (0, response.results.iter().find(|it| it.group_id == group).map(|it| it.error_code))
            }
        };
        if top_level == 0 { own } else { Some(top_level) }
    }
}

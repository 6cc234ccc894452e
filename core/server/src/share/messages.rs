//! Converts the share coordinator's five APIs to and from [`StateOperation`]s, for the broker that sends a request and
//! for the one that serves it.

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    api::{ApiKey, Request},
    delete_share_group_state as delete,
    error::ErrorCode,
    initialize_share_group_state as initialize, read_share_group_state as read,
    read_share_group_state_summary as summary,
    share_state_records::{ShareSnapshotValue, ShareUpdateValue},
    write_share_group_state as write,
};

use super::{
    ShareError,
    state::{StateOperation, StateResult},
};
use crate::replica::PartitionKey;

pub(crate) type Operations = Vec<(PartitionKey, StateOperation)>;
pub(crate) type Results = Vec<(PartitionKey, StateResult)>;

pub(crate) trait StateApi: Request {
    /// Builds a request from those `operations` that belong to this API.
    fn of(group: &str, operations: Operations) -> Self;

    /// Returns the group and the operations. Kafka ignores a request in which a topic has no partitions.
    fn into_operations(self) -> (String, Operations);

    fn response(results: Results) -> Self::Response;

    /// Builds a response with `error` for every partition of this request, valid or not (`toGlobalErrorResponse`).
    fn error_response(&self, error: ErrorCode) -> Self::Response;

    fn results(response: Self::Response) -> Results;
}

/// Groups items by topic, in the order of each topic's first item.
pub(crate) fn grouped<T>(items: impl IntoIterator<Item = (PartitionKey, T)>) -> Vec<(lab_common::id::Uuid, Vec<T>)> {
    let mut topics = Vec::new();
    let mut places = SortedMap::new();
    for (key, item) in items {
        let at = *places.entry(key.topic_id).or_insert(topics.len());
        if at == topics.len() {
            topics.push((key.topic_id, Vec::new()));
        }
        topics[at].1.push(item);
    }
    topics
}

/// Implements [`StateApi`]. The pattern `$operation` binds the fields `$field` of the request, which also has `$extra`. The
/// response has the fields `$stored` of the state.
macro_rules! state_api {
    ($api:ident::{$request:ident, $topic:ident, $response:ident, $result:ident}, [$($field:ident),*], {$($operation:tt)*}, {$($extra:tt)*}, [$($stored:ident),*]) => {
        impl StateApi for $api::$request {
            fn of(group: &str, operations: Operations) -> Self {
                let partitions = operations.into_iter().filter_map(|(key, operation)| match operation {
                    $($operation)* => Some((key, $api::PartitionData { partition: key.partition, $($field,)* $($extra)* })),
                    _ => None,
                });
                let topics = grouped(partitions).into_iter().map(|(topic_id, partitions)| $api::$topic { topic_id, partitions });
                Self { group_id: group.to_owned(), topics: topics.collect() }
            }

            fn into_operations(self) -> (String, Operations) {
                // Only an initialization tolerates a topic without partitions (`ShareCoordinatorService`).
                let needs_partitions = Self::KEY != ApiKey::InitializeShareGroupState;
                let has_empty_topic = self.topics.iter().any(|topic| topic.partitions.is_empty());
                let is_ignored = self.group_id.is_empty() || (needs_partitions && has_empty_topic);
                let mut operations = Vec::new();
                for $api::$topic { topic_id, partitions } in self.topics.into_iter().filter(|_| !is_ignored) {
                    operations.extend(partitions.into_iter().map(|data| (PartitionKey { topic_id, partition: data.partition }, data.into())));
                }
                (self.group_id, operations)
            }

            fn response(results: Results) -> Self::Response {
                let partitions = results.into_iter().map(|(key, result)| {
                    let mut entry = $api::PartitionResult { partition: key.partition, ..Default::default() };
                    match result {
                        Ok(ShareSnapshotValue { $($stored,)* .. }) => { $(entry.$stored = $stored;)* }
                        Err(error) => {
                            entry.error_code = error.code.code();
                            entry.error_message = error.message;
                        }
                    }
                    (key, entry)
                });
                let topics = grouped(partitions).into_iter().map(|(topic_id, partitions)| $api::$result { topic_id, partitions });
                $api::$response { results: topics.collect() }
            }

            fn error_response(&self, error: ErrorCode) -> Self::Response {
                let ShareError { code, message } = ShareError::from(error).with_default_message();
                let failed = $api::PartitionResult { error_code: code.code(), error_message: message, ..Default::default() };
                let results = self.topics.iter().map(|topic| {
                    let partitions = topic.partitions.iter().map(|data| $api::PartitionResult { partition: data.partition, ..failed.clone() });
                    $api::$result { topic_id: topic.topic_id, partitions: partitions.collect() }
                });
                $api::$response { results: results.collect() }
            }

            fn results(response: Self::Response) -> Results {
                let mut results = Vec::new();
                for $api::$result { topic_id, partitions } in response.results {
                    results.extend(partitions.into_iter().map(|entry| {
                        let result = match ErrorCode::from_code(entry.error_code) {
                            ErrorCode::None => Ok(ShareSnapshotValue { $($stored: entry.$stored,)* ..Default::default() }),
                            code => Err(ShareError { code, message: entry.error_message }),
                        };
                        (PartitionKey { topic_id, partition: entry.partition }, result)
                    }));
                }
                results
            }
        }
    };
}

state_api!(
    initialize::{InitializeShareGroupStateRequest, InitializeStateData, InitializeShareGroupStateResponse, InitializeStateResult},
    [state_epoch, start_offset], { StateOperation::Initialize { state_epoch, start_offset } }, {}, []
);
state_api!(
    read::{ReadShareGroupStateRequest, ReadStateData, ReadShareGroupStateResponse, ReadStateResult},
    [leader_epoch], { StateOperation::Read { leader_epoch } }, {}, [state_epoch, start_offset, state_batches]
);
state_api!(
    write::{WriteShareGroupStateRequest, WriteStateData, WriteShareGroupStateResponse, WriteStateResult},
    [state_epoch, leader_epoch, start_offset, delivery_complete_count, state_batches],
    {
        StateOperation::Write {
            state_epoch,
            update: ShareUpdateValue { leader_epoch, start_offset, delivery_complete_count, state_batches, .. },
        }
    },
    {}, []
);
state_api!(
    delete::{DeleteShareGroupStateRequest, DeleteStateData, DeleteShareGroupStateResponse, DeleteStateResult},
    [], { StateOperation::Delete }, {}, []
);
state_api!(
    summary::{ReadShareGroupStateSummaryRequest, ReadStateSummaryData, ReadShareGroupStateSummaryResponse, ReadStateSummaryResult},
    [], { StateOperation::Summary }, { leader_epoch: -1 }, [state_epoch, leader_epoch, start_offset, delivery_complete_count]
);

impl From<initialize::PartitionData> for StateOperation {
    fn from(data: initialize::PartitionData) -> Self {
        Self::Initialize { state_epoch: data.state_epoch, start_offset: data.start_offset }
    }
}

impl From<read::PartitionData> for StateOperation {
    fn from(data: read::PartitionData) -> Self {
        Self::Read { leader_epoch: data.leader_epoch }
    }
}

impl From<write::PartitionData> for StateOperation {
    fn from(data: write::PartitionData) -> Self {
        let write::PartitionData {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            state_batches,
            ..
        } = data;
        Self::Write {
            state_epoch,
            update: ShareUpdateValue {
                snapshot_epoch: 0,
                leader_epoch,
                start_offset,
                delivery_complete_count,
                state_batches,
            },
        }
    }
}

impl From<delete::PartitionData> for StateOperation {
    fn from(_: delete::PartitionData) -> Self {
        Self::Delete
    }
}

impl From<summary::PartitionData> for StateOperation {
    fn from(_: summary::PartitionData) -> Self {
        Self::Summary
    }
}

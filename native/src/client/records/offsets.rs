//! Looks up topics, and the offsets of many partitions at once. Unlike an admin operation, a lookup yields the
//! partitions that it can get when a broker is down.

use lab_client::tool::admin::{Transport, describe_topics};
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    error::ErrorCode,
    list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    metadata::MetadataResponseTopic,
};

use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, kafka_error, no_result},
};

/// The offset that ListOffsets is asked for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Which {
    Start,
    End,
    LastStable,
    /// The first offset at or after this time, or -1 if there is none.
    Time(i64),
}

/// Returns the metadata of a topic, with its partitions in order. The topic is never created.
pub(crate) fn topic(cluster: &mut Connections, name: &str) -> Outcome<MetadataResponseTopic> {
    // A longer name could not even be encoded in every version of the request.
    if name.is_empty() || name.len() > 249 {
        return Err(Failure::usage("a topic's name must have 1 to 249 characters"));
    }
    let mut topics = cluster.retrying(|cluster| describe_topics(cluster, Some(&[name])))?;
    let topic = topics.pop().ok_or_else(|| no_result(Some("topic")))?;
    match topic.error_code {
        0 => Ok(topic),
        code => Err(kafka_error(&format!("cannot read topic {name}"), code, None)),
    }
}

/// Returns the topics whose name contains `text` in any case, sorted by name.
pub(crate) fn search(
    cluster: &mut Connections,
    text: &str,
    with_internal: bool,
) -> Outcome<Vec<MetadataResponseTopic>> {
    let text = text.trim().to_lowercase();
    let mut topics = describe_topics(cluster, None)?;
    topics.retain(|topic| topic.name.as_ref().is_some_and(|name| name.to_lowercase().contains(&text)));
    topics.retain(|topic| with_internal || !is_internal(topic));
    Ok(topics)
}

/// Whether Kafka or the Schema Registry keeps its own state in `topic`.
pub(crate) fn is_internal(topic: &MetadataResponseTopic) -> bool {
    topic.is_internal || topic.name.as_deref() == Some("_schemas")
}

/// Fails if deleting the topic `name` or its records would destroy the state of the cluster or of the Schema Registry.
pub(crate) fn check_deletable(cluster: &mut Connections, name: &str) -> Outcome {
    // `Topic.INTERNAL_TOPICS`, and two that brokers do not mark as internal. A login may be unable to describe them.
    const INTERNAL: [&str; 5] =
        ["__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata", "_schemas"];
    // Other vendors' brokers mark further topics.
    if INTERNAL.contains(&name) || name.starts_with('_') && topic(cluster, name).is_ok_and(|it| it.is_internal) {
        return Err(Failure::usage(format!("{name} is an internal topic, whose records hold the cluster's state")));
    }
    Ok(())
}

/// Fails unless `topic` has this partition.
pub(crate) fn check_partition(topic: &MetadataResponseTopic, partition: i32) -> Outcome {
    if topic.partitions.iter().any(|found| found.partition_index == partition) {
        return Ok(());
    }
    Err(Failure::usage(format!("topic {} has no partition {partition}", topic.name.as_deref().unwrap_or_default())))
}

/// The partitions of some topics, by the ID of their leader and then by topic. The ID is -1 if there is no leader.
pub(crate) struct Leaders<'a>(pub(crate) SortedMap<i32, SortedMap<&'a str, Vec<i32>>>);

impl<'a> Leaders<'a> {
    pub(crate) fn of(topics: impl IntoIterator<Item = &'a MetadataResponseTopic>) -> Self {
        let mut leaders = Self(SortedMap::new());
        for topic in topics {
            for partition in &topic.partitions {
                let led = leaders.0.entry(partition.leader_id).or_default();
                led.entry(topic.name.as_deref().unwrap_or_default()).or_default().push(partition.partition_index);
            }
        }
        leaders
    }

    /// Returns the offsets in `which` for each partition, or the reason why its leader did not report all of them.
    pub(crate) fn offsets<const N: usize>(
        &self,
        cluster: &mut Connections,
        which: [Which; N],
    ) -> SortedMap<TopicPartition, Outcome<[i64; N]>> {
        let mut all = SortedMap::new();
        for (&leader, topics) in &self.0 {
            let names = || topics.iter().flat_map(|(topic, ids)| ids.iter().map(|id| TopicPartition::new(*topic, *id)));
            all.extend(names().map(|name| (name, Ok([-1; N]))));
            for (index, which) in which.into_iter().enumerate() {
                let response = match leader {
                    ..0 => Err(kafka_error("it has no leader", ErrorCode::LeaderNotAvailable.code(), None)),
                    _ => cluster.broker(leader).and_then(|broker| broker.call(&request(topics, which))),
                };
                let Ok(response) = response.map_err(|failure| all.extend(names().map(|it| (it, Err(failure.clone())))))
                else {
                    break;
                };
                for topic in response.topics {
                    for partition in topic.partitions {
                        let name = TopicPartition::new(&topic.name, partition.partition_index);
                        match (all.get_mut(&name), partition.error_code) {
                            (Some(Ok(offsets)), 0) => offsets[index] = partition.offset,
                            (Some(result @ Ok(_)), code) => {
                                *result = Err(kafka_error("ListOffsets failed", code, None))
                            }
                            _ => {}
                        }
                    }
                }
            }
        }
        all
    }
}

fn request(topics: &SortedMap<&str, Vec<i32>>, which: Which) -> ListOffsetsRequest {
    let (timestamp, isolation_level) = match which {
        Which::Start => (-2, 0),
        Which::End => (-1, 0),
        Which::LastStable => (-1, 1),
        // Negative timestamps have special meanings.
        Which::Time(time) => (time.max(0), 0),
    };
    let partition = |&partition_index: &i32| ListOffsetsPartition { partition_index, timestamp, ..Default::default() };
    let topics = topics
        .iter()
        .map(|(name, ids)| ListOffsetsTopic { name: (*name).into(), partitions: ids.iter().map(partition).collect() });
    ListOffsetsRequest { replica_id: -1, isolation_level, topics: topics.collect(), ..Default::default() }
}

//! Elects the preferred leaders of a restarted cluster (KIP-460).
//!
//! Controlled shutdowns move every partition to the broker that stops last. The controller would move them back only
//! after `leader.imbalance.check.interval.seconds`, which is five minutes.

use std::{
    thread,
    time::{Duration, Instant},
};

use lab_protocol::wire::{
    elect_leaders::{ElectLeadersRequest, TopicPartitions},
    error::ErrorCode,
    metadata::MetadataResponse,
};
use tokio::{task::spawn_blocking, time::timeout};
use tracing::warn;

use super::{
    Handle, disks,
    layout::{CONFIG_FILE, Layout, NodeEntry},
};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Client, Target, kafka_error},
    server::node,
};

/// The longest time by which the elections delay the `ready` line.
const TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(50);
/// `ElectionType.PREFERRED`
const PREFERRED: i8 = 0;
/// The most elections in one request, because the controller limits the records of one operation.
const MAX_ELECTIONS: usize = 1000;

/// The elections that a cluster needs after it has started.
pub(crate) struct Elections {
    /// The addresses of the brokers that start. Empty if the leaders are to stay where they are.
    brokers: Vec<String>,
}

impl Elections {
    pub(crate) fn plan(layout: &Layout) -> Self {
        let keeps_leaders = |entry: &NodeEntry| {
            node::read_config(&entry.dir.join(CONFIG_FILE))
                .is_ok_and(|config| !config.node.auto_leader_rebalance_enable)
        };
        if !layout.existed || layout.file.nodes.iter().any(keeps_leaders) {
            return Self { brokers: Vec::new() };
        }

        let starting = layout.file.brokers().filter(|entry| !disks::has_failed(entry));
        Self { brokers: starting.map(|entry| entry.address.clone()).collect() }
    }

    /// Waits until `cluster` is ready, and then for its preferred leaders. The cluster works without them, so a failure
    /// is only logged.
    pub(crate) async fn run(self, mut cluster: Handle) {
        if self.brokers.len() < 2 || cluster.ready.wait_for(|is_ready| *is_ready).await.is_err() {
            return;
        }

        let cause = match timeout(TIMEOUT, spawn_blocking(move || self.elect(&cluster))).await {
            Ok(Ok(Ok(()))) => return,
            Ok(Ok(Err(failure))) => failure,
            Ok(Err(_)) | Err(_) => timed_out(),
        };
        warn!("the leaders may be unbalanced until the controller's next periodic check: {}", cause.cause());
    }

    fn elect(&self, cluster: &Handle) -> Outcome {
        let deadline = Instant::now() + TIMEOUT;
        let security = cluster.target().map_err(Failure::new)?.security;

        // A client may ask any broker, so each one must know the new leaders.
        for address in &self.brokers {
            let mut client = Client::connect(Target { bootstrap: address.clone(), security: security.clone() })?;
            loop {
                let metadata = client.metadata(None)?;
                if Instant::now() >= deadline {
                    return Err(timed_out());
                }

                let topics = electable(&metadata);
                if !topics.is_empty() {
                    request(&mut client, topics)?;
                } else if metadata.brokers.len() >= self.brokers.len() && !has_lagging_replica(&metadata) {
                    break;
                }
                thread::sleep(POLL);
            }
        }
        Ok(())
    }
}

fn timed_out() -> Failure {
    Failure::new(format!("some replicas did not catch up within {} s", TIMEOUT.as_secs()))
}

/// Returns the partitions whose preferred replica is an in-sync follower.
fn electable(metadata: &MetadataResponse) -> Vec<TopicPartitions> {
    let mut topics = Vec::new();
    let mut capacity = MAX_ELECTIONS;
    for topic in &metadata.topics {
        let electable = topic.partitions.iter().filter(|it| {
            let is_in_sync_follower = |id: &i32| *id != it.leader_id && it.isr_nodes.contains(id);
            it.leader_id >= 0 && it.replica_nodes.first().is_some_and(is_in_sync_follower)
        });
        let partitions: Vec<i32> = electable.map(|it| it.partition_index).take(capacity).collect();
        capacity -= partitions.len();
        if !partitions.is_empty() {
            topics.push(TopicPartitions { topic: topic.name.clone().unwrap_or_default(), partitions });
        }
    }
    topics
}

/// Whether a replica is on its way into the ISR. One that is offline, or has no leader to fetch from, is not.
///
/// Other replicas than the preferred one count too, because a partition cannot fail over without them.
fn has_lagging_replica(metadata: &MetadataResponse) -> bool {
    let mut online = metadata.topics.iter().flat_map(|topic| &topic.partitions).filter(|it| it.leader_id >= 0);
    online.any(|it| it.replica_nodes.iter().any(|id| !it.isr_nodes.contains(id) && !it.offline_replicas.contains(id)))
}

/// Requests preferred elections. The next Metadata response shows the result for each partition.
fn request(client: &mut Client, topics: Vec<TopicPartitions>) -> Outcome {
    let timeout_ms = TIMEOUT.as_millis() as i32;
    let request = ElectLeadersRequest { election_type: PREFERRED, topic_partitions: Some(topics), timeout_ms };
    let code = client.call(&request)?.error_code;
    if code != 0 && !ErrorCode::from_code(code).is_retriable() {
        return Err(kafka_error("cannot elect the preferred leaders", code, None));
    }
    Ok(())
}

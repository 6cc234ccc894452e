//! Prepares a new cluster so that clients do not have to retry their first requests.

use std::time::{Duration, Instant};

use lab_common::id::Endpoint;
use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreateTopicsRequest},
    find_coordinator::{FindCoordinatorRequest, GROUP, TRANSACTION},
    init_producer_id::InitProducerIdRequest,
    list_groups::ListGroupsRequest,
    list_transactions::ListTransactionsRequest,
};

use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Client, Security, kafka_error},
};

pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(2);

/// Waits for a new test cluster's brokers, creates `topics`, and waits until every partition has a leader and the
/// coordinators are loaded. Each topic is a name and a partition count, where `None` means the broker's default.
pub(super) fn prepare(
    cluster_id: &str,
    brokers: &[Endpoint],
    security: &Security,
    topics: &[(String, Option<i32>)],
    replication_factor: i16,
) -> Outcome {
    let mut clients = Vec::new();
    for address in brokers {
        let mut client = retry("a broker to start", TIMEOUT, || Client::connect_with(address, security).map(Some))?;
        // Two processes can reserve the same port. Only the first of them to listen gets it.
        if client.metadata(Some(&[]))?.cluster_id.as_deref() != Some(cluster_id) {
            return Err(Failure::new(format!("port {} is in use by another cluster", address.port))
                .next("Choose another port, or port 0 for a free one."));
        }
        until("all brokers to register", || Ok(client.metadata(Some(&[]))?.brokers.len() == brokers.len()))?;
        clients.push(client);
    }
    // The first FindCoordinator request creates the coordinator's internal topic.
    has_coordinators(&mut clients[0])?;
    for (name, partitions) in topics {
        create_topic(&mut clients[0], name, partitions.unwrap_or(-1), replication_factor)?;
    }
    let names: Vec<String> = topics.iter().map(|(name, _)| name.clone()).collect();
    for client in &mut clients {
        // A broker fetches its first block of producer ids on demand.
        let idempotent = InitProducerIdRequest { transactional_id: None, ..Default::default() };
        until("producer ids", || Ok(client.call(&idempotent)?.error_code == 0))?;
        until("the internal topics", || has_coordinators(client))?;
        until("the coordinators to load", || {
            let groups = client.call(&ListGroupsRequest::default())?.error_code;
            Ok(groups == 0 && client.call(&ListTransactionsRequest::default())?.error_code == 0)
        })?;
        until("the topics to have leaders", || {
            let found = client.metadata(Some(&names))?.topics;
            Ok(found.iter().all(|topic| topic.error_code == 0 && topic.partitions.iter().all(|p| p.leader_id >= 0)))
        })?;
    }
    Ok(())
}

fn has_coordinators(client: &mut Client) -> Outcome<bool> {
    let mut has_both = true;
    for key_type in [GROUP, TRANSACTION] {
        let request = FindCoordinatorRequest { key_type, coordinator_keys: vec!["any".into()], ..Default::default() };
        has_both &= client.call(&request)?.coordinators.iter().all(|found| found.error_code == 0);
    }
    Ok(has_both)
}

fn create_topic(client: &mut Client, name: &str, num_partitions: i32, replication_factor: i16) -> Outcome {
    let topic = CreatableTopic { name: name.into(), num_partitions, replication_factor, ..Default::default() };
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, ..Default::default() };
    match client.call(&request)?.topics.iter().find(|result| result.error_code != 0) {
        Some(result) => {
            Err(kafka_error(&format!("cannot create topic {name}"), result.error_code, result.error_message.as_deref()))
        }
        None => Ok(()),
    }
}

fn until(what: &str, mut is_ready: impl FnMut() -> Outcome<bool>) -> Outcome {
    retry(what, TIMEOUT, || Ok(is_ready()?.then_some(())))
}

/// Calls `attempt` until it returns `Ok(Some(value))`, and returns the value. Errors are retried too. Fails once the
/// time `limit` has passed, with the last attempt's error if it had one.
///
/// `what` describes the awaited condition for the failure message, such as "a broker to start".
fn retry<T>(what: &str, limit: Duration, mut attempt: impl FnMut() -> Outcome<Option<T>>) -> Outcome<T> {
    let began = Instant::now();
    loop {
        let cause = match attempt() {
            Ok(Some(result)) => return Ok(result),
            Ok(None) => String::new(),
            Err(failure) => format!(": {failure}"),
        };
        if began.elapsed() > limit {
            return Err(Failure::new(format!("waited {} s for {what}{cause}", limit.as_secs())));
        }
        std::thread::park_timeout(POLL);
    }
}

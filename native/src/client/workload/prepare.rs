//! Prepares a real cluster for a lesson before its clients start: creates the scenario's topics and deletes its old
//! groups.

use std::time::{Duration, Instant};

use lab_common::sorted::SortedSet;
use lab_protocol::wire::{delete_groups::DeleteGroupsRequest, error::ErrorCode, list_groups::ListGroupsRequest};
use lab_runtime::view::Action;
use lab_sim::sim::Scenario;

use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Client, Target, kafka_error},
        clients::perform,
    },
};

/// The maximum time to wait for a lesson's consumer groups to become empty. A consumer killed in an earlier run stays a
/// member until `session.timeout.ms` expires, so this is slightly longer than that timeout.
const MEMBER_EXPIRY_TIMEOUT: Duration = Duration::from_secs(50);
/// The interval between attempts to delete a lesson's consumer groups while they still have members.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Creates the topics of `scenario` that do not yet exist on the cluster at `bootstrap`. Blocks until the cluster has
/// responded.
pub(crate) fn create_topics(bootstrap: impl Into<Target>, scenario: &Scenario) -> Outcome {
    let target = bootstrap.into();
    for topic in &scenario.topics {
        let action = Action::CreateTopic {
            topic: topic.name.clone(),
            partitions: topic.partitions,
            replication_factor: topic.replication_factor,
            configs: topic.configs.clone(),
        };
        match perform(&target, action) {
            Err(failure) if failure.kafka_error == Some(ErrorCode::TopicAlreadyExists) => {}
            result => result?,
        }
    }
    Ok(())
}

/// Deletes the scenario's groups, so that its consumers start without offsets from an earlier run. Blocks until earlier
/// members are gone.
///
/// # Errors
/// Fails if another consumer remains in one of the groups.
pub(crate) fn delete_groups(bootstrap: impl Into<Target>, scenario: &Scenario) -> Outcome {
    let applications = scenario.applications().map(|application| &application.consumer);
    let readers = scenario.consumers().chain(applications);
    let ours: SortedSet<&str> = readers.filter_map(|consumer| consumer.group_id.as_deref()).collect();
    if ours.is_empty() {
        return Ok(());
    }
    let (target, began) = (bootstrap.into(), Instant::now());
    loop {
        let occupied = delete_empty_groups(&target, &ours)?;
        let Some(group) = occupied.first() else { return Ok(()) };
        if began.elapsed() > MEMBER_EXPIRY_TIMEOUT {
            let cause = format!("group {group} has members that do not belong to this lesson");
            return Err(Failure::new(cause).next("Stop them, or take the lesson on a separate cluster."));
        }
        std::thread::park_timeout(RETRY_INTERVAL);
    }
}

/// Deletes each consumer group whose ID is in `ours`, unless it has members. Returns the IDs of the groups that could
/// not be deleted because they still have members.
fn delete_empty_groups(bootstrap: &Target, ours: &SortedSet<&str>) -> Outcome<Vec<String>> {
    let mut occupied = Vec::new();
    let mut first = Client::connect(bootstrap)?;
    for broker in first.metadata(Some(&[]))?.brokers {
        let mut client = first.connect_to_peer(&broker)?;
        let listed = client.call(&ListGroupsRequest::default())?.groups.into_iter().map(|group| group.group_id);
        for group in listed.filter(|group| ours.contains(group.as_str())) {
            let response = client.call(&DeleteGroupsRequest { groups_names: vec![group.clone()] })?;
            match response.results.first().map_or(0, |result| result.error_code) {
                0 => {}
                code if code == ErrorCode::GroupIdNotFound.code() => {}
                code if code == ErrorCode::NonEmptyGroup.code() => occupied.push(group),
                code => return Err(kafka_error(&format!("cannot delete group {group}"), code, None)),
            }
        }
    }
    Ok(occupied)
}

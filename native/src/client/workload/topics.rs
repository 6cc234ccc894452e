//! Creates the topics of a lesson's scenario, before its clients start.

use lab_protocol::wire::error::ErrorCode;
use lab_runtime::view::Action;
use lab_sim::sim::Scenario;

use crate::{
    base::failure::Outcome,
    client::{admin::Target, clients::perform},
};

/// Creates the topics of `scenario` that an earlier attempt has not created. Blocks until the cluster has responded.
pub(crate) fn create(bootstrap: impl Into<Target>, scenario: &Scenario) -> Outcome {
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

//! Keeps a read-only client from changing its cluster. Every request that such a client sends passes [`check`].

use std::time::Duration;

use bytes::Bytes;
use lab_browse::read_only::{Coordinator, Effect, effect};
use lab_client::tool::admin::Transport;
use lab_protocol::wire::{
    error::ErrorCode, list_groups::ListGroupsRequest, list_transactions::ListTransactionsRequest,
};
use lab_server::{group::OFFSETS_TOPIC, transaction::TRANSACTION_STATE_TOPIC};

use super::{Connections, Target};
use crate::base::failure::{Failure, Outcome};

pub(crate) const REASON: &str =
    "this page is read-only: start `kafka-lab attach` with --allow-writes to change the cluster";
const TIMEOUT: Duration = Duration::from_secs(5);

/// Fails unless the request `frame` is known to leave `cluster` unchanged. It may query the cluster to find out.
pub(crate) fn check(cluster: &Target, frame: &Bytes) -> Outcome {
    let request = match effect(frame) {
        Effect::Reads => return Ok(()),
        Effect::Finds(coordinator) if has_topic_of(cluster, coordinator)? => return Ok(()),
        Effect::Finds(coordinator) => {
            format!("the request FindCoordinator, which may create {},", topic_of(coordinator))
        }
        Effect::MayWrite(request) => request,
    };
    Err(Failure::usage(format!("{request} was not sent, because {REASON}")))
}

fn topic_of(coordinator: Coordinator) -> &'static str {
    match coordinator {
        Coordinator::Group => OFFSETS_TOPIC,
        Coordinator::Transaction => TRANSACTION_STATE_TOPIC,
    }
}

/// Whether there is evidence that the internal topic of `coordinator` exists.
fn has_topic_of(cluster: &Target, coordinator: Coordinator) -> Outcome<bool> {
    let mut cluster = Connections::new(cluster).with_timeout(TIMEOUT);
    let metadata = cluster.metadata("describeTopics", Some(&[topic_of(coordinator)]))?;
    if metadata.topics.iter().any(|topic| topic.error_code == ErrorCode::None.code()) {
        return Ok(true);
    }
    // Few logins may describe an internal topic, but a group or transaction that a broker lists is stored in it.
    for broker in &metadata.brokers {
        let Ok(client) = cluster.broker(broker.node_id) else { continue };
        let lists_any = match coordinator {
            Coordinator::Group => client.call(&ListGroupsRequest::default()).is_ok_and(|it| !it.groups.is_empty()),
            Coordinator::Transaction => {
                client.call(&ListTransactionsRequest::default()).is_ok_and(|it| !it.transaction_states.is_empty())
            }
        };
        if lists_any {
            return Ok(true);
        }
    }
    Ok(false)
}

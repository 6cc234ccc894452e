//! The moves on a cluster with ACLs or quotas.

use lab_runtime::{
    trace::EventKind,
    view::{Action, ProducerView},
};

use super::{Move, Situation};
use crate::status::security;

const REMOVE_ACL: &str = "kafka-acls --remove --force";
/// The load of a flood. It is ten times the quota of the scenario `quotas`.
const FLOOD_RECORDS_PER_SECOND: u32 = 100;
const FLOOD_RECORD_BYTES: u32 = 500;

/// Without a matching ACL, the authorizer denies a request (`StandardAuthorizerData.authorize`).
pub(super) fn remove_acl(situation: &Situation<'_>) -> Option<Move> {
    let producer = situation.producers().find(|it| !it.access.principal.is_empty())?;
    let principal = &producer.access.principal;

    let line = format!("{REMOVE_ACL} --allow-principal {principal} --operation Write --topic {}", topic(producer)?);
    let hint = format!("{principal} can still log in, but may no longer write.");
    Some(Move::new(&format!("Remove {}'s ACL", producer.name), &hint, vec![Action::Type { line }]))
}

/// Adds the ACL that the latest change of ACLs removed, while a client lacks a permission.
pub(super) fn restore_acl(situation: &Situation<'_>) -> Option<Move> {
    situation.view.clients.iter().find(|it| security::access(it).is_denied)?;
    let acl = last_command(situation, "kafka-acls")?.strip_prefix(REMOVE_ACL)?;

    let line = format!("kafka-acls --add{acl}");
    Some(Move::new("Restore the ACL", "The broker allows the client's next request.", vec![Action::Type { line }]))
}

/// A broker delays a client for as long as its rate needs to fall to the quota (KIP-13).
pub(super) fn flood(situation: &Situation<'_>) -> Option<Move> {
    let producer = throttled(situation)?;
    let load = Action::Load {
        producer: Some(producer.id),
        topic: topic(producer)?,
        records_per_second: FLOOD_RECORDS_PER_SECOND,
        size_bytes: FLOOD_RECORD_BYTES,
        keys: 0,
    };

    let hint = format!("{} tries to send {FLOOD_RECORDS_PER_SECOND} records per second.", producer.name);
    Some(Move::new(&format!("Flood from {}", producer.name), &hint, vec![load]))
}

/// A new quota applies to existing connections (`ClientQuotaManager.updateQuota`).
pub(super) fn raise_quota(situation: &Situation<'_>) -> Option<Move> {
    let producer = throttled(situation).filter(|_| last_command(situation, "kafka-configs").is_none())?;
    let user = producer.access.principal.strip_prefix("User:")?;

    let line = format!("kafka-configs --alter --user {user} --add-config producer_byte_rate=1000000");
    let hint = format!("{} sends its backlog once its current delay has ended.", producer.name);
    Some(Move::new("Raise the quota", &hint, vec![Action::Type { line }]))
}

fn throttled<'a>(situation: &Situation<'a>) -> Option<&'a ProducerView> {
    situation.producers().find(|it| it.access.throttled_ms > 0)
}

fn topic(producer: &ProducerView) -> Option<String> {
    producer.acked_offsets.first().map(|(partition, _)| partition.topic.to_string())
}

/// Returns the latest command line of `tool`.
fn last_command<'a>(situation: &'a Situation<'_>, tool: &str) -> Option<&'a str> {
    situation.actions.iter().rev().find_map(|it| match &it.kind {
        EventKind::Typed { line } if line.starts_with(tool) => Some(line.as_str()),
        _ => None,
    })
}

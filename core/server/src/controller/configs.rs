//! AlterConfigs (key 33), IncrementalAlterConfigs (key 44, KIP-339), and the configs of new topics (Kafka:
//! `ConfigurationControlManager`, `ControllerConfigurationValidator`). Broker-specific validation has already happened
//! on the forwarding broker.

use std::collections::BTreeMap;

use lab_common::{
    hash::hash_map_slot,
    id::NodeId,
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    authorize::{Operation, Resource},
    config::{
        table::{self, ConfigKey, Kind, Scope},
        value,
    },
    wire::{
        alter_configs::AlterConfigsRequest,
        create_topics::CreatableTopic,
        error::ErrorCode,
        incremental_alter_configs::IncrementalAlterConfigsRequest,
        metadata_records::{ClearElrRecord, ConfigRecord},
    },
};

use super::{
    api::{ApiError, Command, Decision, State, error},
    write::Batch,
};
use crate::metadata::{
    alter_configs::{
        APPEND, AlterRequest, DELETE, KeyChange, ResourceChange, ResourceResult, SET, SUBTRACT, changed_list, repeated,
    },
    client_metrics,
    configs::{self, MIN_INSYNC_REPLICAS},
    image::{ConfigResource, ResourceType},
    topic_name,
};

const LOGGER: i8 = 8;
/// The maximum length of a config value, which is the limit for a string in a metadata record (Kafka:
/// `ConfigurationControlManager`).
const MAX_VALUE_SIZE: usize = i16::MAX as usize;

impl Command for IncrementalAlterConfigsRequest {
    /// Returns `None`: the request as a whole needs no permission, because each of its config resources is authorized
    /// separately.
    fn needs(&self) -> Option<Resource<'_>> {
        None
    }

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        decide(self, state)
    }

    fn reject(&self, error: ErrorCode) -> Self::Response {
        error_response(self, error)
    }
}

impl Command for AlterConfigsRequest {
    /// Returns `None`: the request as a whole needs no permission, because each of its config resources is authorized
    /// separately.
    fn needs(&self) -> Option<Resource<'_>> {
        None
    }

    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        decide(self, state)
    }

    fn reject(&self, error: ErrorCode) -> Self::Response {
        error_response(self, error)
    }
}

fn error_response<R: AlterRequest>(request: &R, error: ErrorCode) -> R::Response {
    let one = |change: &ResourceChange| ResourceResult::new(change, Err((error, None)));
    R::response(request.changes().iter().map(one).collect())
}

fn decide<R: AlterRequest>(request: &R, state: &mut State<'_>) -> Decision<R::Response> {
    let changes = request.changes();
    // Kafka looks at the operations only after it has dropped the unauthorized resources.
    let is_denied = |change: &ResourceChange| {
        ResourceType::from_code(change.kind).is_some_and(|kind| !state.may(kind.authorized_as(&change.name)))
    };
    if changes.iter().any(|change| change.kind != LOGGER && meets_unknown_operation(change) && !is_denied(change)) {
        return error_response(request, ErrorCode::UnknownServerError).into();
    }
    let repeated = repeated(&changes);
    let mut seen = SortedSet::new();
    let mut batch = Batch::default();
    let mut results = Vec::new();
    for change in &changes {
        let key = (change.kind, change.name.as_str());
        if change.kind != LOGGER && !seen.insert(key) {
            continue;
        }
        let result = if change.kind == LOGGER && !R::WHOLE {
            change_loggers(change, request.validate_only(), state)
        } else if repeated.contains(&key) {
            error(ErrorCode::InvalidRequest, "Duplicate resource.")
        } else {
            alter(change, R::WHOLE, state).map(|records| batch.append(records))
        };
        results.push(ResourceResult::new(change, result));
    }
    if request.validate_only() {
        batch = Batch::default();
    }
    Decision { batch, response: R::response(results) }
}

/// Changes the controller's log levels, which needs ClusterAction (`ControllerApis.handleIncrementalAlterConfigs`).
fn change_loggers(change: &ResourceChange, validate_only: bool, state: &mut State<'_>) -> Result<(), ApiError> {
    if !state.allows(Operation::ClusterAction, Resource::Cluster) {
        let denied = Resource::Cluster.denied();
        return error(denied, denied.message());
    }
    state.loggers.change(state.config.node_id, &change.name, &change.keys, validate_only)
}

/// Whether `change` must fail the whole request because it has an operation other than SET, DELETE, APPEND or SUBTRACT.
///
/// Kafka checks keys in Java `HashMap` order and stops at the first error. So the result is `false` if an APPEND or
/// SUBTRACT on a non-list key comes first, which fails only this resource.
fn meets_unknown_operation(change: &ResourceChange) -> bool {
    let mut keys: Vec<&KeyChange> = change.keys.iter().collect();
    keys.order_by_key(|key| hash_map_slot(&key.name));
    let unknown = |key: &KeyChange| !(SET..=SUBTRACT).contains(&key.operation);
    let kind = ResourceType::from_code(change.kind);
    let rejects = |key: &KeyChange| {
        [APPEND, SUBTRACT].contains(&key.operation) && kind.is_some_and(|kind| list(kind, &key.name).is_none())
    };
    keys.into_iter().find(|key| unknown(key) || rejects(key)).is_some_and(unknown)
}

fn alter(change: &ResourceChange, whole: bool, state: &State<'_>) -> Result<Batch, ApiError> {
    let Some(kind) = ResourceType::from_code(change.kind) else {
        return if change.kind == LOGGER {
            error(ErrorCode::InvalidRequest, "Unexpected resource type BROKER_LOGGER.")
        } else {
            error(ErrorCode::UnsupportedVersion, format!("Unknown resource type {}.", change.kind))
        };
    };
    let resource = ConfigResource { kind, name: change.name.clone() };
    let what = kind.authorized_as(&resource.name);
    if !state.may(what) {
        let denied = what.denied();
        return error(denied, denied.message());
    }
    let changes = changed(&resource, change, whole, state)?;
    check(&resource, &changes, state)?;
    let mut batch = Batch::default();
    for (key, value) in changes {
        push(&mut batch, &resource, &key, value, state);
    }
    Ok(batch)
}

/// The changes to one resource's configuration, as a map from config key to new value. `None` deletes the key.
type Changes = SortedMap<String, Option<String>>;

/// Returns the config keys that `change` modifies on `resource`, with their new values. If `whole` is set, as for
/// AlterConfigs, keys that the request omits are returned as deletions.
///
/// For a broker, unchanged values are included too: setting a key again makes Kafka reload the file that it names, such
/// as a keystore (KAFKA-14136).
fn changed(
    resource: &ConfigResource,
    change: &ResourceChange,
    whole: bool,
    state: &State<'_>,
) -> Result<Changes, ApiError> {
    let current = state.image.all_configs(resource);
    let mut changes = Changes::new();
    for key in &change.keys {
        changes.insert(key.name.clone(), new_value(resource, key, current)?);
    }
    if resource.kind != ResourceType::Broker {
        changes.retain(|key, value| current.get(key) != value.as_ref());
    }
    if whole {
        let requested: SortedSet<&str> = change.keys.iter().map(|key| key.name.as_str()).collect();
        let gone = current.keys().filter(|key| !requested.contains(key.as_str()));
        changes.extend(gone.map(|key| (key.clone(), None)));
    }
    Ok(changes)
}

fn new_value(
    resource: &ConfigResource,
    key: &KeyChange,
    current: &BTreeMap<String, String>,
) -> Result<Option<String>, ApiError> {
    let name = match key.operation {
        DELETE => return Ok(None),
        APPEND => "APPEND",
        SUBTRACT => "SUBTRACT",
        _ => return Ok(key.value.clone()),
    };
    let Some(known) = list(resource.kind, &key.name) else {
        let message = format!("Can't {name} to key {} because its type is not LIST.", key.name);
        return error(ErrorCode::InvalidConfig, message);
    };
    let current = current.get(&key.name).map(String::as_str).or(known.default);
    Ok(Some(changed_list(current, key.operation, key.value.as_deref().unwrap_or_default())))
}

/// Returns the definition of the config `key` if it is a list, which the APPEND and SUBTRACT operations require. Only
/// topic and broker configs qualify, because Kafka's controller has no schema for other resources
/// (`KafkaRaftServer.configSchema`).
fn list(kind: ResourceType, key: &str) -> Option<&'static ConfigKey> {
    let has_lists = matches!(kind, ResourceType::Topic | ResourceType::Broker);
    table::key(kind.scope(), key).filter(|key| has_lists && key.kind == Kind::List)
}

/// Validates the changes to one resource's configuration (Kafka: `ConfigurationControlManager.validateAlterConfig`).
fn check(resource: &ConfigResource, changes: &Changes, state: &State<'_>) -> Result<(), ApiError> {
    for (key, value) in changes {
        check_min_insync_replicas(resource, key, value.as_deref(), state)?;
        if key == "cordoned.log.dirs" && resource.kind == ResourceType::Broker && !state.is_forwarded {
            check_only_uncordons(value.as_deref(), state.image.all_configs(resource).get(key))?;
        }
        if value.as_ref().is_some_and(|value| value.encode_utf16().count() > MAX_VALUE_SIZE) {
            let message =
                "The configuration value cannot be added because it exceeds the maximum value size of 32767 bytes.";
            return error(ErrorCode::InvalidConfig, message);
        }
    }
    // Validate the complete resulting config, because some keys constrain each other.
    let mut all = state.image.all_configs(resource).clone();
    for (key, value) in changes {
        match value {
            Some(value) => drop(all.insert(key.clone(), value.clone())),
            None => drop(all.remove(key)),
        }
    }
    let name = resource.name.as_str();
    match resource.kind {
        ResourceType::Topic => {
            if name.is_empty() {
                return error(ErrorCode::InvalidRequest, "Default topic resources are not allowed.");
            }
            if let Some(why) = topic_name::invalid(name) {
                return error(ErrorCode::InvalidTopicException, format!("Topic name is invalid: {why}"));
            }
            check_topic_values(&all, state.image.config(resource, "remote.storage.enable"), state)?;
            if state.image.topic(name).is_none() {
                return error(ErrorCode::UnknownTopicOrPartition, format!("The topic '{name}' does not exist."));
            }
            Ok(())
        }
        ResourceType::Broker => check_broker_name(name, state),
        ResourceType::ClientMetrics => client_metrics::check(name, &all),
        ResourceType::Group if name.is_empty() => {
            error(ErrorCode::InvalidRequest, "Default group resources are not allowed.")
        }
        ResourceType::Group => super::group_configs::check(&all, state),
    }
}

/// Rejects a value of `cordoned.log.dirs` that adds a directory, because only the broker knows its paths (KIP-1066;
/// `ConfigurationControlManager.isCordonedLogDirsInvalid`).
fn check_only_uncordons(new: Option<&str>, current: Option<&String>) -> Result<(), ApiError> {
    let is_cordoned = |dir: &str| current.is_some_and(|dirs| dirs.split(',').any(|known| known.trim() == dir.trim()));
    if new.is_none_or(|dirs| dirs.trim().is_empty() || dirs.split(',').all(is_cordoned)) {
        return Ok(());
    }
    let message = "When updating cordoned.log.dirs via controllers,  the new value must be a subset of the current \
                   configuration value.";
    error(ErrorCode::InvalidConfig, message)
}

/// Rejects setting `min.insync.replicas` per broker, or removing its cluster-wide value, while ELR is enabled
/// (KIP-966).
fn check_min_insync_replicas(
    resource: &ConfigResource,
    key: &str,
    value: Option<&str>,
    state: &State<'_>,
) -> Result<(), ApiError> {
    if key != MIN_INSYNC_REPLICAS || resource.kind != ResourceType::Broker || !state.elr_enabled() {
        return Ok(());
    }
    if !resource.name.is_empty() {
        let message = "Broker-level min.insync.replicas cannot be altered while ELR is enabled.";
        return error(ErrorCode::InvalidConfig, message);
    }
    if value.is_none() {
        let message = "Cluster-level min.insync.replicas cannot be removed while ELR is enabled.";
        return error(ErrorCode::InvalidConfig, message);
    }
    Ok(())
}

fn check_broker_name(name: &str, state: &State<'_>) -> Result<(), ApiError> {
    if name.is_empty() {
        return Ok(());
    }
    let Some(id) = value::int(name) else {
        return error(ErrorCode::InvalidRequest, "Unable to parse broker name as a base 10 number.");
    };
    if id < 0 {
        return error(ErrorCode::InvalidRequest, "Invalid negative broker ID.");
    }
    if state.image.broker(NodeId(id)).is_none() && id != state.config.node_id.0 {
        return error(ErrorCode::BrokerIdNotRegistered, format!("No broker with id {id} found."));
    }
    Ok(())
}

/// Returns the effective value of every config key in `scope`, such as all topic configs. `all` holds the values that
/// are set on the resource itself. For each other key, the callback `inherited` supplies the default. Fails if a value
/// in `all` is invalid.
pub(super) fn values_of(
    scope: Scope,
    all: &BTreeMap<String, String>,
    inherited: impl Fn(&ConfigKey) -> Option<String>,
) -> Result<SortedMap<&'static str, String>, ApiError> {
    let mut values = SortedMap::new();
    for key in table::keys(scope) {
        let value = match all.get(key.name) {
            Some(value) => Some(key.parse(value).or_else(|message| error(ErrorCode::InvalidConfig, message))?),
            None => inherited(key),
        };
        values.extend(value.map(|value| (key.name, value)));
    }
    Ok(values)
}

/// Validates a topic's complete configuration (Kafka: `LogConfig.validate`).
fn check_topic_values(
    all: &BTreeMap<String, String>,
    was_tiered: Option<&str>,
    state: &State<'_>,
) -> Result<(), ApiError> {
    if let Some(unknown) = all.keys().find(|key| table::key(Scope::Topic, key).is_none()) {
        return error(ErrorCode::InvalidConfig, format!("Unknown topic config name: {unknown}"));
    }
    let inherited = |key: &ConfigKey| configs::inherited(state.image, key, state.config);
    let values = values_of(Scope::Topic, all, inherited)?;
    let number = |key: &str| values.get(key).and_then(|value| value.parse::<i64>().ok()).unwrap_or_default();
    let min = number("min.compaction.lag.ms");
    let max = number("max.compaction.lag.ms");
    if min > max {
        let message =
            format!("conflict topic config setting min.compaction.lag.ms ({min}) > max.compaction.lag.ms ({max})");
        return error(ErrorCode::InvalidConfig, message);
    }
    let was_tiered = was_tiered.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
    super::tiered_configs::check(&values, was_tiered, state.config.has_remote_storage())
        .or_else(|message| error(ErrorCode::InvalidConfig, message))
}

fn push(batch: &mut Batch, resource: &ConfigResource, key: &str, value: Option<String>, state: &State<'_>) {
    batch.push(ConfigRecord {
        resource_type: resource.kind as i8,
        resource_name: resource.name.clone(),
        name: key.to_owned(),
        value,
    });
    // Replicas that were eligible under the old minimum may not be under the new one (Kafka:
    // `createClearElrRecordsAsNeeded`).
    if key == MIN_INSYNC_REPLICAS && state.elr_enabled() {
        let topic_name = if resource.kind == ResourceType::Topic { resource.name.clone() } else { String::new() };
        batch.push(ClearElrRecord { topic_name });
    }
}

/// Validates the configs of a topic that is being created, and returns the metadata records that set them.
pub(super) fn of_new_topic(topic: &CreatableTopic, state: &State<'_>) -> Result<Batch, ApiError> {
    let nulls: Vec<&str> = topic.configs.iter().filter(|c| c.value.is_none()).map(|c| c.name.as_str()).collect();
    if !nulls.is_empty() {
        let message = format!("Null value not supported for topic configs: {}", nulls.join(","));
        return error(ErrorCode::InvalidConfig, message);
    }
    let changes: Changes = topic.configs.iter().map(|c| (c.name.clone(), c.value.clone())).collect();
    let resource = ConfigResource::topic(topic.name.as_str());
    if changes.values().flatten().any(|value| value.encode_utf16().count() > MAX_VALUE_SIZE) {
        let message =
            "The configuration value cannot be added because it exceeds the maximum value size of 32767 bytes.";
        return error(ErrorCode::InvalidConfig, message);
    }
    let all = changes.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?))).collect();
    check_topic_values(&all, None, state)?;
    let mut batch = Batch::default();
    for (key, value) in changes {
        push(&mut batch, &resource, &key, value, state);
    }
    Ok(batch)
}

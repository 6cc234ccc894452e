//! AlterConfigs (key 33) and IncrementalAlterConfigs (key 44, KIP-339). The broker handles its own loggers and rejects
//! invalid resources locally, then forwards the rest to the controller (Kafka: `ConfigAdminManager`).

use std::collections::BTreeMap;

use lab_common::sorted::SortedMap;
use lab_protocol::{
    authorize::Resource,
    config::value,
    release::Release,
    security::{Secret, SecurityProtocol, listener},
    wire::{error::ErrorCode, frame, records::Records},
};
use lab_runtime::{
    job::{Job, JobResult},
    machine::Ctx,
};

use super::{Broker, api::RawRequest};
use crate::metadata::{
    alter_configs::{
        APPEND, AlterRequest, DELETE, Rejection, ResourceChange, ResourceResult, SET, SUBTRACT, changed_list,
        check_keys, repeated,
    },
    configs::Layers,
    dynamic_config,
    image::{ConfigResource, ResourceType},
};

const LOGGER: i8 = 8;

/// One entry per resource of an AlterConfigs or IncrementalAlterConfigs request, in request order. It holds the result
/// if the broker handled the resource itself, or `None` if the controller must handle it.
pub(crate) type LocalResults = Vec<Option<ResourceResult>>;

/// A request that waits for the check of the TLS stores that it names.
#[derive(Clone, Debug)]
pub(super) struct PendingChange {
    request: RawRequest,
    apply: fn(&mut Broker, &mut Ctx, RawRequest, Option<&str>),
}

impl PendingChange {
    pub(super) fn resume(self, broker: &mut Broker, ctx: &mut Ctx, result: JobResult) {
        let JobResult::StoresChecked(verdict) = result else { unreachable!("the job checks stores") };
        (self.apply)(broker, ctx, self.request, verdict.err().as_deref());
    }
}

impl Broker {
    pub(super) fn alter_configs<R: AlterRequest>(&mut self, ctx: &mut Ctx, raw: RawRequest, request: &R) {
        let changed = request.changes().iter().find_map(|change| self.changed_stores(change, R::WHOLE));
        // The controller rejects a client without permission, which must not learn what the broker's files hold.
        let Some(dynamic) = changed.filter(|_| self.may(&raw.reply, Resource::Cluster)) else {
            return self.apply_config_changes(ctx, raw, request, None);
        };
        let apply = |broker: &mut Self, ctx: &mut Ctx, raw: RawRequest, bad_store: Option<&str>| {
            let request: R = frame::decode_body(raw.reply.version, &raw.body).expect("it was decoded before");
            broker.apply_config_changes(ctx, raw, &request, bad_store);
        };
        self.checking_stores.insert(ctx.out.job(Job::CheckStores { dynamic }), PendingChange { request: raw, apply });
    }

    /// Returns this broker's dynamic store settings after `change`, if it is valid and alters those of a TLS listener
    /// (Kafka: `DynamicBrokerConfig.processListenerReconfigurable`). `whole` is set if it replaces all dynamic configs.
    fn changed_stores(&self, change: &ResourceChange, whole: bool) -> Option<BTreeMap<String, Secret>> {
        if !self.is_own_resource(change) {
            return None;
        }
        let uses_tls =
            |name: &str| listener::protocol(&self.config.properties, name).is_some_and(SecurityProtocol::uses_tls);
        let is_store = |key: &str| listener::is_store_key(key) && key.split('.').nth(2).is_some_and(uses_tls);
        let mut proposed = self.check_broker(change).ok()?;
        proposed.retain(|key, _| is_store(key) && (!whole || change.keys.iter().any(|given| given.name == *key)));
        let current = self.image.all_configs(&ConfigResource::broker(self.config.node_id));
        let is_changed = proposed.iter().ne(current.iter().filter(|(key, _)| is_store(key)));
        is_changed.then(|| proposed.into_iter().map(|(key, value)| (key, Secret::new(value))).collect())
    }

    fn is_own_resource(&self, change: &ResourceChange) -> bool {
        ResourceType::from_code(change.kind) == Some(ResourceType::Broker)
            && change.name == self.config.node_id.to_string()
    }

    /// Handles the request once its TLS stores, if any, are checked. `bad_store` is the reason that one is rejected.
    fn apply_config_changes<R: AlterRequest>(
        &mut self,
        ctx: &mut Ctx,
        raw: RawRequest,
        request: &R,
        bad_store: Option<&str>,
    ) {
        let changes = request.changes();
        // The broker authorizes changes to its loggers and to brokers, and the controller all that reach it.
        let is_local = |change: &ResourceChange| match ResourceType::from_code(change.kind) {
            Some(ResourceType::Broker) => self.config.release >= Release::Kafka4_4,
            _ => !R::WHOLE && change.kind == LOGGER,
        };
        let may_cluster = !changes.iter().any(is_local) || self.may(&raw.reply, Resource::Cluster);
        let mut local_results: LocalResults = self.preprocess(&changes, R::WHOLE, request.validate_only(), may_cluster);
        if let Some((why, at)) = bad_store.zip(changes.iter().position(|change| self.is_own_resource(change))) {
            // The reason may quote a path of any length, and a response's strings are limited.
            let why: String = why.chars().take(1000).collect();
            let why = format!("Validation of dynamic config update of SSLFactory failed: {why}");
            local_results[at].get_or_insert(ResourceResult::new(
                &changes[at],
                invalid_request(&dynamic_config::invalid_change(&why)),
            ));
        }
        for event in self.loggers.take_events() {
            ctx.out.note(|| event);
        }
        if local_results.iter().all(Option::is_some) {
            let response = R::response(local_results.into_iter().flatten().collect());
            return self.conns.respond::<R>(ctx, &raw.reply, &response);
        }
        if local_results.iter().all(Option::is_none) {
            return self.forward(ctx, raw);
        }
        let RawRequest { reply, body, .. } = raw;
        let selected: Vec<bool> = local_results.iter().map(Option::is_none).collect();
        let client = reply.client_id.clone().unwrap_or_default();
        let parts = frame::request_parts(reply.version, reply.correlation_id, &client, &request.only(&selected));
        let frame = Records::Parts(parts).bytes();
        self.forward_some(ctx, RawRequest { reply, frame, body }, local_results);
    }

    fn preprocess(
        &mut self,
        changes: &[ResourceChange],
        whole: bool,
        validate_only: bool,
        may_cluster: bool,
    ) -> LocalResults {
        let repeated = repeated(changes);
        let mut result_of = |change: &ResourceChange| {
            let result = if repeated.contains(&(change.kind, change.name.as_str())) {
                invalid_request("Each resource must appear at most once.")
            } else {
                check_keys(change).and_then(|()| match (change.kind, ResourceType::from_code(change.kind)) {
                    // The controller authorizes all other resources.
                    (LOGGER, _) if !whole && !may_cluster => Err((Resource::Cluster.denied(), None)),
                    (LOGGER, _) if !whole => {
                        let id = self.config.node_id;
                        self.loggers.change(id, &change.name, &change.keys, validate_only).map(|()| true)
                    }
                    (_, Some(ResourceType::Broker)) if !may_cluster => Err((Resource::Cluster.denied(), None)),
                    (_, Some(ResourceType::Broker)) => self.check_broker(change).map(|_| false),
                    (_, Some(_)) => Ok(false),
                    (kind, None) => invalid_request(&format!("Unknown resource type {kind}")),
                })
            };
            match result {
                Ok(false) => None,
                Ok(true) => Some(ResourceResult::new(change, Ok(()))),
                Err(rejection) => Some(ResourceResult::new(change, Err(rejection))),
            }
        };
        changes.iter().map(&mut result_of).collect()
    }

    /// Validates a change to a broker's dynamic configuration (Kafka: `ConfigAdminManager.validateBrokerConfigChange`).
    /// Returns the resource's configs with the change applied.
    fn check_broker(&self, change: &ResourceChange) -> Result<BTreeMap<String, String>, Rejection> {
        let per_broker = !change.name.is_empty();
        if per_broker {
            match value::int(&change.name) {
                None => return invalid_request(&format!("Node id must be an integer, but it is: {}", change.name)),
                Some(id) if id != self.config.node_id.0 => {
                    let id = self.config.node_id;
                    return invalid_request(&format!(
                        "Unexpected broker id, expected {id}, but received {}",
                        change.name
                    ));
                }
                Some(_) => {}
            }
        }
        let resource = ConfigResource { kind: ResourceType::Broker, name: change.name.clone() };
        let mut proposed: BTreeMap<String, String> = BTreeMap::new();
        proposed.clone_from(self.image.all_configs(&resource));
        if let Some(unknown) = change.keys.iter().find(|key| !(SET..=SUBTRACT).contains(&key.operation)) {
            return invalid_request(&format!("Unknown operations type {}", unknown.operation));
        }
        for key in &change.keys {
            let raw = key.value.as_deref().unwrap_or_default();
            let value = match key.operation {
                DELETE => {
                    proposed.remove(&key.name);
                    continue;
                }
                APPEND | SUBTRACT => {
                    let what = if key.operation == APPEND { "append" } else { "subtract" };
                    let before = dynamic_config::list_before(&proposed, &key.name, what)?;
                    changed_list(before, key.operation, raw)
                }
                _ => raw.to_owned(),
            };
            proposed.insert(key.name.clone(), value);
        }
        let layers = Layers::of(&self.image, &self.config);
        dynamic_config::check(&layers, &proposed, per_broker).or_else(|why| invalid_request(&why))?;
        Ok(proposed)
    }
}

fn invalid_request<T>(why: &str) -> Result<T, Rejection> {
    Err((ErrorCode::InvalidRequest, Some(why.to_owned())))
}

/// Builds the response to a config change that was partly forwarded to the controller, with one result per resource in
/// `changes`. Each resource gets the broker's own result from `local_results`, or else the controller's result from `rest`.
/// A resource with neither gets UNKNOWN_SERVER_ERROR.
pub(super) fn merged<R: AlterRequest>(
    changes: &[ResourceChange],
    local_results: LocalResults,
    rest: Vec<ResourceResult>,
) -> R::Response {
    let mut rest: SortedMap<(i8, String), ResourceResult> =
        rest.into_iter().map(|result| ((result.kind, result.name.clone()), result)).collect();
    let missing = |change: &ResourceChange| ResourceResult::new(change, Err((ErrorCode::UnknownServerError, None)));
    let one = |(change, local_results): (&ResourceChange, Option<ResourceResult>)| {
        let of_controller = || rest.remove(&(change.kind, change.name.clone()));
        local_results.or_else(of_controller).unwrap_or_else(|| missing(change))
    };
    R::response(changes.iter().zip(local_results).map(one).collect())
}

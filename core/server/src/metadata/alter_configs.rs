//! Logic shared by AlterConfigs and IncrementalAlterConfigs (Kafka: `ConfigAdminManager`, `ControllerApis`).

use std::collections::BTreeSet;

use lab_common::sorted::SortedSet;
use lab_protocol::wire::{
    alter_configs as whole, api::Request, error::ErrorCode, incremental_alter_configs as incremental,
};

pub(crate) const SET: i8 = 0;
pub(crate) const DELETE: i8 = 1;
pub(crate) const APPEND: i8 = 2;
pub(crate) const SUBTRACT: i8 = 3;

pub type Rejection = (ErrorCode, Option<String>);

/// A requested change to one config key. `operation` is `SET`, `DELETE`, `APPEND` or `SUBTRACT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyChange {
    pub name: String,
    pub operation: i8,
    pub value: Option<String>,
}

/// The config changes that an AlterConfigs or IncrementalAlterConfigs request makes to one resource, such as a topic or
/// a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceChange {
    /// The resource type code (Kafka: `ConfigResource.Type`).
    pub kind: i8,
    pub name: String,
    pub keys: Vec<KeyChange>,
}

/// The result of changing the configs of one resource, such as a topic, for an AlterConfigs or IncrementalAlterConfigs
/// response. `kind` is the resource type code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceResult {
    pub kind: i8,
    pub name: String,
    pub error_code: i16,
    pub error_message: Option<String>,
}

impl ResourceResult {
    pub(crate) fn new(change: &ResourceChange, result: Result<(), Rejection>) -> Self {
        let (code, error_message) = result.err().unwrap_or((ErrorCode::None, None));
        Self { kind: change.kind, name: change.name.clone(), error_code: code.code(), error_message }
    }
}

/// An AlterConfigs or IncrementalAlterConfigs request.
pub trait AlterRequest: Request {
    /// Whether the request replaces a resource's entire configuration: true for AlterConfigs, false for
    /// IncrementalAlterConfigs.
    const WHOLE: bool;

    fn changes(&self) -> Vec<ResourceChange>;
    fn validate_only(&self) -> bool;
    /// Returns a copy of the request with a subset of its resources. Resource `i` is kept if `wanted[i]` is true.
    fn only(&self, selected: &[bool]) -> Self;
    fn response(results: Vec<ResourceResult>) -> Self::Response;
    fn results(response: Self::Response) -> Vec<ResourceResult>;
}

macro_rules! alter_request {
    ($module:ident::$request:ident, $response:ident, $whole:literal, |$config:ident| $operation:expr) => {
        impl AlterRequest for $module::$request {
            const WHOLE: bool = $whole;

            fn changes(&self) -> Vec<ResourceChange> {
                let key = |$config: &$module::AlterableConfig| KeyChange {
                    name: $config.name.clone(),
                    operation: $operation,
                    value: $config.value.clone(),
                };
                let change = |r: &$module::AlterConfigsResource| ResourceChange {
                    kind: r.resource_type,
                    name: r.resource_name.clone(),
                    keys: r.configs.iter().map(key).collect(),
                };
                self.resources.iter().map(change).collect()
            }

            fn validate_only(&self) -> bool {
                self.validate_only
            }

            fn only(&self, selected: &[bool]) -> Self {
                let resources = self.resources.iter().zip(selected).filter(|(_, selected)| **selected);
                Self { resources: resources.map(|(r, _)| r.clone()).collect(), validate_only: self.validate_only }
            }

            fn response(mut results: Vec<ResourceResult>) -> Self::Response {
                fail_all_if_message_too_long(&mut results);
                let one = |r: ResourceResult| $module::AlterConfigsResourceResponse {
                    error_code: r.error_code,
                    error_message: r.error_message,
                    resource_type: r.kind,
                    resource_name: r.name,
                };
                $module::$response { responses: results.into_iter().map(one).collect(), ..Default::default() }
            }

            fn results(response: Self::Response) -> Vec<ResourceResult> {
                let one = |r: $module::AlterConfigsResourceResponse| ResourceResult {
                    kind: r.resource_type,
                    name: r.resource_name,
                    error_code: r.error_code,
                    error_message: r.error_message,
                };
                response.responses.into_iter().map(one).collect()
            }
        }
    };
}

alter_request!(incremental::IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, false, |c| c
    .config_operation);
alter_request!(whole::AlterConfigsRequest, AlterConfigsResponse, true, |_c| SET);

/// Whether an error message is longer than the protocol's limit for a string (32767 bytes), for example because it
/// quotes a very long config value. Kafka cannot serialize a response with such a message, so it reports the whole
/// request as failed.
pub(crate) fn is_message_too_long(message: Option<&String>) -> bool {
    message.is_some_and(|text| text.len() > i16::MAX as usize)
}

fn fail_all_if_message_too_long(results: &mut [ResourceResult]) {
    if results.iter().any(|result| is_message_too_long(result.error_message.as_ref())) {
        for result in results {
            result.error_code = ErrorCode::UnknownServerError.code();
            result.error_message = None;
        }
    }
}

/// Returns the (resource type code, name) of each resource that occurs more than once in `changes`.
pub(crate) fn repeated(changes: &[ResourceChange]) -> BTreeSet<(i8, &str)> {
    let mut seen = SortedSet::new();
    changes.iter().map(|c| (c.kind, c.name.as_str())).filter(|key| !seen.insert(*key)).collect()
}

/// Checks that a resource's config change is well formed, regardless of what its keys mean (Kafka:
/// `ConfigAdminManager.preprocess`).
///
/// # Errors
///
/// A key is duplicated, or has no value although its operation is not DELETE.
pub(crate) fn check_keys(change: &ResourceChange) -> Result<(), Rejection> {
    let reject = |why: String| Err((ErrorCode::InvalidRequest, Some(why)));
    let mut seen = SortedSet::new();
    if !change.keys.iter().all(|key| seen.insert(key.name.as_str())) {
        return reject("Error due to duplicate config keys".into());
    }
    let nulls = change.keys.iter().filter(|key| key.operation != DELETE && key.value.is_none());
    let nulls: Vec<&str> = nulls.map(|key| key.name.as_str()).collect();
    if !nulls.is_empty() {
        return reject(format!("Null value not supported for : {}", nulls.join(", ")));
    }
    Ok(())
}

/// Applies an APPEND or SUBTRACT `operation` to a comma-separated config value, and returns the new value. `current` is
/// the old value, if any, and `requested` lists the items to add or remove (Kafka:
/// `ConfigurationControlManager.incrementalAlterConfigResource`).
pub(crate) fn changed_list(current: Option<&str>, operation: i8, requested: &str) -> String {
    let mut items: Vec<&str> = current.map_or_else(Vec::new, split);
    items.retain(|item| !item.is_empty());
    for item in split(requested) {
        let at = items.iter().position(|known| *known == item);
        match (operation, at) {
            (SUBTRACT, Some(at)) => drop(items.remove(at)),
            (APPEND, None) => items.push(item),
            _ => {}
        }
    }
    items.join(",")
}

/// Splits on commas like Java's `String.split`: trailing empty items are dropped, but an empty string yields one item.
fn split(text: &str) -> Vec<&str> {
    let mut items: Vec<&str> = text.split(',').collect();
    while items.len() > 1 && items.last().is_some_and(|item| item.is_empty()) {
        items.pop();
    }
    if text.chars().all(|c| c == ',') && !text.is_empty() {
        items.clear();
    }
    items
}

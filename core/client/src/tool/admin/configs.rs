//! Describes and alters the configuration of one resource. To address a single broker, the caller must have fetched
//! metadata first.

use lab_protocol::wire::{
    describe_configs::{DescribeConfigsRequest, DescribeConfigsResource, DescribeConfigsResourceResult},
    incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
};

use super::{AdminResult, Destination, Transport, check, first, single};

/// The `resource_type` code that selects a topic in a config request (Kafka: `ConfigResource.Type`).
pub const TOPIC: i8 = 2;
/// The `resource_type` code that selects a broker in a config request. With an empty resource name, it selects the
/// cluster-wide broker defaults.
pub const BROKER: i8 = 4;

/// The `config_source` code with which a DescribeConfigs response marks a setting that has its default value (KIP-226).
pub const DEFAULT_CONFIG: i8 = 5;

/// The IncrementalAlterConfigs operation code that sets a key to a value (KIP-339).
const SET: i8 = 0;
const DELETE: i8 = 1;

/// Returns all settings of the topic or broker called `name`, in response order. `resource_type` is `TOPIC` or
/// `BROKER`. With `include_synonyms`, each setting also lists the values that it overrides, such as the broker's
/// default.
pub fn describe_configs<C: Transport>(
    cluster: &mut C,
    resource_type: i8,
    name: &str,
    include_synonyms: bool,
) -> AdminResult<Vec<DescribeConfigsResourceResult>, C> {
    let resources =
        vec![DescribeConfigsResource { resource_type, resource_name: name.into(), configuration_keys: None }];
    let request = DescribeConfigsRequest { resources, include_synonyms, include_documentation: false };
    let to = destination(resource_type, name);
    let response = cluster.request("describeConfigs", to, &request, |r| first(&r.results, |r| r.error_code))?;
    let result = single::<C, _>(response.results, None)?;
    check(result.error_code, result.error_message, || "cannot describe the configuration".into())?;
    Ok(result.configs)
}

/// Changes the settings of the topic or broker `name`, with IncrementalAlterConfigs. Each of `changes` is (key, value),
/// and a value of `None` resets the key to its default.
pub fn alter_configs<'a, C: Transport>(
    cluster: &mut C,
    resource_type: i8,
    name: &str,
    changes: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
) -> AdminResult<(), C> {
    let configs = changes.into_iter().map(|(key, value)| AlterableConfig {
        name: key.into(),
        config_operation: if value.is_some() { SET } else { DELETE },
        value: value.map(str::to_owned),
    });
    let resources =
        vec![AlterConfigsResource { resource_type, resource_name: name.into(), configs: configs.collect() }];
    let request = IncrementalAlterConfigsRequest { resources, validate_only: false };
    let to = destination(resource_type, name);
    let response =
        cluster.request("incrementalAlterConfigs", to, &request, |r| first(&r.responses, |r| r.error_code))?;
    let result = single::<C, _>(response.responses, None)?;
    check(result.error_code, result.error_message, || "cannot change the configuration".into())
}

/// Returns the destination for a config request. A request about one broker goes to that broker, because only it knows
/// its static configuration.
fn destination(resource_type: i8, name: &str) -> Destination {
    name.parse().ok().filter(|_| resource_type == BROKER).map_or(Destination::Any, Destination::Broker)
}

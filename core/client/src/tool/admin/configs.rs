//! Describes and alters the configuration of resources. To address a single broker, the caller must have fetched
//! metadata first.

use lab_protocol::wire::{
    describe_configs::{DescribeConfigsRequest, DescribeConfigsResource, DescribeConfigsResourceResult},
    incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
};

use super::{AdminResult, BatchResult, Destination, Transport, any_transient, check, first, in_order};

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
    describe_configs_of(cluster, resource_type, &[name], include_synonyms)?.remove(0)
}

/// Like [`describe_configs`] for several topics or groups, or for one broker.
pub(in crate::tool) fn describe_configs_of<C: Transport>(
    cluster: &mut C,
    resource_type: i8,
    names: &[&str],
    include_synonyms: bool,
) -> BatchResult<Vec<DescribeConfigsResourceResult>, C> {
    let resource = |name: &&str| DescribeConfigsResource {
        resource_type,
        resource_name: (*name).into(),
        configuration_keys: None,
    };
    let resources = names.iter().map(resource).collect();
    let request = DescribeConfigsRequest { resources, include_synonyms, include_documentation: false };
    let to = destination(resource_type, first(names, |name| *name));
    let response =
        cluster.request("describeConfigs", to, &request, |r| any_transient(r.results.iter().map(|r| r.error_code)))?;
    let context = || "cannot describe the configuration".into();
    let results = in_order::<C, _>(names, response.results, |result| &result.resource_name, None)?.into_iter();
    Ok(results.map(|it| check(it.error_code, it.error_message, context).map(|()| it.configs)).collect())
}

/// Changes the settings of the topic or broker `name`, with IncrementalAlterConfigs. Each of `changes` is (key, value),
/// and a value of `None` resets the key to its default.
pub fn alter_configs<'a, C: Transport>(
    cluster: &mut C,
    resource_type: i8,
    name: &str,
    changes: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
) -> AdminResult<(), C> {
    alter(cluster, destination(resource_type, name), vec![resource(resource_type, name, changes)])
}

/// Like [`alter_configs`] for several topics, each with its values for the same `keys`. Returns the first error.
pub(in crate::tool) fn alter_topic_configs<C: Transport, const N: usize>(
    cluster: &mut C,
    keys: [&str; N],
    topics: &[(String, [Option<String>; N])],
) -> AdminResult<(), C> {
    let resources = topics
        .iter()
        .map(|(name, values)| resource(TOPIC, name, keys.into_iter().zip(values.iter().map(Option::as_deref))));
    alter(cluster, Destination::Any, resources.collect())
}

fn resource<'a>(
    resource_type: i8,
    name: &str,
    changes: impl IntoIterator<Item = (&'a str, Option<&'a str>)>,
) -> AlterConfigsResource {
    let configs = changes.into_iter().map(|(key, value)| AlterableConfig {
        name: key.into(),
        config_operation: if value.is_some() { SET } else { DELETE },
        value: value.map(str::to_owned),
    });
    AlterConfigsResource { resource_type, resource_name: name.into(), configs: configs.collect() }
}

fn alter<C: Transport>(cluster: &mut C, to: Destination, resources: Vec<AlterConfigsResource>) -> AdminResult<(), C> {
    let request = IncrementalAlterConfigsRequest { resources, validate_only: false };
    let response = cluster.request("incrementalAlterConfigs", to, &request, |response| {
        any_transient(response.responses.iter().map(|result| result.error_code))
    })?;
    let names = Vec::from_iter(request.resources.iter().map(|resource| resource.resource_name.as_str()));
    for result in in_order::<C, _>(&names, response.responses, |result| &result.resource_name, None)? {
        check(result.error_code, result.error_message, || "cannot change the configuration".into())?;
    }
    Ok(())
}

/// Returns the destination for a config request. A request about one broker goes to that broker, because only it knows
/// its static configuration.
fn destination(resource_type: i8, name: &str) -> Destination {
    name.parse().ok().filter(|_| resource_type == BROKER).map_or(Destination::Any, Destination::Broker)
}

//! `configs describe|set|unset`, for a topic or a broker.

use clap::{Args, Subcommand};
use lab_client::tool::admin::{BROKER, DEFAULT_CONFIG, TOPIC, Transport, alter_configs, describe_configs};
use lab_protocol::config::table::Scope;
use lab_server::metadata::configs::without_effect;
use serde_json::json;

use super::{Bootstrap, pair, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, Target, config_source},
};

#[derive(Debug, Subcommand)]
pub(super) enum ConfigsCommand {
    /// Show the effective values and their sources
    Describe {
        #[command(flatten)]
        resource: Resource,
        /// Include settings that have their default value
        #[arg(long)]
        all: bool,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Set configuration values
    Set {
        #[command(flatten)]
        resource: Resource,
        /// Settings to set
        #[arg(required = true, value_name = "KEY=VALUE", value_parser = pair)]
        pairs: Vec<(String, String)>,
        /// Reset this setting to its default in the same change. May be repeated
        #[arg(long, value_name = "KEY", value_parser = key)]
        unset: Vec<String>,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Reset configuration values to their defaults
    Unset {
        #[command(flatten)]
        resource: Resource,
        /// Settings to reset to their defaults
        #[arg(required = true, value_name = "KEY", value_parser = key)]
        keys: Vec<String>,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct Resource {
    /// Topic name
    #[arg(long)]
    topic: Option<String>,
    /// Node ID of a broker
    #[arg(long)]
    broker: Option<i32>,
    /// Use the cluster-wide default for all brokers
    #[arg(long)]
    brokers: bool,
}

impl Resource {
    fn parts(&self) -> (i8, String) {
        match (&self.topic, self.broker) {
            (Some(topic), _) => (TOPIC, topic.clone()),
            (None, Some(broker)) => (BROKER, broker.to_string()),
            (None, None) => (BROKER, String::new()),
        }
    }
}

/// Parses the name of a setting to reset. A broker accepts any name, and would change nothing for `KEY=VALUE`.
fn key(text: &str) -> Result<String, &'static str> {
    if text.contains('=') { Err("expected the name of a setting, without a value") } else { Ok(text.into()) }
}

pub(super) fn run(command: ConfigsCommand) -> Outcome {
    match command {
        ConfigsCommand::Describe { resource, all, bootstrap, json } => {
            describe(&bootstrap.target()?, &resource, all, json)
        }
        ConfigsCommand::Set { resource, pairs, unset, bootstrap, json } => {
            let set = pairs.into_iter().map(|(name, value)| (name, Some(value)));
            let changes = set.chain(unset.into_iter().map(|key| (key, None))).collect();
            alter(&bootstrap.target()?, &resource, changes, json)
        }
        ConfigsCommand::Unset { resource, keys, bootstrap, json } => {
            alter(&bootstrap.target()?, &resource, keys.into_iter().map(|key| (key, None)).collect(), json)
        }
    }
}

fn describe(bootstrap: &Target, resource: &Resource, all: bool, as_json: bool) -> Outcome {
    let (resource_type, resource_name) = resource.parts();
    let mut shown = describe_configs(&mut connect_for(bootstrap, resource)?, resource_type, &resource_name, false)?;
    shown.retain(|config| all || config.config_source != DEFAULT_CONFIG);
    if as_json {
        let values: Vec<_> = shown
            .iter()
            .map(|c| json!({ "key": c.name, "value": c.value, "source": config_source(c.config_source), "read_only": c.read_only }))
            .collect();
        print::json(&values);
    } else {
        let row = |c: &lab_protocol::wire::describe_configs::DescribeConfigsResourceResult| {
            vec![
                c.name.clone(),
                c.value.clone().unwrap_or_else(|| "(hidden)".into()),
                config_source(c.config_source).into(),
            ]
        };
        print::table(&["KEY", "VALUE", "SET BY"], &shown.iter().map(row).collect::<Vec<_>>());
    }
    Ok(())
}

/// Returns the cluster connections to use for reading or changing the configuration of `resource`. Fails if `resource`
/// names a broker that the cluster's metadata does not list.
fn connect_for(bootstrap: &Target, resource: &Resource) -> Outcome<Connections> {
    let mut cluster = Connections::new(bootstrap);
    if let Some(id) = resource.broker {
        let ids: Vec<i32> = cluster.metadata("listNodes", Some(&[]))?.brokers.iter().map(|b| b.node_id).collect();
        if !ids.contains(&id) {
            return Err(Failure::new(format!("broker {id} is not available; available brokers: {}", print::ids(&ids))));
        }
    }
    Ok(cluster)
}

fn alter(bootstrap: &Target, resource: &Resource, changes: Vec<(String, Option<String>)>, as_json: bool) -> Outcome {
    let (resource_type, resource_name) = resource.parts();
    let keys: Vec<String> = changes.iter().map(|(key, _)| key.clone()).collect();
    let scope = if resource_type == TOPIC { Scope::Topic } else { Scope::Broker };
    let set = changes.iter().filter(|(_, value)| value.is_some());
    let warnings: Vec<String> =
        set.filter_map(|(key, _)| Some(format!("{key}: {}", without_effect(scope, key)?))).collect();
    let changes = changes.iter().map(|(key, value)| (key.as_str(), value.as_deref()));
    alter_configs(&mut connect_for(bootstrap, resource)?, resource_type, &resource_name, changes)?;
    if as_json {
        print::json(&json!({ "changed": keys, "without_effect": warnings }));
    } else {
        print::line(&format!("changed {}", keys.join(", ")));
        warnings.iter().for_each(|warning| print::note(warning));
    }
    Ok(())
}

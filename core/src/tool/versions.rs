//! `kafka-broker-api-versions`: what each broker speaks (`org.apache.kafka.tools.BrokerApiVersionsCommand`).

use std::fmt::Write;

use super::{
    Run, Spec,
    cluster::{Cluster, Stop, To, check},
    flags::Flags,
};
use crate::wire::{
    api::ApiKey,
    api_versions::{ApiVersion, ApiVersionsRequest},
};

pub(super) const BROKER_API_VERSIONS: Spec = Spec {
    name: "kafka-broker-api-versions",
    flags: "bootstrap-controller!",
    run: Run::Asks(run),
    refused: |refusal, _| refusal.text.clone(),
};

fn run(_: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut String) -> Result<(), Stop> {
    let mut brokers = cluster.metadata("listNodes", Some(&[]))?.brokers;
    brokers.sort_by_key(|broker| broker.node_id);
    for broker in brokers {
        let request = ApiVersionsRequest {
            client_software_name: "kafka-lab".into(),
            client_software_version: crate::net::CLIENT_SOFTWARE_VERSION.into(),
        };
        let answer = cluster.ask("apiVersions", To::Broker(broker.node_id), &request, |answer| answer.error_code)?;
        check(answer.error_code, None)?;
        let rack = broker.rack.as_deref().unwrap_or("null");
        writeln!(out, "{}:{} (id: {} rack: {rack} isFenced: false) -> (", broker.host, broker.port, broker.node_id)?;
        let rows: Vec<String> = answer.api_keys.iter().map(row).collect();
        writeln!(out, "{}\n)", rows.join(",\n"))?;
    }
    Ok(())
}

/// What it speaks, and the newest version that the lab speaks too.
fn row(theirs: &ApiVersion) -> String {
    let api = ApiKey::from_code(theirs.api_key);
    let range = |from: i16, to: i16| if from == to { from.to_string() } else { format!("{from} to {to}") };
    let ours = api.and_then(ApiKey::versions);
    let usable = ours.map(|ours| theirs.max_version.min(*ours.end())).filter(|usable| *usable >= theirs.min_version);
    let usable = usable.map_or("none".into(), |usable| usable.to_string());
    let name = api.map_or("UNKNOWN", ApiKey::name);
    format!("\t{name}({}): {} [usable: {usable}]", theirs.api_key, range(theirs.min_version, theirs.max_version))
}

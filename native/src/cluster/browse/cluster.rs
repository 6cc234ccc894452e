//! The calls that describe the cluster, its brokers, and settings.

use lab_browse::cluster::{Broker, Cluster, DescribeCluster, DescribeSettings, Setting, Settings};
use lab_client::tool::admin::{BROKER, TOPIC, Transport, describe_configs};
use lab_common::{id::Endpoint, sorted::SortedMap};
use lab_protocol::wire::list_groups::ListGroupsRequest;

use super::{Routes, Session, subjects, topics};
use crate::{
    base::failure::Outcome,
    client::{admin::config_source, records::offsets::is_internal},
    cluster::attach::read_only,
};

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(describe).call(settings)
}

fn describe(session: &mut Session, _: DescribeCluster) -> Outcome<Cluster> {
    let metadata = session.cluster.metadata("describeCluster", None)?;
    let mut brokers: SortedMap<i32, Broker> = SortedMap::new();
    let mut groups = Some(0);
    for broker in &metadata.brokers {
        let address = Some(Endpoint { host: broker.host.clone(), port: broker.port as u16 }.to_string());
        let id = broker.node_id;
        brokers.insert(id, Broker { id, address, rack: broker.rack.clone(), ..Broker::default() });
        groups = groups.and_then(|count| {
            let listed = session.cluster.broker(id).ok()?.call(&ListGroupsRequest::default()).ok()?;
            (listed.error_code == 0).then_some(count + listed.groups.len())
        });
    }
    let partitions = || metadata.topics.iter().flat_map(|topic| &topic.partitions);
    for partition in partitions() {
        for &id in &partition.replica_nodes {
            let broker = brokers.entry(id).or_insert_with(|| Broker { id, ..Broker::default() });
            broker.replicas += 1;
            broker.leaders += usize::from(partition.leader_id == id);
            broker.out_of_sync += usize::from(!partition.isr_nodes.contains(&id));
        }
    }
    Ok(Cluster {
        cluster_id: metadata.cluster_id.clone().unwrap_or_default(),
        is_attached: session.browser.is_attached(),
        is_read_only: read_only::reason(session.browser.handle()).is_some(),
        connection: session.connection(),
        brokers: brokers.into_values().collect(),
        topics: metadata.topics.iter().filter(|topic| !is_internal(topic)).count(),
        partitions: partitions().count(),
        under_replicated_partitions: partitions().filter(|it| topics::is_under_replicated(it)).count(),
        offline_partitions: partitions().filter(|it| it.leader_id < 0).count(),
        groups,
        subjects: subjects::count(session),
    })
}

fn settings(session: &mut Session, request: DescribeSettings) -> Outcome<Settings> {
    let (kind, name) = match &request {
        DescribeSettings::Topic(topic) => (TOPIC, topic.clone()),
        DescribeSettings::Broker(id) => (BROKER, id.to_string()),
    };
    session.cluster.metadata("listNodes", Some(&[]))?;
    let mut configs = describe_configs(&mut session.cluster, kind, &name, false)?;
    configs.sort_by(|a, b| a.name.cmp(&b.name));
    let settings = configs.into_iter().map(|config| Setting {
        name: config.name,
        value: config.value,
        source: config_source(config.config_source).into(),
        is_read_only: config.read_only,
    });
    Ok(Settings { settings: settings.collect(), command: request.command(&session.connection()) })
}

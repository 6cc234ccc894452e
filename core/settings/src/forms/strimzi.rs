//! Reads Strimzi's resources: a `KafkaTopic`, and a `Kafka` with its node pools.

use super::{Form, Pending, brokers};
use crate::{Error, Key, Origin, Part, Setting, Value, draft::Draft, syntax::yaml::Node, unit};

/// A node pool of brokers.
pub(super) struct Pool {
    /// The name of its `Kafka` resource.
    cluster: Option<String>,
    count: i64,
    line: usize,
}

/// Reads a Kubernetes resource, or a list of them. Returns false if `root` is neither.
pub(super) fn read(draft: &mut Draft, pending: &mut Pending, root: &Node) -> Result<bool, Error> {
    if root.get(&["kind"]).is_none() {
        return Ok(false);
    }

    read_resource(draft, pending, root)?;
    for item in root.get(&["items"]).iter().flat_map(|items| &items.children) {
        read_resource(draft, pending, &item.node)?;
    }
    Ok(true)
}

fn read_resource(draft: &mut Draft, pending: &mut Pending, resource: &Node) -> Result<(), Error> {
    let Some(kind) = resource.get(&["kind"]) else { return Ok(()) };
    let pairs = |path: &[&str]| resource.get(path).map(Node::pairs).unwrap_or_default();
    let name = |path: &[&str]| unit::name(&resource.get(path)?.text);

    let storage = pairs(&["spec", "storage"]).into_iter().chain(pairs(&["spec", "kafka", "storage"]));
    for volume in storage.filter(|pair| pair.value == "ephemeral").take(1) {
        let text = "This storage is ephemeral, so a replaced pod loses its records. The runs assume disks that last.";
        draft.gap("storage.type", volume.line, text);
    }

    match kind.text.as_str() {
        "KafkaTopic" => {
            let topic = draft.begin(Part::Topic, Form::StrimziTopic, kind.line);
            draft.units[topic].name = name(&["spec", "topicName"]).or(name(&["metadata", "name"]));
            draft.put_all(topic, &pairs(&["spec", "config"]))?;
            for factor in pairs(&["spec"]).iter().filter(|pair| pair.key == "replicas") {
                draft.put(topic, &factor.renamed(Key::ReplicationFactor.name()), 0)?;
                // Other keys belong under `config`.
                draft.units[topic].anchors.pop();
            }
        }
        "Kafka" => {
            let broker = draft.begin(Part::Broker, Form::StrimziKafka, kind.line);
            draft.units[broker].name = name(&["metadata", "name"]);
            draft.put_all(broker, &pairs(&["spec", "kafka", "config"]))?;

            match resource.get(&["spec", "kafka", "rack"]) {
                Some(rack) => draft.note(rack.line, "The brokers have racks, but the settings do not show how many."),
                None => add_fact(draft, broker, Key::Racks, 0, Origin::BrokerDefault),
            }
            if let Some(node) = resource.get(&["spec", "kafka", "replicas"]) {
                let count = brokers::replicas(draft, node)?;
                add_fact(draft, broker, Key::Brokers, count.max(1), draft.origin(node.line));
            }
        }
        "KafkaNodePool" if pairs(&["spec", "roles"]).iter().any(|role| role.value == "broker") => {
            if let Some(node) = resource.get(&["spec", "replicas"]) {
                let cluster = name(&["metadata", "labels", "strimzi.io/cluster"]);
                pending.pools.push(Pool { cluster, count: brokers::replicas(draft, node)?, line: node.line });
            }
        }
        _ => {}
    }
    Ok(())
}

/// Gives each cluster the number of brokers in its pools, which replaces its own `replicas`.
pub(super) fn count(draft: &mut Draft, pools: &[Pool]) {
    let mut clusters =
        Vec::from_iter((0..draft.units.len()).filter(|&unit| draft.units[unit].form == Form::StrimziKafka));
    if let Some(first) = pools.first().filter(|_| clusters.is_empty()) {
        clusters.push(draft.begin(Part::Broker, Form::StrimziKafka, first.line));
    }

    for &unit in &clusters {
        let is_own = |pool: &&Pool| clusters.len() == 1 || pool.cluster == draft.units[unit].name;
        let own = Vec::from_iter(pools.iter().filter(is_own));
        if let Some(first) = own.first() {
            let count: i64 = own.iter().map(|pool| pool.count).sum();
            add_fact(draft, unit, Key::Brokers, count.max(1), draft.origin(first.line));
        }
    }
}

fn add_fact(draft: &mut Draft, unit: usize, key: Key, number: i64, origin: Origin) {
    draft.units[unit].facts.push(Setting { key, value: Value::Number(number), origin });
}

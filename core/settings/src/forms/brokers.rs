//! Reads brokers from `server.properties`, environment variables and Docker Compose, and counts them.

use lab_common::sorted::SortedSet;

use super::{Form, Pending, profiles, spring};
use crate::{
    Error, Key, Origin, Part, Setting, Value,
    draft::Draft,
    names::Meaning,
    syntax::{self, Pair, Syntax, yaml},
    unit::{self, Trait},
    values,
};

/// The names of images that run a broker, without their registry and tag.
const IMAGES: [&str; 6] = ["kafka", "kafka-native", "cp-kafka", "cp-server", "cp-enterprise-kafka", "confluent-local"];
/// Keys that only a broker or a controller has, which identify one with another image.
const IDENTITY: [&str; 4] = ["broker.id", "node.id", "process.roles", "advertised.listeners"];

/// One or more brokers with the same configuration.
pub(super) struct Node {
    unit: usize,
    count: i64,
    id: Option<String>,
    /// The rack's name, and its line.
    rack: Option<(String, usize)>,
}

/// Reads the configuration of one broker, which does not show how many others there are.
pub(super) fn read_one(draft: &mut Draft, pending: &mut Pending, form: Form, pairs: &[Pair]) -> Result<(), Error> {
    let Some(first) = pairs.iter().find(|pair| draft.find(&[Part::Broker], &pair.key).is_some()) else {
        return pairs.iter().try_for_each(|pair| draft.unknown(&[Part::Broker], crate::Client::Java, pair));
    };

    if is_controller(pairs) {
        skip_controller(draft, pairs);
        draft.note(first.line, "This node is only a controller, so it was not counted as a broker.");
    } else {
        pending.nodes.push(put(draft, form, pairs, first.line)?);
    }
    Ok(())
}

/// Reads `KAFKA_` variables outside Compose, such as those of an `.env` file.
pub(super) fn read_variables(draft: &mut Draft, pending: &mut Pending, variables: &[Pair]) -> Result<(), Error> {
    let (form, pairs) = properties(draft, variables);
    read_one(draft, pending, form, &pairs)
}

/// Reads a Compose file, or an excerpt of one. Returns false if `root` is neither.
pub(super) fn read_compose(draft: &mut Draft, pending: &mut Pending, root: &yaml::Node) -> Result<bool, Error> {
    let is_service = |node: &yaml::Node| node.get(&["environment"]).is_some_and(|it| !it.children.is_empty());
    let services: Vec<(&str, &yaml::Node)> = match root.get(&["services"]) {
        Some(services) => services.children.iter().map(|child| (&*child.key, &*child.node)).collect(),
        // An excerpt may start at a service's name, or inside a service.
        None if is_service(root) => vec![("", root)],
        None => root.children.iter().map(|child| (&*child.key, &*child.node)).filter(|it| is_service(it.1)).collect(),
    };
    if services.is_empty() || root.children.iter().any(|child| child.key.starts_with("spring")) {
        return Ok(false);
    }

    let mut nodes = Vec::new();
    for (name, service) in services {
        let variables = environment(service);
        if variables.iter().any(|pair| spring::owns(&pair.key)) {
            pending.spring.push(profiles::Document::of_service(name, &variables));
        }
        nodes.extend(read_service(draft, name, service, &variables)?);
    }

    set_size(draft, &nodes, nodes.iter().map(|node| node.count).sum());
    Ok(true)
}

/// Reads a service if it runs a broker.
fn read_service(
    draft: &mut Draft,
    name: &str,
    service: &yaml::Node,
    variables: &[Pair],
) -> Result<Option<Node>, Error> {
    let (form, pairs) = properties(draft, variables);
    let image = service.get(&["image"]).and_then(|image| image.text.rsplit('/').next()?.split([':', '@']).next());
    let is_excerpt = image.is_none() && pairs.iter().any(|pair| draft.find(&[Part::Broker], &pair.key).is_some());
    // Confluent's images need an ID even to run a tool, for which its examples give the value `ignored`.
    let has_identity = pairs.iter().any(|pair| IDENTITY.contains(&pair.key.as_str()) && pair.value != "ignored");
    // Tools such as `kafka-topics` run from a broker's image, with a command of their own.
    let is_tool = ["command", "entrypoint"].iter().any(|key| service.get(&[key]).is_some());
    let runs_broker = image.is_some_and(|image| IMAGES.contains(&image)) && !is_tool;
    if !(has_identity || runs_broker || is_excerpt) {
        return Ok(None);
    }
    if is_controller(&pairs) {
        skip_controller(draft, &pairs);
        return Ok(None);
    }

    let count = service.get(&["deploy", "replicas"]).or(service.get(&["scale"]));
    let count = count.map_or(Ok(1), |count| replicas(draft, count))?;
    let node = put(draft, form, &pairs, service.line)?;
    draft.units[node.unit].name = unit::name(name);
    draft.units[node.unit].traits.extend(service.get(&["env_file"]).map(|file| (Trait::EnvFile, file.line)));
    Ok(Some(Node { count, ..node }))
}

/// Counts the brokers that have a file each, and gives the variables of a file to the services that name one.
pub(super) fn finish(draft: &mut Draft, nodes: &[Node]) {
    let is_env_file = |node: &&Node| matches!(draft.units[node.unit].form, Form::Compose | Form::Bitnami);
    let files = Vec::from_iter(nodes.iter().filter(is_env_file).map(|node| node.unit));

    // One `server.properties` does not show how many other brokers there are.
    let ids = SortedSet::from_iter(nodes.iter().filter_map(|node| node.id.as_ref()));
    set_size(draft, nodes, if ids.len() > 1 { ids.len() as i64 } else { 0 });

    let mut is_merged = false;
    for unit in 0..draft.units.len() {
        let Some(line) = draft.units[unit].has(Trait::EnvFile) else { continue };
        let [file] = files[..] else {
            draft.gap("env_file", line, "This broker has more variables in an `env_file`. Add that one file.");
            continue;
        };
        // A service's `environment` overrides its files.
        let inherited = draft.units[file].given.clone();
        draft.units[unit].given.iter_mut().zip(inherited).for_each(|(own, other)| *own = own.take().or(other));
        is_merged = true;
    }
    if is_merged {
        draft.units.remove(files[0]);
    }
}

/// Gives each of `nodes` the size of their cluster, unless `count` is 0 for unknown, and its number of racks.
fn set_size(draft: &mut Draft, nodes: &[Node], count: i64) {
    let Some(first) = nodes.first() else { return };
    let fact = |key, number, origin| Setting { key, value: Value::Number(number), origin };
    let mut facts = Vec::new();
    if count > 0 {
        facts.push(fact(Key::Brokers, count, draft.origin(draft.units[first.unit].line)));
    }

    let racks = Vec::from_iter(nodes.iter().filter_map(|node| node.rack.as_ref()));
    let names = SortedSet::from_iter(racks.iter().map(|rack| &rack.0));
    match racks.first() {
        Some((_, line)) if count > 0 => facts.push(fact(Key::Racks, names.len() as i64, draft.origin(*line))),
        Some((_, line)) => draft.note(*line, "The brokers have racks, but the settings do not show how many."),
        None => facts.push(fact(Key::Racks, 0, Origin::BrokerDefault)),
    }
    nodes.iter().for_each(|node| draft.units[node.unit].facts.clone_from(&facts));
}

/// Returns the variables of a service, which are a mapping or a list of `NAME=value`.
fn environment(service: &yaml::Node) -> Vec<Pair> {
    let mut pairs = service.get(&["environment"]).map(yaml::Node::pairs).unwrap_or_default();
    for pair in pairs.iter_mut().filter(|pair| pair.key.is_empty()) {
        // A name alone takes its value from the shell.
        let (key, value) = pair.value.split_once('=').unwrap_or((&pair.value, "${}"));
        let syntax = if pair.syntax == Syntax::Yaml { Syntax::Properties } else { Syntax::Fixed };
        *pair = Pair::new(key.trim(), syntax::unquote(value), pair.line, syntax);
    }
    pairs
}

/// Converts variables to the broker's properties, as the images' start scripts do.
fn properties(draft: &mut Draft, variables: &[Pair]) -> (Form, Vec<Pair>) {
    let is_bitnami = variables.iter().any(|pair| pair.key.starts_with("KAFKA_CFG_"));
    let mut pairs = Vec::new();

    for pair in variables {
        draft.unused(pair.line);
        if pair.key == "KAFKA_CREATE_TOPICS" {
            let text =
                "The lab does not read this list of topics. Add the output of `kafka-topics --describe` instead.";
            draft.gap(Key::ReplicationFactor.name(), pair.line, text);
        }

        // Bitnami's image passes on only the variables with its own prefix, apart from the broker's ID.
        let prefix = if is_bitnami && pair.key != "KAFKA_BROKER_ID" { "KAFKA_CFG_" } else { "KAFKA_" };
        if let Some(name) = pair.key.strip_prefix(prefix) {
            pairs.push(pair.renamed(&name.to_ascii_lowercase().replace('_', ".")));
        }
    }
    (if is_bitnami { Form::Bitnami } else { Form::Compose }, pairs)
}

fn put(draft: &mut Draft, form: Form, pairs: &[Pair], line: usize) -> Result<Node, Error> {
    let unit = draft.begin(Part::Broker, form, line);
    draft.put_all(unit, pairs)?;

    let find = |keys: &[&str]| pairs.iter().rfind(|pair| keys.contains(&pair.key.as_str()) && !pair.value.is_empty());
    let id = find(&["node.id", "broker.id"]).map(|pair| pair.value.trim().to_owned());
    let rack = find(&["broker.rack"]).map(|pair| (pair.value.trim().to_owned(), pair.line));
    rack.iter().for_each(|rack| draft.explain(rack.1));
    Ok(Node { unit, count: 1, id, rack })
}

fn is_controller(pairs: &[Pair]) -> bool {
    pairs.iter().any(|pair| pair.key == "process.roles" && pair.value.trim() == "controller")
}

/// Passes over a controller's lines, except its defaults for topics. It applies those when it creates a topic
/// (`ReplicationControlManager`), so a weak one must become a gap.
fn skip_controller(draft: &mut Draft, pairs: &[Pair]) {
    for pair in pairs {
        let name = draft.find(&[Part::Broker], &pair.key);
        if !name.is_some_and(|name| matches!(name.meaning, Meaning::TopicDefault(key, _) if key != Key::RetentionMs)) {
            draft.explain(pair.line);
        }
    }
}

pub(super) fn replicas(draft: &mut Draft, node: &yaml::Node) -> Result<i64, Error> {
    let pair = Pair::new("", &node.text, node.line, Syntax::Fixed);
    let count = draft.resolve("replicas", &pair, Form::Compose).parse().ok();
    let count = count.filter(|count| (0..=values::INT_MAX).contains(count));
    count.ok_or_else(|| {
        draft.error(node.line, "`replicas` must be the number of brokers. Write the number in its place.")
    })
}

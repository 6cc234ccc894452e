//! The console's help and short admin commands. The simulator's parser reads its actions, as it does for lessons.

use lab_common::id::NodeId;
use lab_runtime::{
    command::AdminCommand,
    view::{Action, ClusterView},
};
use lab_sim::sim::ACTION_HELP;
pub(crate) use lab_sim::sim::node_named;
pub use lab_sim::sim::{client_names, read_action_in as parse};

use crate::model;

const TOOLS: &str =
    "Kafka's own tools, with their own flags: kafka-topics, kafka-console-producer, kafka-console-consumer,
kafka-consumer-groups, kafka-configs, kafka-get-offsets, kafka-metadata-quorum and more; Tab completes them";
const OVERVIEW: &str = "\
Kafka's tools work here, with their own flags:
  kafka-topics --describe
The lab adds commands that break and repair things:
  kill 1, start 1, pause 1, resume 1
  cut 1 2, slow 1 2 300, heal
  produce orders KEY VALUE
  wait 5s, in a simulation
For more: help all, help COMMAND, or TOOL --help. Tab completes.";
const WAITS: &str =
    "wait 5s · until CONDITION: run until the condition holds, as in: until len(t(\"orders\").p(0).isr) == 2";

/// The names of the web console's commands, separated by whitespace. They are used for tab completion.
pub(crate) const VERBS: &str = "kill stop start pause resume power-loss flush lose-rack slow-disk disk-full disk-free disk-fail disk-repair disk-replace move-replica cut slow reset heal restart-producer add-broker add-consumer another-consumer remove-consumer consumer \
                         new-controller add-controller remove-controller format-controller \
                         remote-storage produce producer hold-markers release-markers configure load topics create-topic admin play wait until help";

/// Returns the console's help text for all commands.
pub fn commands() -> String {
    format!("{TOOLS}\n{ACTION_HELP}\n{WAITS}")
}

/// Returns the console's help on `subject`, which is a command, `all`, or empty for an overview.
pub(crate) fn help(subject: &str, view: &ClusterView) -> Result<String, String> {
    let all = format!("{ACTION_HELP}\n{WAITS}");
    let entries = all.lines().flat_map(|line| line.split(" · "));
    let is_about = |entry: &&str| entry.split(' ').next().is_some_and(|verbs| verbs.split('|').any(|it| it == subject));
    match subject {
        "" => {
            let clients = client_names(view).into_iter().map(|(_, name)| name).collect::<Vec<_>>().join(", ");
            let kinds = if view.externals.is_empty() { "clients" } else { "clients and other systems" };
            let controllers = ids(model::controllers(view).map(|node| node.id));
            let brokers = ids(model::brokers(view).map(|(node, _)| node.id));
            let clients = if clients.is_empty() { clients } else { format!("; {kinds} {clients}") };
            Ok(format!("{OVERVIEW}\nBrokers are {brokers}; controllers {controllers}{clients}."))
        }
        "all" => Ok(format!("{TOOLS}\n{}", Vec::from_iter(entries).join("\n"))),
        _ => match Vec::from_iter(entries.filter(is_about)) {
            found if found.is_empty() => {
                Err(format!("There is no command {subject}. Run help all, or {subject} --help for a tool."))
            }
            found => Ok(found.join("\n")),
        },
    }
}

fn ids(ids: impl Iterator<Item = NodeId>) -> String {
    ids.map(|id| id.to_string()).collect::<Vec<_>>().join(", ")
}

/// Translates one of the lab's short admin commands into the equivalent command line for Kafka's tools. For example,
/// `topics create shop` becomes a `kafka-topics --create` command. Returns `None` if there is no equivalent.
pub(crate) fn as_tool(line: &str) -> Option<String> {
    Some(match parse(line, &ClusterView::default()).ok()? {
        Action::CreateTopic { topic, partitions, replication_factor, configs } => {
            let mut line = format!(
                "kafka-topics --create --topic {topic} --partitions {partitions} --replication-factor {replication_factor}"
            );
            for (key, value) in configs {
                line += &format!(" --config {key}={value}");
            }
            line
        }
        Action::Admin { command: AdminCommand::Grow { topic, partitions } } => {
            format!("kafka-topics --alter --topic {topic} --partitions {partitions}")
        }
        Action::Admin { command: AdminCommand::DeleteTopic { topic } } => {
            format!("kafka-topics --delete --topic {topic}")
        }
        Action::Admin { command: AdminCommand::Config { topic, key, value } } => {
            format!("kafka-configs --alter --entity-type topics --entity-name {topic} --add-config {key}={value}")
        }
        Action::Admin { command: AdminCommand::Elect { partition } } => format!(
            "kafka-leader-election --election-type preferred --topic {} --partition {}",
            partition.topic, partition.partition
        ),
        _ => return None,
    })
}

/// Replaces client IDs in a command with their names: `remove-consumer 1102` becomes `remove-consumer B`.
pub(crate) fn with_names(view: &ClusterView, command: &str) -> String {
    let names = client_names(view);
    let named = |word: &str| {
        let client = names.iter().find(|(id, _)| word.parse() == Ok(id.0));
        client.map_or(word, |(_, name)| name).to_owned()
    };
    command.split([' ', ':']).map(named).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use lab_runtime::{
        command::ConsumerCommand,
        view::{ClientView, ConsumerView},
    };

    use super::*;

    fn produce(topic: &str, key: Option<&str>, value: &str) -> Action {
        Action::Produce {
            producer: None,
            topic: topic.into(),
            partition: None,
            key: key.map(Into::into),
            value: value.into(),
        }
    }

    fn read(line: &str) -> Result<Action, String> {
        let consumer = |id, name: &str| {
            ClientView::Consumer(ConsumerView { id: NodeId(id), name: name.into(), ..ConsumerView::default() })
        };
        parse(line, &ClusterView { clients: vec![consumer(7, "A"), consumer(1001, "B")], ..ClusterView::default() })
    }

    #[test]
    fn the_words_of_the_command_line() {
        assert_eq!(read("kill 1"), Ok(Action::Kill { node: NodeId(1) }));
        assert_eq!(read("lose-rack a"), Ok(Action::LoseRack { rack: "a".into() }));
        assert_eq!(read(" cut 1 101 --one-way "), Ok(Action::Cut { a: NodeId(1), b: NodeId(101), one_way: true }));
        assert_eq!(read("produce orders alice \"paid 12.40\""), Ok(produce("orders", Some("alice"), "paid 12.40")));
        assert_eq!(read("produce orders hello"), Ok(produce("orders", None, "hello")));
        assert_eq!(read("add-broker"), Ok(Action::AddBroker { rack: None }));
        assert_eq!(read("add-broker b"), Ok(Action::AddBroker { rack: Some("b".into()) }));
        assert_eq!(read("add-consumer"), Ok(Action::AddConsumer { consumer: None }));
        assert_eq!(read("add-consumer 1103"), Ok(Action::AddConsumer { consumer: Some(NodeId(1103)) }));
        assert_eq!(read("remove-consumer A"), Ok(Action::RemoveConsumer { consumer: NodeId(7) }));
        assert_eq!(
            read("consumer A seek orders-1 5"),
            Ok(Action::TellConsumer {
                consumer: NodeId(7),
                command: ConsumerCommand::parse(&["seek", "orders-1", "5"]).unwrap()
            })
        );
        assert_eq!(read("kill B"), Ok(Action::Kill { node: NodeId(1001) }));
        let command = AdminCommand::Grow { topic: "orders".into(), partitions: 6 };
        assert_eq!(read("admin grow orders 6"), Ok(Action::Admin { command }));
    }

    #[test]
    fn systems_outside_kafka_have_names_and_a_configured_value_may_have_spaces() {
        let scenario =
            "topic orders\ntopic out\ntable rows\nqueue jobs\napplication T1 steps=\"encode a:int | to out\"";
        let view = crate::backend::Sim::after(scenario, &["configure registry compatibility full"]).view();
        assert_eq!(view.externals[2].compatibility, "full");
        for (name, id) in [("database", 1301), ("queue-broker", 1302), ("schema-registry", 1303)] {
            assert_eq!(parse(&format!("kill {name}"), &view), Ok(Action::Kill { node: NodeId(id) }));
        }
        for (typed, value) in [("parse | to out", "parse | to out"), ("\"to out\"", "to out"), ("\"\"", "")] {
            let action = Action::Configure { node: NodeId(1201), key: "steps".into(), value: value.into() };
            assert_eq!(parse(&format!("configure T1 steps {typed}"), &view), Ok(action));
        }
        assert!(parse("configure T1 steps=to out", &view).unwrap_err().contains("write configure ID KEY VALUE"));
    }

    #[test]
    fn an_admin_command_runs_as_a_tool_that_shows_its_response() {
        let create = "kafka-topics --create --topic shop --partitions 5 --replication-factor 3";
        assert_eq!(as_tool("topics create shop 5").as_deref(), Some(create));
        assert_eq!(as_tool("admin reassign orders-0 1,2"), None);
        assert!(read("admin reassign orders-0 7,8").unwrap_err().contains("no broker 7"));
    }

    #[test]
    fn an_invalid_command_names_its_error() {
        assert!(read("kill").unwrap_err().contains("write kill ID"));
        assert!(read("cut 1").unwrap_err().contains("write cut A B"));
        assert!(read("kill one").unwrap_err().contains("not a node id"));
        assert!(read("kill 1 2").unwrap_err().contains("too many arguments"));
        assert!(read("remove-consumer").unwrap_err().contains("lacks its node"));
        assert!(read("add-consumer 1 2").unwrap_err().contains("too many arguments"));
        assert!(read("explode 1").unwrap_err().contains("help"));
        assert!(read("topics delete x").unwrap_err().contains("topics create"));
        assert!(read("consumer A seek orders").unwrap_err().contains("seek PARTITION OFFSET"));
        assert!(read("admin grow orders").unwrap_err().contains("grow TOPIC PARTITIONS"));
    }
}

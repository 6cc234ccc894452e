//! Parses console commands, which match those of the CLI: `kill 1`, `cut 1 101 --one-way`, `produce orders alice
//! hello`.

use lab_common::id::NodeId;
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand, ProducerCommand},
    view::{Action, ClusterView},
};
use lab_sim::sim::read_action;

use crate::state::model;

/// The command summary that the web console's `help` command prints.
pub const HELP: &str = "Kafka's own tools, with their own flags: kafka-topics, kafka-console-producer, kafka-console-consumer,
kafka-consumer-groups, kafka-configs, kafka-get-offsets, kafka-metadata-quorum and more; Tab completes them
kill ID · stop ID · start ID · pause ID · resume ID · power-loss ID · lose-rack RACK · slow-disk ID MS · disk-full ID · disk-free ID
disk-fail ID: the broker halts · disk-replace ID: it gets an empty disk, which its next start refills
disk-fail|disk-repair|disk-replace|disk-full|disk-free ID DIRECTORY · move-replica ID TOPIC-N DIRECTORY: in a scenario with disks
remote-storage cut|fail|lose-responses|heal · remote-storage slow MS: in a scenario with remote-storage
cut A B [--one-way] · slow A B MS · reset A B · heal [A B]
add-broker [RACK] · add-consumer [ID] · another-consumer LIKE_ID · remove-consumer ID
new-controller · add-controller ID · remove-controller ID · format-controller ID: in a scenario with kraft.version=1
consumer ID seek TOPIC-N OFFSET · consumer ID pause TOPIC-N · consumer ID resume TOPIC-N · consumer ID processing MS
producer ID send TOPIC [key=K] [value=V] [partition=N] [size=BYTES] [count=N] [header.NAME=V] · producer ID clock MS
producer ID init|begin|commit|abort: with transaction=manual · hold-markers ID [TOPIC or TOPIC-N]... · release-markers ID
produce TOPIC [KEY] VALUE · load TOPIC RECORDS_PER_SECOND · topics create NAME [PARTITIONS] [REPLICATION_FACTOR]
admin grow TOPIC PARTITIONS · admin config TOPIC KEY VALUE · admin delete-topic TOPIC · admin delete-records TOPIC-N OFFSET
admin reassign TOPIC-N BROKER,BROKER · admin elect TOPIC-N · admin group-config GROUP KEY VALUE
configure ID KEY VALUE: change a client's setting for its next start, as in: configure T1 on-error skip
restart-producer ID: close it and start it with its new settings · producer ID close TIMEOUT_MS
produce also takes a table, a queue or an application that serves requests in place of TOPIC
wait 5s · until CONDITION: run until the condition holds, as in: until len(t(\"orders\").p(0).isr) == 2";

/// The names of the web console's commands, separated by whitespace. They are used for tab completion.
pub const VERBS: &str = "kill stop start pause resume power-loss lose-rack slow-disk disk-full disk-free disk-fail disk-repair disk-replace move-replica cut slow reset heal restart-producer add-broker add-consumer another-consumer remove-consumer consumer \
                         new-controller add-controller remove-controller format-controller \
                         remote-storage produce producer hold-markers release-markers configure load topics admin play wait until help";

pub fn help(view: &ClusterView) -> String {
    let clients = model::client_names(view).into_iter().map(|(_, name)| name).collect::<Vec<_>>().join(", ");
    let kinds = if view.externals.is_empty() { "clients" } else { "clients and other systems" };
    let controllers = ids(model::controllers(view).map(|node| node.id));
    format!("{HELP}\nBrokers are {}; controllers {controllers}; {kinds} {clients}.", brokers(view))
}

fn brokers(view: &ClusterView) -> String {
    ids(model::brokers(view).map(|(node, _)| node.id))
}

fn ids(ids: impl Iterator<Item = NodeId>) -> String {
    ids.map(|id| id.to_string()).collect::<Vec<_>>().join(", ")
}

/// Translates one of the lab's short admin commands into the equivalent command line for Kafka's tools. For example,
/// `topics create shop` becomes a `kafka-topics --create` command. Returns `None` if there is no equivalent.
pub fn as_tool(line: &str) -> Option<String> {
    let words = split(line);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    Some(match words[..] {
        ["topics", "create", topic, ref numbers @ ..] if numbers.len() <= 2 => {
            let number = |i: usize| numbers.get(i).copied().unwrap_or("3");
            format!(
                "kafka-topics --create --topic {topic} --partitions {} --replication-factor {}",
                number(0),
                number(1)
            )
        }
        ["admin", "grow", topic, partitions] => {
            format!("kafka-topics --alter --topic {topic} --partitions {partitions}")
        }
        ["admin", "delete-topic", topic] => format!("kafka-topics --delete --topic {topic}"),
        ["admin", "config", topic, key, value] => {
            format!("kafka-configs --alter --entity-type topics --entity-name {topic} --add-config {key}={value}")
        }
        ["admin", "elect", partition] => {
            let (topic, partition) = partition.rsplit_once('-')?;
            format!("kafka-leader-election --election-type preferred --topic {topic} --partition {partition}")
        }
        _ => return None,
    })
}

fn missing_node_error(verb: &str) -> String {
    match verb {
        "cut" | "reset" => format!("{verb} needs the ids of two nodes, as in: {verb} 1 2"),
        _ => format!("{verb} needs the id of a node, as in: {verb} 1"),
    }
}

/// Parses a console command such as `kill 1` into an `Action`. `view` is used to resolve client names and list broker
/// ids. The error is a message for the user that names the problem and the expected input.
pub fn parse(line: &str, view: &ClusterView) -> Result<Action, String> {
    let words = split(line);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let Some((verb, rest)) = words.split_first() else { return Err("type a command, or help".into()) };
    let needs = missing_node_error(verb);
    let node = |i: usize| node_named(rest.get(i).ok_or(&*needs)?, view);
    let take = |n: usize, action: Action| match rest.get(n) {
        Some(extra) => Err(format!("{verb} does not take {extra:?}")),
        None => Ok(action),
    };
    match *verb {
        "kill" => take(1, Action::Kill { node: node(0)? }),
        "stop" => take(1, Action::Stop { node: node(0)? }),
        "start" => take(1, Action::Start { node: node(0)? }),
        "pause" => take(1, Action::Pause { node: node(0)? }),
        "resume" => take(1, Action::Resume { node: node(0)? }),
        "power-loss" => take(1, Action::PowerLoss { node: node(0)? }),
        "cut" => {
            let one_way = rest.contains(&"--one-way");
            take(2 + usize::from(one_way), Action::Cut { a: node(0)?, b: node(1)?, one_way })
        }
        "slow" => {
            let ms =
                rest.get(2).and_then(|ms| ms.parse().ok()).ok_or("slow needs milliseconds, as in: slow 1 2 300")?;
            take(3, Action::Slow { a: node(0)?, b: node(1)?, ms })
        }
        "reset" => take(2, Action::Reset { a: node(0)?, b: node(1)? }),
        "heal" if rest.is_empty() => Ok(Action::Heal),
        "heal" => take(2, Action::HealLink { a: node(0)?, b: node(1)? }),
        "restart-producer" => take(1, Action::RestartProducer { producer: node(0)? }),
        "add-broker" => take(1, Action::AddBroker { rack: rest.first().map(|rack| (*rack).into()) }),
        "new-controller" => take(0, Action::NewController),
        "add-controller" => take(1, Action::AddController { node: node(0)? }),
        "remove-controller" => take(1, Action::RemoveController { node: node(0)? }),
        "format-controller" => take(1, Action::FormatController { node: node(0)? }),
        "add-consumer" if rest.is_empty() => Ok(Action::AddConsumer { consumer: None }),
        "add-consumer" => take(1, Action::AddConsumer { consumer: Some(node(0)?) }),
        "another-consumer" => take(1, Action::AnotherConsumer { like: node(0)? }),
        "remove-consumer" => take(1, Action::RemoveConsumer { consumer: node(0)? }),
        "produce" => match rest {
            [topic, value] => Ok(produce(topic, None, value)),
            [topic, key, value @ ..] if !value.is_empty() => Ok(produce(topic, Some(key), &value.join(" "))),
            _ => Err("produce needs a topic and a value, as in: produce orders alice \"paid 12.40\"".into()),
        },
        "configure" if rest.len() > 2 && !rest[1].contains('=') => {
            Ok(Action::Configure { node: node(0)?, key: rest[1].into(), value: rest[2..].join(" ") })
        }
        "configure" => Err("configure needs a client, a setting and a value, as in: configure T1 on-error skip".into()),
        "load" => {
            let rate = rest.get(1).and_then(|rate| rate.parse().ok());
            let records_per_second = rate.ok_or("load needs a topic and a rate, as in: load orders 5")?;
            let topic = rest[0].to_string();
            take(2, Action::Load { producer: None, topic, records_per_second, size_bytes: 100, keys: 10 })
        }
        "topics" => create_topic(rest),
        "consumer" => match ConsumerCommand::parse(rest.get(1..).unwrap_or_default()) {
            Ok(command) => Ok(Action::TellConsumer { consumer: node(0)?, command }),
            Err(why) => Err(format!("{line:?} {why}")),
        },
        "producer" => match ProducerCommand::parse(rest.get(1..).unwrap_or_default()) {
            Ok(command) => Ok(Action::TellProducer { producer: node(0)?, command }),
            Err(why) => Err(format!("{line:?} {why}")),
        },
        "admin" => parse_admin(rest, view).map_err(|why| format!("{line:?} {why}")),
        // The remaining commands (lose-rack, slow-disk, disk-full) use the syntax of links and scenarios.
        other if VERBS.split_whitespace().any(|known| known == other) => read_action(&words.join(" ")),
        other => Err(format!("there is no command {other:?}; type help to list the commands")),
    }
}

/// Resolves a console argument to a node id. `word` may be a numeric id, or the name of a client or an external system,
/// such as `database` (`registry` is short for `schema-registry`). The error lists the valid broker ids and names.
pub(crate) fn node_named(word: &str, view: &ClusterView) -> Result<NodeId, String> {
    let names = model::client_names(view);
    let requested = if word == "registry" { "schema-registry" } else { word };
    let named = || names.iter().find(|(_, name)| name == requested).map(|(id, _)| *id);
    word.parse().ok().map(NodeId).or_else(named).ok_or_else(|| {
        let names: Vec<&str> = names.iter().map(|(_, name)| name.as_str()).collect();
        let names = if names.is_empty() { String::new() } else { format!("; names are {}", names.join(", ")) };
        format!("{word:?} is not a node id or a client name; brokers are {}{names}", brokers(view))
    })
}

/// Parses the words after `admin` in a console command. Fails on invalid syntax, or if a reassignment names an unknown
/// broker or the same broker twice. The caller prefixes the error message with the command line.
fn parse_admin(rest: &[&str], view: &ClusterView) -> Result<Action, String> {
    let command = AdminCommand::parse(rest)?;
    if let AdminCommand::Reassign { replicas, .. } = &command {
        let is_known = |id: &&i32| model::brokers(view).any(|(node, _)| node.id.0 == **id);
        if let Some(unknown) = replicas.iter().find(|id| !is_known(id)) {
            return Err(format!(
                "the assignment names broker {unknown}, but there is no broker {unknown}; brokers are {}",
                brokers(view)
            ));
        }
        if (1..replicas.len()).any(|i| replicas[..i].contains(&replicas[i])) {
            return Err(
                "the assignment names a broker twice, but a broker can hold only one replica of a partition".into()
            );
        }
    }
    Ok(Action::Admin { command })
}

fn produce(topic: &str, key: Option<&str>, value: &str) -> Action {
    Action::Produce {
        producer: None,
        topic: topic.into(),
        partition: None,
        key: key.map(Into::into),
        value: value.into(),
    }
}

fn create_topic(rest: &[&str]) -> Result<Action, String> {
    let usage = "topics create NAME [PARTITIONS] [REPLICATION_FACTOR]";
    let ["create", name, numbers @ ..] = rest else { return Err(format!("usage: {usage}")) };
    let number = |i: usize, default: i32| match numbers.get(i) {
        None => Ok(default),
        Some(word) => word.parse().map_err(|_| format!("{word:?} is not a number; {usage}")),
    };
    let replication_factor = number(1, 3)?.try_into().map_err(|_| "that replication factor is too large")?;
    Ok(Action::CreateTopic {
        topic: (*name).into(),
        partitions: number(0, 3)?,
        replication_factor,
        configs: Vec::new(),
    })
}

/// Splits a console command into words at whitespace. Text in double quotes stays in one word, and the quotes are
/// removed.
fn split(line: &str) -> Vec<String> {
    let (mut words, mut word, mut quoted, mut any) = (Vec::new(), String::new(), false, false);
    for c in line.chars() {
        match c {
            '"' => (quoted, any) = (!quoted, true),
            c if c.is_whitespace() && !quoted => {
                if any {
                    words.push(std::mem::take(&mut word));
                }
                any = false;
            }
            c => {
                word.push(c);
                any = true;
            }
        }
    }
    if any {
        words.push(word);
    }
    words
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use lab_runtime::view::{ClientView, ConsumerView};

    use super::*;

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
        let view = crate::state::backend::Sim::after(scenario, &["configure registry compatibility full"]).view();
        assert_eq!(view.externals[2].compatibility, "full");
        for (name, id) in [("database", 1301), ("queue-broker", 1302), ("schema-registry", 1303)] {
            assert_eq!(parse(&format!("kill {name}"), &view), Ok(Action::Kill { node: NodeId(id) }));
        }
        for (typed, value) in [("parse | to out", "parse | to out"), ("\"to out\"", "to out"), ("\"\"", "")] {
            let action = Action::Configure { node: NodeId(1201), key: "steps".into(), value: value.into() };
            assert_eq!(parse(&format!("configure T1 steps {typed}"), &view), Ok(action));
        }
        assert!(parse("configure T1 steps=to out", &view).unwrap_err().contains("as in"));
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
        assert!(read("kill").unwrap_err().contains("kill 1"));
        assert!(read("cut 1").unwrap_err().contains("cut 1 2"));
        assert!(read("kill one").unwrap_err().contains("not a node id"));
        assert!(read("kill 1 2").unwrap_err().contains("does not take"));
        assert!(read("remove-consumer").unwrap_err().contains("needs the id"));
        assert!(read("add-consumer 1 2").unwrap_err().contains("does not take"));
        assert!(read("explode 1").unwrap_err().contains("help"));
        assert!(read("topics delete x").unwrap_err().contains("topics create"));
        assert!(read("consumer A seek orders").unwrap_err().contains("seek PARTITION OFFSET"));
        assert!(read("admin grow orders").unwrap_err().contains("grow TOPIC PARTITIONS"));
    }
}

//! The text format of actions. This file has the form of links, as in `cut:1:101:one-way`, and `line` reads the lines
//! that users write into that form.

mod line;
mod nodes;
mod usage;
mod words;

use std::str::FromStr;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand, ProducerCommand},
    view::{Action, ClusterView, DirectoryFault, RemoteStorageFault},
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

pub use self::{
    line::{read_action, read_action_in, write_action},
    nodes::{client_names, node_named},
    usage::ACTION_HELP,
    words::split_actions,
};
use super::limits::check_load;

/// Formats a simulator action, such as killing a node, in the text form used in shareable links and scripts: `kill:1`,
/// `cut:1:101:one-way`.
pub fn print_action(action: &Action) -> String {
    let optional = |id: &Option<NodeId>| id.map(|id| id.to_string()).unwrap_or_default();
    let partition = |p: &Option<i32>| p.map(|p| p.to_string()).unwrap_or_default();
    match action {
        Action::Kill { node } => format!("kill:{node}"),
        Action::Stop { node } => format!("stop:{node}"),
        Action::Start { node } => format!("start:{node}"),
        Action::Pause { node } => format!("pause:{node}"),
        Action::Resume { node } => format!("resume:{node}"),
        Action::PowerLoss { node } => format!("power-loss:{node}"),
        Action::Flush { node } => format!("flush:{node}"),
        Action::LoseRack { rack } => format!("lose-rack:{}", escape(rack)),
        Action::AddBroker { rack: None } => "add-broker".into(),
        Action::AddBroker { rack: Some(rack) } => format!("add-broker:{}", escape(rack)),
        Action::NewController => "new-controller".into(),
        Action::AddController { node } => format!("add-controller:{node}"),
        Action::RemoveController { node } => format!("remove-controller:{node}"),
        Action::FormatController { node } => format!("format-controller:{node}"),
        Action::Cut { a, b, one_way: false } => format!("cut:{a}:{b}"),
        Action::Cut { a, b, one_way: true } => format!("cut:{a}:{b}:one-way"),
        Action::Slow { a, b, ms } => format!("slow:{a}:{b}:{ms}"),
        Action::Heal => "heal".into(),
        Action::HealLink { a, b } => format!("heal:{a}:{b}"),
        Action::RestartProducer { producer } => format!("restart-producer:{producer}"),
        Action::RemoteStorage { fault: RemoteStorageFault::Slow { ms } } => format!("remote-storage:slow:{ms}"),
        Action::RemoteStorage { fault: RemoteStorageFault::FailObject { operation, object } } => {
            format!("remote-storage:fail-object:{}:{}", operation.name(), object.extension())
        }
        Action::RemoteStorage { fault } => format!("remote-storage:{}", fault.name()),
        Action::Reset { a, b } => format!("reset:{a}:{b}"),
        Action::DiskFull { node, full: true } => format!("disk-full:{node}"),
        Action::DiskFull { node, full: false } => format!("disk-free:{node}"),
        Action::DiskFail { node } => format!("disk-fail:{node}"),
        Action::DiskReplace { node } => format!("disk-replace:{node}"),
        Action::Directory { node, directory, fault } => format!("disk-{}:{node}:{directory}", fault.name()),
        Action::MoveReplica { node, partition, directory } => {
            format!("move-replica:{node}:{}:{directory}", escape(&partition.to_string()))
        }
        Action::FailSync { node, pattern } => format!("fail-sync:{node}:{}", escape(pattern)),
        Action::DamageFiles { node, pattern, damage } => {
            format!("damage-files:{node}:{}:{}", escape(pattern), <&str>::from(damage))
        }
        Action::ChangePath { node, path, change } => {
            format!("change-path:{node}:{}:{}", escape(path), <&str>::from(change))
        }
        Action::RemoveLog { node, partition, directory } => {
            format!("remove-log:{node}:{}:{directory}", escape(&partition.to_string()))
        }
        Action::WithholdStore { node } => format!("withhold-store:{node}"),
        Action::Reauthenticate { node, user, next_user } => {
            format!("reauthenticate:{node}:{}:{}", escape(user), escape(next_user))
        }
        Action::SlowDisk { node, ms } => format!("slow-disk:{node}:{ms}"),
        Action::Repeat { node, api_key, back } => format!("repeat:{node}:{api_key}:{back}"),
        Action::AddConsumer { consumer: None } => "add-consumer".into(),
        Action::AddConsumer { consumer: Some(id) } => format!("add-consumer:{id}"),
        Action::AnotherConsumer { like } => format!("another-consumer:{like}"),
        Action::RemoveConsumer { consumer } => format!("remove-consumer:{consumer}"),
        Action::TellConsumer { consumer, command } => {
            let words: Vec<String> = command.words().iter().map(|word| escape(word)).collect();
            format!("consumer:{consumer}:{}", words.join(":"))
        }
        Action::TellProducer { producer, command } => {
            let words: Vec<String> = command.words().iter().map(|word| escape(word)).collect();
            format!("producer:{producer}:{}", words.join(":"))
        }
        Action::HoldMarkers { node, names: None } => format!("release-markers:{node}"),
        Action::HoldMarkers { node, names: Some(names) } => {
            names.iter().fold(format!("hold-markers:{node}"), |text, name| text + ":" + &escape(name))
        }
        Action::Admin { command } => {
            let words: Vec<String> = command.words().iter().map(|word| escape(word)).collect();
            format!("admin:{}", words.join(":"))
        }
        Action::Configure { node, key, value } => format!("configure:{node}:{}:{}", escape(key), escape(value)),
        Action::Wire { connection, broker, frame } => format!("wire:{connection}:{broker}:{}", escape(frame)),
        Action::Type { line } => format!("type:{}", escape(line)),
        Action::Produce { producer, topic, partition: p, key, value } => {
            // "=" distinguishes an empty key from no key.
            let key = key.as_ref().map(|k| format!("={}", escape(k))).unwrap_or_default();
            format!("produce:{}:{}:{}:{key}:{}", optional(producer), escape(topic), partition(p), escape(value))
        }
        Action::Load { producer, topic, records_per_second, size_bytes, keys } => {
            format!("load:{}:{}:{records_per_second}:{size_bytes}:{keys}", optional(producer), escape(topic))
        }
        Action::CreateTopic { topic, partitions, replication_factor, configs } => {
            let mut text = format!("create-topic:{}:{partitions}:{replication_factor}", escape(topic));
            for (key, value) in configs {
                text.push_str(&format!(":{}={}", escape(key), escape(value)));
            }
            text
        }
    }
}

/// Parses a simulator action in the form that [`print_action`] writes, such as `kill:1`. The error is a sentence
/// fragment, such as "has too many arguments", for the caller to put after "the action".
pub fn parse_action(text: &str) -> Result<Action, String> {
    let mut words = text.split(':');
    let verb = words.next().unwrap_or_default();
    parse_arguments(verb, &Arguments(words.collect(), None))
}

fn parse_arguments(verb: &str, words: &Arguments<'_>) -> Result<Action, String> {
    // Each action is paired with its maximum number of arguments.
    let (action, most) = match verb {
        "kill" => (Action::Kill { node: words.node(0)? }, 1),
        "stop" => (Action::Stop { node: words.node(0)? }, 1),
        "start" => (Action::Start { node: words.node(0)? }, 1),
        "pause" => (Action::Pause { node: words.node(0)? }, 1),
        "resume" => (Action::Resume { node: words.node(0)? }, 1),
        "power-loss" => (Action::PowerLoss { node: words.node(0)? }, 1),
        "flush" => (Action::Flush { node: words.node(0)? }, 1),
        "lose-rack" => (Action::LoseRack { rack: words.text(0, "rack")? }, 1),
        "add-broker" if words.0.is_empty() => (Action::AddBroker { rack: None }, 0),
        "add-broker" => (Action::AddBroker { rack: Some(words.text(0, "rack")?) }, 1),
        "new-controller" => (Action::NewController, 0),
        "add-controller" => (Action::AddController { node: words.node(0)? }, 1),
        "remove-controller" => (Action::RemoveController { node: words.node(0)? }, 1),
        "format-controller" => (Action::FormatController { node: words.node(0)? }, 1),
        "cut" => (words.cut()?, 3),
        "slow" => (Action::Slow { a: words.node(0)?, b: words.node(1)?, ms: words.parse(2, "delay in ms")? }, 3),
        "heal" if words.0.len() < 2 => (Action::Heal, 0),
        "heal" => (Action::HealLink { a: words.node(0)?, b: words.node(1)? }, 2),
        "restart-producer" => (Action::RestartProducer { producer: words.node(0)? }, 1),
        "remote-storage" => (Action::RemoteStorage { fault: RemoteStorageFault::parse(&words.0)? }, 3),
        "reset" => (Action::Reset { a: words.node(0)?, b: words.node(1)? }, 2),
        "add-consumer" if words.0.is_empty() => (Action::AddConsumer { consumer: None }, 0),
        "add-consumer" => (Action::AddConsumer { consumer: Some(words.node(0)?) }, 1),
        "another-consumer" => (Action::AnotherConsumer { like: words.node(0)? }, 1),
        "remove-consumer" => (Action::RemoveConsumer { consumer: words.node(0)? }, 1),
        "consumer" => {
            let command = words.command(1, ConsumerCommand::parse)?;
            (Action::TellConsumer { consumer: words.node(0)?, command }, usize::MAX)
        }
        "producer" => {
            let command = words.command(1, ProducerCommand::parse)?;
            (Action::TellProducer { producer: words.node(0)?, command }, usize::MAX)
        }
        "hold-markers" => {
            let names = words.command(1, |names| Ok(names.iter().map(ToString::to_string).collect()))?;
            (Action::HoldMarkers { node: words.node(0)?, names: Some(names) }, usize::MAX)
        }
        "release-markers" => (Action::HoldMarkers { node: words.node(0)?, names: None }, 1),
        "admin" => (Action::Admin { command: words.command(0, AdminCommand::parse)? }, usize::MAX),
        "configure" => {
            // Further words continue the value, so that processors can be written with spaces.
            let value = words.command(2, |rest| Ok(rest.join(" ")))?;
            (Action::Configure { node: words.node(0)?, key: words.text(1, "setting")?, value }, usize::MAX)
        }
        "type" => (Action::Type { line: words.text(0, "line")? }, 1),
        "slow-disk" => (Action::SlowDisk { node: words.node(0)?, ms: words.parse(1, "delay in ms")? }, 2),
        "repeat" => {
            let (api_key, back) = (words.parse(1, "API key")?, words.parse(2, "number")?);
            (Action::Repeat { node: words.node(0)?, api_key, back }, 3)
        }
        "fail-sync" => (Action::FailSync { node: words.node(0)?, pattern: words.text(1, "part of a path")? }, 2),
        "wire" => {
            let frame = words.0.get(2).copied().unwrap_or_default().into();
            (Action::Wire { connection: words.parse(0, "connection")?, broker: words.node(1)?, frame }, 3)
        }
        "reauthenticate" => (words.reauthenticate()?, 3),
        "disk-full" if words.0.len() > 1 => (words.directory(DirectoryFault::Fill)?, 2),
        "disk-free" if words.0.len() > 1 => (words.directory(DirectoryFault::Free)?, 2),
        "disk-fail" if words.0.len() > 1 => (words.directory(DirectoryFault::Fail)?, 2),
        "disk-replace" if words.0.len() > 1 => (words.directory(DirectoryFault::Replace)?, 2),
        "disk-repair" => (words.directory(DirectoryFault::Repair)?, 2),
        "disk-withhold" => (words.directory(DirectoryFault::Withhold)?, 2),
        "disk-return" => (words.directory(DirectoryFault::Return)?, 2),
        "damage-files" => (words.damage_files()?, 3),
        "change-path" => (words.change_path()?, 3),
        "remove-log" => (words.remove_log()?, 3),
        "withhold-store" => (Action::WithholdStore { node: words.node(0)? }, 1),
        "move-replica" => (words.move_replica()?, 3),
        "disk-full" => (Action::DiskFull { node: words.node(0)?, full: true }, 1),
        "disk-free" => (Action::DiskFull { node: words.node(0)?, full: false }, 1),
        "disk-fail" => (Action::DiskFail { node: words.node(0)? }, 1),
        "disk-replace" => (Action::DiskReplace { node: words.node(0)? }, 1),
        "produce" => (words.produce()?, 5),
        "load" => (words.load()?, 5),
        "create-topic" => (words.create_topic()?, usize::MAX),
        _ => return Err("begins with a verb this lab does not know; the console's help lists the actions".into()),
    };
    if words.0.len() > most { Err("has too many arguments".into()) } else { Ok(action) }
}

/// The percent-encoded arguments of an action, such as `1` and `101` in `cut:1:101`, and the cluster whose names they
/// use, if that is known.
struct Arguments<'a>(Vec<&'a str>, Option<&'a ClusterView>);

impl<'a> Arguments<'a> {
    fn word(&self, i: usize, what: &str) -> Result<&'a str, String> {
        self.0.get(i).copied().ok_or_else(|| format!("lacks its {what}"))
    }

    fn directory(&self, fault: DirectoryFault) -> Result<Action, String> {
        Ok(Action::Directory { node: self.node(0)?, directory: self.parse(1, "directory number")?, fault })
    }

    fn damage_files(&self) -> Result<Action, String> {
        let (node, pattern) = (self.node(0)?, self.text(1, "part of a path")?);
        let damage = self.parse(2, "kind of damage (remove, zeros, garbage or truncate)")?;
        Ok(Action::DamageFiles { node, pattern, damage })
    }

    fn change_path(&self) -> Result<Action, String> {
        let change = self.parse(2, "change (remove, empty, cut, flip, backup, older or undo)")?;
        Ok(Action::ChangePath { node: self.node(0)?, path: self.text(1, "path")?, change })
    }

    fn move_replica(&self) -> Result<Action, String> {
        let (node, partition) = (self.node(0)?, self.partition(1)?);
        Ok(Action::MoveReplica { node, partition, directory: self.parse(2, "directory number")? })
    }

    fn remove_log(&self) -> Result<Action, String> {
        let (node, partition) = (self.node(0)?, self.partition(1)?);
        Ok(Action::RemoveLog { node, partition, directory: self.parse(2, "directory number")? })
    }

    fn partition(&self, i: usize) -> Result<TopicPartition, String> {
        let name = self.text(i, "partition")?;
        let partition =
            name.rsplit_once('-').and_then(|(topic, at)| Some(TopicPartition::new(topic, at.parse().ok()?)));
        partition.ok_or_else(|| format!("has {name:?} where a partition belongs"))
    }

    fn reauthenticate(&self) -> Result<Action, String> {
        let (node, user, next_user) = (self.node(0)?, self.text(1, "user")?, self.text(2, "second user")?);
        Ok(Action::Reauthenticate { node, user, next_user })
    }

    fn parse<T: FromStr>(&self, i: usize, what: &str) -> Result<T, String> {
        let word = self.word(i, what)?;
        word.parse().map_err(|_| format!("has {word:?} where a {what} belongs"))
    }

    /// Parses the action's argument at index `i`. Returns `None` if the argument is an empty string, and fails if it is
    /// missing or invalid. The error message refers to the argument by the name in `what`.
    fn optional<T: FromStr>(&self, i: usize, what: &str) -> Result<Option<T>, String> {
        if self.word(i, what)?.is_empty() { Ok(None) } else { self.parse(i, what).map(Some) }
    }

    fn text(&self, i: usize, what: &str) -> Result<String, String> {
        unescape(self.word(i, what)?)
    }

    fn node(&self, i: usize) -> Result<NodeId, String> {
        node_named(self.word(i, "node")?, self.1)
    }

    /// Parses the first argument as a producer. An empty one leaves the choice to the simulator.
    fn producer(&self) -> Result<Option<NodeId>, String> {
        if self.word(0, "producer")?.is_empty() { Ok(None) } else { self.node(0).map(Some) }
    }

    /// Percent-decodes the arguments from index `from` onwards, and parses them with `parse`, for example as a consumer
    /// or admin command.
    fn command<T>(&self, from: usize, parse: fn(&[&str]) -> Result<T, String>) -> Result<T, String> {
        let words = self.0.iter().skip(from).map(|word| unescape(word)).collect::<Result<Vec<_>, _>>()?;
        parse(&words.iter().map(String::as_str).collect::<Vec<_>>())
    }

    fn produce(&self) -> Result<Action, String> {
        let key = match self.word(3, "key")? {
            "" => None,
            key => Some(unescape(key.strip_prefix('=').ok_or("has a key that does not begin with =")?)?),
        };
        Ok(Action::Produce {
            producer: self.producer()?,
            topic: self.text(1, "topic")?,
            partition: self.optional(2, "partition")?,
            key,
            value: self.text(4, "value")?,
        })
    }

    fn cut(&self) -> Result<Action, String> {
        let one_way = match self.0.get(2) {
            None => false,
            Some(&"one-way") => true,
            Some(other) => return Err(format!("has {other:?} where only one-way is allowed")),
        };
        Ok(Action::Cut { a: self.node(0)?, b: self.node(1)?, one_way })
    }

    fn load(&self) -> Result<Action, String> {
        let (producer, topic) = (self.producer()?, self.text(1, "topic")?);
        let (records_per_second, size_bytes) = (self.parse(2, "rate")?, self.parse(3, "size")?);
        check_load([(records_per_second, size_bytes)])?;
        Ok(Action::Load { producer, topic, records_per_second, size_bytes, keys: self.parse(4, "number of keys")? })
    }

    fn create_topic(&self) -> Result<Action, String> {
        let config = |config: &&str| {
            let (key, value) = config.split_once('=').ok_or("has a configuration without =")?;
            Ok((unescape(key)?, unescape(value)?))
        };
        Ok(Action::CreateTopic {
            topic: self.text(0, "topic")?,
            partitions: self.parse(1, "number of partitions")?,
            replication_factor: self.parse(2, "replication factor")?,
            configs: self.0.iter().skip(3).map(config).collect::<Result<_, String>>()?,
        })
    }
}

/// Percent-encodes `text` so that it can be an argument of an action in a shareable link. Only ASCII letters, digits,
/// hyphens, underscores, periods and commas are left unchanged.
pub(super) fn escape(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b',');
    utf8_percent_encode(text, ESCAPED).collect()
}

/// Decodes percent-encoded text, such as an argument of a simulator action. An error message continues the words "the
/// action", as in "has text that is not UTF-8".
pub fn unescape(text: &str) -> Result<String, String> {
    // The library would keep such a `%` as text, and so hide a damaged link.
    let is_escape = |rest: &str| rest.get(..2).is_some_and(|digits| digits.bytes().all(|it| it.is_ascii_hexdigit()));
    if !text.split('%').skip(1).all(is_escape) {
        return Err("has a % that is not followed by two hexadecimal digits".into());
    }
    percent_decode_str(text).decode_utf8().map(String::from).map_err(|_| "has text that is not UTF-8".into())
}

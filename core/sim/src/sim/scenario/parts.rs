//! The named components of a scenario: topics, producers, consumers, brokers, and scheduled traffic and faults.
//!
//! `producer P1 acks=0` is equivalent to `producer P1` followed by `P1.acks=0`.

use lab_client::client::{ClientConfig, ConsumerConfig};
use lab_common::id::NodeId;
use lab_protocol::config::table::{self, Scope};
use lab_runtime::machine::Time;

use super::{Load, Scenario, ScheduledFault, TopicSpec, Traffic, lines::canonical, options::node_setting};
use crate::sim::{
    action::{read_action, split_actions},
    limits::{MAX_TOPIC_PARTITIONS, MAX_TRAFFIC_STATEMENTS, check_duration},
};

/// Refers to a topic, client, broker, database table or queue of a scenario. A `usize` is an index into the scenario's
/// list of that kind. A queue needs no index, because it has no settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Topic(usize),
    Client(usize),
    Broker(NodeId),
    Table(usize),
    Queue,
}

/// The simulated time at which generated traffic starts unless the scenario sets `from`. By then the cluster is up and
/// its topics exist.
pub(super) const TRAFFIC_FROM: Time = Time::from_ms(4000);

impl Scenario {
    /// Applies a scenario statement such as `topic orders partitions=3`, given as `kind`, `name` and `settings`. `kind`
    /// is `topic`, `producer`, `consumer`, `application`, `table`, `queue` or `broker`. If `name` is new, it is added
    /// to the scenario first, except that brokers must already exist.
    pub(super) fn add_part(&mut self, kind: &str, name: &str, settings: &[&str]) -> Result<(), String> {
        let part = match (self.part(name), kind) {
            (Some(part), _) if self.kind_of(part) == kind => part,
            (Some(part), _) => {
                return Err(format!("{name} is already a {}; give the {kind} another name", self.kind_of(part)));
            }
            (None, "topic") => {
                self.topics.push(TopicSpec {
                    name: name.into(),
                    partitions: self.node_config.num_partitions,
                    replication_factor: self.node_config.default_replication_factor,
                    configs: Vec::new(),
                });
                Part::Topic(self.topics.len() - 1)
            }
            (None, "producer") => {
                let id = producer_id(name).ok_or("producers are called P1 to P100")?;
                self.add_client(ClientConfig::Producer(Box::new(self.producer(id, name))))
            }
            (None, "consumer") => {
                let id = consumer_id(name).ok_or("consumers are called A to Z")?;
                let reads_nothing = ConsumerConfig { topics: Vec::new(), ..self.consumer(id, name) };
                self.add_client(ClientConfig::Consumer(Box::new(reads_nothing)))
            }
            (None, "application") => {
                let id = application_id(name).ok_or("applications are called T1 to T9")?;
                self.add_client(ClientConfig::Application(Box::new(self.application(id, name))))
            }
            (None, "table") => Part::Table(self.add_external(kind, name)?),
            (None, "queue") => self.add_external(kind, name).map(|_| Part::Queue)?,
            (None, _) => {
                let most = self.brokers.len();
                return Err(format!("there is no broker {name}; the brokers are 1 to {most}, and brokers=N adds more"));
            }
        };
        let is_unquoted = |steps: &str| {
            !steps.contains(' ')
                && (steps.starts_with(['\'', '‘', '“'])
                    || settings.iter().any(|it| !it.contains('=') || it.starts_with("window=")))
        };
        if settings.iter().filter_map(|setting| setting.strip_prefix("steps=")).any(is_unquoted) {
            return Err("put the processors in straight double quotes, as in steps=\"parse | to payments\"".into());
        }
        settings
            .iter()
            .try_for_each(|setting| pair(setting).and_then(|(key, value)| self.set_of_part(part, key, value)))?;
        match part {
            Part::Client(i) if matches!(&self.clients[i], ClientConfig::Consumer(c) if c.topics.is_empty() && c.pattern.is_none()) => {
                Err(format!("consumer {name} has no subscription; write consumer {name} subscribe=TOPIC"))
            }
            _ => Ok(()),
        }
    }

    fn add_client(&mut self, client: ClientConfig) -> Part {
        self.clients.push(client);
        Part::Client(self.clients.len() - 1)
    }

    pub(super) fn kind_of(&self, part: Part) -> &'static str {
        match part {
            Part::Topic(_) => "topic",
            Part::Client(i) => self.clients[i].kind().name(),
            Part::Broker(_) => "broker",
            Part::Table(_) => "table",
            Part::Queue => "queue",
        }
    }

    pub(super) fn part(&self, name: &str) -> Option<Part> {
        let client = || self.clients.iter().position(|c| c.name() == name).map(Part::Client);
        let broker = || self.brokers.iter().copied().find(|id| id.to_string() == name).map(Part::Broker);
        let topic = || self.topics.iter().position(|t| t.name == name).map(Part::Topic);
        let table = || self.tables.iter().position(|t| t.name == name).map(Part::Table);
        let queue = || self.queues.iter().any(|queue| queue == name).then_some(Part::Queue);
        client().or_else(broker).or_else(topic).or_else(table).or_else(queue)
    }

    /// Splits a key such as `P1.acks` into the topic, client or broker that it refers to (`P1`) and the setting name
    /// (`acks`). Tries splitting at each dot in turn, since names may contain dots too. Returns `None` if no prefix
    /// names a topic, client or broker.
    pub(super) fn part_and_key<'a>(&self, key: &'a str) -> Option<(Part, &'a str)> {
        key.match_indices('.').find_map(|(dot, _)| Some((self.part(&key[..dot])?, &key[dot + 1..])))
    }

    pub(super) fn set_of_part(&mut self, part: Part, key: &str, value: &str) -> Result<(), String> {
        match part {
            Part::Topic(i) => self.set_of_topic(i, key, value),
            Part::Client(i) if key == "runs" && self.clients[i].kind().reads() => {
                let id = self.clients[i].id();
                self.spare.retain(|spare| *spare != id);
                match canonical(key, value) {
                    "now" => {}
                    "later" => self.spare.push(id),
                    _ => return Err(format!("runs={value}: expected now or later")),
                }
                Ok(())
            }
            Part::Client(i) => self.set_of_client(i, key, value),
            Part::Table(i) => self.set_of_table(i, key, value),
            Part::Queue => Err(format!("a queue has no setting {key}; prefetch belongs to the application")),
            Part::Broker(id) if super::IDENTITY_KEYS.contains(&key) => self.set_identity(id, key, value),
            Part::Broker(id) => {
                let (canonical, field) = node_setting(key, value)?;
                // A synonym keeps its name and its unit, because its precedence depends on them.
                let value = if field.name == key { canonical } else { value.into() };
                self.of_one_broker.push((id, key.into(), value));
                Ok(())
            }
        }
    }

    pub(super) fn set_of_topic(&mut self, topic: usize, key: &str, value: &str) -> Result<(), String> {
        let most = self.brokers.len() as u64;
        let number = |what: &str| value.parse::<u64>().map_err(|_| format!("{key}={value} is not a number of {what}"));
        let topic = &mut self.topics[topic];
        match key {
            "partitions" | "rf" if number(if key == "rf" { "replicas" } else { "partitions" })? == 0 => {
                return Err(format!("{key}=0: write at least 1"));
            }
            "partitions" if number("partitions")? > MAX_TOPIC_PARTITIONS => {
                return Err(format!("{key}={value}: at most {MAX_TOPIC_PARTITIONS} can be displayed"));
            }
            "partitions" => topic.partitions = number("partitions")? as i32,
            "rf" if number("replicas")? > most => {
                return Err(format!(
                    "rf={value} needs that many brokers, but there are {most}; write brokers={value} above"
                ));
            }
            "rf" => topic.replication_factor = number("replicas")? as i16,
            _ => {
                let known = table::key(Scope::Topic, key).ok_or_else(|| {
                    format!("a topic has no setting {key}; write partitions, rf or a topic config such as retention.ms")
                })?;
                let value = known.parse(value)?;
                topic.configs.retain(|(known, _)| known != key);
                topic.configs.push((key.into(), value));
            }
        }
        Ok(())
    }

    pub(super) fn remove_client(&mut self, name: &str) -> Result<(), String> {
        let id = match self.part(name) {
            Some(Part::Client(i)) => self.clients.remove(i).id(),
            _ => return Err(format!("without={name}: there is no such client")),
        };
        self.spare.retain(|spare| *spare != id);
        self.loads.retain(|load| load.producer != id);
        self.traffic.retain(|traffic| {
            traffic.topic != name && (traffic.producers.is_empty() || traffic.producers.iter().any(|p| *p != id))
        });
        self.traffic.iter_mut().for_each(|traffic| traffic.producers.retain(|p| *p != id));
        Ok(())
    }

    /// Adds a slow stream of generated records to `topic`. `settings` holds the `KEY=VALUE` words of the scenario's
    /// `traffic` statement. For example, `every=400 by="P1,P2"` makes producers P1 and P2 take turns, with one record
    /// every 400 ms.
    pub(super) fn add_traffic(&mut self, topic: &str, settings: &[&str]) -> Result<(), String> {
        if self.traffic.len() == MAX_TRAFFIC_STATEMENTS {
            return Err(format!("there is too much traffic; write at most {MAX_TRAFFIC_STATEMENTS} such statements"));
        }
        let mut traffic = Traffic {
            from: TRAFFIC_FROM,
            every_ms: 1000,
            producers: self.producers().map(|p| p.id).collect(),
            topic: topic.into(),
            keys: Vec::new(),
            values: Vec::new(),
            records: Vec::new(),
        };
        for setting in settings {
            match pair(setting)? {
                ("from", ms) => traffic.from = Time::from_ms(number(setting, ms)?),
                ("every", ms) => traffic.every_ms = number::<u64>(setting, ms)?.max(1),
                ("by", names) => traffic.producers = self.producers_called(names)?,
                ("values", values) => {
                    let values = values.split(',').map(str::trim).filter(|value| !value.is_empty());
                    traffic.values = values.map(String::from).collect();
                }
                ("records", records) => {
                    let records = records.split(';').map(str::trim).filter(|record| !record.is_empty());
                    traffic.records = records.map(String::from).collect();
                }
                ("keys", keys) => {
                    traffic.keys = match keys.parse::<usize>() {
                        Ok(count) => (0..count.min(10_000)).map(|i| format!("key-{i}")).collect(),
                        Err(_) => keys.split(',').map(|key| key.trim().into()).collect(),
                    }
                }
                _ => {
                    return Err(format!(
                        "traffic has no setting {setting}; it has every=MS, keys, values, records, by=PRODUCER, from=MS"
                    ));
                }
            }
        }
        if self.direct_receiver(topic).is_some() {
            traffic.producers.clear();
        } else if traffic.producers.is_empty() {
            return Err(NO_PRODUCER.into());
        }
        self.traffic.push(traffic);
        Ok(())
    }

    /// Adds a steady stream of generated records to `topic`, from a statement such as `load orders rate=1000 size=100
    /// keys=1000 by=P1`. `settings` holds the statement's `KEY=VALUE` words.
    pub(super) fn add_load(&mut self, topic: &str, settings: &[&str]) -> Result<(), String> {
        let mut load = Load {
            from: TRAFFIC_FROM,
            producer: self.producers().next().ok_or(NO_PRODUCER)?.id,
            topic: topic.into(),
            records_per_second: 1000,
            size_bytes: 100,
            keys: 0,
        };
        for setting in settings {
            match pair(setting)? {
                ("from", ms) => load.from = Time::from_ms(number(setting, ms)?),
                ("rate", records) => load.records_per_second = at_most(setting, records, 10_000)?,
                // A record must fit into one request (`max.request.size`).
                ("size", bytes) => load.size_bytes = at_most(setting, bytes, 1_000_000)?,
                ("keys", count) => load.keys = number(setting, count)?,
                ("by", name) => load.producer = self.producers_called(name)?[0],
                _ => {
                    return Err(format!(
                        "load has no setting {setting}; it has rate, size, keys, by=PRODUCER, from=MS"
                    ));
                }
            }
        }
        self.loads.push(load);
        Ok(())
    }

    /// Adds a scheduled fault. `actions` lists alternatives separated by `|`, of which only one runs. Each alternative
    /// is one or more actions separated by `;`. `settings` may give the time as `at=MS`.
    ///
    /// Example: `accident "kill 1 | cut 1 2; cut 1 3" at=9000`.
    pub(super) fn add_scheduled_fault(&mut self, actions: &str, settings: &[&str]) -> Result<(), String> {
        let mut at = self.opens_at;
        for setting in settings {
            match pair(setting)? {
                ("at", ms) => at = Time::from_ms(number(setting, ms)?),
                _ => return Err(format!("an injected fault has no setting {setting}; it has at=MS")),
            }
        }
        let each = |all: &str| split_actions(all, ";").into_iter().map(read_action).collect::<Result<Vec<_>, _>>();
        let one_of = split_actions(actions, "|").into_iter().map(each).collect::<Result<_, _>>()?;
        self.accidents.push(ScheduledFault { at, one_of });
        Ok(())
    }

    fn producers_called(&self, names: &str) -> Result<Vec<NodeId>, String> {
        let id = |name: &str| {
            let found = self.producers().find(|producer| producer.name == name.trim()).map(|producer| producer.id);
            found.ok_or_else(|| format!("there is no producer {name:?}; write producer {name} above"))
        };
        names.split(',').map(id).collect()
    }
}

pub(super) fn set_of_client(client: &mut ClientConfig, key: &str, value: &str) -> Result<(), String> {
    client.set(key, canonical(key, value))?;
    // Read back, because the client clamps most durations itself.
    let is_duration = key.ends_with(".ms") || ["processing", "transaction"].contains(&key);
    client.get(key).parse().ok().filter(|_| is_duration).map_or(Ok(()), |ms| check_duration(key, ms))
}

const NO_PRODUCER: &str = "there is no producer; write a line such as producer P1 above";

/// Returns the node that `word` stands for in an action: its ID, or the name of a client, such as `P1`, `A` or `T1`.
pub(crate) fn parse_node(word: &str) -> Option<NodeId> {
    let client = || producer_id(word).or_else(|| consumer_id(word)).or_else(|| application_id(word));
    word.parse().ok().or_else(client).map(NodeId)
}

/// Maps a producer name from `P1` to `P100` to its node id, starting at 1001, or returns `None` for any other name. The
/// mapping must not change, because shared URLs, lessons and runs reproduced from a seed refer to clients by id.
fn producer_id(name: &str) -> Option<i32> {
    (1..=100).find(|i| name == format!("P{i}")).map(|i| 1000 + i)
}

/// Maps a consumer name from `A` to `Z` to its node id, starting at 1101. Returns `None` for any other name.
fn consumer_id(name: &str) -> Option<i32> {
    let letter = ('A'..='Z').position(|letter| name == letter.to_string())?;
    Some(1101 + letter as i32)
}

/// Maps an application name from `T1` to `T9` to its node id, starting at 1201. Returns `None` for any other name.
fn application_id(name: &str) -> Option<i32> {
    (1..=9).find(|i| name == format!("T{i}")).map(|i| 1200 + i)
}

pub(super) fn pair(setting: &str) -> Result<(&str, &str), String> {
    setting.split_once('=').ok_or_else(|| format!("{setting:?} has no value; write KEY=VALUE"))
}

fn at_most(setting: &str, value: &str, most: u32) -> Result<u32, String> {
    let number = number(setting, value)?;
    if number > most { Err(format!("{setting} is too large; write at most {most}")) } else { Ok(number) }
}

fn number<T: std::str::FromStr>(setting: &str, value: &str) -> Result<T, String> {
    value.parse().map_err(|_| format!("{setting}: expected a number"))
}

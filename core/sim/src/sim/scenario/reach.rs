//! Finds the settings without a prefix that do not reach everything that they seem to describe.
//!
//! Such a setting applies to the topics or clients above it, or to the nodes until a later statement resets it. Released
//! links and files rely on that order and must still open, so these settings are reported, not rejected.

use lab_client::client::{ClientConfig, client_settings};
use lab_common::sorted::SortedMap;
use lab_protocol::config::{
    fields::field,
    table::{self, Scope},
};

use super::{
    Scenario, ScenarioError, TopicSpec,
    text::{self, Statement},
    topic_defaults::broker_key,
};

/// Follows the statements of a scenario while they are applied.
#[derive(Default)]
pub(super) struct Reach {
    /// The number of statements so far.
    position: usize,
    /// The number of topics and clients so far.
    components: usize,
    /// The position of the statement that declared each topic or client.
    declared_at: SortedMap<String, usize>,
    /// The keys that each topic or client has been given by name since it was declared.
    own_keys: SortedMap<String, Vec<String>>,
    on_components: Vec<ComponentSetting>,
    on_nodes: Vec<NodeSetting>,
    found: Vec<ScenarioError>,
}

/// A statement that has set `key` on the topics or clients above it.
struct ComponentSetting {
    statement: Statement,
    position: usize,
    key: String,
}

/// A statement that has given the broker config `name` a `value`.
struct NodeSetting {
    statement: Statement,
    name: &'static str,
    value: String,
}

impl Reach {
    /// Records `statement`, which was the last to be applied to `scenario`.
    pub(super) fn observe(&mut self, scenario: &Scenario, statement: &Statement) {
        self.position += 1;
        for reset in self.on_nodes.extract_if(.., |it| scenario.node_value(it.name) != it.value) {
            let why = format!("{} is overridden by {}; move it below that", reset.statement.text, statement.text);
            self.found.push(reset.statement.error(why));
        }

        let components = scenario.topics.len() + scenario.clients.len();
        match &text::words(&statement.text)[..] {
            [option] => self.observe_option(scenario, statement, option),
            [_, name, settings @ ..] if is_declaration(statement) => {
                if components > self.components {
                    self.declared_at.insert(name.clone(), self.position);
                    self.own_keys.remove(name);
                }
                let keys = settings.iter().filter_map(|setting| Some(setting.split_once('=')?.0.to_owned()));
                self.own_keys.entry(name.clone()).or_default().extend(keys);
            }
            _ => {}
        }
        self.components = components;
    }

    /// Describes the settings that fall short in the finished `scenario`.
    pub(super) fn finish(mut self, scenario: &Scenario) -> Vec<ScenarioError> {
        for setting in &self.on_components {
            if let Some(name) = self.first_missed(scenario, setting) {
                let ComponentSetting { statement, key, .. } = setting;
                self.found.push(statement.error(format!(
                    "{} applies only to what is declared above it, and not to {name}; move it below {name}, or give \
                     {name} its own {key}",
                    statement.text
                )));
            }
        }
        self.found
    }

    fn observe_option(&mut self, scenario: &Scenario, statement: &Statement, option: &str) {
        let (written, value) = option.split_once('=').unwrap_or((option, ""));
        let key = match written {
            "min" => "min.insync.replicas",
            "linger" => "linger.ms",
            "static" => "group.instance.id",
            key => key,
        };
        if let Some((_, own)) = scenario.part_and_key(written) {
            let name = &written[..written.len() - own.len() - 1];
            return self.own_keys.entry(name.into()).or_default().push(own.into());
        }

        let is_topic_key = ["partitions", "rf"].contains(&key) || table::key(Scope::Topic, key).is_some();
        let is_security_key = Scenario::is_client_security_option(key);
        let has_key = |client: &ClientConfig| is_security_key || client.settings().contains(&key);
        let mut no_effect = |why: &str| {
            self.found.push(statement.error(format!("{} has no effect, because {why}", statement.text)));
        };
        let on_nodes = |name| NodeSetting { statement: statement.clone(), name, value: scenario.node_value(name) };

        if is_topic_key && scenario.topics.is_empty() {
            // A count has been adjusted to its limits, so only a config can have been rejected.
            let is_config = table::key(Scope::Topic, key).is_some();
            let outcome = if is_config { scenario.clone().set_topic_default(key, value) } else { Ok(()) };
            match outcome {
                Ok(()) => self.on_nodes.extend(broker_key(key).map(on_nodes)),
                Err(why) => no_effect(&why),
            }
        } else if !is_topic_key && !is_security_key && client_settings().all(|known| known != key) {
            self.on_nodes.extend(field(key).map(|field| on_nodes(field.name)));
        } else if is_topic_key || scenario.clients.iter().any(has_key) {
            let setting = ComponentSetting { statement: statement.clone(), position: self.position, key: key.into() };
            self.on_components.push(setting);
        } else {
            no_effect("no client above it has that setting; move it below the clients that it is meant for");
        }
    }

    /// Returns the first topic or client below `setting` that would differ if the setting were the last statement,
    /// unless it has its own value.
    fn first_missed<'a>(&self, scenario: &'a Scenario, setting: &ComponentSetting) -> Option<&'a str> {
        let is_left_out = |name: &str| {
            self.declared_at.get(name).is_some_and(|at| *at > setting.position)
                && self.own_keys.get(name).is_none_or(|keys| !keys.contains(&setting.key))
        };
        if !self.declared_at.keys().any(|name| is_left_out(name)) {
            return None;
        }

        // If a later client rejects the setting, it was not meant for that one.
        let mut moved = scenario.clone();
        moved.apply_statement(&setting.statement.text).ok()?;

        let value_in = |scenario: &Scenario, topic: &TopicSpec| {
            scenario.of_topic(topic).into_iter().find(|choice| choice.key == setting.key).map(|choice| choice.value)
        };
        for (topic, other) in scenario.topics.iter().zip(&moved.topics) {
            if is_left_out(&topic.name) && topic != other && value_in(scenario, topic) != value_in(&moved, other) {
                return Some(&topic.name);
            }
        }
        let mut clients = scenario.clients.iter().zip(&moved.clients);
        clients.find(|(client, other)| is_left_out(client.name()) && client != other).map(|(client, _)| client.name())
    }
}

/// Whether `statement` declares or changes a topic or a client.
fn is_declaration(statement: &Statement) -> bool {
    matches!(statement.text.split_whitespace().next(), Some("topic" | "producer" | "consumer" | "application"))
}

//! Finds the numbers that a scenario does not use as they are written, because they are beyond a limit.
//!
//! Released links and files have such numbers and must still open, so they are adjusted and reported, not rejected.
//! Each number is read back from the scenario, which also reveals the limits that the clients apply themselves.

use lab_common::order::Order;
use lab_protocol::config::fields::field;

use super::{Scenario, ScenarioError, parts::Part, reach::Reach, text};

impl Scenario {
    /// Builds a scenario from the statements in `text`, and describes each number that was adjusted and each setting
    /// that does not reach everything that it seems to describe.
    pub(super) fn read_with_adjustments(text: &str) -> Result<(Self, Vec<ScenarioError>), ScenarioError> {
        let mut found = Vec::new();
        let mut reach = Reach::default();
        let scenario = Self::read_statements(text, &mut |scenario, statement| {
            found.extend(scenario.adjustments(&statement.text).into_iter().map(|why| statement.error(why)));
            reach.observe(scenario, statement);
        })?;

        found.extend(reach.finish(&scenario));
        found.order_by_key(|warning| warning.line);
        Ok((scenario, found))
    }

    /// Returns a warning for each setting that does not take effect as it is written.
    #[doc(hidden)]
    pub fn setting_warnings(&self) -> Vec<String> {
        let found = Self::read_with_adjustments(&self.name).into_iter().flat_map(|(_, found)| found);
        found.map(|warning| warning.why).collect()
    }

    /// Describes the adjusted numbers of `statement`, which was the last to be applied.
    fn adjustments(&self, statement: &str) -> Vec<String> {
        let words = text::words(statement);
        let (subject, settings) = words.split_at(if words.len() > 1 { 2 } else { 0 });
        let settings: Vec<_> = settings.iter().filter_map(|setting| setting.split_once('=')).collect();
        let adjustment = |(at, (key, value)): (usize, &(&str, &str))| {
            let is_last = settings[at + 1..].iter().all(|(later, _)| later != key);
            let written = value.parse::<u64>().ok().filter(|_| is_last)?;
            let used = self.number_in_use(subject, key).filter(|used| *used != written)?;
            let (side, bound) = if used < written { ("large", "most") } else { ("small", "least") };
            Some(format!("{key}={value} is too {side}, and counts as {used}; write at {bound} {used}"))
        };
        settings.iter().enumerate().filter_map(adjustment).collect()
    }

    /// Returns the value of the setting `key`, if it is a number that may be adjusted. `subject` is the statement's
    /// kind and name, or empty for a statement of the form `KEY=VALUE`.
    fn number_in_use(&self, subject: &[String], key: &str) -> Option<u64> {
        let of_client = |part, key| match part {
            Part::Client(i) => self.clients[i].get(key).parse().ok(),
            _ => None,
        };
        let of_clients = |key| self.clients.iter().filter_map(|client| client.get(key).parse().ok()).min();
        let topic = self.topics.first();
        match (subject, key) {
            ([kind, _], "every") if kind == "traffic" => Some(self.traffic.last()?.every_ms),
            ([kind, _], "keys") if kind == "traffic" => Some(self.traffic.last()?.keys.len() as u64),
            ([kind, name], _) => of_client(self.part(name).filter(|part| self.kind_of(*part) == kind)?, key),
            (_, "brokers") => Some(self.brokers.len() as u64),
            (_, "controllers") => Some(self.controllers.len() as u64),
            (_, "partitions") => Some(topic.map_or(self.node_config.num_partitions, |it| it.partitions) as u64),
            (_, "rf") => {
                Some(topic.map_or(self.node_config.default_replication_factor, |it| it.replication_factor) as u64)
            }
            (_, "linger") => of_clients("linger.ms"),
            _ => match self.part_and_key(key) {
                Some((part, key)) => of_client(part, key),
                None if is_for_nodes(key) => field(key)?.get(&self.node_config).parse().ok(),
                None => of_clients(key),
            },
        }
    }
}

/// Whether `key` applies to the nodes when it has no prefix. A key that topics or clients have too applies to those.
fn is_for_nodes(key: &str) -> bool {
    use lab_protocol::config::table::{Scope, key as known};
    known(Scope::Topic, key).is_none() && lab_client::client::client_settings().all(|setting| setting != key)
}

#[cfg(test)]
mod tests {
    use super::{super::Draft, *};
    use crate::sim::Session;

    #[test]
    fn an_adjusted_number_is_reported_and_its_link_still_opens() {
        for (statement, written, used) in [
            ("traffic orders keys=", "10001", "10000"),
            ("traffic orders every=5 every=", "0", "1"),
            ("P1.linger.ms=", "9223372036854775808", "2147483647"),
            ("linger=", "2147483648", "2147483647"),
            ("producer P1 batch.size=", "2000000", "1048576"),
            ("max.poll.records=", "0", "1"),
            ("request.timeout.ms=", "0", "1"),
            ("brokers=", "0", "1"),
            ("controllers=", "0", "1"),
            ("partitions=", "101", "100"),
            ("rf=", "4", "3"),
        ] {
            let [beyond, within] = [written, used].map(|number| format!("sandbox,{statement}{number}"));
            let session = Session::from_link(&Session::new(&beyond, 7).to_link()).unwrap();
            let (adjusted, exact) = (Scenario::parse(&session.scenario).unwrap(), Scenario::parse(&within).unwrap());
            assert_eq!(Scenario { name: within.clone(), ..adjusted.clone() }, exact);
            let warnings = adjusted.warnings();
            assert!(matches!(&warnings[..], [one] if one.contains(&format!("counts as {used};"))), "{warnings:?}");
            assert_eq!(exact.warnings(), Vec::<String>::new());
            assert!(Draft::new(&beyond).wrong().is_some_and(|why| why.ends_with(&warnings[0])), "{beyond}");
        }
    }

    #[test]
    fn no_built_in_scenario_has_an_adjusted_number() {
        for (name, _) in super::super::scenarios() {
            let text = super::super::library::text_of(name).unwrap();
            assert_eq!(Scenario::read_with_adjustments(text).unwrap().1, [], "{name}");
        }
    }
}

//! Tries one configuration change on many seeds, to separate its effect from chance.

use lab_common::id::NodeId;
use lab_protocol::config::table::{self, Scope};
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand},
    machine::Time,
    view::Action,
};

use super::{
    Outcome, Scenario, Session, World,
    scenario::{normalize, parse_node},
    timeline::Timeline,
};

/// How long each run of a what-if experiment continues after its last action, in simulated time. This lets broker
/// sessions expire and new leaders be elected before the runs are compared.
const AFTERMATH_MS: u64 = 20_000;

/// An experiment that runs a scenario with and without one changed setting. Both runs replay a session's actions at the
/// same simulated times, skipping any that no longer apply.
#[derive(Clone, Debug)]
pub struct WhatIf {
    as_it_is: Scenario,
    changed: Scenario,
    actions: Vec<(Time, Action)>,
    /// The actions for the run with the changed setting. They equal `actions`, except that an action that changes the
    /// same setting uses the new value.
    overruled: Vec<(Time, Action)>,
    until: Time,
}

impl WhatIf {
    /// Prepares to compare `session` with and without `setting`, given in scenario syntax such as
    /// `min.insync.replicas=1`. Both runs end at the session's playback position, or 20 seconds after its last action
    /// if that is later.
    ///
    /// # Errors
    /// Fails if the setting does not exist or changes nothing.
    pub fn new(session: &Session, setting: &str) -> Result<Self, String> {
        let as_it_is = Scenario::parse(&session.scenario)?;
        let (changed, overruled) = with_setting(&as_it_is, &session.actions, setting)?;
        let settled = session.actions.last().map_or(Time::ZERO, |(at, _)| at.plus_ms(AFTERMATH_MS));
        let until = session.cursor.max(settled);
        Ok(Self { as_it_is, changed, actions: session.actions.clone(), overruled, until })
    }

    /// Runs the scenario twice with `seed`, and returns the metrics as `[without the changed setting, with it]`.
    pub fn run(&self, seed: u64) -> [Outcome; 2] {
        [(&self.as_it_is, &self.actions), (&self.changed, &self.overruled)].map(|(scenario, actions)| {
            let mut timeline = Timeline::of(World::new(scenario.clone(), seed), actions.clone());
            timeline.seek(self.until);
            Outcome::of(timeline.world())
        })
    }
}

/// Returns a copy of `actions` that cannot undo `setting`, given as `KEY=VALUE`. Any action that sets `KEY`, such as
/// `configure` or `kafka-configs --add-config`, is rewritten to use `VALUE`.
fn override_in_actions(actions: &[(Time, Action)], setting: &str) -> Vec<(Time, Action)> {
    let setting = normalize(setting);
    let Some((whole, new)) = setting.split_once('=') else { return actions.to_vec() };
    // `orders.retention.ms` applies to one topic, and `P1.acks` to one client. `log.retention.ms` is a broker setting,
    // which topic settings override.
    let is_setting_of = |name: &str, key: &str| {
        let owner = whole.strip_suffix(key).and_then(|rest| rest.strip_suffix('.'));
        whole == key || owner == Some(name) && table::key(Scope::Broker, whole).is_none()
    };
    let is_setting_of_client = |node: NodeId, key: &str| {
        let owner = whole.strip_suffix(key).and_then(|rest| parse_node(rest.strip_suffix('.')?));
        whole == key || owner == Some(node)
    };
    let of_topic = |name: &&str| table::key(Scope::Broker, whole).is_none() && whole.ends_with(name);
    let known = table::keys(Scope::Topic).iter().map(|known| known.name);
    let prefix = format!("{}=", known.filter(of_topic).max_by_key(|name| name.len()).unwrap_or(whole));

    let overrule = |(at, action): &(Time, Action)| {
        let mut action = action.clone();
        match &mut action {
            Action::Type { line } if line.contains(&prefix) => *line = with_value(line, &prefix, new),
            Action::Configure { node, key, value } if is_setting_of_client(*node, key) => *value = new.into(),
            Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms } }
                if is_setting_of_client(*consumer, "processing") =>
            {
                *ms = new.parse().ok()?;
            }
            Action::Admin {
                command:
                    AdminCommand::Config { topic: name, key, value } | AdminCommand::GroupConfig { group: name, key, value },
            } if is_setting_of(name, key) => *value = new.into(),
            Action::Admin { command: AdminCommand::Grow { topic, .. } } if is_setting_of(topic, "partitions") => {
                return None;
            }
            Action::CreateTopic { topic, configs, .. } => {
                configs
                    .iter_mut()
                    .filter(|(key, _)| is_setting_of(topic, key))
                    .for_each(|(_, value)| *value = new.into());
            }
            _ => {}
        }
        Some((*at, action))
    };
    actions.iter().filter_map(overrule).collect()
}

/// Returns a command `line` in which `new` follows each `prefix`, such as `retention.ms=`.
fn with_value(line: &str, prefix: &str, new: &str) -> String {
    let mut parts = line.split(prefix);
    let mut changed = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find([',', ' ', ']', '"', '\'']).unwrap_or(part.len());
        changed += &format!("{prefix}{new}{}", &part[end..]);
    }
    changed
}

/// Returns the scenario `before` and its `actions` with `setting` applied throughout. The setting is in scenario
/// syntax, such as `min.insync.replicas=1`.
///
/// # Errors
/// Fails if the setting does not exist or changes nothing.
pub(super) fn with_setting(
    before: &Scenario,
    actions: &[(Time, Action)],
    setting: &str,
) -> Result<(Scenario, Vec<(Time, Action)>), String> {
    let setting = setting.trim();
    let scenario = Scenario::parse(&format!("{},{setting}", before.name))?;
    let overruled = override_in_actions(actions, setting);
    if overruled == actions && *before == (Scenario { name: before.name.clone(), ..scenario.clone() }) {
        return Err(format!("{setting} changes nothing: that is already the current value"));
    }
    Ok((scenario, overruled))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::read_action;

    #[test]
    fn no_control_of_the_map_undoes_a_compared_setting() {
        let cases = [
            ("configure 1001 acks 1", "acks=all", Some("configure 1001 acks all")),
            ("configure 1001 acks 1", "P1.acks=0", Some("configure 1001 acks 0")),
            ("configure 1001 acks 1", "P2.acks=0", Some("configure 1001 acks 1")),
            ("consumer 1101 processing 900", "A.processing=5", Some("consumer 1101 processing 5")),
            (
                "admin config orders min.insync.replicas 1",
                "min.insync.replicas=3",
                Some("admin config orders min.insync.replicas 3"),
            ),
            ("admin config audit retention.ms 1", "orders.retention.ms=3", Some("admin config audit retention.ms 1")),
            (
                "create-topic audit 1 3 min.insync.replicas=1",
                "min.insync.replicas=2",
                Some("create-topic audit 1 3 min.insync.replicas=2"),
            ),
            ("admin grow orders 4", "partitions=2", None),
        ];
        let timed = |line: &str| (Time::ZERO, read_action(line).unwrap());
        for (done, setting, rerun) in cases {
            assert_eq!(
                override_in_actions(&[timed(done)], setting),
                Vec::from_iter(rerun.map(timed)),
                "{done}, {setting}"
            );
        }

        // The scenario has this value already, but the learner has changed it since.
        let session =
            Session { actions: vec![timed("configure 1001 acks 1")], ..Session::new("producer P1 acks=all", 1) };
        assert!(WhatIf::new(&session, "acks=all").is_ok());
    }

    #[test]
    fn a_setting_overrides_its_later_values() {
        let typed = |value| {
            let line =
                format!("kafka-configs --alter --topic orders --add-config retention.ms={value},max.message.bytes=9");
            (Time::from_ms(7), Action::Type { line })
        };
        let config = |value: &str| {
            let (topic, key, value) = ("orders".into(), "retention.ms".into(), value.into());
            (Time::from_ms(9), Action::Admin { command: AdminCommand::Config { topic, key, value } })
        };
        let kill = (Time::from_ms(8), Action::Kill { node: NodeId(1) });
        for setting in ["retention.ms=5", "orders.retention.ms=5"] {
            let changed = override_in_actions(&[typed("1000"), kill.clone(), config("2000")], setting);
            assert_eq!(changed, [typed("5"), kill.clone(), config("5")]);
        }
        let done = [typed("1000"), kill, config("2000")];
        assert_eq!(override_in_actions(&done, "log.retention.ms=5"), done);
    }

    #[test]
    fn a_shorter_session_ends_the_time_without_a_leader_sooner_on_every_seed() {
        let at = Time::from_ms(12_000);
        let mut session = Session::new("sandbox", 1);
        session.actions.push((at, Action::Kill { node: NodeId(1) }));
        session.cursor = at;
        let what_if = WhatIf::new(&session, "broker.session.timeout.ms=3000").unwrap();
        for seed in 1..6 {
            let [before, after] = what_if.run(seed);
            assert!(after.unserved_ms < before.unserved_ms, "seed {seed}: {before:?} {after:?}");
            assert!((2000..5000).contains(&after.unserved_ms), "seed {seed}: {after:?}");
            assert_eq!((before.lost, after.lost), (0, 0), "seed {seed}");
        }
    }

    #[test]
    fn what_changes_nothing_is_rejected() {
        let session = Session::new("sandbox", 1);
        assert!(WhatIf::new(&session, "nonsense=1").is_err());
        assert!(WhatIf::new(&session, "broker.session.timeout.ms=9000").is_err());
    }
}

//! Converts a scenario's security settings to [`Line`]s, which print as the statements that define them.

use lab_client::client::{ClientConfig, SECURITY_SETTINGS};
use lab_protocol::config::table::{self, Scope};

use super::{
    Scenario, SecuritySpec, entity_path,
    statements::{ACL_KEYS, DEFAULT_MECHANISMS, NODE_KEYS, quota_keys},
};
use crate::sim::scenario::{Choice, Line};

fn on_off(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
}

impl SecuritySpec {
    /// Returns the cluster-wide choices, which only a scenario with some security setting offers.
    pub(in crate::sim) fn choices(&self) -> Vec<Choice> {
        if *self == Self::default() {
            return Vec::new();
        }
        let choice = |key: &'static str| {
            let default = table::key(Scope::Broker, key).and_then(|key| key.default);
            let default = default.unwrap_or(if key == "super.users" { "" } else { "false" });
            let value = self.settings.get(key);
            Choice { said: value.is_some(), ..Choice::new(key, value.map_or(default, String::as_str), default) }
        };
        [Choice::new("authorizer", on_off(self.authorizer), "off")].into_iter().chain(NODE_KEYS.map(choice)).collect()
    }

    pub(in crate::sim) fn lines(&self) -> Vec<Line> {
        let mut lines = Vec::new();
        let mut add = |kind, name: &str, choices| lines.push(Line { kind, name: name.into(), choices });
        for listener in &self.listeners {
            let names: Vec<&str> = listener.mechanisms.iter().map(|mechanism| mechanism.name()).collect();
            let mut choices = vec![Choice::always("protocol", listener.protocol.name())];
            choices.extend((!names.is_empty()).then(|| Choice::new("mechanisms", names.join(","), DEFAULT_MECHANISMS)));
            add("listener", &listener.name, choices);
        }
        for user in &self.users {
            let password = Choice::new("password", user.password.expose(), format!("{}-secret", user.name));
            add("user", &user.name, vec![password, Choice::new("scram", on_off(user.has_scram), "on")]);
        }
        if let Some((user, listener)) = &self.console {
            add("console", user, vec![Choice::new("listener", listener, &self.listeners[0].name)]);
        }
        for acl in &self.acls {
            let choice = |key| {
                let (value, default) =
                    (acl.settings.get(key), if ["cluster", "prefixed"].contains(&key) { "off" } else { "" });
                Choice { said: value.is_some(), ..Choice::new(key, value.map_or(default, String::as_str), default) }
            };
            add("acl", &acl.user, ACL_KEYS.map(choice).to_vec());
        }
        for (entity, limits) in &self.quotas {
            let choice = |key| Choice::new(key, limits.get(key).map(f64::to_string).unwrap_or_default(), "");
            let path = entity_path(entity);
            add("quota", &path, quota_keys(&path).iter().copied().map(choice).collect());
        }
        lines
    }
}

impl Scenario {
    /// Returns the security choices of `client`, which it offers only if they can matter.
    pub(in crate::sim) fn security_of_client(&self, client: &ClientConfig) -> Vec<Choice> {
        let default = ClientConfig::Producer(Box::default());
        let own = client.bootstrap().first().and_then(|endpoint| self.security.listener_at(endpoint.port));
        if own.is_none() && client.security() == default.security() {
            return Vec::new();
        }
        let listener = own.map(|own| Choice::new("listener", &own.name, &self.security.listeners[0].name));
        listener
            .into_iter()
            .chain(SECURITY_SETTINGS.map(|key| Choice::new(key, client.get(key), default.get(key))))
            .collect()
    }
}

//! Parses the statements `listener`, `user`, `acl`, `quota` and `console`, and the nodes' security options.

use lab_client::client::{SECURITY_SETTINGS, is_secret_setting};
use lab_common::sorted::SortedMap;
use lab_protocol::{
    acl::{AclBinding, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceKind, WILDCARD},
    config::table::{self, Scope},
    security::{Mechanism, Secret, SecurityProtocol},
};
use lab_server::metadata::quotas::{EntityType, QuotaEntity};

use super::{AclSpec, FIRST_PORT, INTERNAL_LISTENER, ListenerSpec, NODE_PRINCIPAL, Scenario, SecuritySpec, UserSpec};
use crate::sim::scenario::parts::pair;

/// The security settings of brokers and controllers that a scenario sets under Kafka's names.
pub(super) const NODE_KEYS: [&str; 7] = [
    "super.users",
    "allow.everyone.if.no.acl.found",
    "connections.max.reauth.ms",
    "quota.window.num",
    "quota.window.size.seconds",
    "controller.quota.window.num",
    "controller.quota.window.size.seconds",
];

pub(super) const ACL_KEYS: [&str; 7] = ["allow", "deny", "topic", "group", "transactional-id", "cluster", "prefixed"];

const QUOTA_KEYS: [&str; 4] =
    ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];

const IP_QUOTA_KEYS: [&str; 1] = ["connection_creation_rate"];

pub(super) const DEFAULT_MECHANISMS: &str = "SCRAM-SHA-256,PLAIN";

const DEFAULT_ENTITY: &str = "<default>";
const MAX_LISTENERS: usize = 4;
/// Each user's SCRAM credentials take thousands of hashes to compute when the cluster starts.
const MAX_USERS: usize = 16;
const MAX_ACLS: usize = 1000;

type Settings = SortedMap<&'static str, String>;

impl Scenario {
    /// Applies a statement such as `user alice password=secret`, given as `kind`, `name` and `settings`.
    pub(in crate::sim) fn add_security(&mut self, kind: &str, name: &str, settings: &[&str]) -> Result<(), String> {
        let read = |keys: &[&'static str]| read_settings(kind, settings, keys);
        let had_listeners = self.security.has_listeners();
        match kind {
            "listener" => self.security.add_listener(name, &read(&["protocol", "mechanisms"])?)?,
            "user" => self.security.add_user(name, &read(&["password", "scram"])?)?,
            "acl" => self.security.add_acl(name, read(&ACL_KEYS)?)?,
            "quota" => self.security.add_quota(name, &read(quota_keys(name))?)?,
            _ => {
                let named =
                    read(&["listener"])?.get("listener").map(|name| self.security.listener(name)).transpose()?;
                let listener = named.or(self.security.listeners.first());
                self.security.login_on(listener, name)?;
                self.security.console = listener.map(|listener| (name.to_owned(), listener.name.clone()));
            }
        }
        if self.security.has_listeners() && !had_listeners {
            let bootstrap = self.bootstrap();
            self.clients.iter_mut().for_each(|client| client.set_bootstrap(bootstrap.clone()));
        }
        Ok(())
    }

    /// Whether `key=VALUE` is a statement for [`Self::set_security_option`].
    pub(in crate::sim) fn is_security_option(key: &str) -> bool {
        NODE_KEYS.contains(&key) || key == "authorizer" || Self::is_client_security_option(key)
    }

    /// Whether `key` is a security setting that every kind of client has.
    pub(in crate::sim) fn is_client_security_option(key: &str) -> bool {
        SECURITY_SETTINGS.contains(&key) || is_secret_setting(key) || ["listener", "user"].contains(&key)
    }

    /// Applies a security setting to all nodes, or to all clients.
    pub(in crate::sim) fn set_security_option(&mut self, key: &str, value: &str) -> Result<(), String> {
        if key == "authorizer" {
            self.security.authorizer = switch(key, value)?;
            return Ok(());
        }
        let Some(key) = NODE_KEYS.into_iter().find(|known| *known == key) else {
            return (0..self.clients.len()).try_for_each(|index| self.set_of_client(index, key, value));
        };
        let known = table::key(Scope::Broker, key);
        let value = match known {
            Some(known) => known.parse(value)?,
            None if key == "super.users" => value.into(),
            None => switch(key, value)?.to_string(),
        };
        self.security.settings.insert(key, value);
        let is_malformed = |principal: &&str| !principal.starts_with("User:");
        match self.security.super_users().find(is_malformed) {
            Some(name) => Err(format!("{name:?} is not a principal; write super.users=User:alice;User:bob")),
            None => Ok(()),
        }
    }
}

impl SecuritySpec {
    /// Checks what the statements need of each other.
    pub(in crate::sim) fn check(&self) -> Result<(), String> {
        if self.authorizer && !self.has_listeners() {
            return Err("the authorizer needs a listener for clients; write listener CLIENTS protocol=SASL_SSL".into());
        }
        let count: usize = self.acls.iter().map(|acl| acl.bindings.len()).sum();
        if count > 0 && !self.authorizer {
            return Err("ACLs have no effect without an authorizer; write authorizer=on".into());
        }
        if count > MAX_ACLS {
            return Err(format!("there are too many ACLs; write at most {MAX_ACLS}"));
        }
        Ok(())
    }

    fn add_listener(&mut self, name: &str, settings: &Settings) -> Result<(), String> {
        let name = name.to_ascii_uppercase();
        if !is_word(&name, "_") || [INTERNAL_LISTENER, "CONTROLLER"].contains(&name.as_str()) {
            return Err(format!(
                "a listener cannot be called {name}; use letters, digits and _, and neither {INTERNAL_LISTENER} nor CONTROLLER"
            ));
        }
        let index = self.listeners.iter().position(|known| known.name == name).unwrap_or(self.listeners.len());
        if index == MAX_LISTENERS {
            return Err(format!("there are too many listeners; write at most {MAX_LISTENERS}"));
        }
        let before = self.listeners.get(index);
        let protocol = match settings.get("protocol") {
            Some(text) => SecurityProtocol::from_name(text)
                .ok_or_else(|| format!("protocol={text}: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"))?,
            None => {
                before.map(|it| it.protocol).or(SecurityProtocol::from_name(&name)).unwrap_or(SecurityProtocol::SaslSsl)
            }
        };
        let mechanisms = match (settings.get("mechanisms"), before.filter(|it| it.protocol.uses_sasl())) {
            (None, _) if !protocol.uses_sasl() => Vec::new(),
            (Some(_), _) if !protocol.uses_sasl() => {
                return Err(format!("{} has no SASL; remove mechanisms, or write protocol=SASL_SSL", protocol.name()));
            }
            (None, Some(before)) => before.mechanisms.clone(),
            (list, _) => mechanisms(list.map_or(DEFAULT_MECHANISMS, String::as_str))?,
        };
        let listener = ListenerSpec { name, port: FIRST_PORT + index as u16, protocol, mechanisms };
        put(&mut self.listeners, index, listener);
        Ok(())
    }

    fn add_user(&mut self, name: &str, settings: &Settings) -> Result<(), String> {
        if !is_word(name, "_-.") || NODE_PRINCIPAL.strip_prefix("User:") == Some(name) {
            return Err(format!("a user cannot be called {name:?}; use letters, digits, _, - and ., and not kafka"));
        }
        let index = self.users.iter().position(|user| user.name == name).unwrap_or(self.users.len());
        if index == MAX_USERS {
            return Err(format!("there are too many users; write at most {MAX_USERS}"));
        }
        let new = || UserSpec { name: name.into(), password: Secret::new(format!("{name}-secret")), has_scram: true };
        let mut user = self.users.get(index).cloned().unwrap_or_else(new);
        match settings.get("password") {
            Some(password) if password.is_empty() || password.contains(char::is_control) => {
                return Err(format!("the password of {name} is empty or has control characters"));
            }
            Some(password) => user.password = Secret::new(password),
            None => {}
        }
        user.has_scram = settings.get("scram").map_or(Ok(user.has_scram), |value| switch("scram", value))?;
        put(&mut self.users, index, user);
        Ok(())
    }

    fn add_acl(&mut self, user: &str, settings: Settings) -> Result<(), String> {
        let user = user.strip_prefix("User:").unwrap_or(user);
        if user != WILDCARD && !is_word(user, "_-.") {
            return Err(format!("{user:?} is not a user; write a name, or * for all users"));
        }
        let list = |key: &str| items(settings.get(key).map_or("", String::as_str));
        let is_on = |key: &str| settings.get(key).map_or(Ok(false), |value| switch(key, value));
        let pattern = if is_on("prefixed")? { PatternType::Prefixed } else { PatternType::Literal };
        let kinds = [
            ("topic", ResourceKind::Topic),
            ("group", ResourceKind::Group),
            ("transactional-id", ResourceKind::TransactionalId),
        ];
        let named = kinds.into_iter().flat_map(|(key, kind)| list(key).map(move |name| (kind, pattern, name)));
        let cluster = is_on("cluster")?.then_some((ResourceKind::Cluster, PatternType::Literal, CLUSTER_NAME));
        let mut bindings = Vec::new();
        for (resource_type, pattern_type, name) in named.chain(cluster) {
            for (key, permission) in [("allow", Permission::Allow), ("deny", Permission::Deny)] {
                for operation in list(key).take(MAX_ACLS + 1 - bindings.len()) {
                    let operation: AclOperation = operation.parse()?;
                    let (name, principal, host) = (name.into(), format!("User:{user}"), WILDCARD.into());
                    let acl = AclBinding { resource_type, pattern_type, name, principal, host, operation, permission };
                    acl.validate()?;
                    bindings.push(acl);
                }
            }
        }
        if bindings.is_empty() {
            return Err(format!(
                "an ACL needs operations and a resource, as in acl {user} allow=\"read,describe\" topic=orders"
            ));
        }
        self.acls.push(AclSpec { user: user.into(), settings, bindings });
        Ok(())
    }

    fn add_quota(&mut self, path: &str, settings: &Settings) -> Result<(), String> {
        let entity = entity(path).ok_or_else(|| {
            format!("{path:?} is not a quota entity; write users/NAME, clients/NAME, users/NAME/clients/NAME or ips/<default>")
        })?;
        if settings.is_empty() {
            return Err(format!("the quota has no limit; write quota {path} {}=10000", quota_keys(path)[0]));
        }
        let index = self.quotas.iter().position(|(known, _)| *known == entity).unwrap_or(self.quotas.len());
        let mut limits = self.quotas.get(index).map(|(_, limits)| limits.clone()).unwrap_or_default();
        for (key, value) in settings {
            let (is_whole, kind) = match *key {
                "connection_creation_rate" => (true, "a positive whole number of connections per second"),
                _ if key.ends_with("byte_rate") => (true, "a positive whole number of bytes per second"),
                _ => (false, "a positive number"),
            };
            let is_valid = |limit: &f64| limit.is_finite() && *limit > 0.0 && (!is_whole || limit.fract() == 0.0);
            limits.insert(
                *key,
                value.parse().ok().filter(is_valid).ok_or_else(|| format!("{key}={value}: expected {kind}"))?,
            );
        }
        put(&mut self.quotas, index, (entity, limits));
        Ok(())
    }
}

/// Returns a quota entity as Kafka's documentation writes it, such as `users/alice/clients/<default>`.
pub(in crate::sim) fn entity_path(entity: &QuotaEntity) -> String {
    let part = |(kind, word): (EntityType, &str)| {
        Some(format!("{word}/{}", entity.0.get(&kind)?.as_deref().unwrap_or(DEFAULT_ENTITY)))
    };
    let kinds = [(EntityType::User, "users"), (EntityType::ClientId, "clients"), (EntityType::Ip, "ips")];
    kinds.into_iter().filter_map(part).collect::<Vec<_>>().join("/")
}

/// Returns the quotas that the entity with this `path` can have.
pub(super) fn quota_keys(path: &str) -> &'static [&'static str] {
    if path.starts_with("ips/") { &IP_QUOTA_KEYS } else { &QUOTA_KEYS }
}

fn entity(path: &str) -> Option<QuotaEntity> {
    let parts = match path.split('/').collect::<Vec<_>>()[..] {
        ["users", user] => vec![(EntityType::User, user)],
        ["clients", client] => vec![(EntityType::ClientId, client)],
        ["users", user, "clients", client] => vec![(EntityType::User, user), (EntityType::ClientId, client)],
        // Simulated hosts have no addresses to name.
        ["ips", DEFAULT_ENTITY] => vec![(EntityType::Ip, DEFAULT_ENTITY)],
        _ => return None,
    };
    let part = |(kind, name): (EntityType, &str)| match name {
        DEFAULT_ENTITY => Some((kind, None)),
        name => is_word(name, "_-.").then(|| (kind, Some(name.to_owned()))),
    };
    parts.into_iter().map(part).collect::<Option<_>>().map(QuotaEntity)
}

fn mechanisms(list: &str) -> Result<Vec<Mechanism>, String> {
    let wrong = || format!("mechanisms={list}: expected PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, separated by commas");
    let mut all = Vec::new();
    for name in items(list) {
        let mechanism = Mechanism::from_name(&name.to_ascii_uppercase()).filter(|it| *it != Mechanism::OAuthBearer);
        all.extend(Some(mechanism.ok_or_else(wrong)?).filter(|mechanism| !all.contains(mechanism)));
    }
    if all.is_empty() { Err(wrong()) } else { Ok(all) }
}

/// Reads the `KEY=VALUE` words of a statement of this `kind`, which accepts each of `keys` once.
fn read_settings(kind: &str, words: &[&str], keys: &[&'static str]) -> Result<Settings, String> {
    let mut settings = Settings::new();
    for word in words {
        let (key, value) = pair(word)?;
        let known = keys.iter().find(|known| **known == key);
        let key = known.ok_or_else(|| format!("{kind} has no setting {key}; it has {}", keys.join(", ")))?;
        if settings.insert(key, value.trim().into()).is_some() {
            return Err(format!("{key} is set twice; put a list in double quotes, as in {key}=\"a,b\""));
        }
    }
    Ok(settings)
}

fn switch(key: &str, value: &str) -> Result<bool, String> {
    match value.to_ascii_lowercase().as_str() {
        "on" | "true" => Ok(true),
        "off" | "false" => Ok(false),
        _ => Err(format!("{key}={value}: expected on or off")),
    }
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|item| !item.is_empty())
}

fn is_word(name: &str, marks: &str) -> bool {
    (1..=64).contains(&name.len()) && name.chars().all(|c| c.is_ascii_alphanumeric() || marks.contains(c))
}

/// Replaces the item at `index`, or appends it if that is the end.
fn put<T>(items: &mut Vec<T>, index: usize, item: T) {
    match items.get_mut(index) {
        Some(known) => *known = item,
        None => items.push(item),
    }
}

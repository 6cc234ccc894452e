//! A scenario's listeners, users, ACLs and quotas.
//!
//! ```text
//! listener CLIENTS protocol=SASL_SSL mechanisms="SCRAM-SHA-256,PLAIN"
//! user alice password=alice-secret
//! authorizer=on
//! acl alice allow="write,describe" topic=orders
//! quota users/alice producer_byte_rate=10000
//! console alice
//! producer P1 user=alice
//! ```
//!
//! `statements.rs` parses these, `lines.rs` prints them, and `nodes.rs` turns them into Kafka's own configuration.

mod lines;
mod nodes;
mod statements;
#[cfg(test)]
mod tests;

use lab_common::{id::Endpoint, sorted::SortedMap};
use lab_protocol::{
    acl::AclBinding,
    security::{ClientSecurity, Login, Mechanism, Secret, SecurityProtocol},
};
use lab_server::metadata::quotas::QuotaEntity;

pub(in crate::sim) use self::{
    nodes::{INTERNAL_LISTENER, NODE_PRINCIPAL},
    statements::entity_path,
};
use super::Scenario;

/// The port of the first listener for clients. The nodes use 9092 and 9093 among themselves.
const FIRST_PORT: u16 = 9094;

/// The security settings of a scenario. The default is an open cluster with one PLAINTEXT listener.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SecuritySpec {
    pub(in crate::sim) listeners: Vec<ListenerSpec>,
    pub(in crate::sim) authorizer: bool,
    users: Vec<UserSpec>,
    acls: Vec<AclSpec>,
    quotas: Vec<(QuotaEntity, SortedMap<&'static str, f64>)>,
    /// The user and the listener of the console's tools.
    console: Option<(String, String)>,
    /// The values of `statements::NODE_KEYS`.
    settings: SortedMap<&'static str, String>,
}

/// A listener for clients, which every broker has.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::sim) struct ListenerSpec {
    pub name: String,
    pub port: u16,
    pub protocol: SecurityProtocol,
    /// Empty without SASL.
    pub mechanisms: Vec<Mechanism>,
}

#[derive(Clone, Debug, PartialEq)]
struct UserSpec {
    name: String,
    password: Secret,
    /// Whether the cluster starts with SCRAM credentials for this user.
    has_scram: bool,
}

/// One `acl` statement, and the ACLs that it stands for.
#[derive(Clone, Debug, PartialEq)]
struct AclSpec {
    user: String,
    settings: SortedMap<&'static str, String>,
    bindings: Vec<AclBinding>,
}

impl UserSpec {
    fn login(&self, mechanism: Mechanism) -> Login {
        Login { mechanism, username: self.name.clone(), secret: self.password.clone() }
    }
}

impl SecuritySpec {
    /// Whether the scenario declares listeners, so that clients and nodes use different ones.
    pub(in crate::sim) fn has_listeners(&self) -> bool {
        !self.listeners.is_empty()
    }

    pub(in crate::sim) fn listener_at(&self, port: u16) -> Option<&ListenerSpec> {
        self.listeners.iter().find(|listener| listener.port == port)
    }

    /// Returns the principals in `super.users`, other than that of the nodes.
    pub(in crate::sim) fn super_users(&self) -> impl Iterator<Item = &str> {
        let list = self.settings.get("super.users").map_or("", String::as_str);
        list.split(';').map(str::trim).filter(|principal| !principal.is_empty())
    }

    /// Returns the ACLs with which the cluster starts.
    pub(in crate::sim) fn acl_bindings(&self) -> impl Iterator<Item = &AclBinding> {
        self.acls.iter().flat_map(|acl| &acl.bindings)
    }

    /// Returns the credentials of the user `name` for `mechanism`.
    pub(in crate::sim) fn login_with(&self, mechanism: Mechanism, name: &str) -> Result<Login, String> {
        Ok(self.user(name)?.login(mechanism))
    }

    fn user(&self, name: &str) -> Result<&UserSpec, String> {
        let user = self.users.iter().find(|user| user.name == name);
        user.ok_or_else(|| format!("there is no user {name:?}; write user {name} above"))
    }

    fn listener(&self, name: &str) -> Result<&ListenerSpec, String> {
        let found = self.listeners.iter().find(|listener| listener.name.eq_ignore_ascii_case(name));
        found.ok_or_else(|| format!("there is no listener {name:?}; write listener {name} above"))
    }

    /// Returns the settings with which the user `name` logs in on `listener`, using its first mechanism.
    fn login_on(&self, listener: Option<&ListenerSpec>, name: &str) -> Result<ClientSecurity, String> {
        let user = self.user(name)?;
        let listener = listener.ok_or("there is no listener; write listener CLIENTS protocol=SASL_SSL above")?;
        let mechanism = listener.mechanisms.first().ok_or_else(|| {
            let (own, protocol) = (&listener.name, listener.protocol.name());
            format!("{name} cannot log in on {own}, which uses {protocol}; choose a listener with SASL first")
        })?;
        Ok(ClientSecurity { protocol: listener.protocol, login: Some(user.login(*mechanism)) })
    }
}

impl Scenario {
    /// Returns every broker's address on the listener with this `port`.
    pub(in crate::sim) fn bootstrap_at(&self, port: u16) -> Vec<Endpoint> {
        self.brokers.iter().map(|&id| Endpoint { port, ..super::broker_endpoint(id) }).collect()
    }

    /// Returns the bootstrap servers and the default security settings of the console's tools, and the logins that the
    /// console offers as files.
    pub(in crate::sim) fn console(&self) -> (Vec<Endpoint>, ClientSecurity, Vec<Login>) {
        let spec = &self.security;
        let named = spec.console.as_ref().and_then(|(_, listener)| spec.listener(listener).ok());
        let Some(listener) = named.or(spec.listeners.first()) else {
            return (self.bootstrap(), ClientSecurity::default(), Vec::new());
        };
        let own = spec.console.as_ref().and_then(|(user, _)| spec.login_on(Some(listener), user).ok());
        let logins = spec.users.iter().filter_map(|user| Some(user.login(*listener.mechanisms.first()?)));
        let security = own.unwrap_or(ClientSecurity { protocol: listener.protocol, login: None });
        (self.bootstrap_at(listener.port), security, logins.collect())
    }

    /// Sets a setting of the client at `index`, including `listener` and `user`, which depend on the scenario.
    pub(in crate::sim) fn set_of_client(&mut self, index: usize, key: &str, value: &str) -> Result<(), String> {
        match key {
            "listener" => {
                let bootstrap = self.bootstrap_at(self.security.listener(value)?.port);
                self.clients[index].set_bootstrap(bootstrap);
            }
            "user" => {
                let security = self.security.login_on(self.listener_of(index), value)?;
                self.clients[index].set_security(security);
            }
            _ => {
                super::parts::set_of_client(&mut self.clients[index], key, value)?;
                self.share_setting(index, key)?;
            }
        }
        Ok(())
    }

    /// Returns the listener to which the client at `index` connects when it next starts.
    pub(in crate::sim) fn listener_of(&self, index: usize) -> Option<&ListenerSpec> {
        self.security.listener_at(self.clients[index].bootstrap().first()?.port)
    }
}

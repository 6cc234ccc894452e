//! Turns a scenario's security settings into what a real node has: Kafka's configuration keys, and the users, ACLs and
//! quotas in the metadata with which its storage is formatted.

use lab_common::id::Endpoint;
use lab_protocol::{
    acl::STANDARD_AUTHORIZER,
    config::{AdvertisedListener, NodeConfig},
    security::{Mechanism, jaas, listener::mechanism_key, scram},
};
use lab_server::metadata::{acls, record::MetadataRecord};

use super::SecuritySpec;

/// The listener on which the nodes and the scenario's admin client reach a broker, if clients have their own.
pub(in crate::sim) const INTERNAL_LISTENER: &str = "INTERNAL";

/// The principal of the nodes' modelled TLS certificate. It is always a super user.
pub(in crate::sim) const NODE_PRINCIPAL: &str = "User:kafka";

impl SecuritySpec {
    /// Adds the security settings to the `config` of a broker or a controller.
    pub(in crate::sim) fn configure(&self, config: &mut NodeConfig, is_broker: bool) {
        let mut properties: Vec<(String, String)> =
            self.settings.iter().map(|(key, value)| ((*key).into(), value.clone())).collect();
        let mut set = |key: &str, value: String| properties.push((key.into(), value));
        if self.authorizer {
            set("authorizer.class.name", STANDARD_AUTHORIZER.into());
            set("super.users", self.super_users().chain([NODE_PRINCIPAL]).collect::<Vec<_>>().join(";"));
        }
        if self.has_listeners() {
            let own = if is_broker { INTERNAL_LISTENER } else { "CONTROLLER" };
            let mut all = vec![AdvertisedListener { name: own.into(), endpoint: config.advertised.clone() }];
            let mut protocols = format!("CONTROLLER:SSL,{INTERNAL_LISTENER}:SSL");
            for listener in self.listeners.iter().filter(|_| is_broker) {
                let endpoint = Endpoint { port: listener.port, ..config.advertised.clone() };
                all.push(AdvertisedListener { name: listener.name.clone(), endpoint });
                protocols += &format!(",{}:{}", listener.name, listener.protocol.name());
                let names: Vec<&str> = listener.mechanisms.iter().map(|mechanism| mechanism.name()).collect();
                if !names.is_empty() {
                    set(
                        &format!("listener.name.{}.sasl.enabled.mechanisms", listener.name.to_lowercase()),
                        names.join(","),
                    );
                }
                if listener.mechanisms.contains(&Mechanism::Plain) {
                    set(&mechanism_key(&listener.name, Mechanism::Plain, "sasl.jaas.config"), self.plain_users());
                }
            }
            let urls = all.iter().map(|it| format!("{}://{}", it.name, it.endpoint)).collect::<Vec<_>>().join(",");
            set("listeners", urls.clone());
            set("advertised.listeners", urls);
            set("listener.security.protocol.map", protocols);
            set("controller.listener.names", "CONTROLLER".into());
            set("inter.broker.listener.name", INTERNAL_LISTENER.into());
            config.inter_broker_listener_name = INTERNAL_LISTENER.into();
            if is_broker {
                config.advertised_listeners = all;
            }
        } else if !self.settings.is_empty() {
            // A node with any properties no longer derives this one.
            properties
                .extend(config.static_value("advertised.listeners").map(|it| ("advertised.listeners".into(), it)));
        }
        config.properties.extend(properties);
    }

    /// Returns the metadata records that create the SCRAM credentials, ACLs and quotas of a new cluster.
    pub(in crate::sim) fn bootstrap_records(&self, seed: u64) -> Vec<MetadataRecord> {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut records = Vec::new();
        let is_enabled = |mechanism: &Mechanism| self.listeners.iter().any(|it| it.mechanisms.contains(mechanism));
        for mechanism in [Mechanism::ScramSha256, Mechanism::ScramSha512].into_iter().filter(is_enabled) {
            for user in self.users.iter().filter(|user| user.has_scram) {
                let salt = rng.u128(..).to_be_bytes();
                let record =
                    scram::credential(&user.name, mechanism, user.password.expose(), &salt, scram::MIN_ITERATIONS);
                records.push(record.expect("the user was validated when the scenario was parsed").into());
            }
        }
        records.extend(acls::records(&self.acl_bindings().cloned().collect::<Vec<_>>()));
        for (entity, limits) in &self.quotas {
            records.extend(limits.iter().map(|(key, limit)| MetadataRecord::from(entity.to_record(key, Some(*limit)))));
        }
        records
    }

    /// Returns the `sasl.jaas.config` that lists every user's password for PLAIN.
    fn plain_users(&self) -> String {
        let users =
            self.users.iter().map(|user| format!(" user_{}={}", user.name, jaas::quote(user.password.expose())));
        format!("{} required{};", Mechanism::Plain.login_module(), users.collect::<String>())
    }
}

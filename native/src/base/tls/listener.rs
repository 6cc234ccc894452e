//! The TLS configuration of a node's listeners, which is replaced when a store file or a dynamic setting changes
//! (KIP-226). Established connections are not affected, and a bad update leaves the previous configuration in use.

use std::{
    fmt, fs,
    hash::{DefaultHasher, Hash, Hasher},
    os::unix::fs::PermissionsExt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use lab_common::printable::printable;
use lab_protocol::{
    config::NodeConfig,
    security::{SecurityProtocol, listener},
};
use rustls::{
    ServerConfig, ServerConnection,
    pki_types::{CertificateDer, UnixTime},
};
use tracing::{info, warn};

use super::{
    Connector, Properties, Settings, certificate, config, errors,
    principal::MappingRules,
    store::{Stores, read_file},
    verify::Trust,
};

/// The delay before a rejected update is tried again unchanged, because its certificate may have become valid.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// The TLS listeners that one broker or controller serves or connects to.
#[derive(Debug)]
pub(crate) struct NodeTls {
    listeners: Vec<Arc<ListenerTls>>,
    controller_name: String,
    /// `None` on a controller, which connects only to other controllers.
    inter_broker_name: Option<String>,
}

impl NodeTls {
    /// Reads the stores of a broker or controller that serves the listeners named in `served`.
    pub(crate) fn load(node: &NodeConfig, is_broker: bool, served: &[String]) -> Result<Self, String> {
        let controller_name = listener::controller_listener(&node.properties);
        let inter_broker_name = is_broker.then(|| node.inter_broker_listener_name.clone());
        let only_connected = Some(&controller_name).filter(|name| !served.contains(name));
        let mut listeners = Vec::new();
        for name in served.iter().chain(only_connected) {
            let Some(protocol) = listener::protocol(&node.properties, name).filter(|protocol| protocol.uses_tls())
            else {
                continue;
            };
            let connects = *name == controller_name || inter_broker_name.as_ref() == Some(name);
            let role = Role { protocol, serves: served.contains(name), connects };
            let loaded = ListenerTls::load(name, role, &node.properties);
            listeners.push(Arc::new(loaded.map_err(|why| format!("listener {name}: {why}"))?));
        }
        Ok(Self { listeners, controller_name, inter_broker_name })
    }

    pub(crate) fn is_used(&self) -> bool {
        !self.listeners.is_empty()
    }

    pub(crate) fn listener(&self, name: &str) -> Option<&Arc<ListenerTls>> {
        self.listeners.iter().find(|listener| listener.name == name)
    }

    /// Returns how to connect to a controller or else to a broker, or `None` if that listener does not use TLS.
    pub(crate) fn connector(&self, to_controller: bool) -> Option<Connector> {
        let to_broker = self.inter_broker_name.as_ref().filter(|_| !to_controller);
        self.listener(to_broker.unwrap_or(&self.controller_name))?.state().loaded.connector.clone()
    }

    /// Reloads each listener whose files or settings have changed. `dynamic` is the node's dynamic configuration. This
    /// blocks while it reads and decrypts the stores.
    pub(crate) fn refresh(&self, dynamic: &Properties) {
        self.listeners.iter().for_each(|listener| listener.refresh(dynamic));
    }

    /// Checks that [`Self::refresh`] would accept the stores of each listener whose settings differ with the `proposed`
    /// dynamic configuration. This blocks too, and changes nothing (Kafka: `SslFactory.validateReconfiguration`).
    pub(crate) fn validate(&self, proposed: &Properties) -> Result<(), String> {
        self.listeners.iter().try_for_each(|listener| {
            let settings = listener.settings(proposed);
            let old = Arc::clone(&listener.state().loaded);
            if settings == old.settings {
                return Ok(());
            }
            old.successor(&settings, listener.role)
                .map(drop)
                .map_err(|why| format!("listener {}: {why}", listener.name))
        })
    }
}

/// The TLS configuration of one listener.
pub(crate) struct ListenerTls {
    name: String,
    role: Role,
    /// The settings of `server.properties`.
    properties: Properties,
    rules: MappingRules,
    state: Mutex<State>,
}

#[derive(Clone, Copy)]
struct Role {
    protocol: SecurityProtocol,
    serves: bool,
    /// Whether this node connects to the listener of the same name on other nodes.
    connects: bool,
}

struct State {
    loaded: Arc<Loaded>,
    /// The settings and the hash of the files at the last attempt to load.
    source: (Settings, u64),
    /// When that attempt failed, if it did.
    failed_at: Option<Instant>,
}

struct Loaded {
    settings: Settings,
    stores: Stores,
    server: Option<Arc<ServerConfig>>,
    connector: Option<Connector>,
}

impl ListenerTls {
    fn load(name: &str, role: Role, properties: &Properties) -> Result<Self, String> {
        let settings = Settings::of_listener(properties, name, role.protocol.uses_sasl());
        let files = hash_files(&settings);
        let loaded = Arc::new(Loaded::new(&settings, role)?);
        if let Err(why) = loaded.check_dates().and_then(|()| loaded.check_trusts_itself()) {
            warn!("listener {name}: {}", printable(&why));
        }
        if let Some(path) = settings.get("ssl.keystore.location")
            && fs::metadata(path).is_ok_and(|file| file.permissions().mode() & 0o004 != 0)
        {
            warn!("listener {name}: the key store {} is readable by other users: run chmod 600 on it", printable(path));
        }
        let rules = settings.mapping_rules()?;
        let state = Mutex::new(State { loaded, source: (settings, files), failed_at: None });
        Ok(Self { name: name.to_owned(), role, properties: properties.clone(), rules, state })
    }

    /// Begins the handshake of an accepted connection.
    pub(crate) fn accept(&self) -> Result<ServerConnection, String> {
        let config = self.state().loaded.server.clone().expect("a listener that is served has a server configuration");
        ServerConnection::new(config).map_err(|error| error.to_string())
    }

    /// Returns the principal of a client that presented `chain`, or `None` if TLS does not identify the client (Kafka:
    /// `DefaultKafkaPrincipalBuilder`).
    pub(crate) fn principal(&self, chain: Option<&[CertificateDer<'_>]>) -> Result<Option<String>, String> {
        let Some(own) = chain.and_then(<[_]>::first).filter(|_| !self.role.protocol.uses_sasl()) else {
            return Ok(None);
        };
        let name = certificate::name(&certificate::parse(own)?);
        let user =
            self.rules.apply(&name).ok_or_else(|| format!("no rule in ssl.principal.mapping.rules matches {name}"));
        Ok(Some(format!("User:{}", user?)))
    }

    fn settings(&self, dynamic: &Properties) -> Settings {
        let mut properties = self.properties.clone();
        properties.extend(dynamic.clone().into_iter().filter(|(key, _)| listener::is_store_key(key)));
        Settings::of_listener(&properties, &self.name, self.role.protocol.uses_sasl())
    }

    fn refresh(&self, dynamic: &Properties) {
        let settings = self.settings(dynamic);
        let files = hash_files(&settings);
        let source = (settings, files);
        let (old, is_unchanged) = {
            let state = self.state();
            let is_unchanged = state.source == source;
            if is_unchanged && state.failed_at.is_none_or(|at| at.elapsed() < RETRY_AFTER) {
                return;
            }
            (Arc::clone(&state.loaded), is_unchanged)
        };
        let result = old.successor(&source.0, self.role);
        let mut state = self.state();
        state.source = source;
        let side = if self.role.serves { "listener" } else { "the client of listener" };
        match result {
            Ok(new) => {
                info!("{side} {} reloaded its TLS stores{}", self.name, printable(&new.describe()));
                (state.loaded, state.failed_at) = (Arc::new(new), None);
            }
            Err(why) => {
                if !is_unchanged {
                    warn!("{side} {} keeps its previous TLS stores: {}", self.name, printable(&why));
                }
                state.failed_at = Some(Instant::now());
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for ListenerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ListenerTls").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Loaded {
    fn new(settings: &Settings, role: Role) -> Result<Self, String> {
        let stores = Stores::load(settings)?;
        let server = role.serves.then(|| config::server(settings, &stores)).transpose()?;
        let connector = role.connects.then(|| config::client(settings, &stores)).transpose()?;
        Ok(Self { settings: settings.clone(), stores, server, connector })
    }

    /// Loads the configuration for `settings`, if it may replace this one.
    fn successor(&self, settings: &Settings, role: Role) -> Result<Self, String> {
        let new = Self::new(settings, role)?;
        new.check_replaces(self, settings).map(|()| new)
    }

    fn certificate(&self) -> Option<x509_parser::prelude::X509Certificate<'_>> {
        certificate::parse(self.stores.identity.as_ref()?.cert.first()?).ok()
    }

    fn describe(&self) -> String {
        self.certificate().map_or_else(String::new, |own| {
            let until = certificate::date(own.validity().not_after.timestamp());
            format!(": the certificate {} is valid until {until}", certificate::name(&own))
        })
    }

    fn check_dates(&self) -> Result<(), String> {
        let Some(own) = self.certificate() else { return Ok(()) };
        certificate::check_validity(&own, UnixTime::now()).map_err(|error| {
            format!("the certificate {} {}", certificate::name(&own), errors::certificate_problem(&error))
        })
    }

    /// Checks that a node with the same stores would accept this node's certificate, on a listener between nodes
    /// (Kafka: `SslFactory.SslEngineValidator`).
    fn check_trusts_itself(&self) -> Result<(), String> {
        let (Some(identity), Some(trusted)) = (&self.stores.identity, &self.stores.trusted) else { return Ok(()) };
        let (Some((own, rest)), Some(_), Some(_)) = (identity.cert.split_first(), &self.server, &self.connector) else {
            return Ok(());
        };
        Trust::new(trusted.clone())?.verify_server(own, rest, UnixTime::now()).map_err(|error| {
            format!("nodes with the same trust store would reject this node, because {}", errors::describe(&error))
        })
    }

    /// Checks that clients and nodes that accept `old` will accept this configuration too (Kafka:
    /// `SslFactory.CertificateEntries.ensureCompatible`).
    fn check_replaces(&self, old: &Self, settings: &Settings) -> Result<(), String> {
        self.check_dates()?;
        if old.check_trusts_itself().is_ok() {
            self.check_trusts_itself()?;
        }
        let Some(old) = old.certificate() else { return Ok(()) };
        let new = self.certificate().ok_or("the key store cannot be removed")?;
        let (old_name, new_name) = (certificate::name(&old), certificate::name(&new));
        if old_name != new_name && !settings.is_true("ssl.allow.dn.changes") {
            return Err(format!(
                "the subject changes from {old_name} to {new_name}, and ssl.allow.dn.changes is false"
            ));
        }
        let kept = certificate::alternative_names(&new);
        match certificate::alternative_names(&old).iter().find(|name| !kept.contains(name)) {
            Some(lost) if !settings.is_true("ssl.allow.san.changes") => {
                Err(format!("the certificate lacks the alternative name {lost}, and ssl.allow.san.changes is false"))
            }
            _ => Ok(()),
        }
    }
}

/// Hashes the content of the store files, which also reveals a swapped symbolic link or a preserved modification time.
fn hash_files(settings: &Settings) -> u64 {
    let mut hasher = DefaultHasher::new();
    settings.files().for_each(|path| read_file(path).hash(&mut hasher));
    hasher.finish()
}

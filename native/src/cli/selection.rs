//! Selects the cluster that a command acts on, and reports a selection that the command line does not show.

use std::{path::PathBuf, sync::Once};

use clap::Args;
use lab_client::tool::ClientRole;
use lab_common::id::Endpoint;

use super::{faults, habits, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Security, Target, endpoints, property_in},
    cluster::supervisor::{layout, practice, scratch},
};

/// The environment variable through which `kafka-lab dev` passes its cluster's bootstrap address to other `kafka-lab`
/// commands. Those commands ignore `KAFKA_BOOTSTRAP_SERVERS`, because it may name a production cluster.
pub(super) const DEV_BOOTSTRAP: &str = "KAFKA_LAB_BOOTSTRAP";
/// The environment variable that replaces the default of `--dir`. `kafka-lab dev` sets it to its cluster's directory.
pub(super) const DEV_DIR: &str = "KAFKA_LAB_DIR";

#[derive(Debug, Args)]
pub(super) struct Dir {
    /// Directory of the cluster [default: $KAFKA_LAB_DIR, else kafka-lab in your user data directory]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

impl Dir {
    pub(super) fn path(&self) -> PathBuf {
        match (&self.dir, dir_from_environment()) {
            (Some(dir), _) => dir.clone(),
            (None, Some(dir)) => {
                announce(&format!("in {}", dir.display()), DEV_DIR);
                dir
            }
            (None, None) => layout::default_dir(),
        }
    }

    /// Like [`Self::path`], for a command that changes the running cluster. Does not fall back to the default cluster
    /// while the environment points clients at another one.
    pub(super) fn path_to_change(&self) -> Outcome<PathBuf> {
        let is_named = self.dir.is_some() || dir_from_environment().is_some();
        let clients = std::env::var(DEV_BOOTSTRAP).ok().filter(|list| !is_named && !list.is_empty());
        let Some((clients, file)) = clients.and_then(|clients| Some((clients, running_default()?))) else {
            return Ok(self.path());
        };
        let normalize = |address: &str| address.trim().replace("localhost:", "127.0.0.1:");
        if clients.split(',').any(|address| file.brokers().any(|it| normalize(&it.address) == normalize(address))) {
            return Ok(self.path());
        }
        Err(Failure::new(format!(
            "{DEV_BOOTSTRAP} is {clients}, which is not the cluster in {}",
            self.path().display()
        ))
        .next(format!("Nothing was changed. Select a cluster with --dir or {DEV_DIR}."))
        .escaped())
    }
}

fn dir_from_environment() -> Option<PathBuf> {
    std::env::var_os(DEV_DIR).filter(|dir| !dir.is_empty()).map(PathBuf::from)
}

/// The cluster to connect to.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Bootstrap {
    /// Bootstrap brokers of any Kafka cluster [default: $KAFKA_LAB_BOOTSTRAP, else the cluster in $KAFKA_LAB_DIR, else
    /// bootstrap.servers in --command-config, else the running cluster of kafka-lab up, else 127.0.0.1:9092]
    #[arg(long, short = 'b', visible_alias = "bootstrap-server", value_name = "HOST:PORT,...")]
    pub(super) bootstrap: Option<String>,
    /// Use the cluster that kafka-lab up runs in this directory
    #[arg(long, value_name = "DIR", conflicts_with = "bootstrap")]
    pub(super) dir: Option<PathBuf>,
    /// Client properties file with security.protocol and the ssl.* and sasl.* settings of a secured cluster
    #[arg(long, value_name = "FILE")]
    pub(super) command_config: Option<PathBuf>,
    /// Set such a property, or the bootstrap brokers, under Kafka's, kcat's or rpk's name. May be repeated
    #[arg(long = "command-property", short = 'X', value_name = "KEY=VALUE", value_parser = habits::security_property)]
    pub(super) properties: Vec<(String, String)>,
}

impl Bootstrap {
    pub(super) fn target(&self) -> Outcome<Target> {
        Ok(Target { security: self.security()?, bootstrap: self.address()? })
    }

    /// Like [`Self::target`], for a producer or consumer, whose records some client properties would change.
    pub(super) fn target_as(&self, role: ClientRole) -> Outcome<Target> {
        Ok(Target { security: self.security_as(role)?, bootstrap: self.address()? })
    }

    pub(super) fn security(&self) -> Outcome<Security> {
        self.security_as(ClientRole::Admin)
    }

    fn security_as(&self, role: ClientRole) -> Outcome<Security> {
        match self.client_config()? {
            file if !self.properties.is_empty() => Security::with_overrides(file.as_deref(), &self.properties, role),
            Some(file) => Security::from_file_as(&file, role),
            None => Ok(Security::default()),
        }
    }

    /// Returns the file of `--command-config`, or else the administrator's file if the command selects a secured cluster
    /// by its directory. Those credentials are never sent to an address that the user named.
    pub(super) fn client_config(&self) -> Outcome<Option<PathBuf>> {
        Ok(match (&self.command_config, &self.selected_dir()) {
            (Some(file), _) => Some(file.clone()),
            // A user who gives a login does not mean to act as the administrator.
            (None, _) if !self.properties.is_empty() => None,
            (None, Some(dir)) => layout::read(dir)?.and_then(|file| file.admin_config(dir)),
            (None, None) if self.has_address() => None,
            (None, None) => running_default().and_then(|file| file.admin_config(&layout::default_dir())),
        })
    }

    fn has_address(&self) -> bool {
        self.bootstrap.is_some() || std::env::var_os(DEV_BOOTSTRAP).is_some()
    }

    /// Returns the directory of `--dir`, or else that of the environment unless an address is given.
    fn selected_dir(&self) -> Option<PathBuf> {
        self.dir.clone().or_else(|| dir_from_environment().filter(|_| !self.has_address()))
    }

    pub(super) fn address(&self) -> Outcome<String> {
        let (address, source) = self.address_with_source()?;
        if let Some(source) = source {
            announce(&format!("at {address}"), &source);
        }
        Ok(address)
    }

    /// Returns the address, and the variable or file that it came from.
    fn address_with_source(&self) -> Outcome<(String, Option<String>)> {
        if let Some(dir) = &self.selected_dir() {
            // The ports in cluster.json may belong to another cluster: the directory may be a copy, or left by a crash.
            return Ok((faults::status_of(dir)?.bootstrap, self.dir.is_none().then(|| DEV_DIR.into())));
        }
        if let Some(address) = &self.bootstrap {
            return Ok((address.clone(), None));
        }
        if let Ok(address) = std::env::var(DEV_BOOTSTRAP) {
            return Ok((address, Some(DEV_BOOTSTRAP.into())));
        }
        if let Some(file) = &self.command_config
            && let Some(address) = property_in(file, "bootstrap.servers")
        {
            return Ok((address, Some(format!("bootstrap.servers in {}", file.display()))));
        }
        Ok((running_default().map_or_else(|| "127.0.0.1:9092".into(), |file| file.bootstrap), None))
    }

    /// Returns the selected cluster if it is a running one of `up`, `practice` or `dev`, in a directory that is known.
    pub(super) fn local_cluster(&self) -> Option<layout::ClusterFile> {
        let parse = |list: &str| endpoints(list).unwrap_or_default().iter().map(comparable).collect::<Vec<_>>();
        let selected = parse(&self.address().ok()?);
        let named = [self.dir.clone(), dir_from_environment(), Some(layout::default_dir())].into_iter().flatten();
        let dirs = named.chain(practice::dirs()).chain(scratch::own_directories());
        let is_selected = |dir: &PathBuf| {
            layout::bootstrap_of(dir).is_some_and(|brokers| parse(&brokers).iter().any(|it| selected.contains(it)))
        };
        dirs.filter(is_selected).filter_map(|dir| layout::read(&dir).ok()?).find(|file| file.supervisor_pid.is_some())
    }
}

/// Returns `endpoint` as text that is the same for `localhost` and 127.0.0.1.
pub(super) fn comparable(endpoint: &Endpoint) -> String {
    if endpoint.host == "localhost" { format!("127.0.0.1:{}", endpoint.port) } else { endpoint.to_string() }
}

/// Whether this command runs under `dev`, `practice run` or the grader, whose cluster is not the one that the inherited
/// variables were set for.
pub(super) fn is_selected_by_environment() -> bool {
    dir_from_environment().is_some() || std::env::var_os(crate::grading::RUN_VARIABLE).is_some()
}

/// Prints the `place` of a cluster that `source` has selected, once.
pub(super) fn announce(place: &str, source: &str) {
    static ANNOUNCED: Once = Once::new();
    ANNOUNCED.call_once(|| print::note(&format!("using the cluster {place}, from {source}")));
}

/// Returns the cluster in the default directory, if it is running.
fn running_default() -> Option<layout::ClusterFile> {
    layout::read(&layout::default_dir()).ok().flatten().filter(|file| file.supervisor_pid.is_some())
}

//! File access and cluster selection for a tool that runs as a native program.

use std::{cell::RefCell, fs::File, io::Read};

use lab_client::tool::Host;
use lab_common::id::Endpoint;
use lab_protocol::security::{Secret, SecurityProtocol};

use crate::{
    base::{
        properties,
        text::{Comments, Decoded, decode},
        tls::{Connector, Properties},
    },
    cli::{Bootstrap, selection},
    client::admin,
};

/// The size limit for a JSON or properties file that a tool reads, so that naming a device or a log segment by mistake
/// does not exhaust memory.
const MAX_FILE_BYTES: u64 = 64 << 20;

pub(super) struct System<'a> {
    /// The `--bootstrap` and `--dir` options given before the tool's name, which select the cluster.
    pub(super) cluster: &'a Bootstrap,
    /// The tool's name and arguments.
    pub(super) words: &'a [String],
    /// The TLS configuration of those options, until the tool's own properties replace it.
    pub(super) tls: RefCell<Option<Connector>>,
}

fn read_file(path: &str) -> Result<Decoded, String> {
    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)) {
        Ok(len) if len as u64 <= MAX_FILE_BYTES => Ok(decode(&bytes)),
        Ok(_) => Err(format!("Cannot read {path}: it is larger than {} MiB", MAX_FILE_BYTES >> 20)),
        Err(error) => Err(format!("Cannot read {path}: {error}")),
    }
}

impl Host for System<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        read_file(path)?.checked(Comments::None).map_err(|error| format!("Cannot read {path}: {error}"))
    }

    fn properties(&self, path: &str) -> Result<Vec<(String, String)>, String> {
        properties::load(&read_file(path)?.unchecked()).map_err(|error| format!("Cannot read {path}: {error}"))
    }

    fn resolve(&self, client: Vec<(String, String)>) -> Result<Vec<(String, String)>, String> {
        let mut pairs = properties::providers::resolve(&client).map_err(|error| error.to_string())?.pairs;
        pairs.extend(admin::login_of_jaas_file(&pairs.iter().cloned().collect())?);
        Ok(pairs)
    }

    fn token(&self, client: &Properties) -> Result<Option<Secret>, String> {
        admin::token(client)
    }

    fn secure(&self, protocol: SecurityProtocol, ssl: &[(&str, &str)]) -> Result<(), String> {
        let mut tls = self.tls.borrow_mut();
        if !protocol.uses_tls() || !ssl.is_empty() || tls.is_none() {
            *tls = protocol.uses_tls().then(|| admin::connector(ssl.iter().copied())).transpose()?;
        }
        Ok(())
    }

    /// Returns the bootstrap addresses for a Kafka tool: those `named` in its own arguments, or else those of the
    /// cluster that `kafka-lab` selects.
    ///
    /// Fails if a named address is not among the bootstrap addresses selected with `--bootstrap` or `--dir`.
    fn bootstrap(&self, named: &[&str]) -> Result<Vec<Endpoint>, String> {
        let parse = |address: &&str| {
            let endpoint = admin::endpoints(address).ok().and_then(|mut all| all.pop());
            endpoint.ok_or_else(|| format!("Invalid url in bootstrap.servers: {address}. Expected HOST:PORT."))
        };
        if !named.iter().all(|address| self.words.iter().any(|word| word.contains(address))) {
            selection::announce(&format!("at {}", named.join(",")), "bootstrap.servers in the client's properties");
        }
        let named: Vec<Endpoint> = named.iter().map(parse).collect::<Result<_, _>>()?;
        if !named.is_empty() && self.cluster.bootstrap.is_none() && self.cluster.dir.is_none() {
            return Ok(named);
        }
        let describe = |failure: crate::base::failure::Failure| failure.to_string().replace("\n  ", ". ");
        let address = self.cluster.address().map_err(describe)?;
        let selected = admin::endpoints(&address).map_err(describe)?;
        let known: Vec<_> = selected.iter().map(selection::comparable).collect();
        match named.iter().find(|endpoint| !known.contains(&selection::comparable(endpoint))) {
            Some(other) => Err(format!("The command names two clusters, {address} and {other}. Remove one of them.")),
            None => Ok(if named.is_empty() { selected } else { named }),
        }
    }
}

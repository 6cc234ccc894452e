//! A tool's environment: file access and the resolution of bootstrap addresses.

use std::collections::BTreeMap;

use lab_common::id::Endpoint;
use lab_protocol::security::{Secret, SecurityProtocol, file_path, listener::TOKEN_URL};

use super::ToolConfig;

/// The environment of a command-line tool: it reads files and resolves bootstrap addresses. Its errors are complete
/// messages, ready to print.
pub trait Host {
    /// Returns the text of the file at `path`, or an error message for the user.
    fn read(&self, path: &str) -> Result<String, String>;

    /// Reads the file at `path` in the format of `java.util.Properties`, and returns its (key, value) pairs in order.
    fn properties(&self, path: &str) -> Result<Vec<(String, String)>, String>;

    /// Returns the bootstrap servers that the tool should connect to. `named` holds the `HOST:PORT` addresses from the
    /// tool's command line, and is empty if the user gave none.
    fn bootstrap(&self, named: &[&str]) -> Result<Vec<Endpoint>, String>;

    /// Returns the `client` properties with their placeholders replaced by config providers (KIP-421), and with any
    /// that the environment adds, such as the login in a JAAS file.
    fn resolve(&self, client: Vec<(String, String)>) -> Result<Vec<(String, String)>, String> {
        if client.iter().any(|(key, _)| key.starts_with(super::properties::PROVIDERS)) {
            return Err("This console has no config providers. Run `kafka-lab tool` in a shell.".into());
        }
        Ok(client)
    }

    /// Returns the OAUTHBEARER token that the `client`'s `sasl.*` properties describe, if they describe one (KIP-768).
    /// By default, it reads the `file:` URL in `sasl.oauthbearer.token.endpoint.url` once.
    fn token(&self, client: &BTreeMap<String, String>) -> Result<Option<Secret>, String> {
        let Some(url) = client.get(TOKEN_URL) else { return Ok(None) };
        let path =
            file_path(url.trim()).ok_or("This console cannot fetch a token. Run `kafka-lab tool` in a shell.")?;
        Ok(Some(Secret::new(self.read(path)?)))
    }

    /// Prepares the driver for connections with the client's `security.protocol` and `ssl.*` properties. It is called
    /// once, before the tool connects.
    fn secure(&self, _protocol: SecurityProtocol, _ssl: &[(&str, &str)]) -> Result<(), String> {
        Ok(())
    }
}

/// The `Host` for tools that run in the web page's console. It reaches only the brokers in `config`, and its only
/// files are the client properties of that cluster's users.
pub(super) struct Console<'a> {
    pub config: &'a ToolConfig,
    /// Whether the console is connected to a real cluster rather than a simulated one.
    ///
    /// If so, a `localhost` address is accepted only if its port belongs to one of the cluster's brokers or is in
    /// `USUAL_PORTS`. Any other port might belong to a different cluster on the same machine.
    pub is_live: bool,
}

/// The conventional ports of a local Kafka cluster, as used in books and lessons. In the web page's console, a
/// `localhost` address with one of these ports means the cluster shown on the page.
const USUAL_PORTS: [&str; 3] = ["9092", "9093", "9094"];

impl Host for Console<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        Err(format!(
            "Cannot read {path}: this console has no files. Write JSON in its place, in single quotes, or use `kafka-lab tool`."
        ))
    }

    fn properties(&self, path: &str) -> Result<Vec<(String, String)>, String> {
        let users = &self.config.users;
        let file = |user: &str| format!("{user}.properties");
        let Some(login) = users.iter().find(|login| file(&login.username) == path) else {
            let files: Vec<String> = users.iter().map(|login| file(&login.username)).collect();
            return Err(match files.is_empty() {
                true => format!(
                    "Cannot read {path}: this console has no properties files. Leave that option out, or use `kafka-lab tool`."
                ),
                false => format!("Cannot read {path}: this console's files are {}.", files.join(", ")),
            });
        };
        Ok(vec![
            ("security.protocol".into(), self.config.client.security.protocol.name().into()),
            ("sasl.mechanism".into(), login.mechanism.name().into()),
            ("sasl.jaas.config".into(), login.jaas_config().expose().into()),
        ])
    }

    /// Rejects other TLS settings than the console's own on a real cluster, because the console cannot load key stores.
    fn secure(&self, protocol: SecurityProtocol, ssl: &[(&str, &str)]) -> Result<(), String> {
        if self.is_live && (protocol.uses_tls() != self.config.client.security.protocol.uses_tls() || !ssl.is_empty()) {
            return Err("This console cannot change its TLS settings. Run `kafka-lab tool` in a shell.".into());
        }
        Ok(())
    }

    /// Returns the brokers at the `HOST:PORT` addresses in `named`. Fails if no address belongs to the console's
    /// cluster.
    ///
    /// An empty list or `localhost:9092` means all brokers, so that commands from Kafka tutorials work unchanged.
    fn bootstrap(&self, named: &[&str]) -> Result<Vec<Endpoint>, String> {
        let cluster = &self.config.client.bootstrap;
        let mut all = if named.is_empty() { cluster.clone() } else { Vec::new() };
        for &address in named {
            let (host, port) = address.rsplit_once(':').unwrap_or((address, USUAL_PORTS[0]));
            let is_ours = USUAL_PORTS.contains(&port) || cluster.iter().any(|e| e.port.to_string() == port);
            match cluster.iter().find(|endpoint| endpoint.to_string() == address) {
                Some(endpoint) => all.push(endpoint.clone()),
                None if matches!(host, "" | "localhost" | "127.0.0.1") && (is_ours || !self.is_live) => {
                    all.extend_from_slice(cluster);
                }
                None => {}
            }
        }
        if all.is_empty() {
            return Err(
                "No resolvable bootstrap urls given in bootstrap.servers. This console reaches only the cluster \
                        on this page: leave out --bootstrap-server."
                    .into(),
            );
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_live_console_does_not_stand_in_for_another_local_cluster() {
        let bootstrap = vec![Endpoint { host: "127.0.0.1".into(), port: 19092 }];
        let client = crate::client::AdminConfig { bootstrap, ..Default::default() };
        let config = ToolConfig { client, line: String::new(), users: Vec::new() };
        let resolves = |is_live, address| Console { config: &config, is_live }.bootstrap(&[address]).is_ok();
        assert!(resolves(true, "localhost:9092") && resolves(true, "localhost:19092"));
        assert!(!resolves(true, "127.0.0.1:31700"));
        assert!(resolves(false, "127.0.0.1:31700"));
        assert!(!resolves(false, "localhost.example.com:9092") && !resolves(false, "127.0.0.10:9092"));
    }
}

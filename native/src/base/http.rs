//! The HTTP and HTTPS client, for identity providers, schema registries and S3. Its requests block.

use std::{
    io::{self, Read, Write},
    sync::{Arc, OnceLock},
    time::Duration,
};

use rustls::{ClientConnection, StreamOwned};
use ureq::{
    Agent, Body, Error,
    http::Response,
    unversioned::{
        resolver::DefaultResolver,
        transport::{
            Buffers, ConnectionDetails, Connector, Either, LazyBuffers, NextTimeout, TcpConnector, Transport,
            TransportAdapter,
        },
    },
};

use super::tls;

/// The text for a URL in which a password cannot be told from the other parts.
const INVALID_URL: &str = "(a malformed URL)";

pub(crate) struct Options {
    pub(crate) connect_timeout: Duration,
    /// The time limit for a whole request, including its response's body.
    pub(crate) timeout: Duration,
    /// Kafka's `ssl.*` settings for HTTPS. Without a trust store, the system's authorities are trusted.
    pub(crate) tls: tls::Settings,
    /// The number of connections that stay open for later requests.
    pub(crate) idle_connections: usize,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            connect_timeout: Duration::from_secs(10),
            timeout: Duration::from_secs(30),
            tls: Default::default(),
            idle_connections: 3,
        }
    }
}

/// Returns a client for which 4xx and 5xx are responses, not errors. It follows no redirect and uses no proxy.
pub(crate) fn agent(options: &Options) -> Result<Agent, String> {
    options.tls.check()?;
    // Plain HTTP needs no authorities, so a system that has none fails only when it connects with HTTPS.
    let has_stores = options.tls != tls::Settings::default();
    let loaded = has_stores.then(|| tls::Connector::load(&options.tls)).transpose()?;
    let config = Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .proxy(None)
        .max_idle_connections(options.idle_connections)
        .max_idle_connections_per_host(options.idle_connections)
        .user_agent(concat!("kafka-lab/", env!("CARGO_PKG_VERSION")))
        .timeout_connect(Some(options.connect_timeout))
        .timeout_global(Some(options.timeout));
    let connector = ().chain(TcpConnector::default()).chain(Https(loaded.map_or_else(OnceLock::new, OnceLock::from)));
    Ok(Agent::with_parts(config.build(), connector, DefaultResolver::default()))
}

/// Returns the status and the body of the response to a request that was `sent`. An error names the cause, but not the
/// URL.
pub(crate) fn read(sent: Result<Response<Body>, Error>, max_bytes: u64) -> Result<(u16, Vec<u8>), String> {
    let mut response = sent.map_err(explain)?;
    let mut body = Vec::new();
    let read = response.body_mut().as_reader().take(max_bytes.saturating_add(1)).read_to_end(&mut body);
    if read.map_err(|error| explain(error.into()))? as u64 > max_bytes {
        return Err(format!("the response is larger than {max_bytes} bytes"));
    }
    Ok((response.status().as_u16(), body))
}

/// Returns the scheme, host, port and path of `url`, for a message. Its other parts may hold a secret.
pub(crate) fn shown(url: &str) -> String {
    // The authority ends at the first `/`, `?` or `#`, and only an `@` within it ends a user's part (RFC 3986, 3.2).
    let url = url.split(['?', '#']).next().unwrap_or_default();
    let scheme_len = match url.split_once("://") {
        Some((scheme, _)) if !scheme.contains([':', '/', '@']) => scheme.len() + "://".len(),
        _ if url.starts_with("file:/") => "file:".len(),
        _ => 0,
    };
    let (scheme, rest) = url.split_at(scheme_len);
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let address = authority.rsplit('@').next().unwrap_or_default();
    let port = address.rsplit(']').next().and_then(|rest| rest.split_once(':')).map(|(_, port)| port);
    // A password with an unescaped `/`, `?` or `#` ends the authority early, and then appears as a port or in the path.
    let may_continue_password = path.rsplit_once('@').is_some_and(|(before, _)| before.contains(':'));
    if port.is_some_and(|port| port.parse::<u16>().is_err()) || may_continue_password {
        return INVALID_URL.into();
    }
    lab_common::printable::printable(&format!("{scheme}{address}{path}")).into_owned()
}

/// Returns the cause of a failed request, without its URL.
pub(crate) fn explain(error: Error) -> String {
    match error {
        Error::Timeout(_) => "the request timed out".into(),
        Error::HostNotFound => "the host name is unknown".into(),
        Error::BadUri(_) | Error::Http(_) => "the URL or a header is invalid".into(),
        Error::RequireHttpsOnly(_) => "it redirects from HTTPS to HTTP".into(),
        Error::Protocol(_) => "the response is not HTTP: check the port, and whether the URL needs https".into(),
        Error::Io(error) => match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(rustls::Error::InvalidMessage(_)) => {
                "the server does not use TLS: check whether the URL needs http".into()
            }
            _ => tls::explain(&error).unwrap_or_else(|| error.to_string()),
        },
        other => other.to_string(),
    }
}

/// Encrypts HTTPS connections with the stores and the certificate rules of Kafka's connections. The default settings
/// are loaded by the first connection that needs them.
#[derive(Debug)]
struct Https(OnceLock<tls::Connector>);

impl Https {
    fn connector(&self) -> Result<&tls::Connector, String> {
        if let Some(connector) = self.0.get() {
            return Ok(connector);
        }
        let loaded = tls::Connector::load(&tls::Settings::default())?;
        Ok(self.0.get_or_init(|| loaded))
    }
}

impl<Socket: Transport> Connector<Socket> for Https {
    type Out = Either<Socket, Encrypted<Socket>>;

    fn connect(&self, details: &ConnectionDetails, socket: Option<Socket>) -> Result<Option<Self::Out>, Error> {
        let socket = socket.ok_or(Error::ConnectionFailed)?;
        if !details.needs_tls() {
            return Ok(Some(Either::A(socket)));
        }
        let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let mut session = self.connector().and_then(|connector| connector.connect(host)).map_err(io::Error::other)?;
        let mut socket = TransportAdapter::new(socket, Arc::clone(&details.current_time));
        socket.set_timeout(details.timeout);
        session.complete_io(&mut socket)?;
        let buffers = LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size());
        Ok(Some(Either::B(Encrypted { stream: StreamOwned::new(session, socket), buffers })))
    }
}

struct Encrypted<Socket: Transport> {
    stream: StreamOwned<ClientConnection, TransportAdapter<Socket>>,
    buffers: LazyBuffers,
}

impl<Socket: Transport> std::fmt::Debug for Encrypted<Socket> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Encrypted").finish_non_exhaustive()
    }
}

impl<Socket: Transport> Transport for Encrypted<Socket> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.sock.set_timeout(timeout);
        self.stream.write_all(&self.buffers.output()[..amount])?;
        Ok(self.stream.flush()?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.sock.set_timeout(timeout);
        let len = match self.stream.read(self.buffers.input_append_buf()) {
            // Many servers end a body by closing the socket without TLS's closing alert, which Java accepts.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => 0,
            read => read?,
        };
        self.buffers.input_appended(len);
        Ok(len > 0)
    }

    fn is_open(&mut self) -> bool {
        self.stream.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_shown_url_has_no_credentials() {
        for (url, expected) in [
            ("https://app:se@cret@idp:8443/keys?key=secret#secret", "https://idp:8443/keys"),
            ("https://idp/keys/signer@project.example", "https://idp/keys/signer@project.example"),
            ("https://app:secret@idp/keys/a@b", "https://idp/keys/a@b"),
            ("https://idp/keys?user=a@b&key=secret", "https://idp/keys"),
            ("https://idp?user=a@b&key=secret", "https://idp"),
            ("https://idp#a@secret", "https://idp"),
            ("idp/keys?next=https://secret", "idp/keys"),
            ("http://app:secret@[::1]:80/keys", "http://[::1]:80/keys"),
            ("http://[::1]/keys", "http://[::1]/keys"),
            ("https://app:a/secret@idp:8443/keys", super::INVALID_URL),
            ("https://app:/secret@idp", super::INVALID_URL),
            ("https://app:secret?@idp", super::INVALID_URL),
            ("https://app:a@secret/secret:secret@idp", super::INVALID_URL),
            ("https:/app:secret@idp", super::INVALID_URL),
            ("file:/run/a@b", "file:/run/a@b"),
            ("app:secret@idp", "idp"),
            ("file:///run/a@b", "file:///run/a@b"),
        ] {
            assert_eq!(super::shown(url), expected);
        }
    }
}

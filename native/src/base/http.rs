//! The HTTP and HTTPS client, for identity providers, schema registries and S3. Its requests block.

use std::{
    io::{self, Read, Write},
    sync::Arc,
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

pub(crate) struct Options {
    pub(crate) connect_timeout: Duration,
    /// The time limit for a whole request, including its response's body.
    pub(crate) timeout: Duration,
    /// Kafka's `ssl.*` settings for HTTPS. Without a trust store, the system's authorities are trusted.
    pub(crate) tls: tls::Settings,
}

impl Default for Options {
    fn default() -> Self {
        Self { connect_timeout: Duration::from_secs(10), timeout: Duration::from_secs(30), tls: Default::default() }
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
        .user_agent(concat!("kafka-lab/", env!("CARGO_PKG_VERSION")))
        .timeout_connect(Some(options.connect_timeout))
        .timeout_global(Some(options.timeout));
    let connector = ().chain(TcpConnector::default()).chain(Https(loaded));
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

/// Returns `url` for a message, without the parts that may hold a secret: its user, password and query.
pub(crate) fn shown(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + "://".len()));
    let rest = rest.rsplit_once('@').filter(|_| !scheme.starts_with("file")).map_or(rest, |(_, rest)| rest);
    let rest = rest.split(['?', '#']).next().unwrap_or_default();
    lab_core::printable::printable(&format!("{scheme}{rest}")).into_owned()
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

/// Encrypts HTTPS connections with the stores and the certificate rules of Kafka's connections. Holds `None` for the
/// default settings.
#[derive(Debug)]
struct Https(Option<tls::Connector>);

impl<Socket: Transport> Connector<Socket> for Https {
    type Out = Either<Socket, Encrypted<Socket>>;

    fn connect(&self, details: &ConnectionDetails, socket: Option<Socket>) -> Result<Option<Self::Out>, Error> {
        let socket = socket.ok_or(Error::ConnectionFailed)?;
        if !details.needs_tls() {
            return Ok(Some(Either::A(socket)));
        }
        let connector = self.0.clone().map_or_else(|| tls::Connector::load(&tls::Settings::default()), Ok);
        let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let mut session = connector.and_then(|connector| connector.connect(host)).map_err(io::Error::other)?;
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
            ("https://app:a/secret@idp:8443/keys?key=secret", "https://idp:8443/keys"),
            ("app:secret@idp", "idp"),
            ("file:///run/a@b", "file:///run/a@b"),
        ] {
            assert_eq!(super::shown(url), expected);
        }
    }
}

//! TLS and SASL for the blocking client.

use std::{
    io::{self, Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

use lab_common::id::Endpoint;
use lab_protocol::{
    security::exchange::ClientExchange,
    wire::{api::ApiKey, sasl_authenticate::SaslAuthenticateRequest, sasl_handshake::SaslHandshakeRequest},
};
use rustls::ClientConnection;

use super::{Client, kafka_error};
use crate::base::{
    failure::{Failure, Outcome},
    random::random_secret,
    tls::{self, Connector},
};

/// The part of a SASL session's lifetime after which the client logs in again (KIP-368).
const REAUTHENTICATE_AT: f64 = 0.85;

/// A socket, with its TLS session if it is encrypted.
#[derive(Debug)]
pub(super) struct Stream {
    pub(super) socket: TcpStream,
    tls: Option<Box<ClientConnection>>,
}

impl Stream {
    /// Completes the TLS handshake with the server at `to`, if there is a `connector`.
    pub(super) fn new(mut socket: TcpStream, to: &Endpoint, connector: Option<&Connector>) -> Outcome<Self> {
        let Some(connector) = connector else { return Ok(Self { socket, tls: None }) };
        let failed = |why: String| Failure::new(format!("the TLS handshake with {to} failed: {why}"));
        let mut tls = connector.connect(&to.host).map_err(failed)?;
        while tls.is_handshaking() {
            tls.complete_io(&mut socket).map_err(|error| {
                failed(tls::explain(&error).unwrap_or_else(|| match error.kind() {
                    io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => "it timed out".into(),
                    _ => tls::CLOSED_BY_SERVER.into(),
                }))
            })?;
        }
        Ok(Self { socket, tls: Some(Box::new(tls)) })
    }

    pub(super) fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some(tls) = &mut self.tls else { return self.socket.write_all(bytes) };
        let mut stream = rustls::Stream::new(&mut **tls, &mut self.socket);
        stream.write_all(bytes).and_then(|()| stream.flush())
    }
}

impl Read for Stream {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        match &mut self.tls {
            None => self.socket.read(bytes),
            Some(tls) => rustls::Stream::new(&mut **tls, &mut self.socket).read(bytes),
        }
    }
}

impl Client {
    /// Authenticates with SASL, if the security protocol requires it.
    pub(super) fn log_in(&mut self) -> Outcome {
        self.log_in_again_at = None;
        let Some(login) = self.security.client().login else { return Ok(()) };
        let (mechanism, started) = (login.mechanism.name(), Instant::now());
        let what = format!("cannot log in to {} with {mechanism}", self.to);
        // Version 0 would be followed by tokens without Kafka's framing.
        let version = self.version(ApiKey::SaslHandshake, 1, 1)?;
        let handshake = self.call_version(version, &SaslHandshakeRequest { mechanism: mechanism.into() })?;
        if handshake.error_code != 0 {
            let offered = match handshake.mechanisms.join(", ") {
                none if none.is_empty() => "the listener does not use SASL".into(),
                some => format!("the listener offers {some}"),
            };
            return Err(kafka_error(&what, handshake.error_code, Some(&offered)));
        }
        let (mut exchange, mut auth_bytes) = ClientExchange::start(&login, random_secret().expose());
        loop {
            let response = self.call(&SaslAuthenticateRequest { auth_bytes })?;
            if response.error_code != 0 {
                return Err(kafka_error(&what, response.error_code, response.error_message.as_deref()));
            }
            match exchange.step(&response.auth_bytes).map_err(|why| Failure::new(format!("{what}: {why}")))? {
                Some(next) => auth_bytes = next,
                None => {
                    let lifetime = u64::try_from(response.session_lifetime_ms).ok().filter(|ms| *ms > 0);
                    let after = lifetime.map(|ms| Duration::from_millis(ms).mul_f64(REAUTHENTICATE_AT));
                    self.log_in_again_at = after.and_then(|after| started.checked_add(after));
                    return Ok(());
                }
            }
        }
    }
}

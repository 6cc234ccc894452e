//! One of the two compared clusters: the connection to its broker, and the real values of the round's symbols on it.

use std::{
    collections::BTreeMap,
    io::{ErrorKind, Read, Write},
    net::TcpStream,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

use super::{names::Names, request::Sender};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ReadResult {
    Frame(Vec<u8>),
    /// The broker closed the connection without responding.
    Closed,
    /// The broker sent no response before the deadline, but kept the connection open.
    Silence,
}

/// How long to wait for a response. It exceeds the longest delay that any generated request can cause.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(6);

/// The listeners of a node. Only `--acls` has the one with SASL, and only `nodes` sets the controller's.
#[derive(Clone, Debug, Default)]
pub(super) struct Addresses {
    pub plaintext: String,
    pub sasl: String,
    pub controller: String,
}

pub(super) struct Side {
    pub addresses: Addresses,
    /// The sender of the next request.
    pub sender: Option<Sender>,
    /// The open connections, by share session. Other requests use the one whose name is empty.
    streams: BTreeMap<String, TcpStream>,
    /// The name of the connection that the next request uses.
    pub connection: String,
    pub names: Names,
}

impl Side {
    pub(super) fn new(address: &str) -> Self {
        Self {
            addresses: Addresses { plaintext: address.to_owned(), ..Addresses::default() },
            sender: None,
            streams: BTreeMap::new(),
            connection: String::new(),
            names: Names::default(),
        }
    }

    /// Ends all share sessions, by closing their connections.
    pub(super) fn close_share_sessions(&mut self) {
        self.streams.retain(|name, _| name.is_empty());
    }

    fn connected(&mut self) -> Result<&mut TcpStream> {
        if !self.streams.contains_key(&self.connection) {
            let user = self.sender.map(|sender| sender.user).filter(|user| *user != Sender::ANONYMOUS);
            let address = match self.sender {
                Some(sender) if sender.to_controller => &self.addresses.controller,
                _ if user.is_some() => &self.addresses.sasl,
                _ => &self.addresses.plaintext,
            };
            let mut stream = TcpStream::connect(address).with_context(|| format!("connecting to {address}"))?;
            stream.set_nodelay(true)?;
            if let Some(user) = user {
                log_in(&mut stream, user).with_context(|| format!("logging in to {address} as {user}"))?;
            }
            self.streams.insert(self.connection.clone(), stream);
        }
        Ok(self.streams.get_mut(&self.connection).expect("just connected"))
    }

    /// Sends the request `frame` to this cluster's broker with a length prefix, connecting first if necessary. A write
    /// error is ignored, because reading the response detects a broken connection.
    pub(super) fn send(&mut self, frame: &[u8]) -> Result<()> {
        let mut bytes = (frame.len() as u32).to_be_bytes().to_vec();
        bytes.extend(frame);
        let _ = self.connected()?.write_all(&bytes);
        Ok(())
    }

    pub(super) fn receive(&mut self, until: Instant) -> Result<ReadResult> {
        let stream = self.connected()?;
        // If the first cluster used up the deadline, still allow a short read from the second.
        let left = until.saturating_duration_since(Instant::now()).max(Duration::from_millis(20));
        stream.set_read_timeout(Some(left))?;
        let mut read = || {
            let mut length = [0; 4];
            stream.read_exact(&mut length)?;
            let mut frame = vec![0; u32::from_be_bytes(length) as usize];
            stream.read_exact(&mut frame)?;
            Ok::<_, std::io::Error>(frame)
        };
        let response = match read() {
            Ok(frame) => return Ok(ReadResult::Frame(frame)),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => ReadResult::Silence,
            Err(_) => ReadResult::Closed,
        };
        // A late response on this connection would be mistaken for the next request's.
        self.streams.remove(&self.connection);
        Ok(response)
    }
}

/// Logs in with PLAIN, using SaslHandshake v1 and SaslAuthenticate v0. The password is the user's name.
fn log_in(stream: &mut TcpStream, user: &str) -> Result<()> {
    let token = format!("\0{user}\0{user}");
    let authenticate = [&(token.len() as u32).to_be_bytes(), token.as_bytes()].concat();
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    for (key, version, body) in [(17, 1, &b"\0\x05PLAIN"[..]), (36, 0, &authenticate)] {
        // The header has correlation ID 0 and an empty client ID.
        let frame = [&[0, key, 0, version, 0, 0, 0, 0, 0, 0], body].concat();
        stream.write_all(&[&(frame.len() as u32).to_be_bytes(), &frame[..]].concat())?;
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut response = vec![0; u32::from_be_bytes(length) as usize];
        stream.read_exact(&mut response)?;
        ensure!(response.get(4..6) == Some(&[0, 0]), "the response to API {key} has an error");
    }
    Ok(())
}

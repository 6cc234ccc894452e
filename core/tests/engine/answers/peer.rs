//! A client for a real broker on loopback. By default each request uses its own connection, so that one cannot affect
//! the next.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)]

use std::{
    io::{ErrorKind, Read, Write},
    net::{SocketAddr, TcpStream},
    time::Duration,
};

use bytes::Bytes;
use lab_sim::sim::ExternalResponse;
use socket2::{Domain, Socket, Type};

use super::{Principal, RESPONSE_LIMIT_MS};

pub(super) struct Peer {
    address: String,
}

impl Peer {
    pub(super) fn new(address: String) -> Self {
        Self { address }
    }

    /// Sleeps for `ms` milliseconds of real time, to let the Kafka broker finish work that it does after responding.
    pub(super) fn wait_ms(&self, ms: u64) {
        std::thread::sleep(Duration::from_millis(ms));
    }

    pub(super) fn request(&self, frame: &Bytes, who: Principal) -> ExternalResponse {
        exchange(&mut self.connect(who), frame)
    }

    pub(super) fn connect(&self, who: Principal) -> TcpStream {
        let from = SocketAddr::from((who.address(), 0));
        let address: SocketAddr = self.address.parse().expect("an address like 127.0.0.1:9092");
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).expect("a socket");
        socket.bind(&from.into()).expect("an address of loopback");
        socket.connect(&address.into()).expect("KAFKA_PEER is reachable");
        let stream = TcpStream::from(socket);
        stream.set_read_timeout(Some(Duration::from_millis(RESPONSE_LIMIT_MS))).expect("a timeout");
        stream
    }
}

/// Sends one request on `stream`, and waits for its response.
pub(super) fn exchange(stream: &mut TcpStream, frame: &Bytes) -> ExternalResponse {
    stream.write_all(&(frame.len() as u32).to_be_bytes()).expect("a length is sent");
    stream.write_all(frame).expect("a request is sent");
    let mut length = [0; 4];
    match stream.read_exact(&mut length) {
        Ok(()) => {
            let mut bytes = vec![0; u32::from_be_bytes(length) as usize];
            stream.read_exact(&mut bytes).expect("the whole answer");
            ExternalResponse::Frame(bytes.into())
        }
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => ExternalResponse::Nothing,
        Err(_) => ExternalResponse::Closed,
    }
}

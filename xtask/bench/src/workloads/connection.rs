//! A blocking connection to a broker. Requests can be encoded in advance, which leaves the cores to the broker.

use std::{
    io::{ErrorKind, Read, Write},
    marker::PhantomData,
    net::TcpStream,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use lab_common::part::Part;
use lab_protocol::wire::{
    api::{ApiKey, Request},
    error::ErrorCode,
    frame,
};
use rustls::{ClientConfig, ClientConnection, Stream};
use xtask::{interrupt, lab};

use crate::request;

/// The default of `max.in.flight.requests.per.connection`.
const IN_FLIGHT: usize = 5;

/// An encoded request, with its length prefix.
pub(crate) struct Frame<R>(Vec<u8>, PhantomData<R>);

impl<R: Request> Frame<R> {
    pub(crate) fn of(request: &R) -> Self {
        let parts = frame::request_parts(version(R::KEY), 0, "bench", request);
        let len: usize = parts.iter().map(Part::len).sum();
        let mut frame = (len as u32).to_be_bytes().to_vec();
        for part in parts {
            let Part::Bytes(bytes) = part else { unreachable!("a request refers to no file") };
            frame.extend_from_slice(&bytes);
        }
        Self(frame, PhantomData)
    }
}

/// Returns the version that both systems receive. Where there is a choice, it names topics rather than their IDs.
fn version(api: ApiKey) -> i16 {
    match api {
        ApiKey::Produce | ApiKey::Fetch | ApiKey::Metadata => 12,
        ApiKey::OffsetCommit => 9,
        ApiKey::CreateTopics | ApiKey::ListOffsets => 7,
        ApiKey::DeleteTopics | ApiKey::InitProducerId | ApiKey::EndTxn => 5,
        _ => 1,
    }
}

pub(crate) struct Connection {
    socket: TcpStream,
    tls: Option<ClientConnection>,
}

impl Connection {
    pub(crate) fn open(address: &str, tls: Option<Arc<ClientConfig>>) -> Result<Self> {
        let socket = request::connect(address).with_context(|| format!("connecting to {address}"))?;
        socket.set_write_timeout(socket.read_timeout()?)?;
        let name = socket.peer_addr()?.ip().into();
        Ok(Self { socket, tls: tls.map(|config| ClientConnection::new(config, name)).transpose()? })
    }

    pub(crate) fn call<R: Request>(&mut self, request: &R) -> Result<R::Response> {
        self.send(&Frame::of(request))?;
        self.receive::<R>()
    }

    /// Sends `count` requests, cycling through `frames`, and calls `receive` once for each response.
    pub(crate) fn pipeline<R>(
        &mut self,
        frames: &[Frame<R>],
        count: usize,
        mut receive: impl FnMut(&mut Self) -> Result<()>,
    ) -> Result<()> {
        for (sent, frame) in frames.iter().cycle().take(count).enumerate() {
            if sent >= IN_FLIGHT {
                receive(self)?;
            }
            self.send(frame)?;
        }
        (0..count.min(IN_FLIGHT)).try_for_each(|_| receive(self))
    }

    pub(crate) fn send<R>(&mut self, frame: &Frame<R>) -> Result<()> {
        interrupt::check()?;
        let sent = match &mut self.tls {
            Some(tls) => Stream::new(tls, &mut self.socket).write_all(&frame.0),
            None => self.socket.write_all(&frame.0),
        };
        sent.context("sending a request")
    }

    pub(crate) fn receive<R: Request>(&mut self) -> Result<R::Response> {
        let mut bytes = vec![0; self.read_length()?];
        self.read(&mut bytes)?;
        Ok(frame::parse_response::<R>(version(R::KEY), &bytes.into())?.1)
    }

    /// Reads a response without decoding it. Fails if it has fewer than `least` bytes, as an error response would.
    pub(crate) fn discard(&mut self, least: usize) -> Result<()> {
        let mut left = self.read_length()?;
        ensure!(left >= least, "a response has {left} bytes, but its data needs {least}");
        let mut buffer = vec![0; left.min(256 << 10)];
        while left > 0 {
            let len = left.min(buffer.len());
            self.read(&mut buffer[..len])?;
            left -= len;
        }
        Ok(())
    }

    /// Fails if the broker has responded, or closed the connection.
    pub(crate) fn check_waiting(&self) -> Result<()> {
        self.socket.set_nonblocking(true)?;
        let peeked = self.socket.peek(&mut [0]);
        self.socket.set_nonblocking(false)?;
        ensure!(peeked.is_err_and(|error| error.kind() == ErrorKind::WouldBlock), "an idle consumer stopped waiting");
        Ok(())
    }

    fn read_length(&mut self) -> Result<usize> {
        let mut prefix = [0; 4];
        self.read(&mut prefix)?;
        Ok(u32::from_be_bytes(prefix) as usize)
    }

    fn read(&mut self, buffer: &mut [u8]) -> Result<()> {
        let read = match &mut self.tls {
            Some(tls) => Stream::new(tls, &mut self.socket).read_exact(buffer),
            None => self.socket.read_exact(buffer),
        };
        read.context("reading a response")
    }
}

/// Fails unless the error code is `NONE`.
pub(crate) fn check(error_code: i16) -> Result<()> {
    ensure!(error_code == 0, "the broker responded with {}", ErrorCode::from_code(error_code).name());
    Ok(())
}

/// Repeats `attempt` until it succeeds. Returns its last error after a minute, or an I/O error immediately.
pub(crate) fn retry<T>(mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
    let result = lab::poll(Duration::from_secs(60), || match attempt() {
        Err(error) if !error.is::<std::io::Error>() => None,
        result => Some(result),
    });
    result.unwrap_or_else(attempt)
}

//! TLS on one connection: the handshake, and encryption between the frames and the socket.

use std::{
    cell::RefCell,
    fmt,
    io::{self, BufRead, IoSlice, Write},
    time::Duration,
};

use rustls::{Connection, pki_types::CertificateDer};
use tokio::{net::TcpStream, time::timeout};

use super::frame::FrameBuffer;
use crate::base::tls;

/// The time and size limits of a handshake, during which the peer is not authenticated.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const HANDSHAKE_BYTES_MAX: usize = 256 << 10;
/// The time for which a failed connection stays open, so that a reset does not overtake the alert that explains it.
const ALERT_LINGER: Duration = Duration::from_millis(500);
/// The number of bytes that are encrypted or decrypted for each system call. They stay in the processor's cache.
pub(super) const CHUNK: usize = 128 << 10;

thread_local! {
    /// Holds bytes between a read from a socket and rustls. All connections of a thread share it.
    static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; CHUNK]);
}

/// Why a handshake did not complete.
pub(super) enum TlsError {
    /// The peer closed the connection without an alert, after it had sent this many bytes.
    Closed(usize),
    TimedOut,
    Failed(String),
}

impl fmt::Display for TlsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Closed(_) => f.write_str("the peer closed the connection without giving a reason"),
            Self::TimedOut => write!(f, "it did not complete within {} s", HANDSHAKE_TIMEOUT.as_secs()),
            Self::Failed(why) => f.write_str(why),
        }
    }
}

#[derive(Debug)]
pub(super) struct Session {
    connection: Connection,
    peer_has_closed: bool,
}

impl Session {
    /// Boxes the session, whose size would otherwise add to every connection, encrypted or not.
    pub(super) fn new(connection: impl Into<Connection>) -> Box<Self> {
        let mut connection = connection.into();
        connection.set_buffer_limit(Some(CHUNK));
        Box::new(Self { connection, peer_has_closed: false })
    }

    /// Completes the handshake. Data that arrives with its last message is appended to `buffer`.
    pub(super) async fn handshake(&mut self, stream: &TcpStream, buffer: &mut FrameBuffer) -> Result<(), TlsError> {
        let mut received = 0;
        let why = match timeout(HANDSHAKE_TIMEOUT, self.exchange(stream, buffer, &mut received)).await {
            Ok(Ok(())) if self.connection.is_handshaking() => format!("it exceeds {} KiB", HANDSHAKE_BYTES_MAX >> 10),
            Ok(Ok(())) => return Ok(()),
            Ok(Err(error)) => tls::explain(&error).ok_or(TlsError::Closed(received))?,
            Err(_) => return Err(TlsError::TimedOut),
        };
        Err(TlsError::Failed(why))
    }

    async fn exchange(&mut self, stream: &TcpStream, buffer: &mut FrameBuffer, received: &mut usize) -> io::Result<()> {
        loop {
            while !self.send(stream)? {
                stream.writable().await?;
            }
            if !self.connection.is_handshaking() || *received > HANDSHAKE_BYTES_MAX {
                return Ok(());
            }
            stream.readable().await?;
            match self.receive(stream, buffer) {
                Ok(0) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(len) => *received += len,
                Err(error) if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted) => {}
                Err(error) => return Err(error),
            }
        }
    }

    pub(super) fn peer_certificates(&self) -> Option<&[CertificateDer<'static>]> {
        self.connection.peer_certificates()
    }

    /// Reads once from the socket, and appends all that can be decrypted to `buffer`. Returns the number of bytes read,
    /// which is 0 at the end of the stream.
    pub(super) fn receive(&mut self, stream: &TcpStream, buffer: &mut FrameBuffer) -> io::Result<usize> {
        if self.peer_has_closed {
            return Ok(0);
        }
        SCRATCH.with_borrow_mut(|scratch| {
            let len = stream.try_read(scratch)?;
            let mut rest = &scratch[..len];
            while !rest.is_empty() && !self.peer_has_closed {
                self.connection.read_tls(&mut rest)?;
                let state = self.connection.process_new_packets().map_err(io::Error::other)?;
                self.peer_has_closed = state.peer_has_closed();
                let mut reader = self.connection.reader();
                while let Ok(plaintext @ [_, ..]) = reader.fill_buf() {
                    let len = plaintext.len();
                    buffer.extend(plaintext);
                    reader.consume(len);
                }
            }
            Ok(len)
        })
    }

    /// Encrypts as much of `slices` as fits in the send buffer, and returns that number of bytes.
    pub(super) fn encrypt(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.connection.writer().write_vectored(slices)
    }

    pub(super) fn has_output(&self) -> bool {
        self.connection.wants_write()
    }

    /// Writes encrypted bytes to the socket, and returns whether none remain.
    pub(super) fn send(&mut self, stream: &TcpStream) -> io::Result<bool> {
        while self.connection.wants_write() {
            match self.connection.write_tls(&mut Socket(stream)) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(false),
                Err(error) if error.kind() != io::ErrorKind::Interrupted => return Err(error),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(true)
    }

    /// Sends the alert that ends the session, if the socket has space for it.
    pub(super) fn close(&mut self, stream: &TcpStream) {
        self.connection.send_close_notify();
        let _ = self.send(stream);
    }

    /// Ends a failed handshake, and discards the peer's remaining bytes for a short time.
    pub(super) async fn abort(&mut self, stream: &TcpStream) {
        self.close(stream);
        let _ = rustix::net::shutdown(stream, rustix::net::Shutdown::Write);
        let discard = async {
            let mut bytes = [0; 4096];
            for _ in 0..HANDSHAKE_BYTES_MAX / bytes.len() {
                match stream.readable().await.and_then(|()| stream.try_read(&mut bytes)) {
                    Ok(1..) => {}
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                    Ok(0) | Err(_) => break,
                }
            }
        };
        let _ = timeout(ALERT_LINGER, discard).await;
    }
}

/// A socket whose writes fail with `WouldBlock` instead of waiting.
struct Socket<'a>(&'a TcpStream);

impl Write for Socket<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.try_write(bytes)
    }

    fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.try_write_vectored(slices)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

//! Binds the sockets of a listener, so that clients reach it as `localhost` over both IPv4 and IPv6.
//!
//! Clients disagree on that name. Java tries only 127.0.0.1, whereas librdkafka and Node.js may start with `::1`.

use std::{
    future::pending,
    io::{self, ErrorKind},
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener as StdListener, ToSocketAddrs},
};

use axum::serve::Listener;
use tokio::{
    net::{TcpListener, TcpSocket, TcpStream},
    select,
};

/// The number of ports that port 0 tries, to find one that is free on both loopback addresses.
const FREE_PORT_ATTEMPTS: usize = 16;

/// The sockets of one listener, which have the same port.
#[derive(Debug)]
pub(crate) struct Sockets<S = StdListener> {
    pub(crate) main: S,
    /// The address of `main`.
    pub(crate) address: SocketAddr,
    ipv6_loopback: Ipv6Loopback<S>,
}

/// The socket on `::1` beside one that accepts connections to 127.0.0.1.
#[derive(Debug)]
enum Ipv6Loopback<S> {
    Bound(S),
    InUse,
    /// The machine has no IPv6.
    Unavailable,
    /// The listener needs none.
    Absent,
}

/// A socket that can be bound: one that listens immediately, or one that only reserves its port.
pub(crate) trait Bind: Sized {
    /// Returns the socket and its address, in which port 0 is replaced.
    fn bind_to(address: SocketAddr) -> io::Result<(Self, SocketAddr)>;
}

/// Returns the addresses that a listener on `host` tries, in order. An empty host means all addresses.
pub(crate) fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    if host.is_empty() {
        return Ok(vec![(Ipv6Addr::UNSPECIFIED, port).into(), (Ipv4Addr::UNSPECIFIED, port).into()]);
    }

    // The hosts file may list only one of the two, and some clients do not read it (RFC 6761, section 6.3).
    if host.eq_ignore_ascii_case("localhost") {
        return Ok(vec![(Ipv4Addr::LOCALHOST, port).into(), (Ipv6Addr::LOCALHOST, port).into()]);
    }

    // Java prefers IPv4 (`java.net.preferIPv6Addresses`), both in Kafka's listeners and in its clients.
    let mut addresses: Vec<SocketAddr> = (host, port).to_socket_addrs()?.collect();
    addresses.sort_by_key(SocketAddr::is_ipv6);
    Ok(addresses)
}

/// Like [`resolve`], for an option's `HOST:PORT`. Returns at least one address, or `None` if the text is invalid.
pub(crate) fn resolve_text(text: &str) -> Option<Vec<SocketAddr>> {
    let (host, port) = text.rsplit_once(':')?;
    let host = Some(host.trim_matches(['[', ']'])).filter(|host| !host.is_empty())?;
    resolve(host, port.parse().ok()?).ok().filter(|addresses| !addresses.is_empty())
}

impl<S: Bind> Sockets<S> {
    /// Binds the first of `addresses` that this machine has, and also `::1` if that one accepts only IPv4 connections
    /// to `localhost`.
    pub(crate) fn bind(addresses: &[SocketAddr]) -> io::Result<Self> {
        let sockets = Self::bind_quietly(addresses)?;

        // The requested address works, so this is no reason to fail.
        if sockets.shares_localhost() {
            let port = sockets.address.port();
            tracing::warn!(
                "port {port} of ::1 is in use, so localhost:{port} may lead to another program: connect to \
                 127.0.0.1:{port}"
            );
        }
        Ok(sockets)
    }

    /// Like [`Self::bind`], but fails if the port of `::1` is in use.
    pub(crate) fn bind_exclusively(addresses: &[SocketAddr]) -> io::Result<Self> {
        let sockets = Self::bind_quietly(addresses)?;
        if sockets.shares_localhost() { Err(ErrorKind::AddrInUse.into()) } else { Ok(sockets) }
    }

    /// Binds only the first of `addresses` that this machine has.
    pub(crate) fn bind_one(addresses: &[SocketAddr]) -> io::Result<Self> {
        let mut result = Err(ErrorKind::AddrNotAvailable.into());
        for address in addresses {
            result = S::bind_to(*address);
            // Falling back from a port that is in use would send some clients to the other process.
            if result.as_ref().err().is_none_or(|error| error.kind() == ErrorKind::AddrInUse) {
                break;
            }
        }
        result.map(|(main, address)| Self { main, address, ipv6_loopback: Ipv6Loopback::Absent })
    }

    /// Whether the listener is meant for both loopback addresses, although it names only one.
    pub(crate) fn serves_localhost(&self) -> bool {
        !matches!(self.ipv6_loopback, Ipv6Loopback::Absent)
    }

    pub(crate) fn into_vec(self) -> Vec<S> {
        match self.ipv6_loopback {
            Ipv6Loopback::Bound(second) => vec![self.main, second],
            Ipv6Loopback::InUse | Ipv6Loopback::Unavailable | Ipv6Loopback::Absent => vec![self.main],
        }
    }

    fn bind_quietly(addresses: &[SocketAddr]) -> io::Result<Self> {
        let takes_any_port = addresses.iter().all(|address| address.port() == 0);
        let mut sockets = Self::bind_one(addresses)?.with_ipv6_loopback();
        for _ in 1..FREE_PORT_ATTEMPTS {
            if takes_any_port && sockets.shares_localhost() {
                sockets = Self::bind_one(addresses)?.with_ipv6_loopback();
            }
        }
        Ok(sockets)
    }

    fn with_ipv6_loopback(mut self) -> Self {
        if matches!(self.address.ip(), IpAddr::V4(Ipv4Addr::LOCALHOST | Ipv4Addr::UNSPECIFIED)) {
            self.ipv6_loopback = match S::bind_to((Ipv6Addr::LOCALHOST, self.address.port()).into()) {
                Ok((socket, _)) => Ipv6Loopback::Bound(socket),
                Err(error) if error.kind() == ErrorKind::AddrInUse => Ipv6Loopback::InUse,
                // The error for a machine without IPv6 depends on how it was turned off.
                Err(_) => Ipv6Loopback::Unavailable,
            };
        }
        self
    }

    fn shares_localhost(&self) -> bool {
        matches!(self.ipv6_loopback, Ipv6Loopback::InUse)
    }
}

impl Sockets {
    /// Registers the sockets with the current event loop.
    pub(crate) fn incoming(self) -> io::Result<Incoming> {
        let register = |socket: StdListener| {
            socket.set_nonblocking(true)?;
            TcpListener::from_std(socket)
        };
        let second = match self.ipv6_loopback {
            Ipv6Loopback::Bound(socket) => Some(register(socket)?),
            Ipv6Loopback::InUse | Ipv6Loopback::Unavailable | Ipv6Loopback::Absent => None,
        };
        Ok(Incoming { main: register(self.main)?, second })
    }
}

/// Accepts the connections to all sockets of a listener.
pub(crate) struct Incoming {
    main: TcpListener,
    second: Option<TcpListener>,
}

impl Listener for Incoming {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        let second = async {
            match &mut self.second {
                Some(socket) => Listener::accept(socket).await,
                None => pending().await,
            }
        };
        select! {
            connection = Listener::accept(&mut self.main) => connection,
            connection = second => connection,
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.main.local_addr()
    }
}

impl Bind for StdListener {
    fn bind_to(address: SocketAddr) -> io::Result<(Self, SocketAddr)> {
        let socket = Self::bind(address)?;
        socket.local_addr().map(|address| (socket, address))
    }
}

impl Bind for TcpSocket {
    fn bind_to(address: SocketAddr) -> io::Result<(Self, SocketAddr)> {
        let is_wildcard = address.ip() == Ipv6Addr::UNSPECIFIED;
        let socket = if is_wildcard { reserve_wildcard(address) } else { super::driver::take(address) }?;
        socket.local_addr().map(|address| (socket, address))
    }
}

/// Binds a socket that, like Java's wildcard socket, accepts IPv4 too, whatever `net.ipv6.bindv6only` says.
fn reserve_wildcard(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v6()?;
    rustix::net::sockopt::set_ipv6_v6only(&socket, false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

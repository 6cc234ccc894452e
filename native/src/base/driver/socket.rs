//! Socket tasks: accepting, connecting, and the I/O loop of one connection.

use std::{
    io,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    ops::ControlFlow,
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use lab_common::id::{ConnId, Endpoint};
use lab_runtime::{
    machine::{Input, Listener, Machine},
    net::localhost,
};
use tokio::{
    io::Interest,
    net::{TcpListener, TcpSocket, TcpStream},
    select,
    task::yield_now,
    time::{Instant, sleep, sleep_until},
};
use tracing::{debug, info, warn};

use super::{
    Driver, Files,
    conn::{Conn, Flushed},
    frame::{FrameBuffer, FrameError},
    throttle,
    tls::{Session, TlsError},
};
use crate::base::tls::{self, Connector, ListenerTls};

/// The time that a connection may keep sending its queued output after the state machine has asked to close it.
const LINGER: Duration = Duration::from_secs(5);
/// The maximum number of frames handled from one connection before other connections get a turn, so that one busy
/// client cannot starve them.
const FRAMES_TURN: usize = 64;
/// The principal of an unauthenticated connection (Kafka's `KafkaPrincipal.ANONYMOUS`).
const ANONYMOUS: &str = "User:ANONYMOUS";

/// The Kafka listener on which a server socket accepts connections.
#[derive(Clone, Debug)]
pub(crate) struct Acceptor {
    pub(crate) kind: Listener,
    /// The listener's name in the `listeners` setting. Without one, the state machine assumes its default listener.
    pub(crate) name: Option<String>,
    pub(crate) tls: Option<Arc<ListenerTls>>,
    /// On a SASL listener, the maximum size of a frame before authentication (`sasl.server.max.receive.size`).
    pub(crate) login_frame_max: Option<usize>,
    /// Whether clients from 127.0.0.1 and `::1` count as one host.
    pub(crate) serves_localhost: bool,
}

/// Creates a socket bound to `address` that is not listening yet. Connections to it are refused until the caller starts
/// listening.
pub(crate) fn take(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Connections of a previous process may still be in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

impl<M: Machine + 'static, D: Files + 'static> Driver<M, D> {
    pub(super) async fn accept(self, listener: TcpListener, kind: Acceptor) {
        // Log the failure and the recovery once each.
        let mut rejects = false;
        loop {
            match listener.accept().await {
                Ok((stream, remote)) => {
                    if std::mem::take(&mut rejects) {
                        info!("new connections are accepted again");
                    }
                    self.spawn(self.clone().accepted(stream, remote, kind.clone()));
                }
                Err(error) => {
                    // Usually too many open files. Existing connections keep working, and some will eventually close.
                    if !std::mem::replace(&mut rejects, true) {
                        warn!("cannot accept new connections: {error}. Open ones keep working; raise `ulimit -n`");
                    }
                    sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    async fn accepted(self, stream: TcpStream, remote: SocketAddr, acceptor: Acceptor) {
        // A dual-stack listener reports IPv4 peers as IPv4-mapped IPv6 addresses.
        let remote = SocketAddr::new(remote.ip().to_canonical(), remote.port());
        let is_loopback = remote.ip() == Ipv4Addr::LOCALHOST || remote.ip() == Ipv6Addr::LOCALHOST;
        let mark = if acceptor.serves_localhost && is_loopback { localhost::MARK } else { "" };
        let remote = remote.to_string();
        let mut buffer = FrameBuffer::new(self.0.limits.frame_max);
        buffer.login_max = acceptor.login_frame_max;
        set_nodelay(&stream, &remote);
        let (session, principal) = match &acceptor.tls {
            None => (None, None),
            Some(listener) => match accept_tls(listener, &stream, &remote, &mut buffer).await {
                Some((session, principal)) => (Some(session), principal),
                None => return,
            },
        };
        let conn = {
            let mut state = self.0.state.borrow_mut();
            state.accepted += 1;
            state.counters.accepted += 1;
            let conn = Rc::new(Conn::new(ConnId(state.accepted), true, remote.clone()));
            state.conns.insert(conn.id, conn.clone());
            conn
        };
        conn.establish(stream, session);
        let peer = format!("{mark}{remote}");
        let principal = principal.unwrap_or_else(|| ANONYMOUS.into());
        self.step(match acceptor.name {
            Some(listener) => Input::Accepted { conn: conn.id, listener, peer, principal },
            None => Input::Opened { conn: conn.id, listener: Some(acceptor.kind), peer, principal },
        });
        self.run_connection(&conn, buffer).await;
    }

    /// Opens and runs an outbound connection. The driver sets no connect timeout: the state machine enforces
    /// `socket.connection.setup.timeout.ms` by closing the connection.
    pub(super) async fn open(self, conn: Rc<Conn>, to: Endpoint) {
        let connect = async {
            // A cut in either direction blocks the TCP handshake.
            while conn.link.get().cut_in || conn.link.get().cut_out {
                conn.changed.notified().await;
                if conn.closing.get() {
                    return Err(io::ErrorKind::ConnectionAborted.into());
                }
            }
            select! {
                stream = TcpStream::connect((to.host.as_str(), to.port)) => stream,
                () = conn.close_requested() => Err(io::ErrorKind::ConnectionAborted.into()),
            }
        };
        let stream = match connect.await {
            Ok(stream) => stream,
            Err(error) => {
                if !conn.closing.get() {
                    self.0.state.borrow_mut().peers.connect_failed(&conn, &error);
                }
                return self.close(&conn);
            }
        };
        set_nodelay(&stream, &conn.remote);
        let mut buffer = FrameBuffer::new(self.0.limits.frame_max);
        let connector = {
            let state = self.0.state.borrow();
            (state.choose_tls)(&state.machine, conn.id)
        };
        let session = match connector {
            None => None,
            Some(connector) => select! {
                result = connect_tls(&connector, &to, &stream, &mut buffer) => match result {
                    Ok(session) => Some(session),
                    Err(error) => {
                        self.report_tls_failure(&conn, &error);
                        return self.close(&conn);
                    }
                },
                () = conn.close_requested() => return self.close(&conn),
            },
        };
        conn.establish(stream, session);
        let (peer, principal) = (conn.remote.clone(), ANONYMOUS.to_owned());
        self.step(Input::Opened { conn: conn.id, listener: None, peer, principal });
        self.run_connection(&conn, buffer).await;
    }

    /// Logs why TLS failed on an outbound connection. A client instead keeps a failure that retrying cannot fix, and
    /// reports it to its user.
    fn report_tls_failure(&self, conn: &Conn, error: &TlsError) {
        let state = &mut *self.0.state.borrow_mut();
        let why = if matches!(error, TlsError::Closed(0)) { tls::CLOSED_BY_SERVER.into() } else { error.to_string() };
        let line = format!("the TLS handshake with {} failed: {why}", conn.remote);
        if matches!(error, TlsError::Failed(_)) && !state.peers.logging {
            state.tls_failure = Some(line);
        } else {
            throttle::warn(throttle::Category::Peer, &line, &line);
        }
    }

    /// Reads and writes the frames of an established connection until it closes.
    async fn run_connection(&self, conn: &Conn, buffer: FrameBuffer) {
        if let Err(why) = self.io_loop(conn, buffer).await {
            // Log invalid input, but not an ordinary client disconnect.
            match why {
                End::Refused(why) | End::Tls(why) if conn.accepted => throttle::warn_rejected(&conn.remote, &why),
                // Under TLS 1.3, a client learns that its certificate was rejected only when it reads a response.
                End::Tls(why) if !conn.responded.get() => self.report_tls_failure(conn, &TlsError::Failed(why)),
                End::Refused(why) | End::Tls(why) | End::Broken(why) if !conn.accepted && !conn.closing.get() => {
                    self.0.state.borrow_mut().peers.lost(conn, &why);
                }
                End::Refused(why) | End::Tls(why) | End::Broken(why) => {
                    debug!(remote = conn.remote, "connection lost: {why}")
                }
            }
        }
        if let (Some(tls), Some(stream), false) = (conn.tls.get(), conn.stream.get(), conn.link.get().cut_out) {
            tls.borrow_mut().close(stream);
        }
        self.close(conn);
    }

    fn close(&self, conn: &Conn) {
        let known = self.0.state.borrow_mut().conns.remove(&conn.id).is_some();
        // As in the simulator, a state machine is not notified of a close that it requested.
        if known && !conn.closing.get() {
            self.step(Input::Closed { conn: conn.id });
        }
    }

    async fn io_loop(&self, conn: &Conn, mut buffer: FrameBuffer) -> Result<(), End> {
        let stream = conn.stream.get().expect("connected");
        let mut linger: Option<Instant> = None;
        loop {
            if let Some(why) = conn.failed.take() {
                return Err(End::Broken(why));
            }
            // First handle the frames that arrived while the connection was muted.
            let mut more = conn.may_read() && self.take_frames(conn, &mut buffer)?.is_break();
            let flushed = conn.flush(&self.0.state.borrow().disk).map_err(|error| End::Broken(error.to_string()))?;
            if conn.take_congestion_cleared() {
                self.step(Input::Writable { conn: conn.id });
            }
            if conn.closing.get() {
                let until = *linger.get_or_insert_with(|| Instant::now() + LINGER);
                if flushed == Flushed::All || flushed == Flushed::Cut || Instant::now() >= until {
                    return Ok(());
                }
            }
            if let Flushed::Cold(slice) = flushed {
                self.read_output(conn, slice).await.map_err(|error| End::Broken(error.to_string()))?;
                continue;
            }
            if !more && conn.may_read() {
                more = self.receive(conn, &mut buffer)?.is_break();
            }
            if more {
                yield_now().await;
                continue;
            }
            let interest = match (conn.may_read(), flushed == Flushed::Later && conn.has_output()) {
                (true, true) => Some(Interest::READABLE | Interest::WRITABLE),
                (true, false) => Some(Interest::READABLE),
                (false, true) => Some(Interest::WRITABLE),
                (false, false) => None,
            };
            let ready = async {
                match interest {
                    Some(interest) => stream.ready(interest).await.map(|_| ()),
                    None => std::future::pending().await,
                }
            };
            let until = match flushed {
                Flushed::Until(at) => Some(at),
                _ => linger,
            };
            let later = async {
                match until {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            select! {
                biased;
                () = conn.changed.notified() => {}
                result = ready => result.map_err(|error| End::Broken(error.to_string()))?,
                () = later => {}
            }
        }
    }

    /// Reads once from the socket into `buffer`, and passes any complete frames to the state machine.
    ///
    /// Returns `Break` if more data may be waiting, in which case the caller should yield and call again. Returns
    /// `Continue` if the socket has no data, and an error if the connection has ended.
    fn receive(&self, conn: &Conn, buffer: &mut FrameBuffer) -> Result<ControlFlow<()>, End> {
        let stream = conn.stream.get().expect("connected");
        let read = match conn.tls.get() {
            None => stream.try_read_buf(buffer.read_buffer()),
            Some(tls) => tls.borrow_mut().receive(stream, buffer),
        };
        match read {
            Ok(0) => Err(End::Broken("the peer closed it".into())),
            Ok(n) => {
                conn.last_active.set(Instant::now());
                self.0.state.borrow_mut().counters.bytes_in += n as u64;
                let _ = self.take_frames(conn, buffer)?;
                Ok(ControlFlow::Break(()))
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                buffer.shrink_if_empty();
                Ok(ControlFlow::Continue(()))
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(ControlFlow::Break(())),
            Err(error) => Err(tls::explain(&error).map_or_else(|| End::Broken(error.to_string()), End::Tls)),
        }
    }

    fn take_frames(&self, conn: &Conn, buffer: &mut FrameBuffer) -> Result<ControlFlow<()>, End> {
        for _ in 0..FRAMES_TURN {
            if !conn.may_read() {
                return Ok(ControlFlow::Continue(()));
            }
            if conn.authenticated.get() {
                buffer.login_max = None;
            }
            let end = |error| match error {
                FrameError::Tls if !conn.accepted => End::Tls(tls::SERVER_USES_TLS.into()),
                _ => End::Refused(error.to_string()),
            };
            let Some(bytes) = buffer.next().map_err(end)? else {
                return Ok(ControlFlow::Continue(()));
            };
            self.0.state.borrow_mut().counters.frames_in += 1;
            conn.waiting_since.set(None);
            if !conn.accepted && !conn.responded.replace(true) {
                self.0.state.borrow_mut().peers.responded(conn);
            }
            self.step(Input::Frame { conn: conn.id, bytes, cause: None });
        }
        Ok(ControlFlow::Break(()))
    }
}

fn set_nodelay(stream: &TcpStream, remote: &str) {
    if let Err(error) = stream.set_nodelay(true) {
        debug!(remote, "cannot set TCP_NODELAY: {error}");
    }
}

/// Performs the server's side of a handshake, and returns the session and the principal of the client's certificate.
/// Logs the cause of a failure.
async fn accept_tls(
    listener: &ListenerTls,
    stream: &TcpStream,
    remote: &str,
    buffer: &mut FrameBuffer,
) -> Option<(Box<Session>, Option<String>)> {
    let mut session = Session::new(listener.accept().inspect_err(|why| throttle::warn_rejected(remote, why)).ok()?);
    let handshake = session.handshake(stream, buffer).await;
    match handshake.and_then(|()| listener.principal(session.peer_certificates()).map_err(TlsError::Failed)) {
        Ok(principal) => return Some((session, principal)),
        // A health check opens a connection and closes it.
        Err(TlsError::Closed(0)) => {}
        Err(error) => {
            throttle::warn_rejected(remote, &format!("the TLS handshake failed: {error}"));
            session.abort(stream).await;
        }
    }
    None
}

async fn connect_tls(
    connector: &Connector,
    to: &Endpoint,
    stream: &TcpStream,
    buffer: &mut FrameBuffer,
) -> Result<Box<Session>, TlsError> {
    let mut session = Session::new(connector.connect(&to.host).map_err(TlsError::Failed)?);
    let result = session.handshake(stream, buffer).await;
    if result.is_err() {
        session.close(stream);
    }
    result.map(|()| session)
}

/// The reason that a connection ended.
enum End {
    /// The peer sent an invalid frame.
    Refused(String),
    /// TLS failed, or only the server uses it.
    Tls(String),
    Broken(String),
}

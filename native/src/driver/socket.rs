//! Socket tasks: accepting, connecting, and the I/O loop of one connection.

use std::{io, net::SocketAddr, ops::ControlFlow, rc::Rc, time::Duration};

use lab_core::{
    id::{ConnId, Endpoint},
    seam::{Input, Listener, Machine},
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
    frame::FrameBuffer,
    throttle,
};

/// The time that a connection may keep sending its queued output after the state machine has asked to close it.
const LINGER: Duration = Duration::from_secs(5);
/// The maximum number of frames handled from one connection before other connections get a turn, so that one busy
/// client cannot starve them.
const FRAMES_TURN: usize = 64;
/// The principal of an unauthenticated connection (Kafka's `KafkaPrincipal.ANONYMOUS`).
const ANONYMOUS: &str = "User:ANONYMOUS";

/// Identifies the Kafka listener on which a server socket accepts connections.
#[derive(Clone, Debug)]
pub(crate) enum Acceptor {
    Default(Listener),
    /// A broker listener, identified by its name in the `listeners` setting, such as `PLAINTEXT`.
    Named(String),
}

/// Creates a socket bound to `address` that is not listening yet. Connections to it are refused until the caller starts
/// listening.
pub fn take(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Connections of a previous process may still be in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

impl<M: Machine + 'static, D: Files + 'static> Driver<M, D> {
    pub(super) async fn accept(self, listener: TcpListener, kind: Acceptor) {
        // Log the failure and the recovery once each.
        let mut refuses = false;
        loop {
            match listener.accept().await {
                Ok((stream, remote)) => {
                    if std::mem::take(&mut refuses) {
                        info!("new connections are accepted again");
                    }
                    self.spawn(self.clone().accepted(stream, remote, kind.clone()));
                }
                Err(error) => {
                    // Usually too many open files. Existing connections keep working, and some will eventually close.
                    if !std::mem::replace(&mut refuses, true) {
                        warn!("cannot accept new connections: {error}. Open ones keep working; raise `ulimit -n`");
                    }
                    sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    async fn accepted(self, stream: TcpStream, remote: SocketAddr, kind: Acceptor) {
        // A dual-stack listener reports IPv4 peers as IPv4-mapped IPv6 addresses.
        let remote = SocketAddr::new(remote.ip().to_canonical(), remote.port());
        let conn = {
            let mut state = self.0.state.borrow_mut();
            state.accepted += 1;
            state.counters.accepted += 1;
            let conn = Rc::new(Conn::new(ConnId(state.accepted), true, remote.to_string()));
            state.conns.insert(conn.id, conn.clone());
            conn
        };
        self.run_connection(conn, stream, Some(kind)).await;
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
        match connect.await {
            Ok(stream) => self.run_connection(conn, stream, None).await,
            Err(error) => {
                if !conn.closing.get() {
                    self.0.state.borrow_mut().peers.connect_failed(&conn, &error);
                }
                self.close(&conn);
            }
        }
    }

    /// Notifies the state machine of a newly established connection, then reads and writes its frames until it closes.
    /// `acceptor` identifies the listener that accepted the connection, and is `None` for an outbound one.
    async fn run_connection(&self, conn: Rc<Conn>, stream: TcpStream, acceptor: Option<Acceptor>) {
        if let Err(error) = stream.set_nodelay(true) {
            debug!(remote = conn.remote, "cannot set TCP_NODELAY: {error}");
        }
        conn.stream.set(stream).expect("a connection is connected once");
        conn.waiting_since.set(None);
        let (peer, principal) = (conn.remote.clone(), ANONYMOUS.to_owned());
        self.step(match acceptor {
            Some(Acceptor::Named(listener)) => Input::Accepted { conn: conn.id, listener, peer, principal },
            Some(Acceptor::Default(kind)) => Input::Opened { conn: conn.id, listener: Some(kind), peer, principal },
            None => Input::Opened { conn: conn.id, listener: None, peer, principal },
        });
        if let Err(why) = self.io_loop(&conn).await {
            // Log invalid input, but not an ordinary client disconnect.
            match why {
                End::Refused(why) if conn.accepted => throttle::warn_rejected(&conn.remote, &why),
                End::Refused(why) | End::Broken(why) if !conn.accepted && !conn.closing.get() => {
                    self.0.state.borrow_mut().peers.lost(&conn, &why);
                }
                End::Refused(why) | End::Broken(why) => debug!(remote = conn.remote, "connection lost: {why}"),
            }
        }
        self.close(&conn);
    }

    fn close(&self, conn: &Conn) {
        let known = self.0.state.borrow_mut().conns.remove(&conn.id).is_some();
        // As in the simulator, a state machine is not notified of a close that it requested.
        if known && !conn.closing.get() {
            self.step(Input::Closed { conn: conn.id });
        }
    }

    async fn io_loop(&self, conn: &Conn) -> Result<(), End> {
        let stream = conn.stream.get().expect("connected");
        let mut buffer = FrameBuffer::new(self.0.limits.frame_max);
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
        match stream.try_read_buf(buffer.read_buffer()) {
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
            Err(error) => Err(End::Broken(error.to_string())),
        }
    }

    fn take_frames(&self, conn: &Conn, buffer: &mut FrameBuffer) -> Result<ControlFlow<()>, End> {
        for _ in 0..FRAMES_TURN {
            if !conn.may_read() {
                return Ok(ControlFlow::Continue(()));
            }
            let Some(bytes) = buffer.next().map_err(|error| End::Refused(error.to_string()))? else {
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

/// The reason that a connection ended.
enum End {
    /// The peer sent an invalid frame.
    Refused(String),
    Broken(String),
}

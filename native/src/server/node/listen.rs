//! Binds the ports of a node's listeners.
//!
//! On a broker with several listeners, clients on the others cannot lock out replication: the inter-broker listener
//! counts only its own connections, against its prefixed limits or else the plain values. If its new connection takes
//! the broker beyond `max.connections`, the least recently used connection of another listener is closed.

use std::{
    io,
    net::{SocketAddr, TcpListener},
};

use lab_common::id::Endpoint;
use lab_protocol::security::{SecurityProtocol, listener};
use lab_runtime::machine::Listener;
use tokio::net::TcpSocket;

use crate::base::{
    driver::Acceptor,
    failure::{Failure, Outcome, While},
    listen::{self, Sockets},
    properties::ServerConfig,
    tls::NodeTls,
};

/// The default of `sasl.server.max.receive.size`.
const SASL_MAX_RECEIVE_SIZE: usize = 512 << 10;

/// Checks that every port of a node is free by binding and releasing it, so that a conflict is reported before anything
/// is written.
pub(crate) fn check_ports(config: &ServerConfig) -> Outcome {
    for endpoint in config.broker_listeners.iter().chain(&config.controller_listeners) {
        bind_with(endpoint, Sockets::<TcpListener>::bind)?;
    }
    Ok(())
}

/// The sockets of a node's broker and controller listeners, which are bound but not listening yet.
#[derive(Debug)]
pub(crate) struct Ports {
    pub(super) broker: Vec<Sockets<TcpSocket>>,
    pub(super) controller: Vec<Sockets<TcpSocket>>,
}

impl Ports {
    /// Binds the ports of all of a node's listeners without listening on them yet, and returns the sockets. If a
    /// listener advertises port 0, `config` is updated with the port that the system assigned (Kafka:
    /// `ListenerInfo.withEphemeralPortsCorrected`).
    pub(crate) fn reserve(config: &mut ServerConfig) -> Outcome<Self> {
        Self::reserve_as(config, true)
    }

    /// Like [`Self::reserve`], also for a node that is not part of a local cluster. For such a node, a listener on
    /// 127.0.0.1 is its user's choice rather than the default, and so binds only that address, as in Kafka.
    pub(super) fn reserve_as(config: &mut ServerConfig, is_local_cluster: bool) -> Outcome<Self> {
        let listeners = [&config.controller_listeners[..], &config.broker_listeners[..]].concat();
        let is_exact = |endpoint: &Endpoint| {
            // An IPv6 listener may have the port of an IPv4 listener (KIP-797).
            let shares_port = endpoint.port != 0 && listeners.iter().filter(|it| it.port == endpoint.port).count() > 1;
            shares_port || (endpoint.host == "127.0.0.1" && !is_local_cluster)
        };
        let controller = reserve(&mut config.controller_listeners, &is_exact)?;
        let broker = reserve(&mut config.broker_listeners, &is_exact)?;

        let node = &mut config.node;
        for (name, bound) in config.broker_listener_names.iter().zip(&config.broker_listeners) {
            let advertised = node.advertised_listeners.iter_mut().filter(|one| one.name == *name);
            let inter_broker = (*name == node.inter_broker_listener_name).then_some(&mut node.advertised);
            for endpoint in advertised.map(|one| &mut one.endpoint).chain(inter_broker).filter(|at| at.port == 0) {
                endpoint.port = bound.port;
            }
        }
        Ok(Self { broker, controller })
    }
}

/// Pairs each of a broker's or controller's sockets with the name and the security settings of its listener.
pub(super) fn acceptors(
    config: &ServerConfig,
    kind: Listener,
    sockets: Vec<Sockets<TcpSocket>>,
    tls: &NodeTls,
) -> Vec<(TcpSocket, Acceptor)> {
    let (properties, names) = (&config.node.properties, config.listener_names(kind));
    let acceptor = |index: usize, serves_localhost: bool| {
        let name = names.get(index);
        let sasl = name.filter(|name| listener::protocol(properties, name).is_some_and(SecurityProtocol::uses_sasl));
        let login_frame_max = sasl.map(|name| {
            let size = listener::setting(properties, name, "sasl.server.max.receive.size");
            size.and_then(|size| size.parse().ok()).unwrap_or(SASL_MAX_RECEIVE_SIZE)
        });
        Acceptor {
            kind,
            name: name.cloned(),
            tls: name.and_then(|name| tls.listener(name)).cloned(),
            login_frame_max,
            serves_localhost,
        }
    };

    let mut all = Vec::new();
    for (index, sockets) in sockets.into_iter().enumerate() {
        let acceptor = acceptor(index, sockets.serves_localhost());
        all.extend(sockets.into_vec().into_iter().map(|socket| (socket, acceptor.clone())));
    }
    all
}

/// Binds the sockets of each of `endpoints`, without one on `::1` if it `is_exact`. They do not listen yet, so
/// connections are refused until the node is ready. Port 0 is replaced with the port that the system assigned.
fn reserve(endpoints: &mut [Endpoint], is_exact: &dyn Fn(&Endpoint) -> bool) -> Outcome<Vec<Sockets<TcpSocket>>> {
    let mut all = Vec::new();
    for endpoint in endpoints {
        let sockets = bind_with(endpoint, if is_exact(endpoint) { Sockets::bind_one } else { Sockets::bind })?;
        endpoint.port = sockets.address.port();
        all.push(sockets);
    }
    Ok(all)
}

/// Resolves `endpoint`, and calls `bind` with its addresses.
pub(super) fn bind_with<S>(
    endpoint: &Endpoint,
    bind: fn(&[SocketAddr]) -> io::Result<Sockets<S>>,
) -> Outcome<Sockets<S>> {
    let addresses =
        listen::resolve(&endpoint.host, endpoint.port).doing(|| format!("cannot find the address {endpoint}"))?;
    bind(&addresses).map_err(|error| cannot_bind(endpoint, &error))
}

fn cannot_bind(endpoint: &Endpoint, error: &io::Error) -> Failure {
    let host = if endpoint.host.is_empty() { "this machine" } else { &endpoint.host };
    match error.kind() {
        io::ErrorKind::AddrInUse => Failure::new(format!(
            "port {} of {host} is in use (Socket server failed to bind to {endpoint}: Address already in use)",
            endpoint.port
        ))
        .next("Stop what listens there (`ss -ltnp` shows it), or choose another port."),
        io::ErrorKind::PermissionDenied => {
            Failure::new(format!("port {} needs privileges", endpoint.port)).next("Choose a port above 1023.")
        }
        _ => Failure::new(format!("cannot listen on {endpoint}: {error}")),
    }
}

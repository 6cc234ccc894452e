//! A Schema Registry with Confluent's REST API, which keeps its state in a Kafka topic, and a client of any registry.
//!
//! `docs/reference/schemas.md` describes the differences from Confluent's registry, and the use of a topic that another
//! registry has written.

mod api;
pub(crate) mod client;
mod error;
pub(crate) mod files;
mod guid;
mod record;
mod references;
mod state;
mod store;

use std::{
    io::ErrorKind,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::Arc,
    thread,
};

use axum::{Router, serve::ListenerExt};
use tokio::{runtime::Builder, select, sync::oneshot};

use self::store::Store;
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        http_login::HttpLogin,
        listen::{self, Sockets},
    },
    client::admin::Target,
};

/// Creates the topic `_schemas` if necessary, reads it, and returns the REST API.
///
/// `connect` returns the cluster, and is called for each new connection so that brokers and credentials can change.
/// `hosts` are the names that a request's `Host` header may have, besides `localhost` and IP addresses.
pub(crate) fn router(
    connect: impl Fn() -> Result<Target, String> + Send + Sync + 'static,
    hosts: Vec<String>,
    login: Option<HttpLogin>,
) -> Outcome<Router> {
    Ok(api::router(Store::open(Arc::new(connect))?, hosts, login))
}

/// Logs a warning if the cluster would reject the registry's transactions. Blocks for a few seconds in that case.
pub(crate) fn check_transactions(target: Target) {
    if let Err(error) = store::probe_coordinator(Arc::new(move || Ok(target.clone()))) {
        tracing::warn!("writes will fail until this is fixed: {}", lab_common::printable::printable(&error.message));
    }
}

/// The sockets of a registry that has not started yet.
#[derive(Debug)]
pub(crate) struct Listener {
    sockets: Sockets,
    /// The URL at which programs on this machine reach the registry.
    url: String,
    hosts: Vec<String>,
}

impl Listener {
    /// Binds `address`, given as `HOST:PORT`. Requests may name that host, or any of `hosts`.
    pub(crate) fn bind(address: &str, mut hosts: Vec<String>) -> Outcome<Self> {
        let addresses = listen::resolve_text(address).ok_or_else(|| {
            let cause = format!("the Schema Registry cannot listen on {address}");
            Failure::usage(format!("{cause}: expected HOST:PORT, such as 127.0.0.1:8081")).escaped()
        })?;
        let resolved = addresses[0];
        let sockets = Sockets::bind(&addresses).map_err(|error| match error.kind() {
            ErrorKind::AddrInUse => Failure::new(format!("port {} of {} is in use", resolved.port(), resolved.ip())),
            _ => Failure::new(format!("the Schema Registry cannot listen on {resolved}: {error}")),
        })?;
        hosts.extend(address.rsplit_once(':').map(|(host, _)| host.to_owned()));

        let local = match sockets.address {
            SocketAddr::V4(any) if any.ip().is_unspecified() => (Ipv4Addr::LOCALHOST, any.port()).into(),
            SocketAddr::V6(any) if any.ip().is_unspecified() => (Ipv6Addr::LOCALHOST, any.port()).into(),
            address => address,
        };
        Ok(Self { sockets, url: format!("http://{local}"), hosts })
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.sockets.address
    }

    /// Opens the registry as [`router`] does, and serves it on threads of its own.
    pub(crate) fn start(
        self,
        login: Option<HttpLogin>,
        connect: impl Fn() -> Result<Target, String> + Send + Sync + 'static,
    ) -> Outcome<Registry> {
        let app = router(connect, self.hosts, login.clone())?;
        let runtime = Builder::new_current_thread().enable_all().build().doing(cannot_serve)?;
        let socket = {
            let _entered = runtime.enter();
            self.sockets.incoming().doing(cannot_serve)?
        };
        let (stop, stopped) = oneshot::channel();
        let serve = move || {
            runtime.block_on(async {
                select! {
                    _ = axum::serve(socket.tap_io(|stream| _ = stream.set_nodelay(true)), app).into_future() => {}
                    _ = stopped => {}
                }
            });
            // Do not wait for requests that are blocked on an unavailable broker.
            runtime.shutdown_background();
        };
        thread::Builder::new().name("schema-registry".into()).spawn(serve).doing(cannot_serve)?;
        Ok(Registry { url: self.url, login, _stop: stop })
    }
}

fn cannot_serve() -> String {
    "cannot serve the Schema Registry".into()
}

/// A running registry, which stops when this value is dropped.
#[derive(Debug)]
pub(crate) struct Registry {
    url: String,
    pub(crate) login: Option<HttpLogin>,
    _stop: oneshot::Sender<()>,
}

impl Registry {
    pub(crate) fn url(&self) -> &str {
        &self.url
    }
}

//! `schema-registry`, and the option `--schema-registry` of `up` and `dev`.

use std::future::pending;

use clap::Args;
use lab_protocol::security::SecurityProtocol;
use tokio::{runtime::Builder, select, task::spawn_blocking};
use tracing::warn;

use super::{Bootstrap, schemas::OWN_USER_INFO, signals::Signals, up::print_flushed};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        http_login::HttpLogin,
    },
    client::admin::Target,
    cluster::supervisor::{Handle, credentials::Service},
    registry::{self, Listener, Registry},
};

const DEFAULT_PORT: u16 = 8081;

#[derive(Debug, Args)]
pub(super) struct SchemaRegistryArgs {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Address to serve the REST API on. Port 0 picks a free port
    #[arg(long, default_value = "127.0.0.1:8081", value_name = "HOST:PORT", value_parser = address)]
    http: String,
    /// Accept requests to this host name, such as a container's, besides localhost and IP addresses. May be repeated
    #[arg(long, value_name = "NAME", value_parser = host_name)]
    schema_registry_host: Vec<String>,
}

/// The options that add a registry to a local cluster.
#[derive(Debug, Args)]
pub(super) struct RegistryOptions {
    /// Also run a Schema Registry, on this port of 127.0.0.1 or on this address. Port 0 picks a free port
    /// [default: 8081, or a free port with dev --port 0]
    #[arg(long, value_name = "[HOST:]PORT", value_parser = address)]
    schema_registry: Option<Option<String>>,
    /// Let the Schema Registry accept requests to this host name, besides localhost and IP addresses. May be repeated
    #[arg(long, value_name = "NAME", value_parser = host_name, requires = "schema_registry")]
    schema_registry_host: Vec<String>,
}

fn address(text: &str) -> Result<String, &'static str> {
    match text.rsplit_once(':') {
        None if text.parse::<u16>().is_ok() => Ok(format!("127.0.0.1:{text}")),
        Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => Ok(text.into()),
        _ => Err("expected a port or HOST:PORT, such as 8081 or 0.0.0.0:8081"),
    }
}

pub(super) fn host_name(text: &str) -> Result<String, &'static str> {
    let is_valid = !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    if is_valid { Ok(text.into()) } else { Err("expected a host name without a port, such as kafka-lab") }
}

impl RegistryOptions {
    /// Binds the registry's port, if a registry was requested. With `prefers_free_port`, the default is a free one.
    pub(super) fn bind(&self, prefers_free_port: bool) -> Outcome<Option<Listener>> {
        let default = || format!("127.0.0.1:{}", if prefers_free_port { 0 } else { DEFAULT_PORT });
        let address = self.schema_registry.clone().map(|given| given.unwrap_or_else(default));
        address.map(|address| bind(&address, &self.schema_registry_host, "--schema-registry")).transpose()
    }
}

fn bind(address: &str, hosts: &[String], option: &str) -> Outcome<Listener> {
    Listener::bind(address, hosts.to_vec())
        .map_err(|failure| failure.next(format!("Choose another address for the Schema Registry with {option}.")))
}

fn warn_if_open(listener: &Listener, login: Option<&HttpLogin>) {
    let address = listener.address();
    if login.is_none() && !address.ip().is_loopback() {
        warn!("the Schema Registry has no authentication: any client that reaches {address} can change it");
    }
}

/// Starts the registry of a local cluster that is ready, if there is a `listener`, and prints its URL.
pub(super) async fn start(listener: Option<Listener>, cluster: &Handle) -> Outcome<Option<Registry>> {
    let Some(listener) = listener else { return Ok(None) };
    let handle = cluster.clone();
    let login = cluster.security.login(Service::Registry)?;
    warn_if_open(&listener, login.as_ref());
    let registry = blocking(move || listener.start(login, move || handle.target())).await?;
    cluster.set_schema_registry(registry.url()).await;
    print_flushed(&format!("schema registry {}", registry.url()));
    Ok(Some(registry))
}

/// Waits until `cluster` is ready, starts its registry as [`start`] does, and calls `on_ready`. Returns only if the
/// registry does not start.
pub(super) async fn serve(listener: Option<Listener>, mut cluster: Handle, on_ready: impl FnOnce()) -> Failure {
    if cluster.ready.wait_for(|is_ready| *is_ready).await.is_err() {
        return pending().await;
    }
    match start(listener, &cluster).await {
        Ok(_registry) => {
            on_ready();
            pending().await
        }
        Err(failure) => failure.next("Without --schema-registry, the cluster starts so that you can fix this."),
    }
}

pub(super) fn run(args: &SchemaRegistryArgs) -> Outcome {
    let listener = bind(&args.http, &args.schema_registry_host, "--http")?;
    let (target, bootstrap) = (args.bootstrap.target()?, args.bootstrap.clone());
    let login = required_login(&bootstrap, &target)?;
    warn_if_open(&listener, login.as_ref());
    let start = move || {
        let addresses = target.bootstrap.clone();
        // Reading the client's file again lets a new password or certificate take effect.
        let connect = move || {
            let security = bootstrap.security().map_err(|failure| failure.to_string())?;
            Ok(Target { bootstrap: addresses.clone(), security })
        };
        listener.start(login, connect).inspect(|_| registry::check_transactions(target))
    };
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    let result = runtime.block_on(async {
        let mut signals = Signals::install()?;
        let registry = select! {
            registry = blocking(start) => registry?,
            _ = signals.next() => return Ok(()),
        };
        print_flushed(&format!("ready http={}", registry.url()));
        signals.next().await;
        Ok(())
    });
    runtime.shutdown_background();
    result
}

/// Returns the login of a registry that runs by itself. Without one, it would lend its own credentials to anyone.
fn required_login(bootstrap: &Bootstrap, target: &Target) -> Outcome<Option<HttpLogin>> {
    let login = HttpLogin::of_variable(OWN_USER_INFO)?.or(super::schemas::generated_login(bootstrap)?);
    if login.is_none() && target.security.client().protocol != SecurityProtocol::Plaintext {
        return Err(Failure::usage("the registry of a secured cluster needs a login of its own")
            .next(format!("Set {OWN_USER_INFO} to the USER:PASSWORD that its clients must send.")));
    }
    Ok(login)
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Outcome<T> + Send + 'static) -> Outcome<T> {
    spawn_blocking(work).await.doing(|| "cannot start the Schema Registry".into())?
}

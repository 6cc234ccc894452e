//! `up`: starts a real cluster.

use std::{
    io::{IsTerminal, Write},
    net::ToSocketAddrs,
    path::Path,
};

use clap::Args;
use futures_util::FutureExt;
use tokio::{
    runtime::Builder,
    select,
    signal::unix::{SignalKind, signal},
    task::JoinHandle,
};

use super::{
    Dir, pair,
    schema_registry::{self, RegistryOptions},
    serve::PageHosts,
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties::{self, ServerConfig},
    },
    cluster::{
        http::{self, Access, Files},
        supervisor::{
            Supervisor, control, credentials, disks,
            fresh::OldCluster,
            layout::{self, ClusterSpec, Layout},
            leaders::Elections,
            metrics_port, stopping, tiered, voters,
        },
    },
    server::node::{self, config::DATA, endpoint},
};

#[derive(Debug, Args)]
pub(super) struct UpArgs {
    /// Number of brokers: nodes 1, 2, 3, ... [default: 3, or as stored in DIR]
    #[arg(long)]
    brokers: Option<u16>,
    /// Number of controllers: nodes 101, 102, 103, ... [default: 3, or as stored in DIR]
    #[arg(long)]
    controllers: Option<u16>,
    /// Run the controllers on the first brokers (combined mode)
    #[arg(long)]
    combined: bool,
    /// Port of the first broker. Broker i listens on PORT+i-1, controller 101 on PORT+100 [default: 9092, or as stored
    /// in DIR]
    #[arg(long)]
    port: Option<u16>,
    /// The address that brokers advertise. 0.0.0.0 advertises this machine's name [default: 127.0.0.1, or as stored in DIR]
    #[arg(long, value_parser = host)]
    host: Option<String>,
    /// The address that brokers bind [default: --host if it is an IP address or localhost, else all addresses]
    #[arg(long, value_name = "HOST", value_parser = host, requires = "host")]
    bind: Option<String>,
    /// Enable TLS, SASL and ACLs in a new cluster, and write its certificates and client files to DIR/credentials
    #[arg(long)]
    secure: bool,
    /// Enable tiered storage, with the remote tier in DIR/remote-storage
    #[arg(long)]
    tiered: bool,
    /// Number of log directories of each broker: DIR/node-ID/data, data-2 and so on [default: 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=16))]
    disks: Option<u8>,
    /// Address to serve the web page on [default: 127.0.0.1:8080, or a free port if that is in use]
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    #[command(flatten)]
    hosts: PageHosts,
    /// Do not serve the web page or the cluster's /metrics and /healthz
    #[arg(long, conflicts_with_all = ["http", "http_host"])]
    no_page: bool,
    /// Serve /metrics and /healthz on each node: broker i on PORT+i-1, controller 101 on PORT+100
    #[arg(long, value_name = "PORT")]
    metrics_port: Option<u16>,
    /// The address that --metrics-port binds [default: 127.0.0.1]
    #[arg(long, value_name = "HOST", requires = "metrics_port")]
    metrics_host: Option<String>,
    #[command(flatten)]
    registry: RegistryOptions,
    #[command(flatten)]
    dir: Dir,
    /// Set a property on every node, as in Kafka's server.properties. May be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    config: Vec<(String, String)>,
    /// Record each node's input in DIR/node-ID/recording, for `kafka-lab replay`
    #[arg(long)]
    record: bool,
    /// Delete the existing cluster in DIR and all its data, and start a new one
    #[arg(long)]
    fresh: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

/// Parses a host name or address at which the brokers can reach each other.
fn host(text: &str) -> Result<String, String> {
    let host = text.trim_matches(['[', ']']);
    match (host, 0).to_socket_addrs() {
        Ok(_) if !host.is_empty() => Ok(host.into()),
        _ => Err("expected an IP address, or a name that this machine can resolve, without a port".into()),
    }
}

impl UpArgs {
    /// Returns the specification of the cluster that the flags request. Omitted flags take their values from the
    /// existing cluster in `dir`, or the defaults if there is none or `--fresh` is set.
    fn cluster_spec(&self, dir: &Path) -> Outcome<ClusterSpec> {
        let stored = if self.fresh { None } else { layout::read(dir)?.as_ref().map(ClusterSpec::stored) };
        let new = || ClusterSpec {
            brokers: 3,
            controllers: 3,
            combined: false,
            port: 9092,
            config: Vec::new(),
            host: None,
            bind: None,
            secure: false,
        };
        let base = stored.unwrap_or_else(new);
        let existing = (!self.fresh).then_some(dir);
        let mut config = if self.tiered { tiered::settings(&self.config, existing) } else { self.config.clone() };
        config.extend(self.disks.map(|count| disks::setting(count.into(), existing)).transpose()?);
        Ok(ClusterSpec {
            brokers: self.brokers.unwrap_or(base.brokers),
            controllers: self.controllers.unwrap_or(base.controllers),
            combined: self.combined || base.combined,
            port: self.port.unwrap_or(base.port),
            config,
            host: self.host.clone(),
            bind: self.bind.clone(),
            secure: self.secure || base.secure,
        })
    }

    /// Opens the cluster's data directory, creating and formatting it if necessary. Options and ports are checked
    /// first, so that a failed check neither creates nor removes any data. Also returns whether any node had data.
    fn open(&self) -> Outcome<(Layout, bool)> {
        let dir = self.dir.path();
        let old = OldCluster::find(&dir);
        let mut spec = self.cluster_spec(&dir)?;
        // A cluster that replaces a secured one listens where its users expect a login to be required.
        spec.secure |= old.as_ref().is_some_and(|old| old.is_secured);
        if self.fresh || old.is_none() {
            let configs = Layout::check_spec(&dir, &spec)?;
            if let Some(old) = &old {
                confirm_removal(old, &dir, self.yes)?;
                // A cluster that still runs is the better explanation for ports in use.
                drop(Layout::lock_for_removal(&dir)?);
            }
            configs.iter().try_for_each(|config| self.check_node(config, &spec))?;
            old.map_or(Ok(()), OldCluster::remove)?;
        }
        let layout = Layout::open_checked(&dir, &spec, &|config| self.check_node(config, &spec))?;
        let had_data = layout.existed && layout.file.nodes.iter().any(|entry| entry.dir.join(DATA).exists());
        layout.format_nodes()?;

        let mut deadlock = None;
        for entry in &layout.file.nodes {
            let config = node::read_config(&entry.dir.join("server.properties"))?;
            deadlock = deadlock.or_else(|| config.quorum_deadlock());
        }
        if let Some(warning) = deadlock {
            tracing::warn!("{warning}");
        }
        for controller in voters::find_non_voters(&layout.dir) {
            tracing::warn!("{controller}");
        }
        Ok((layout, had_data))
    }

    /// Checks that the node with this `config` can start with these options, and that its ports are free. The node would
    /// do so too, but only after the options have changed its files.
    fn check_node(&self, config: &ServerConfig, spec: &ClusterSpec) -> Outcome {
        if self.record {
            node::check_recordable(config)?;
        }
        // The stores of a secured cluster may not have been generated yet.
        if !spec.secure && !self.config.is_empty() {
            node::check_tls(config)?;
        }

        node::check_ports(config)?;
        let Some(first) = self.metrics_port else { return Ok(()) };
        if !spec.secure {
            endpoint::metrics_login(config)?;
        }
        endpoint::bind_metrics(self.metrics_host.as_deref(), metrics_port(first, config.node.node_id)?).map(drop)
    }
}

/// Validates the values of `--config`, and logs their warnings.
pub(super) fn check_config(config: &[(String, String)]) -> Outcome {
    for (key, value) in config {
        let warning = properties::check(key, value).map_err(|error| Failure::usage(format!("--config {error}")))?;
        if let Some(warning) = warning {
            tracing::warn!("{warning}");
        }
    }
    Ok(())
}

pub(super) fn run(args: UpArgs, page: Files) -> Outcome {
    check_config(&args.config)?;
    stopping::wait_for_previous_run(&args.dir.path());
    // Bind before writing anything, so that a failure leaves no directory behind.
    let http = (!args.no_page).then(|| http::listen(args.http.as_deref())).transpose()?;
    let registry = args.registry.bind(false)?;
    let (layout, had_data) = args.open()?;
    let kept = if had_data { ", restarted with its existing data" } else { "" };
    println!("cluster {} in {}{kept}", layout.file.cluster_id, layout.dir.display());
    for preset in &layout.file.presets {
        println!("lab preset: {}={} (Kafka's default is {})", preset.key, preset.value, preset.kafka_default);
    }
    if layout.file.secure {
        println!("{}", credentials::instructions(&layout.dir, &layout.file.bootstrap));
    }
    let http = http.map(|listener| {
        let address = listener.address;
        let access = Access::new(address, layout.file.secure).with_names(args.http.as_deref(), &args.hosts.http_host);
        (listener, address, access.with_advertised_name(layout.file.bootstrap.split(':').next()))
    });
    if let Some((.., access)) = &http {
        println!("{}", access.announcement());
        // The live view holds the state of every partition, whereas the browser reads only what it shows.
        super::print::note(&format!("for a cluster with many topics, start at {}", access.url_of("topics")));
    }
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    // Dropped after the runtime, which holds the port of the page.
    let mut stopping_mark = None;
    let result = runtime.block_on(async {
        let mut term = signal(SignalKind::terminate()).doing(|| "cannot listen for signals".into())?;
        let dir = layout.dir.clone();
        let bootstrap = layout.file.bootstrap.clone();
        let elections = Elections::plan(&layout);
        let (mut supervisor, handle) = Supervisor::new(layout);
        supervisor.set_recording(args.record);
        supervisor.set_metrics_port(args.metrics_port);
        supervisor.set_metrics_host(args.metrics_host);
        control::serve(&dir, handle.clone())?;
        let on_ready = || print_flushed(&format!("ready bootstrap={bootstrap}"));
        let (registry, mut failure) = (schema_registry::serve(registry, handle.clone(), on_ready), None);
        let registry = elections.run(handle.clone()).then(|()| registry);
        let page = http.map(|(listener, address, access)| {
            supervisor.set_http(format!("http://{address}/"));
            supervisor.set_page(access.url());
            tokio::spawn(http::serve_on(listener, Some(handle), page, access))
        });
        let stop = async {
            select! {
                _ = term.recv() => {}
                _ = tokio::signal::ctrl_c() => {}
                cause = registry => failure = Some(cause),
            }
            stopping_mark = stopping::announce(&dir);
            eprintln!("stopping all nodes");
        };
        let result = supervisor.run(stop, || {}).await.and(failure.map_or(Ok(()), Err));
        page.inspect(JoinHandle::abort);
        let _ = std::fs::remove_file(dir.join("control.sock"));
        result
    });
    runtime.shutdown_background();
    drop(stopping_mark);
    result
}

/// Prints `line` to standard output and flushes it immediately, so that a script that is waiting for the line sees it.
pub(super) fn print_flushed(line: &str) {
    let mut out = std::io::stdout();
    let _ = writeln!(out, "{line}").and_then(|()| out.flush());
}

fn confirm_removal(old: &OldCluster, dir: &Path, yes: bool) -> Outcome {
    if !yes {
        let name = old.cluster_id.as_ref().map_or_else(|| "the cluster".to_owned(), |id| format!("cluster {id}"));
        let question = format!("{name} in {} and all its data will be lost", dir.display());
        if !std::io::stdin().is_terminal() {
            return Err(Failure::usage(question).next("Add --yes to confirm."));
        }
        eprint!("{question}. Type yes to continue: ");
        let mut answer = String::new();
        std::io::stdin().read_line(&mut answer).doing(|| "cannot read the answer".into())?;
        if answer.trim() != "yes" {
            return Err(Failure::new("nothing was changed"));
        }
    }
    Ok(())
}

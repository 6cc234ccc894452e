//! `dev`: a temporary cluster for tests, optionally for the duration of one command.

use std::{ffi::OsString, io::ErrorKind, os::unix::process::ExitStatusExt, process::ExitStatus, time::Duration};

use clap::Args;
use rustix::process::{Pid, Signal, getpgrp, kill_process};
use tokio::{
    process::{Child, Command},
    runtime::Builder,
    select,
    time::timeout,
};

use super::{
    DEV_BOOTSTRAP, DEV_DIR, pair, print,
    schema_registry::{self, RegistryOptions},
    schemas,
    serve::PageHosts,
    signals::Signals,
    up,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    cluster::{http, supervisor::tiered},
    server::node,
    testing::TestCluster,
};

/// The time that the command run by `kafka-lab dev` gets to exit after a termination signal is forwarded to it. After
/// that, the command is killed.
const GRACE: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
#[command(mut_arg("http_host", |arg| arg.requires("http")))]
pub(super) struct DevArgs {
    /// Port of the first broker; broker i listens on PORT+i-1. Use 0 to pick free ports
    #[arg(long, default_value_t = 9092)]
    port: u16,
    /// Number of brokers
    #[arg(long, default_value_t = 1, value_name = "N")]
    brokers: u16,
    /// Create a topic, with up to three replicas. May be repeated
    #[arg(long, value_name = "NAME[:PARTITIONS]", value_parser = topic)]
    topic: Vec<(String, Option<i32>)>,
    /// Set a broker property, as in Kafka's server.properties. May be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    config: Vec<(String, String)>,
    /// Enable TLS, SASL and ACLs, with generated certificates and client files. The command finds them through
    /// KAFKA_LAB_CREDENTIALS and KAFKA_LAB_CLIENT_CONFIG
    #[arg(long)]
    secure: bool,
    /// Enable tiered storage, with the remote tier in the cluster's temporary directory
    #[arg(long)]
    tiered: bool,
    #[command(flatten)]
    registry: RegistryOptions,
    /// Serve the web page on this address, to browse topics, records and groups
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    #[command(flatten)]
    hosts: PageHosts,
    /// Run this command with KAFKA_BOOTSTRAP_SERVERS, SCHEMA_REGISTRY_URL (with --schema-registry),
    /// KAFKA_LAB_DIR, KAFKA_LAB_API and KAFKA_LAB_TOKEN set, then stop
    /// the cluster and exit with the command's status
    #[arg(last = true)]
    command: Vec<OsString>,
}

pub(super) fn topic(text: &str) -> Result<(String, Option<i32>), String> {
    let Some((name, partitions)) = text.split_once(':') else { return Ok((text.into(), None)) };
    let partitions = partitions.parse().map_err(|_| format!("{partitions:?} is not a number of partitions"))?;
    Ok((name.into(), Some(partitions)))
}

pub(super) fn run(args: &DevArgs, page: http::Files) -> Outcome {
    up::check_config(&args.config)?;
    let sockets = args.http.as_deref().map(|address| http::listen(Some(address))).transpose()?;
    let mut builder = TestCluster::builder().port(args.port).brokers(args.brokers).secure(args.secure);
    for (name, partitions) in &args.topic {
        builder = builder.topic_with(name, *partitions);
    }
    let config = if args.tiered { tiered::settings(&args.config, None) } else { args.config.clone() };
    for (key, value) in &config {
        builder = builder.config(key, value);
    }
    let registry = args.registry.bind(args.port == 0)?;
    node::raise_file_limit();
    let runtime = Builder::new_current_thread().enable_all().build().doing(|| "cannot start an event loop".into())?;
    runtime.block_on(async {
        // Install the handlers before there is anything to clean up.
        let mut signals = Signals::install()?;
        let cluster = builder.start()?;
        let registry = schema_registry::start(registry, cluster.handle()).await?;
        if let Ok(status) = timeout(Duration::ZERO, signals.next()).await {
            return Err(Failure::exit(status));
        }
        let (api, token) = http::serve_faults(cluster.handle().clone())?;
        if let Some(sockets) = sockets {
            let access = http::Access::new(sockets.address, cluster.is_secured());
            let access = access.with_names(args.http.as_deref(), &args.hosts.http_host);
            up::print_flushed(&http::spawn_page(sockets, cluster.handle().clone(), page, access));
        }
        up::print_flushed(&format!("ready bootstrap={}", cluster.bootstrap_servers()));
        let Some((program, arguments)) = args.command.split_first() else {
            super::dev_security::print_instructions(&cluster);
            print::note(&format!("`kafka-lab status` and the fault commands take --dir {}", cluster.dir().display()));
            print::note(&format!("the fault API is at KAFKA_LAB_API={api} with KAFKA_LAB_TOKEN={token}"));
            signals.next().await;
            return Ok(());
        };
        let mut command = Command::new(program);
        command.args(arguments).kill_on_drop(true);
        command.envs(["KAFKA_BOOTSTRAP_SERVERS", DEV_BOOTSTRAP].map(|name| (name, cluster.bootstrap_servers())));
        command.env("KAFKA_LAB_API", api).env("KAFKA_LAB_TOKEN", token);
        command.envs(registry.as_ref().map(|registry| (schemas::SHARED_URL, registry.url())));
        let login = registry.as_ref().and_then(|registry| registry.login.as_ref());
        command.envs(login.map(|login| (schemas::SHARED_USER_INFO, login.user_info())));
        for name in schemas::OWN_VARIABLES {
            command.env_remove(name);
        }
        command.env(DEV_DIR, std::path::absolute(cluster.dir()).doing(|| "cannot find the current directory".into())?);
        super::dev_security::set_variables(&mut command, &cluster)?;
        let child = command.spawn().map_err(|error| {
            // The statuses that shells use.
            let status = if error.kind() == ErrorKind::NotFound { 127 } else { 126 };
            let is_looked_up = !program.to_string_lossy().contains('/');
            let hint = if status == 127 && is_looked_up { "; check that it is on PATH" } else { "" };
            Failure::new(format!("cannot run {}: {error}{hint}", program.display())).escaped().with_code(status)
        })?;
        let status = wait(child, &mut signals).await.doing(|| format!("cannot wait for {}", program.display()))?;
        match status.code().or(status.signal().map(|number| 128 + number)) {
            Some(0) => Ok(()),
            code => Err(Failure::exit(code.unwrap_or(1) as u8)),
        }
    })
}

/// Waits for the command given to `kafka-lab dev`, and returns its exit status.
///
/// Forwards a termination signal to the command, and keeps the cluster running while the command cleans up. Kills it
/// after the grace period or another signal.
async fn wait(mut child: Child, signals: &mut Signals) -> std::io::Result<ExitStatus> {
    let mut was_interrupted = false;
    let signal = loop {
        let status = select! {
            status = child.wait() => return status,
            status = signals.next() => status,
        };
        match Signal::from_named_raw(i32::from(status) - 128) {
            // The terminal has sent Ctrl-C to the command too, and a second one would interrupt its cleanup.
            Some(Signal::INT) if !was_interrupted && is_in_foreground() => was_interrupted = true,
            signal => break signal.unwrap_or(Signal::TERM),
        }
    };
    if let Some(pid) = child.id().and_then(|pid| Pid::from_raw(pid as i32)) {
        let _ = kill_process(pid, signal);
    }
    select! {
        Ok(status) = timeout(GRACE, child.wait()) => return status,
        _ = timeout(GRACE, signals.next()) => {}
    }
    child.kill().await?;
    child.wait().await
}

fn is_in_foreground() -> bool {
    let terminal = std::fs::File::open("/dev/tty");
    terminal.is_ok_and(|terminal| rustix::termios::tcgetpgrp(terminal).is_ok_and(|group| group == getpgrp()))
}

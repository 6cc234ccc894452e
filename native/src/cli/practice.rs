//! `practice`: starts and removes the practice cluster, and runs other commands against it.

use std::{
    ffi::OsString,
    io::ErrorKind,
    os::unix::process::CommandExt,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use clap::{Args, Parser, Subcommand, value_parser};
use lab_lessons::format::exercise::{GET_KAFKA, contains};

use super::{Cli, DEV_BOOTSTRAP, DEV_DIR, faults, pair, schemas, up::check_config};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::clients::block_on,
    cluster::{
        http::Files,
        lesson::distribution,
        supervisor::{
            credentials,
            layout::{self, ClusterSpec, Layout},
            practice,
            status::Status,
            tiered,
        },
    },
    server::node,
};

/// The `kafka-lab` subcommands that select their cluster with `--dir`: `status` and the fault injection commands. When
/// `kafka-lab practice` runs one of them, it adds `--dir` with the practice cluster's directory.
const BY_DIRECTORY: [&str; 15] = [
    "status",
    "kill",
    "stop",
    "start",
    "pause",
    "resume",
    "cut",
    "slow",
    "remote-storage",
    "heal",
    "add-broker",
    "drain-broker",
    "remove-broker",
    "disk-fail",
    "disk-replace",
];
/// The subcommands that are Kafka clients and select their cluster with `--bootstrap`. `kafka-lab practice` adds that
/// option when it runs one of them.
const CLIENTS: [&str; 8] = ["tool", "topics", "produce", "consume", "groups", "configs", "quorum", "perf"];
const UNTIL_TIMEOUT: Duration = Duration::from_secs(90);
/// The time limit for one attempt of a command under `practice --until`. A client that picked a dead broker can block
/// for a minute, so it is faster to retry with a new client.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
const REPEAT_AFTER: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
#[command(after_help = format!("Other commands, as in `kafka-lab practice kill 1`:\n  {}", commands()))]
pub(super) struct PracticeArgs {
    /// Repeat the command until its output contains these words, for at most 90 s
    #[arg(long, value_name = "WORDS")]
    until: Option<String>,
    /// Bootstrap from this broker only [default: all that are running]
    #[arg(long, value_name = "ID")]
    broker: Option<i32>,
    /// Use an additional practice cluster with this name. `up` and `down` without a name remove it too
    #[arg(long, value_name = "NAME", value_parser = cluster_name)]
    cluster: Option<String>,
    #[command(subcommand)]
    command: PracticeCommand,
}

#[derive(Debug, Subcommand)]
enum PracticeCommand {
    /// Start an empty practice cluster in the background, replacing the previous one
    Up(UpArgs),
    /// Stop the practice cluster and its clients, and delete its data
    Down,
    /// Print the directory of the practice cluster
    Path,
    /// Print the addresses of the running brokers
    Bootstrap,
    /// Print a port of 127.0.0.1 that is free
    Port,
    /// Run a program with KAFKA_BOOTSTRAP_SERVERS, KAFKA_LAB_DIR, LOG_DIR and any SCHEMA_REGISTRY_URL set. `down`
    /// kills it and its children
    Run {
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
    /// Check that Java and Apache Kafka are installed, for the exercises that need them
    FindKafka,
    #[command(external_subcommand)]
    Other(Vec<OsString>),
}

#[derive(Debug, Args)]
struct UpArgs {
    /// Number of brokers: nodes 1, 2, 3, ...
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..100))]
    brokers: u16,
    /// Number of controllers: nodes 101, 102, 103, ...
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(1..100))]
    controllers: u16,
    /// Enable TLS, SASL and ACLs, as `kafka-lab up --secure` does
    #[arg(long)]
    secure: bool,
    /// Enable tiered storage, as `kafka-lab up --tiered` does
    #[arg(long)]
    tiered: bool,
    /// Set a property on every node, as in Kafka's server.properties. May be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    config: Vec<(String, String)>,
    /// Also run a Schema Registry, on a free port
    #[arg(long)]
    schema_registry: bool,
}

fn commands() -> String {
    format!("{}, fault, {}, log", BY_DIRECTORY.join(", "), CLIENTS.join(", "))
}

fn cluster_name(text: &str) -> Result<String, &'static str> {
    let is_valid = (1..=16).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
    if is_valid { Ok(text.into()) } else { Err("use 1 to 16 letters, digits and hyphens") }
}

pub(super) fn run(args: PracticeArgs, page: Files) -> Outcome {
    let dir = practice::dir(args.cluster.as_deref())?;
    let printed = match (args.command, args.until, args.broker) {
        (PracticeCommand::Other(words), until, broker) => {
            let line = || command_line(&dir, &words, broker);
            let command = parse(&line()?)?;
            practice::exit_with_cluster(&dir);
            return until.map_or_else(|| super::run(command, page), |pattern| repeat(line, &pattern));
        }
        (PracticeCommand::Run { command }, None, broker) => return execute(&dir, &command, broker),
        (PracticeCommand::Run { command }, Some(pattern), broker) => {
            let options =
                [args.cluster.map(|name| format!("--cluster={name}")), broker.map(|id| format!("--broker={id}"))];
            let mut line: Vec<OsString> = vec!["practice".into()];
            line.extend(options.into_iter().flatten().map(OsString::from));
            line.extend(["run".into(), "--".into()].into_iter().chain(command));
            return repeat(|| status(&dir).map(|_| line.clone()), &pattern);
        }
        (PracticeCommand::Bootstrap, None, broker) => bootstrap(&status(&dir)?, broker)?,
        (_, Some(_), _) => {
            return Err(Failure::usage("--until does not apply to this command").next("Remove the option."));
        }
        (_, _, Some(_)) => {
            return Err(Failure::usage("--broker does not apply to this command").next("Remove the option."));
        }
        (PracticeCommand::Up(args), ..) => return up(&dir, args),
        (PracticeCommand::Down, ..) => return practice::remove(&dir),
        (PracticeCommand::Path, ..) => dir.display().to_string(),
        (PracticeCommand::Port, ..) => practice::free_ports(1, 0, 1)?.to_string(),
        (PracticeCommand::FindKafka, ..) => distribution::find().map_err(missing_kafka)?,
    };
    println!("{printed}");
    Ok(())
}

fn missing_kafka(cause: String) -> Failure {
    Failure::new(cause).next(GET_KAFKA).escaped()
}

/// Replaces this process with `command`, so that the shell's job control applies to the program itself.
fn execute(dir: &Path, command: &[OsString], broker: Option<i32>) -> Outcome {
    let (program, status) = (&command[0], status(dir)?);
    // A program may also run during an outage of all brokers.
    let addresses =
        bootstrap(&status, broker).or_else(|failure| broker.map_or(Ok(status.bootstrap), |_| Err(failure)))?;
    let _registration = practice::programs::register(dir).doing(|| format!("cannot write to {}", dir.display()))?;
    let mut process = Command::new(program);
    process.args(&command[1..]).envs(["KAFKA_BOOTSTRAP_SERVERS", DEV_BOOTSTRAP].map(|name| (name, &addresses)));
    // An inherited URL would lead to the learner's own registry.
    for name in schemas::OWN_VARIABLES.into_iter().chain([schemas::SHARED_URL]) {
        process.env_remove(name);
    }
    if status.schema_registry.is_some()
        && let Ok(login) = credentials::Service::Registry.login(&credentials::admin_config(dir))
    {
        process.env(schemas::SHARED_USER_INFO, login.user_info());
    }
    process.envs(status.schema_registry.map(|url| (schemas::SHARED_URL, url)));
    // Without LOG_DIR, Kafka's scripts write their logs into the distribution.
    let error = process.env(DEV_DIR, dir).env("LOG_DIR", dir.join("logs")).exec();
    let cause = format!("cannot run {}: {error}", program.display());
    let is_kafka_script = Path::new(program).parent().is_some_and(|parent| parent.ends_with("bin"))
        && Path::new(program).extension().is_some_and(|extension| extension == "sh");
    let failure = match is_kafka_script.then(distribution::find) {
        Some(Err(missing)) => missing_kafka(format!("{cause}; {missing}")),
        _ => Failure::new(cause).escaped(),
    };
    // The statuses that shells use.
    Err(failure.with_code(if error.kind() == ErrorKind::NotFound { 127 } else { 126 }))
}

fn up(dir: &Path, UpArgs { brokers, controllers, secure, tiered, config, schema_registry }: UpArgs) -> Outcome {
    let port = practice::free_ports(brokers, controllers, 1)?;
    let mut options =
        vec![format!("--brokers={brokers}"), format!("--controllers={controllers}"), format!("--port={port}")];
    options.extend(secure.then(|| "--secure".into()));
    options.extend(tiered.then(|| "--tiered".into()));
    options.extend(schema_registry.then(|| "--schema-registry=0".into()));
    options.extend(config.iter().map(|(key, value)| format!("--config={key}={value}")));

    // `up` would find a mistake only after the previous practice cluster has been deleted.
    check_config(&config)?;
    let config = if tiered { tiered::settings(&config, None) } else { config };
    let spec = ClusterSpec { brokers, controllers, combined: false, port, config, host: None, bind: None, secure };
    // The files of the previous cluster must not count, so the check gets a directory that does not exist.
    for config in Layout::check_spec(&dir.join("new"), &spec)? {
        if !secure {
            node::check_tls(&config)?;
        }
    }

    practice::start(dir, &options)?;
    let status = status(dir)?;
    println!("practice cluster in {}", dir.display());
    if secure {
        println!("{}", credentials::instructions(dir, &status.bootstrap));
    }
    if let Some(url) = &status.schema_registry {
        println!("schema registry {url}");
    }
    println!("page {}\nready bootstrap={}", status.page.unwrap_or_default(), status.bootstrap);
    Ok(())
}

fn status(dir: &Path) -> Outcome<Status> {
    let option = practice::name(dir).map(|name| format!("--cluster {name} ")).unwrap_or_default();
    let next = format!("Start the practice cluster with `kafka-lab practice {option}up`.");
    faults::status_of(dir).map_err(|failure| failure.next(next))
}

/// Returns the `kafka-lab` subcommand `words`, adapted to run against the practice cluster in `dir`.
///
/// Client subcommands get `--bootstrap`, with only `broker` if that is set. Most others get `--dir`. For `log`, this
/// process changes its working directory to `dir` instead.
fn command_line(dir: &Path, words: &[OsString], broker: Option<i32>) -> Outcome<Vec<OsString>> {
    let name = words[0].to_string_lossy();
    let mut line = words.to_vec();
    if CLIENTS.contains(&&*name) {
        // Everything after the name of a tool belongs to that tool.
        let at = if name == "tool" { 1 } else { line.len() };
        let status = status(dir)?;
        line.insert(at, format!("--bootstrap={}", bootstrap(&status, broker)?).into());
        let has_option = |option: &str| words.iter().any(|word| word.to_string_lossy().starts_with(option));
        // A tool's own --command-config overrides this default.
        let is_given = name != "tool" && has_option("--command-config");
        if let Some(admin) = layout::read(dir)?.and_then(|file| file.admin_config(dir)).filter(|_| !is_given) {
            line.splice(at..at, ["--command-config".into(), admin.into()]);
        }
    } else if BY_DIRECTORY.contains(&&*name) {
        status(dir)?;
        line.splice(1..1, ["--dir".into(), dir.into()]);
    } else if name == "fault" {
        status(dir)?;
        // The option belongs to the subcommand.
        if line.len() > 1 {
            line.extend(["--dir".into(), dir.into()]);
        }
    } else if name == "log" {
        status(dir)?;
        std::env::set_current_dir(dir).doing(|| format!("cannot enter {}", dir.display()))?;
    } else {
        return Err(Failure::usage(format!("practice has no command {name:?}"))
            .next(format!("Use one of up, down, path, bootstrap, port, run, find-kafka, {}.", commands())));
    }
    Ok(line)
}

/// Returns a comma-separated bootstrap list of the running brokers in the cluster's `status`. If the parameter `only`
/// holds a broker ID, the list has just that broker. Paused brokers are left out, because they would accept the
/// connection and never respond. Fails if the list would be empty.
fn bootstrap(status: &Status, only: Option<i32>) -> Outcome<String> {
    let brokers = status.nodes.iter().filter(|node| node.roles == "broker" && only.is_none_or(|id| id == node.id.0));
    let running = brokers.filter(|node| ["alive", "starting", "fenced", "unknown"].contains(&node.state.as_str()));
    let addresses: Vec<&str> = running.map(|node| node.address.as_str()).collect();
    if addresses.is_empty() {
        let cause = only.map_or_else(|| "no broker is running".into(), |id| format!("broker {id} is not running"));
        return Err(Failure::new(cause).next("`kafka-lab practice status` shows the nodes."));
    }
    Ok(addresses.join(","))
}

fn parse(line: &[OsString]) -> Outcome<super::Command> {
    let cli = Cli::try_parse_from([&"kafka-lab practice".into()].into_iter().chain(line));
    cli.map(|cli| cli.command).map_err(|error| {
        let _ = error.print();
        Failure::exit(if error.use_stderr() { 2 } else { 0 })
    })
}

/// Runs a `kafka-lab` command repeatedly until its output contains `pattern`, then prints that output and the elapsed
/// time. The `line` closure returns the command-line arguments for each run. Fails if there is no match within 90
/// seconds.
fn repeat(line: impl Fn() -> Outcome<Vec<OsString>>, pattern: &str) -> Outcome {
    let (program, began) = (std::env::current_exe().doing(|| "cannot find this program".into())?, Instant::now());
    loop {
        let text = block_on(attempt(&program, line()?))?;
        if contains(&text, pattern) {
            println!("{}\n(after {:.1} s)", text.trim_end(), began.elapsed().as_secs_f64());
            return Ok(());
        }
        if began.elapsed() > UNTIL_TIMEOUT {
            println!("{}", text.trim_end());
            return Err(Failure::new(format!("{pattern:?} did not appear within {} s", UNTIL_TIMEOUT.as_secs()))
                .next("If you skipped a step, start again with `kafka-lab practice up`."));
        }
        std::thread::sleep(REPEAT_AFTER);
    }
}

/// Runs `program` once with the arguments in `line`, and returns its standard output followed by its standard error.
/// Returns an empty string if it times out.
async fn attempt(program: &Path, line: Vec<OsString>) -> Outcome<String> {
    let mut command = tokio::process::Command::new(program);
    let output = command.args(line).stdin(Stdio::null()).kill_on_drop(true).output();
    let Ok(output) = tokio::time::timeout(ATTEMPT_TIMEOUT, output).await else { return Ok(String::new()) };
    let output = output.doing(|| "cannot run the command".into())?;
    Ok(String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

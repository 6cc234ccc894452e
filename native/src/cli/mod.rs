//! The command-line interface. This file defines the commands and dispatches each to its own module.

mod attach;
mod breaking;
mod brokers;
mod challenge;
mod chaos;
mod complete;
mod configs;
mod consume;
mod dev;
mod dev_security;
mod faults;
mod format;
mod formats;
mod fuzz;
mod groups;
mod habits;
mod help;
mod initial_voters;
mod json_log;
mod lesson;
mod link;
mod log_dump;
mod log_export;
mod manual;
mod mutations;
mod node;
mod perf;
mod practice;
mod print;
mod produce;
mod program;
mod quorum;
mod replay;
mod request_faults;
mod resend;
mod schema_registry;
mod schemas;
mod scram;
mod segment_reader;
mod selection;
mod serve;
mod signals;
mod simulate;
mod stdio;
mod tool;
mod topics;
mod up;
mod verdict;

use std::{path::PathBuf, process::ExitCode};

use clap::{Args, CommandFactory, Parser, Subcommand};
use lab_common::id::NodeId;
use lab_runtime::view::{Action, DirectoryFault};

use self::selection::{Bootstrap, DEV_BOOTSTRAP, DEV_DIR, Dir};
use crate::{
    base::failure::{Failure, Outcome},
    cluster::http::Files,
};

/// Apache Kafka reimplemented in Rust: simulate it in the browser, or run a real cluster on this machine.
#[derive(Debug, Parser)]
#[command(name = "kafka-lab", version, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Serve the web page with the in-browser simulator, without starting a cluster
    Serve {
        /// Address to serve the web page on [default: 127.0.0.1:8080, or a free port if that is in use]
        #[arg(long, value_name = "HOST:PORT")]
        http: Option<String>,
        #[command(flatten)]
        hosts: serve::PageHosts,
    },
    /// Start a local cluster, with one process per node, and a web page that shows it
    Up(up::UpArgs),
    /// Start a disposable cluster for the lessons' exercises, or run a command against it
    Practice(practice::PracticeArgs),
    /// Start a temporary cluster for tests, as in `kafka-lab dev --port 0 -- pytest`
    Dev(dev::DevArgs),
    /// Write a Kafka program of your own, and have it graded under faults
    #[command(subcommand)]
    Challenge(challenge::ChallengeCommand),
    /// Run any Kafka application under seeded faults, and report what happened to its records
    Chaos(chaos::ChaosArgs),
    /// Find the fewest faults that lose, duplicate, reorder or block a record under your settings
    Break(breaking::BreakArgs),
    /// Format the data directory of a node
    Format(format::FormatArgs),
    /// Run one node in the foreground
    Node(node::NodeArgs),
    /// Show the nodes of the running cluster
    Status {
        #[command(flatten)]
        dir: Dir,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Add a broker to the running cluster
    AddBroker(brokers::AddArgs),
    /// Cordon a broker, and move all its replicas to other brokers
    DrainBroker(brokers::DrainArgs),
    /// Stop and unregister a broker that has no replicas, and remove it from the cluster
    RemoveBroker(brokers::RemoveArgs),
    /// Kill a node without a clean shutdown (SIGKILL)
    Kill(OneNode),
    /// Shut a node down cleanly
    Stop(OneNode),
    /// Start a node that is down
    Start(faults::StartArgs),
    /// Pause a node's process (SIGSTOP)
    Pause(OneNode),
    /// Resume a paused node (SIGCONT)
    Resume(OneNode),
    /// Make a broker's disk fail. The broker halts, unless it can do without that disk
    DiskFail(faults::DiskArgs),
    /// Undo disk-fail, so that the disk has its data again
    DiskRepair(faults::DiskArgs),
    /// Replace a broker's failed disk with an empty one
    DiskReplace(brokers::ReplaceArgs),
    /// Cut the network link between two nodes
    Cut {
        /// ID of one node
        a: i32,
        /// ID of the other node
        b: i32,
        /// Block only the traffic from A to B
        #[arg(long)]
        one_way: bool,
        #[command(flatten)]
        on: Running,
    },
    /// Add latency to the network link between two nodes
    Slow {
        /// ID of one node
        a: i32,
        /// ID of the other node
        b: i32,
        /// Delay to add to each message, in milliseconds
        ms: u64,
        #[command(flatten)]
        on: Running,
    },
    /// Cut off, fail or slow the object store of a tiered cluster
    RemoteStorage(faults::RemoteStorageArgs),
    /// Restore all cut or slowed network links, and the object store
    Heal(Running),
    /// Fail, delay or drop requests to the running cluster
    #[command(subcommand)]
    Fault(request_faults::FaultCommand),
    /// List, create, describe, empty or delete topics
    #[command(subcommand, alias = "topic")]
    Topics(topics::TopicsCommand),
    /// Run one of Kafka's tools with its usual flags, also directly, as in `kafka-lab kafka-topics --list`
    Tool(tool::ToolArgs),
    /// Produce records from standard input, one per line
    Produce(produce::ProduceArgs),
    /// Consume records and print them to standard output
    Consume(consume::ConsumeArgs),
    /// Send dead letters back to their original topic, or records to another topic
    Resend(resend::ResendArgs),
    /// Show or change topic and broker configurations
    #[command(subcommand, alias = "config")]
    Configs(configs::ConfigsCommand),
    /// Show the metadata quorum
    #[command(subcommand)]
    Quorum(quorum::QuorumCommand),
    /// Inspect log segment files
    #[command(subcommand)]
    Log(log_dump::LogCommand),
    /// Run a scenario in the simulator
    Sim(simulate::SimArgs),
    /// Simulate many seeds with random faults and check every invariant
    Fuzz(fuzz::FuzzArgs),
    /// List the mutations that test the invariant checks
    Mutations(mutations::MutationsArgs),
    /// List, write, show and validate lessons
    #[command(subcommand)]
    Lesson(lesson::LessonCommand),
    /// Replay a node's recording or a simulator session, and verify its hash
    Replay(replay::ReplayArgs),
    /// List, describe or delete consumer groups, or reset their offsets
    #[command(subcommand, alias = "group")]
    Groups(groups::GroupsCommand),
    /// Generate load and measure throughput and latency
    #[command(subcommand)]
    Perf(perf::PerfCommand),
    /// Show an existing cluster, including Apache Kafka, on the web page
    Attach(attach::AttachArgs),
    /// Run a Schema Registry for any Kafka cluster
    SchemaRegistry(schema_registry::SchemaRegistryArgs),
    /// Print the version
    Version,
    /// Print a completion script for a shell
    Completions {
        /// Shell to print the script for
        shell: clap_complete::Shell,
    },
    /// Write the manual pages into a directory
    Manual {
        /// Directory to write to, which is created if it is missing
        dir: PathBuf,
    },
}

#[derive(Debug, Args)]
struct OneNode {
    /// Node ID
    id: i32,
    #[command(flatten)]
    on: Running,
}

/// The running cluster that a command acts on.
#[derive(Debug, Args)]
struct Running {
    #[command(flatten)]
    dir: Dir,
    /// Print the action and the resulting node or link state as JSON
    #[arg(long)]
    json: bool,
}

/// Returns the definition of all commands and options, from which the command reference is generated.
pub fn command() -> clap::Command {
    Cli::command()
}

/// Runs the program. The exit code is 0 on success, 1 on failure and 2 on a usage error. `page` provides the web page's
/// files.
pub fn main(page: Files) -> ExitCode {
    let words = habits::translate(std::env::args_os().collect());
    let cli = match Cli::try_parse_from(&words) {
        Ok(cli) => cli,
        Err(error) => {
            // Rendering the grouped help is too slow to do before every command.
            let error = help::grouped(Cli::command()).try_get_matches_from(&words).err().unwrap_or(error);
            let error = habits::without_value_tip(error, &words);
            let error = habits::with_tool_tip(error, &words);
            let _ = error.print();
            return ExitCode::from(if error.use_stderr() { 2 } else { 0 });
        }
    };
    // The nodes of a temporary cluster share their standard error with a test run, or with a verdict.
    log_to_stderr(match cli.command {
        Command::Challenge(_) | Command::Chaos(_) => tracing::Level::ERROR,
        Command::Dev(_) => tracing::Level::WARN,
        _ => tracing::Level::INFO,
    });
    std::panic::set_hook(Box::new(|panic| std::process::exit(report_panic(&panic.to_string()))));
    let logs_failure = json_log::is_selected() && matches!(cli.command, Command::Node(_));
    match run(cli.command, page) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            if logs_failure {
                tracing::error!("{failure}");
            } else if !failure.cause().is_empty() {
                format!("kafka-lab: {failure}").split('\n').for_each(print::note);
            }
            ExitCode::from(failure.code())
        }
    }
}

/// Prints a panic's message and returns the exit status. The panic is reported as a bug, unless `println!` could not
/// write. A closed pipe prints nothing and gives status 0.
fn report_panic(panic: &str) -> i32 {
    // The reader of a pipe, such as `head`, has read enough.
    if panic.contains("failed printing to std") && panic.contains("Broken pipe") {
        return 0;
    }
    let text = match panic.split_once("failed printing to stdout: ") {
        Some((_, error)) => format!("kafka-lab: cannot write to standard output: {error}"),
        None => format!(
            "kafka-lab: BUG: {panic}\n  This is a bug in kafka-lab. Please report it, and include the command that you ran."
        ),
    };
    text.split('\n').for_each(print::note);
    1
}

fn run(command: Command, page: Files) -> Outcome {
    match command {
        Command::Serve { http, hosts } => serve::run(http.as_deref(), &hosts, page, ""),
        Command::Up(args) => up::run(args, page),
        Command::Practice(args) => practice::run(args, page),
        Command::Dev(args) => dev::run(&args, page),
        Command::Challenge(command) => challenge::run(command).map_err(Failure::escaped),
        Command::Chaos(args) => chaos::run(args).map_err(Failure::escaped),
        Command::Break(args) => breaking::run(&args).map_err(Failure::escaped),
        Command::Fault(command) => request_faults::run(command).map_err(Failure::escaped),
        Command::Format(args) => format::run(&args),
        Command::Node(args) => node::run(args),
        Command::Status { dir, json } => faults::status(&dir.path(), json),
        Command::AddBroker(args) => brokers::add(&args),
        Command::DrainBroker(args) => brokers::drain(&args),
        Command::RemoveBroker(args) => brokers::remove(&args),
        Command::DiskFail(args) => faults::disk(&args, DirectoryFault::Fail),
        Command::DiskRepair(args) => faults::disk(&args, DirectoryFault::Repair),
        Command::DiskReplace(args) => brokers::replace_disk(&args),
        Command::Kill(one) => faults::node(&one, |node| Action::Kill { node }),
        Command::Stop(one) => faults::node(&one, |node| Action::Stop { node }),
        Command::Start(args) => faults::start(&args),
        Command::Pause(one) => faults::node(&one, |node| Action::Pause { node }),
        Command::Resume(one) => faults::node(&one, |node| Action::Resume { node }),
        Command::Cut { a, b, one_way, on } => faults::links(&on, &Action::Cut { a: NodeId(a), b: NodeId(b), one_way }),
        Command::Slow { a, b, ms, on } => faults::links(&on, &Action::Slow { a: NodeId(a), b: NodeId(b), ms }),
        Command::RemoteStorage(args) => faults::remote_storage(&args),
        Command::Heal(on) => faults::links(&on, &Action::Heal),
        Command::Topics(command) => topics::run(command).map_err(Failure::escaped),
        Command::Tool(args) => tool::run(&args),
        Command::Produce(args) => produce::run(&args).map_err(Failure::escaped),
        Command::Consume(args) => consume::run(args).map_err(Failure::escaped),
        Command::Resend(args) => resend::run(&args).map_err(Failure::escaped),
        Command::Configs(command) => configs::run(command).map_err(Failure::escaped),
        Command::Quorum(command) => quorum::run(command).map_err(Failure::escaped),
        Command::Log(command) => log_dump::run(command).map_err(Failure::escaped),
        Command::Sim(args) => simulate::sim(&args),
        Command::Fuzz(args) => fuzz::fuzz(&args),
        Command::Mutations(args) => mutations::run(&args),
        Command::Replay(args) => replay::run(&args),
        Command::Groups(command) => groups::run(command).map_err(Failure::escaped),
        Command::Lesson(command) => lesson::lesson(&command, page),
        Command::Perf(command) => perf::run(command).map_err(Failure::escaped),
        Command::Attach(args) => attach::run(&args, page).map_err(Failure::escaped),
        Command::SchemaRegistry(args) => schema_registry::run(&args).map_err(Failure::escaped),
        Command::Completions { shell } => complete::run(shell),
        Command::Version => {
            print!("{}", Cli::command().render_version());
            Ok(())
        }
        Command::Manual { dir } => manual::run(&dir),
    }
}

fn log_to_stderr(default: tracing::Level) {
    let level = match std::env::var("KAFKA_LAB_LOG").as_deref() {
        Ok("trace") => tracing::Level::TRACE,
        Ok("debug") => tracing::Level::DEBUG,
        Ok("info") => tracing::Level::INFO,
        Ok("warn") => tracing::Level::WARN,
        Ok("error") => tracing::Level::ERROR,
        _ => default,
    };
    if json_log::is_selected() {
        let logs = tracing_subscriber::fmt().with_max_level(level).with_writer(std::io::stderr);
        return logs.event_format(json_log::JsonLines).init();
    }
    let terminal = std::io::IsTerminal::is_terminal(&std::io::stderr());
    tracing_subscriber::fmt()
        .with_max_level(level)
        .with_ansi(terminal)
        .with_target(false)
        .with_writer(std::io::stderr)
        .init();
}

/// Parses a `KEY=VALUE` argument.
fn pair(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.trim().is_empty() => Ok((key.trim().to_owned(), value.to_owned())),
        _ => Err("expected KEY=VALUE".into()),
    }
}

/// Parses a duration: `60s`, `500ms`, `2m`, or a number of seconds.
fn duration_ms(text: &str) -> Result<u64, String> {
    let ms = lab_common::text::duration_ms(&if text.parse::<u64>().is_ok() { format!("{text}s") } else { text.into() });
    ms.ok().filter(|ms| *ms < u64::MAX).ok_or_else(|| "expected a duration, such as 60s, 500ms or 2m".into())
}

//! Kafka's command-line tools. Each parses its flags, queries the cluster, and prints the same output as the original.
//!
//! A tool is an ordinary client, so it runs either in a simulated world or over sockets. The `cluster` module sends the
//! requests; `topics` and its sibling modules implement one tool each. The native commands also use the operations in
//! [`admin`], and the lessons also use the output formats in [`mod@format`].
//!
//! In the page's console ([`Tool::start`]) a tool takes typed lines and prints to a screen. As a program
//! ([`Tool::start_program`]) it has files, byte streams with back-pressure, and an exit status.
//!
//! # Add a tool
//!
//! 1. Write a file in `core/client/src/tool` with a `Spec`: the tool's name, its flags as one string, and its `run`
//!    function. `core/client/src/tool/cluster.rs` explains how that function sends requests as sequential code without
//!    blocking. Add each of its commands that handles many groups or topics to `core/tests/engine/many/tools.rs`.
//! 2. Put operations that return data in `core/client/src/tool/admin`, as functions over a `Transport`. Native commands
//!    such as `kafka-lab groups` call the same functions, so a tool keeps only its flags and output.
//! 3. Add the `Spec` to `TOOLS` in this file, and any subcommands to `SUBCOMMANDS`.
//! 4. Record the output of Kafka's own tool in `core/testdata/tools`, as `core/tests/engine/tools/mod.rs` describes.
//!
//! A tool gets its files from `core/client/src/tool/host.rs`, and writes to `core/client/src/tool/streams.rs`. The code
//! in `native/src/cli/tool.rs` connects both to a process, so the same tool runs in a shell and in the page's console.
//! A command that streams records implements `ProduceCommand` or `ConsumeCommand`, and shares the console tools' loops.

pub mod admin;
pub mod block;
pub mod format;

mod changes;
mod cluster;
mod complete;
mod confirm;
mod coordinator;
mod errors;
mod flags;
mod help;
mod host;
mod input;
mod inspection;
mod lines;
mod pattern;
mod program;
mod properties;
mod security;
mod streams;
mod touched;

mod topics;

mod consume;
mod produce;

mod configs;
mod group_list;
mod groups;
mod offsets;
mod quorum;
mod quorum_voters;
mod share_groups;
mod streams_groups;

mod acls;
mod election;
mod features;
mod json;
mod log_dirs;
mod reassign;
mod records;
mod registrations;
mod storage;
mod transactions;
mod versions;

pub use complete::complete;
pub use consume::{ConsumeCommand, ConsumeEvent, ConsumeOptions, Polled};
pub use help::catalog;
pub use host::Host;
pub use inspection::is_inspection;
use lab_common::printable::printable;
use lab_protocol::security::{Login, SecurityProtocol};
use lab_runtime::{
    command::Command,
    machine::{Ctx, Input, Machine, Output, Time},
};
pub use lines::{Line, LineSplitter};
pub use produce::{Ending, Parsed, ProduceCommand};
pub use properties::ClientRole;
use serde::{Deserialize, Serialize};
pub use streams::{Out, Stream};
pub use touched::Touched;

use self::{
    cluster::{AdminSettings, Main, ResponseCache, Stop, ToolError, failed, misused},
    confirm::Confirmation,
    consume::ConsumeLoop,
    flags::Flags,
    host::Console,
    produce::ProduceLoop,
};
use crate::client::AdminConfig;

/// All available tools.
const TOOLS: [&Spec; 21] = [
    &topics::TOPICS,
    &produce::CONSOLE_PRODUCER,
    &consume::CONSOLE_CONSUMER,
    &consume::CONSOLE_SHARE_CONSUMER,
    &group_list::GROUPS,
    &groups::CONSUMER_GROUPS,
    &share_groups::SHARE_GROUPS,
    &streams_groups::STREAMS_GROUPS,
    &configs::CONFIGS,
    &acls::ACLS,
    &offsets::GET_OFFSETS,
    &quorum::METADATA_QUORUM,
    &election::LEADER_ELECTION,
    &reassign::REASSIGN_PARTITIONS,
    &records::DELETE_RECORDS,
    &log_dirs::LOG_DIRS,
    &transactions::TRANSACTIONS,
    &versions::BROKER_API_VERSIONS,
    &features::FEATURES,
    &registrations::CLUSTER,
    &storage::STORAGE,
];

/// The command-line tools that take a subcommand, as (tool name, the tool's subcommands separated by spaces).
const SUBCOMMANDS: [(&str, &str); 4] = [
    (quorum::METADATA_QUORUM.name, "describe add-controller remove-controller"),
    (transactions::TRANSACTIONS.name, "list describe describe-producers abort find-hanging forceTerminateTransaction"),
    (features::FEATURES.name, "describe upgrade downgrade disable"),
    (registrations::CLUSTER.name, "cluster-id list-endpoints api-versions unregister unregister-controller"),
];

/// The Ctrl+C character, which interrupts a tool.
pub const INTERRUPT: &str = "\u{3}";
/// The Ctrl+D character, which signals the end of input.
pub const END_OF_INPUT: &str = "\u{4}";

/// The maximum number of bytes of output that the web page's console keeps for a console producer or consumer. Beyond
/// it, the older half of the output is dropped.
const KEPT_BYTES: usize = 64 << 10;

struct Spec {
    name: &'static str,
    about: &'static str,
    /// The summary of the tool's arguments that `--help` prints on its `Usage:` line.
    usage: &'static str,
    /// The names of the flags that the tool accepts, separated by spaces. A suffix gives each flag's [`flags::Kind`].
    /// For example, `"list topic= config*"` declares `--list` with no value, `--topic` with one value, and a repeatable
    /// `--config`.
    flags: &'static str,
    run: Run,
    /// The function that formats an error for printing, in the style of this tool. Its second argument is the tool's
    /// command-line arguments, joined into one string.
    format_error: fn(&ToolError, &str) -> String,
}

impl Spec {
    fn subcommands(&self) -> Option<&'static str> {
        SUBCOMMANDS.into_iter().find(|(name, _)| *name == self.name).map(|(_, words)| words)
    }
}

enum Run {
    /// An admin tool, which sends requests, prints the result and exits. Holds the tool's main function.
    Asks(Main),
    Produces,
    /// A console consumer. Holds the function that starts its consumer.
    Consumes(consume::StartSource),
    /// A tool that needs local files, so the native binary implements it instead of this crate. See
    /// [`is_storage_tool`].
    OnFiles,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ToolConfig {
    /// The client configuration, including the default bootstrap servers.
    pub client: AdminConfig,
    /// The full command line.
    pub line: String,
    /// The logins that the console offers as files named `USER.properties`, for `--command-config`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub users: Vec<Login>,
}

/// One invocation of a Kafka command-line tool, such as `kafka-topics`, as a client state machine. It keeps its output
/// and exit status after it finishes.
#[derive(Clone)]
pub struct Tool {
    spec: &'static Spec,
    /// The arguments after the tool's name.
    args: String,
    flags: Flags,
    confirmation: Confirmation,
    protocol: SecurityProtocol,
    work: Work,
    out: Out,
    /// The tool's standard output and standard error combined, for display in the web page's console. `None` if the
    /// tool runs as a command-line program, where the caller collects the output instead.
    screen: Option<String>,
}

#[derive(Clone)]
enum Work {
    Asks(Box<ResponseCache>),
    Produces(Box<ProduceLoop>),
    Consumes(Box<ConsumeLoop>),
    Done,
}

/// Whether the command in `line` starts with the name of a supported Kafka tool. The name may have a directory and
/// `.sh`, as in `bin/kafka-topics.sh`.
pub fn is_tool(line: &str) -> bool {
    tool_of(line).is_some()
}

/// Returns the name of the tool that the command in `line` starts, without a directory and `.sh`.
pub fn tool_of(line: &str) -> Option<&'static str> {
    Some(find(input::split(input::parts(line).0).first()?)?.name)
}

/// Returns the words of the command in `line`, and the lines of its standard input.
pub fn words_and_input(line: &str) -> (Vec<String>, Vec<String>) {
    let (command, lines) = input::parts(line);
    (input::split(command), lines)
}

fn find(word: &str) -> Option<&'static Spec> {
    let name = word.rsplit('/').next().unwrap_or(word);
    let name = name.strip_suffix(".sh").unwrap_or(name);
    TOOLS.into_iter().find(|tool| tool.name == name)
}

/// Whether `name` is a tool's name, with or without a directory and `.sh`.
pub fn is_tool_name(name: &str) -> bool {
    find(name).is_some()
}

/// Whether `name` is `kafka-storage`, with or without a directory and `.sh`. That tool needs file access, so the native
/// binary implements it; starting it as a [`Tool`] always fails.
pub fn is_storage_tool(name: &str) -> bool {
    find(name).is_some_and(|spec| matches!(spec.run, Run::OnFiles))
}

impl Tool {
    /// Starts the command line in `config.line` in the web page's console. The tool's output is collected as text; read
    /// it with [`Self::console_output`].
    ///
    /// # Panics
    /// Panics if the line does not start with a tool's name. See [`is_tool`].
    pub fn start(config: ToolConfig, ctx: &mut Ctx<'_>) -> Self {
        Self::start_in_console(config, false, ctx)
    }

    /// Like [`Self::start`], but for a web console connected to a real cluster. A `localhost` address means that
    /// cluster only with one of its brokers' ports, or a port from 9092 to 9094. Other ports could belong to another
    /// local cluster.
    pub fn start_live(config: ToolConfig, ctx: &mut Ctx<'_>) -> Self {
        Self::start_in_console(config, true, ctx)
    }

    /// Starts a tool as a command-line program, with files and standard streams. `words` holds the tool's name and
    /// arguments. `host` supplies the files and the bootstrap servers; the servers in `client` are ignored.
    ///
    /// The caller does the I/O. It writes each chunk from [`Self::take_output`] and reports the result with
    /// [`Self::stdout_written`]. It reads standard input only while [`Self::wants_input`] is true. [`Input::Shutdown`]
    /// makes the tool exit cleanly.
    ///
    /// # Panics
    /// Panics if the first word is not a tool's name. See [`is_tool_name`].
    pub fn start_program(words: &[String], client: AdminConfig, host: &dyn Host, ctx: &mut Ctx<'_>) -> Self {
        Self::launch(words, client, host, None, ctx)
    }

    /// Returns the tool's console output so far.
    pub fn console_output(&self) -> &str {
        self.screen.as_deref().unwrap_or_default()
    }

    /// Returns the protocol of the tool's connections. Its driver performs TLS.
    pub fn security_protocol(&self) -> SecurityProtocol {
        self.protocol
    }

    pub fn runs(&self) -> bool {
        !matches!(self.work, Work::Done)
    }

    /// Returns the exit status of a finished tool: 0 on success and 1 after any error, as with Kafka's tools.
    pub fn status(&self) -> u8 {
        self.out.failed.into()
    }

    fn start_in_console(config: ToolConfig, is_live: bool, ctx: &mut Ctx<'_>) -> Self {
        let (words, lines) = words_and_input(&config.line);
        let console = Console { config: &config, is_live };
        let mut tool = Self::launch(&words, config.client.clone(), &console, Some(String::new()), ctx);
        for line in lines {
            tool.handle(ctx, Input::Command(Command::Type(line)));
        }
        tool
    }

    fn new(spec: &'static Spec, protocol: SecurityProtocol) -> Self {
        let (args, flags, confirmation, out) = Default::default();
        Self { spec, args, flags, confirmation, protocol, work: Work::Done, out, screen: None }
    }

    fn launch(
        words: &[String],
        client: AdminConfig,
        host: &dyn Host,
        screen: Option<String>,
        ctx: &mut Ctx<'_>,
    ) -> Self {
        let spec = words.first().and_then(|word| find(word)).expect("the caller has checked the tool's name");
        let args: Vec<&str> = words[1..].iter().map(|word| security::redacted(word)).collect();
        let args = printable(&args.join(" ")).into_owned();
        let mut tool = Self { args, screen, ..Self::new(spec, client.security.protocol) };
        if let Err(why) = tool.begin(&words[1..], client, host, ctx) {
            tool.fail(why);
        }
        match tool.work {
            Work::Done => ctx.out.push(Output::Exit),
            Work::Asks(_) => tool.ask_or_run(ctx),
            Work::Produces(_) | Work::Consumes(_) => {}
        }
        tool.show();
        tool
    }

    /// Parses the command-line arguments in `words`, and starts the tool's admin client, producer or consumer. `host`
    /// supplies files and bootstrap addresses. With `--help` or `--version`, only prints that text.
    fn begin(
        &mut self,
        words: &[String],
        mut client: AdminConfig,
        host: &dyn Host,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), Stop> {
        if matches!(self.spec.run, Run::OnFiles) {
            return failed(format!("This console has no files. Run `kafka-lab tool {}` in a shell.", self.spec.name));
        }
        self.flags = match Flags::read(self.spec.flags, words) {
            Ok(flags) => flags,
            // In Kafka, only the console producer and consumer list their options after a parse error.
            Err(why) if !matches!(self.spec.run, Run::Asks(_)) => return misused(why),
            Err(why) => {
                self.out.error(&printable(&why));
                return Ok(());
            }
        };
        if self.flags.has("help") || self.flags.has("version") {
            self.out.push_str(&if self.flags.has("help") { help::help(self.spec) } else { "4.4.0\n".into() });
            return Ok(());
        }
        // Kafka ignores a stray word, although it is usually the rest of a value that lacks quotes.
        if let Some(word) = self.flags.words.first().filter(|_| self.spec.subcommands().is_none()) {
            return misused(format!("Unexpected argument '{}'", security::redacted(word)));
        }
        self.flags.load_files(host).and_then(|()| properties::resolve(&mut self.flags, host)).or_else(failed)?;
        if self.spec.name == quorum::METADATA_QUORUM.name {
            quorum_voters::load_controller(&mut self.flags, host)?;
        }
        client.security = security::read(&self.flags, host, client.security).or_else(failed)?;
        self.protocol = client.security.protocol;
        client.bootstrap = host.bootstrap(&addresses(&self.flags, self.protocol)?).or_else(failed)?;
        if self.spec.name == acls::ACLS.name {
            self.confirmation.questions = acls::questions(&self.flags)?;
        }
        let (flags, out, is_piped) = (&self.flags, &mut self.out, self.screen.is_none());
        self.work = match self.spec.run {
            Run::Asks(_) => {
                let mut settings = AdminSettings::of(&client);
                properties::configure(&mut settings, flags, out)?;
                if let Some(timeout_ms) = flags.number("timeout")? {
                    settings.set_timeout(timeout_ms);
                }
                Work::Asks(Box::new(ResponseCache::new(&client, settings, ctx)))
            }
            Run::Produces => Work::Produces(Box::new(produce::start(flags, &client, is_piped, ctx, out)?)),
            Run::Consumes(start) => {
                Work::Consumes(Box::new(consume::start(start, flags, &client, is_piped, ctx, out)?))
            }
            Run::OnFiles => Work::Done,
        };
        Ok(())
    }

    /// Continues an admin tool until it finishes or needs a response that has not arrived.
    fn resume(&mut self, ctx: &mut Ctx<'_>) {
        let (Run::Asks(main), Work::Asks(cache)) = (&self.spec.run, &mut self.work) else { return };
        match cache.resume(ctx, *main, &self.flags, &mut self.out) {
            Err(Stop::Waits) => return cache.update_deadline(ctx.ms()),
            Err(why) => self.fail(why),
            Ok(()) => self.work = Work::Done,
        }
        ctx.out.push(Output::Exit);
    }

    fn fail(&mut self, why: Stop) {
        self.work = Work::Done;
        match why {
            Stop::Waits => {}
            Stop::Failed(error) => self.out.error(&(self.spec.format_error)(&error, &self.args)),
            Stop::Misused(why) => self.out.error(&format!("{why}\n{}", help::options(self.spec))),
        }
    }

    /// Moves the tool's pending output to the web page's console, if the tool runs there. For a console producer or
    /// consumer, the older half of the displayed output is dropped once it exceeds `KEPT_BYTES`.
    fn show(&mut self) {
        let Some(screen) = &mut self.screen else { return };
        while let Some((_, chunk)) = self.out.take() {
            screen.push_str(&String::from_utf8_lossy(&chunk));
        }
        // An admin tool's output is finite, so it is never truncated.
        if screen.len() > KEPT_BYTES && !matches!(self.spec.run, Run::Asks(_)) {
            let half = screen.len() / 2;
            let line = screen.bytes().skip(half).position(|byte| byte == b'\n').map_or(0, |at| half + at + 1);
            screen.drain(..line);
        }
    }
}

impl Machine for Tool {
    fn handle(&mut self, ctx: &mut Ctx<'_>, input: Input) {
        let interrupted = matches!(&input, Input::Command(Command::Type(line)) if line == INTERRUPT);
        let is_confirming = self.is_confirming();
        let done = match &mut self.work {
            Work::Done => return,
            Work::Asks(_) if interrupted || input == Input::Shutdown => {
                ctx.out.push(Output::Exit);
                true
            }
            Work::Asks(_) if is_confirming => {
                if let Input::Command(Command::Type(line)) = &input {
                    self.answer(ctx, line);
                }
                false
            }
            Work::Asks(cache) => {
                if cache.handle(ctx, &input) {
                    self.resume(ctx);
                }
                false
            }
            Work::Produces(producer) => producer.handle(ctx, input, &mut self.out),
            Work::Consumes(consumer) => consumer.handle(ctx, input, &mut self.out),
        };
        if done {
            self.work = Work::Done;
        }
        self.show();
    }

    fn deadline(&self) -> Option<Time> {
        let at_ms = match &self.work {
            Work::Done => None,
            Work::Asks(cache) => cache.deadline_ms(),
            Work::Produces(run) => run.producer.deadline().map(Time::as_ms),
            Work::Consumes(consumer) => consumer.deadline_ms(),
        };
        at_ms.map(Time::from_ms)
    }
}

/// Returns the bootstrap servers that the command specifies, as `HOST:PORT`, or an empty list if it specifies none. As
/// in Kafka, `--bootstrap-server` overrides the `bootstrap.servers` property. Fails if the value is blank or names
/// another security protocol than the client's. Any other prefix is a listener's name, which Kafka ignores
/// (`Utils.getHost`).
fn addresses(flags: &Flags, protocol: SecurityProtocol) -> Result<Vec<&str>, Stop> {
    let Some(list) = flags.value("bootstrap-server").or_else(|| properties::get(flags, "bootstrap.servers")) else {
        return Ok(Vec::new());
    };
    let mut all = Vec::new();
    for address in list.split(',').map(str::trim).filter(|address| !address.is_empty()) {
        all.push(match address.split_once("://") {
            None => address,
            Some((prefix, address)) if SecurityProtocol::from_name(prefix).is_none_or(|named| named == protocol) => {
                address
            }
            Some(_) => {
                return failed(format!(
                    "Cannot connect to {address}: security.protocol is {}. Set it with --command-config",
                    protocol.name()
                ));
            }
        });
    }
    // An unset shell variable must not select the default cluster.
    if all.is_empty() { failed("The list of bootstrap servers is empty") } else { Ok(all) }
}

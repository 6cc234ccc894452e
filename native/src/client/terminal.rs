//! Runs core's implementation of Kafka's CLI tools ([`lab_client::tool`]) against a real cluster, for the live page's
//! console.

use lab_client::{
    client::AdminConfig,
    tool::{INTERRUPT, ToolConfig, is_tool},
};
use lab_common::id::NodeId;
use lab_runtime::view::TerminalCommand;
use tokio::{
    select,
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
};

use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    client::{
        admin::{self, Target, read_only},
        clients::{RunningTool, block_on},
    },
};

/// A session of the web page's console, which runs Kafka command-line tools against a real cluster. If a tool is
/// running, each input line is passed to it. Otherwise the line starts a new tool.
#[derive(Debug, Default)]
pub(crate) struct Terminal {
    running: Option<UnboundedSender<String>>,
    commands: usize,
}

impl Terminal {
    /// Sends a typed `line` to the running Kafka tool, or else starts it as a command against the cluster at
    /// `bootstrap`. `tell` is called whenever the new command's output or state changes. Fails if a new command does
    /// not start with a tool's name.
    ///
    /// Returns whether the line started a command. If so, `on_end` is called when that
    /// command ends, with the reason if it could not run. The reason is passed to `tell` afterwards.
    pub(crate) fn submit(
        &mut self,
        bootstrap: Target,
        line: String,
        tell: impl Fn(TerminalCommand) + Send + 'static,
        on_end: impl FnOnce(Option<String>) + Send + 'static,
    ) -> Result<bool, String> {
        let line = match &self.running {
            Some(running) => match running.send(line) {
                Ok(()) => return Ok(false),
                // The tool has already exited.
                Err(unsent) => unsent.0,
            },
            None => line,
        };
        if !is_tool(&line) {
            return Err(format!("{line:?} does not start with the name of a Kafka tool"));
        }
        let (lines, typed) = unbounded_channel();
        self.running = Some(lines);
        let number = self.commands;
        self.commands += 1;
        tokio::task::spawn_blocking(move || {
            let output = |output: &str, runs| {
                tell(TerminalCommand { number, line: line.clone(), said: output.to_owned(), runs })
            };
            let error = run(&bootstrap, &line, typed, output).err().map(|failure| failure.to_string());
            on_end(error.clone());
            if let Some(error) = error {
                output(&error, false);
            }
        });
        Ok(true)
    }
}

/// Runs a Kafka command-line tool against the cluster at `bootstrap`, and blocks until it exits. `line` is the whole
/// command, such as `kafka-topics --list`.
///
/// The tool reads its input lines from the `typed` channel, and closing that channel interrupts it. On each change, the
/// `tell` callback receives all output so far and whether the tool is still running.
pub(crate) fn run(
    bootstrap: impl Into<Target>,
    line: &str,
    mut typed: UnboundedReceiver<String>,
    tell: impl Fn(&str, bool),
) -> Outcome {
    let target: Target = bootstrap.into();
    let is_read_only = target.security.is_read_only;
    let client = AdminConfig {
        id: NodeId(NodeId::FIRST_CLIENT),
        bootstrap: admin::endpoints(&target.bootstrap)?,
        seed: random_u64(),
        ..AdminConfig::default()
    };
    block_on(async {
        let tool = RunningTool::start(ToolConfig { client, line: line.to_owned(), users: Vec::new() }, target);
        // Report a tool as running even before it prints anything, so that the next input line is routed to it.
        let mut reported = None;
        loop {
            if let Some(why) = tool.rejection() {
                return Err(Failure::usage(why));
            }
            // A tool waits only for records to produce or for the confirmation of a change, so typing would be in vain.
            if is_read_only && tool.wants_input() {
                return Err(Failure::usage(read_only::REASON));
            }
            let (output, runs) = tool.output();
            if reported.as_ref() != Some(&output) || !runs {
                tell(&output, runs);
                reported = Some(output);
            }
            if !runs {
                return Ok(());
            }
            select! {
                line = typed.recv(), if !typed.is_closed() || !typed.is_empty() => {
                    tool.type_line(line.unwrap_or_else(|| INTERRUPT.into()));
                }
                () = tool.wait_for_activity() => {}
            }
        }
    })
}

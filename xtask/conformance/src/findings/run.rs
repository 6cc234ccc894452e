//! One run of a finding: the process of its clients, and the history of its records.

use std::{
    io::{BufRead, BufReader, Write},
    process::{ChildStdout, Command, Stdio},
};

use anyhow::{Context, Result, bail, ensure};
use lab_history::{Checker, Kind, Operation, Position, RecordId, Sink};
use xtask::{install::Program, interrupt, lab::KillOnDrop};

/// The checker's number for the run's only consumer group.
pub(super) const GROUP: u32 = 0;

#[derive(Clone, Copy)]
pub(super) enum Harm {
    /// The send failed, and the record is not in the log.
    Blocked,
    /// The record was acknowledged, but is not in the log or was never processed.
    Lost,
    Duplicated,
    AbortedRead,
}

impl Harm {
    pub(super) const ALL: [Self; 4] = [Self::Blocked, Self::Lost, Self::Duplicated, Self::AbortedRead];

    pub(super) fn heading(self) -> &'static str {
        match self {
            Self::Blocked => "Blocked",
            Self::Lost => "Lost",
            Self::Duplicated => "Duplicated",
            Self::AbortedRead => "Aborted reads",
        }
    }
}

pub(super) struct Run {
    command: Command,
    process: KillOnDrop,
    output: BufReader<ChildStdout>,
    checker: Checker,
    /// The open transaction, which has the number of its first record.
    transaction: Option<u32>,
    failed: Vec<RecordId>,
    pub sent: usize,
    pub acknowledged: usize,
}

impl Run {
    /// Starts `xtask/peers/python/findings.py`, which describes its arguments and commands.
    pub(super) fn start(client: &Program, args: &[&str]) -> Result<Self> {
        let mut command = Command::new(&client.path);
        command.args(&client.args).args(args).stdin(Stdio::piped()).stdout(Stdio::piped());
        let (process, output) = spawn(&mut command)?;

        let checker = Checker::default();
        Ok(Self { command, process, output, checker, transaction: None, failed: Vec::new(), sent: 0, acknowledged: 0 })
    }

    /// Has the clients perform `command`, and adds the events that they report to the history.
    pub(super) fn command(&mut self, command: &str) -> Result<()> {
        writeln!(self.process.0.stdin.as_ref().context("stdin is piped")?, "{command}")?;
        loop {
            let mut line = String::new();
            let length = self.output.read_line(&mut line)?;
            interrupt::check()?;
            ensure!(length > 0, "the clients failed or timed out in `{command}`: {}", self.process.0.wait()?);

            match line.trim_end() {
                "done" => return Ok(()),
                event => self.apply(event).with_context(|| format!("the clients reported `{event}`"))?,
            }
        }
    }

    /// Kills the clients with SIGKILL, and starts them again.
    pub(super) fn kill_and_start(&mut self) -> Result<()> {
        self.process.0.kill()?;
        (self.process, self.output) = spawn(&mut self.command)?;
        Ok(())
    }

    /// Ends the history, in which every acknowledged record should have reached `sink`.
    pub(super) fn finish(&mut self, sink: Sink) -> Result<()> {
        // The checker expects each record whose send did not fail, so no send may be pending.
        let reported = self.acknowledged + self.failed.len();
        ensure!(reported == self.sent, "the producer reported the outcome of {reported} of {} sends", self.sent);

        if sink == Sink::Log {
            self.command("await_replicas")?;
            self.command("read_log")?;
        }
        self.checker.apply(Operation::Expect { sink, is_final: true });
        Ok(())
    }

    pub(super) fn count(&self, harm: Harm) -> u64 {
        match harm {
            Harm::Blocked => self.failed.iter().filter(|it| !self.checker.has_reached(Sink::Log, **it)).count() as u64,
            Harm::Lost => self.checker.count(Kind::Lost),
            Harm::Duplicated => self.checker.count(Kind::Duplicated),
            Harm::AbortedRead => self.checker.count(Kind::AbortedRead),
        }
    }

    fn apply(&mut self, event: &str) -> Result<()> {
        let (name, number) = event.split_once(' ').context("an event needs a number")?;
        let number: u32 = number.parse()?;
        let record = RecordId::unordered(number.into());

        let operation = match name {
            "begin" => {
                self.transaction = Some(number);
                return Ok(());
            }
            "acknowledge" => {
                self.acknowledged += 1;
                return Ok(());
            }
            "send" => {
                self.sent += 1;
                Operation::Send { record, transaction: self.transaction }
            }
            "fail" => {
                self.failed.push(record);
                Operation::Fail { record }
            }
            "commit" | "abort" => {
                self.transaction = None;
                Operation::EndTransaction { transaction: number, committed: name == "commit" }
            }
            "store" => Operation::Store { record, at: Position::UNKNOWN, transaction: None },
            "process" => Operation::Process { reader: GROUP, record, at: Position::UNKNOWN },
            _ => bail!("unknown event"),
        };
        self.checker.apply(operation);
        Ok(())
    }
}

fn spawn(command: &mut Command) -> Result<(KillOnDrop, BufReader<ChildStdout>)> {
    let mut process = KillOnDrop(command.spawn()?);
    let output = process.0.stdout.take().context("stdout is piped")?;
    Ok((process, BufReader::new(output)))
}

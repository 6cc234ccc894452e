//! A running program of `xtask/peers`, which reads commands from standard input and responds on standard output.

use std::{
    io::{BufRead, BufReader, Read, Write},
    process::{Child, ChildStdin, Command, Stdio},
    sync::mpsc::{Receiver, RecvTimeoutError, channel},
    thread::JoinHandle,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, anyhow};
use serde_json::Value;
use xtask::{install::Program, interrupt};

/// The interval at which SIGINT and SIGTERM are checked for while waiting for a test program's response.
const INTERRUPT_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The response of a client library's test program to one JSON command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Response {
    Done(Value),
    /// The library does not support the feature, for the given reason.
    Lacks(String),
    Failed(String),
}

/// A running test program for one client library, which takes JSON commands on standard input. It is killed when
/// dropped.
pub(crate) struct Running {
    child: Child,
    input: ChildStdin,
    output: Receiver<String>,
    errors: Option<JoinHandle<String>>,
    /// The library version that the program reported.
    pub version: String,
}

impl Running {
    pub(crate) fn start(program: &Program, bootstrap: &str, limit: Duration) -> Result<Self> {
        let mut child = Command::new(&program.path)
            .args(&program.args)
            .arg(bootstrap)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| program.path.display().to_string())?;
        let input = child.stdin.take().context("stdin is piped")?;
        let out = child.stdout.take().context("stdout is piped")?;
        let mut err = child.stderr.take().context("stderr is piped")?;
        let (tell, output) = channel();
        std::thread::spawn(move || BufReader::new(out).lines().map_while(Result::ok).try_for_each(|l| tell.send(l)));
        let errors = std::thread::spawn(move || {
            let mut all = Vec::new();
            let _ = err.read_to_end(&mut all);
            String::from_utf8_lossy(&all).into_owned()
        });
        let mut running = Self { child, input, output, errors: Some(errors), version: String::new() };
        let first = running.read_response(limit).map_err(|why| anyhow!(why))?;
        running.version = first["version"].as_str().context("its first line names its version")?.to_owned();
        Ok(running)
    }

    /// Sends the JSON `command` to the test program, and returns its response. Returns a failure if none arrives within
    /// `limit`. After a failure, check `Running::is_alive`, and restart the program if it is false.
    pub(crate) fn request(&mut self, command: &Value, limit: Duration) -> Response {
        if let Err(error) = writeln!(self.input, "{command}").and_then(|()| self.input.flush()) {
            return Response::Failed(format!("the program is gone: {error}"));
        }
        match self.read_response(limit) {
            Err(why) => Response::Failed(why),
            Ok(response) => match (response["error"].as_str(), response["lacks"].as_str()) {
                (Some(error), _) => Response::Failed(error.to_owned()),
                (None, Some(why)) => Response::Lacks(why.to_owned()),
                (None, None) => Response::Done(response),
            },
        }
    }

    /// Returns the next JSON object that the test program prints, skipping other lines. If `limit` expires, the task is
    /// interrupted or the output ends, kills the program and returns an error message.
    fn read_response(&mut self, limit: Duration) -> Result<Value, String> {
        let until = Instant::now() + limit;
        loop {
            match self
                .output
                .recv_timeout(INTERRUPT_CHECK_INTERVAL.min(until.saturating_duration_since(Instant::now())))
            {
                Ok(line) => {
                    if let Ok(response @ Value::Object(_)) = serde_json::from_str(&line) {
                        return Ok(response);
                    }
                }
                Err(RecvTimeoutError::Timeout) if interrupt::is_interrupted() => {
                    self.end();
                    return Err("interrupted".to_owned());
                }
                Err(RecvTimeoutError::Timeout) if Instant::now() < until => {}
                Err(RecvTimeoutError::Timeout) => {
                    self.end();
                    return Err(format!("hangs: no answer within {} s", limit.as_secs()));
                }
                Err(RecvTimeoutError::Disconnected) => {
                    self.end();
                    let errors = self.errors.take().and_then(|thread| thread.join().ok()).unwrap_or_default();
                    let lines: Vec<&str> = errors.lines().filter(|line| !line.trim().is_empty()).collect();
                    let last = lines[lines.len().saturating_sub(3)..].join(" | ");
                    return Err(format!("the program ended: {last}"));
                }
            }
        }
    }

    pub(crate) fn is_alive(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    fn end(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.end();
    }
}

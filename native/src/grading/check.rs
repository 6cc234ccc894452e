//! Runs the command of `chaos --check`, which lists what the application's own sink holds.

use std::{process::Stdio, time::Duration};

use bytes::Bytes;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    process::Command,
    time::timeout,
    try_join,
};

const TIME_LIMIT: Duration = Duration::from_secs(60);
const MAX_BYTES: u64 = 64 << 20;

/// Kills a process group that is still running when the check is abandoned.
struct Running(Option<Pid>);

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(leader) = self.0 {
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}

/// Returns what `command` printed. An error completes the sentence "the --check command".
pub(super) async fn run(command: &str) -> Result<Bytes, String> {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", command]).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);
    let mut child = shell.spawn().map_err(|error| format!("could not be started: {error}"))?;
    let mut running = Running(child.id().and_then(|pid| Pid::from_raw(pid as i32)));
    let stdout = child.stdout.take().expect("it is piped");
    let stderr = child.stderr.take().expect("it is piped");
    let finish = async {
        let (printed, errors) = try_join!(read(stdout), read(stderr))?;
        let status = child.wait().await.map_err(|error| format!("could not be awaited: {error}"))?;
        running.0 = None;
        if status.success() {
            return Ok(printed.into());
        }
        let errors = String::from_utf8_lossy(&errors);
        let cause: String = errors.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(300).collect();
        let colon = if cause.is_empty() { "" } else { ": " };
        Err(format!("failed ({status}){colon}{cause}"))
    };
    timeout(TIME_LIMIT, finish).await.unwrap_or_else(|_| Err(format!("ran for more than {} s", TIME_LIMIT.as_secs())))
}

async fn read(pipe: impl AsyncRead + Unpin) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    pipe.take(MAX_BYTES + 1).read_to_end(&mut bytes).await.map_err(|error| format!("could not be read: {error}"))?;
    if bytes.len() as u64 > MAX_BYTES { Err(format!("printed more than {} MiB", MAX_BYTES >> 20)) } else { Ok(bytes) }
}

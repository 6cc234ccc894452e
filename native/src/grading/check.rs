//! Runs the command of `chaos --check`, which lists what the application's own sink holds.

use std::{io, process::Stdio, time::Duration};

use bytes::Bytes;
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    process::{Child, Command},
    time::timeout,
    try_join,
};

const TIME_LIMIT: Duration = Duration::from_secs(60);
const MAX_BYTES: u64 = 64 << 20;

/// Returns what `command` printed. An error completes the sentence "the --check command".
pub(super) async fn run(command: &str) -> Result<Bytes, String> {
    let not_started = |error: io::Error| format!("could not be started: {error}");
    let watchdog = start_watchdog().map_err(not_started)?;
    let group = watchdog.id().expect("it has not been awaited") as i32;
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", command]).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = shell.process_group(group).spawn().map_err(not_started)?;
    let stdout = child.stdout.take().expect("it is piped");
    let stderr = child.stderr.take().expect("it is piped");
    let finish = async {
        let (printed, errors) = try_join!(read(stdout), read(stderr))?;
        let status = child.wait().await.map_err(|error| format!("could not be awaited: {error}"))?;
        if status.success() {
            return Ok(printed.into());
        }
        let errors = String::from_utf8_lossy(&errors);
        let words = Vec::from_iter(errors.split_whitespace().take(300));
        let cause: String = words.join(" ").chars().take(300).collect();
        let colon = if cause.is_empty() { "" } else { ": " };
        Err(format!("failed ({status}){colon}{cause}"))
    };
    if let Ok(result) = timeout(TIME_LIMIT, finish).await {
        return result;
    }
    let limit = TIME_LIMIT.as_secs();
    match child.try_wait() {
        Ok(Some(_)) => Err(format!("left a background process, which kept its output open for more than {limit} s")),
        _ => Err(format!("ran for more than {limit} s")),
    }
}

/// Starts the leader of a new process group. It kills the group when its standard input closes, which happens when the
/// result is dropped, and also if the grader is killed.
fn start_watchdog() -> io::Result<Child> {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "trap '' TERM; read -r line; kill -s KILL 0"]).process_group(0);
    shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
}

async fn read(pipe: impl AsyncRead + Unpin) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    pipe.take(MAX_BYTES + 1).read_to_end(&mut bytes).await.map_err(|error| format!("could not be read: {error}"))?;
    if bytes.len() as u64 > MAX_BYTES { Err(format!("printed more than {} MiB", MAX_BYTES >> 20)) } else { Ok(bytes) }
}

//! Replays a real node's recording in the browser, where the same program must behave identically.

use lab_sim::recording::{Recording, ReplayError};
use serde::Serialize;

/// The result of replaying, in the browser, the inputs that a real node recorded with `kafka-lab up --record`.
#[derive(Serialize)]
pub(crate) struct Outcome {
    pub node: i32,
    pub program: &'static str,
    /// The hash of the node's outputs and disk changes during the replay, as 16 hexadecimal digits. `kafka-lab replay`
    /// prints the same value. If the replay diverged from the recording, the hash covers the replay up to that point.
    pub hash: String,
    pub inputs: u64,
    /// Whether the replayed node handled every input exactly as the recorded node did.
    pub matches: bool,
    /// A description of how the replay diverged from the recording, or `None` if it matched.
    pub why: Option<String>,
}

/// Replays in the browser the inputs that a real broker or controller recorded. `base64` is the encoded recording file.
/// The result says whether the node behaved as it did when recorded. Returns an error if the file is not a recording or
/// is corrupt.
pub(crate) fn replay(base64: &str) -> Result<Outcome, String> {
    let window = web_sys::window().ok_or("there is no window")?;
    // `atob` returns one character per byte.
    let binary = window.atob(base64).map_err(|_| "this is not base64")?;
    let bytes: Vec<u8> = binary.chars().map(|c| c as u8).collect();
    let recording = Recording::open(bytes).map_err(|error| error.to_string())?;
    let program = &recording.header.program;
    let (node, name) = (program.node().0, program.name());
    let (hash, inputs, why) = match recording.replay() {
        Ok(replayed) => (replayed.hash, replayed.inputs, None),
        Err(error) => match &error {
            ReplayError::Differs { replayed, inputs, .. } => (*replayed, *inputs, Some(error.to_string())),
            _ => return Err(error.to_string()),
        },
    };
    Ok(Outcome { node, program: name, hash: format!("{hash:016x}"), inputs, matches: why.is_none(), why })
}

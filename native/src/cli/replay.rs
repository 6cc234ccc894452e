//! `replay`: reruns a simulator session or one node's recording, and compares the result.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
    time::Instant,
};

use clap::Args;
use lab_common::printable::printable;
use lab_sim::{
    recording::{Recording, ReplayError},
    sim::{Session, World},
};
use serde_json::json;

use super::{
    link::{warn_of_other_release, with_tilde},
    print, simulate,
};
use crate::base::{
    failure::{Failure, Outcome, While},
    text::{Comments, decode},
};

/// The most bytes that are read as a link, which is more than a valid one has.
const MAX_LINK_FILE_BYTES: u64 = 4 << 20;

#[derive(Debug, Args)]
pub(super) struct ReplayArgs {
    /// A node's recording (from `up --record`), or a simulator session as a link, the link's text or a file containing
    /// it
    #[arg(value_name = "FILE-OR-LINK")]
    what: String,
    /// Fail unless the run ends with this hash
    #[arg(long, value_name = "HEX")]
    hash: Option<String>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn run(args: &ReplayArgs) -> Outcome {
    let path = Path::new(&args.what);
    let bytes = if path.exists() {
        read(path).doing(|| format!("cannot read {}", path.display()))?
    } else if !args.what.contains(['~', '#', '%']) && !args.what.starts_with("1/") {
        return Err(Failure::new(format!("there is no file {}, and it is not a link", printable(&args.what))).next(
            "A link is what the page's Share button copies in the Sandbox; `kafka-lab up --record` writes recordings.",
        ));
    } else {
        args.what.clone().into_bytes()
    };
    let hash = if Recording::recognizes(&bytes) { recording(bytes, args.json)? } else { session(&bytes, args.json)? };
    match &args.hash {
        Some(expected) if *expected != hash => Err(Failure::new(format!(
            "the run ended with hash {hash}, not {expected}"
        ))
        .next("Replays are deterministic, so either another version of kafka-lab recorded it, or this is a bug.")),
        _ => Ok(()),
    }
}

/// Reads a whole recording, but only the start of any other file, which may be a log or a device that never ends.
fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut file = File::open(path)?;
    let mut bytes = Vec::new();
    (&mut file).take(MAX_LINK_FILE_BYTES + 1).read_to_end(&mut bytes)?;

    if Recording::recognizes(&bytes) {
        file.read_to_end(&mut bytes)?;
    } else if bytes.len() as u64 > MAX_LINK_FILE_BYTES {
        return Err(io::Error::other("it is not a recording, and too long for a link"));
    }
    Ok(bytes)
}

fn recording(bytes: Vec<u8>, as_json: bool) -> Outcome<String> {
    let began = Instant::now();
    let recording = Recording::open(bytes).map_err(|error| Failure::new(error.to_string()))?;
    let replayed = recording.replay().map_err(|error| stopped(&recording, &error, as_json))?;
    let wall_ms = began.elapsed().as_millis() as u64;
    let hash = format!("{:016x}", replayed.hash);
    let program = &recording.header.program;
    if as_json {
        print::json(&json!({
            "node": program.node(), "program": program.name(), "made_by": recording.header.made_by,
            "inputs": replayed.inputs, "outputs": replayed.outputs, "at_ms": replayed.at.as_ms(),
            "ended": replayed.ended, "hash": hash, "wall_ms": wall_ms,
        }));
    } else {
        let end =
            if replayed.ended { "up to a clean shutdown" } else { "up to the point where the recording is truncated" };
        println!(
            "{} {}: {} inputs replayed in {wall_ms} ms, {end}, all matching the recorded outcome",
            program.name(),
            program.node(),
            replayed.inputs
        );
        println!("{} outputs, hash {hash}", replayed.outputs);
    }
    Ok(hash)
}

/// Converts a replay `error` into a CLI failure.
///
/// If the replay diverged from the `recording`, the message adds the number of recorded inputs, or the file damage that
/// prevents counting them. With `as_json`, the point of divergence is also printed as JSON.
fn stopped(recording: &Recording, error: &ReplayError, as_json: bool) -> Failure {
    let ReplayError::Differs { input, inputs, made_by, .. } = error else { return Failure::new(error.to_string()) };
    let recorded = recording.count_inputs();
    if as_json {
        let program = &recording.header.program;
        print::json(&json!({
            "node": program.node(), "program": program.name(), "made_by": made_by,
            "inputs": inputs, "recorded_inputs": recorded.as_ref().ok(), "first_difference": input,
        }));
    }
    Failure::new(error.to_string()).next(match recorded {
        Ok(recorded) => {
            format!("The whole recording was read: it has {recorded} inputs, of which {inputs} were replayed.")
        }
        Err(damage) => format!("Further on, {damage}"),
    })
}

fn session(bytes: &[u8], as_json: bool) -> Outcome<String> {
    let no_session = |why: String| {
        Failure::new(format!("the input is neither a session nor a recording: {why}"))
            .next("A session is what the page's Share button copies; `kafka-lab up --record` writes recordings.")
    };
    let text = decode(bytes).checked(Comments::None).map_err(|error| no_session(error.to_string()))?;
    // Accept a full page URL: the session follows `#s=`.
    let text = text.trim().rsplit("#s=").next().unwrap_or_default();
    if text.contains("#scenario=") {
        return Err(no_session("the address names only a scenario; run it with `kafka-lab sim --scenario`".into()));
    }
    if text.contains("#lesson=") {
        return Err(no_session("the address names a lesson's step, which only the page opens".into()));
    }
    if text.contains("&if=") {
        return Err(no_session(
            "`&if=` compares two runs, which only the page does; remove it to replay the first".into(),
        ));
    }
    let session = Session::from_link(&with_tilde(text)).map_err(|error| no_session(error.to_string()))?;
    if let Some((_, release)) = text.split_once("&release=") {
        warn_of_other_release(release);
    }
    let began = Instant::now();
    let world = World::from_session(&session).map_err(Failure::new)?;
    simulate::report(&world, &session.scenario, began.elapsed().as_millis() as u64, as_json);
    simulate::check_violations(&world)?;
    Ok(format!("{:016x}", world.hash()))
}

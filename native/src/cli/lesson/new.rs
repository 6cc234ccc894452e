//! `lesson new`: writes a short lesson to start from, or one that replays a shared Sandbox session.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::Path,
};

use lab_common::printable::printable;
use lab_lessons::authoring::from_session::{self, StarterFiles};
use lab_sim::sim::{Session, timeline::Timeline, unescape};

use crate::{
    base::{
        failure::{Failure, Outcome, While},
        text::{Comments, decode},
    },
    cli::link::{warn_of_other_release, with_tilde},
};

const FILES: [&str; 2] = ["lesson.toml", "en.md"];
/// The most bytes that are read as a link, which is more than a valid one has.
const MAX_INPUT_BYTES: u64 = 4 << 20;

pub(super) fn run(directory: &Path, link: Option<&str>) -> Outcome {
    // Look at every file first, so that a conflict does not leave half a lesson behind.
    for name in FILES {
        let path = directory.join(name);
        if path.symlink_metadata().is_ok() {
            return Err(Failure::new(format!("{} already exists", path.display())).next("Choose another directory."));
        }
    }
    let texts = match link {
        Some(link) => from_link(link)?,
        None => [include_str!("starter/lesson.toml"), include_str!("starter/en.md")].map(String::from),
    };

    fs::create_dir_all(directory).doing(|| format!("cannot create {}", directory.display()))?;
    for (name, text) in FILES.into_iter().zip(texts) {
        let path = directory.join(name);
        let written = File::create_new(&path).and_then(|mut file| file.write_all(text.as_bytes()));
        written.doing(|| format!("cannot write {}", path.display()))?;
        println!("Wrote {}", path.display());
    }

    println!("To see the lesson, run `kafka-lab lesson serve` with its directory.");
    Ok(())
}

/// Returns the texts of `FILES` for the session that `link` opens. The link `-` is read from standard input.
fn from_link(link: &str) -> Outcome<[String; 2]> {
    let text = if link == "-" {
        let reading = || "cannot read the link".to_owned();
        let mut bytes = Vec::new();
        io::stdin().take(MAX_INPUT_BYTES).read_to_end(&mut bytes).doing(reading)?;
        decode(&bytes).checked(Comments::None).doing(reading)?
    } else {
        link.to_owned()
    };

    let session = session(text.trim()).map_err(|why| {
        let next = "Press Share in the Sandbox, and put the whole link in single quotes.";
        Failure::new(format!("--from is not a shared session: {why}")).next(next).escaped()
    })?;
    let StarterFiles { lesson, words, skipped } = from_session::starter(&session).map_err(|why| {
        let next = "In the Sandbox, repeat only the actions that you want to teach, and share that run.";
        Failure::new(format!("the session cannot become a lesson: {why}")).next(next).escaped()
    })?;

    for action in skipped {
        eprintln!("warning: as in the Sandbox, an impossible action is left out: {}", printable(&action));
    }
    Ok([lesson, words])
}

/// Returns the session that the page opens for `address`: a URL, its fragment, or the text after `#s=`.
fn session(address: &str) -> Result<Session, String> {
    let fragment = address.split_once('#').map_or(address, |(_, fragment)| fragment);
    if let Some(scenario) = fragment.strip_prefix("scenario=") {
        eprintln!("warning: this address names only a scenario. To include your actions, use the link of Share.");
        let scenario = scenario.split_once("&release=").map_or(scenario, |(scenario, _)| scenario);
        return Ok(Session::new(&unescape(scenario).unwrap_or_else(|_| scenario.into()), Session::PAGE_SEED));
    }

    let mut parts = fragment.split('&');
    let first = parts.next().unwrap_or_default();
    let link = first.strip_prefix("s=").or_else(|| first.strip_prefix("embed=s:")).unwrap_or(first);
    if !link.is_empty() && !link.starts_with(|letter: char| letter.is_ascii_digit()) {
        return Err("the address has no `#s=`".into());
    }
    let mut session = Session::from_link(&with_tilde(link)).map_err(|error| error.to_string())?;

    for part in parts {
        match part.split_once('=') {
            Some(("if", setting)) => session = rerun(&session, &unescape(setting)?)?,
            Some(("release", release)) => warn_of_other_release(release),
            _ => {}
        }
    }
    Ok(session)
}

/// Returns the run that `&if=SETTING` shows: the same actions on a cluster with that setting.
fn rerun(session: &Session, setting: &str) -> Result<Session, String> {
    let mut timeline = Timeline::new(session)?;
    let cursor = timeline.vary_from_start(setting)?;
    Ok(Session { cursor, ..timeline.session() })
}

//! `lesson export`: writes a teacher's course, with the whole page, as static files.
//!
//! An export lists its files in a manifest, and a later one replaces or removes only those. The directory itself stays,
//! with a running server in it, and with the `.git` or `CNAME` that a host needs.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    fs::{self, File, TryLockError},
    io::{self, ErrorKind, Write},
    path::{Path, PathBuf},
};

use clap::Args;

use super::{
    own_course::Course,
    site::{self, EMBED, INDEX},
};
use crate::{
    base::failure::{Failure, Outcome, While},
    cluster::http::Files,
};

const MANIFEST: &str = "kafka-lab-export.txt";
const MANIFEST_HEADER: &str = "# Written by `kafka-lab lesson export`, which replaces these files:";
/// The notices of the bundled libraries, which no document names.
const LICENSES: &str = "LICENSES.txt";
/// The directory within the site that holds the new files until all of them are complete.
const STAGING: &str = ".kafka-lab-export";

type Contents = BTreeMap<String, Cow<'static, [u8]>>;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// A lesson's directory, or a directory of lessons
    dir: String,
    /// Directory for the site. It must be new, empty or an earlier export
    #[arg(long, value_name = "SITE")]
    out: PathBuf,
}

pub(super) fn run(args: &ExportArgs, page: Files) -> Outcome {
    let course = Course::open(&args.dir)?;
    let mistakes = course.mistakes();
    if !mistakes.is_empty() {
        let failure =
            Failure::new(format!("nothing was exported, because of these mistakes:\n{}", mistakes.join("\n")));
        return Err(failure.next("Fix them, and export again."));
    }

    let contents = contents(&course, page)?;
    let is_new = !args.out.exists();
    fs::create_dir_all(&args.out).doing(|| format!("cannot create the directory {}", args.out.display()))?;
    let written = write(&args.out, &contents);
    if written.is_err() && is_new {
        let _ = fs::remove_dir(&args.out);
    }
    written?;

    for (name, lesson) in course.lessons() {
        println!("#lesson={name:<24} {}", lesson.title.replace(char::is_control, " "));
    }
    println!("Wrote the course to {}. Put that directory on any web server.", args.out.display());
    Ok(())
}

/// Returns the course's documents and every file that they name, directly or through the web app manifest.
fn contents(course: &Course, page: Files) -> Outcome<Contents> {
    let mut own = site::files(course, page)?;
    // The attribute gives the course its own progress: see web/src/base/storage.rs.
    own.insert(INDEX.into(), own[INDEX].replacen("<html ", "<html data-exported ", 1));

    let mut contents = Contents::from_iter(own.into_iter().map(|(name, text)| (name, text.into_bytes().into())));
    contents.extend(page(LICENSES).map(|text| (LICENSES.to_owned(), text)));
    let mut unread = vec![INDEX.to_owned(), EMBED.to_owned()];
    while let Some(name) = unread.pop() {
        let text = String::from_utf8_lossy(&contents[&name]).into_owned();
        for word in text.split(|it: char| !it.is_ascii_alphanumeric() && !"._-".contains(it)) {
            if !word.contains('.') || !is_file_name(word) || contents.contains_key(word) {
                continue;
            }
            let Some(content) = page(word) else { continue };
            contents.insert(word.into(), content);
            unread.extend(word.ends_with(".webmanifest").then(|| word.to_owned()));
        }
    }
    Ok(contents)
}

fn is_file_name(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains(std::path::is_separator)
}

fn write(site: &Path, contents: &Contents) -> Outcome {
    let cannot_write = || format!("cannot write to {}", site.display());
    let directory = File::open(site).doing(cannot_write)?;
    // Like Cargo, continue on a file system that has no locks.
    if matches!(directory.try_lock(), Err(TryLockError::WouldBlock)) {
        return Err(
            Failure::new(format!("another export is writing to {}", site.display())).next("Wait for it to end.")
        );
    }

    let earlier = earlier_files(site, contents)?;
    let staging = site.join(STAGING);
    // A killed export leaves this behind.
    let _ = fs::remove_dir_all(&staging);
    let replaced = replace(site, &staging, contents, &earlier);
    let _ = fs::remove_dir_all(&staging);
    replaced.doing(cannot_write)
}

/// Returns the files of the earlier export in `site`. Fails if writing `contents` there could harm any other.
fn earlier_files(site: &Path, contents: &Contents) -> Outcome<BTreeSet<String>> {
    let cannot_read = || format!("cannot read {}", site.display());
    let manifest = match fs::read_to_string(site.join(MANIFEST)) {
        Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
        text => text.doing(cannot_read)?,
    };
    let is_export = manifest.lines().next() == Some(MANIFEST_HEADER);
    let listed = manifest.lines().skip(1).filter(|name| is_export && is_file_name(name));
    let earlier = BTreeSet::from_iter(listed.map(String::from));

    for entry in fs::read_dir(site).doing(cannot_read)? {
        let entry = entry.doing(cannot_read)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_own = earlier.contains(&name) && !entry.path().is_dir();
        let is_in_the_way = if is_export { contents.contains_key(&name) && !is_own } else { is_file_name(&name) };
        if is_in_the_way {
            let failure = Failure::new(format!("{} is not part of an earlier export", entry.path().display()));
            return Err(failure.next("Choose a new or empty directory with --out."));
        }
    }
    Ok(earlier)
}

/// Replaces the `earlier` files in an order in which `site` always has one whole course.
fn replace(site: &Path, staging: &Path, contents: &Contents, earlier: &BTreeSet<String>) -> io::Result<()> {
    let stage = |name: &str, content: &[u8]| {
        let mut file = File::create(staging.join(name))?;
        file.write_all(content)?;
        file.sync_all()
    };
    let publish = |name: &str| fs::rename(staging.join(name), site.join(name));
    let publish_manifest = |names: BTreeSet<&String>| {
        let lines = String::from_iter(names.iter().flat_map(|name| [name.as_str(), "\n"]));
        stage(MANIFEST, format!("{MANIFEST_HEADER}\n{lines}").as_bytes())?;
        publish(MANIFEST)
    };

    fs::create_dir(staging)?;
    for (name, content) in contents {
        stage(name, content)?;
    }

    // With the files of both exports in the manifest, the next one can clean up after an interruption.
    publish_manifest(earlier.iter().chain(contents.keys()).collect())?;
    // The documents name the other files by their hashes, so they switch the site over.
    let documents = [EMBED, INDEX];
    for name in contents.keys().map(String::as_str).filter(|name| !documents.contains(name)).chain(documents) {
        publish(name)?;
    }

    for name in earlier.iter().filter(|name| !contents.contains_key(*name)) {
        if site.join(name).is_file() {
            fs::remove_file(site.join(name))?;
        }
    }
    publish_manifest(contents.keys().collect())
}

//! `cargo xtask compat`: fails when a command, flag or public Rust path of a release has disappeared, when a new one is
//! not listed, or when a release has no fixtures.
//!
//! The released names are listed in `xtask/compat/`. Each line is `OWNER: NAME NAME ...`, where the owner is a command, a
//! module or a type.
//!
//! # Rename a public item
//!
//! 1. Rename the item and its uses.
//! 2. Keep the old name, marked `#[deprecated(since = "...", note = "renamed to ...")]`:
//!
//!    - A type, function, constant or module in `core`: If `core/src/released` lists it, a `pub use ... as` in its
//!      module there.
//!    - A method in `core`: A `renamed!` line in its crate's file, such as `core/server/src/deprecated.rs`.
//!    - An item of `lessons` or `native`: `lessons/src/deprecated.rs` or `native/src/paths.rs`; for a method,
//!      `native/src/deprecated.rs`.
//!
//!    A public field cannot have an alias, so keep its name. Keep serialized names too, because links, recordings and
//!    `--json` output use them.
//! 3. Run `cargo xtask compat --add`, and add a line to the changelog.

mod commands;
mod fixtures;
mod lessons;
mod record;
mod rust;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Public names grouped by what contains them: the flags and subcommands of a command, or the members of a Rust module
/// or type.
type Names = BTreeMap<String, BTreeSet<String>>;

/// Runs `cargo xtask compat`, which fails if a CLI command, flag or public Rust path of an earlier release no longer
/// exists.
///
/// With `--add`, it instead adds the current names to the lists in `xtask/compat`. `--record` also writes this
/// version's fixtures, and marks it as released.
pub fn compat(args: &[String]) -> Result<()> {
    let build = || crate::lab::build_for_clients(crate::lab::Build::Checked);
    match args {
        [] => check(&build()?),
        [flag] if flag == "--add" => add_names(&build()?),
        [flag] if flag == "--record" => record::record(),
        _ => bail!("compat takes --add or --record"),
    }
}

fn add_names(binary: &Path) -> Result<()> {
    for (list, names) in current(binary)? {
        let mut all = read(&list)?;
        for (owner, names) in names {
            all.entry(owner).or_default().extend(names);
        }
        std::fs::write(list, print(&all))?;
    }
    Ok(())
}

pub fn check(binary: &Path) -> Result<()> {
    fixtures::check(&crate::root(), VERSION)?;
    let (mut gone, mut new) = (Vec::new(), Vec::new());
    for (list, names) in current(binary)? {
        let listed = read(&list)?;
        gone.extend(missing(&listed, &names));
        new.extend(missing(&names, &listed));
    }
    ensure!(
        gone.is_empty(),
        "released names have disappeared; keep each as a deprecated alias:\n  {}",
        gone.join("\n  ")
    );
    ensure!(
        new.is_empty(),
        "these names are new; make them private, or promise to keep them with `cargo xtask compat --add`:\n  {}",
        new.join("\n  ")
    );
    Ok(())
}

/// Collects the current public names in two sets: the commands and flags of `binary`, and the public Rust paths. Each
/// set comes with the path of the file that lists the released names to compare it with.
fn current(binary: &Path) -> Result<[(PathBuf, Names); 2]> {
    let list = |name: &str| crate::root().join("xtask/compat").join(name);
    Ok([(list("commands.txt"), commands::names(binary)?), (list("rust.txt"), rust::names()?)])
}

fn missing(released: &Names, current: &Names) -> Vec<String> {
    let is_present = |owner: &str, name: &str| current.get(owner).is_some_and(|names| names.contains(name));
    let all = released.iter().flat_map(|(owner, names)| names.iter().map(move |name| (owner, name)));
    all.filter(|(owner, name)| !is_present(owner, name)).map(|(owner, name)| format!("{owner}: {name}")).collect()
}

fn read(list: &Path) -> Result<Names> {
    parse(&std::fs::read_to_string(list).with_context(|| format!("reading {}", list.display()))?)
}

fn parse(text: &str) -> Result<Names> {
    let line = |line: &str| {
        let (owner, names) = line.split_once(": ").with_context(|| format!("expected `OWNER: NAME...`: {line}"))?;
        Ok((owner.to_owned(), names.split(' ').map(str::to_owned).collect()))
    };
    text.lines().map(line).collect()
}

fn print(names: &Names) -> String {
    let line = |(owner, names): (&String, &BTreeSet<String>)| {
        format!("{owner}: {}\n", names.iter().map(String::as_str).collect::<Vec<_>>().join(" "))
    };
    names.iter().filter(|(_, names)| !names.is_empty()).map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removed_and_new_names_are_reported() {
        let released = parse("lab up: --dir --port\na::B: new\n").unwrap();
        let current = parse("lab up: --dir --host\na::C: new\n").unwrap();
        assert_eq!(missing(&released, &current), ["a::B: new", "lab up: --port"]);
        assert_eq!(missing(&current, &released), ["a::C: new", "lab up: --host"]);
        assert_eq!(parse(&print(&released)).unwrap(), released);
    }
}

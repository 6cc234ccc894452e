//! `cargo xtask compat`: fails when a command or flag of a release has disappeared, when a new one is not listed, or when
//! a release has no fixtures.
//!
//! Each line of `xtask/compat/commands.txt` is `COMMAND: NAME NAME ...`.

mod commands;
mod fixtures;
mod lessons;
mod record;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Context, Result, bail, ensure};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The list of released names.
const LIST: &str = "xtask/compat/commands.txt";

/// The flags and subcommands of each command.
type Names = BTreeMap<String, BTreeSet<String>>;

/// Runs `cargo xtask compat`.
///
/// With `--add`, it instead adds the current names to [`LIST`]. `--record` also writes this version's fixtures, and marks
/// it as released.
pub(crate) fn compat(args: &[String]) -> Result<()> {
    let build = || crate::lab::build_for_clients(crate::lab::Build::Checked);
    match args {
        [] => check(&build()?),
        [flag] if flag == "--add" => add_names(&build()?),
        [flag] if flag == "--record" => record::record(),
        _ => bail!("compat takes --add or --record"),
    }
}

fn add_names(binary: &Path) -> Result<()> {
    let mut all = listed()?;
    for (command, names) in commands::names(binary)? {
        all.entry(command).or_default().extend(names);
    }
    Ok(std::fs::write(crate::root().join(LIST), print(&all))?)
}

pub(crate) fn check(binary: &Path) -> Result<()> {
    fixtures::check(&crate::root(), VERSION)?;
    let listed = listed()?;
    let current = commands::names(binary)?;

    let gone = missing(&listed, &current);
    ensure!(
        gone.is_empty(),
        "released names have disappeared. If users gain from that, remove them from {LIST}, and give the upgrade step in \
         the changelog:\n  {}",
        gone.join("\n  ")
    );
    let new = missing(&current, &listed);
    ensure!(new.is_empty(), "these names are new; list them with `cargo xtask compat --add`:\n  {}", new.join("\n  "));
    Ok(())
}

fn missing(released: &Names, current: &Names) -> Vec<String> {
    let is_present = |owner: &str, name: &str| current.get(owner).is_some_and(|names| names.contains(name));
    let all = released.iter().flat_map(|(owner, names)| names.iter().map(move |name| (owner, name)));
    all.filter(|(owner, name)| !is_present(owner, name)).map(|(owner, name)| format!("{owner}: {name}")).collect()
}

fn listed() -> Result<Names> {
    parse(&std::fs::read_to_string(crate::root().join(LIST)).with_context(|| format!("reading {LIST}"))?)
}

fn parse(text: &str) -> Result<Names> {
    let line = |line: &str| {
        let (owner, names) = line.split_once(": ").with_context(|| format!("expected `COMMAND: NAME...`: {line}"))?;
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
        let released = parse("lab up: --dir --port\nlab old: -h\n").unwrap();
        let current = parse("lab up: --dir --host\nlab new: -h\n").unwrap();
        assert_eq!(missing(&released, &current), ["lab old: -h", "lab up: --port"]);
        assert_eq!(missing(&current, &released), ["lab new: -h", "lab up: --host"]);
        assert_eq!(parse(&print(&released)).unwrap(), released);
    }
}

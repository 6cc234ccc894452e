//! `cargo xtask compat --record`: writes the fixtures and the names of this version, and marks it as released.
//!
//! A recorder writes into a directory that stands for the repository. Only once it has succeeded are its fixtures moved
//! into place, and never over an existing one. So after a failure, the command continues with what is missing.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};
use xtask_page::page::{self, Profile};

use super::{
    VERSION,
    fixtures::{EXAMPLES, FIXTURES, RECORDED, Recorder},
    lessons,
};
use crate::{
    cargo,
    lab::{self, Build},
    tools::{self, print_status},
};

/// Without one of these, a recording test would be skipped or leave pages out.
const PROGRAMS: [&str; 6] = ["chromium", "chromedriver", "curl", "ip", "kcat", "unshare"];

pub(super) fn record() -> Result<()> {
    for program in PROGRAMS {
        ensure!(tools::which(program).is_some(), "recording needs {program}; run `cargo xtask tools` on Linux");
    }
    let sh = tools::shell()?;
    page::build(&sh, Profile::Soonest)?;
    let binary = lab::build_binary(&sh, Build::Checked)?;

    let root = crate::root();
    for group in FIXTURES.chunk_by(|a, b| a.2 == b.2) {
        let paths = Vec::from_iter(group.iter().map(|(pattern, ..)| entry(pattern)));
        let staging = crate::target().join("fixtures");
        sh.remove_path(&staging)?;
        write_missing(&root, &staging, &paths, || run(&sh, group[0].2, &binary, &staging))?;
    }

    let recorded = sh.read_file(RECORDED)?;
    if !recorded.lines().any(|line| line == VERSION) {
        print_status("recording the commands and flags");
        super::add_names(&binary)?;
        sh.write_file(RECORDED, format!("{recorded}{VERSION}\n"))?;
        for earlier in recorded.lines() {
            sh.remove_path(EXAMPLES.replace("{}", earlier))?;
        }
    }
    print_status(&format!("release {VERSION} is recorded; run `cargo xtask test --all`, and commit the new files"));
    Ok(())
}

/// Returns the file or directory that a `pattern` of [`FIXTURES`] names for this version.
fn entry(pattern: &str) -> PathBuf {
    let has_version = |path: &&Path| path.file_name().is_some_and(|name| name.to_string_lossy().contains("{}"));
    let path = Path::new(pattern).ancestors().find(has_version).expect("a fixture is named after its version");
    path.to_string_lossy().replace("{}", VERSION).into()
}

/// Unless `root` has all `paths`, lets `write` create them below `staging`, and moves the missing ones into `root`.
fn write_missing(root: &Path, staging: &Path, paths: &[PathBuf], write: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut missing = Vec::new();
    for path in paths {
        fs::create_dir_all(staging.join(path).parent().expect("a fixture is in a directory"))?;
        if root.join(path).exists() {
            print_status(&format!("keeping {}", path.display()));
        } else {
            print_status(&format!("recording {}", path.display()));
            missing.push(path);
        }
    }
    let Some(first) = missing.first() else { return Ok(()) };

    write().with_context(|| format!("cannot record {}; run this again to continue with it", first.display()))?;
    for path in &missing {
        ensure!(staging.join(path).exists(), "{} was not written; see above for a skipped test", path.display());
    }

    let sh = Shell::new()?;
    for path in missing {
        // The target directory may be on another file system, which rules out a rename.
        let from = staging.join(path);
        let to = root.join(path);
        cmd!(sh, "mv {from} {to}").quiet().run()?;
    }
    Ok(())
}

fn run(sh: &Shell, recorder: Recorder, binary: &Path, staging: &Path) -> Result<()> {
    let test = |executable: &str, name: &str| {
        let test = cargo::test_checked(sh).args(["--quiet", "--test", executable, "--", "--exact", name]);
        test.env("KAFKA_LAB", binary).env("LAB_FIXTURES", staging).env_remove("PAGE").run()
    };

    match recorder {
        Recorder::Lessons => lessons::record(sh, binary, &staging.join("lessons/tests"))?,
        Recorder::Browser(name) => test("browser", &format!("recording::{name}"))?,
        Recorder::Archive => {
            let archive = staging.join(format!("native/tests/kept/{VERSION}.tar.gz"));
            cmd!(sh, "bash native/tests/kept/archive.sh {binary} {archive}").quiet().run()?;
        }
        Recorder::Manual => test("guides", "the_commands_of_every_page_succeed")?,
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    #[test]
    fn only_missing_fixtures_are_written_and_only_after_a_success() {
        let root = tempfile::tempdir().unwrap();
        let staging = tempfile::tempdir().unwrap();
        let paths = ["old", "new"].map(PathBuf::from);
        let record = |write: &dyn Fn() -> Result<()>| write_missing(root.path(), staging.path(), &paths, write);
        let write_all = || paths.iter().try_for_each(|path| Ok(fs::write(staging.path().join(path), "today")?));
        let read = || paths.clone().map(|path| fs::read_to_string(root.path().join(path)).unwrap_or_default());
        fs::write(root.path().join("old"), "released").unwrap();

        assert!(record(&|| Ok(())).unwrap_err().to_string().contains("new was not written"));
        assert!(record(&|| write_all().and_then(|()| bail!("it failed"))).is_err());
        assert_eq!(read(), ["released", ""]);

        record(&write_all).unwrap();
        assert_eq!(read(), ["released", "today"]);
        record(&|| bail!("nothing is missing")).unwrap();
    }
}

//! Writes the archive: the binary with its licences, shell completions and manual pages.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::{Shell, cmd};

use super::{DESCRIPTION, VERSION};
use crate::notices;

/// Each shell that gets a completion script, with the file name that it expects.
const COMPLETIONS: [(&str, &str); 3] = [("bash", "kafka-lab.bash"), ("zsh", "_kafka-lab"), ("fish", "kafka-lab.fish")];

const INSTALLATION: &str = "\
Copy `kafka-lab` to a directory on your PATH. `kafka-lab --help` lists the commands.
For manual pages, add `man` to MANPATH. `completions` has scripts for bash, zsh and fish.
";

/// Writes the archive for the target `triple` into the directory `output`, and returns its path.
pub(crate) fn write(sh: &Shell, binary: &Path, triple: &str, output: &Path) -> Result<PathBuf> {
    let name = format!("kafka-lab-{VERSION}-{triple}");
    let staging = tempfile::tempdir()?;
    let contents = sh.create_dir(staging.path().join(&name))?;

    sh.copy_file(binary, contents.join("kafka-lab"))?;
    sh.copy_file("LICENSE", &contents)?;
    sh.write_file(contents.join(notices::FILE), notices::text(sh)?)?;
    sh.write_file(contents.join("README.md"), format!("# Kafka Lab {VERSION}\n\n{DESCRIPTION}\n{INSTALLATION}"))?;
    for (shell, file) in COMPLETIONS {
        let script = cmd!(sh, "{binary} completions {shell}").quiet().output()?.stdout;
        sh.write_file(contents.join("completions").join(file), script)?;
    }
    cmd!(sh, "{binary} manual {contents}/man/man1").quiet().run()?;

    let archive = output.join(format!("{name}.tar.gz"));
    compress(sh, staging.path(), &name, &archive)?;
    Ok(archive)
}

/// Writes the directory `name` of `parent` to the file `archive`.
pub(crate) fn compress(sh: &Shell, parent: &Path, name: &str, archive: &Path) -> Result<()> {
    Ok(cmd!(sh, "tar -czf {archive} -C {parent} {name}").quiet().run()?)
}

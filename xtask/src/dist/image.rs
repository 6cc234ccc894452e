//! Writes the container image's build context, which needs no Rust.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

use super::{VERSION, platform::Platform};
use crate::notices;

/// Replaces the stage that compiles the binary, and provides the same files.
const PREBUILT_STAGE: &str = "\
FROM $BASE AS build
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates
ARG TARGETARCH
COPY $TARGETARCH/kafka-lab /usr/local/bin/kafka-lab
RUN chmod 755 /usr/local/bin/kafka-lab
COPY LICENSES.txt /LICENSES.txt
";

/// Writes the context into the directory `output`, and returns its path. A binary for another architecture stays in
/// place, so two runs write the context of a two-architecture image.
pub(crate) fn write(sh: &Shell, binary: &Path, platform: Platform, output: &Path) -> Result<PathBuf> {
    let context = output.join(format!("kafka-lab-{VERSION}-image"));
    let program = context.join(platform.image_architecture()).join("kafka-lab");
    sh.write_file(program, sh.read_binary_file(binary)?)?;
    sh.write_file(context.join("Containerfile"), with_prebuilt_stage(&sh.read_file("Containerfile")?)?)?;

    sh.copy_file("LICENSE", &context)?;
    sh.write_file(context.join(notices::FILE), notices::text(sh)?)?;
    sh.remove_path(context.join("container"))?;
    cmd!(sh, "cp -R container {context}").quiet().run()?;
    Ok(context)
}

fn with_prebuilt_stage(containerfile: &str) -> Result<String> {
    let (header, stages) = containerfile.split_once("\nFROM ").context("the Containerfile has no stage")?;
    let (_, last) = stages.rsplit_once("\nFROM ").context("the Containerfile has only one stage")?;
    Ok(format!("{header}\n{PREBUILT_STAGE}\nFROM {last}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::platform::{Processor, System};

    const CONTAINERFILE: &str = include_str!("../../../Containerfile");

    #[test]
    fn a_context_has_both_architectures_and_no_compiler() {
        let sh = crate::tools::shell().unwrap();
        let output = tempfile::tempdir().unwrap();
        let mut context = PathBuf::new();
        for processor in [Processor::X86_64, Processor::Aarch64] {
            let platform = Platform { processor, system: System::StaticMusl };
            context = write(&sh, Path::new("README.md"), platform, output.path()).unwrap();
        }

        for file in ["amd64/kafka-lab", "arm64/kafka-lab", "container/confluent/run", "LICENSE", notices::FILE] {
            assert!(context.join(file).is_file(), "{file}");
        }
        let containerfile = sh.read_file(context.join("Containerfile")).unwrap();
        assert!(!containerfile.contains("cargo install"));
        assert!(containerfile.ends_with(CONTAINERFILE.rsplit_once("FROM").unwrap().1));
    }

    #[test]
    fn the_containerfile_has_the_rust_version_of_the_workspace() {
        assert!(CONTAINERFILE.contains(concat!("/rust:", env!("CARGO_PKG_RUST_VERSION"), "-")));
    }
}

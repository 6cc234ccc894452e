//! `cargo xtask dist`: writes the static site, and packages one binary as an archive, a wheel and an image's context.

mod options;
mod platform;

mod archive;
mod image;
mod wheel;

mod check;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use self::{
    options::{Options, Package},
    platform::Platform,
};
use crate::{
    lab::{self, Build},
    site,
    tools::{self, print_status},
};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The text that comes with a package, where the README's relative links would not work.
const DESCRIPTION: &str = "\
Kafka Lab implements Apache Kafka's behaviour, as a simulation in a browser and as a real cluster.
This package contains the program `kafka-lab`.

    kafka-lab serve                     # serve the course
    kafka-lab up                        # start a local cluster
    kafka-lab dev --port 0 -- pytest    # run tests against a temporary cluster
";

pub(crate) fn dist(args: &[String]) -> Result<()> {
    let sh = tools::shell()?;
    let (url, flags) = site::take_url(args)?;
    if flags == ["--check-install"] {
        return check::cargo_install(&sh);
    }
    let options = Options::parse(&flags)?;

    if options.has_site {
        let args: &[&str] = if options.checks { &[site::DIST, "--check"] } else { &[site::DIST] };
        site::write(&sh, url.as_deref(), args)?;
        let archive = directory().join(format!("kafka-lab-{VERSION}-site.tar.gz"));
        archive::compress(&sh, &directory(), "site", &archive)?;
        print_status(&format!("wrote {}", archive.display()));
    }
    if options.packages.is_empty() {
        return Ok(());
    }

    let binary = match &options.binary {
        Some(path) => std::path::absolute(path)?,
        None => lab::build(Build::Dist)?,
    };
    let written = write_packages(&sh, &binary, &options)?;
    if options.checks {
        check::packages(&written, &options)?;
    }
    Ok(())
}

/// Returns the directory that receives the packages.
fn directory() -> PathBuf {
    crate::target().join("dist")
}

/// Writes the selected packages, and returns each with its path.
fn write_packages(sh: &Shell, binary: &Path, options: &Options) -> Result<Vec<(Package, PathBuf)>> {
    let bytes = sh.read_binary_file(binary)?;
    let platform = Platform::of(&bytes).with_context(|| format!("cannot package {}", binary.display()))?;
    if platform.is_host() {
        let version = cmd!(sh, "{binary} --version").quiet().read()?;
        ensure!(version == format!("kafka-lab {VERSION}"), "the binary is {version:?}, but this checkout is {VERSION}");
    } else {
        ensure!(
            !options.checks && !options.packages.contains(&Package::Archive),
            "the archive and --check must run the binary, which is for {}. Select only --wheel or --image.",
            platform.triple()
        );
    }

    let output = sh.create_dir(directory())?;
    let mut written = Vec::new();
    for &package in &options.packages {
        let path = match package {
            Package::Archive => archive::write(sh, binary, &platform.triple(), &output)?,
            Package::Wheel => wheel::write(sh, &bytes, platform, &output)?,
            Package::Image if platform.is_linux() => image::write(sh, binary, platform, &output)?,
            Package::Image => {
                ensure!(options.packages.len() > 1, "the image needs a binary for Linux. Name one with --binary.");
                print_status("skipped the image, which needs a binary for Linux");
                continue;
            }
        };
        print_status(&format!("wrote {}", path.display()));
        written.push((package, path));
    }

    // Up to release 0.5.0, the archive was named after the host. A static binary runs there too.
    if options.binary.is_none() && options.packages.contains(&Package::Archive) {
        let host = cmd!(sh, "rustc --print host-tuple").quiet().read()?;
        if host != platform.triple() {
            print_status(&format!("wrote {}", archive::write(sh, binary, &host, &output)?.display()));
        }
    }
    Ok(written)
}

//! Installs each package outside the checkout as a user would, and runs a cluster from it without Rust on the PATH.

use std::{
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use super::options::{Options, Package};
use crate::{
    cluster::LabCluster,
    lab, notices, peer,
    tools::{self, print_status},
};

/// A PATH without any program, and therefore without Rust.
const EMPTY_PATH: &str = "/nonexistent";

/// Checks every package, and then fails if any check failed, or lacked a tool that the `options` require.
pub(crate) fn packages(packages: &[(Package, PathBuf)], options: &Options) -> Result<()> {
    let mut outcomes = Vec::new();
    let mut check = |name: &'static str, tool: &str, run: &dyn Fn(&Shell) -> Result<()>| {
        if options.skips_without_tool && tools::which(tool).is_none() {
            print_status(&format!("skipped: checking {name} needs {tool}"));
        } else {
            outcomes.push((name, outside(run)));
        }
    };
    for (package, path) in packages {
        match package {
            Package::Archive => check("the archive", "tar", &|sh| archive(sh, path)),
            Package::Wheel => {
                check("the wheel with pip", "python3", &|sh| pip(sh, path));
                check("the wheel with uvx", "uvx", &|sh| uvx(sh, path));
            }
            Package::Image => check("the image", "buildah", &|sh| image(sh, path, options.base_image.as_deref())),
        }
    }

    for (name, outcome) in &outcomes {
        match outcome {
            Ok(()) => print_status(&format!("{name} ran a cluster, served its page and stored a record")),
            Err(error) => print_status(&format!("{name} FAILED: {error:#}")),
        }
    }
    let failures = outcomes.iter().filter(|(_, outcome)| outcome.is_err()).count();
    ensure!(failures == 0, "{failures} of {} checks failed", outcomes.len());
    Ok(())
}

/// Installs the `HEAD` commit with `cargo install --git`, and checks the installed binary.
pub(crate) fn cargo_install(checkout: &Shell) -> Result<()> {
    let url = format!("file://{}", crate::root().display());
    let commit = cmd!(checkout, "git rev-parse HEAD").quiet().read()?;

    outside(|sh| {
        let root = sh.current_dir();
        cmd!(sh, "cargo install --locked --git {url} --rev {commit} --root {root} kafka-lab").run()?;
        release_binary(sh, &root.join("bin/kafka-lab"))
    })?;
    print_status("the installed binary ran a cluster, served its page and stored a record");
    Ok(())
}

/// Runs `check` in an empty temporary directory.
fn outside(check: impl FnOnce(&Shell) -> Result<()>) -> Result<()> {
    require("kcat", "apt-get install kcat")?;

    let directory = tempfile::tempdir()?;
    let sh = tools::shell()?;
    sh.change_dir(directory.path());
    check(&sh)
}

fn require(tool: &str, installer: &str) -> Result<PathBuf> {
    tools::which(tool).with_context(|| format!("{tool} is missing. Install it, for example with `{installer}`."))
}

fn archive(sh: &Shell, archive: &Path) -> Result<()> {
    cmd!(sh, "tar -xzf {archive} --strip-components=1").quiet().run()?;
    for file in ["LICENSE", notices::FILE, "completions/_kafka-lab", "man/man1/kafka-lab.1", "man/man1/kafka-lab-dev.1"]
    {
        ensure!(sh.path_exists(file), "the archive lacks {file}");
    }

    release_binary(sh, &sh.current_dir().join("kafka-lab"))
}

fn pip(sh: &Shell, wheel: &Path) -> Result<()> {
    let python = python(sh)?;
    let venv = sh.current_dir();
    cmd!(sh, "{python} -m venv {venv}").quiet().run()?;
    let pip = venv.join("bin/pip");
    cmd!(sh, "{pip} install --quiet --no-index {wheel}").env("PATH", EMPTY_PATH).quiet().run()?;

    let binary = venv.join("bin/kafka-lab");
    cluster(sh, sh.cmd(&binary).env("PATH", EMPTY_PATH))?;
    break_settings(sh, &binary)
}

fn uvx(sh: &Shell, wheel: &Path) -> Result<()> {
    let uvx = require("uvx", "pipx install uv")?;
    let python = python(sh)?;

    let program = cmd!(sh, "{uvx} --quiet --offline --no-cache --python {python} --from {wheel} kafka-lab");
    cluster(sh, program.env("PATH", EMPTY_PATH))
}

/// Returns the interpreter itself, because `python3` may be a version manager's script that needs the PATH.
fn python(sh: &Shell) -> Result<String> {
    let python = require("python3", "apt-get install python3-venv")?;
    Ok(cmd!(sh, "{python} -c 'import sys; print(sys.executable)'").quiet().read()?)
}

/// Builds and runs the image with buildah. With vfs and chroot, it needs no daemon and shares the host's network.
fn image(sh: &Shell, context: &Path, base: Option<&str>) -> Result<()> {
    let buildah = require("buildah", "apt-get install buildah")?;
    let buildah = |args: &[&str]| cmd!(sh, "{buildah} --storage-driver vfs {args...}").quiet();
    let name = format!("kafka-lab-check-{}", std::process::id());
    let base = base.into_iter().flat_map(|base| [format!("--build-arg=BASE={base}"), "--pull-never".into()]);
    let build = buildah(&["build", "--isolation=chroot", "--no-cache", "--force-rm", "--tag", &name]);
    build.args(base).arg(context).ignore_stdout().run()?;

    let program = buildah(&["run", "--isolation=chroot", &name, "--", "/usr/local/bin/entrypoint"]);
    let created = buildah(&["from", "--pull-never", "--name", &name, &name]).ignore_stdout().run();
    let outcome = created.context("cannot create a container").and_then(|()| cluster(sh, program));

    // This also removes the container.
    let removed = buildah(&["rmi", "--force", &name]).ignore_stdout().run();
    outcome.and(removed.context("cannot remove the image"))
}

/// Checks a cluster, and also what is the same in every package: the page's files, `break`, nodes as separate
/// processes, and the absence of mutations.
fn release_binary(sh: &Shell, binary: &Path) -> Result<()> {
    cluster(sh, sh.cmd(binary).env("PATH", EMPTY_PATH))?;
    lab::check_page(binary)?;
    break_settings(sh, binary)?;

    let processes = LabCluster::up(binary, 3)?;
    store_record(sh, &processes.bootstrap)?;

    let mutations = cmd!(sh, "{binary} mutations").quiet().output()?;
    ensure!(
        String::from_utf8_lossy(&mutations.stderr).contains("cannot switch mutations on"),
        "the binary has mutations"
    );
    Ok(())
}

/// Starts three brokers with `program`, a command that runs `kafka-lab`. Then stores a record and fetches the page.
fn cluster(sh: &Shell, program: Cmd) -> Result<()> {
    let http = format!("127.0.0.1:{}", peer::free_port()?);
    // The cluster stops when its standard input closes. A signal might stop only uvx or buildah.
    let mut child = Command::from(program)
        .args(["dev", "--port", "0", "--brokers", "3", "--http", &http])
        .args(["--", "/bin/sh", "-c", "echo brokers=$KAFKA_BOOTSTRAP_SERVERS; read -r line || true"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;

    let mut lines = BufReader::new(child.stdout.take().context("stdout was piped")?).lines().map_while(Result::ok);
    let outcome = lines
        .find_map(|line| line.strip_prefix("brokers=").map(str::to_owned))
        .context("the cluster exited before it was ready")
        .and_then(|bootstrap| store_record(sh, &bootstrap))
        .and_then(|()| fetch_page(&http));

    drop(child.stdin.take());
    let status = child.wait()?;
    outcome?;
    ensure!(status.success(), "the cluster ended with {status}");
    Ok(())
}

fn store_record(sh: &Shell, bootstrap: &str) -> Result<()> {
    cmd!(sh, "kcat -b {bootstrap} -t orders -P -X message.timeout.ms=60000").stdin("coffee\n").quiet().run()?;

    let read = cmd!(sh, "kcat -b {bootstrap} -t orders -C -e -q").quiet().read()?;
    ensure!(read == "coffee", "kcat read {read:?}");
    Ok(())
}

/// Checks that `break` finds the loss with `acks=1`, and the change that prevents it.
fn break_settings(sh: &Shell, binary: &Path) -> Result<()> {
    sh.write_file("producer.properties", "acks=1\n")?;
    let output = cmd!(sh, "{binary} break producer.properties").env("PATH", EMPTY_PATH).ignore_status().output()?;

    let report = String::from_utf8_lossy(&output.stdout);
    ensure!(
        output.status.code() == Some(1) && report.contains("+ acks=all"),
        "`break` did not report the loss with acks=1, and ended with {}:\n{report}{}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}

fn fetch_page(address: &str) -> Result<()> {
    let page = lab::get(address, "/");
    ensure!(page.context("the cluster serves no page")?.contains(".wasm"), "the page references no WASM file");
    Ok(())
}

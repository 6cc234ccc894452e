//! Runs the Python, Java and Node examples under `kafka-lab dev`, and lints the code that is not Rust.
//!
//! `cargo xtask examples [NAME]` runs the three Java applications, or the one in the directory `NAME`, and checks their
//! output. `cargo xtask test examples` runs `streams-word-count`, and all three with `--full`. It also runs the tests
//! that inject faults. `cargo xtask challenges --chaos` runs the Spring and Streams applications under faults, with and
//! without each planted fault.

pub(crate) mod applications;

use std::path::Path;

use anyhow::Result;
use xshell::{Shell, cmd};

use crate::{install, peer};

const DEV: [&str; 6] = ["dev", "--port", "0", "--topic", "orders:3", "--"];
const RUFF: &str = "ruff>=0.14,<1";
const OXLINT: &str = "oxlint@1.25.0";

type Check = fn(&Shell, &Path) -> Result<()>;

/// The checks of the examples and other non-Rust code, as (name, programs that must be installed, function that runs
/// the check).
pub(crate) const CHECKS: [(&str, &[&str], Check); 6] = [
    ("the Python example", &["python3"], python),
    ("the Java example", &["java", "javac", "mvn"], java),
    ("the Node example", &["node", "npm"], node),
    ("the JavaScript lint", &["npx"], javascript),
    ("the shell lint", &["shellcheck"], |sh, _| {
        let scripts = [
            "xtask/failover/measure.sh",
            "xtask/timed-tests.sh",
            "xtask/rustc-wrapper.sh",
            "examples/connect-files/run.sh",
            "native/tests/kept/archive.sh",
            "native/tests/tls/generate.sh",
        ];
        let operations = crate::checkout::entries("xtask/operations")?.into_iter();
        let operations = operations.filter(|path| path.extension().is_some_and(|extension| extension == "sh"));
        Ok(cmd!(sh, "shellcheck .ci/run {scripts...} {operations...}").quiet().run()?)
    }),
    ("the workflow lint", &["actionlint"], |sh, _| {
        let workflows = crate::checkout::entries(".github/workflows")?;
        Ok(cmd!(sh, "actionlint {workflows...} examples/postgres-sink/chaos.yml").quiet().run()?)
    }),
];

fn javascript(sh: &Shell, _: &Path) -> Result<()> {
    Ok(cmd!(sh, "npx --yes {OXLINT} --deny-warnings xtask/bench/src/browser/scenes.js").quiet().run()?)
}

fn node(sh: &Shell, binary: &Path) -> Result<()> {
    let example = crate::root().join("examples/node");
    let (modules, _in) = (install::npm_project("node-example", &example)?, sh.push_dir(&example));
    Ok(cmd!(sh, "{binary} dev --port 0 --brokers 3 -- node --test").env("NODE_PATH", modules).quiet().run()?)
}

fn python(sh: &Shell, binary: &Path) -> Result<()> {
    // The native tests install the same client here.
    let venv = crate::target().join("tmp/venv");
    let python = venv.join("bin/python3");
    if !python.exists() {
        cmd!(sh, "python3 -m venv {venv}").quiet().run()?;
    }
    let pip = cmd!(sh, "{python} -m pip install --quiet --disable-pip-version-check {RUFF}");
    pip.args(["-r", "examples/python/requirements.txt"]).quiet().run()?;
    cmd!(sh, "{python} -m ruff check --quiet --no-cache examples/python").quiet().run()?;
    Ok(cmd!(sh, "{binary} {DEV...} {python} -m pytest --quiet examples/python").quiet().run()?)
}

fn java(sh: &Shell, binary: &Path) -> Result<()> {
    cmd!(sh, "{binary} {DEV...} mvn --quiet --batch-mode --file examples/java/pom.xml test").quiet().run()?;
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let (classes, jar) = (sh.create_temp_dir()?, libs.join(format!("kafka-clients-{}.jar", peer::VERSION)));
    let sources = ["xtask/failover/Failover.java", "xtask/operations/ToolServer.java"];
    let javac = cmd!(sh, "javac -Xlint:all -Werror -proc:none -cp {jar} {sources...} -d");
    Ok(javac.arg(classes.path()).quiet().run()?)
}

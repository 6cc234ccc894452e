//! Fetches and builds pinned versions of the dependencies of `xtask/peers` into `target/peers`, using each ecosystem's
//! package manager. Existing installations are reused, so a second run takes seconds.
//!
//! Each directory of `xtask/peers` holds one ecosystem, with pinned versions: `java`, `python`, `node`, `confluent-js`
//! (built from source), `go` and `rust`. The last is a separate Cargo workspace, so that its crates do not affect the
//! project's minimum Rust version.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::{
    peer,
    tools::{print_status, which},
};

/// The executable and first arguments that start a client library's test program. The caller appends the bootstrap
/// servers and any further arguments.
#[derive(Clone)]
pub struct Program {
    pub path: PathBuf,
    pub args: Vec<String>,
}

pub fn sources() -> PathBuf {
    crate::root().join("xtask/peers")
}

fn place() -> PathBuf {
    crate::root().join("target/peers")
}

fn shell() -> Result<Shell> {
    fs::create_dir_all(place())?;
    Ok(Shell::new()?)
}

/// Calls `install`, unless `name` was already installed and the files in `pins`, such as lock files, have not changed
/// since. `takes` tells the user how long the installation should take.
fn once(name: &str, takes: &str, pins: &[&Path], install: impl FnOnce() -> Result<()>) -> Result<()> {
    let stamp = place().join(format!("{name}.installed"));
    // Test stages that run at the same time may need the same installation.
    let lock = fs::File::create(place().join(format!("{name}.lock")))?;
    lock.lock()?;
    let mut expected = String::new();
    for pin in pins {
        expected += &fs::read_to_string(pin).with_context(|| pin.display().to_string())?;
    }
    if fs::read_to_string(&stamp).is_ok_and(|there| there == expected) {
        return Ok(());
    }
    print_status(&format!("peers: installing {name} into target/peers ({takes}, once)"));
    install()?;
    fs::write(stamp, expected)?;
    Ok(())
}

/// Installs the Debian packages `names` with `apt-get`. Without `apt-get` or root privileges, returns an error that
/// shows the command to run.
fn packages(names: &[&str]) -> Result<()> {
    let sh = shell()?;
    let install = format!("apt-get install {}", names.join(" "));
    let root = cmd!(sh, "id -u").quiet().read().is_ok_and(|id| id == "0");
    ensure!(which("apt-get").is_some() && root, "needs Debian's packages: {install}");
    print_status(&format!("peers: {install}"));
    cmd!(sh, "apt-get update -q").quiet().ignore_stdout().run()?;
    let quiet = cmd!(sh, "apt-get install -qy {names...}").env("DEBIAN_FRONTEND", "noninteractive");
    quiet.quiet().ignore_stdout().ignore_stderr().run().with_context(|| install)
}

pub fn kcat() -> Result<PathBuf> {
    if which("kcat").is_none() {
        packages(&["kcat"])?;
    }
    which("kcat").context("not found: kcat")
}

/// Returns how to run the test client `script` in the Python environment of the client libraries.
pub fn python(script: &str) -> Result<Program> {
    Ok(Program { path: python_environment()?, args: vec![text(sources().join("python").join(script))] })
}

/// Installs the Python client libraries if necessary, and returns the interpreter that has them.
pub(crate) fn python_environment() -> Result<PathBuf> {
    virtual_environment("python", "venv", &sources().join("python/requirements.txt"))
}

/// Creates the virtual environment `name` with `requirements` in `directory` if necessary, and returns its interpreter.
pub fn virtual_environment(name: &str, directory: &str, requirements: &Path) -> Result<PathBuf> {
    let (sh, venv) = (shell()?, place().join(directory));
    let python = venv.join("bin/python");
    ensure!(which("python3").is_some(), "not found: python3");
    once(name, "about half a minute", &[requirements], || {
        cmd!(sh, "python3 -m venv --clear {venv}").quiet().run()?;
        let pip = cmd!(sh, "{python} -m pip install --quiet --disable-pip-version-check --requirement {requirements}");
        Ok(pip.quiet().run()?)
    })?;
    Ok(python)
}

/// Installs the locked npm dependencies of the project in `source` as `name`, and returns their `node_modules`.
pub fn npm_project(name: &str, source: &Path) -> Result<PathBuf> {
    let (sh, home) = (shell()?, place().join(name));
    ensure!(which("npm").is_some(), "not found: npm");
    once(name, "seconds", &[&source.join("package-lock.json")], || {
        sh.change_dir(sh.create_dir(&home)?);
        for file in ["package.json", "package-lock.json"] {
            sh.copy_file(source.join(file), file)?;
        }
        Ok(cmd!(sh, "npm ci --loglevel=error --no-audit --no-fund").quiet().ignore_stdout().run()?)
    })?;
    Ok(home.join("node_modules"))
}

/// Installs the npm dependencies of `xtask/peers/{folder}` (`node` or `confluent-js`), and returns how to run its
/// `script`. The script is copied next to the installed libraries, so that Node can resolve them.
pub fn node(folder: &str, script: &str) -> Result<Program> {
    let sh = shell()?;
    ensure!(which("npm").is_some(), "not found: npm");
    let node = which("node").context("npm without node")?;
    for folder in ["node", "confluent-js"] {
        fs::create_dir_all(place().join(folder))?;
        for entry in fs::read_dir(sources().join(folder))? {
            let entry = entry?;
            fs::copy(entry.path(), place().join(folder).join(entry.file_name()))?;
        }
    }
    let home = place().join(folder);
    let lock = home.join("package-lock.json");
    let confluent = folder == "confluent-js";
    let takes = if confluent { "it is built from its source: 6 minutes of CPU time" } else { "seconds" };
    once(folder, takes, &[&lock], || {
        if confluent {
            // Link against the system libraries, because the bundled ones would be downloaded from elsewhere.
            let headers = ["zlib.h", "openssl/ssl.h", "zstd.h"].map(|header| Path::new("/usr/include").join(header));
            if !headers.iter().all(|header| header.exists()) {
                packages(&["zlib1g-dev", "libssl-dev", "libzstd-dev"])?;
            }
        }
        let _in = sh.push_dir(&home);
        let mut npm = cmd!(sh, "npm ci --silent --no-audit --no-fund");
        if confluent {
            npm = npm
                .env("CKJS_LINKING", "dynamic")
                .env("npm_config_build_from_source", "@confluentinc/kafka-javascript");
        }
        // Use Node's local headers if present. Otherwise node-gyp downloads them.
        let prefix = node.canonicalize()?.ancestors().nth(2).map(Path::to_path_buf);
        if let Some(prefix) = prefix.filter(|prefix| prefix.join("include/node/node.h").exists()) {
            npm = npm.env("npm_config_nodedir", prefix);
        }
        let log = place().join(format!("{folder}.log"));
        let done = npm.quiet().ignore_status().output()?;
        fs::write(&log, [done.stdout, done.stderr].concat())?;
        ensure!(done.status.success(), "npm ci failed: see {}", log.display());
        Ok(())
    })?;
    Ok(Program { path: node, args: vec![text(home.join(script))] })
}

/// Builds the test client in `xtask/peers/go/{command}`, and returns how to run it.
pub fn go(command: &str) -> Result<Program> {
    let sh = shell()?;
    ensure!(which("go").is_some(), "not found: go");
    let (program, package) = (place().join("go").join(command), format!("./{command}"));
    let sum = sources().join("go/go.sum");
    if !program.exists() {
        print_status(&format!("peers: building {command} with go (about a minute, once)"));
    }
    let _in = sh.push_dir(sources().join("go"));
    ensure!(sum.exists(), "go.sum is missing");
    cmd!(sh, "go build -o {program} {package}").quiet().run()?;
    Ok(Program { path: program, args: Vec::new() })
}

/// Builds the test clients in `xtask/peers/rust`, and returns how to run the one named `program`.
pub fn rust(program: &str) -> Result<Program> {
    let sh = shell()?;
    let (manifest, target) = (sources().join("rust/Cargo.toml"), place().join("rust"));
    let path = target.join("debug").join(program);
    if !path.exists() {
        print_status("peers: building the Rust peers with librdkafka (about 3 minutes of CPU time, once)");
    }
    cmd!(sh, "cargo build --quiet --locked --manifest-path {manifest} --target-dir {target}")
        .quiet()
        .run()
        .context("the Rust peers need rustc 1.100 or newer and a C compiler")?;
    Ok(Program { path, args: Vec::new() })
}

/// Compiles the test client `xtask/peers/java/{class}.java` against Kafka's jars, and returns how to run it.
pub fn java(class: &str) -> Result<Program> {
    let sh = shell()?;
    let java = which("java").context("not found: java")?;
    let libs = peer::jars()?.context("Kafka's jars are not available")?;
    let (classes, source) = (place().join("java"), sources().join("java").join(format!("{class}.java")));
    let jars = text(libs.join("*"));
    once(&format!("java {class}"), "seconds", &[&source], || {
        Ok(cmd!(sh, "javac -cp {jars} -d {classes} {source}").quiet().run()?)
    })?;
    let quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=error".to_owned();
    let path = format!("{jars}:{}", classes.display());
    Ok(Program { path: java, args: vec!["-cp".into(), path, quiet, class.to_owned()] })
}

fn text(path: PathBuf) -> String {
    path.display().to_string()
}

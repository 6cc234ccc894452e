//! Installs the tools that the project needs, if they are missing, and reports each installation.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use xshell::{Shell, cmd};

pub const WASM: &str = "wasm32-unknown-unknown";
const AXE: &str = "4.14.1";

/// The optional tools that were found. Missing ones have been reported with the command that installs them.
pub struct Tools {
    pub chromium: Option<PathBuf>,
    pub chromedriver: Option<PathBuf>,
    pub kcat: Option<PathBuf>,
    pub node: Option<PathBuf>,
}

/// Returns a shell in the project root whose PATH prefers the tools installed for this project.
pub fn shell() -> Result<Shell> {
    let sh = Shell::new()?;
    sh.change_dir(crate::root());
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::iter::once(home().join("bin")).chain(std::env::split_paths(&path));
    sh.set_var("PATH", std::env::join_paths(dirs)?);
    Ok(sh)
}

/// Installs the standard library for a target, or names the command that does.
pub fn ensure_target(sh: &Shell, target: &str) -> Result<()> {
    if !PathBuf::from(cmd!(sh, "rustc --print target-libdir --target {target}").quiet().read()?).is_dir() {
        print_status(&format!("installing the target {target} with rustup"));
        let advice = || format!("the target {target} is missing; install it with `rustup target add {target}`");
        cmd!(sh, "rustup target add {target}").run().with_context(advice)?;
    }
    Ok(())
}

/// Installs wasm-bindgen-cli, whose runner runs tests as WASM under Node.
pub fn ensure_wasm_test_runner() -> Result<()> {
    let (sh, bindgen) = (&shell()?, locked_version("wasm-bindgen")?);
    if !version_is(sh, "wasm-bindgen", &bindgen) {
        print_status("installing wasm-bindgen-cli (usually 2 minutes, once)");
        cargo_install(sh, &["wasm-bindgen-cli", "--version", &bindgen])?;
    }
    Ok(())
}

/// Installs the WASM target and the optional test tools.
pub fn ensure_all() -> Result<Tools> {
    let sh = shell()?;
    ensure_target(&sh, WASM)?;
    let names = ["chromium", "chromedriver", "kcat", "shellcheck", "ip"];
    let missing: Vec<&str> = names.into_iter().filter(|name| which(name).is_none()).collect();
    if !missing.is_empty() {
        let packages: Vec<&str> = missing.iter().map(|&name| debian_package(name)).collect();
        if which("apt-get").is_some() && cmd!(sh, "id -u").quiet().read().is_ok_and(|id| id == "0") {
            print_status(&format!("installing {} with apt", packages.join(", ")));
            let installed = cmd!(sh, "apt-get update -q").quiet().ignore_stdout().run().and_then(|()| {
                cmd!(sh, "apt-get install -qy {packages...}")
                    .env("DEBIAN_FRONTEND", "noninteractive")
                    .quiet()
                    .ignore_stdout()
                    .run()
            });
            if let Err(error) = installed {
                print_status(&format!("apt failed ({error}); continuing without these packages"));
            }
        } else {
            print_status(&format!(
                "not found: {}. On Debian: apt-get install {}. Their tests are skipped.",
                missing.join(", "),
                packages.join(" ")
            ));
        }
    }
    let tools = Tools {
        chromium: which("chromium"),
        chromedriver: which("chromedriver"),
        kcat: which("kcat"),
        node: which("node"),
    };
    if tools.node.is_none() {
        print_status(
            "not found: node. The golden traces on wasm32 are skipped; install Node.js 20 or newer to run them.",
        );
    }
    Ok(tools)
}

fn debian_package(program: &str) -> &str {
    match program {
        "chromedriver" => "chromium-driver",
        "ip" => "iproute2",
        same => same,
    }
}

/// Fetches axe-core into `target` if needed and returns its path. The browser tests run this accessibility checker in
/// the page.
pub fn ensure_axe(sh: &Shell) -> Option<PathBuf> {
    let home = crate::root().join("target/axe");
    let script = home.join("node_modules/axe-core/axe.min.js");
    if !script.is_file() {
        if which("npm").is_none() {
            print_status("not found: npm, which fetches axe-core. The accessibility test is skipped.");
            return None;
        }
        print_status("fetching axe-core with npm");
        let package = format!("axe-core@{AXE}");
        if let Err(error) =
            cmd!(sh, "npm install --silent --no-fund --no-audit --prefix {home} {package}").quiet().run()
        {
            print_status(&format!("npm failed ({error}); the accessibility test is skipped"));
        }
    }
    script.is_file().then_some(script)
}

/// Installs a tool for this project only, regardless of versions installed elsewhere. It tries the tool's locked
/// dependencies first, and resolves them afresh if a mirror lacks one.
fn cargo_install(sh: &Shell, args: &[&str]) -> Result<()> {
    let home = home();
    let built = crate::root().join("target/tools");
    // The tool runs for seconds but takes minutes to compile, so skip optimization.
    let install = |args: &[&str]| {
        cmd!(sh, "cargo install --quiet --root {home} --target-dir {built} {args...}")
            .env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0")
            .env("CARGO_PROFILE_RELEASE_LTO", "off")
            .env("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "16")
            .env("CARGO_PROFILE_RELEASE_DEBUG", "false")
            .run()
    };
    let locked: Vec<&str> = args.iter().copied().chain(["--locked"]).collect();
    if let Err(error) = install(&locked) {
        print_status(&format!("{error}; retrying {} without --locked", args[0]));
        install(args).with_context(|| format!("cargo install {}", args.join(" ")))?;
    }
    sh.remove_path(built)?;
    Ok(())
}

/// Returns the directory of this project's tools, shared by all clones.
fn home() -> PathBuf {
    cargo_home().join("kafka-lab")
}

fn cargo_home() -> PathBuf {
    let set = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    set.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".cargo"))).unwrap_or_default()
}

fn version_is(sh: &Shell, tool: &str, version: &str) -> bool {
    which(tool).is_some()
        && cmd!(sh, "{tool} --version")
            .quiet()
            .ignore_stderr()
            .read()
            .is_ok_and(|out| out.split_whitespace().any(|w| w == version))
}

/// Returns a package's version in Cargo.lock. The wasm-bindgen library and CLI must have the same version.
fn locked_version(package: &str) -> Result<String> {
    let lock = std::fs::read_to_string(crate::root().join("Cargo.lock")).context("reading Cargo.lock")?;
    let mut lines = lock.lines().skip_while(|line| *line != format!("name = \"{package}\""));
    let version = lines.nth(1).and_then(|line| line.strip_prefix("version = \"")?.strip_suffix('"'));
    match version {
        Some(version) => Ok(version.to_owned()),
        None => bail!("Cargo.lock does not contain {package}"),
    }
}

/// Finds an executable among this project's tools, on PATH, or in cargo's `bin` directory, in that order.
pub fn which(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    let dirs = std::iter::once(home().join("bin")).chain(std::env::split_paths(&path));
    dirs.chain([cargo_home().join("bin")]).map(|dir| dir.join(name)).find(|file| file.is_file())
}

pub fn print_status(what: &str) {
    eprintln!("\x1b[1m==> {what}\x1b[0m");
}

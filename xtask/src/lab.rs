//! Builds the binary with its page, for `cargo xtask up` and other tasks, and checks that the page is served.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::LazyLock,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};
use xtask_page::page::{self, Profile};

use crate::{
    cargo, interrupt,
    tools::{self, print_status},
};

/// The kind of build of the `kafka-lab` binary and its web page, which determines the Cargo profile.
#[derive(Clone, Copy, PartialEq)]
pub enum Build {
    /// For running the lab from a source checkout: optimized, but faster to compile than `Dist`.
    Quick,
    /// The build for tests. It has all assertions and includes the bugs that mutation testing can switch on. The
    /// binary reads the web page from `target/compressed-page` at run time.
    Checked,
    /// The build for distribution and benchmarks. It produces the smallest web page and the fastest binary, regardless
    /// of build time.
    Dist,
}

impl Build {
    fn profile(self) -> &'static str {
        match self {
            Self::Quick => "release",
            Self::Checked => "checked",
            Self::Dist => "dist",
        }
    }

    fn page(self) -> Profile {
        match self {
            Self::Quick | Self::Checked => Profile::Soonest,
            Self::Dist => Profile::Dist,
        }
    }

    pub fn binary(self) -> PathBuf {
        crate::target().join(self.profile()).join("kafka-lab")
    }

    /// Returns the `cargo build` command for the native `kafka-lab` package in this build's profile. The command does
    /// not build the web page; `page::build` does that.
    fn cargo(self, sh: &Shell) -> xshell::Cmd<'_> {
        match (self, self.profile()) {
            (Self::Checked, _) => cargo::build_checked(sh),
            (_, profile) => {
                let target = self.target().map(|target| format!("--target={target}"));
                cmd!(sh, "cargo build --profile {profile} --package kafka-lab {target...}").envs([cargo::page()])
            }
        }
    }

    /// Returns the build's target, unless it is the host. A distributed Linux binary is linked statically with musl, so
    /// that it runs on every distribution.
    fn target(self) -> Option<&'static str> {
        static MUSL: LazyLock<Option<String>> = LazyLock::new(|| {
            let warn = |error: &_| print_status(&format!("without musl, the binary needs this glibc: {error:#}"));
            tools::ensure_musl().inspect_err(warn).ok()
        });
        if self == Self::Dist && cfg!(target_os = "linux") { MUSL.as_deref() } else { None }
    }
}

/// Runs `cargo xtask lab --check`.
pub(crate) fn check(args: &[String]) -> Result<()> {
    let compiles = args.iter().any(|arg| arg == "--build");
    check_server(&tools::shell()?, if compiles { Profile::DevCompiled } else { Profile::Dev })
}

/// Checks that the server of `cargo xtask lab` serves the page.
pub(crate) fn check_server(sh: &Shell, profile: Profile) -> Result<()> {
    page::build(sh, profile)?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?.to_string();
    std::thread::spawn(move || page::server::serve(&listener, profile));

    let module = check_assets(&address)?;
    // The development module is not compressed.
    if profile == Profile::Soonest { check_compression(&address, &module) } else { Ok(()) }
}

pub fn up(args: &[String]) -> Result<()> {
    let status = Command::new(build(Build::Quick)?).arg("up").args(args).status()?;
    ensure!(status.success(), "kafka-lab up exited with {status}");
    Ok(())
}

/// Builds the page and the binary that embeds it. Returns the binary's path.
pub fn build(build: Build) -> Result<PathBuf> {
    let sh = tools::shell()?;
    // A large crate compiles mostly on one core, so build the library in parallel with the page.
    let library = build.cargo(&sh).args(["--quiet", "--lib"]);
    let mut library = Command::from(library).current_dir(crate::root()).stdin(Stdio::null()).spawn()?;
    let page = page::build(&sh, build.page());
    let built = library.wait();
    page?;
    ensure!(built?.success(), "failed to build the kafka-lab library");
    build_binary(&sh, build)
}

/// Builds the `kafka-lab` binary for tasks that need no browser, and returns its path. The web page is built only if it
/// is missing; a stale one is reused.
pub fn build_for_clients(kind: Build) -> Result<PathBuf> {
    if !page::compressed_directory().is_dir() {
        return build(kind);
    }
    build_binary(&tools::shell()?, kind)
}

pub fn build_binary(sh: &Shell, build: Build) -> Result<PathBuf> {
    print_status("building kafka-lab");
    build.cargo(sh).arg("--bins").quiet().run()?;

    if let Some(target) = build.target() {
        // A running binary cannot be overwritten.
        sh.remove_path(build.binary())?;
        sh.copy_file(crate::target().join(target).join(build.profile()).join("kafka-lab"), build.binary())?;
    }
    Ok(build.binary())
}

/// Checks that `binary` serves the web page. It runs `kafka-lab serve` on a free port, and fetches the page, its
/// scripts and its WASM files.
pub fn check_page(binary: &Path) -> Result<()> {
    let (_server, address) = serve(binary)?;
    check_compression(&address, &check_assets(&address)?)
}

/// Fetches the page at `address` and its program. Returns the path of its module.
fn check_assets(address: &str) -> Result<String> {
    let page = get(address, "/")?;
    let assets: Vec<&str> = page
        .split(['"', '\'', ' '])
        .filter_map(|part| part.strip_prefix('.'))
        .filter(|part| part.starts_with('/') && (part.ends_with(".js") || part.ends_with(".wasm")))
        .collect();
    ensure!(!page.contains("=\"/"), "the page contains an absolute URL, which breaks hosting under a subpath");
    let module = assets.iter().find(|it| it.ends_with(".wasm")).context("the page references no WASM file")?;
    for asset in &assets {
        let body = get(address, asset)?;
        ensure!(!body.is_empty(), "{asset} is empty");
    }

    ensure!(get(address, "/healthz").is_ok(), "/healthz does not respond");
    println!("lab --check: page served at {address}, {} assets fetched", assets.len());
    Ok(module.to_string())
}

/// Checks that `module` is sent compressed, also to a browser without Brotli.
fn check_compression(address: &str, module: &str) -> Result<()> {
    let plain = get_with(address, module, "")?.len();
    for accepted in ["gzip, br", "gzip, deflate"] {
        let sent = get_with(address, module, &format!("Accept-Encoding: {accepted}\r\n"))?.len();
        ensure!(sent < plain / 2, "{module} is not sent compressed for `Accept-Encoding: {accepted}`");
    }
    Ok(())
}

/// Starts `kafka-lab serve` from `binary` on a free port, and waits until it serves the web page. Returns the process
/// and its address.
pub fn serve(binary: &Path) -> Result<(KillOnDrop, String)> {
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    let address = format!("127.0.0.1:{port}");
    let server = KillOnDrop(Command::new(binary).args(["serve", "--http", &address]).stdin(Stdio::null()).spawn()?);
    poll(Duration::from_secs(20), || get(&address, "/").ok().filter(|page| page.contains("<title")))
        .context("the page was not served within 20 s")?;
    Ok((server, address))
}

/// Sends a plain HTTP/1.1 GET and returns the body, lossily decoded as UTF-8.
pub(crate) fn get(address: &str, path: &str) -> Result<String> {
    get_with(address, path, "").map(|body| String::from_utf8_lossy(&body).into_owned())
}

fn get_with(address: &str, path: &str, headers: &str) -> Result<Vec<u8>> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\n{headers}Connection: close\r\n\r\n")?;
    let mut reader = BufReader::new(stream);
    let mut status = String::new();
    reader.read_line(&mut status)?;
    ensure!(status.contains(" 200 "), "GET {path}: {}", status.trim());
    let mut rest = Vec::new();
    reader.read_to_end(&mut rest)?;
    let end =
        rest.windows(4).position(|four| four == b"\r\n\r\n").context("the response headers are not terminated")?;
    Ok(rest.split_off(end + 4))
}

/// Calls the closure `ask` repeatedly until it returns `Some`, and returns that value. Returns `None` if `limit`
/// elapses first, or if SIGINT or SIGTERM is received.
pub fn poll<T>(limit: Duration, mut ask: impl FnMut() -> Option<T>) -> Option<T> {
    let end = Instant::now() + limit;
    loop {
        if let Some(value) = ask() {
            return Some(value);
        }
        if Instant::now() > end || interrupt::is_interrupted() {
            return None;
        }
        std::thread::sleep(Duration::from_millis(30));
    }
}

/// A child process that is killed when this value is dropped, so that it does not outlive a failed task.
pub struct KillOnDrop(pub Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

//! The server for a page under test: either the page alone, or a cluster with its page.

use std::{
    io::{Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use serde_json::Value;

use super::page::{WAIT_TIMEOUT, free_ports};

#[path = "../support/skip.rs"]
pub(crate) mod skip;

/// A `kafka-lab` process owned by one test, terminated by pid when the test ends.
pub(crate) struct Server {
    child: Child,
    http: String,
    pub dir: Option<tempfile::TempDir>,
    /// The address of the cluster's first broker, or `None` if the server hosts only the page.
    pub bootstrap: Option<String>,
}

impl Server {
    pub(crate) fn serve() -> Option<Self> {
        Self::without_cluster(&["serve"])
    }

    /// Runs the command `args`, which serves only a page.
    pub(crate) fn without_cluster(args: &[&str]) -> Option<Self> {
        let http = format!("127.0.0.1:{}", free_ports());
        let child = Self::spawn(&[args, &["--http", &http]].concat())?;
        Some(Self { child, http, dir: None, bootstrap: None }.listening())
    }

    pub(crate) fn up() -> Option<Self> {
        Self::up_with(&[])
    }

    pub(crate) fn up_with(args: &[&str]) -> Option<Self> {
        let http = format!("127.0.0.1:{}", free_ports());
        let dir = tempfile::tempdir().expect("a folder for the cluster");
        let path = dir.path().display().to_string();
        let port = free_ports().to_string();
        let child = Self::spawn(&[&["up", "--dir", &path, "--http", &http, "--port", &port], args].concat())?;
        Some(Self { child, http, dir: Some(dir), bootstrap: Some(format!("127.0.0.1:{port}")) }.listening())
    }

    /// Starts `dev --http` with further arguments, and waits until it is ready.
    pub(crate) fn dev(args: &[&str]) -> Option<Self> {
        let (http, port) = (format!("127.0.0.1:{}", free_ports()), free_ports().to_string());
        let child = Self::spawn(&[&["dev", "--http", &http, "--port", &port], args].concat())?;
        let server = Self { child, http, dir: None, bootstrap: Some(format!("127.0.0.1:{port}")) }.listening();
        // `dev` binds the page's port first, and responds there once its cluster is ready.
        let mut stream = TcpStream::connect(&server.http).expect("the port is bound");
        stream.set_read_timeout(Some(WAIT_TIMEOUT)).expect("a timeout");
        stream
            .write_all(b"GET /healthz HTTP/1.0\r\n\r\n")
            .and_then(|()| stream.read_exact(&mut [0]))
            .expect("dev starts");
        Some(server)
    }

    /// Starts `attach` to the cluster at `bootstrap`, with further arguments.
    pub(crate) fn attach(bootstrap: &str, args: &[&str]) -> Option<Self> {
        let http = format!("127.0.0.1:{}", free_ports());
        let child = Self::spawn(&[&["attach", "--http", &http, "--bootstrap", bootstrap], args].concat())?;
        Some(Self { child, http, dir: None, bootstrap: Some(bootstrap.into()) }.listening())
    }

    /// Stops this server, and runs the command `args` at the same address.
    pub(crate) fn replace(self, args: &[&str]) -> Self {
        let http = self.http.clone();
        drop(self);
        let child = Self::spawn(&[args, &["--http", &http]].concat()).expect("the browser is installed");
        Self { child, http, dir: None, bootstrap: None }.listening()
    }

    /// Returns this server once it accepts HTTP connections, so that the browser does not request the page too early.
    fn listening(self) -> Self {
        let begun = Instant::now();
        while TcpStream::connect(&self.http).is_err() {
            assert!(begun.elapsed() < WAIT_TIMEOUT, "nobody listens at {}", self.http);
            std::thread::sleep(Duration::from_millis(20));
        }
        self
    }

    fn spawn(args: &[&str]) -> Option<Child> {
        if !has_browser_and_page() {
            return None;
        }

        let child = Command::new(binary()).args(args).stdin(Stdio::null()).stdout(Stdio::null()).spawn();
        Some(child.expect("kafka-lab starts"))
    }

    pub(crate) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.http)
    }

    /// Runs the command whose arguments are the words of `line` on the cluster of `up`, and returns what it prints.
    pub(crate) fn command(&self, line: &str) -> String {
        let dir = self.dir.as_ref().expect("a cluster has a directory").path();
        let output = Command::new(binary()).args(line.split(' ')).arg("--dir").arg(dir).output().expect("it runs");
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("text")
    }

    pub(crate) fn status(&self) -> Value {
        let dir = self.dir.as_ref().expect("a cluster has a folder").path();
        let out = Command::new(binary()).args(["status", "--json", "--dir"]).arg(dir).output().expect("status runs");
        serde_json::from_slice(&out.stdout).expect("status --json prints JSON")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // SIGTERM lets a cluster stop its own nodes. The temporary directory is removed afterwards.
        let _ = Command::new("kill").arg(self.child.id().to_string()).status();
        let _ = self.child.wait();
    }
}

/// Whether Chromium is installed and the page is built. If not, reports the test as skipped.
pub(crate) fn has_browser_and_page() -> bool {
    for tool in ["chromium", "chromedriver"] {
        let found = std::env::var_os("PATH")
            .is_some_and(|path| std::env::split_paths(&path).any(|dir| dir.join(tool).is_file()));
        if !found {
            skip::missing_tool(tool);
            return false;
        }
    }

    let is_built = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../page/index.html").exists();
    if !is_built {
        skip::missing_tool("the page, which `cargo xtask page` builds");
    }
    is_built
}

/// Returns the path of the `kafka-lab` binary under test. That is the release binary if `cargo xtask test` has built
/// it, and Cargo's own build otherwise.
pub(crate) fn binary() -> PathBuf {
    std::env::var_os("KAFKA_LAB").map_or_else(|| PathBuf::from(env!("CARGO_BIN_EXE_kafka-lab")), PathBuf::from)
}

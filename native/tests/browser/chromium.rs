//! Headless Chromium and its driver, and the pool of browsers that consecutive tests reuse.
//!
//! The tabs of a reused browser share one renderer process, so V8 compiles each function of the page's module once
//! instead of once per test. Tests stay independent, because each has a new tab and an origin that the browser has not
//! opened before, and so starts with empty storage.

use std::{
    io::{Read, Write},
    net::TcpStream,
    path::Path,
    process::{Child, Command, Stdio},
    sync::{Mutex, Once},
    time::{Duration, Instant},
};

use fantoccini::{
    Client, ClientBuilder,
    wd::{WebDriverCompatibleCommand, WindowHandle},
};
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use url::{Origin, Url};

use super::{WAIT_TIMEOUT, free_ports};
use crate::server::Server;

/// Debian's build of Chromium without the browser around the page, which needs half the CPU time for a short test. Its
/// script in `/usr/bin` would keep chromedriver from ending it.
const HEADLESS_SHELL: &str = "/usr/lib/chromium/chromium-headless-shell";

const FLAGS: &[&str] = &[
    "--headless",
    "--no-sandbox",
    "--no-first-run",
    "--no-proxy-server",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-extensions",
    "--disable-gpu",
    "--disable-lcd-text",
    "--disable-quic",
    "--disable-sync",
    // A host name for the test's own server that is not a secure context, like a remote host.
    "--host-resolver-rules=MAP lab.test 127.0.0.1",
    // A headless test never sees Chromium's own interface, which takes a third of its start-up time.
    "--disable-features=InitialWebUI,PreloadTopChromeWebUI,SpareRendererForSitePerProcess,WebUIOmniboxAimPopup,\
     WebUIOmniboxPopup,WebUIReloadButton,OriginKeyedProcessesByDefault",
    // All ports of a host are one site, unless the last of those features gives each origin a process.
    "--process-per-site",
    // To choose what to inline, V8 counts every call in the module. A short test does not recover that cost.
    "--js-flags=--no-wasm-inlining",
    // Too small for the module, which every test would otherwise write to the disk.
    "--disk-cache-size=8000000",
    // The page is laid out in an emulated viewport. Except for a screenshot, only its part in the window is composited.
    "--window-size=16,16",
];

/// Script that compiles the page's module and keeps it. V8 shares a module's code only while a document holds it.
const HOLD_MODULE: &str = r"return fetch('/').then(page => page.text())
    .then(page => WebAssembly.compileStreaming(fetch(page.match(/[\w-]+\.wasm/)[0])))
    .then(module => void (window.held = module))";

/// The reusable browsers that no test is using.
static IDLE: Mutex<Vec<Chromium>> = Mutex::new(Vec::new());

/// A browser with its WebDriver session. Dropping it shuts the browser down, so a test that panics passes nothing on.
pub(crate) struct Chromium {
    driver: Driver,
    session: String,
    /// The tab that holds the module. Only a reusable browser has one.
    module_tab: Option<WindowHandle>,
    /// The origins at which tests have started, and which may have stored data.
    origins: Vec<Origin>,
    _profile: tempfile::TempDir,
}

impl Chromium {
    /// Returns a browser that has no stored data for `url`, and a client whose current tab is blank.
    pub(crate) async fn acquire(url: &str) -> (Self, Client) {
        if !Path::new(HEADLESS_SHELL).exists() {
            return Self::start(None).await;
        }

        let origin = Url::parse(url).expect("a URL").origin();
        let idle = IDLE.lock().expect("no panic").pop();
        let mut chromium = match idle {
            // A test that opens its server again expects a first visit.
            Some(used) if used.origins.contains(&origin) => {
                IDLE.lock().expect("no panic").push(used);
                return Self::start(None).await;
            }
            Some(idle) => idle,
            None => Self::start_reusable().await,
        };
        chromium.origins.push(origin);

        // A client works only in the runtime that created it, and each test has its own.
        let client = Client::with_existing_session(&chromium.driver.url(), &chromium.session, HttpConnector::new())
            .await
            .expect("a client of the session");
        client.persist().await.expect("the session outlives its client");
        let tab = client.new_window(true).await.expect("a new tab");
        client.switch_to_window(tab.handle).await.expect("the new tab is open");
        // The log belongs to the session, and may have entries of the previous test.
        client.issue_cmd(Log).await.expect("the console log");
        (chromium, client)
    }

    /// Starts a browser for one test. Only the whole browser has `preferences`, and can install an app.
    pub(crate) async fn start(preferences: Option<Value>) -> (Self, Client) {
        let driver = Driver::spawn();
        let profile = tempfile::tempdir().expect("a directory for the profile");
        let profile_flag = format!("--user-data-dir={}", profile.path().display());
        let flags = [FLAGS, &[profile_flag.as_str()]].concat();
        let mut capabilities =
            json!({ "goog:loggingPrefs": { "browser": "ALL" }, "goog:chromeOptions": { "args": flags } });
        if let Some(preferences) = preferences {
            capabilities["goog:chromeOptions"]["prefs"] = preferences;
        } else if Path::new(HEADLESS_SHELL).exists() {
            capabilities["browserName"] = "chrome-headless-shell".into();
            capabilities["goog:chromeOptions"]["binary"] = HEADLESS_SHELL.into();
        }

        let client = driver.new_session(capabilities).await;
        client.persist().await.expect("the session outlives its client");
        let session = client.session_id().await.ok().flatten().expect("a session ID");
        (Self { driver, session, module_tab: None, origins: Vec::new(), _profile: profile }, client)
    }

    /// Closes the current tab of `client` and returns the browser to the pool, or shuts down one that is not reusable.
    pub(crate) async fn release(self, client: Client) {
        let Some(module_tab) = self.module_tab.clone() else { return };
        client.close_window().await.expect("the test's tab closes");
        client.switch_to_window(module_tab).await.expect("the module's tab is still open");
        IDLE.lock().expect("no panic").push(self);
    }

    async fn start_reusable() -> Self {
        shut_down_pool_at_exit();
        let (mut chromium, client) = Self::start(None).await;
        let server = Server::serve().expect("the page is built");
        // This file is displayed as text, so nothing runs beside the tests.
        client.goto(&server.url("/sw.js")).await.expect("the file loads");
        client.execute(HOLD_MODULE, Vec::new()).await.expect("the module compiles");
        chromium.module_tab = Some(client.window().await.expect("a tab"));
        chromium
    }
}

/// Rust drops no static, and its test harness has no hook for the end of a run.
fn shut_down_pool_at_exit() {
    unsafe extern "C" {
        safe fn atexit(callback: extern "C" fn()) -> std::ffi::c_int;
    }
    extern "C" fn shut_down() {
        IDLE.lock().expect("no panic").clear();
    }

    static REGISTERED: Once = Once::new();
    REGISTERED.call_once(|| assert_eq!(atexit(shut_down), 0, "the exit handler is registered"));
}

/// A chromedriver process. Dropping it shuts down the driver and its Chromium.
struct Driver {
    process: Child,
    port: u16,
}

impl Driver {
    fn spawn() -> Self {
        let port = free_ports();
        let process = Command::new("chromedriver")
            .arg(format!("--port={port}"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("chromedriver starts");
        Self { process, port }
    }

    fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// Starts Chromium, once the driver accepts connections.
    async fn new_session(&self, capabilities: Value) -> Client {
        let Value::Object(capabilities) = capabilities else { panic!("the capabilities are not an object") };
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(capabilities);
        let begun = Instant::now();
        loop {
            match builder.connect(&self.url()).await {
                Ok(client) => return client,
                Err(error) if begun.elapsed() > WAIT_TIMEOUT => panic!("no session with Chromium: {error}"),
                Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
            }
        }
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        // Killing the driver would leave its Chromium running. `/shutdown` responds once Chromium has exited.
        if let Ok(mut stream) = TcpStream::connect(("127.0.0.1", self.port)) {
            let _ = stream.set_read_timeout(Some(WAIT_TIMEOUT));
            let _ = stream.write_all(b"GET /shutdown HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
            let _ = stream.read_exact(&mut [0]);
        }
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A Chrome DevTools Protocol command, sent through chromedriver.
#[derive(Debug)]
pub(crate) struct Cdp {
    body: String,
}

impl Cdp {
    pub(crate) fn new(command: &str, params: &Value) -> Self {
        Self { body: json!({ "cmd": command, "params": params }).to_string() }
    }
}

impl WebDriverCompatibleCommand for Cdp {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, url::ParseError> {
        base.join(&format!("session/{}/goog/cdp/execute", session.unwrap_or_default()))
    }

    fn method_and_body(&self, _: &Url) -> (http::Method, Option<String>) {
        (http::Method::POST, Some(self.body.clone()))
    }
}

/// The WebDriver command that reads the browser's console log.
#[derive(Debug)]
pub(crate) struct Log;

impl WebDriverCompatibleCommand for Log {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, url::ParseError> {
        base.join(&format!("session/{}/se/log", session.unwrap_or_default()))
    }

    fn method_and_body(&self, _: &Url) -> (http::Method, Option<String>) {
        (http::Method::POST, Some(json!({ "type": "browser" }).to_string()))
    }
}

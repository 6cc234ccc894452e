//! Headless Chromium for the benchmarks and the site: a blocking wrapper around `fantoccini`, with Chromium's own counters.

use std::{
    net::TcpStream,
    path::Path,
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use fantoccini::{Client, ClientBuilder, wd::WebDriverCompatibleCommand};
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Map, Value, json};
use tokio::runtime::Runtime;
use xtask::{
    cpu,
    lab::{self, KillOnDrop},
    peer,
};

/// The time limit in milliseconds for one piece of JavaScript run in the browser. It is long because one script may run
/// a whole benchmark.
const SCRIPT_MS: u64 = 300_000;

const FLAGS: [&str; 9] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    // Chromium otherwise ignores a change of address beyond 200 in ten seconds, and the site has more plain pages.
    "--disable-ipc-flooding-protection",
    "--disable-lcd-text",
    "--hide-scrollbars",
    "--window-size=1440,900",
];

/// A browser with one page. Dropping it stops the browser and its driver.
pub struct Chromium {
    client: Client,
    runtime: Runtime,
    _driver: KillOnDrop,
    profile: tempfile::TempDir,
}

impl Chromium {
    pub fn open(chromedriver: &Path, url: &str) -> Result<Self> {
        // These benchmarks measure the Sandbox with all its tools.
        Self::open_with(chromedriver, url, "sessionStorage['kafka-lab.tools'] = 'open'")
    }

    /// Opens `url` in a new browser, and runs `script` in each document before the page's own scripts.
    pub fn open_with(chromedriver: &Path, url: &str, script: &str) -> Result<Self> {
        let (port, profile) = (peer::free_port()?, tempfile::tempdir()?);
        let mut driver = Command::new(chromedriver);
        driver.arg(format!("--port={port}")).stdout(Stdio::null()).stderr(Stdio::null());
        let driver = KillOnDrop(driver.spawn().context("starting chromedriver")?);
        lab::poll(Duration::from_secs(20), || TcpStream::connect(("127.0.0.1", port)).ok())
            .context("chromedriver did not listen within 20 s")?;

        let user_data = format!("--user-data-dir={}", profile.path().display());
        let capabilities = Map::from_iter([
            ("goog:chromeOptions".into(), json!({ "args": ([&FLAGS[..], &[&user_data]].concat()) })),
            ("timeouts".into(), json!({ "script": SCRIPT_MS })),
        ]);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let mut builder = ClientBuilder::new(HttpConnector::new());
        let client =
            runtime.block_on(builder.capabilities(capabilities).connect(&format!("http://127.0.0.1:{port}")))?;

        let chromium = Self { client, runtime, _driver: driver, profile };
        chromium.cdp_with("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": script }))?;
        chromium.settle();
        chromium.runtime.block_on(chromium.client.goto(url))?;
        Ok(chromium)
    }

    pub fn goto(&self, url: &str) -> Result<()> {
        Ok(self.runtime.block_on(self.client.goto(url))?)
    }

    /// Runs `body` as an asynchronous function in the page, and returns its result.
    pub fn eval(&self, body: &str) -> Result<Value> {
        let script =
            format!("(async () => {{ {body} }})().then(arguments[0], e => arguments[0]({{error: String(e)}}))");
        let value = self.runtime.block_on(self.client.execute_async(&script, Vec::new()))?;
        ensure!(value["error"].is_null(), "in the page: {}", value["error"]);
        Ok(value)
    }

    /// Runs the page's garbage collector.
    pub fn collect_garbage(&self) -> Result<()> {
        self.cdp("HeapProfiler.collectGarbage")?;
        self.settle();
        Ok(())
    }

    /// Returns the milliseconds spent on scripts and style recalculation since the first call, according to Chromium's
    /// own counters.
    pub fn script_and_style_ms(&self) -> Result<f64> {
        self.cdp("Performance.enable")?;
        let response = self.cdp("Performance.getMetrics")?;
        let metrics = response["metrics"].as_array().context("Chromium reported no metrics")?;
        let selected =
            metrics.iter().filter(|it| it["name"] == "ScriptDuration" || it["name"] == "RecalcStyleDuration");
        Ok(selected.filter_map(|it| it["value"].as_f64()).sum::<f64>() * 1000.0)
    }

    /// Returns the process ids of this browser's renderer processes, which run its tabs.
    pub fn tabs(&self) -> Vec<u32> {
        self.processes("--type=renderer")
    }

    fn cdp(&self, command: &str) -> Result<Value> {
        self.cdp_with(command, &json!({}))
    }

    /// Runs a command of the Chrome DevTools Protocol.
    pub fn cdp_with(&self, command: &str, params: &Value) -> Result<Value> {
        Ok(self
            .runtime
            .block_on(self.client.issue_cmd(DevToolsCommand(json!({ "cmd": command, "params": params }))))?)
    }

    /// Waits until the browser's processes use almost no CPU, for at most ten seconds. This is needed because the
    /// browser responds to commands before it has finished starting up.
    fn settle(&self) {
        let busy = || cpu::cpu_seconds(&self.processes(""));
        for _ in 0..20 {
            let before = busy();
            std::thread::sleep(Duration::from_millis(500));
            if busy() - before < 0.05 {
                return;
            }
        }
    }

    fn processes(&self, argument: &str) -> Vec<u32> {
        let profile = self.profile.path().to_string_lossy();
        let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let found = processes.filter(|process| {
            let line = std::fs::read_to_string(process.path().join("cmdline")).unwrap_or_default();
            line.contains(argument) && line.contains(&*profile)
        });
        found.filter_map(|process| process.file_name().to_str()?.parse().ok()).collect()
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // The driver stops its browser when the session ends.
        let _ = self.runtime.block_on(self.client.clone().close());
    }
}

/// A WebDriver request that runs one Chrome DevTools Protocol command. The JSON value holds the command's name and
/// parameters.
#[derive(Debug)]
struct DevToolsCommand(Value);

impl WebDriverCompatibleCommand for DevToolsCommand {
    fn endpoint(&self, base: &url::Url, session: Option<&str>) -> Result<url::Url, url::ParseError> {
        base.join(&format!("session/{}/goog/cdp/execute", session.unwrap_or_default()))
    }

    fn method_and_body(&self, _: &url::Url) -> (http::Method, Option<String>) {
        (http::Method::POST, Some(self.0.to_string()))
    }
}

//! Test harness for a page in headless Chromium. Elements are found by role and name, as a screen reader finds them.
//!
//! Tests do not depend on chance or on machine speed. The page's randomness is seeded (`PAGE_SEED=N` selects another
//! seed), [`Page::act`] advances simulated time to the same instants in every run, and layout is checked only once the
//! page is idle.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use fantoccini::Client;
use serde_json::{Value, json};

use super::server::skip;

#[path = "chromium.rs"]
mod chromium;
#[path = "../support/ports.rs"]
mod ports;

use chromium::{Cdp, Chromium, Log};
pub(crate) use ports::free_ports;

/// Script that replaces the page's clock with one that only `clock.step` advances.
pub(crate) const CLOCK: &str = include_str!("clock.js");

/// Timeout for an element or a state to appear. Only a failing test waits this long.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

/// Returns the time limit for waiting for an element or a state. It is `WAIT_TIMEOUT`, unless the environment variable
/// `PAGE_PATIENCE` gives another number of seconds to make failing tests end sooner.
fn wait_timeout() -> Duration {
    let seconds = std::env::var("PAGE_PATIENCE").ok();
    seconds.map_or(WAIT_TIMEOUT, |seconds| Duration::from_secs(seconds.parse().expect("PAGE_PATIENCE is a number")))
}

/// Sleeps between two polls of a wait that has `begun`. Each poll costs CPU time, so a long wait polls less often.
async fn pause_polling(begun: Instant) {
    tokio::time::sleep((begun.elapsed() / 20).clamp(Duration::from_millis(50), Duration::from_millis(500))).await;
}

/// Returns the source of axe-core, whose path is in the environment variable `AXE`. If that is not set, reports that the
/// current test skips its accessibility checks.
pub(crate) fn axe_script() -> Option<String> {
    let Some(path) = std::env::var_os("AXE") else {
        skip::missing_tool("axe-core");
        return None;
    };
    Some(std::fs::read_to_string(path).expect("AXE is the path of axe.min.js"))
}

const ACTIVITY: &str = "(async () => { const seen = [], frame = requestAnimationFrame; \
    for (const name of ['requestAnimationFrame', 'setTimeout']) { \
        const request = window[name]; window[name] = (...args) => (seen.push(name), request(...args)); } \
    new MutationObserver(() => seen.push('mutation')) \
        .observe(document, { subtree: true, childList: true, attributes: true, characterData: true }); \
    for (let i = 0; i < 30; i++) await new Promise(next => frame(next)); \
    return seen.join(); })()";

/// Makes the Sandbox open with all its tools, which most tests use. A test of the first view removes `kafka-lab.tools`.
const OPEN_TOOLS: &str =
    "try { if (!sessionStorage.tested) sessionStorage.tested = sessionStorage['kafka-lab.tools'] = 'open'; } catch {}";

/// Keeps the page from installing its service worker, which would download the whole site again in every test.
const NO_SERVICE_WORKER: &str = "delete Navigator.prototype.serviceWorker";

pub(crate) struct Page {
    client: Client,
    chromium: Chromium,
    /// The width and height of the viewport in which a new tab opens.
    size: (u32, u32),
}

/// A DOM element, identified by its DevTools object id.
pub(crate) struct Element<'a> {
    page: &'a Page,
    object: String,
    pub description: String,
}

impl Page {
    /// Opens `url` in a new tab with empty storage, without the page's service worker.
    pub(crate) async fn open(url: &str, width: u32, height: u32) -> Self {
        let (chromium, client) = Chromium::acquire(url).await;
        let page = Self { client, chromium, size: (width, height) };
        page.prepare_tab().await;
        page.before_each_load(&format!("{OPEN_TOOLS} {NO_SERVICE_WORKER}")).await;
        page.goto(url).await;
        page
    }

    /// Opens `url` with the page's service worker, in a new Chromium with the given browser `preferences`.
    pub(crate) async fn open_with(url: &str, width: u32, height: u32, preferences: Value) -> Self {
        let (chromium, client) = Chromium::start(Some(preferences)).await;
        let page = Self { client, chromium, size: (width, height) };
        page.prepare_tab().await;
        page.before_each_load(OPEN_TOOLS).await;
        page.goto(url).await;
        page
    }

    /// Gives the current tab its viewport and the harness's scripts.
    async fn prepare_tab(&self) {
        let seed: u32 = std::env::var("PAGE_SEED").map_or(1, |seed| seed.parse().expect("PAGE_SEED is a number"));
        self.before_each_load(include_str!("frames.js")).await;
        self.before_each_load(&format!("({})({seed})", include_str!("steady.js"))).await;
        self.resize(self.size.0, self.size.1).await;
    }

    /// Emulates a viewport. The window stays tiny, because compositing the whole page in software is expensive.
    async fn resize(&self, width: u32, height: u32) {
        let metrics = json!({
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600, "dontSetVisibleSize": true,
        });
        self.cdp("Emulation.setDeviceMetricsOverride", metrics).await;
    }

    pub(crate) async fn before_each_load(&self, script: &str) {
        self.cdp("Page.addScriptToEvaluateOnNewDocument", json!({ "source": script })).await;
    }

    /// Navigates to `url`. As with a link, a URL that differs only in its fragment does not reload the page.
    pub(crate) async fn goto(&self, url: &str) {
        // Remove the old cluster's handle so that it is not mistaken for the new one.
        self.eval(&format!("if (new URL({}).hash !== location.hash) delete window.lab", json!(url))).await;
        self.client.goto(url).await.expect("the page loads");
        self.ready().await;
    }

    /// Opens `url` in a new tab and runs the closure `there`. Then closes that tab, switches back to the original one,
    /// and returns the closure's result.
    pub(crate) async fn in_another_tab<T>(&self, url: &str, there: impl AsyncFnOnce() -> T) -> T {
        let first = self.client.window().await.expect("a tab");
        let second = self.client.new_window(true).await.expect("another tab");
        self.client.switch_to_window(second.handle).await.expect("it is open");
        self.prepare_tab().await;
        self.goto(url).await;
        let done = there().await;
        self.client.close_window().await.expect("it closes");
        self.client.switch_to_window(first).await.expect("the first is still open");
        done
    }

    pub(crate) async fn reload(&self) {
        self.reload_document().await;
        self.ready().await;
    }

    /// Reloads the document without waiting for the application to start.
    pub(crate) async fn reload_document(&self) {
        self.client.refresh().await.expect("the page loads again");
    }

    /// Waits for the application to start and render, which happens after the document has loaded.
    async fn ready(&self) {
        self.until("the page's program", "typeof window.lab", |kind| kind == "object").await;
        self.wait_for_render().await;
    }

    /// Waits until the page has rendered the effect of the most recent input, or has begun to reload.
    async fn wait_for_render(&self) {
        let params = json!({ "expression": "steady.drawn()", "awaitPromise": true });
        let _ = self.client.issue_cmd(Cdp::new("Runtime.evaluate", &params)).await;
    }

    /// Selects the Sandbox's `scene`, and waits until it is drawn.
    pub(crate) async fn choose_scene(&self, scene: &str) {
        let choose = format!(
            "function() {{ this.value = '{scene}'; this.dispatchEvent(new Event('change', {{ bubbles: true }})); }}"
        );
        self.find("combobox", "Scene").await.call(&choose).await;
        self.until(scene, &format!("!!document.querySelector('[data-scene={scene}]')"), |is_drawn| is_drawn == true)
            .await;
    }

    /// Waits until the simulation is paused and all animations have finished.
    pub(crate) async fn wait_until_idle(&self) {
        self.until("the page to rest", "steady.rests()", |rests| rests == true).await;
    }

    /// Runs the commands in `lines` in the page's console, waiting for each to finish. Commands are separated by a
    /// semicolon and a space, as in `kill 1; wait 5s`.
    pub(crate) async fn act(&self, lines: &str) {
        for line in lines.split("; ") {
            assert_eq!(self.eval(&format!("lab.act({})", json!(line))).await, Value::Null, "{line}");
            self.until(line, "steady.stands()", |stands| stands == true).await;
        }
    }

    /// Advances simulated time until the JavaScript `expression` has a value for which `ready` is true, and returns
    /// that value. Panics after one simulated minute. `what` describes the awaited condition in the panic message.
    pub(crate) async fn run_until(&self, what: &str, expression: &str, ready: impl Fn(&Value) -> bool) -> Value {
        for _ in 0..120 {
            let value = self.eval(expression).await;
            if ready(&value) {
                return value;
            }
            self.act("wait 500ms").await;
        }
        panic!("time ran in vain for {what}; last: {}", self.eval(expression).await);
    }

    /// Whether the first element that matches `selector` is fully visible without scrolling.
    pub(crate) async fn is_fully_visible(&self, selector: &str) -> bool {
        self.wait_until_idle().await;
        let observer =
            "new IntersectionObserver(([seen], it) => (it.disconnect(), tell(seen.intersectionRatio > 0.99)))";
        self.eval(&format!("new Promise(tell => {observer}.observe(document.querySelector({})))", json!(selector)))
            .await
            == true
    }

    /// Returns the text of the elements that match `selector`, one per line.
    pub(crate) async fn text(&self, selector: &str) -> String {
        let all = format!("[...document.querySelectorAll({})]", json!(selector));
        let text = self.eval(&format!("{all}.map(e => e.innerText ?? e.textContent).join('\\n')")).await;
        text.as_str().unwrap_or_default().to_owned()
    }

    /// Waits for the unique element with this role whose accessible name is exactly `name`.
    pub(crate) async fn find(&self, role: &str, name: &str) -> Element<'_> {
        let begun = Instant::now();
        loop {
            if let Some(element) = self.try_find(role, name).await {
                return element;
            }
            if begun.elapsed() > wait_timeout() {
                let tree = self.names().await;
                panic!("no {role} named {name:?}. The page holds:\n{tree}");
            }
            pause_polling(begun).await;
        }
    }

    pub(crate) async fn try_find(&self, role: &str, name: &str) -> Option<Element<'_>> {
        let document = self.cdp("DOM.getDocument", json!({ "depth": 0 })).await;
        let root = document["root"]["nodeId"].clone();
        let query = json!({ "nodeId": root, "role": role, "accessibleName": name });
        let found = self.cdp("Accessibility.queryAXTree", query).await;
        let nodes: Vec<&Value> = found["nodes"].as_array()?.iter().filter(|n| n["ignored"] != json!(true)).collect();
        assert!(nodes.len() <= 1, "{} elements are {role} {name:?}; names must be unique", nodes.len());
        self.element(nodes.first()?).await
    }

    /// Returns the first element with this ARIA `role` whose accessible name starts with the prefix `begin`, or `None`.
    /// Use it where the rest of the name varies, such as the state that follows a broker's name.
    pub(crate) async fn try_find_by_prefix(&self, role: &str, begin: &str) -> Option<Element<'_>> {
        let tree = self.cdp("Accessibility.getFullAXTree", json!({})).await;
        let nodes = tree["nodes"].as_array()?;
        let matches = |n: &&Value| {
            n["role"]["value"] == role && n["name"]["value"].as_str().is_some_and(|s| s.starts_with(begin))
        };
        self.element(nodes.iter().find(matches)?).await
    }

    async fn element(&self, node: &Value) -> Option<Element<'_>> {
        let resolved = self.cdp("DOM.resolveNode", json!({ "backendNodeId": node["backendDOMNodeId"] })).await;
        let object = resolved["object"]["objectId"].as_str()?.to_owned();
        let description = node["description"]["value"].as_str().unwrap_or_default().to_owned();
        Some(Element { page: self, object, description })
    }

    /// Evaluates the JavaScript `expression` repeatedly until `ready` is true for its value, and returns that value.
    /// Panics on a timeout. `what` describes the awaited condition in the panic message.
    pub(crate) async fn until(&self, what: &str, expression: &str, ready: impl Fn(&Value) -> bool) -> Value {
        let begun = Instant::now();
        loop {
            let value = self.eval(expression).await;
            if ready(&value) {
                return value;
            }
            assert!(begun.elapsed() < wait_timeout(), "waited in vain for {what}; last: {value}");
            pause_polling(begun).await;
        }
    }

    /// Waits until the page shows `text`. A query that fails because the page is reloading itself is retried.
    pub(crate) async fn wait_across_reloads(&self, text: &str) {
        let begun = Instant::now();
        loop {
            let shown = self.client.execute("return document.body.innerText", Vec::new()).await.unwrap_or_default();
            if shown.as_str().is_some_and(|shown| shown.contains(text)) {
                return;
            }
            assert!(begun.elapsed() < wait_timeout(), "the page does not show {text}; last: {shown}");
            pause_polling(begun).await;
        }
    }

    /// Emulates the system's `prefers-color-scheme` setting, and waits until the open page follows it.
    pub(crate) async fn prefer(&self, scheme: &str) {
        let features = json!([{ "name": "prefers-color-scheme", "value": scheme }]);
        self.cdp("Emulation.setEmulatedMedia", json!({ "features": features })).await;
        self.until("the system's theme", "document.documentElement.dataset.theme", |theme| theme == scheme).await;
    }

    /// Evaluates a JavaScript expression in the page and returns its value, awaiting it if it is a promise. Panics if
    /// the expression throws.
    pub(crate) async fn eval(&self, expression: &str) -> Value {
        let response = self
            .cdp("Runtime.evaluate", json!({ "expression": expression, "returnByValue": true, "awaitPromise": true }))
            .await;
        assert!(response["exceptionDetails"].is_null(), "{expression}: {}", response["exceptionDetails"]);
        response["result"]["value"].clone()
    }

    /// Presses and releases a key, such as "Enter", " ", "k", "ArrowRight" or "Tab".
    pub(crate) async fn press(&self, key: &str) {
        let text = match key {
            "Enter" => "\r",
            key if key.chars().count() == 1 => key,
            _ => "",
        };
        let code = match key {
            "Enter" => 13,
            "Backspace" => 8,
            "Tab" => 9,
            "Escape" => 27,
            "ArrowLeft" => 37,
            "ArrowUp" => 38,
            "ArrowRight" => 39,
            "ArrowDown" => 40,
            "Home" => 36,
            "End" => 35,
            // A punctuation character's code belongs to another key: that of "." is Delete.
            key => key
                .chars()
                .next()
                .filter(|c| c.is_alphanumeric() || *c == ' ')
                .map_or(0, |c| c.to_ascii_uppercase() as u32),
        };
        for kind in ["keyDown", "keyUp"] {
            let mut event = json!({ "type": kind, "key": key, "windowsVirtualKeyCode": code });
            if kind == "keyDown" && !text.is_empty() {
                event["text"] = json!(text);
            }
            self.cdp("Input.dispatchKeyEvent", event).await;
        }
        self.wait_for_render().await;
    }

    /// Inserts `text` in the focused field at once. A key press waits for a frame, so typing a long text takes seconds.
    pub(crate) async fn paste(&self, text: &str) {
        self.cdp("Input.insertText", json!({ "text": text })).await;
        self.wait_for_render().await;
    }

    /// Presses the button of that name by keyboard.
    pub(crate) async fn press_button(&self, name: &str) {
        // A page that is playing may replace the button after it was found.
        loop {
            let button = self.find("button", name).await;
            if button.call("function() { this.focus(); return this.isConnected; }").await == true {
                break;
            }
        }
        self.press("Enter").await;
    }

    /// Opens the menu of that name, and presses its `item`, by keyboard.
    pub(crate) async fn press_in_menu(&self, menu: &str, item: &str) {
        self.press_button(menu).await;
        self.press_button(item).await;
    }

    /// Clicks the middle of the button of that name with the mouse, so that anything that covers it gets the click.
    pub(crate) async fn click_button(&self, name: &str) {
        let middle = "function() { this.scrollIntoView({ block: 'nearest' }); const box = this.getBoundingClientRect(); \
            return [box.x + box.width / 2, box.y + box.height / 2]; }";
        let at = self.find("button", name).await.call(middle).await;

        for kind in ["mousePressed", "mouseReleased"] {
            let event = json!({ "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1 });
            self.cdp("Input.dispatchMouseEvent", event).await;
        }
        self.wait_for_render().await;
    }

    /// Chooses a radio button or ticks a box by keyboard.
    pub(crate) async fn choose(&self, role: &str, name: &str) {
        self.find(role, name).await.focus().await;
        self.press(" ").await;
    }

    /// Runs the axe-core accessibility checker on the current page, and returns its serious and critical findings.
    /// Without axe-core, reports a skip and returns nothing.
    pub(crate) async fn axe_violations(&self) -> Vec<String> {
        let Some(axe) = axe_script() else { return Vec::new() };
        self.wait_until_idle().await;
        if self.eval("typeof axe").await == "undefined" {
            self.eval(&axe).await;
        }
        // Every rule still runs. `resultTypes` only keeps axe from describing each element that passed.
        let run = "axe.run(document, { resultTypes: ['violations'] }) \
            .then(r => r.violations.filter(v => ['serious', 'critical'].includes(v.impact)) \
            .map(v => v.id + ': ' + v.nodes.slice(0, 3).map(n => n.html.slice(0, 120)).join(' | ')))";
        let found = self.eval(run).await;
        found.as_array().into_iter().flatten().map(ToString::to_string).collect()
    }

    /// Runs the axe-core accessibility checker in the dark and then the light theme, without reloading, and returns its
    /// serious and critical findings. Leaves the light theme on.
    pub(crate) async fn axe_violations_in_both_themes(&self) -> Vec<String> {
        let mut found = Vec::new();
        for theme in ["dark", "light"] {
            self.eval(&format!("document.documentElement.dataset.theme = '{theme}'")).await;
            found.extend(self.axe_violations().await.iter().map(|violation| format!("{theme}: {violation}")));
        }
        found
    }

    /// Runs the layout checks in the script `fit.js` on the current page, and returns a message for each problem found.
    pub(crate) async fn layout_problems(&self) -> Vec<String> {
        self.wait_until_idle().await;
        let found = self.eval(include_str!("fit.js")).await;
        found.as_array().into_iter().flatten().filter_map(|text| text.as_str().map(String::from)).collect()
    }

    /// Watches the page for thirty frames, and returns a JSON list of the animation frame requests, timers and DOM
    /// changes that occurred. The list is empty if the page is idle.
    pub(crate) async fn activity(&self) -> Value {
        self.wait_until_idle().await;
        self.eval(ACTIVITY).await
    }

    /// Emulates a viewport size and media features, such as `forced-colors`.
    pub(crate) async fn emulate_display(&self, width: u32, height: u32, features: &[(&str, &str)]) {
        self.resize(width, height).await;
        let features: Vec<Value> =
            features.iter().map(|(name, value)| json!({ "name": name, "value": value })).collect();
        self.cdp("Emulation.setEmulatedMedia", json!({ "features": features })).await;
    }

    /// Makes the page's processor `times` as slow.
    pub(crate) async fn throttle(&self, times: u32) {
        self.cdp("Emulation.setCPUThrottlingRate", json!({ "rate": times })).await;
    }

    /// Returns the reasons why the browser would not install the page as an app.
    pub(crate) async fn install_errors(&self) -> Vec<String> {
        let response = self.cdp("Page.getInstallabilityErrors", json!({})).await;
        response["installabilityErrors"].as_array().into_iter().flatten().map(ToString::to_string).collect()
    }

    /// Selects a file in a file input, as the browser's file dialog would.
    pub(crate) async fn choose_file(&self, selector: &str, file: &Path) {
        let input = json!({ "expression": format!("document.querySelector({})", json!(selector)) });
        let object = self.cdp("Runtime.evaluate", input).await["result"]["objectId"].clone();
        self.cdp("DOM.setFileInputFiles", json!({ "objectId": object, "files": [file] })).await;
    }

    /// Returns the error messages in the browser's console log.
    pub(crate) async fn console_errors(&self) -> Vec<String> {
        let log = self.client.issue_cmd(Log).await.expect("the console log");
        let entries = log.as_array().cloned().unwrap_or_default();
        entries.iter().filter(|e| e["level"] == "SEVERE").map(|e| e["message"].to_string()).collect()
    }

    /// Saves a screenshot under this `name` for a person to review, if the environment variable `SCREENSHOTS` is set.
    /// No test reads the file.
    pub(crate) async fn screenshot(&self, name: &str) {
        if std::env::var_os("SCREENSHOTS").is_some() {
            self.save_screenshot(name).await;
        }
    }

    /// Captures the window as a PNG.
    pub(crate) async fn png(&self) -> Vec<u8> {
        self.client.screenshot().await.expect("a screenshot")
    }

    pub(crate) async fn save_screenshot(&self, name: &str) -> std::path::PathBuf {
        let picture = self.png().await;
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("screenshots");
        std::fs::create_dir_all(&folder).expect("a folder for screenshots");
        let file = folder.join(format!("{name}.png"));
        std::fs::write(&file, picture).expect("the screenshot is written");
        file
    }

    /// Closes the tab, so that another test can use the browser.
    pub(crate) async fn close(self) {
        self.chromium.release(self.client).await;
    }

    /// Returns the ARIA role and accessible name of every named element on the page, one per line. The list is shown
    /// when a test cannot find an element.
    async fn names(&self) -> String {
        let tree = self.cdp("Accessibility.getFullAXTree", json!({})).await;
        let nodes = tree["nodes"].as_array().cloned().unwrap_or_default();
        let named = nodes.iter().filter(|n| n["name"]["value"].as_str().is_some_and(|s| !s.is_empty()));
        let lines = named.filter(|n| n["role"]["value"] != "StaticText" && n["role"]["value"] != "InlineTextBox");
        lines.map(|n| format!("  {} {}", n["role"]["value"], n["name"]["value"])).collect::<Vec<_>>().join("\n")
    }

    async fn cdp(&self, command: &str, params: Value) -> Value {
        self.client.issue_cmd(Cdp::new(command, &params)).await.unwrap_or_else(|error| panic!("{command}: {error}"))
    }
}

impl Element<'_> {
    pub(crate) async fn focus(&self) {
        self.call("function() { this.focus(); }").await;
    }

    pub(crate) async fn call(&self, function: &str) -> Value {
        let params = json!({ "objectId": self.object, "functionDeclaration": function, "returnByValue": true });
        let response = self.page.cdp("Runtime.callFunctionOn", params).await;
        self.page.wait_for_render().await;
        assert!(response["exceptionDetails"].is_null(), "{function}: {}", response["exceptionDetails"]);
        response["result"]["value"].clone()
    }
}

//! Page responsiveness benchmark: time to the first screen, the frame rate of each scene and of directed steps, and the
//! times to open a lesson and to get the result of a free step.

use std::{
    fs,
    net::{SocketAddr, TcpListener},
    path::Path,
};

use anyhow::Result;
use serde_json::json;
use toml::{Table, Value};
use xtask::{
    lab,
    tools::{self, print_status},
};
use xtask_chromium::Chromium;
use xtask_page::page;

/// The scenes to benchmark, as (scene, scenario). The empty name is the whole cluster.
const SCENES: [(&str, &str); 5] = [
    ("", "sandbox"),
    ("", "nine-brokers,orders.partitions=100"),
    ("replication", "sandbox"),
    ("group", "groups"),
    ("pipeline", EIGHT_APPLICATIONS),
];
/// Directed lessons whose first steps draw, between them, logs, lanes, replicas, messages, piles and a plot.
const DIRECTED: [&str; 4] = ["commit-after", "kill-the-leader", "lost-answer", "lag"];
const QUESTIONS: [&str; 4] =
    ["kill-the-leader/next-leader", "kill-the-leader/returns", "followers-pull/steps", "acks/printed"];
/// A Sandbox scenario with eight applications: the four of the `pipelines` scenario, and four more that write to its
/// `invoices` table.
const EIGHT_APPLICATIONS: &str = "pipelines,application T5 steps=\"upsert invoices\",application T6 steps=\"upsert invoices\",\
    application T7 steps=\"upsert invoices\",application T8 steps=\"upsert invoices\"";
const TARGET_OPEN_MS: u64 = 300;
const TARGET_TRY_MS: u64 = 1000;

pub(crate) fn scenes(binary: &Path) -> Result<()> {
    let (Some(chromedriver), Some(_)) = (tools::which("chromedriver"), tools::which("chromium")) else {
        print_status("chromium or chromedriver not found: skipping the scene benchmarks");
        return Ok(());
    };
    let (_server, address) = lab::serve(binary)?;
    let open =
        |address: &str| Chromium::open_with(&chromedriver, &format!("http://{address}/"), include_str!("scenes.js"));

    for (host, server) in [("the binary", address.parse()?), ("a host with only gzip", gzip_host()?)] {
        let remote = super::line::start(server)?.to_string();
        let mut times = Vec::new();
        let mut bytes = 0;
        for _ in 0..5 {
            let first = open(&remote)?.eval("return bench.firstScreen")?;
            times.extend(first["ms"].as_u64());
            bytes = first["bytes"].as_u64().unwrap_or_default();
        }
        times.sort_unstable();
        println!("page, from {host} at 20 Mbit/s in five new browsers: {times:?} ms (target 2500), {bytes} bytes");
    }

    let page = open(&address)?;
    page.eval("await bench.firstScreen; await bench.sleep(3000)")?;
    frame_rate(&page, "home")?;
    opening_times(&page)?;
    for (scene, scenario) in SCENES {
        page.eval(&format!("await bench.openScene('{scene}', {})", json!(scenario)))?;
        frame_rate(&page, &format!("{} of {scenario:.40}", if scene.is_empty() { "whole cluster" } else { scene }))?;
    }
    for lesson in DIRECTED {
        page.eval(&format!("await bench.open('lesson={lesson}')"))?;
        frame_rate(&page, &format!("directed steps of {lesson}"))?;
    }
    try_times(&page)
}

/// Serves the page that was built last, without Brotli, until the process ends.
fn gzip_host() -> Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    std::thread::spawn(move || page::server::serve_files(&listener, &page::directory(), "/"));
    Ok(address)
}

fn frame_rate(page: &Chromium, scene: &str) -> Result<()> {
    let out = page.eval("return bench.play()")?;
    println!(
        "page, {scene}: {} frames a second (target 60; p95 {} ms between frames; a flight in {}% of them), \
         {} frames in a second of pause (target 0)",
        out["rate"], out["p95"], out["flying"], out["paused"]
    );
    Ok(())
}

fn opening_times(page: &Chromium) -> Result<()> {
    let lessons = page.eval("return Object.keys(JSON.parse(document.getElementById('lessons').textContent))")?;
    let mut lessons: Vec<String> = serde_json::from_value(lessons)?;
    // The list also names the files of the handbook, the model answers and the cluster quiz.
    lessons.retain(|name| name != "cluster" && !name.contains(['.', '/']));
    for (kind, names) in [("lesson", lessons), ("question", QUESTIONS.map(String::from).to_vec())] {
        let mut times = Vec::new();
        for name in names {
            let ms = page.eval(&format!("return bench.open({})", json!(format!("{kind}={name}"))))?;
            times.push((ms.as_u64().unwrap_or(u64::MAX), name));
        }
        print_times(&format!("opening a {kind}"), times, TARGET_OPEN_MS);
    }
    Ok(())
}

/// Measures, for each free step, the time from a change of a control to the result when the motion is skipped.
fn try_times(page: &Chromium) -> Result<()> {
    let mut times = Vec::new();
    for (lesson, step) in free_steps()? {
        page.eval(&format!("await bench.open('lesson={lesson}&step={step}')"))?;
        let ms = page.eval("return bench.tryOnce()")?;
        times.push((ms.as_u64().unwrap_or(u64::MAX), format!("{lesson}/{step}")));
    }
    print_times("the result of a free step", times, TARGET_TRY_MS);
    Ok(())
}

/// Returns the free steps of all lessons, as (lesson, step), except those whose result waits until the learner has
/// chosen a moment.
fn free_steps() -> Result<Vec<(String, String)>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(xtask::root().join("lessons/course"))? {
        let entry = entry?;
        let Ok(text) = fs::read_to_string(entry.path().join("lesson.toml")) else { continue };
        let lesson: Table = toml::from_str(&text)?;
        for step in lesson.get("step").and_then(Value::as_array).into_iter().flatten() {
            let field = |key: &str| step.get(key).and_then(Value::as_str);
            let mut knobs = step.get("knob").and_then(Value::as_array).into_iter().flatten();
            let has_moment = knobs.any(|knob| knob.get("on").and_then(Value::as_str) == Some("time"));
            if let (Some("play"), Some(name), false) = (field("kind"), field("name"), has_moment) {
                found.push((entry.file_name().to_string_lossy().into_owned(), name.to_owned()));
            }
        }
    }
    Ok(found)
}

/// Prints a summary of `times`, each of which has the name of what took that long.
fn print_times(what: &str, mut times: Vec<(u64, String)>, target_ms: u64) {
    times.sort_unstable();
    let (median, _) = &times[times.len() / 2];
    let (slowest, name) = &times[times.len() - 1];
    let late = times.iter().filter(|(ms, _)| *ms > target_ms).count();
    println!(
        "page, {what}: median {median} ms, slowest {slowest} ms ({name}); {late} of {} over the target of {target_ms} ms",
        times.len()
    );
}

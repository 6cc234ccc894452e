//! Page responsiveness benchmark: time to the first screen, the frame rate of each scene, and the time to open a
//! lesson.

use std::path::Path;

use anyhow::Result;
use serde_json::json;

use super::chromium::Chromium;
use crate::{
    lab,
    tools::{self, print_status},
};

/// The animated scenes to benchmark, as (scene name, name of a lesson that shows it).
const SCENES: [(&str, &str); 9] = [
    ("flow", "no-key"),
    ("replication", "isr"),
    ("group", "kill-the-coordinator"),
    ("quorum", "kill-the-controller"),
    ("log", "incident-double"),
    ("pipeline", "paid-twice"),
    ("windows", "streams-windows"),
    ("storage", "power-cut"),
    ("gate", "quotas&step=limit"),
];
const QUESTIONS: [&str; 4] =
    ["kill-the-leader/next-leader", "kill-the-leader/returns", "followers-pull/steps", "acks/printed"];
/// A Sandbox scenario with eight applications: the four of the `pipelines` scenario, and four more that write to its
/// `invoices` table.
const EIGHT_APPLICATIONS: &str = "pipelines,application T5 steps=\"upsert invoices\",application T6 steps=\"upsert invoices\",\
    application T7 steps=\"upsert invoices\",application T8 steps=\"upsert invoices\"";
const TARGET_OPEN_MS: u64 = 300;

pub fn scenes(binary: &Path) -> Result<()> {
    let (Some(chromedriver), Some(_)) = (tools::which("chromedriver"), tools::which("chromium")) else {
        print_status("chromium or chromedriver not found: skipping the scene benchmarks");
        return Ok(());
    };
    let (_server, address) = lab::serve(binary)?;
    let remote = super::line::start(address.parse()?)?.to_string();
    let open =
        |address: &str| Chromium::open_with(&chromedriver, &format!("http://{address}/"), include_str!("scenes.js"));
    let (mut times, mut bytes) = (Vec::new(), 0);
    for _ in 0..5 {
        let first = open(&remote)?.eval("return bench.firstScreen")?;
        times.extend(first["ms"].as_u64());
        bytes = first["bytes"].as_u64().unwrap_or_default();
    }
    times.sort_unstable();
    println!("page, running at 20 Mbit/s in five new browsers: {times:?} ms (target 2500), {bytes} bytes");

    let page = open(&address)?;
    page.eval("await bench.firstScreen; await bench.sleep(3000)")?;
    frame_rate(&page, "home")?;
    opening_times(&page)?;
    for (scene, lesson) in SCENES {
        page.eval(&format!("await bench.open('lesson={lesson}')"))?;
        frame_rate(&page, scene)?;
    }
    page.eval(&format!("await bench.openPipeline({})", json!(EIGHT_APPLICATIONS)))?;
    frame_rate(&page, "pipeline with eight applications")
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
    // The list also names the files of the handbook and the model answers.
    lessons.retain(|name| !name.contains(['.', '/']));
    for (kind, names) in [("lesson", lessons), ("question", QUESTIONS.map(String::from).to_vec())] {
        let mut times = Vec::new();
        for name in names {
            let ms = page.eval(&format!("return bench.open({})", json!(format!("{kind}={name}"))))?;
            times.push((ms.as_u64().unwrap_or(u64::MAX), name));
        }
        times.sort_unstable();
        let (median, (slowest, name)) = (times[times.len() / 2].0, &times[times.len() - 1]);
        let late = times.iter().filter(|(ms, _)| *ms > TARGET_OPEN_MS).count();
        println!(
            "page, opening a {kind}: median {median} ms, slowest {slowest} ms ({name}); {late} of {} over the target of \
             {TARGET_OPEN_MS} ms",
            times.len()
        );
    }
    Ok(())
}

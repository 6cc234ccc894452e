//! The simulator's speed in Chromium, the page's frame times, and its memory.

use std::path::Path;

use anyhow::Result;
use xtask::{
    lab,
    tools::{self, print_status},
};
use xtask_chromium::Chromium;

use crate::usage;

/// Measures the simulator's speed in Chromium on the served page, and the page's frame time with a large cluster.
pub(crate) fn chromium(binary: &Path) -> Result<()> {
    let (Some(chromedriver), Some(_)) = (tools::which("chromedriver"), tools::which("chromium")) else {
        print_status("chromium or chromedriver not found: skipping the browser benchmarks");
        return Ok(());
    };
    let (server, address) = lab::serve(binary)?;
    let page = Chromium::open(&chromedriver, &format!("http://{address}/#scenario=sandbox"))?;
    for linger in [5, 100] {
        let run = format!(
            "for (let i = 0; i < 400 && !window.lab; i++) await new Promise(r => setTimeout(r, 50)); \
             return window.lab.bench({{scenario: 'three-brokers', seconds: 60, linger: {linger}}})"
        );
        page.eval(&run)?; // warm-up: the browser compiles WASM twice, the second time for speed
        let out = page.eval(&run)?;
        let ratio = out["sim_ms"].as_f64().unwrap_or(0.0) / out["wall_ms"].as_f64().unwrap_or(1.0).max(1.0);
        println!(
            "simulator, Chromium, linger {linger} ms: {ratio:.1} times real time ({} frames, hash {}; target 25)",
            out["frames"],
            out["hash"].as_str().unwrap_or_default()
        );
    }
    drop(page);
    let page = Chromium::open(&chromedriver, &format!("http://{address}/#scenario=nine-brokers"))?;
    page.eval(FIRST_SCREEN)?;
    let before = page.script_and_style_ms()?;
    let out = page.eval(FRAME_TIMES)?;
    let each = (page.script_and_style_ms()? - before) / out["frames"].as_f64().unwrap_or(1.0);
    println!(
        "page, 9 brokers x 24 partitions x RF 3, playing: a frame takes {each:.1} ms of script and style (mean; target 8), \
         {} ms with layout and paint (median; p95 {}), \
         {} ms from frame to frame (median; p95 {})",
        out["work"][0], out["work"][1], out["between"][0], out["between"][1]
    );
    drop(page);
    let page = Chromium::open(&chromedriver, &format!("http://{address}/#scenario=sandbox"))?;
    let out = page.eval(MANY_SEEDS)?;
    println!(
        "page, a minute of the sandbox with another setting on 50 seeds: {} s, while the page plays with {} ms from frame to frame \
         (median; p95 {})",
        out["seconds"], out["between"][0], out["between"][1]
    );
    drop(page);
    // A tab's memory varies by a few MiB between measurements.
    for _ in 0..3 {
        measure_long_run(&Chromium::open(&chromedriver, &format!("http://{address}/#scenario=sandbox"))?)?;
    }
    drop(server);
    Ok(())
}

/// Plays the page's Sandbox simulation at the highest speed. Prints the page's memory use and frame time after 1, 10,
/// 25 and 60 simulated minutes.
fn measure_long_run(page: &Chromium) -> Result<()> {
    page.eval(FIRST_SCREEN)?;
    for minutes in [1, 10, 25, 60] {
        // Chromium's heap needs half a minute of playback to reach its steady size, and ten simulated minutes pass in
        // less than that.
        for _ in 0..if minutes == 10 { 6 } else { 0 } {
            page.eval(FRAME_TIMES)?;
        }
        while page.eval("return lab.view().at")?.as_u64() < Some(minutes * 60_000_000) {
            page.eval(A_MINUTE)?;
        }
        let (frames, wasm) = (page.eval(FRAME_TIMES)?, page.eval(WASM_MIB)?);
        let tab = || page.tabs().into_iter().map(|pid| usage::rss_mib(&[pid])).fold(0.0, f64::max);
        let with_garbage = tab();
        page.collect_garbage()?;
        println!(
            "page, the sandbox after {minutes} simulated minutes: {wasm} MiB of WASM memory (target 128), the tab's process \
             {with_garbage:.0} MiB, {:.0} once its garbage is collected; at x16 a frame takes {} ms (median; p95 {})",
            tab(),
            frames["work"][0],
            frames["work"][1]
        );
    }
    Ok(())
}

const FIRST_SCREEN: &str = "
    while (!window.lab) await new Promise(r => setTimeout(r, 5));
    await new Promise(requestAnimationFrame);
    return Math.round(performance.now());";

/// JavaScript that selects the highest playback speed and advances the page's simulation by one minute.
const A_MINUTE: &str = "
    for (let i = 0; i < 4; i++) dispatchEvent(new KeyboardEvent('keydown', {key: ']'}));
    const end = lab.view().at + 60e6;
    lab.act('wait 60s');
    while (lab.view().at < end) await new Promise(r => setTimeout(r, 200));";

/// JavaScript that returns the size of the page's WASM memory in MiB. It calls the WASM initializer a second time,
/// which returns the instance that is already running.
const WASM_MIB: &str = r#"
    const script = await import(document.querySelector('script[type=module]').text.match(/from "(.*)"/)[1]);
    return Math.round((await script.default()).memory.buffer.byteLength / 2 ** 20);"#;

/// JavaScript that makes the page compare a changed setting over 50 random seeds while playback continues. It returns
/// the seconds taken, and the median and p95 time between frames in milliseconds.
const MANY_SEEDS: &str = "
    const wait = ms => new Promise(r => setTimeout(r, ms));
    const until = async found => { for (let i = 0; i < 4000 && !found(); i++) await wait(50); return found(); };
    const button = name => [...document.querySelectorAll('button')].find(b => (b.ariaLabel ?? b.textContent).startsWith(name));
    await until(() => window.lab && button('Play'));
    lab.act('wait 45s');
    await until(() => lab.view().at >= 60e6 && button('Play'));
    document.body.dispatchEvent(new KeyboardEvent('keydown', {key: 'c', bubbles: true}));
    const setting = await until(() => document.querySelector('#setting'));
    setting.value = 'broker.session.timeout.ms=3000';
    button('Try 50').click();
    button('Play').click();
    const begun = performance.now(), between = [];
    let last = 0, done = false;
    const frames = new Promise(end => requestAnimationFrame(function frame(now) {
        if (last) between.push(now - last);
        last = now;
        done ? end() : requestAnimationFrame(frame);
    }));
    await until(() => document.querySelector('.seeds [role=status]')?.innerText);
    const seconds = +((performance.now() - begun) / 1000).toFixed(1);
    done = true;
    await frames;
    between.sort((x, y) => x - y);
    return {seconds, between: [.5, .95].map(q => +between[Math.floor(between.length * q)].toFixed(1))};";

/// JavaScript that plays the simulation for five seconds and returns frame timings, each as (median, p95) in
/// milliseconds. `between` is the interval between frames. `work` is the time that one frame spends on script, style,
/// layout and paint.
const FRAME_TIMES: &str = "
    const button = name => [...document.querySelectorAll('button')].find(b => (b.ariaLabel ?? b.textContent).startsWith(name));
    for (let i = 0; i < 200 && !window.lab; i++) await new Promise(r => setTimeout(r, 50));
    await new Promise(requestAnimationFrame);
    button('Play')?.click();
    const between = [], work = [], channel = new MessageChannel();
    let last = 0, began = 0;
    channel.port1.onmessage = () => work.push(performance.now() - began);
    const end = performance.now() + 5000;
    await new Promise(done => requestAnimationFrame(function frame(now) {
        if (last) between.push(now - last);
        last = now;
        began = performance.now();
        channel.port2.postMessage(0);
        performance.now() < end ? requestAnimationFrame(frame) : done();
    }));
    const stats = a => { a.sort((x, y) => x - y); return [.5, .95].map(q => +a[Math.floor(a.length * q)].toFixed(1)); };
    return {between: stats(between), work: stats(work), frames: work.length};";

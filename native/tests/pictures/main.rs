//! Screens compared with those taken before a change, and the manual's pictures.
//!
//! `cargo xtask pictures [--rewrite | --manual]` runs these. They are not part of `cargo xtask test`, because
//! text is drawn with the machine's fonts (`docs/develop/testing.md`).

#[path = "../browser/page.rs"]
#[allow(dead_code, reason = "the browser tests use the rest")]
mod page;
#[path = "../browser/server.rs"]
#[allow(dead_code, reason = "the browser tests use the rest")]
mod server;

mod animation;
mod manual;
mod palette;

use std::{fs::File, path::Path};

use page::Page;
use palette::{Colour, Image, Palette, distance};
use server::{Server, skip};

/// The largest difference in a red, green or blue value, out of 255, at which a screenshot's pixel still matches the
/// reference picture.
const CHANNEL_TOLERANCE: u8 = 16;
/// The maximum number of pixels in which a screenshot may differ from its reference picture. It is about the area of
/// one short word.
const MAX_DIFFERING_PIXELS: usize = 100;

const DESK: (u32, u32) = (1440, 900);
const LIGHT: (&str, &str) = ("prefers-color-scheme", "light");
const DARK: (&str, &str) = ("prefers-color-scheme", "dark");

/// A screen to compare with its reference picture: (name, viewport size, emulated CSS media feature, URL fragment,
/// console commands and key presses to apply first).
type Screen = (&'static str, (u32, u32), (&'static str, &'static str), &'static str, &'static [&'static str]);

const SCREENS: &[Screen] = &[
    ("home", DESK, LIGHT, "", &["wait 2s"]),
    ("course", DESK, LIGHT, "course", &[]),
    ("incident-flow", DESK, LIGHT, "lesson=incident-order", &[]),
    ("incident-group", DESK, DARK, "lesson=incident-lag", &[]),
    ("incident-pipeline", (390, 844), LIGHT, "lesson=incident-saga", &[]),
    ("quorum", DESK, LIGHT, "lesson=kill-the-controller", &[]),
    ("start", DESK, LIGHT, "scenario=shop", &[]),
    ("why", DESK, DARK, "scenario=shop", &["kill 1; wait 12s", "w"]),
    ("partitions", DESK, LIGHT, "scenario=shop", &["kill 2; wait 30s", "+"]),
    ("fleet", DESK, LIGHT, "scenario=nine-brokers", &["kill 4; wait 11s"]),
    ("wire", DESK, LIGHT, "scenario=shop", &["x"]),
    ("compare", DESK, LIGHT, "scenario=shop", &["kill 1; wait 12s", "Home", "stop 1; wait 12s", "c"]),
    ("under-min", DESK, LIGHT, "scenario=shop", &["wait 3s; stop 1; wait 3s; stop 2; wait 8s", "m"]),
    ("groups", DESK, ("forced-colors", "active"), "scenario=groups", &["add-consumer C; wait 10s"]),
    ("lesson", (1024, 768), LIGHT, "lesson=first-record&step=back", &[]),
    ("question", DESK, LIGHT, "question=acks/printed", &[]),
    ("phone", (390, 844), DARK, "scenario=shop", &["kill 1; wait 4s"]),
    ("zoomed", (720, 450), LIGHT, "lesson=kill-the-leader", &[]),
];

#[tokio::test]
async fn screens_match_their_pictures() {
    let Ok(mode) = std::env::var("PICTURES") else { return skip::unavailable("`cargo xtask pictures`") };
    let server = Server::serve().expect("pictures are taken by Chromium");
    let references = Path::new(env!("CARGO_TARGET_TMPDIR")).join("pictures");
    std::fs::create_dir_all(&references).expect("the directory is created");

    let mut others = Vec::new();
    for (name, (width, height), look, address, acts) in SCREENS.iter().copied() {
        let page = Page::open(&server.url(&format!("/#{address}")), width, height).await;
        page.emulate_display(width, height, &[look]).await;
        if address.is_empty() {
            // The home page plays by itself, so its clock is stopped before it starts.
            page.before_each_load(page::CLOCK).await;
        }
        page.reload().await;
        if address.is_empty() {
            page.press_button("Pause").await;
            page.eval("clock.release()").await;
        }
        for act in acts {
            if act.contains(' ') { page.act(act).await } else { page.press(act).await }
        }
        if width < 600 {
            // A phone's scroll bars fade out in wall-clock time.
            page.eval("document.styleSheets[0].insertRule('* { scrollbar-width: none }')").await;
        }
        page.wait_until_idle().await;
        let taken = page.save_screenshot(&format!("picture-{name}")).await;
        page.close().await;
        let kept = references.join(format!("{name}.png"));
        if !kept.exists() {
            println!("{name:<12} not compared: this first picture is now its reference");
            write(&kept, width, height, &read(&taken));
            continue;
        }

        let now = read(&taken);
        let differing = || {
            let before = read(&kept);
            before.iter().zip(&now).filter(|(a, b)| distance(**a, **b) > CHANNEL_TOLERANCE).count()
                + before.len().abs_diff(now.len())
        };
        if mode == "rewrite" && differing() > 0 {
            write(&kept, width, height, &now);
        }
        let pixels = differing();
        println!("{name:<12} {pixels:>7} pixels differ, {MAX_DIFFERING_PIXELS} may");
        others.extend((pixels > MAX_DIFFERING_PIXELS).then_some(taken));
    }
    assert!(others.is_empty(), "these are not as in {}: {others:#?}", references.display());
}

fn read(file: &Path) -> Vec<Colour> {
    Image::decode(&std::fs::read(file).expect("a picture")).pixels().collect()
}

fn write(file: &Path, width: u32, height: u32, pixels: &[Colour]) {
    let mut palette = Palette::default();
    let indexes = palette.indexes(pixels);
    let encoder = palette.encoder(File::create(file).expect("the picture is created"), width, height);
    encoder.write_header().and_then(|mut writer| writer.write_image_data(&indexes)).expect("the picture is written");
}

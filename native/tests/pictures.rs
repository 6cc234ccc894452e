//! Twelve screens, held against their pictures in `pictures/`: `cargo xtask pictures`, and with `--rewrite` after a change that is meant.
//!
//! No part of `cargo xtask test`: letters are those of the machine's fonts and of its Chromium (`docs/page.md`).

#[path = "browser/page.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod page;
#[path = "browser/server.rs"]
#[allow(dead_code, reason = "other tests of the page use the rest")]
mod server;

use std::{cmp::Reverse, collections::BTreeMap, fs::File, io::BufReader, path::Path};

use page::Page;
use server::Server;

/// A pixel is another when red, green or blue is further off than this, of 255.
const SHADES: u8 = 16;
/// A screen is another when more pixels than these are: a short word.
const PIXELS: usize = 100;

const DESK: (u32, u32) = (1440, 900);
const LIGHT: (&str, &str) = ("prefers-color-scheme", "light");
const DARK: (&str, &str) = ("prefers-color-scheme", "dark");

/// Name, size, look, address, and what is done there: lines of the console, and keys.
type Screen = (&'static str, (u32, u32), (&'static str, &'static str), &'static str, &'static [&'static str]);

const SCREENS: [Screen; 12] = [
    ("start", DESK, LIGHT, "", &[]),
    ("why", DESK, DARK, "", &["kill 1; wait 12s", "w"]),
    ("partitions", DESK, LIGHT, "", &["kill 2; wait 30s", "v"]),
    ("fleet", DESK, LIGHT, "scenario=nine-brokers", &["kill 4; wait 11s"]),
    ("wire", DESK, LIGHT, "", &["x"]),
    ("compare", DESK, LIGHT, "", &["kill 1; wait 12s", "Home", "stop 1; wait 12s", "c"]),
    ("under-min", DESK, LIGHT, "", &["wait 3s; stop 1; wait 3s; stop 2; wait 8s", "m"]),
    ("groups", DESK, ("forced-colors", "active"), "scenario=groups", &["add-consumer C; wait 10s"]),
    (
        "lesson",
        (1024, 768),
        LIGHT,
        "lesson=keys",
        &["produce orders ana paid; produce orders bob paid; add-consumer A; wait 3s"],
    ),
    ("question", DESK, LIGHT, "question=min-insync/printed", &[]),
    ("phone", (390, 844), DARK, "", &["kill 1; wait 4s"]),
    ("zoomed", (720, 450), LIGHT, "lesson=kill-the-leader", &[]),
];

#[tokio::test]
async fn twelve_screens_look_as_their_pictures() {
    let Ok(wish) = std::env::var("PICTURES") else { return println!("skipped: this is `cargo xtask pictures`") };
    let server = Server::serve().expect("pictures are taken by Chromium");
    let mut others = Vec::new();
    for (name, (width, height), look, address, acts) in SCREENS {
        let page = Page::open(&server.url(&format!("/#{address}")), width, height).await;
        page.look(width, height, &[look]).await;
        page.reload().await;
        for act in acts {
            if act.contains(' ') { page.act(act).await } else { page.press(act).await }
        }
        if width < 600 {
            // A phone's scroll bars fade by the clock on the wall.
            page.eval("document.styleSheets[0].insertRule('* { scrollbar-width: none }')").await;
        }
        page.rest().await;
        let taken = page.screenshot(&format!("picture-{name}")).await;
        page.close().await;
        let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/pictures/{name}.png"));
        let now = read(&taken);
        let differing = || {
            let before = read(&kept);
            before.iter().zip(&now).filter(|(a, b)| distance(**a, **b) > SHADES).count()
                + before.len().abs_diff(now.len())
        };
        if wish == "rewrite" && (!kept.exists() || differing() > 0) {
            write(&kept, width, height, &now);
        }
        let pixels = differing();
        println!("{name:<12} {pixels:>7} pixels differ, {PIXELS} may");
        others.extend((pixels > PIXELS).then_some(taken));
    }
    assert!(others.is_empty(), "these are not as in native/tests/pictures: {others:#?}");
}

type Colour = [u8; 3];

fn distance(a: Colour, b: Colour) -> u8 {
    a[0].abs_diff(b[0]).max(a[1].abs_diff(b[1])).max(a[2].abs_diff(b[2]))
}

fn read(file: &Path) -> Vec<Colour> {
    let mut decoder = png::Decoder::new(BufReader::new(File::open(file).expect("a picture")));
    decoder.set_transformations(png::Transformations::EXPAND);
    let mut reader = decoder.read_info().expect("a PNG");
    let mut bytes = vec![0; reader.output_buffer_size().expect("a size")];
    let samples = reader.next_frame(&mut bytes).expect("its pixels").color_type.samples();
    bytes.chunks(samples).map(|pixel| [pixel[0], pixel[1], pixel[2]]).collect()
}

/// With few colours, to be small: the commonest as they are, and of the others one for all that are near it.
fn write(file: &Path, width: u32, height: u32, pixels: &[Colour]) {
    let mut counts: BTreeMap<Colour, usize> = BTreeMap::new();
    pixels.iter().for_each(|colour| *counts.entry(*colour).or_default() += 1);
    let mut colours: Vec<Colour> = counts.keys().copied().collect();
    colours.sort_by_key(|colour| Reverse(counts[colour]));
    let (mut palette, mut places) = (Vec::new(), BTreeMap::new());
    for colour in colours {
        let away = |place: &usize| distance(palette[*place], colour);
        let near = (0..palette.len()).min_by_key(away).filter(|place| away(place) <= SHADES * 3 / 4);
        let place = near.filter(|_| palette.len() >= 32).unwrap_or_else(|| {
            palette.push(colour);
            palette.len() - 1
        });
        places.insert(colour, u8::try_from(place).expect("a screen has few colours"));
    }
    let mut encoder = png::Encoder::new(File::create(file).expect("room for a picture"), width, height);
    encoder.set_color(png::ColorType::Indexed);
    encoder.set_palette(palette.concat());
    encoder.set_compression(png::Compression::High);
    encoder.set_filter(png::Filter::NoFilter);
    let places: Vec<u8> = pixels.iter().map(|colour| places[colour]).collect();
    encoder.write_header().and_then(|mut writer| writer.write_image_data(&places)).expect("it is written");
}

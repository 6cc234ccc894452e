//! Records the map as an animated PNG: records flow, the leader is killed, its session expires, and a follower is elected.

use std::fs::File;

use crate::{
    page::{CLOCK, Page},
    palette::{Colour, Image, Palette, TRANSPARENT},
    server::{Server, skip},
};

const FRAME_MS: u16 = 70;
const MAX_BYTES: u64 = 1_500_000;
const WIDTH: u32 = 1280;
const HEIGHT: u32 = 590;
const HAS_ENDED: &str = "!!document.querySelector('.mp-note.is-good')";

#[tokio::test]
async fn record_the_map() {
    let Ok(file) = std::env::var("ANIMATION") else { return skip::unavailable("`cargo xtask animation`") };
    let server = Server::serve().expect("the animation is recorded in Chromium");
    let page = Page::open(&server.url("/#course"), WIDTH, 900).await;
    page.before_each_load(&format!("{CLOCK} sessionStorage.removeItem('kafka-lab.tools');")).await;
    page.goto(&server.url("/?stepped#sandbox")).await;
    crop_to_stage(&page).await;

    let mut film = Film::default();
    film.record(&page, 6300).await;
    page.find("button", "Kill broker 1").await.focus().await;
    film.record(&page, 500).await;
    page.press("Enter").await;
    page.eval("document.activeElement.blur()").await;
    while page.eval(HAS_ENDED).await == false {
        assert!(film.frames.len() < 600, "the failover did not end");
        film.add(&page, FRAME_MS).await;
    }
    film.record(&page, 9100).await;
    page.close().await;

    film.write(File::create(&file).expect("the file is created")).expect("the animation is written");
    let bytes = std::fs::metadata(&file).expect("the file exists").len();
    println!("{file}: {:.1} s, {bytes} bytes", film.frames.len() as f64 * f64::from(FRAME_MS) / 1000.0);
    assert!(bytes <= MAX_BYTES, "the animation may have {MAX_BYTES} bytes");
}

/// Hides the site's header, and resizes the window to the animation.
async fn crop_to_stage(page: &Page) {
    let style = ".ui-header, .sb-presets { display: none !important } html { overflow: hidden }";
    page.eval(&format!("document.head.insertAdjacentHTML('beforeend', '<style>{style}</style>')")).await;
    page.emulate_display(WIDTH, HEIGHT, &[("prefers-color-scheme", "light")]).await;
    // The picture measures its space when it is first painted.
    page.png().await;
}

#[derive(Default)]
struct Film {
    /// For each frame, the positions of the pixels that differ from the previous frame.
    frames: Vec<Vec<usize>>,
    /// The new colours of the changed pixels of all animation frames, in one flat list. They are in the same order as
    /// the pixels in `frames`.
    colours: Vec<Colour>,
    previous: Vec<u8>,
}

impl Film {
    async fn record(&mut self, page: &Page, ms: u16) {
        for _ in 0..ms / FRAME_MS {
            self.add(page, FRAME_MS).await;
        }
    }

    /// Advances the page's clock by `ms` milliseconds, and appends a screenshot to the animation as its next frame.
    async fn add(&mut self, page: &Page, ms: u16) {
        page.eval(&format!("clock.step({ms})")).await;
        let Image { samples, bytes } = Image::decode(&page.png().await);
        let mut places = Vec::new();
        // Comparing whole blocks first keeps this fast in a debug build.
        const BLOCK: usize = 60;
        for (index, block) in bytes.chunks(BLOCK * samples).enumerate() {
            let old = self.previous.get(index * BLOCK * samples..).and_then(|rest| rest.get(..block.len()));
            if old == Some(block) {
                continue;
            }
            for (x, pixel) in block.chunks(samples).enumerate() {
                if old.is_none_or(|old| old[x * samples..][..samples] != *pixel) {
                    places.push(index * BLOCK + x);
                    self.colours.push([pixel[0], pixel[1], pixel[2]]);
                }
            }
        }
        self.frames.push(places);
        self.previous = bytes;
    }

    fn write(&self, file: File) -> Result<(), png::EncodingError> {
        // The palette is chosen from all frames, because the colours of the outage appear late.
        let (mut palette, width) = (Palette::default(), WIDTH as usize);
        let mut changes = palette.indexes(&self.colours).into_iter();
        let mut encoder = palette.encoder(file, WIDTH, HEIGHT);
        encoder.set_animated(self.frames.len() as u32, 0)?;
        encoder.set_frame_delay(FRAME_MS, 1000)?;
        encoder.set_blend_op(png::BlendOp::Over)?;
        let mut writer = encoder.write_header()?;
        for places in &self.frames {
            let [top, bottom] = [places.first(), places.last()].map(|place| place.map_or(0, |place| place / width));
            let mut indexes = vec![TRANSPARENT; (bottom - top + 1) * width];
            for (place, index) in places.iter().zip(&mut changes) {
                indexes[place - top * width] = index;
            }
            writer.reset_frame_position()?;
            writer.set_frame_dimension(WIDTH, indexes.len() as u32 / WIDTH)?;
            writer.set_frame_position(0, top as u32)?;
            writer.write_image_data(&indexes)?;
        }
        writer.finish()
    }
}

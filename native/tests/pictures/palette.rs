//! Reading screenshots, and writing them with a palette to keep the files small.

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    io::{Cursor, Write},
};

pub(crate) type Colour = [u8; 3];

/// The palette index of a transparent pixel, through which the animation's previous frame stays visible.
pub(crate) const TRANSPARENT: u8 = 0;
/// The first this many colours enter the palette unchanged. After that, a new colour is replaced by the nearest
/// existing one, if that is within `TOLERANCE`.
const EXACT: usize = 32;
const TOLERANCE: u8 = 12;

/// Returns the distance between two colours: the largest difference between their red, green or blue values.
pub(crate) fn distance(a: Colour, b: Colour) -> u8 {
    a[0].abs_diff(b[0]).max(a[1].abs_diff(b[1])).max(a[2].abs_diff(b[2]))
}

pub(crate) struct Image {
    /// The number of bytes per pixel in `bytes`: one for each colour or alpha channel.
    pub samples: usize,
    pub bytes: Vec<u8>,
}

impl Image {
    pub(crate) fn decode(png: &[u8]) -> Self {
        let mut decoder = png::Decoder::new(Cursor::new(png));
        decoder.set_transformations(png::Transformations::EXPAND);
        let mut reader = decoder.read_info().expect("a PNG");
        let mut bytes = vec![0; reader.output_buffer_size().expect("a size")];
        let frame = reader.next_frame(&mut bytes).expect("its pixels");
        Self { samples: frame.color_type.samples(), bytes }
    }

    pub(crate) fn pixels(&self) -> impl Iterator<Item = Colour> {
        self.bytes.chunks(self.samples).map(|pixel| [pixel[0], pixel[1], pixel[2]])
    }
}

/// The colour table of an indexed PNG: a transparent entry, followed by up to 255 colours.
#[derive(Default)]
pub(crate) struct Palette {
    colours: Vec<Colour>,
    known: BTreeMap<Colour, u8>,
}

impl Palette {
    /// Returns the palette index of each of `pixels`. Colours that are new to the palette are added first, starting
    /// with the most frequent.
    pub(crate) fn indexes(&mut self, pixels: &[Colour]) -> Vec<u8> {
        let runs = || pixels.chunk_by(|a, b| a == b);
        let mut counts: BTreeMap<Colour, usize> = BTreeMap::new();
        for run in runs().filter(|run| !self.known.contains_key(&run[0])) {
            *counts.entry(run[0]).or_default() += run.len();
        }
        let mut new: Vec<(Colour, usize)> = counts.into_iter().collect();
        new.sort_by_key(|(_, count)| Reverse(*count));
        new.into_iter().for_each(|(colour, _)| self.add(colour));
        runs().flat_map(|run| std::iter::repeat_n(self.known[&run[0]], run.len())).collect()
    }

    fn add(&mut self, colour: Colour) {
        let (count, away) = (self.colours.len(), |index: &usize| distance(self.colours[*index], colour));
        let is_usable = |index: &usize| count == 255 || (count >= EXACT && away(index) <= TOLERANCE);
        let index = (0..count).min_by_key(away).filter(is_usable).unwrap_or(count);
        if index == count {
            self.colours.push(colour);
        }
        self.known.insert(colour, index as u8 + 1);
    }

    pub(crate) fn encoder<W: Write>(&self, file: W, width: u32, height: u32) -> png::Encoder<'static, W> {
        let mut encoder = png::Encoder::new(file, width, height);
        encoder.set_color(png::ColorType::Indexed);
        encoder.set_palette([vec![0; 3], self.colours.concat()].concat());
        encoder.set_trns(vec![0]);
        encoder.set_compression(png::Compression::High);
        encoder.set_filter(png::Filter::NoFilter);
        encoder
    }
}

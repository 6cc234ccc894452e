//! Reads the images that a lesson's text names. The page gets them as `data:` URLs, so that an SVG file never becomes a
//! document of the site, in which its scripts would run.

use std::{
    fs,
    path::{Path, PathBuf},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use lab_lessons::format::{model::Lesson, words::Image};
use percent_encoding::percent_decode_str;

const MAX_BYTES: u64 = 5_000_000;
const TYPES: [(&str, &str); 6] =
    [("png", "png"), ("jpg", "jpeg"), ("jpeg", "jpeg"), ("gif", "gif"), ("webp", "webp"), ("svg", "svg+xml")];

pub(super) fn path(directory: &Path, image: &Image) -> PathBuf {
    directory.join(&*percent_decode_str(&image.path).decode_utf8_lossy())
}

/// Returns a message for each image of `lesson` that cannot be read from `directory`.
pub(super) fn mistakes(directory: &Path, lesson: &Lesson) -> Vec<String> {
    lesson.words.images().iter().filter_map(|image| read(directory, image).err()).collect()
}

/// Returns the `data:` URL of `image`, or the mistake with its file and line.
pub(super) fn read(directory: &Path, image: &Image) -> Result<String, String> {
    let mistake = |problem: &str| {
        format!("{}:{}: the image {:?} {problem}", directory.join("en.md").display(), image.line, image.path)
    };
    let unreadable = |error| mistake(&format!("cannot be read: {error}; put the file into the lesson's directory"));

    let path = path(directory, image);
    let extension = path.extension().unwrap_or_default();
    let Some((_, subtype)) = TYPES.iter().find(|(known, _)| extension.eq_ignore_ascii_case(known)) else {
        return Err(mistake("has an unknown type; use a PNG, JPEG, GIF, WebP or SVG file"));
    };

    // Otherwise a lesson from someone else could publish any picture on this machine.
    let path = path.canonicalize().map_err(unreadable)?;
    if !path.is_file() || !path.starts_with(directory.canonicalize().map_err(unreadable)?) {
        return Err(mistake("is not a file in the lesson's directory; copy it there"));
    }
    if path.metadata().map_err(unreadable)?.len() > MAX_BYTES {
        return Err(mistake(&format!("is larger than {} MB; scale it down", MAX_BYTES / 1_000_000)));
    }

    let bytes = fs::read(path).map_err(unreadable)?;
    Ok(format!("data:image/{subtype};base64,{}", BASE64_STANDARD.encode(bytes)))
}

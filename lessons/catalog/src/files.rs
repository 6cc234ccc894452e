//! Lenient readers of the course's files. A missing or invalid value is read as empty, because the lesson check reports
//! it with its position and a hint.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use toml::{Table, Value};

/// The extensions of the files in the handbook's directories.
const EXTENSIONS: [&str; 4] = ["jsh", "md", "svg", "toml"];

/// Returns the course's files in `directory`, in order, without those that editors and file managers leave there.
pub fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let path = entry.path();
        let is_hidden = entry.file_name().to_string_lossy().starts_with('.');
        if !is_hidden && EXTENSIONS.iter().any(|extension| path.extension() == Some(extension.as_ref())) {
            paths.push(path);
        }
    }

    paths.sort();
    Ok(paths)
}

/// Returns the directory of the lesson `name`, for the `course.toml` in `root`. It is beside that file, or else
/// in `course/`.
pub fn lesson_directory(root: &Path, name: &str) -> PathBuf {
    let beside = root.join(name);
    let nested = root.join("course").join(name);
    if nested.is_dir() && !beside.join("lesson.toml").is_file() { nested } else { beside }
}

/// Reads a text file without its byte order mark, and with Unix line ends.
pub fn read_text(path: &Path) -> io::Result<String> {
    Ok(fs::read_to_string(path)?.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n"))
}

/// Reads `lesson.toml`, `en.md` and `quiz.toml` of a lesson in several parts. Each text is that of the file in
/// `directory`, followed by those in its subdirectories, in order of their names. Only the first `en.md` keeps its title.
pub fn read_parts(directory: &Path) -> io::Result<[String; 3]> {
    let mut parts = vec![directory.to_owned()];
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.path().is_dir() && !entry.file_name().to_string_lossy().starts_with('.') {
            parts.push(entry.path());
        }
    }
    parts.sort();

    let read = |file: &str| -> io::Result<Vec<String>> {
        parts.iter().map(|part| part.join(file)).filter(|path| path.is_file()).map(|path| read_text(&path)).collect()
    };
    let mut words = read("en.md")?;
    for text in words.iter_mut().skip(1).filter(|text| text.starts_with("# ")) {
        text.drain(..text.find('\n').unwrap_or(text.len()));
    }
    Ok([read("lesson.toml")?, words, read("quiz.toml")?].map(|texts| texts.join("\n")))
}

pub fn read(path: &Path) -> Table {
    toml::from_str(&read_text(path).unwrap_or_default()).unwrap_or_default()
}

pub fn items(array: Option<&Value>) -> impl Iterator<Item = &Value> {
    array.and_then(Value::as_array).into_iter().flatten()
}

pub fn strings<'a>(table: &'a Value, key: &str) -> Vec<&'a str> {
    items(table.get(key)).filter_map(Value::as_str).collect()
}

pub fn text<'a>(table: &'a Value, key: &str) -> &'a str {
    table.get(key).and_then(Value::as_str).unwrap_or_default()
}

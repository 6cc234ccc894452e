//! The files from which the page is made, and their hashes. A hash is the same in every checkout of a commit, whatever
//! its location, its line ends, and the files that editors and file managers have left in it.

mod packages;
mod test_code;

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};

use self::packages::Packages;

/// The sources of the WASM module, besides the code and the settings of its [`Packages`].
const OTHER_CODE: [&str; 4] =
    [".cargo/config.toml", "lessons/course.toml", "lessons/merged.toml", "xtask/page/src/module/compile.rs"];

/// The page's other sources, which need no compiler.
const CONTENT: [&str; 3] = ["lessons", "static", "web"];

/// The content that `lessons/build.rs` reads for native programs. The page downloads it instead.
const DOWNLOADED: [&str; 8] =
    ["asked.md", "course", "designs", "errors", "glossary.md", "handbook", "messages.md", "worked-designs"];

/// The names of the directories that have no source of the page, unless they are inside a `src`.
const UNRELATED: [&str; 5] = ["examples", "node_modules", "target", "testdata", "tests"];

/// Returns the hash of the module's sources in the checkout `root`.
pub(crate) fn code_hash(root: &Path) -> Result<String> {
    let packages = Packages::read(root)?;
    let mut hash = Sha256::new_with_prefix(&packages.settings);
    for (name, text) in code(root, &packages)? {
        add_file(&mut hash, &name, test_code::without_last_module(&text).as_bytes());
    }
    Ok(hex(&hash.finalize()))
}

/// Returns the hash of the page's other sources.
pub(crate) fn content_hash(root: &Path) -> Result<String> {
    hash(root, &list(root, &CONTENT)?)
}

/// Returns the hash of this crate's sources, which decide how the page is assembled.
pub(crate) fn launcher_hash(root: &Path) -> Result<String> {
    hash(root, &list(root, &["xtask/page"])?)
}

/// Returns the files that the compiler read from the checkout, but that [`code_hash`] leaves out. An edit to one of
/// them would go unnoticed. `dependencies` is the Makefile rule that Cargo writes beside the module in `target`.
pub(crate) fn unhashed(root: &Path, target: &Path, dependencies: &str) -> Result<Vec<String>> {
    let code = Vec::from_iter(code(root, &Packages::read(root)?)?.keys().map(|name| root.join(name)));
    let is_accounted_for = |path: &Path| {
        let is_downloaded = DOWNLOADED.iter().any(|name| path.starts_with(root.join("lessons").join(name)));
        let is_lesson = path.parent() == Some(root.join("lessons").as_path()) && path.join("lesson.toml").is_file();
        is_downloaded
            || is_lesson
            || path.starts_with(target)
            || !path.starts_with(root)
            || code.iter().any(|file| file == path)
    };

    // A space in a path is escaped.
    let dependencies = dependencies.replace("\\ ", "\0");
    let paths = dependencies.split_whitespace().skip(1).map(|path| path.replace('\0', " "));
    Ok(paths.filter(|path| !is_accounted_for(path.as_ref())).collect())
}

/// Returns the text of each file that the module is compiled from, by its name.
fn code(root: &Path, packages: &Packages) -> Result<BTreeMap<String, String>> {
    let mut names = Vec::from(OTHER_CODE.map(String::from));
    for directory in &packages.directories {
        names.extend(list(root, &[&format!("{directory}/src")])?.into_iter().filter(|name| is_code(name)));
        names.extend(Some(format!("{directory}/build.rs")).filter(|script| root.join(script).is_file()));
    }

    let mut files = BTreeMap::new();
    let mut test_modules = Vec::new();
    for name in names {
        let text = String::from_utf8(read(root, &name)?).with_context(|| format!("{name} is not UTF-8"))?;
        test_modules.extend(test_code::modules(&name, &text));
        files.insert(name, text);
    }

    for module in test_modules {
        files.remove(&format!("{module}.rs"));
        // The module's directory may also have data that other code includes.
        let directory = format!("{module}/");
        files.retain(|name, _| !(name.starts_with(&directory) && name.ends_with(".rs")));
    }
    Ok(files)
}

/// Whether the compiler may read the file `name`. A name with a space is a file manager's copy, such as `main copy.rs`.
fn is_code(name: &str) -> bool {
    [".rs", ".toml", ".txt"].iter().any(|ending| name.ends_with(ending)) && !name.contains(' ')
}

/// Returns the files at or below `paths` in order, relative to `root` and with `/` as the separator.
fn list(root: &Path, paths: &[&str]) -> Result<Vec<String>> {
    let mut pending = Vec::from_iter(paths.iter().map(ToString::to_string));
    let mut files = Vec::new();
    while let Some(path) = pending.pop() {
        if !root.join(&path).is_dir() {
            files.push(path);
            continue;
        }

        let is_in_src = path.split('/').any(|part| part == "src");
        for entry in fs::read_dir(root.join(&path)).with_context(|| format!("cannot list {path}"))? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            // A broken link, or a name that is not Unicode, cannot be a source.
            let is_litter = name.starts_with('.') || !root.join(&path).join(&name).exists();
            if !is_litter && (is_in_src || !UNRELATED.contains(&name.as_str())) {
                pending.push(format!("{path}/{name}"));
            }
        }
    }

    files.sort();
    Ok(files)
}

/// Returns the SHA-256 of the names and contents of the files `names` in `directory`.
pub(crate) fn hash(directory: &Path, names: &[impl AsRef<str>]) -> Result<String> {
    let mut hash = Sha256::new();
    for name in names.iter().map(AsRef::as_ref) {
        add_file(&mut hash, name, &read(directory, name)?);
    }
    Ok(hex(&hash.finalize()))
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn add_file(hash: &mut Sha256, name: &str, content: &[u8]) {
    hash.update(format!("{name} {}\n", content.len()));
    hash.update(content);
}

/// Returns the content of the file `name` in `directory`, with Unix line ends if it is text.
fn read(directory: &Path, name: &str) -> Result<Vec<u8>> {
    let content = fs::read(directory.join(name)).with_context(|| format!("cannot read {name}"))?;
    Ok(match std::str::from_utf8(&content) {
        Ok(text) if text.contains('\r') => text.replace("\r\n", "\n").into_bytes(),
        _ => content,
    })
}

#[cfg(test)]
mod tests;

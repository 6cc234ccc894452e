//! The files from which the page is made, and their hashes. A hash is the same in every checkout of a commit, whatever
//! its location, its line ends, and the files that editors and file managers have left in it.

use std::{fs, path::Path};

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};

/// The sources of the WASM module. Of a directory, only the files for which [`is_code`] holds count.
const CODE: [&str; 16] = [
    ".cargo/config.toml",
    "Cargo.lock",
    "Cargo.toml",
    "core",
    "lessons/Cargo.toml",
    "lessons/build.rs",
    "lessons/catalog",
    "lessons/course.toml",
    "lessons/glossary.md",
    "lessons/merged.toml",
    "lessons/messages.md",
    "lessons/src",
    "web/Cargo.toml",
    "web/src",
    "xtask/bindings",
    "xtask/page/src/module/compile.rs",
];

/// The page's other sources, which need no compiler.
const CONTENT: [&str; 3] = ["lessons", "static", "web"];

/// The content that `lessons/build.rs` reads for native programs. The page downloads it instead.
const DOWNLOADED: [&str; 6] = ["asked.md", "course", "designs", "errors", "handbook", "worked-designs"];

/// The names of the directories that have no source of the page, unless they are inside a `src`.
const UNRELATED: [&str; 5] = ["examples", "node_modules", "target", "testdata", "tests"];

/// Returns the hash of the module's sources in the checkout `root`.
pub(crate) fn code_hash(root: &Path) -> Result<String> {
    hash(root, &code(root)?)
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
    let code = Vec::from_iter(code(root)?.iter().map(|name| root.join(name)));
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

fn code(root: &Path) -> Result<Vec<String>> {
    let mut names = list(root, &CODE)?;
    names.retain(|name| CODE.contains(&name.as_str()) || is_code(name));
    Ok(names)
}

/// Whether the compiler may read the file `name`. A name with a space is a file manager's copy, such as `main copy.rs`.
fn is_code(name: &str) -> bool {
    let is_included_text = name.ends_with(".txt") && name.contains("/src/");
    (name.ends_with(".rs") || name.ends_with(".toml") || is_included_text) && !name.contains(' ')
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
        let content = fs::read(directory.join(name)).with_context(|| format!("cannot read {name}"))?;
        let content = match std::str::from_utf8(&content) {
            Ok(text) if text.contains('\r') => text.replace("\r\n", "\n").into_bytes(),
            _ => content,
        };
        hash.update(format!("{name} {}\n", content.len()));
        hash.update(content);
    }
    Ok(hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(root: &Path, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(root.join(name).parent().unwrap()).unwrap();
        fs::write(root.join(name), content).unwrap();
    }

    fn checkout(text: &str) -> tempfile::TempDir {
        let root = tempfile::Builder::new().prefix("a checkout").tempdir().unwrap();
        for name in CODE.iter().chain(&CONTENT) {
            let file = if name.contains('.') { name.to_string() } else { format!("{name}/lib.rs") };
            write(root.path(), &file, text);
        }
        root
    }

    #[test]
    fn every_checkout_of_a_commit_has_the_same_hash() {
        let other = checkout("one\r\ntwo\r\n");
        for litter in ["core/.DS_Store", "web/src/._lib.rs", "web/src/lib.rs~", "core/Thumbs.db"] {
            write(other.path(), litter, [0xff, 0]);
        }
        for stray in ["core/notes.txt", "web/src/lib copy.rs"] {
            write(other.path(), stray, "");
        }
        #[cfg(unix)]
        std::os::unix::fs::symlink("gone", other.path().join("core/link.rs")).unwrap();

        assert_eq!(code_hash(other.path()).unwrap(), code_hash(checkout("one\ntwo\n").path()).unwrap());
    }

    #[test]
    fn only_an_edit_to_the_code_needs_the_compiler() {
        let root = checkout("");
        let changes = |name: &str| {
            let before = [code_hash, content_hash].map(|hash| hash(root.path()).unwrap());
            write(root.path(), name, "edited");
            [code_hash(root.path()).unwrap() != before[0], content_hash(root.path()).unwrap() != before[1]]
        };

        for name in ["Cargo.lock", "core/lib.rs", "core/sim/src/examples/new.txt", "lessons/glossary.md"] {
            assert!(changes(name)[0], "{name}");
        }
        for name in ["lessons/course/acks/lesson.toml", "lessons/asked.md", "static/css/base.css", "web/index.html"] {
            assert_eq!(changes(name), [false, true], "{name}");
        }
        for name in ["core/README.md", "core/tests/a.rs", "core/testdata/a.txt", "docs/a.md", "native/src/lib.rs"] {
            assert_eq!(changes(name), [false, false], "{name}");
        }
    }

    #[test]
    fn a_compiled_file_outside_the_hash_is_reported() {
        let root = checkout("");
        let path = |name: &str| root.path().join(name).display().to_string();
        let rule = ["target/a.wasm:", "core/lib.rs", "target/out.rs", "lessons/errors/a.md", "core/table.json"];
        let rule = rule.map(|name| path(name).replace(' ', "\\ ")).join(" ");
        assert_eq!(unhashed(root.path(), path("target").as_ref(), &rule).unwrap(), [path("core/table.json")]);
    }
}

//! Decides an import for which the user has named no root, and that more than one file may provide.
//!
//! Release 0.5.0 took the file beside the schema, whereas `protoc` and later releases start at the working directory.
//! Either may be meant, and the wrong one decodes records to false values, so different definitions are an error.

use std::{
    collections::VecDeque,
    fs,
    path::{Component, Path, PathBuf},
};

use lab_formats::{Format, Schema};

use super::{Search, directory_of};
use crate::base::failure::{Failure, Outcome};

/// The most entries of the working directory's tree that are searched for a file with an import's whole path.
const MAX_ENTRIES: usize = 20_000;

impl Search<'_> {
    /// Returns the first of the files that were `found` for `name`, unless the one beside the schema differs from it.
    pub(super) fn choose(&self, importer: &Path, name: &str, found: &[PathBuf]) -> Outcome<PathBuf> {
        let first = &found[0];
        let nearby = match self.format {
            Format::Protobuf => vec![self.root.join(name), directory_of(importer).join(name)],
            Format::Json | Format::Avro => Vec::from_iter(beside(importer, name)),
        };
        let is_found = |path: &&PathBuf| found.iter().any(|it| self.source.is_same_file(it, path));
        if let Some(nearest) = nearby.iter().find(is_found) {
            self.check_alike(name, first, nearest)?;
        }

        if let Some(other) = found.iter().find(|it| !self.source.is_same_file(it, first)) {
            tracing::warn!("the import {name:?} is taken from {first:?}, and not from {other:?}");
        }
        Ok(first.clone())
    }

    /// Returns the file beside `importer` that has the last segment of `name`, whose whole path leads to no file.
    pub(super) fn find_by_file_name(&self, importer: &Path, name: &str) -> Outcome<Option<PathBuf>> {
        let Some(path) = beside(importer, name).filter(|it| self.is_importable(it, importer)) else { return Ok(None) };

        // In a tree with `v1/money.proto` and `v2/money.proto`, only the root of the imports may be missing.
        if self.format == Format::Protobuf {
            for other in below_working_directory(Path::new(name)) {
                self.check_alike(name, &path, &other)?;
            }
        }

        tracing::warn!("the import {name:?} leads to no file, so {path:?} is taken for its name");
        Ok(Some(path))
    }

    /// Fails unless two files that provide `name` have the same definitions.
    fn check_alike(&self, name: &str, first: &Path, second: &Path) -> Outcome {
        if self.source.is_same_file(first, second) {
            return Ok(());
        }

        let texts = [self.source.read(first)?, self.source.read(second)?];
        // A file that has imports of its own cannot be parsed alone, so its words are compared.
        let is_alike = match texts.each_ref().map(|text| Schema::parse(self.format, text, &[])) {
            [Ok(one), Ok(other)] => one.is_equivalent(&other),
            _ => texts[0].split_whitespace().eq(texts[1].split_whitespace()),
        };
        if is_alike {
            return Ok(());
        }

        let cause =
            format!("both {} and {} provide {name}, with different definitions", first.display(), second.display());
        Err(Failure::usage(cause).escaped().next(match self.format {
            Format::Protobuf => {
                "Name the root of the imports with --proto-path DIR, or map them with --proto-path PREFIX=DIR."
            }
            Format::Json | Format::Avro => "Give each file its $id, or write the $ref as a relative path.",
        }))
    }
}

fn beside(importer: &Path, name: &str) -> Option<PathBuf> {
    Some(directory_of(importer).join(Path::new(name).file_name()?))
}

/// Returns the files that have the relative `path` from a directory below the working directory, nearest first. Hidden
/// directories and links to directories are left out.
fn below_working_directory(path: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    if !path.components().all(|part| matches!(part, Component::Normal(_))) {
        return found;
    }

    let mut pending = VecDeque::from([PathBuf::from(".")]);
    let mut entries_left = MAX_ENTRIES;
    while let Some(directory) = pending.pop_front() {
        found.extend(Some(directory.join(path)).filter(|it| it.is_file()));
        for entry in fs::read_dir(directory).into_iter().flatten().flatten().take(entries_left) {
            entries_left -= 1;
            let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
            if !is_hidden && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                pending.push_back(entry.path());
            }
        }
    }
    found
}

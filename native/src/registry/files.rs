//! Finds the files that a schema file imports.

use std::{
    fs,
    path::{Path, PathBuf},
};

use lab_common::sorted::SortedSet;
use lab_formats::{
    Format, MAX_REFERENCES, MAX_SCHEMA_BYTES, defined_avro_types, needed_avro_types, needed_json_refs, protobuf_imports,
};

use crate::base::failure::{Failure, Outcome, While};

/// The most files of a directory that are searched for Avro types.
const MAX_AVRO_FILES: usize = 1000;

/// A file that another one imports.
pub(crate) struct Import {
    /// The Avro type, Protobuf import or `$ref` by which the file was found.
    pub(crate) name: String,
    pub(crate) path: PathBuf,
    pub(crate) text: String,
    /// The names of its own imports.
    pub(crate) needs: Vec<String>,
}

/// The search for the direct and indirect imports of one file.
pub(crate) struct Search {
    pub(crate) format: Format,
    /// The directory of that file.
    root: PathBuf,
    /// The files that were found, each after those that it needs.
    pub(crate) imports: Vec<Import>,
    /// The files whose imports are being added.
    importers: Vec<PathBuf>,
    /// The names that no file provides. The registry decides whether the schema can do without them.
    pub(crate) missing: SortedSet<String>,
    /// The Avro files in `root` with the types that they define, once a type is needed.
    avro_files: Option<Vec<(PathBuf, Vec<String>)>>,
}

impl Search {
    pub(crate) fn new(format: Format, file: &Path) -> Self {
        let root = directory_of(file).to_owned();
        Self { format, root, imports: Vec::new(), importers: Vec::new(), missing: SortedSet::new(), avro_files: None }
    }

    /// Adds the files that `file` imports, and returns the names of the direct ones.
    pub(crate) fn add_imports(&mut self, file: &Path, text: &str) -> Outcome<Vec<String>> {
        if self.importers.iter().any(|importer| is_same_file(importer, file)) {
            return Err(Failure::new(format!("{} imports itself through another file", file.display())).escaped());
        }
        if self.imports.len() + self.importers.len() > MAX_REFERENCES {
            return Err(Failure::new(format!("the schema imports more than {MAX_REFERENCES} files")));
        }
        let names = match self.format {
            Format::Avro => needed_avro_types(text).map(Vec::from_iter),
            Format::Protobuf => protobuf_imports(text),
            Format::Json => needed_json_refs(text).map(Vec::from_iter),
        };
        self.importers.push(file.to_owned());
        let mut needs = Vec::new();
        // A syntax error is reported when the whole schema is parsed.
        for name in names.unwrap_or_default() {
            let Some(path) = self.find(file, &name)? else {
                self.missing.insert(name);
                continue;
            };
            let name = self.add(name, path)?;
            if !needs.contains(&name) {
                needs.push(name);
            }
        }
        self.importers.pop();
        Ok(needs)
    }

    /// Adds the file that provides `name` unless it is known, and returns the name of its reference.
    fn add(&mut self, name: String, path: PathBuf) -> Outcome<String> {
        // An Avro file may provide several types, which a second reference would define again.
        let is_known = |it: &&Import| (it.name == name || self.format == Format::Avro) && is_same_file(&it.path, &path);
        if let Some(known) = self.imports.iter().find(is_known) {
            return Ok(known.name.clone());
        }
        let text = read(&path)?;
        let needs = self.add_imports(&path, &text)?;
        if let Some(other) = self.imports.iter().find(|it| it.name == name) {
            return Err(ambiguous(&name, &other.path, &path));
        }
        self.imports.push(Import { name: name.clone(), path, text, needs });
        Ok(name)
    }

    /// Returns the file that provides `name` to `importer`.
    fn find(&mut self, importer: &Path, name: &str) -> Outcome<Option<PathBuf>> {
        let beside = directory_of(importer);
        let mut paths = match self.format {
            Format::Avro => return self.find_avro_type(name),
            _ if Path::new(name).is_absolute() => Vec::new(),
            Format::Protobuf => vec![self.root.join(name), beside.join(name)],
            Format::Json => vec![beside.join(name)],
        };
        // The name may be a URL, or start at a directory above the file.
        paths.extend(Path::new(name).file_name().map(|last| beside.join(last)));
        Ok(paths.into_iter().find(|path| path.is_file() && !is_same_file(path, importer)))
    }

    fn find_avro_type(&mut self, name: &str) -> Outcome<Option<PathBuf>> {
        if self.avro_files.is_none() {
            self.avro_files = Some(avro_files(&self.root)?);
        }
        let files = self.avro_files.iter().flatten();
        let mut defining = Vec::from_iter(files.filter(|(_, types)| types.iter().any(|it| it == name)));
        // A file that has the type inline defines more types than the type's own file.
        defining.sort_by_key(|(_, types)| types.len());
        match defining[..] {
            [(first, types), (second, others), ..] if types.len() == others.len() => {
                Err(ambiguous(name, first, second))
            }
            _ => Ok(defining.first().map(|(path, _)| path.clone())),
        }
    }
}

/// Returns the files in `directory` that define Avro types, with the names of those types.
fn avro_files(directory: &Path) -> Outcome<Vec<(PathBuf, Vec<String>)>> {
    let entries = fs::read_dir(directory).doing(|| format!("cannot list {}", directory.display()))?;
    let mut paths = Vec::from_iter(entries.flatten().map(|entry| entry.path()));
    paths.retain(|path| {
        matches!(format_of_extension(path), Some(Format::Avro | Format::Json))
            && path.metadata().is_ok_and(|it| it.is_file() && it.len() <= MAX_SCHEMA_BYTES as u64)
    });
    paths.sort();
    if paths.len() > MAX_AVRO_FILES {
        tracing::warn!("only {MAX_AVRO_FILES} files of {} are searched for Avro types", directory.display());
        paths.truncate(MAX_AVRO_FILES);
    }
    // Data files have these extensions too.
    let types = |path: &Path| defined_avro_types(&read(path).ok()?).ok().map(Vec::from_iter);
    Ok(paths.into_iter().filter_map(|path| types(&path).map(|types| (path, types))).collect())
}

/// Returns the format that a file's extension suggests. A `.json` file may also hold Avro.
pub(crate) fn format_of_extension(file: &Path) -> Option<Format> {
    match file.extension()?.to_ascii_lowercase().to_str()? {
        "avsc" | "avro" => Some(Format::Avro),
        "proto" => Some(Format::Protobuf),
        "json" => Some(Format::Json),
        _ => None,
    }
}

pub(crate) fn read(file: &Path) -> Outcome<String> {
    let text = fs::read_to_string(file).doing(|| format!("cannot read {}", file.display()))?;
    Ok(text.trim_start_matches('\u{feff}').to_owned())
}

fn directory_of(file: &Path) -> &Path {
    file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn is_same_file(first: &Path, second: &Path) -> bool {
    matches!((first.canonicalize(), second.canonicalize()), (Ok(first), Ok(second)) if first == second)
}

fn ambiguous(name: &str, first: &Path, second: &Path) -> Failure {
    let cause = format!("both {} and {} provide {name}", first.display(), second.display());
    Failure::new(cause).escaped().next("Rename or move one of them.")
}

//! Reads a schema file together with the files that it imports.
//!
//! `docs/reference/schemas.md` describes how the files are found and named.

mod rivals;

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use lab_browse::formats::SchemaFile;
use lab_common::sorted::SortedSet;
use lab_formats::{
    Format, MAX_REFERENCES, MAX_SCHEMA_BYTES, Schema, defined_avro_types, format_of_json, needed_avro_types,
    needed_json_refs, protobuf_imports,
};

use crate::base::{
    failure::{Failure, Outcome, While},
    text::Comments,
    tls,
};

/// The most files of a directory that are searched for Avro types.
const MAX_AVRO_FILES: usize = 1000;

/// The place where files are found.
#[derive(Clone, Copy)]
pub(crate) enum Source<'a> {
    /// With the values of `--proto-path`.
    Disk(&'a [PathBuf]),
    /// The files that a user has chosen in the page, which has only their names. No path leads to the server's disk.
    Given(&'a [SchemaFile]),
}

/// Parses the schema in `file`.
pub(crate) fn load(source: Source<'_>, file: &Path) -> Outcome<Schema> {
    let search = Search::run(source, file)?;
    search.parse().map_err(|failure| search.with_missing(failure))
}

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
pub(crate) struct Search<'a> {
    source: Source<'a>,
    file: &'a Path,
    pub(crate) format: Format,
    pub(crate) text: String,
    /// The names of the direct imports.
    pub(crate) needs: Vec<String>,
    /// The directory of that file.
    root: PathBuf,
    /// The files that were found, each after those that it needs.
    pub(crate) imports: Vec<Import>,
    /// The files whose imports are being added.
    importers: Vec<PathBuf>,
    /// The names that no file provides. The registry decides whether the schema can do without them.
    missing: SortedSet<String>,
    /// The Avro files in `root` with the types that they define, once a type is needed.
    avro_files: Option<Vec<(PathBuf, Vec<String>)>>,
}

impl<'a> Search<'a> {
    pub(crate) fn run(source: Source<'a>, file: &'a Path) -> Outcome<Self> {
        let Some(format) = format_of_extension(file) else {
            return Err(Failure::usage(format!(
                "{}: expected .avsc or .avro (Avro), .proto, or .json",
                file.display()
            )));
        };
        let text = source.read(file)?;
        let mut search = Self {
            source,
            file,
            format: if format == Format::Json { format_of_json(&text).unwrap_or(format) } else { format },
            text: text.clone(),
            needs: Vec::new(),
            root: directory_of(file).to_owned(),
            imports: Vec::new(),
            importers: Vec::new(),
            missing: SortedSet::new(),
            avro_files: None,
        };
        search.needs = search.add_imports(file, &text)?;
        Ok(search)
    }

    pub(crate) fn parse(&self) -> Outcome<Schema> {
        let texts =
            self.imports.iter().map(|it| lab_formats::Reference { name: it.name.clone(), text: it.text.clone() });
        Schema::parse(self.format, &self.text, &Vec::from_iter(texts))
            .map_err(|error| Failure::usage(format!("{} is not valid: {error}", self.file.display())).escaped())
    }

    /// Adds to `failure` the first import that was not found, which is its likely cause.
    pub(crate) fn with_missing(&self, failure: Failure) -> Failure {
        match (self.missing.iter().next(), self.source) {
            (Some(name), Source::Disk(_)) if self.format == Format::Protobuf => failure.next(format!(
                "No file provides {name:?}. Name the root of the imports with --proto-path DIR, or map the start of their names with --proto-path PREFIX=DIR."
            )),
            (Some(name), Source::Disk(_)) => {
                failure.next(format!("No file beside {} provides {name:?}.", self.file.display()))
            }
            (Some(name), Source::Given(_)) => failure.next(format!("Also choose the file that provides {name:?}.")),
            (None, _) => failure,
        }
    }

    /// Adds the files that `file` imports, and returns the names of the direct ones.
    fn add_imports(&mut self, file: &Path, text: &str) -> Outcome<Vec<String>> {
        if self.importers.iter().any(|importer| self.source.is_same_file(importer, file)) {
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
        let is_known = |it: &&Import| {
            (it.name == name || self.format == Format::Avro) && self.source.is_same_file(&it.path, &path)
        };
        if let Some(known) = self.imports.iter().find(is_known) {
            return Ok(known.name.clone());
        }
        let text = self.source.read(&path)?;
        let needs = self.add_imports(&path, &text)?;
        if let Some(other) = self.imports.iter().find(|it| it.name == name) {
            return Err(ambiguous(&name, &other.path, &path));
        }
        self.imports.push(Import { name: name.clone(), path, text, needs });
        Ok(name)
    }

    /// Returns the file that provides `name` to `importer`.
    fn find(&mut self, importer: &Path, name: &str) -> Outcome<Option<PathBuf>> {
        let paths = match (self.format, self.source) {
            (Format::Avro, _) => return self.find_avro_type(name),
            (_, Source::Given(files)) => vec![self.find_given(files, name)?],
            (Format::Protobuf, _) if Path::new(name).is_absolute() => Vec::new(),
            (Format::Protobuf, Source::Disk([])) => self.roots(importer).iter().map(|root| root.join(name)).collect(),
            (Format::Protobuf, Source::Disk(roots)) => {
                roots.iter().flat_map(env::split_paths).filter_map(|root| under(&root, name)).collect()
            }
            (Format::Json, _) if name.contains(':') || name.starts_with('/') => self.json_files(importer, name),
            (Format::Json, _) => vec![directory_of(importer).join(name)],
        };

        let found = Vec::from_iter(paths.into_iter().filter(|it| self.is_importable(it, importer)));
        match self.source {
            Source::Given(_) => Ok(found.into_iter().next()),
            Source::Disk([_, ..]) if self.format == Format::Protobuf => Ok(found.into_iter().next()),
            Source::Disk(_) if found.is_empty() => self.find_by_file_name(importer, name),
            Source::Disk(_) => self.choose(importer, name, &found).map(Some),
        }
    }

    fn is_importable(&self, path: &Path, importer: &Path) -> bool {
        self.source.is_file(path) && !self.source.is_same_file(path, importer)
    }

    /// Returns the directories at which Protobuf imports may start. Like `protoc`, it begins with the working directory
    /// if that contains the schema.
    fn roots(&self, importer: &Path) -> Vec<PathBuf> {
        let own = self.root.canonicalize().unwrap_or_default();
        let working = env::current_dir().ok().filter(|it| own.starts_with(it)).map(|_| Path::new(""));
        let nearby = [self.root.as_path(), directory_of(importer)];
        working.into_iter().chain(nearby).chain(own.ancestors()).map(PathBuf::from).collect()
    }

    /// Returns the files beside `importer` whose path is an end of `url`, longest first, unless their `$id` is another.
    fn json_files(&self, importer: &Path, url: &str) -> Vec<PathBuf> {
        let ends = url.match_indices('/').map(|(at, _)| url[at..].trim_start_matches('/'));
        let id = |path: &Path| {
            let schema: serde_json::Value = serde_json::from_str(&self.source.read(path).ok()?).ok()?;
            Some(schema["$id"].as_str()?.trim_end_matches('#').to_owned())
        };
        let agrees =
            |path: &PathBuf| path.is_file() && id(path).is_none_or(|id| id.ends_with(url) || url.ends_with(&id));
        ends.map(|end| directory_of(importer).join(end)).filter(agrees).collect()
    }

    /// Returns the path of the chosen file for `name`. Chosen files have no directories, so their names must decide.
    fn find_given(&self, files: &[SchemaFile], name: &str) -> Outcome<PathBuf> {
        let is_alike = |other: &str| self.source.is_same_file(other.as_ref(), name.as_ref());
        let has_rival =
            self.format == Format::Protobuf && self.imports.iter().any(|it| it.name != name && is_alike(&it.name));
        if has_rival || files.iter().filter(|file| is_alike(&file.name)).count() > 1 {
            let failure = Failure::usage(format!("{name} has the same file name as another import or chosen file"));
            return Err(failure.escaped().next("The page cannot see directories, so use `consume --value-format`."));
        }
        Ok(name.into())
    }

    fn find_avro_type(&mut self, name: &str) -> Outcome<Option<PathBuf>> {
        if self.avro_files.is_none() {
            self.avro_files = Some(avro_files(self.source, &self.root)?);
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
fn avro_files(source: Source<'_>, directory: &Path) -> Outcome<Vec<(PathBuf, Vec<String>)>> {
    let mut paths = source.list(directory)?;
    paths.retain(|path| matches!(format_of_extension(path), Some(Format::Avro | Format::Json)));
    paths.sort();
    if paths.len() > MAX_AVRO_FILES {
        tracing::warn!("only {MAX_AVRO_FILES} files of {} are searched for Avro types", directory.display());
        paths.truncate(MAX_AVRO_FILES);
    }
    // Data files have these extensions too.
    let types = |path: &Path| defined_avro_types(&source.read(path).ok()?).ok().map(Vec::from_iter);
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

impl<'a> Source<'a> {
    fn read(self, file: &Path) -> Outcome<String> {
        match self {
            Self::Disk(_) => {
                tls::read_text(file, Comments::Slashes).doing(|| format!("cannot read {}", file.display()))
            }
            Self::Given(_) => {
                Ok(self.given(file).ok_or_else(|| Failure::usage("no schema file is chosen"))?.text.clone())
            }
        }
    }

    /// Returns the files in `directory` that are small enough to be schemas.
    fn list(self, directory: &Path) -> Outcome<Vec<PathBuf>> {
        if let Self::Given(files) = self {
            return Ok(files.iter().map(|file| PathBuf::from(&file.name)).collect());
        }
        let entries = fs::read_dir(directory).doing(|| format!("cannot list {}", directory.display()))?;
        let is_small =
            |path: &PathBuf| path.metadata().is_ok_and(|it| it.is_file() && it.len() <= MAX_SCHEMA_BYTES as u64);
        Ok(entries.flatten().map(|entry| entry.path()).filter(is_small).collect())
    }

    fn is_file(self, path: &Path) -> bool {
        match self {
            Self::Disk(_) => path.is_file(),
            Self::Given(_) => self.given(path).is_some(),
        }
    }

    fn is_same_file(self, first: &Path, second: &Path) -> bool {
        match self {
            Self::Disk(_) => matches!((first.canonicalize(), second.canonicalize()), (Ok(a), Ok(b)) if a == b),
            Self::Given(_) => first.file_name() == second.file_name(),
        }
    }

    fn given(self, path: &Path) -> Option<&'a SchemaFile> {
        let Self::Given(files) = self else { return None };
        files.iter().find(|file| self.is_same_file(Path::new(&file.name), path))
    }
}

/// Returns the path of the import `name` under `root`, which is a directory or, as for `protoc`, `PREFIX=DIR`.
fn under(root: &Path, name: &str) -> Option<PathBuf> {
    match root.to_str().and_then(|text| text.split_once('=')).filter(|_| !root.is_dir()) {
        Some((prefix, directory)) => Some(Path::new(directory).join(Path::new(name).strip_prefix(prefix).ok()?)),
        None => Some(root.join(name)),
    }
}

fn directory_of(file: &Path) -> &Path {
    file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn ambiguous(name: &str, first: &Path, second: &Path) -> Failure {
    let cause = format!("both {} and {} provide {name}", first.display(), second.display());
    Failure::new(cause).escaped().next("Rename or move one of them.")
}

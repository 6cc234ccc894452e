//! Loading a file and its imports into a descriptor pool. An import is a reference or built in, never a file on disk.

use std::collections::BTreeSet;
use std::mem;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use prost_reflect::{DescriptorPool, FileDescriptor};

use super::options::{self, Undeclared};
use super::print::{Form, Printed, print};
use super::{builtin, descriptor, guard};
use crate::error::{Error, excerpt, list};
use crate::limits::Import;

/// The most public imports of a schema and its references. `prost-reflect` follows every path through them.
const MAX_PUBLIC_IMPORTS: usize = 32;

/// The parts of a file's text that its resolved descriptor lacks.
#[derive(Default)]
pub(super) struct Omitted {
    /// The imports that are neither a reference nor built in.
    pub(super) imports: Vec<(String, Modifier)>,
    pub(super) options: Undeclared,
}

/// The word after `import`.
#[derive(Clone, Copy)]
pub(super) enum Modifier {
    None,
    Public,
    Weak,
}

struct Loader<'a> {
    references: &'a [Import<'a>],
    pool: DescriptorPool,
    /// The files that are waiting for their imports.
    importers: Vec<String>,
    public_imports: usize,
    /// The imports of any file that were not found.
    missing: BTreeSet<String>,
}

/// Returns the imports of source or of a serialized descriptor that are not built in.
pub(crate) fn imports(text: &str) -> Result<Vec<String>, Error> {
    let global = DescriptorPool::global();
    let mut file = match serialized(text) {
        Some(bytes) => descriptor::read(&bytes, &global)?,
        None => parse("", text)?,
    };
    file.dependency.retain(|name| global.get_file_by_name(name).is_none() && builtin::source(name).is_none());
    Ok(file.dependency)
}

/// Returns the resolved file, its canonical text, and what only the text has.
pub(super) fn load(text: &str, references: &[Import]) -> Result<(FileDescriptor, Printed, Omitted), Error> {
    let mut name = "default".to_owned();
    while references.iter().any(|(taken, _)| *taken == name) {
        name.push('_');
    }
    let mut loader = Loader {
        references,
        pool: DescriptorPool::new(),
        importers: Vec::new(),
        public_imports: 0,
        missing: BTreeSet::new(),
    };
    let (parsed, omitted) = loader.add(&name, text)?;
    let file = loader.pool.get_file_by_name(&name).expect("the file was added");
    let printed = print(&parsed, Form::Source)?;
    // The value of an undeclared option can be any tokens, and the stored text must parse again.
    if !omitted.options.is_empty() {
        parse(&name, &printed.text)?;
    }
    Ok((file, printed, omitted))
}

impl Omitted {
    pub(super) fn restore(&self, file: &mut FileDescriptorProto) {
        self.options.restore(file);
        for (name, modifier) in &self.imports {
            push_import(file, name.clone(), *modifier);
        }
    }
}

impl Loader<'_> {
    /// Adds source or a serialized descriptor, and returns it with names and options as written.
    fn add(&mut self, name: &str, text: &str) -> Result<(FileDescriptorProto, Omitted), Error> {
        if text.trim().is_empty() {
            return Err(Error::new("the schema is empty"));
        }
        let serialized = serialized(text);
        let from_bytes = |bytes: &[u8], pool: &DescriptorPool| {
            print(&descriptor::read(bytes, pool)?, Form::Descriptor).map(|printed| printed.text)
        };
        let mut source = match &serialized {
            Some(bytes) => from_bytes(bytes, &self.pool)?,
            None => text.to_owned(),
        };
        let mut file = parse(name, &source)?;
        self.add_imports(&file)?;
        if let Some(bytes) = &serialized {
            // Custom options can be read only once their extensions are known, and the file itself may declare them.
            let mut first_pass = self.pool.clone();
            resolve_known(&mut first_pass, &file, None, &self.missing)?;
            source = from_bytes(bytes, &first_pass)?;
            file = parse(name, &source)?;
        }
        let omitted = resolve_known(&mut self.pool, &file, serialized.is_none().then_some(&source), &self.missing)?;
        Ok((file, omitted))
    }

    fn add_imports(&mut self, file: &FileDescriptorProto) -> Result<(), Error> {
        self.public_imports += file.public_dependency.len();
        if self.public_imports > MAX_PUBLIC_IMPORTS {
            return Err(Error::new(format!("the number of public imports is over the limit of {MAX_PUBLIC_IMPORTS}")));
        }
        self.importers.push(file.name().to_owned());
        file.dependency.iter().try_for_each(|name| self.import(name))?;
        self.importers.pop();
        Ok(())
    }

    fn import(&mut self, name: &str) -> Result<(), Error> {
        if self.pool.get_file_by_name(name).is_some() {
            return Ok(());
        }
        if self.importers.iter().any(|importer| importer == name) {
            return Err(Error::new(format!("the import \"{}\" forms a cycle", excerpt(name))));
        }
        // These win over a reference, because options and the JSON mapping rely on their fields.
        if let Some(file) = DescriptorPool::global().get_file_by_name(name) {
            self.add_imports(file.file_descriptor_proto())?;
            return resolve(&mut self.pool, file.file_descriptor_proto(), None);
        }
        let reference = self.references.iter().find(|(known, _)| *known == name).map(|&(_, text)| text.to_owned());
        // An import is an error only once a type needs it. Confluent skips it too (`ProtobufSchema.toDynamicSchema`).
        let Some(text) = reference.or_else(|| builtin::source(name)) else {
            self.missing.insert(name.to_owned());
            return Ok(());
        };
        self.add(name, &text).map(drop).map_err(|error| error.in_reference(name))
    }
}

/// Source is never valid base64, because every statement has a semicolon or a brace.
fn serialized(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text.split_ascii_whitespace().collect::<String>()).ok()
}

pub(super) fn parse(name: &str, source: &str) -> Result<FileDescriptorProto, Error> {
    guard::check_source(source)?;
    let source = with_full_ranges(source);
    let mut file = protox_parse::parse(name, &source).map_err(|error| {
        let before = error.span().and_then(|span| source.as_bytes().get(..span.start));
        at_line(before.map(|bytes| bytes.iter().filter(|&&byte| byte == b'\n').count()), error)
    })?;
    // The resolver would search this list once for every error.
    file.source_code_info = None;
    guard::check_file(&file)?;
    Ok(file)
}

/// Rewrites `extensions 100 [` as `extensions 100 to 100 [`, because `protox-parse` 0.10 takes options only after `to`.
fn with_full_ranges(source: &str) -> String {
    let mut out = String::new();
    let mut copied = 0;
    let mut recent = ["", ""];
    for token in guard::tokens(source) {
        if let ["extensions" | ",", number] = recent
            && token == "["
            && number.starts_with(|c: char| c.is_ascii_digit())
        {
            let end = number.as_ptr().addr() - source.as_ptr().addr() + number.len();
            out.extend([&source[copied..end], " to ", number]);
            copied = end;
        }
        recent = [recent[1], token];
    }
    out + &source[copied..]
}

/// Adds `file` to `pool`, leaving out its `missing` imports and its undeclared options. Returns what was left out.
fn resolve_known(
    pool: &mut DescriptorPool,
    file: &FileDescriptorProto,
    source: Option<&String>,
    missing: &BTreeSet<String>,
) -> Result<Omitted, Error> {
    let mut file = file.clone();
    let imports = take_imports(&mut file, missing);
    if resolve(pool, &file, None).is_ok() {
        return Ok(Omitted { imports, options: Undeclared::default() });
    }
    // The file may declare options itself, so it is first resolved without options to find those declarations.
    let mut outline = file.clone();
    options::strip(&mut outline);
    let mut first_pass = pool.clone();
    resolve(&mut first_pass, &outline, source).map_err(|error| with_missing(&error, missing))?;
    let outline = first_pass.get_file_by_name(file.name()).expect("the file was added");
    let options = Undeclared::take(&mut file, &outline);
    resolve(pool, &file, source)?;
    Ok(Omitted { imports, options })
}

/// Names the imports that may declare an undefined type.
fn with_missing(error: &Error, missing: &BTreeSet<String>) -> Error {
    match missing.first().filter(|_| error.to_string().contains("is not defined")) {
        None => error.clone(),
        Some(name) if missing.len() == 1 => {
            Error::new(format!("{error}; the import \"{}\" needs a reference with that name", excerpt(name)))
        }
        Some(_) => {
            Error::new(format!("{error}; one of the imports {} needs a reference with that name", list(missing)))
        }
    }
}

fn take_imports(file: &mut FileDescriptorProto, names: &BTreeSet<String>) -> Vec<(String, Modifier)> {
    let public = BTreeSet::from_iter(mem::take(&mut file.public_dependency));
    let weak = BTreeSet::from_iter(mem::take(&mut file.weak_dependency));
    let mut taken = Vec::new();
    for (name, index) in mem::take(&mut file.dependency).into_iter().zip(0..) {
        let modifier = match (public.contains(&index), weak.contains(&index)) {
            (true, _) => Modifier::Public,
            (false, true) => Modifier::Weak,
            (false, false) => Modifier::None,
        };
        if names.contains(&name) {
            taken.push((name, modifier));
        } else {
            push_import(file, name, modifier);
        }
    }
    taken
}

fn push_import(file: &mut FileDescriptorProto, name: String, modifier: Modifier) {
    let index = i32::try_from(file.dependency.len()).expect("the size of a schema is limited");
    file.dependency.push(name);
    match modifier {
        Modifier::None => {}
        Modifier::Public => file.public_dependency.push(index),
        Modifier::Weak => file.weak_dependency.push(index),
    }
}

fn resolve(pool: &mut DescriptorPool, file: &FileDescriptorProto, source: Option<&String>) -> Result<(), Error> {
    let mut file = file.clone();
    file.message_type.iter_mut().for_each(interpret_packed);
    pool.add_file_descriptor_proto(file).map_err(|error| {
        let line = || {
            let locations = protox_parse::parse("", &with_full_ranges(source?)).ok()?.source_code_info?.location;
            let location = locations.into_iter().find(|location| Some(&location.path[..]) == error.path())?;
            usize::try_from(*location.span.first()?).ok()
        };
        at_line(line(), &error)
    })
}

/// Sets `packed` early, because `prost-reflect` reads it before it interprets options.
fn interpret_packed(message: &mut DescriptorProto) {
    for options in message.field.iter_mut().filter_map(|field| field.options.as_mut()) {
        let all = &mut options.uninterpreted_option;
        if let Some(index) = all.iter().position(|option| {
            guard::flag(std::slice::from_ref(option), "packed").is_some()
                && matches!(option.identifier_value(), "true" | "false")
        }) {
            options.packed = Some(all.remove(index).identifier_value() == "true");
        }
    }
    message.nested_type.iter_mut().for_each(interpret_packed);
}

fn at_line(index: Option<usize>, error: impl std::fmt::Display) -> Error {
    match index {
        Some(index) => Error::new(format!("line {}: {error}", index + 1)),
        None => Error::new(error),
    }
}

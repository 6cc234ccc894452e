//! Loading a file and its imports into a descriptor pool. An import is a reference or built in, never a file on disk.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use prost_reflect::{DescriptorPool, FileDescriptor};

use super::print::{Form, Printed, print};
use super::{builtin, descriptor, guard};
use crate::error::{Error, excerpt};
use crate::limits::Import;

/// The most public imports of a schema and its references. `prost-reflect` follows every path through them.
const MAX_PUBLIC_IMPORTS: usize = 32;

struct Loader<'a> {
    references: &'a [Import<'a>],
    pool: DescriptorPool,
    /// The files that are waiting for their imports.
    importers: Vec<String>,
    public_imports: usize,
}

/// Returns the resolved file and its canonical text.
pub(super) fn load(text: &str, references: &[Import]) -> Result<(FileDescriptor, Printed), Error> {
    let mut name = "default".to_owned();
    while references.iter().any(|(taken, _)| *taken == name) {
        name.push('_');
    }
    let mut loader = Loader { references, pool: DescriptorPool::new(), importers: Vec::new(), public_imports: 0 };
    let parsed = loader.add(&name, text)?;
    let file = loader.pool.get_file_by_name(&name).expect("the file was added");
    Ok((file, print(&parsed, Form::Source)?))
}

impl Loader<'_> {
    /// Adds source or a serialized descriptor, and returns it with names and options as written.
    fn add(&mut self, name: &str, text: &str) -> Result<FileDescriptorProto, Error> {
        if text.trim().is_empty() {
            return Err(Error::new("the schema is empty"));
        }
        // Source is never valid base64, because every statement has a semicolon or a brace.
        let serialized = STANDARD.decode(text.split_ascii_whitespace().collect::<String>()).ok();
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
            resolve(&mut first_pass, &file, None)?;
            source = from_bytes(bytes, &first_pass)?;
            file = parse(name, &source)?;
        }
        resolve(&mut self.pool, &file, serialized.is_none().then_some(&source))?;
        Ok(file)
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
        let missing = || Error::new(format!("the import \"{}\" needs a reference with that name", excerpt(name)));
        let text = reference.or_else(|| builtin::source(name)).ok_or_else(missing)?;
        self.add(name, &text).map(drop).map_err(|error| error.in_reference(name))
    }
}

fn parse(name: &str, source: &str) -> Result<FileDescriptorProto, Error> {
    guard::check_source(source)?;
    let mut file = protox_parse::parse(name, source).map_err(|error| {
        let before = error.span().and_then(|span| source.as_bytes().get(..span.start));
        at_line(before.map(|bytes| bytes.iter().filter(|&&byte| byte == b'\n').count()), error)
    })?;
    // The resolver would search this list once for every error.
    file.source_code_info = None;
    guard::check_file(&file)?;
    Ok(file)
}

fn resolve(pool: &mut DescriptorPool, file: &FileDescriptorProto, source: Option<&String>) -> Result<(), Error> {
    let mut file = file.clone();
    file.message_type.iter_mut().for_each(interpret_packed);
    pool.add_file_descriptor_proto(file).map_err(|error| {
        let line = || {
            let locations = protox_parse::parse("", source?).ok()?.source_code_info?.location;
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

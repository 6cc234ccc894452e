//! Registers a schema file, after the files that it imports.
//!
//! An import's subject is its name, as with Confluent's `DefaultReferenceSubjectNameStrategy`.

use std::path::Path;

use lab_formats::{Format, Schema, format_of_json};

use crate::{
    base::failure::{Failure, Outcome, While},
    cli::print,
    registry::{
        client::{Client, Reference},
        files::{Import, Search, format_of_extension, read},
    },
};

/// Registers the schema in `file` under `subject`, and returns its ID.
pub(super) fn register(registry: &Client, subject: &str, file: &Path) -> Outcome<i32> {
    let name = file.display();
    let Some(format) = format_of_extension(file) else {
        return Err(Failure::usage(format!("{name}: expected .avsc or .avro (Avro), .proto, or .json")));
    };
    let text = read(file)?;
    let format = if format == Format::Json { format_of_json(&text).unwrap_or(format) } else { format };
    let mut search = Search::new(format, file);
    let needs = search.add_imports(file, &text)?;
    let registered = register_imports(registry, &search, &text)
        .and_then(|versions| Ok(registry.register_with(subject, format, &text, &select(&versions, &needs))?));
    let registered = registered.doing(|| format!("cannot register {name} under {subject}"));
    registered.map_err(|failure| match search.missing.iter().next() {
        Some(missing) => failure.next(format!("No file beside {name} provides {missing:?}.")),
        None => failure,
    })
}

/// Registers the files that the schema `text` imports, and returns a reference to each.
fn register_imports(registry: &Client, search: &Search, text: &str) -> Outcome<Vec<Reference>> {
    if search.imports.is_empty() {
        return Ok(Vec::new());
    }
    // A mistake in one file must not leave the others registered.
    let texts = search.imports.iter().map(|it| lab_formats::Reference { name: it.name.clone(), text: it.text.clone() });
    Schema::parse(search.format, text, &Vec::from_iter(texts)).map_err(|error| Failure::new(error.to_string()))?;
    let mut registered = Vec::new();
    for Import { name, path, text, needs } in &search.imports {
        let references = select(&registered, needs);
        let failed = || format!("its import {} was rejected", path.display());
        registry.register_with(name, search.format, text, &references).doing(failed)?;
        // Older registries respond to a registration only with the ID.
        let version = registry.look_up(name, search.format, text, &references).doing(failed)?.version;
        print::note(&format!("{} is version {version} of subject {name}", path.display()));
        registered.push(Reference { name: name.clone(), subject: name.clone(), version });
    }
    Ok(registered)
}

fn select(registered: &[Reference], names: &[String]) -> Vec<Reference> {
    names.iter().filter_map(|name| registered.iter().find(|it| it.name == *name)).cloned().collect()
}

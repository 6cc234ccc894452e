//! Registers a command's schema files, after the files that they import.
//!
//! An import's subject is its name, as with Confluent's `DefaultReferenceSubjectNameStrategy`.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use lab_formats::Schema;

use crate::{
    base::failure::{Failure, Outcome, While},
    cli::print,
    client::records::Encoder,
    registry::{
        client::{Client, Reference},
        files::{Import, Search, Source},
    },
};

/// The schema files of the keys and the values, which are valid but not registered yet.
#[derive(Default)]
pub(in crate::cli) struct NewSchemas<'a>(Vec<NewSchema<'a>>);

struct NewSchema<'a> {
    /// The index of its encoder: 0 for the keys, and 1 for the values.
    index: usize,
    registry: Arc<Client>,
    subject: String,
    file: &'a Path,
    search: Search<'a>,
}

impl<'a> NewSchemas<'a> {
    /// Reads `file` with its imports, and returns its schema.
    pub(super) fn add(
        &mut self,
        index: usize,
        registry: Arc<Client>,
        subject: String,
        file: &'a Path,
        proto_paths: &'a [PathBuf],
    ) -> Outcome<Schema> {
        let new = NewSchema { index, registry, subject, file, search: Search::run(Source::Disk(proto_paths), file)? };
        let schema = new.explain(new.search.parse())?;
        self.0.push(new);
        Ok(schema)
    }

    pub(in crate::cli) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Registers the schemas, and gives their IDs to the `encoders` of keys and of values.
    pub(in crate::cli) fn register(self, encoders: &mut [Option<Encoder>; 2]) -> Outcome {
        // The rejection of the second schema must not leave the first one registered.
        for new in self.0.iter().skip(1) {
            new.explain(new.check_compatible())?;
        }

        for new in &self.0 {
            let registered = new.explain(new.register())?;
            if let Some(Encoder::Registered { id, schema, .. }) = &mut encoders[new.index] {
                *id = registered;
                *schema = new.registry.schema(registered).doing(|| format!("cannot get schema {registered}"))?;
                schema.unchecked_declarations().iter().for_each(|note| print::note(note));
            }
        }
        Ok(())
    }
}

impl NewSchema<'_> {
    fn explain<T>(&self, outcome: Outcome<T>) -> Outcome<T> {
        let outcome = outcome.doing(|| format!("cannot register {} under {}", self.file.display(), self.subject));
        outcome.map_err(|failure| self.search.with_missing(failure))
    }

    /// Fails if the registry reports that it would reject the schema. It cannot test one whose imports it lacks.
    fn check_compatible(&self) -> Outcome {
        let Self { registry, subject, search, .. } = self;
        let mut versions = Vec::new();
        for Import { name, text, needs, .. } in &search.imports {
            let Ok(found) = registry.look_up(name, search.format, text, &select(&versions, needs)) else {
                return Ok(());
            };
            versions.push(Reference { name: name.clone(), subject: name.clone(), version: found.version });
        }

        // An earlier version can be registered again, even if it is incompatible with the latest.
        let references = select(&versions, &search.needs);
        if registry.look_up(subject, search.format, &search.text, &references).is_err()
            && let Ok(Err(reasons)) = registry.test(subject, search.format, &search.text, &references)
        {
            return Err(Failure::new(format!("it is incompatible with an earlier schema: {}", reasons.join("; "))));
        }
        Ok(())
    }

    fn register(&self) -> Outcome<i32> {
        let Self { registry, subject, search, .. } = self;
        let versions = register_imports(registry, search)?;
        Ok(registry.register_with(subject, search.format, &search.text, &select(&versions, &search.needs))?)
    }
}

/// Registers the files that the schema imports, and returns a reference to each.
fn register_imports(registry: &Client, search: &Search<'_>) -> Outcome<Vec<Reference>> {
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

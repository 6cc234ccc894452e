//! References from one schema to others, and their resolution.

use lab_common::sorted::SortedSet;
use lab_formats::MAX_REFERENCES;
use serde::{Deserialize, Serialize};

/// A version of a subject that a schema uses. `name` is the Avro type, Protobuf import or JSON Schema `$ref`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Reference {
    pub(crate) name: String,
    pub(crate) subject: String,
    pub(crate) version: i32,
}

/// Returns every schema that `references` lead to, each after those that it needs.
///
/// `find` returns the text and the references of one schema. `error` makes an error from a message.
pub(super) fn resolve<E>(
    references: &[Reference],
    mut find: impl FnMut(&Reference) -> Result<(String, Vec<Reference>), E>,
    error: fn(String) -> E,
) -> Result<Vec<lab_formats::Reference>, E> {
    enum Step {
        Find(Reference),
        Add(lab_formats::Reference),
    }
    let (mut seen, mut resolved) = (SortedSet::new(), Vec::new());
    let mut steps: Vec<Step> = references.iter().rev().cloned().map(Step::Find).collect();
    while let Some(step) = steps.pop() {
        match step {
            Step::Add(reference) => resolved.push(reference),
            Step::Find(reference) if seen.contains(&reference) => {}
            Step::Find(_) if seen.len() == MAX_REFERENCES => {
                return Err(error(format!("the schema refers to more than {MAX_REFERENCES} others")));
            }
            Step::Find(reference) => {
                let (text, needed) = find(&reference)?;
                steps.push(Step::Add(lab_formats::Reference { name: reference.name.clone(), text }));
                steps.extend(needed.into_iter().rev().map(Step::Find));
                seen.insert(reference);
            }
        }
    }
    Ok(resolved)
}

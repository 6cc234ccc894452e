//! The calls that check, register and delete a schema.

use lab_browse::{
    Done,
    schemas::{CheckSchema, CopyVersion, DeleteSchema, RegisterSchema, SchemaCheck, Verdict, Version},
};
use lab_formats::{Format, Schema};
use lab_schema::Direction;

use super::{Loaded, brief, missing};
use crate::{
    base::failure::{Failure, Outcome},
    cluster::browse::{Routes, Session},
    registry::client::{Client, ClientError, Reference},
};

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(copy).call(check).call(register).call(delete)
}

fn copy(session: &mut Session, CopyVersion { subject, version }: CopyVersion) -> Outcome<RegisterSchema> {
    let Loaded { version, text, .. } = Loaded::load(session.required_registry()?, &subject, version)?;
    let references = brief(&version).references;
    Ok(RegisterSchema { subject, schema_type: version.format.name().into(), text, references })
}

fn check(session: &mut Session, CheckSchema(request): CheckSchema) -> Outcome<SchemaCheck> {
    let registry = session.required_registry()?;
    let (format, references) = parts(&request)?;
    let subject = &request.subject;
    let schema = registry.parse_text(format, &request.text, &references).map_err(rejected)?;
    let mut warnings = schema.unchecked_declarations();
    warnings.extend(match registry.current_alias(subject) {
        Ok(alias) => alias.map(|other| format!("This subject is an alias, so the schema is registered under {other}.")),
        Err(error) => Some(format!("It is unknown whether this subject is an alias of another: {error}")),
    });
    let versions = match registry.versions(subject) {
        Err(error) if error.is_not_found() => Vec::new(),
        versions => versions?,
    };
    let Some(&latest) = versions.last() else { return Ok(SchemaCheck { verdict: Verdict::First, warnings }) };
    let verdict = match registry.look_up(subject, format, &request.text, &references) {
        Ok(known) => Verdict::Known(known.version),
        Err(error) if !error.is_not_found() => return Err(rejected(error)),
        Err(_) => match registry.test(subject, format, &request.text, &references).map_err(rejected)? {
            Ok(()) => {
                warnings.extend(risks(registry, subject, &schema, latest)?);
                Verdict::Compatible(registry.compatibility(subject)?.to_string())
            }
            Err(reasons) => Verdict::Incompatible(reasons),
        },
    };
    Ok(SchemaCheck { verdict, warnings })
}

/// Describes how `schema` and the latest version can fail to read each other's data, where the level requires that they
/// can. The lab's own rules find these risks, because Confluent's registry reports none.
fn risks(registry: &Client, subject: &str, schema: &Schema, latest: i32) -> Outcome<Vec<String>> {
    let Ok(stored) = Loaded::load(registry, subject, latest)?.schema else {
        return Ok(vec![format!("The lab cannot parse version {latest}, so only the registry has compared it.")]);
    };
    let policy = registry.policy(subject)?;
    let mut all = Vec::new();
    for direction in registry.compatibility(subject)?.directions() {
        let (risks, reader, writer) = match direction {
            Direction::Backward => {
                (schema.risks_with(&stored, policy), "The new schema".into(), format!("version {latest}"))
            }
            Direction::Forward => {
                (stored.risks_with(schema, policy), format!("Version {latest}"), "the new schema".into())
            }
        };
        all.extend(risks.iter().map(|risk| format!("{reader} may not read all data written with {writer}: {risk}")));
    }
    Ok(all)
}

fn register(session: &mut Session, request: RegisterSchema) -> Outcome<Version> {
    let registry = session.required_registry()?;
    let (format, references) = parts(&request)?;
    let id = registry.register_with(&request.subject, format, &request.text, &references).map_err(rejected)?;
    // Older registries respond to a registration only with the ID.
    let version = registry.look_up(&request.subject, format, &request.text, &references);
    let unknown = |error| Failure::new(format!("the schema has the ID {id}, but its version is unknown: {error}"));
    Ok(brief(&version.map_err(unknown)?))
}

fn delete(session: &mut Session, request: DeleteSchema) -> Outcome<Done> {
    let registry = session.required_registry()?;
    check_subject(&request.subject)?;
    // The registry would delete the other subject (`AliasFilter`).
    if let Some(other) = registry.current_alias(&request.subject)? {
        let cause = format!("nothing was deleted, because {:?} is an alias of {other:?}", request.subject);
        return Err(Failure::usage(cause)
            .next("Remove the alias from its configuration first, or delete that subject by its own name."));
    }

    for (index, path) in request.paths().iter().enumerate() {
        let deleted = registry.delete(path);
        // The permanent delete completes a soft delete that was made earlier.
        if request.is_permanent && index == 0 && deleted.as_ref().is_err_and(ClientError::is_not_found) {
            continue;
        }
        deleted.map_err(|error| match index {
            _ if error.is_not_found() => missing(format!("such version of the subject {:?}", request.subject))(error),
            0 => rejected(error),
            _ => rejected(error).next("The schema stays soft-deleted."),
        })?;
    }
    Ok(Done { command: request.command(&session.connection()) })
}

fn parts(request: &RegisterSchema) -> Outcome<(Format, Vec<Reference>)> {
    check_subject(&request.subject)?;
    let format = request.schema_type.parse().map_err(|error: lab_formats::Error| Failure::usage(error.to_string()))?;
    let reference = |it: &lab_browse::schemas::Reference| Reference {
        name: it.name.clone(),
        subject: it.subject.clone(),
        version: it.version,
    };
    Ok((format, request.references.iter().map(reference).collect()))
}

/// An empty name would turn the request into one for another path.
fn check_subject(subject: &str) -> Outcome {
    if subject.is_empty() { Err(Failure::usage("the subject has no name")) } else { Ok(()) }
}

/// Converts an error that may be the user's rather than the registry's.
fn rejected(error: ClientError) -> Failure {
    if error.is_general { error.into() } else { Failure::usage(error.message).escaped() }
}

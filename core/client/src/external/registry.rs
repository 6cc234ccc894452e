//! A model of a schema registry: it gives each schema an id, and checks a subject's new version against its latest.

use lab_runtime::{trace::PipelineEvent, view::SchemaView};

use super::{
    Effects,
    protocol::Response,
    schema::{Compatibility, Schema},
};

#[derive(Clone, Debug)]
pub(super) struct Registry {
    pub(super) compatibility: Compatibility,
    versions: Vec<Version>,
}

#[derive(Clone, Debug)]
struct Version {
    subject: String,
    number: u32,
    /// The schema's id. Equal schemas have the same id under all subjects.
    id: u32,
    schema: Schema,
}

impl Registry {
    pub(super) fn new(compatibility: Compatibility) -> Self {
        Self { compatibility, versions: Vec::new() }
    }

    /// Registers `schema` under `subject`, and returns a response with the schema's id. A schema that is new to the
    /// subject becomes the subject's next version. The response is an error if the schema is incompatible with the
    /// subject's latest version.
    pub(super) fn register(&mut self, subject: String, schema: Schema, effects: &mut Effects) -> Response {
        let mut own = self.versions.iter().filter(|version| version.subject == subject);
        if let Some(known) = own.clone().find(|version| version.schema == schema) {
            return Response::Schema { id: known.id, schema };
        }
        let latest = own.next_back();
        if let Some(Err(why)) = latest.map(|latest| self.compatibility.check(&latest.schema, &schema)) {
            let error = format!("SerializationException: the schema is incompatible: {why}");
            effects.events.push(PipelineEvent::SchemaRejected { subject, why });
            return Response::Error(error);
        }
        let number = latest.map_or(1, |latest| latest.number + 1);
        let next_id = self.versions.iter().map(|version| version.id + 1).max().unwrap_or(1);
        let id = self.versions.iter().find(|version| version.schema == schema).map_or(next_id, |version| version.id);
        effects.events.push(PipelineEvent::SchemaRegistered { subject: subject.clone(), version: number, id });
        effects.is_change = true;
        self.versions.push(Version { subject, number, id, schema: schema.clone() });
        Response::Schema { id, schema }
    }

    pub(super) fn lookup(&self, id: u32) -> Response {
        match self.versions.iter().find(|version| version.id == id) {
            Some(version) => Response::Schema { id, schema: version.schema.clone() },
            None => Response::Error(format!("SerializationException: there is no schema with id {id}")),
        }
    }

    pub(super) fn view(&self) -> Vec<SchemaView> {
        let view = |it: &Version| SchemaView {
            id: it.id,
            subject: it.subject.clone(),
            version: it.number,
            fields: it.schema.to_string(),
        };
        self.versions.iter().map(view).collect()
    }
}

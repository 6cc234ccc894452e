//! The options that describe the records which `chaos` feeds, and the Schema Registry that they may need.

use std::sync::Arc;

use bytes::Bytes;
use clap::Args;
use lab_grader::{Chaos, Field, Serializer};

use crate::{
    base::failure::{Failure, Outcome},
    cli::{
        produce::header,
        schemas::{RegistryArgs, SchemaArgs},
    },
    client::records::Encoder,
    grading::wall_ms,
    registry::{Listener, Registry, client::Client},
    testing::TestCluster,
};

pub(super) const DEFAULT_TEMPLATE: &str = "{id}";

#[derive(Debug, Args)]
pub(super) struct InputArgs {
    // The help cannot show `{n}`, which clap replaces with a line break.
    /// Value of the input records, in which {id} stands for the record's unique ID, {uuid} for the same ID as a UUID,
    /// n in braces for it as a number, and {ms} for the Unix time
    #[arg(long, default_value = DEFAULT_TEMPLATE, value_name = "TEMPLATE", conflicts_with = "observe")]
    pub(super) value: String,
    /// Key of the input records, with the same placeholders
    #[arg(long, default_value = DEFAULT_TEMPLATE, value_name = "TEMPLATE", requires = "input", conflicts_with = "observe")]
    pub(super) key: String,
    /// Add a header to every input record, with the same placeholders. May be repeated
    #[arg(long, value_name = "NAME=TEMPLATE", value_parser = header, requires = "input", conflicts_with = "observe")]
    pub(super) header: Vec<(String, String)>,
    #[command(flatten)]
    schemas: SchemaArgs,
    /// Give the program a temporary Schema Registry, in SCHEMA_REGISTRY_URL [default: if the input has a schema]
    #[arg(long)]
    schema_registry: bool,
    /// Use this Schema Registry instead. $KAFKA_LAB_SCHEMA_REGISTRY_USER_INFO may hold USER:PASSWORD
    #[arg(long, value_name = "URL", conflicts_with = "schema_registry")]
    schema_registry_url: Option<String>,
}

/// The registry of all runs.
pub(super) struct SharedRegistry {
    pub(super) client: Arc<Client>,
    /// A temporary registry has a cluster of its own, which no fault hits.
    _temporary: Option<(Registry, TestCluster)>,
}

impl InputArgs {
    /// Returns `chaos` with the key and the value of its input records, and the registry if there is one.
    pub(super) fn prepare(&self, chaos: &Chaos) -> Outcome<(Chaos, Option<SharedRegistry>)> {
        let topic = chaos.input.as_deref().unwrap_or_default();
        let mut registry = None;
        let (mut encoders, new_schemas) =
            self.schemas.encoders(topic, || Ok(Some(registry.insert(self.registry()?).client.clone())))?;
        if registry.is_none() && (self.schema_registry || self.schema_registry_url.is_some()) {
            registry = Some(self.registry()?);
        }

        // A template that does not match its schema must not leave that schema registered.
        let trial = self.with_fields(chaos, encoders.clone());
        trial.contents(trial.first_number(wall_ms()), wall_ms()).map_err(Failure::usage)?;
        new_schemas.register(&mut encoders)?;
        Ok((self.with_fields(chaos, encoders), registry))
    }

    fn with_fields(&self, chaos: &Chaos, [key, value]: [Option<Encoder>; 2]) -> Chaos {
        let field = |template: &str, encoder: Option<Encoder>| Field {
            template: template.into(),
            serializer: encoder.map(|it| Arc::new(it) as _),
        };
        Chaos { key: field(&self.key, key), value: field(&self.value, value), ..chaos.clone() }
    }

    fn registry(&self) -> Outcome<SharedRegistry> {
        if let Some(url) = &self.schema_registry_url {
            return Ok(SharedRegistry { client: Arc::new(RegistryArgs::client_at(url)?), _temporary: None });
        }

        let cluster = TestCluster::start()?;
        let handle = cluster.handle().clone();
        let registry = Listener::bind("127.0.0.1:0", Vec::new())?.start(None, move || handle.target())?;
        let client = Arc::new(Client::new(registry.url(), None)?);
        Ok(SharedRegistry { client, _temporary: Some((registry, cluster)) })
    }
}

impl Serializer for Encoder {
    fn serialize(&self, text: &str) -> Result<Bytes, String> {
        self.encode(text.as_bytes(), &mut Vec::new())
    }
}

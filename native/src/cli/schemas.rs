//! The options with which `produce`, `consume` and `attach` find a Schema Registry and choose schemas.
//!
//! `SCHEMA_REGISTRY_URL` and `SCHEMA_REGISTRY_USER_INFO` belong to other programs, and may lead to production. They are
//! never used while `KAFKA_LAB_DIR` is set, as inside `dev`. Select a cluster of `up --dir DIR` with `--dir`, because
//! its address alone does not lead to its registry.

mod files;

use std::{cell::LazyCell, path::PathBuf, sync::Arc};

use clap::Args;
use lab_browse::{formats::DataFormat, records::Schemas};
use lab_formats::Format;

use self::files::NewSchemas;
use super::{Bootstrap, DEV_BOOTSTRAP, formats::FormatArgs, print, selection::is_selected_by_environment};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        http_login::HttpLogin,
    },
    client::records::Encoder,
    cluster::supervisor::credentials::Service,
    registry::client::Client,
};

/// The variables of the lab's own commands.
const OWN_URL: &str = "KAFKA_LAB_SCHEMA_REGISTRY_URL";
pub(super) const OWN_USER_INFO: &str = "KAFKA_LAB_SCHEMA_REGISTRY_USER_INFO";
/// The variables that `dev` and `practice run` remove, because inherited values belong to another cluster.
pub(super) const OWN_VARIABLES: [&str; 2] = [OWN_URL, OWN_USER_INFO];
/// The variables of other programs, which may lead to a production registry. `dev` and `practice run` set the first.
pub(super) const SHARED_URL: &str = "SCHEMA_REGISTRY_URL";
pub(super) const SHARED_USER_INFO: &str = "SCHEMA_REGISTRY_USER_INFO";

#[derive(Clone, Debug, Args)]
pub(super) struct RegistryArgs {
    /// The Schema Registry for Avro, Protobuf and JSON Schema. $KAFKA_LAB_SCHEMA_REGISTRY_USER_INFO may hold
    /// USER:PASSWORD [default: the registry of the selected cluster of up or dev, else $KAFKA_LAB_SCHEMA_REGISTRY_URL,
    /// else $SCHEMA_REGISTRY_URL with $KAFKA_LAB_BOOTSTRAP, or if --bootstrap names another cluster]
    #[arg(long, value_name = "URL")]
    schema_registry_url: Option<String>,
}

pub(super) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

impl RegistryArgs {
    pub(super) fn is_given(&self) -> bool {
        self.schema_registry_url.is_some()
    }

    pub(super) fn client_at(url: &str) -> Outcome<Client> {
        Client::new(url, user_info_for(url).as_deref())
    }

    /// Returns the schemas that may decode a record unless `--schemas` says otherwise.
    pub(super) fn default_schemas(&self) -> Schemas {
        if self.is_given() { Schemas::Shared } else { Schemas::Topic }
    }

    /// Returns a client of the registry that belongs to the selected cluster, and prints an address that came from the
    /// environment. Call it only if the command uses a registry.
    pub(super) fn client(&self, bootstrap: &Bootstrap) -> Outcome<Option<Arc<Client>>> {
        let local = bootstrap.local_cluster();
        let local_url = local.as_ref().and_then(|file| file.schema_registry.as_ref());
        let client = match (&self.schema_registry_url, local_url, variable(OWN_URL)) {
            (Some(url), ..) if Some(url) != local_url => Self::client_at(url)?,
            (Some(url), ..) | (None, Some(url), _) => {
                let login = generated_login(bootstrap)?.map(|login| login.user_info().to_owned());
                let is_secured = local.as_ref().is_some_and(|file| file.secure);
                Client::new(url, login.or_else(|| user_info_for(url).filter(|_| is_secured)).as_deref())?
            }
            (None, None, Some(url)) => {
                let client = Client::new(&url, variable(OWN_USER_INFO).as_deref());
                announced(client.map_err(|failure| failure.next(format!("Correct {OWN_URL}.")))?, OWN_URL)
            }
            (None, None, None) => {
                // A script that sets both variables means them to belong together.
                let is_paired =
                    bootstrap.bootstrap.is_none() && bootstrap.dir.is_none() && variable(DEV_BOOTSTRAP).is_some();
                let is_foreign =
                    (is_paired || bootstrap.bootstrap.is_some() && local.is_none()) && !is_selected_by_environment();
                return Ok(of_other_programs(is_foreign).map(Arc::new));
            }
        };
        Ok(Some(Arc::new(client)))
    }
}

/// Returns the registry's login, if the command uses a client file that a secured cluster has generated.
pub(super) fn generated_login(bootstrap: &Bootstrap) -> Outcome<Option<HttpLogin>> {
    let file = bootstrap.client_config()?.filter(|file| Service::Registry.password_file(file).exists());
    file.map(|file| Service::Registry.login(&file)).transpose()
}

/// Returns the failure of a command for which `what` needs a registry, but that has none.
pub(super) fn missing(what: &str) -> Failure {
    Failure::usage(format!("{what} needs a Schema Registry"))
        .next(format!("Pass --schema-registry-url, set {OWN_URL}, or start the cluster with --schema-registry."))
}

/// Returns the credentials for the URL of `--schema-registry-url`.
fn user_info_for(url: &str) -> Option<String> {
    // Credentials that were set together with another URL belong to that registry.
    let is_other =
        |other: String| !other.split(',').any(|it| it.trim().trim_end_matches('/') == url.trim_end_matches('/'));
    let of = |url_name, name| variable(name).filter(|_| !variable(url_name).is_some_and(is_other));
    let is_inherited = is_selected_by_environment();
    of(OWN_URL, OWN_USER_INFO).or_else(|| of(SHARED_URL, SHARED_USER_INFO).filter(|_| !is_inherited))
}

/// Returns the registry of `SCHEMA_REGISTRY_URL` if the cluster `is_foreign`: named by its address, and not the lab's.
/// Otherwise nothing suggests that the two belong together.
fn of_other_programs(is_foreign: bool) -> Option<Client> {
    let url = variable(SHARED_URL)?;
    let user_info = variable(OWN_USER_INFO).or_else(|| variable(SHARED_USER_INFO));
    let why = match is_foreign.then(|| Client::new(&url, user_info.as_deref())) {
        Some(Ok(client)) => return Some(announced(client, SHARED_URL)),
        // Other programs may accept a list or a bare host.
        Some(Err(failure)) => failure.cause().to_owned(),
        None => "it may belong to another cluster; pass --schema-registry-url to use it".into(),
    };
    print::note(&format!("{SHARED_URL} is ignored: {why}"));
    None
}

fn announced(client: Client, source: &str) -> Client {
    print::note(&format!("using the Schema Registry at {}, from {source}", client.url()));
    client
}

#[derive(Clone, Debug, Args)]
pub(super) struct SchemaArgs {
    /// Encode each value, given as JSON, with the latest schema of this subject
    #[arg(long, value_name = "SUBJECT")]
    value_subject: Option<String>,
    /// Register this .avsc, .proto or .json file under --value-subject or TOPIC-value, and encode values with it
    #[arg(long, value_name = "FILE")]
    value_schema: Option<PathBuf>,
    /// Encode values with the schema that has this ID
    #[arg(long, value_name = "ID", conflicts_with_all = ["value_subject", "value_schema"])]
    value_schema_id: Option<i32>,
    /// Like --value-subject, for keys
    #[arg(long, value_name = "SUBJECT")]
    key_subject: Option<String>,
    /// Like --value-schema, for keys
    #[arg(long, value_name = "FILE")]
    key_schema: Option<PathBuf>,
    /// Like --value-schema-id, for keys
    #[arg(long, value_name = "ID", conflicts_with_all = ["key_subject", "key_schema"])]
    key_schema_id: Option<i32>,
    #[command(flatten)]
    formats: FormatArgs,
}

/// The options for the keys, or those for the values.
struct PartArgs<'a> {
    /// `key` or `value`.
    name: &'static str,
    subject: &'a Option<String>,
    file: &'a Option<PathBuf>,
    id: Option<i32>,
    format: &'a Option<DataFormat>,
    message: &'a Option<String>,
}

impl SchemaArgs {
    /// Returns the encoders of keys and of values, and the schema files that they need. Nothing is registered yet, so
    /// that the caller can first try the encoders on its other arguments. `find_registry` is called only if one is needed.
    pub(super) fn encoders(
        &self,
        topic: &str,
        find_registry: impl FnOnce() -> Outcome<Option<Arc<Client>>>,
    ) -> Outcome<([Option<Encoder>; 2], NewSchemas<'_>)> {
        let registry = LazyCell::new(find_registry);
        let mut encoders = [None, None];
        let mut new_schemas = NewSchemas::default();
        for (index, part) in self.parts().iter().enumerate() {
            let PartArgs { name, subject, file, id, format, message } = *part;
            if !part.uses_registry()? {
                if format.as_ref().is_some_and(|format| *format != DataFormat::Auto) {
                    encoders[index] = Some(Encoder::Chosen(self.formats.codec(name, format, message)?));
                }
                continue;
            }

            let registry = (*registry).clone()?.ok_or_else(|| missing(&format!("the schema of the {name}s")))?;
            let subject = subject.clone().unwrap_or_else(|| format!("{topic}-{name}"));
            let (id, schema) = match file {
                Some(file) => {
                    let schema = new_schemas.add(index, registry, subject, file, &self.formats.proto_path)?;
                    (Encoder::UNREGISTERED, schema)
                }
                None => {
                    let latest = || registry.version(&subject, None).doing(|| format!("cannot get subject {subject}"));
                    let id = id.map_or_else(|| latest().map(|version| version.id), Ok)?;
                    (id, registry.schema(id).doing(|| format!("cannot get schema {id}"))?)
                }
            };
            if message.is_some() && schema.format() == Format::Protobuf {
                schema.check_message(message.as_deref()).doing(|| format!("--{name}-message"))?;
            }
            encoders[index] = Some(Encoder::Registered { id, schema, message: message.clone() });
        }
        Ok((encoders, new_schemas))
    }

    fn parts(&self) -> [PartArgs<'_>; 2] {
        [
            PartArgs {
                name: "key",
                subject: &self.key_subject,
                file: &self.key_schema,
                id: self.key_schema_id,
                format: &self.formats.key_format,
                message: &self.formats.key_message,
            },
            PartArgs {
                name: "value",
                subject: &self.value_subject,
                file: &self.value_schema,
                id: self.value_schema_id,
                format: &self.formats.value_format,
                message: &self.formats.value_message,
            },
        ]
    }
}

impl PartArgs<'_> {
    /// Whether the part is encoded with a registered schema. Fails if its options contradict each other.
    fn uses_registry(&self) -> Outcome<bool> {
        let part = self.name;
        let names_schema = self.subject.is_some() || self.file.is_some() || self.id.is_some();
        match (self.format.as_ref().unwrap_or(&DataFormat::Auto), names_schema) {
            (DataFormat::Auto, false) if self.message.is_some() => {
                Err(Failure::usage(format!("--{part}-message needs a schema, such as that of --{part}-subject")))
            }
            (DataFormat::Auto, true) | (DataFormat::Registry, _) => Ok(true),
            (_, false) => Ok(false),
            (other, true) => Err(Failure::usage(format!("--{part}-format {} uses no registered schema", other.name()))
                .next("Pass either the format or the schema.")),
        }
    }
}

//! A connector's settings, under the names that Kafka Connect gives them (`ConnectorConfig`, `SinkConnectorConfig`).

use serde::{Deserialize, Serialize};

use super::{Stage, convert::Converter, transform::parse_transforms};

pub(in crate::client) const CONNECTOR_SETTINGS: [&str; 9] = [
    "snapshot.mode",
    "tasks.max",
    "errors.deadletterqueue.context.headers.enable",
    "errors.deadletterqueue.topic.name",
    "errors.tolerance",
    "transforms",
    "value.converter.schemas.enable",
    "value.converter",
    "connector",
];

const STRING_CONVERTER: &str = "org.apache.kafka.connect.storage.StringConverter";
const JSON_CONVERTER: &str = "org.apache.kafka.connect.json.JsonConverter";
const MAX_TASKS: usize = 1000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(in crate::client::application) struct ConnectorConfig {
    /// The connector's name, or `None` if the application is not one of its tasks.
    pub name: Option<String>,
    is_json: bool,
    schemas_enable: bool,
    /// The transformations as text, which [`Self::set`] has validated.
    transforms: String,
    /// Whether `errors.tolerance` is `all`.
    pub tolerates_errors: bool,
    pub dead_letter: Option<String>,
    /// Whether headers on a dead letter give its origin and its error.
    pub has_error_headers: bool,
    pub tasks_max: usize,
    /// Whether a source without a stored position first copies the table's existing rows.
    pub takes_snapshot: bool,
}

impl Default for ConnectorConfig {
    /// Returns Connect's defaults, with the converter of its `connect-distributed.properties`.
    fn default() -> Self {
        Self {
            name: None,
            is_json: true,
            schemas_enable: true,
            transforms: String::new(),
            tolerates_errors: false,
            dead_letter: None,
            has_error_headers: false,
            tasks_max: 1,
            takes_snapshot: true,
        }
    }
}

impl ConnectorConfig {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn get(&self, name: &str) -> String {
        match name {
            "connector" => self.name.clone().unwrap_or_default(),
            "value.converter" => if self.is_json { "JsonConverter" } else { "StringConverter" }.into(),
            "value.converter.schemas.enable" => self.schemas_enable.to_string(),
            "transforms" => self.transforms.clone(),
            "errors.tolerance" => if self.tolerates_errors { "all" } else { "none" }.into(),
            "errors.deadletterqueue.topic.name" => self.dead_letter.clone().unwrap_or_default(),
            "errors.deadletterqueue.context.headers.enable" => self.has_error_headers.to_string(),
            "tasks.max" => self.tasks_max.to_string(),
            "snapshot.mode" => if self.takes_snapshot { "initial" } else { "no_data" }.into(),
            _ => String::new(),
        }
    }

    /// Sets `name`, which is one of [`CONNECTOR_SETTINGS`].
    pub(crate) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let expected = |what: &str| format!("{name}={value}: expected {what}");
        let choice = |yes: &str, no: &str| {
            (value == yes || value == no).then_some(value == yes).ok_or_else(|| expected(&format!("{yes} or {no}")))
        };
        let text = Some(value.to_owned()).filter(|text| !text.is_empty());
        match name {
            "connector"
                if value.len() > 64 || !value.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) =>
            {
                return Err(expected("a name of at most 64 letters, digits, -, _ and ."));
            }
            "connector" => self.name = text,
            "value.converter" if [JSON_CONVERTER, STRING_CONVERTER].contains(&value) => {
                self.is_json = value == JSON_CONVERTER;
            }
            "value.converter" => self.is_json = choice("JsonConverter", "StringConverter")?,
            "value.converter.schemas.enable" => self.schemas_enable = choice("true", "false")?,
            "transforms" => {
                let texts: Vec<String> = parse_transforms(value)?.into_iter().map(|(text, _)| text).collect();
                self.transforms = texts.join(" | ");
            }
            "errors.tolerance" => self.tolerates_errors = choice("all", "none")?,
            "errors.deadletterqueue.topic.name" => self.dead_letter = text,
            "errors.deadletterqueue.context.headers.enable" => self.has_error_headers = choice("true", "false")?,
            "tasks.max" => {
                let count = value.parse().ok().filter(|count| (1..=MAX_TASKS).contains(count));
                self.tasks_max = count.ok_or_else(|| expected(&format!("a number from 1 to {MAX_TASKS}")))?;
            }
            _ => self.takes_snapshot = choice("initial", "no_data")?,
        }
        Ok(())
    }

    /// Returns the stages before the connector's own processors, each with its text. A sink converts and then
    /// transforms (`WorkerSinkTask`), and a source does the reverse (`AbstractWorkerSourceTask`).
    pub(crate) fn stages(&self, is_sink: bool) -> Vec<(String, Stage)> {
        if self.name.is_none() {
            return Vec::new();
        }
        let transforms = parse_transforms(&self.transforms).unwrap_or_default();
        let mut stages: Vec<_> = transforms.into_iter().map(|(text, it)| (text, Stage::Transform(it))).collect();
        let (text, converter) = match self.schemas_enable {
            _ if !self.is_json => ("StringConverter".into(), Converter::String),
            has_schemas => (format!("JsonConverter schemas.enable={has_schemas}"), Converter::Json { has_schemas }),
        };
        if is_sink {
            stages.insert(0, (text, Stage::Deserialize(converter)));
        } else {
            stages.push((text, Stage::Serialize(converter)));
        }
        stages
    }
}

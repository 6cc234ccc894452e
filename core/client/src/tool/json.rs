//! The JSON documents that list partitions: `{"version": 1, "partitions": [{"topic": "orders", "partition": 0, ...}]}`. Types
//! are strict and unknown fields are ignored, as in Kafka (`org.apache.kafka.server.util.json.DecodeJson`).

use lab_common::{id::TopicPartition, sorted::SortedSet};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use super::{
    cluster::{Stop, failed},
    host::Host,
};

/// The most objects and values in a file, as counted by their punctuation. Parsed JSON can take 80 times the size of its
/// text, so a limit on the file's size does not suffice.
const MAX_OBJECTS: usize = 200_000;
const MAX_VALUES: usize = 2_000_000;

/// The unparsed JSON input of a tool, such as a reassignment plan. It comes from a file or directly from the command
/// line.
#[derive(Clone, Debug, Default)]
pub(super) struct Document {
    /// The name by which error messages refer to this document: the file name, or `the argument` for inline JSON.
    origin: String,
    text: String,
}

/// An element of the `partitions` array in a tool's JSON input, such as one reassignment or one record deletion.
pub(super) trait Entry: DeserializeOwned {
    /// The error message that Kafka's tool prints if the JSON document lists the same partition twice.
    const DUPLICATE: &'static str;

    fn partition(&self) -> TopicPartition;
}

#[derive(Deserialize)]
struct Partitions<T> {
    version: Option<i32>,
    partitions: Vec<T>,
}

impl Document {
    /// Loads the JSON document that a flag's `argument` specifies. If the argument starts with `{`, it is the JSON
    /// itself. Otherwise it is the name of a file, which is read through `host`.
    pub(super) fn load(argument: &str, host: &dyn Host) -> Result<Self, String> {
        // With `"$(cat FILE)"`, the shell passes on the file's byte order mark.
        let inline = argument.trim_start_matches('\u{feff}');
        if inline.trim_start().starts_with('{') {
            return Ok(Self { origin: "the argument".into(), text: inline.into() });
        }
        let text = host.read(argument)?;
        if text.matches('{').count() > MAX_OBJECTS || text.matches([',', '[']).count() > MAX_VALUES {
            return Err(format!(
                "{argument} has more than {MAX_OBJECTS} objects or {MAX_VALUES} values. Split the file."
            ));
        }
        Ok(Self { origin: argument.into(), text })
    }

    /// Parses the document's `partitions` array into entries of type `T`. Fails if the JSON is invalid, its `version`
    /// is not 1, or a partition is listed twice.
    pub(super) fn partitions<T: Entry>(&self) -> Result<Vec<T>, Stop> {
        let parsed: Partitions<T> = match self.parse() {
            Ok(parsed) => parsed,
            Err(why) => return failed(format!("Invalid JSON in {}: {why}", self.origin)),
        };
        if let Some(version) = parsed.version.filter(|version| *version != 1) {
            return failed(format!("Not supported version field value {version}"));
        }
        let mut seen = SortedSet::new();
        match parsed.partitions.iter().map(T::partition).find(|partition| !seen.insert(partition.clone())) {
            Some(partition) => failed(format!("{}: {partition}", T::DUPLICATE)),
            None => Ok(parsed.partitions),
        }
    }

    /// Parses a document that lists topics instead: `{"version": 1, "topics": [{"topic": "orders"}]}`.
    pub(super) fn topics(&self) -> Result<Vec<String>, Stop> {
        let invalid = |why: &str| format!("Invalid JSON in {}: {why}", self.origin);
        let value: Value = serde_json::from_str(&self.text).or_else(|error| failed(invalid(&self.explain(&error))))?;
        if let Some(version) = value.get("version").filter(|version| version.as_i64() != Some(1)) {
            return failed(format!("Not supported version field value {version}"));
        }

        let name = |entry: &Value| entry["topic"].as_str().map(str::to_owned);
        let names = value["topics"].as_array().and_then(|all| all.iter().map(name).collect());
        names.map_or_else(|| failed(invalid(r#"expected {"topics": [{"topic": "NAME"}, ...]}"#)), Ok)
    }

    fn parse<T: Entry>(&self) -> Result<Partitions<T>, String> {
        // Serde would also take an array for a struct.
        let value: Value = serde_json::from_str(&self.text).map_err(|error| self.explain(&error))?;
        if !value.is_object() {
            return Err("expected an object with a `partitions` array".into());
        }
        if let Some(index) = value["partitions"].as_array().and_then(|all| all.iter().position(|one| !one.is_object()))
        {
            return Err(format!("element {} of `partitions` is not an object", index + 1));
        }
        serde_json::from_str(&self.text).map_err(|error| self.explain(&error))
    }

    /// Returns the parser's error message, with Rust type names replaced by JSON terms. For a syntax error, adds the
    /// text found at that position.
    fn explain(&self, error: &serde_json::Error) -> String {
        let message = error.to_string().replace("expected i32", "expected a 32-bit integer");
        let message = message.replace("expected i64", "expected a 64-bit integer").replace("a sequence", "an array");
        let line = self.text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or_default();
        let rest = line.as_bytes().get(error.column().saturating_sub(1)..).unwrap_or_default();
        let found: String = String::from_utf8_lossy(rest).trim_end().chars().take(20).collect();
        match found.chars().next().filter(|_| error.is_syntax()) {
            None => message,
            Some('/' | '#') => format!("{message}: JSON has no comments"),
            Some(first) if !first.is_ascii() => format!("{message}, found the character U+{:04X}", u32::from(first)),
            Some(_) => format!("{message}, found `{found}`"),
        }
    }
}

/// Quotes and escapes `text` as a JSON string.
pub(super) fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

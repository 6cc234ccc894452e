//! Decides whether a topic uses a schema, from the subjects under which the schema is registered.
//!
//! A prefix alone proves nothing: Java's `LongSerializer`, among others, also writes a zero byte and a positive number.

use lab_browse::{dead_letter::original_topic, records::Schemas};

use super::{Role, record::Headers};
use crate::registry::client::{Client, ClientError};

/// The number of a record's original topics that count. Each costs requests to the registry.
const MAX_ORIGINS: usize = 4;

/// The subjects whose schemas may decode one key or value.
pub(super) struct Subjects<'a> {
    registry: &'a Client,
    /// The record's topic, and those that it came from.
    topics: Vec<&'a str>,
    role: Role,
    schemas: Schemas,
}

impl<'a> Subjects<'a> {
    pub(super) fn new(
        registry: &'a Client,
        topic: &'a str,
        headers: &'a Headers<'_>,
        role: Role,
        schemas: Schemas,
    ) -> Self {
        let mut topics = vec![topic];
        for origin in headers.iter().filter_map(original_topic) {
            if topics.len() <= MAX_ORIGINS && !topics.contains(&origin) {
                topics.push(origin);
            }
        }
        // Kafka's internal topics have formats of their own.
        let schemas = if schemas == Schemas::Shared && topic.starts_with("__") { Schemas::Topic } else { schemas };
        Self { registry, topics, role, schemas }
    }

    /// Whether the bytes are meant to have a schema, so that an unknown ID is an error.
    pub(super) fn expects_schema(&self) -> Result<bool, ClientError> {
        if self.schemas == Schemas::Any {
            return Ok(true);
        }
        for topic in &self.topics {
            if self.registry.has_subject(&format!("{topic}-"), |subject| is_of_topic(subject, topic, self.role))? {
                return Ok(true);
            }
        }
        self.has_alias(|_| Ok(true))
    }

    /// Whether subjects that name no topic count.
    pub(super) fn includes_shared(&self) -> bool {
        self.schemas == Schemas::Shared
    }

    /// Whether one of these subjects has the schema `id`.
    pub(super) fn include(&self, id: i32) -> Result<bool, ClientError> {
        let is_included = |subject: &str| {
            // `RecordNameStrategy` uses a record's full name, which has no hyphen.
            (self.includes_shared() && !subject.contains('-'))
                || self.topics.iter().any(|topic| is_of_topic(subject, topic, self.role))
        };
        Ok(self.schemas == Schemas::Any
            || self.registry.is_under(id, is_included)?
            || self.has_alias(|aliased| self.registry.is_under(id, |subject| subject == aliased))?)
    }

    /// Whether the subject of one of the topics is an alias for a subject that `test` accepts.
    fn has_alias(&self, test: impl Fn(&str) -> Result<bool, ClientError>) -> Result<bool, ClientError> {
        for topic in &self.topics {
            if let Some(aliased) = self.registry.alias(&format!("{topic}-{}", self.role.name()))?
                && test(&aliased)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Whether `TopicNameStrategy` or `TopicRecordNameStrategy` gives `subject` to the keys or the values of `topic`.
fn is_of_topic(subject: &str, topic: &str, role: Role) -> bool {
    match subject.strip_prefix(topic).and_then(|rest| rest.strip_prefix('-')) {
        Some(name @ ("key" | "value")) => name == role.name(),
        // A record's name has no hyphen, so `orders-eu-value` belongs to another topic than `orders`.
        Some(name) => !name.contains('-'),
        None => false,
    }
}

//! A record that the user is composing.

use lab_browse::{
    json::pretty,
    produce::{Acks, Payload, Produce},
    records::{Content, Format, Record, SchemaRef},
    topics::Topic,
};

use super::format::size;

/// The largest key or value that can be edited.
pub(crate) const MAX_EDITED_BYTES: usize = 1 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Encoding {
    #[default]
    Text,
    Hex,
    Null,
    Schema(SchemaRef),
}

/// A key, a value or a header's value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Part {
    pub encoding: Encoding,
    pub text: String,
    /// The Protobuf message type, or an empty string for the schema's first.
    pub message: String,
}

impl Part {
    fn new(encoding: Encoding, text: &str) -> Self {
        Self { encoding, text: text.into(), message: String::new() }
    }

    /// Returns the part that produces `content` again, in a field that keeps the control characters in `allowed`.
    fn of(content: Option<&Content>, allowed: &str) -> Self {
        let Some(content) = content else { return Self::new(Encoding::Null, "") };
        let is_editable = !content.text.chars().any(|c| c.is_control() && !allowed.contains(c));
        match (&content.schema, content.format) {
            (Some(schema), Format::Json) if content.problem.is_none() => {
                let text = if allowed.is_empty() { content.text.clone() } else { pretty(&content.text) };
                let encoding = Encoding::Schema(SchemaRef { message: None, ..schema.clone() });
                Self { encoding, text, message: schema.message.clone().unwrap_or_default() }
            }
            (_, Format::Text | Format::Json) if is_editable && content.size > 0 => {
                Self::new(Encoding::Text, &content.text)
            }
            _ => Self::new(Encoding::Hex, &content.hex),
        }
    }

    fn payload(&self) -> Payload {
        match &self.encoding {
            Encoding::Text => Payload::Text(self.text.clone()),
            Encoding::Hex => Payload::Hex(self.text.clone()),
            Encoding::Null => Payload::Null,
            Encoding::Schema(schema) => {
                let message = Some(self.message.trim().to_owned()).filter(|message| !message.is_empty());
                Payload::Schema { id: schema.id, json: self.text.clone(), message }
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Draft {
    /// The key, which is null if it is empty and not hexadecimal.
    pub key: Part,
    pub value: Part,
    pub headers: Vec<(String, Part)>,
    pub partition: Option<i32>,
    /// Whether `partition` is that of the edited record, and so applies only until the key changes.
    pub is_partition_inherited: bool,
    pub acks: Acks,
}

impl Draft {
    /// Returns an empty record that uses the topic's schemas.
    pub(crate) fn new(topic: &Topic) -> Self {
        let part = |schema: &Option<SchemaRef>| Part::new(schema.clone().map_or(Encoding::Text, Encoding::Schema), "");
        Self { key: part(&topic.key_schema), value: part(&topic.value_schema), ..Self::default() }
    }

    /// Returns a copy of `record`, or the reason why the page does not have all of it.
    pub(crate) fn of(record: &Record, topic: &Topic) -> Result<Self, String> {
        let headers = record.headers.iter().filter_map(|(_, value)| value.as_ref());
        let mut contents = record.key.iter().chain(&record.value).chain(headers);
        if contents.any(|content| content.is_truncated) || record.headers.len() < record.header_count {
            return Err(format!(
                "This record is too large to edit here, where a key or value may have {}. Export it, and send it with \
                 kafka-lab produce --input json.",
                size(MAX_EDITED_BYTES as i64)
            ));
        }
        let mut key = Part::of(record.key.as_ref(), "");
        if key.encoding == Encoding::Null {
            key.encoding = Encoding::Text;
        }
        let mut value = Part::of(record.value.as_ref(), "\n\t");
        // Plain JSON in a topic with a schema is usually edited to repair it.
        let lacks_schema = record.value.as_ref().is_some_and(|it| it.problem.is_some() && it.format == Format::Json);
        if let Some(schema) = topic.value_schema.clone().filter(|_| lacks_schema && value.encoding == Encoding::Text) {
            value = Part::new(Encoding::Schema(schema), &pretty(&value.text));
        }
        let headers = record.headers.iter().map(|(name, it)| (name.clone(), Part::of(it.as_ref(), ""))).collect();
        // The original producer may not have used murmur2, and a key's records must stay in one partition.
        Ok(Self {
            key,
            value,
            headers,
            partition: Some(record.partition),
            is_partition_inherited: true,
            acks: Acks::All,
        })
    }

    pub(crate) fn set_key(&mut self, key: Part) {
        if std::mem::take(&mut self.is_partition_inherited) {
            self.partition = None;
        }
        self.key = key;
    }

    pub(crate) fn request(&self, topic: &str) -> Produce {
        let has_key = !self.key.text.is_empty() || self.key.encoding == Encoding::Hex;
        let is_used = |(name, value): &&(String, Part)| !name.is_empty() || *value != Part::default();
        Produce {
            topic: topic.into(),
            partition: self.partition,
            key: if has_key { self.key.payload() } else { Payload::Null },
            value: self.value.payload(),
            headers: self.headers.iter().filter(is_used).map(|(name, it)| (name.clone(), it.payload())).collect(),
            acks: self.acks,
        }
    }
}

#[cfg(test)]
mod tests {
    use lab_runtime::live::to_hex;
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    fn text(text: &str) -> Option<Content> {
        Some(Content { size: text.len(), text: text.into(), hex: to_hex(text.as_bytes()), ..Content::default() })
    }

    #[test]
    fn a_copy_keeps_what_a_text_field_would_change() {
        let headers = vec![("a".into(), None), ("a".into(), text("x\ny"))];
        let mut record = Record { key: text(""), value: text("1\r\n"), headers, header_count: 2, ..Record::default() };
        let request = Draft::of(&record, &Topic::default()).unwrap().request("t");
        assert_eq!([request.key, request.value], [Payload::Hex(String::new()), Payload::Hex("310d0a".into())]);
        assert_eq!(request.headers, [("a".into(), Payload::Null), ("a".into(), Payload::Hex("780a79".into()))]);
        record.header_count = 3;
        assert!(Draft::of(&record, &Topic::default()).is_err());
    }
}

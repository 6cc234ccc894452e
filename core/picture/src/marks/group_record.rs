//! Readable tiles for the binary records of `__consumer_offsets`.

use lab_runtime::view::RecordView;

pub(super) const TOPIC: &str = "__consumer_offsets";

/// Returns the key and value to draw: the partition and offset of an offset commit (`OffsetCommitKey`,
/// `OffsetCommitValue`), or else the group whose state the record holds.
pub(super) fn labels(record: &RecordView) -> (Option<String>, String) {
    let mut key = Fields(record.key.as_deref().unwrap_or_default());
    let is_commit = matches!(key.number(2), Some(0 | 1));
    let group = key.text();
    if !is_commit {
        return (group.map(Into::into), "State".into());
    }

    let topic = key.text();
    let partition = topic.zip(key.number(4)).map(|(topic, index)| format!("{topic}-{index}"));
    let offset = record.value.get(2..).and_then(|after_version| Fields(after_version).number(8));
    (partition, offset.map_or_else(|| "Offset".into(), |offset| offset.to_string()))
}

/// The unread part of a key or value. The view holds it as text, in which only ASCII bytes are certain to be intact.
struct Fields<'a>(&'a str);

impl<'a> Fields<'a> {
    fn take(&mut self, length: usize) -> Option<&'a str> {
        let (field, rest) = std::mem::take(&mut self.0).split_at_checked(length).filter(|it| it.0.is_ascii())?;
        self.0 = rest;
        Some(field)
    }

    fn number(&mut self, length: usize) -> Option<u64> {
        Some(self.take(length)?.bytes().fold(0, |number, byte| (number << 8) | u64::from(byte)))
    }

    fn text(&mut self) -> Option<&'a str> {
        let length = self.number(2)?;
        self.take(length as usize)
    }
}

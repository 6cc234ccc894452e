//! The IDs of the records that `chaos` feeds: how they appear in an input, and how they are found in an output.

use bytes::Bytes;
use lab_protocol::wire::batch::Record;

use super::Traffic;

const PREFIX: &str = "chaos-";
/// The start of a version 4 UUID, up to its variant. The other 15 digits are the record's number.
const UUID_PREFIX: &str = "00000000-0000-4000-8";

/// The part of an output record that identifies its input.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Identity {
    #[default]
    Key,
    Header(String),
    /// The ID occurs anywhere in the key, the value or a header.
    Value,
}

impl Identity {
    /// Returns the part that must equal an input's ID, if there is one such part.
    pub(in crate::round) fn of(&self, record: &Record) -> Option<Bytes> {
        match self {
            Self::Key => record.key.clone(),
            Self::Header(name) => record.headers.iter().rfind(|header| header.key == *name)?.value.clone(),
            Self::Value => None,
        }
    }
}

pub(super) fn id(number: u64) -> String {
    format!("{PREFIX}{number}")
}

/// Returns the value of the input record with this number.
pub(super) fn fill(template: &str, number: u64, wall_ms: i64) -> String {
    let uuid = format!("{UUID_PREFIX}{:03x}-{:012x}", number >> 48, number & 0xffff_ffff_ffff);
    template
        .replace("{id}", &id(number))
        .replace("{n}", &number.to_string())
        .replace("{uuid}", &uuid)
        .replace("{ms}", &wall_ms.to_string())
}

/// Returns the number of each `{id}` and `{uuid}` in `bytes`.
fn numbers_in(bytes: &[u8]) -> Vec<u64> {
    let text = String::from_utf8_lossy(bytes);
    let in_id = |rest: &str| rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok();
    let in_uuid = |rest: &str| u64::from_str_radix(&rest.get(..16)?.replace('-', ""), 16).ok();
    let ids = text.split(PREFIX).skip(1).filter_map(in_id);
    ids.chain(text.split(UUID_PREFIX).skip(1).filter_map(in_uuid)).collect()
}

impl Traffic {
    fn input_numbered(&self, number: u64) -> Option<usize> {
        self.inputs.get(id(number).as_bytes())?.first().copied()
    }

    /// Returns each input whose ID occurs in any of `parts`, once.
    pub fn inputs_named_in(&self, parts: &[&[u8]]) -> Vec<usize> {
        let mut inputs = Vec::new();
        for input in parts.iter().flat_map(|part| numbers_in(part)).filter_map(|number| self.input_numbered(number)) {
            if !inputs.contains(&input) {
                inputs.push(input);
            }
        }
        inputs
    }

    pub(super) fn inputs_named_by(&self, record: &Record) -> Vec<usize> {
        let headers = record.headers.iter().map(|header| &header.value);
        let parts = [&record.key, &record.value].into_iter().chain(headers).filter_map(Option::as_deref);
        self.inputs_named_in(&parts.collect::<Vec<_>>())
    }

    /// Returns the inputs that a line of `--check` names. Only there does a bare `{n}` count as an ID.
    pub(super) fn inputs_in_line(&self, line: &[u8]) -> Vec<usize> {
        match str::from_utf8(line).ok().and_then(|text| text.parse().ok()) {
            Some(number) => Vec::from_iter(self.input_numbered(number)),
            None => self.inputs_named_in(&[line]),
        }
    }

    /// Returns the inputs whose output is `record`.
    pub fn sources_of(&self, record: &Record) -> Vec<usize> {
        if self.identity == Identity::Value {
            return self.inputs_named_by(record);
        }
        Vec::from_iter(self.identity.of(record).and_then(|id| self.inputs.get(&id)?.first().copied()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_or_uuid_is_found_wherever_the_template_puts_it() {
        let number = 179_868_000_000_017;
        let value = fill(r#"{"order":"{id}","user":"{uuid}","n":{n},"at":{ms}}"#, number, 5);
        let uuid = "00000000-0000-4000-8000-a396c83f1811";
        assert_eq!(value, format!(r#"{{"order":"chaos-{number}","user":"{uuid}","n":{number},"at":5}}"#));
        assert_eq!(numbers_in(value.as_bytes()), [number, number]);
        assert_eq!(numbers_in(b"\xffchaos-12,chaos-3x chaos- 00000000-0000-4000-8\xff"), [12, 3]);
    }
}

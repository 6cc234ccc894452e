//! The IDs of the records that `chaos` feeds: how they appear in an input, and how they are found in an output.

use std::{fmt, ops::Range, sync::Arc};

use bytes::Bytes;
use lab_common::{hash::child_seed, order::Order};
use lab_protocol::wire::batch::Record;

use super::{MAX_INPUTS, Traffic};

const PREFIX: &str = "chaos-";
/// The start of a version 4 UUID, up to its variant. The other 15 digits are the record's number.
const UUID_PREFIX: &str = "00000000-0000-4000-8";
/// The numbers of a run with `--check`. They have 15 digits, so JavaScript holds them exactly, and no other value in a
/// row is taken for one.
const UNIQUE_NUMBERS: Range<u64> = 100_000_000_000_000..1_000_000_000_000_000;
/// How many of those one run may use.
const NUMBERS_PER_RUN: u64 = 5 * MAX_INPUTS as u64;

/// The first number of a run with a [`Serializer`]. In a binary format, the byte after an ID may look like a digit, so
/// all IDs have the same length. They still fit into 32 bits.
pub(super) const FIRST_OF_FIXED_LENGTH: u64 = 100_000_001;

/// Converts the text of a key or value to its bytes. An error is a predicate, such as "does not match schema 7".
pub trait Serializer: fmt::Debug + Send + Sync {
    fn serialize(&self, text: &str) -> Result<Bytes, String>;
}

/// The key or the value of the input records.
#[derive(Clone, Debug, Default)]
pub struct Field {
    pub template: String,
    pub serializer: Option<Arc<dyn Serializer>>,
}

impl Field {
    /// Whether it contains its record's ID.
    pub(crate) fn has_id(&self) -> bool {
        ["{id}", "{n}", "{uuid}"].iter().any(|placeholder| self.template.contains(placeholder))
    }

    pub(super) fn bytes(&self, number: u64, wall_ms: i64) -> Result<Bytes, String> {
        let text = fill(&self.template, number, wall_ms);
        match &self.serializer {
            Some(serializer) => serializer.serialize(&text).map_err(|why| format!("{text:.200} {why}")),
            None => Ok(text.into()),
        }
    }
}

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

/// Returns the number of the first input of a run whose IDs must differ from those of all other runs.
pub(super) fn first_number(salt: u64, wall_ms: i64) -> u64 {
    let runs = (UNIQUE_NUMBERS.end - UNIQUE_NUMBERS.start) / NUMBERS_PER_RUN;
    UNIQUE_NUMBERS.start + child_seed(salt, wall_ms.unsigned_abs()) % runs * NUMBERS_PER_RUN + 1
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

/// Returns the number of each `{id}` and `{uuid}` in `bytes`, of at most `max_digits`.
fn numbers_in(bytes: &[u8], max_digits: usize) -> Vec<u64> {
    let text = String::from_utf8_lossy(bytes);
    let in_id = |rest: &str| rest[..rest.bytes().take(max_digits).take_while(u8::is_ascii_digit).count()].parse().ok();
    text.split(PREFIX).skip(1).filter_map(in_id).chain(uuid_numbers_in(&text)).collect()
}

fn uuid_numbers_in(text: &str) -> impl Iterator<Item = u64> {
    let in_uuid = |rest: &str| u64::from_str_radix(&rest.get(..16)?.replace('-', ""), 16).ok();
    text.split(UUID_PREFIX).skip(1).filter_map(in_uuid)
}

impl Traffic {
    /// Returns the headers of the input with this index.
    pub(crate) fn headers_of(&self, record: usize, wall_ms: i64) -> Vec<(&str, String)> {
        let number = self.first_number + record as u64;
        self.headers.iter().map(|(name, template)| (name.as_str(), fill(template, number, wall_ms))).collect()
    }

    fn input_numbered(&self, number: u64) -> Option<usize> {
        self.inputs.get(id(number).as_bytes())?.first().copied()
    }

    /// Returns each input whose ID occurs in any of `parts`, once.
    pub(crate) fn inputs_named_in(&self, parts: &[&[u8]]) -> Vec<usize> {
        let max_digits = if self.first_number > 1 { self.first_number.to_string().len() } else { usize::MAX };
        let mut inputs = Vec::new();
        for input in
            parts.iter().flat_map(|part| numbers_in(part, max_digits)).filter_map(|number| self.input_numbered(number))
        {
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

    /// Returns the input of each ID in a line of `--check`, sorted. Only there does a bare `{n}` count as an ID.
    pub(super) fn inputs_in_line(&self, line: &[u8]) -> Vec<usize> {
        let text = String::from_utf8_lossy(line);
        // This also finds the number in an `{id}`.
        let decimal = text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse::<u64>().ok());
        let numbers = decimal.chain(uuid_numbers_in(&text)).filter(|number| UNIQUE_NUMBERS.contains(number));
        let mut inputs: Vec<usize> = numbers.filter_map(|number| self.input_numbered(number)).collect();
        inputs.order_by(Ord::cmp);
        inputs
    }

    /// Returns the inputs whose output is `record`.
    pub(crate) fn sources_of(&self, record: &Record) -> Vec<usize> {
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
        assert_eq!(numbers_in(value.as_bytes(), 15), [number, number]);
        assert_eq!(numbers_in(b"\x1echaos-1000000012", 9), [FIRST_OF_FIXED_LENGTH]);
        assert_eq!(numbers_in(b"\xffchaos-12,chaos-3x chaos- 00000000-0000-4000-8\xff", 9), [12, 3]);
    }

    #[test]
    fn runs_that_begin_together_or_in_a_row_share_no_id() {
        let mut firsts = [first_number(1, 1000), first_number(2, 1000), first_number(1, 1001)];
        firsts.sort_unstable();
        assert!(firsts.windows(2).all(|pair| pair[1] - pair[0] > MAX_INPUTS as u64), "{firsts:?}");
        assert!(firsts.iter().all(|first| first.to_string().len() == 15), "{firsts:?}");
    }
}

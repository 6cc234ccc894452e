//! The conditions and templates of processors, such as `value>0 and key=ana` and `paid {value}`.

use std::cmp::Ordering;

/// The maximum length, in bytes, of the text that a `Template` may produce, such as a record's new value. It is twice
/// the default of `max.request.size`.
const MAX_TEXT_BYTES: usize = 2 << 20;

/// A property of the record that is being processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Key,
    Value,
    Topic,
    Partition,
    Offset,
    Id,
    Attempt,
    Joined,
    /// The Nth whitespace-separated word of the record's value, where the first word is number 1.
    Word(usize),
}

impl Field {
    fn parse(name: &str) -> Result<Self, String> {
        let word = name.strip_prefix("word").and_then(|number| number.parse().ok()).filter(|number| *number > 0);
        Ok(match (name, word) {
            ("key", _) => Self::Key,
            ("value", _) => Self::Value,
            ("topic", _) => Self::Topic,
            ("partition", _) => Self::Partition,
            ("offset", _) => Self::Offset,
            ("id", _) => Self::Id,
            ("attempt", _) => Self::Attempt,
            ("joined", _) => Self::Joined,
            (_, Some(number)) => Self::Word(number),
            _ => {
                return Err(format!(
                    "a record has no field {name:?}; it has key, value, word1, word2, ..., topic, partition, offset, id, \
                     attempt and joined"
                ));
            }
        })
    }
}

/// A text with placeholders, such as `paid {value}`, from which a processor builds a record's new key, value or
/// timestamp. Each `{field}` placeholder stands for a property of the record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Template {
    /// The template's `{field}` placeholders in order, each paired with the literal text that precedes it.
    pub(super) fields: Vec<(String, Field)>,
    pub(super) tail: String,
}

impl Template {
    pub(super) fn parse(mut text: &str) -> Result<Self, String> {
        let mut fields = Vec::new();
        while let Some((literal, rest)) = text.split_once('{') {
            let (name, rest) = rest.split_once('}').ok_or("a { is not closed")?;
            fields.push((literal.to_owned(), Field::parse(name)?));
            text = rest;
        }
        Ok(Self { fields, tail: text.into() })
    }

    /// Returns the template's text, with each `{field}` placeholder replaced by the result of `get`. Returns `None` if
    /// the text exceeds `MAX_TEXT_BYTES` after a replacement.
    pub(super) fn render(&self, get: &dyn Fn(Field) -> String) -> Option<String> {
        let mut text = String::new();
        for (literal, field) in &self.fields {
            text.push_str(literal);
            text.push_str(&get(*field));
            if text.len() > MAX_TEXT_BYTES {
                return None;
            }
        }
        Some(text + &self.tail)
    }
}

/// A test on a record's fields, such as `value>0 and key=ana`, stored as a list of (field, operator, literal)
/// comparisons. The condition is true if all of its comparisons are true, or if the list is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Condition(pub(super) Vec<(Field, &'static str, String)>);

/// The comparison operators of a condition. `~` means "contains". The parser takes the first match, so `<=` must come
/// before `<`, and `>=` before `>`.
const OPERATORS: [&str; 8] = ["!=", "!~", "<=", ">=", "=", "~", "<", ">"];

impl Condition {
    /// Parses a condition from the `words` of its text. Each comparison, such as `value>0`, is one word, and the word
    /// `and` separates the comparisons.
    pub(super) fn parse(words: &[&str]) -> Result<Self, String> {
        let comparison = |words: &[&str]| {
            let usage =
                || format!("{:?} is not a condition; write one such as value>0, without spaces", words.join(" "));
            let [text] = words else { return Err(usage()) };
            let (name, rest) = text.split_at(text.find(['!', '<', '>', '=', '~']).ok_or_else(usage)?);
            let operator = OPERATORS.into_iter().find(|it| rest.starts_with(it)).ok_or_else(usage)?;
            let literal = &rest[operator.len()..];
            if literal.starts_with(['=', '\'', '‘', '“']) {
                return Err(format!("{text}: compare with one = and no quotes, as in key=ana"));
            }
            if operator.starts_with(['<', '>']) && decimal(literal).is_none() {
                return Err(format!("{text}: {operator} compares numbers"));
            }
            Ok((Field::parse(name)?, operator, literal.to_owned()))
        };
        words.split(|word| *word == "and").map(comparison).collect::<Result<_, _>>().map(Self)
    }

    pub(super) fn holds(&self, get: &dyn Fn(Field) -> String) -> bool {
        self.0.iter().all(|(field, operator, literal)| compare(&get(*field), operator, literal))
    }

    /// Evaluates the condition for a record of which only the `topic` is known. Returns `None` if the result depends on
    /// the record's other fields.
    pub(super) fn for_topic(&self, topic: &str) -> Option<bool> {
        let mut on_topic = self.0.iter().filter(|(field, ..)| *field == Field::Topic);
        let is_decided = on_topic.clone().count() == self.0.len();
        let holds = on_topic.all(|(_, operator, literal)| compare(topic, operator, literal));
        (!holds || is_decided).then_some(holds)
    }
}

fn compare(text: &str, operator: &str, literal: &str) -> bool {
    let order = || Some(decimal(text)?.cmp(&decimal(literal)?));
    match operator {
        "=" => text == literal,
        "!=" => text != literal,
        "~" => text.contains(literal),
        "!~" => !text.contains(literal),
        "<" => order().is_some_and(Ordering::is_lt),
        "<=" => order().is_some_and(Ordering::is_le),
        ">" => order().is_some_and(Ordering::is_gt),
        _ => order().is_some_and(Ordering::is_ge),
    }
}

/// Parses a decimal number and returns it multiplied by 1000, so `-12.50` gives -12500. Digits after the third decimal
/// place are ignored. Returns `None` if `text` is not a number or is out of range.
pub(super) fn decimal(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let is_number = whole.parse::<i64>().is_ok() && fraction.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| format!("{whole}{fraction:0<3.3}").parse().ok()).flatten()
}

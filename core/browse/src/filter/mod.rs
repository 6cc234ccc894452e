//! The language that selects records: plain text, or conditions on keys, headers and JSON fields.

mod meaning;
mod parse;

use std::{cmp::Ordering, fmt, ops::Range};

use memchr::{memchr2_iter, memmem};

use crate::{
    dead_letter::{DeadLetter, binary_number},
    json,
    records::State,
    time::{self, Clock},
};

/// Filters with their meanings, for help texts.
pub const EXAMPLES: &[(&str, &str)] = &[
    ("honey", "Text in the key, the value or a header, in any case"),
    ("key == ord-17", "One key"),
    ("value.total_cents >= 1000 and value.status != PAID", "Fields of a JSON or decoded value"),
    ("value.items[*].sku contains oat", "Any element of an array"),
    ("header.source == web or not header.source exists", "Headers"),
    ("cause contains Timeout and original.partition == 0", "Dead letters, also by original.topic or original.offset"),
    ("value == null", "Tombstones"),
    ("state == aborted", "Records of aborted transactions"),
    ("timestamp >= -2h and timestamp < -1h", "A period, given by ages or by times such as 2026-01-31T10:38"),
    ("size > 100000", "Large records"),
];

/// Returns `text` as a string of the filter language.
pub fn literal(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A record as a filter sees it.
pub trait Fields {
    fn partition(&self) -> i32;
    fn offset(&self) -> i64;
    fn timestamp(&self) -> i64;
    fn state(&self) -> State;
    /// Returns the stored size of the key and the value together.
    fn size(&self) -> usize;
    /// Returns the key, as JSON if a schema decodes it.
    fn key(&self) -> Option<&[u8]>;
    /// Returns the value, as JSON if a schema decodes it.
    fn value(&self) -> Option<&[u8]>;
    fn any_header(&self, test: HeaderTest<'_>) -> bool;
    fn failure(&self) -> Option<DeadLetter> {
        None
    }
}

/// A test of a header's name and value.
pub type HeaderTest<'a> = &'a dyn Fn(&[u8], Option<&[u8]>) -> bool;

/// A parsed filter. The default matches every record.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    condition: Option<Condition>,
    text: String,
    /// The place of each time in `text`, with the instant that it meant when the filter was parsed.
    times: Vec<(Range<usize>, i64)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilterError {
    /// The index of the character at which the filter stops making sense.
    pub position: usize,
    pub message: String,
}

impl fmt::Display for FilterError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (at character {})", self.message, self.position + 1)
    }
}

impl std::error::Error for FilterError {}

impl Filter {
    /// Parses a filter, whose times are read by `clock`.
    pub fn parse(text: &str, clock: &Clock) -> Result<Self, FilterError> {
        parse::filter(text, clock)
    }

    /// Returns the filter that selects the records with exactly this key.
    pub fn for_key(key: &[u8]) -> Self {
        let test = Test::Equals(Literal::Bytes(key.into()));
        Self { condition: Some(Condition::Compare(Field::Key(Vec::new()), test)), ..Self::default() }
    }

    /// Returns a text that selects the same records at any time and in any time zone.
    pub fn absolute_text(&self) -> String {
        self.text_with_absolute(|_| true)
    }

    /// Like [`Self::absolute_text`], but an age such as `-15m` stays one, as a bookmark needs.
    pub fn portable_text(&self) -> String {
        self.text_with_absolute(|typed| !time::is_age(typed.trim_start_matches(['"', '\''])))
    }

    fn text_with_absolute(&self, is_replaced: fn(&str) -> bool) -> String {
        let mut text = self.text.clone();
        for (place, ms) in self.times.iter().rev() {
            if is_replaced(&self.text[place.clone()]) {
                text.replace_range(place.clone(), &time::absolute(*ms));
            }
        }
        text.trim().into()
    }

    pub fn matches(&self, record: &dyn Fields) -> bool {
        self.condition.as_ref().is_none_or(|condition| condition.holds(record))
    }

    /// Like [`Self::matches`], but returns `None` if the result depends on the key or the value that `is_undecoded`. A
    /// condition such as `value.id == 1` fails for such bytes only because the field is not visible.
    pub fn verdict(&self, record: &dyn Fields, is_undecoded: [bool; 2]) -> Option<bool> {
        self.condition.as_ref().map_or(Some(true), |condition| condition.verdict(record, is_undecoded))
    }

    /// Whether the filter tests `state`, which a consumer does not know.
    pub fn uses_state(&self) -> bool {
        self.condition.as_ref().is_some_and(|condition| condition.compares(|field| matches!(field, Field::State)))
    }

    /// Whether the filter has a condition on `key`, as opposed to a text that may be anywhere in a record.
    pub fn uses_key(&self) -> bool {
        self.condition.as_ref().is_some_and(|condition| condition.compares(|field| matches!(field, Field::Key(_))))
    }
}

#[derive(Clone, Debug)]
enum Condition {
    /// Text in lower case, to find in any part of the record.
    Text(String),
    Compare(Field, Test),
    Not(Box<Self>),
    All(Vec<Self>),
    Any(Vec<Self>),
}

#[derive(Clone, Debug)]
enum Field {
    Key(Vec<Step>),
    Value(Vec<Step>),
    Header(String),
    Partition,
    Offset,
    Timestamp,
    Size,
    State,
    /// A field of the failure that a dead letter records, as text.
    Failure(fn(DeadLetter) -> Option<String>),
}

#[derive(Clone, Debug)]
enum Step {
    Member(String),
    Element(usize),
    AnyElement,
}

#[derive(Clone, Debug)]
enum Test {
    Exists,
    Contains(String),
    Equals(Literal),
    Differs(Literal),
    /// Holds if the field compares to the literal in one of these ways.
    Orders([Ordering; 2], Literal),
}

#[derive(Clone, Debug)]
enum Literal {
    Null,
    Number(Number),
    Text(String),
    /// A word such as `0x00ff`, which equals that text and also those bytes.
    Hex(String, Vec<u8>),
    /// Exactly these stored bytes, whatever they mean.
    Bytes(Vec<u8>),
}

/// A number, which is exact if it is an integer: an `f64` cannot tell 64-bit IDs apart.
#[derive(Clone, Copy, Debug)]
enum Number {
    Integer(i128),
    Real(f64),
}

impl Number {
    fn parse(text: &[u8]) -> Option<Self> {
        let text = str::from_utf8(text).ok()?;
        let real = || text.parse().ok().filter(|real: &f64| real.is_finite()).map(Self::Real);
        text.parse().ok().map(Self::Integer).or_else(real)
    }

    fn compare(self, other: Self) -> Option<Ordering> {
        let real = |number| match number {
            Self::Integer(integer) => integer as f64,
            Self::Real(real) => real,
        };
        match (self, other) {
            (Self::Integer(a), Self::Integer(b)) => Some(a.cmp(&b)),
            _ => real(self).partial_cmp(&real(other)),
        }
    }
}

impl Condition {
    fn compares(&self, test: fn(&Field) -> bool) -> bool {
        match self {
            Self::Text(_) => false,
            Self::Compare(field, _) => test(field),
            Self::Not(condition) => condition.compares(test),
            Self::All(conditions) | Self::Any(conditions) => conditions.iter().any(|it| it.compares(test)),
        }
    }

    /// Like [`Self::holds`], but returns `None` if the result depends on a key or value that was not decoded.
    fn verdict(&self, record: &dyn Fields, is_undecoded: [bool; 2]) -> Option<bool> {
        let combine = |conditions: &[Self], decisive: bool| {
            let verdicts = Vec::from_iter(conditions.iter().map(|it| it.verdict(record, is_undecoded)));
            if verdicts.contains(&Some(decisive)) {
                Some(decisive)
            } else {
                (!verdicts.contains(&None)).then_some(!decisive)
            }
        };
        let (path, test) = match self {
            Self::Not(condition) => return condition.verdict(record, is_undecoded).map(|holds| !holds),
            Self::All(conditions) => return combine(conditions, false),
            Self::Any(conditions) => return combine(conditions, true),
            Self::Text(_) => return Some(self.holds(record)).filter(|holds| *holds || is_undecoded == [false; 2]),
            Self::Compare(Field::Key(path), test) if is_undecoded[0] => (path, test),
            Self::Compare(Field::Value(path), test) if is_undecoded[1] => (path, test),
            Self::Compare(..) => return Some(self.holds(record)),
        };
        // What the stored bytes have is certain, but what they lack is not.
        let holds = self.holds(record);
        let is_certain = match test {
            Test::Exists | Test::Equals(Literal::Null) | Test::Differs(Literal::Null) if path.is_empty() => true,
            Test::Equals(Literal::Hex(..) | Literal::Bytes(_)) | Test::Differs(Literal::Hex(..)) if path.is_empty() => {
                true
            }
            Test::Exists | Test::Contains(_) | Test::Equals(_) => holds,
            Test::Differs(_) | Test::Orders(..) => false,
        };
        is_certain.then_some(holds)
    }

    fn holds(&self, record: &dyn Fields) -> bool {
        match self {
            Self::Text(text) => {
                let has = |bytes: Option<&[u8]>| {
                    bytes.is_some_and(|bytes| meaning::any(bytes, |meant| contains_in_any_case(meant, text)))
                };
                has(record.key())
                    || has(record.value())
                    || record.any_header(&|name, value| has(Some(name)) || has(value))
            }
            Self::Compare(field, test) => field.passes(test, record),
            Self::Not(condition) => !condition.holds(record),
            Self::All(conditions) => conditions.iter().all(|condition| condition.holds(record)),
            Self::Any(conditions) => conditions.iter().any(|condition| condition.holds(record)),
        }
    }
}

impl Field {
    fn passes(&self, test: &Test, record: &dyn Fields) -> bool {
        let number = |number: i64| test.compares(|literal| literal.order_of_number(Number::Integer(number.into())));
        let content = |bytes: Option<&[u8]>, path: &[Step]| match bytes {
            // A marker is not a tombstone.
            None if record.state().is_marker() => false,
            _ if path.is_empty() => test.accepts_stored(bytes) && (bytes.is_some() || !matches!(test, Test::Exists)),
            bytes => bytes.is_some_and(|json| passes_at(&meaning::without_mark(json), path, test)),
        };
        match self {
            Self::Key(path) => content(record.key(), path),
            Self::Value(path) => content(record.value(), path),
            Self::Header(expected) => {
                record.any_header(&|name, value| name == expected.as_bytes() && test.accepts_header(name, value))
            }
            Self::Failure(part) => {
                record.failure().and_then(part).is_some_and(|text| test.accepts(Some(text.as_bytes())))
            }
            Self::Partition => number(record.partition().into()),
            Self::Offset => number(record.offset()),
            Self::Timestamp => number(record.timestamp()),
            Self::Size => number(record.size() as i64),
            Self::State => test.accepts(Some(record.state().name().as_bytes())),
        }
    }
}

/// Whether a value at `path` in `json` passes `test`. A missing field passes none.
fn passes_at(json: &[u8], path: &[Step], test: &Test) -> bool {
    let Some((step, rest)) = path.split_first() else {
        return test.accepts((json != b"null").then(|| json::text(json)).as_deref());
    };
    let passes = |value| passes_at(value, rest, test);
    match step {
        Step::Member(expected) => {
            json::members(json).find(|(name, _)| json::text(name) == expected.as_bytes()).is_some_and(|it| passes(it.1))
        }
        Step::Element(index) => json::elements(json).nth(*index).is_some_and(passes),
        Step::AnyElement => json::elements(json).any(passes),
    }
}

impl Test {
    /// Whether a field that is present passes. `None` is null.
    fn accepts(&self, field: Option<&[u8]>) -> bool {
        match self {
            Self::Contains(text) => {
                field.is_some_and(|field| meaning::any(field, |meant| memmem::find(meant, text.as_bytes()).is_some()))
            }
            _ => self.compares(|literal| literal.order_of(field)),
        }
    }

    /// Like [`Self::accepts`], for a whole key, value or header, which equals both its bytes and what they mean.
    fn accepts_stored(&self, field: Option<&[u8]>) -> bool {
        let is_literal = matches!(self, Self::Contains(_) | Self::Equals(Literal::Bytes(_)));
        let Some(stored) = field.filter(|_| !is_literal) else { return self.accepts(field) };
        self.compares(|literal| {
            match meaning::any(stored, |meant| literal.order_of(Some(meant)) == Some(Ordering::Equal)) {
                true => Some(Ordering::Equal),
                false => literal.order_of(Some(&meaning::content(stored))),
            }
        })
    }

    /// Like [`Self::accepts_stored`], for a header, which may hold a number in binary form.
    fn accepts_header(&self, name: &[u8], value: Option<&[u8]>) -> bool {
        let is_about_bytes = matches!(
            self,
            Self::Equals(Literal::Hex(..)) | Self::Differs(Literal::Hex(..)) | Self::Orders(_, Literal::Hex(..))
        );
        match value.and_then(|value| binary_number(name, value)).filter(|_| !is_about_bytes) {
            Some(number) => self.accepts(Some(number.to_string().as_bytes())),
            None => self.accepts_stored(value),
        }
    }

    fn compares(&self, order_to: impl Fn(&Literal) -> Option<Ordering>) -> bool {
        match self {
            Self::Exists => true,
            Self::Contains(_) => false,
            Self::Equals(literal) => order_to(literal) == Some(Ordering::Equal),
            Self::Differs(literal) => order_to(literal) != Some(Ordering::Equal),
            Self::Orders(orders, literal) => order_to(literal).is_some_and(|order| orders.contains(&order)),
        }
    }
}

impl Literal {
    /// Returns how `field` compares to this literal, or `None` if they are of different kinds.
    fn order_of(&self, field: Option<&[u8]>) -> Option<Ordering> {
        match (self, field) {
            (Self::Null, None) => Some(Ordering::Equal),
            (Self::Number(_), Some(field)) => self.order_of_number(Number::parse(field)?),
            (Self::Hex(_, bytes) | Self::Bytes(bytes), Some(field)) if field == bytes => Some(Ordering::Equal),
            (Self::Text(text) | Self::Hex(text, _), Some(field)) => Some(field.cmp(text.as_bytes())),
            _ => None,
        }
    }

    fn order_of_number(&self, field: Number) -> Option<Ordering> {
        if let Self::Number(number) = self { field.compare(*number) } else { None }
    }
}

/// Whether `bytes` contain `lower`, which is in lower case and not empty.
fn contains_in_any_case(bytes: &[u8], lower: &str) -> bool {
    if !lower.is_ascii() {
        return !bytes.is_ascii() && lower_case(&String::from_utf8_lossy(bytes)).contains(lower);
    }
    let (lower, first) = (lower.as_bytes(), lower.as_bytes()[0]);
    memchr2_iter(first, first.to_ascii_uppercase(), bytes)
        .any(|at| bytes.get(at..at + lower.len()).is_some_and(|window| window.eq_ignore_ascii_case(lower)))
}

/// Unlike `str::to_lowercase`, maps a character the same way wherever it is in a word.
fn lower_case(text: &str) -> String {
    text.chars().flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests;

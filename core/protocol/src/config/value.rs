//! Parses and validates config values, with Kafka's error messages (Kafka: `ConfigDef.parseType`, its validators, and
//! `ConfigException`).

use lab_common::sorted::SortedSet;

use super::table::{self, ConfigKey, Kind, Scope};

/// A constraint on a config key's value beyond its type, such as a range or a set of allowed words.
#[derive(Clone, Debug, PartialEq)]
pub enum Limit {
    Any,
    /// A numeric range. The bounds are kept as text, because Kafka's messages quote them as written.
    Range {
        least: Option<&'static str>,
        most: Option<&'static str>,
    },
    OneOf {
        words: &'static str,
        any_case: bool,
    },
    /// The value must be a list. `words` holds the allowed items, separated by commas; if it is `None`, any non-empty
    /// item is allowed. `empty` says whether the list may have no items.
    List {
        words: Option<&'static str>,
        empty: bool,
    },
    NonEmpty,
    /// A gzip level from 1 to 9, or -1 (Kafka: `CompressionType.GZIP.levelValidator`).
    GzipLevel,
    /// A list of `partition:broker` pairs, or `*` (Kafka: `ThrottledReplicaListValidator`).
    ThrottledReplicas,
    /// An offset reset strategy: `earliest`, `latest`, or a duration such as `by_duration:PT1H` (Kafka:
    /// `ShareGroupAutoOffsetResetStrategy.Validator`).
    OffsetReset,
}

impl Limit {
    /// Parses a constraint as written in `keys.txt`, the generated table of Kafka's config keys. For example, `0..1` is
    /// a numeric range and `one of a,b` is a set of allowed words. Returns `Any` for unrecognized text.
    pub(super) fn parse(text: &'static str) -> Self {
        let list = |text: &'static str, empty| Self::List { words: text.strip_prefix(" of "), empty };
        if let Some(words) = text.strip_prefix("one of ") {
            Self::OneOf { words, any_case: false }
        } else if let Some(words) = text.strip_prefix("one in any case of ") {
            Self::OneOf { words, any_case: true }
        } else if text.starts_with("level ") {
            Self::GzipLevel
        } else if let Some(rest) = text.strip_prefix("list") {
            list(rest, true)
        } else if let Some(rest) = text.strip_prefix("non-empty list") {
            list(rest, false)
        } else if let Some((least, most)) = text.split_once("..") {
            let bound = |text: &'static str| Some(text).filter(|text| !text.is_empty());
            Self::Range { least: bound(least), most: bound(most) }
        } else if text == "non-empty" {
            Self::NonEmpty
        } else if text.ends_with("ThrottledReplicaListValidator") {
            Self::ThrottledReplicas
        } else if text.ends_with("ShareGroupAutoOffsetResetStrategy$Validator") {
            Self::OffsetReset
        } else {
            // Voters and bootstrap servers are validated at startup and cannot be changed later.
            Self::Any
        }
    }
}

/// Whether `name` is an accepted value for a config key of type CLASS. Java classes cannot be loaded here, so only the
/// classes that Kafka uses as broker defaults, and the built-in SASL classes, are accepted.
fn is_class(name: &str) -> bool {
    let is_default =
        || table::keys(Scope::Broker).iter().any(|key| key.kind == Kind::Class && key.default == Some(name));
    name.starts_with("org.apache.kafka.") && (is_default() || crate::security::is_built_in_class(name))
}

/// Formats Kafka's error message for an invalid `value` of the config key `name`, with `why` as the reason (Kafka:
/// `ConfigException`).
pub fn invalid(value: &str, name: &str, why: impl std::fmt::Display) -> String {
    format!("Invalid value {value} for configuration {name}: {why}")
}

/// Removes leading and trailing spaces and ASCII control characters up to U+0020, like Java's `String.trim`.
pub fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c <= ' ')
}

/// Splits a comma-separated config value into its items. Whitespace around commas is dropped, and empty items are kept
/// (Kafka: `COMMA_WITH_WHITESPACE`).
pub fn items(value: &str) -> Vec<&str> {
    let value = trim(value);
    if value.is_empty() {
        return Vec::new();
    }
    let blank = [' ', '\t', '\n', '\u{b}', '\u{c}', '\r'];
    let items: Vec<&str> = value.split(',').collect();
    let last = items.len() - 1;
    let cut = |(at, item): (usize, &&'_ str)| -> (usize, usize) {
        let start = if at == 0 { 0 } else { item.len() - item.trim_start_matches(blank).len() };
        let end = if at == last { item.len() } else { item.trim_end_matches(blank).len() };
        (start, end.max(start))
    };
    items
        .iter()
        .enumerate()
        .map(|(at, item)| {
            let (start, end) = cut((at, item));
            &item[start..end]
        })
        .collect()
}

impl ConfigKey {
    /// Validates a value and returns it in Kafka's normalized form.
    ///
    /// # Errors
    /// Kafka's error message for an invalid value.
    pub fn parse(&self, raw: &str) -> Result<String, String> {
        let trimmed = trim(raw);
        let bad = |why: &str| Err(invalid(raw, self.name, why));
        match self.kind {
            Kind::Unknown => Ok(raw.to_owned()),
            Kind::Boolean if equals_ignore_case(trimmed, "true") => Ok("true".into()),
            Kind::Boolean if equals_ignore_case(trimmed, "false") => Ok("false".into()),
            Kind::Boolean => bad("Expected value to be either true or false"),
            Kind::Int | Kind::Short | Kind::Long => {
                let number = integer(trimmed).filter(|number| match self.kind {
                    Kind::Short => i16::try_from(*number).is_ok(),
                    Kind::Int => i32::try_from(*number).is_ok(),
                    _ => true,
                });
                let Some(number) = number else { return bad(&format!("Not a number of type {}", self.kind.name())) };
                self.check_number(number as f64, &number.to_string())?;
                Ok(number.to_string())
            }
            Kind::Double => {
                let Some(number) = double(trimmed) else { return bad("Not a number of type DOUBLE") };
                let text = java_double(number);
                self.check_number(number, &text)?;
                Ok(text)
            }
            Kind::String | Kind::Password => {
                self.check_text(trimmed)?;
                Ok(trimmed.to_owned())
            }
            Kind::Class if is_class(trimmed) => Ok(trimmed.to_owned()),
            Kind::Class => bad(&format!("Class {raw} could not be found.")),
            Kind::List => self.parse_list(raw),
        }
    }

    fn check_number(&self, number: f64, text: &str) -> Result<(), String> {
        let bad = |why: String| Err(invalid(text, self.name, why));
        match self.limit {
            Limit::Range { least, most } => {
                let bound = |bound: &str| bound.parse::<f64>().expect("keys.txt has numbers for bounds");
                if let Some(least) = least.filter(|least| number < bound(least)) {
                    return bad(format!("Value must be at least {least}"));
                }
                if let Some(most) = most.filter(|most| number > bound(most)) {
                    return bad(format!("Value must be no more than {most}"));
                }
            }
            Limit::GzipLevel if !(1.0..=9.0).contains(&number) && number != -1.0 => {
                return bad("Value must be between 1 and 9 or equal to -1".into());
            }
            _ => {}
        }
        Ok(())
    }

    fn check_text(&self, text: &str) -> Result<(), String> {
        let bad = |why: String| Err(invalid(text, self.name, why));
        match self.limit {
            Limit::OneOf { words, any_case } => {
                let is = |word: &str| word == text || any_case && equals_ignore_case(text, word);
                if !words.split(',').any(is) {
                    let how = if any_case { " (case insensitive)" } else { "" };
                    return bad(format!("String must be one of{how}: {}", words.replace(',', ", ")));
                }
            }
            Limit::NonEmpty if text.is_empty() => return bad("String must be non-empty".into()),
            Limit::OffsetReset if !is_offset_reset(text) => {
                let name = self.name;
                return bad(format!(
                    "Invalid value `{text}` for configuration {name}. The value must be either 'earliest', 'latest' or \
                     of the format 'by_duration:<PnDTnHnMn.nS>'."
                ));
            }
            _ => {}
        }
        Ok(())
    }

    fn parse_list(&self, raw: &str) -> Result<String, String> {
        let name = self.name;
        let mut items = items(raw);
        match self.limit {
            Limit::List { words, empty } => {
                let mut seen = SortedSet::new();
                items.retain(|item| seen.insert(*item));
                if items.is_empty() && !empty {
                    let words = words.map(|words| format!("[{}]", words.replace(',', ", ")));
                    let allowed = words.as_deref().unwrap_or("any non-empty value");
                    return Err(format!("Configuration '{name}' must not be empty. Valid values include: {allowed}"));
                }
                for item in &items {
                    if item.is_empty() {
                        return Err(format!("Configuration '{name}' values must not be empty."));
                    }
                    if let Some(words) = words.filter(|words| !words.split(',').any(|word| word == *item)) {
                        let why = format!("String must be one of: {}", words.replace(',', ", "));
                        return Err(invalid(item, name, why));
                    }
                }
            }
            Limit::ThrottledReplicas => {
                let number = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
                let pair =
                    |item: &&str| item.is_empty() || item.split_once(':').is_some_and(|(p, b)| number(p) && number(b));
                if !items.iter().all(|item| pair(&trim(item)))
                    && items.iter().map(|i| trim(i)).collect::<String>() != "*"
                {
                    let why = format!(
                        "{name} must be the literal '*' or a list of replicas in the following format: \
                         [partitionId]:[brokerId],[partitionId]:[brokerId],..."
                    );
                    return Err(invalid(&format!("[{}]", items.join(", ")), name, why));
                }
            }
            _ => {}
        }
        Ok(items.join(","))
    }

    /// Describes this key's valid values for users, such as "true or false" or "a whole number from 1 to 9, or -1".
    pub fn allowed(&self) -> String {
        let of = |words: &str| words.replace(',', ", ");
        match (&self.limit, self.kind) {
            (Limit::Range { least, most }, kind) => {
                let what = if kind == Kind::Double { "a number" } else { "a whole number" };
                let (least, most) = (least.unwrap_or(range(kind).0), most.unwrap_or(range(kind).1));
                format!("{what} from {least} to {most}")
            }
            (Limit::OneOf { words, .. }, _) => format!("one of {}", of(words)),
            (Limit::List { words: Some(words), .. }, _) => format!("a list of {}", of(words)),
            (Limit::List { empty: false, .. }, _) => {
                "a list with at least one item, and without empty items or a trailing comma".into()
            }
            (Limit::GzipLevel, _) => "a whole number from 1 to 9, or -1".into(),
            (Limit::NonEmpty, _) => "a non-empty string".into(),
            (Limit::OffsetReset, _) => "earliest, latest or by_duration:PnDTnHnMn.nS".into(),
            (_, Kind::Boolean) => "true or false".into(),
            (_, Kind::Int | Kind::Short) => {
                format!("a whole number from {} to {}", range(self.kind).0, range(self.kind).1)
            }
            (_, Kind::Long) => "a whole number".into(),
            (_, Kind::Double) => "a number".into(),
            (_, Kind::List) => "a list with commas between its items and no empty item".into(),
            (_, Kind::Class) => "a class that Kafka uses as a default; Kafka Lab cannot load others".into(),
            _ => "a string".into(),
        }
    }
}

fn range(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Short => ("-32768", "32767"),
        Kind::Int => ("-2147483648", "2147483647"),
        Kind::Double => ("-1.8E308", "1.8E308"),
        _ => ("-9223372036854775808", "9223372036854775807"),
    }
}

/// Parses an integer as Java's `Long.parseLong` does: an optional sign, then decimal digits, which need not be ASCII.
/// Returns `None` if the text is invalid or out of range.
pub fn integer(text: &str) -> Option<i64> {
    text.chars().map(ascii_digit).collect::<String>().parse().ok()
}

/// Parses `text` as a 32-bit integer, like Java's `Integer.parseInt`. Returns `None` if the text is invalid or out of
/// range.
pub fn int(text: &str) -> Option<i32> {
    integer(text).and_then(|number| number.try_into().ok())
}

/// Converts a decimal digit of another script, such as Arabic-Indic, to the ASCII digit with the same value. Java's
/// `Character.digit` accepts such digits. Any other character is returned unchanged.
fn ascii_digit(c: char) -> char {
    let digit = ZEROS.iter().find_map(|&zero| u32::from(c).checked_sub(zero).filter(|digit| *digit < 10));
    digit.and_then(|digit| char::from_digit(digit, 10)).unwrap_or(c)
}

/// The code point of the digit zero in each script of Unicode's Basic Multilingual Plane, for parsing non-ASCII digits
/// as Java does. The digits 1 to 9 follow each zero.
const ZEROS: [u32; 37] = [
    0x0030, 0x0660, 0x06f0, 0x07c0, 0x0966, 0x09e6, 0x0a66, 0x0ae6, 0x0b66, 0x0be6, 0x0c66, 0x0ce6, 0x0d66, 0x0de6,
    0x0e50, 0x0ed0, 0x0f20, 0x1040, 0x1090, 0x17e0, 0x1810, 0x1946, 0x19d0, 0x1a80, 0x1a90, 0x1b50, 0x1bb0, 0x1c40,
    0x1c50, 0xa620, 0xa8d0, 0xa900, 0xa9d0, 0xa9f0, 0xaa50, 0xabf0, 0xff10,
];

/// Whether `text` equals the ASCII string `word`, ignoring case like Java's `String.equalsIgnoreCase`. As in Java, the
/// Latin letter long s (U+017F) counts as `s`.
fn equals_ignore_case(text: &str, word: &str) -> bool {
    text.replace('\u{17f}', "s").eq_ignore_ascii_case(word)
}

/// Parses like Java's `Double.parseDouble`, which accepts a `d` or `f` suffix, `NaN` and `Infinity`.
fn double(text: &str) -> Option<f64> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let sign = if text.starts_with('-') { -1.0 } else { 1.0 };
    match unsigned {
        "NaN" => return Some(f64::NAN),
        "Infinity" => return Some(sign * f64::INFINITY),
        _ => {}
    }
    let digits = unsigned.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(unsigned);
    // Rust also accepts spellings such as `inf`, which Java rejects.
    if !digits.bytes().all(|b| b.is_ascii_digit() || b".eE+-".contains(&b)) || digits.starts_with(['+', '-']) {
        return None;
    }
    digits.parse::<f64>().ok().map(|number| sign * number)
}

/// Formats like Java's `Double.toString`.
fn java_double(number: f64) -> String {
    let size = number.abs();
    if number.is_nan() {
        "NaN".into()
    } else if number.is_infinite() {
        if number > 0.0 { "Infinity".into() } else { "-Infinity".into() }
    } else if size == 0.0 || (1e-3..1e7).contains(&size) {
        let text = number.to_string();
        if text.contains('.') { text } else { text + ".0" }
    } else {
        let text = format!("{number:E}");
        let (digits, exponent) = text.split_once('E').expect("has an exponent");
        let digits = if digits.contains('.') { digits.to_owned() } else { format!("{digits}.0") };
        format!("{digits}E{exponent}")
    }
}

fn is_offset_reset(text: &str) -> bool {
    ["earliest", "latest"].contains(&text) || text.strip_prefix("by_duration:").and_then(duration_ms).is_some()
}

/// Parses a non-negative ISO 8601 duration, such as `PT1H30M`, in the syntax that Java's `Duration.parse` accepts.
pub fn duration_ms(text: &str) -> Option<i64> {
    let upper = text.to_ascii_uppercase();
    let (sign, rest) = match upper.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, upper.strip_prefix('+').unwrap_or(&upper)),
    };
    let rest = rest.strip_prefix('P')?;
    let (days, time) = rest.split_once('T').map_or((rest, None), |(days, time)| (days, Some(time)));
    let mut nanos = 0;
    let mut parts = 0;
    let mut take = |mut text: &str, units: &[(char, i128)]| {
        for &(unit, each) in units {
            let Some((number, rest)) = text.split_once(unit) else { continue };
            let digits = number.strip_prefix(['+', '-']).unwrap_or(number);
            let (whole, fraction) = match digits.split_once(['.', ',']) {
                Some((whole, fraction)) if unit == 'S' => (whole, fraction),
                Some(_) => return false,
                None => (digits, ""),
            };
            let numeric = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
            if whole.is_empty() || !numeric(whole) || !numeric(fraction) || fraction.len() > 9 {
                return false;
            }
            let value = format!("{whole}{fraction:0<9}").parse().unwrap_or(i128::MAX).saturating_mul(each);
            if value / 1_000_000_000 > i64::MAX.into() {
                return false;
            }
            nanos += if number.starts_with('-') { -value } else { value };
            parts += 1;
            text = rest;
        }
        text.is_empty()
    };
    let whole = take(days, &[('D', 86_400)])
        && time.is_none_or(|time| !time.is_empty() && take(time, &[('H', 3600), ('M', 60), ('S', 1)]));
    (whole && parts > 0 && sign * nanos >= 0).then(|| i64::try_from(sign * nanos / 1_000_000).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::table::key;

    fn parse(scope: Scope, name: &str, value: &str) -> Result<String, String> {
        key(scope, name).expect(name).parse(value)
    }

    #[test]
    fn values_are_read_as_java_does() {
        let topic = |name, value| parse(Scope::Topic, name, value).unwrap_or_else(|why| why);
        assert_eq!(topic("retention.ms", " +1000\t"), "1000");
        assert_eq!(topic("preallocate", " TRUE "), "true");
        assert_eq!(topic("min.cleanable.dirty.ratio", ".25d"), "0.25");
        assert_eq!(topic("min.cleanable.dirty.ratio", "1"), "1.0");
        assert_eq!(topic("min.cleanable.dirty.ratio", "1e-5"), "1.0E-5");
        assert_eq!(topic("cleanup.policy", " compact , delete,compact "), "compact,delete");
        assert_eq!(topic("leader.replication.throttled.replicas", "0:1, 1:2"), "0:1,1:2");
        assert_eq!(topic("retention.ms", "+\u{661}\u{ff12}"), "12");
        assert_eq!(topic("preallocate", "fal\u{17f}e"), "false");
        for wrong in ["1_0", "\u{b2}", "0x10", "1.0", "", "--1", "inf"] {
            let why = format!("Invalid value {wrong} for configuration retention.ms: Not a number of type LONG");
            assert_eq!(topic("retention.ms", wrong), why);
        }
        let why = "Invalid value inf for configuration min.cleanable.dirty.ratio: Not a number of type DOUBLE";
        assert_eq!(topic("min.cleanable.dirty.ratio", "inf"), why);
    }

    #[test]
    fn durations_are_those_of_java() {
        for good in ["P1D", "PT1H", "pt0.5s", "P1DT2H3M4S", "PT-1H+61M", "-PT-5S", "PT1,5S"] {
            assert!(duration_ms(good).is_some(), "{good}");
        }
        for bad in ["", "P", "PT", "1D", "P1", "PT1.5H", "-PT5S", "PT5M1H", "P1DT"] {
            assert!(duration_ms(bad).is_none(), "{bad}");
        }
    }
}

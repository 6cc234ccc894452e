//! A JSON tree that keeps the order of members and the digits of numbers, which `serde_json::Value` does not.

use std::borrow::Cow;
use std::fmt::{self, Write};

use lab_schema::json::tokens;
use serde::de::IgnoredAny;

use crate::decimal::Decimal;
use crate::error::{Problem, excerpt};
use crate::limits::MAX_DEPTH;

/// A JSON value. It displays compactly, or with indentation under `{:#}`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Json<'a> {
    Null,
    Bool(bool),
    Number(&'a str),
    String(Cow<'a, str>),
    Array(Vec<Self>),
    Object(Vec<Member<'a>>),
}

pub(crate) type Member<'a> = (Cow<'a, str>, Json<'a>);

impl<'a> Json<'a> {
    /// Parses text. The error continues a sentence that starts with the text's name.
    pub(crate) fn parse(text: &'a str) -> Result<Self, String> {
        // This pass does not recurse, and leaves only nesting and surrogate pairs to check.
        serde_json::from_str::<IgnoredAny>(text).map_err(invalid)?;
        let mut rest = tokens(text);
        let first = rest.next().expect("valid JSON has a value");
        build(first, &mut rest, 0)
    }

    /// Returns a member of an object. The last one counts if its name is repeated.
    pub(crate) fn get(&self, name: &str) -> Option<&Self> {
        let Self::Object(members) = self else { return None };
        members.iter().rfind(|(key, _)| key == name).map(|(_, value)| value)
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    /// Returns the number if it is whole and fits `T`. `1.0` and `1e3` are whole.
    pub(crate) fn as_integer<T: TryFrom<i128>>(&self) -> Option<T> {
        let Self::Number(text) = self else { return None };
        text.parse().ok().or_else(|| Decimal::parse(text)?.to_integer())?.try_into().ok()
    }

    /// Reads a float or a double. JSON has no number for NaN and the infinities, so those are strings.
    pub(crate) fn to_float<T: std::str::FromStr + Copy + Into<f64>>(&self) -> Result<T, Problem> {
        let number = match self {
            Self::Number(text) => text.parse().ok().filter(|&number: &T| number.into().is_finite()),
            Self::String(text) if is_special_float(text) => text.parse().ok(),
            _ => None,
        };
        number.ok_or_else(|| Problem::expected(&format!("a {}-bit floating-point number", 8 * size_of::<T>()), self))
    }

    /// Sorts the members of every object by name.
    pub(crate) fn sort(&mut self) {
        match self {
            Self::Array(items) => items.iter_mut().for_each(Self::sort),
            Self::Object(members) => {
                members.sort_by(|a, b| a.0.cmp(&b.0));
                members.iter_mut().for_each(|(_, value)| value.sort());
            }
            _ => {}
        }
    }

    /// Describes the value for an error.
    pub(crate) fn summary(&self) -> String {
        match self {
            Self::Array(_) => "an array".to_owned(),
            Self::Object(_) => "an object".to_owned(),
            Self::String(text) => format!("\"{}\"", excerpt(text)),
            Self::Number(text) => excerpt(text),
            Self::Null | Self::Bool(_) => self.to_string(),
        }
    }

    fn write(&self, f: &mut fmt::Formatter<'_>, depth: usize) -> fmt::Result {
        let is_pretty = f.alternate();
        let line = |f: &mut fmt::Formatter<'_>, is_next: bool, depth: usize| {
            f.write_str(if is_next { "," } else { "" })?;
            if is_pretty { write!(f, "\n{:1$}", "", 2 * depth) } else { Ok(()) }
        };
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Number(text) => f.write_str(text),
            Self::String(text) => write_string(f, text),
            Self::Array(items) if items.is_empty() => f.write_str("[]"),
            Self::Object(members) if members.is_empty() => f.write_str("{}"),
            Self::Array(items) => {
                f.write_char('[')?;
                for (index, item) in items.iter().enumerate() {
                    line(f, index > 0, depth + 1)?;
                    item.write(f, depth + 1)?;
                }
                line(f, false, depth)?;
                f.write_char(']')
            }
            Self::Object(members) => {
                f.write_char('{')?;
                for (index, (name, value)) in members.iter().enumerate() {
                    line(f, index > 0, depth + 1)?;
                    write_string(f, name)?;
                    f.write_str(if is_pretty { ": " } else { ":" })?;
                    value.write(f, depth + 1)?;
                }
                line(f, false, depth)?;
                f.write_char('}')
            }
        }
    }
}

impl fmt::Display for Json<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, 0)
    }
}

pub(crate) fn is_special_float(text: &str) -> bool {
    matches!(text, "NaN" | "Infinity" | "-Infinity")
}

/// Writes a JSON string.
pub(crate) fn write_string(out: &mut impl Write, text: &str) -> fmt::Result {
    if text.bytes().any(|byte| byte < b' ' || byte == b'"' || byte == b'\\') {
        return out.write_str(&serde_json::to_string(text).map_err(|_| fmt::Error)?);
    }
    out.write_char('"')?;
    out.write_str(text)?;
    out.write_char('"')
}

fn invalid(error: serde_json::Error) -> String {
    format!("is not valid JSON: {error}")
}

/// Builds the value that starts with the token `first`. The tokens must come from a text whose syntax is valid.
fn build<'a>(first: &'a str, rest: &mut impl Iterator<Item = &'a str>, depth: usize) -> Result<Json<'a>, String> {
    match first {
        "[" | "{" if depth == MAX_DEPTH => Err(format!("is nested more than {MAX_DEPTH} levels deep")),
        "[" => {
            let mut items = Vec::new();
            while let Some(token) = rest.next().filter(|token| *token != "]") {
                items.push(build(token, rest, depth + 1)?);
            }
            Ok(Json::Array(items))
        }
        "{" => {
            let mut members = Vec::new();
            while let Some(name) = rest.next().filter(|token| *token != "}") {
                let token = rest.next().expect("a valid member has a value");
                members.push((unquote(name)?, build(token, rest, depth + 1)?));
            }
            Ok(Json::Object(members))
        }
        "null" => Ok(Json::Null),
        "true" => Ok(Json::Bool(true)),
        "false" => Ok(Json::Bool(false)),
        quoted if quoted.starts_with('"') => unquote(quoted).map(Json::String),
        number => Ok(Json::Number(number)),
    }
}

/// Returns the content of a string token. Fails if an escape is an unpaired surrogate.
fn unquote(quoted: &str) -> Result<Cow<'_, str>, String> {
    if quoted.contains('\\') {
        serde_json::from_str(quoted).map(Cow::Owned).map_err(invalid)
    } else {
        Ok(Cow::Borrowed(&quoted[1..quoted.len() - 1]))
    }
}

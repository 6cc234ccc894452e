//! The JSON of a schema: reading its text, and taking attributes from its objects.

use serde_json::{Map, Value};

use super::MAX_BYTES;

pub(super) type Object = Map<String, Value>;

/// Parses a schema's text, in which Java's parser also allows `//` and `/* */` comments, except after the end.
pub(super) fn read(text: &str) -> Result<Value, String> {
    if text.len() > MAX_BYTES {
        return Err(format!("the schema has {} bytes, and the limit is {MAX_BYTES}", text.len()));
    }
    let blanked = blank_comments(text);
    let value = serde_json::from_slice(&blanked).map_err(|error| match error.to_string() {
        why if why.starts_with("recursion limit") => "the schema's JSON is nested more than 127 levels deep".into(),
        why => format!("the schema is not valid JSON: {why}"),
    })?;
    if blanked.trim_ascii_end().len() < text.trim_ascii_end().len() {
        return Err("a comment follows the end of the schema; move it inside".into());
    }
    Ok(value)
}

/// Replaces comments by spaces, so that the positions in error messages stay true.
fn blank_comments(text: &str) -> Vec<u8> {
    let (mut bytes, mut at, mut is_in_string) = (text.as_bytes().to_vec(), 0, false);
    while at < bytes.len() {
        let comment = match bytes[at..] {
            [b'/', b'/', ..] if !is_in_string => text[at..].find(['\n', '\r']).unwrap_or(text.len() - at),
            [b'/', b'*', ..] if !is_in_string => match text[at + 2..].find("*/") {
                Some(length) => length + 4,
                None => break,
            },
            [byte, ..] => {
                is_in_string ^= byte == b'"';
                at += if is_in_string && byte == b'\\' { 2 } else { 1 };
                continue;
            }
            [] => break,
        };
        bytes[at..at + comment].iter_mut().filter(|byte| **byte != b'\n').for_each(|byte| *byte = b' ');
        at += comment;
    }
    bytes
}

/// Removes the attribute `key`, and returns it if it is a string.
pub(super) fn take_text(object: &mut Object, key: &str) -> Option<String> {
    match object.remove(key)? {
        Value::String(text) => Some(text),
        _ => None,
    }
}

/// Removes the attribute `key`, and returns it if it is an array of strings.
pub(super) fn take_texts(object: &mut Object, key: &str) -> Option<Vec<String>> {
    let Value::Array(values) = object.remove(key)? else { return None };
    values.iter().map(|value| value.as_str().map(String::from)).collect()
}

/// Returns the start of `value` as JSON, for a message.
pub(super) fn excerpt(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(60) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

/// Returns the start of `text` in quotes, for a message.
pub(super) fn quote(text: &str) -> String {
    excerpt(&text.into())
}

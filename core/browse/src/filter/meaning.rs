//! Reads stored text as an application would: without a byte order mark, and with JSON's escapes resolved.

use std::borrow::Cow;

use memchr::memchr;

use crate::json;

/// The most levels of escapes that are resolved. An envelope often holds a JSON document in a string.
const MAX_LEVELS: usize = 3;

/// Whether `test` holds for the `stored` bytes, or for a text that they mean.
pub(super) fn any(stored: &[u8], test: impl Fn(&[u8]) -> bool) -> bool {
    let text = without_mark(stored);
    if test(stored) || (*text != *stored && test(&text)) {
        return true;
    }
    memchr(b'\\', &text).is_some() && (1..=MAX_LEVELS).any(|levels| test(&unescape(&text, levels)))
}

/// Returns the content of `stored` if it is one JSON string, and otherwise its text.
pub(super) fn content(stored: &[u8]) -> Cow<'_, [u8]> {
    let text = without_mark(stored);
    let trimmed = text.trim_ascii();
    if trimmed.starts_with(b"\"") && json::string_end(trimmed, 0) == Some(trimmed.len()) {
        return resolve(&trimmed[1..trimmed.len() - 1]).into();
    }
    text
}

/// Returns text that starts with a byte order mark as UTF-8 without one, and any other bytes as they are.
pub(super) fn without_mark(stored: &[u8]) -> Cow<'_, [u8]> {
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let units = bytes.chunks(2).map(|pair| pair.try_into().ok().map(unit)).collect::<Option<Vec<_>>>()?;
        String::from_utf16(&units).ok().map(|text| Cow::Owned(text.into_bytes()))
    };
    let text = match stored {
        [0xef, 0xbb, 0xbf, rest @ ..] => Some(rest.into()),
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        _ => None,
    };
    text.unwrap_or(stored.into())
}

/// Resolves up to `levels` levels of escapes between double quotes. A backslash elsewhere, as in a path, is text.
fn unescape(text: &[u8], levels: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = memchr(b'"', rest).filter(|_| levels > 0) {
        // A truncated document ends inside its last string.
        let end = json::string_end(rest, start).map_or(rest.len(), |after| after - 1);
        out.extend_from_slice(&rest[..=start]);
        out.extend(unescape(&resolve(&rest[start + 1..end]), levels - 1));
        out.extend(rest.get(end));
        rest = rest.get(end + 1..).unwrap_or_default();
    }
    out.extend_from_slice(rest);
    out
}

/// Resolves the escapes in the content of a string (RFC 8259, section 7). An invalid one stays as it is.
fn resolve(mut rest: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(rest.len());
    while let Some(at) = memchr(b'\\', rest) {
        out.extend_from_slice(&rest[..at]);
        let (character, len) = escape(&rest[at..]).unwrap_or(('\\', 1));
        out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
        rest = &rest[at + len..];
    }
    out.extend_from_slice(rest);
    out
}

/// Returns the character of the escape at the start of `text`, and the escape's length.
fn escape(text: &[u8]) -> Option<(char, usize)> {
    let unit = |at: usize| {
        let digits = text.get(at..at + 6)?.strip_prefix(b"\\u")?;
        digits.iter().try_fold(0_u16, |unit, digit| Some(unit << 4 | char::from(*digit).to_digit(16)? as u16))
    };
    let character = match *text.get(1)? {
        b'u' => {
            let character = char::decode_utf16([unit(0)?].into_iter().chain(unit(6))).next()?.ok()?;
            return Some((character, 6 * character.len_utf16()));
        }
        b'b' => '\u{8}',
        b'f' => '\u{c}',
        b'n' => '\n',
        b'r' => '\r',
        b't' => '\t',
        literal @ (b'"' | b'\\' | b'/') => literal.into(),
        _ => return None,
    };
    Some((character, 2))
}

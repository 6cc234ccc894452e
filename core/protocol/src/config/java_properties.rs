//! The syntax of `java.util.Properties` files, which Kafka reads with `Utils.loadProps`.
//!
//! There are two deliberate differences from Java: a UTF-8 byte order mark is skipped, and a key or value whose bytes
//! are valid UTF-8 is decoded as UTF-8 instead of ISO-8859-1.
//!
//! The `java-properties` crate is not used because it rejects files that Java accepts: it decodes escapes in comments
//! (`# C:\users`), and it does not combine surrogate pairs.

use std::{fmt::Write, ops::Range};

use lab_common::sorted::SortedSet;
use thiserror::Error;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// The most lines that are not empty. In memory, an entry takes many times the length of its line.
const MAX_LINES: usize = 100_000;

/// The reason that a properties file is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum SyntaxError {
    #[error("line {0}: \\u must be followed by four hex digits; write a literal backslash as \\\\")]
    UnicodeEscape(usize),
    #[error("the file is encoded as UTF-16 or is not text; save it as UTF-8 or ISO-8859-1")]
    Encoding,
    #[error("the file has more than {MAX_LINES} lines; check that it is a properties file")]
    TooLong,
}

/// One key-value entry of a Java properties file. An entry may span several lines.
#[derive(Debug)]
pub struct Entry {
    pub key: String,
    pub value: String,
    /// The line on which the entry starts, counted from 1.
    pub line: usize,
    /// The line number on which the entry starts if it contains a malformed `\u` escape, and otherwise `None`. Such an
    /// escape is left undecoded in the key or value.
    malformed: Option<usize>,
    /// Whether the value contains unescaped non-ASCII characters in UTF-8. Java would misread them as ISO-8859-1.
    pub raw_utf8: bool,
    /// The entry's byte range in the file, without the final line terminator.
    span: Range<usize>,
}

/// Parses the properties file `bytes` into key-value pairs, in file order. The last value of a repeated key wins, and
/// trailing whitespace is part of a value. Fails on a malformed Unicode escape or an unsupported encoding.
pub fn load(bytes: &[u8]) -> Result<Vec<(String, String)>, SyntaxError> {
    if bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff") || bytes.iter().take(2).any(|byte| *byte == 0) {
        return Err(SyntaxError::Encoding);
    }
    if bytes.split(|byte| matches!(byte, b'\r' | b'\n')).filter(|line| !line.is_empty()).nth(MAX_LINES).is_some() {
        return Err(SyntaxError::TooLong);
    }

    let entries = entries(bytes);
    match entries.iter().find_map(|entry| entry.malformed) {
        Some(line) => Err(SyntaxError::UnicodeEscape(line)),
        None => Ok(pairs(entries)),
    }
}

/// Decodes `text` as the value of an entry, or returns `None` if it has a malformed Unicode escape. Unlike in a file, a
/// line break without a backslash is part of the value.
pub fn value(text: &str) -> Option<String> {
    let mut logical = Vec::new();
    let mut is_continued = false;
    for line in text.split_inclusive('\n') {
        let line = if is_continued { skip_blanks(line.as_bytes()) } else { line.as_bytes() };
        let content = line.strip_suffix(b"\n").unwrap_or(line);
        let content = content.strip_suffix(b"\r").unwrap_or(content);
        is_continued = continues(content);
        logical.extend_from_slice(if is_continued { &content[..content.len() - 1] } else { line });
    }
    let (value, is_well_formed) = unescape(&logical);
    is_well_formed.then_some(value)
}

/// Whether decoding `text` drops a backslash that is not part of a usual escape, as in the regular expression `\w`.
pub fn drops_backslash(text: &str) -> bool {
    let mut chars = text.chars();
    while chars.any(|c| c == '\\') {
        if chars.next().is_none_or(|c| !"tnrfu\\\"' =:#!\r\n".contains(c)) {
            return true;
        }
    }
    false
}

/// Whether `line` ends in a backslash that is not itself escaped.
fn continues(line: &[u8]) -> bool {
    line.iter().rev().take_while(|byte| **byte == b'\\').count() % 2 == 1
}

/// Converts entries into key-value pairs, keeping only the last entry of each key.
pub fn pairs(entries: Vec<Entry>) -> Vec<(String, String)> {
    let mut seen = SortedSet::new();
    let last = entries.into_iter().rev().filter(|entry| seen.insert(entry.key.clone()));
    let mut pairs: Vec<_> = last.map(|entry| (entry.key, entry.value)).collect();
    pairs.reverse();
    pairs
}

/// Returns `key=value` as a line of a properties file, without a line break. Special and non-ASCII characters are
/// escaped, so that Java reads back the same pair.
pub fn line(key: &str, value: &str) -> String {
    let mut line = String::new();
    key.chars().for_each(|c| escape(&mut line, c, " =:#!".contains(c)));
    line.push('=');
    value.chars().enumerate().for_each(|(at, c)| escape(&mut line, c, at == 0 && c == ' '));
    line
}

/// Returns the file content `bytes` with `key` set to `value`. All other entries and all comments stay byte for byte
/// the same.
pub fn set(bytes: &[u8], key: &str, value: &str) -> Vec<u8> {
    let mut edited = bytes.to_vec();
    let line = line(key, value);
    let spans: Vec<_> = entries(bytes).into_iter().filter(|entry| entry.key == key).map(|entry| entry.span).collect();
    for (from_end, span) in spans.iter().rev().enumerate() {
        edited.splice(span.clone(), if from_end == 0 { line.bytes() } else { "".bytes() });
    }
    if spans.is_empty() {
        if !edited.is_empty() && !edited.ends_with(b"\n") {
            edited.push(b'\n');
        }
        // A blank line ends a continuation that the last line left open.
        if edited.trim_ascii_end().ends_with(b"\\") {
            edited.push(b'\n');
        }
        edited.extend(line.bytes().chain(*b"\n"));
    }
    edited
}

/// Parses the properties file `bytes` into entries, skipping comments and joining lines that end in a backslash (Java:
/// `Properties.LineReader`).
pub fn entries(bytes: &[u8]) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut logical = Vec::new();
    let mut start = 0;
    let mut first_line = 0;
    let mut next = if bytes.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK.len() } else { 0 };
    let mut number = 0;
    while next <= bytes.len() {
        let length = bytes[next..].iter().position(|byte| matches!(byte, b'\r' | b'\n'));
        let begin = next;
        let end = length.map_or(bytes.len(), |length| next + length);
        next = end + if bytes[end..].starts_with(b"\r\n") { 2 } else { 1 };
        number += 1;
        let text = skip_blanks(&bytes[begin..end]);
        if logical.is_empty() {
            if matches!(text.first(), None | Some(b'#' | b'!')) {
                continue;
            }
            start = begin;
            first_line = number;
        }
        let continues = continues(text);
        logical.extend_from_slice(&text[..text.len() - usize::from(continues)]);
        if (!continues || length.is_none()) && !logical.is_empty() {
            entries.push(entry(&std::mem::take(&mut logical), first_line, start..end));
        }
    }
    entries
}

/// Parses one entry of a properties file, splitting `line` into key and value at the first unescaped `=`, `:` or blank
/// (Java: `Properties.load0`). `number` is the entry's line number, and `span` is its byte range in the file.
fn entry(line: &[u8], number: usize, span: Range<usize>) -> Entry {
    let mut at = 0;
    while line.get(at).is_some_and(|byte| !is_blank(*byte) && !matches!(byte, b'=' | b':')) {
        at += if line[at] == b'\\' { 2 } else { 1 };
    }
    let (key, rest) = line.split_at(at.min(line.len()));
    let value = match skip_blanks(rest) {
        [b'=' | b':', value @ ..] => skip_blanks(value),
        value => value,
    };
    let raw_utf8 = !value.is_ascii() && str::from_utf8(value).is_ok();
    let (key, key_ok) = unescape(key);
    let (value, value_ok) = unescape(value);
    Entry { key, value, line: number, malformed: (!key_ok || !value_ok).then_some(number), raw_utf8, span }
}

/// Decodes the backslash escapes in a key or value (Java: `Properties.loadConvert`). Returns the decoded text, and
/// whether every `\u` escape was well formed.
fn unescape(bytes: &[u8]) -> (String, bool) {
    let latin1 = |_| bytes.iter().copied().map(char::from).collect();
    let text: String = str::from_utf8(bytes).map_or_else(latin1, str::to_owned);
    // UTF-16, because a character outside the basic plane is written as two escapes.
    let mut units = Vec::new();
    let mut well_formed = true;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let decoded = match (c == '\\').then(|| chars.next()).flatten() {
            None => c,
            Some('t') => '\t',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('f') => '\u{c}',
            Some('u') => {
                let digits = chars.as_str().get(..4).filter(|digits| digits.bytes().all(|b| b.is_ascii_hexdigit()));
                match digits.and_then(|digits| u16::from_str_radix(digits, 16).ok()) {
                    Some(unit) => {
                        units.push(unit);
                        chars.nth(3);
                    }
                    None => {
                        units.extend("\\u".encode_utf16());
                        well_formed = false;
                    }
                }
                continue;
            }
            Some(other) => other,
        };
        units.extend_from_slice(decoded.encode_utf16(&mut [0; 2]));
    }
    (String::from_utf16_lossy(&units), well_formed)
}

fn escape(line: &mut String, c: char, is_special: bool) {
    if is_special || c == '\\' {
        line.extend(['\\', c]);
    } else if matches!(c, ' '..='~') {
        line.push(c);
    } else {
        for unit in c.encode_utf16(&mut [0; 2]) {
            write!(line, "\\u{unit:04x}").expect("writing to a string");
        }
    }
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\x0c')
}

fn skip_blanks(bytes: &[u8]) -> &[u8] {
    &bytes[bytes.iter().take_while(|byte| is_blank(**byte)).count()..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loaded(bytes: &[u8]) -> String {
        let pairs = load(bytes).unwrap();
        pairs.iter().map(|(key, value)| format!("<{key}|{value}>")).collect()
    }

    #[test]
    fn files_are_read_as_java_reads_them() {
        let cases: [(&[u8], &str); 12] = [
            (b"a=1\rb:2\r\nc 3\n\x0c d \t= =4 ", "<a|1><b|2><c|3><d|=4 >"),
            (b"a\\=b\\ c=my\\ data\\#\\t\\q", "<a=b c|my data#\tq>"),
            (b"a=x\\\\\nb=y\\\\\\\n   z", "<a|x\\><b|y\\z>"),
            (b"a=x\\\n\nb=y\\\n#z\nc=\\", "<a|x><b|y#z><c|>"),
            (b"# C:\\users \\\na=1\n! b=2\n\\\n#c=3", "<a|1>"),
            (b"a=d\\u00E4ta \\ud83d\\ude00 \\u00\\\n  41", "<a|däta 😀 A>"),
            (b"# ge\xe4ndert\na=\xe4\x80", "<a|ä\u{80}>"),
            (b"a=1\nb=2\na=3", "<b|2><a|3>"),
            (b"a\n=b", "<a|><|b>"),
            (b"", ""),
            // The two differences from Java.
            (b"\xef\xbb\xbfa=1", "<a|1>"),
            (b"# \xe4\na=d\xc3\xa4ta", "<a|däta>"),
        ];
        for (bytes, expected) in cases {
            assert_eq!(loaded(bytes), expected, "{}", bytes.escape_ascii());
        }
        assert_eq!(load(b"a=1\r\nb=C:\\users"), Err(SyntaxError::UnicodeEscape(2)));
        assert_eq!(load(b"a=\\u+123"), Err(SyntaxError::UnicodeEscape(1)));
        assert_eq!(load(b"\xff\xfea\0=\0"), Err(SyntaxError::Encoding));
    }

    #[test]
    fn written_pairs_read_back() {
        for text in ["", " a ", "#a=b:c", "C:\\users\\", "a\nb=c\r", "=däta😀"] {
            let line = line(text, text);
            assert!(line.is_ascii());
            assert_eq!(load(line.as_bytes()), Ok(vec![(text.into(), text.into())]), "{line}");
        }
    }

    #[test]
    fn setting_a_key_keeps_the_rest_of_the_file() {
        assert_eq!(set(b"# \xe4\r\na 1\r\nb=2\r\na : x,\\\r\n y\r\n", "a", "3"), b"# \xe4\r\n\r\nb=2\r\na=3\r\n");
        for open in [&b"a=1\\"[..], b"a=1\\\r", b"a=1\\\n", b"a=1"] {
            assert_eq!(loaded(&set(open, "b", "2")), "<a|1><b|2>");
        }
    }
}

//! The syntax of `java.util.Properties` files, which Kafka reads with `Utils.loadProps`.
//!
//! Unlike in Java, which reads the file as ISO-8859-1, the caller decodes it.
//!
//! The `java-properties` crate is not used because it rejects files that Java accepts: it decodes escapes in comments
//! (`# C:\users`), and it does not combine surrogate pairs.

use std::{fmt::Write, ops::Range};

use lab_common::{decoded::NotText, sorted::SortedSet};
use thiserror::Error;

/// The most lines that are not empty. In memory, an entry takes many times the length of its line.
const MAX_LINES: usize = 100_000;

/// The reason that a properties file is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum SyntaxError {
    #[error("line {0}: \\u must be followed by four hex digits; write a literal backslash as \\\\")]
    UnicodeEscape(usize),
    #[error(transparent)]
    NotText(NotText),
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
    /// The reason that [`load`] rejects the entry. A malformed `\u` escape is left undecoded in the key or value.
    error: Option<SyntaxError>,
    /// Whether the value contains unescaped non-ASCII characters, which Java would read as ISO-8859-1.
    pub is_unescaped: bool,
    /// The entry's byte range in the file, without the final line terminator.
    span: Range<usize>,
}

/// Parses the properties file `text` into key-value pairs, in file order. The last value of a repeated key wins, and
/// trailing whitespace is part of a value. Fails if an entry has a malformed Unicode escape, or a byte that was not text.
pub fn load(text: &str) -> Result<Vec<(String, String)>, SyntaxError> {
    if text.split(['\r', '\n']).filter(|line| !line.is_empty()).nth(MAX_LINES).is_some() {
        return Err(SyntaxError::TooLong);
    }

    let entries = entries(text);
    match entries.iter().find_map(|entry| entry.error.clone()) {
        Some(error) => Err(error),
        None => Ok(pairs(entries)),
    }
}

/// Decodes `text` as the value of an entry, or returns `None` if it has a malformed Unicode escape. Unlike in a file, a
/// line break without a backslash is part of the value.
pub fn value(text: &str) -> Option<String> {
    let mut logical = String::new();
    let mut is_continued = false;
    for line in text.split_inclusive('\n') {
        let line = if is_continued { skip_blanks(line) } else { line };
        let content = line.strip_suffix('\n').unwrap_or(line);
        let content = content.strip_suffix('\r').unwrap_or(content);
        is_continued = continues(content);
        logical.push_str(if is_continued { &content[..content.len() - 1] } else { line });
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
fn continues(line: &str) -> bool {
    line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1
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

/// Returns the properties file `text` with `key` set to `value`. All other entries and all comments stay the same.
pub fn set(text: &str, key: &str, value: &str) -> String {
    let mut edited = text.to_owned();
    let line = line(key, value);
    let spans: Vec<_> = entries(text).into_iter().filter(|entry| entry.key == key).map(|entry| entry.span).collect();
    for (from_end, span) in spans.iter().rev().enumerate() {
        edited.replace_range(span.clone(), if from_end == 0 { &line } else { "" });
    }
    if spans.is_empty() {
        if !edited.is_empty() && !edited.ends_with('\n') {
            edited.push('\n');
        }
        // A blank line ends a continuation that the last line left open.
        if edited.trim_ascii_end().ends_with('\\') {
            edited.push('\n');
        }
        edited.extend([&line, "\n"]);
    }
    edited
}

/// Parses the properties file `text` into entries, skipping comments and joining lines that end in a backslash (Java:
/// `Properties.LineReader`).
pub fn entries(text: &str) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut logical = String::new();
    let mut not_text = None;
    let mut start = 0;
    let mut first_line = 0;
    let mut next = 0;
    let mut number = 0;
    while next <= text.len() {
        let length = text[next..].find(['\r', '\n']);
        let begin = next;
        let end = length.map_or(text.len(), |length| next + length);
        next = end + if text[end..].starts_with("\r\n") { 2 } else { 1 };
        number += 1;
        let line = skip_blanks(&text[begin..end]);
        if logical.is_empty() {
            if line.is_empty() || line.starts_with(['#', '!']) {
                continue;
            }
            start = begin;
            first_line = number;
        }
        // A decoder replaces a byte that is not text, which would turn a password into another one.
        if line.contains([char::REPLACEMENT_CHARACTER, '\0']) {
            not_text.get_or_insert(SyntaxError::NotText(NotText { line: number }));
        }
        let continues = continues(line);
        logical.push_str(&line[..line.len() - usize::from(continues)]);
        if (!continues || length.is_none()) && !logical.is_empty() {
            let entry = entry(&std::mem::take(&mut logical), first_line, start..end);
            entries.push(Entry { error: not_text.take().or(entry.error), ..entry });
        }
    }
    entries
}

/// Parses one entry of a properties file, splitting `line` into key and value at the first unescaped `=`, `:` or blank
/// (Java: `Properties.load0`). `number` is the entry's line number, and `span` is its byte range in the file.
fn entry(line: &str, number: usize, span: Range<usize>) -> Entry {
    let bytes = line.as_bytes();
    let mut at = 0;
    while bytes.get(at).is_some_and(|byte| !is_blank(char::from(*byte)) && !matches!(byte, b'=' | b':')) {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    let (key, rest) = line.split_at(at.min(line.len()));
    let rest = skip_blanks(rest);
    let value = rest.strip_prefix(['=', ':']).map_or(rest, skip_blanks);
    let is_unescaped = !value.is_ascii();
    let (key, key_ok) = unescape(key);
    let (value, value_ok) = unescape(value);
    let error = (!key_ok || !value_ok).then_some(SyntaxError::UnicodeEscape(number));
    Entry { key, value, line: number, error, is_unescaped, span }
}

/// Decodes the backslash escapes in a key or value (Java: `Properties.loadConvert`). Returns the decoded text, and
/// whether every `\u` escape was well formed.
fn unescape(text: &str) -> (String, bool) {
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

fn is_blank(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\x0c')
}

fn skip_blanks(text: &str) -> &str {
    text.trim_start_matches(is_blank)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loaded(text: &str) -> String {
        let pairs = load(text).unwrap();
        pairs.iter().map(|(key, value)| format!("<{key}|{value}>")).collect()
    }

    #[test]
    fn files_are_read_as_java_reads_them() {
        let cases = [
            ("a=1\rb:2\r\nc 3\n\x0c d \t= =4 ", "<a|1><b|2><c|3><d|=4 >"),
            ("a\\=b\\ c=my\\ data\\#\\t\\q", "<a=b c|my data#\tq>"),
            ("a=x\\\\\nb=y\\\\\\\n   z", "<a|x\\><b|y\\z>"),
            ("a=x\\\n\nb=y\\\n#z\nc=\\", "<a|x><b|y#z><c|>"),
            ("# C:\\users \\\na=1\n! b=2\n\\\n#c=3", "<a|1>"),
            ("a=d\\u00E4ta \\ud83d\\ude00 \\u00\\\n  41", "<a|däta 😀 A>"),
            ("a=1\nb=2\na=3", "<b|2><a|3>"),
            ("a\n=b", "<a|><|b>"),
            ("", ""),
            ("# \u{fffd}\n\\ä=däta\\ufffd", "<ä|däta\u{fffd}>"),
        ];
        for (text, expected) in cases {
            assert_eq!(loaded(text), expected, "{text:?}");
        }
        assert_eq!(load("a=1\r\nb=C:\\users"), Err(SyntaxError::UnicodeEscape(2)));
        assert_eq!(load("a=\\u+123"), Err(SyntaxError::UnicodeEscape(1)));
        assert_eq!(load("a\0=\0"), Err(SyntaxError::NotText(NotText { line: 1 })));
        assert_eq!(load("a=1\\\n#\u{fffd}"), Err(SyntaxError::NotText(NotText { line: 2 })));
    }

    #[test]
    fn written_pairs_read_back() {
        for text in ["", " a ", "#a=b:c", "C:\\users\\", "a\nb=c\r", "=däta😀"] {
            let line = line(text, text);
            assert!(line.is_ascii());
            assert_eq!(load(&line), Ok(vec![(text.into(), text.into())]), "{line}");
        }
    }

    #[test]
    fn setting_a_key_keeps_the_rest_of_the_file() {
        assert_eq!(set("# ä\r\na 1\r\nb=2\r\na : x,\\\r\n y\r\n", "a", "3"), "# ä\r\n\r\nb=2\r\na=3\r\n");
        for open in ["a=1\\", "a=1\\\r", "a=1\\\n", "a=1"] {
            assert_eq!(loaded(&set(open, "b", "2")), "<a|1><b|2>");
        }
    }
}

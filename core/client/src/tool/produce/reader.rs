//! Parses a line into headers, key and value (`LineMessageReader`).

use bytes::Bytes;

use crate::{
    client::Record,
    tool::{
        cluster::{Stop, failed},
        flags::Flags,
        properties::{boolean, invalid, unsupported},
    },
};

const KEYS: &str = "parse.key key.separator parse.headers headers.delimiter headers.separator headers.key.separator \
                    ignore.error null.marker";

/// An error message quotes at most this many bytes of a line.
const QUOTED_BYTES: usize = 200;

#[derive(Clone, Default)]
pub(super) struct Reader {
    parse_key: bool,
    parse_headers: bool,
    ignore_error: bool,
    key_separator: String,
    headers_delimiter: String,
    headers_separator: String,
    headers_key_separator: String,
    null_marker: Option<String>,
}

impl Reader {
    pub(super) fn read(flags: &Flags) -> Result<Self, Stop> {
        if let Some(class) = flags.value("line-reader").filter(|class| !class.ends_with(".LineMessageReader")) {
            return failed(format!("The reader {class} is not supported: the lab has only LineMessageReader"));
        }
        let mut reader = Self {
            key_separator: "\t".into(),
            headers_delimiter: "\t".into(),
            headers_separator: ",".into(),
            headers_key_separator: ":".into(),
            ..Self::default()
        };
        for (key, value) in flags.properties(&["reader-config", "property", "reader-property"]) {
            match key {
                "parse.key" => reader.parse_key = boolean(key, value)?,
                "parse.headers" => reader.parse_headers = boolean(key, value)?,
                "ignore.error" => reader.ignore_error = boolean(key, value)?,
                "key.separator" => reader.key_separator = value.into(),
                "headers.delimiter" => reader.headers_delimiter = value.into(),
                "headers.separator" => reader.headers_separator = literal(key, value)?,
                "headers.key.separator" => reader.headers_key_separator = value.into(),
                "null.marker" => reader.null_marker = Some(value.into()),
                _ => return unsupported("the line reader", key, KEYS),
            }
        }
        reader.check_distinct()?;
        Ok(reader)
    }

    fn check_distinct(&self) -> Result<(), Stop> {
        let marks = [
            ("null.marker", self.null_marker.as_ref()),
            ("headers.delimiter", Some(&self.headers_delimiter)),
            ("headers.separator", Some(&self.headers_separator)),
            ("headers.key.separator", Some(&self.headers_key_separator)),
            ("key.separator", Some(&self.key_separator)),
        ];
        for (a, b) in [(1, 2), (1, 3), (2, 3), (0, 4), (0, 2), (0, 1), (0, 3)] {
            if marks[a].1 == marks[b].1 {
                return failed(format!("{} and {} may not be equal", marks[a].0, marks[b].0));
            }
        }
        Ok(())
    }

    /// Parses an input line into a record's headers, key and value, using the configured separators. The caller sets
    /// the topic. `number` is the line number for error messages.
    pub(super) fn record(&self, line: &Bytes, number: u64) -> Result<Record, String> {
        let mut rest = &line[..];
        let mut field =
            |is_parsed: bool, separator: &str, name: &str| match is_parsed.then(|| split_once(rest, separator)) {
                Some(Some((field, after))) => {
                    rest = after;
                    Ok(Some(field))
                }
                Some(None) if !self.ignore_error => {
                    Err(format!("No {name} found on line number {number}: '{}'", quote(line)))
                }
                _ => Ok(None),
            };
        let headers = field(self.parse_headers, &self.headers_delimiter, "headers delimiter")?;
        let key = field(self.parse_key, &self.key_separator, "key separator")?;
        let headers = match headers.filter(|headers| !self.is_null(headers)) {
            Some(headers) => self.headers(headers).map_err(|why| format!("{why} on line number {number}"))?,
            None => Vec::new(),
        };
        let bytes = |field: &[u8]| (!self.is_null(field)).then(|| line.slice_ref(field));
        Ok(Record { key: key.and_then(bytes), value: bytes(rest), headers, ..Record::default() })
    }

    fn headers(&self, mut text: &[u8]) -> Result<Vec<(String, Option<Bytes>)>, String> {
        let mut pairs = Vec::new();
        while let Some((pair, after)) = split_once(text, &self.headers_separator) {
            pairs.push(pair);
            text = after;
        }
        pairs.push(text);
        // Java's `split` drops trailing empty strings, unless it found no separator.
        if pairs.len() > 1 {
            while pairs.pop_if(|pair| pair.is_empty()).is_some() {}
        }
        let header = |pair: &[u8]| {
            let (key, value) = match split_once(pair, &self.headers_key_separator) {
                Some((key, _)) if self.is_null(key) => return Err("A header key equals the null marker".to_owned()),
                Some((key, value)) => (key, Some(value).filter(|value| !self.is_null(value))),
                None if self.ignore_error => (pair, None),
                None => return Err(format!("No header key separator found in pair '{}'", quote(pair))),
            };
            let key = String::from_utf8(key.to_vec()).map_err(|_| "A header key is not UTF-8".to_owned())?;
            Ok((key, value.map(Bytes::copy_from_slice)))
        };
        pairs.into_iter().map(header).collect()
    }

    fn is_null(&self, field: &[u8]) -> bool {
        self.null_marker.as_ref().is_some_and(|marker| marker.as_bytes() == field)
    }
}

fn split_once<'a>(text: &'a [u8], separator: &str) -> Option<(&'a [u8], &'a [u8])> {
    let at = (0..=text.len()).find(|&at| text[at..].starts_with(separator.as_bytes()))?;
    Some((&text[..at], &text[at + separator.len()..]))
}

fn quote(text: &[u8]) -> String {
    let ellipsis = if text.len() > QUOTED_BYTES { "..." } else { "" };
    format!("{}{ellipsis}", String::from_utf8_lossy(&text[..text.len().min(QUOTED_BYTES)]))
}

/// Returns the fixed text that `regex` matches, such as `|` for `\|`. Kafka treats `headers.separator` as a regular
/// expression, but only fixed text is supported here.
///
/// An empty or more complex pattern is an error, reported for the property `key`.
fn literal(key: &str, regex: &str) -> Result<String, Stop> {
    let reject = || invalid(key, regex, "a fixed text, with a backslash before each regular expression operator");
    let (mut text, mut chars) = (String::new(), regex.chars());
    while let Some(c) = chars.next() {
        match c {
            '\\' => match chars.next() {
                Some('t') => text.push('\t'),
                Some(escaped) if !escaped.is_alphanumeric() => text.push(escaped),
                _ => return reject(),
            },
            '.' | '|' | '*' | '+' | '?' | '(' | ')' | '[' | '{' | '^' | '$' => return reject(),
            c => text.push(c),
        }
    }
    if text.is_empty() { reject() } else { Ok(text) }
}

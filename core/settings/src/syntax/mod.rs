//! Parsers that turn text into keys and values, and know nothing about Kafka.

pub(crate) mod code;
pub(crate) mod yaml;

/// A key and its value as the user wrote them. It may hold a secret, and therefore does not implement `Debug`.
#[derive(Clone)]
pub(crate) struct Pair {
    pub(crate) key: String,
    pub(crate) value: String,
    pub(crate) line: usize,
    pub(crate) syntax: Syntax,
    /// The key as it stands in its line.
    pub(crate) written: String,
    /// The keys of the YAML mappings around it, each followed by a dot.
    pub(crate) parent: String,
}

/// How an entry is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    Properties,
    Yaml,
    /// YAML between brackets, or JSON.
    Flow,
    Dictionary,
    /// `config.set("key", value)`.
    Setter,
    /// `config["key"] = value`.
    Subscript,
    /// `key=value` in text that a repair does not edit, such as a tool's output.
    Fixed,
}

impl Pair {
    pub(crate) fn new(key: &str, value: &str, line: usize, syntax: Syntax) -> Self {
        Self { key: key.into(), value: value.into(), line, syntax, written: key.into(), parent: String::new() }
    }

    /// Returns it under the name by which Kafka knows it.
    pub(crate) fn renamed(&self, key: &str) -> Self {
        Self { key: key.into(), ..self.clone() }
    }
}

impl Syntax {
    pub(crate) fn is_code(self) -> bool {
        matches!(self, Self::Dictionary | Self::Setter | Self::Subscript)
    }
}

/// Whether `key` is written as an environment variable.
pub(crate) fn is_variable(key: &str) -> bool {
    !key.contains(char::is_lowercase) && key.contains(char::is_uppercase)
}

/// Removes one pair of quotes around `text`.
pub(crate) fn unquote(text: &str) -> &str {
    let text = text.trim();
    ['"', '\''].iter().find_map(|&quote| text.strip_prefix(quote)?.strip_suffix(quote)).unwrap_or(text)
}

pub(crate) fn is_comment(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with(['#', '!']) || line.starts_with("//")
}

//! Builds the shell commands that are equivalent to the browser's actions.

use serde::{Deserialize, Serialize};

/// The options with which a command reaches the cluster that the browser shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connection {
    pub bootstrap: String,
    /// The client properties file of a secured cluster.
    pub command_config: Option<String>,
    /// The Schema Registry's URL, without credentials.
    pub schema_registry_url: Option<String>,
}

/// A `kafka-lab` command line. Every value is quoted, and none can be mistaken for an option.
#[derive(Clone, Debug)]
#[must_use]
pub struct Command {
    name: &'static str,
    operands: Vec<String>,
    options: Vec<String>,
}

impl Command {
    /// Starts a command such as `topics create`.
    pub fn new(name: &'static str) -> Self {
        Self { name, operands: Vec::new(), options: Vec::new() }
    }

    pub fn operand(mut self, value: impl ToString) -> Self {
        self.operands.push(value.to_string());
        self
    }

    /// Adds an option such as `--partitions` with its value.
    pub(crate) fn option(mut self, name: &str, value: impl ToString) -> Self {
        let value = value.to_string();
        let separator = if value.starts_with('-') { '=' } else { ' ' };
        self.options.push(format!("{name}{separator}{}", quote(&value)));
        self
    }

    /// Adds the option once for each value, and so not at all for `None`.
    pub fn options(self, name: &str, values: impl IntoIterator<Item = impl ToString>) -> Self {
        values.into_iter().fold(self, |command, value| command.option(name, value))
    }

    pub fn flag(mut self, name: &str, is_set: bool) -> Self {
        self.options.extend(is_set.then(|| name.to_owned()));
        self
    }

    /// Returns the command line for the cluster at `connection`.
    pub fn line(self, connection: &Connection) -> String {
        let Self { name, operands, options } =
            self.option("--bootstrap", &connection.bootstrap).options("--command-config", &connection.command_config);
        let is_ambiguous = operands.iter().any(|operand| operand.starts_with('-'));
        let operands = operands.iter().map(|operand| quote(operand)).collect();
        let words =
            if is_ambiguous { [options, vec!["--".into()], operands].concat() } else { [operands, options].concat() };
        format!("kafka-lab {name} {}", words.join(" "))
    }
}

/// Quotes `text` as one word for a POSIX shell. Characters that a terminal would act on or hide are written as escapes.
pub fn quote(text: &str) -> String {
    quote_escaping(text.as_bytes(), is_hidden)
}

/// Like [`quote`], but also escapes line breaks, and bytes that are not UTF-8.
pub fn quote_on_one_line(word: &[u8]) -> String {
    quote_escaping(word, |c| is_hidden(c) || matches!(c, '\n' | '\u{2028}' | '\u{2029}'))
}

fn quote_escaping(word: &[u8], needs_escape: fn(char) -> bool) -> String {
    if let Ok(text) = str::from_utf8(word)
        && !text.contains(needs_escape)
    {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "_-.,:/=@+".contains(c);
        // zsh expands a word that starts with `=`.
        let needs_quotes = text.is_empty() || text.starts_with('=') || !text.chars().all(is_plain);
        return if needs_quotes { format!("'{}'", text.replace('\'', r"'\''")) } else { text.into() };
    }

    let octal = |bytes: &[u8]| bytes.iter().map(|byte| format!("\\{byte:03o}")).collect::<String>();
    let escape = |c: char| match c {
        '\n' if needs_escape(c) => r"\n".into(),
        c if needs_escape(c) || "\\'!".contains(c) => octal(c.to_string().as_bytes()),
        c => c.to_string(),
    };
    let mut escaped = String::new();
    for chunk in word.utf8_chunks() {
        escaped.extend(chunk.valid().chars().map(escape));
        escaped += &octal(chunk.invalid());
    }
    format!("$'{escaped}'")
}

/// Whether `c` is a control character other than a line feed, or changes the direction of text.
pub(crate) fn is_hidden(c: char) -> bool {
    (c.is_control() && c != '\n') || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_stay_single_words() {
        let connection = Connection { bootstrap: "b:1".into(), ..Connection::default() };
        let command = Command::new("produce").operand("-t").option("--key", "-1").option("--value", "it's $(x)");
        assert_eq!(
            command.line(&connection),
            r"kafka-lab produce --key=-1 --value 'it'\''s $(x)' --bootstrap b:1 -- -t"
        );
        assert_eq!(["", "a\x1b'"].map(quote), ["''", r"$'a\033\047'"]);
        assert_eq!(quote("a\nb"), "'a\nb'");
        assert_eq!(quote_on_one_line(b"a\n\\\xe4"), r"$'a\n\134\344'");
    }
}

//! Accepts what the users of Kafka's scripts, kcat and rpk type by habit.

use std::{ffi::OsString, os::unix::ffi::OsStrExt};

use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::{pair, tool};
use crate::client::admin::overrides::is_security_key;

/// The properties of `-X` that are options here: the command, or none for any, the property's names, and the option.
const OPTIONS: [(Option<&str>, &str, &str); 7] = [
    (None, "bootstrap.servers metadata.broker.list brokers", "--bootstrap"),
    (Some("produce"), "acks request.required.acks", "--acks"),
    (Some("produce"), "compression.type compression.codec", "--compression"),
    (Some("produce"), "delivery.timeout.ms message.timeout.ms", "--timeout"),
    (Some("consume"), "group.id", "--group"),
    (Some("consume"), "isolation.level", "--isolation-level"),
    (Some("consume"), "auto.offset.reset", "--from"),
];

/// The commands that run the user's own program, which follows `--`.
const RUN_PROGRAMS: [&str; 4] = ["dev", "chaos", "challenge", "practice"];

/// The commands that have subcommands where a tool of Kafka has flags: the command's names, and the tool.
const TOOLS: [(&str, &str); 4] = [
    ("topics topic", "kafka-topics"),
    ("groups group", "kafka-consumer-groups"),
    ("configs config", "kafka-configs"),
    ("quorum", "kafka-metadata-quorum"),
];

/// Returns the command line `words` in the lab's own form. A tool's name gets `tool` before it, and a property that is
/// an option becomes that option, so that it has the same checks and conflicts.
pub(super) fn translate(mut words: Vec<OsString>) -> Vec<OsString> {
    let is_script = |word: &OsString| word.to_str().is_some_and(tool::is_script);
    match words.as_slice() {
        [_, name, ..] if is_script(name) => words.insert(1, "tool".into()),
        [_, help, name] if help == "help" && is_script(name) => {
            words[1] = "tool".into();
            words.push("--help".into());
        }
        _ => {}
    }

    let command = words.get(1).and_then(|word| word.to_str()).unwrap_or_default().to_owned();
    let mut translated = Vec::new();
    let mut rest = words.into_iter().peekable();
    // The words from a tool's name on, like those after `--`, belong to another program.
    while let Some(word) = rest.next_if(|word| word != "--" && !(command == "tool" && is_script(word))) {
        let text = word.to_str().unwrap_or_default();
        let attached = text.strip_prefix("-X").or_else(|| text.strip_prefix("--command-property="));
        if ["-X", "--command-property"].contains(&text)
            && let Some(option) = rest.peek().and_then(|property| option_for(&command, property.to_str()?))
        {
            rest.next();
            translated.push(option);
        } else {
            translated.push(attached.and_then(|property| option_for(&command, property)).unwrap_or(word));
        }
    }
    translated.extend(rest);
    translated
}

/// Returns the option of `command` that stands for `property`, which is `KEY=VALUE`.
fn option_for(command: &str, property: &str) -> Option<OsString> {
    let (key, value) = property.split_once('=')?;
    // kcat takes a topic's properties with or without this prefix.
    let key = key.strip_prefix("topic.").unwrap_or(key);
    let (.., option) = OPTIONS
        .iter()
        .find(|(only, keys, _)| only.is_none_or(|it| it == command) && keys.split(' ').any(|known| known == key))?;

    let value = match (*option, value) {
        ("--from", "smallest") => "earliest".into(),
        ("--from", "largest") => "latest".into(),
        // librdkafka's 0 means no limit.
        ("--timeout", "0") => format!("{}ms", i32::MAX),
        ("--timeout", ms) => format!("{ms}ms"),
        _ => value.into(),
    };
    Some(format!("{option}={value}").into())
}

/// Parses a property of `-X` that [`translate`] has left.
pub(super) fn security_property(text: &str) -> Result<(String, String), String> {
    let (key, value) = pair(text)?;
    if is_security_key(&key) {
        return Ok((key, value));
    }

    Err(format!(
        "{key} is not supported here. Expected bootstrap.servers, security.protocol, ssl.*, sasl.*, or rpk's brokers, \
         user, pass, tls.enabled, tls.ca, tls.cert or tls.key. produce also takes {}, and consume {}. For other \
         properties, use `kafka-lab kafka-console-producer` or `kafka-console-consumer`",
        keys_of("produce"),
        keys_of("consume")
    ))
}

fn keys_of(command: &str) -> String {
    let own = OPTIONS.iter().filter(|(only, ..)| *only == Some(command));
    Vec::from_iter(own.filter_map(|(_, keys, _)| keys.split(' ').next())).join(", ")
}

/// Removes clap's tip to pass an unknown flag after `--`, where it would become the name of a topic or group.
pub(super) fn without_value_tip(mut error: clap::Error, words: &[OsString]) -> clap::Error {
    let runs_program = words.get(1).is_some_and(|command| RUN_PROGRAMS.iter().any(|it| command == it));
    if !runs_program && let Some(ContextValue::StyledStrs(mut tips)) = error.remove(ContextKind::Suggested) {
        tips.retain(|tip| !tip.to_string().contains("as a value"));
        if !tips.is_empty() {
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(tips));
        }
    }
    error
}

/// Names Kafka's tool if a flag stands where the subcommand belongs, as in `topics --list`.
pub(super) fn with_tool_tip(mut error: clap::Error, words: &[OsString]) -> clap::Error {
    let [_, command, next, ..] = words else { return error };
    let tool = TOOLS.iter().find(|(names, _)| names.split(' ').any(|name| command == name));
    if let Some((_, tool)) = tool
        && error.kind() == ErrorKind::UnknownArgument
        && next.as_bytes().starts_with(b"--")
    {
        let tip = format!("for the flags of Kafka's own tool, use 'kafka-lab {tool}'");
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }
    error
}

/// A key separator, in which `\t`, `\n`, `\r` and `\xNN` are escapes. As in kcat, other backslashes are text.
#[derive(Clone, Debug)]
pub(super) struct Separator(pub(super) Vec<u8>);

impl From<OsString> for Separator {
    fn from(text: OsString) -> Self {
        let mut bytes = Vec::new();
        let mut rest = text.as_bytes();
        while let Some(&first) = rest.first() {
            let (byte, len) = escape(rest).unwrap_or((first, 1));
            bytes.push(byte);
            rest = &rest[len..];
        }
        Self(bytes)
    }
}

/// Returns the byte for which the escape at the start of `text` stands, and the escape's length.
pub(super) fn escape(text: &[u8]) -> Option<(u8, usize)> {
    match text.strip_prefix(b"\\")? {
        [b't', ..] => Some((b'\t', 2)),
        [b'n', ..] => Some((b'\n', 2)),
        [b'r', ..] => Some((b'\r', 2)),
        [b'x', digits @ ..] => {
            let len = digits.iter().take(2).take_while(|it| it.is_ascii_hexdigit()).count();
            Some((u8::from_str_radix(str::from_utf8(&digits[..len]).ok()?, 16).ok()?, 2 + len))
        }
        _ => None,
    }
}

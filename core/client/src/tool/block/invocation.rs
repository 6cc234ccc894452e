//! Writes a tool's command as the one line that the console stores, with its input and its JSON file in it.

use super::{Shell, word::Word};
use crate::tool::flags::JSON_FILES;

/// The address that always means the console's own cluster.
const OWN_ADDRESS: &str = "localhost:9092";

/// Returns the line that runs `tool`. Adds to `notes` what it had to change.
pub(super) fn line(
    shell: &Shell,
    tool: &str,
    arguments: &[Word],
    mut input: Option<String>,
    notes: &mut Vec<String>,
) -> Result<String, String> {
    let mut words = vec![tool.to_owned()];
    let mut arguments = arguments.iter();

    while let Some(word) = arguments.next() {
        let (flag, attached) =
            word.text.split_once('=').map_or((&*word.text, None), |(flag, value)| (flag, Some(value)));
        let mut value = || {
            let attached = attached.map(|text| word.part(text));
            attached.or_else(|| arguments.next().cloned()).ok_or_else(|| format!("Give {flag} its value."))
        };
        let mut replace = |current: &str| {
            notes.push(format!("Kafka 4 has no {flag}, so this runs with {current}."));
            current.to_owned()
        };

        match flag.strip_prefix("--").unwrap_or_default() {
            "bootstrap-server" => words.extend([flag.into(), address(shell, &value()?, notes)?]),
            // KIP-604
            "zookeeper" if shell.is_real => {
                return Err("Kafka 4 has no --zookeeper. Use --bootstrap-server, or leave it out.".into());
            }
            "zookeeper" => words.extend([value().map(|_| replace("--bootstrap-server"))?, OWN_ADDRESS.into()]),
            // KIP-499. In other tools, it lists broker IDs.
            "broker-list" if matches!(tool, "kafka-console-producer" | "kafka-get-offsets") => {
                words.push(replace("--bootstrap-server"));
                words.push(address(shell, &value()?, notes)?);
            }
            // KIP-629
            "whitelist" => words.extend([replace("--include"), value()?.whole()?.into()]),
            name if JSON_FILES.contains(&name) => {
                words.extend([flag.into(), json(shell, value()?.path()?, &mut input)?.replace('\n', " ")])
            }
            _ => words.push(word.whole()?.into()),
        }
    }

    if !shell.is_real && words.iter().any(|word| names_broker_zero(word)) {
        notes.push("The brokers on this page are numbered from 1, so change the replicas that name broker 0.".into());
    }

    // `input::parts` reads this form, and stored sessions depend on its rules.
    let command = Vec::from_iter(words.iter().map(|word| quoted(word))).join(" ");
    match input {
        _ if command.contains(" <<< ") => Err("This console cannot pass <<< within an argument. Leave it out.".into()),
        _ if command.contains(['\n', '\r']) => Err("This console cannot pass a line break within an argument. Leave it out.".into()),
        None => Ok(command),
        // The console would take some of them for keys, such as Ctrl+C.
        Some(text) if text.contains(|it: char| it.is_ascii_control() && it != '\n' && it != '\t') => {
            Err("This console cannot pass control characters as input. Use only tabs and line breaks.".into())
        }
        Some(text) if text.is_empty() => Err("The input is empty. Give the tool at least one line.".into()),
        Some(text) if text.contains("\\n") => {
            Err("This console cannot pass \\n as two characters. Use echo -e for several lines, or type the record into the running producer.".into())
        }
        Some(text) => Ok(format!("{command} <<< {}", quoted(&Vec::from_iter(text.lines()).join("\\n")))),
    }
}

/// Returns the bootstrap servers for `word`. In a simulation, the name of a tutorial's container stands for the cluster.
fn address(shell: &Shell, word: &Word, notes: &mut Vec<String>) -> Result<String, String> {
    let is_own = |address: &str| {
        let address = address.rsplit("://").next().unwrap_or(address).trim();
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        matches!(host, "" | "localhost" | "127.0.0.1") || shell.addresses.iter().any(|own| own == address)
    };
    if shell.is_real || word.gap.is_none() && word.text.split(',').any(is_own) {
        return word.whole().map(String::from);
    }

    notes.push(format!("Here, {:.80} stands for the cluster on this page.", word.text));
    Ok(OWN_ADDRESS.into())
}

/// Returns the document that `argument` is or names.
fn json(shell: &Shell, argument: &str, input: &mut Option<String>) -> Result<String, String> {
    let text = match input.take_if(|_| argument == "/dev/stdin") {
        Some(text) => text,
        None if argument.trim_start().starts_with('{') => argument.into(),
        None => shell.file(argument)?.into(),
    };
    if !text.trim_start().starts_with('{') {
        return Err(format!("{argument} does not hold a JSON object. Write it again, beginning with {{."));
    }

    // Where all quotes are typographic, a blog has made them so.
    Ok(if text.contains('"') { text } else { text.replace(['“', '”'], "\"") }.trim().into())
}

fn names_broker_zero(plan: &str) -> bool {
    let plan: serde_json::Value = serde_json::from_str(plan).unwrap_or_default();
    let partitions = plan["partitions"].as_array().into_iter().flatten();
    partitions.filter_map(|it| it["replicas"].as_array()).flatten().any(|id| *id == 0)
}

/// Quotes `text` so that `input::split` returns it as one word.
fn quoted(text: &str) -> String {
    let is_plain = !text.is_empty() && !text.contains(|it: char| it.is_whitespace() || it == '\'' || it == '"');
    if is_plain { text.into() } else { format!("'{}'", text.replace('\'', "'\"'\"'")) }
}

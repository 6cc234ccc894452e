//! Reads the topics that `kafka-topics --create` creates, as in a script or the command of a Compose service.

use super::Form;
use crate::{
    Error, Key, Part,
    draft::Draft,
    syntax::{self, Pair, Syntax},
    unit,
};

pub(super) fn read(draft: &mut Draft, lines: &[&str], offset: usize) -> Result<(), Error> {
    let mut commands: Vec<Vec<(&str, usize)>> = Vec::new();
    let mut is_open = false;
    let mut is_continued = false;

    for (line, text) in (offset + 1..).zip(lines).filter(|(_, text)| !syntax::is_comment(text)) {
        // YAML folds the lines of a command without a backslash.
        is_open &= is_continued || text.trim_start().starts_with("--");
        is_continued = text.trim_end().ends_with('\\');

        for word in text.split([' ', '\t', '"', '\'', ',', ';', ']', '\\']).filter(|word| !word.is_empty()) {
            if word.ends_with("kafka-topics") || word.ends_with("kafka-topics.sh") {
                commands.push(Vec::new());
                is_open = true;
            }
            if let Some(words) = commands.last_mut().filter(|_| is_open) {
                let option = word.split_once('=').filter(|_| word.starts_with("--"));
                words.extend(option.map_or(vec![(word, line)], |(name, value)| vec![(name, line), (value, line)]));
            }
        }
    }

    for words in commands.iter().filter(|words| words.iter().any(|word| word.0 == "--create")) {
        let topic = draft.begin(Part::Topic, Form::Command, words[0].1);
        for two in words.windows(2) {
            let (value, line) = two[1];
            let entry = match two[0].0 {
                "--replication-factor" => Some((Key::ReplicationFactor.name(), value)),
                "--config" => value.split_once('='),
                "--topic" => {
                    draft.units[topic].name = unit::name(value);
                    None
                }
                "--replica-assignment" => {
                    draft.gap(Key::ReplicationFactor.name(), line, "The lab does not read a replica assignment.");
                    None
                }
                _ => None,
            };
            if let Some((key, value)) = entry {
                draft.put(topic, &Pair::new(key, value, line, Syntax::Fixed), 0)?;
            }
        }
    }
    Ok(())
}

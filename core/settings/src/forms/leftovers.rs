//! Accounts for the lines that no reader used, so that a known key is never ignored silently.

use crate::{
    draft::{Draft, LineState},
    names::{self, Name},
    syntax,
};

/// Examines the file `text`, which follows `offset` lines.
pub(super) fn report(draft: &mut Draft, text: &str, offset: usize) {
    let simulated = draft.names.iter().filter(|name| name.is_simulated());
    let known = Vec::from_iter(simulated.map(|name| (names::squash(name.text), *name)));

    for (line, text) in (offset + 1..).zip(text.lines()) {
        if draft.state(line) == LineState::Explained || syntax::is_comment(text) {
            continue;
        }

        let assignments = assignments(text, &known);
        for (name, value) in &assignments {
            let text = format!(
                "This line was not read. If it sets Kafka's `{}`, give it as a property, in a file for that client or topic.",
                name.text
            );
            match name.may_harm(value) {
                true => draft.gap(name.text, line, &text),
                false => draft.note(line, &text),
            }
        }
        if assignments.is_empty() && draft.state(line) == LineState::Unused {
            draft.unused_lines.extend(draft.place(line));
        }
    }
}

/// Returns each known name that `line` contains in any spelling, with or without a prefix, and the word after it.
fn assignments<'a>(line: &'a str, known: &[(String, Name)]) -> Vec<(Name, &'a str)> {
    let code = line.split(" #").next().unwrap_or(line);
    let words = Vec::from_iter(
        code.split(|c: char| !c.is_ascii_alphanumeric() && !"._-".contains(c)).filter(|it| !it.is_empty()),
    );

    let assignment = |(index, word): (usize, &&str)| {
        let squashed = names::squash(word.trim_end_matches("_CONFIG"));
        let last_segment =
            names::squash(word.trim_end_matches("_CONFIG").rsplit(['.', '_', '-']).next().unwrap_or(word));
        let has_hint = |hints: &[&str]| hints.iter().any(|hint| squashed.contains(hint));

        // Other software has `retries` too, such as Compose's health checks, and many words end in "acks".
        let is_named = |name: &str| match name {
            "retries" | "batchsize" => squashed.ends_with(name) && has_hint(&["kafka", "producer"]),
            // Kafka Connect and Confluent's tools have this key for each of their internal topics.
            "replicationfactor"
                if has_hint(&["storage", "confluent", "ksql", "statelog", "statetopic", "controlcenter"]) =>
            {
                false
            }
            "acks" => last_segment == name || has_hint(&["requiredacks"]),
            _ => squashed.ends_with(name),
        };
        let (_, name) = known.iter().filter(|(name, _)| is_named(name)).max_by_key(|(name, _)| name.len())?;
        Some((*name, words.get(index + 1).copied().unwrap_or_default()))
    };
    words.iter().enumerate().filter_map(assignment).collect()
}

//! Writes `lesson.toml` for the steps of a session.

use lab_runtime::machine::Time;
use lab_sim::sim::Session;

use super::replay::{PAUSE_MS, Step};

const HEADER: &str = "\
# The cluster and the steps of a Sandbox session. Their text is in en.md.
# The waits give each action its exact time. After you change one, check that the text is still true.
";
/// The longest list that is written on one line.
const WIDTH: usize = 100;

pub(super) fn write(session: &Session, steps: &[Step]) -> String {
    let seconds = steps[0].begins.as_ms() / 1000;
    let mut file = format!("{HEADER}\n[start]\nscenario = {}\n", scenario(&session.scenario));
    file += &format!("seed = {}\nat = \"{seconds}s\"\n", session.seed);

    let mut now = Time::from_ms(seconds * 1000);
    for (index, step) in steps.iter().enumerate() {
        file += &format!("\n[[step]]\nname = \"{}\"\nkind = \"observe\"\n", name(index));
        file += &list("subject", &step.picture.rows);
        file += &list("prepare", &waits(now, step.begins));
        now = step.begins;

        let mut lines = Vec::new();
        for performed in &step.actions {
            lines.extend(waits(now, performed.at));
            lines.push(performed.line.clone());
            now = performed.at;
        }
        let done = Time(step.ends.0 - PAUSE_MS * 1000);
        lines.extend(waits(now, done));
        now = step.ends;
        file += &list("do", &lines);
        file += &format!("done = 'at_ms >= {}'\n", done.as_ms());
        file += &callouts(step);
    }

    file + "\n[[step]]\nname = \"summary\"\nkind = \"explain\"\n"
}

/// Returns the name of the step with this index.
pub(super) fn name(index: usize) -> String {
    format!("part-{}", index + 1)
}

/// Returns the name of a step's callout with this index.
pub(super) fn callout_name(index: usize) -> String {
    format!("note-{}", index + 1)
}

fn callouts(step: &Step) -> String {
    let mut tables = String::new();
    for (index, callout) in step.picture.callouts.iter().enumerate() {
        let result = callout.result.map(|result| format!(", result = \"{result}\"")).unwrap_or_default();
        let place = format!("on = {}, at = {}", string(&callout.on), string(&callout.at));
        tables += &format!("    {{ name = \"{}\", {place}{result} }},\n", callout_name(index));
    }
    if tables.is_empty() { tables } else { format!("callout = [\n{tables}]\n") }
}

/// Returns the lines that wait from `from` until `to`. An action that came a microsecond later could meet another state.
fn waits(from: Time, to: Time) -> Vec<String> {
    let ms = (to.0 - from.0) / 1000;
    let us = (to.0 - from.0) % 1000;

    let mut lines = Vec::new();
    if ms > 0 {
        lines.push(if ms.is_multiple_of(1000) { format!("wait {}s", ms / 1000) } else { format!("wait {ms}ms") });
    }
    if us > 0 {
        lines.push(format!("wait {us}us"));
    }
    lines
}

/// Returns the line `key = [...]`, or nothing for an empty list.
fn list(key: &str, items: &[String]) -> String {
    let items = Vec::from_iter(items.iter().map(|item| string(item)));
    match items.join(", ") {
        line if line.is_empty() => line,
        line if line.len() <= WIDTH => format!("{key} = [{line}]\n"),
        _ => format!("{key} = [\n    {},\n]\n", items.join(",\n    ")),
    }
}

/// Formats a scenario as a TOML string, with one statement on each line where that is possible.
fn scenario(text: &str) -> String {
    // A comment extends to the end of its line, and so may contain commas.
    if text.contains("'''") || text.contains(|letter: char| letter == '#' || letter.is_control()) {
        return string(text);
    }

    let mut is_quoted = false;
    let statements = text.split(|letter| {
        is_quoted ^= letter == '"';
        letter == ',' && !is_quoted
    });
    format!("'''\n{}\n'''", Vec::from_iter(statements).join("\n"))
}

/// Formats `text` as a TOML string.
fn string(text: &str) -> String {
    if text.contains('"') && !text.contains(|letter: char| letter == '\'' || letter.is_control()) {
        return format!("'{text}'");
    }
    // TOML has JSON's escapes, but also forbids the character DEL.
    serde_json::Value::from(text).to_string().replace('\u{7f}', "\\u007f")
}

//! Estimates how long a lesson takes.

use toml::Value;

use crate::files::{items, text};

const WORDS_PER_MINUTE: usize = 170;
// The time that a step takes in addition to its text.
const RUN_SECONDS: usize = 15;
const CODE_PANEL_SECONDS: usize = 30;
const PREDICTION_SECONDS: usize = 40;
const FREE_STEP_SECONDS: usize = 90;

/// Estimates the minutes that a lesson takes. `lesson` is its `lesson.toml`, and `words` the content of its `en.md`.
pub(crate) fn minutes(lesson: &Value, words: &str) -> usize {
    let steps = Vec::from_iter(items(lesson.get("step")));
    let is_read = |section: &&str| {
        let key = section.split([':', '\n']).next().unwrap_or_default();
        match key.split_once('.') {
            Some(("step", _)) => true,
            Some(("quiz", name)) => steps.iter().any(|step| text(step, "quiz") == name),
            _ => key == "takeaway",
        }
    };
    let read: usize = words.split("\n## ").filter(is_read).map(words_read).sum();
    let seconds = read * 60 / WORDS_PER_MINUTE + steps.iter().copied().map(activity_seconds).sum::<usize>();
    ((seconds + 30) / 60).max(1)
}

/// Counts the words that a learner reads in a section of `en.md`. Of its replies, only one of average length counts.
fn words_read(section: &str) -> usize {
    let count = |text: &str| text.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count();
    let (heading, body) = section.split_once('\n').unwrap_or((section, ""));
    let mut read = heading.split_once(": ").map_or(0, |(_, title)| count(title));
    let mut replies = Vec::new();
    for line in body.lines() {
        let Some((key, value)) = line.strip_prefix("- ").and_then(|item| item.split_once(": ")) else {
            read += count(line);
            continue;
        };
        let fields = Vec::from_iter(value.split(" | ").map(count));
        match (section.starts_with("quiz."), key, fields.as_slice()) {
            (true, _, [option, reply]) | (false, "option", [_, option, reply]) => {
                read += option;
                replies.push(*reply);
            }
            (false, "reply", [.., reply]) => replies.push(*reply),
            // These appear only on request, or after a wrong move.
            (false, "aside" | "hint" | "unmet", _) => {}
            // The first of several fields is an identifier.
            (_, _, [_, shown @ ..]) if !shown.is_empty() => read += shown.iter().sum::<usize>(),
            _ => read += count(value),
        }
    }
    read + replies.iter().sum::<usize>() / replies.len().max(1)
}

/// Returns the time that the `[[step]]` table `step` takes in addition to its text.
fn activity_seconds(step: &Value) -> usize {
    let seconds_if = |key: &str, seconds: usize| if step.get(key).is_some() { seconds } else { 0 };
    let activity = match text(step, "kind") {
        "play" => FREE_STEP_SECONDS,
        "predict" => PREDICTION_SECONDS + seconds_if("option", RUN_SECONDS),
        "observe" | "act" => RUN_SECONDS,
        _ => 0,
    };
    activity + seconds_if("code", CODE_PANEL_SECONDS)
}

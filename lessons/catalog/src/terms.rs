//! Finds the terms in a lesson's text.

use std::collections::BTreeSet;

/// Returns the Kafka setting names, error codes and exception names in a lesson's steps and quiz questions, for use as
/// search keywords. `words` is the content of the lesson's `en.md`. The questions' answer options are skipped, because
/// most of them are wrong answers.
pub(crate) fn identifiers(words: &str) -> BTreeSet<&str> {
    let texts = words.split("\n## ").filter_map(|section| match section.split_once('.')?.0 {
        "step" => Some(section.split_once('\n')?.1),
        "quiz" => Some(section.lines().next()?.split_once(": ")?.1),
        _ => None,
    });
    let tokens = texts.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && !"._{".contains(c)));
    let is_setting = |token: &str| token.contains('.') && token.chars().all(|c| c.is_ascii_lowercase() || c == '.');
    let is_code = |token: &str| token.contains('_') && token.chars().all(|c| c.is_ascii_uppercase() || c == '_');
    let tokens = tokens.map(|token| token.trim_matches('.'));
    tokens.filter(|token| is_setting(token) || is_code(token) || token.ends_with("Exception")).collect()
}

/// Returns the terms that a lesson's steps introduce. `words` is the content of the lesson's `en.md`. A step introduces
/// a term by writing it in `**bold**`, or by linking it to a part of the lesson's diagram with `[term](part)`.
pub(crate) fn strong_in_steps(words: &str) -> Vec<&str> {
    let steps = words.split("\n## ").filter(|section| section.starts_with("step."));
    let tied = steps.clone().flat_map(|step| step.split('[').skip(1)).filter_map(|rest| Some(rest.split_once("](")?.0));
    let strong = steps.flat_map(|step| step.split("**").skip(1).step_by(2));
    strong.chain(tied).filter(|word| !word.contains('{')).collect()
}

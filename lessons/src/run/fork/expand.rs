//! Expands the script lines `when CONDITION => LINES` and `for NAME in LIST => LINES`, whose lines `; ` separates.

use lab_sim::goal::{Evidence, Expr, Value};

use crate::format::{fill::Variables, line};

/// The part of a script line that decides how often the rest runs.
pub(crate) enum Prefix<'a> {
    None,
    When(&'a str),
    For { name: &'a str, list: &'a str },
}

/// Returns the prefix of the script line `text`, and the rest.
pub(crate) fn split(text: &str) -> (Prefix<'_>, &str) {
    let Some((head, rest)) = text.split_once(" => ") else { return (Prefix::None, text) };
    if let Some(condition) = head.strip_prefix("when ") {
        return (Prefix::When(condition), rest);
    }
    match head.strip_prefix("for ").and_then(|it| it.split_once(" in ")) {
        Some((name, list)) => (Prefix::For { name, list }, rest),
        None => (Prefix::None, text),
    }
}

/// Returns the lines to run on the cluster `before`, with their placeholders filled.
pub(crate) fn expand(lines: &[String], variables: &Variables, before: &Evidence) -> Result<Vec<String>, String> {
    let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
    let value = |text| {
        Expr::parse(text, &names).and_then(|it| it.eval(&variables.scope(before))).map_err(|error| error.to_string())
    };

    let mut expanded = Vec::new();
    let mut add = |lines: &str, variables: &Variables| expanded.extend(line::split(lines).map(|it| variables.fill(it)));
    for text in lines {
        match split(text) {
            (Prefix::When(condition), _) if !value(condition)?.is_true() => {}
            (Prefix::None | Prefix::When(_), lines) => add(lines, variables),
            (Prefix::For { name, list }, lines) => {
                let Value::List(items) = value(list)? else { return Err(format!("{list} is not a list")) };
                let mut variables = variables.clone();
                for item in items {
                    variables.0.insert(name.into(), item);
                    add(lines, &variables);
                }
            }
        }
    }
    Ok(expanded)
}

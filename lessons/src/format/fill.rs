//! Fills placeholders in lesson text: `Broker {leader} leads {partition}`.
//!
//! Only a name in braces is a placeholder, so JSON needs no escapes. `\{name}` is the text `{name}`.

use std::collections::BTreeMap;

use lab_sim::goal::{Evidence, Expr, GoalError, Scope, Value};

use crate::format::markdown;

/// The named values that a lesson's `{placeholders}` and goal expressions can refer to.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Variables(pub BTreeMap<String, Value>);

impl Variables {
    /// Evaluates each (name, expression) in `definitions` against the observations in `evidence`, and stores the result
    /// as a variable. They are evaluated in order, so a later one may refer to an earlier one.
    pub(crate) fn define(&mut self, definitions: &[(String, Expr)], evidence: &Evidence) -> Result<(), GoalError> {
        for (name, expr) in definitions {
            let value = expr.eval(&self.scope(evidence))?;
            self.0.insert(name.clone(), value);
        }
        Ok(())
    }

    pub(crate) fn scope<'a>(&self, evidence: &'a Evidence) -> Scope<'a> {
        self.0.iter().fold(Scope::new(evidence), |scope, (name, value)| scope.with(name, value.clone()))
    }

    /// Whether the goal expression `expr` is true for the cluster observations in `evidence`, with these variables in
    /// scope. An evaluation error counts as false.
    pub fn holds(&self, expr: &Expr, evidence: &Evidence) -> bool {
        expr.eval(&self.scope(evidence)).is_ok_and(|value| value.is_true())
    }

    /// Fails only if evaluating `expr` on `evidence` exceeds the evaluator's work limit. This check is needed because
    /// [`Self::holds`] silently treats such an expression as false.
    pub fn check_work(&self, expr: &Expr, evidence: &Evidence) -> Result<(), GoalError> {
        expr.eval(&self.scope(evidence)).err().filter(GoalError::is_too_much_work).map_or(Ok(()), Err)
    }

    /// Returns `text` with its `{placeholders}` replaced by their values, omitting each sentence that has a placeholder
    /// without a value yet.
    pub fn fill_known_sentences(&self, text: &str) -> String {
        let known_sentences = sentences(text).into_iter().filter(|sentence| self.knows(sentence));
        known_sentences.map(|sentence| self.fill(sentence)).collect::<Vec<_>>().join(" ")
    }

    /// Whether every placeholder in `text` has a value.
    pub fn knows(&self, text: &str) -> bool {
        placeholders(text).iter().all(|name| self.0.get(*name).is_some_and(|value| !value.is_none()))
    }

    /// Replaces the placeholders in `text` with their values. An unknown value is shown as `…`.
    pub fn fill(&self, text: &str) -> String {
        let mut filled = String::new();
        let mut rest = text;
        while let Some((before, name, after)) = split_placeholder(rest) {
            match (before.strip_suffix('\\'), self.0.get(name)) {
                (Some(before), _) => filled.extend([before, "{", name, "}"]),
                (None, None | Some(Value::None)) => filled.extend([before, "…"]),
                (None, Some(value)) => filled.extend([before, &value.to_string()]),
            }
            rest = after;
        }
        filled + rest
    }
}

/// Returns the name inside each `{placeholder}` of the lesson text `text`, in order.
pub(crate) fn placeholders(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut rest = text;
    while let Some((before, name, after)) = split_placeholder(rest) {
        found.extend((!before.ends_with('\\')).then_some(name));
        rest = after;
    }
    found
}

/// Returns the text that [`Variables::fill`] turns into `text`.
pub(crate) fn escape_placeholders(text: &str) -> String {
    let mut escaped = String::new();
    let mut rest = text;
    while let Some((before, name, after)) = split_placeholder(rest) {
        escaped.extend([before, "\\{", name, "}"]);
        rest = after;
    }
    escaped + rest
}

/// Returns the text before the first `{name}`, that name, and the text after it.
fn split_placeholder(text: &str) -> Option<(&str, &str, &str)> {
    text.match_indices('{').find_map(|(at, _)| {
        let inside = &text[at + 1..];
        let length = inside.find(|it: char| !it.is_alphanumeric() && !"_-.".contains(it))?;
        let (name, rest) = inside.split_at(length);
        name.contains(char::is_alphanumeric).then_some((&text[..at], name, rest.strip_prefix('}')?))
    })
}

/// Splits `text` into sentences. A list or a table stays whole, because it would fall apart without one of them.
pub(crate) fn sentences(text: &str) -> Vec<&str> {
    if markdown::is_blocks(text) {
        return vec![text];
    }

    let (mut found, mut begin, mut code) = (Vec::new(), 0, false);
    for (at, letter) in text.char_indices() {
        code ^= letter == '`';
        if !code && matches!(letter, '.' | '?' | '!') && text[at + 1..].starts_with(' ') {
            found.push(&text[begin..=at]);
            begin = at + 2;
        }
    }
    found.push(&text[begin..]);
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unescaped_name_in_braces_is_a_placeholder() {
        let variables = Variables([("n".into(), 3.into())].into());
        let text = r#"{"eur": {n}} {} \{n} {"#;

        assert_eq!(placeholders(text), ["n"]);
        assert_eq!(variables.fill(text), r#"{"eur": 3} {} {n} {"#);
        assert_eq!(variables.fill(&escape_placeholders(text)), text);
    }

    #[test]
    fn a_sentence_waits_for_its_values() {
        let text = "Kafka 4.3.1 has `a. b`. It took **{ms} ms**. Broker {id} leads! {none}: nobody?";
        assert_eq!(sentences(text).len(), 4, "{:?}", sentences(text));
        let mut variables = Variables([("id".into(), 3.into()), ("none".into(), Value::None)].into());
        assert_eq!(variables.fill_known_sentences(text), "Kafka 4.3.1 has `a. b`. Broker 3 leads!");
        variables.0.insert("ms".into(), 7.into());
        assert_eq!(variables.fill_known_sentences(text), "Kafka 4.3.1 has `a. b`. It took **7 ms**. Broker 3 leads!");
        assert_eq!(variables.fill_known_sentences("It took {none} ms."), "");
    }
}

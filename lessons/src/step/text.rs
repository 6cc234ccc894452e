//! The words of a directed step, from the labelled lines of `en.md`.

use std::hash::Hasher;

use lab_common::{order::Order, text::short_duration};
use lab_picture::rows::{Picture, Row};
use lab_sim::goal::{Fact, Value};

use super::{Knob, StepSpec};
use crate::format::{
    fill::{Variables, placeholders},
    model::Lesson,
    words::Words,
};

/// The section whose lines apply to the pictures of all steps.
pub(crate) const PICTURE: &str = "picture";

/// The words of one step.
pub struct Captions<'a> {
    words: &'a Words,
    pub key: String,
}

/// Splits a line into its fields, which are separated by `|`.
pub fn fields(line: &str) -> Vec<&str> {
    line.split('|').map(str::trim).collect()
}

/// Returns the values that the placeholders of `text` stand for. Those of a result must be in the picture.
pub fn named_values(text: &str, variables: &Variables) -> Vec<String> {
    let values = placeholders(text).into_iter().filter_map(|name| variables.0.get(name));
    values.filter(|value| !value.is_none()).map(ToString::to_string).collect()
}

/// Returns, by the ID of each row of `picture` that has one, the text that it shows while it is empty.
pub fn quiet_texts(lesson: &Lesson, picture: &Picture, variables: &Variables) -> Vec<(String, String)> {
    let text =
        |row: &Row| Some((row.id.clone(), variables.fill(lesson.words.label(&format!("row.{}", row.id), "none")?)));
    picture.rows.iter().filter_map(text).collect()
}

/// Returns `variables` with the fields of `event` added.
pub(super) fn with_event(variables: &Variables, event: &Fact) -> Variables {
    let mut all = variables.clone();
    for (name, value) in &event.fields {
        all.0.insert((*name).to_owned(), value.clone());
    }
    all
}

impl<'a> Captions<'a> {
    pub fn of(lesson: &'a Lesson, step: usize) -> Self {
        Self { words: &lesson.words, key: lesson.steps[step].key() }
    }

    /// Returns the key of the section that follows the step's text once it has played.
    pub fn after_key(&self) -> String {
        format!("{}.after", self.key)
    }

    /// Returns the text of the line `- LABEL: text`, from the step or else from the section `picture`.
    pub fn line(&self, label: &str) -> Option<&'a str> {
        self.words.label(&self.key, label).or_else(|| self.words.label(PICTURE, label))
    }

    /// Returns the other fields of the line `- LABEL: NAME | ...`, from the step or else from the section `picture`.
    /// `name` is compared after `variables` have been filled in.
    pub fn named(&self, label: &str, name: &str, variables: &Variables) -> Option<Vec<&'a str>> {
        let lines = self.words.labels(&self.key, label).chain(self.words.labels(PICTURE, label));
        lines.map(fields).find(|fields| variables.fill(fields[0]) == name).map(|fields| fields[1..].to_vec())
    }

    /// Returns the first of those fields, or an empty text.
    pub fn first(&self, label: &str, name: &str) -> &'a str {
        self.named(label, name, &Variables::default()).and_then(|fields| fields.first().copied()).unwrap_or_default()
    }

    /// Returns a prediction's options as (name, text), in the order in which they are shown. Numbers are sorted. Other
    /// texts are shuffled, because authors tend to put the right one in the same place.
    pub fn options(&self, spec: &StepSpec, premise: &Variables) -> Vec<(String, String)> {
        let names = spec.options.iter().map(|(name, _)| name);
        let mut options: Vec<_> = names.map(|name| (name.clone(), premise.fill(self.first("option", name)))).collect();
        // A literal number is written as code, like every digit in a lesson's text.
        for (_, text) in options.iter_mut().filter(|(_, text)| text.trim_matches('`').parse::<i64>().is_ok()) {
            text.retain(|letter| letter != '`');
        }
        if options.iter().all(|(_, text)| text.parse::<i64>().is_ok()) {
            options.order_by_key(|(_, text)| text.parse::<i64>().unwrap_or_default());
        } else {
            let mut hasher = std::hash::DefaultHasher::new();
            hasher.write(self.line("question").unwrap_or_default().as_bytes());
            lab_common::random::shuffle(&mut fastrand::Rng::with_seed(hasher.finish()), &mut options);
        }
        options
    }

    /// Returns a knob's or figure's `value` as it is shown: by its `- choice:` line, or with the unit of its own line.
    pub fn value(&self, label: &str, name: &str, value: &Value) -> String {
        let none = Variables::default();
        if let Some(choice) = self.named("choice", &format!("{name}={value}"), &none) {
            return choice.concat();
        }
        match (self.named(label, name, &none).and_then(|fields| fields.get(1).copied()), value) {
            (_, Value::None) => "–".into(),
            (Some("duration"), Value::Int(ms)) => short_duration(u64::try_from(*ms).unwrap_or_default()),
            (Some(unit), _) => format!("{value} {unit}"),
            (None, _) => value.to_string(),
        }
    }

    pub fn knob(&self, knob: &Knob, value: &Value) -> String {
        self.value("knob", &knob.name, value)
    }
}

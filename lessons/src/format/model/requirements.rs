//! Requirements for every lesson: text for everything shown, and no unused text.

use lab_common::sorted::SortedSet;

use super::{Goal, Step, Template, reader::Reader};
use crate::{
    format::{diagnostic::Source, fill::placeholders, raw::Text},
    interview::follow_key,
    questions::quiz::{evidence_key, when_key},
};

/// The keys of the two sections of `en.md` that are shown as notes below a lesson's summary. `simplified` says what the
/// simulation simplifies, and `for-real` how to try the lesson on a real cluster.
const NOTES: [&str; 2] = ["simplified", "for-real"];

impl Reader<'_> {
    /// Checks that the section `key` of the lesson's `en.md` exists, and uses only the
    /// placeholders in `names`. A missing section is reported at `of`, the TOML value in `source` that refers to it.
    pub(crate) fn section(&mut self, source: Source<'_>, of: &Text, key: &str, names: &[String]) {
        if !self.words.has(key) {
            self.report(source, of, format!("en.md has no section {key}"), format!("add ## {key}: ..."));
            return;
        }
        self.check_values(key, names);
    }

    /// Checks that the section `key`, if there is one, uses only the placeholders in `names`.
    pub(super) fn check_values(&mut self, key: &str, names: &[String]) {
        let paragraphs = self.words.paragraphs(key);
        let texts: Vec<String> = paragraphs
            .iter()
            .chain(self.words.items(key))
            .map(String::as_str)
            .chain([self.words.heading(key)])
            .map(String::from)
            .collect();
        for text in texts {
            for hole in placeholders(&text) {
                if !names.iter().any(|name| name == hole) {
                    let problem = format!("the value {{{hole}}} in {key} is not defined");
                    let names = names.join(", ");
                    let cure = format!(
                        "define it under [facts] or [live], write \\{{{hole}}} for text, or use one of {names}"
                    );
                    self.report_text(key, &format!("{{{hole}}}"), problem, cure);
                }
            }
        }
    }

    /// Reports unused or missing sections in the lesson's `en.md`. A section is used if it belongs to a step, goal or
    /// quiz question, or is listed in `sections` or `NOTES`.
    ///
    /// The first of `sections` is required.
    pub(super) fn check_sections(&mut self, steps: &[Step], goals: &[Goal], templates: &[Template], sections: &[&str]) {
        let mut known: SortedSet<String> = NOTES.iter().chain(sections).map(|key| (*key).to_owned()).collect();
        known.extend(steps.iter().map(|s| format!("step.{}", s.name)));
        known.extend(goals.iter().map(|g| format!("goal.{}", g.name)));
        known.extend(templates.iter().map(|t| format!("quiz.{}", t.name)));
        known.extend(templates.iter().filter(|t| t.follow.is_some()).map(|t| follow_key(&t.name)));
        known.extend(templates.iter().filter(|t| t.when.is_some()).map(|t| when_key(&t.name)));
        known.extend(templates.iter().filter(|t| !t.evidence.is_empty()).map(|t| evidence_key(&t.name)));
        known.extend(steps.iter().filter_map(|step| step.scene.as_ref()?.diagram.clone()));
        let keys: Vec<String> = self.words.keys().map(String::from).collect();
        for key in keys {
            if !known.contains(&key) && self.troubles.is_empty() {
                let all = known.iter().cloned().collect::<Vec<_>>().join(", ");
                let line = self.words.line(&key);
                self.troubles.push(self.english.at_line(
                    line,
                    format!("the section {key} is not used"),
                    format!("remove it, or rename it to one of {all}"),
                ));
            }
        }
        // Other missing sections were already reported at the settings that need them.
        if let Some(key) = sections.first().filter(|key| !self.words.has(key)) {
            let problem = format!("the section {key} is missing");
            self.troubles.push(self.english.at_line(1, problem, format!("write ## {key}: ...")));
        }
    }
}

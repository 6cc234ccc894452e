//! Checks that a scene lesson declares its key terms and that its steps use them.

use super::Check;
use crate::format::{markdown, words::Words};

impl Check<'_> {
    pub(super) fn terms_are_used(&mut self) {
        let lesson = self.lesson;
        if !lesson.has_scenes() {
            return;
        }
        if lesson.terms.is_empty() {
            self.report("terms", "", "the lesson declares no key terms", "write terms = [\"leader election\", ...]");
        }
        let steps = lesson.steps.iter().flat_map(|step| ["", ".after"].map(|end| format!("step.{}{end}", step.name)));
        // An incident's only step must not name the cause.
        let keys = steps.chain(lesson.boss.then(|| "takeaway".to_owned()));
        let text: String = keys.map(|key| plain_text(&lesson.words, &key)).collect();
        for term in lesson.terms.iter().filter(|term| !text.contains(&term.to_lowercase())) {
            let problem = format!("no step uses the key term {term:?}");
            self.report("terms", "", problem, "use it in the step that explains it, or remove it from terms");
        }
    }
}

/// Returns the paragraphs, list items and heading of the lesson section `key` as one lower-case string without markup.
fn plain_text(words: &Words, key: &str) -> String {
    let texts = words.paragraphs(key).iter().chain(words.items(key)).map(String::as_str).chain([words.heading(key)]);
    texts.map(|text| markdown::plain(text) + "\n").collect::<String>().to_lowercase()
}

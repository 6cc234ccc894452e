//! Finds sentences that are never shown because their values are never all set on any right path.

use lab_core::goal::Evidence;

use super::Check;
use crate::{Lesson, Variables, fill::sentences};

/// The sentences of a lesson that could not be shown yet, because their placeholders never all had values. Each entry
/// is (key of the lesson section, sentence).
#[derive(Default)]
pub(super) struct UnshownSentences(Vec<(String, String)>);

impl UnshownSentences {
    pub fn of(lesson: &Lesson) -> Self {
        let words = &lesson.words;
        let texts = words.keys().filter(|key| !key.starts_with("quiz.")).flat_map(|key| {
            let texts = words.paragraphs(key).iter().chain(words.items(key));
            texts.flat_map(|text| sentences(text)).map(move |sentence| (key.to_owned(), sentence.to_owned()))
        });
        Self(texts.collect())
    }

    /// Removes from the list each sentence whose placeholders all have values now. The values come from `facts` and
    /// from the lesson's live variables, evaluated on `evidence`.
    pub fn observe(&mut self, lesson: &Lesson, evidence: &Evidence, facts: &Variables) {
        if !self.0.is_empty() {
            let mut variables = facts.clone();
            let _ = variables.define(&lesson.live, evidence);
            self.0.retain(|(_, sentence)| variables.fill_known_sentences(sentence).is_empty());
        }
    }

    /// Merges the result of another seed: keeps only the sentences that were never shown in `other` either.
    pub fn intersect(&mut self, other: &Self) {
        self.0.retain(|sentence| other.0.contains(sentence));
    }
}

impl Check<'_> {
    pub(super) fn report_unshown_sentences(&mut self) {
        for (key, sentence) in std::mem::take(&mut self.unsaid).0 {
            let problem = format!(
                "this sentence is never shown, because no right script sets all its values at once: {sentence}"
            );
            self.report(&format!("words.{key}"), "", problem, "split the sentence, or fix its values under [live]");
        }
    }
}

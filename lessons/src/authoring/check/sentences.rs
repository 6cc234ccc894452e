//! Finds sentences that are never shown because their values are never all set on any right path.

use lab_sim::goal::Evidence;

use super::Check;
use crate::{
    format::{
        fill::{Variables, sentences},
        model::Lesson,
    },
    step,
};

/// The sentences of a lesson that no run of the checker has displayed yet, each with the key of its section. A sentence
/// is displayed only when all its `{placeholders}` have values.
#[derive(Default)]
pub(super) struct UnshownSentences(Vec<(String, String)>);

impl UnshownSentences {
    pub(super) fn of(lesson: &Lesson) -> Self {
        let words = &lesson.words;
        // The texts of directed steps are checked at the moments at which they are shown.
        let is_directed =
            |key: &str| step::is_directed(lesson) && ["step.", "row.", "picture"].iter().any(|it| key.starts_with(it));
        let texts = words.keys().filter(|key| !key.starts_with("quiz.") && !is_directed(key)).flat_map(|key| {
            // A goal's paragraphs are shown only once it is broken, which no right script does.
            let texts = words.paragraphs(key).iter().filter(|_| !key.starts_with("goal.")).chain(words.items(key));
            texts.flat_map(|text| sentences(text)).map(move |sentence| (key.to_owned(), sentence.to_owned()))
        });
        Self(texts.collect())
    }

    /// Removes from this list each sentence that can now be shown, because all its placeholders have values. The values
    /// come from `facts`, which are fixed at the lesson's start, and from the `[live]` variables, which are recomputed
    /// from `evidence`.
    pub(super) fn observe(&mut self, lesson: &Lesson, evidence: &Evidence, facts: &Variables) {
        if !self.0.is_empty() {
            let mut variables = facts.clone();
            let _ = variables.define(&lesson.live, evidence);
            self.0.retain(|(_, sentence)| variables.fill_known_sentences(sentence).is_empty());
        }
    }

    /// Combines this list of lesson sentences that were never displayed with `other`, the same list from another seed.
    /// Only sentences that are in both lists remain.
    pub(crate) fn intersect(&mut self, other: &Self) {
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

//! Checks that each basic glossary term is introduced, in bold in a step, before any lesson uses it. The glossary's further terms
//! are exempt. The rule holds in the order of the course, and in that of each learning path.
//!
//! A lesson is read in the learner's order: the first step, the goals beside it, the other steps with their questions, and finally
//! the hints, the takeaway and the remaining questions. Optional notes (`simplified`, `for-real`) may mention later terms.

use super::Check;
use crate::{
    course,
    course::{LearningPath, glossary, library::lessons},
    format::{
        fill::Variables,
        markdown,
        model::{Lesson, StepKind},
        words::Inline,
    },
};

impl Check<'_> {
    pub(super) fn words_are_introduced(&mut self) {
        let lesson = self.lesson;
        let all = lessons();
        let mut orders = vec![(String::new(), Vec::from_iter(all.iter().filter(|it| it.number < lesson.number)))];
        // A lesson without scenes is in the format of a release that had no paths.
        for path in course::paths().iter().filter(|_| lesson.has_scenes()) {
            let Some(names) = known_before(path, &lesson.name) else { continue };
            let earlier = Vec::from_iter(all.iter().filter(|it| names.contains(&it.name.as_str())));
            orders.push((format!(" on the path {:?}", path.name), earlier));
        }
        // One fix usually serves every order, so a term is reported only for the first in which it comes too early.
        let mut reported = Vec::new();
        for (order, earlier) in orders {
            for (key, word, text) in early_uses(lesson, &earlier) {
                if reported.contains(&word) {
                    continue;
                }
                reported.push(word);
                let problem = format!("{word:?} is used before it is introduced{order}: {text}");
                let cure = format!("define it as **{word}** in a step before this use, or avoid the term");
                self.report(&format!("words.{key}"), "", problem, cure);
            }
        }
    }
}

/// Returns the lessons whose terms a learner on `path` knows before the lesson `name`, or `None` if it is not on the
/// path.
fn known_before(path: &LearningPath, name: &str) -> Option<Vec<&'static str>> {
    let index = path.lessons.iter().position(|lesson| *lesson == name)?;
    let assumed = path.assumed().map(|assumed| assumed.lessons).unwrap_or_default();
    Some([assumed, &path.lessons[..index]].concat())
}

/// Returns the terms that `lesson` uses before it or one of the `earlier` lessons has introduced them.
fn early_uses(lesson: &Lesson, earlier: &[&Lesson]) -> Vec<(String, &'static str, String)> {
    let mut reading = Reading::default();
    for earlier in earlier {
        reading.lesson(earlier);
    }
    reading.early.clear();
    reading.lesson(lesson);
    reading.early
}

/// The state of a scan for glossary terms that are used before a lesson introduces them. The scan reads the lessons'
/// texts in the same order as a learner.
#[derive(Default)]
struct Reading {
    introduced: Vec<&'static str>,
    /// The glossary terms that were used before being introduced, as (key of the lesson section, term, text that uses
    /// it).
    early: Vec<(String, &'static str, String)>,
}

impl Reading {
    fn lesson(&mut self, lesson: &Lesson) {
        let words = &lesson.words;
        let mut questions = Vec::new();
        // A scene lesson shows its goals only at the end.
        let goals_after = if lesson.has_scenes() && !lesson.boss { lesson.steps.len() } else { 1 };
        for (i, step) in lesson.steps.iter().enumerate() {
            let key = step.key();
            self.text(&key, words.heading(&key), true);
            words.paragraphs(&key).iter().chain(words.items(&key)).for_each(|text| self.text(&key, text, true));
            let after = format!("{key}.after");
            words.paragraphs(&after).iter().for_each(|text| self.text(&after, text, true));
            for goal in lesson.goals.iter().filter(|_| i + 1 == goals_after) {
                let key = format!("goal.{}", goal.name);
                self.text(&key, words.heading(&key), false);
            }
            if let StepKind::Predict(quiz) = &step.kind {
                self.question(lesson, quiz);
                questions.push(quiz);
            }
        }
        let goals = lesson.goals.iter().map(|goal| format!("goal.{}", goal.name));
        for key in goals.chain(["done", "takeaway", "what-if"].map(String::from)) {
            words.items(&key).iter().chain(words.paragraphs(&key)).for_each(|text| self.text(&key, text, false));
        }
        for quiz in lesson.quizzes.iter().map(|quiz| &quiz.name).filter(|name| !questions.contains(name)) {
            self.question(lesson, quiz);
        }
    }

    /// Scans the quiz question `name` for glossary terms that have not been introduced yet. Reads in the learner's
    /// order: the question, its options, then their explanations.
    fn question(&mut self, lesson: &Lesson, name: &str) {
        let key = format!("quiz.{name}");
        self.text(&key, lesson.words.heading(&key), false);
        let options = lesson.words.items(&key).iter().filter_map(|item| item.split_once(": ")?.1.split_once(" | "));
        let (texts, why): (Vec<&str>, Vec<&str>) = options.unzip();
        texts.into_iter().chain(why).for_each(|text| self.text(&key, text, false));
    }

    /// Adds to `self.early` each glossary term that `text` uses before it has been introduced. `key` names the lesson
    /// section that contains `text`.
    ///
    /// A term in bold is introduced only if `introduces` is true. That is the case only in lesson steps, because the
    /// learner may skip other text.
    fn text(&mut self, key: &str, text: &str, introduces: bool) {
        // Variable names are not terms.
        for piece in markdown::spans(&Variables::default().fill(text)) {
            match piece {
                // Setting names and keys are explained by their context.
                Inline::Code(_) => {}
                Inline::Strong(strong) => match glossary::word(&strong).filter(|_| introduces) {
                    Some(word) => self.introduced.push(word.name),
                    None => self.uses(key, &strong, text),
                },
                // The scene shows what a tied term means.
                Inline::Tie { text: tied, .. } => self.introduced.extend(glossary::word(&tied).map(|word| word.name)),
                Inline::Plain(plain) => self.uses(key, &plain, text),
            }
        }
    }

    fn uses(&mut self, key: &str, piece: &str, text: &str) {
        // Report each term only once.
        let early_words = self.early.iter().map(|(_, word, _)| *word);
        let mut known: Vec<&'static str> = self.introduced.iter().copied().chain(early_words).collect();
        for found in glossary::find(piece, &mut known) {
            if let glossary::Piece::Word(_, word) = found
                && word.needs_introduction
            {
                self.early.push((key.to_owned(), word.name, text.to_owned()));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_knows_only_its_earlier_lessons_and_the_path_that_it_assumes() {
        let known = |path: &str, lesson: &str| known_before(course::path(path).expect("the path exists"), lesson);
        assert_eq!(known("core", "keys"), Some(vec!["what-is-kafka", "first-record"]));
        assert_eq!(known("core", "isr"), None);
        assert!(known("core", "kill-the-leader").is_some_and(|names| !names.contains(&"isr")));
        assert!(known("operations", "isr").is_some_and(|names| names.contains(&"keys")));
    }
}

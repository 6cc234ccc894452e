//! What the stored answers show about each topic, and the order in which to review.
//!
//! A topic is solid if [`SOLID`] of its [`RECENT`] latest marked questions were answered correctly. A question counts once,
//! with its latest answer, so repeating one question is not enough, and old mistakes drop out with practice. Correcting a
//! mistake within a day does not count, because its verdict showed the answer.

use lab_common::order::Order;
use lab_lessons::interview::{LEVELS, modules};

use super::{Answer, SavedProgress, Scoring};

pub(crate) const RECENT: usize = 5;
pub(crate) const SOLID: usize = 4;
const DAY_MS: f64 = 86_400_000.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Solid,
    Weak,
    NotAsked,
}

/// The latest questions of one topic and scoring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tally {
    pub right: usize,
    pub of: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Topic {
    pub name: &'static str,
    pub marked: Tally,
    pub self_assessed: Tally,
}

#[derive(PartialEq)]
pub(crate) struct Readiness {
    /// In the order of the course.
    pub topics: Vec<Topic>,
}

impl Answer {
    /// Whether this is a marked mistake whose correction at `at_ms` would not count.
    pub(crate) fn is_fresh_mistake(&self, at_ms: f64) -> bool {
        !self.right && self.scoring == Scoring::Marked && at_ms - self.at_ms < DAY_MS
    }
}

impl Tally {
    /// Counts those of `answers` that have this `scoring`. The latest come first.
    fn of(answers: &[&Answer], scoring: Scoring) -> Self {
        let mut counted: Vec<&Answer> = Vec::new();
        for (index, answer) in answers.iter().enumerate().filter(|(_, answer)| answer.scoring == scoring) {
            let gave_away =
                |earlier: &&Answer| earlier.is_fresh_mistake(answer.at_ms) && earlier.has_same_question(answer);
            let is_retry = || answer.right && answers[index..].iter().any(gave_away);
            if counted.len() < RECENT && !counted.iter().any(|later| later.has_same_question(answer)) && !is_retry() {
                counted.push(answer);
            }
        }
        Self { right: counted.iter().filter(|answer| answer.right).count(), of: counted.len() }
    }

    /// Returns the percentage of right answers by Laplace's rule of succession, so that 1 of 5 ranks below 0 of 1.
    fn estimate(self) -> usize {
        100 * (self.right + 1) / (self.of + 2)
    }
}

impl Topic {
    pub(crate) fn standing(&self) -> Standing {
        match self.marked.of + self.self_assessed.of {
            0 => Standing::NotAsked,
            _ if self.marked.right >= SOLID => Standing::Solid,
            _ => Standing::Weak,
        }
    }

    pub(crate) fn has_mistakes(&self) -> bool {
        self.marked.right < self.marked.of || self.self_assessed.right < self.self_assessed.of
    }

    /// Returns a sort key that is lowest for the weakest topic.
    fn strength(&self) -> [usize; 3] {
        let class = match self.standing() {
            Standing::Weak if self.has_mistakes() => 0,
            Standing::Weak => 1,
            Standing::NotAsked => 2,
            Standing::Solid => 3,
        };
        [class, self.marked.estimate(), self.self_assessed.estimate()]
    }
}

impl Readiness {
    pub(crate) fn of(saved: &SavedProgress) -> Self {
        let answers = Vec::from_iter(saved.answers.iter().rev().map(|answer| (answer.topic(), answer)));
        let topic = |name| {
            let own = Vec::from_iter(answers.iter().filter(|(topic, _)| *topic == Some(name)).map(|(_, it)| *it));
            Topic {
                name,
                marked: Tally::of(&own, Scoring::Marked),
                self_assessed: Tally::of(&own, Scoring::SelfAssessed),
            }
        };
        Self { topics: modules().into_iter().map(topic).collect() }
    }

    /// Returns the two weakest topics.
    pub(crate) fn weakest(&self) -> Vec<Topic> {
        let mut topics = self.topics.clone();
        topics.order_by_key(Topic::strength);
        topics.truncate(2);
        topics
    }

    /// Returns a sort key that is lowest for what a candidate of `level` should review first: the questions nearest to
    /// that level, and among them those of the weakest topic.
    pub(crate) fn priority(&self, answer: &Answer, level: &str) -> (usize, [usize; 3]) {
        let name = answer.topic();
        let topic = self.topics.iter().find(|topic| Some(topic.name) == name);
        (level_gap(&answer.level, level), topic.map_or([usize::MAX; 3], Topic::strength))
    }
}

/// Returns the number of steps between two levels. A prediction has no level, and counts as a beginner's question.
pub(crate) fn level_gap(a: &str, b: &str) -> usize {
    let index = |level: &str| LEVELS.iter().position(|(letter, _)| *letter == level).unwrap_or(0);
    index(a).abs_diff(index(b))
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    fn answer(lesson: &str, number: usize, right: bool) -> Answer {
        let quiz = format!("q{number}");
        Answer { lesson: lesson.into(), concept: quiz.clone(), quiz, right, ..Answer::default() }
    }

    fn readiness(answers: impl IntoIterator<Item = Answer>) -> Readiness {
        Readiness::of(&SavedProgress { answers: Vec::from_iter(answers), ..SavedProgress::default() })
    }

    #[test]
    fn only_four_different_marked_questions_make_a_topic_solid() {
        let standing = |answers: Vec<Answer>| readiness(answers).topics[0].standing();
        let many = |right, scoring| (0..20).map(move |number| Answer { scoring, ..answer("keys", number, right) });
        assert_eq!(standing(vec![answer("keys", 0, true); 9]), Standing::Weak);
        assert_eq!(standing(many(true, Scoring::SelfAssessed).collect()), Standing::Weak);
        assert_eq!(standing(many(false, Scoring::Untaught).collect()), Standing::NotAsked);

        let retried = |count, at_ms| {
            let retries = many(true, Scoring::Marked).take(count).map(|answer| Answer { at_ms, ..answer });
            standing(many(false, Scoring::Marked).chain(retries).collect())
        };
        assert_eq!(
            [retried(4, 1.0), retried(3, DAY_MS), retried(4, DAY_MS)],
            [Standing::Weak, Standing::Weak, Standing::Solid]
        );
    }

    #[test]
    fn a_follow_up_is_a_question_of_its_own() {
        let answers = [answer("keys", 0, false), Answer { follow: true, ..answer("keys", 0, true) }];
        assert_eq!(readiness(answers).topics[0].marked, Tally { right: 1, of: 2 });
    }

    #[test]
    fn the_candidates_level_and_then_the_weakest_topic_come_first() {
        let missed = |lesson, number, level: &str| Answer { level: level.into(), ..answer(lesson, number, false) };
        let mut answers =
            [missed("keys", 0, "B"), missed("acls", 1, "A"), missed("isr", 2, "A"), missed("isr", 3, "I")];
        let readiness = readiness(answers.clone());
        assert_eq!(readiness.weakest()[0].name, "Replication");

        answers.order_by_key(|answer| readiness.priority(answer, "A"));
        assert_eq!(answers.map(|answer| answer.quiz), ["q2", "q1", "q3", "q0"]);
    }

    #[test]
    fn practice_can_make_every_topic_solid() {
        for module in modules() {
            let entries = lab_lessons::course_entries().iter().filter(|entry| entry.module == module);
            let questions = entries.flat_map(|entry| lab_lessons::lesson(entry.name).expect("a lesson").quizzes);
            assert!(questions.filter(|it| it.kind != lab_lessons::Kind::Words).nth(SOLID).is_some(), "{module}");
        }
    }
}

//! The learner's progress between visits. `file` exports and imports it, `read` parses it, `merged` moves it to merged
//! lessons, `recall` schedules reviews, `status` derives each lesson's state, and `readiness` each topic's. The controller
//! changes it through an [`Update`], and the driver stores it.

mod answer;
mod attempt;
mod file;
mod merged;
mod read;
mod readiness;
mod recall;
mod released;
mod status;
mod update;

use std::collections::BTreeMap;

pub use answer::{Answer, Scoring};
pub(crate) use answer::{HIDDEN_FAULT, Origin};
pub use attempt::{Clock, InterviewAttempt, Outcome};
use lab_common::{
    order::Order,
    sorted::{SortedMap, SortedSet},
    text::count,
};
pub use read::unreadable_paths;
pub(crate) use readiness::level_gap;
pub use readiness::{Advice, RECENT, Readiness, SOLID, Standing, Topic};
use serde::{Deserialize, Serialize};
pub use status::Status;
pub use status::WHOLE_COURSE;
pub(crate) use update::Update;

use crate::lenient::Object;

/// The maximum number of stored answers. It leaves space for the latest answer to every question.
const MAX_STORED_ANSWERS: usize = 1200;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SavedProgress {
    /// Progress by lesson name.
    pub lessons: SortedMap<String, LessonProgress>,
    /// The learner's answers to questions of every kind, oldest first. Reviews are scheduled from them.
    pub answers: Vec<Answer>,
    /// The saved position of each lesson, by lesson name.
    pub places: SortedMap<String, SavedPosition>,
    /// Whether the learner's first answer to a question was right, by `LESSON/NAME`.
    #[serde(skip_serializing_if = "SortedMap::is_empty")]
    pub first_answers: SortedMap<String, bool>,
    /// The lessons whose test the learner has passed.
    #[serde(skip_serializing_if = "SortedSet::is_empty")]
    pub tested_out: SortedSet<String>,
    /// The names of the challenges that the learner has solved.
    #[serde(skip_serializing_if = "SortedSet::is_empty")]
    pub challenges: SortedSet<String>,
    /// The fewest moves with which the learner has won each level of "Lose a record", by the level's name.
    #[serde(skip_serializing_if = "SortedMap::is_empty")]
    pub campaign: SortedMap<String, usize>,
    /// The name of the learning path that the learner chose.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Whether the core path was the default when the learner began their first lesson.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    began_on_core: bool,
    /// The practice interview in progress, or else the last finished one with its results.
    #[serde(rename = "sitting")]
    pub attempt: Option<InterviewAttempt>,
    /// Entries of the stored progress that could not be parsed or were invalid. They stay in storage and in exported
    /// progress files, so that they can be repaired.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unreadable: Vec<Unreadable>,
    /// The stored JSON fields that this release of Kafka Lab does not recognize, for example because a newer release
    /// wrote them. They are written back unchanged.
    #[serde(flatten)]
    unknown: Object,
}

/// An entry of the learner's stored progress that could not be parsed or was invalid, with its original text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unreadable {
    /// The JSON path of the unreadable entry within the learner's stored progress, such as `lessons.keys` or
    /// `answers[3]`.
    pub path: String,
    pub text: String,
}

/// The learner's progress in one lesson.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LessonProgress {
    /// The 0-based index of the furthest step reached.
    pub step: usize,
    pub passed: bool,
    /// Whether this is a solved incident that gives no other credit. Up to 0.3.0, solving one tested the learner out of
    /// its module, and that credit stays.
    #[serde(rename = "only_solved", skip_serializing_if = "std::ops::Not::not")]
    pub is_only_solved: bool,
}

impl LessonProgress {
    fn gives_credit(self) -> bool {
        self.passed && !self.is_only_solved
    }

    fn merged(self, other: Self) -> Self {
        let passed = self.passed || other.passed;
        let is_only_solved = passed && !self.gives_credit() && !other.gives_credit();
        Self { step: self.step.max(other.step), passed, is_only_solved }
    }
}

/// The learner's saved position in a lesson, from which the lesson resumes on the next visit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SavedPosition {
    /// The time at which the learner's position in the lesson was saved, in milliseconds since the Unix epoch.
    pub at_ms: f64,
    pub lesson: String,
    /// The simulation's session (scenario, seed and all actions), encoded as in a share link.
    pub session: String,
    pub step: usize,
    /// The name of the lesson step that the learner is on. `None` in a position saved by release 0.2.0, which stored
    /// only the step's index.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step_name: Option<String>,
    /// The simulated time at which that step began, in microseconds. Releases up to 0.3.0 did not store it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step_start_us: Option<u64>,
    /// The number of lines that a running `observe` step had yet to perform.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queued_lines: Option<usize>,
    /// The number of moves that the learner has made, if any. Releases up to 0.7.0 did not store it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub moves: Option<usize>,
    /// Whether the lesson's steps, rather than the learner's actions, produced `session`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_directed: bool,
    /// The latest tries of the free steps, each as `STEP|NUMBER|VALUE|VALUE...`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tries: Vec<String>,
    pub stepped: i64,
    /// Maps each quiz question's name to the learner's answer and whether it was correct.
    pub answers: BTreeMap<String, (String, bool)>,
    /// Whether the learner has ever met all of the lesson's goals. It stays true even if the cluster changes
    /// afterwards.
    pub passed: bool,
}

impl SavedProgress {
    /// Merges in `other`, the learner's progress imported from a file. For each lesson, keeps the furthest step and the
    /// further position. Answers to questions are combined without duplicates.
    pub fn add(&mut self, other: Self) {
        self.began_on_core = self.defaults_to_core() && other.defaults_to_core();
        for (name, taken) in other.lessons {
            let known = self.lessons.entry(name).or_default();
            *known = known.merged(taken);
        }
        for (question, right) in other.first_answers {
            self.first_answers.entry(question).or_insert(right);
        }
        self.tested_out.extend(other.tested_out);
        self.challenges.extend(other.challenges);
        for (level, moves) in other.campaign {
            self.note_win(&level, moves);
        }
        self.path = self.path.take().or(other.path);
        // Either side may have dropped an answer's details.
        let is_known = |answer: &Answer| {
            self.answers.iter().any(|it| it.at_ms.total_cmp(&answer.at_ms).is_eq() && it.has_same_question(answer))
        };
        let new: Vec<Answer> = other.answers.into_iter().filter(|answer| !is_known(answer)).collect();
        self.answers.extend(new);
        self.answers.order_by(|a, b| a.at_ms.total_cmp(&b.at_ms));
        for (lesson, left) in other.places {
            self.add_place(lesson, left);
        }
        self.attempt = self.attempt.take().or(other.attempt);
        self.limit_answers();
    }

    /// Keeps the further of `place` and the known one. Time says little, because merely opening a lesson saves a place.
    fn add_place(&mut self, lesson: String, place: SavedPosition) {
        let Some(known) = self.places.remove(&lesson) else { return drop(self.places.insert(lesson, place)) };
        let reach = |it: &SavedPosition| (it.step, it.passed, it.answers.len(), it.tries.len(), it.moves, it.at_ms);
        let [mut further, other] = if reach(&known) < reach(&place) { [place, known] } else { [known, place] };
        // A learner who has gone back to an earlier step has answered later ones. An incident's answers are about its own run.
        if further.is_directed && other.is_directed {
            for (question, answer) in other.answers {
                further.answers.entry(question).or_insert(answer);
            }
            if further.tries.is_empty() {
                further.tries = other.tries;
            }
            further.passed |= other.passed;
        }
        self.places.insert(lesson, further);
    }

    /// Returns a one-line summary of the learner's progress, such as `3 lessons done, 1 started, 8 answers`.
    pub fn summary(&self) -> String {
        let passed = self.lessons.values().filter(|taken| taken.passed).count();
        let solved = match self.challenges.len() {
            0 => String::new(),
            solved => format!(", {} solved", count(solved, "challenge")),
        };
        let won = match self.campaign.len() {
            0 => String::new(),
            won => format!(", {} won", count(won, "level")),
        };
        format!(
            "{} done, {} started, {}{solved}{won}",
            count(passed, "lesson"),
            self.lessons.len() - passed,
            count(self.answers.len(), "answer")
        )
    }

    /// Adds `now` to the progress in a lesson, and returns whether that needs to be stored.
    fn note_progress(&mut self, name: &str, now: LessonProgress) -> bool {
        self.began_on_core = self.defaults_to_core();
        let taken = self.lessons.entry(name.into()).or_default();
        let before = *taken;
        *taken = before.merged(now);
        *taken != before || before == LessonProgress::default()
    }

    /// Records a win of the campaign's `level`, unless an earlier one took fewer `moves`.
    pub fn note_win(&mut self, level: &str, moves: usize) {
        let fewest = self.campaign.entry(level.into()).or_insert(moves);
        *fewest = moves.min(*fewest);
    }

    pub fn has_passed(&self, lesson: &str) -> bool {
        self.lessons.get(lesson).is_some_and(|taken| taken.passed)
    }
}

//! Coverage of the model answers in `asked.md` by the lessons, counted in key points.

use serde::Serialize;

use crate::{
    course::library::lessons,
    interview::{
        answers,
        answers::{Answer, EvidenceKind, KeyPoint},
    },
};

/// A common Kafka interview question. It is compiled into every build, unlike its model answer, which the web page
/// downloads on demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct InterviewQuestion {
    /// The ID of this practice job interview question in `asked.md`, such as `Q001`.
    pub id: &'static str,
    /// The difficulty level: B (beginner), I (intermediate) or A (advanced).
    pub level: &'static str,
    pub text: &'static str,
}

impl InterviewQuestion {}

/// How fully the lessons cover the model answer to a job interview question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// The lessons teach every key point of the model answer to an interview question, and show more than half of the
    /// points in a simulation.
    Simulated,
    /// The lessons cover every key point of an interview question's model answer. But at least half of the points are
    /// only explained in text, and not shown in a simulation.
    TextOnly,
    /// At least one key point of the model answer is not taught in any lesson, or the answer has no key points.
    Missing,
}

impl Status {
    pub fn label(self) -> &'static str {
        match self {
            Self::Simulated => "simulated",
            Self::TextOnly => "text only",
            Self::Missing => "missing",
        }
    }
}

/// Counts how well the lessons cover the key points in the model answers to job interview questions. A key point is
/// either demonstrated on a simulated cluster, stated only in text, or not taught at all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    pub simulated: usize,
    pub text_only: usize,
    pub missing: usize,
}

impl Counts {
    pub fn of<'a>(points: impl IntoIterator<Item = &'a KeyPoint>) -> Self {
        let mut counts = Self::default();
        for point in points {
            match point.evidence.as_ref().map(|evidence| evidence.kind) {
                Some(EvidenceKind::Simulated) => counts.simulated += 1,
                Some(EvidenceKind::Text | EvidenceKind::Question) => counts.text_only += 1,
                None => counts.missing += 1,
            }
        }
        counts
    }

    pub fn total(self) -> usize {
        self.simulated + self.text_only + self.missing
    }

    pub fn status(self) -> Status {
        match () {
            () if self.missing > 0 || self.total() == 0 => Status::Missing,
            () if self.simulated > self.text_only => Status::Simulated,
            () => Status::TextOnly,
        }
    }
}

/// How well the lessons teach one interview question: its key points, and the quiz questions that refer to it.
#[derive(Clone, Debug, Serialize)]
pub struct Coverage {
    #[serde(flatten)]
    pub asked: InterviewQuestion,
    /// The quiz questions that test the whole subject of this interview question, each written as `LESSON/QUESTION`.
    /// This list does not affect `status`, which depends only on the answer's key points.
    pub covered_by: Vec<String>,
    pub touched_by: Vec<String>,
    pub status: Status,
    pub counts: Counts,
    pub points: Vec<KeyPoint>,
}

/// Returns all the job interview practice questions, without their answers. They are in the same order as in their
/// source file, `asked.md`.
pub fn all() -> impl Iterator<Item = InterviewQuestion> {
    crate::course::catalog::get().interview_questions.iter().map(|it| InterviewQuestion {
        id: &it.id,
        level: &it.level,
        text: &it.text,
    })
}

pub(crate) fn interview_question(id: &str) -> Option<InterviewQuestion> {
    all().find(|entry| entry.id == id)
}

/// Returns, for every interview question in `asked.md`, how well the lessons teach the key points of its answer.
pub fn coverage() -> Vec<Coverage> {
    let lessons = lessons();
    let quizzes: Vec<_> =
        lessons.iter().flat_map(|lesson| lesson.quizzes.iter().map(move |quiz| (lesson, quiz))).collect();
    let named = |ids: fn(&crate::format::model::Template) -> &[String], id: &str| {
        let of = quizzes.iter().filter(|(_, quiz)| ids(quiz).iter().any(|known| known == id));
        of.map(|(lesson, quiz)| format!("{}/{}", lesson.name, quiz.name)).collect::<Vec<_>>()
    };
    let row = |entry: InterviewQuestion| {
        let points = answers::get(entry.id).map(|answer| answer.points.clone()).unwrap_or_default();
        let counts = Counts::of(&points);
        Coverage {
            asked: entry,
            covered_by: named(|quiz| &quiz.covers, entry.id),
            touched_by: named(|quiz| &quiz.touches, entry.id),
            status: counts.status(),
            counts,
            points,
        }
    };
    all().map(row).collect()
}

/// The `weight` of the questions that are asked in most interviews.
const MOST_ASKED: u32 = 3;

/// Returns the questions that are asked in most interviews.
pub fn most_asked() -> impl Iterator<Item = &'static Answer> {
    answers::all().iter().filter(|answer| answer.weight == MOST_ASKED)
}

/// Returns the key points of `answer` whose evidence is in none of `lessons`. The lessons cover the question only if
/// there is no such point.
pub fn untaught<'a>(answer: &'a Answer, lessons: &[&str]) -> Vec<&'a KeyPoint> {
    let is_taught = |point: &KeyPoint| point.evidence.as_ref().is_some_and(|it| lessons.contains(&it.lesson.as_str()));
    answer.points.iter().filter(|point| !is_taught(point)).collect()
}

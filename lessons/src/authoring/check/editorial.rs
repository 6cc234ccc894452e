//! The editorial rules, which apply only to the built-in course. This module checks most of those that need no run.
//!
//! `docs/develop/course-files.md` lists the rules.
//!
//! # Further checks
//!
//! - `LESSON=NAME cargo xtask test browser` checks a lesson's layout and motion.
//! - `cargo xtask snippets` compiles and runs its Java.
//! - `cargo run -p lab-lessons --example pictures -- lessons/course/NAME --events` prints each step's pictures and
//!   events as text.
//! - `cargo xtask test --full` runs every exercise. Its `KAFKA_HOME` has Kafka's jars from Maven and the scripts listed
//!   in `native/tests/support/kafka.rs`, but no `config` directory.

use std::ops::RangeInclusive;

use crate::{
    course,
    course::library::LessonFiles,
    format::{
        diagnostic::{Diagnostic, Source},
        model::{AnsweredBy, Lesson, toml_of},
        raw::RawLesson,
        words::hard_coded_numbers,
    },
    step,
};

const SNIPPET_LINES: RangeInclusive<usize> = 5..=15;

/// Returns the rules that `lesson`, which was read from `files`, violates.
pub(super) fn problems(lesson: &Lesson, files: &LessonFiles) -> Vec<Diagnostic> {
    let source = Source { folder: files.name, file: "lesson.toml", text: files.lesson };
    let english = Source { file: "en.md", text: files.words, ..source };
    let raw: RawLesson = toml_of(&source).expect("the lesson was read from this file");
    let mut problems = Vec::from_iter(hard_coded_numbers(&english));

    let mut require = |holds: bool, problem: &str, cure: &str| {
        if !holds {
            problems.push(source.at_line(1, problem, cure));
        }
    };
    let is_listed = course::place(files.name).is_some();
    require(is_listed, "lessons/course.toml does not list this lesson", "add it to a module, in teaching order");
    require(
        lesson.words.images().is_empty(),
        "en.md has an image",
        "draw it as a row, because the page embeds no files",
    );
    require(!raw.sources.is_empty(), "no source is given", "write sources = [\"class, KIP or command\", ...]");
    require(!raw.goals.is_empty(), "the lesson has no goal", "write a [[goal]] that the steps meet");
    if raw.is_incident {
        require(raw.minutes > 0, "the incident has no duration", "write minutes = N, with N of at least 1");
    } else {
        require(
            lesson.quizzes.len() >= 2,
            "there are fewer than two questions",
            "write two or more [[quiz]] in quiz.toml",
        );
        require(
            lesson.words.has("simplified"),
            "the section simplified is missing",
            "write ## simplified: ... in en.md",
        );
    }

    // The learner cannot stray from the steps of a directed lesson, so its goals need no other scripts.
    if !step::is_directed(lesson) {
        let right = raw.scripts.iter().filter(|script| script.fails.is_none()).count();
        let wrong = raw.scripts.len() - right;
        require(right >= 2, "there are fewer than two right scripts", "write two ways to reach the goals");
        require(
            wrong >= 2,
            "there are fewer than two wrong scripts",
            "write two that fail, each with fails = \"goal\"",
        );
    }

    for (name, text) in &raw.code {
        if !SNIPPET_LINES.contains(&text.get_ref().lines().count()) {
            let problem = format!("snippet {name:?} is too short or too long");
            problems.push(source.diagnostic(text.span().start, problem, "write 5 to 15 lines"));
        }
    }

    for quiz in &lesson.quizzes {
        if matches!(quiz.answered_by, AnsweredBy::Kafka(_)) && !quiz.is_pinned() {
            let problem = "the question needs either [quiz.pinned], or `source` without `do`";
            let cure = "pin Apache Kafka's answer, or give a source if no cluster can answer it";
            problems.push(lesson.diagnostic(&format!("quiz.{}", quiz.name), problem, cure));
        }
    }
    problems
}

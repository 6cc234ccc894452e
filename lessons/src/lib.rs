//! The lesson engine. Each lesson is a directory in `course` with `lesson.toml` (initial state, steps, goals,
//! scripts), `en.md` (text) and `quiz.toml` (questions). Lessons contain no Rust; this crate's `README.md` explains how
//! to write one, and `docs/develop/course-files.md` describes the other files of the course.
#![forbid(unsafe_code)]
// The supported interface is the format of the lessons' files.
#![doc(hidden)]

pub mod authoring;
pub mod course;
pub mod format;
pub mod handbook;
pub mod interview;
pub mod questions;
pub mod run;
pub mod step;

//! The lesson engine. Each lesson is a directory in `course` with `lesson.toml` (initial state, steps, goals,
//! scripts), `en.md` (text) and `quiz.toml` (questions). Lessons contain no Rust; this crate's `README.md` explains how
//! to write one.
//!
//! - Loading: `course` (lesson order), `library` (lesson files), `raw` (file formats), `model` (validated lessons),
//!   `scene` and `what_if` (additions for the scene view), `exercise` (`exercise.toml`, commands for a real cluster),
//!   `merged` (`merged.toml`, the names of absorbed lessons), `catalog` (titles and search terms), `words` and
//!   `markdown` (`en.md`).
//! - `directed`: steps that decide what is drawn, and their pictures.
//! - Running: `progress` (a learner's state in a lesson), `changes` and `outlook` (the reply to a move), `glossary`
//!   (terms).
//! - Questions: `quiz` (computed from a cluster), `cause` (the event that decided an answer), `reply` (answer formats),
//!   `output` (the output of Kafka's tools), `stand_in` (questions about a cluster that cannot be forked),
//!   `cluster_quiz` (questions about any cluster).
//! - Interviews: `interview` (questions across lessons), `answers` (model answers), `coverage` (how much of them the
//!   lessons teach), `design` (system-design exercises).
//! - The handbook: `handbook` (the modules' pages), `error_pages`, `pasted` (finds their messages in a log),
//!   `worked_designs`, `citation` (their sources).
//! - `sizing`: the capacity calculator.
//! - Validation: `check`.
//! - `from_session`: writes a lesson that replays a Sandbox session.
//!
//! `docs/reference/course-files.md` describes the other files of the course. `build.rs` computes a lesson's minutes.
#![forbid(unsafe_code)]
// The supported interface is the format of the lessons' files.
#![doc(hidden)]

pub mod alert;
pub mod answers;
mod catalog;
pub mod cause;
mod changes;
pub mod check;
pub mod citation;
pub mod cluster_quiz;
pub mod course;
pub mod coverage;
pub mod design;
mod diagnostic;
pub mod directed;
pub mod error_pages;
pub mod exercise;
mod fill;
mod fork;
pub mod from_session;
pub mod glossary;
pub mod handbook;
pub mod interview;
mod library;
mod line;
pub mod markdown;
pub mod merged;
mod model;
mod moment;
mod outlook;
mod output;
pub mod pasted;
mod progress;
pub mod quiz;
mod raw;
mod reply;
mod scene;
pub mod sizing;
mod stand_in;
pub mod what_if;
mod words;
pub mod worked_designs;

pub use catalog::{course_entries, install_catalog};
pub use changes::{Change, Changes};
pub use diagnostic::Diagnostic;
pub use fill::Variables;
pub use library::{Entry, FOLDERS, LessonFiles, entry, is_loaded, lesson, lessons, nearest, register};
pub use line::{Line, read as read_line, split as split_lines, target as line_target};
pub use model::{AnsweredBy, Goal, Lesson, REGIONS, Script, Step, StepKind, Template};
pub use outlook::Outlook;
pub use progress::{GoalState, Progress};
pub use reply::{Kind, Reply};
pub use scene::{Part, SCENE_VERBS, Scene, SceneStep, Snippet};
pub use stand_in::{StandIn, stand_in};
pub use words::{Image, Inline, Words, inline};

pub use crate::deprecated::root::*;

mod deprecated;

#[deprecated(since = "0.6.0", note = "use `course_entries`")]
pub const LIST: &[Entry] = library::RELEASED_LIST;

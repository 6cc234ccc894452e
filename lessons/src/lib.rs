//! Lessons. Each is a folder beside `src`: `lesson.toml` (state, steps, goals, scripts), `en.md` (words), `quiz.toml`
//! (questions). No Rust belongs to a lesson; `README.md` beside this crate's manifest says how to write one.
//!
//! Read `course` (their order), `library` (their files), `raw` (what the files hold), `model` (what it means, or where it is wrong),
//! `scene` and `what_if` (what the scene view adds), `progress` (a lesson that somebody takes), `quiz` (questions computed from a cluster),
//! `cause` (which event decided the answer), `reply` (ways to answer them), `output` (what Kafka's tools print), `stand_in` (questions of a cluster that cannot be copied),
//! `interview` (questions of all lessons), `glossary` (the words they use), `answers` (model answers),
//! `coverage` (how much of them the lessons teach) and `check` (whether
//! a lesson keeps what it promises). `exercise` reads `exercise.toml`, the commands for a real cluster.
#![forbid(unsafe_code)]

pub mod answers;
pub mod cause;
pub mod check;
pub mod course;
pub mod coverage;
pub mod exercise;
mod fill;
mod fork;
pub mod glossary;
pub mod handbook;
pub mod interview;
mod library;
mod line;
mod model;
mod moment;
mod output;
mod progress;
pub mod quiz;
mod raw;
mod reply;
mod scene;
mod stand_in;
mod trouble;
pub mod what_if;
mod words;

pub use fill::Variables;
pub use library::{Entry, FOLDERS, Folder, LIST, bring, is_here, lesson, lessons};
pub use line::{Line, read as read_line};
pub use model::{AnsweredBy, Goal, Lesson, REGIONS, Script, Step, StepKind, Template};
pub use progress::{GoalState, Progress};
pub use reply::{Kind, Reply};
pub use scene::{Part, SCENE_VERBS, Scene, SceneStep, Snippet};
pub use stand_in::{StandIn, stand_in};
pub use trouble::Trouble;
pub use words::{Inline, Words, inline};

//! The lesson engine. Each lesson is a directory in `course` with `lesson.toml` (initial state, steps, goals,
//! scripts), `en.md` (text) and `quiz.toml` (questions). Lessons contain no Rust; this crate's `README.md` explains how
//! to write one, and `docs/reference/course-files.md` describes the other files of the course.
#![forbid(unsafe_code)]
// The supported interface is the format of the lessons' files.
#![doc(hidden)]

mod authoring;
pub mod course;
mod deprecated;
mod format;
pub mod handbook;
pub mod interview;
mod questions;
mod run;
pub mod step;

// The public paths are released, so they do not name the directories.
#[deprecated(since = "0.8.0", note = "renamed to `step`")]
pub use self::step as directed;
pub use self::{
    authoring::{check, from_session},
    course::{
        catalog::{course_entries, install_catalog},
        glossary,
        library::{Entry, FOLDERS, LessonFiles, entry, is_loaded, lesson, lessons, nearest, register},
        merged,
    },
    deprecated::root::*,
    format::{
        citation,
        diagnostic::Diagnostic,
        exercise,
        fill::Variables,
        line::{Line, read as read_line, split as split_lines, target as line_target},
        markdown,
        model::{AnsweredBy, Goal, Lesson, REGIONS, Script, Step, StepKind, Template},
        scene::{Part, SCENE_VERBS, Scene, SceneStep, Snippet},
        words::{Image, Inline, Words, inline},
    },
    handbook::{error_pages, pasted, worked_designs},
    interview::{answers, coverage, design},
    questions::{
        cause, cluster_quiz, quiz,
        reply::{Kind, Reply},
        stand_in::{StandIn, stand_in},
    },
    run::{
        alert,
        changes::{Change, Changes},
        outlook::Outlook,
        progress::{GoalState, Progress},
        sizing, what_if,
    },
};

#[deprecated(since = "0.6.0", note = "use `course_entries`")]
pub const LIST: &[Entry] = course::library::RELEASED_LIST;

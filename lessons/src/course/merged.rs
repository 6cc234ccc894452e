//! Merged lessons: the current names of lessons, steps and questions of earlier releases.
//!
//! `docs/develop/course-files.md` describes the format.

use lab_common::{order::Order, sorted::SortedMap};
use serde::Deserialize;

use crate::{
    course,
    course::{
        catalog,
        library::{FORMER_STEPS, MERGED},
    },
    format::{
        diagnostic::{Diagnostic, Source},
        model::{Lesson, toml_of},
        raw::Text,
    },
};

pub(crate) const FILE: &str = "merged.toml";
const TEXT: &str = include_str!("../../merged.toml");

/// One table of `merged.toml`.
#[derive(Debug)]
pub struct Merge {
    /// The name of the absorbed lesson, or of `into` itself.
    pub name: &'static str,
    pub into: &'static str,
    /// The lesson's title before the merge, or empty.
    pub title: &'static str,
    /// The module to which the lesson belonged, or empty if it is that of `into`.
    pub module: &'static str,
    /// The absorbed lesson's `former` steps, which positions saved by release 0.2.0 refer to by index.
    pub(crate) former: &'static [&'static str],
    /// The steps, as (old name, current name).
    pub(crate) steps: &'static [(&'static str, &'static str)],
    /// The questions, as (old name, current name).
    pub(crate) questions: &'static [(&'static str, &'static str)],
}

fn find(name: &str) -> Option<&'static Merge> {
    MERGED.iter().find(|merge| merge.name == name)
}

/// Returns the tables of the lessons, steps and questions that `lesson` absorbed.
pub fn into(lesson: &str) -> impl Iterator<Item = &'static Merge> {
    MERGED.iter().filter(move |merge| merge.into == lesson)
}

/// Returns the name of the lesson that absorbed `name`, or else `name`.
pub fn lesson(name: &str) -> &str {
    find(name).map_or(name, |merge| merge.into)
}

/// Returns the current name of a step of `lesson`, which may have been absorbed.
pub fn step<'a>(lesson: &str, name: &'a str) -> &'a str {
    find(lesson).and_then(|merge| merge.steps.iter().find(|it| it.0 == name)).map_or(name, |it| it.1)
}

/// Returns the current name of the step that release 0.2.0 saved as `index` in the absorbed `lesson`.
pub fn former_step(lesson: &str, index: usize) -> Option<&'static str> {
    find(lesson)?.former.get(index).map(|name| step(lesson, name))
}

/// Like [`former_step`], for a lesson that kept its name.
pub(crate) fn own_former_step(lesson: &str, index: usize) -> Option<&'static str> {
    FORMER_STEPS.iter().find(|(name, _)| *name == lesson)?.1.split('|').nth(index)
}

/// Returns the current name of a question of `lesson`, which may have been absorbed.
pub fn question<'a>(lesson: &str, name: &'a str) -> &'a str {
    moved_question(lesson, name).map_or(name, |it| it.1)
}

/// Returns the concept of the question that continues a question of `lesson`, or `None` if that has not moved.
pub fn concept(lesson: &str, question: &str) -> Option<&'static str> {
    let (_, current) = moved_question(lesson, question)?;
    let questions = &catalog::lesson(self::lesson(lesson))?.questions;
    questions.iter().find(|question| question.name == *current).map(|question| question.concept.as_str())
}

fn moved_question(lesson: &str, name: &str) -> Option<&'static (&'static str, &'static str)> {
    find(lesson)?.questions.iter().find(|it| it.0 == name)
}

/// Returns the content of `merged.toml`, if it has a table for `lesson`.
pub fn text(lesson: &str) -> Option<&'static str> {
    (into(lesson).next().is_some() || own_former_step(lesson, 0).is_some()).then_some(TEXT)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawMerge {
    /// Absent up to release 0.5.0, when each lesson had a file of its own.
    lesson: Option<String>,
    #[serde(rename = "title")]
    _title: Option<String>,
    module: Option<Text>,
    #[serde(default)]
    former: Vec<Text>,
    #[serde(default)]
    steps: SortedMap<String, Text>,
    #[serde(default)]
    questions: SortedMap<String, Text>,
}

/// Validates the tables for `lesson` in `text`, the content of a `merged.toml`.
pub fn check(lesson: &Lesson, text: &str) -> Vec<Diagnostic> {
    let source = Source { folder: &lesson.name, file: FILE, text };
    let mut problems = match toml_of::<SortedMap<Text, RawMerge>>(&source) {
        Ok(tables) => Vec::from_iter(tables.iter().flat_map(|(name, table)| check_table(lesson, source, name, table))),
        Err(problem) => vec![problem],
    };
    if text == TEXT {
        for problem in &mut problems {
            problem.file = FILE.into();
        }
    }

    problems.order_by(Ord::cmp);
    problems
}

fn check_table(lesson: &Lesson, source: Source<'_>, name: &Text, table: &RawMerge) -> Vec<Diagnostic> {
    if table.lesson.as_ref().is_some_and(|into| *into != lesson.name) {
        return Vec::new();
    }

    let (mut problems, modules) = (Vec::new(), course::modules());
    let mut report = |at: &Text, problem: String, cure: &str| {
        problems.push(source.diagnostic(at.span().start, problem, cure));
    };
    let is_own = *name.get_ref() == lesson.name;
    if !is_own && modules.iter().any(|module| module.lessons.contains(name.get_ref())) {
        let problem = format!("lessons/course.toml still lists the absorbed lesson `{name}`");
        report(name, problem, "remove it there, and delete its directory");
    }
    if let Some(other) = MERGED.iter().find(|it| it.name == name.get_ref() && it.into != lesson.name) {
        report(name, format!("`{}` has also absorbed `{name}`", other.into), "remove one of the two tables");
    }
    let steps = Vec::from_iter(lesson.steps.iter().map(|step| step.name.as_str()));
    let questions = Vec::from_iter(lesson.quizzes.iter().map(|quiz| quiz.name.as_str()));
    for (kind, names, known) in [("step", &table.steps, &steps), ("question", &table.questions, &questions)] {
        for (old, new) in names {
            if !known.contains(&new.get_ref().as_str()) {
                report(new, format!("no {kind} is named `{new}`"), &format!("use one of {}", known.join(", ")));
            }
            // A link or a saved position could mean either the old or the current one.
            if is_own && old != new.get_ref() && known.contains(&old.as_str()) {
                let cure = format!("remove this entry, or give the current {kind} another name");
                report(new, format!("the lesson still has a {kind} named `{old}`"), &cure);
            }
        }
    }
    for step in &table.former {
        if is_own && !steps.contains(&step.get_ref().as_str()) {
            report(step, format!("no step is named `{step}`"), "name the step that continues this former step");
        } else if !is_own && !table.steps.contains_key(step.get_ref()) {
            report(step, format!("`steps` does not list `{step}`"), "add the step that continues it");
        }
    }
    if let Some(module) = table.module.as_ref().filter(|name| modules.iter().all(|it| it.name != *name.get_ref())) {
        report(module, format!("no module is named `{module}`"), "use a name from lessons/course.toml");
    }
    problems
}

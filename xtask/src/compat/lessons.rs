//! Writes a release's fixtures in `lessons/tests`, which stand for the lessons that authors wrote for that release.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use anyhow::{Context, Result};
use toml::{Table, Value};
use xshell::{Shell, cmd};

use super::VERSION;
use crate::checkout;

/// The lesson that is kept from every release.
const ALWAYS_KEPT: &str = "kill-the-leader";

/// The tables whose keys the author chooses.
const NAMED_TABLES: [&str; 7] = ["code", "draw", "facts", "labels", "let", "live", "row"];

/// The keys whose values, up to a colon, are words of the format: kinds of steps and rows, pins and stamps.
const VOCABULARY: [&str; 5] = ["kind", "pins", "show_me", "stamp", "subject"];

/// Lessons by name. Each is its `lesson.toml` together with its `quiz.toml`.
type Lessons = BTreeMap<String, Table>;

/// Writes the fixtures into `output`.
pub(super) fn record(sh: &Shell, binary: &Path, output: &Path) -> Result<()> {
    let directory = crate::root().join("lessons/course");
    let course = read_lessons(&directory)?;
    sh.write_file(output.join(format!("steps-{VERSION}.txt")), steps(&course))?;

    let copy = output.join(format!("{ALWAYS_KEPT}-{VERSION}"));
    cmd!(sh, "cp -R {directory}/{ALWAYS_KEPT} {copy}").quiet().run()?;
    cmd!(sh, "{binary} lesson new {output}/new-{VERSION}").quiet().ignore_stdout().run()?;

    let names = covering(&course, archived_features(sh)?);
    cmd!(sh, "tar czf {output}/directed-{VERSION}.tar.gz --owner=0 --group=0 -C {directory} {names...}")
        .quiet()
        .run()?;
    Ok(())
}

fn read_lessons(directory: &Path) -> Result<Lessons> {
    let mut lessons = Lessons::new();
    for path in checkout::entries(directory)? {
        let mut lesson = Table::new();
        for file in ["lesson.toml", "quiz.toml"].map(|name| path.join(name)).iter().filter(|file| file.exists()) {
            let table: Table =
                toml::from_str(&fs::read_to_string(file)?).with_context(|| file.display().to_string())?;
            lesson.extend(table);
        }
        lessons.insert(path.file_name().unwrap_or_default().to_string_lossy().into(), lesson);
    }
    Ok(lessons)
}

fn steps(course: &Lessons) -> String {
    let mut text = format!(
        "# The steps and questions of each lesson in release {VERSION}, as LESSON: STEPS | QUESTIONS. \
         Stored progress and links name them.\n"
    );
    for (name, lesson) in course {
        let names = |key: &str| {
            let items = lesson.get(key).and_then(Value::as_array).into_iter().flatten();
            String::from_iter(items.filter_map(|item| item.get("name")?.as_str()).flat_map(|name| [" ", name]))
        };
        text += &format!("{name}:{} |{}\n", names("step"), names("quiz"));
    }
    text
}

/// Returns the parts of the format that the archives of earlier releases use.
fn archived_features(sh: &Shell) -> Result<BTreeSet<String>> {
    let mut archives = checkout::entries(crate::root().join("lessons/tests"))?;
    archives.retain(|path| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("directed-")));

    let mut used = BTreeSet::new();
    for archive in archives {
        let directory = tempfile::tempdir()?;
        cmd!(sh, "tar xzf {archive} -C").arg(directory.path()).quiet().run()?;
        used.extend(read_lessons(directory.path())?.values().flat_map(features));
    }
    Ok(used)
}

/// Returns a few directed lessons that together use each part of the format that is not yet `covered`.
fn covering(course: &Lessons, mut covered: BTreeSet<String>) -> Vec<&str> {
    let directed = course.iter().filter(|(_, lesson)| !lesson.contains_key("boss"));
    let used = BTreeMap::from_iter(directed.map(|(name, lesson)| (name.as_str(), features(lesson))));

    let mut chosen = Vec::new();
    let mut next = used.get_key_value(ALWAYS_KEPT);
    while let Some((name, its_features)) = next {
        chosen.push(*name);
        covered.extend(its_features.iter().cloned());

        let useful = used.iter().filter(|(_, features)| !features.is_subset(&covered));
        next = useful.max_by_key(|(_, features)| features.difference(&covered).count());
    }
    chosen
}

/// Returns the parts of the format that `lesson` uses, such as `.step.callout.holds` and `.step.pins=committed`.
fn features(lesson: &Table) -> BTreeSet<String> {
    let is_declared_row = |word: &str| lesson.get("row").is_some_and(|rows| rows.get(word).is_some());
    let mut found = BTreeSet::new();
    let mut unread = Vec::from_iter(lesson.iter().map(|(key, value)| (format!(".{key}"), value)));
    while let Some((path, value)) = unread.pop() {
        let key = path.rsplit('.').next().unwrap_or_default();
        match value {
            Value::Array(items) => unread.extend(items.iter().map(|item| (path.clone(), item))),
            Value::Table(table) if NAMED_TABLES.contains(&key) => {
                unread.extend(table.values().map(|value| (format!("{path}.*"), value)));
            }
            Value::Table(table) => unread.extend(table.iter().map(|(key, value)| (format!("{path}.{key}"), value))),
            Value::String(text) if VOCABULARY.contains(&key) && !is_declared_row(text) => {
                found.insert(format!("{path}={}", text.split(':').next().unwrap_or_default()));
            }
            _ => {}
        }
        found.insert(path);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lesson_is_archived_only_for_a_new_part_of_the_format() {
        let lesson = |text: &str| toml::from_str::<Table>(text).unwrap();
        let earlier = lesson("live.a = '1'\nrow.mine.kind = 'cards'\nstep = [{ subject = ['log:a-0', 'mine'] }]");
        let course = [
            (ALWAYS_KEPT, ""),
            ("renamed", "live.b = '2'\nrow.yours.kind = 'cards'\nstep = [{ subject = ['log:b-1', 'yours'] }]"),
            ("new-row", "step = [{ subject = ['system:T1'] }]"),
            ("new-keys", "step = [{ stamp = 'epoch', pins = [] }]"),
            ("same-key", "step = [{ pins = [] }]"),
            ("incident", "boss = true"),
        ];
        let course = Lessons::from_iter(course.map(|(name, text)| (name.into(), lesson(text))));
        assert_eq!(covering(&course, features(&earlier)), [ALWAYS_KEPT, "new-keys", "new-row"]);
    }
}

//! The lesson library. Native programs have all lessons compiled in. The page has only the list, and fetches a lesson's
//! files when the learner opens it.

use std::{
    fs, io,
    path::Path,
    sync::{Mutex, PoisonError},
};

use lab_common::{order::Order, spelling};

use crate::{
    course::{catalog, catalog::course_entries, merged},
    format::{diagnostic::Diagnostic, model::Lesson},
    questions::cluster_quiz,
};

/// The unparsed contents of a lesson's files: `lesson.toml` in `lesson`, `en.md` in `words`, and `quiz.toml` in `quiz`.
/// `name` is the lesson's directory name.
#[derive(Clone, Copy, Debug)]
pub struct LessonFiles {
    pub name: &'static str,
    pub lesson: &'static str,
    pub words: &'static str,
    pub quiz: &'static str,
}

/// A lesson's entry in the course list: the metadata that is available without loading the lesson's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    pub name: &'static str,
    pub number: u32,
    pub title: &'static str,
    pub module: &'static str,
    pub minutes: u32,
    pub steps: usize,
    pub boss: bool,
    /// The standard Kafka terms that the lesson teaches.
    pub terms: &'static [&'static str],
    /// The glossary terms that this lesson introduces. A step introduces a term by writing it in bold, or by linking it
    /// to an element of the diagram.
    pub introduces: &'static [&'static str],
    /// The problems that the lesson solves, as a learner would type them into search.
    pub problems: &'static [&'static str],
}

include!(concat!(env!("OUT_DIR"), "/library.rs"));

impl Entry {
    /// Returns this lesson's search keywords: the concepts in its quiz, and the Kafka settings and errors that it
    /// mentions. A module's final troubleshooting challenge has none, because they would reveal its solution.
    pub fn keywords(&self) -> impl Iterator<Item = &'static str> + use<> {
        catalog::lesson(self.name).into_iter().flat_map(|lesson| &lesson.keywords).map(String::as_str)
    }

    /// Returns the index of the step `name`.
    pub fn step_index(&self, name: &str) -> Option<usize> {
        catalog::lesson(self.name)?.steps.iter().position(|step| step == name)
    }
}

/// Returns the entry of the lesson `name`, or of the lesson that absorbed it.
pub fn entry(name: &str) -> Option<&'static Entry> {
    let name = merged::lesson(name);
    course_entries().iter().find(|entry| entry.name == name)
}

/// The lessons that were loaded at run time, for example downloaded by the web page or read from disk. Each overrides a
/// compiled-in lesson of the same name.
static REGISTERED: Mutex<Vec<LessonFiles>> = Mutex::new(Vec::new());

impl LessonFiles {
    /// Reads a lesson's files from the directory `path` with `read_text`, without parsing them. A missing file is read as
    /// empty. The contents are leaked to make them `'static`.
    pub fn open(path: &Path, read_text: fn(&Path) -> io::Result<String>) -> io::Result<Self> {
        // The lesson check reports a missing file, with a fix hint.
        let read = |file: &str| match read_text(&path.join(file)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
            text => text,
        };
        let name = fs::canonicalize(path)?.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self::of(name, [read("lesson.toml")?, read("en.md")?, read("quiz.toml")?]))
    }

    /// Creates the files of the lesson `name` from `texts`: the contents of `lesson.toml`, `en.md` and `quiz.toml`, in
    /// that order. The strings are leaked to make them `'static`, which is acceptable because there are few lessons.
    pub(crate) fn of(name: String, texts: [String; 3]) -> Self {
        let [lesson, words, quiz] = texts.map(|text| -> &'static str { text.leak() });
        Self { name: name.leak(), lesson, words, quiz }
    }
}

/// Adds a lesson to the library at run time, unless one of that name is already loaded. `texts` are the contents of
/// `lesson.toml`, `en.md` and `quiz.toml`, in that order.
pub fn register(name: &str, texts: [String; 3]) {
    if folders().iter().all(|folder| folder.name != name) {
        REGISTERED.lock().unwrap_or_else(PoisonError::into_inner).push(LessonFiles::of(name.into(), texts));
    }
}

pub fn is_loaded(name: &str) -> bool {
    files(name).is_some()
}

/// Returns the files of the loaded lesson `name`, or else those of the lesson that absorbed it.
fn files(name: &str) -> Option<LessonFiles> {
    let folders = folders();
    [name, merged::lesson(name)].iter().find_map(|name| folders.iter().find(|folder| folder.name == *name).copied())
}

/// Adds the lesson whose files are in `folder` to the library at run time, replacing any lesson of the same name.
pub(crate) fn replace(folder: LessonFiles) {
    let mut brought = REGISTERED.lock().unwrap_or_else(PoisonError::into_inner);
    brought.retain(|known| known.name != folder.name);
    brought.push(folder);
}

/// Returns the files of all loaded lessons, in no particular order.
pub(crate) fn folders() -> Vec<LessonFiles> {
    let brought = REGISTERED.lock().unwrap_or_else(PoisonError::into_inner);
    let compiled = FOLDERS.iter().chain(BANK).filter(|folder| brought.iter().all(|newer| newer.name != folder.name));
    compiled.chain(brought.iter()).copied().collect()
}

/// Parses all loaded lessons, and returns them in teaching order. Invalid lessons are silently omitted; the `lesson
/// check` command reports their errors.
pub fn lessons() -> Vec<Lesson> {
    let course = folders().into_iter().filter(|folder| folder.name != cluster_quiz::NAME);
    let mut lessons: Vec<Lesson> = course.filter_map(|folder| Lesson::read(&folder).ok()).collect();
    lessons.order_by_key(|lesson| lesson.number);
    lessons
}

/// Looks up a lesson by its directory name, or by that of a lesson that it absorbed. For an unknown name, the error
/// suggests the nearest lesson.
pub fn lesson(name: &str) -> Result<Lesson, String> {
    if let Some(folder) = files(name) {
        // The path starts at the lesson's directory, because the library does not know where that is.
        let describe = |it: &Diagnostic| format!("{}:{}: {}; {}", it.file, it.line, it.problem, it.cure);
        return Lesson::read(&folder).map_err(|troubles| troubles.first().map(describe).unwrap_or_default());
    }
    if entry(name).is_some() || name == cluster_quiz::NAME {
        return Err(format!("the file of lesson {name:?} was not loaded"));
    }
    let suggestion = nearest(name).map(|entry| format!("; the nearest is {:?}", entry.name));
    Err(format!("unknown lesson {name:?}{}", suggestion.unwrap_or_default()))
}

/// Returns the lesson whose name, title or key term is most like `name`, unless none is much like it.
pub fn nearest(name: &str) -> Option<&'static Entry> {
    /// The least similarity, from 0 to 1. Below it, a suggestion would be a guess.
    const MIN_SIMILARITY: f64 = 0.55;
    let plain = |text: &str| -> String {
        text.replace("%20", "").to_lowercase().chars().filter(char::is_ascii_alphanumeric).take(60).collect()
    };
    let typed = plain(name);
    let alike = |text: &str| {
        let text = plain(text);
        let is_part = typed.len() >= 4 && text.contains(&typed);
        let longest = typed.len().max(text.len()).max(1);
        let edits = spelling::edits(&typed, &text, longest).unwrap_or(longest);
        (1.0 - edits as f64 / longest as f64).max(if is_part { 0.7 } else { 0.0 })
    };
    let similarity = |entry: &Entry| {
        // An incident's key terms would reveal its cause.
        let terms = entry.terms.iter().filter(|_| !entry.boss);
        let described = terms.chain([&entry.title]).map(|text| 0.9 * alike(text));
        described.fold(alike(entry.name), f64::max)
    };
    // Of equally near lessons, `max_by` returns the last, which must be the earliest in the course.
    let best = course_entries().iter().rev().map(|entry| (entry, similarity(entry))).max_by(|a, b| a.1.total_cmp(&b.1));
    best.filter(|(_, similarity)| *similarity >= MIN_SIMILARITY).map(|(entry, _)| entry)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_name_suggests_one_lesson_or_none() {
        for (typed, meant) in [
            ("isrr", Some("isr")),
            ("Kill_The_Leadr", Some("kill-the-leader")),
            ("mirrormaker", Some("mirror-maker")),
            ("poison", Some("poison-pill")),
            ("compaction", Some("last-value")),
            ("zzzzzz", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed).map(|entry| entry.name), meant, "{typed}");
        }
        assert_eq!(lesson("isrr").unwrap_err(), r#"unknown lesson "isrr"; the nearest is "isr""#);
    }

    /// Checks that the generated lesson list agrees with the fully parsed lessons, because the build script parses the
    /// files less strictly.
    #[test]
    fn the_list_says_what_the_lessons_say() {
        let lessons = lessons();
        let listed: Vec<Entry> = course_entries().to_vec();
        assert_eq!(listed.len(), lessons.len());
        for (entry, lesson) in listed.iter().zip(&lessons) {
            let known = (lesson.name.as_str(), lesson.number, lesson.words.title.as_str(), lesson.module.as_str());
            assert_eq!((entry.name, entry.number, entry.title, entry.module), known);
            assert_eq!((entry.minutes, entry.steps, entry.boss), (lesson.minutes, lesson.steps.len(), lesson.boss));
            assert!(lesson.steps.iter().enumerate().all(|(index, step)| entry.step_index(&step.name) == Some(index)));
        }
    }

    #[test]
    fn an_invalid_lesson_names_its_file_and_line() {
        register("draft", ["\n[[step", "", ""].map(String::from));
        let error = lesson("draft").unwrap_err();
        assert!(error.starts_with("draft/lesson.toml:2: "), "{error}");
    }
}

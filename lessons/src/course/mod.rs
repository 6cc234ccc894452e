//! The course as `course.toml` defines it: modules with their lessons in teaching order, and learning paths.
//!
//! `docs/develop/course-files.md` describes the format.

pub mod catalog;
pub mod glossary;
pub(crate) mod library;
pub mod merged;

use std::{
    io,
    path::{Path, PathBuf},
    sync::{LazyLock, Mutex, PoisonError},
};

use serde::Deserialize;

pub use self::library::{Entry, FOLDERS, LessonFiles, entry, is_loaded, lesson, lessons, nearest, register};
use crate::format::{markdown, words::Words};

/// The name of the core path, which a new learner follows. All other lessons are optional.
pub const CORE: &str = "core";
/// The name of the path that must teach every key point of the most asked interview questions.
pub const INTERVIEW: &str = "interview";
/// The name of the path through a teacher's lessons, in a page of `lesson serve` or `lesson export`.
pub const OWN: &str = "own";
/// The directory beside `course.toml` that holds the lessons.
const DIRECTORY: &str = "course";

/// A group of related lessons.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Module {
    pub name: String,
    /// Prerequisite modules, which precede this one in the course.
    #[serde(default)]
    pub after: Vec<String>,
    /// The directory names of the module's lessons, in teaching order.
    pub lessons: Vec<String>,
}

impl Module {
    fn compiled((name, after, lessons): &(&str, &[&str], &[&str])) -> Self {
        let owned = |names: &[&str]| names.iter().copied().map(String::from).collect();
        Self { name: (*name).into(), after: owned(after), lessons: owned(lessons) }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Course {
    #[serde(rename = "module")]
    modules: Vec<Module>,
    #[serde(default, rename = "path")]
    paths: Vec<PathLessons>,
}

/// A learning path as parsed from a `[[path]]` table in `course.toml`. It is used only to validate a course that is
/// read from disk: every lesson on the path must belong to a module.
#[derive(Deserialize)]
struct PathLessons {
    name: String,
    lessons: Vec<String>,
    #[serde(default)]
    challenges: Vec<ChallengePlace>,
    #[serde(default, rename = "chapter")]
    chapters: Vec<ChapterStart>,
    assumes: Option<String>,
}

#[derive(Deserialize)]
struct ChapterStart {
    first: String,
}

#[derive(Deserialize)]
struct ChallengePlace {
    name: String,
    after: String,
}

/// A named selection of lessons from the course, in a suggested order, for learners with a particular goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LearningPath {
    /// The learning path's identifier in the web page's URL, as in `#course=NAME`.
    pub name: &'static str,
    pub title: &'static str,
    pub summary: &'static str,
    /// The name of the icon that the web page shows for this learning path.
    pub icon: &'static str,
    /// The directory names of this learning path's lessons, in the order in which they are taught.
    pub lessons: &'static [&'static str],
}

impl LearningPath {
    /// Returns the catalog entries of this learning path's lessons, in the path's order. Unknown lesson names are
    /// skipped.
    pub fn entries(&self) -> Vec<&'static Entry> {
        self.lessons.iter().filter_map(|name| entry(name)).collect()
    }

    /// Returns the challenges on this learning path.
    pub fn challenges(&self) -> impl Iterator<Item = &'static PathChallenge> + use<> {
        let name = self.name;
        library::PATH_CHALLENGES.iter().filter(move |(path, _)| *path == name).map(|(_, challenge)| challenge)
    }

    /// Returns the chapters of this learning path in order. A path need not have any.
    pub fn chapters(&self) -> impl Iterator<Item = &'static PathChapter> + use<> {
        let name = self.name;
        library::PATH_CHAPTERS.iter().filter(move |(path, _)| *path == name).map(|(_, chapter)| chapter)
    }

    /// Returns the path whose terms a learner on this path is assumed to know.
    pub(crate) fn assumed(&self) -> Option<&'static Self> {
        let (_, assumed) = library::ASSUMED_PATHS.iter().find(|(name, _)| *name == self.name)?;
        path(assumed)
    }
}

/// Consecutive lessons of a learning path that answer one question.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PathChapter {
    pub title: &'static str,
    pub question: &'static str,
    /// The name of the illustration that the web page shows for this chapter.
    pub picture: &'static str,
    pub lessons: &'static [&'static str],
}

/// A programming challenge on a learning path.
#[derive(Debug, PartialEq, Eq)]
pub struct PathChallenge {
    pub name: &'static str,
    /// The name of the path's lesson that the challenge follows.
    pub after: &'static str,
    /// An estimate of the time that it takes to write and debug a solution.
    pub minutes: u32,
}

/// Returns the learning path `name`.
pub fn path(name: &str) -> Option<&'static LearningPath> {
    paths().iter().find(|path| path.name == name)
}

/// Whether the lesson `name` is on the core path.
pub fn is_core(name: &str) -> bool {
    path(CORE).is_some_and(|core| core.lessons.contains(&merged::lesson(name)))
}

/// Returns the learning paths (suggested sequences of lessons) that `course.toml` listed at build time, after the path
/// [`OWN`] if there is one.
pub fn paths() -> &'static [LearningPath] {
    static PATHS: LazyLock<Vec<LearningPath>> =
        LazyLock::new(|| catalog::own_path().into_iter().chain(library::PATHS.iter().copied()).collect());
    &PATHS
}

/// Returns the title and the summary, as plain text, from the `en.md` of a teacher's course.
pub fn introduction(text: &str) -> (String, String) {
    let words = Words::read(text);
    (markdown::plain(&words.title), markdown::plain(&words.summary))
}

/// Returns the names of the lessons in `text`, the content of a `course.toml`, in teaching order.
pub fn listed_lessons(text: &str) -> Result<Vec<String>, String> {
    Ok(read(text)?.into_iter().flat_map(|module| module.lessons).collect())
}

/// The course modules that [`open`] loaded from disk, if it was called. They replace the modules that are compiled into
/// the program.
static LOADED_COURSE: Mutex<Option<Vec<Module>>> = Mutex::new(None);

/// Returns the course's modules (groups of related lessons) in teaching order.
pub fn modules() -> Vec<Module> {
    let written = LOADED_COURSE.lock().unwrap_or_else(PoisonError::into_inner);
    written.clone().unwrap_or_else(|| library::MODULES.iter().map(Module::compiled).collect())
}

/// Loads `course.toml` and the lessons that it lists from the directory `folder`, with `read_text`. They replace the
/// course and the lessons that are compiled into the program.
pub fn open(folder: &Path, read_text: fn(&Path) -> io::Result<String>) -> io::Result<()> {
    let modules = read(&read_text(&folder.join("course.toml"))?).map_err(io::Error::other)?;
    for lesson in modules.iter().flat_map(|module| &module.lessons) {
        library::replace(LessonFiles::open(&lab_catalog::files::lesson_directory(folder, lesson), read_text)?);
    }
    *LOADED_COURSE.lock().unwrap_or_else(PoisonError::into_inner) = Some(modules);
    Ok(())
}

/// Returns the directory of the `course.toml` to which the lesson in `directory` belongs, if there is one.
pub fn root_of(directory: &Path) -> Option<PathBuf> {
    let directory = directory.canonicalize().ok()?;
    let parent = directory.parent()?;
    let above = parent.parent().filter(|_| parent.ends_with(DIRECTORY));
    [parent].into_iter().chain(above).find(|root| root.join("course.toml").is_file()).map(Path::to_owned)
}

/// Returns (1-based position in the course, name of the course module) for the lesson named `lesson`, or `None` if
/// `course.toml` lists neither it nor a lesson that absorbed it.
pub(crate) fn place(lesson: &str) -> Option<(u32, String)> {
    let modules = modules();
    let find = |lesson: &str| {
        let lessons = modules.iter().flat_map(|module| module.lessons.iter().map(move |name| (name, module)));
        (1..)
            .zip(lessons)
            .find(|(_, (name, _))| *name == lesson)
            .map(|(number, (_, module))| (number, module.name.clone()))
    };
    find(lesson).or_else(|| find(merged::lesson(lesson)))
}

fn read(text: &str) -> Result<Vec<Module>, String> {
    let Course { modules, paths } = toml::from_str(text).map_err(|error| error.to_string())?;
    for PathLessons { name, lessons, challenges, chapters, assumes } in &paths {
        if let Some(assumed) = assumes.as_ref().filter(|assumed| paths.iter().all(|path| path.name != **assumed)) {
            return Err(format!("path {name:?} assumes {assumed:?}, which is not a path; use the name of a path"));
        }
        if let Some(ChapterStart { first }) = chapters.iter().find(|it| !lessons.contains(&it.first)) {
            return Err(format!("path {name:?} begins a chapter at {first:?}; use one of the path's lessons"));
        }
        let is_listed = |lesson: &String| modules.iter().any(|module| module.lessons.contains(lesson));
        if let Some(lesson) = lessons.iter().find(|lesson| !is_listed(lesson)) {
            return Err(format!("path {name:?} names lesson {lesson:?}, which no module lists; add it to a module"));
        }
        if let Some(ChallengePlace { name: challenge, after }) =
            challenges.iter().find(|it| !lessons.contains(&it.after))
        {
            return Err(format!(
                "path {name:?} puts challenge {challenge:?} after {after:?}; use one of the path's lessons"
            ));
        }
    }
    Ok(modules)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tests that the course compiled into the crate equals the result of parsing `course.toml` with `read`. The two
    /// could differ, because the build script that generates the compiled course uses a less strict parser.
    #[test]
    fn what_is_compiled_in_is_what_the_file_says() {
        let read = read(include_str!("../../course.toml")).expect("it can be read");
        assert_eq!(read, modules());
    }

    #[test]
    fn a_path_assumes_an_existing_path_and_begins_chapters_at_its_own_lessons() {
        let course = "[[module]]\nname = 'Basics'\nlessons = ['keys']\n[[path]]\nname = 'short'\nlessons = ['keys']\n";
        for (line, expected) in
            [("assumes = 'long'", "is not a path"), ("chapter = [{ first = 'isr' }]", "a chapter at")]
        {
            assert!(read(&format!("{course}{line}")).is_err_and(|error| error.contains(expected)), "{line}");
        }
        assert_eq!(path(INTERVIEW).and_then(LearningPath::assumed), path(CORE));
    }

    #[test]
    fn paths_are_optional_and_name_only_listed_lessons() {
        let module = "[[module]]\nname = 'Basics'\nlessons = ['keys']\n";
        assert_eq!(read(module).map(|modules| modules.len()), Ok(1));
        let path = |lesson: &str| read(&format!("{module}[[path]]\nname = 'short'\nlessons = ['{lesson}']"));
        assert_eq!(path("keys"), read(module));
        assert!(path("locks").is_err_and(|error| error.contains("\"locks\"")));
        let challenge = "challenges = [{ name = 'rebalance', after = 'isr' }]";
        let misplaced = read(&format!("{module}[[path]]\nname = 'short'\nlessons = ['keys']\n{challenge}"));
        assert!(misplaced.is_err_and(|error| error.contains("\"rebalance\" after \"isr\"")));
    }

    #[test]
    fn a_module_stands_after_those_that_lead_to_it() {
        let modules = modules();
        for (i, module) in modules.iter().enumerate() {
            for before in &module.after {
                assert!(modules[..i].iter().any(|other| other.name == *before), "{} after {before}", module.name);
            }
        }
    }
}

//! A teacher's course on disk: one lesson, or a directory of lessons.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use lab_lessons::course;

use super::{
    draft::{Checked, Draft, directory_name},
    find_directory, read_optional,
};
use crate::base::failure::{Failure, Outcome};

pub(super) struct Course {
    pub(super) directory: PathBuf,
    pub(super) is_one_lesson: bool,
    pub(super) drafts: Vec<Draft>,
    /// The content of the `en.md` beside the lessons.
    introduction: String,
    /// The reason why the lessons could not be listed the last time.
    mistake: Option<String>,
}

impl Course {
    /// Reads and checks the lesson or the directory of lessons that a command names.
    pub(super) fn open(name: &str) -> Outcome<Self> {
        let lesson = find_directory(name).filter(|_| !is_course(Path::new(name)));
        if lesson.is_none() && !is_course(Path::new(name)) {
            let failure =
                Failure::new(format!("{name} is not a directory with a lesson.toml, or with such directories"));
            return Err(failure.next("Create one with `kafka-lab lesson new`."));
        }

        let mut course = Self {
            is_one_lesson: lesson.is_some(),
            directory: lesson.clone().unwrap_or_else(|| name.into()),
            drafts: Vec::from_iter(lesson.map(Draft::new)),
            introduction: String::new(),
            mistake: None,
        };
        course.refresh();
        Ok(course)
    }

    /// Checks what has changed on disk, and returns whether anything has.
    pub(super) fn refresh(&mut self) -> bool {
        let mut has_changed = false;
        if !self.is_one_lesson {
            let listed = self.refresh_list();
            has_changed = listed == Ok(true) || listed.as_ref().err() != self.mistake.as_ref();
            self.mistake = listed.err();
        }

        for draft in &mut self.drafts {
            has_changed |= draft.refresh();
        }
        has_changed
    }

    pub(super) fn mistakes(&self) -> Vec<String> {
        self.mistake.iter().chain(self.drafts.iter().flat_map(|draft| &draft.mistakes)).cloned().collect()
    }

    /// Returns the name and the last good version of each lesson that has had one.
    pub(super) fn lessons(&self) -> impl Iterator<Item = (&'static str, &Checked)> {
        self.drafts.iter().filter_map(|draft| Some((draft.name, draft.checked.as_ref()?)))
    }

    pub(super) fn title_and_summary(&self) -> (String, String) {
        if let Some((_, lesson)) = self.lessons().next().filter(|_| self.is_one_lesson) {
            return (lesson.title.clone(), lesson.summary.clone());
        }
        let (title, summary) = course::introduction(&self.introduction);
        (if title.is_empty() { directory_name(&self.directory) } else { title }, summary)
    }

    /// Follows the lessons that were added, removed or reordered, and returns whether the list has changed.
    fn refresh_list(&mut self) -> Result<bool, String> {
        let directories = lesson_directories(&self.directory)?;
        let introduction = read_optional(&self.directory, "en.md")?.unwrap_or_default();
        if introduction == self.introduction && self.drafts.iter().map(|draft| &draft.directory).eq(&directories) {
            return Ok(false);
        }

        let mut drafts = Vec::from_iter(directories.into_iter().map(Draft::new));
        for (index, draft) in drafts.iter().enumerate() {
            if let Some(other) = drafts[..index].iter().find(|other| other.name == draft.name) {
                let [first, second] = [other, draft].map(|it| it.directory.display());
                return Err(format!("{first} and {second} both have the address #lesson={}; rename one", draft.name));
            }
        }

        for known in self.drafts.drain(..) {
            if let Some(draft) = drafts.iter_mut().find(|draft| draft.directory == known.directory) {
                *draft = known;
            }
        }
        self.drafts = drafts;
        self.introduction = introduction;
        Ok(true)
    }
}

/// Whether `directory` holds lessons, rather than being one.
pub(super) fn is_course(directory: &Path) -> bool {
    let has_lessons =
        || subdirectories(directory).is_ok_and(|all| all.iter().any(|it| it.join("lesson.toml").is_file()));
    !directory.join("lesson.toml").is_file() && (directory.join("course.toml").is_file() || has_lessons())
}

/// Returns the lessons of the course in `directory`, in the order of its `course.toml`, or else in that of their names.
pub(super) fn lesson_directories(directory: &Path) -> Result<Vec<PathBuf>, String> {
    let lessons = match read_optional(directory, "course.toml")? {
        Some(text) => {
            let names = course::listed_lessons(&text)
                .map_err(|problem| format!("{}: {}", directory.join("course.toml").display(), problem.trim_end()))?;
            Vec::from_iter(names.iter().map(|name| lab_catalog::files::lesson_directory(directory, name)))
        }
        None => {
            let mut all =
                subdirectories(directory).map_err(|error| format!("cannot list {}: {error}", directory.display()))?;
            // A lesson that lacks one of its files has a mistake, and must not just be left out.
            all.retain(|it| it.join("lesson.toml").exists() || it.join("en.md").exists());
            all.sort_by_cached_key(|it| (sort_key(&it.file_name().unwrap_or_default().to_string_lossy()), it.clone()));
            all
        }
    };

    if let Some(missing) = lessons.iter().find(|lesson| !lesson.is_dir()) {
        return Err(format!("course.toml lists {}, which is not a directory; correct the name", missing.display()));
    }
    if lessons.is_empty() {
        return Err(format!("{} has no lesson; create one with `kafka-lab lesson new`", directory.display()));
    }
    Ok(lessons)
}

fn subdirectories(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.path().is_dir() && !entry.file_name().to_string_lossy().starts_with('.') {
            found.push(entry.path());
        }
    }
    Ok(found)
}

/// Pads the numbers in `name`, so that `2-lag` comes before `10-keys`.
fn sort_key(name: &str) -> String {
    let letters = Vec::from_iter(name.to_lowercase().chars());
    let pad = |run: &[char]| {
        let text = String::from_iter(run);
        if run[0].is_ascii_digit() { format!("{text:0>20}") } else { text }
    };
    letters.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()).map(pad).collect()
}

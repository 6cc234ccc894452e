//! A lesson on disk that may be edited at any time, and its last version without mistakes.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::SystemTime,
};

use lab_lessons::{
    authoring::check::{self, Rules},
    course::LessonFiles,
    format::{diagnostic::Diagnostic, exercise, markdown, model::Lesson},
    questions::cluster_quiz,
};
use serde::Serialize;

use super::{images, is_built_in_source, read_optional, with_path};

/// Leaves space for a prefix within the 40 characters that the page reads of a lesson's name.
const MAX_NAME_CHARS: usize = 36;

pub(super) struct Draft {
    pub(super) directory: PathBuf,
    /// The name by which the page addresses the lesson and stores its progress.
    pub(super) name: &'static str,
    pub(super) checked: Option<Checked>,
    /// The mistakes in the files as they are now.
    pub(super) mistakes: Vec<String>,
    seen_texts: Option<Result<Texts, String>>,
    seen_images: Vec<(PathBuf, Stamp)>,
}

/// A version of a lesson that plays. Its JSON is the file that the page downloads.
#[derive(Serialize)]
pub(super) struct Checked {
    #[serde(skip)]
    pub(super) title: String,
    #[serde(skip)]
    pub(super) summary: String,
    #[serde(flatten)]
    pub(super) texts: Texts,
    images: BTreeMap<String, String>,
}

#[derive(Clone, PartialEq, Serialize)]
pub(super) struct Texts {
    pub(super) lesson: String,
    pub(super) words: String,
    pub(super) quiz: String,
    exercise: Option<String>,
}

/// The size of a file and the time of its last change, if it exists.
type Stamp = Option<(u64, SystemTime)>;

impl Draft {
    pub(super) fn new(directory: PathBuf) -> Self {
        let name = name_in_page(&directory).leak();
        Self { directory, name, checked: None, mistakes: Vec::new(), seen_texts: None, seen_images: Vec::new() }
    }

    /// Checks the files if they have changed, and returns whether they have.
    pub(super) fn refresh(&mut self) -> bool {
        let texts = Texts::read(&self.directory);
        let has_same_images = self.seen_images.iter().all(|(path, seen)| stamp(path) == *seen);
        if has_same_images && self.seen_texts.as_ref() == Some(&texts) {
            return false;
        }

        self.seen_texts = Some(texts.clone());
        self.seen_images.clear();
        match texts.map_err(|problem| vec![problem]).and_then(|texts| self.check(texts)) {
            Ok(checked) => {
                self.checked = Some(checked);
                self.mistakes.clear();
            }
            Err(mistakes) => self.mistakes = mistakes,
        }
        true
    }

    /// Reads the lesson and plays its steps. The slow checks and the editorial ones are left to `lesson check`.
    fn check(&mut self, texts: Texts) -> Result<Checked, Vec<String>> {
        let describe = |mistakes: Vec<Diagnostic>| {
            Vec::from_iter(mistakes.iter().map(|it| with_path(&it.to_string(), self.name, &self.directory)))
        };

        // `LessonFiles` needs static text, so each edit leaks a few kilobytes.
        let [lesson, words, quiz] = [&texts.lesson, &texts.words, &texts.quiz].map(|text| &*text.clone().leak());
        let lesson = Lesson::read(&LessonFiles { name: self.name, lesson, words, quiz }).map_err(describe)?;
        let mut mistakes = describe(check::check_steps(Rules::Basic, &lesson));
        if let Some(text) = &texts.exercise {
            mistakes.extend(describe(exercise::check(&lesson, Some(text)).err().unwrap_or_default()));
        }

        let mut images = BTreeMap::new();
        for image in lesson.words.images() {
            let path = images::path(&self.directory, image);
            self.seen_images.push((path.clone(), stamp(&path)));
            match images::read(&self.directory, image) {
                Ok(url) => _ = images.insert(image.source.clone(), url),
                Err(mistake) => mistakes.push(mistake),
            }
        }
        if !mistakes.is_empty() {
            return Err(mistakes);
        }

        let title = if lesson.words.title.is_empty() { self.name } else { &lesson.words.title };
        Ok(Checked { title: title.into(), summary: markdown::plain(&lesson.words.summary), texts, images })
    }
}

impl Texts {
    fn read(directory: &Path) -> Result<Self, String> {
        Ok(Self {
            lesson: read_optional(directory, "lesson.toml")?.unwrap_or_default(),
            words: read_optional(directory, "en.md")?.unwrap_or_default(),
            quiz: read_optional(directory, "quiz.toml")?.unwrap_or_default(),
            exercise: read_optional(directory, exercise::FILE)?,
        })
    }
}

fn stamp(path: &Path) -> Stamp {
    let metadata = path.metadata().ok()?;
    Some((metadata.len(), metadata.modified().ok()?))
}

/// Returns the last part of the full path of `directory`.
pub(super) fn directory_name(directory: &Path) -> String {
    directory.canonicalize().unwrap_or_default().file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn name_in_page(directory: &Path) -> String {
    let name = directory_name(directory);
    let name: String =
        name.chars().take(MAX_NAME_CHARS).map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect();

    // Under a built-in lesson's name, it would overwrite the learner's progress in that lesson.
    let is_taken = lab_lessons::course::entry(&name).is_some() || name == cluster_quiz::NAME;
    if is_taken && !is_built_in_source(directory) { format!("own-{name}") } else { name }
}

//! The catalog of the course: everything that the page lists or searches before it downloads a lesson.
//!
//! A native program has the catalog compiled in. The page gets it in its HTML, so that its WASM module does not depend
//! on any lesson's files.
#![forbid(unsafe_code)]
#![doc(hidden)]

mod duration;
pub mod files;
mod terms;

use std::path::Path;

use serde::{Deserialize, Serialize};
use toml::Value;

use crate::files::{items, read, read_text, strings, text};

#[derive(Default, Serialize, Deserialize)]
pub struct Catalog {
    /// In course order.
    pub lessons: Vec<Lesson>,
    pub interview_questions: Vec<InterviewQuestion>,
    /// In the order of their numbers.
    pub designs: Vec<Design>,
    /// The text of `glossary.md`.
    pub glossary: String,
    /// The text of `messages.md`.
    pub messages: String,
    /// Set only in a page of `lesson serve` or `lesson export`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_course: Option<OwnCourse>,
}

/// A teacher's course. Its lessons are among those of the catalog.
#[derive(Serialize, Deserialize)]
pub struct OwnCourse {
    pub title: String,
    pub summary: String,
    /// The lessons' names, in teaching order.
    pub lessons: Vec<String>,
}

#[derive(Serialize, Deserialize)]
pub struct Lesson {
    pub name: String,
    pub title: String,
    pub module: String,
    pub minutes: u32,
    pub is_incident: bool,
    /// The steps' names.
    pub steps: Vec<String>,
    pub terms: Vec<String>,
    pub introduces: Vec<String>,
    pub problems: Vec<String>,
    /// The concepts, settings and errors that search finds the lesson by.
    pub keywords: Vec<String>,
    pub questions: Vec<Question>,
}

/// A question of a lesson's `quiz.toml`.
#[derive(Serialize, Deserialize)]
pub struct Question {
    pub name: String,
    pub concept: String,
}

/// An interview question of `asked.md`.
#[derive(Serialize, Deserialize)]
pub struct InterviewQuestion {
    pub id: String,
    pub level: String,
    pub text: String,
}

/// A system-design exercise of `designs`.
#[derive(Serialize, Deserialize)]
pub struct Design {
    pub number: i64,
    pub name: String,
    pub title: String,
    pub summary: String,
    pub terms: Vec<String>,
}

impl Catalog {
    /// Reads the catalog from `root`, the directory of `course.toml`.
    pub fn read(root: &Path) -> Self {
        let mut lessons = Vec::new();
        for module in items(read(&root.join("course.toml")).get("module")) {
            for name in strings(module, "lessons") {
                lessons.push(Lesson::read(&files::lesson_directory(root, name), name, text(module, "name")));
            }
        }

        let answers = read_text(&root.join("asked.md")).unwrap_or_default();
        let interview_questions = answers.split("\n## ").skip(1).filter_map(InterviewQuestion::parse).collect();

        let designs = files::list(&root.join("designs")).unwrap_or_default();
        let mut designs = Vec::from_iter(designs.iter().filter_map(|path| Design::read(path)));
        designs.sort_by_key(|design| design.number);

        let [glossary, messages] =
            ["glossary.md", "messages.md"].map(|file| read_text(&root.join(file)).unwrap_or_default());

        Self { lessons, interview_questions, designs, glossary, messages, own_course: None }
    }
}

impl Lesson {
    fn read(directory: &Path, name: &str, module: &str) -> Self {
        let [lesson, words, quiz] =
            ["lesson.toml", "en.md", "quiz.toml"].map(|file| read_text(&directory.join(file)).unwrap_or_default());
        Self::parse(name, module, [&lesson, &words, &quiz])
    }

    /// Describes a lesson from the contents of its `lesson.toml`, `en.md` and `quiz.toml`.
    pub fn parse(name: &str, module: &str, [lesson, words, quiz]: [&str; 3]) -> Self {
        let [lesson, quiz] = [lesson, quiz].map(|file| Value::Table(toml::from_str(file).unwrap_or_default()));
        let questions = Vec::from_iter(items(quiz.get("quiz")).map(Question::parse));
        let is_incident = lesson.get("boss").and_then(Value::as_bool).unwrap_or_default();

        // An incident's time goes into the diagnosis, which its text does not show.
        let stated = lesson.get("minutes").and_then(Value::as_integer).unwrap_or_default();
        let minutes = if is_incident { stated.try_into() } else { duration::minutes(&lesson, words).try_into() };

        // An incident's keywords would reveal its cause.
        let mut keywords = terms::identifiers(words);
        keywords.extend(questions.iter().map(|question| question.concept.as_str()));
        keywords.retain(|keyword| !is_incident && !keyword.is_empty());

        Self {
            name: name.into(),
            title: words.lines().find_map(|line| line.strip_prefix("# ")).unwrap_or_default().trim().into(),
            module: module.into(),
            minutes: minutes.unwrap_or_default(),
            is_incident,
            steps: owned(items(lesson.get("step")).map(|step| text(step, "name"))),
            terms: owned(strings(&lesson, "terms")),
            introduces: owned(terms::strong_in_steps(words)),
            problems: owned(strings(&lesson, "problems")),
            keywords: owned(keywords),
            questions,
        }
    }
}

impl Question {
    fn parse(quiz: &Value) -> Self {
        Self { name: text(quiz, "name").into(), concept: text(quiz, "concept").into() }
    }
}

impl InterviewQuestion {
    fn parse(section: &str) -> Option<Self> {
        let (id, text) = section.lines().next()?.split_once(": ")?;
        let level = section.lines().find_map(|line| line.strip_prefix("- level: "))?;

        Some(Self { id: id.into(), level: level.into(), text: text.into() })
    }
}

impl Design {
    fn read(path: &Path) -> Option<Self> {
        let file = Value::Table(read(path));
        Some(Self {
            number: file.get("number")?.as_integer()?,
            name: path.file_stem()?.to_str()?.into(),
            title: text(&file, "title").into(),
            summary: text(&file, "summary").into(),
            terms: owned(strings(&file, "terms")),
        })
    }
}

fn owned<'a>(texts: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    texts.into_iter().map(String::from).collect()
}

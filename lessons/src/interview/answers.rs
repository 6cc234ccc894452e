//! Model answers to common interview questions, read from `asked.md`.
//!
//! Native programs have the file compiled in. The page downloads it when it is needed and passes it to [`load`].
//!
//! `docs/develop/course-files.md` describes the format.

use std::sync::OnceLock;

use serde::Serialize;

use crate::{
    course::merged,
    format::{citation::Citations, words::Words},
    interview::LEVELS,
};

/// A common Kafka interview question with its model answer, key points, likely follow-up and typical mistake. Texts may
/// contain `code` and **bold** marks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The interview question's id in `asked.md`, such as `Q001`.
    pub id: String,
    /// The difficulty level, as a letter from [`LEVELS`].
    pub level: String,
    pub question: String,
    pub kind: Kind,
    /// The name of the course module in `course.toml` to which the question belongs.
    pub module: String,
    /// How central the question is, from 1 (specialised) to 3 (asked in most interviews).
    pub weight: u32,
    /// An example of a good answer to the interview question, in three to five sentences.
    pub model: String,
    pub points: Vec<KeyPoint>,
    pub follow_up: FollowUp,
    pub mistake: Mistake,
    pub link: Link,
    pub citations: Citations,
}

/// The kind of answer that an interview question requires: an explanation, a comparison or a design.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Explain,
    Compare,
    Design,
}

impl Kind {
    pub fn label(self) -> &'static str {
        match self {
            Self::Explain => "Explain",
            Self::Compare => "Compare",
            Self::Design => "Design",
        }
    }
}

/// A point that an interviewer expects to hear in the answer to an interview question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct KeyPoint {
    pub text: String,
    /// The place in the course that teaches this key point of a model answer, if any.
    pub evidence: Option<Evidence>,
    /// Whether it goes beyond the question, so that an answer is complete without it. Extras follow the other points.
    #[serde(skip)]
    pub is_extra: bool,
}

/// A reference to the lesson step or quiz question that teaches a key point. Key points are what a good answer to an
/// interview question must mention.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Evidence {
    pub kind: EvidenceKind,
    pub lesson: String,
    /// The name of the lesson step or quiz question (see `kind`) that teaches a key point of an interview answer.
    pub name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EvidenceKind {
    /// A lesson step demonstrates this key point of the model answer on the simulated cluster.
    Simulated,
    /// The lesson states the key point in the text of a step or a side note, without demonstrating it on the simulated
    /// cluster.
    Text,
    /// One of the lesson's quiz questions states this key point of the model answer.
    Question,
}

/// The question that an interviewer is likely to ask after the main interview question, with its model answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowUp {
    pub question: String,
    pub answer: String,
}

/// A wrong claim that is common in answers to an interview question, with its correction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    pub claim: String,
    pub correction: String,
}

/// A link to the lesson step that best illustrates a model answer, an error or a design.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    pub lesson: String,
    pub step: String,
    /// A description of what the learner does or sees in the linked lesson step.
    pub caption: String,
}

impl Link {
    /// Parses `LESSON/STEP | CAPTION`.
    pub(crate) fn parse(line: &str) -> Result<Self, String> {
        let (target, caption) = line.split_once(" | ").ok_or("`see` needs two parts: `LESSON/STEP | CAPTION`")?;
        let (lesson, step) = place(target, merged::step)?;
        Ok(Self { lesson, step, caption: caption.into() })
    }

    /// Returns the URL fragment that opens this lesson step on the web page: `#lesson=LESSON&step=STEP`.
    pub fn address(&self) -> String {
        format!("#lesson={}&step={}", self.lesson, self.step)
    }
}

static ANSWERS: OnceLock<Vec<Answer>> = OnceLock::new();

/// Returns all interview questions with their model answers, in the order of `asked.md`. Without the Cargo feature
/// `folders`, which compiles that file in, the list is empty until [`load`] succeeds.
pub fn all() -> &'static [Answer] {
    #[cfg(feature = "folders")]
    if ANSWERS.get().is_none() {
        load(include_str!("../../asked.md")).expect("a test parses asked.md");
    }
    ANSWERS.get().map_or(&[], Vec::as_slice)
}

pub fn get(id: &str) -> Option<&'static Answer> {
    all().iter().find(|answer| answer.id == id)
}

/// Parses `text`, the content of `asked.md`, and stores its interview questions for [`all`] to return. Only the first
/// successful call has an effect.
pub fn load(text: &str) -> Result<(), String> {
    let answers = parse(text)?;
    ANSWERS.get_or_init(|| answers);
    Ok(())
}

/// Parses model answers to job interview questions from `text`, which has the format of `asked.md`. An error message
/// names the question and the line that is wrong.
pub fn parse(text: &str) -> Result<Vec<Answer>, String> {
    let words = Words::read(text);
    words.keys().map(|id| answer(&words, id).map_err(|error| format!("asked.md, {id}: {error}"))).collect()
}

fn answer(words: &Words, id: &str) -> Result<Answer, String> {
    let field = |label: &str| words.label(id, label).ok_or_else(|| format!("add a line `- {label}: ...`"));
    let pair = |label: &str| {
        let (first, second) =
            field(label)?.split_once(" | ").ok_or(format!("`{label}` needs two parts: `... | ...`"))?;
        Ok::<_, String>((first.to_owned(), second.to_owned()))
    };
    let level = field("level")?;
    if !LEVELS.iter().any(|(letter, _)| *letter == level) {
        return Err(format!("unknown level {level:?}; use B, I or A"));
    }
    let kind = match field("kind")? {
        "explain" => Kind::Explain,
        "compare" => Kind::Compare,
        "design" => Kind::Design,
        other => return Err(format!("unknown kind {other:?}; use explain, compare or design")),
    };
    let weight = field("weight")?.parse().ok().filter(|weight| (1..=3).contains(weight));
    let (question, answer) = pair("follow-up")?;
    let (claim, correction) = pair("wrong")?;
    let required = words.labels(id, "point").map(|line| key_point(line, false));
    let extras = words.labels(id, "extra").map(|line| key_point(line, true));
    Ok(Answer {
        id: id.into(),
        level: level.into(),
        question: words.heading(id).into(),
        kind,
        module: field("module")?.into(),
        weight: weight.ok_or("the weight must be 1, 2 or 3")?,
        model: words.paragraphs(id).join(" "),
        points: required.chain(extras).collect::<Result<_, _>>()?,
        follow_up: FollowUp { question, answer },
        mistake: Mistake { claim, correction },
        link: Link::parse(field("see")?)?,
        citations: Citations::read(words, id)?,
    })
}

fn key_point(line: &str, is_extra: bool) -> Result<KeyPoint, String> {
    let Some((text, evidence)) = line.split_once(" | ") else {
        return Ok(KeyPoint { text: line.into(), evidence: None, is_extra });
    };
    let (kind, target) = match evidence.split_once(' ') {
        Some(("simulated", target)) => (EvidenceKind::Simulated, target),
        Some(("text", target)) => (EvidenceKind::Text, target),
        Some(("question", target)) => (EvidenceKind::Question, target),
        _ => return Err(format!("unknown evidence {evidence:?}; write simulated, text or question, then LESSON/NAME")),
    };
    let (lesson, name) = place(target, if kind == EvidenceKind::Question { merged::question } else { merged::step })?;
    Ok(KeyPoint { text: text.into(), evidence: Some(Evidence { kind, lesson, name }), is_extra })
}

/// Splits `LESSON/NAME` into the current names of both. `current` looks up that of a step or of a question.
fn place(target: &str, current: for<'a> fn(&str, &'a str) -> &'a str) -> Result<(String, String), String> {
    let (lesson, name) = target.split_once('/').ok_or_else(|| format!("{target:?} is not of the form LESSON/NAME"))?;
    Ok((merged::lesson(lesson).into(), current(lesson, name).into()))
}

//! Turns pasted files into the [`Subject`]s to check: the steps of reading, and their result.

use crate::{Client, Setting, Settings, Source, Subject, draft::Draft, forms, subjects};

/// The largest size of one file.
pub const MAX_BYTES: usize = 256 * 1024;
pub const MAX_FILES: usize = 16;

/// A file's index, and a line, counted from 1.
pub type Place = (usize, usize);

#[derive(Clone, Copy)]
pub struct File<'a> {
    /// Its path, which may be empty. It hints at the form, and groups the files of a Spring application.
    pub name: &'a str,
    pub text: &'a str,
}

/// The options that apply to all files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// The library of each client whose form does not show it.
    pub client: Option<Client>,
    /// Spring's active profiles. Without any, each profile of the files is checked.
    pub profiles: Vec<String>,
    /// Values that replace those of every client and topic, before the clients derive others and check them.
    pub overrides: Vec<Setting>,
    pub topic: Option<Topic>,
}

/// A topic on a running cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    pub name: String,
    /// Its own settings, and those of its brokers.
    pub settings: Vec<Setting>,
    /// Whether `retention.bytes` can delete its records.
    pub limits_size: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    /// Each client, topic and broker that was found.
    pub sources: Vec<Source>,
    /// Each different combination of them. There is at least one.
    pub subjects: Vec<Subject>,
    /// The forms that were recognized, such as "Spring Boot".
    pub forms: Vec<&'static str>,
    pub notes: Vec<Note>,
    pub gaps: Vec<Gap>,
    /// Kafka's keys that were set, and are not simulated. One whose value could change the verdict is also a gap.
    pub not_simulated: Vec<&'static str>,
    /// The lines of other keys, such as addresses, names and credentials.
    pub unused_lines: Vec<Place>,
}

/// A choice that the reader made. Its text contains nothing from the input but numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    pub place: Option<Place>,
    pub text: String,
}

/// A line that could change the verdict, and is in no run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The setting that it concerns.
    pub key: &'static str,
    pub note: Note,
}

/// The reason that the input is rejected. Its text contains nothing from the input but numbers.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Error {
    pub place: Option<Place>,
    pub text: String,
    /// The library to choose, if the text asks for its settings as properties.
    pub client: Option<Client>,
}

impl Reading {
    /// Returns the settings of each subject.
    pub fn settings(&self) -> Vec<Settings> {
        self.subjects.iter().map(|subject| subject.settings.clone()).collect()
    }
}

impl Error {
    pub(crate) fn new(place: Option<Place>, text: impl Into<String>) -> Self {
        Self { place, text: text.into(), client: None }
    }

    pub fn of_link() -> Self {
        Self::new(None, "This link is damaged, or is from a later release.")
    }
}

/// Reads `files`. None overrides another, except as it does in Spring Boot.
pub fn read(files: &[File], options: &Options) -> Result<Reading, Error> {
    let mut draft = draft(files, options)?;
    let subjects = subjects::combine(&mut draft, options)?;
    let sources = draft.units.iter().map(|unit| Source::of(unit, &draft)).collect();

    let Draft { forms, notes, gaps, not_simulated, unused_lines, .. } = draft;
    Ok(Reading { sources, subjects, forms, notes, gaps, not_simulated, unused_lines })
}

pub(crate) fn draft(files: &[File], options: &Options) -> Result<Draft, Error> {
    if files.len() > MAX_FILES {
        let text = format!("There are more than {MAX_FILES} files. Keep only those with Kafka's settings.");
        return Err(Error::new(None, text));
    }

    let mut draft = Draft::new(options.client);
    forms::read_all(&mut draft, files, options)?;

    let has_text = files.iter().any(|file| !file.text.trim().is_empty());
    if draft.forms.is_empty() && (has_text || options.overrides.is_empty() && options.topic.is_none()) {
        return Err(nothing_known(&draft));
    }
    Ok(draft)
}

fn nothing_known(draft: &Draft) -> Error {
    let mut text = String::from("No setting of a Kafka producer, consumer, topic or broker was found. ");
    let hint = draft.gaps.first().map(|gap| &gap.note).or(draft.notes.first());
    text.push_str(hint.map_or(
        "Give a Java client's logged values, or properties such as `acks=all` together with the client's library.",
        |note| &note.text,
    ));
    Error::new(hint.and_then(|note| note.place), text)
}

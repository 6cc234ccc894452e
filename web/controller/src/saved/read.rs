//! Reading progress entry by entry, within the limits of `docs/reference/limits.md`. An unreadable entry affects no other.

use lab_common::sorted::{SortedMap, SortedSet};
use serde::de::DeserializeOwned;

use super::{Answer, InterviewAttempt, LessonProgress, SavedPosition, SavedProgress, Unreadable, released};
use crate::lenient::{Object, Raw, parse, salvage};

/// The latest timestamp accepted in stored progress: the start of the year 2200, in Unix milliseconds. Scheduling a
/// review adds up to a century, which could panic with a later timestamp.
const LATEST_MS: f64 = 7_258_118_400_000.0;
/// The largest count or index accepted when the learner's saved progress is loaded, such as a number of lessons or a
/// step index. An entry that exceeds it is treated as unreadable.
const MAX_COUNT: usize = 1000;
const MAX_ANSWERS: usize = 100_000;
/// The largest value accepted for `SavedPosition::stepped` when progress is loaded. That field counts how often the
/// learner has stepped to the next or previous event.
const MAX_STEPPED: i64 = 1_000_000_000;

impl SavedProgress {
    /// Parses the learner's saved progress from the JSON `text`. Returns the progress that could be read, and a list of
    /// the entries that could not.
    pub fn read(text: &str) -> (Self, Vec<Unreadable>) {
        let (mut saved, mut reader) = (Self::default(), Reader::default());
        let mut left = None;
        for (name, raw) in reader.whole::<Object>("all entries", text, |_| true).unwrap_or_default() {
            match (name.as_str(), raw.text()) {
                (_, "null") | ("kafka_lab_progress", _) => {}
                ("lessons", text) => saved.lessons = reader.entries(&name, text, is_valid_taken),
                ("places", text) => saved.places = reader.entries(&name, text, is_valid_place),
                ("answers", text) => saved.answers = reader.answers(text),
                ("first_answers", text) => {
                    saved.first_answers =
                        reader.whole(&name, text, |all: &SortedMap<_, _>| all.len() <= MAX_ANSWERS).unwrap_or_default();
                }
                ("tested_out", text) => {
                    saved.tested_out =
                        reader.whole(&name, text, |all: &SortedSet<_>| all.len() <= MAX_COUNT).unwrap_or_default();
                }
                ("challenges", text) => {
                    saved.challenges =
                        reader.whole(&name, text, |all: &SortedSet<_>| all.len() <= MAX_COUNT).unwrap_or_default();
                }
                ("campaign", text) => {
                    let is_valid = |all: &SortedMap<String, usize>| all.values().all(|moves| *moves <= MAX_COUNT);
                    saved.campaign = reader.whole(&name, text, is_valid).unwrap_or_default();
                }
                ("path", text) => saved.path = reader.whole(&name, text, |path: &String| path.len() <= MAX_COUNT),
                ("began_on_core", text) => saved.began_on_core = reader.whole(&name, text, |_| true) == Some(true),
                ("sitting", text) => saved.attempt = reader.whole(&name, text, is_valid_attempt),
                // Earlier releases stored a single saved position under this key.
                ("left", text) => left = reader.fields(&name, text, is_valid_place),
                ("unreadable", text) => saved.unreadable = reader.whole(&name, text, |_| true).unwrap_or_default(),
                _ => drop(saved.unknown.insert(name, raw)),
            }
        }
        if let Some(left) = left {
            saved.places.entry(left.lesson.clone()).or_insert(left);
        }
        for (lesson, left) in &mut saved.places {
            left.lesson.clone_from(lesson);
        }
        saved.move_to_merged_lessons();
        saved.answers.iter_mut().for_each(released::complete);
        (saved, reader.unreadable)
    }
}

/// Formats the paths of the first three unreadable entries, for use in a message.
pub fn unreadable_paths(unreadable: &[Unreadable]) -> String {
    let first: Vec<String> = unreadable.iter().take(3).map(|entry| entry.path.chars().take(60).collect()).collect();
    match unreadable.len() - first.len() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

#[derive(Default)]
struct Reader {
    unreadable: Vec<Unreadable>,
}

impl Reader {
    /// Parses the JSON `text` and checks it with `is_valid`. If either fails, records the whole value as unreadable
    /// under `path` and returns `None`.
    fn whole<T: DeserializeOwned>(&mut self, path: &str, text: &str, is_valid: fn(&T) -> bool) -> Option<T> {
        let value = parse(text).filter(is_valid);
        if value.is_none() {
            self.unreadable.push(Unreadable { path: path.into(), text: text.into() });
        }
        value
    }

    /// Parses a JSON object from the saved progress, using the default for each field that is unparsable or fails
    /// `is_valid`. Returns `None` if `text` is not an object. On any error, `text` is also recorded as an unreadable
    /// entry at `path`.
    fn fields<T: DeserializeOwned>(&mut self, path: &str, text: &str, is_valid: fn(&T) -> bool) -> Option<T> {
        self.whole(path, text, is_valid).or_else(|| salvage(text, is_valid))
    }

    fn entries<T: DeserializeOwned>(
        &mut self,
        path: &str,
        text: &str,
        is_valid: fn(&T) -> bool,
    ) -> SortedMap<String, T> {
        let mut entries = SortedMap::new();
        for (name, raw) in self.whole::<Object>(path, text, |all| all.len() <= MAX_COUNT).unwrap_or_default() {
            if let Some(entry) = self.fields(&format!("{path}.{name}"), raw.text(), is_valid) {
                entries.insert(name, entry);
            }
        }
        entries
    }

    fn answers(&mut self, text: &str) -> Vec<Answer> {
        let all = self.whole::<Vec<Raw>>("answers", text, |all| all.len() <= MAX_ANSWERS).unwrap_or_default();
        let read = |(i, raw): (usize, &Raw)| self.whole(&format!("answers[{i}]"), raw.text(), is_valid_answer);
        all.iter().enumerate().filter_map(read).collect()
    }
}

fn is_valid_time(at_ms: f64) -> bool {
    (0.0..=LATEST_MS).contains(&at_ms)
}

fn is_valid_taken(taken: &LessonProgress) -> bool {
    taken.step <= MAX_COUNT
}

fn is_valid_answer(answer: &Answer) -> bool {
    is_valid_time(answer.at_ms) && answer.missed.len() <= MAX_COUNT
}

fn is_valid_place(left: &SavedPosition) -> bool {
    is_valid_time(left.at_ms) && left.step <= MAX_COUNT && (0..=MAX_STEPPED).contains(&left.stepped)
}

fn is_valid_attempt(attempt: &InterviewAttempt) -> bool {
    let InterviewAttempt { rounds, at, answers, outcomes, .. } = attempt;
    *at <= rounds.len()
        && rounds.len().max(answers.len()).max(outcomes.len()) <= MAX_COUNT
        && answers.iter().all(is_valid_answer)
        && outcomes.iter().all(|outcome| outcome.round < rounds.len())
}

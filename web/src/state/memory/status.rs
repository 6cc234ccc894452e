//! The state of each lesson, derived from stored progress. "Tested out" is not stored: it follows from a solved incident.

use lab_lessons::{Entry, LIST};

use super::Memory;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    NotStarted,
    InProgress,
    /// The learner may skip this unfinished lesson, because they have passed the troubleshooting lesson of the same
    /// course module.
    TestedOut,
    Done,
}

impl Memory {
    pub(crate) fn status(&self, lesson: &Entry) -> Status {
        let is_solved = |other: &Entry| other.boss && other.module == lesson.module && self.has_passed(other.name);
        match self.lessons.get(lesson.name) {
            Some(taken) if taken.passed => Status::Done,
            Some(taken) if taken.step > 0 => Status::InProgress,
            _ if LIST.iter().any(is_solved) => Status::TestedOut,
            Some(_) => Status::InProgress,
            None => Status::NotStarted,
        }
    }

    /// Returns the lesson to suggest next among `lessons`: the most recently used one that is in progress, or else the
    /// first that has not been started. Returns `None` if there is neither.
    pub(crate) fn next_lesson<'a>(&self, lessons: &[&'a Entry]) -> Option<&'a Entry> {
        let with = |status| lessons.iter().copied().filter(move |lesson| self.status(lesson) == status);
        let used_ms = |lesson: &Entry| self.places.get(lesson.name).map_or(0.0, |place| place.at_ms);
        let latest = with(Status::InProgress).min_by(|a, b| used_ms(b).total_cmp(&used_ms(a)));
        latest.or_else(|| with(Status::NotStarted).next())
    }

    /// Returns the 0-based index of the step at which a lesson resumes, or 0 if it has no saved position.
    pub(crate) fn resume_step(&self, lesson: &Entry) -> usize {
        self.places.get(lesson.name).map_or(0, |place| place.step.min(lesson.steps.saturating_sub(1)))
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    fn status(memory: &Memory, name: &str) -> Status {
        memory.status(LIST.iter().find(|entry| entry.name == name).expect("the lesson exists"))
    }

    fn next(memory: &Memory) -> Option<&'static str> {
        memory.next_lesson(&Vec::from_iter(LIST)).map(|entry| entry.name)
    }

    #[test]
    fn a_solved_incident_tests_out_of_its_module_only() {
        let (memory, _) = Memory::read(
            r#"{"lessons": {"incident-order": {"passed": true}, "keys": {"step": 3, "passed": true},
                "no-key": {"step": 1}, "partitions": {"step": 0}}}"#,
        );
        let states = ["incident-order", "keys", "no-key", "partitions", "first-record", "isr"];
        let expected =
            [Status::Done, Status::Done, Status::InProgress, Status::TestedOut, Status::TestedOut, Status::NotStarted];
        assert_eq!(states.map(|name| status(&memory, name)), expected);
        let (restored, _) = Memory::from_file(&memory.to_file()).expect("the file is readable");
        assert_eq!(states.map(|name| status(&restored, name)), expected);
    }

    #[test]
    fn lessons_that_an_older_release_marked_as_passed_stay_done() {
        let (memory, _) =
            Memory::read(r#"{"lessons": {"incident-order": {"passed": true}, "keys": {"step": 0, "passed": true}}}"#);
        assert_eq!(status(&memory, "keys"), Status::Done);
    }

    #[test]
    fn the_next_lesson_is_the_latest_unfinished_one_or_the_first_new_one() {
        assert_eq!(next(&Memory::default()), Some("first-record"));
        let (tested_out, _) = Memory::read(r#"{"lessons": {"incident-order": {"passed": true}}}"#);
        assert_eq!(next(&tested_out), Some("followers-pull"));
        let (unfinished, _) = Memory::read(
            r#"{"lessons": {"keys": {"step": 1}, "isr": {"step": 2}, "acks": {"step": 1}},
                "places": {"keys": {"at_ms": 5}, "isr": {"at_ms": 9}}}"#,
        );
        assert_eq!(next(&unfinished), Some("isr"));
    }
}

//! The learner's place in the course, derived from stored progress: each lesson's state, the chosen learning path, and
//! the lesson to take next.

use lab_lessons::{
    Entry, LIST, Lesson,
    course::{LearningPath, paths},
    interview::test_questions,
};

use super::Memory;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    NotStarted,
    InProgress,
    /// The learner may skip this unfinished lesson, having answered its questions at the first attempt.
    TestedOut,
    Done,
}

impl Memory {
    pub(crate) fn status(&self, lesson: &Entry) -> Status {
        let credits_module = |other: &Entry| {
            other.boss
                && other.module == lesson.module
                && self.lessons.get(other.name).is_some_and(|it| it.gives_credit())
        };
        match self.lessons.get(lesson.name) {
            Some(taken) if taken.passed => Status::Done,
            _ if self.tested_out.contains(lesson.name) => Status::TestedOut,
            Some(taken) if taken.step > 0 => Status::InProgress,
            _ if LIST.iter().any(credits_module) => Status::TestedOut,
            Some(_) => Status::InProgress,
            None => Status::NotStarted,
        }
    }

    /// Stores the learner's answer to a question if it is the first, and tests them out of the lesson if that completes
    /// its test.
    pub(crate) fn note_first_answer(lesson: &Lesson, quiz: &str, right: bool) {
        let mut memory = Self::load();
        memory.add_first_answer(lesson, quiz, right);
        memory.store();
    }

    /// Whether no first answer to a question of the lesson's test was wrong.
    pub(crate) fn can_test_out(&self, lesson: &Lesson) -> bool {
        let questions = test_questions(lesson);
        !questions.is_empty() && questions.iter().all(|it| self.first_answer(lesson, &it.name) != Some(false))
    }

    fn first_answer(&self, lesson: &Lesson, quiz: &str) -> Option<bool> {
        // Releases up to 0.3.0 stored answers only with interviews and with the position in a lesson.
        let interviewed = || self.answers.iter().find(|it| it.lesson == lesson.name && it.quiz == quiz && !it.follow);
        let predicted = || Some(self.places.get(&lesson.name)?.answers.get(quiz)?.1);
        let stored = self.first_answers.get(&format!("{}/{quiz}", lesson.name)).copied();
        stored.or_else(|| interviewed().map(|it| it.right)).or_else(predicted)
    }

    fn add_first_answer(&mut self, lesson: &Lesson, quiz: &str, right: bool) {
        let key = |quiz: &str| format!("{}/{quiz}", lesson.name);
        self.first_answers.insert(key(quiz), self.first_answer(lesson, quiz).unwrap_or(right));
        if test_questions(lesson).iter().all(|template| self.first_answers.get(&key(&template.name)) == Some(&true)) {
            self.tested_out.insert(lesson.name.clone());
        }
    }

    /// Stores the learning path that the learner follows. `None` is the whole course.
    pub(crate) fn follow(path: Option<&str>) {
        Self { path: path.map(String::from), ..Self::load() }.store();
    }

    pub(crate) fn learning_path(&self) -> Option<&'static LearningPath> {
        paths().iter().find(|path| Some(path.name) == self.path.as_deref())
    }

    /// Returns the lessons of the chosen path, or else of the whole course.
    pub(crate) fn course(&self) -> Vec<&'static Entry> {
        self.learning_path().map_or_else(|| LIST.iter().collect(), LearningPath::entries)
    }

    /// Returns the label and the address of what follows the lesson `name`.
    pub(crate) fn after(&self, name: &str) -> (String, String) {
        let (lessons, path) = (self.course(), self.learning_path());
        let is_open = |lesson: &&&Entry| {
            lesson.name != name && matches!(self.status(lesson), Status::NotStarted | Status::InProgress)
        };
        let (earlier, later) = lessons.split_at(lessons.iter().position(|lesson| lesson.name == name).unwrap_or(0));
        match (later.iter().chain(earlier).find(is_open), path) {
            (Some(next), _) => (format!("Next: {}", next.title), format!("#lesson={}", next.name)),
            (None, Some(path)) => (format!("Finish: {}", path.title), format!("#course={}", path.name)),
            (None, None) => ("Practise for an interview".into(), "#interview".into()),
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
    fn the_credit_for_an_incident_of_an_earlier_release_stays() {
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
    fn a_solved_incident_is_only_solved() {
        let (mut memory, _) = Memory::read(r#"{"lessons": {"incident-order": {"passed": true, "only_solved": true}}}"#);
        assert_eq!(["incident-order", "keys"].map(|name| status(&memory, name)), [Status::Done, Status::NotStarted]);
        memory.add(Memory::read(r#"{"lessons": {"incident-order": {"passed": true}}}"#).0);
        assert_eq!(status(&memory, "keys"), Status::TestedOut);
    }

    #[test]
    fn only_first_answers_test_out_of_a_lesson() {
        let files = [
            include_str!("../../../../lessons/keys/lesson.toml"),
            include_str!("../../../../lessons/keys/en.md"),
            include_str!("../../../../lessons/keys/quiz.toml"),
        ];
        lab_lessons::register("keys", files.map(String::from));
        let lesson = lab_lessons::lesson("keys").expect("a lesson");
        let questions = test_questions(&lesson);
        for (first_try, expected) in [(true, Status::TestedOut), (false, Status::NotStarted)] {
            let mut memory = Memory::default();
            memory.add_first_answer(&lesson, &questions[0].name, first_try);
            assert_eq!(status(&memory, "keys"), Status::NotStarted);
            questions.iter().for_each(|it| memory.add_first_answer(&lesson, &it.name, true));
            let (restored, _) = Memory::from_file(&memory.to_file()).expect("the file is readable");
            assert_eq!(status(&restored, "keys"), expected);
        }
    }

    #[test]
    fn next_stays_on_the_chosen_path() {
        for path in paths() {
            let mut memory = Memory { path: Some(path.name.into()), ..Memory::default() };
            for (index, name) in path.lessons.iter().enumerate() {
                memory.lessons.entry((*name).into()).or_default().passed = true;
                let expected =
                    path.lessons.get(index + 1).map_or(format!("#course={}", path.name), |it| format!("#lesson={it}"));
                assert_eq!(memory.after(name).1, expected);
            }
        }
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

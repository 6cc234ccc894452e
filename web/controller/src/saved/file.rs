//! Export and import of progress as a file, for backup or for another browser. An import is merged into the existing
//! progress, so a file never removes progress.

use serde::{Deserialize, Serialize};

use super::{SavedProgress, Unreadable, read::unreadable_paths};

/// The file format version. Other versions are rejected, since misreading them could corrupt existing progress.
const FORMAT_VERSION: u32 = 1;

#[derive(Serialize)]
struct File {
    kafka_lab_progress: u32,
    #[serde(flatten)]
    saved: SavedProgress,
}

/// The version field of a progress file. It is parsed before the rest, so that an unrelated file or an unsupported
/// version gets a precise error.
#[derive(Deserialize)]
struct Mark {
    kafka_lab_progress: Option<u32>,
}

impl SavedProgress {
    pub fn to_file(&self) -> String {
        let file = File { kafka_lab_progress: FORMAT_VERSION, saved: self.clone() };
        serde_json::to_string_pretty(&file).expect("progress serializes to JSON")
    }

    /// Parses the `text` of an exported progress file. Returns the learner's progress and the entries that were skipped
    /// as unreadable or too large. Returns an error if it is not a progress file, has another format version, or has
    /// only unreadable entries.
    pub fn from_file(text: &str) -> Result<(Self, Vec<Unreadable>), String> {
        let mark: Mark =
            serde_json::from_str(text).map_err(|why| format!("it is not a Kafka Lab progress file ({why})"))?;
        match mark.kafka_lab_progress {
            None => return Err("it is not a Kafka Lab progress file".into()),
            Some(FORMAT_VERSION) => {}
            Some(form) => {
                return Err(format!(
                    "it has format version {form}, but this page reads version {FORMAT_VERSION}: reload the page to update it"
                ));
            }
        }
        let (mut saved, unreadable) = Self::read(text);
        saved.unknown.clear();
        if saved == Self::default() && !unreadable.is_empty() {
            return Err(format!(
                "it is damaged or exceeds the limits: {} cannot be read",
                unreadable_paths(&unreadable)
            ));
        }
        Ok((saved, unreadable))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::saved::{Answer, LessonProgress, SavedPosition};

    fn answer(at_ms: f64) -> Answer {
        let text = |text: &str| text.to_owned();
        let (lesson, quiz, concept, level) = (text("keys"), text("dave"), text("keys"), text("B"));
        Answer { at_ms, lesson, quiz, concept, level, follow: false, right: true, sure: false, ..Answer::default() }
    }

    fn saved(lesson: &str, taken: LessonProgress, at_ms: f64) -> SavedProgress {
        let left = SavedPosition { at_ms, lesson: lesson.into(), ..SavedPosition::default() };
        let places = [(lesson.into(), left)].into();
        SavedProgress {
            lessons: [(lesson.into(), taken)].into(),
            answers: vec![answer(at_ms)],
            places,
            ..SavedProgress::default()
        }
    }

    #[test]
    fn an_import_keeps_the_fewest_moves_of_each_level() {
        let with_wins = |wins: [(&str, usize); 2]| {
            let mut saved = SavedProgress::default();
            wins.into_iter().for_each(|(level, moves)| saved.note_win(level, moves));
            saved
        };
        let mut known = with_wins([("early-ok", 2), ("only-copy", 2)]);
        known.add(SavedProgress::from_file(&with_wins([("early-ok", 3), ("only-copy", 1)]).to_file()).unwrap().0);
        assert_eq!(known.campaign, with_wins([("early-ok", 2), ("only-copy", 1)]).campaign);
    }

    #[test]
    fn a_file_brings_back_what_was_written() {
        let saved = saved("keys", LessonProgress { step: 2, passed: true, is_only_solved: false }, 5.0);
        assert_eq!(SavedProgress::from_file(&saved.to_file()), Ok((saved, Vec::new())));
    }

    #[test]
    fn what_is_known_here_stays() {
        let mut here = saved("keys", LessonProgress { step: 3, passed: false, is_only_solved: false }, 9.0);
        let there = saved("keys", LessonProgress { step: 1, passed: true, is_only_solved: false }, 5.0);
        here.add(there.clone());
        here.add(there);
        assert_eq!(here.lessons["keys"], LessonProgress { step: 3, passed: true, is_only_solved: false });
        assert_eq!(here.answers.iter().map(|a| a.at_ms).collect::<Vec<_>>(), [5.0, 9.0]);
        assert_eq!(here.places["keys"].at_ms, 9.0);
    }

    #[test]
    fn the_further_place_stays_in_either_order() {
        let at = |step: usize, at_ms: f64, question: &str| {
            let mut saved = saved("keys", LessonProgress::default(), at_ms);
            let answers = [(question.into(), ("a".into(), true))].into();
            let place = SavedPosition { step, is_directed: true, answers, ..saved.places["keys"].clone() };
            saved.places.insert("keys".into(), place);
            saved
        };
        let [further, later] = [at(7, 5.0, "step.with"), at(0, 9.0, "step.read")];
        for [mut here, there] in [[further.clone(), later.clone()], [later, further]] {
            here.add(there);
            assert_eq!((here.places["keys"].step, here.places["keys"].answers.len()), (7, 2));
        }
    }

    #[test]
    fn every_lesson_keeps_its_place() {
        let mut all = SavedProgress::default();
        let lessons = lab_lessons::course::catalog::course_entries();
        for (at_ms, lesson) in (0..).map(f64::from).zip(lessons) {
            let place = SavedPosition { at_ms, lesson: lesson.name.into(), ..SavedPosition::default() };
            all.apply(crate::saved::Update::Position(Box::new(place)));
        }
        assert_eq!(SavedProgress::from_file(&all.to_file()).map(|(it, _)| it.places.len()), Ok(lessons.len()));
    }

    #[test]
    fn solved_challenges_are_merged() {
        let solved = |name: &str| SavedProgress { challenges: [name.into()].into(), ..SavedProgress::default() };
        let mut here = solved("rebalance");
        here.add(SavedProgress::from_file(&solved("poison-pill").to_file()).expect("a progress file").0);
        assert_eq!(Vec::from_iter(&here.challenges), ["poison-pill", "rebalance"]);
        assert!(here.summary().ends_with(", 2 challenges solved"), "{}", here.summary());
    }

    #[test]
    fn the_place_that_an_earlier_version_kept_is_found() {
        let text = r#"{"kafka_lab_progress": 1, "left": {"at_ms": 3, "lesson": "keys", "session": "", "step": 2}}"#;
        assert_eq!(SavedProgress::from_file(text).map(|(saved, _)| saved.places["keys"].step), Ok(2));
    }

    #[test]
    fn a_wrong_file_says_what_is_wrong() {
        let says = |text: &str| SavedProgress::from_file(text).expect_err("it is wrong");
        assert!(says("").contains("not a Kafka Lab progress file ("), "{}", says(""));
        assert!(says("{}").ends_with("progress file"), "{}", says("{}"));
        assert!(says(r#"{"kafka_lab_progress": 7}"#).contains("version 7"));
        assert!(says(r#"{"kafka_lab_progress": 1, "lessons": {"keys": 4}}"#).contains("damaged"));
    }
}

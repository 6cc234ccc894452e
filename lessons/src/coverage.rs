//! What interviewers ask (`asked.md`), and which questions of the lessons answer it.

use serde::Serialize;

use crate::lessons;

/// One question that interviewers ask.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Asked {
    /// `Q001`
    pub id: &'static str,
    /// B, I or A.
    pub level: &'static str,
    pub text: &'static str,
}

impl Asked {
    /// The first lesson question that covers it, as `LESSON/NAME`. Needs no lesson files, and skips incidents.
    pub fn first_covered_by(&self) -> Option<&'static str> {
        crate::library::COVERED.iter().find(|(id, _)| *id == self.id).map(|(_, question)| *question)
    }
}

/// How far the lessons answer it. Each question of theirs is `LESSON/NAME`.
#[derive(Clone, Debug, Serialize)]
pub struct Coverage {
    #[serde(flatten)]
    pub asked: Asked,
    pub covered_by: Vec<String>,
    pub touched_by: Vec<String>,
}

/// All that is asked, in the order of the file.
pub fn all() -> impl Iterator<Item = Asked> {
    crate::library::ASKED.iter().map(|&(id, level, text)| Asked { id, level, text })
}

pub(crate) fn asked(id: &str) -> Option<Asked> {
    all().find(|asked| asked.id == id)
}

/// Each of them, with what answers it.
pub fn coverage() -> Vec<Coverage> {
    let lessons = lessons();
    let quizzes: Vec<_> =
        lessons.iter().flat_map(|lesson| lesson.quizzes.iter().map(move |quiz| (lesson, quiz))).collect();
    let named = |ids: fn(&crate::Template) -> &[String], id: &str| {
        let of = quizzes.iter().filter(|(_, quiz)| ids(quiz).iter().any(|known| known == id));
        of.map(|(lesson, quiz)| format!("{}/{}", lesson.name, quiz.name)).collect::<Vec<_>>()
    };
    let row = |asked: Asked| Coverage {
        asked,
        covered_by: named(|quiz| &quiz.covers, asked.id),
        touched_by: named(|quiz| &quiz.touches, asked.id),
    };
    all().map(row).collect()
}

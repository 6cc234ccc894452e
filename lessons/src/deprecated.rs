//! Names of earlier releases, kept as aliases and wrappers. Each module below is re-exported where its names used to be.

use crate::{Lesson, StandIn, Template, Variables};

impl Variables {
    #[deprecated(since = "0.3.0", note = "renamed to `fill_known_sentences`")]
    pub fn tell(&self, text: &str) -> String {
        self.fill_known_sentences(text)
    }
}

impl Lesson {
    #[deprecated(since = "0.3.0", note = "an incident is solved with any number of moves")]
    pub fn most_acts(&self) -> usize {
        2 * self.par()
    }

    #[deprecated(since = "0.4.0", note = "an incident is solved with any number of moves")]
    pub fn max_actions(&self) -> usize {
        2 * self.par()
    }
}

impl StandIn {
    #[deprecated(since = "0.3.0", note = "renamed to `explanation`")]
    pub fn says(&self, template: &Template) -> String {
        self.explanation(template)
    }
}

pub(crate) mod root {
    #[deprecated(since = "0.3.0", note = "renamed to `LessonFiles`")]
    pub type Folder = crate::LessonFiles;
    #[deprecated(since = "0.3.0", note = "renamed to `is_loaded`")]
    pub use crate::is_loaded as is_here;
    #[deprecated(since = "0.3.0", note = "renamed to `register`")]
    pub use crate::register as bring;
    #[deprecated(since = "0.3.0", note = "renamed to `Diagnostic`")]
    pub type Trouble = crate::Diagnostic;
}

pub(crate) mod coverage {
    #[deprecated(since = "0.3.0", note = "renamed to `InterviewQuestion`")]
    pub type Asked = crate::coverage::InterviewQuestion;
}

pub(crate) mod exercise {
    #[deprecated(since = "0.3.0", note = "renamed to `register`")]
    pub use crate::exercise::register as bring;
}

pub(crate) mod interview {
    #[deprecated(since = "0.3.0", note = "renamed to `InterviewOptions`")]
    pub type Wish = crate::interview::InterviewOptions;
    #[deprecated(since = "0.3.0", note = "renamed to `select_computed`")]
    pub use crate::interview::select_computed as draw;
}

pub(crate) mod quiz {
    #[deprecated(since = "0.3.0", note = "renamed to `AnswerOption`")]
    pub type Offer = crate::quiz::AnswerOption;
    #[deprecated(since = "0.3.0", note = "renamed to `QuestionError`")]
    pub use crate::quiz::QuestionError as Unasked;
}

pub(crate) mod step {
    use crate::{Diagnostic, Lesson, check};

    #[deprecated(since = "0.8.0", note = "use `check::check_steps`")]
    pub fn mistakes(lesson: &Lesson) -> Vec<Diagnostic> {
        check::check_steps(check::Rules::Course, lesson)
    }

    /// Returns the free steps of `lesson` that moving every knob to its far end solves.
    #[deprecated(since = "0.7.0", note = "a remedy may be free, so such a step is not a mistake")]
    pub fn trivial_free_steps(lesson: &Lesson) -> Vec<Diagnostic> {
        check::knobs::trivial_free_steps(lesson)
    }
}

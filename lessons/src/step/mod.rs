//! Directed steps, in which the step decides what is drawn. The picture is a stack of rows, computed from the step's
//! declaration and from the cluster's events up to the playback position.
//!
//! `raw` and `read` load the declaration, which is in this file. `run` simulates a step in advance, `plan` derives
//! from its ending what to draw, and `draw` fills the rows of a `picture`. `wiring` joins them to each other and to
//! the rest of the `participants`, which gives their `surroundings`, and `scheduler` sets them in motion.
//! `lab-drawing` lays the result out. `question` draws the picture beside a question with the same rows.
//!
//! Only the page uses this module, so its names may change between releases.

pub(crate) mod closing;
mod controls;
mod draw;
mod participants;
pub mod places;
mod plan;
mod question;
pub(crate) mod raw;
pub(crate) mod read;
mod run;
pub mod scheduler;
mod surroundings;
mod system;
mod text;
mod tiers;
mod traffic;
mod waiting_plan;
mod wiring;

pub use lab_picture::{
    marks, rows as picture,
    surroundings::{Link, LinkKind, Surroundings},
};
use lab_sim::goal::{Expr, Value};

use self::picture::Tone;
pub use self::{
    controls::{StepControl, controls},
    plan::{Opening, Plan},
    question::{DrawnQuestion, QuestionPicture},
    run::{Outcome, StepRun, runs_up_to},
    text::{Captions, fields, named_values, quiet_texts},
};
use crate::format::{
    diagnostic::Diagnostic,
    fill::Variables,
    model::{Lesson, Step},
};

/// The most columns that a step's subject may have. More do not fit on a phone.
pub(crate) const MAX_COLUMNS: i64 = 8;

/// What a step draws, and how the learner takes part.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StepSpec {
    /// The rows, such as `log:orders-0`. Without any, the step keeps the previous step's picture.
    pub(crate) subject: Vec<String>,
    /// The `[row.NAME]` tables that the subject names.
    pub(crate) rows: Vec<DeclaredRow>,
    /// The `[live]` values that the plots and bands among those rows depend on.
    pub(crate) sampled: Vec<String>,
    pub(crate) pins: Vec<String>,
    pub(crate) stamp: Option<String>,
    /// The first and last offset of the subject, if they are not those that the step's events name.
    pub(crate) offsets: Option<Expr>,
    /// The lines that lead to the step's premise before it is shown.
    pub(crate) prepare: Vec<String>,
    /// The lines that the learner starts.
    pub(crate) lines: Vec<String>,
    /// The row on which the step's button stands.
    pub(crate) control: Option<String>,
    pub(crate) callouts: Vec<Callout>,
    /// A prediction's options, or a free step's replies.
    pub(crate) options: Vec<(String, Option<Expr>)>,
    /// The option that the text of a prediction treats as correct.
    pub(crate) right: Option<String>,
    pub play: Option<FreeStep>,
    /// Whether the step has no `subject`, so that it draws its rows only when "Show me" plays its question.
    pub(crate) is_on_request: bool,
    /// For such a question, the index of the step whose picture and highlights it uses.
    pub lender: Option<usize>,
    /// Whether its rows are that step's, and not its own `show_me`.
    pub(crate) is_borrowed: bool,
}

/// A free step, in which each try is a new run of the lesson's scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct FreeStep {
    pub knobs: Vec<Knob>,
    /// The statements to append to the scenario, with the knobs as placeholders.
    pub(crate) setting: Option<String>,
    pub(crate) target: Expr,
    /// The values that the table of tries lists, by name.
    pub figures: Vec<(String, Expr)>,
}

/// A control of a free step. Its name is a variable.
#[derive(Clone, Debug, PartialEq)]
pub struct Knob {
    pub name: String,
    pub domain: Domain,
    pub start: Value,
    pub solution: Value,
    /// The ID of the row on which the learner sets it, or [`Knob::TIME`]. It may contain the knob as a placeholder.
    pub on: Option<String>,
}

/// The values that a knob can have.
#[derive(Clone, Debug, PartialEq)]
pub enum Domain {
    Range {
        from: i64,
        to: i64,
        by: i64,
    },
    Choices(Vec<Value>),
    /// A word that the learner types, such as a key.
    Word,
}

/// A short text on a row, at the place and time of an event.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Callout {
    pub name: String,
    pub on: String,
    /// The event, of which the first since the premise counts, or the last with `is_last`.
    pub at: Option<Expr>,
    pub is_last: bool,
    pub offset: Option<Expr>,
    /// A condition on the step's ending, without which the callout is left out.
    pub when: Option<Expr>,
    /// The claim of a result's text, as a condition on the step's ending. The lesson check fails if it is false.
    pub holds: Option<Expr>,
    /// `Good` or `Bad` for a result.
    pub tone: Tone,
}

/// A row that the lesson declares in a `[row.NAME]` table.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DeclaredRow {
    pub name: String,
    pub kind: RowKind,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RowKind {
    Messages { left: String, right: String, hops: Vec<Hop> },
    Cards(Vec<Card>),
    Shelf { part: Option<String>, keys: Option<Expr>, values: Expr, bad: Option<Expr> },
    Plot { value: Expr, below: Option<Expr> },
    Bands(Vec<Track>),
    Traffic(traffic::Traffic),
    Lines { values: Option<Expr>, items: Vec<Card> },
}

/// A band, or one of the lines of a plot.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Track {
    pub name: String,
    pub value: Expr,
    /// The value that the scale of a line reaches at least.
    pub max: Option<Expr>,
    /// Whether its numbers identify something, such as a broker.
    pub is_identity: bool,
}

/// A message that is drawn for each event that matches `at`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Hop {
    pub name: String,
    pub at: Expr,
    pub heading: picture::Heading,
    /// A condition on the event's fields under which the message does not arrive.
    pub lost: Option<Expr>,
    pub tone: Tone,
}

/// A card or a line.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Card {
    pub name: String,
    pub part: String,
    /// A condition without which it is left out.
    pub when: Option<Expr>,
    pub good: Option<Expr>,
    pub bad: Option<Expr>,
    /// The value and maximum of a bar.
    pub gauge: Option<(Expr, Expr)>,
}

impl StepSpec {
    /// Whether the step asks for a prediction before its lines run.
    pub fn is_prediction(&self) -> bool {
        !self.options.is_empty() && self.play.is_none()
    }

    /// Whether the step has a picture of its own.
    pub fn has_subject(&self) -> bool {
        !self.subject.is_empty() && !self.is_on_request
    }

    /// Whether lines must run before the cluster is as the step's text describes it.
    pub fn has_preparation(&self) -> bool {
        !self.prepare.is_empty()
    }

    /// Returns the knobs of a free step. Any other step has none.
    pub fn knobs(&self) -> &[Knob] {
        self.play.as_ref().map_or(&[], |play| &play.knobs)
    }

    /// Returns the values with which the knobs of a free step begin.
    pub fn starting_knobs(&self) -> Vec<Value> {
        self.knobs().iter().map(|knob| knob.start.clone()).collect()
    }
}

impl Knob {
    /// The place of a knob that the learner sets by acting while the step plays. Its value is that moment, in
    /// milliseconds since the premise.
    pub(crate) const TIME: &str = "time";

    pub fn is_moment(&self) -> bool {
        self.on.as_deref() == Some(Self::TIME)
    }

    /// Returns the values that a try may have. A moment may lie between the steps of its slider.
    pub fn exact_domain(&self) -> Domain {
        match self.domain {
            Domain::Range { from, to, .. } if self.is_moment() => Domain::Range { from, to, by: 1 },
            _ => self.domain.clone(),
        }
    }

    /// Returns the ID of the row that has the control for `value`.
    pub fn row(&self, value: &Value, premise: &Variables) -> Option<String> {
        if self.is_moment() {
            return None;
        }
        let on = self.on.as_ref()?;
        Some(premise.fill(&on.replace(&format!("{{{}}}", self.name), &value.to_string())))
    }
}

impl Domain {
    /// The most letters of a typed word. A longer one would not fit on a record.
    pub const MAX_LETTERS: usize = 8;

    /// Returns every value, or none for a typed word.
    pub fn values(&self) -> Vec<Value> {
        match self {
            Self::Range { from, to, by } => (0..=(to - from) / by).map(|n| Value::Int(from + n * by)).collect(),
            Self::Choices(values) => values.clone(),
            Self::Word => Vec::new(),
        }
    }

    /// Returns the value that is written as `text`, if a knob may have it.
    pub fn parse(&self, text: &str) -> Option<Value> {
        let number = if *self != Self::Word { text.parse().ok() } else { None };
        Some(number.map_or_else(|| text.into(), Value::Int)).filter(|value| self.contains(value))
    }

    /// Whether a knob may have this value. A word is put into script lines, so it may not contain their syntax.
    pub(crate) fn contains(&self, value: &Value) -> bool {
        match (self, value) {
            (Self::Word, Value::Text(word)) => {
                let is_plain = word.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
                is_plain && (1..=Self::MAX_LETTERS).contains(&word.len())
            }
            (Self::Range { from, to, by }, Value::Int(it)) => (from..=to).contains(&it) && (it - from) % by == 0,
            _ => self.values().contains(value),
        }
    }
}

/// Returns the specification of `step`, if its lesson is directed.
pub fn of(step: &Step) -> Option<&StepSpec> {
    step.scene.as_ref()?.spec.as_deref()
}

pub fn is_directed(lesson: &Lesson) -> bool {
    lesson.steps.first().and_then(of).is_some()
}

/// Returns the claims of `lesson` that no run could contradict. A built-in lesson may not have any.
pub fn unchecked_claims(lesson: &Lesson) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for (index, step) in lesson.steps.iter().enumerate() {
        let Some(spec) = of(step) else { continue };
        let captions = Captions::of(lesson, index);

        if spec.is_prediction() && spec.right.is_none() {
            let problem = "the prediction does not name its right option";
            found.push(lesson.diagnostic(&captions.key, problem, "write right = \"NAME\""));
        }

        for callout in spec.callouts.iter().filter(|callout| callout.tone != Tone::Plain) {
            let has_condition = callout.at.is_some() || callout.when.is_some() || callout.holds.is_some();
            let has_value = captions.first("callout", &callout.name).contains('{');
            if !has_condition && !has_value {
                let problem = format!("the callout {} states a result that nothing checks", callout.name);
                found.push(lesson.diagnostic(&captions.key, problem, "write its claim as holds = 'CONDITION'"));
            }
        }
    }
    found
}

/// Returns the index of the step whose picture `step` shows. That is the step itself, or else the latest step with a
/// subject on the learner's own cluster.
pub fn pictured_step(lesson: &Lesson, step: usize) -> usize {
    let is_drawn = |index: &usize| {
        of(&lesson.steps[*index]).is_some_and(|it| it.has_subject() && (*index == step || it.play.is_none()))
    };
    (0..=step).rev().find(is_drawn).unwrap_or_default()
}

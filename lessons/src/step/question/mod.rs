//! The picture beside a question: the lessons' rows, for only the parts that the question is about.
//!
//! `frame` turns the question's focus into rows, `parts` adds what else its text names, and `verdict` finds the marks.

mod frame;
mod parts;
mod verdict;

use std::collections::BTreeMap;

use lab_common::id::TopicPartition;
use lab_runtime::{trace::Event, view::ClusterView};

use self::verdict::Mark;
use super::{
    LinkKind, Surroundings,
    picture::{Body, Picture, Row},
    places,
};
use crate::{
    format::model::Lesson,
    questions::{
        focus::{Focus, Mentions, Shown},
        quiz::Question,
    },
};

/// The most characters of a value that fit a record on a phone.
const MAX_VALUE: usize = 10;

#[derive(Clone)]
pub struct QuestionPicture {
    question: Question,
    /// The text before the question.
    lead: String,
    /// The cluster when the question was asked.
    premise: ClusterView,
    focus: Focus,
    mentions: Mentions,
    /// The names that a lesson gives its clients.
    labels: BTreeMap<String, String>,
    /// Whether the question is a lesson's, whose records have values that mean something.
    is_of_lesson: bool,
    marks: Vec<Mark>,
    /// The cluster of which the marks are true. The picture stays there when time passes.
    ending: Option<ClusterView>,
}

/// A [`QuestionPicture`] at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DrawnQuestion {
    /// It has no rows if the question is about nothing in the cluster.
    pub picture: Picture,
    pub surroundings: Surroundings,
    /// Whether the records show their offsets in place of their values.
    pub has_numbered_tiles: bool,
    /// The kinds of part that the cluster has beyond these, such as "3 controllers".
    pub omitted: Vec<String>,
}

impl DrawnQuestion {
    /// Returns the names, states and pins that the picture has in words.
    pub fn labels(&self) -> String {
        let parts = self.picture.rows.iter().flat_map(places::participants).map(|(participant, _)| participant);
        let actors = self.surroundings.actors.iter().flatten().map(|actor| &actor.participant);
        let logs =
            self.picture.rows.iter().filter_map(|row| if let Body::Log(log) = &row.body { Some(log) } else { None });
        let pins = logs.flat_map(|log| &log.pins).map(|pin| pin.text.clone());
        Vec::from_iter(parts.chain(actors).map(ToString::to_string).chain(pins)).join(", ")
    }
}

impl PartialEq for QuestionPicture {
    /// A picture is replaced, and never changed.
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl QuestionPicture {
    /// Creates the picture of a question of the bank, which declares its `focus`.
    pub fn new(question: &Question, focus: Focus, premise: ClusterView) -> Self {
        let labels = BTreeMap::new();
        let mentions = Mentions::of(question, "", &labels, &premise);
        Self {
            question: question.clone(),
            lead: String::new(),
            premise,
            focus,
            mentions,
            labels,
            is_of_lesson: false,
            marks: Vec::new(),
            ending: None,
        }
    }

    /// Creates the picture of a question of `lesson`, which is usually about the partition `usual`.
    pub fn of_lesson(
        lesson: &Lesson,
        question: &Question,
        lead: &str,
        usual: Option<TopicPartition>,
        premise: ClusterView,
    ) -> Self {
        let focus = Focus { partition: usual, ..Focus::default() };
        let mut this = Self {
            lead: lead.into(),
            labels: lesson.labels.clone(),
            is_of_lesson: true,
            ..Self::new(question, focus, premise.clone())
        };
        this.find_focus(&premise);
        this
    }

    fn find_focus(&mut self, view: &ClusterView) {
        self.mentions = Mentions::of(&self.question, &self.lead, &self.labels, view);
        self.focus = Focus::of_mentions(&mut self.mentions, self.focus.partition.as_ref(), view);
    }

    /// Returns this picture with the marks of its verdict. The outcome consists of `events`, and has led to `ending`.
    #[must_use]
    pub fn with_outcome(&self, events: &[Event], ending: &ClusterView) -> Self {
        let mut this = Self { marks: Vec::new(), ending: Some(ending.clone()), ..self.clone() };
        // A lesson's question may create the topic or the consumer that it names.
        if self.is_of_lesson && self.focus.partition.as_ref().is_none_or(|it| frame::find(&self.premise, it).is_none())
        {
            this.find_focus(ending);
        }
        this.marks = this.find_marks(events, ending);
        this
    }

    /// The same for a question that plays no outcome, whose marks are about the cluster as the question found it.
    #[must_use]
    pub fn with_verdict(&self) -> Self {
        self.with_outcome(&[], &self.premise)
    }

    /// Draws the picture as of `view`. While the question `is_open`, nothing in it states a conclusion.
    pub fn draw(&self, view: &ClusterView, is_open: bool) -> DrawnQuestion {
        let view = self.ending.as_ref().filter(|ending| ending.at <= view.at).unwrap_or(view);
        let (mut picture, mut surroundings) = self.draw_frame(view);
        self.add_parts(&mut picture, &mut surroundings, view);
        if is_open {
            surroundings.links.retain(|link| link.kind != LinkKind::InSync);
        } else {
            self.add_marks(&mut picture, view);
        }

        let omitted = self.omitted(&picture, &surroundings, view);
        let has_long_value = |row: &Row| matches!(&row.body, Body::Log(log) if log.tiles.iter().any(|tile| tile.value.chars().count() > MAX_VALUE));
        let has_numbered_tiles = !self.is_of_lesson || picture.rows.iter().any(has_long_value);
        DrawnQuestion { picture, surroundings, has_numbered_tiles, omitted }
    }

    fn shows(&self, shown: Shown) -> bool {
        self.focus.shows.contains(&shown)
    }
}

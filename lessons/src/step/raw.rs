//! The deserialized tables of directed steps. `read` validates them.
//!
//! The comments on the fields become the list of keys in `docs/reference/lesson-format.md`.

use serde::Deserialize;

use crate::format::raw::Text;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawCallout {
    /// Names its line in the step's section: `- callout: NAME | Text`.
    pub name: Text,
    /// The ID of its row. After a `/`, a card, or a member or partition of a group, as in `piles:billing@orders/E`.
    pub on: Text,
    /// An event pattern. The callout appears at the first match since the premise, and its text may use the event's
    /// fields. The line `mark history` in `prepare` lets earlier events match.
    pub at: Option<Text>,
    /// Whether the last match counts instead of the first.
    #[serde(default)]
    pub last: bool,
    /// The record that it points to, if that is not the event's `offset`. On a shelf, it is the index of a tile.
    /// A list such as `[2, 4]` puts a bracket on the records from the first to the last.
    /// Without one, a bad result points to the first `bad` tile, and any other callout to the last tile.
    pub offset: Option<Text>,
    /// A condition on the step's ending, without which the callout is left out.
    pub when: Option<Text>,
    /// The condition that a result requires at the end. The check fails if the callout is shown while it is false.
    pub holds: Option<Text>,
    /// `good` or `bad`. Without `at`, a result appears at the end.
    pub result: Option<Text>,
}

/// An option of a prediction, or a reply or figure of a free step.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawNamed {
    /// Names its `- option:`, `- reply:` or `- figure:` line in the step's section.
    pub name: Text,
    /// The condition of an option or reply, or the value of a figure, at the end of the run.
    #[serde(alias = "value")]
    pub holds: Option<Text>,
}

/// A knob's values are strings, of which those that are numbers become numbers.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawKnob {
    /// The variable that holds its value. It also names the `- knob:` line.
    pub name: Text,
    /// The lowest and highest number, for 2 to 100 values.
    pub range: Option<Vec<i64>>,
    /// The distance between the values of `range`. The default is 1.
    pub by: Option<i64>,
    /// The values to choose from. With neither this nor `range`, the learner types a word.
    pub choices: Option<Vec<Text>>,
    /// The first value, as a string. It must miss the target.
    pub start: Text,
    /// A value that meets the target, as a string.
    pub solution: Text,
    /// The ID of the row that has its control, or `time`.
    pub on: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawRow {
    /// `messages`, `cards`, `lines`, `shelf`, `link`, `plot` or `bands`.
    pub kind: Text,
    /// The left side of `messages`, such as `producer:P1`.
    pub left: Option<Text>,
    /// The right side of `messages`.
    pub right: Option<Text>,
    /// The owner of a `shelf`, such as `consumer:A`.
    pub part: Option<Text>,
    /// An expression for the keys of a shelf's tiles.
    pub keys: Option<Text>,
    /// An expression for the tiles of a `shelf`, the first `lines`, or the value of a `plot`.
    #[serde(alias = "value")]
    pub values: Option<Text>,
    /// An expression for a list that says of each tile whether it is bad.
    pub bad: Option<Text>,
    /// An expression for the target of a `plot`.
    pub below: Option<Text>,
    /// An expression for the rate of the widest wire of a `link`.
    pub max: Option<Text>,
    /// The messages, cards, lines or bands, or the actors, streams and limits of a `link`.
    #[serde(default, rename = "item")]
    pub items: Vec<RawItem>,
}

/// A message, card, band or line of a row.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RawItem {
    /// The label of its line in `## row.NAME`.
    pub name: Text,
    /// The pattern of the events for which a message is drawn. A stream has the rate of their records in the last 3 s,
    /// times its `value` if it has one. Its label shows that as `{per_second}`.
    pub at: Option<Text>,
    /// `left` or `right`. A message without it is a local event. In a `link`, the actor that receives a stream.
    pub to: Option<Text>,
    /// The actor that sends a stream. Streams run in one direction, and actors are placed in that order.
    pub from: Option<Text>,
    /// Makes the item a limit on the stream with this name, or on all that the actor with this name sends.
    pub limits: Option<Text>,
    /// An expression for the number of records that wait in an actor.
    pub waiting: Option<Text>,
    /// The condition under which a message does not arrive.
    pub lost: Option<Text>,
    /// `good` or `bad`, which colours a message.
    pub result: Option<Text>,
    /// The part that a card stands for. The default is its name.
    pub part: Option<Text>,
    /// The condition without which an item is left out. An actor keeps its place, with the text of `- none:`.
    pub when: Option<Text>,
    /// The condition under which a card or line is marked as good.
    pub good: Option<Text>,
    /// The condition under which it is marked as bad.
    pub bad: Option<Text>,
    /// An expression for a band, the rate of a stream or limit, or the bar of a card or actor.
    pub value: Option<Text>,
    /// An expression for the end of that bar, the most `waiting` records to draw, or the least top of a line's scale.
    pub max: Option<Text>,
}

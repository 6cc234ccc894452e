//! A stored answer.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The time at which the learner answered the quiz question, in Unix milliseconds.
    pub at_ms: f64,
    pub lesson: String,
    pub quiz: String,
    pub concept: String,
    pub level: String,
    /// Whether this answer was to a follow-up question in a practice interview. A follow-up repeats the previous
    /// question with one cluster setting changed.
    pub follow: bool,
    pub right: bool,
    pub sure: bool,
    /// The key points that the learner did not tick, if this was an open question.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missed: Vec<String>,
}

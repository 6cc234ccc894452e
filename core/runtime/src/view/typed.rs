//! What stands in a terminal.

use serde::{Deserialize, Serialize};

/// The newest command of a terminal: one for a tool of Kafka's ([`crate::tool`]).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Typed {
    /// How many came before it.
    pub number: usize,
    pub line: String,
    /// What the tool has printed.
    pub said: String,
    /// The tool runs: what is typed now goes to it.
    pub runs: bool,
}

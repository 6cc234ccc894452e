//! The state of the terminal.

use serde::{Deserialize, Serialize};

/// The terminal's most recent command, which runs one of Kafka's CLI tools (`lab_client::tool`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerminalCommand {
    /// The number of earlier commands.
    pub number: usize,
    pub line: String,
    /// The tool's output so far.
    pub said: String,
    /// Whether the tool is still running, and so receives further input.
    pub runs: bool,
}

//! The state of the terminal.

use serde::{Deserialize, Serialize};

/// The most recent command typed into the web page's terminal, with its output. A command runs an imitation of one of
/// Kafka's CLI tools (`lab_client::tool`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerminalCommand {
    /// The command's position in the terminal's history, starting at 0.
    pub number: usize,
    pub line: String,
    /// The tool's output so far.
    pub said: String,
    /// Whether the CLI tool that the command started is still running. While the tool runs, lines typed into the
    /// terminal are passed to it as input.
    pub runs: bool,
}

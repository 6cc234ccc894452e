//! Parses a line of a script, an offer or a fork: an action in console syntax, or a wait.

use lab_common::id::NodeId;
pub(crate) use lab_common::text::duration_ms;
use lab_runtime::view::Action;
use lab_sim::{
    goal::Expr,
    sim::{node_named, read_action, split_actions},
};

use crate::run::alert::Rule;

/// One parsed command of a lesson script, such as `kill 1` or `wait 5s`. Scripts drive the simulated cluster in a
/// lesson's steps, solutions and quiz questions. Any `{placeholders}` are filled in before parsing.
#[derive(Clone, Debug, PartialEq)]
pub enum Line {
    Act(Action),
    /// The command `try ACTION`. If the action is not currently possible, it is skipped instead of failing the script.
    /// Quiz questions use this for an action that the learner may already have performed.
    Try(Action),
    /// Runs the simulation for this many simulated milliseconds.
    Wait(u64),
    /// Runs the simulation until this condition is true. The script fails if the condition is still false after one
    /// simulated minute.
    Until(Expr),
    /// The script command `step N`, which imitates a learner who single-steps through `N` events. It only adds `N` to a
    /// counter that lesson goals can test. The simulation does not advance.
    Step(i64),
    /// Saves a snapshot of the cluster's state under this name, so that later expressions can refer to it.
    Mark(String),
    /// Marks the quiz question named `quiz` as answered by the learner. `right` says whether the answer counts as
    /// correct.
    Answer {
        quiz: String,
        right: bool,
    },
    /// Tests an alert rule, written `CONDITION for DURATION`, in the lesson's trials. The cluster does not change.
    Alert(String),
}

/// Returns the node that a command such as `kill 1` or `kill A` names first.
pub fn target(text: &str) -> Option<NodeId> {
    node_named(text.split_whitespace().nth(1)?, None).ok()
}

/// Splits commands that are joined by `; `, such as those of an offer. A `;` inside quotes belongs to its argument.
pub fn split(text: &str) -> impl Iterator<Item = &str> {
    split_actions(text, "; ").into_iter()
}

/// Parses one command of a lesson script, such as `kill 1`, `try add-consumer B`, `produce orders key=ana value=1`,
/// `wait 5s`, `until EXPRESSION`, `step 8`, `mark NAME` or `answer QUIZ right`. `variables` are the names that an
/// `until` expression may use. An error shows the expected syntax.
pub fn read(text: &str, variables: &[&str]) -> Result<Line, String> {
    let (verb, rest) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
    let words: Vec<&str> = rest.split_whitespace().collect();
    match verb {
        "wait" if let Some(us) = microseconds(text) => Ok(Line::Wait(us / 1000)),
        "wait" => Ok(Line::Wait(duration_ms(rest)?)),
        "until" => Expr::parse(rest, variables).map(Line::Until).map_err(|error| error.to_string()),
        "step" => rest.parse().map(Line::Step).map_err(|_| format!("{rest:?} is not a number of events")),
        "mark" if !rest.is_empty() => Ok(Line::Mark(rest.into())),
        "answer" => match words[..] {
            [quiz, "right"] => Ok(Line::Answer { quiz: quiz.into(), right: true }),
            [quiz, "wrong"] => Ok(Line::Answer { quiz: quiz.into(), right: false }),
            _ => Err("write: answer QUIZ right, or: answer QUIZ wrong".into()),
        },
        "alert" => Rule::parse(rest).map(|_| Line::Alert(rest.into())),
        "try" if words.first() == Some(&"try") => Err("write try only once, as in: try add-consumer B".into()),
        "try" => match read(rest, variables)? {
            Line::Act(action) => Ok(Line::Try(action)),
            _ => Err("only an action can be tried, as in: try add-consumer B".into()),
        },
        _ => read_action(text).map(Line::Act),
    }
}

/// Returns the duration of a line such as `wait 250us`, of which [`Line::Wait`] has only the whole milliseconds.
pub(crate) fn microseconds(text: &str) -> Option<u64> {
    text.trim().strip_prefix("wait ")?.strip_suffix("us")?.trim().parse().ok()
}

/// Whether the script command `text` acts on the simulated cluster, as `kill 1` does. Returns `false` for the commands
/// `wait`, `until`, `step`, `mark`, `answer` and `alert`.
pub(crate) fn is_action(text: &str) -> bool {
    !["wait", "until", "step", "mark", "answer", "alert"].contains(&text.split_whitespace().next().unwrap_or_default())
}

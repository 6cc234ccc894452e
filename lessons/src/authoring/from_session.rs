//! Writes a lesson that replays a Sandbox session: a directed step for each group of actions.
//!
//! `replay` runs the session and observes each step, `picture` chooses its rows and callouts, and `text` and `steps`
//! write `en.md` and `lesson.toml`.

mod picture;
mod replay;
mod steps;
mod text;

use lab_sim::sim::Session;

use crate::{
    authoring::{
        check,
        check::{Effort, Rules},
    },
    course::library::LessonFiles,
};

/// The files of a lesson that was made from a session.
#[derive(Debug)]
pub struct StarterFiles {
    /// The content of `lesson.toml`.
    pub lesson: String,
    /// The content of `en.md`.
    pub words: String,
    /// A message for each action that is left out because it is impossible. The Sandbox skips those too.
    pub skipped: Vec<String>,
}

/// Returns a lesson that performs the actions of `session` at their exact times, and so has the same outcome.
///
/// # Errors
/// Fails if the simulation halts, the session is too long, or the lesson would not pass its check.
pub fn starter(session: &Session) -> Result<StarterFiles, String> {
    let replay = replay::run(session)?;
    let lesson = steps::write(session, &replay.steps);
    let words = text::write(&replay);

    let files = LessonFiles::of("session".into(), [lesson.clone(), words.clone(), String::new()]);
    let report = check::check_by(Rules::Basic, &files, Effort { seeds: 1, moments: 0 });
    match report.troubles.first() {
        Some(problem) => Err(format!("the lesson would not pass its check: {problem}")),
        None => Ok(StarterFiles { lesson, words, skipped: replay.skipped }),
    }
}

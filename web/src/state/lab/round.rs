//! Opens a round of a challenge in the Sandbox. It is not saved, so the learner's own Sandbox stays as it is.

use lab_common::id::TopicPartition;
use lab_runtime::machine::Time;

use super::{Lab, open::SEED, sandbox::Workspace};
use crate::state::{
    backend::{Backend, Sim},
    challenge::{listing, outcome::Outcome},
};

/// The round of a challenge that a cluster replays.
#[derive(Clone)]
pub(crate) struct ReplayedRound {
    pub name: String,
    /// The address of the verdict.
    pub back: String,
    /// The partition of the record that the verdict explains.
    pub partition: Option<TopicPartition>,
}

impl Lab {
    /// Opens the selected round of the latest run of `challenge`, at the selected event.
    pub(super) fn open_round(challenge: &str) -> (Self, Option<String>) {
        let back = listing(challenge).map_or_else(|| "#challenges".into(), |listing| listing.address());
        let sandbox = || Self::new(Backend::Sim(Box::new(Sim::sandbox(SEED).expect("the default scenario exists"))));
        let outcome = Outcome::latest(challenge);
        let Some((outcome, session)) = outcome.as_ref().and_then(|outcome| Some((outcome, outcome.session()?))) else {
            // A round's session does not survive a reload.
            let _ = gloo::utils::window().location().replace(&back);
            return (sandbox(), None);
        };
        // Events have whole milliseconds, and the cursor must not stop short of the selected one.
        let cursor = outcome.selected_ms().map_or(session.cursor, |ms| Time::from_ms(ms + 1).min(session.cursor));
        let sim = match Sim::session(session) {
            Ok(sim) => sim,
            Err(why) => return (sandbox(), Some(format!("This round cannot be replayed: {why}."))),
        };
        let partition = outcome.explanation().place().map(|at| TopicPartition::new(&at.topic, at.partition));
        let round = Some(ReplayedRound { name: outcome.round().name.clone(), back, partition });
        let lab = Self::new(Backend::Sim(Box::new(sim)));
        {
            // The timeline covers only the times that it has seen, so it visits both ends first.
            let state = &mut *lab.0.state.borrow_mut();
            for next in [Time::ZERO, cursor] {
                state.timeline.update(&state.backend, |_| false);
                state.backend.seek(next);
            }
        }
        *lab.workspace() = Workspace { round, ..Workspace::default() };
        (lab, None)
    }
}

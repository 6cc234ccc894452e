//! The next moves that the Sandbox suggests: those of a preset, or else derived from the cluster's state and
//! from what has happened to it.

mod moment;
mod situation;

mod first_moves;
mod preset;

mod access;
mod experiments;
mod follow_ups;
mod pace;
mod repairs;
mod waits;

use lab_runtime::view::{Action, ClusterView};

use self::situation::Situation;
pub use self::{
    moment::{Deferred, Moment},
    pace::slowing,
    preset::{Aspect, PRESETS, Preset},
};
use crate::{
    Subject,
    status::{Diagnosis, Evidence},
};

const MAX_MOVES: usize = 3;

/// One press of a button.
#[derive(Clone, Debug, PartialEq)]
pub struct Move {
    /// The button's text, of at most about 22 characters.
    pub label: String,
    /// A sentence on what to expect.
    pub hint: String,
    /// The actions to take, in order and at one instant.
    pub actions: Vec<Action>,
    /// The actions that follow when their moment comes.
    pub deferred: Option<Deferred>,
    /// The time by which the page fast-forwards after the actions.
    pub wait_ms: u64,
}

/// Returns at most three moves, the best first, or none during a short wait. With `is_real`, they are limited to what a
/// cluster of real processes can do. `preset` is the preset that the cluster runs, until the user has changed it.
pub fn suggest(
    view: &ClusterView,
    diagnosis: &Diagnosis,
    evidence: Evidence<'_>,
    subject: &Subject,
    preset: Option<&Preset>,
    is_real: bool,
) -> Vec<Move> {
    let skip = waits::long(view).filter(|_| !is_real);
    if skip.is_none() && waits::is_pending(view, diagnosis) {
        return Vec::new();
    }

    let situation = Situation::new(view, diagnosis, evidence, subject);
    let first_moves = preset.iter().flat_map(|it| it.first_moves).flat_map(|it| it.offer(&situation));
    let first_moves = Vec::from_iter(first_moves.take(MAX_MOVES));
    if !first_moves.is_empty() {
        return first_moves;
    }

    let is_possible = |it: &Move| !is_real || it.suits_real_cluster(view);
    let mut repairs = repairs::all(&situation);
    repairs.retain(is_possible);

    let mut moves = Vec::from_iter(skip.or_else(|| waits::until_rejected(&situation)));
    let mut faults = Vec::from_iter(follow_ups::second_kill(&situation).filter(|_| repairs.len() == 1));
    faults.extend(follow_ups::isolation(&situation).filter(|_| repairs.is_empty()));
    // On a real cluster, a fault that becomes possible later must not take the place of the repair under the pointer.
    moves.extend(if is_real { [repairs, faults] } else { [faults, repairs] }.concat());
    moves.extend(follow_ups::acks_all(&situation));
    moves.extend(pace::remedies(&situation));
    moves.retain(is_possible);

    // A new fault on top of a standing one would mix their effects.
    if moves.is_empty() {
        moves.extend(experiments::all(&situation).into_iter().filter(is_possible));
    }
    moves.truncate(MAX_MOVES);
    moves
}

impl Move {
    fn new(label: &str, hint: &str, actions: Vec<Action>) -> Self {
        Self { label: label.into(), hint: hint.into(), actions, deferred: None, wait_ms: 0 }
    }

    fn then(self, moment: Moment, actions: Vec<Action>) -> Self {
        Self { deferred: Some(Deferred { moment, actions }), ..self }
    }

    fn skip(label: &str, hint: &str, wait_ms: u64) -> Self {
        Self { wait_ms, ..Self::new(label, hint, Vec::new()) }
    }

    fn suits_real_cluster(&self, view: &ClusterView) -> bool {
        let is_supported = |action: &Action| match action {
            Action::Kill { node } | Action::Start { node } | Action::Resume { node } => view.node(*node).is_some(),
            Action::Cut { .. } | Action::Heal => true,
            _ => false,
        };
        self.wait_ms == 0 && self.deferred.is_none() && self.actions.iter().all(is_supported)
    }
}

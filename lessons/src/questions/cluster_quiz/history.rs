//! What a quiz has asked so far, and which nodes of a real cluster it has had the learner kill.

use lab_common::id::NodeId;
use lab_diagnosis::status::{Health, Problem};
use lab_runtime::view::{Action, ClusterView, ProcessState};

use super::{PosedQuestion, Trial};

/// The questions of one quiz. [`super::next_question`] adds to it.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// Why kinds that applied were not posed in the latest selection, each as `kind: reason`.
    pub skip_reasons: Vec<String>,
    entries: Vec<Entry>,
    /// The nodes whose crash a question predicted, each with whether a later one has offered to start it.
    victims: Vec<(NodeId, bool)>,
    pub(super) is_restoration_next: bool,
}

/// A step of the chain of questions about a diagnosis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Why,
    Follows,
    Repair,
    Price,
}

/// The part of a concern that stays the same while time passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Situation {
    problem: Problem,
    participants: [Option<NodeId>; 2],
}

/// A question's place in the chain with the index `chain`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Place {
    pub concern: Situation,
    pub chain: usize,
    pub step: Step,
}

#[derive(Clone, Debug)]
struct Entry {
    kind: String,
    /// The question with its right answer.
    text: String,
    /// That of the status line.
    situation: Option<Situation>,
    place: Option<Place>,
}

impl Situation {
    pub(super) fn of(health: &Health) -> Self {
        Self { problem: health.problem, participants: [health.culprit, health.peer] }
    }
}

impl History {
    /// Begins a quiz after one that has killed `node`, and could not start it again.
    pub fn after_killing(node: NodeId) -> Self {
        Self { victims: vec![(node, false)], ..Self::default() }
    }

    /// Returns the step of the latest question, or `None` if it was a general one.
    pub fn step(&self) -> Option<Step> {
        Some(self.entries.last()?.place?.step)
    }

    /// Returns the problem that the latest question was about.
    pub fn problem(&self) -> Option<Problem> {
        Some(self.entries.last()?.place?.concern.problem)
    }

    /// Returns a node that was killed for a question, and is still down.
    pub fn restoration(&self, view: &ClusterView) -> Option<NodeId> {
        self.victims.iter().map(|(id, _)| *id).rfind(|id| is_down(view, *id))
    }

    /// Makes the next question the prediction that starts the node of [`Self::restoration`].
    pub fn skip_to_restoration(&mut self) {
        self.is_restoration_next = true;
    }

    pub(super) fn has_offered_start(&self, node: NodeId) -> bool {
        self.victims.contains(&(node, true))
    }

    pub(super) fn has_kind(&self, kind: &str, situation: Option<Situation>) -> bool {
        // A situation can change between two questions, as when the controller notices a crash.
        let is_latest = self.entries.last().is_some_and(|entry| entry.kind == kind);
        is_latest || self.entries.iter().any(|entry| entry.kind == kind && entry.situation == situation)
    }

    /// Returns the position of the latest question of `kind`, in any situation.
    pub(super) fn last_use(&self, kind: &str) -> Option<usize> {
        self.entries.iter().rposition(|entry| entry.kind == kind)
    }

    pub(super) fn has_question(&self, posed: &PosedQuestion) -> bool {
        let text = text(posed);
        self.entries.iter().any(|entry| entry.text == text)
    }

    /// Returns the step that the chain about `concern` has reached.
    pub(super) fn progress(&self, concern: Situation, chain: usize) -> Option<Step> {
        let mut places = self.entries.iter().filter_map(|entry| entry.place);
        places.rfind(|place| place.concern == concern && place.chain == chain).map(|place| place.step)
    }

    pub(super) fn add(
        &mut self,
        posed: &PosedQuestion,
        view: &ClusterView,
        situation: Option<Situation>,
        place: Option<Place>,
    ) {
        self.entries.push(Entry { kind: posed.question.name.clone(), text: text(posed), situation, place });

        self.victims.retain(|(id, _)| is_down(view, *id));
        match posed.trial.as_ref().map(Trial::action) {
            Some(Action::Kill { node }) => self.victims.push((*node, false)),
            Some(Action::Start { node }) => {
                for (id, is_offered) in &mut self.victims {
                    *is_offered |= id == node;
                }
            }
            _ => {}
        }
    }
}

fn text(posed: &PosedQuestion) -> String {
    let right = posed.question.options.iter().find(|option| option.right);
    format!("{} {}", posed.question.stem, right.map_or("", |option| &option.text))
}

fn is_down(view: &ClusterView, id: NodeId) -> bool {
    view.node(id).is_some_and(|node| node.process == ProcessState::Down)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_kind_follows_itself_when_the_situation_changes() {
        let entry = |kind: &str| Entry { kind: kind.into(), text: String::new(), situation: None, place: None };
        let history = History { entries: vec![entry("high-watermark"), entry("next-leader")], ..History::default() };
        let changed = Some(Situation { problem: Problem::NetworkFault, participants: [None; 2] });

        assert!(history.has_kind("next-leader", changed));
        assert!(!history.has_kind("high-watermark", changed));
    }
}

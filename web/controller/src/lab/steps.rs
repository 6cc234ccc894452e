//! The steps of a scene lesson: running a step's action, stopping time when its goal is met, and replaying it.

use std::{
    collections::VecDeque,
    hash::{DefaultHasher, Hash, Hasher},
};

use lab_common::{id::NodeId, order::Order, sorted::SortedMap};
use lab_lessons::format::{
    fill::Variables,
    line::Line,
    model::StepKind,
    scene::{Part, SCENE_VERBS, Scene, SceneStep},
};
use lab_runtime::{machine::Time, view::Action};

use super::{course::OpenLesson, moves::MoveReply};
use crate::backend::Backend;

/// How long playback continues after a lesson step's goal is met, in simulated milliseconds: (normally, while the
/// diagram shows a message in flight).
const SETTLE_MS: (u64, u64) = (30, 200);
/// How long an `until` may hold up the queue before the step is reviewed.
const HELD_MS: u64 = 60_000;

/// The learner's progress through a lesson's steps, and the progress of the commands, such as `kill 1`, that the
/// current step runs.
#[derive(Default)]
pub(super) struct StepProgress {
    /// The number of lesson steps that the learner has completed. Rewinding the simulation does not lower it.
    completed: usize,
    /// The furthest step that has been opened. The fields below describe it, also while an earlier step is read.
    furthest: usize,
    /// Whether the learner has started the current lesson step, by pressing one of its buttons or by acting on the
    /// cluster.
    pub(super) has_started: bool,
    /// The current lesson step's commands, such as `kill 1` or `wait 5s`, that have not run yet, in order.
    queue: VecDeque<String>,
    /// The time since which the first queued command has been waiting.
    held_since: Option<Time>,
    /// The simulated time at which the current lesson step's goal was met. During playback, the step completes
    /// `SETTLE_MS` later.
    met_at: Option<Time>,
    /// The simulated time at which each lesson step was first opened, by step index. Replaying a step rewinds to it.
    pub(super) starts: SortedMap<usize, Time>,
}

impl StepProgress {
    /// Resumes a lesson at the step with index `step`, which began at `start`. Without a start, it cannot be replayed.
    pub(super) fn resume(step: usize, start: Option<Time>) -> Self {
        let starts = start.map(|start| (step, start)).into_iter().collect();
        Self { completed: step, furthest: step, starts, ..Self::default() }
    }

    /// Whether queued actions are still expected to run.
    pub(super) fn is_performing(&self, now: Time) -> bool {
        self.held_since.is_some_and(|since| now.ms_since(since) < HELD_MS)
    }

    /// Opens `step`. Returns `false` if it was opened before, and so keeps its state.
    pub(super) fn open(&mut self, step: usize, now: Time) -> bool {
        if step >= self.completed {
            self.starts.entry(step).or_insert(now);
        }
        let is_new = step > self.furthest;
        if is_new {
            self.reset(step);
        }
        is_new
    }

    pub(super) fn complete(&mut self, step: usize) {
        self.completed = self.completed.max(step + 1);
    }

    fn reset(&mut self, step: usize) {
        *self = Self { completed: step, furthest: step, starts: std::mem::take(&mut self.starts), ..Self::default() };
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepPhase {
    /// The lesson step has not started. It is waiting for the learner to press the step's main button, press a button
    /// in the cluster diagram, or answer a question.
    Ready,
    Started,
    Done,
}

/// The data needed to render the current lesson step: its kind of diagram, the diagram parts to highlight, its buttons,
/// and whether it is ready, started or done.
#[derive(Clone, PartialEq)]
pub struct StepView {
    pub scene: Scene,
    pub highlights: Vec<Part>,
    /// The commands, such as `kill` and `start`, that get a button in the lesson's diagram.
    pub verbs: Vec<&'static str>,
    /// The nodes that the lesson step's commands act on, such as broker 1 for `kill 1`. Every node of the same kind
    /// gets buttons in the diagram.
    pub targets: Vec<NodeId>,
    /// The step's offers, as (index, label).
    pub offers: Vec<(usize, String)>,
    /// Whether the learner may switch between diagrams and use every button in them. True in a troubleshooting lesson,
    /// and in a lesson whose steps specify no diagram.
    pub is_free: bool,
    pub phase: StepPhase,
    pub can_replay: bool,
    pub reply: Option<MoveReply>,
    /// Whether the learner's latest move in the step was an offer other than its solution.
    pub took_other_offer: bool,
}

impl OpenLesson {
    pub(super) fn scene_step(&self) -> &SceneStep {
        self.lesson.steps.get(self.progress.step).and_then(|step| step.scene.as_ref()).unwrap_or(SceneStep::PLAIN)
    }

    pub(super) fn is_step_open(&self) -> bool {
        self.progress.step >= self.steps.completed
    }

    /// Whether the learner works without a prescribed move: in an incident, or in a lesson without scenes.
    pub(super) fn is_free(&self) -> bool {
        self.lesson.boss || !self.lesson.has_scenes()
    }

    /// Returns the number of lines that the step on screen, if it is a running `observe` step, has yet to perform.
    pub(super) fn queued_lines(&self) -> Option<usize> {
        let is_observed = self.kind() == Some(&StepKind::Observe) && self.is_step_open();
        Some(self.steps.queue.len()).filter(|count| is_observed && *count > 0)
    }

    /// Queues the last `count` lines of the step, which had not run when the page was closed.
    pub(super) fn resume_lines(&mut self, count: usize) {
        let lines = &self.scene_step().lines;
        self.steps.queue = lines.iter().skip(lines.len().saturating_sub(count)).cloned().collect();
        self.steps.has_started = true;
    }

    pub(super) fn kind(&self) -> Option<&StepKind> {
        self.lesson.steps.get(self.progress.step).map(|step| &step.kind)
    }

    pub(super) fn step_view(&self, backend: &Backend, variables: &Variables) -> StepView {
        let (scene, step, steps) = (self.scene_step(), self.progress.step, &self.steps);
        // A position of an earlier release does not say whether the learner has acted, so the step can be continued either way.
        let may_have_acted = self.kind() == Some(&StepKind::Act) && !steps.starts.contains_key(&step);
        let phase = if step < steps.completed {
            StepPhase::Done
        } else if steps.has_started || may_have_acted {
            StepPhase::Started
        } else {
            StepPhase::Ready
        };
        let is_learners = self.kind() == Some(&StepKind::Act) && phase != StepPhase::Done && self.back_to.is_none();
        let is_free = self.is_free();
        let (verbs, offers) = if is_free {
            (SCENE_VERBS.to_vec(), self.offers(variables))
        } else if is_learners {
            (scene.verbs(), self.offers(variables))
        } else {
            Default::default()
        };
        let target = |line: &String| lab_lessons::format::line::target(&variables.fill(line));
        let is_run = matches!(self.kind(), Some(StepKind::Act | StepKind::Observe));
        let can_rewind = backend.seed().is_some() && !self.has_step_run();
        let can_replay = can_rewind && is_run && phase != StepPhase::Ready && steps.starts.contains_key(&step);
        StepView {
            scene: scene.scene,
            highlights: self.progress.highlights(&self.lesson, variables),
            verbs,
            targets: scene.lines.iter().filter_map(target).collect(),
            offers,
            is_free,
            phase,
            can_replay,
            reply: self.reply(backend, variables),
            took_other_offer: !is_free && self.moves.took_other_offer(step),
        }
    }

    /// Returns the step's offers as (index, label), except those that use a variable without a value. They are shuffled.
    fn offers(&self, variables: &Variables) -> Vec<(usize, String)> {
        let Some(step) = self.lesson.steps.get(self.progress.step) else { return Vec::new() };
        let key = step.key();
        let labels = self.lesson.words.items(&key).iter();
        let offers = labels
            .filter_map(|item| item.strip_prefix(if step.scene.is_some() { "offer: " } else { "" }))
            .zip(&step.offer);
        let known = offers.enumerate().filter(|(_, (label, lines))| variables.knows(label) && variables.knows(lines));
        let mut shuffled: Vec<_> = known.map(|(index, (label, _))| (index, variables.fill(label))).collect();
        shuffle(&mut shuffled, &self.lesson.name, &step.name);
        shuffled
    }

    /// Completes the current lesson step if its goal is met and its queued commands have run. Returns whether this call
    /// completed it.
    ///
    /// During playback, completion is delayed briefly (`SETTLE_MS`), and for longer if the diagram shows a message in
    /// flight (`is_flying`).
    pub(super) fn complete_step(&mut self, backend: &Backend, is_playing: bool, is_flying: bool) -> bool {
        let (step, now) = (self.progress.step, backend.now());
        let is_open = step >= self.steps.completed && self.back_to.is_none() && self.steps.queue.is_empty();
        // A run ends at its own time, which is after its condition is met.
        let is_step_run = self.has_step_run() && self.kind() == Some(&StepKind::Observe);
        if !is_open || is_step_run || self.steps.met_at.is_none() && !self.progress.step_done(&self.lesson) {
            return false;
        }
        let waited = now.ms_since(*self.steps.met_at.get_or_insert(now));
        let has_settled = !is_playing || waited >= if is_flying { SETTLE_MS.1 } else { SETTLE_MS.0 };
        if has_settled {
            self.steps.completed = step + 1;
            // A move can complete its step and still spoil a later one.
            if self.moves.has_any_in(step) && !self.progress.passed {
                self.assess(backend);
            }
        }
        has_settled
    }

    /// Takes the next queued action of the lesson step, with a flag that is true if it may fail (a `try` command). An
    /// invalid command gives an error.
    ///
    /// Returns `None` if the queue is empty, or is still held up by a `wait` or `until` command.
    pub(super) fn next_action(&mut self, now: Time) -> Option<Result<(Action, bool), String>> {
        loop {
            let line = self.progress.read_line(&self.lesson, self.steps.queue.front()?)?;
            let since = *self.steps.held_since.get_or_insert(now);
            let is_waiting = match &line {
                Ok(Line::Wait(ms)) => now < since.plus_ms(*ms),
                Ok(Line::Until(condition)) => {
                    !self.progress.variables(&self.lesson).holds(condition, &self.progress.evidence)
                }
                _ => false,
            };
            if is_waiting {
                return None;
            }
            self.steps.queue.pop_front();
            self.steps.held_since = None;
            match line {
                Ok(Line::Act(action)) => return Some(Ok((action, false))),
                Ok(Line::Try(action)) => return Some(Ok((action, true))),
                Ok(Line::Alert(rule)) => self.test_alert(&rule),
                Err(why) => return Some(Err(why)),
                Ok(_) => {}
            }
        }
    }

    /// Marks the current lesson step as started. If `performs` accepts the step's kind, also queues its commands, such
    /// as `kill 1`. Only a `StepKind::Act` step can queue them again once started.
    pub(super) fn start_step(&mut self, now: Time, performs: impl Fn(&StepKind) -> bool) {
        if self.kind().is_some_and(|kind| performs(kind) && (*kind == StepKind::Act || !self.steps.has_started)) {
            (self.steps.queue, self.steps.held_since) = (self.scene_step().lines.clone().into(), None);
        }
        self.steps.has_started = true;
        self.moves.watch(now);
    }

    /// Queues the commands of the step's offer with this index.
    pub(super) fn queue_offer(&mut self, backend: &Backend, offer: usize) {
        let Some(lines) = self.lesson.steps.get(self.progress.step).and_then(|it| it.offer.get(offer)) else { return };
        self.steps.queue.extend(lab_lessons::format::line::split(lines).map(str::to_owned));
        self.note_offer(offer, backend.now(), backend.event_count());
    }

    /// Rewinds to the start of the current lesson step, so that the learner can try it again on a new branch of the
    /// simulation's history. Returns `true` on success. Returns `false`, and does nothing, if the step's start time is
    /// unknown.
    pub(super) fn replay_step(&mut self, backend: &mut Backend) -> Result<bool, String> {
        let step = self.progress.step;
        let Some(&start) = self.steps.starts.get(&step) else { return Ok(false) };
        self.rewind(backend, step, start, self.moves.count_before(step, start))?;
        Ok(true)
    }

    /// Continues in `step` on a new branch, from the time `at` and with only the first `kept` moves.
    pub(super) fn rewind(&mut self, backend: &mut Backend, step: usize, at: Time, kept: usize) -> Result<(), String> {
        backend.seek(Time(at.0.saturating_sub(1)));
        backend.fork()?;
        backend.run_until(at);
        self.moves.take_back(kept);
        self.moves.reset_review();
        // Several moves share an instant if the cluster was paused.
        self.moves.actions_at(at).try_for_each(|action| backend.act(action))?;
        self.steps.starts.retain(|earlier, _| *earlier <= step);
        self.steps.starts.entry(step).or_insert(at);
        (self.progress.step, self.active) = (step, None);
        self.steps.reset(step);
        self.steps.has_started = self.moves.has_any_in(step);
        Ok(())
    }
}

/// Shuffles the `offers` of a step, so that a position does not reveal the solution. A step always has the same order.
fn shuffle(offers: &mut [(usize, String)], lesson: &str, step: &str) {
    offers.order_by_key(|(index, _)| {
        let mut hasher = DefaultHasher::new();
        (lesson, step, index).hash(&mut hasher);
        hasher.finish()
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_offer_is_equally_likely_in_each_place() {
        let order = |step: &str| {
            let mut offers = [0, 1, 2].map(|index| (index, String::new()));
            shuffle(&mut offers, "acls", step);
            offers.map(|(index, _)| index)
        };
        let mut counts = [0; 3];
        for step in (0..300).map(|number| format!("step-{number}")) {
            assert_eq!(order(&step), order(&step), "a step keeps its order");
            counts[order(&step).iter().position(|index| *index == 0).expect("the first offer")] += 1;
        }
        assert!(counts.iter().all(|count| (60..140).contains(count)), "{counts:?}");
    }
}

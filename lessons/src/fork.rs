//! Executes script lines against a simulated world. A question's lines run in a fork, which is a copy of the world.

use lab_core::{goal::Evidence, sim::World, view::Action};

use crate::{
    Variables,
    line::{self, Line},
};

/// A recording of the [`Action`]s that were run on a copy of the simulation to compute a quiz question's answer.
/// Replaying them shows the learner what happens.
///
/// Each entry of `actions` is (delay in milliseconds before the action, action). `then_ms` is the delay after the last
/// action.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reveal {
    pub actions: Vec<(u64, Action)>,
    pub then_ms: u64,
    /// The point in this recording at which the quiz question's setup ends, as (number of setup actions, milliseconds
    /// after the last one). The setup is everything before the line `mark premise` in the question's script. `None` if
    /// the script has no such line.
    premise: Option<(usize, u64)>,
}

/// The name used in the script line `mark premise`. In a quiz question's script, that line ends the setup: the
/// question's text presents all earlier commands as having already happened.
pub(crate) const PREMISE_MARK: &str = "premise";

impl Reveal {
    fn mark(&mut self, name: &str) {
        if name == PREMISE_MARK {
            self.premise = Some((self.actions.len(), self.then_ms));
        }
    }

    /// Splits off and returns the recorded actions that set up the quiz question: those before the script line `mark
    /// premise`. The later actions remain in `self`. Returns `None` if the script has no such line.
    pub fn take_premise(&mut self) -> Option<Self> {
        let (count, then_ms) = self.premise.take()?;
        let actions = self.actions.drain(..count).collect();
        *self.actions.first_mut().map_or(&mut self.then_ms, |(after_ms, _)| after_ms) -= then_ms;
        Some(Self { actions, then_ms, premise: None })
    }
}

/// The simulated time after which a script's `until CONDITION` line fails if the condition is still false.
const UNTIL_MS: u64 = 60_000;
const POLL_MS: u64 = 50;
/// How often, in simulated time, the callback that watches a running lesson script is called while the script waits.
const OBSERVE_INTERVAL_MS: u64 = 250;

/// A callback that watches a lesson script (a list of commands) as it runs. It receives the simulation and the cluster
/// observations collected so far. It is called after each command, and periodically during a wait.
pub(crate) type Observer<'a> = &'a mut dyn FnMut(&World, &Evidence);

/// Runs the commands in `lines` on a copy of the simulation `world`, to find out a quiz question's outcome without
/// changing the learner's cluster. Placeholders in the commands are filled from `variables`.
///
/// Returns what was observed of the cluster during the run, and a recording of the actions for replay to the learner.
/// The observations exclude events from before the copy was made, so that those events cannot affect the answer.
pub(crate) fn fork(lines: &[String], variables: &Variables, world: &World) -> Result<(Evidence, Reveal), String> {
    let (mut world, mut evidence) = copy(world);
    let mut reveal = Reveal::default();
    run(lines, variables, &mut world, &mut evidence, &mut reveal, None)?;
    Ok((evidence, reveal))
}

/// Returns a copy of the simulation `world` on which to try out a quiz question's commands, with invariant checks
/// turned off. Also returns a new `Evidence`, which collects observations of the copy from this point on.
pub(crate) fn copy(world: &World) -> (World, Evidence) {
    let mut world = world.clone();
    world.set_checking(false);
    // Deliver the actions that were submitted at this instant.
    world.run_for(0);
    let evidence = Evidence::begin(&world.view());
    (world, evidence)
}

/// Runs the script `lines` on the simulation `world`, filling placeholders from `variables`. Adds observations to
/// `evidence`, and records actions in `reveal` for replay. Calls `look` after each line and periodically during waits.
///
/// Fails if a line is invalid, cannot be performed or times out. Lines of the form `answer QUIZ right` or `answer QUIZ
/// wrong` also fail, because only the lesson checker runs them.
pub(crate) fn run(
    lines: &[String],
    variables: &Variables,
    world: &mut World,
    evidence: &mut Evidence,
    reveal: &mut Reveal,
    mut look: Option<Observer<'_>>,
) -> Result<(), String> {
    let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
    for text in lines {
        let is_until = text.trim_start().starts_with("until ");
        let filled = if is_until { text.clone() } else { variables.fill(text) };
        match line::read(&filled, &names)? {
            Line::Act(action) => {
                world.act(&action).map_err(|why| format!("{filled}: {why}"))?;
                reveal.actions.push((std::mem::take(&mut reveal.then_ms), action));
            }
            Line::Try(action) => {
                if world.act(&action).is_ok() {
                    reveal.actions.push((std::mem::take(&mut reveal.then_ms), action));
                }
            }
            Line::Wait(ms) => {
                reveal.then_ms += ms;
                let mut left = ms;
                while let (Some(look), true) = (&mut look, left > OBSERVE_INTERVAL_MS) {
                    world.run_for(OBSERVE_INTERVAL_MS);
                    left -= OBSERVE_INTERVAL_MS;
                    observe(world, evidence);
                    look(world, evidence);
                }
                world.run_for(left);
            }
            Line::Until(condition) => {
                let mut waited = 0;
                loop {
                    observe(world, evidence);
                    let holds = condition.eval(&variables.scope(evidence)).map_err(|error| error.to_string())?;
                    if holds.is_true() {
                        break;
                    }
                    if waited >= UNTIL_MS {
                        return Err(format!("{filled}: timed out after {} s", UNTIL_MS / 1000));
                    }
                    if let Some(look) = &mut look {
                        look(world, evidence);
                    }
                    // Poll less often after the first second.
                    let ms = if waited < OBSERVE_INTERVAL_MS * 4 { POLL_MS } else { OBSERVE_INTERVAL_MS };
                    world.run_for(ms);
                    waited += ms;
                    reveal.then_ms += ms;
                }
            }
            Line::Step(count) => evidence.learner.stepped += count,
            Line::Mark(name) => {
                observe(world, evidence);
                evidence.mark(&name);
                reveal.mark(&name);
            }
            Line::Answer { .. } => return Err(format!("{filled}: `answer` is allowed only in a lesson's scripts")),
        }
        observe(world, evidence);
        if let Some(look) = &mut look {
            look(world, evidence);
        }
    }
    Ok(())
}

pub(crate) fn observe(world: &World, evidence: &mut Evidence) {
    let seen = evidence.seen() as usize;
    let view = world.view();
    evidence.observe(&view, world.events_since(seen));
}

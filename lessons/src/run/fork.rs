//! Executes script lines against a simulated world. A question's lines run in a fork, which is a copy of the world.

pub(crate) mod expand;

use lab_client::tool::{INTERRUPT, is_tool};
use lab_runtime::{machine::Time, view::Action};
use lab_sim::{goal::Evidence, sim::World};

use crate::format::{fill::Variables, line, line::Line};

/// The [`Action`]s that were simulated to compute a quiz question's answer, kept so that the learner can watch them.
/// Each action is paired with the delay before it, in milliseconds. `then_ms` is the delay after the last one.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reveal {
    pub actions: Vec<(u64, Action)>,
    pub then_ms: u64,
    /// The position of the line `mark premise`, which ends the setup in a quiz question's script. It is stored as
    /// (actions before it, milliseconds since the last of them). `None` if there is no such line.
    premise: Option<(usize, u64)>,
}

/// The mark that ends the setup in a quiz question's script, written as `mark premise`. The question treats the
/// commands before it as having already happened.
pub(crate) const PREMISE_MARK: &str = "premise";

impl Reveal {
    fn mark(&mut self, name: &str) {
        if name == PREMISE_MARK {
            self.premise = Some((self.actions.len(), self.then_ms));
        }
    }

    /// Removes and returns the actions that set up the quiz question, which are those before the script line `mark
    /// premise`. Returns `None` if the script has no such line.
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
/// While a lesson script waits, its observer callback is called at this interval of simulated time.
const OBSERVE_INTERVAL_MS: u64 = 250;
/// The work of copying and observing one replica in a bounded fork.
const VIEW_WORK_PER_REPLICA: usize = 30;
/// The number of replicas that make a simulator step one unit of work more expensive.
const REPLICAS_PER_STEP_WORK: usize = 100;
/// The number of recent events from which a cluster's activity is estimated.
const SAMPLED_EVENTS: usize = 1000;

/// A callback that watches a lesson script (a list of commands) as it runs. It receives the simulation and the cluster
/// observations collected so far. It is called after each command, and periodically during a wait.
pub(crate) type Observer<'a> = &'a mut dyn FnMut(&World, &Evidence);

/// Runs a quiz question's commands on a copy of `world`, filling their placeholders from `variables`. Returns the
/// observations of that run, and its actions for replay to the learner. Earlier events are not observed, so they cannot
/// affect the answer.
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

/// Describes the timeout of the `until` line `text`, with the number of events of each type that it names.
fn timeout(text: &str, evidence: &Evidence) -> String {
    let mut message = format!("timed out after {} s of waiting {text}", UNTIL_MS / 1000);
    for word in text.split_inclusive(|c: char| !c.is_ascii_alphanumeric()) {
        let Some(name) = word.strip_suffix('{').filter(|name| !name.is_empty()) else { continue };
        let count = evidence.facts().iter().filter(|fact| fact.name == name).count();
        message += &format!(". {name} events so far: {count}");
        if name == "Processed" && count == 0 {
            message += " (a consumer reports them only with a setting such as processing=100)";
        }
    }
    message
}

/// Runs the script `lines` on the simulation `world`. Collects observations in `evidence` and actions in `reveal`, for
/// replay. Calls `look` after each line and periodically during waits.
///
/// Fails if a line is invalid, cannot be performed or times out. `answer` lines also fail, because only the lesson
/// checker runs them.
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
                world.run_observed(left, evidence);
                if let Some(us) = line::microseconds(&filled) {
                    world.run_until(Time(world.now().0.saturating_add(us % 1000)));
                }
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
                        return Err(timeout(&filled, evidence));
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
            Line::Alert(_) => return Err(format!("{filled}: `alert` is allowed only in a lesson's steps and scripts")),
            Line::Answer { .. } => return Err(format!("{filled}: `answer` is allowed only in a lesson's scripts")),
        }
        observe(world, evidence);
        if let Some(look) = &mut look {
            look(world, evidence);
        }
    }
    Ok(())
}

/// Runs `lines` like [`run_bounded`] on a copy of `world`, starting after `delay_ms`.
pub(crate) fn fork_bounded(
    lines: &[String],
    variables: &Variables,
    world: &World,
    delay_ms: u64,
    work: &mut usize,
) -> Result<(Evidence, Reveal), String> {
    spend(work, 1)?;
    let (mut world, mut evidence) = copy(world);
    wait_bounded(&mut world, delay_ms, replica_count(&evidence), work)?;

    let reveal = run_bounded(lines, variables, &mut world, &mut evidence, work)?;
    Ok((evidence, reveal))
}

/// Estimates the work of [`fork_bounded`] from the recent activity of `world`, whose state is `before`.
pub(crate) fn estimate_work(lines: &[String], variables: &Variables, world: &World, before: &Evidence) -> usize {
    let lines = expand::expand(lines, variables, before).unwrap_or_default();
    let wait_ms: u64 = lines.iter().filter_map(|text| line::duration_ms(text.strip_prefix("wait ")?).ok()).sum();

    let count = world.events().len().min(SAMPLED_EVENTS);
    let oldest = world.events_since(world.events().len() - count).next();
    let span_ms = oldest.map_or(0, |event| world.now().ms_since(event.at));
    let events = (wait_ms.saturating_mul(count as u64) / span_ms.max(1)).min(1 << 24) as usize;
    // Most events come with a simulator step.
    events * 3 / 2 + replica_count(before) * VIEW_WORK_PER_REPLICA
}

/// Runs actions, waits and marks on a cluster of any size. Unlike [`run`], it observes only at marks and at the end, and
/// fails once it has used up `work`, whose unit is a simulator step or an event of a small cluster.
pub(crate) fn run_bounded(
    lines: &[String],
    variables: &Variables,
    world: &mut World,
    evidence: &mut Evidence,
    work: &mut usize,
) -> Result<Reveal, String> {
    let replicas = replica_count(evidence);
    spend(work, replicas * VIEW_WORK_PER_REPLICA)?;

    let mut reveal = Reveal::default();
    let mut has_tool = false;
    for text in expand::expand(lines, variables, evidence)? {
        let line = line::read(&text, &[])?;
        if matches!(&line, Line::Act(Action::Type { line }) if is_tool(line)) {
            has_tool = true;
            // A consumer needs a moment to leave its group.
            interrupt_tool(world, &mut reveal, POLL_MS)?;
        }

        let is_optional = matches!(line, Line::Try(_));
        match line {
            Line::Act(action) | Line::Try(action) => match world.act(&action) {
                Ok(()) => reveal.actions.push((std::mem::take(&mut reveal.then_ms), action)),
                Err(_) if is_optional => {}
                Err(why) => return Err(format!("{text}: {why}")),
            },
            Line::Wait(ms) => {
                wait_bounded(world, ms, replicas, work)?;
                reveal.then_ms += ms;
            }
            Line::Mark(name) => {
                observe(world, evidence);
                evidence.mark(&name);
            }
            _ => return Err(format!("{text}: only actions, `wait` and `mark` are allowed here")),
        }
    }

    observe(world, evidence);
    if has_tool {
        // No more time passes, so that the verdict ends on the state that was observed.
        interrupt_tool(world, &mut reveal, 0)?;
    }
    Ok(reveal)
}

/// Ends the tool that runs in the console, which would take the next command as its input.
fn interrupt_tool(world: &mut World, reveal: &mut Reveal, wait_ms: u64) -> Result<(), String> {
    // Only a second interrupt makes a producer abandon its records.
    for _ in 0..2 {
        if world.typed().is_some_and(|command| command.runs) {
            let action = Action::Type { line: INTERRUPT.into() };
            world.act(&action)?;
            world.run_for(wait_ms);
            reveal.actions.push((std::mem::replace(&mut reveal.then_ms, wait_ms), action));
        }
    }
    Ok(())
}

fn wait_bounded(world: &mut World, ms: u64, replicas: usize, work: &mut usize) -> Result<(), String> {
    let end = world.now().plus_ms(ms);
    while world.next_at().is_some_and(|at| at <= end) {
        let events = world.events().len();
        world.step();
        spend(work, 1 + replicas / REPLICAS_PER_STEP_WORK + world.events().len() - events)?;
    }

    world.run_until(end);
    world.halted().map_or(Ok(()), |halt| Err(halt.to_string()))
}

fn replica_count(evidence: &Evidence) -> usize {
    evidence.view().nodes.iter().filter_map(|node| node.broker.as_ref()).map(|broker| broker.replicas.len()).sum()
}

fn spend(work: &mut usize, amount: usize) -> Result<(), String> {
    *work = work.saturating_sub(amount);
    if *work == 0 { Err("the cluster is too busy to simulate ahead".into()) } else { Ok(()) }
}

pub(crate) fn observe(world: &World, evidence: &mut Evidence) {
    let seen = evidence.seen() as usize;
    let view = world.view();
    evidence.observe(&view, world.events_since(seen));
}

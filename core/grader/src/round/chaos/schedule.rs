//! When the faults of `chaos` fire. The seed alone fixes their order: each waits for its own trigger, and is left out
//! if the program never sends that. The notes name every fault that was left out, with the reason. One that applies but
//! did not fire, as when the program exits first, is part of the [`Remainder`] for another run.

use lab_common::{random, text::tenths};
use lab_protocol::wire::api::ApiKey;

use super::{
    Chaos, Sink,
    faults::{self, ChaosFault, HOLD_MS, Held, Trigger},
};
use crate::{
    Exit,
    report::FiredFault,
    round::{
        scripts::STALL_MS,
        state::{State, count},
        tasks::Lab,
    },
};

/// How long a fault waits for a trigger that the program may never send. Clients commit every 5 s by default.
const PERHAPS_MS: u64 = 8000;
/// How long it waits for one that a fed program has sent before. Kafka Streams commits every 30 s by default.
const AGAIN_MS: u64 = 35_000;
/// The time in a run by which a fed program should have fetched. A stream processor on a busy machine needs most of it.
const FIRST_FETCH_MS: u64 = 90_000;
/// How long a program must have been at work before it counts as one that neither produces nor posts.
const AT_WORK_MS: u64 = 1000;
/// How long input keeps coming after the last fault, so that a later commit can pass what that fault hit.
const TAIL_MS: u64 = 1000;

/// The faults of a run.
#[derive(Clone, Debug, Default)]
pub enum Schedule {
    /// Every fault that applies to the program, in the seed's order, again and again for the run's duration.
    #[default]
    All,
    /// Likewise, but only these, each of which must fire.
    Only(Vec<ChaosFault>),
    /// Exactly these, in this order.
    Sequence(Vec<ChaosFault>),
}

/// The faults that remain for another run of the program.
#[derive(Clone, Debug, PartialEq)]
pub struct Remainder {
    pub faults: Vec<ChaosFault>,
    /// The triggers that the program has never sent. Waiting for them again would outlast a short program.
    absent: Vec<Trigger>,
}

/// Whether the program sends a trigger.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outlook {
    Never,
    Perhaps,
    Seen,
}

/// Returns each kind of fault once. Those that find the most come first, because a program may exit soon.
fn cycle(rng: &mut fastrand::Rng) -> Vec<ChaosFault> {
    use ChaosFault::*;
    let mut groups = [
        vec![LostResponse, LeaderCrash],
        vec![FailedSend, FailedPost, FailedTransaction, CrashBeforeOutput, CrashBeforeCommit, CrashAfterCommit],
        vec![RetriableError, Delay, Restart, Pause],
        vec![NewPartitions],
    ];
    for group in &mut groups {
        random::shuffle(rng, group);
    }
    groups.concat()
}

struct Injector<'a> {
    lab: &'a Lab,
    chaos: &'a Chaos,
    /// When the program first produced, posted or committed.
    at_work_since: Option<u64>,
    /// The triggers that were waited for in vain.
    missed: Vec<Trigger>,
    /// Why a fault was left out, each time that it had its turn and did not fire.
    left_out: Vec<(ChaosFault, String)>,
    /// The faults that the program need not survive.
    exempt: Vec<ChaosFault>,
    /// The time that the program took to recover from each fault.
    recoveries: Vec<(u64, &'static str)>,
    /// When the duration ends. The time that the program takes to start does not count.
    end: u64,
    has_stalled: bool,
}

pub(super) async fn inject(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let mut injector = Injector::new(lab, chaos);
    match &chaos.schedule {
        Schedule::Sequence(faults) => injector.sequence(faults).await?,
        Schedule::All | Schedule::Only(_) => injector.cycles().await?,
    }
    lab.until(TAIL_MS, |state| state.is_pointless()).await;
    injector.report();
    Ok(())
}

impl<'a> Injector<'a> {
    fn new(lab: &'a Lab, chaos: &'a Chaos) -> Self {
        Self {
            lab,
            chaos,
            at_work_since: None,
            missed: chaos.absent_triggers(),
            left_out: Vec::new(),
            exempt: Vec::new(),
            recoveries: Vec::new(),
            end: lab.now() + chaos.duration_ms,
            has_stalled: false,
        }
    }

    fn is_over(&self) -> bool {
        self.has_stalled || self.lab.state().is_pointless()
    }

    async fn sequence(&mut self, faults: &[ChaosFault]) -> Result<(), String> {
        if faults.is_empty() {
            self.await_trigger(Trigger::Nothing, u64::MAX).await;
        }
        for &fault in faults {
            if self.is_over() || !self.fire(fault, u64::MAX).await? {
                break;
            }
        }
        Ok(())
    }

    /// The first cycle is always finished, so that a busy machine tests no less than an idle one.
    async fn cycles(&mut self) -> Result<(), String> {
        let mut is_first = true;
        while (is_first || self.lab.now() < self.end) && !self.is_over() {
            let faults = cycle(&mut self.lab.state().rng);
            let fired_before = self.lab.state().faults.len();
            for fault in faults {
                // Drawn for every fault, so that one which is left out does not change the later cycles.
                let pause_ms = self.lab.state().rng.u64(100..600);
                let deadline = if is_first { u64::MAX } else { self.end };
                if self.lab.now() >= deadline || self.is_over() || !self.is_selected(fault, is_first) {
                    continue;
                }
                if let Some(why) = self.exemption(fault) {
                    self.left_out.push((fault, why));
                    self.exempt.push(fault);
                } else if self.fire(fault, deadline).await? {
                    self.lab.until(pause_ms, |state| state.is_pointless()).await;
                }
            }
            if self.lab.state().faults.len() == fired_before {
                // The program may begin to send a trigger later.
                self.missed = self.chaos.absent_triggers();
                let rest_ms = self.end.saturating_sub(self.lab.now());
                self.lab.until(rest_ms.min(AT_WORK_MS), |state| state.is_pointless()).await;
            }
            is_first = false;
        }
        Ok(())
    }

    fn is_selected(&self, fault: ChaosFault, is_first_cycle: bool) -> bool {
        match &self.chaos.schedule {
            _ if !self.chaos.remains(fault) => false,
            Schedule::Only(faults) | Schedule::Sequence(faults) => faults.contains(&fault),
            Schedule::All if fault.lacks(self.chaos).is_some() => false,
            Schedule::All if fault == ChaosFault::NewPartitions => is_first_cycle,
            Schedule::All => true,
        }
    }

    /// Returns why the program need not survive `fault`. A fault that the user has named is injected in any case.
    fn exemption(&self, fault: ChaosFault) -> Option<String> {
        if fault != ChaosFault::NewPartitions || !matches!(self.chaos.schedule, Schedule::All) {
            return None;
        }
        let why = self.lab.state().why_partitions_are_fixed()?;
        Some(format!("{why}. To inject it anyway, use --fault {}", fault.name()))
    }

    /// Waits for the fault's trigger, at the latest until `deadline`, and injects it. Returns whether it fired.
    async fn fire(&mut self, fault: ChaosFault, deadline: u64) -> Result<bool, String> {
        let mut was_triggered = false;
        for &trigger in fault.triggers() {
            // A request that the broker rejects by itself is no use to some faults, so the next one is taken.
            while let Some(held) = self.await_trigger(trigger, deadline).await {
                let began = self.lab.now();
                was_triggered = true;
                let records = held.records(&self.lab.state());
                let has_fired = faults::perform(self.lab, self.chaos, fault, &held).await?;
                self.lab.state().release_all();
                if has_fired {
                    if self.lab.state().faults.is_empty() {
                        self.end = began + self.chaos.duration_ms;
                    }
                    self.lab.state().faults.push(FiredFault { name: fault.name().into(), at_ms: began });
                    self.await_recovery(fault, &held, &records, began).await;
                    return Ok(true);
                }
                if self.lab.now() > self.end + STALL_MS {
                    break;
                }
            }
        }
        let why = if was_triggered {
            "the requests that triggered it failed by themselves".into()
        } else if self.lab.state().is_pointless() {
            self.why_over().into()
        } else {
            let awaited: Vec<&str> = fault.triggers().iter().map(|trigger| trigger.describe()).collect();
            format!("the lab saw no {}", awaited.join(" and no "))
        };
        self.left_out.push((fault, why));
        Ok(false)
    }

    /// Returns why the faults ended before each had its turn.
    fn why_over(&self) -> &'static str {
        let state = self.lab.state();
        if state.programs.is_broken {
            "the program did not work"
        } else if state.has_ended() {
            "the program had exited"
        } else if self.has_stalled {
            "the program stopped working for a while"
        } else if state.is_pointless() {
            "no output matched an input"
        } else {
            "the run had ended before its turn"
        }
    }

    /// Returns the faults of the schedule that did not fire, each with the reason.
    fn unfired(&self) -> Vec<(ChaosFault, String)> {
        let fired: Vec<String> = self.lab.state().faults.iter().map(|fault| fault.name.clone()).collect();
        let is_unfired = |fault: &ChaosFault| !fired.iter().any(|name| name == fault.name());
        let all = ChaosFault::ALL.iter().copied().filter(|fault| self.chaos.remains(*fault));
        let faults: Vec<ChaosFault> = match &self.chaos.schedule {
            Schedule::Sequence(faults) => faults[fired.len()..].to_vec(),
            Schedule::Only(named) => all.filter(|fault| named.contains(fault)).filter(is_unfired).collect(),
            Schedule::All => all.filter(is_unfired).collect(),
        };
        let explain = |fault: ChaosFault| {
            let lacking = fault.lacks(self.chaos).map(|option| format!("the run lacks {option}"));
            let noted = self.left_out.iter().find(|(it, _)| *it == fault).map(|(_, why)| why.clone());
            (fault, lacking.or(noted).unwrap_or_else(|| self.why_over().into()))
        };
        faults.into_iter().map(explain).collect()
    }

    fn outlook(&mut self, state: &mut State, trigger: Trigger) -> Outlook {
        let has_produced = state.frames().sends.seen > 0;
        let has_posted = state.endpoint.most_pending > 0;
        let has_committed =
            state.succeeded_at(ApiKey::OffsetCommit).max(state.succeeded_at(ApiKey::TxnOffsetCommit)) > 0;
        if has_produced || has_posted || has_committed {
            self.at_work_since.get_or_insert(state.now);
        }
        // A fed program shows what it does with its first records.
        let is_known = self.chaos.feeds() && self.at_work_since.is_some_and(|at| state.is_past(at + AT_WORK_MS));
        let has_outputs = !self.chaos.outputs.is_empty();
        let (is_seen, is_possible) = match trigger {
            Trigger::Produce => (has_produced, !is_known || has_outputs),
            Trigger::ProduceOrCommit => (has_produced || has_committed, true),
            Trigger::Output => {
                (state.frames().topics_written.iter().any(|it| self.chaos.outputs.contains(it)), has_outputs)
            }
            Trigger::Post => (has_posted, !is_known),
            Trigger::Commit => (has_committed && !state.records.is_empty(), self.chaos.input.is_some()),
            Trigger::CommitInTransaction => {
                (state.succeeded_at(ApiKey::TxnOffsetCommit) > 0, !is_known || !state.observed.transactions.is_empty())
            }
            Trigger::Nothing => (true, true),
        };
        match (is_seen, is_possible && !self.missed.contains(&trigger)) {
            (true, _) => Outlook::Seen,
            (false, true) => Outlook::Perhaps,
            (false, false) => Outlook::Never,
        }
    }

    /// Returns the topics whose write the next fault may hit. Those that need every input take turns, from the last on,
    /// because a loss between two writes shows only if the second is hit.
    fn outputs_to_hit(&self) -> Vec<String> {
        let is_required = |topic: &&String| self.chaos.required.contains(&Sink::Topic(topic.to_string()));
        let turn = self.lab.state().faults.iter().filter(|it| it.name == ChaosFault::CrashBeforeOutput.name()).count();
        let required = self.chaos.outputs.iter().rev().filter(is_required).cycle().nth(turn);
        required.map_or_else(|| self.chaos.outputs.clone(), |topic| vec![topic.clone()])
    }

    /// Holds the next request or POST that is a `trigger`. Returns `None` if none comes.
    async fn await_trigger(&mut self, trigger: Trigger, deadline: u64) -> Option<Held> {
        let lab = self.lab;
        let outputs = self.outputs_to_hit();
        lab.state().hold(move |state, request| trigger.selects(state, request, &outputs));
        if trigger == Trigger::Post {
            lab.state().hold_new_posts();
        }
        let began = lab.now();
        let held = lab.wait(|state| {
            let outlook = self.outlook(state, trigger);
            let request = state.held().map(|request| Held::Request(Box::new(request)));
            let held = request.or_else(|| state.held_post().map(Held::Post));
            let limit = match (outlook, self.at_work_since) {
                _ if held.is_some() => return Some(held),
                (Outlook::Never, _) => began,
                (_, Some(at)) if trigger == Trigger::Nothing => at + AT_WORK_MS,
                // It has not begun its work, unless it has been reading for a while.
                (_, None) => match state.frames().first_fetched_at {
                    Some(at) => (at + STALL_MS).max(began + PERHAPS_MS),
                    None if self.chaos.feeds() => self.end.max(FIRST_FETCH_MS).max(began) + PERHAPS_MS,
                    None => self.end.max(began) + PERHAPS_MS,
                },
                (Outlook::Seen, _) if self.chaos.feeds() => began + AGAIN_MS,
                (Outlook::Seen | Outlook::Perhaps, Some(at)) => began.max(at) + PERHAPS_MS,
            };
            let limit = if state.is_starting() && outlook != Outlook::Never { deadline } else { limit.min(deadline) };
            let is_over = state.is_pointless() || (limit < u64::MAX && state.is_past(limit));
            is_over.then_some(None)
        });
        let held = held.await;
        let mut state = lab.state();
        if held.is_none() {
            state.release_all();
            if trigger == Trigger::Nothing {
                return (!state.is_pointless() && state.now < deadline).then_some(Held::Nothing);
            }
            self.missed.push(trigger);
            self.has_stalled |= self.chaos.feeds() && state.now >= began.max(state.last_progress()) + STALL_MS;
        }
        held
    }

    /// Waits until the program works again, and has dealt with `records`. A kill before that would hide a loss, by making
    /// the program read them again.
    async fn await_recovery(&mut self, fault: ChaosFault, held: &Held, records: &[usize], began: u64) {
        let lab = self.lab;
        let over = lab.now().max(began + 1);
        let has_recovered = |state: &mut State| match held {
            Held::Request(request) if request.acks() != Some(0) => state.succeeded_at(request.head.api_key) >= over,
            _ => state.frames().worked_at >= over,
        };
        let limit_ms = if self.chaos.feeds() { STALL_MS } else { PERHAPS_MS };
        lab.until(limit_ms, |state| state.is_pointless() || has_recovered(state)).await;
        if has_recovered(&mut lab.state()) {
            self.recoveries.push((lab.now() - began, fault.name()));
        }
        lab.until(HOLD_MS, |state| state.is_pointless() || records.iter().all(|it| state.is_finished(*it))).await;
    }

    /// Returns those of the `unfired` faults that apply to the program, since it has sent one of their triggers.
    fn remainder(&mut self, state: &mut State, unfired: &[(ChaosFault, String)]) -> Option<Remainder> {
        let mut remainder = Remainder { faults: Vec::new(), absent: Vec::new() };
        for &(fault, _) in unfired {
            let mut applies = false;
            for &trigger in fault.triggers() {
                match self.outlook(state, trigger) {
                    Outlook::Seen => applies = true,
                    _ if remainder.absent.contains(&trigger) => {}
                    Outlook::Never | Outlook::Perhaps => remainder.absent.push(trigger),
                }
            }
            if applies && fault.lacks(self.chaos).is_none() && !self.exempt.contains(&fault) {
                remainder.faults.push(fault);
            }
        }
        let is_exact = matches!(self.chaos.schedule, Schedule::Sequence(_));
        (!is_exact && !remainder.faults.is_empty()).then_some(remainder)
    }

    /// Notes what fired and what did not, and makes the run inconclusive if that was too little.
    fn report(&mut self) {
        let mut unfired = self.unfired();
        let lab = self.lab;
        let mut state = lab.state();
        let remainder = self.remainder(&mut state, &unfired);
        // A run that fires nothing may still show which triggers are not worth waiting for, but only once.
        let has_advanced = !state.faults.is_empty() || self.chaos.remainder.is_none();
        if let Some(remainder) = remainder.as_ref().filter(|_| has_advanced && !self.has_stalled) {
            unfired.retain(|(fault, _)| !remainder.faults.contains(fault));
            state.remainder = Some(remainder.clone());
        }
        let fired: Vec<String> = state.faults.iter().map(|fault| fault.name.clone()).collect();
        let runs = state.programs.runs.iter().filter(|run| !run.is_killed && !run.is_stopping);
        let exits = runs.filter(|run| run.exit.is_some_and(|it| it != Exit::Status(0))).count();
        if exits > 0 {
            state.notes.push(format!("The program failed {}, and was restarted.", count(exits, "time")));
        }
        let list = if fired.is_empty() { String::new() } else { format!(": {}", fired.join(", ")) };
        state.notes.push(format!("{} fired{list}.", count(fired.len(), "fault")));
        state.notes.extend(not_injected(&unfired));
        if let Some(Remainder { faults, .. }) = &state.remainder {
            let names = Vec::from_iter(faults.iter().map(|fault| fault.name())).join(", ");
            state.notes.push(format!("Left for another run of the program: {names}."));
        }
        if let Some((ms, name)) = self.recoveries.iter().max() {
            let seen = count(self.recoveries.len(), "fault");
            let time = tenths(*ms);
            state
                .notes
                .push(format!("The program was seen to recover from {seen}, at the latest {time} after {name}."));
        }
        state.unfired = match &self.chaos.schedule {
            Schedule::Sequence(_) | Schedule::Only(_) => {
                unfired.first().map(|(fault, why)| format!("{why} ({})", fault.name()))
            }
            Schedule::All if self.has_stalled => Some("the program stopped working for a while".into()),
            Schedule::All if state.remainder.is_some() => None,
            Schedule::All if let Some(missing) = remainder.or(self.chaos.remainder.clone()) => {
                let first = unfired.iter().find(|(fault, _)| missing.faults.contains(fault));
                first.map(|(fault, why)| format!("{why} ({})", fault.name()))
            }
            Schedule::All if fired.is_empty() => Some("the program neither produced nor committed an offset".into()),
            Schedule::All => None,
        };
    }
}

impl Chaos {
    /// Whether no earlier run has dealt with `fault`.
    fn remains(&self, fault: ChaosFault) -> bool {
        self.remainder.as_ref().is_none_or(|it| it.faults.contains(&fault))
    }

    fn absent_triggers(&self) -> Vec<Trigger> {
        self.remainder.as_ref().map(|it| it.absent.clone()).unwrap_or_default()
    }
}

/// Returns one note for each reason, which names the faults that it kept from firing.
fn not_injected(unfired: &[(ChaosFault, String)]) -> Vec<String> {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for (fault, why) in unfired {
        match groups.iter_mut().find(|(known, _)| *known == why.as_str()) {
            Some((_, names)) => names.push(fault.name()),
            None => groups.push((why.as_str(), vec![fault.name()])),
        }
    }
    groups.iter().map(|(why, names)| format!("Not injected: {}, because {why}.", names.join(", "))).collect()
}

impl State {
    fn succeeded_at(&self, api: ApiKey) -> u64 {
        self.observed.succeeded_at.get(&api).copied().unwrap_or_default()
    }

    /// Returns why the program need not cope with a new input partition. One that assigns its partitions itself need
    /// not, and neither does a stream processor, whose state is divided by the number of partitions.
    fn why_partitions_are_fixed(&self) -> Option<String> {
        if self.programs.runs.iter().all(|run| run.partitions.is_empty()) {
            return Some("no group assigned partitions to the program".into());
        }
        let topic =
            self.observed.topics.0.values().find(|it| it.contains("changelog") || it.contains("repartition"))?;
        Some(format!("the name of the topic {topic} suggests state that depends on the number of partitions"))
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::Uuid;

    use super::*;
    use crate::round::chaos::tests::{fed, orders, started};

    #[test]
    fn a_changelog_topic_exempts_from_new_partitions_unless_that_fault_is_named() {
        let fault = ChaosFault::NewPartitions;
        let chaos = fed();
        let lab = started(&chaos, 1, 0);
        lab.state().programs.runs[0].partitions.insert("member".into(), vec![orders()]);
        let mut injector = Injector::new(&lab, &chaos);
        assert_eq!(injector.exemption(fault), None);

        lab.state().observed.topics.0.insert(Uuid([1; 16]), "counts-changelog".into());
        injector.left_out.push((fault, injector.exemption(fault).unwrap()));
        injector.exempt.push(fault);
        injector.report();
        let notes = lab.state().notes.join("\n");
        let note = "Not injected: new-partitions, because the name of the topic counts-changelog suggests state";
        assert!(notes.contains(note) && notes.contains("use --fault new-partitions."), "{notes}");

        let named = Chaos { schedule: Schedule::Only(vec![fault]), ..fed() };
        assert_eq!(Injector::new(&lab, &named).exemption(fault), None);
    }
}

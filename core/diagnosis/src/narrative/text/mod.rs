//! Puts a narrative into words: chooses its steps, and orders them by time.

mod opening;

mod clients;
mod groups;
mod locks;
mod outcomes;
mod partitions;
mod quorum;
mod returns;
mod symptoms;
mod waits;

mod subject;
mod verdict;
pub(super) mod words;

use lab_common::{
    id::{EventId, TopicPartition},
    time::Time,
};
use lab_runtime::{trace::Event, view::ClusterView};

use super::{
    Harm, HarmKind, Narrative, Narratives, Step,
    application::Symptom,
    blockage::{self, Blockage},
    facts::{Effect, Fact, NarrativeFacts},
    harm::HarmLog,
    ledger::LossLedger,
};
use crate::{Tone, status::groups::unaware};

/// The most steps about effects on the cluster. The opening, the waits and the ending are never left out.
const MAX_EFFECTS: usize = 7;
/// The number of characters that fit on a line.
const WIDTH: usize = 92;
/// How long a narrative is reported after its last fact. It is longer than a consumer's default session timeout.
const LINGER_MS: u64 = 60_000;
/// The time within which a running broker learns of its election, or a consumer of its assignment.
const HANDOVER_MS: u64 = 500;

/// Writes a narrative as far as it has come at the time of `view`.
struct NarrativeWriter<'a> {
    narrative: &'a NarrativeFacts,
    earlier: &'a [NarrativeFacts],
    later: &'a [NarrativeFacts],
    facts: Vec<&'a Fact>,
    /// The events of all narratives that the causal rules search, including those after `view`.
    events: &'a [Event],
    harms: &'a HarmLog,
    ledger: &'a LossLedger,
    view: &'a ClusterView,
    focus: &'a TopicPartition,
}

/// Tells the narrative at `index`, which caused `blockages`. A fault that still holds up a client stays in view.
pub(super) fn tell(
    all: &Narratives,
    index: usize,
    mut blockages: Vec<&Blockage>,
    view: &ClusterView,
    focus: &TopicPartition,
) -> Option<Narrative> {
    let Narratives { narratives, events, ledger, harms, .. } = all;
    let (earlier, rest) = narratives.split_at(index);
    let (narrative, later) = rest.split_first()?;
    let facts = narrative.facts.iter().filter(|fact| fact.event.at <= view.at).collect();
    let writer = NarrativeWriter { narrative, earlier, later, facts, events, harms, ledger, view, focus };

    let mut harms = harms.totals(Some(narrative.number), narrative.began..=view.at);
    let ended = harms.iter().map(|it| it.at).fold(writer.ended(), Time::max);
    let lasting = groups::lag(narrative, view).or_else(|| clients::cut_off(narrative, view));
    let lasting = lasting.filter(|_| !later.iter().any(|it| it.began <= view.at && it.repeats(narrative)));
    let is_blocked = !blockages.is_empty();
    let is_current = view.at.ms_since(ended) <= LINGER_MS
        || is_blocked
        || lasting.as_ref().is_some_and(|it| it.tone == Tone::Bad)
        || writer.awaits_abort()
        || writer.is_overtaken();
    if !is_current {
        return None;
    }

    if let Some(named) = blockages.iter().position(|it| it.partition == *writer.led().unwrap_or(focus)) {
        blockages.swap(0, named);
    }
    harms.extend(blockage::harm(&blockages, narratives, view));

    let mut steps = writer.course(lasting, is_blocked);
    let endings = writer.moved_keys().into_iter().chain(writer.clean_handover()).chain(writer.lock_endings());
    for ending in endings.chain(harms.iter().filter_map(|it| writer.harm(it))).chain(writer.outcomes(&harms)) {
        steps.push(Step { at: steps.last().map_or(ending.at, |last| last.at.max(ending.at)), ..ending });
    }
    // A loss matters most, so it remains the last step.
    let loss = writer.loss();
    if let Some(step) = loss.as_ref().zip(steps.last()).map(|(loss, last)| writer.loss_step(loss, last)) {
        steps.push(step);
    }
    if let Some(fenced) = writer.fencing_under_way().and_then(|id| steps.iter().position(|it| it.event == Some(id))) {
        steps.truncate(fenced + 1);
    }
    if let Some(settled) = writer.sync_under_way().and_then(|id| steps.iter().position(|it| it.event == Some(id))) {
        steps.truncate(settled);
    }
    for step in &mut steps {
        words::fit(&mut step.text);
    }

    let harms = loss.into_iter().chain(harms).collect();
    (!steps.is_empty()).then(|| Narrative { steps, subject: writer.subject(), harms, is_over: writer.is_over() })
}

impl<'a> NarrativeWriter<'a> {
    /// Returns the steps before the ending, in order of time.
    fn course(&self, lasting: Option<Step>, is_blocked: bool) -> Vec<Step> {
        let insert = |steps: &mut Vec<Step>, mut step: Step| {
            // The clocks of a real cluster's processes differ slightly.
            step.at = step.at.max(self.narrative.began);
            steps.insert(steps.partition_point(|it| it.at <= step.at), step);
        };

        let mut steps: Vec<Step> = self.opening().into_iter().chain(lasting).chain(self.waits()).collect();
        for step in self.effects(is_blocked).into_iter().chain(self.old_session()).chain(self.ineligibility()) {
            insert(&mut steps, step);
        }
        self.add_verdict(&mut steps);
        for step in self.symptoms().flat_map(|(at, it)| self.symptom(*at, it)).chain(self.locks()) {
            insert(&mut steps, step);
        }
        steps
    }

    /// Returns the most important effects. While writes are blocked, the ending reports their rejection.
    fn effects(&self, is_blocked: bool) -> Vec<Step> {
        let is_implied = |effect: Effect| {
            effect.implied_by().iter().any(|it| self.has(*it)) || (is_blocked && effect == Effect::Rejected)
        };
        let reported = Effect::BY_IMPORTANCE.into_iter().filter(|it| self.has(*it) && !is_implied(*it));
        let order = |step: &Step| (step.at, self.facts.iter().position(|it| Some(it.event.id) == step.event));

        let mut steps = Vec::new();
        for step in reported.filter_map(|effect| self.step(effect)).take(MAX_EFFECTS) {
            steps.insert(steps.partition_point(|it| order(it) <= order(&step)), step);
        }

        // The controller changes all partitions in one batch. The user's own come last, because they matter most.
        if let Some(moved) = self.step(Effect::CoordinatorMoved) {
            let is_of_partition =
                |step: &Step| order(step).1.is_some_and(|it| self.facts[it].event.kind.partition().is_some());
            let index = steps.iter().position(|it| it.at >= moved.at && is_of_partition(it));
            steps.insert(index.unwrap_or(steps.len()), moved);
        }
        steps
    }

    /// Adds the verdict of a narrative without a loss to the last effect, or as its own step if it does not fit there.
    fn add_verdict(&self, steps: &mut Vec<Step>) -> Option<()> {
        let (verdict, tone) = self.verdict()?;
        let (last, earlier) = steps.split_last_mut()?;

        if !earlier.is_empty() && last.event.is_some() && last.text.len() + verdict.len() < WIDTH {
            last.text = format!("{} {verdict}", last.text);
            last.tone = if last.tone == Tone::Bad { Tone::Bad } else { tone };
        } else {
            let step = Step { event: None, text: verdict, tone, ..last.clone() };
            steps.push(step);
        }
        Some(())
    }

    /// Returns the fencing whose elections are still on their way to the brokers (KIP-631). They are reported once they have
    /// arrived, or else the fencing would never be the latest step.
    fn fencing_under_way(&self) -> Option<EventId> {
        let fenced = &self.all(Effect::Fenced).next_back()?.event;
        let is_unaware = |fact: &Fact| {
            fact.event
                .kind
                .partition()
                .is_some_and(|name| self.ledger.epochs(name, self.view.at).all(|epoch| epoch.began < fenced.at))
        };
        (self.view.at.ms_since(fenced.at) < HANDOVER_MS && self.all(Effect::Elected).any(is_unaware))
            .then_some(fenced.id)
    }

    /// Returns the end of a rebalance whose SyncGroup responses are still on their way. It is told once they have arrived.
    fn sync_under_way(&self) -> Option<EventId> {
        let settled = &self.all(Effect::Settled).next_back()?.event;
        let is_waiting =
            || self.view.groups().iter().any(|it| it.group_type.is_classic() && unaware(self.view, it).is_some());
        (self.view.at.ms_since(settled.at) < HANDOVER_MS && is_waiting()).then_some(settled.id)
    }

    /// Returns the time of the latest fact or symptom.
    fn ended(&self) -> Time {
        let last = self.facts.last().map_or(self.narrative.began, |it| it.event.at);
        self.symptoms().map(|(at, _)| *at).fold(last, Time::max)
    }

    fn step(&self, effect: Effect) -> Option<Step> {
        let alike: Vec<&Fact> = self.all(effect).collect();
        match effect {
            Effect::Offline | Effect::Elected => self.leadership(&alike),
            Effect::IsrExpanded | Effect::IsrShrunk => partitions::isr(&alike),
            Effect::Truncated => partitions::truncation(&alike),
            Effect::Fenced | Effect::Unfenced | Effect::ShuttingDown => self.registration(&alike),
            Effect::StaleAcknowledged | Effect::StaleAppended | Effect::Rejected => partitions::writes(alike.first()?),
            Effect::Reassigning | Effect::Reassigned | Effect::CommittedLost => partitions::replicas(alike.last()?),
            Effect::Resigned | Effect::TimedOut | Effect::Candidacy | Effect::EpochSkipped | Effect::QuorumElected => {
                self.quorum(&alike)
            }
            Effect::MemberJoined | Effect::MemberLeft | Effect::Rebalancing => groups::membership(&alike),
            Effect::CoordinatorMoved => groups::coordinator(alike.first()?),
            Effect::Revoked => self.revocation(&alike),
            Effect::Settled => self.outcome(alike.last()?),
            Effect::Other => {
                let fact = alike.first()?;
                Some(fact.step(words::part(self.view, fact.event.node), fact.event.text(self.view), Tone::Plain))
            }
        }
    }

    fn all(&self, effect: Effect) -> impl DoubleEndedIterator<Item = &'a Fact> {
        self.facts.iter().copied().filter(move |fact| fact.effect == effect)
    }

    fn has(&self, effect: Effect) -> bool {
        self.all(effect).next().is_some()
    }
}

impl Fact {
    fn step(&self, part: String, text: String, tone: Tone) -> Step {
        Step { at: self.event.at, event: Some(self.event.id), part, text: text + ".", tone }
    }

    /// Returns the time since the action, as in " after 7.6 s", or nothing if no action is known.
    fn after(&self) -> String {
        self.acted.map_or_else(String::new, |at| format!(" after {}", words::elapsed(self.event.at.ms_since(at))))
    }
}

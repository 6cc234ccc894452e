//! Puts a plot into words: chooses its steps, and orders them by time.

mod opening;

mod clients;
mod groups;
mod partitions;
mod quorum;

mod subject;
mod verdict;
mod words;

use lab_common::id::TopicPartition;
use lab_runtime::view::ClusterView;

use super::{
    Narrative, Step,
    ledger::Ledger,
    plot::{Effect, Fact, Plot},
};
use crate::rows::Tone;

const MAX_STEPS: usize = 4;
/// The number of characters that fit on a line.
const WIDTH: usize = 92;
/// How long a narrative is reported after its last fact. It is longer than a consumer's default session timeout.
const LINGER_MS: u64 = 60_000;

/// A plot as far as it has come at the time of `view`.
struct Telling<'a> {
    plot: &'a Plot,
    facts: Vec<&'a Fact>,
    ledger: &'a Ledger,
    view: &'a ClusterView,
    focus: &'a TopicPartition,
}

/// A fault that still holds up a client stays in view, unless one of the `later` plots repeats its action.
pub(super) fn tell(
    plot: &Plot,
    later: &[Plot],
    ledger: &Ledger,
    view: &ClusterView,
    focus: &TopicPartition,
) -> Option<Narrative> {
    let facts = plot.facts.iter().filter(|fact| fact.event.at <= view.at);
    let ended = facts.clone().next_back().map_or(plot.began, |fact| fact.event.at);
    let lasting = groups::lag(plot, view).or_else(|| clients::cut_off(plot, view));
    let lasting = lasting.filter(|_| !later.iter().any(|it| it.began <= view.at && it.repeats(plot)));
    if view.at.ms_since(ended) > LINGER_MS && lasting.as_ref().is_none_or(|it| it.tone != Tone::Bad) {
        return None;
    }

    let telling = Telling { plot, facts: facts.collect(), ledger, view, focus };
    let opening: Vec<Step> = telling.opening().into_iter().chain(lasting).collect();
    let mut steps = telling.steps(&opening, MAX_STEPS);

    if let Some((verdict, tone)) = telling.verdict() {
        let fits = |steps: &[Step]| steps.len() > 1 && steps[steps.len() - 1].text.len() + verdict.len() < WIDTH;
        if !fits(&steps) && steps.len() == MAX_STEPS {
            steps = telling.steps(&opening, MAX_STEPS - 1);
        }
        if fits(&steps) {
            let last = steps.last_mut()?;
            last.text = format!("{} {verdict}", last.text);
            last.tone = if last.tone == Tone::Bad { Tone::Bad } else { tone };
        } else {
            steps.push(Step { event: None, text: verdict, tone, ..steps.last()?.clone() });
        }
    }

    for step in &mut steps {
        words::fit(&mut step.text);
    }
    let is_over = telling.verdict().is_some() || view.at.ms_since(ended) >= verdict::QUIET_MS;
    let harms = telling.loss().into_iter().collect();
    (!steps.is_empty()).then_some(Narrative { steps, subject: telling.subject(), harms, is_over })
}

impl<'a> Telling<'a> {
    /// Returns `opening` and the most important effects, up to `max` steps in all.
    fn steps(&self, opening: &[Step], max: usize) -> Vec<Step> {
        let is_reported = |effect: &Effect| self.has(*effect) && !effect.implied_by().iter().any(|it| self.has(*it));
        let reported = Effect::BY_IMPORTANCE.into_iter().filter(is_reported).filter_map(|effect| self.step(effect));
        let order = |step: &Step| (step.at, self.facts.iter().position(|it| Some(it.event.id) == step.event));

        let mut steps = opening.to_vec();
        for mut step in reported.take(max - opening.len()) {
            // The clocks of a real cluster's processes differ slightly.
            step.at = step.at.max(self.plot.began);
            steps.insert(steps.partition_point(|it| order(it) <= order(&step)), step);
        }
        steps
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
        self.acted.map_or_else(String::new, |at| format!(" after {}", words::duration(self.event.at.ms_since(at))))
    }
}

//! The steps about what producers and consumers experienced.

use lab_common::time::Time;

use super::{Harm, HarmKind, NarrativeWriter, Step, Symptom, Tone, WIDTH, words};
use crate::{
    cause::groups::group_of,
    cluster::is_running,
    narrative::application::{IN_FLIGHT_MS, TransactionEnd},
};

impl NarrativeWriter<'_> {
    pub(super) fn symptoms(&self) -> impl Iterator<Item = &(Time, Symptom)> {
        self.narrative.symptoms.iter().filter(|(at, _)| *at <= self.view.at)
    }

    /// Returns the steps of a symptom that is told at its own time, and not as the ending.
    pub(super) fn symptom(&self, at: Time, symptom: &Symptom) -> Vec<Step> {
        let name = |client| words::client(self.view, client);
        let step = |client, text, tone| Step { at, event: None, part: words::part(self.view, client), text, tone };
        match symptom {
            // A member keeps its partitions until its session expires (KIP-62).
            Symptom::Unread { consumer, partitions } => {
                let partitions = words::partitions(&words::distinct(&mut partitions.iter()), 2);
                let text = format!(
                    "Records in {partitions} wait until the coordinator notices that {} is silent.",
                    name(*consumer)
                );
                vec![step(*consumer, text, Tone::Plain)]
            }
            Symptom::Overtaken { consumer, partition } => {
                let name = name(*consumer);
                let deleted = format!("Retention deleted records of {partition} that {name} has not read yet.");
                let outlook = format!(
                    "{name} is behind retention, and will skip the deleted records that it has not already fetched."
                );
                vec![step(*consumer, deleted, Tone::Bad), step(*consumer, outlook, Tone::Bad)]
            }
            // An open transaction holds back the last stable offset (KIP-98).
            Symptom::TransactionAbandoned { producer, .. } => {
                let text = "Its transaction stays open, so read_committed consumers wait at the last stable offset.";
                vec![step(*producer, text.into(), Tone::Plain)]
            }
            Symptom::NoTransaction(producer) if self.view.at.ms_since(at) >= IN_FLIGHT_MS => {
                let name = name(*producer);
                let text = format!("{name} had no open transaction, so it does not hold up read_committed consumers.");
                vec![step(*producer, text, Tone::Good)]
            }
            Symptom::TransactionEnded { producer, end } => {
                let name = name(*producer);
                let text = match end {
                    TransactionEnd::Producer => {
                        format!("{name} ended its transaction, so the last stable offset can advance.")
                    }
                    TransactionEnd::Restart => {
                        format!("{name} restarted, so the coordinator aborted the transaction that it had left open.")
                    }
                    TransactionEnd::Successor => {
                        format!("A new producer epoch fenced {name}, so the coordinator aborted its transaction.")
                    }
                    TransactionEnd::Timeout => format!(
                        "The transaction of {name} exceeded transaction.timeout.ms, so the coordinator aborted it."
                    ),
                };
                vec![step(*producer, text, Tone::Plain)]
            }
            // Good news would distract from a loss.
            Symptom::WritesResumed(partition) if self.loss().is_none() => {
                let delay = words::elapsed(at.ms_since(self.narrative.began));
                let text = format!("Writes resumed after {delay}, starting with {partition}.");
                vec![Step { at, event: None, part: format!("partition:{partition}"), text, tone: Tone::Good }]
            }
            Symptom::WritesResumed(_)
            | Symptom::HandedOver
            | Symptom::KeyMoved(_)
            | Symptom::Resumed { .. }
            | Symptom::Locks { .. }
            | Symptom::NoTransaction(_)
            | Symptom::TransactionWrote(_) => Vec::new(),
        }
    }

    pub(super) fn harm(&self, harm: &Harm) -> Option<Step> {
        let part = match harm.client {
            Some(client) => words::part(self.view, client),
            None => format!("partition:{}", harm.partition.as_ref()?),
        };

        // A growing count keeps its time, so that it is announced once and does not displace later narratives.
        let at = self.harms.first(self.narrative.number, harm.kind).unwrap_or(harm.at);
        Some(Step { at, event: None, part, text: harm.text(self.view), tone: Tone::Bad })
    }

    pub(super) fn clean_handover(&self) -> Option<Step> {
        let (at, _) = self.symptoms().find(|(_, it)| *it == Symptom::HandedOver)?;
        let group = self.facts.iter().find_map(|it| group_of(&it.event.kind))?;

        // This fault may have contributed to duplicates that another narrative tells.
        let harms = self.harms.totals(None, self.narrative.began..=self.view.at);
        let step = Step {
            at: *at,
            event: None,
            part: format!("group:{group}"),
            text: "No record was read twice.".into(),
            tone: Tone::Good,
        };
        harms.iter().all(|it| it.kind != HarmKind::ReadTwice).then_some(step)
    }

    /// Names the keys that have changed partition so far, once the rebalance has been told.
    pub(super) fn moved_keys(&self) -> Option<Step> {
        let topic = self.narrative.grown.as_ref().filter(|_| !self.awaits_rebalance())?;
        let moved = || {
            self.symptoms().filter_map(|(at, it)| if let Symptom::KeyMoved(key) = it { Some((*at, key)) } else { None })
        };
        let (at, _) = moved().next()?;
        let keys: Vec<String> = moved().map(|(_, key)| key.escape_debug().to_string()).collect();

        let naming = |named: usize| {
            let mut names = keys[..named].to_vec();
            names.extend((named < keys.len()).then(|| format!("{} more", keys.len() - named)));
            let noun = if keys.len() == 1 { "Key" } else { "Keys" };
            format!("{noun} {} changed partition: new records can overtake older ones.", words::list(&names))
        };
        let text = (1..=keys.len().min(6)).rev().map(naming).find(|it| it.len() <= WIDTH).unwrap_or_else(|| naming(1));
        Some(Step { at, event: None, part: format!("partition:{topic}-0"), text, tone: Tone::Plain })
    }

    /// Whether the consumer that retention overtook is still behind the log start offset.
    pub(super) fn is_overtaken(&self) -> bool {
        let Some((_, symptom @ Symptom::Overtaken { consumer, partition })) = self.symptoms().next() else {
            return false;
        };
        let recurs = self.later.iter().flat_map(|it| &it.symptoms).any(|(at, it)| *at <= self.view.at && it == symptom);
        let starts =
            self.view.nodes.iter().filter_map(|it| Some(self.view.replica(it.id, partition)?.log_start_offset));
        let deleted = 0..starts.max().unwrap_or(0);

        let mut positions = self
            .view
            .consumers()
            .filter(|it| it.id == *consumer && is_running(it.process))
            .flat_map(|it| &it.positions);
        !recurs && positions.any(|it| it.name == *partition && deleted.contains(&it.position))
    }
}

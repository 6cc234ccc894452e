//! One diagnosis of a cluster: its most serious problem, what led to it, and the harm to the application.

pub(crate) mod evidence;
mod health;
mod problem;

pub mod application;
mod clients;
pub mod directories;
pub(crate) mod groups;
mod harms;
pub(crate) mod lag;
pub mod security;
mod servers;
pub mod tiered;
pub mod trend;

mod why;

use lab_common::id::TopicPartition;
use lab_runtime::view::ClusterView;

pub use self::{
    evidence::Evidence,
    health::{Election, Health, Level},
    problem::Problem,
};
use crate::{
    cluster::{headlines, is_internal},
    narrative::{Harm, HarmKind, Narrative},
};

/// The state of a cluster and its clients at one instant, for the status line, the narration and "Why?".
#[derive(Clone, Debug, PartialEq)]
pub struct Diagnosis {
    pub health: Health,
    /// The current narratives, with the latest last.
    pub narratives: Vec<Narrative>,
    /// The total of each kind of harm since [`Evidence::since`].
    pub harms: Vec<Harm>,
    losing_election: Option<Election>,
}

impl Diagnosis {
    /// Diagnoses the cluster. The partition on screen, `focus`, has priority: its outage outranks other problems, and
    /// it is named first when several partitions are affected.
    pub fn of(view: &ClusterView, evidence: Evidence<'_>, focus: &TopicPartition) -> Self {
        let narratives = evidence.narratives.at(view, evidence.since, focus);
        let harms = evidence.narratives.harms(view, evidence.since);

        // The replicas agree again after a loss, which must not look as if nothing had happened.
        let mut health = health(view, evidence, focus);
        if health.level == Level::Healthy {
            health = harms::recent(view, &harms, &narratives).unwrap_or_else(|| harms::with_earlier(health, &harms));
        }
        Self { losing_election: harms::losing_election(&harms, evidence), health, narratives, harms }
    }

    /// Diagnoses a lesson's cluster, where a loss may be what the learner must work out. The narratives keep their text.
    pub fn without_harms(view: &ClusterView, evidence: Evidence<'_>, focus: &TopicPartition) -> Self {
        let mut narratives = evidence.narratives.at(view, evidence.since, focus);
        for narrative in &mut narratives {
            narrative.harms.clear();
        }
        Self { health: health(view, evidence, focus), narratives, harms: Vec::new(), losing_election: None }
    }

    /// Returns all that calls for an explanation, the most pressing first: recent harm, the problem of the status line,
    /// and earlier harm that lasts. The culprit of a harm is the client that it concerns.
    pub fn concerns(&self, view: &ClusterView) -> Vec<Health> {
        let mut concerns = Vec::new();
        let mut earlier = Vec::new();
        // The problem of the status line is the reason why writes are blocked.
        for harm in self.harms.iter().filter(|it| it.kind != HarmKind::Blocked) {
            let election = self.losing_election.filter(|_| harm.kind == HarmKind::Lost);
            let health = Health { culprit: harm.client, election, ..harms::problem(harm) };
            if harms::is_recent(view, harm, &self.narratives) {
                concerns.push(health);
            } else if harms::is_lasting(harm) {
                earlier.push(health);
            }
        }

        if !matches!(self.health.problem, Problem::None | Problem::Harm(_)) {
            concerns.push(self.health.clone());
        }
        concerns.append(&mut earlier);
        concerns
    }
}

fn health(view: &ClusterView, evidence: Evidence<'_>, focus: &TopicPartition) -> Health {
    if view.nodes.is_empty() {
        return Health::new(Problem::NotConnected, Level::Outage, "Not connected", "no node has reported its state");
    }

    let headlines = headlines(view);
    let has_topic = headlines.iter().any(|it| !is_internal(&it.partition));
    let cause = if has_topic { "all replicas are in sync" } else { "no topic exists yet" };
    let healthy = || Health::new(Problem::None, Level::Healthy, "Healthy", cause);

    // A problem of the cluster explains those of its clients, so they are named only if there is none.
    match servers::problem(view, &headlines, focus) {
        Some(health) if health.level != Level::Healthy => health,
        progress => clients::problem(view, &headlines, evidence).or(progress).unwrap_or_else(healthy),
    }
}

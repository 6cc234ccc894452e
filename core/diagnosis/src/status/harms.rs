//! The harm to the application, as a problem of the cluster.

use lab_common::text::count;
use lab_runtime::{trace::EventKind, view::ClusterView};

use super::{Election, Evidence, Health, Level, Problem};
use crate::narrative::{Harm, HarmKind, Narrative};

/// How long harm keeps a cluster from being called healthy.
const RECENT_MS: u64 = 20_000;

/// Reports harm that has just occurred, or that a repair has just revealed by truncating a log.
pub(super) fn recent(view: &ClusterView, totals: &[Harm], narratives: &[Narrative]) -> Option<Health> {
    totals.iter().find(|it| it.kind == HarmKind::Blocked || is_recent(view, it, narratives)).map(problem)
}

pub(super) fn is_recent(view: &ClusterView, total: &Harm, narratives: &[Narrative]) -> bool {
    let mut reported = narratives.iter().flat_map(|it| &it.harms).chain([total]);
    reported.any(|it| it.kind == total.kind && view.at.ms_since(it.at) < RECENT_MS)
}

/// Whether the application will never receive the records.
pub(super) fn is_lasting(harm: &Harm) -> bool {
    matches!(harm.kind, HarmKind::Lost | HarmKind::Skipped)
}

/// Returns the election behind the latest loss among `totals`.
pub(super) fn losing_election(totals: &[Harm], evidence: Evidence<'_>) -> Option<Election> {
    let loss = totals.iter().find(|it| it.kind == HarmKind::Lost)?;
    let (epoch, [previous, elected]) = evidence.narratives.losing_epoch(loss.at)?;

    let basis = evidence.events.iter().rev().find_map(|event| match &event.kind {
        EventKind::PartitionChanged { partition, leader_epoch, elected: Some(elected), .. }
            if Some(partition) == loss.partition.as_ref() && *leader_epoch == epoch =>
        {
            Some(elected.claim)
        }
        _ => None,
    });
    Some(Election { previous, elected, basis })
}

pub(super) fn problem(harm: &Harm) -> Health {
    let (level, cause) = match harm.kind {
        HarmKind::Lost => (Level::Degraded, "its replicas are in sync again"),
        HarmKind::Skipped => (Level::Degraded, "the log start offset passed a consumer's position"),
        HarmKind::ReadTwice => (Level::Degraded, "a consumer resumed from an earlier offset"),
        HarmKind::Aborted => (Level::Degraded, "the coordinator ended an open transaction"),
        HarmKind::Blocked => (Level::Outage, "no leader accepts the writes"),
    };
    let symptom = match harm.kind {
        HarmKind::Lost => format!("The cluster lost {}", count(harm.records, "acknowledged record")),
        _ => summary(harm),
    };
    let health = Health::new(Problem::Harm(harm.kind), level, symptom, cause);
    Health { partition: harm.partition.clone(), records: Some(harm.records), ..health }
}

/// Adds to a healthy status the records that the application will never receive.
pub(super) fn with_earlier(mut health: Health, totals: &[Harm]) -> Health {
    for harm in totals.iter().filter(|it| is_lasting(it)) {
        health.cause += &format!(". {} earlier", summary(harm));
    }
    health
}

fn summary(harm: &Harm) -> String {
    let (noun, fate) = match harm.kind {
        HarmKind::Lost => ("acknowledged record", "lost"),
        HarmKind::Skipped => ("record", "skipped"),
        HarmKind::ReadTwice => ("record", "read twice"),
        HarmKind::Aborted => ("record", "aborted"),
        HarmKind::Blocked => return "Writes are blocked".into(),
    };

    let bound = if harm.is_upper_bound { "Up to " } else { "" };
    format!("{bound}{} {} {fate}", count(harm.records, noun), if harm.records == 1 { "was" } else { "were" })
}

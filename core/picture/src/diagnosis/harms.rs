//! The harm to the application, in the status line of a cluster that has no other problem.

use lab_common::text::count;
use lab_runtime::view::ClusterView;

use super::{Health, Level, Problem};
use crate::narrative::{Harm, HarmKind, Narrative};

/// How long harm keeps a cluster from being called healthy.
const RECENT_MS: u64 = 20_000;

/// Reports harm that has just occurred, or that a repair has just revealed by truncating a log.
pub(super) fn recent(view: &ClusterView, totals: &[Harm], narratives: &[Narrative]) -> Option<Health> {
    let reported = narratives.iter().flat_map(|it| &it.harms).chain(totals);
    let is_recent = |kind| reported.clone().any(|it| it.kind == kind && view.at.ms_since(it.at) < RECENT_MS);
    let harm = totals.iter().find(|it| it.kind == HarmKind::Blocked || is_recent(it.kind))?;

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
    Some(Health { partition: harm.partition.clone(), ..Health::new(Problem::Harm(harm.kind), level, symptom, cause) })
}

/// Adds to a healthy status the records that the application will never receive.
pub(super) fn with_earlier(mut health: Health, totals: &[Harm]) -> Health {
    for harm in totals.iter().filter(|it| matches!(it.kind, HarmKind::Lost | HarmKind::Skipped)) {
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

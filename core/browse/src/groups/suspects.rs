//! Names the record that may block a group, and decides whether skipping it is offered.

use super::{
    Evidence, Finding, Others,
    diagnosis::{counted, number},
    evidence::Suspect,
};

const UNKNOWN: &str = "Kafka shows only offset commits, not the record on which a consumer is working.";

/// Returns the number of records between the group's offset and a suspect, by which partitions are ranked.
pub(super) fn distance(evidence: Option<&Evidence>) -> usize {
    match evidence {
        Some(Evidence { previous: Some(_), .. }) => 0,
        Some(Evidence { suspect: Some(_), before_suspect, .. }) => 1 + before_suspect,
        Some(_) | None => usize::MAX,
    }
}

/// Adds the record to look at to `finding`, and the reason before its advice.
pub(super) fn add(mut finding: Finding, evidence: &Evidence) -> Finding {
    let Some(next) = evidence.next else { return finding };
    let cause = match (&evidence.previous, &evidence.suspect) {
        // If the consumer is stuck on this one, any skip would drop records that it has never been given.
        (Some(previous), later) => {
            finding.record = Some(previous.offset);
            about_previous(previous, later.as_ref())
        }
        (None, Some(suspect)) if evidence.before_suspect == 0 => {
            assert_eq!(suspect.offset, next, "a skip without a count passes exactly one record");
            finding.record = Some(next);
            finding.can_skip = true;
            format!("The likely cause is the next record, which {}.", suspect.difference)
        }
        (None, Some(Suspect { offset, difference })) => {
            finding.record = Some(*offset);
            finding.others = Some(Others { from: next, count: evidence.before_suspect });
            format!(
                "A possible cause is the record at offset {}, which {difference}. Skipping it also skips the {} \
                 before it, which may never have been processed.",
                number(*offset),
                counted(evidence.before_suspect as i64, "record")
            )
        }
        (None, None) => {
            finding.record = Some(next);
            "No waiting record stands out from those around it. The consumer may be failing on a record before or \
             after its offset, or waiting for another system: its log will show which."
                .into()
        }
    };
    finding.advice = format!("{cause} {UNKNOWN} {}", finding.advice).trim_end().into();
    finding
}

fn about_previous(previous: &Suspect, later: Option<&Suspect>) -> String {
    let later = later.map(|it| format!(" The record at offset {} also stands out.", number(it.offset)));
    format!(
        "A possible cause is the record at offset {}, just before the committed offset, which {}. A consumer that \
         commits a record before processing it, as librdkafka does by default, may still be retrying it. A restart \
         then passes it without a reset.{}",
        number(previous.offset),
        previous.difference,
        later.unwrap_or_default()
    )
}

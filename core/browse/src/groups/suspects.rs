//! Names the record that may block a group, and decides whether skipping it is offered.
//!
//! Kafka does not know why a consumer has stopped, and the committed offset need not be that of the record on which it
//! fails. The server therefore compares up to 500 waiting records and the 20 before them. It names a record whose value
//! differs from nine in ten of the others: in its format, by being a tombstone, or in the presence or type of a
//! top-level JSON field. Fields are compared in values of up to 512 bytes. That record is a possible cause, and the
//! consumer's log is the proof. If a partition has no owner and no member was seen to rejoin, nothing suggests a crash,
//! so only the next record can be named.
//!
//! A consumer that never commits has an unknown position, so a skip is offered only in a crash loop. One that has
//! committed the last record and is stuck on it has no lag, and appears to keep up. A member of a classic group that
//! joins and crashes between two samples is not seen. A lag that consists only of transaction markers and aborted
//! records is not a stall, and the diagnosis says why it remains.

use lab_common::text::{counted, number};

use super::{Evidence, Finding, Others, evidence::Suspect};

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

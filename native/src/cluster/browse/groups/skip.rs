//! Computes the reset past a record, after counting the other records that it would pass.

use lab_browse::{
    groups::{Change, Plan},
    records::{MAX_RECORDS, Record, Seek, State},
};
use lab_client::tool::admin::ResetTarget;
use lab_common::id::TopicPartition;

use super::nearby;
use crate::{
    base::failure::{Failure, Outcome},
    client::groups::{
        self,
        reset::{self, Scope},
    },
    cluster::browse::Session,
};

/// The most entries of the log that one skip passes, including markers and aborted records.
const MAX_ENTRIES: usize = 20 * MAX_RECORDS;

/// Computes the reset past the record at offset `record`, or else the next one. Fails unless exactly `others` records
/// wait before it. Shifting by 1 would not do, because the group's offset may be that of a marker or a gap.
pub(super) fn plan(
    session: &mut Session,
    group: &str,
    scope: Scope<'_>,
    record: Option<i64>,
    others: usize,
) -> Outcome<Plan> {
    let (Some(topic), Some(partition)) = (scope.topic, scope.partition) else {
        return Err(Failure::usage("choose the partition in which to skip a record"));
    };
    let name = TopicPartition::new(topic, partition);
    let from = groups::offsets(&mut session.cluster, group)?.get(&name).copied();
    let (record, earlier) = find(session, &name, from, record)?;
    let waiting = earlier.iter().filter(|it| it.state.is_delivered()).count();
    if waiting != others {
        let records = if waiting == 1 { "record" } else { "records" };
        let cause = format!("skipping offset {record} of {name} would also skip {waiting} other {records}");
        return Err(Failure::usage(cause).next(format!("To do that, reset the group to offset {}.", record + 1)));
    }
    let mut plan = reset::plan(&mut session.cluster, group, scope, ResetTarget::Offset(record + 1))?;
    // The records were counted from `from`, and a relative plan is void once the group leaves the plan's offset.
    if !matches!(plan.changes[..], [Change { from: planned, to, .. }] if planned == from && to == record + 1) {
        return Err(Failure::usage(format!("the group or the log of {name} has just changed")).next("Try again."));
    }
    if others > 0 {
        let count = others + 1;
        plan.notes.push(format!("This skips {count} records, none of which may have been processed."));
    }
    if earlier.iter().any(|it| it.state == State::Aborted) {
        plan.notes.push("This also skips aborted records, which a read_uncommitted consumer would be given.".into());
    }
    Ok(Plan { is_relative: true, ..plan })
}

/// Returns the offset of the record to skip, and the entries before it from the group's offset `from` on. A group
/// without an offset may start as early as the log does.
fn find(
    session: &mut Session,
    name: &TopicPartition,
    from: Option<i64>,
    record: Option<i64>,
) -> Outcome<(i64, Vec<Record>)> {
    let missing = match (from, record) {
        (None, None) => Err(format!("the group has no offset in {name}. Enter the record's offset.")),
        (Some(from), Some(record)) if from > record => {
            Err(format!("the group is at offset {from} of {name}, and so is already past offset {record}"))
        }
        (_, Some(record)) => Ok(format!("{name} has no record at offset {record}")),
        (Some(from), None) => Ok(format!("no record was found in {name} from offset {from}")),
    };
    let missing = missing.map_err(Failure::usage)?;
    let is_reached = |it: &Record| record.map_or(it.state.is_delivered(), |record| it.offset >= record);
    let request = nearby::request(&name.topic, name.partition, from.map_or(Seek::Oldest, Seek::Offset), MAX_RECORDS);
    let mut entries =
        nearby::read_until(session, request, |all| all.len() >= MAX_ENTRIES || all.iter().any(is_reached))?;
    let Some(index) = entries.iter().position(is_reached) else {
        return Err(match entries.len() >= MAX_ENTRIES {
            true => Failure::usage(format!("a skip passes at most {MAX_ENTRIES} offsets")).next("Reset to an offset."),
            false => Failure::usage(missing),
        });
    };
    let Record { offset, state, .. } = entries[index];
    if state.is_marker() || record.is_some_and(|record| record != offset) {
        return Err(Failure::usage(missing));
    }
    entries.truncate(index);
    Ok((offset, entries))
}

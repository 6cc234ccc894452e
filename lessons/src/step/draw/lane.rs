//! The status of each record in a consumer, and the number of times that its group has processed it.

use lab_common::id::TopicPartition;
use lab_runtime::{
    trace::{EventKind, GroupEvent, PipelineEvent, Recovery, ShareOutcome},
    view::{ConsumerView, InTransaction},
};
use lab_sim::goal::{ObservedEvent, committed_offset};

use super::{Context, leader_log};
use crate::step::picture::{Axis, Body, Count, Lane, Participant, RecordStatus, RecordStatusKind, Tone};

/// The events of one consumer in the runs that a lane shows.
#[derive(Default)]
struct Runs<'a> {
    events: Vec<&'a ObservedEvent>,
    /// The event that ended the last of those runs.
    stop: Option<&'a ObservedEvent>,
    /// Whether the lane is for a run that has not begun.
    is_future: bool,
}

impl Context<'_> {
    pub(super) fn lane(
        &self,
        reader: &str,
        run: Option<usize>,
        partition: &TopicPartition,
        axis: Axis,
    ) -> (Participant, Body) {
        let consumer = self.view.consumers().find(|it| it.name == reader);
        let runs = self.runs(reader, consumer, run, partition);
        let mut statuses: Vec<RecordStatus> =
            (axis.first..axis.end).filter_map(|offset| self.status(&runs, consumer, partition, offset)).collect();
        let has_crashed = runs.stop.is_some_and(|stop| stop.kind != EventKind::StopAsked);
        if let Some(status) =
            statuses.iter_mut().find(|status| status.kind == RecordStatusKind::Held).filter(|_| has_crashed)
        {
            status.kind = RecordStatusKind::Crash;
            status.text = "Killed".into();
            // What it held in memory is gone.
            statuses.retain(|status| status.kind != RecordStatusKind::Held);
        }
        if !self.has_started && self.spec.is_prediction() && statuses.iter().all(|status| status.offset < axis.subject)
        {
            let unknown =
                |offset| RecordStatus { offset, key: None, kind: RecordStatusKind::Unknown, text: "?".into() };
            statuses.extend((axis.subject..axis.end).map(unknown));
        }
        let mut participant = self.participant(&format!("consumer:{reader}"));
        let (state, tone) = match consumer {
            _ if runs.is_future => ("Not running", Tone::Absent),
            _ if has_crashed => ("Crashed", Tone::Down),
            _ if runs.stop.is_some() => ("Stopped", Tone::Absent),
            Some(it) if participant.state.is_empty() && !it.positions.iter().any(|it| it.name == *partition) => {
                ("No partition", Tone::Plain)
            }
            _ => (participant.state.as_str(), participant.tone),
        };
        participant.state = state.to_owned();
        participant.tone = tone;
        (participant, Body::Lane(Lane { statuses, jump: None }))
    }

    /// Collects the events of `reader` on `partition`, in the run with the number `run` or in all. A run ends when the
    /// consumer is started again.
    fn runs(
        &self,
        reader: &str,
        consumer: Option<&ConsumerView>,
        run: Option<usize>,
        partition: &TopicPartition,
    ) -> Runs<'_> {
        let id = consumer.map(|it| it.id);
        let mut runs = Runs::default();
        let mut number = 1;
        let mut is_stopped = false;
        for event in self.events() {
            if event.kind == EventKind::Started && is_stopped && Some(event.node) == id {
                number += 1;
                is_stopped = false;
                runs.stop = runs.stop.filter(|_| run.is_some());
            } else if event.node_name == reader {
                let is_shown = run.is_none_or(|run| run == number);
                if event.stops_client(reader) {
                    is_stopped = true;
                    runs.stop = if is_shown { Some(event) } else { runs.stop };
                } else if is_shown && event.is_about(partition) {
                    runs.events.push(event);
                }
            }
        }
        runs.is_future = run.is_some_and(|run| run > number);
        runs
    }

    fn status(
        &self,
        runs: &Runs<'_>,
        consumer: Option<&ConsumerView>,
        partition: &TopicPartition,
        offset: i64,
    ) -> Option<RecordStatus> {
        let events = Vec::from_iter(runs.events.iter().copied().filter(|it| it.record(offset).is_some()));
        let latest = events.last()?;
        let observed_key = &latest.record(offset)?.key;
        let record = leader_log(self.view, partition)?.tail.iter().find(|record| record.offset == offset);
        // A read covers a range of offsets, of which some hold no record for the application.
        let is_marker = record.is_some_and(|it| it.transaction.is_marker());
        if is_marker
            || record.is_none() && observed_key.is_none()
            || record.is_none() && self.was_removed(partition, offset)
        {
            return None;
        }

        let count = |is_kind: fn(&EventKind) -> bool| events.iter().filter(|it| is_kind(&it.kind)).count();
        let reads = count(|it| matches!(it, EventKind::RecordsRead { .. }));
        let processed = count(|it| matches!(it, EventKind::RecordProcessed { .. }));
        let is_dropped = count(|it| matches!(it, EventKind::Pipeline(PipelineEvent::Dropped { .. }))) > 0;
        let recoveries = Vec::from_iter(events.iter().filter_map(|it| match &it.kind {
            EventKind::Pipeline(PipelineEvent::Failed { then, .. }) => Some(then),
            _ => None,
        }));

        let is_hidden = record.is_some_and(|it| it.transaction == InTransaction::Aborted)
            && consumer.is_some_and(|it| it.reads_committed);
        let is_instant = latest.is_instant_read() && recoveries.is_empty();
        let done = if is_instant { reads } else { processed };
        let is_repeated = done > 1 || events.iter().any(|it| self.repeats_processing(it));
        let is_busy =
            runs.stop.is_none() && consumer.and_then(|it| it.working_on.as_ref()) == Some(&(partition.clone(), offset));

        let (kind, text) = match recoveries.last() {
            _ if is_hidden => (RecordStatusKind::Passed, "Skipped".into()),
            _ if is_dropped => (RecordStatusKind::Passed, self.word("dropped", "Ignored")),
            Some(recovery) if done == 0 || !matches!(recovery, Recovery::Retry | Recovery::Stop) => {
                (RecordStatusKind::Failed, failure_text(recovery, recoveries.len()))
            }
            _ if is_repeated => (RecordStatusKind::Again, self.word("again", "Again")),
            _ if done > 0 => (RecordStatusKind::Done, self.word("done", if is_instant { "Read" } else { "Done" })),
            _ if is_busy => (RecordStatusKind::Busy, self.word("busy", "Working")),
            _ if runs.stop.is_some() => (RecordStatusKind::Held, "Not done".into()),
            _ => (RecordStatusKind::Held, self.word("held", "In memory")),
        };
        // A record that has been removed since is known only from its event.
        let key = record.map_or_else(|| observed_key.clone(), |record| record.key.clone());
        Some(RecordStatus { offset, key, kind, text })
    }

    /// Whether `event` is the processing of a record that the same group has processed before.
    fn repeats_processing(&self, event: &ObservedEvent) -> bool {
        let mut earlier = self.events().take_while(|it| it.number < event.number);
        matches!(event.kind, EventKind::RecordProcessed { .. })
            && earlier.any(|it| it.kind == event.kind && it.group == event.group)
    }

    /// Whether the record at `offset` was already gone at the step's premise.
    fn was_removed(&self, partition: &TopicPartition, offset: i64) -> bool {
        leader_log(&self.plan.opening.view, partition).is_some_and(|log| log.tail.iter().all(|it| it.offset != offset))
    }

    /// Draws the delivery state of each record in a share group (KIP-932).
    pub(super) fn shares(&self, group: &str, partition: &TopicPartition, axis: Axis) -> (Participant, Body) {
        let events = Vec::from_iter(self.events().filter(|it| it.is_about(partition)));
        let status = |offset: i64| events.iter().rev().find_map(|event| share_status(event, group, offset));
        let participant =
            Participant { part: format!("group:{group}"), name: format!("Group {group}"), ..Participant::default() };
        (participant, Body::Lane(Lane { statuses: (axis.first..axis.end).filter_map(status).collect(), jump: None }))
    }

    pub(super) fn tally(&self, group: &str, partition: &TopicPartition, axis: Axis) -> (Participant, Body) {
        let is_done =
            |it: &&ObservedEvent| matches!(it.kind, EventKind::RecordProcessed { .. }) || it.is_instant_read();
        let events = self.events().filter(is_done);
        let events = events.filter(|it| it.group.as_deref() == Some(group) && it.is_about(partition));
        let offsets: Vec<i64> = events.flat_map(|it| &it.records).map(|record| record.offset).collect();
        let committed = committed_offset(self.view, group, partition).unwrap_or_default();
        let is_in_progress = self.view.consumers().any(|it| {
            it.process != super::ProcessState::Down && it.group_id.as_deref() == Some(group) && it.unprocessed > 0
        });
        let end = leader_log(self.view, partition).map_or(0, |log| log.log_end_offset);
        let count = |offset: i64| {
            let times = offsets.iter().filter(|it| **it == offset).count();
            Count { offset, times, is_wrong: times > 1 || times == 0 && offset < committed && !is_in_progress }
        };
        let participant =
            Participant { part: "tally".into(), name: "Processed".into(), state: String::new(), tone: Tone::Plain };
        (participant, Body::Tally((axis.first..axis.end.min(end)).map(count).collect()))
    }
}

/// Returns the state in which `event` leaves the record at `offset`, if it is about that record in the share group `group`.
fn share_status(event: &ObservedEvent, group: &str, offset: i64) -> Option<RecordStatus> {
    let (records, outcome, is_archived) = match &event.kind {
        EventKind::Group(GroupEvent::Acquired { records, .. }) => (records, None, false),
        EventKind::Group(GroupEvent::Settled { records, outcome, archived }) => (records, Some(*outcome), *archived),
        _ => return None,
    };
    if records.group != group {
        return None;
    }

    let key = event.record(offset)?.key.clone();
    let member = event.member.clone()?;
    let (kind, text) = match outcome {
        Some(ShareOutcome::Accepted) => (RecordStatusKind::Done, member),
        _ if is_archived => (RecordStatusKind::Failed, "Archived".into()),
        None | Some(ShareOutcome::Renewed) => match records.delivery_count {
            ..=1 => (RecordStatusKind::Busy, member),
            delivery => (RecordStatusKind::Busy, format!("{member}, try {delivery}")),
        },
        Some(_) => (RecordStatusKind::Held, "Available".into()),
    };
    Some(RecordStatus { offset, key, kind, text })
}

fn failure_text(recovery: &Recovery, attempts: usize) -> String {
    match recovery {
        Recovery::DeadLetter(_) | Recovery::RetryTopic(_) => "Set aside".into(),
        Recovery::Skip => "Skipped".into(),
        _ if attempts > 1 => format!("Failed {attempts}×"),
        _ => "Failed".into(),
    }
}

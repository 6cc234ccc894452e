//! What a consumer did with each record, and how often its group has processed each.

use lab_common::id::TopicPartition;
use lab_runtime::view::{ConsumerView, InTransaction};
use lab_sim::goal::{Fact, Value, committed_offset};

use super::{Context, has, is_about, leader_log};
use crate::step::picture::{Axis, Body, Count, Lane, Participant, RecordStatus, RecordStatusKind, Tone};

/// The events of one consumer in the runs that a lane shows.
#[derive(Default)]
struct Runs<'a> {
    events: Vec<&'a Fact>,
    /// The event that ended the last of those runs.
    stop: Option<&'a Fact>,
    /// Whether the lane is for a run that has not begun.
    is_future: bool,
}

impl<'a> Context<'a> {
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
        let has_crashed = runs.stop.is_some_and(|stop| !stop.field("graceful").is_true());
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
    ) -> Runs<'a> {
        let id = consumer.map(|it| Value::from(it.id));
        let mut runs = Runs::default();
        let mut number = 1;
        let mut is_stopped = false;
        for event in self.progress.evidence.facts() {
            if event.name == "Started" && is_stopped && Some(event.field("node")) == id {
                number += 1;
                is_stopped = false;
                runs.stop = runs.stop.filter(|_| run.is_some());
            } else if has(event, "reader", reader) {
                let is_shown = run.is_none_or(|run| run == number);
                if event.name == "ConsumerStop" {
                    is_stopped = true;
                    runs.stop = if is_shown { Some(event) } else { runs.stop };
                } else if is_shown && is_about(event, partition) {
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
        let events: Vec<&Fact> =
            runs.events.iter().filter(|it| it.field("offset") == Value::Int(offset)).copied().collect();
        let named = |name: &'static str| events.iter().filter(move |event| event.name == name);
        let latest = events.last()?;
        let record = leader_log(self.view, partition)?.tail.iter().find(|record| record.offset == offset);
        // A read covers a range of offsets, of which some hold no record for the application.
        let is_marker = record.is_some_and(|it| it.transaction.is_marker());
        if is_marker
            || record.is_none() && latest.field("key").is_none()
            || record.is_none() && self.was_removed(partition, offset)
        {
            return None;
        }
        let is_hidden = record.is_some_and(|it| it.transaction == InTransaction::Aborted)
            && consumer.is_some_and(|it| it.reads_committed);
        // Instant processing has no event of its own.
        let is_instant = latest.field("processing_ms") == Value::Int(0) && named("Failed").next().is_none();
        let done = if is_instant { named("Delivered").count() } else { named("Processed").count() };
        let is_repeated = done > 1 || named("Processed").any(|it| it.field("times").as_int() > Some(1));
        let is_busy =
            runs.stop.is_none() && consumer.and_then(|it| it.working_on.as_ref()) == Some(&(partition.clone(), offset));
        let (kind, text) = match named("Failed").next_back() {
            _ if is_hidden => (RecordStatusKind::Passed, "Skipped".into()),
            _ if named("Dropped").next().is_some() => (RecordStatusKind::Passed, self.word("dropped", "Ignored")),
            Some(failure) if done == 0 || !has(failure, "then", "retry") && !has(failure, "then", "stop") => {
                (RecordStatusKind::Failed, failure_text(failure, named("Failed").count()))
            }
            _ if is_repeated => (RecordStatusKind::Again, self.word("again", "Again")),
            _ if done > 0 => (RecordStatusKind::Done, self.word("done", if is_instant { "Read" } else { "Done" })),
            _ if is_busy => (RecordStatusKind::Busy, self.word("busy", "Working")),
            _ if runs.stop.is_some() => (RecordStatusKind::Held, "Not done".into()),
            _ => (RecordStatusKind::Held, self.word("held", "In memory")),
        };
        // A record that has been removed since is known only from its event.
        let key = record.map_or_else(|| Some(latest.field("key").to_string()), |record| record.key.clone());
        Some(RecordStatus { offset, key, kind, text })
    }

    /// Whether the record at `offset` was already gone at the step's premise.
    fn was_removed(&self, partition: &TopicPartition, offset: i64) -> bool {
        leader_log(&self.plan.opening.view, partition).is_some_and(|log| log.tail.iter().all(|it| it.offset != offset))
    }

    /// Draws the delivery state of each record in a share group (KIP-932).
    pub(super) fn shares(&self, group: &str, partition: &TopicPartition, axis: Axis) -> (Participant, Body) {
        let events = self.progress.evidence.facts().iter().filter(|it| ["Acquired", "Settled"].contains(&it.name));
        let events: Vec<&Fact> = events.filter(|it| has(it, "group", group) && is_about(it, partition)).collect();
        let status = |offset: i64| {
            let latest = events.iter().rfind(|it| it.field("offset") == Value::Int(offset))?;
            let member = latest.field("member");
            let (kind, text) = match latest.field("delivery").as_int().unwrap_or_default() {
                _ if latest.field("archived").is_true() => (RecordStatusKind::Failed, "Archived".into()),
                _ if has(latest, "outcome", "accepted") => (RecordStatusKind::Done, member.to_string()),
                _ if latest.name == "Settled" && !has(latest, "outcome", "renewed") => {
                    (RecordStatusKind::Held, "Available".into())
                }
                ..=1 => (RecordStatusKind::Busy, member.to_string()),
                delivery => (RecordStatusKind::Busy, format!("{member}, try {delivery}")),
            };
            let key = Some(latest.field("key")).filter(|key| !key.is_none()).map(|key| key.to_string());
            Some(RecordStatus { offset, key, kind, text })
        };
        let participant =
            Participant { part: format!("group:{group}"), name: format!("Group {group}"), ..Participant::default() };
        (participant, Body::Lane(Lane { statuses: (axis.first..axis.end).filter_map(status).collect(), jump: None }))
    }

    pub(super) fn tally(&self, group: &str, partition: &TopicPartition, axis: Axis) -> (Participant, Body) {
        let is_done =
            |it: &&Fact| it.name == "Processed" || it.name == "Delivered" && it.field("processing_ms") == Value::Int(0);
        let events = self.progress.evidence.facts().iter().filter(is_done);
        let events = events.filter(|it| has(it, "group", group) && is_about(it, partition));
        let offsets: Vec<i64> = events.filter_map(|it| it.field("offset").as_int()).collect();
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

fn failure_text(failure: &Fact, attempts: usize) -> String {
    match failure.field("then").to_string().as_str() {
        "dead_letter" | "retry_topic" => "Set aside".into(),
        "skip" => "Skipped".into(),
        _ if attempts > 1 => format!("Failed {attempts}×"),
        _ => "Failed".into(),
    }
}

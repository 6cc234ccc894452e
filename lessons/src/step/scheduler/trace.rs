//! A step's events, each with what it sent and with the frame that brought it about.

use std::collections::BTreeMap;

use lab_common::id::EventId;
use lab_picture::activity::{Activity, Channel, Effects, Transfer};
use lab_runtime::{
    trace::{Event, EventKind, PipelineEvent},
    view::ExternalKind,
};

use crate::step::StepRun;

pub(super) struct Entry<'a> {
    pub event: &'a Event,
    pub effects: Effects,
    /// The frame whose content takes effect with the event, if that can still be drawn on its way.
    pub received: Option<Transfer>,
}

/// Returns an entry for each event from the premise to the ending.
pub(super) fn entries(run: &StepRun) -> Vec<Entry<'_>> {
    let mut activity = Activity::default();
    let mut entries: Vec<Entry<'_>> = Vec::new();
    // For each event, the index of the nearest `Sent` event in its chain of causes.
    let mut frames: BTreeMap<EventId, usize> = BTreeMap::new();

    // Links, roles and fetched records from before the premise still matter.
    for event in run.ending.world.events_since(0) {
        let frame = event.cause.and_then(|cause| frames.get(&cause).copied());
        let own = matches!(event.kind, EventKind::Sent(_)).then_some(entries.len());
        frames.extend(own.or(frame).map(|index| (event.id, index)));

        let received = match &event.kind {
            kind if kind.is_background() && !matches!(kind, EventKind::Pipeline(_)) => None,
            // A poll returns records from the consumer's buffer, whatever has caused the poll.
            EventKind::RecordsRead { partition, from, .. } => {
                let sent = entries.iter().rev().flat_map(|entry| &entry.effects.transfers);
                let mut reads = sent.filter(|it| it.channel == Channel::Read && it.receiver == event.node);
                reads.find(|it| it.partition.as_ref() == Some(partition) && it.offsets.start <= *from).cloned()
            }
            // An application takes a snapshot's rows one by one from the database's latest response.
            EventKind::Pipeline(PipelineEvent::RowRead { .. }) => entries
                .iter()
                .rev()
                .filter(|it| it.event.node == ExternalKind::Database.id())
                .find_map(|it| part_for(event, it)),
            _ => frame.and_then(|index| part_for(event, &entries[index])),
        };
        // A frame can wait in its receiver, and its sender or its link can fail meanwhile.
        let is_drawable = |it: &Transfer| {
            it.arrives_at == event.at || activity.is_running(it.sender) && activity.is_open(it.sender, it.receiver)
        };
        let received = received.filter(is_drawable).map(|transfer| Transfer { is_lost: false, ..transfer });
        entries.push(Entry { event, received, effects: activity.observe(event) });
    }

    entries.split_off(entries.len() - run.events().count())
}

/// Returns the part of the frame in `sent` that `event` is about, if the event's process received that frame.
fn part_for(event: &Event, sent: &Entry<'_>) -> Option<Transfer> {
    let EventKind::Sent(frame) = &sent.event.kind else { return None };
    let mut parts = sent.effects.transfers.iter();
    let part = parts.find(|part| part.partition.is_none() || part.partition.as_ref() == event.kind.partition());
    let whole = || Transfer::of_frame(sent.event.id, sent.event.at, frame);
    (frame.to == event.node && sent.event.at < event.at).then(|| part.cloned().unwrap_or_else(whole))
}

//! The numbered marks of a verdict. Each comes from an event of the outcome or from the cluster's state.

use std::{cmp::Reverse, ops::Range};

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_picture::place::{Place, Spot};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind, GroupEvent},
    view::{ClusterView, ProcessState},
};

use super::{QuestionPicture, frame::find};
use crate::{
    format::{markdown, scene::Part},
    questions::focus::Shown,
    step::{
        picture::{Body, Note, Picture, Tone},
        places,
    },
};

const MAX_MARKS: usize = 3;

#[derive(Clone, Debug)]
pub(super) struct Mark {
    at: Time,
    on: Target,
    text: String,
    tone: Tone,
    weight: Weight,
}

#[derive(Clone, Debug, PartialEq)]
enum Target {
    Node(NodeId),
    /// The log of the question's partition on this broker, and a record in it.
    Log(NodeId, Option<i64>),
    Part(Part),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Detail,
    Consequence,
    /// The fault or repair that the question describes. Only the first kind is marked, on each node that it hits.
    Action,
    Answer,
}

impl QuestionPicture {
    pub(super) fn find_marks(&self, events: &[Event], ending: &ClusterView) -> Vec<Mark> {
        let picture = self.draw(ending, true).picture;
        let drawn = |mut marks: Vec<Mark>| {
            marks.retain(|mark| self.place(&picture, ending, &mark.on).is_some());
            marks
        };
        let mut marks = drawn(self.stated_marks(ending));
        if marks.is_empty() {
            marks.extend(self.offset_mark(ending).or_else(|| self.probe_mark(events, ending)));
            marks.extend(events.iter().flat_map(|event| self.event_marks(event, ending)));
            marks = drawn(marks);
        }
        if marks.is_empty() {
            marks = drawn(self.state_marks(ending));
        }

        let mut kept: Vec<Mark> = Vec::new();
        for mark in marks {
            let repeats = |it: &Mark| match (it.weight, mark.weight) {
                (Weight::Action, Weight::Action) => it.text != mark.text || it.on == mark.on,
                _ => it.text == mark.text,
            };
            if !kept.iter().any(repeats) {
                kept.push(mark);
            }
        }
        kept.order_by_key(|mark| (Reverse(mark.weight), mark.at));
        kept.truncate(MAX_MARKS);
        kept.order_by_key(|mark| (mark.at, mark.weight == Weight::Answer));
        kept
    }

    pub(super) fn add_marks(&self, picture: &mut Picture, view: &ClusterView) {
        for (mark, number) in self.marks.iter().zip(1..) {
            let Some((row, item)) = self.place(picture, view, &mark.on) else { continue };
            let row = &mut picture.rows[row];
            let offset = if let Target::Log(_, offset) = mark.on { offset } else { None };
            row.notes.push(Note {
                number: Some(number),
                text: mark.text.clone(),
                tone: mark.tone,
                at: mark.at,
                offset: offset.filter(|it| row.axis.is_some_and(|axis| (axis.first..axis.end).contains(it))),
                last_offset: None,
                item,
                is_due: mark.at <= view.at,
            });
        }
    }

    /// Returns the index of the row that draws `target`, and the item within that row.
    fn place(&self, picture: &Picture, view: &ClusterView, target: &Target) -> Option<(usize, Option<String>)> {
        let log = || {
            let id = format!("log:{}", self.focus.partition.as_ref()?);
            picture.rows.iter().find(|row| row.id == id).map(|row| row.place(Spot::Whole))
        };
        let place = match target {
            Target::Node(id) => places::in_rows(picture, view, *id),
            Target::Log(broker, _) => log().or_else(|| places::in_rows(picture, view, *broker)),
            Target::Part(part) => {
                let mut drawn = picture.rows.iter().skip(1).flat_map(places::participants);
                let found = drawn.find(|(it, _)| part.matches(&Part::parse(&it.part))).map(|(_, place)| place);
                found.or_else(|| Some(picture.rows.get(1)?.place(Spot::Whole)))
            }
        };
        let Place::Row(id, spot) = place? else { return None };
        let index = picture.rows.iter().position(|row| row.id == id)?;
        let item = match (spot, &picture.rows[index].body) {
            (Spot::Item(part), Body::Group(_)) => part.split_once(':').map(|(_, name)| name.to_owned()),
            (Spot::Item(name), _) => Some(name),
            _ => None,
        };
        Some((index, item))
    }

    /// Returns the sentences with which a lesson supports its answer.
    fn stated_marks(&self, ending: &ClusterView) -> Vec<Mark> {
        let mark = |text: &String| Mark {
            at: ending.at,
            on: Target::Part(Part::first_in(text).unwrap_or_else(|| Part::parse(""))),
            text: markdown::unlinked(text),
            tone: Tone::Plain,
            weight: Weight::Answer,
        };
        self.question.evidence.iter().map(mark).collect()
    }

    /// Returns the offsets of the records that the question's script has written, on any replica.
    pub(super) fn probe_offsets(&self, view: &ClusterView) -> Option<Range<i64>> {
        let partition = self.focus.partition.as_ref()?;
        let value = format!("quiz-{}", self.premise.at.as_ms());
        let logs = view.nodes.iter().filter_map(|node| view.replica(node.id, partition));
        let records = logs.flat_map(|log| log.tail.iter().chain(&log.cut));
        let offsets = Vec::from_iter(records.filter(|record| record.value == value).map(|record| record.offset));
        Some(*offsets.iter().min()?..offsets.iter().max()? + 1)
    }

    /// Says what has become of the last of those records.
    fn probe_mark(&self, events: &[Event], ending: &ClusterView) -> Option<Mark> {
        let partition = self.focus.partition.as_ref()?;
        let offsets = self.probe_offsets(ending)?;
        let value = format!("quiz-{}", self.premise.at.as_ms());
        let leader = NodeId(find(ending, partition)?.leader);
        let log = ending.replica(leader, partition);
        let stored = log.and_then(|log| log.tail.iter().rfind(|record| record.value == value)).map(|it| it.offset);

        // After a truncation, another record can have the same offset, so the broker must have had this one.
        let had_it = |broker: i32, at: &Range<i64>| {
            let records =
                ending.replica(NodeId(broker), partition).into_iter().flat_map(|it| it.tail.iter().chain(&it.cut));
            records.filter(|record| record.value == value).any(|record| at.contains(&record.offset))
        };
        let acknowledger = events.iter().find_map(|event| match &event.kind {
            EventKind::BatchAcked { partition: own, leader, base_offset, records } if own == partition => {
                had_it(*leader, &(*base_offset..base_offset + i64::from(*records))).then_some(NodeId(*leader))
            }
            _ => None,
        });

        let is_readable = stored.zip(log).is_some_and(|(offset, log)| offset < log.high_watermark);
        let (text, tone) = match (acknowledger, stored) {
            (Some(_), Some(_)) if !self.shows(Shown::Producer) => return None,
            (Some(_), Some(_)) if is_readable => ("Acknowledged, and readable", Tone::Good),
            (Some(_), Some(_)) => ("Acknowledged, but not readable", Tone::Bad),
            (Some(_), None) if log.is_some() => ("Acknowledged, but the new leader lacks it", Tone::Bad),
            (Some(_), None) => ("Acknowledged, but unavailable", Tone::Bad),
            (None, _) => ("Stored, but not acknowledged", Tone::Bad),
        };
        let holder = || ending.nodes.iter().map(|node| node.id).find(|id| had_it(id.0, &offsets));
        let on = match stored {
            Some(offset) => Target::Log(leader, Some(offset)),
            None => Target::Log(acknowledger.or_else(holder)?, Some(offsets.end - 1)),
        };
        Some(Mark { at: ending.at, on, text: text.into(), tone, weight: Weight::Answer })
    }

    fn event_marks(&self, event: &Event, ending: &ClusterView) -> Vec<Mark> {
        let mark = |on, text: &str, tone, weight| Mark { at: event.at, on, text: text.into(), tone, weight };
        let action = |text| vec![mark(Target::Node(event.node), text, Tone::Plain, Weight::Action)];
        let result = |on, text: &str, tone| vec![mark(on, text, tone, Weight::Consequence)];
        let subject = self.focus.partition.as_ref();
        let is_subject = |partition: &TopicPartition| Some(partition) == subject;
        let leader = NodeId(subject.and_then(|it| find(ending, it)).map_or(-1, |it| it.leader));
        let is_group = |group: &String| Some(group) == self.focus.group.as_ref();

        match &event.kind {
            // A script may restart a client only to change its settings.
            EventKind::StopAsked | EventKind::Started if ending.node(event.node).is_none() => Vec::new(),
            EventKind::Killed => action("Crashes"),
            EventKind::PowerLost => action("Loses power"),
            EventKind::StopAsked => action("Shuts down"),
            EventKind::Started => action("Starts again"),
            EventKind::Paused => action("Freezes"),
            EventKind::Resumed => action("Resumes"),
            EventKind::QuorumLeaderElected { .. } => result(Target::Node(event.node), "Wins the election", Tone::Good),
            EventKind::PartitionChanged { partition, leader, previous_leader, isr, previous_isr, .. }
                if is_subject(partition) =>
            {
                let mut marks = match NodeId(*leader) {
                    _ if leader == previous_leader => Vec::new(),
                    NodeId(..0) => {
                        result(Target::Log(NodeId(*previous_leader), None), "No replica can take over", Tone::Bad)
                    }
                    elected => result(Target::Node(elected), "Elected as the leader", Tone::Good),
                };
                let changes = [(previous_isr, isr, "Leaves the ISR"), (isr, previous_isr, "Joins the ISR")];
                for (within, without, text) in changes.into_iter().filter(|_| leader == previous_leader) {
                    let moved = within.iter().filter(|id| !without.contains(id));
                    marks.extend(moved.map(|id| mark(Target::Node(*id), text, Tone::Plain, Weight::Consequence)));
                }
                marks
            }
            EventKind::AppendRefused { partition, error, .. } if is_subject(partition) => {
                let text = format!("Responds with `{}`", ErrorCode::from_code(*error).name());
                let is_expected = ErrorCode::from_code(*error).name().starts_with("NOT_ENOUGH");
                let weight = if is_expected { Weight::Answer } else { Weight::Detail };
                vec![mark(Target::Log(event.node, None), &text, Tone::Bad, weight)]
            }
            EventKind::Truncated { partition, from, to, .. } if is_subject(partition) && from != to => {
                result(Target::Node(event.node), "Truncates what the leader lacks", Tone::Bad)
            }
            EventKind::RetentionApplied { partition, to, .. } if is_subject(partition) && event.node == leader => {
                result(Target::Log(leader, Some(*to)), &format!("The log now starts at offset {to}"), Tone::Plain)
            }
            EventKind::LogCleaned { partition, removed: 1.., .. } if is_subject(partition) && event.node == leader => {
                result(Target::Log(leader, None), "The cleaner removes each key's older records", Tone::Plain)
            }
            EventKind::OffsetReset { partition, to, .. } if is_subject(partition) && self.shows(Shown::Committed) => {
                result(Target::Log(leader, Some(*to)), &format!("Resets to offset {to}"), Tone::Plain)
            }
            EventKind::PartitionsAssigned { group, partitions, .. } if is_group(group) => {
                let had_it = |it: &&TopicPartition| {
                    let before = self.premise.consumers().find(|it| it.id == event.node);
                    before.is_some_and(|before| before.positions.iter().any(|own| own.name == **it))
                };
                let gained = partitions.iter().filter(|it| is_subject(it) && !had_it(it));
                gained
                    .flat_map(|it| result(Target::Node(event.node), &format!("Takes over {it}"), Tone::Good))
                    .collect()
            }
            EventKind::Group(GroupEvent::Acquired { records, .. })
                if is_group(&records.group) && is_subject(&records.partition) && records.delivery_count > 1 =>
            {
                let text = format!("Delivered again, to {}", records.client);
                result(Target::Log(leader, Some(records.first)), &text, Tone::Plain)
            }
            EventKind::Group(GroupEvent::Settled { records, archived: true, .. })
                if is_group(&records.group) && is_subject(&records.partition) =>
            {
                let text = format!("Archived after delivery {}", records.delivery_count);
                vec![mark(Target::Log(leader, Some(records.first)), &text, Tone::Bad, Weight::Answer)]
            }
            _ => Vec::new(),
        }
    }

    /// Marks the offset that is the question's key.
    fn offset_mark(&self, ending: &ClusterView) -> Option<Mark> {
        let partition = find(ending, self.focus.partition.as_ref()?)?;
        let key = self.question.options.iter().find(|option| option.right)?;
        let offset: i64 = key.text.strip_prefix("Offset ")?.parse().ok()?;
        let on = Target::Log(NodeId(partition.leader), Some(offset));
        let text = format!("The answer: offset {offset}");
        Some(Mark { at: ending.at, on, text, tone: Tone::Good, weight: Weight::Answer })
    }

    /// Marks the replicas that decide a question about the present.
    fn state_marks(&self, view: &ClusterView) -> Vec<Mark> {
        let mark =
            |on, text: &str, tone| Mark { at: self.premise.at, on, text: text.into(), tone, weight: Weight::Answer };
        let partition = self.focus.partition.as_ref().and_then(|name| find(view, name));
        let Some(partition) = partition.filter(|_| self.shows(Shown::Replicas)) else { return Vec::new() };
        let leader = NodeId(partition.leader);
        let is_unaware = view.replica(leader, &partition.name).is_some_and(|log| !log.is_leader);

        let is_below = (partition.isr.len() as i32) < partition.min_insync_replicas;
        let of_replica = |id: &NodeId| {
            let runs = places::state(view, *id) == Some(ProcessState::Alive);
            let is_cut =
                view.links.iter().any(|it| it.cut && [it.a, it.b].iter().all(|end| [*id, leader].contains(end)));
            let (text, tone) = match (*id == leader, partition.isr.contains(id)) {
                (true, _) if !runs => ("Not responding, but still the leader", Tone::Bad),
                (true, _) if is_unaware => ("Elected, but has not learned of it yet", Tone::Bad),
                (true, _) if is_below => ("Its ISR is below `min.insync.replicas`", Tone::Bad),
                (false, true) if !runs || is_cut => ("Still in the ISR, so `acks=all` waits for it", Tone::Bad),
                (false, false) if leader.0 >= 0 && !is_unaware => {
                    ("Outside the ISR, so no write waits for it", Tone::Plain)
                }
                (false, false) if partition.elr.contains(id) => ("Eligible to lead", Tone::Plain),
                _ => return None,
            };
            Some(mark(Target::Node(*id), text, tone))
        };
        partition.replicas.iter().filter_map(of_replica).collect()
    }
}

//! The flights in a row that is a scene. They name the scene's parts, and the scene lays them on its own wires.

mod gate;
mod machine;

use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::{Flight, Focus},
    place::Place,
};
use lab_runtime::trace::{EventKind, PipelineEvent, RecordPreview, TieredChange};

use super::{
    PendingFlight,
    ends::{ScheduleInput, tile_of},
    records::carrying,
    trace::Entry,
};
use crate::{
    format::scene::{Part, Scene},
    step::{MAX_COLUMNS, picture::Tone, plan::Source},
};

/// The most records in a response that is routine. With more, its receiver is catching up.
const ROUTINE_RECORDS: i64 = 2;

impl ScheduleInput<'_> {
    pub(super) fn add_scene(&self, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        let Some(scene) = self.run.plan.rows.iter().find_map(|row| match row.source {
            Source::Scene(scene) => Some(scene),
            _ => None,
        }) else {
            return;
        };

        let arrived = match scene {
            Scene::Gate if self.highlights("tap") => self.on_tapped_wire(entry, pending_flights),
            Scene::Gate if self.highlights("authorizer") => self.at_authorizer(entry, pending_flights),
            Scene::Machine if self.highlights("copies") => self.copies(entry),
            Scene::Machine if self.highlights("record") => self.between_caches(entry),
            _ => {
                self.add_traffic(scene, entry, pending_flights);
                self.between_parts(scene, entry)
            }
        };
        // A join's result leaves once its match can be seen.
        let pending = if matches!(entry.event.kind, EventKind::Pipeline(PipelineEvent::Joined { .. })) {
            PendingFlight::at
        } else {
            PendingFlight::before
        };
        pending_flights.extend(arrived.into_iter().flatten().map(|flight| pending(entry.event.at, flight)));
    }

    fn highlights(&self, kind: &str) -> bool {
        let mut parts = self.lesson.steps[self.run.step].scene.iter().flat_map(|scene| &scene.highlight);
        parts.any(|part| Part::parse(part).kind == kind)
    }

    /// Adds the frames that the event of `entry` sends. Where the scene's subject is not the traffic, they are routine.
    fn add_traffic(&self, scene: Scene, entry: &Entry<'_>, pending_flights: &mut Vec<PendingFlight>) {
        let focus = Focus::of_scene(scene, &self.about);
        for transfer in entry.effects.transfers.iter().filter(|it| !it.is_lost) {
            let is_routine = transfer.offsets.end - transfer.offsets.start <= ROUTINE_RECORDS;
            let is_pulse = scene == Scene::Gate || matches!(scene, Scene::Tiered | Scene::Directories) && is_routine;
            let flight = match scene {
                Scene::Directories if transfer.channel != Channel::Acknowledge => self.to_replica(transfer),
                _ => focus.includes(transfer).then(|| Flight::on_map(transfer.clone())),
            };
            pending_flights.extend(
                flight.map(|flight| PendingFlight::at(self.last_on_wire(transfer), Flight { is_pulse, ..flight })),
            );
        }
    }

    /// Returns the flight of a write to the scene's partition, of its replication, or of its acknowledgement.
    fn to_replica(&self, transfer: &Transfer) -> Option<Flight> {
        transfer.partition.as_ref().filter(|partition| **partition == self.about)?;
        let [sender, receiver] = [transfer.sender, transfer.receiver].map(|id| format!("broker:{id}"));
        match transfer.channel {
            Channel::Write => Some(between(transfer.clone(), "producer", &receiver)),
            Channel::Replicate => Some(between(transfer.clone(), &sender, &receiver)),
            Channel::Acknowledge => Some(between(transfer.clone(), &sender, "producer")),
            _ => None,
        }
    }

    /// Returns a transfer for each record that the event of `entry` appends or reads.
    fn arrived_records(&self, entry: &Entry<'_>) -> Option<Vec<Transfer>> {
        let frame = entry.received.as_ref()?;
        let (partition, broker, offsets) = match &entry.event.kind {
            EventKind::RecordsRead { partition, from, to } => (partition, frame.sender, *from..=*to),
            EventKind::Appended { partition, base_offset, last_offset, .. }
                if frame.partition.as_ref() == Some(partition) =>
            {
                (partition, frame.receiver, *base_offset..=*last_offset)
            }
            _ => return None,
        };
        let tiles =
            offsets.take(MAX_COLUMNS as usize).filter_map(|it| self.stored(entry.event.at, partition, broker, it));
        Some(tiles.map(|tile| carrying(frame, tile)).collect())
    }

    fn records_between(&self, entry: &Entry<'_>, from: &str, to: &str) -> Option<Vec<Flight>> {
        Some(self.arrived_records(entry)?.into_iter().map(|record| between(record, from, to)).collect())
    }

    /// Returns what has come from one part of `scene` to another with the event of `entry`.
    fn between_parts(&self, scene: Scene, entry: &Entry<'_>) -> Option<Vec<Flight>> {
        let event = entry.event;
        let view = &self.after(event.at).view;
        let joins = |topic: &String| {
            let mut joins = view.applications().filter_map(|it| Some((it, it.topology.as_ref()?.join.as_ref()?)));
            let ends = [Some(event.node), entry.received.as_ref().map(|frame| frame.sender)];
            joins.any(|(it, join)| {
                ends.contains(&Some(it.consumer.id)) && (join.right == *topic || join.left.contains(topic))
            })
        };
        match (scene, &event.kind) {
            (Scene::Join, EventKind::RecordsRead { partition, .. }) if !joins(&partition.topic) => None,
            (Scene::Join | Scene::Windows | Scene::Transaction, EventKind::RecordsRead { partition, .. }) => {
                self.records_between(entry, &format!("partition:{partition}"), &format!("reader:{}", event.node))
            }
            // An application that writes to its own input repartitions it.
            (Scene::Join, EventKind::Appended { partition, as_leader: true, .. }) if joins(&partition.topic) => {
                self.records_between(entry, "partitioner", &format!("partition:{partition}"))
            }
            (Scene::Join, EventKind::Pipeline(PipelineEvent::Joined { key, left, right })) => {
                let value = format!("{left} + {}", right.as_deref().unwrap_or("null"));
                let tile = tile_of(&RecordPreview { key: Some(key.clone()), value: Some(value) });
                let result = Transfer::of_event(event, Channel::Handover, Content::Tile(tile));
                Some(vec![between(result, &format!("reader:{}", event.node), "output")])
            }
            (Scene::Mirror, EventKind::Appended { partition, base_offset, as_leader: true, .. }) => {
                view.mirror.as_ref()?.partitions.iter().find(|mirrored| mirrored.remote_name() == *partition)?;
                let copy = labelled(entry.received.as_ref()?, &format!("Copy to offset {base_offset}"), Tone::Leader);
                Some(vec![between(copy, "mirror", "cluster:backup")])
            }
            (Scene::Tiered, EventKind::Tiered(tiered)) => {
                let broker = &*format!("broker:{}", event.node);
                let (what, offset, from, to) = match tiered.change {
                    TieredChange::CopyFinished { start_offset, .. } => ("Segment", start_offset, broker, "remote-tier"),
                    TieredChange::Read { offset, .. } => ("Records", offset, "remote-tier", broker),
                    _ => return None,
                };
                let content = Content::message(format!("{what} from {offset}"), Tone::Leader);
                let transfer =
                    Transfer { offsets: offset..offset, ..Transfer::of_event(event, Channel::External, content) };
                Some(vec![between(transfer, from, to)])
            }
            _ => None,
        }
    }
}

fn between(transfer: Transfer, from: &str, to: &str) -> Flight {
    Flight::new(transfer, Place::Part(from.into()), Place::Part(to.into()))
}

fn labelled(frame: &Transfer, text: &str, tone: Tone) -> Transfer {
    Transfer { content: Content::message(text.to_owned(), tone), ..frame.clone() }
}

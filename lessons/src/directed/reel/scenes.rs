//! The flights in a row that is a scene.

use lab_picture::{
    activity::{Channel, Content, Transfer},
    frame::{Flight, Focus},
    place::Place,
};
use lab_runtime::trace::{EventKind, PipelineEvent, RecordPreview, TieredChange};

use super::{
    Cue,
    ends::{Context, tile_of},
    records::carrying,
    trace::Entry,
};
use crate::{
    Scene,
    directed::{MAX_COLUMNS, picture::Tone, plan::Source},
};

impl Context<'_> {
    pub(super) fn add_scene(&self, entry: &Entry<'_>, cues: &mut Vec<Cue>) {
        let Some(scene) = self.take.plan.rows.iter().find_map(|row| match row.source {
            Source::Scene(scene) => Some(scene),
            _ => None,
        }) else {
            return;
        };

        // The scene lays the wires of these frames itself. Where its subject is not the traffic, they are routine.
        let focus = Focus::of_scene(scene, &self.about);
        for transfer in entry.effects.transfers.iter().filter(|it| focus.includes(it) && !it.is_lost) {
            let flight =
                Flight { is_pulse: matches!(scene, Scene::Gate | Scene::Tiered), ..Flight::on_map(transfer.clone()) };
            cues.push(Cue::at(self.last_on_wire(transfer), flight));
        }

        if let Some((transfers, [from, to])) = self.between_parts(scene, entry) {
            let flight = |transfer| Flight::new(transfer, Place::Part(from.clone()), Place::Part(to.clone()));
            cues.extend(transfers.into_iter().map(|transfer| Cue::before(entry.event.at, flight(transfer))));
        }
    }

    /// Returns what has come from one part of `scene` to another with the event of `entry`, and those parts.
    fn between_parts(&self, scene: Scene, entry: &Entry<'_>) -> Option<(Vec<Transfer>, [String; 2])> {
        let event = entry.event;
        let view = &self.after(event.at).view;
        let application =
            || view.consumers().find(|it| it.id == event.node).map(|it| format!("application:{}", it.name));
        match (scene, &event.kind) {
            (Scene::Join | Scene::Windows, EventKind::RecordsRead { partition, from, to }) => {
                let frame = entry.received.as_ref()?;
                let offsets = (*from..=*to).take(MAX_COLUMNS as usize);
                let tiles = offsets.filter_map(|offset| self.stored(event.at, partition, frame.sender, offset));
                Some((
                    tiles.map(|tile| carrying(frame, tile)).collect(),
                    [format!("topic:{}", partition.topic), application()?],
                ))
            }
            (Scene::Join, EventKind::Pipeline(PipelineEvent::Joined { key, left, .. })) => {
                let tile = tile_of(&RecordPreview { key: Some(key.clone()), value: Some(left.clone()) });
                Some((
                    vec![Transfer::of_event(event, Channel::Handover, Content::Tile(tile))],
                    [application()?, "output".into()],
                ))
            }
            (Scene::Mirror, EventKind::Appended { partition, base_offset, as_leader: true, .. }) => {
                view.mirror.as_ref()?.partitions.iter().find(|mirrored| mirrored.remote_name() == *partition)?;
                let content = Content::message(format!("Copy to offset {base_offset}"), Tone::Leader);
                let copy = Transfer { content, ..entry.received.clone()? };
                Some((vec![copy], ["cluster:primary".into(), "cluster:backup".into()]))
            }
            (Scene::Tiered, EventKind::Tiered(tiered)) => {
                let [broker, remote] = [format!("broker:{}", event.node), "remote-tier".into()];
                let (text, parts) = match tiered.change {
                    TieredChange::CopyFinished { start_offset, .. } => {
                        (format!("Segment from {start_offset}"), [broker, remote])
                    }
                    TieredChange::Read { offset, .. } => (format!("Records from {offset}"), [remote, broker]),
                    _ => return None,
                };
                Some((vec![Transfer::of_event(event, Channel::External, Content::message(text, Tone::Leader))], parts))
            }
            _ => None,
        }
    }
}

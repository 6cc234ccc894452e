//! The records that the actors of a system in tiers hold: those that the writer sends, and those that a reader received.

use lab_runtime::{
    trace::{EventKind, PipelineEvent},
    view::Wiring,
};
use lab_sim::goal::ObservedEvent;

use crate::{
    step,
    step::{
        RowKind,
        draw::{Context, leader_log},
        marks,
        picture::{Tile, TileKind},
        tiers::TiersOutline,
    },
};

impl Context<'_> {
    /// Returns the writer's records, and how many of them it has sent.
    pub(super) fn outbox(&self, outline: &TiersOutline) -> (Vec<Tile>, usize) {
        let declared = self.declared_tray(outline, &outline.writer);
        let tray = declared.or_else(|| self.sends(outline).pop()).unwrap_or_default();
        if let Some(service) = self.service(&outline.writer).filter(|_| !self.spec.is_on_request) {
            let stored = outline.logs.iter().filter_map(|(partition, _)| leader_log(self.view, partition));
            let stored = stored.map(|log| log.log_end_offset as u64).reduce(u64::saturating_add);
            let sent = tray.len().min(service.processed.min(stored.unwrap_or(u64::MAX)) as usize);
            return (tray, sent);
        }

        // Behind a serializer, the value is no longer the one that was written in the lesson.
        let is_new = self.spec.lines.iter().any(|line| self.record_of(outline, line).is_some());
        let since = if is_new { self.plan.opening.since } else { 0 };
        let produced = Vec::from_iter(ObservedEvent::since(&self.progress.evidence, since).filter_map(produced_tile));
        let is_sent = |tile: &&Tile| {
            produced.iter().any(|it| it.key == tile.key && (outline.has_registry || it.value == tile.value))
        };
        let sent = tray.iter().take_while(is_sent).count();
        (tray, sent)
    }

    /// Returns the records that the lesson's lines have the writer send up to this step, in one list for each step's
    /// `prepare` and `do`. They are known before a prediction, and on a live cluster.
    pub(super) fn sends(&self, outline: &TiersOutline) -> Vec<Vec<Tile>> {
        if self.spec.is_on_request {
            let own = self.plan.events(self.progress).filter(|it| it.node_name == outline.writer);
            return vec![own.filter_map(produced_tile).collect()];
        }

        // A free step has a cluster of its own.
        let earlier = self.lesson.steps[..self.plan.opening.step].iter().filter_map(step::of);
        let steps = earlier.filter(|it| it.play.is_none() && self.spec.play.is_none()).chain([self.spec]);
        let records = |lines: &Vec<String>| Vec::from_iter(lines.iter().filter_map(|it| self.record_of(outline, it)));
        steps.flat_map(|it| [&it.prepare, &it.lines]).map(records).filter(|records| !records.is_empty()).collect()
    }

    /// Returns the record that `line` sends, if it is a `produce` line for the writer.
    fn record_of(&self, outline: &TiersOutline, line: &str) -> Option<Tile> {
        let line = self.plan.opening.variables.fill(line.strip_prefix("produce ")?);
        let option = |name: &str| line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        let target = line.split(' ').next()?;

        let is_drawn = outline.logs.iter().any(|(partition, _)| partition.topic == target);
        let is_own = target == outline.writer || is_drawn && option("producer").is_none_or(|it| it == outline.writer);
        is_own.then_some(record(option("key").map(String::from), option("value")?))
    }

    /// Returns the records that `reader` has received: all of the only log, or those of the step from several logs.
    pub(super) fn inbox(&self, outline: &TiersOutline, reader: &str) -> Vec<Tile> {
        if let Some(tray) = self.declared_tray(outline, reader) {
            return tray;
        }
        if let Some(service) = self.service(reader).filter(|it| it.wiring == Wiring::Direct) {
            return service.latest.iter().map(|row| record(Some(row.key.clone()), &row.value)).collect();
        }

        let since = if outline.logs.len() == 1 { 0 } else { self.plan.opening.since };
        let mut received = Vec::new();
        for event in ObservedEvent::since(&self.progress.evidence, since).filter(|it| it.node_name == reader) {
            let EventKind::RecordsRead { partition, .. } = &event.kind else { continue };
            if outline.logs.iter().any(|(drawn, _)| drawn == partition) {
                for place in event.records.iter().map(|record| (partition, record.offset)) {
                    if !received.contains(&place) {
                        received.push(place);
                    }
                }
            }
        }

        let tile = |(partition, offset)| {
            let tile = marks::tile(leader_log(self.view, partition)?, None, offset)?;
            let own = self.events().filter(|it| it.node_name == reader && it.is_about(partition));
            let mut kinds = own.filter(|it| it.record(offset).is_some()).map(|it| &it.kind);
            // Where schemas are the subject, a record counts only once it has been decoded.
            let kind = match () {
                () if !outline.has_registry
                    || kinds.clone().any(|it| matches!(it, EventKind::RecordProcessed { .. })) =>
                {
                    tile.kind
                }
                () if kinds.any(|it| matches!(it, EventKind::Pipeline(PipelineEvent::Failed { .. }))) => {
                    TileKind::Wrong
                }
                () => TileKind::Open,
            };
            Some(Tile { kind, ..tile })
        };
        received.into_iter().filter_map(tile).collect()
    }

    fn declared_tray(&self, outline: &TiersOutline, actor: &str) -> Option<Vec<Tile>> {
        let (_, row) = outline.shelves.iter().find(|(owner, _)| owner == actor)?;
        let RowKind::Shelf { keys, values, bad, .. } = &self.spec.rows[*row].kind else { return None };
        Some(self.shelf(keys.as_ref(), values, bad.as_ref()).tiles)
    }
}

fn record(key: Option<String>, value: &str) -> Tile {
    Tile { offset: -1, key, value: marks::shortened(value), kind: TileKind::Record }
}

/// Returns the record that a producer has buffered in `event`.
fn produced_tile(event: &ObservedEvent) -> Option<Tile> {
    let EventKind::RecordBuffered { key, value, .. } = &event.kind else { return None };
    Some(record(key.clone(), value.as_deref().unwrap_or("none")))
}

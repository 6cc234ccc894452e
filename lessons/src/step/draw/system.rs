//! The row that draws applications, topics and tables with their wires.

use lab_common::id::TopicPartition;
use lab_picture::system::{Contents, DataStore, Source, System};

use super::{Context, leader_log};
use crate::step::{marks, picture::Body};

impl Context<'_> {
    pub(super) fn system(&self, chosen: &[String]) -> Body {
        let history = &self.plan.opening.system;
        let seen = self.progress.evidence.seen();
        let events = Vec::from_iter(history.events.iter().take_while(|(number, _)| *number < seen).map(|it| &it.1));
        let labels = &self.lesson.labels;
        let mut system =
            System::of(&Source { view: self.view, events: &events, labels, chosen, planned_writes: &history.writes });

        for actor in &mut system.actors {
            let computed = actor.participant.state.clone();
            self.rename(&mut actor.participant, &actor.name);
            // The lesson's line describes an actor that works as usual.
            if !computed.is_empty() {
                actor.participant.state = computed;
            }
            actor.tables.iter_mut().for_each(|table| self.rename(&mut table.participant, &table.name));
        }
        for data_store in &mut system.data_stores {
            self.rename(&mut data_store.participant, &data_store.name);
            if let Contents::Rows(table) = &mut data_store.contents {
                table.participant = data_store.participant.clone();
            }
        }
        for partition in self.view.headline().into_iter().map(|it| it.partition.name) {
            if let Some(data_store) = system.data_stores.iter_mut().find(|it| it.name == partition.to_string()) {
                self.mark_data_store(data_store, &partition);
            }
        }
        Body::System(system.into())
    }

    /// Adds the step's pins, and its `stamp` in place of the word on each record's delivery.
    fn mark_data_store(&self, data_store: &mut DataStore, partition: &TopicPartition) {
        data_store.pins =
            self.spec.pins.iter().enumerate().filter_map(|(id, pin)| self.pin(id, pin, partition)).collect();

        let (Contents::Records(records, _), Some(kind)) = (&mut data_store.contents, &self.spec.stamp) else {
            return;
        };
        for stamp in leader_log(self.view, partition).into_iter().flat_map(|log| marks::stamps(log, kind)) {
            let stamped = records.iter_mut().filter(|it| (stamp.first..=stamp.last).contains(&it.tile.offset));
            stamped.for_each(|record| record.remark.clone_from(&stamp.text));
        }
    }
}

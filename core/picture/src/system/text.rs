//! A system in words, for screen readers and for the lesson check.

use lab_runtime::view::ClusterView;

use super::{Actor, Contents, DataStore, System, Table};
use crate::rows::Participant;

impl System {
    /// Describes each part and each wire.
    pub fn marks(&self) -> Vec<String> {
        let title =
            |name: &str| self.participants().into_iter().find(|(it, _)| *it == name).map(|(_, it)| it.name.clone());
        let wires = self.wires.iter().filter(|wire| !wire.is_idle);
        let wires = wires.filter_map(|wire| Some(format!("From {} to {}", title(&wire.from)?, title(&wire.to)?)));
        self.actors.iter().map(actor).chain(self.data_stores.iter().map(data_store)).chain(wires).collect()
    }

    /// Returns everything that a callout can point to, by its name.
    pub fn participants(&self) -> Vec<(&str, &Participant)> {
        let mut participants = Vec::new();
        for actor in &self.actors {
            participants.push((actor.name.as_str(), &actor.participant));
            participants.extend(actor.tables.iter().map(|table| (table.name.as_str(), &table.participant)));
        }
        participants
            .extend(self.data_stores.iter().map(|data_store| (data_store.name.as_str(), &data_store.participant)));
        participants
    }

    /// Returns the names by which a lesson's text can link to the parts, such as `table:orders`.
    pub fn parts(&self) -> Vec<String> {
        let mut parts =
            Vec::from_iter(self.participants().into_iter().map(|(_, participant)| participant.part.clone()));
        for (_, client) in self.actors.iter().flat_map(|actor| &actor.clients) {
            parts.extend(["application", "consumer", "producer"].map(|kind| format!("{kind}:{client}")));
        }
        parts.extend(self.data_stores.iter().flat_map(|data_store| &data_store.pins).map(|pin| pin.part.to_owned()));
        parts
    }

    /// Whether the cluster has a client, a topic, a partition, a table or a queue with this `name`.
    pub fn can_draw(view: &ClusterView, name: &str) -> bool {
        let mut partitions = view.headline().into_iter().map(|it| it.partition.name);
        view.clients.iter().any(|client| client.who().name == name)
            || partitions.any(|it| it.topic == name || it.to_string() == name)
            || view.externals.iter().flat_map(|it| &it.tables).any(|table| table.name == name)
            || view.externals.iter().flat_map(|it| &it.queues).any(|queue| queue.name == name)
    }
}

fn actor(actor: &Actor) -> String {
    let mut texts = vec![actor.participant.to_string()];
    texts.extend(actor.work.iter().map(|work| format!("{}: {}", work.input, work.text)));
    texts.extend(actor.stages.iter().map(|it| format!("{} {}", it.name, it.value.as_deref().unwrap_or_default())));
    texts.extend(actor.tables.iter().map(table));
    texts.join(". ")
}

fn data_store(data_store: &DataStore) -> String {
    match &data_store.contents {
        Contents::Rows(rows) => table(rows),
        Contents::Records(records, _) => {
            let records = records.iter().map(|it| format!("{} {}", it.tile, it.remark).trim_end().to_owned());
            list(
                &data_store.participant,
                &Vec::from_iter(records.chain(data_store.pins.iter().map(|pin| pin.text.clone()))),
            )
        }
    }
}

fn table(table: &Table) -> String {
    let rows = table.rows.iter();
    let rows = rows.map(|row| format!("{} {}{}", row.key, row.value, if row.is_duplicate { " again" } else { "" }));
    list(&table.participant, &Vec::from_iter(rows))
}

fn list(participant: &Participant, items: &[String]) -> String {
    if items.is_empty() { format!("{participant} is empty") } else { format!("{participant} has {}", items.join(", ")) }
}

//! A system in words, for screen readers and for the lesson check.

use lab_runtime::view::ClusterView;

use super::{Actor, Contents, Station, System, Table};
use crate::rows::Party;

impl System {
    /// Describes each part and each wire.
    pub fn marks(&self) -> Vec<String> {
        let title = |name: &str| self.parties().into_iter().find(|(it, _)| *it == name).map(|(_, it)| it.name.clone());
        let wires = self.wires.iter().filter(|wire| !wire.is_idle);
        let wires = wires.filter_map(|wire| Some(format!("From {} to {}", title(&wire.from)?, title(&wire.to)?)));
        self.actors.iter().map(actor).chain(self.stations.iter().map(station)).chain(wires).collect()
    }

    /// Returns everything that a callout can point to, by its name.
    pub fn parties(&self) -> Vec<(&str, &Party)> {
        let mut parties = Vec::new();
        for actor in &self.actors {
            parties.push((actor.name.as_str(), &actor.party));
            parties.extend(actor.tables.iter().map(|table| (table.name.as_str(), &table.party)));
        }
        parties.extend(self.stations.iter().map(|station| (station.name.as_str(), &station.party)));
        parties
    }

    /// Returns the names by which a lesson's text can link to the parts, such as `table:orders`.
    pub fn parts(&self) -> Vec<String> {
        let mut parts = Vec::from_iter(self.parties().into_iter().map(|(_, party)| party.part.clone()));
        for (_, client) in self.actors.iter().flat_map(|actor| &actor.clients) {
            parts.extend(["application", "consumer", "producer"].map(|kind| format!("{kind}:{client}")));
        }
        parts.extend(self.stations.iter().flat_map(|station| &station.pins).map(|pin| pin.part.to_owned()));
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
    let mut texts = vec![actor.party.to_string()];
    texts.extend(actor.work.iter().map(|work| format!("{}: {}", work.input, work.text)));
    texts.extend(actor.stages.iter().map(|it| format!("{} {}", it.name, it.value.as_deref().unwrap_or_default())));
    texts.extend(actor.tables.iter().map(table));
    texts.join(". ")
}

fn station(station: &Station) -> String {
    match &station.contents {
        Contents::Rows(rows) => table(rows),
        Contents::Records(records, _) => {
            let records = records.iter().map(|it| format!("{} {}", it.tile, it.remark).trim_end().to_owned());
            list(&station.party, &Vec::from_iter(records.chain(station.pins.iter().map(|pin| pin.text.clone()))))
        }
    }
}

fn table(table: &Table) -> String {
    let rows = table.rows.iter();
    let rows = rows.map(|row| format!("{} {}{}", row.key, row.value, if row.is_duplicate { " again" } else { "" }));
    list(&table.party, &Vec::from_iter(rows))
}

fn list(party: &Party, items: &[String]) -> String {
    if items.is_empty() { format!("{party} is empty") } else { format!("{party} has {}", items.join(", ")) }
}

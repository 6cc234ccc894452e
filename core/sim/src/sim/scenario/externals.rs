//! The systems outside Kafka in a scenario: database tables, queues and the schema registry.

use lab_client::{
    client::ClientConfig,
    external::{ExternalConfig, TableSpec, Unique},
};
use lab_common::id::NodeId;
use lab_runtime::view::{ExternalKind, SourceKind};

use super::{Choice, Line, Scenario, lines::canonical};

/// The maximum number of database tables that a scenario may declare. The same limit applies separately to queues.
const MAX_OF_A_KIND: usize = 16;

impl Scenario {
    /// Returns the simulated systems outside Kafka that this scenario needs. It needs the database if it declares a
    /// table, the queue broker if it declares a queue, and the schema registry if an application uses schemas.
    pub fn externals(&self) -> Vec<ExternalKind> {
        let is_used = |kind: &ExternalKind| match kind {
            ExternalKind::Database => !self.tables.is_empty(),
            ExternalKind::QueueBroker => !self.queues.is_empty(),
            ExternalKind::SchemaRegistry => self.topologies().any(|it| it.topology().view().uses_registry),
        };
        ExternalKind::ALL.into_iter().filter(is_used).collect()
    }

    pub(in crate::sim) fn external_config(&self, kind: ExternalKind) -> ExternalConfig {
        let (tables, queues) = (self.tables.clone(), self.queues.clone());
        ExternalConfig { kind, tables, queues, compatibility: self.compatibility }
    }

    /// Returns the node that receives records generated for `name`, when `name` is not a Kafka topic. That node is the
    /// database for a table, the queue broker for a queue, or the named application if it accepts direct requests.
    /// Returns `None` for any other name.
    pub(in crate::sim) fn direct_receiver(&self, name: &str) -> Option<NodeId> {
        let serves = |client: &&ClientConfig| {
            client.name() == name
                && matches!(client, ClientConfig::Application(it) if it.topology().view().source == SourceKind::Requests)
        };
        if self.tables.iter().any(|table| table.name == name) {
            Some(ExternalKind::Database.id())
        } else if self.queues.iter().any(|queue| queue == name) {
            Some(ExternalKind::QueueBroker.id())
        } else {
            self.clients.iter().find(serves).map(ClientConfig::id)
        }
    }

    /// Adds a database table or a queue called `name` to the scenario, depending on whether `kind` is `table` or
    /// `queue`. Returns its index in the scenario's list of tables or queues. Fails if the name is invalid or that list
    /// is full.
    pub(super) fn add_external(&mut self, kind: &str, name: &str) -> Result<usize, String> {
        let count = if kind == "table" { self.tables.len() } else { self.queues.len() };
        if count == MAX_OF_A_KIND {
            return Err(format!("there are too many {kind}s; write at most {MAX_OF_A_KIND}"));
        }
        if name.len() > 64 || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)) {
            return Err(format!("{name:?} is not a name for a {kind}; use at most 64 letters, digits, -, _ and ."));
        }
        match kind {
            "table" => self.tables.push(TableSpec { name: name.into(), unique: Unique::Off }),
            _ => self.queues.push(name.into()),
        }
        Ok(count)
    }

    pub(super) fn set_of_table(&mut self, table: usize, key: &str, value: &str) -> Result<(), String> {
        if key != "unique" {
            return Err(format!("a table has no setting {key}; it has unique"));
        }
        let unique = Unique::parse(canonical(key, value));
        self.tables[table].unique = unique.ok_or_else(|| format!("unique={value}: expected id, key or off"))?;
        Ok(())
    }

    /// Returns one line for each database table and each queue in the scenario. The web page shows these lines in its
    /// form for building a cluster.
    pub(super) fn external_lines(&self) -> impl Iterator<Item = Line> {
        let table = |it: &TableSpec| Line {
            kind: "table",
            name: it.name.clone(),
            choices: vec![Choice::new("unique", it.unique.name(), Unique::Off.name())],
        };
        let queue = |name: &String| Line { kind: "queue", name: name.clone(), choices: Vec::new() };
        self.tables.iter().map(table).chain(self.queues.iter().map(queue))
    }
}

//! Adds brokers to a running cluster, and removes brokers that hold no replicas.
//!
//! The changes survive a restart, for which `--brokers` may be the initial number or the current one. A removed
//! broker's id is not used again. In a secured cluster, an added broker has its own key but the principal `CN=node-1`,
//! because the controllers' `super.users` cannot change while they run.

use std::fs;

use lab_common::{
    id::{NodeId, NodeKind},
    sorted::SortedMap,
};
use lab_runtime::view::ActiveView;
use serde::{Deserialize, Serialize};
use tracing::info;

use super::{
    Supervisor, configs, credentials,
    disks::names,
    layout::{CONFIG_FILE, ClusterFile, Layout, MAX_NODES, NodeEntry, node_dir},
    metrics_port,
    prepare::Missing,
    process::NodeProcess,
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties,
    },
    server::node::{
        self,
        config::{self, MADE_BY_UP},
        endpoint,
    },
};

/// A change to the brokers of a running cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "snake_case")]
pub(crate) enum BrokerChange {
    /// Creates and starts a broker with the next unused ID.
    Add { rack: Option<String> },
    /// Fails if the broker cannot be removed, and changes nothing.
    CheckRemoval { node: NodeId },
    /// Removes a stopped broker from `cluster.json`.
    Remove { node: NodeId },
    /// Formats an empty data directory. `force` accepts the loss of records that no other broker has.
    ReplaceDisk { node: NodeId, force: bool, disk: Option<usize> },
}

impl Supervisor {
    /// Applies `change`, and returns the ID of the broker that it concerns.
    pub(super) fn change_brokers(&mut self, change: BrokerChange) -> Outcome<NodeId> {
        let result = match change {
            BrokerChange::Add { rack } => self.add_broker(rack),
            BrokerChange::CheckRemoval { node } => self.check_removal(node).map(|()| node),
            BrokerChange::Remove { node } => self.remove_broker(node).map(|()| node),
            BrokerChange::ReplaceDisk { node, force, disk } => {
                self.replace_disk(node, disk.unwrap_or(1), force).map(|()| node)
            }
        };
        self.publish();
        result
    }

    /// Returns the brokers and partitions in the active controller's latest report.
    pub(super) fn assignment(&self) -> Outcome<ActiveView> {
        let view = self.view();
        let active = view.running_controller().and_then(|node| node.controller.as_ref()?.active.clone());
        active.ok_or_else(no_active_controller)
    }

    pub(super) fn add_broker(&mut self, rack: Option<String>) -> Outcome<NodeId> {
        let (entry, text) = self.layout.plan_broker(rack)?;
        let id = entry.id;
        if let Some(first) = self.metrics_port {
            endpoint::bind_metrics(self.metrics_host.as_deref(), metrics_port(first, id)?)?;
        }
        let before = self.layout.file.clone();
        if let Err(failure) = self.layout.create_broker(&entry, &text) {
            // `plan_broker` checked that the directory is new.
            let _ = fs::remove_dir_all(&entry.dir);
            let _ = fs::remove_file(configs::copy_path(&entry.dir));
            self.layout.file = before;
            return Err(failure);
        }
        info!("added broker {id} at {}", entry.address);
        self.nodes.insert(id, NodeProcess::new(entry));
        self.brokers_changed();
        self.start(id).map(|()| id)
    }

    fn check_removal(&mut self, id: NodeId) -> Outcome {
        self.broker_without_controller(id)?;
        if self.layout.file.brokers().count() == 1 {
            return Err(Failure::new(format!("broker {id} is the last broker")).next("Nothing was changed."));
        }
        let assignment = self.assignment()?;
        let hosted: Vec<_> = assignment.partitions.iter().filter(|p| p.replicas.contains(&id)).collect();
        if hosted.is_empty() {
            return Ok(());
        }
        Err(Failure::new(format!("broker {id} still has replicas of {}", names(&hosted)))
            .next(format!("It was not removed. Move them with `kafka-lab drain-broker {id}`.")))
    }

    fn remove_broker(&mut self, id: NodeId) -> Outcome {
        self.check_removal(id)?;
        if self.nodes[&id].runs() {
            return Err(Failure::new(format!("broker {id} is still running")));
        }
        let before = self.layout.file.clone();
        self.layout.resize(|file| {
            file.nodes.retain(|node| node.id != id);
            file.removed.push(id);
        });
        self.layout.save().inspect_err(|_| self.layout.file = before)?;
        info!("removed broker {id}");
        self.nodes.remove(&id);
        self.links.retain(|link| link.a != id && link.b != id);
        self.brokers_changed();
        Ok(())
    }

    fn brokers_changed(&self) {
        self.bootstrap.send_replace(self.layout.file.bootstrap.clone());
        self.send_links();
    }
}

pub(crate) fn no_active_controller() -> Failure {
    Failure::new("the cluster has no active controller")
        .next("Try again when a majority of the controllers is running. `kafka-lab status` shows them.")
}

impl ClusterFile {
    pub(crate) fn brokers(&self) -> impl Iterator<Item = &NodeEntry> {
        self.nodes.iter().filter(|node| node.kind != NodeKind::Controller)
    }

    /// Whether node `id` was created by `add-broker`.
    pub(super) fn was_added(&self, id: NodeId) -> bool {
        self.initial_brokers.is_some_and(|count| id.0 > i32::from(count)) && self.brokers().any(|node| node.id == id)
    }

    pub(super) fn update_bootstrap(&mut self) {
        self.bootstrap = self.brokers().map(|node| node.address.as_str()).collect::<Vec<_>>().join(",");
    }
}

impl Layout {
    /// Returns the entry and the `server.properties` of the next broker, after validating them. Nothing is written.
    ///
    /// The configuration is a copy of the last broker's, so it includes the user's edits.
    fn plan_broker(&self, rack: Option<String>) -> Outcome<(NodeEntry, String)> {
        // An ID is never reused, because the metadata log keeps a removed broker's dynamic configuration.
        let used = self.file.brokers().map(|node| node.id).chain(self.file.removed.iter().copied());
        let id = NodeId(used.max().unwrap_or_default().0 + 1);
        if id.0 > i32::from(MAX_NODES) {
            return Err(Failure::new(format!("all broker IDs from 1 to {MAX_NODES} have been used")));
        }
        let dir = node_dir(&self.dir, id);
        if dir.symlink_metadata().is_ok() {
            return Err(Failure::new(format!("{} already exists", dir.display()))
                .next("Nothing was changed. Move it out of the cluster directory."));
        }
        let model = self.file.brokers().last().ok_or_else(|| Failure::new("the cluster has no broker to copy"))?;
        let path = model.dir.join(CONFIG_FILE);
        let mut text = copy_config(&self.config_text(model)?, model.id, id).doing(|| path.display().to_string())?;
        if let Some(rack) = rack.or_else(|| self.smallest_rack()) {
            if rack.trim().is_empty() || rack.contains(char::is_control) {
                return Err(Failure::usage(format!("{rack:?} is not a valid rack name")));
            }
            text = properties::set(&text, "broker.rack", &rack);
        }
        if self.file.secure {
            text = credentials::with_own_keystore(text, model, &dir);
        }
        let config = config::parse_config(&dir.join(CONFIG_FILE), &text, Some(&dir))?;
        node::check_ports(&config).map_err(|failure| {
            Failure::new(format!("cannot add broker {id}: {}", failure.cause()))
                .next("Nothing was changed. A broker's ID determines its port, so free that port.")
        })?;
        let address = shift_port(&model.address, id.0 - model.id.0).map_err(Failure::new)?;
        Ok((NodeEntry { id, kind: NodeKind::Broker, address, dir, pid: None }, text))
    }

    /// Returns the rack with the fewest brokers, or `None` if no broker has a rack.
    fn smallest_rack(&self) -> Option<String> {
        let mut sizes: SortedMap<String, usize> = SortedMap::new();
        let rack = |entry: &NodeEntry| configs::read(entry).ok()?.node.rack;
        self.file.brokers().filter_map(rack).for_each(|rack| *sizes.entry(rack).or_default() += 1);
        sizes.into_iter().min_by_key(|(_, size)| *size).map(|(rack, _)| rack)
    }

    /// Writes and formats the directory of a new broker, and then lists it in `cluster.json`.
    fn create_broker(&mut self, entry: &NodeEntry, config: &str) -> Outcome {
        self.resize(|file| file.nodes.push(entry.clone()));
        self.write_copy(entry, config)?;
        self.prepare(&[entry], Missing::Expected)?;
        self.save()
    }

    /// Applies `change` to the list of brokers, without saving it.
    fn resize(&mut self, change: impl FnOnce(&mut ClusterFile)) {
        let count = self.file.brokers().count() as u16;
        self.file.initial_brokers.get_or_insert(count);
        change(&mut self.file);
        self.file.update_bootstrap();
    }
}

/// Adapts `model`, the `server.properties` of broker `from`, to the new broker `to`, which is not a controller.
fn copy_config(model: &str, from: NodeId, to: NodeId) -> Result<String, String> {
    let pairs: SortedMap<_, _> = properties::load(model).map_err(|error| error.to_string())?.into_iter().collect();
    let mut text = format!("# Node {to} {MADE_BY_UP}. `kafka-lab add-broker` copied the settings of node {from}.\n");
    text.extend(model.split_inclusive('\n').skip(usize::from(config::is_made_by_up(model))));
    text = properties::set(&text, "process.roles", "broker");
    for key in ["node.id", "broker.id"].into_iter().filter(|key| pairs.contains_key(*key)) {
        text = properties::set(&text, key, &to.to_string());
    }
    let controller_names = pairs.get("controller.listener.names").map_or("", String::as_str);
    let is_controller = |listener: &str| {
        let name = listener.split("://").next().unwrap_or_default();
        controller_names.split(',').any(|known| known.trim().eq_ignore_ascii_case(name))
    };
    for key in ["listeners", "advertised.listeners"] {
        let Some(value) = pairs.get(key) else { continue };
        let listeners = value.split(',').map(str::trim).filter(|listener| !is_controller(listener));
        let shifted = listeners.map(|listener| shift_port(listener, to.0 - from.0)).collect::<Result<Vec<_>, _>>()?;
        text = properties::set(&text, key, &shifted.join(","));
    }
    Ok(text)
}

/// Adds `by` to the port at the end of `address`. Port 0, which selects a free port, stays.
pub(super) fn shift_port(address: &str, by: i32) -> Result<String, String> {
    let shifted = address.rsplit_once(':').and_then(|(host, port)| {
        let port = i32::from(port.parse::<u16>().ok()?);
        Some(format!("{host}:{}", u16::try_from(if port == 0 { 0 } else { port + by }).ok()?))
    });
    shifted.ok_or_else(|| format!("cannot derive the new broker's port from {address}"))
}

//! The supervisor of a test cluster. It runs on a background thread, and its nodes run inside the same process.

use std::{fs, path::Path, thread};

use lab_common::id::{NodeId, NodeKind};
use tokio::{runtime::Builder, select, sync::oneshot};
use tracing::warn;

use super::{
    Handle, Message, Supervisor, control,
    credentials::Credentials,
    layout::{self, CONFIG_FILE, ClusterFile, Layout, NodeEntry, PresetEntry},
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties,
        random::random_uuid,
    },
    server::node::{
        Ports,
        config::{DATA, MADE_BY_UP},
        embedded::wait,
    },
};

/// A node of a test cluster, before it is written to disk.
pub(crate) struct PlannedNode {
    pub(crate) id: NodeId,
    pub(crate) kind: NodeKind,
    pub(crate) address: String,
    /// The node's `server.properties`, without `log.dirs`.
    pub(crate) properties: Vec<(String, String)>,
    pub(crate) ports: Ports,
}

/// A running supervisor. Dropping it kills the nodes, and waits until their threads have exited.
pub(crate) struct Background {
    pub(crate) handle: Handle,
    thread: Option<(oneshot::Sender<()>, thread::JoinHandle<()>)>,
}

impl Background {
    /// Writes, formats and starts `nodes` in the empty directory `dir`. If the cluster is `secure`, the brokers' listener
    /// must be named `SASL_SSL`.
    pub(crate) fn start(dir: &Path, nodes: Vec<PlannedNode>, presets: Vec<PresetEntry>, secure: bool) -> Outcome<Self> {
        let (mut supervisor, handle) = Supervisor::new(create_layout(dir, &nodes, presets, secure)?);
        nodes.into_iter().for_each(|node| supervisor.set_ports(node.id, node.ports));
        let ((stop, stopped), (report_start, started)) = (oneshot::channel(), oneshot::channel());
        let (dir, served) = (dir.to_owned(), handle.clone());
        let supervise = move || {
            let runtime = Builder::new_current_thread().enable_all().build().expect("an event loop can be created");
            runtime.block_on(async {
                // Clients can use the cluster even where the file system has no sockets.
                if let Err(failure) = control::serve(&dir, served) {
                    warn!("the fault commands will not reach this cluster: {failure}");
                }
                let _ = report_start.send(supervisor.start_all());
                select! {
                    _ = supervisor.supervise(std::future::pending(), || {}) => {}
                    _ = stopped => {}
                }
            });
            // This drops the nodes' tasks, which kills the nodes.
            runtime.shutdown_background();
        };
        let thread = thread::Builder::new().name("supervisor".into()).spawn(supervise);
        let this = Self { handle, thread: Some((stop, thread.doing(|| "cannot start a thread".into())?)) };
        wait(started).ok_or_else(has_stopped)?.map(|()| this)
    }

    /// Sends the supervisor a message, and blocks until it replies.
    pub(crate) fn request<T: Send>(&self, message: impl FnOnce(oneshot::Sender<T>) -> Message) -> Outcome<T> {
        let (reply, response) = oneshot::channel();
        let _ = self.handle.messages.send(message(reply));
        wait(response).ok_or_else(has_stopped)
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            let _ = thread.join();
        }
    }
}

fn has_stopped() -> Failure {
    Failure::new("the test cluster has stopped, because a node did not start")
}

fn create_layout(dir: &Path, nodes: &[PlannedNode], presets: Vec<PresetEntry>, secure: bool) -> Outcome<Layout> {
    let dir = dir.canonicalize().doing(|| format!("cannot use the directory {}", dir.display()))?;
    let entry = |node: &PlannedNode| {
        let (address, dir) = (node.address.clone(), layout::node_dir(&dir, node.id));
        NodeEntry { id: node.id, kind: node.kind, address, dir, pid: None }
    };
    let mut file = ClusterFile {
        cluster_id: random_uuid().to_string(),
        bootstrap: String::new(),
        http: None,
        supervisor_pid: None,
        nodes: nodes.iter().map(entry).collect(),
        presets,
        secure,
        initial_brokers: None,
        removed: Vec::new(),
        schema_registry: None,
    };
    file.update_bootstrap();
    let layout = Layout { _lock: layout::lock(&dir)?, dir, file, existed: false, is_temporary: true };
    let credentials = secure.then(|| Credentials::generate(&layout.dir));
    credentials.as_ref().map(|credentials| credentials.write(&layout, false)).transpose()?;
    for (node, entry) in nodes.iter().zip(&layout.file.nodes) {
        let mut text = format!("# Node {} {MADE_BY_UP}, or by `kafka-lab dev`.\nlog.dirs={DATA}\n", node.id);
        text.extend(credentials.as_ref().map(|credentials| credentials.server_properties(&layout.file, entry)));
        text.extend(node.properties.iter().map(|(key, value)| properties::line(key, value) + "\n"));
        let written = fs::create_dir_all(&entry.dir).and_then(|()| fs::write(entry.dir.join(CONFIG_FILE), text));
        written.doing(|| format!("cannot write {}", entry.dir.display()))?;
    }
    layout.format_nodes().map(|()| layout)
}

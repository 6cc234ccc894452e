//! Builds the cluster view for display: each node's local state, the clients, the links and the frames in flight.

use lab_common::id::{NodeId, NodeKind};
use lab_runtime::{
    trace::{EventKind, Names},
    view::{
        ClientView, ClusterView, ExternalView, FrameView, LinkView, MirrorView, NetworkUse, NodeView, ProcessState,
    },
};

use super::{
    World,
    network::{Item, NodeIndex},
    process::{ADMIN, Role},
};
use crate::program::Process;

impl Names for World {
    fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
        let role = self.nodes[self.index(id)?].role;
        let name = match role {
            Role::Client(_, i) => self.scenario.clients[i].name(),
            Role::External(kind) => kind.name(),
            Role::Mirror => MirrorView::NAME,
            _ => "",
        };
        Some((role.kind(), name))
    }
}

impl World {
    pub fn view(&self) -> ClusterView {
        let mut view = ClusterView {
            at: self.now,
            events: self.events.len() as u64,
            links: self.link_views(),
            in_flight: self.frames_in_flight(),
            presets: self.presets.to_vec(),
            violations: self.violations.clone(),
            security: self.security_view(),
            network: self.network_use(),
            remote_storage: self.remote_storage_view(),
            ..ClusterView::default()
        };
        for (ix, node) in self.nodes.iter().enumerate() {
            match node.role {
                Role::Controller | Role::Broker => view.nodes.push(self.node_view(ix)),
                Role::Client(_, client) => {
                    let runs = node.process.as_ref().and_then(Process::client).map(|client| client.client_view());
                    let shown = runs.or_else(|| node.last_view.client.clone());
                    // A client that has never run is shown as available to add.
                    let mut shown = shown.unwrap_or_else(|| self.scenario.clients[client].waiting_view());
                    self.name_listener(ix, client, &mut shown);
                    self.measure_client(ix, &mut shown);
                    view.clients.push(shown.in_state(node.state));
                }
                Role::External(_) => {
                    let shown = match &node.process {
                        Some(Process::External(external)) => Some(external.view()),
                        _ => node.last_view.external.as_deref().cloned(),
                    };
                    view.externals.extend(shown.map(|shown| ExternalView { process: node.state, ..shown }));
                }
                Role::Admin | Role::Tool(_) | Role::Mirror => {}
                #[cfg(test)]
                Role::Toy => view.nodes.push(self.node_view(ix)),
            }
        }
        view.nodes.sort_by_key(|node| node.id);
        view.mirror = self.split_off_backup(&mut view);
        view
    }

    /// Moves the backup cluster's nodes and clients out of `view`, and returns them with the state of MirrorMaker.
    fn split_off_backup(&self, view: &mut ClusterView) -> Option<Box<MirrorView>> {
        self.scenario.mirror.as_ref()?;
        let node = &self.nodes[self.index(MirrorView::ID)?];
        let is_moved = |id| id == MirrorView::ID || self.scenario.is_of_backup(id);
        let mut backup = ClusterView {
            at: view.at,
            nodes: view.nodes.extract_if(.., |node| is_moved(node.id)).collect(),
            clients: view.clients.extract_if(.., |client| is_moved(client.who().id)).collect(),
            links: view.links.extract_if(.., |link| is_moved(link.a) || is_moved(link.b)).collect(),
            in_flight: view.in_flight.extract_if(.., |it| is_moved(it.facts.from) || is_moved(it.facts.to)).collect(),
            presets: view.presets.clone(),
            ..ClusterView::default()
        };
        backup.nodes.iter_mut().for_each(|node| node.rack = None);
        let partitions = match &node.process {
            Some(Process::Mirror(mirror)) => mirror.partitions(),
            _ => node.last_view.mirrored.clone(),
        };
        Some(Box::new(MirrorView { process: node.state, partitions, backup }))
    }

    fn network_use(&self) -> Vec<NetworkUse> {
        let bandwidth = self.scenario.bandwidth;
        let brokers = self.nodes.iter().enumerate().filter(|(_, node)| bandwidth > 0 && node.role == Role::Broker);
        brokers.map(|(ix, node)| self.net.interface(ix).usage(node.id, bandwidth, self.now)).collect()
    }

    /// Adds the metrics of client `ix` to its view. A client that is down or paused reports none.
    fn measure_client(&self, ix: NodeIndex, view: &mut ClientView) {
        let node = &self.nodes[ix];
        match (node.process.as_ref().filter(|_| node.runs()), view) {
            (Some(Process::Producer(it)), ClientView::Producer(view)) => {
                view.metrics = Some(it.metrics(self.now).into());
            }
            (Some(Process::Consumer(it)), ClientView::Consumer(view)) => {
                view.metrics = Some(it.metrics(self.now).into());
            }
            _ => {}
        }
    }

    /// Returns the state of the broker or controller `ix` for display. If the node is down or paused, returns the state
    /// saved when its process exited or was paused.
    fn node_view(&self, ix: NodeIndex) -> NodeView {
        let node = &self.nodes[ix];
        let mut view = match &node.last_view.node {
            Some(last) if node.process.is_none() || node.state == ProcessState::Paused => (**last).clone(),
            _ => self.live_node_view(ix),
        };
        view.process = node.state;
        if let Some(broker) = view.broker.as_mut().filter(|_| node.has_failed_disk) {
            broker.storage_error = Some("the disk has failed".into());
        }
        view
    }

    fn live_node_view(&self, ix: NodeIndex) -> NodeView {
        let node = &self.nodes[ix];
        let now = self.clock();
        let (controller, broker) = match &node.process {
            // Without tracing, omit the details that only the UI needs.
            Some(Process::Controller(controller)) if !self.tracing => (Some(controller.brief_view(now)), None),
            Some(Process::Broker(broker)) if !self.tracing => (None, Some(broker.brief_view(now))),
            Some(Process::Controller(controller)) => (Some(controller.view(&node.disk, now)), None),
            Some(Process::Broker(broker)) => (None, Some(broker.view(&node.disk, now))),
            _ => (None, None),
        };
        let wrong_address = match &node.process {
            Some(Process::Broker(broker)) if !self.scenario.security.has_listeners() => {
                Some(&broker.config().advertised).filter(|address| **address != node.endpoint).map(ToString::to_string)
            }
            _ => None,
        };
        let cluster_id = match &node.process {
            Some(Process::Broker(broker)) => &broker.config().cluster_id,
            _ => &self.scenario.node_config.cluster_id,
        };
        NodeView {
            controller,
            broker,
            wrong_address,
            cluster_id: self.tracing.then(|| cluster_id.clone()),
            id: node.id,
            kind: node.role.kind(),
            process: node.state,
            as_of: self.now,
            address: node.endpoint.to_string(),
            rack: self.scenario.rack(node.id),
            ..NodeView::default()
        }
    }

    /// Saves what the page shows of node `ix`, so that it can still be shown after the node's process exits or is
    /// paused. For a command-line tool, this is its output.
    pub(super) fn save_last_view(&mut self, ix: NodeIndex) {
        let mut belief = self.live_node_view(ix);
        let node = &mut self.nodes[ix];
        // A broker that exits cleanly has closed its logs, so its records are those from the start of its shutdown.
        let earlier = node.last_view.node.as_ref().filter(|it| it.process == ProcessState::Stopping);
        if let (Some(broker), Some(earlier)) = (&mut belief.broker, earlier.and_then(|it| it.broker.as_ref())) {
            for replica in broker.replicas.iter_mut().filter(|it| it.tail.is_empty()) {
                let records = earlier.replica(&replica.name).into_iter().flat_map(|it| &it.tail);
                let kept = replica.log_start_offset..replica.log_end_offset;
                replica.tail = records.filter(|it| kept.contains(&it.offset)).cloned().collect();
            }
        }
        let Some(process) = &node.process else { return };
        if let Process::Tool(tool) = process {
            node.last_view.output = tool.console_output().into();
            node.last_view.has_succeeded = !tool.runs() && tool.status() == 0;
            return;
        }
        if let Process::Mirror(mirror) = process {
            node.last_view.mirrored = mirror.partitions();
            return;
        }
        if let Process::External(external) = process {
            node.last_view.external = Some(Box::new(external.view()));
            return;
        }
        match process.client() {
            Some(client) => node.last_view.client = Some(client.client_view()),
            None => node.last_view.node = Some(Box::new(belief)),
        }
    }

    fn link_views(&self) -> Vec<LinkView> {
        let mut links = Vec::new();
        for a in 0..self.nodes.len() {
            for b in a + 1..self.nodes.len() {
                let (there, back) = (self.net.link(a, b), self.net.link(b, a));
                let extra_ms = there.extra_us.max(back.extra_us) / 1000;
                if !there.cut && !back.cut && extra_ms == 0 {
                    continue;
                }
                let (a, b) = if back.cut && !there.cut { (b, a) } else { (a, b) };
                links.push(LinkView {
                    a: self.nodes[a].id,
                    b: self.nodes[b].id,
                    cut: there.cut || back.cut,
                    one_way: there.cut != back.cut,
                    extra_ms,
                });
            }
        }
        links
    }

    fn frames_in_flight(&self) -> Vec<FrameView> {
        let mut frames = Vec::new();
        for conn in self.net.conns.values() {
            for (side, flow) in conn.flows.iter().enumerate() {
                let (from, to) = conn.path(side);
                let held = self.net.link(from, to).cut;
                for frame in &flow.queue {
                    let Item::Frame { sent, .. } = frame.item else { continue };
                    // A frame that waits in a muted or paused receiver's socket is no longer in flight.
                    if frame.arrives_at <= self.now && !held {
                        continue;
                    }
                    let Some(EventKind::Sent(facts)) = self.event(sent).map(|e| &e.kind) else { continue };
                    if facts.from == ADMIN || facts.to == ADMIN {
                        continue;
                    }
                    let mut facts = (**facts).clone();
                    facts.arrives_at = frame.arrives_at;
                    frames.push(FrameView { event: sent, sent_at: frame.sent_at, facts });
                }
            }
        }
        frames.sort_by_key(|f| (f.sent_at, f.event));
        frames
    }
}

//! Applies user actions to the world: injected faults and commands to its clients.

use std::sync::Arc;

use lab_client::{
    client::{ClientConfig, is_secret_setting},
    external::Compatibility,
};
use lab_common::{
    id::{NodeId, NodeKind},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::config::table::{self, Scope};
use lab_runtime::trace::Names;
use lab_runtime::{
    command::{AdminCommand, Command, ConsumerCommand},
    machine::{Input, Time},
    trace::{EventKind, PipelineEvent},
    view::{Action, ExternalKind, ProcessState},
};
use lab_server::broker::Broker;

use super::{
    Scenario, World,
    limits::{MAX_BROKERS, check_duration, check_load},
    network::{ConnKey, NodeIndex},
    node::Node,
    process::{ADMIN, Role},
    scenario::{IDENTITY_KEYS, is_backup_broker},
};
use crate::{goal::closest, program::Process};

impl World {
    /// Applies a user action, such as a fault or a client command, after running all events due at the current
    /// simulated time. If the action is rejected it has no effect, and the error gives the reason.
    pub fn act(&mut self, action: &Action) -> Result<(), String> {
        self.run_until(self.now);
        if let Some(halt) = self.halted() {
            return Err(halt.to_string());
        }
        self.perform_action(action)?;
        self.actions.push((self.now, action.clone()));
        Ok(())
    }

    pub(super) fn perform_action(&mut self, action: &Action) -> Result<(), String> {
        match action {
            Action::Kill { node } => self.kill(*node, false),
            Action::PowerLoss { node } => self.kill(*node, true),
            Action::Flush { node } => self.flush(*node),
            Action::LoseRack { rack } => self.lose_rack(rack),
            Action::AddBroker { rack } => self.add_broker(rack.as_deref()),
            Action::NewController => self.new_controller().and_then(|id| self.start(id)),
            Action::AddController { node } => self.add_controller(*node),
            Action::RemoveController { node } => self.remove_controller(*node),
            Action::FormatController { node } => self.format_controller(*node),
            Action::Stop { node } => self.stop(*node),
            Action::Start { node } => self.start(*node),
            Action::Pause { node } => self.pause(*node),
            Action::Resume { node } => self.resume(*node),
            Action::Cut { a, b, one_way } => self.cut(*a, *b, *one_way),
            Action::Slow { a, b, ms } => self.slow(*a, *b, *ms),
            Action::Heal => {
                self.heal();
                Ok(())
            }
            Action::HealLink { a, b } => self.heal_link(*a, *b),
            Action::RestartProducer { producer } => self.restart_producer(*producer),
            Action::RemoteStorage { fault } => self.set_remote_fault(*fault),
            Action::Reset { a, b } => self.reset(*a, *b),
            Action::DiskFull { node, full } => self.fill_disk(*node, *full),
            Action::DiskFail { node } => self.fail_disk(*node),
            Action::DiskReplace { node } => self.replace_disk(*node),
            Action::Directory { node, directory, fault } => self.change_directory(*node, *directory, *fault),
            Action::MoveReplica { node, partition, directory } => self.move_replica(*node, partition, *directory),
            Action::FailSync { node, pattern } => self.fail_sync(*node, pattern),
            Action::DamageFiles { node, pattern, damage } => self.damage_files(*node, pattern, *damage),
            Action::ChangePath { node, path, change } => self.change_path(*node, path, *change),
            Action::RemoveLog { node, partition, directory } => self.remove_log(*node, partition, *directory),
            Action::WithholdStore { node } => self.withhold_store(*node),
            Action::Reauthenticate { node, user, next_user } => self.reauthenticate(*node, [user, next_user]),
            Action::Wire { connection, broker, frame } => self.deliver_wire(*connection, *broker, frame),
            Action::SlowDisk { node, ms } => self.slow_disk(*node, *ms),
            Action::Repeat { node, api_key, back } => self.repeat(*node, *api_key, *back),
            Action::Admin { command } => self.administer(command),
            Action::Configure { node, key, value } => self.configure(*node, key, value),
            Action::Type { line } => self.type_line(line),
            Action::Produce { producer, topic, partition, key, value } => {
                let (topic, partition, key, value) = (topic.clone(), *partition, key.clone(), value.clone());
                self.command_producer(*producer, Command::Produce { topic, partition, key, value })
            }
            Action::Load { producer, topic, records_per_second, size_bytes, keys } => {
                let (topic, records_per_second) = (topic.clone(), *records_per_second);
                let load = Command::Load { topic, records_per_second, size_bytes: *size_bytes, keys: *keys };
                self.command_producer(*producer, load)
            }
            Action::AddConsumer { consumer } => self.add_consumer(*consumer),
            Action::AnotherConsumer { like } => self.another_consumer(*like),
            Action::RemoveConsumer { consumer } => {
                let ix = self.consumer(*consumer)?;
                self.request_shutdown(*consumer, ix)
            }
            Action::TellConsumer { consumer, command } => self.command_consumer(*consumer, command),
            Action::TellProducer { producer, command } => self.call_producer(*producer, command),
            Action::HoldMarkers { node, names } => self.hold_markers(*node, names.as_deref()),
            Action::CreateTopic { topic, partitions, replication_factor, configs } => {
                let admin = self.require_node(ADMIN)?;
                let create = Command::CreateTopic {
                    topic: topic.clone(),
                    partitions: *partitions,
                    replication_factor: *replication_factor,
                    configs: configs.clone(),
                };
                self.dispatch_or_queue(admin, Input::Command(create));
                Ok(())
            }
        }
    }

    /// Sends `command` to a running broker as an admin request, and discards the response. Fails if no broker can
    /// handle it. Because the broker's errors are never seen, an invalid config is rejected here before sending.
    fn administer(&mut self, command: &AdminCommand) -> Result<(), String> {
        if let AdminCommand::Config { key, value, .. } = command {
            let known = table::key(Scope::Topic, key).ok_or_else(|| unknown_setting_error(key))?;
            known.parse(value)?;
        }
        if let AdminCommand::GroupConfig { key, value, .. } = command {
            self.scenario.check_group_config(key, value)?;
        }
        let server = self.broker_for_command(command).ok_or("no live broker can handle this command")?;
        let cause = self.record_event(server, None, || EventKind::AdminAsked { line: command.words().join(" ") });
        self.post(server, command.request(), Some(cause));
        Ok(())
    }

    /// Returns the index of the first running broker that can handle `command`, or `None` if there is none.
    /// DeleteRecords needs the partition's leader; any broker can handle the other commands.
    fn broker_for_command(&self, command: &AdminCommand) -> Option<NodeIndex> {
        let leads = |broker: &Broker| match command {
            AdminCommand::DeleteRecords { partition, .. } => {
                broker.replicas().partitions().any(|p| p.name == *partition && p.leadership().is_some())
            }
            _ => true,
        };
        self.nodes.iter().position(|node| {
            node.listening
                && node.runs()
                && !is_backup_broker(node.id)
                && matches!(&node.process, Some(Process::Broker(broker)) if leads(broker))
        })
    }

    /// Sets `key` to `value` on `node`, which must be a client, a broker or the schema registry. A client's or broker's
    /// setting takes effect when it next starts.
    /// The registry accepts only the key `compatibility`, which takes effect immediately.
    /// MirrorMaker counts as a client. A connector's tasks and services restart immediately.
    /// Fails for any other node, or for an invalid setting.
    fn configure(&mut self, node: NodeId, key: &str, value: &str) -> Result<(), String> {
        let ix = self.require_node(node)?;
        let mut scenario = Scenario::clone(&self.scenario);
        match self.nodes[ix].role {
            Role::Client(_, client) => scenario.set_of_client(client, key, value)?,
            Role::Mirror if key == "from" => return Err(format!("from cannot be changed; use start {node}")),
            Role::Mirror => scenario.set_of_mirror(key, value)?,
            Role::Broker if IDENTITY_KEYS.contains(&key) => self.configure_identity(&mut scenario, ix, key, value)?,
            Role::External(ExternalKind::SchemaRegistry) if key == "compatibility" => {
                scenario.compatibility = Compatibility::parse(value)?;
            }
            _ => {
                return Err(format!(
                    "{key} of node {node} cannot be changed; configure a client, the registry's compatibility, \
                     or a broker's advertised.listeners or cluster.id"
                ));
            }
        }
        scenario.check_topologies().map_err(|(_, why)| why)?;
        if scenario.externals().iter().any(|kind| self.index(kind.id()).is_none()) {
            return Err("no schema registry is running; use encode or decode in the scenario".into());
        }
        if let Some(Process::External(registry)) = &mut self.nodes[ix].process {
            registry.set_compatibility(scenario.compatibility);
        }
        self.presets = scenario.presets().into();
        self.scenario = Arc::new(scenario);
        let value = if is_secret_setting(key) { "[hidden]" } else { value };
        let configured = PipelineEvent::Configured { key: key.into(), value: value.into() };
        let cause = self.record_event(ix, None, || configured.into());
        self.redeploy(ix, key, cause);
        Ok(())
    }

    fn repeat(&mut self, node: NodeId, api_key: i16, back: usize) -> Result<(), String> {
        let ix = self.require_node(node)?;
        let heard = self.nodes[ix].heard.get(&api_key).and_then(|frames| frames.iter().rev().nth(back)).cloned();
        let frame = heard.ok_or_else(|| format!("{node} has not received that many requests"))?;
        if !self.nodes[ix].listening {
            return Err(format!("{node} is not listening"));
        }
        // Replaying an offset commit within its generation may legitimately move the group's offsets back.
        if let Some(checks) = &mut self.checks {
            checks.repeated(&frame);
        }
        self.post(ix, frame, None);
        Ok(())
    }

    pub(super) fn require_node(&self, node: NodeId) -> Result<NodeIndex, String> {
        self.index(node).ok_or_else(|| format!("there is no node {node}"))
    }

    fn consumer(&self, node: NodeId) -> Result<NodeIndex, String> {
        let ix = self.require_node(node)?;
        if self.nodes[ix].role.kind().reads() { Ok(ix) } else { Err(format!("{node} is not a consumer")) }
    }

    fn add_consumer(&mut self, consumer: Option<NodeId>) -> Result<(), String> {
        let rests = |ix: &NodeIndex| {
            let node = &self.nodes[*ix];
            node.role.kind().reads() && node.process.is_none()
        };
        let ix = match consumer {
            Some(id) => self.consumer(id)?,
            None => (0..self.nodes.len()).find(rests).ok_or("every consumer in this scenario is already running")?,
        };
        self.start(self.nodes[ix].id)
    }

    fn another_consumer(&mut self, like: NodeId) -> Result<(), String> {
        self.consumer(like)?;
        let found = self.scenario.clients.iter().find(|client| client.id() == like);
        let Some(ClientConfig::Consumer(config)) = found else { return Err(format!("{like} is not a consumer")) };
        let mut config = config.clone();
        let is_free = |name: &String| self.scenario.clients.iter().all(|client| client.name() != name);
        config.name = ('A'..='Z').map(String::from).find(is_free).ok_or("all consumer names from A to Z are in use")?;
        config.id = NodeId(self.nodes.iter().map(|node| node.id.0).max().expect("there is one like it") + 1);
        while ExternalKind::ALL.iter().any(|kind| kind.id() == config.id) && !self.scenario.externals().is_empty() {
            config.id.0 += 1;
        }
        // Two consumers with the same instance id would fence each other.
        config.group_instance_id = None;
        let (id, role) = (config.id, Role::Client(NodeKind::Consumer, self.scenario.clients.len()));
        Arc::make_mut(&mut self.scenario).clients.push(ClientConfig::Consumer(config));
        self.nodes.push(Node::new(id, role, self.tracing));
        self.start(id)
    }

    /// Adds and starts a broker in `rack`, or in the rack with the fewest brokers if that is `None`. The rack must
    /// already exist: controllers are placed according to the set of racks, so a new rack would move them.
    fn add_broker(&mut self, rack: Option<&str>) -> Result<(), String> {
        let brokers = &self.scenario.brokers;
        if self.scenario.mirror.is_some() {
            return Err("a mirrored cluster cannot grow; set brokers=N in its scenario".into());
        }
        if brokers.len() >= MAX_BROKERS {
            return Err(format!("the simulated cluster already has {MAX_BROKERS} brokers, which is the limit"));
        }
        let id = NodeId(brokers.iter().map(|id| id.0).max().unwrap_or_default() + 1);
        let mut sizes: SortedMap<String, usize> = SortedMap::new();
        brokers.iter().filter_map(|id| self.scenario.rack(*id)).for_each(|rack| *sizes.entry(rack).or_default() += 1);
        let rack = match rack {
            None => sizes.iter().min_by_key(|(_, size)| **size).map(|(rack, _)| rack.clone()),
            Some(rack) if sizes.contains_key(rack) => Some(rack.to_owned()),
            Some(_) if sizes.is_empty() => return Err("this cluster has no racks; add the broker without one".into()),
            Some(rack) => {
                let racks = sizes.into_keys().collect::<Vec<_>>().join(", ");
                return Err(format!("there is no rack {rack}; the racks are {racks}"));
            }
        };
        let scenario = Arc::make_mut(&mut self.scenario);
        scenario.brokers.push(id);
        scenario.of_one_broker.extend(rack.map(|rack| (id, "broker.rack".to_owned(), rack)));
        self.nodes.push(Node::new(id, Role::Broker, self.tracing));
        self.start(id)
    }

    /// Returns the index of `node` if it is a broker or controller, the only nodes with disks. Fails if it is a client
    /// or does not exist.
    pub(super) fn server(&self, node: NodeId) -> Result<NodeIndex, String> {
        let ix = self.require_node(node)?;
        let is_server = self.nodes[ix].role.kind().is_server();
        is_server.then_some(ix).ok_or_else(|| format!("{node} is a client, not a node of the cluster"))
    }

    /// Returns the name by which the picture knows the node or client `id`.
    fn name_of(&self, id: NodeId) -> String {
        self.view().name(id)
    }

    fn kill(&mut self, id: NodeId, power: bool) -> Result<(), String> {
        let ix = self.require_node(id)?;
        if self.nodes[ix].process.is_none() {
            return Err(format!("{} is already down", self.name_of(id)));
        }
        let event = self.record_event(ix, None, || if power { EventKind::PowerLost } else { EventKind::Killed });
        self.end_process(ix, event);
        if power {
            self.nodes[ix].disk.power_loss(&mut self.fault_rng);
            self.checks.iter_mut().for_each(|checks| checks.recovery.disk_changed(id));
        }
        Ok(())
    }

    fn lose_rack(&mut self, rack: &str) -> Result<(), String> {
        let scenario = &self.scenario;
        let ids = || scenario.brokers.iter().chain(&scenario.controllers).copied();
        let inside: Vec<NodeId> = ids().filter(|id| scenario.rack(*id).as_deref() == Some(rack)).collect();
        if inside.is_empty() {
            let racks: SortedSet<String> = ids().filter_map(|id| scenario.rack(id)).collect();
            let racks = racks.into_iter().collect::<Vec<_>>().join(", ");
            return Err(match racks.is_empty() {
                true => "no broker has a rack: set broker.rack".into(),
                false => format!("there is no rack {rack}; the racks are {racks}"),
            });
        }
        let lost = inside.into_iter().filter(|id| self.kill(*id, true).is_ok()).count();
        if lost == 0 { Err(format!("all of rack {rack} is already down")) } else { Ok(()) }
    }

    fn stop(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.require_node(id)?;
        self.request_shutdown(id, ix)
    }

    fn request_shutdown(&mut self, id: NodeId, ix: NodeIndex) -> Result<(), String> {
        match self.nodes[ix].state {
            ProcessState::Down => return Err(format!("{} is already down", self.name_of(id))),
            ProcessState::Stopping => return Err(format!("{} is already stopping", self.name_of(id))),
            ProcessState::Alive | ProcessState::Paused => {}
        }
        let event = self.record_event(ix, None, || EventKind::StopAsked);
        self.nodes[ix].ended_by = Some(event);
        if self.nodes[ix].state == ProcessState::Paused {
            self.nodes[ix].parked.push_back(Input::Shutdown);
        } else {
            self.nodes[ix].state = ProcessState::Stopping;
            if self.tracing && self.nodes[ix].role.kind() == NodeKind::Broker {
                self.save_last_view(ix);
            }
            self.dispatch(ix, Input::Shutdown, Some(event));
        }
        Ok(())
    }

    fn start(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.require_node(id)?;
        if self.nodes[ix].process.is_some() {
            return Err(format!("{} is already running", self.name_of(id)));
        }
        if self.scenario.is_surplus_task(id) {
            return Err(format!(
                "{} is a task that its connector does not run; raise a sink's tasks.max",
                self.name_of(id)
            ));
        }
        if self.nodes[ix].has_failed_disk {
            return Err(format!("broker {id} cannot start, because its disk has failed; run disk-replace {id} first"));
        }
        let event = self.record_event(ix, None, || EventKind::Started);
        self.nodes[ix].ended_by = Some(event);
        self.start_process(ix)
    }

    fn pause(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.require_node(id)?;
        match self.nodes[ix].state {
            ProcessState::Down => return Err(format!("{} is down", self.name_of(id))),
            ProcessState::Paused => return Err(format!("{} is already paused", self.name_of(id))),
            ProcessState::Alive | ProcessState::Stopping => {}
        }
        self.save_last_view(ix);
        let event = self.record_event(ix, None, || EventKind::Paused);
        self.nodes[ix].ended_by = Some(event);
        self.nodes[ix].state = ProcessState::Paused;
        Ok(())
    }

    fn resume(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.require_node(id)?;
        if self.nodes[ix].state != ProcessState::Paused {
            return Err(format!("{} is not paused", self.name_of(id)));
        }
        self.record_event(ix, None, || EventKind::Resumed);
        let stopping = self.nodes[ix].parked.contains(&Input::Shutdown);
        self.nodes[ix].state = if stopping { ProcessState::Stopping } else { ProcessState::Alive };
        self.resume_process(ix);
        Ok(())
    }

    fn link_ends(&self, a: NodeId, b: NodeId) -> Result<(NodeIndex, NodeIndex), String> {
        if a == b {
            return Err(format!("a link needs two different nodes, but both are {a}"));
        }
        Ok((self.require_node(a)?, self.require_node(b)?))
    }

    fn cut(&mut self, a: NodeId, b: NodeId, one_way: bool) -> Result<(), String> {
        let (from, to) = self.link_ends(a, b)?;
        self.net.link_mut(from, to).cut = true;
        self.net.link_mut(to, from).cut |= !one_way;
        self.record_event(from, None, || EventKind::LinkCut { a, b, one_way });
        Ok(())
    }

    fn slow(&mut self, a: NodeId, b: NodeId, ms: u64) -> Result<(), String> {
        let (from, to) = self.link_ends(a, b)?;
        if ms > 60_000 {
            return Err(format!("{ms} ms exceeds 60,000 ms, after which a connection times out"));
        }
        self.net.link_mut(from, to).extra_us = ms * 1000;
        self.net.link_mut(to, from).extra_us = ms * 1000;
        self.record_event(from, None, || EventKind::LinkSlowed { a, b, ms });
        Ok(())
    }

    fn heal(&mut self) {
        self.net.heal();
        self.heal_remote();
        self.record_event(0, None, || EventKind::LinksHealed);
        self.retransmit(self.net.conns.keys().copied().collect());
    }

    fn heal_link(&mut self, a: NodeId, b: NodeId) -> Result<(), String> {
        let (from, to) = self.link_ends(a, b)?;
        self.net.heal_link(from, to);
        self.record_event(from, None, || EventKind::LinkHealed { a, b });
        self.retransmit(self.net.conns_between(from, to));
        Ok(())
    }

    /// Releases the frames that a cut has held back on `conns`.
    fn retransmit(&mut self, conns: Vec<ConnKey>) {
        // Held frames are retransmitted in order, so they incur the link latency again.
        let again = Time(self.now.0 + self.scenario.latency_us);
        for key in conns {
            for side in 0..2 {
                let flow = &mut self.net.conns.get_mut(&key).expect("its own key").flows[side];
                if flow.held_since.take().is_some() {
                    flow.queue.iter_mut().for_each(|frame| frame.arrives_at = frame.arrives_at.max(again));
                    flow.last_arrival = flow.last_arrival.max(again);
                }
                self.schedule(key, side);
            }
        }
    }

    fn reset(&mut self, a: NodeId, b: NodeId) -> Result<(), String> {
        let (from, to) = self.link_ends(a, b)?;
        let event = self.record_event(from, None, || EventKind::LinkReset { a, b });
        for key in self.net.conns_between(from, to) {
            self.break_conn(key, Some(event));
        }
        Ok(())
    }

    fn fill_disk(&mut self, node: NodeId, full: bool) -> Result<(), String> {
        let ix = self.server(node)?;
        self.nodes[ix].disk.set_full(full);
        self.record_event(ix, None, || EventKind::DiskFull { full });
        Ok(())
    }

    fn fail_sync(&mut self, node: NodeId, pattern: &str) -> Result<(), String> {
        let ix = self.server(node)?;
        if self.nodes[ix].process.is_none() {
            return Err(format!("{} is down", self.name_of(node)));
        }
        self.nodes[ix].disk.fail_next_sync(pattern);
        Ok(())
    }

    fn slow_disk(&mut self, node: NodeId, ms: u64) -> Result<(), String> {
        let ix = self.server(node)?;
        if ms > 60_000 {
            return Err(format!("{ms} ms is longer than a minute"));
        }
        self.nodes[ix].sync_extra_us = ms * 1000;
        Ok(())
    }

    fn command_consumer(&mut self, consumer: NodeId, command: &ConsumerCommand) -> Result<(), String> {
        let ix = self.consumer(consumer)?;
        if self.nodes[ix].process.is_none() {
            return Err(format!("consumer {consumer} is not running"));
        }
        if let ConsumerCommand::Processing { ms } = command {
            check_duration("processing", *ms)?;
        }
        if let (Some(checks), ConsumerCommand::Seek { partition, to }) = (&mut self.checks, command) {
            match &self.nodes[ix].process {
                Some(Process::Consumer(consumer)) => checks.consumer_sought(consumer, partition, *to),
                Some(Process::Application(it)) => checks.consumer_sought(it.consumer(), partition, *to),
                _ => {}
            }
        }
        self.dispatch_or_queue(ix, Input::Command(Command::Consumer(command.clone())));
        Ok(())
    }

    pub(super) fn command_producer(&mut self, producer: Option<NodeId>, command: Command) -> Result<(), String> {
        if let Command::Produce { topic, .. } = &command
            && let Some(receiver) = self.scenario.direct_receiver(topic)
        {
            let ix = self.require_node(receiver)?;
            if self.nodes[ix].process.is_none() {
                return Err(format!("{topic} cannot take a record, because {} is down", self.name_of(receiver)));
            }
            self.dispatch_or_queue(ix, Input::Command(command));
            return Ok(());
        }
        let ix = match producer {
            Some(id) => {
                let ix = self.require_node(id)?;
                if self.nodes[ix].role.kind() != NodeKind::Producer {
                    return Err(format!("{id} is not a producer"));
                }
                ix
            }
            None => {
                let first = self.nodes.iter().position(|n| n.role.kind() == NodeKind::Producer);
                first.ok_or("this scenario has no producer")?
            }
        };
        if let Command::Load { topic, records_per_second, size_bytes, .. } = &command {
            self.admit_load((ix, topic.clone()), (*records_per_second, *size_bytes))?;
        }
        self.dispatch_or_queue(ix, Input::Command(command));
        Ok(())
    }

    /// Records a producer's new `load` on a topic, as (records per second, bytes per record). `key` is (producer,
    /// topic). Fails if the total load of all producers would exceed the simulator's limits.
    fn admit_load(&mut self, key: (NodeIndex, String), load: (u32, u32)) -> Result<(), String> {
        if load.0 == 0 || self.nodes[key.0].process.is_none() {
            self.loads.remove(&key);
            return Ok(());
        }
        let others = self.loads.iter().filter(|(other, _)| **other != key).map(|(_, load)| *load);
        check_load(others.chain([load])).map_err(|why| format!("with this load the cluster {why}"))?;
        self.loads.insert(key, load);
        Ok(())
    }
}

/// Returns the error message for `key`, which is not a Kafka topic config. The message suggests configs with similar
/// names.
fn unknown_setting_error(key: &str) -> String {
    let names = table::keys(Scope::Topic).iter().map(|known| known.name);
    let begins: Vec<&str> = names.clone().filter(|name| !key.is_empty() && name.starts_with(key)).collect();
    let cure = match closest(key, names) {
        _ if !begins.is_empty() => format!("there is {}", begins.join(" and ")),
        Some(known) => format!("did you mean {known:?}?"),
        None => "`kafka-configs --describe --all` lists all settings".into(),
    };
    format!("a topic has no setting {key:?}; {cure}")
}

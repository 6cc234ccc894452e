//! User actions on a real cluster: killing, stopping, starting and pausing nodes, and injecting link faults.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::EventKind,
    view::{Action, DirectoryFault, LinkView, ProcessState, RemoteStorageFault},
};
use rustix::process::Signal;
use tokio::{sync::oneshot, time::Instant};

use super::{
    ACTION_TIMEOUT, Message, PendingAction, SecuritySource, Supervisor, prepare::is_unformatted, process::NodeProcess,
    reports::Reply,
};
use crate::{
    base::driver::{LinkFault, LinkTable},
    client::clients::perform,
    server::node::{channel::Order, config::DATA},
};

impl Supervisor {
    pub(super) fn act(&mut self, action: Action, reply: oneshot::Sender<Result<(), String>>) {
        let reply = match self.forward_to_lesson_clients(&action, reply) {
            Ok(()) => return,
            Err(reply) => reply,
        };
        let action = match action {
            Action::DiskFail { node } => Action::Directory { node, directory: 1, fault: DirectoryFault::Fail },
            Action::DiskReplace { node } => Action::Directory { node, directory: 1, fault: DirectoryFault::Replace },
            action => action,
        };
        let result = match action {
            Action::Kill { node } => match self.change_process(node, EventKind::Killed, NodeProcess::kill) {
                Ok(()) => return self.wait(node, true, reply),
                Err(why) => Err(why),
            },
            Action::Stop { node } => match self.change_process(node, EventKind::StopAsked, NodeProcess::ask_to_stop) {
                Ok(()) => return self.wait(node, true, reply),
                Err(why) => Err(why),
            },
            Action::Start { node } if self.runs_without_data(node) => return self.restart(node, reply),
            Action::Start { node } => match self.start_again(node) {
                Ok(()) => return self.wait(node, false, reply),
                Err(why) => Err(why),
            },
            Action::AddBroker { rack } => match self.add_broker(rack) {
                Ok(node) => return self.wait(node, false, reply),
                Err(failure) => Err(failure.to_string()),
            },
            Action::Directory { node, directory, fault: DirectoryFault::Fail } => match self.fail_disk(node, directory)
            {
                Ok(true) => return self.wait(node, true, reply),
                result => result.map(drop).map_err(|failure| failure.to_string()),
            },
            Action::Directory { node, directory, fault: DirectoryFault::Replace } => {
                return self.request_reports(Reply::ReplaceDisk(node, directory, reply));
            }
            Action::Directory { node, directory, fault: DirectoryFault::Repair } => {
                self.repair_disk(node, directory).map_err(|failure| failure.to_string())
            }
            Action::Pause { node } => self.change_process(node, EventKind::Paused, |process| {
                process.signal(Signal::STOP);
                process.state = ProcessState::Paused;
            }),
            Action::Resume { node } => self.resume(node),
            Action::Cut { a, b, one_way } => {
                self.link(LinkView { a, b, cut: true, one_way, extra_ms: 0 }, EventKind::LinkCut { a, b, one_way })
            }
            Action::Slow { a, b, ms } => self
                .link(LinkView { a, b, cut: false, one_way: false, extra_ms: ms }, EventKind::LinkSlowed { a, b, ms }),
            Action::Heal => {
                self.links.clear();
                self.remote_storage = self.remote_storage.and(Some(RemoteStorageFault::None));
                self.send_links();
                self.record_event(NodeId(0), EventKind::LinksHealed);
                Ok(())
            }
            Action::HealLink { a, b } => self.heal_link(a, b),
            Action::RemoteStorage { fault } => self.set_remote_fault(fault),
            Action::CreateTopic { .. } | Action::Admin { .. } | Action::Produce { .. } => {
                // Run it as an ordinary Kafka client, on a blocking thread.
                let target = SecuritySource::of(&self.layout).target(&self.layout.file.bootstrap);
                tokio::task::spawn_blocking(move || {
                    let perform = |target| perform(target, action).map_err(|failure| failure.to_string());
                    let _ = reply.send(target.and_then(perform));
                });
                return;
            }
            other => Err(format!("a real cluster cannot do this: {}", unsupported_reason(&other))),
        };
        self.publish();
        let _ = reply.send(result);
    }

    /// Forwards `action` to the running lesson's producers and consumers, which send the result on `reply`. If no
    /// lesson is running or the action is not meant for a client, returns `Err(reply)` so that the caller can handle
    /// the action itself.
    fn forward_to_lesson_clients(
        &self,
        action: &Action,
        reply: oneshot::Sender<Result<(), String>>,
    ) -> Result<(), oneshot::Sender<Result<(), String>>> {
        let theirs = match action {
            Action::Produce { .. }
            | Action::AddConsumer { .. }
            | Action::RemoveConsumer { .. }
            | Action::TellConsumer { .. } => true,
            Action::Kill { node }
            | Action::Start { node }
            | Action::Stop { node }
            | Action::Pause { node }
            | Action::Resume { node } => {
                self.clients.iter().any(|client| client.who().kind.reads() && client.who().id == *node)
            }
            _ => false,
        };
        match &self.class {
            Some(class) if theirs => class.send((action.clone(), reply)).map_err(|unsent| unsent.0.1),
            _ => Err(reply),
        }
    }

    fn start_again(&mut self, node: NodeId) -> Result<(), String> {
        if self.known(node)?.runs() {
            return Err(format!("node {node} is already running"));
        }
        self.start(node).map_err(|failure| failure.to_string())
    }

    /// Whether the data directory of node `id` was removed, and the node has not halted yet.
    fn runs_without_data(&self, id: NodeId) -> bool {
        self.nodes.get(&id).is_some_and(|node| node.runs() && is_unformatted(&node.entry.dir.join(DATA)))
    }

    /// Kills the running `node`, and starts it once it has exited.
    fn restart(&mut self, node: NodeId, reply: oneshot::Sender<Result<(), String>>) {
        let (report_exit, exit) = oneshot::channel();
        self.act(Action::Kill { node }, report_exit);

        let messages = self.messages.clone();
        tokio::spawn(async move {
            match exit.await {
                Ok(Ok(())) => drop(messages.send(Message::Act(Action::Start { node }, reply))),
                Ok(failure) => drop(reply.send(failure)),
                Err(_) => {}
            }
        });
    }

    fn resume(&mut self, node: NodeId) -> Result<(), String> {
        if self.running(node)?.state != ProcessState::Paused {
            return Err(format!("node {node} is not paused"));
        }
        let now = self.clock.time();
        self.change_process(node, EventKind::Resumed, |process| {
            // The pause does not count as silence.
            process.report_at = now;
            process.signal(Signal::CONT);
            process.state = ProcessState::Alive;
        })
    }

    pub(super) fn known(&mut self, id: NodeId) -> Result<&mut NodeProcess, String> {
        let ids = self.nodes.keys().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        self.nodes.get_mut(&id).ok_or_else(|| format!("there is no node {id}; the nodes are {ids}"))
    }

    fn running(&mut self, id: NodeId) -> Result<&mut NodeProcess, String> {
        self.known(id).and_then(|node| if node.runs() { Ok(node) } else { Err(format!("node {id} is not running")) })
    }

    /// Records `event` for node `id`, then calls `change` on its process, for example to send it a signal. Fails if the
    /// node is unknown or not running.
    fn change_process(
        &mut self,
        id: NodeId,
        event: EventKind,
        change: impl FnOnce(&mut NodeProcess),
    ) -> Result<(), String> {
        self.running(id)?;
        // Record the event first, so that it is older than its effects: the cluster may react faster than this process.
        self.record_event(id, event);
        change(self.running(id)?);
        Ok(())
    }

    fn wait(&mut self, node: NodeId, for_end: bool, reply: oneshot::Sender<Result<(), String>>) {
        self.publish();
        self.waiting.push(PendingAction { node, for_end, until: Instant::now() + ACTION_TIMEOUT, reply });
    }

    /// Sends `result` to the users who are waiting for node `id` to exit (if `ended` is true) or to start (if it is
    /// false).
    pub(super) fn complete_waiting(&mut self, id: NodeId, ended: bool, result: Result<(), String>) {
        for waiting in self.waiting.extract_if(.., |waiting| waiting.node == id && waiting.for_end == ended) {
            let _ = waiting.reply.send(result.clone());
        }
    }

    fn link(&mut self, link: LinkView, event: EventKind) -> Result<(), String> {
        self.check_link(link.a, link.b)?;
        let same = |known: &LinkView| {
            (known.a, known.b) == (link.a, link.b)
                || (known.b, known.a) == (link.a, link.b) && !known.one_way && !link.one_way
        };
        self.links.retain(|known| !same(known));
        if link.cut || link.extra_ms > 0 {
            self.links.push(link);
        }
        self.send_links();
        self.record_event(NodeId(0), event);
        Ok(())
    }

    fn heal_link(&mut self, a: NodeId, b: NodeId) -> Result<(), String> {
        self.check_link(a, b)?;
        self.links.retain(|link| ![(a, b), (b, a)].contains(&(link.a, link.b)));
        self.send_links();
        self.record_event(NodeId(0), EventKind::LinkHealed { a, b });
        Ok(())
    }

    fn check_link(&mut self, a: NodeId, b: NodeId) -> Result<(), String> {
        self.known(a)?;
        self.known(b)?;
        if a == b { Err("a node has no link to itself".into()) } else { Ok(()) }
    }

    fn set_remote_fault(&mut self, fault: RemoteStorageFault) -> Result<(), String> {
        fault.check()?;
        *self.remote_storage.as_mut().ok_or("this cluster has no remote storage; start it with --tiered")? = fault;
        self.send_links();
        self.record_event(NodeId(0), EventKind::RemoteStorageFault { fault });
        Ok(())
    }

    pub(super) fn link_table(&self) -> LinkTable {
        let mut faults = Vec::new();
        for link in &self.links {
            faults.push(LinkFault { from: link.a, to: link.b, cut: link.cut, delay_ms: link.extra_ms });
            if !link.one_way {
                faults.push(LinkFault { from: link.b, to: link.a, cut: link.cut, delay_ms: link.extra_ms });
            }
        }
        LinkTable {
            faults,
            endpoints: self.layout.endpoints(),
            remote_storage: self.remote_storage.unwrap_or_default(),
        }
    }

    pub(super) fn send_links(&self) {
        let table = self.link_table();
        self.nodes.values().for_each(|node| node.order(Order::Links { table: table.clone() }));
    }
}

/// Returns the message that explains why a real cluster cannot perform `action`, which only the simulator supports.
fn unsupported_reason(action: &Action) -> &'static str {
    match action {
        Action::PowerLoss { .. } => "it would have to cut the power of this machine; Kill ends the process",
        Action::LoseRack { .. } => "all its nodes are on this machine; kill those of the rack one by one",
        Action::MoveReplica { .. } => "use kafka-reassign-partitions, with log_dirs in its file",
        Action::Load { .. } => "load comes from a Kafka client, such as kafka-producer-perf-test",
        Action::AddConsumer { .. }
        | Action::AnotherConsumer { .. }
        | Action::RemoveConsumer { .. }
        | Action::TellConsumer { .. } => {
            "its consumers are separate programs: start one with kafka-lab consume TOPIC --group GROUP"
        }
        _ => "only the simulator supports it",
    }
}

//! The first step of a narrative, which names its action.

use lab_common::id::{NodeId, NodeKind};
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand, OffsetReset},
    trace::{Event, EventKind, Names, PipelineEvent},
    view::Action,
};

use super::{NarrativeWriter, Step, Tone, WIDTH, words};
use crate::cause::{admin_command, faults};

impl NarrativeWriter<'_> {
    pub(super) fn opening(&self) -> Option<Step> {
        let actions = &self.narrative.actions[..self.narrative.actions.partition_point(|it| it.at <= self.view.at)];
        let (part, text) = match actions.first() {
            None => self.noted()?,
            Some(first) => self.isolation(actions).unwrap_or_else(|| (self.part(first), self.actions(actions))),
        };
        let event = actions.first().map(|it| it.id);
        Some(Step { at: self.narrative.began, event, part, text: text + ".", tone: Tone::Plain })
    }

    fn part(&self, action: &Event) -> String {
        let node = match (&action.kind, admin_command(&action.kind)) {
            (_, Some(AdminCommand::Reassign { partition, .. } | AdminCommand::Elect { partition })) => {
                return format!("partition:{partition}");
            }
            (_, Some(AdminCommand::Grow { topic, partitions })) => {
                return format!("partition:{topic}-{}", partitions.saturating_sub(1));
            }
            (_, Some(AdminCommand::Config { topic, .. })) => return format!("partition:{topic}-0"),
            (EventKind::LinkCut { a, .. } | EventKind::LinkSlowed { a, .. } | EventKind::LinkHealed { a, .. }, _) => *a,
            (EventKind::LinksHealed, _) => self.narrative.reconnected.unwrap_or(action.node),
            _ => action.node,
        };
        words::part(self.view, node)
    }

    fn actions(&self, actions: &[Event]) -> String {
        let first = &actions[0];
        let name = self.view.name(first.node);
        let is_one_node = actions.iter().all(|it| it.node == first.node);
        let restarts = is_one_node && actions[1..].last().is_some_and(|it| it.kind == EventKind::Started);
        let is_one_kind = actions.iter().all(|it| it.kind == first.kind);

        let phrases: Option<Vec<String>> = actions.iter().map(|it| self.phrase(it)).collect();
        let Some(phrases) = phrases.filter(|_| self.narrative.is_by_user) else {
            return with_others(first.text(self.view), actions.len() - 1);
        };
        let text = match (&self.narrative.note, verb(&first.kind)) {
            (Some(Action::LoseRack { rack }), _) if is_one_kind => {
                format!("You cut the power of rack {rack}: {}", self.names(&mut actions.iter().map(|it| it.node)))
            }
            (
                Some(
                    Action::AddBroker { .. }
                    | Action::NewController
                    | Action::AddConsumer { .. }
                    | Action::AnotherConsumer { .. },
                ),
                _,
            ) if actions.len() == 1 => format!("You added {name}"),
            (Some(Action::RemoveConsumer { .. }), _) if actions.len() == 1 => format!("You removed {name}"),
            _ if actions.len() == 1 && faults::is_outage(&first.kind) => {
                format!("You {}{}", phrases[0], self.role(first.node))
            }
            (_, Some(verb)) if is_one_kind => {
                format!("You {verb} {}", self.names(&mut actions.iter().map(|it| it.node)))
            }
            _ if restarts => format!("You {}, and restarted it", phrases[0]),
            _ => format!("You {}", words::list(&phrases)),
        };
        if text.len() < WIDTH { text } else { with_others(format!("You {}", phrases[0]), actions.len() - 1) }
    }

    /// Describes several cuts, or several repairs of links, that all have one node in common.
    fn isolation(&self, actions: &[Event]) -> Option<(String, String)> {
        let is_repair = matches!(actions.first()?.kind, EventKind::LinkHealed { .. });
        let link = |it: &Event| match it.kind {
            EventKind::LinkCut { a, b, one_way: false } if !is_repair => Some([a, b]),
            EventKind::LinkHealed { a, b } if is_repair => Some([a, b]),
            _ => None,
        };
        let links: Vec<[NodeId; 2]> = actions.iter().map(link).collect::<Option<_>>()?;
        let node = *links.get(1)?.iter().find(|node| links.iter().all(|link| link.contains(node)))?;
        if is_repair {
            let others = self.names(&mut links.iter().flatten().copied().filter(|it| *it != node));
            let text = format!("You reconnected {} to {others}", self.view.name(node));
            return self.narrative.is_by_user.then(|| (words::part(self.view, node), text));
        }

        let rest = if self.view.nodes.iter().all(|server| links.iter().any(|link| link.contains(&server.id))) {
            self.role(node)
        } else {
            format!(" from {}", self.names(&mut links.iter().flatten().copied().filter(|it| *it != node)))
        };
        let actor = if self.narrative.is_by_user { "You" } else { "A network fault" };
        Some((words::part(self.view, node), format!("{actor} isolated {}{rest}", self.view.name(node))))
    }

    fn names(&self, nodes: &mut dyn Iterator<Item = NodeId>) -> String {
        let mut rest = words::distinct(nodes);
        let mut names = Vec::new();
        for (kind, noun) in [(NodeKind::Broker, "broker"), (NodeKind::Controller, "controller")] {
            let alike: Vec<NodeId> = rest.extract_if(.., |it| self.view.kind(*it) == Some(kind)).collect();
            if !alike.is_empty() {
                names.push(words::nodes(noun, &alike));
            }
        }
        names.extend(rest.iter().map(|it| self.view.name(*it)));
        words::list(&names)
    }

    /// Returns what `node` was when the fault hit it, as in ", the leader of orders-2".
    fn role(&self, node: NodeId) -> String {
        let led: Vec<_> = self.narrative.led.iter().filter(|(_, leader)| *leader == node).map(|(it, _)| it).collect();
        match self.narrative.active_controller {
            _ if !led.is_empty() => format!(", the leader of {}", words::partitions(&led, 2)),
            Some(active) if active == node => ", the active controller".into(),
            Some(_) if self.view.kind(node) == Some(NodeKind::Controller) => ", a standby".into(),
            _ => String::new(),
        }
    }

    /// Returns the words for `action` that follow "You".
    fn phrase(&self, action: &Event) -> Option<String> {
        let name = |node: &NodeId| self.view.name(*node);
        let link = |a, b| format!("the link between {} and {}", name(a), name(b));
        Some(match &action.kind {
            EventKind::LinkCut { a, b, one_way: true } => format!("cut the link from {} to {}", name(a), name(b)),
            EventKind::LinkCut { a, b, .. } => format!("cut {}", link(a, b)),
            EventKind::LinkSlowed { a, b, ms } => format!("slowed {} by {ms} ms", link(a, b)),
            EventKind::LinkHealed { a, b } => format!("healed {}", link(a, b)),
            EventKind::LinksHealed => "healed all network links".into(),
            EventKind::Typed { line } => format!("ran {line}"),
            EventKind::AdminAsked { line } => match admin_command(&action.kind) {
                Some(AdminCommand::Grow { topic, partitions }) => {
                    format!("asked for {partitions} partitions in topic {topic}")
                }
                Some(AdminCommand::Config { topic, key, value }) => format!("set {key}={value} on topic {topic}"),
                Some(AdminCommand::Elect { partition }) => format!("asked for the preferred leader of {partition}"),
                Some(AdminCommand::Reassign { partition, replicas }) => {
                    let replicas: Vec<NodeId> = replicas.into_iter().map(NodeId).collect();
                    format!("reassigned {partition} to {}", words::nodes("broker", &replicas))
                }
                _ => format!("sent an admin request: {line}"),
            },
            EventKind::Pipeline(PipelineEvent::Configured { key, .. }) if key == "steps" => {
                format!("deployed new code to {}", name(&action.node))
            }
            EventKind::Pipeline(PipelineEvent::Configured { key, value }) => {
                format!("set {key}={value} on {}", name(&action.node))
            }
            kind => format!("{} {}", verb(kind)?, name(&action.node)),
        })
    }

    /// Describes an action that has no event.
    fn noted(&self) -> Option<(String, String)> {
        let (node, before, after) = match self.narrative.note.as_ref()? {
            Action::CreateTopic { topic, .. } => {
                return Some((format!("partition:{topic}-0"), format!("You asked for a new topic, {topic}")));
            }
            Action::Load { topic, records_per_second, .. } => {
                let rate = words::count(records_per_second, "record");
                return Some((
                    format!("partition:{topic}-0"),
                    format!("You set a load of {rate} per second on {topic}"),
                ));
            }
            Action::TellConsumer { consumer, command } => match command {
                ConsumerCommand::Processing { ms: 0 } => (consumer, "let", " run at full speed".into()),
                ConsumerCommand::Processing { ms } => {
                    (consumer, "slowed", format!(" to {} per record", words::elapsed(*ms)))
                }
                ConsumerCommand::Seek { partition, to: OffsetReset::Earliest } => {
                    (consumer, "made", format!(" read {partition} from its beginning"))
                }
                ConsumerCommand::Seek { partition, to: OffsetReset::Offset(offset) } => {
                    (consumer, "made", format!(" read {partition} from offset {offset}"))
                }
                ConsumerCommand::Seek { partition, to: OffsetReset::Latest } => {
                    (consumer, "made", format!(" skip to the end of {partition}"))
                }
                ConsumerCommand::Seek { partition, .. } => {
                    (consumer, "moved", format!(" to another offset of {partition}"))
                }
                ConsumerCommand::PausePartition { partition } => (consumer, "made", format!(" pause {partition}")),
                ConsumerCommand::ResumePartition { partition } => (consumer, "made", format!(" resume {partition}")),
            },
            Action::SlowDisk { node, ms } => (node, "slowed each fsync of", format!(" by {ms} ms")),
            Action::Flush { node } => (node, "wrote the page cache of", " to disk".into()),
            Action::FailSync { node, .. } => (node, "made an fsync of", " fail".into()),
            Action::RemoveLog { node, partition, .. } => (node, "removed a log of", format!(": {partition}")),
            Action::DamageFiles { node, pattern: path, .. } | Action::ChangePath { node, path, .. } => {
                (node, "changed files of", format!(": {path}"))
            }
            _ => return None,
        };
        Some((words::part(self.view, *node), format!("You {before} {}{after}", self.view.name(*node))))
    }
}

fn verb(action: &EventKind) -> Option<&'static str> {
    Some(match action {
        EventKind::Killed => "killed",
        EventKind::PowerLost => "cut the power of",
        EventKind::StopAsked => "stopped",
        EventKind::Started => "started",
        EventKind::Paused => "paused",
        EventKind::Resumed => "resumed",
        EventKind::DiskFull { full: true } => "filled the disk of",
        EventKind::DiskFull { full: false } => "freed the disk of",
        EventKind::DiskFailed => "broke the disk of",
        EventKind::DiskReplaced => "replaced the disk of",
        _ => return None,
    })
}

fn with_others(text: String, others: usize) -> String {
    if others == 0 { text } else { format!("{text} (and {})", words::count(others as u64, "more action")) }
}

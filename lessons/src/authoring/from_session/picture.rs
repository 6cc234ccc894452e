//! Chooses the rows and the callouts of a step, so that its picture has what the actions touched.

use lab_common::id::{NodeId, NodeKind, TopicPartition};
use lab_diagnosis::{Subject, cluster, narrative};
use lab_picture::rows::Tone;
use lab_runtime::{
    trace::Names,
    view::{Action, ClusterView},
};
use lab_sim::{
    goal::{Fact, Value},
    sim::{World, print_action},
};

use super::replay::Performed;

/// More of these crowd the picture.
const MAX_CLIENTS: usize = 4;
const MAX_CALLOUTS: usize = 3;
const MAX_CALLOUT_CHARS: usize = 80;
/// The fields by which a callout's pattern selects its event.
const IDENTIFYING_FIELDS: [&str; 8] = ["node", "broker", "a", "b", "topic", "partition", "group", "reader"];

#[derive(Default)]
pub(super) struct Picture {
    pub rows: Vec<String>,
    pub callouts: Vec<Callout>,
    /// The parts that a narrative can name, such as `broker:1`, each with the `on` of a callout there.
    places: Vec<(String, String)>,
}

pub(super) struct Callout {
    pub on: String,
    /// The pattern of its event.
    pub at: String,
    pub result: Option<&'static str>,
    pub text: String,
}

impl Picture {
    /// Chooses the rows of a step that ends with `view`. `subject` is that of its narrative.
    pub(super) fn of(
        view: &ClusterView,
        actions: &[Performed],
        history: &[narrative::Step],
        facts: &[Fact],
        subject: Option<&Subject>,
        focus: &TopicPartition,
    ) -> Self {
        let nodes = Vec::from_iter(actions.iter().flat_map(|it| nodes_of(&it.action, view)));
        let is_touched =
            |kinds: &[NodeKind]| nodes.iter().filter_map(|id| view.known(*id)).any(|(kind, _)| kinds.contains(&kind));
        let has_servers = is_touched(&[NodeKind::Broker, NodeKind::Controller, NodeKind::Combined]);

        let mut picture = Self::default();
        let has_system = view.applications().next().is_some() || !view.externals.is_empty();
        if has_system && !has_servers && subject != Some(&Subject::Quorum) {
            picture.add_system(view);
            return picture;
        }

        let group = match subject {
            Some(Subject::Group(group)) => Some(group),
            _ => view.consumers().filter(|it| nodes.contains(&it.id)).find_map(|it| it.group_id.as_ref()),
        };
        let group = group.and_then(|group| picture.add_group(view, group));
        if group.is_none() || has_servers || matches!(subject, Some(Subject::Partition(_) | Subject::Quorum)) {
            let partition = match subject {
                Some(Subject::Partition(partition)) => Some(partition.clone()),
                _ => written_partition(actions, facts),
            };
            let has_controllers = has_servers
                || history.iter().any(|line| line.part.starts_with("controller:") || line.part.starts_with("broker:"));
            let control = match subject {
                Some(Subject::Quorum) => Some("election"),
                _ => has_controllers.then_some("controllers"),
            };
            picture.add_nodes(view, control, partition.as_ref().unwrap_or(focus), &nodes);
        }
        picture
    }

    fn add_system(&mut self, view: &ClusterView) {
        self.rows.push("system".into());
        for application in view.applications() {
            let name = &application.consumer.name;
            self.places.push((format!("application:{name}"), format!("system/{name}")));
        }
    }

    /// Adds the partitions of a topic that `group` reads, with their readers. Returns `None` if it reads none.
    fn add_group(&mut self, view: &ClusterView, group: &str) -> Option<()> {
        let members = Vec::from_iter(view.consumers().filter(|it| it.group_id.as_deref() == Some(group)));
        let topic = &members.iter().flat_map(|member| &member.positions).next()?.name.topic;
        if !is_plain(group) {
            return None;
        }

        let row = format!("piles:{group}@{topic}");
        self.places.push((format!("group:{group}"), row.clone()));
        self.places.extend(members.iter().map(|member| (format!("consumer:{}", member.name), row.clone())));
        self.rows.push(row);
        Some(())
    }

    /// Adds the servers with `partition`, the clients among `touched`, and a producer and a reader of it.
    fn add_nodes(&mut self, view: &ClusterView, control: Option<&str>, partition: &TopicPartition, touched: &[NodeId]) {
        let mut items = Vec::from_iter(control.map(String::from));
        let exists = cluster::headlines(view).iter().any(|it| it.partition.name == *partition);
        items.push(if exists { partition.to_string() } else { "brokers".into() });
        for node in &view.nodes {
            let id = node.id;
            if node.kind != NodeKind::Controller {
                self.places.push((format!("broker:{id}"), format!("nodes/{id}")));
                self.places.push((format!("replica:{partition}@{id}"), format!("nodes/{id}")));
            } else if control.is_some() {
                self.places.push((format!("controller:{id}"), format!("nodes/{id}")));
            }
        }

        let producer = view.producers().next().map(|it| it.id);
        let reader = view.consumers().find(|it| it.positions.iter().any(|it| it.name == *partition)).map(|it| it.id);
        let mut clients = Vec::new();
        for id in touched.iter().copied().chain(producer).chain(reader) {
            let (kind, name) = match view.known(id) {
                Some((NodeKind::Producer, name)) => ("producer", name),
                Some((NodeKind::Consumer, name)) => ("consumer", name),
                _ => continue,
            };
            let is_own = view.clients.iter().any(|client| client.who().id == id);
            if is_own && is_plain(name) && clients.len() < MAX_CLIENTS && !clients.contains(&name) {
                self.places.push((format!("{kind}:{name}"), format!("nodes/{name}")));
                clients.push(name);
            }
        }

        items.extend(clients.into_iter().map(String::from));
        self.rows.insert(0, format!("nodes:{}", items.join(",")));
    }

    /// Adds a callout for the first and the last lines of `history` whose parts are drawn.
    pub(crate) fn add_callouts(&mut self, world: &World, history: &[narrative::Step], facts: &[Fact]) {
        self.callouts = history.iter().filter_map(|line| self.callout(world, line, facts)).collect();
        while self.callouts.len() > MAX_CALLOUTS {
            self.callouts.remove(1);
        }
    }

    fn callout(&self, world: &World, line: &narrative::Step, facts: &[Fact]) -> Option<Callout> {
        let (_, on) = self.places.iter().find(|(part, _)| *part == line.part)?;
        let text = line.text.split(". ").next()?.trim_end_matches('.');
        if text.len() > MAX_CALLOUT_CHARS || text.contains('|') {
            return None;
        }

        let is_of_line = |fact: &&Fact| {
            let event = world.events_since(fact.event as usize).next();
            fact.at == line.at && event.is_some_and(|event| Some(event.id) == line.event)
        };
        let fact = facts.iter().find(is_of_line)?;
        let at = pattern(fact)?;
        // A callout appears at the first match, which must not be an earlier event.
        let first = facts.iter().find(|other| other.name == fact.name && pattern(other).as_ref() == Some(&at))?;

        let result = match line.tone {
            Tone::Good => Some("good"),
            Tone::Bad => Some("bad"),
            _ => None,
        };
        (first.at == fact.at).then(|| Callout { on: on.clone(), at, result, text: text.into() })
    }
}

/// Returns the nodes that `action` names.
pub(super) fn nodes_of(action: &Action, view: &ClusterView) -> Vec<NodeId> {
    let in_rack = |rack: &String| {
        view.nodes.iter().filter(|node| node.rack.as_ref() == Some(rack)).map(|node| node.id).collect::<Vec<_>>()
    };
    match action {
        Action::Cut { a, b, .. } | Action::Slow { a, b, .. } | Action::Reset { a, b } | Action::HealLink { a, b } => {
            vec![*a, *b]
        }
        Action::LoseRack { rack } => in_rack(rack),
        Action::AddBroker { .. } | Action::CreateTopic { .. } | Action::Type { .. } | Action::Wire { .. } => Vec::new(),
        // Any other action that has a node names it first.
        _ => Vec::from_iter(print_action(action).split(':').nth(1).and_then(|word| word.parse().ok()).map(NodeId)),
    }
}

/// Returns the partition of the step's first record, or else the first partition of a topic that the step created.
fn written_partition(actions: &[Performed], facts: &[Fact]) -> Option<TopicPartition> {
    actions.iter().find_map(|performed| match &performed.action {
        Action::Produce { topic, value, .. } => {
            let is_record = |fact: &&Fact| {
                fact.name == "Produced"
                    && fact.field("topic") == topic.as_str().into()
                    && value.starts_with(&fact.field("value").to_string())
            };
            let partition = facts.iter().find(is_record)?.field("partition").as_int()?;
            Some(TopicPartition::new(topic.as_str(), partition.try_into().ok()?))
        }
        Action::CreateTopic { topic, .. } => Some(TopicPartition::new(topic.as_str(), 0)),
        _ => None,
    })
}

/// Returns a pattern that matches `fact`, such as `Killed{node: 1}`, or `None` if a name in it cannot be written.
fn pattern(fact: &Fact) -> Option<String> {
    let mut conditions = Vec::new();
    for (name, value) in fact.fields.iter().filter(|(name, _)| IDENTIFYING_FIELDS.contains(name)) {
        conditions.push(match value {
            Value::Int(number) => format!("{name}: {number}"),
            Value::Text(text) if is_plain(text) => format!("{name}: \"{text}\""),
            _ => return None,
        });
    }
    Some(format!("{}{{{}}}", fact.name, conditions.join(", ")))
}

/// Whether `name` can stand in a row or a pattern without being taken for their syntax.
fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "._-".contains(letter))
}

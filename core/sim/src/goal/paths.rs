//! The objects in a view and the paths between them, such as `t("orders").p(0).r(2).leo`. Their properties are defined
//! in `properties`.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::batch::BatchHeader;
use lab_runtime::view::{
    ApplicationView, ClusterView, ConsumerView, ControllerView, ExternalView, Headline, LinkView, MemberView, NodeView,
    PartitionView, ProducerView, QueueView, RegistrationView, RemoteStorageView, ReplicaView, TableView,
};
use lab_server::metadata::configs::default_value;

use super::{
    Evidence, Fact, Learner, Value, groups,
    properties::{Kind, property},
};

/// The result of evaluating part of a goal expression: a plain value, or a cluster object with properties, such as a
/// broker or topic. An object that does not exist is `Plain(Value::None)`.
#[derive(Clone)]
pub(super) enum Object<'a> {
    Plain(Value),
    Cluster(&'a ClusterView),
    Brokers(&'a ClusterView),
    Broker(&'a ClusterView, &'a NodeView),
    Topic(&'a ClusterView, String),
    Partition(&'a ClusterView, PartitionView),
    Replica(&'a ClusterView, &'a NodeView, &'a ReplicaView),
    Quorum(&'a ClusterView),
    Mirror(&'a ClusterView),
    RemoteStorage(&'a RemoteStorageView),
    Producer(&'a ProducerView),
    Consumer(&'a ConsumerView),
    Batch(BatchHeader),
    Transaction(&'a ClusterView, String),
    Application(&'a ApplicationView),
    Table(&'a TableView),
    Queue(&'a QueueView),
    Registry(&'a ExternalView),
    Group(&'a ClusterView, String),
    Member(&'a ClusterView, Box<MemberView>),
    Link(&'a ClusterView, NodeId, NodeId),
    Learner(&'a Learner),
    Happened(&'a Fact),
}

/// The inputs for evaluating a property in a goal expression: the evaluated arguments, such as `"orders"` in
/// `t("orders")`, and the cluster's observed history.
pub(super) struct PropertyArgs<'a> {
    pub evidence: &'a Evidence,
    pub args: Vec<Value>,
}

impl PropertyArgs<'_> {
    /// Returns the first argument passed to a property in a goal expression, as text. For example, returns `orders` for
    /// `t("orders")`. Returns an empty string if there is no argument.
    pub(super) fn text(&self) -> String {
        self.args.first().map(ToString::to_string).unwrap_or_default()
    }

    pub(crate) fn int(&self, i: usize) -> Option<i64> {
        self.args.get(i).and_then(Value::as_int)
    }

    pub(super) fn node(&self, i: usize) -> Option<NodeId> {
        self.int(i)?.try_into().ok().map(NodeId)
    }

    /// Returns the partition named by the first two arguments of a call in a goal expression, such as `owner("orders",
    /// 0)`. They are a topic name and a partition index. Returns `None` if the index is missing or is not an `i32`.
    pub(super) fn partition(&self) -> Option<TopicPartition> {
        Some(TopicPartition::new(self.text(), self.int(1)?.try_into().ok()?))
    }
}

impl<'a> Object<'a> {
    /// Converts this object to a plain value that expressions can compare or print. A broker becomes its id, and a
    /// topic, group or client its name. An object without a name, such as a replica, becomes `true`.
    pub(super) fn plain(self) -> Value {
        match self {
            Self::Plain(value) => value,
            Self::Brokers(view) => brokers(view).map(|n| n.id).collect::<Vec<_>>().into(),
            Self::Broker(_, node) => node.id.into(),
            Self::Topic(_, name) => name.into(),
            Self::Partition(_, p) => p.name.to_string().into(),
            Self::Producer(p) => p.name.as_str().into(),
            Self::Consumer(c) => c.name.as_str().into(),
            Self::Application(a) => a.consumer.name.as_str().into(),
            Self::Table(table) => table.name.as_str().into(),
            Self::Queue(queue) => queue.name.as_str().into(),
            Self::Group(_, id) | Self::Transaction(_, id) => id.into(),
            Self::Member(view, member) => groups::member_name(view, &member.id).into(),
            Self::Happened(fact) => fact.name.into(),
            Self::Cluster(_)
            | Self::Replica(..)
            | Self::Batch(_)
            | Self::Quorum(_)
            | Self::Mirror(_)
            | Self::RemoteStorage(_)
            | Self::Registry(_)
            | Self::Link(..)
            | Self::Learner(_) => Value::Bool(true),
        }
    }

    fn kind(&self) -> Kind {
        match self {
            Self::Plain(_) => Kind::Value,
            Self::Cluster(_) => Kind::Cluster,
            Self::Brokers(_) => Kind::Brokers,
            Self::Broker(..) => Kind::Broker,
            Self::Topic(..) => Kind::Topic,
            Self::Partition(..) => Kind::Partition,
            Self::Replica(..) => Kind::Replica,
            Self::Quorum(_) => Kind::Quorum,
            Self::Mirror(_) => Kind::Mirror,
            Self::RemoteStorage(_) => Kind::RemoteStorage,
            Self::Producer(_) => Kind::Producer,
            Self::Consumer(_) => Kind::Consumer,
            Self::Batch(_) => Kind::Batch,
            Self::Transaction(..) => Kind::Transaction,
            Self::Application(_) => Kind::Application,
            Self::Table(_) => Kind::Table,
            Self::Queue(_) => Kind::Queue,
            Self::Registry(_) => Kind::Registry,
            Self::Group(..) => Kind::Group,
            Self::Member(..) => Kind::Member,
            Self::Link(..) => Kind::Link,
            Self::Learner(_) => Kind::Learner,
            Self::Happened(_) => Kind::Event,
        }
    }

    /// Returns the property `name`, or `Plain(Value::None)` if there is none. The name of a property with arguments
    /// ends in a parenthesis, as in `owner(`, and the arguments are in `call`.
    pub(crate) fn property(self, name: &str, call: &PropertyArgs<'a>) -> Self {
        if let Self::Happened(fact) = self {
            return Self::Plain(fact.field(name));
        }
        property(self.kind(), name).map_or(Self::Plain(Value::None), |property| (property.get)(self, call))
    }

    /// Evaluates `self[index]` in a lesson's goal expression. On `brokers`, it yields the broker with that id; on a
    /// list, the item at that position. Yields the value `none` if there is no such element.
    pub(super) fn at(self, index: &Value) -> Self {
        let found = match self {
            Self::Brokers(view) => {
                brokers(view).find(|n| Some(i64::from(n.id.0)) == index.as_int()).map(|node| Self::Broker(view, node))
            }
            Self::Plain(Value::List(items)) => {
                let i = index.as_int().and_then(|i| usize::try_from(i).ok());
                i.and_then(|i| items.get(i).cloned()).map(Self::Plain)
            }
            _ => None,
        };
        Self::or_none(found)
    }

    pub(crate) fn or_none(found: Option<Self>) -> Self {
        found.unwrap_or(Self::Plain(Value::None))
    }
}

fn brokers(view: &ClusterView) -> impl Iterator<Item = &NodeView> {
    view.nodes.iter().filter(|n| n.broker.is_some())
}

/// Returns the state of the active controller, or `None` if the cluster has no active controller.
pub(super) fn active(view: &ClusterView) -> Option<&ControllerView> {
    view.active_controller()?.controller.as_ref()
}

/// Returns the broker's registration on the active controller.
pub(super) fn registration(view: &ClusterView, broker: NodeId) -> Option<&RegistrationView> {
    active(view)?.active.as_ref()?.brokers.iter().find(|b| b.id == broker)
}

pub(super) fn directory<'a>(node: &'a NodeView, call: &PropertyArgs) -> Option<&'a lab_runtime::view::DirectoryView> {
    node.broker.as_ref()?.directories.get(usize::try_from(call.int(0)?).ok()?.checked_sub(1)?)
}

pub(super) fn topics(view: &ClusterView) -> Vec<String> {
    let mut topics: Vec<String> = view.headline().into_iter().map(|h| h.partition.name.topic).collect();
    topics.dedup();
    topics
}

pub(super) fn of_topic(view: &ClusterView, topic: &str) -> Vec<Headline> {
    view.headline().into_iter().filter(|h| h.partition.name.topic == topic).collect()
}

pub(super) fn led_by(view: &ClusterView, broker: NodeId) -> Vec<String> {
    let led = view.headline().into_iter().filter(|h| h.partition.leader == broker.0);
    led.map(|h| h.partition.name.to_string()).collect()
}

pub(super) fn partition(view: &ClusterView, topic: &str, index: i64) -> Option<PartitionView> {
    of_topic(view, topic).into_iter().map(|h| h.partition).find(|p| i64::from(p.name.partition) == index)
}

/// Returns the replica of partition `p` on its current leader, or `None` if it has no leader or the view lacks that
/// replica.
pub(super) fn leader<'a>(view: &'a ClusterView, p: &PartitionView) -> Option<&'a ReplicaView> {
    view.replica(NodeId(p.leader), &p.name)
}

/// Returns the milliseconds since the follower `replica` on `broker` was last caught up, as tracked by the partition's
/// leader. Returns `None` if no leader tracks it as a follower.
pub(super) fn lag_ms(view: &ClusterView, broker: NodeId, replica: &ReplicaView) -> Option<u64> {
    let all = view.nodes.iter().filter_map(|n| n.broker.as_ref()).flat_map(|b| &b.replicas);
    let leader = all.filter(|l| l.is_leader && l.name == replica.name).max_by_key(|l| l.leader_epoch)?;
    leader.followers.iter().find(|f| f.id == broker).map(|follower| follower.lag_ms)
}

pub(super) fn link(view: &ClusterView, a: NodeId, b: NodeId) -> Option<&LinkView> {
    view.links.iter().find(|l| (l.a, l.b) == (a, b) || (l.b, l.a) == (a, b))
}

/// Returns the value of the Kafka config `key` for a goal expression: the value that this cluster sets, or else Kafka's
/// default. Numbers and booleans are converted from text. Returns `Value::None` if the config has neither value.
pub(super) fn config(view: &ClusterView, key: &str) -> Value {
    let preset = view.presets.iter().find(|p| p.key == key).map(|p| p.value.clone());
    match preset.or_else(|| default_value(key)) {
        None => Value::None,
        Some(text) => match (text.as_str(), text.parse::<i64>()) {
            (_, Ok(n)) => n.into(),
            ("true" | "false", _) => (text == "true").into(),
            _ => text.into(),
        },
    }
}

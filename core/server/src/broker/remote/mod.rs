//! Connects tiered storage to the broker: runs its tasks, creates `__remote_log_metadata`, and carries that topic's
//! records (KIP-405, `TopicBasedRemoteLogMetadataManager`).
//!
//! As in Kafka, the broker produces to the topic and consumes it like any client, over the inter-broker listener.

mod consumer;
mod producer;

use lab_common::id::{ConnId, Token, TopicPartition};
use lab_protocol::{
    config::NodeConfig,
    wire::create_topics::{CreatableTopic, CreatableTopicConfig},
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    remote::RemoteResult,
};

use self::{consumer::Consumer, producer::Producer};
use super::{Broker, component::Component, list_offsets::DelayedListOffsets, observer::Delta};
use crate::{
    remote::{METADATA_TOPIC, Operation},
    replica::PartitionKey,
    waiters::Waiters,
};

/// The interval between attempts to create the topic.
const CREATE_RETRY_MS: u64 = 500;
/// The number of attempts after which the broker reports that the topic is missing.
const CREATE_ATTEMPTS_QUIET: u32 = 60;

/// The broker's connections and delayed requests for tiered storage.
#[derive(Clone, Debug)]
pub(super) struct Remote {
    consumer: Consumer,
    producer: Producer,
    create_at: Time,
    create_attempts: u32,
    /// Each request watches the partitions whose reads it waits for. `None` stands for any operation on the store.
    pub list_offsets: Waiters<Option<PartitionKey>, DelayedListOffsets>,
}

impl Remote {
    pub(super) fn new(config: &NodeConfig) -> Option<Box<Self>> {
        config.has_remote_storage().then(|| {
            Box::new(Self {
                consumer: Consumer::new(config),
                producer: Producer::new(config),
                create_at: Time::ZERO,
                create_attempts: 0,
                list_offsets: Waiters::default(),
            })
        })
    }
}

pub(super) struct RemoteComponent;

impl Component for RemoteComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.remote.as_ref().is_some_and(|it| it.consumer.channel.owns(conn) || it.producer.channel.owns(conn))
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, _conn: ConnId, input: &Input) {
        if let Some(remote) = &mut broker.remote {
            remote.consumer.channel.handle_connection(ctx, input);
            remote.producer.channel.handle_connection(ctx, input);
        }
    }

    fn cancel_requests(&self, broker: &mut Broker, conn: ConnId) {
        if let Some(remote) = &mut broker.remote {
            remote.list_offsets.cancel(conn);
        }
    }

    fn leadership_changed(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if let (Some(remote), Some(manager)) = (&mut broker.remote, &mut broker.replicas.remote) {
            manager.next_scan = ctx.now.mono;
            remote.list_offsets.wake_all();
        }
    }

    fn metadata_changed(&self, broker: &mut Broker, _ctx: &mut Ctx, _delta: &Delta) {
        if let Some(manager) = &mut broker.replicas.remote {
            manager.configure(&broker.image, &broker.config);
        }
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if broker.remote.is_none() || broker.is_closing() {
            return;
        }
        let (Some(remote), Some(manager)) = (&mut broker.remote, &mut broker.replicas.remote) else { return };
        if remote.consumer.receive(ctx, &mut manager.catalog) {
            manager.next_scan = ctx.now.mono;
            remote.list_offsets.wake_all();
            broker.replicas.resume_remote_fetches(ctx, &broker.image);
        }
        broker.replicas.run_remote_tasks(ctx, &broker.image);
        broker.complete_remote_list_offsets(ctx);
    }

    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if broker.remote.is_none() || broker.is_closing() {
            return;
        }
        if broker.lacks_remote_metadata_topic() {
            broker.create_remote_metadata_topic(ctx);
        }
        let (Some(remote), Some(manager)) = (&mut broker.remote, &mut broker.replicas.remote) else { return };
        remote.consumer.transmit(ctx, &broker.image, &mut manager.catalog, !broker.lifecycle.fenced);
        remote.producer.transmit(ctx, &broker.image, manager);
        manager.cache.sweep(ctx.now.mono);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        let remote = broker.remote.as_ref().filter(|_| !broker.is_closing())?;
        let manager = broker.replicas.remote.as_ref()?;
        let create_at = broker.lacks_remote_metadata_topic().then_some(remote.create_at);
        let others = [remote.consumer.deadline(), remote.producer.channel.deadline(), create_at].into_iter().flatten();
        Some(others.chain(remote.list_offsets.deadline()).fold(manager.deadline(), Time::min))
    }
}

impl Broker {
    /// Handles the completion of an operation on the object store.
    pub(super) fn remote_done(&mut self, ctx: &mut Ctx, token: Token, result: RemoteResult) {
        if self.is_closing() {
            return;
        }
        if let (Some(remote), Some(manager)) = (&mut self.remote, &self.replicas.remote) {
            remote.list_offsets.wake(&manager.cache.partition_of(token));
            remote.list_offsets.wake(&None);
            // A recording of 0.6.0 or earlier covers a retry of every lookup.
            if !ctx.disk.reads_index_pages() {
                remote.list_offsets.wake_all();
            }
        }
        self.replicas.remote_done(ctx, &self.image, token, result);
    }

    fn lacks_remote_metadata_topic(&self) -> bool {
        !self.lifecycle.fenced && self.image.topic(METADATA_TOPIC).is_none()
    }

    fn create_remote_metadata_topic(&mut self, ctx: &mut Ctx) {
        let Some(remote) = self.remote.as_mut().filter(|remote| remote.create_at <= ctx.now.mono) else { return };
        let topic = metadata_topic(&self.config);
        remote.create_at = ctx.now.mono.plus_ms(CREATE_RETRY_MS);
        remote.create_attempts = remote.create_attempts.saturating_add(1);
        if remote.create_attempts == CREATE_ATTEMPTS_QUIET {
            let error = format!(
                "the topic cannot be created with {} replicas, so nothing is copied. Start more brokers, or lower \
                 rlmm.config.remote.log.metadata.topic.replication.factor",
                topic.replication_factor
            );
            ctx.out.note(|| Operation::Setup.failed(&TopicPartition::new(METADATA_TOPIC, 0), &error));
        }
        self.create_topics(ctx, vec![topic]);
    }
}

/// Returns the CreateTopics entry for `__remote_log_metadata`. Its size defaults to that of `__consumer_offsets` where
/// that is below Kafka's default, so that a small cluster needs no further settings.
fn metadata_topic(config: &NodeConfig) -> CreatableTopic {
    let prefix =
        config.properties.get("remote.log.metadata.manager.impl.prefix").map_or("rlmm.config.", |it| it.trim());
    let setting = |name: &str, default: i64| {
        let value = config.properties.get(&format!("{prefix}remote.log.metadata.topic.{name}"));
        value.and_then(|value| value.trim().parse().ok()).unwrap_or(default)
    };
    let replicas = setting("replication.factor", config.offsets_topic_replication_factor.min(3).into());
    let set = |name: &str, value: String| CreatableTopicConfig { name: name.into(), value: Some(value) };
    CreatableTopic {
        name: METADATA_TOPIC.into(),
        num_partitions: setting("num.partitions", config.offsets_topic_num_partitions.min(50).into()) as i32,
        replication_factor: replicas as i16,
        configs: vec![
            set("cleanup.policy", "delete".into()),
            set("min.insync.replicas", setting("min.isr", replicas.clamp(2, 3) - 1).to_string()),
            set("remote.storage.enable", "false".into()),
            set("retention.ms", setting("retention.ms", -1).to_string()),
            // Kafka leaves these to the brokers' defaults. A record that is lost makes its segment unreadable.
            set("flush.messages", "1".into()),
            set("retention.bytes", "-1".into()),
            set("unclean.leader.election.enable", "false".into()),
        ],
        ..Default::default()
    }
}

//! Connects share groups (KIP-932) to the broker: its share coordinator, the share-partitions that it leads, and its
//! calls to the share coordinators of other brokers. The rules are in [`crate::share`].

mod acknowledge;
mod dead_letters;
mod fetch;
mod offsets;
mod partitions;
mod pending;
mod persister;
mod purgatory;
mod remote;
mod slots;

use std::sync::Arc;

use lab_common::id::ConnId;
use lab_protocol::config::NodeConfig;
use lab_runtime::{
    machine::{Ctx, Input, Time},
    view::SharePartitionView,
};

pub(super) use self::{acknowledge::check_member_id, persister::Purpose};
use self::{
    dead_letters::DeadLetters, offsets::Descriptions, persister::Persister, purgatory::SharePurgatory, slots::Slots,
};
use super::{Broker, component::Component, coordinators::Coordinator, observer::Delta};
use crate::{
    coordinator::CoordinatorRuntime,
    metadata::{configs::SHARE_VERSION, image::MetadataImage},
    replica::PartitionKey,
    share::{
        LedShare, SHARE_STATE_TOPIC,
        coordinator::{Effect, Shard},
        dead_letters::topic_of,
        sessions::{SessionKey, ShareSessions},
    },
};

#[derive(Clone, Debug)]
pub(super) struct Shares {
    coordinator: CoordinatorRuntime<Shard>,
    pub persister: Persister,
    /// The share-partitions that this broker leads.
    partitions: Slots,
    sessions: ShareSessions,
    /// The sessions that have ended, and whose records are not released yet.
    closed: Vec<SessionKey>,
    /// The ShareFetch and ShareAcknowledge requests that are waiting for records or for a write.
    pending: SharePurgatory,
    descriptions: Descriptions,
    dead_letters: DeadLetters,
}

impl Shares {
    pub(super) fn new(config: &Arc<NodeConfig>) -> Self {
        Self {
            coordinator: CoordinatorRuntime::new(Arc::clone(config), fastrand::Rng::with_seed(0)),
            persister: Persister::new(config),
            partitions: Slots::default(),
            sessions: ShareSessions::default(),
            closed: Vec::new(),
            pending: SharePurgatory::default(),
            descriptions: Descriptions::new(config),
            dead_letters: DeadLetters::new(config),
        }
    }

    /// Whether this broker has nothing to do for share groups, as in a cluster that has none.
    fn is_unused(&self) -> bool {
        self.coordinator.contexts().next().is_none()
            && self.partitions.is_empty()
            && self.pending.is_empty()
            && self.closed.is_empty()
            && self.persister.is_idle()
            && self.descriptions.is_idle()
            && self.dead_letters.is_idle()
    }

    /// Retries the waiting fetches of a `group` whose configs have changed, or of all groups.
    pub(crate) fn reconfigured(&mut self, group: Option<&str>) {
        match group {
            Some(group) => self.pending.wake_group(group, None),
            None => self.pending.wake_all(),
        }
    }

    pub(super) fn views(&self, image: &MetadataImage) -> Vec<SharePartitionView> {
        if self.is_unused() {
            return Vec::new();
        }
        let led = self.partitions.iter().filter_map(|(.., slot)| Some(slot.loaded.as_ref()?.view()));
        let shards = self.coordinator.contexts().filter(|(_, context)| context.is_active());
        let views = led.chain(shards.flat_map(|(_, context)| context.shard.views(image)));
        let with_topic = |view: SharePartitionView| SharePartitionView {
            dead_letter_topic: topic_of(image, &view.group).map(str::to_owned),
            ..view
        };
        views.map(with_topic).collect()
    }
}

pub(super) struct SharesComponent;

impl Component for SharesComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        let Shares { persister, descriptions, dead_letters, .. } = &broker.shares;
        persister.channel.owns(conn) || descriptions.channel.owns(conn) || dead_letters.channel.owns(conn)
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        if self.owns(broker, conn) {
            broker.shares.persister.channel.handle_connection(ctx, input);
            broker.shares.descriptions.channel.handle_connection(ctx, input);
            broker.shares.dead_letters.channel.handle_connection(ctx, input);
        }
    }

    fn cancel_requests(&self, broker: &mut Broker, conn: ConnId) {
        let shares = &mut broker.shares;
        // A request that closes its session has done so even if the client does not wait for the response.
        shares.pending.remove(conn).into_iter().for_each(|request| shares.end_session_if_final(&request));
        for session in shares.sessions.close_connection(conn) {
            shares.session_ended(session);
        }
    }

    fn leadership_changed(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if broker.image.topic(SHARE_STATE_TOPIC).is_some() || !broker.shares.is_unused() {
            broker.update_coordinator::<Shard>(ctx);
            // The runtime may have failed requests, although it has no partition left.
            broker.drive_coordinator::<Shard>(ctx);
            broker.drop_deposed_share_partitions();
        }
    }

    fn metadata_changed(&self, broker: &mut Broker, ctx: &mut Ctx, delta: &Delta) {
        if !delta.deleted.is_empty() {
            broker
                .shares
                .coordinator
                .serve_all(ctx, &broker.image, |shard, env| shard.topics_deleted(env, &delta.deleted));
            broker.drive_coordinator::<Shard>(ctx);
        }
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if !broker.shares.is_unused() {
            broker.shares.coordinator.tick(ctx, &broker.image);
            broker.expire_share_locks(ctx);
        }
    }

    fn poll(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if broker.shares.is_unused() || broker.is_closing() {
            return;
        }
        let cause = ctx.out.cause();
        loop {
            broker.drive_coordinator::<Shard>(ctx);
            broker.complete_share_requests(ctx);
            broker.drive_share_partitions(ctx);
            if !(broker.drive_persister(ctx) | broker.drive_share_descriptions(ctx) | broker.drive_dead_letters(ctx)) {
                break;
            }
        }
        broker.shares.partitions.deactivate();
        ctx.out.because(cause);
    }

    /// Retries the waiting fetches, because a component that is polled later may have written a transaction marker.
    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if !broker.shares.pending.is_empty() && !broker.is_closing() {
            let cause = ctx.out.cause();
            broker.complete_share_requests(ctx);
            ctx.out.because(cause);
        }
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        let shares = &broker.shares;
        if shares.is_unused() || broker.is_closing() {
            return None;
        }
        let deadlines = [
            shares.partitions.deadline(),
            shares.pending.deadline(),
            shares.coordinator.deadline(),
            shares.persister.deadline(),
            shares.descriptions.channel.deadline(),
            shares.dead_letters.channel.deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}

impl Coordinator for Shard {
    fn runtime(broker: &mut Broker) -> (&mut CoordinatorRuntime<Self>, &MetadataImage) {
        (&mut broker.shares.coordinator, &broker.image)
    }

    fn perform(broker: &mut Broker, ctx: &mut Ctx, effect: Effect) {
        match effect {
            Effect::Answer(ticket, result) => broker.shares.persister.complete(ctx, ticket, result),
            Effect::Prune { partition, offset } => {
                if let Some(topic_id) = broker.image.topic_id(SHARE_STATE_TOPIC) {
                    // If this fails, the next round prunes the same records.
                    let _ = broker.replicas.move_log_start(
                        ctx,
                        &broker.image,
                        PartitionKey { topic_id, partition },
                        offset,
                    );
                }
            }
        }
    }
}

impl Broker {
    /// Returns the share-partitions that this broker leads or is loading.
    pub fn led_shares(&self) -> impl Iterator<Item = LedShare<'_>> {
        self.shares.partitions.iter().map(|(group, partition, slot)| LedShare {
            group,
            partition,
            load: slot.load,
            loaded: slot.loaded.as_ref(),
        })
    }

    pub(super) fn has_share_groups(&self) -> bool {
        self.image.feature_level(SHARE_VERSION) > 0
    }
}

//! Drives the repair of this broker's replicas: the comparisons of new leaders, the requests for holes, and the review of
//! what is set aside.

use lab_common::id::ConnId;
use lab_protocol::{config::NodeConfig, wire::fetch::FetchRequest};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::assumed_version,
};

use super::{Broker, COMPONENTS, broker_channel::BrokerChannel, component::Component};
use crate::replica::refill::RefillRequest;

/// The interval at which a repair advances. It visits each replica concerned, which is too much for every input.
const POLL_MS: u64 = 20;

#[derive(Clone, Debug)]
pub(super) struct Repair {
    channel: BrokerChannel<RefillRequest>,
    next_poll: Time,
    next_review: Time,
}

impl Repair {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self { channel: BrokerChannel::new(config, "refill"), next_poll: Time::ZERO, next_review: Time::ZERO }
    }
}

pub(super) struct RepairComponent;

impl Component for RepairComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.repair.channel.owns(conn)
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, _conn: ConnId, input: &Input) {
        broker.repair.channel.handle_connection(ctx, input);
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        let now = ctx.now.mono;
        // The last flush would not cover later changes.
        if broker.is_closing() {
            return;
        }
        if broker.replicas.has_set_aside() && now >= broker.repair.next_review {
            broker.repair.next_review = broker.replicas.review_set_aside(ctx, &broker.image);
        }
        if !broker.replicas.is_repairing() || now < broker.repair.next_poll {
            return;
        }

        broker.repair.next_poll = now.plus_ms(POLL_MS);
        for response in broker.repair.channel.take_responses() {
            for request in &response.items {
                broker.replicas.refilled(ctx, *request, response.read::<FetchRequest>());
            }
        }
        for request in broker.replicas.next_refills(now, &broker.image) {
            broker.repair.channel.enqueue(request.to, request);
        }

        let has_new_roles = broker.replicas.advance_comparisons(ctx, &broker.image);
        if has_new_roles {
            COMPONENTS.iter().for_each(|component| component.leadership_changed(broker, ctx));
        }
    }

    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if !broker.replicas.is_repairing() {
            return;
        }
        let local = broker.config.node_id;
        broker.repair.channel.drive_with(ctx, &broker.image, |network, ctx, node, mut requests| {
            let first = requests.remove(0);
            network.send(ctx, node, assumed_version::<FetchRequest>(), &first.to_fetch(local), vec![first]);
            requests
        });
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        let poll = broker.replicas.is_repairing().then_some(broker.repair.next_poll);
        let review = broker.replicas.has_set_aside().then_some(broker.repair.next_review);
        poll.into_iter().chain(review).min().filter(|_| !broker.is_closing())
    }
}

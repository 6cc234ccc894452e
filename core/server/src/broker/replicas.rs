//! Connects the replica manager to the broker. Drives the manager's fetchers and timers, sends its AlterPartition
//! requests, and responds to the delayed requests that it completes.

use lab_common::id::{ConnId, Token};
use lab_protocol::wire::{delete_records::DeleteRecordsRequest, fetch::FetchRequest};
use lab_runtime::machine::{Ctx, Input, Time};
use lab_storage::disk::DiskResult;

use super::{Broker, component::Component, controller_requests::Purpose};
use crate::replica::{loads::Reader, manager::CompletedResponse};

impl Broker {
    /// Continues the compaction or request that has waited for the load `token`. A coordinator continues in its next poll.
    pub(super) fn resume_search(&mut self, ctx: &mut Ctx, token: Token, results: Vec<DiskResult<()>>) {
        self.replicas.cleaner_loaded(ctx, token);

        let Some(Reader::Request(conn)) = self.replicas.loads.complete(token, results) else { return };
        self.replicas.resume_fetch(ctx, &self.image, conn);
        self.resume_share_fetch(conn);
        if let Some(request) = self.loading_offsets.remove(&conn) {
            self.continue_list_offsets(ctx, request);
        }
    }
}

pub(super) struct ReplicasComponent;

impl Component for ReplicasComponent {
    fn owns(&self, broker: &Broker, conn: ConnId) -> bool {
        broker.replicas.owns(conn)
    }

    fn handle_connection(&self, broker: &mut Broker, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        broker.replicas.handle_connection(ctx, conn, input);
    }

    fn cancel_requests(&self, broker: &mut Broker, conn: ConnId) {
        broker.replicas.handle_disconnect(conn);
        broker.loading_offsets.remove(&conn);
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if broker.replicas.is_behind() {
            broker.catch_up(ctx);
        }
        broker.replicas.tick(ctx, &broker.image);
    }

    fn poll(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.replicas.complete_delayed_requests(ctx, &broker.image);
        for completed in broker.replicas.take_responses() {
            match completed {
                CompletedResponse::Produce(reply, response) => broker.respond_produce(ctx, &reply, &response),
                CompletedResponse::Fetch(reply, response) => {
                    broker.conns.respond::<FetchRequest>(ctx, &reply, &response);
                }
                CompletedResponse::DeleteRecords(reply, response) => {
                    broker.conns.respond::<DeleteRecordsRequest>(ctx, &reply, &response);
                }
            }
        }
    }

    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        if let Some(request) = broker.replicas.next_alter_partition_request(ctx.now.mono) {
            broker.channels.isrs.send(ctx, &request, Purpose::AlterPartition, None);
        }
        broker.replicas.drive_fetchers(ctx, &broker.image);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        Some(broker.replicas.deadline())
    }
}

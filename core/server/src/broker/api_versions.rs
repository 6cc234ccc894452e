//! ApiVersions: lists the API versions that this broker supports (KIP-35, KIP-511).

use lab_protocol::wire::api_versions::ApiVersionsRequest;
use lab_runtime::{
    reply::Reply,
    seam::{Ctx, Listener},
};

use super::{Broker, api::Api};
use crate::controller::api_versions;

impl Api for ApiVersionsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        if let Some(client) = broker.conns.client_mut(reply.conn) {
            client.record_software(&self);
        }
        let mut response = api_versions::describe(&broker.image, reply.version, &self, Listener::Broker);
        api_versions::set_kraft_version(&mut response, &broker.config, broker.raft.kraft_version());
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

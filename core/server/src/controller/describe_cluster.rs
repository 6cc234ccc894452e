//! DescribeCluster (key 60) on the controller listener: lists the quorum's voters (KIP-700, KIP-919).

use lab_protocol::{
    authorize::{Operation, Resource},
    wire::{
        describe_cluster::{DescribeClusterBroker, DescribeClusterRequest, DescribeClusterResponse},
        error::ErrorCode,
    },
};
use lab_runtime::reply::Reply;

use super::Controller;
use crate::{metadata::registration::ControllerRegistration, raft::VoterNode};

const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

impl Controller {
    pub(super) fn describe_cluster(&self, to: &Reply, request: &DescribeClusterRequest) -> DescribeClusterResponse {
        // Unlike a broker, a controller describes itself only to administrators (`ControllerApis`).
        let access = self.access(to);
        if !access.allows(Operation::Alter, Resource::Cluster) {
            let error = access.error(Resource::Cluster);
            return error_response(error, error.message());
        }
        let brokers = match request.endpoint_type {
            CONTROLLERS if self.config.registers_controller => {
                self.committed.controllers().filter_map(|it| registered(it, self.raft.listener())).collect()
            }
            CONTROLLERS => {
                self.raft.voters().iter().filter_map(|voter| described(voter, self.raft.listener())).collect()
            }
            BROKERS => {
                let message =
                    "The request was sent to an endpoint of type CONTROLLER, but we wanted an endpoint of type BROKER";
                // Version 0 predates endpoint types (KIP-919).
                let code = if to.version == 0 { ErrorCode::InvalidRequest } else { ErrorCode::MismatchedEndpointType };
                return error_response(code, message);
            }
            other => {
                let message = format!("Unsupported endpoint type {other}");
                return error_response(ErrorCode::UnsupportedEndpointType, &message);
            }
        };
        DescribeClusterResponse {
            endpoint_type: request.endpoint_type,
            cluster_id: self.config.cluster_id.clone(),
            controller_id: self.raft.leader().map_or(-1, |(id, _)| id.0),
            brokers,
            cluster_authorized_operations: if request.include_cluster_authorized_operations {
                access.cluster_operations()
            } else {
                i32::MIN
            },
            ..Default::default()
        }
    }
}

fn described(voter: &VoterNode, listener: &str) -> Option<DescribeClusterBroker> {
    let endpoint = voter.endpoint(listener)?;
    Some(DescribeClusterBroker {
        broker_id: voter.key.id.0,
        host: endpoint.host.clone(),
        port: endpoint.port.into(),
        ..Default::default()
    })
}

fn registered(controller: &ControllerRegistration, listener: &str) -> Option<DescribeClusterBroker> {
    let endpoint = &controller.endpoints.iter().find(|it| it.name == listener)?.endpoint;
    Some(DescribeClusterBroker {
        broker_id: controller.id.0,
        host: endpoint.host.clone(),
        port: endpoint.port.into(),
        ..Default::default()
    })
}

fn error_response(code: ErrorCode, message: &str) -> DescribeClusterResponse {
    DescribeClusterResponse { error_code: code.code(), error_message: Some(message.into()), ..Default::default() }
}

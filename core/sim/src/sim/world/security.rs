//! The listeners of simulated brokers, and the model of TLS.
//!
//! SASL, ACLs and quotas run in the nodes themselves. TLS belongs to the driver, and is only modelled here: a
//! connection fails unless both ends use it or neither does, and its frames are marked as encrypted. There are no
//! handshake messages, certificates or ciphers.

use lab_common::id::{ConnId, Endpoint, NodeId};
use lab_protocol::{
    acl::{PatternType, Permission},
    security::{Mechanism, exchange::ClientExchange},
    wire::{
        frame::request_parts, metadata::MetadataRequest, records::Records, sasl_authenticate::SaslAuthenticateRequest,
        sasl_handshake::SaslHandshakeRequest,
    },
};
use lab_runtime::{
    machine::Input,
    trace::SecurityEvent,
    view::{AclView, ClientView, ListenerView, QuotaView, SecurityView},
};

use super::World;
use crate::{
    program::Process,
    sim::{
        network::{ConnKey, Item, NodeIndex},
        process::Role,
        scenario::{INTERNAL_LISTENER, NODE_PRINCIPAL, entity_path},
    },
};

const ANONYMOUS: &str = "User:ANONYMOUS";

impl World {
    /// Returns the node that has the address `to`, on any of its listeners.
    pub(super) fn node_at(&self, to: &Endpoint) -> Option<NodeIndex> {
        if let Some(service) = self.scenario.service_at(to) {
            return self.index(service);
        }
        let is_for_clients = self.scenario.security.listener_at(to.port).is_some();
        self.nodes.iter().position(|node| {
            node.endpoint.host == to.host
                && (node.endpoint.port == to.port || (is_for_clients && node.role == Role::Broker))
        })
    }

    /// Whether node `from` uses TLS on a connection to node `to`.
    pub(super) fn opens_with_tls(&self, from: NodeIndex, to: NodeIndex) -> bool {
        let node = &self.nodes[from];
        match &node.process {
            _ if !self.nodes[to].role.kind().is_server() => false,
            Some(Process::Tool(tool)) => tool.security_protocol().uses_tls(),
            Some(process) if process.client().is_some() => node.uses_tls,
            _ => self.scenario.security.has_listeners(),
        }
    }

    /// Fails the TLS handshake of the new connection `key`, unless its ends agree. Returns whether it failed.
    pub(super) fn fail_handshake(&mut self, key: ConnKey) -> bool {
        let (conn, security) = (&self.net.conns[&key], &self.scenario.security);
        let ((from, to), is_encrypted) = (conn.path(0), conn.is_encrypted);
        let is_internal = security.has_listeners() && self.nodes[to].role.kind().is_server();
        let why = match security.listener_at(conn.port).map(|listener| listener.protocol.uses_tls()) {
            None if is_internal && !self.has_node_certificate(from) => "the listener requires a node's certificate",
            Some(true) if !is_encrypted => {
                "the listener expects TLS, but the client sent plaintext; check security.protocol"
            }
            expects if is_encrypted && !expects.unwrap_or(is_internal) => {
                "the client began a TLS handshake, but the listener does not use TLS; check security.protocol"
            }
            _ => return false,
        };
        let remote = self.peer_address(from);
        let failed = self.record_event(to, None, || SecurityEvent::TlsFailed { remote, why: why.into() }.into());
        // Without a handshake of its own, the client takes the connection to be open.
        if !is_encrypted {
            self.push(key, 1, Item::Opened, 0);
        }
        self.push(key, 1, Item::Closed { cause: Some(failed) }, 0);
        true
    }

    /// Returns the address from which node `ix` connects.
    pub(super) fn peer_address(&self, ix: NodeIndex) -> String {
        let node = &self.nodes[ix];
        let is_client = !node.role.kind().is_server();
        if is_client { format!("client-{}:50000", node.id) } else { node.endpoint.to_string() }
    }

    /// Returns the principal of the nodes, and of requests that the simulator sends itself.
    pub(super) fn node_principal(&self) -> &'static str {
        if self.scenario.security.has_listeners() { NODE_PRINCIPAL } else { ANONYMOUS }
    }

    /// Returns the input that tells the server `ix` of a new connection to its `port`.
    pub(super) fn accepted(&self, ix: NodeIndex, port: u16, conn: ConnId, peer: String) -> Input {
        match self.scenario.security.listener_at(port) {
            Some(listener) => {
                Input::Accepted { conn, listener: listener.name.clone(), peer, principal: ANONYMOUS.into() }
            }
            None => self.accepted_internally(ix, conn, peer, self.node_principal()),
        }
    }

    /// Returns the input that tells the server `ix` of a new connection to the listener that other nodes use.
    pub(super) fn accepted_internally(&self, ix: NodeIndex, conn: ConnId, peer: String, principal: &str) -> Input {
        let (role, principal) = (self.nodes[ix].role, principal.to_owned());
        if role == Role::Broker && self.scenario.security.has_listeners() {
            Input::Accepted { conn, listener: INTERNAL_LISTENER.into(), peer, principal }
        } else {
            Input::Opened { conn, listener: Some(role.listener()), peer, principal }
        }
    }

    /// Opens a connection to broker `id` that logs in as each of `users` in turn, and then requests metadata. PLAIN has
    /// no challenge, so no request depends on a response.
    pub(in crate::sim) fn reauthenticate(&mut self, id: NodeId, users: [&str; 2]) -> Result<(), String> {
        let security = &self.scenario.security;
        let ix = self.index(id).filter(|&ix| self.nodes[ix].role == Role::Broker && self.nodes[ix].listening);
        let ix = ix.ok_or_else(|| format!("node {id} is not a broker that is listening"))?;
        let listener = security.listeners.iter().find(|it| it.mechanisms.contains(&Mechanism::Plain));
        let port = listener.ok_or("no listener has PLAIN; write listener CLIENTS mechanisms=PLAIN")?.port;
        let mut requests = Vec::new();
        for (correlation_id, user) in (0..).step_by(2).zip(users) {
            let (_, auth_bytes) = ClientExchange::start(&security.login_with(Mechanism::Plain, user)?, "");
            let handshake = SaslHandshakeRequest { mechanism: Mechanism::Plain.name().into() };
            requests.push(request_parts(1, correlation_id, user, &handshake));
            requests.push(request_parts(2, correlation_id + 1, user, &SaslAuthenticateRequest { auth_bytes }));
        }
        requests.push(request_parts(12, 4, users[1], &MetadataRequest::default()));
        self.post_all(ix, port, requests.into_iter().map(|parts| Records::Parts(parts).bytes()).collect(), None);
        Ok(())
    }

    fn has_node_certificate(&self, ix: NodeIndex) -> bool {
        matches!(self.nodes[ix].role, Role::Broker | Role::Controller | Role::Admin)
    }

    /// Adds to the view of the client `ix` the name of the listener with which it was last started.
    pub(in crate::sim) fn name_listener(&self, ix: NodeIndex, client: usize, view: &mut ClientView) {
        let started = self.scenario.security.listener_at(self.nodes[ix].bootstrap_port);
        let Some(listener) = started.or_else(|| self.scenario.listener_of(client)) else { return };
        let accesses = match view {
            ClientView::Producer(producer) => vec![&mut producer.access],
            ClientView::Consumer(consumer) => vec![&mut consumer.access],
            ClientView::Application(both) => vec![&mut both.consumer.access, &mut both.producer.access],
        };
        accesses.into_iter().for_each(|access| access.listener.clone_from(&listener.name));
    }

    pub(in crate::sim) fn security_view(&self) -> Option<Box<SecurityView>> {
        let spec = &self.scenario.security;
        let images = self.nodes.iter().filter_map(|node| match &node.process {
            Some(Process::Broker(broker)) => Some(broker.image()),
            _ => None,
        });
        let image = images.max_by_key(|image| image.offset());
        if !spec.has_listeners() && image.is_none_or(|image| image.quotas().is_empty()) {
            return None;
        }
        let listeners = spec.listeners.iter().map(|listener| ListenerView {
            name: listener.name.clone(),
            port: listener.port,
            protocol: listener.protocol,
            mechanisms: listener.mechanisms.iter().map(|mechanism| mechanism.name().into()).collect(),
        });
        let acls = image.iter().flat_map(|image| image.acls().iter()).map(|acl| AclView {
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation.name().into(),
            allow: acl.permission == Permission::Allow,
            resource_type: acl.resource_type.name().into(),
            name: acl.name.clone(),
            prefixed: acl.pattern_type == PatternType::Prefixed,
        });
        let quotas = image.iter().flat_map(|image| image.quotas()).flat_map(|(entity, limits)| {
            limits.iter().map(|(key, &bits)| QuotaView {
                entity: entity_path(entity),
                key: key.clone(),
                value: f64::from_bits(bits),
            })
        });
        Some(Box::new(SecurityView {
            listeners: listeners.collect(),
            authorizer: spec.authorizer,
            super_users: spec.super_users().map(String::from).collect(),
            scram_users: image.iter().flat_map(|image| image.scram_credentials().keys().cloned()).collect(),
            acls: acls.collect(),
            quotas: quotas.collect(),
        }))
    }
}

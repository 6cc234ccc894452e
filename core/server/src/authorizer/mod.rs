//! The authorizer of a broker or controller (KIP-801; Kafka: `StandardAuthorizer`, `AuthHelper`). It decides from the
//! ACLs in the node's committed metadata. A node without `authorizer.class.name` allows everything.

mod describe;
mod rules;

#[cfg(test)]
mod tests;

use std::{
    cell::RefCell,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    sync::Arc,
};

use lab_common::{bug, id::EventId};
use lab_protocol::{
    acl::{AclOperation, AuthorizerSettings, CLUSTER_NAME, ResourceKind},
    authorize::{self, Acl, Operation, Resource},
    config::NodeConfig,
    wire::{api::ApiKey, error::ErrorCode},
};
use lab_runtime::{machine::Outbox, net::localhost, reply::Reply, trace::SecurityEvent};

pub(crate) use self::describe::describe_acls;
use self::rules::Subject;
use crate::{
    metadata::{acls::Acls, image::MetadataImage},
    node::StartError,
};

/// The most denials that are logged for one request, which may name any number of resources.
const LOGGED_DENIALS_MAX: usize = 100;

/// The address in an Envelope that stands for a [`localhost`] client, because the request has no field for the mark. No
/// other client has it, since an IPv4 address is forwarded in four bytes.
pub(crate) const FORWARDED_LOCALHOST: Ipv6Addr = Ipv4Addr::LOCALHOST.to_ipv6_mapped();

#[derive(Clone, Debug)]
pub(crate) struct Authorizer {
    mode: Mode,
    /// Whether the node has caught up with the metadata log. Until then, only super users are served.
    is_loaded: bool,
    /// A counter that increases whenever a broker's ACLs may have changed.
    acls_version: u64,
    /// The denials that are yet to be logged. Handlers authorize while they borrow the node immutably.
    denials: RefCell<Vec<SecurityEvent>>,
}

#[derive(Clone, Debug)]
enum Mode {
    Open,
    /// The fixed list in `NodeConfig::acls`.
    ByResourceType(Vec<Acl>),
    Standard(AuthorizerSettings),
}

/// The permissions of one request's sender.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Access<'a> {
    authorizer: &'a Authorizer,
    subject: Subject<'a>,
    api: ApiKey,
    client_id: &'a str,
    logs_denials: bool,
}

impl Authorizer {
    /// Creates the authorizer of a node that serves requests only after it has caught up with the metadata log.
    pub(crate) fn new(config: &NodeConfig) -> Self {
        let mode = match (AuthorizerSettings::read(config), &config.acls) {
            (Some(settings), _) => Mode::Standard(settings),
            (None, Some(acls)) => Mode::ByResourceType(acls.clone()),
            (None, None) => Mode::Open,
        };
        Self { mode, is_loaded: true, acls_version: 0, denials: RefCell::default() }
    }

    /// Creates the authorizer of a node that accepts connections before it has the ACLs.
    pub(crate) fn loading(config: &NodeConfig) -> Self {
        let authorizer = Self::new(config);
        Self { is_loaded: !authorizer.is_standard(), ..authorizer }
    }

    pub(crate) fn check_config(config: &NodeConfig) -> Result<(), StartError> {
        let invalid = AuthorizerSettings::find_invalid(config);
        invalid.map_or(Ok(()), |(key, value, why)| Err(StartError::BadConfig { key: key.into(), value, why }))
    }

    /// Whether `authorizer.class.name` is set, so that ACLs can be created and are enforced.
    pub(crate) fn is_standard(&self) -> bool {
        matches!(self.mode, Mode::Standard(_))
    }

    /// Returns a number that changes with the ACLs, or `None` if they are not enforced.
    pub(crate) fn acls_version(&self) -> Option<u64> {
        self.is_standard().then_some(self.acls_version)
    }

    pub(crate) fn acls_changed(&mut self) {
        if bug!(RevokedFetchServed) {
            return;
        }
        self.acls_version += 1;
    }

    pub(crate) fn is_loaded(&self) -> bool {
        self.is_loaded
    }

    pub(crate) fn complete_load(&mut self) {
        self.is_loaded = true;
    }

    /// Whether the controller listener opens before the ACLs have loaded (`early.start.listeners`).
    pub(crate) fn controller_starts_early(&self) -> bool {
        !matches!(&self.mode, Mode::Standard(settings) if !settings.controller_starts_early)
    }

    /// Returns the host in `peer` (`host:port`) for [`Reply::host`], or `None` if no ACL can depend on it.
    pub(crate) fn host_of(&self, peer: &str) -> Option<Arc<str>> {
        if !self.is_standard() {
            return None;
        }
        if let Some(unmarked) = peer.strip_prefix(localhost::MARK) {
            return self.host_of(unmarked).map(|host| format!("{}{host}", localhost::MARK).into());
        }

        let host = peer.rsplit_once(':').map_or(peer, |(host, _)| host);
        let Some(v6) = host.strip_prefix('[') else { return Some(host.into()) };
        let address = v6.split([']', '%']).next().and_then(|address| address.parse().ok());
        Some(address.map_or_else(|| host.into(), host_address))
    }

    pub(crate) fn access<'a>(&'a self, image: &'a MetadataImage, reply: &'a Reply) -> Access<'a> {
        let host = reply.host.as_deref().unwrap_or_default();
        let client_id = reply.client_id.as_deref().unwrap_or_default();
        Access { client_id, ..self.access_of(image, &reply.principal, host, reply.api_key) }
    }

    pub(crate) fn access_of<'a>(
        &'a self,
        image: &'a MetadataImage,
        principal: &'a str,
        host: &'a str,
        api: ApiKey,
    ) -> Access<'a> {
        let subject = Subject { acls: image.acls(), principal, host };
        Access { authorizer: self, subject, api, client_id: "", logs_denials: true }
    }

    /// Logs the denials since the last call, as effects of `cause` (Kafka: `kafka.authorizer.logger`).
    pub(crate) fn log_denials(&mut self, out: &mut Outbox, cause: Option<EventId>) {
        let current = out.cause();
        for denial in self.denials.get_mut().drain(..) {
            out.note_because(cause, || denial.into());
            out.because(current);
        }
    }
}

/// Returns the host of the client whose `address` is in an Envelope.
pub(crate) fn forwarded_host(address: IpAddr) -> Arc<str> {
    let mark = if address == IpAddr::V6(FORWARDED_LOCALHOST) { localhost::MARK } else { "" };
    format!("{mark}{}", host_address(address)).into()
}

/// Formats an address as ACLs name it. Java's `InetAddress.getHostAddress` does not abbreviate IPv6 addresses.
fn host_address(address: IpAddr) -> Arc<str> {
    match address.to_canonical() {
        IpAddr::V4(v4) => v4.to_string().into(),
        IpAddr::V6(v6) => v6.segments().map(|segment| format!("{segment:x}")).join(":").into(),
    }
}

impl<'a> Access<'a> {
    /// Returns the same permissions without logging. Kafka does not log a denial that only hides an item of a list, or
    /// that another permission can make up for.
    pub(crate) fn quietly(self) -> Self {
        Self { logs_denials: false, ..self }
    }

    /// Whether the sender has the permission on `resource` that the request's API requires.
    ///
    /// # Panics
    /// Panics if the API has no authorization check for this type of resource.
    pub(crate) fn may(self, resource: Resource<'_>) -> bool {
        let api = self.api;
        let operation = authorize::operation(api, resource);
        self.allows(operation.unwrap_or_else(|| panic!("{api:?} does not apply to {resource:?}")), resource)
    }

    pub(crate) fn allows(self, operation: Operation, resource: Resource<'_>) -> bool {
        match &self.authorizer.mode {
            Mode::Open => true,
            Mode::ByResourceType(acls) => {
                authorize::is_allowed(Some(acls), self.subject.principal, operation, resource)
            }
            Mode::Standard(settings) => {
                let resource = match resource {
                    Resource::Cluster => (ResourceKind::Cluster, "Cluster", Some(CLUSTER_NAME)),
                    Resource::Topic(name) => (ResourceKind::Topic, "Topic", Some(name)),
                    Resource::SomeTopic => (ResourceKind::Topic, "Topic", None),
                    Resource::Group(name) => (ResourceKind::Group, "Group", Some(name)),
                    Resource::TransactionalId(name) => (ResourceKind::TransactionalId, "TransactionalId", Some(name)),
                };
                self.decide(settings, AclOperation::from_code(operation as i8), resource)
            }
        }
    }

    /// Like [`Self::may`], but returns the error for the response.
    pub(crate) fn check(self, resource: Resource<'_>) -> Result<(), ErrorCode> {
        if self.may(resource) { Ok(()) } else { Err(self.error(resource)) }
    }

    /// Returns the error for a request that was denied access to `resource`.
    pub(crate) fn error(self, resource: Resource<'_>) -> ErrorCode {
        // `AuthorizerNotReadyException` has no error code of its own.
        if self.is_ready() { resource.denied() } else { ErrorCode::UnknownServerError }
    }

    /// Whether the authorizer can decide for this sender. It can for a super user even before the ACLs have loaded,
    /// which lets the controllers form the quorum that holds them.
    pub(crate) fn is_ready(self) -> bool {
        self.authorizer.is_loaded
            || matches!(&self.authorizer.mode, Mode::Standard(it) if it.super_users.contains(self.subject.principal))
    }

    /// Returns the operations that the sender may perform on `resource`, as a bit field (KIP-430).
    pub(crate) fn authorized_operations(self, resource: Resource<'_>) -> i32 {
        let allowed = resource.operations().iter().filter(|&&operation| self.quietly().allows(operation, resource));
        allowed.fold(0, |bits, &operation| bits | 1 << operation as i8)
    }

    /// Returns the sender's operations on the cluster, or none if it may not describe the cluster
    /// (`AuthHelper.computeDescribeClusterResponse`).
    pub(crate) fn cluster_operations(self) -> i32 {
        let cluster = Resource::Cluster;
        if self.allows(Operation::Describe, cluster) { self.authorized_operations(cluster) } else { 0 }
    }

    fn acls(self) -> &'a Acls {
        self.subject.acls
    }

    /// Whether the sender may create delegation tokens on behalf of the principal `owner` (KIP-373).
    pub(crate) fn may_create_tokens_for(self, owner: &str) -> bool {
        let Mode::Standard(settings) = &self.authorizer.mode else { return true };
        self.decide(settings, AclOperation::CreateTokens, (ResourceKind::User, "User", Some(owner)))
    }

    /// Decides for a resource, given as its type, the type's name in the log, and its name (`None` for any).
    fn decide(
        self,
        settings: &AuthorizerSettings,
        operation: AclOperation,
        (kind, label, name): (ResourceKind, &str, Option<&str>),
    ) -> bool {
        if settings.super_users.contains(self.subject.principal) {
            return true;
        }
        if !self.authorizer.is_loaded {
            return false;
        }
        let Some(name) = name else {
            return self.subject.is_allowed_on_some(operation, kind, settings.allow_if_no_acl);
        };
        let is_allowed = self.subject.decision(operation, kind, name).unwrap_or(settings.allow_if_no_acl);
        if !is_allowed && self.logs_denials {
            self.record_denial(operation, format!("{label}:{name}"));
        }
        is_allowed
    }

    fn record_denial(self, operation: AclOperation, resource: String) {
        let mut denials = self.authorizer.denials.borrow_mut();
        if denials.len() >= LOGGED_DENIALS_MAX {
            return;
        }
        let denial = SecurityEvent::Denied {
            client: self.client_id.into(),
            principal: self.subject.principal.into(),
            host: localhost::without_mark(self.subject.host).into(),
            operation: operation.name().into(),
            resource,
            api: self.api.name().into(),
        };
        // A topic is checked once for each of its partitions, but logged once.
        if !denials.contains(&denial) {
            denials.push(denial);
        }
    }
}

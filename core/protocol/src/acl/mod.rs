//! Access control lists (KIP-11, KIP-140, KIP-290): ACL bindings, the filters that select them, and the settings of
//! `StandardAuthorizer`. The module `authorize` lists the operation that each API requires.

mod binding;
mod cidr;
mod codes;
mod filter;
mod settings;

pub use self::{
    binding::{AclBinding, CLUSTER_NAME, WILDCARD, WILDCARD_PRINCIPAL},
    cidr::Cidr,
    codes::{AclOperation, PatternType, Permission, ResourceKind},
    filter::AclFilter,
    settings::{AuthorizerSettings, STANDARD_AUTHORIZER, check_config},
};

//! The rules by which ACLs allow or deny an operation (Kafka: `StandardAuthorizerData`).

use lab_common::sorted::SortedSet;
use lab_protocol::acl::{AclBinding, AclOperation, PatternType, Permission, ResourceKind, WILDCARD};

use crate::metadata::acls::Acls;

/// A principal that connects from a host, and the ACLs that judge it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Subject<'a> {
    pub acls: &'a Acls,
    pub principal: &'a str,
    pub host: &'a str,
}

impl Subject<'_> {
    /// Returns whether the operation is allowed: no ACL denies it, and one allows it. Returns `None` if the resource
    /// has no ACL for any principal (`findAclRule`).
    pub(super) fn decision(self, operation: AclOperation, kind: ResourceKind, name: &str) -> Option<bool> {
        let mut decision = None;
        for pattern in self.acls.matching(kind, name) {
            let is_allowed = decision.get_or_insert(false);
            for acl in pattern.applying_to(self.principal, self.host).filter(|acl| covers(acl, operation)) {
                if acl.permission != Permission::Allow {
                    return Some(false);
                }
                *is_allowed = true;
            }
        }
        decision
    }

    /// Whether the operation is allowed on at least one resource of this type, which need not exist (KIP-679;
    /// `Authorizer.authorizeByResourceType`).
    pub(super) fn is_allowed_on_some(self, operation: AclOperation, kind: ResourceKind, allow_if_no_acl: bool) -> bool {
        // Kafka first tries this fixed name, which is how `allow.everyone.if.no.acl.found` takes effect here.
        if self.decision(operation, kind, "hardcode").unwrap_or(allow_if_no_acl) {
            return true;
        }
        let own = self.acls.patterns(kind).flat_map(|pattern| pattern.applying_to(self.principal, self.host));
        let (allows, denies): (Vec<&AclBinding>, Vec<_>) = own
            .filter(|acl| [operation, AclOperation::All].contains(&acl.operation))
            .partition(|acl| acl.permission == Permission::Allow);
        let denied: SortedSet<(PatternType, &str)> = denies.iter().map(|acl| (acl.pattern_type, &*acl.name)).collect();
        let is_usable = |acl: &&AclBinding| {
            let is_literal = acl.pattern_type == PatternType::Literal;
            let name = acl.name.as_str();
            let mut prefixes = name.char_indices().map(|(at, last)| &name[..at + last.len_utf8()]);
            let is_overridden = (is_literal && denied.contains(&(PatternType::Literal, name)))
                || prefixes.any(|prefix| denied.contains(&(PatternType::Prefixed, prefix)));
            (is_literal && name == WILDCARD) || !is_overridden
        };
        !denied.contains(&(PatternType::Literal, WILDCARD)) && allows.iter().any(is_usable)
    }
}

/// Whether `acl` decides `operation`. Allowing an operation also allows describing the resource, but denying one denies
/// nothing else (`findResult`).
fn covers(acl: &AclBinding, operation: AclOperation) -> bool {
    use AclOperation::{All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
    let is_implied = matches!(
        (acl.operation, operation),
        (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
    );
    [operation, All].contains(&acl.operation) || (is_implied && acl.permission == Permission::Allow)
}

//! The ACLs in the metadata image, indexed for authorization (KIP-801; Kafka: `AclsImage`, `AclCache`).

use std::{
    net::IpAddr,
    ops::Bound::{Included, Unbounded},
    sync::Arc,
};

use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    acl::{
        AclBinding, AclFilter, AclOperation, Cidr, PatternType, Permission, ResourceKind, WILDCARD, WILDCARD_PRINCIPAL,
    },
    wire::metadata_records::AccessControlEntryRecord,
};
use lab_runtime::net::localhost;

use super::record::MetadataRecord;

/// Returns the records that create `acls` in a new cluster, for its bootstrap metadata. Repeated ACLs are written once.
pub fn records(acls: &[AclBinding]) -> Vec<MetadataRecord> {
    let mut rng = fastrand::Rng::with_seed(0xac1);
    let distinct: SortedSet<&AclBinding> = acls.iter().collect();
    distinct.into_iter().map(|acl| to_record(Uuid::random(&mut rng), acl).into()).collect()
}

/// All ACLs of the cluster. The cost of a lookup grows with the logarithm of their number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Acls {
    by_id: SortedMap<Uuid, Arc<AclBinding>>,
    /// For each resource type and pattern type, the ACLs by name. No inner collection is empty.
    by_pattern: SortedMap<(ResourceKind, PatternType), SortedMap<String, PatternAcls>>,
}

/// The ACLs of one resource pattern, by principal. Each list is sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PatternAcls(SortedMap<String, Vec<(Arc<AclBinding>, Uuid)>>);

impl PatternAcls {
    /// Returns the ACLs that apply to `principal` when it connects from `host`.
    pub(crate) fn applying_to<'a>(&'a self, principal: &'a str, host: &'a str) -> impl Iterator<Item = &'a AclBinding> {
        let lists = [principal, WILDCARD_PRINCIPAL].into_iter().filter_map(|principal| self.0.get(principal));
        lists.flatten().map(|(acl, _)| &**acl).filter(move |acl| covers_host(&acl.host, host))
    }
}

/// Whether the host `pattern` of an ACL covers a client's `host`.
fn covers_host(pattern: &str, host: &str) -> bool {
    let covers = |host: &str| {
        pattern == WILDCARD
            || pattern == host
            || (pattern.contains('/') && Cidr::parse(pattern).is_ok_and(|block| block.contains(host)))
    };
    if !localhost::is_marked(host) {
        return covers(host);
    }

    // Kafka compares texts, and writes `::1` as `0:0:0:0:0:0:0:1`. Here, either spelling counts.
    localhost::ADDRESSES.into_iter().any(covers) || matches!(pattern.parse(), Ok(IpAddr::V6(it)) if it.is_loopback())
}

impl Acls {
    /// Returns every ACL, in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &AclBinding> {
        self.with_ids().map(|(_, acl)| acl)
    }

    pub(crate) fn with_ids(&self) -> impl Iterator<Item = (Uuid, &AclBinding)> {
        let patterns = self.by_pattern.values().flat_map(SortedMap::values);
        patterns.flat_map(|pattern| pattern.0.values().flatten()).map(|(acl, id)| (*id, &**acl))
    }

    /// Returns the ACLs that `filter` matches, in the order of [`Self::with_ids`]. A filter for one exact resource name
    /// visits no other.
    pub(crate) fn selected(&self, filter: &AclFilter) -> impl Iterator<Item = (Uuid, &AclBinding)> {
        let bound =
            filter.name.as_deref().filter(|_| filter.pattern_type != PatternType::Match).map_or(Unbounded, Included);
        let patterns = self.by_pattern.values().flat_map(move |names| names.range::<str, _>((bound, bound)));
        let acls = patterns.flat_map(|(_, pattern)| pattern.0.values().flatten());
        acls.filter(|(acl, _)| filter.matches(acl)).map(|(acl, id)| (*id, &**acl))
    }

    pub(crate) fn get(&self, id: Uuid) -> Option<&AclBinding> {
        self.by_id.get(&id).map(AsRef::as_ref)
    }

    pub(crate) fn contains(&self, acl: &AclBinding) -> bool {
        let pattern = self.by_pattern.get(&(acl.resource_type, acl.pattern_type)).and_then(|all| all.get(&acl.name));
        let list = pattern.and_then(|pattern| pattern.0.get(&acl.principal));
        list.is_some_and(|list| list.binary_search_by(|(known, _)| (**known).cmp(acl)).is_ok())
    }

    /// Returns every pattern of one resource type.
    pub(crate) fn patterns(&self, kind: ResourceKind) -> impl Iterator<Item = &PatternAcls> {
        let types = [PatternType::Literal, PatternType::Prefixed].into_iter();
        types.filter_map(move |pattern_type| self.by_pattern.get(&(kind, pattern_type))).flat_map(SortedMap::values)
    }

    /// Returns the patterns that match a resource: its literal name, the wildcard, and each prefix of its name.
    pub(crate) fn matching<'a>(&'a self, kind: ResourceKind, name: &'a str) -> impl Iterator<Item = &'a PatternAcls> {
        let literal = self.by_pattern.get(&(kind, PatternType::Literal));
        let exact = [name, WILDCARD].into_iter().filter_map(move |name| literal?.get(name));
        let prefixed = self.by_pattern.get(&(kind, PatternType::Prefixed));
        let mut rest = Some(name);
        // The greatest name up to `rest` is either a prefix of it, or shares with it every prefix that remains.
        let prefixes = std::iter::from_fn(move || {
            loop {
                let upper = rest?;
                let (found, acls) = prefixed?.range::<str, _>((Unbounded, Included(upper))).next_back()?;
                if upper.starts_with(found.as_str()) {
                    rest = found.char_indices().next_back().map(|(last, _)| &upper[..last]);
                    return Some(acls);
                }
                let shared = upper.chars().zip(found.chars()).take_while(|(a, b)| a == b);
                rest = Some(&upper[..shared.map(|(a, _)| a.len_utf8()).sum::<usize>()]);
            }
        });
        exact.chain(prefixes)
    }

    pub(crate) fn insert(&mut self, id: Uuid, acl: Arc<AclBinding>) {
        self.remove(id);
        let names = self.by_pattern.entry((acl.resource_type, acl.pattern_type)).or_default();
        let list = names.entry(acl.name.clone()).or_default().0.entry(acl.principal.clone()).or_default();
        let entry = (Arc::clone(&acl), id);
        list.insert(list.partition_point(|known| *known < entry), entry);
        self.by_id.insert(id, acl);
    }

    pub(crate) fn remove(&mut self, id: Uuid) -> Option<Arc<AclBinding>> {
        let acl = self.by_id.remove(&id)?;
        let key = (acl.resource_type, acl.pattern_type);
        let names = self.by_pattern.get_mut(&key)?;
        let principals = &mut names.get_mut(&acl.name)?.0;
        let list = principals.get_mut(&acl.principal)?;
        list.retain(|&(_, known)| known != id);
        // An empty pattern would still count as "an ACL was found" for `allow.everyone.if.no.acl.found`.
        if list.is_empty() {
            principals.remove(&acl.principal);
        }
        if principals.is_empty() {
            names.remove(&acl.name);
        }
        if names.is_empty() {
            self.by_pattern.remove(&key);
        }
        Some(acl)
    }
}

pub(crate) fn to_record(id: Uuid, acl: &AclBinding) -> AccessControlEntryRecord {
    AccessControlEntryRecord {
        id,
        resource_type: acl.resource_type.code(),
        resource_name: acl.name.clone(),
        pattern_type: acl.pattern_type.code(),
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation.code(),
        permission_type: acl.permission.code(),
    }
}

pub(crate) fn from_record(record: &AccessControlEntryRecord) -> AclBinding {
    AclBinding {
        resource_type: ResourceKind::from_code(record.resource_type),
        pattern_type: PatternType::from_code(record.pattern_type),
        name: record.resource_name.clone(),
        principal: record.principal.clone(),
        host: record.host.clone(),
        operation: AclOperation::from_code(record.operation),
        permission: Permission::from_code(record.permission_type),
    }
}

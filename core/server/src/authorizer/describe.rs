//! DescribeAcls (key 29), which brokers and controllers serve from their own metadata (Kafka: `AclApis`).

use lab_protocol::{
    acl::AclFilter,
    authorize::Resource,
    wire::describe_acls::{AclDescription, DescribeAclsRequest, DescribeAclsResource, DescribeAclsResponse},
};

use super::Access;

/// Lists the ACLs that match the request's filter, grouped by resource pattern.
pub(crate) fn describe_acls(access: Access<'_>, request: &DescribeAclsRequest) -> DescribeAclsResponse {
    if let Err(error) = access.check(Resource::Cluster) {
        let error_message = Some(error.message().into());
        return DescribeAclsResponse { error_code: error.code(), error_message, ..Default::default() };
    }
    let filter = AclFilter::from(request);
    let selected: Vec<_> = access.acls().selected(&filter).map(|(_, acl)| acl).collect();
    let patterns = selected
        .chunk_by(|a, b| (a.resource_type, a.pattern_type, &a.name) == (b.resource_type, b.pattern_type, &b.name));
    let resources = patterns.map(|acls| DescribeAclsResource {
        resource_type: acls[0].resource_type.code(),
        resource_name: acls[0].name.clone(),
        pattern_type: acls[0].pattern_type.code(),
        acls: acls
            .iter()
            .map(|acl| AclDescription {
                principal: acl.principal.clone(),
                host: acl.host.clone(),
                operation: acl.operation.code(),
                permission_type: acl.permission.code(),
            })
            .collect(),
    });
    DescribeAclsResponse { resources: resources.collect(), ..Default::default() }
}

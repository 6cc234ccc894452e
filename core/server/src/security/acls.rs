//! DescribeAcls, CreateAcls and DeleteAcls without an authorizer (Kafka: `AclApis`, `ControllerApis`).

use bytes::Bytes;
use lab_protocol::wire::{
    api::ApiKey,
    create_acls::{AclCreationResult, CreateAclsRequest, CreateAclsResponse},
    delete_acls::{DeleteAclsFilterResult, DeleteAclsRequest, DeleteAclsResponse},
    describe_acls::{DescribeAclsRequest, DescribeAclsResponse},
    error::ErrorCode,
    frame::decode_body,
};
use lab_runtime::reply::Reply;

/// The code for UNKNOWN in the ACL enums: resource type, pattern type, operation and permission type. Kafka fails to
/// parse a request that contains it (`DescribeAclsRequest` and its siblings).
const UNKNOWN: i8 = 0;

fn error_message(error: ErrorCode) -> Option<String> {
    let no_authorizer = error == ErrorCode::SecurityDisabled;
    Some(if no_authorizer { "No Authorizer is configured." } else { error.message() }.into())
}

fn are_known(codes: [i8; 4]) -> bool {
    !codes.contains(&UNKNOWN)
}

/// Whether `body` is an ACL request that Kafka can parse. Any other closes the connection, even with an authorizer.
pub(crate) fn is_valid_acl_request(reply: &Reply, body: &Bytes) -> bool {
    let version = reply.version;
    let error = ErrorCode::SecurityDisabled;
    match reply.api_key {
        ApiKey::DescribeAcls => decode_body(version, body).is_ok_and(|request| describe(&request, error).is_some()),
        ApiKey::CreateAcls => decode_body(version, body).is_ok_and(|request| create(&request, error).is_some()),
        ApiKey::DeleteAcls => decode_body(version, body).is_ok_and(|request| delete(&request, error).is_some()),
        _ => false,
    }
}

pub(super) fn describe(r: &DescribeAclsRequest, error: ErrorCode) -> Option<DescribeAclsResponse> {
    let meant = are_known([r.resource_type_filter, r.pattern_type_filter, r.operation, r.permission_type]);
    meant.then(|| DescribeAclsResponse {
        error_code: error.code(),
        error_message: Some("No Authorizer is configured on the broker".into()),
        ..Default::default()
    })
}

pub(super) fn create(request: &CreateAclsRequest, error: ErrorCode) -> Option<CreateAclsResponse> {
    let rejected = AclCreationResult { error_code: error.code(), error_message: error_message(error) };
    let meant = |c: &lab_protocol::wire::create_acls::AclCreation| {
        are_known([c.resource_type, c.resource_pattern_type, c.operation, c.permission_type])
    };
    request
        .creations
        .iter()
        .all(meant)
        .then(|| CreateAclsResponse { results: vec![rejected; request.creations.len()], ..Default::default() })
}

pub(super) fn delete(request: &DeleteAclsRequest, error: ErrorCode) -> Option<DeleteAclsResponse> {
    let rejected =
        DeleteAclsFilterResult { error_code: error.code(), error_message: error_message(error), ..Default::default() };
    let meant = |f: &lab_protocol::wire::delete_acls::DeleteAclsFilter| {
        are_known([f.resource_type_filter, f.pattern_type_filter, f.operation, f.permission_type])
    };
    request
        .filters
        .iter()
        .all(meant)
        .then(|| DeleteAclsResponse { filter_results: vec![rejected; request.filters.len()], ..Default::default() })
}

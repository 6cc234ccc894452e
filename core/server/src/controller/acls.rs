//! The ACL APIs on a controller, and the initial load of its authorizer (KIP-801; Kafka: `AclApis`, `AclControlManager`).

use bytes::Bytes;
use lab_common::{id::Uuid, sorted::SortedSet};
use lab_protocol::{
    acl::{AclBinding, AclFilter, AclOperation, Cidr, PatternType, Permission, ResourceKind},
    wire::{
        api::ApiKey,
        create_acls::{AclCreationResult, CreateAclsRequest, CreateAclsResponse},
        delete_acls::{DeleteAclsFilterResult, DeleteAclsMatchingAcl, DeleteAclsRequest, DeleteAclsResponse},
        error::ErrorCode,
        metadata_records::RemoveAccessControlEntryRecord,
    },
};
use lab_runtime::{
    machine::{Ctx, Output},
    reply::Reply,
};

use super::{
    Controller,
    api::{Command, Decision, State, top_level_message},
    write::{Batch, MAX_RECORDS},
};
use crate::{
    authorizer::describe_acls,
    metadata::{acls, configs::METADATA_VERSION, features::CIDR_ACLS_SINCE},
    security,
};

impl Controller {
    /// Handles an ACL request on a controller with an authorizer. Returns `None` if the request is malformed.
    pub(super) fn handle_acl_request(&mut self, ctx: &mut Ctx<'_>, to: Reply, body: &Bytes) -> Option<()> {
        match to.api_key {
            _ if !security::is_valid_acl_request(&to, body) => None,
            ApiKey::CreateAcls => self.read::<CreateAclsRequest>(ctx, to, body),
            ApiKey::DeleteAcls => self.read::<DeleteAclsRequest>(ctx, to, body),
            _ => self.respond_locally(ctx, &to, body, |this, request| describe_acls(this.access(&to), request)),
        }
    }

    /// Lets the authorizer serve every principal once this controller has replayed the metadata log up to the high
    /// watermark, including a new cluster's bootstrap records (`MetadataLoader.stillNeedToCatchUp`, `AclPublisher`).
    pub(super) fn maybe_complete_acl_load(&mut self, ctx: &mut Ctx<'_>) {
        if !self.authorizer.is_loaded()
            && self.raft.high_watermark().is_some_and(|end| self.committed.offset() >= end - 1)
            && self.committed.feature_level(METADATA_VERSION) > 0
        {
            self.authorizer.complete_load();
            if !self.authorizer.controller_starts_early() {
                ctx.out.push(Output::Listen);
            }
        }
    }
}

impl Command for CreateAclsRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let requested: Vec<AclBinding> = self.creations.iter().map(AclBinding::from_creation).collect();
        // Kafka cannot construct such an ACL, and the exception fails the whole request (`ResourcePattern`).
        if requested.iter().any(AclBinding::has_filter_value) {
            return self.reject(ErrorCode::UnknownServerError).into();
        }
        let mut batch = Batch::default();
        let mut created = SortedSet::new();
        let mut results = Vec::new();
        for acl in &requested {
            let error = acl.validate().map_err(|why| (ErrorCode::InvalidRequest, why));
            let error = error.and_then(|()| check_host(&acl.host, state)).err();
            // Creating an ACL that exists succeeds without a record.
            if error.is_none() && !state.image.acls().contains(acl) && created.insert(acl) {
                batch.push(acls::to_record(unused_id(state), acl));
            }
            results.push(match error {
                Some((error, why)) => AclCreationResult { error_code: error.code(), error_message: Some(why) },
                None => AclCreationResult::default(),
            });
        }
        Decision { batch, response: CreateAclsResponse { results, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> CreateAclsResponse {
        let result = AclCreationResult { error_code: error.code(), error_message: top_level_message(error) };
        CreateAclsResponse { results: vec![result; self.creations.len()], ..Default::default() }
    }
}

impl Command for DeleteAclsRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let mut removed = SortedSet::new();
        let mut filter_results = Vec::new();
        for filter in self.filters.iter().map(AclFilter::from) {
            if let Some(why) = unknown_part(&filter) {
                filter_results.push(failed(ErrorCode::InvalidRequest, Some(why.into())));
                continue;
            }
            // An ACL that several filters match is reported for each of them.
            let mut matching_acls = Vec::new();
            for (id, acl) in state.image.acls().selected(&filter) {
                if removed.len() >= MAX_RECORDS {
                    let why = format!("Cannot remove more than {MAX_RECORDS} acls in a single delete operation.");
                    let filter_results = vec![failed(ErrorCode::InvalidRequest, Some(why)); self.filters.len()];
                    return DeleteAclsResponse { filter_results, ..Default::default() }.into();
                }
                removed.insert(id);
                matching_acls.push(matching_acl(acl));
            }
            filter_results.push(DeleteAclsFilterResult { matching_acls, ..failed(ErrorCode::None, None) });
        }
        let mut batch = Batch::default();
        removed.into_iter().for_each(|id| batch.push(RemoveAccessControlEntryRecord { id }));
        Decision { batch, response: DeleteAclsResponse { filter_results, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> DeleteAclsResponse {
        let filter_results = vec![failed(error, top_level_message(error)); self.filters.len()];
        DeleteAclsResponse { filter_results, ..Default::default() }
    }
}

/// Checks the host of a new ACL (`AclControlManager.validateHostPattern`).
fn check_host(host: &str, state: &State<'_>) -> Result<(), (ErrorCode, String)> {
    if host.is_empty() {
        Err((ErrorCode::InvalidRequest, "Host pattern cannot be null or empty".into()))
    } else if !host.contains('/') {
        Ok(())
    } else if state.image.feature_level(METADATA_VERSION) < CIDR_ACLS_SINCE {
        let why = "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.";
        Err((ErrorCode::UnsupportedVersion, why.into()))
    } else {
        let invalid = |why| (ErrorCode::InvalidRequest, format!("Invalid CIDR notation '{host}': {why}"));
        Cidr::parse(host).map(drop).map_err(invalid)
    }
}

fn unused_id(state: &mut State<'_>) -> Uuid {
    loop {
        let id = Uuid::random(state.rng);
        if state.image.acls().get(id).is_none() {
            return id;
        }
    }
}

/// Returns Kafka's message if the filter holds an undefined code (`AclControlManager.validateFilter`).
fn unknown_part(filter: &AclFilter) -> Option<&'static str> {
    if filter.resource_type == ResourceKind::Unknown || filter.pattern_type == PatternType::Unknown {
        Some("Unknown patternFilter.")
    } else if filter.operation == AclOperation::Unknown || filter.permission == Permission::Unknown {
        Some("Unknown entryFilter.")
    } else {
        None
    }
}

fn failed(error: ErrorCode, error_message: Option<String>) -> DeleteAclsFilterResult {
    DeleteAclsFilterResult { error_code: error.code(), error_message, matching_acls: Vec::new() }
}

fn matching_acl(acl: &AclBinding) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl {
        error_code: 0,
        error_message: None,
        resource_type: acl.resource_type.code(),
        resource_name: acl.name.clone(),
        pattern_type: acl.pattern_type.code(),
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation.code(),
        permission_type: acl.permission.code(),
    }
}

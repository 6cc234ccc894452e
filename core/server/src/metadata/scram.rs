//! SCRAM credentials in the metadata log (KIP-554, KIP-900; Kafka: `ScramImage`).

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    describe_user_scram_credentials::{
        CredentialInfo, DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
        DescribeUserScramCredentialsResult,
    },
    error::ErrorCode,
    metadata_records::UserScramCredentialRecord,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScramCredential {
    pub salt: Bytes,
    pub stored_key: Bytes,
    pub server_key: Bytes,
    pub iterations: i32,
}

impl ScramCredential {
    pub(crate) fn from_record(record: &UserScramCredentialRecord) -> Self {
        Self {
            salt: record.salt.clone(),
            stored_key: record.stored_key.clone(),
            server_key: record.server_key.clone(),
            iterations: record.iterations,
        }
    }

    pub(crate) fn to_record(&self, user: &str, mechanism: i8) -> UserScramCredentialRecord {
        UserScramCredentialRecord {
            name: user.into(),
            mechanism,
            salt: self.salt.clone(),
            stored_key: self.stored_key.clone(),
            server_key: self.server_key.clone(),
            iterations: self.iterations,
        }
    }
}

/// All SCRAM credentials, keyed by user name and then by mechanism code. The code is 1 for SCRAM-SHA-256 and 2 for
/// SCRAM-SHA-512.
pub type ScramCredentials = BTreeMap<String, BTreeMap<i8, ScramCredential>>;

/// Builds a response with `error` at the top level and for each requested user (Kafka:
/// `DescribeUserScramCredentialsRequest.getErrorResponse`).
pub(crate) fn error_response(
    request: &DescribeUserScramCredentialsRequest,
    error: ErrorCode,
) -> DescribeUserScramCredentialsResponse {
    let error_code = error.code();
    let nobody = DescribeUserScramCredentialsResult { error_code, error_message: None, ..Default::default() };
    let results = vec![nobody; request.users.as_ref().map_or(0, Vec::len)];
    DescribeUserScramCredentialsResponse { error_code, error_message: None, results, ..Default::default() }
}

/// Returns the DescribeUserScramCredentials result for each of `users`, or for every user with a credential if `users`
/// is empty. A user that is unknown or is listed twice gets an error result (Kafka: `ScramImage.describe`).
pub(crate) fn describe(credentials: &ScramCredentials, users: &[String]) -> Vec<DescribeUserScramCredentialsResult> {
    if users.is_empty() {
        return credentials.keys().map(|user| describe_user(credentials, user)).collect();
    }
    let mut times: SortedMap<&str, usize> = SortedMap::new();
    for user in users {
        *times.entry(user).or_default() += 1;
    }
    let mut results = Vec::with_capacity(times.len());
    for user in users {
        // One result per user, in order of first occurrence.
        match times.remove(user.as_str()) {
            None => {}
            Some(1) => results.push(describe_user(credentials, user)),
            Some(_) => {
                let why =
                    format!("Cannot describe SCRAM credentials for the same user twice in a single request: {user}");
                results.push(error_result(user, ErrorCode::DuplicateResource, why));
            }
        }
    }
    results
}

fn describe_user(credentials: &ScramCredentials, user: &str) -> DescribeUserScramCredentialsResult {
    let Some(mechanisms) = credentials.get(user) else {
        let why = format!("Attempt to describe a user credential that does not exist: {user}");
        return error_result(user, ErrorCode::ResourceNotFound, why);
    };
    let info = |(&mechanism, credential): (&i8, &ScramCredential)| CredentialInfo {
        mechanism,
        iterations: credential.iterations,
    };
    DescribeUserScramCredentialsResult {
        user: user.into(),
        error_message: Some(String::new()),
        credential_infos: mechanisms.iter().map(info).collect(),
        ..Default::default()
    }
}

fn error_result(user: &str, error: ErrorCode, why: String) -> DescribeUserScramCredentialsResult {
    DescribeUserScramCredentialsResult {
        user: user.into(),
        error_code: error.code(),
        error_message: Some(why),
        ..Default::default()
    }
}

//! AlterUserScramCredentials (key 51, KIP-554, KIP-900; Kafka: `ScramControlManager`).

use lab_common::sorted::SortedMap;
use lab_protocol::security::{
    Mechanism,
    scram::{MAX_ITERATIONS, MIN_ITERATIONS, keys},
};
use lab_protocol::wire::{
    alter_user_scram_credentials::{
        AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, AlterUserScramCredentialsResult,
        ScramCredentialUpsertion,
    },
    error::ErrorCode,
    metadata_records::RemoveUserScramCredentialRecord,
};

use super::{
    api::{ApiError, Command, Decision, State, error},
    write::Batch,
};
use crate::metadata::scram::ScramCredential;

const SHA_256: i8 = 1;
const SHA_512: i8 = 2;

enum Change<'a> {
    Delete(i8),
    Upsert(&'a ScramCredentialUpsertion),
}

impl Command for AlterUserScramCredentialsRequest {
    fn decide(&self, _version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        let deletions = self.deletions.iter().map(|d| (&d.name, Change::Delete(d.mechanism)));
        let upsertions = self.upsertions.iter().map(|u| (&u.name, Change::Upsert(u)));
        let mut changes: SortedMap<&String, Result<Change<'_>, ApiError>> = SortedMap::new();
        for (name, change) in deletions.chain(upsertions) {
            let result = match changes.get(name) {
                // Keep the first error for each user.
                Some(Err(_)) => continue,
                Some(Ok(_)) => {
                    error(ErrorCode::DuplicateResource, "A user credential cannot be altered twice in the same request")
                }
                None => check(name, &change, state).map(|()| change),
            };
            changes.insert(name, result);
        }
        let mut batch = Batch::default();
        let mut done = Vec::new();
        let mut rejected = Vec::new();
        for (name, change) in changes {
            match change.and_then(|change| write(name, change, &mut batch)) {
                Ok(()) => done.push(result(name, ErrorCode::None, None)),
                Err((error, why)) => rejected.push(result(name, error, why)),
            }
        }
        done.append(&mut rejected);
        Decision { batch, response: AlterUserScramCredentialsResponse { results: done, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> AlterUserScramCredentialsResponse {
        let names = self.deletions.iter().map(|d| &d.name).chain(self.upsertions.iter().map(|u| &u.name));
        let mut names: Vec<&String> = names.collect();
        names.sort_unstable();
        names.dedup();
        let results = names.into_iter().map(|name| result(name, error, Some(error.message().into()))).collect();
        AlterUserScramCredentialsResponse { results, ..Default::default() }
    }
}

fn result(user: &str, error: ErrorCode, error_message: Option<String>) -> AlterUserScramCredentialsResult {
    AlterUserScramCredentialsResult { user: user.into(), error_code: error.code(), error_message }
}

fn check(name: &str, change: &Change<'_>, state: &State<'_>) -> Result<(), ApiError> {
    let mechanism = match change {
        Change::Delete(mechanism) => *mechanism,
        Change::Upsert(upsertion) => upsertion.mechanism,
    };
    let bad = |why| error(ErrorCode::UnacceptableCredential, why);
    if name.is_empty() {
        return bad("Username must not be empty");
    }
    if ![SHA_256, SHA_512].contains(&mechanism) {
        return error(ErrorCode::UnsupportedSaslMechanism, "Unknown SCRAM mechanism");
    }
    match change {
        Change::Delete(_) if state.image.scram_credential(name, mechanism).is_none() => {
            error(ErrorCode::ResourceNotFound, "Attempt to delete a user credential that does not exist")
        }
        Change::Upsert(upsertion) if upsertion.iterations < MIN_ITERATIONS => bad("Too few iterations"),
        Change::Upsert(upsertion) if upsertion.iterations > MAX_ITERATIONS => bad("Too many iterations"),
        _ => Ok(()),
    }
}

fn write(name: &str, change: Change<'_>, batch: &mut Batch) -> Result<(), ApiError> {
    match change {
        Change::Delete(mechanism) => batch.push(RemoveUserScramCredentialRecord { name: name.into(), mechanism }),
        Change::Upsert(upsertion) => {
            let password = &upsertion.salted_password;
            // Java rejects an empty key, and Kafka has no specific error for that.
            if password.is_empty() {
                return Err((ErrorCode::UnknownServerError, None));
            }
            let mechanism =
                if upsertion.mechanism == SHA_256 { Mechanism::ScramSha256 } else { Mechanism::ScramSha512 };
            let (stored_key, server_key) = keys(mechanism, password);
            let salt = upsertion.salt.clone();
            let iterations = upsertion.iterations;
            let credential = ScramCredential { salt, stored_key, server_key, iterations };
            batch.push(credential.to_record(name, upsertion.mechanism));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that `keys` derives the same SCRAM keys as Kafka. The expected values come from the metadata log of Kafka
    /// 4.3.1, with the literal bytes "password" as the salted password.
    #[test]
    fn keys_are_those_that_kafka_keeps() {
        let hex = |bytes: &[u8]| bytes.iter().map(|b| format!("{b:02x}")).collect::<String>();
        let (stored, server) = keys(Mechanism::ScramSha256, b"password");
        assert_eq!(hex(&stored), "4c9ea20c26d87b21da5268f16f0a5bebdae177bc989bef11997975d9f9283a50");
        assert_eq!(hex(&server), "6521087318b5ff20e00576f8f5da0e32bc88452017d7027e1d4b7dc07398188e");
    }
}

//! Random values from the operating system.

use lab_common::id::Uuid;
use lab_protocol::security::Secret;

/// Returns a random number from the operating system.
pub fn random_u64() -> u64 {
    // The kernel's generator is always available after boot.
    getrandom::u64().expect("the system has random bytes")
}

/// Returns a random Kafka UUID, for use as a cluster ID, an incarnation ID or a session token.
pub(crate) fn random_uuid() -> Uuid {
    Uuid::random(&mut fastrand::Rng::with_seed(random_u64()))
}

/// Returns 256 bits from the operating system's generator, in hexadecimal.
pub(crate) fn random_secret() -> Secret {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).expect("the system has random bytes");
    Secret::new(hex::encode(bytes))
}

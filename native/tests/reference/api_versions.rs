//! The page of API versions, from the tables that the listeners use.

use lab_protocol::wire::api::ApiKey;
use lab_runtime::machine::Listener;

use crate::markdown::table;

/// The APIs of ZooKeeper mode, which Kafka 4.0 removed.
const REMOVED: [ApiKey; 4] =
    [ApiKey::LeaderAndIsr, ApiKey::StopReplica, ApiKey::UpdateMetadata, ApiKey::ControlledShutdown];

#[test]
fn the_page_is_current() {
    let is_served = |key: &ApiKey| key.served(Listener::Broker).or(key.served(Listener::Controller)).is_some();
    let (served, missing): (Vec<_>, Vec<_>) =
        ApiKey::ALL.iter().copied().filter(|key| !REMOVED.contains(key)).partition(is_served);
    let served = served.into_iter().map(|key| {
        [
            key.code().to_string(),
            key.name().into(),
            versions(key, Listener::Broker),
            versions(key, Listener::Controller),
        ]
    });
    let missing = missing.into_iter().map(|key| [key.code().to_string(), key.name().into()]);
    crate::check_page(
        "api-versions.md",
        &[
            ("served", table(["Key", "API", "Broker", "Controller"], served)),
            ("missing", table(["Key", "API"], missing)),
        ],
    );
}

fn versions(key: ApiKey, listener: Listener) -> String {
    match key.served(listener).map(|versions| versions.into_inner()) {
        None => String::new(),
        Some((first, last)) if first == last => first.to_string(),
        Some((first, last)) => format!("{first}–{last}"),
    }
}

//! Recognizes the lab's own clients by their `client.id`. A rule applies to one of them only if it names it, because
//! they would otherwise use up a fault that was meant for the application under test.

pub use lab_runtime::live::PAGE_CLIENT_ID;

use super::FaultRule;

/// The `client.id` of the Schema Registry.
pub const REGISTRY_CLIENT_ID: &str = "kafka-lab-schema-registry";

impl FaultRule {
    /// Whether the rule applies to the client with this ID.
    pub(super) fn applies_to(&self, client_id: Option<&str>) -> bool {
        if let Some(named) = &self.client_id {
            return client_id == Some(named);
        }
        let Some(client_id) = client_id else { return true };
        // A topic that only one of the lab's clients uses names that client too.
        let names_topic = |topic: &str| self.topic.as_deref() == Some(topic);
        match (client_id, broker_channel(client_id)) {
            (PAGE_CLIENT_ID, _) => false,
            (REGISTRY_CLIENT_ID, _) => names_topic("_schemas"),
            (_, Some(channel)) => channel.starts_with("remote-log-metadata") && names_topic("__remote_log_metadata"),
            (_, None) => true,
        }
    }
}

/// Returns `NAME` if `client_id` is `broker-ID-NAME`, the form that all of a broker's clients use.
fn broker_channel(client_id: &str) -> Option<&str> {
    let (id, name) = client_id.strip_prefix("broker-")?.split_once('-')?;
    id.parse::<u32>().is_ok().then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_application_with_a_similar_id_is_still_a_client() {
        for id in [None, Some("kafka-lab"), Some("kafka-lab-test"), Some("broker-service-1"), Some("broker-1")] {
            assert!(FaultRule::default().applies_to(id), "{id:?}");
        }
    }
}

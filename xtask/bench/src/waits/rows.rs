//! The commands and requests that `waits` measures, in the order in which they run.
//!
//! [`Fixture::expand`](super::fixture::Fixture::expand) replaces the words in capitals, and the fixture writes the files.

use self::Action::{Browse, Register, Registry, Run};

#[derive(Clone, Copy)]
pub(super) enum Action {
    /// The arguments of `kafka-lab`.
    Run(&'static str),
    /// A call of the cluster browser, with its body.
    Browse(&'static str, &'static str),
    /// A request to the Schema Registry.
    Registry(&'static str),
    /// Registers N subjects, one after another.
    Register,
}

pub(super) struct Row {
    pub name: &'static str,
    pub action: Action,
    /// A text that the output must contain.
    pub expected: &'static str,
}

const fn row(name: &'static str, action: Action, expected: &'static str) -> Row {
    Row { name, action, expected }
}

#[rustfmt::skip]
pub(super) const ROWS: &[Row] = &[
    row("topics-list", Run("kafka-topics SERVER --list"), "topic-LAST"),
    row("topics-describe", Run("kafka-topics SERVER --describe"), "topic-LAST"),
    row("console-producer", Run("kafka-console-producer SERVER --topic events < records"), ""),
    row("console-consumer", Run("kafka-console-consumer SERVER --topic events --from-beginning --max-messages RECORDS"), "final"),
    row("share-reset", Run("kafka-share-groups SERVER --reset-offsets --group reader --topic events --to-earliest --execute"), "events"),
    row("share-consumer", Run("kafka-console-share-consumer SERVER --group reader --topic events --max-messages RECORDS"), "final"),
    row("get-offsets", Run("kafka-get-offsets SERVER"), "topic-LAST:2:"),
    row("configs-describe", Run("kafka-configs SERVER --describe --entity-type topics"), "topic-LAST"),
    row("configs-describe-all", Run("kafka-configs SERVER --describe --entity-type topics --all"), "topic-LAST"),
    row("groups-list", Run("kafka-groups SERVER --list"), "group-LAST"),
    row("consumer-groups-describe", Run("kafka-consumer-groups SERVER --describe --all-groups"), "topic-LAST"),
    row("consumer-groups-reset", Run("kafka-consumer-groups SERVER --reset-offsets --all-groups --all-topics --to-earliest --execute"), "topic-LAST"),
    row("share-groups-describe", Run("kafka-share-groups SERVER --describe --all-groups"), "share-LAST"),
    row("streams-groups-describe", Run("kafka-streams-groups SERVER --describe --all-groups --state"), "streams-LAST"),
    row("transactions-list", Run("kafka-transactions SERVER list"), "producer-LAST"),
    row("transactions-find-hanging", Run("kafka-transactions SERVER find-hanging --broker-id 1"), "Duration(min)"),
    row("acls-add", Run("kafka-acls SERVER --add --allow-principal User:ana --operation Read TOPIC_OPTIONS"), "topic-LAST"),
    row("acls-list", Run("kafka-acls SERVER --list"), "topic-LAST"),
    row("log-dirs", Run("kafka-log-dirs SERVER --describe"), "topic-LAST"),
    row("leader-election", Run("kafka-leader-election SERVER --election-type preferred --path-to-json-file partitions.json"), "topic-LAST"),
    row("reassign-execute", Run("kafka-reassign-partitions SERVER --execute --reassignment-json-file partitions.json"), "Successfully started"),
    row("reassign-verify", Run("kafka-reassign-partitions SERVER --verify --reassignment-json-file partitions.json"), "Clearing topic-level"),
    row("delete-records", Run("kafka-delete-records SERVER --offset-json-file partitions.json"), "topic-LAST"),
    row("metadata-quorum", Run("kafka-metadata-quorum SERVER describe --status"), "LeaderId"),
    row("broker-api-versions", Run("kafka-broker-api-versions SERVER"), "Produce"),
    row("features", Run("kafka-features SERVER describe"), "metadata.version"),
    row("cluster", Run("kafka-cluster cluster-id SERVER"), "Cluster ID"),
    row("storage", Run("kafka-storage random-uuid"), ""),

    row("lab-status", Run("status"), "partitions"),
    row("lab-topics-list", Run("topics list"), "topic-LAST"),
    row("lab-topics-describe", Run("topics describe"), "topic-LAST"),
    row("lab-groups-list", Run("groups list"), "group-LAST"),
    row("lab-groups-export", Run("groups export-offsets GROUPS"), "group-LAST"),
    row("lab-groups-restore", Run("groups restore-offsets --from-file offsets.csv GROUPS"), "topic-LAST"),
    row("lab-groups-reset", Run("groups seek wide --to-file wide.csv"), "topic-LAST"),
    row("lab-groups-describe", Run("groups describe wide"), "topic-LAST"),
    row("lab-produce", Run("produce copies < records"), ""),
    row("lab-consume", Run("consume copies --exit --json"), "final"),
    row("shared-session", Run("replay session"), ""),

    row("registry-register", Register, "id"),
    row("registry-subjects", Registry("GET /subjects"), "topic-LAST-value"),
    row("registry-schemas", Registry("GET /schemas"), "topic-LAST-value"),
    row("browser-topics", Browse("topics/list", "{}"), "topic-0"),
    row("browser-groups", Browse("groups/list", "{}"), "group-0"),
    row("browser-subjects", Browse("schemas/list", "{}"), "topic-0-value"),
    row("browser-export", Browse("records/export", r#"{"topic":"copies"}"#), "final"),

    row("consumer-groups-delete", Run("kafka-consumer-groups SERVER --delete --all-groups"), "was successful"),
    row("topics-delete", Run("kafka-topics SERVER --delete --topic topic-.*"), ""),
];

/// Returns the main class of Kafka's tool `name`.
pub(super) fn kafka_class(name: &str) -> Option<&'static str> {
    Some(match name {
        "kafka-acls" => "org.apache.kafka.tools.AclCommand",
        "kafka-broker-api-versions" => "org.apache.kafka.tools.BrokerApiVersionsCommand",
        "kafka-cluster" => "org.apache.kafka.tools.ClusterTool",
        "kafka-configs" => "org.apache.kafka.tools.ConfigCommand",
        "kafka-console-consumer" => "org.apache.kafka.tools.consumer.ConsoleConsumer",
        "kafka-console-producer" => "org.apache.kafka.tools.ConsoleProducer",
        "kafka-console-share-consumer" => "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
        "kafka-consumer-groups" => "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
        "kafka-delete-records" => "org.apache.kafka.tools.DeleteRecordsCommand",
        "kafka-features" => "org.apache.kafka.tools.FeatureCommand",
        "kafka-get-offsets" => "org.apache.kafka.tools.GetOffsetShell",
        "kafka-groups" => "org.apache.kafka.tools.GroupsCommand",
        "kafka-leader-election" => "org.apache.kafka.tools.LeaderElectionCommand",
        "kafka-log-dirs" => "org.apache.kafka.tools.LogDirsCommand",
        "kafka-metadata-quorum" => "org.apache.kafka.tools.MetadataQuorumCommand",
        "kafka-reassign-partitions" => "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
        "kafka-share-groups" => "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
        "kafka-storage" => "kafka.tools.StorageTool",
        "kafka-streams-groups" => "org.apache.kafka.tools.streams.StreamsGroupCommand",
        "kafka-topics" => "org.apache.kafka.tools.TopicCommand",
        "kafka-transactions" => "org.apache.kafka.tools.TransactionsCommand",
        _ => return None,
    })
}

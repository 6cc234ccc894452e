//! `kafka-topics`: creates, lists, describes, alters and deletes topics (`org.apache.kafka.tools.TopicCommand`).

mod describe;

use std::fmt::Write;

use lab_common::{printable::printable, sorted::SortedMap};
use lab_protocol::wire::{
    create_partitions::{CreatePartitionsAssignment, CreatePartitionsTopic},
    create_topics::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig},
    error::ErrorCode,
};

use super::{
    Run, Spec,
    admin::{self, AdminError, Transport},
    changes::{Changed, change_all, delete_topics, named},
    cluster::{Cluster, Stop, failed, misused},
    flags::Flags,
    pattern::topic_filter,
    streams::Out,
};

pub(super) const TOPICS: Spec = Spec {
    name: "kafka-topics",
    about: "Create, list, describe, alter or delete topics",
    usage: "(--list | --describe | --create | --alter | --delete) [--topic TOPIC] [OPTIONS]",
    flags: "list create describe alter delete topic= partitions= replication-factor= replica-assignment= config* if-exists \
            if-not-exists exclude-internal topic-id= topics-with-overrides under-replicated-partitions \
            unavailable-partitions under-min-isr-partitions at-min-isr-partitions partition-size-limit-per-response= \
            delete-config!",
    run: Run::Asks(run),
    format_error: |error, _| format!("Error while executing topic command : {}", error.text),
};

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let action = flags.one_action(&["list", "describe", "create", "alter", "delete"], " or ")?;
    if !matches!(action, "list" | "describe") {
        flags.require("topic")?;
    }
    if action == "alter" {
        // `TopicCommandOptions.checkRequiredArgs` checks this first, because older tutorials use it (KAFKA-8406).
        if flags.has("config") {
            return misused(
                "Option combination \"[[bootstrap-server], [config]]\" can't be used with option \"[alter]\" (To alter \
                 topic configurations, the kafka-configs tool can be used.)",
            );
        }
        flags.require("partitions")?;
    }
    let used = match action {
        "list" => "topic exclude-internal",
        "describe" => describe::FLAGS,
        "create" => "topic partitions replication-factor replica-assignment config if-not-exists",
        "alter" => "topic partitions replica-assignment if-exists exclude-internal",
        _ => "topic if-exists exclude-internal",
    };
    flags.only(action, used)?;
    match action {
        "list" => {
            let topics: Vec<String> = topics(flags, cluster)?.iter().map(|name| printable(name).into()).collect();
            writeln!(out, "{}", topics.join("\n"))?;
        }
        "describe" => describe::describe(flags, cluster, out)?,
        "create" => create(flags, cluster, out)?,
        "alter" => alter(flags, cluster)?,
        _ => delete(flags, cluster)?,
    }
    Ok(())
}

fn delete(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let topics = existing(flags, cluster)?;
    first_error(delete_topics(&topics, cluster)?)
}

fn first_error(changed: Changed) -> Result<(), Stop> {
    Ok(changed.into_iter().try_for_each(|(_, result)| result)?)
}

/// Returns the sorted names of all topics that match `--topic`.
fn topics(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<Vec<String>, Stop> {
    let requested = flags.value("topic").map(topic_filter).transpose()?;
    let mut names = admin::list_topics(cluster, !flags.has("exclude-internal"))?;
    names.retain(|name| requested.as_ref().is_none_or(|requested| requested.matches(name)));
    Ok(names)
}

/// Returns the topics that match `--topic`. Fails if there are none, unless `--if-exists` is given.
fn existing(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<Vec<String>, Stop> {
    let topics = topics(flags, cluster)?;
    match flags.value("topic") {
        Some(name) if topics.is_empty() && !flags.has("if-exists") => {
            failed(format!("Topic '{name}' does not exist as expected"))
        }
        _ => Ok(topics),
    }
}

fn create(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let name = flags.value("topic").unwrap_or_default();
    flags.exclude("replica-assignment", &["partitions", "replication-factor"])?;
    if name.contains(['.', '_']) {
        out.push_str(
            "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. \
             To avoid issues it is best to use either, but not both.\n",
        );
    }
    let replication_factor = flags.number::<i32>("replication-factor")?.unwrap_or(-1);
    if flags.has("replication-factor") && !(1..=i32::from(i16::MAX)).contains(&replication_factor) {
        return failed("The replication factor must be between 1 and 32767 inclusive");
    }
    let num_partitions = flags.number::<i32>("partitions")?.unwrap_or(-1);
    if flags.has("partitions") && num_partitions < 1 {
        return failed("The partitions must be greater than 0");
    }
    if flags.values("config").any(|config| !config.contains('=')) {
        return failed(
            "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".",
        );
    }
    let config = |(name, value): (&str, &str)| CreatableTopicConfig {
        name: name.trim().into(),
        value: Some(value.trim().into()),
    };
    let assigned = |(broker_ids, partition_index)| CreatableReplicaAssignment { partition_index, broker_ids };
    let topic = CreatableTopic {
        name: name.into(),
        num_partitions,
        replication_factor: replication_factor as i16,
        assignments: assignment(flags)?.into_iter().zip(0..).map(assigned).collect(),
        configs: flags.properties(&["config"]).into_iter().map(config).collect(),
    };
    match admin::create_topic(cluster, topic) {
        Err(AdminError::Rejected { code, .. })
            if code == ErrorCode::TopicAlreadyExists.code() && flags.has("if-not-exists") =>
        {
            return Ok(());
        }
        result => result?,
    }
    writeln!(out, "Created topic {name}.")?;
    Ok(())
}

/// Parses `--replica-assignment` into the list of broker IDs for each partition. For example, `1:2,2:3` puts partition
/// 0 on brokers 1 and 2, and partition 1 on brokers 2 and 3.
fn assignment(flags: &Flags) -> Result<Vec<Vec<i32>>, Stop> {
    let mut partitions: Vec<Vec<i32>> = Vec::new();
    for text in flags.value("replica-assignment").into_iter().flat_map(|text| text.split(',')) {
        let mut replicas = Vec::new();
        for id in text.split(':') {
            let Ok(id) = id.trim().parse() else { return failed(format!("For input string: \"{id}\"")) };
            if replicas.contains(&id) {
                return failed(format!("Partition replica lists may not contain duplicate entries: {id}"));
            }
            replicas.push(id);
        }
        if partitions.first().is_some_and(|first| first.len() != replicas.len()) {
            let partition = partitions.len();
            return failed(format!("Partition {partition} has different replication factor: {replicas:?}"));
        }
        partitions.push(replicas);
    }
    Ok(partitions)
}

fn alter(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let count = flags.number("partitions")?.unwrap_or_default();
    let assigned = assignment(flags)?;
    let names = existing(flags, cluster)?;
    let mut counts = SortedMap::new();
    if !assigned.is_empty() {
        let topics = cluster.metadata("describeTopics", Some(&admin::strs(&names)))?.topics;
        counts.extend(topics.into_iter().filter_map(|topic| Some((topic.name?, topic.partitions.len()))));
    }
    first_error(change_all(&names, cluster, move |cluster, names| {
        let topic = |&name: &&str| {
            let new = assigned.iter().skip(counts.get(name).copied().unwrap_or_default()).cloned();
            let new = new.map(|broker_ids| CreatePartitionsAssignment { broker_ids });
            CreatePartitionsTopic {
                name: name.into(),
                count,
                assignments: (!assigned.is_empty()).then(|| new.collect()),
            }
        };
        Ok(named(names, admin::create_partitions(cluster, names.iter().map(topic).collect())?))
    })?)
}

/// Formats broker IDs or partition numbers as a comma-separated list, such as `1,2,3`.
pub(super) fn ids(ids: &[i32]) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",")
}

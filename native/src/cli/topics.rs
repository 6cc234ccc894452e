//! `topics list|create|describe|alter|empty|delete`.

use std::{
    fmt,
    ops::Deref,
    thread,
    time::{Duration, Instant},
};

use clap::{Args, Subcommand};
use lab_client::tool::admin::{API_TIMEOUT_MS, create_topic, delete_topic, describe_topics};
use lab_protocol::{
    authorize::Operation,
    wire::{create_topics::CreatableTopic, error::ErrorCode},
};
use lab_server::metadata::topic_name;
use serde_json::json;

use super::{Bootstrap, pair, print};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::{
        admin::{self, Connections, Target, kafka_error, permissions},
        records::{
            empty,
            offsets::{self, Leaders, Which},
        },
    },
};

const QUOTA_BACKOFF: Duration = Duration::from_millis(500);

// The topic of a command: an operand, or an option as in Kafka's tools and kcat.
#[derive(Clone, Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct TopicName {
    /// Topic name
    #[arg(value_name = "TOPIC")]
    operand: Option<String>,
    /// The same as TOPIC
    #[arg(long, short)]
    topic: Option<String>,
}

impl Deref for TopicName {
    type Target = str;

    fn deref(&self) -> &str {
        self.operand.as_ref().or(self.topic.as_ref()).expect("one of them is required")
    }
}

impl fmt::Display for TopicName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self)
    }
}

// Like `TopicName`, for a command that takes several.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct TopicNames {
    /// Topic names
    #[arg(value_name = "TOPIC")]
    operands: Vec<String>,
    /// The same as TOPIC. May be repeated
    #[arg(long, short)]
    topic: Vec<String>,
}

impl TopicNames {
    /// Returns each name once, in the given order.
    fn distinct(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for name in self.operands.iter().chain(&self.topic) {
            if !names.contains(&name.as_str()) {
                names.push(name.as_str());
            }
        }
        names
    }

    /// Fails if an operand after the first is more likely the value of an option than the name of a new topic.
    fn reject_stray_values(&self) -> Outcome {
        for word in self.operands.iter().skip(1) {
            // The page's console has the form `topics create NAME PARTITIONS REPLICATION_FACTOR`.
            if !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit()) {
                return Err(Failure::usage(format!("{word} is a number, so no topic was created")).next(
                    "Use --partitions and --replication-factor. If the number is a topic's name, put --topic before \
                     each name.",
                ));
            }
            if word.contains('=') {
                return Err(Failure::usage(format!("{word} is not a topic name, so no topic was created"))
                    .next("Put --config before each setting."));
            }
        }
        Ok(())
    }
}

#[derive(Debug, Subcommand)]
pub(super) enum TopicsCommand {
    /// List all topics
    List {
        /// List only the topics whose name contains this text, in any case
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        /// Leave out Kafka's internal topics and _schemas
        #[arg(long)]
        exclude_internal: bool,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Create topics. If one of them is invalid or already exists, none is created
    Create {
        #[command(flatten)]
        topics: TopicNames,
        /// Number of partitions [default: the cluster's num.partitions]
        #[arg(long, short = 'p', default_value_t = -1, hide_default_value = true, allow_negative_numbers = true)]
        partitions: i32,
        /// Number of replicas of each partition [default: the cluster's default.replication.factor]
        #[arg(long, short = 'r', alias = "replicas", default_value_t = -1, hide_default_value = true, allow_negative_numbers = true)]
        replication_factor: i16,
        /// Set a topic configuration value. May be repeated
        #[arg(long, short = 'c', alias = "topic-config", value_name = "KEY=VALUE", value_parser = pair)]
        config: Vec<(String, String)>,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show each partition's leader, replicas and in-sync replicas
    Describe {
        /// Topics to describe [default: all]
        topics: Vec<String>,
        /// The same as TOPICS
        #[arg(long, short)]
        topic: Vec<String>,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Add partitions to a topic. Keys then map to other partitions, and existing records stay where they are
    Alter {
        #[command(flatten)]
        topic: TopicName,
        /// The new number of partitions
        #[arg(long, short = 'p', allow_negative_numbers = true)]
        partitions: i32,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Delete all records of a topic. Its settings remain, and its offsets continue
    Empty {
        #[command(flatten)]
        topic: TopicName,
        /// Empty only this partition
        #[arg(long, short = 'p')]
        partition: Option<i32>,
        /// Show the offsets that would be deleted, without deleting them
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Delete topics with all their records. If one of them does not exist, none is deleted
    Delete {
        #[command(flatten)]
        topics: TopicNames,
        /// Show the offsets that would be deleted, without deleting them
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn run(command: TopicsCommand) -> Outcome {
    match command {
        TopicsCommand::List { search, exclude_internal, bootstrap, json } => {
            list(&bootstrap.target()?, &search.unwrap_or_default(), !exclude_internal, json)
        }
        TopicsCommand::Create { topics, partitions, replication_factor, config, bootstrap, json } => {
            topics.reject_stray_values()?;
            let requested = admin::new_topic("", partitions, replication_factor, &config);
            create(&bootstrap.target()?, &topics.distinct(), &requested, json)
        }
        TopicsCommand::Describe { topics, topic, bootstrap, json } => {
            describe(&bootstrap.target()?, &[topics, topic].concat(), json)
        }
        TopicsCommand::Alter { topic, partitions, bootstrap, json } => {
            admin::add_partitions(&mut Connections::new(bootstrap.target()?), &topic, partitions)?;
            if json {
                print::json(&json!({ "altered": &*topic, "partitions": partitions }));
            } else {
                print::line(&format!("topic {topic} now has {partitions} partitions"));
            }
            Ok(())
        }
        TopicsCommand::Empty { topic, partition, bootstrap, json, dry_run: true } => {
            preview_deletion(&bootstrap.target()?, &topic, partition, json)
        }
        TopicsCommand::Delete { topics, bootstrap, json, dry_run: true } => {
            let target = bootstrap.target()?;
            topics.distinct().into_iter().try_for_each(|topic| preview_deletion(&target, topic, None, json))
        }
        TopicsCommand::Empty { topic, partition, bootstrap, json, .. } => {
            let starts = empty(&mut Connections::new(bootstrap.target()?), &topic, partition)?;
            if json {
                let starts =
                    starts.iter().map(|(partition, start)| json!({ "partition": partition, "start_offset": start }));
                print::json(&json!({ "emptied": &*topic, "partitions": Vec::from_iter(starts) }));
            } else {
                for (partition, start) in starts {
                    print::line(&format!("{topic}-{partition} now starts at offset {start}"));
                }
            }
            Ok(())
        }
        TopicsCommand::Delete { topics, bootstrap, json, .. } => delete(&bootstrap.target()?, topics.distinct(), json),
    }
}

fn list(bootstrap: &Target, search: &str, include_internal: bool, as_json: bool) -> Outcome {
    let topics = offsets::search(&mut Connections::new(bootstrap), search, include_internal)?;
    let names: Vec<String> = topics.into_iter().filter_map(|topic| topic.name).collect();
    if as_json {
        print::json(&names);
    } else {
        names.iter().for_each(|name| print::line(name));
    }
    Ok(())
}

/// Creates `topics`, each with the partitions, replicas and settings of `model`.
fn create(bootstrap: &Target, topics: &[&str], model: &CreatableTopic, as_json: bool) -> Outcome {
    let mut cluster = Connections::new(bootstrap);
    let named = |topic: &str| CreatableTopic { name: topic.into(), ..model.clone() };

    if topics.len() == 1 {
        return for_each(topics, "created", as_json, |topic| Ok(create_topic(&mut cluster, named(topic))?));
    }

    for (index, topic) in topics.iter().enumerate() {
        // The controller compares a name only with those of existing topics.
        if let Some(earlier) = topics[..index].iter().find(|earlier| topic_name::collide(topic, earlier)) {
            let cause = format!("{topic} collides with {earlier}, because '.' and '_' count as equal");
            return Err(Failure::new(cause).next("No topic was created."));
        }
        within_quota(|| admin::validate_topic(&mut cluster, named(topic)).map(drop))?;
    }

    for_each(topics, "created", as_json, |topic| within_quota(|| Ok(create_topic(&mut cluster, named(topic))?)))
}

/// Retries `request` while it exceeds `controller_mutation_rate` (KIP-599). A validation counts against that quota too,
/// and must not make the creation fail halfway.
fn within_quota(mut request: impl FnMut() -> Outcome) -> Outcome {
    let began = Instant::now();
    loop {
        let outcome = request();
        let is_throttled = outcome.as_ref().is_err_and(|it| it.kafka_error == Some(ErrorCode::ThrottlingQuotaExceeded));
        if !is_throttled || began.elapsed() >= Duration::from_millis(API_TIMEOUT_MS) {
            return outcome;
        }
        thread::sleep(QUOTA_BACKOFF);
    }
}

fn describe(bootstrap: &Target, topics: &[String], as_json: bool) -> Outcome {
    let names: Vec<&str> = topics.iter().map(String::as_str).collect();
    let mut rows = Vec::new();
    let mut values = Vec::new();
    for topic in describe_topics(&mut Connections::new(bootstrap), (!names.is_empty()).then_some(&names))? {
        let name = topic.name.unwrap_or_default();
        if topic.error_code != 0 {
            return Err(kafka_error(&format!("cannot describe topic {name}"), topic.error_code, None));
        }
        for partition in topic.partitions {
            values.push(json!({
                "topic": name, "topic_id": topic.topic_id, "partition": partition.partition_index,
                "leader": partition.leader_id, "leader_epoch": partition.leader_epoch,
                "replicas": partition.replica_nodes, "isr": partition.isr_nodes, "offline": partition.offline_replicas,
            }));
            rows.push(vec![
                name.clone(),
                partition.partition_index.to_string(),
                if partition.leader_id < 0 { "none".into() } else { partition.leader_id.to_string() },
                partition.leader_epoch.to_string(),
                print::ids(&partition.replica_nodes),
                print::ids(&partition.isr_nodes),
            ]);
        }
    }
    if as_json {
        print::json(&values);
    } else {
        print::table(&["TOPIC", "PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN SYNC"], &rows);
    }
    Ok(())
}

fn preview_deletion(bootstrap: &Target, name: &str, only: Option<i32>, as_json: bool) -> Outcome {
    let mut cluster = Connections::new(bootstrap);
    offsets::check_deletable(&mut cluster, name)?;
    let mut topic = offsets::topic(&mut cluster, name)?;
    only.map(|partition| offsets::check_partition(&topic, partition)).transpose()?;
    topic.partitions.retain(|it| only.is_none_or(|partition| partition == it.partition_index));

    let mut values = Vec::new();
    for (name, found) in Leaders::of([&topic]).offsets(&mut cluster, [Which::Start, Which::End]) {
        let [start, end] = found.doing(|| format!("cannot count the records of {name}"))?;
        values.push(json!({ "partition": name.partition, "start_offset": start, "end_offset": end }));
        if !as_json {
            // Markers and compacted records have offsets too.
            print::line(&format!("would delete up to {} record(s) of {name}", end - start));
        }
    }

    if as_json {
        print::json(&json!({ "dry_run": true, "topic": name, "partitions": values }));
    }
    Ok(())
}

fn delete(bootstrap: &Target, mut topics: Vec<&str>, as_json: bool) -> Outcome {
    let mut cluster = Connections::new(bootstrap);
    for topic in &topics {
        offsets::check_deletable(&mut cluster, topic).map_err(|failure| {
            failure.next("No topic was deleted. `kafka-lab kafka-topics --delete` deletes any topic.")
        })?;
    }

    // A name that does not exist suggests a mistyped command, such as `delete orders dry-run`.
    if topics.len() > 1 {
        for topic in &topics {
            offsets::topic(&mut cluster, topic).map_err(|failure| failure.next("No topic was deleted."))?;
        }

        // A topic that the login may not delete goes first, so that the command fails before it deletes another. Only
        // the controller knows whether Delete on the cluster permits it after all (`ControllerApis.deleteTopics`).
        let denied = permissions::find_denied(&mut cluster, &topics, Operation::Delete)?;
        topics.sort_by_key(|topic| denied.as_deref() != Some(topic));
    }

    for_each(&topics, "deleted", as_json, |topic| {
        delete_topic(&mut cluster, topic)?;
        Ok(())
    })
}

/// Applies `change` to the `topics` until it fails, and reports each that was changed with `verb`.
fn for_each(topics: &[&str], verb: &str, as_json: bool, mut change: impl FnMut(&str) -> Outcome) -> Outcome {
    let mut changed = Vec::new();
    let mut outcome = Ok(());
    for topic in topics {
        outcome = change(topic);
        if outcome.is_err() {
            break;
        }
        changed.push(topic);
    }

    // Printing comes last, so that a closed pipe cannot leave some of the topics out.
    for topic in changed {
        if as_json {
            print::json(&json!({ verb: topic }));
        } else {
            print::line(&format!("{verb} topic {topic}"));
        }
    }
    outcome
}

//! `consume`: writes records to standard output, with core's consumer.
//!
//! The consumer commits offsets only inside a poll and on close. All records of a poll are written before the next poll, and
//! the rest is put back before the close, so a group never skips a record that was not written.

use std::{
    borrow::Cow,
    io::{ErrorKind, IsTerminal},
};

use bytes::Bytes;
use clap::Args;
use lab_core::{
    client::{ConsumerConfig, FetchedRecord, GroupProtocol},
    command::OffsetReset,
    id::TopicPartition,
    printable::printable,
    wire::error::ErrorCode,
};
use serde_json::json;
use tokio::{
    select,
    time::{Duration, Instant, timeout},
};

use super::{
    Bootstrap,
    output::{self, Lines},
    print,
    signals::Signals,
};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Client, Target, kafka_error},
        clients::{self, RunningConsumer},
    },
};

/// The time for which `consume` retries after an error. If the error persists and no record arrives, the command fails.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum time that `consume` waits for a pending write to standard output after a termination signal, such as
/// Ctrl-C.
const FINISH_WRITE_WITHIN: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(super) struct ConsumeArgs {
    /// Topic name
    topic: String,
    /// Join this consumer group and resume from its committed offsets
    #[arg(long, value_name = "GROUP", conflicts_with = "partition")]
    group: Option<String>,
    /// The group's protocol: classic, or consumer (KIP-848) [default: classic]
    #[arg(long, value_name = "PROTOCOL", requires = "group", value_parser = group_protocol)]
    group_protocol: Option<GroupProtocol>,
    /// Read only this partition. May be repeated
    #[arg(long)]
    partition: Vec<i32>,
    /// Where to start: earliest, latest, an offset, or @ and a timestamp in Unix milliseconds
    #[arg(long, default_value = "earliest", value_parser = offset)]
    from: OffsetReset,
    /// Exit after N records
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Exit at the end of the topic instead of waiting for more records
    #[arg(long)]
    exit: bool,
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print each record as a JSON object
    #[arg(long)]
    json: bool,
}

fn group_protocol(text: &str) -> Result<GroupProtocol, String> {
    GroupProtocol::parse(text).ok_or_else(|| "expected classic or consumer".into())
}

pub(super) fn offset(text: &str) -> Result<OffsetReset, String> {
    let number = |text: &str| text.parse::<i64>().ok().filter(|n| *n >= 0);
    match text {
        "earliest" => Ok(OffsetReset::Earliest),
        "latest" => Ok(OffsetReset::Latest),
        text => match text.strip_prefix('@') {
            Some(time) => number(time).map(OffsetReset::Timestamp),
            None => number(text).map(OffsetReset::Offset),
        }
        .ok_or_else(|| "expected earliest, latest, an offset, or @ followed by Unix milliseconds".into()),
    }
}

/// Checks that `topic` and each of its listed `partitions` exist on the cluster at `bootstrap`. Fails immediately if
/// one is missing.
pub(super) fn require(bootstrap: &Target, topic: &str, partitions: &[i32]) -> Outcome {
    let name = topic.to_owned();
    let metadata = Client::connect(bootstrap)?.metadata(Some(std::slice::from_ref(&name)))?;
    for found in &metadata.topics {
        if found.error_code != 0 {
            return Err(kafka_error(&format!("cannot read topic {topic}"), found.error_code, None)
                .next("Run `kafka-lab topics list` to see the available topics."));
        }
        let missing = partitions.iter().find(|p| !found.partitions.iter().any(|q| q.partition_index == **p));
        if let Some(missing) = missing {
            return Err(Failure::new(format!("topic {topic} has no partition {missing}")));
        }
    }
    Ok(())
}

/// Waits until the topic exists. A user may start the consumer before the producer whose first record creates the
/// topic.
fn wait_for_topic(bootstrap: &Target, topic: &str) -> Outcome {
    let mut client = Client::connect(bootstrap)?;
    let mut has_told = false;
    loop {
        let topics = client.metadata(Some(&[topic.to_owned()]))?.topics;
        if !topics.iter().any(|found| ErrorCode::from_code(found.error_code).is_retriable()) {
            return Ok(());
        }
        if !std::mem::replace(&mut has_told, true) {
            print::note(&format!("topic {topic} does not exist yet; waiting for it (Ctrl-C to quit)"));
        }
        std::thread::sleep(Duration::from_millis(250));
    }
}

pub(super) fn run(args: &ConsumeArgs) -> Outcome {
    let bootstrap = args.bootstrap.target()?;
    if !args.exit && std::io::stderr().is_terminal() {
        wait_for_topic(&bootstrap, &args.topic)?;
    }
    require(&bootstrap, &args.topic, &args.partition)?;
    clients::block_on(async {
        let mut signals = Signals::install()?;
        let all = args.partition.is_empty();
        let config = ConsumerConfig {
            name: "kafka-lab-consume".into(),
            group_id: args.group.clone(),
            group_protocol: args.group_protocol.unwrap_or(GroupProtocol::Classic),
            topics: if all { vec![args.topic.clone()] } else { Vec::new() },
            partitions: args.partition.iter().map(|p| TopicPartition::new(args.topic.as_str(), *p)).collect(),
            auto_offset_reset: args.from,
            allow_auto_topic_creation: false,
            // Fetching waits until the buffer is empty, so memory is bounded by `fetch.max.bytes` for records of any size.
            max_buffered_records: 1,
            ..ConsumerConfig::default()
        };
        let consumer = RunningConsumer::start(&bootstrap, config)?;
        let outcome = copy(&consumer, args, &mut signals).await;
        select! {
            () = consumer.close() => {}
            _ = signals.next() => {}
        }
        if !consumer.is_closed() {
            print::note("the group coordinator did not respond, so the last offsets may not be committed");
        }
        outcome
    })
}

/// Writes the consumer's records to standard output. Stops when `--count` or `--exit` is satisfied, on a termination
/// signal, or when the output is closed. Rewinds the consumer to the first unwritten record, so that no offset commit
/// skips one.
async fn copy(consumer: &RunningConsumer, args: &ConsumeArgs, signals: &mut Signals) -> Outcome {
    let mut closed = std::pin::pin!(output::closed());
    let to_terminal = std::io::stdout().is_terminal();
    let mut left = args.count.map_or(usize::MAX, |count| usize::try_from(count).unwrap_or(usize::MAX));
    while left > 0 {
        let records = select! {
            biased;
            // Records that are still in the pipe were never read.
            () = &mut closed => {
                consumer.disable_auto_commit();
                return Ok(());
            }
            status = signals.next() => return Err(Failure::exit(status)),
            records = next_records(consumer, args) => records?,
        };
        if records.is_empty() {
            break;
        }
        let mut lines = Lines::default();
        for record in records.iter().take(left) {
            lines.push(&line(record, args.json, to_terminal));
        }
        let mut writing = lines.write();
        let outcome = select! {
            result = writing.finished() => result.err().map(|error| {
                if error.kind() == ErrorKind::BrokenPipe {
                    consumer.disable_auto_commit();
                }
                output::outcome(error)
            }),
            status = signals.next() => {
                let _ = timeout(FINISH_WRITE_WITHIN, writing.finished()).await;
                Some(Err(Failure::exit(status)))
            }
        };
        let written = writing.written();
        consumer.put_back(&records[written..]);
        left -= written;
        if let Some(outcome) = outcome {
            return outcome;
        }
    }
    Ok(())
}

/// Polls the consumer until it has records, and returns them. With `--exit`, returns an empty list once every partition
/// has been read to its end.
async fn next_records(consumer: &RunningConsumer, args: &ConsumeArgs) -> Outcome<Vec<FetchedRecord>> {
    let mut healthy_at = Instant::now();
    loop {
        // Checked before the poll, which returns whatever arrives in between.
        let at_end = consumer.at_end();
        if let Some(error) = consumer.fatal_error() {
            return Err(Failure::new(error));
        }
        if let Some(error) = consumer.unreadable() {
            return Err(Failure::new(error).next("To skip it, pass a later offset to `--from`."));
        }
        let mut records = consumer.poll().await;
        // The consumer resets to the start of a partition that ends before the requested offset.
        if let (OffsetReset::Offset(first), None) = (args.from, &args.group) {
            records.retain(|record| record.offset >= first);
        }
        if !records.is_empty() || (args.exit && at_end) {
            return Ok(records);
        }
        match consumer.retry_cause() {
            Some(cause) if healthy_at.elapsed() > RETRY_TIMEOUT => {
                return Err(Failure::new(format!(
                    "cannot consume after {} s of retries: {cause}",
                    RETRY_TIMEOUT.as_secs()
                )));
            }
            Some(_) => {}
            None => healthy_at = Instant::now(),
        }
    }
}

fn line(record: &FetchedRecord, as_json: bool, to_terminal: bool) -> Cow<'_, [u8]> {
    let value = record.value.as_deref().unwrap_or_default();
    match (as_json, to_terminal) {
        (true, _) => print::to_json(&to_json(record)).into_bytes().into(),
        (false, true) => for_terminal(value).into_bytes().into(),
        (false, false) => value.into(),
    }
}

/// Converts a record value to text that is safe to print on a terminal. Escapes invalid UTF-8, and control characters
/// other than tab and line feed.
fn for_terminal(value: &[u8]) -> String {
    let mut text = String::with_capacity(value.len());
    for chunk in value.utf8_chunks() {
        for piece in chunk.valid().split_inclusive(['\t', '\n']) {
            let body = piece.trim_end_matches(['\t', '\n']);
            text += &printable(body);
            text += &piece[body.len()..];
        }
        text += &chunk.invalid().escape_ascii().to_string();
    }
    text
}

/// Converts a record to the JSON object that `--json` prints. A key, value or header that is not valid UTF-8 is also
/// given in hexadecimal, because a JSON string cannot hold its bytes.
fn to_json(record: &FetchedRecord) -> serde_json::Value {
    let text = |bytes: &Option<Bytes>| bytes.as_ref().map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    let hex = |bytes: &Option<Bytes>| {
        bytes.as_ref().filter(|bytes| str::from_utf8(bytes).is_err()).map(|bytes| format!("{bytes:x}"))
    };
    let header = |(name, value): &(String, Option<Bytes>)| match hex(value) {
        Some(hex) => json!([name, text(value), hex]),
        None => json!([name, text(value)]),
    };
    let mut object = json!({
        "topic": record.partition.topic, "partition": record.partition.partition, "offset": record.offset,
        "timestamp": record.timestamp, "leader_epoch": record.leader_epoch,
        "key": text(&record.key), "value": text(&record.value),
        "headers": record.headers.iter().map(header).collect::<Vec<_>>(),
    });
    for (field, bytes) in [("key_hex", &record.key), ("value_hex", &record.value)] {
        if let Some(hex) = hex(bytes) {
            object[field] = hex.into();
        }
    }
    object
}

#[cfg(test)]
mod tests {
    use super::for_terminal;

    #[test]
    fn a_terminal_gets_no_control_sequences() {
        assert_eq!(for_terminal(b"a\tb\n\x1b[2J\r\xe4 \xc3\xa4"), "a\tb\n\\u{1b}[2J\\r\\xe4 ä");
    }
}

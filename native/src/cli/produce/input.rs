//! Turns a line of `produce`'s input, or its `--value`, into a record.

use std::{
    sync::{Arc, OnceLock, mpsc},
    thread,
    time::Duration,
};

use bytes::Bytes;
use lab_client::client::Record;
use lab_common::sorted::SortedSet;
use lab_protocol::wire::error::ErrorCode;
use lab_server::metadata::topic_name;

use super::{ProduceArgs, Property, Separator, bytes};
use crate::{
    base::failure::{Failure, Outcome, While},
    cli::print,
    client::{
        admin::{self, Connections, Target},
        records::{
            Encoder, Role,
            import::{self, Imported},
            offsets,
        },
    },
    registry::client::Client,
};

/// The time for which the first record waits to learn whether its topic exists.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(super) struct Parser {
    args: ProduceArgs,
    /// The encoders of keys and of values.
    encoders: [Option<Encoder>; 2],
    /// The registry, which is looked for when an encoder or a JSON line first needs it.
    registry: OnceLock<Option<Arc<Client>>>,
    /// The notes that have been printed.
    printed: SortedSet<String>,
}

impl Parser {
    pub(super) fn new(args: &ProduceArgs, target: &Target) -> Outcome<Self> {
        let registry = OnceLock::new();
        let (encoders, new_schemas) = args.schemas.encoders(&args.topic, || {
            let client = args.registry.client(&args.bootstrap)?;
            Ok(registry.get_or_init(|| client).clone())
        })?;
        if is_known_to_be_missing(target, &args.topic) {
            print::note(&format!(
                "topic {} does not exist; the first record creates it, if the cluster allows that",
                args.topic
            ));
        }
        let mut parser = Self { args: args.clone(), encoders, registry, printed: SortedSet::new() };

        // The producer would find these mistakes too, but a registered schema stays.
        if !new_schemas.is_empty() {
            check_destination(args, target)?;
            parser.record_of_options()?;
            new_schemas.register(&mut parser.encoders)?;
        }
        Ok(parser)
    }

    /// Returns the record that the options describe. It has no value unless `--value` gives one.
    pub(super) fn record_of_options(&mut self) -> Outcome<Record> {
        let value = self.args.value.as_ref().map(bytes);
        let option = match (&value, self.args.tombstone) {
            (Some(_), _) => "--value",
            (None, true) => "--tombstone",
            (None, false) => "--key",
        };
        self.record(value).doing(|| option.into())
    }

    /// Returns the record of the JSON line with this `number`.
    pub(super) fn imported(&mut self, line: &[u8], number: u64) -> Result<Imported, String> {
        let ProduceArgs { ignore, registry, bootstrap, .. } = &self.args;
        let registry = || self.registry.get_or_init(|| registry.client(bootstrap).ok().flatten()).clone();
        let mut notes = Vec::new();
        let prefers_hex = ignore.contains(&Property::Text);
        let mut line = import::parse(line, number, &self.encoders, &registry, prefers_hex, &mut notes)?;

        line.record.partition.take_if(|_| ignore.contains(&Property::Partition));
        line.record.timestamp.take_if(|_| ignore.contains(&Property::Timestamp));
        self.print_once(notes);
        Ok(Imported { record: self.addressed(line.record), ..line })
    }

    /// Returns the record of a plain line, or a tombstone for `None`.
    pub(super) fn record(&mut self, line: Option<Bytes>) -> Result<Record, String> {
        let (key, value) = match (&self.args.key_separator, line) {
            (Some(Separator(separator)), Some(line)) => {
                let at = line.windows(separator.len()).position(|window| window == separator.as_slice());
                let at = at.ok_or_else(|| {
                    let separator = String::from_utf8_lossy(separator);
                    let start = String::from_utf8_lossy(&line[..line.len().min(60)]);
                    format!("no key separator {separator:?} in {start:?}{}", if line.len() > 60 { "..." } else { "" })
                })?;
                (Some(line.slice(..at)), Some(line.slice(at + separator.len()..)))
            }
            (_, line) => (self.args.key.as_ref().map(bytes), line),
        };
        let mut notes = Vec::new();
        let mut encode = |name: &str, text: Option<Bytes>, encoder: &Option<Encoder>| match (text, encoder) {
            (Some(json), Some(encoder)) => {
                encoder.encode(&json, &mut notes).map(Some).map_err(|why| format!("the {name} {why}"))
            }
            (text, _) => Ok(text),
        };
        let key = encode("key", key, &self.encoders[0])?;
        let value = encode("value", value, &self.encoders[1])?;
        self.print_once(notes);
        Ok(self.addressed(Record { key, value, ..Record::default() }))
    }

    fn print_once(&mut self, notes: Vec<String>) {
        for note in notes {
            if !self.printed.contains(&note) {
                print::note(&note);
                self.printed.insert(note);
            }
        }
    }

    /// Adds the topic, partition and headers of the options.
    fn addressed(&self, mut record: Record) -> Record {
        let headers = self.args.header.iter().map(|(name, value)| (name.clone(), Some(value.clone().into()))).collect();
        let mut added = Record { headers, ..Record::default() };
        for (role, encoder) in [Role::Key, Role::Value].into_iter().zip(&self.encoders) {
            if matches!(encoder, Some(Encoder::Registered { .. })) {
                role.remove_header(&mut added);
            }
        }

        record.headers.extend(added.headers);
        Record { topic: self.args.topic.to_string(), partition: self.args.partition().or(record.partition), ..record }
    }
}

/// Fails if the cluster's address or the topic's name is invalid, or if the topic exists and lacks `--partition`.
fn check_destination(args: &ProduceArgs, target: &Target) -> Outcome {
    admin::endpoints(&target.bootstrap)?;
    if let Some(why) = topic_name::invalid(&args.topic) {
        return Err(Failure::new(format!("the topic name is invalid: {why}")));
    }

    if let Some(partition) = args.partition()
        && let Ok(topic) = offsets::topic(&mut Connections::new(target), &args.topic)
    {
        offsets::check_partition(&topic, partition)?;
    }
    Ok(())
}

/// Whether the cluster promptly reports that it lacks `topic`, whose name may be mistyped. The producer retries and
/// reports any other problem, so this request must not delay it.
fn is_known_to_be_missing(target: &Target, topic: &str) -> bool {
    // A longer name cannot be encoded in every version of the request.
    if topic.len() > 249 {
        return false;
    }

    let target = target.clone();
    let names = [topic.to_owned()];
    let (sender, response) = mpsc::channel();
    thread::spawn(move || {
        let _ = sender.send(admin::Client::connect(target).and_then(|mut client| client.metadata(Some(&names))));
    });

    let Ok(Ok(metadata)) = response.recv_timeout(LOOKUP_TIMEOUT) else { return false };
    metadata.topics.iter().any(|it| it.error_code == ErrorCode::UnknownTopicOrPartition.code())
}

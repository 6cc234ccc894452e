//! Applies the rules of a run to records that come from a file instead of a topic.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use lab_browse::{
    records::{Seek, State},
    resend::Treatment,
    time,
};
use lab_client::client::{Partitioner, Record as NewRecord};
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{error::ErrorCode, metadata::MetadataResponseTopic};

use super::{
    destination::Destination,
    later::{Hasher, Later, Lookup},
    originals::is_unreadable,
    route::Unsent,
    superseded_step,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::{
        admin::{Connections, Target},
        records::{
            Decoder, Query,
            import::Imported,
            offsets::{self, Leaders, Which},
            stream, user_clock,
        },
    },
};

/// The user's choices for records that would otherwise stop an import.
#[derive(Clone, Copy)]
pub(crate) struct Choices {
    pub(crate) keeps_partitions: bool,
    pub(crate) keeps_timestamps: bool,
    pub(crate) if_superseded: Option<Treatment>,
    /// What to do with a record that the topic already has.
    pub(crate) if_sent: Option<Treatment>,
    /// What to do with a record whose transaction had no outcome when it was exported.
    pub(crate) if_open: Option<Treatment>,
    /// Whether batches are compressed, so that only the broker knows their size.
    pub(crate) compresses: bool,
}

pub(crate) struct Safeguards {
    cluster: Connections,
    topic: String,
    destination: Destination,
    choices: Choices,
    /// The end offsets before the import, if the topic existed. Later records are the import's own.
    ends: SortedMap<TopicPartition, Outcome<[i64; 1]>>,
    /// The partitioners that would have put every key so far into the partition that its line names.
    partitioners: Vec<Partitioner>,
    /// The number of partitions of each topic that lines came from, if this cluster has it.
    sources: SortedMap<String, Option<usize>>,
}

impl Safeguards {
    pub(crate) fn new(target: &Target, topic: &str, choices: Choices) -> Outcome<Self> {
        let mut cluster = Connections::new(target);
        let found = match offsets::topic(&mut cluster, topic) {
            Err(failure) if failure.kafka_error == Some(ErrorCode::UnknownTopicOrPartition) => None,
            found => Some(found?),
        };
        let mut destination = match &found {
            Some(found) => Destination::of(&mut cluster, topic, found),
            None => Destination::planned(&mut cluster, topic)?,
        };
        destination.max_bytes.take_if(|_| choices.compresses);

        let ends = Leaders::of(&found).offsets(&mut cluster, [Which::End]);
        Ok(Self {
            cluster,
            topic: topic.into(),
            destination,
            choices,
            ends,
            partitioners: vec![Partitioner::Murmur2Random, Partitioner::ConsistentRandom],
            sources: SortedMap::new(),
        })
    }

    /// Fails at the first of `lines` that the topic would reject or lose, or that would harm its records. Marks those
    /// that are left out. A stream may repeat records, as its consumer does after a restart.
    pub(crate) fn check(&mut self, lines: &mut [Imported], is_stream: bool) -> Outcome {
        let now_ms = user_clock().now_ms;
        for line in lines.iter_mut() {
            line.is_sent = self.is_committed(line)?;
            if line.is_sent {
                self.check_record(line, now_ms)?;
                self.check_partition(line)?;
            }
        }
        if self.ends.values().all(|end| matches!(end, Ok([0]))) {
            return Ok(());
        }
        if !is_stream || self.choices.if_sent.is_some() {
            self.check_repeats(lines)?;
        }
        self.check_newer_values(lines)
    }

    fn is_committed(&self, line: &Imported) -> Outcome<bool> {
        match (line.state, self.choices.if_open) {
            (State::Plain | State::Committed, _) => Ok(true),
            (State::Open | State::Unstable, Some(treatment)) => Ok(treatment == Treatment::Send),
            // If the transaction commits, a copy without its records has a hole.
            (State::Open | State::Unstable, None) => Err(stop(line, "its transaction had no outcome yet").next(
                "Export again with --isolation-level read_committed, or choose with --if-open skip or --if-open send.",
            )),
            (State::Corrupt, _) => Err(stop(line, "it stands for a corrupt batch, whose records cannot be restored")
                .next("Delete that line to restore the others.")),
            (State::Aborted | State::CommitMarker | State::AbortMarker, _) => Ok(false),
        }
    }

    fn check_record(&self, line: &Imported, now_ms: i64) -> Outcome {
        let Self { topic, destination, .. } = self;
        let record = &line.record;
        destination.check(topic, record).map_err(|reason| match record.partition {
            Some(partition) if partition as usize >= destination.partitions => stop(line, &reason)
                .next("Add partitions to it, or pass --ignore partition to place each record by its key."),
            Some(_) | None => stop(line, &reason),
        })?;

        let Some(timestamp) = record.timestamp.filter(|_| !self.choices.keeps_timestamps) else { return Ok(()) };
        let Some(reason) = destination.expiry(topic, timestamp, now_ms) else { return Ok(()) };
        let failure = stop(line, &reason).next(
            "Raise retention.ms, pass --ignore timestamp for new timestamps, or pass --keep-timestamps to accept that.",
        );
        match time::is_seconds(timestamp) {
            true => Err(failure.next("Its \"timestamp\" looks like Unix seconds, but must be milliseconds.")),
            false => Err(failure),
        }
    }

    /// Fails if later records of a key would go to another partition than its exported ones. An export does not say how
    /// many partitions its topic had, so the evidence is where its keys are, or else that topic itself.
    fn check_partition(&mut self, line: &Imported) -> Outcome {
        let NewRecord { key: Some(key), partition: Some(partition), .. } = &line.record else { return Ok(()) };
        if !line.is_exported || self.choices.keeps_partitions {
            return Ok(());
        }
        let source = &line.source;
        let count = self.destination.partitions;
        self.partitioners.retain(|it| it.partition(key, count).is_none_or(|chosen| chosen == *partition as usize));
        if !self.partitioners.is_empty() {
            return Ok(());
        }

        // A topic with the destination's own name may have been that of another cluster.
        if !self.sources.contains_key(source) {
            let found = (*source != self.topic).then(|| offsets::topic(&mut self.cluster, source).ok());
            self.sources.insert(source.clone(), found.flatten().map(|it| it.partitions.len()));
        }
        let topic = &self.topic;
        let reason = match self.sources[source] {
            Some(before) if before == count => return Ok(()),
            Some(before) => {
                format!("{topic} has {count} partitions instead of {before}, so its key belongs to another one")
            }
            None => format!("among the {count} partitions of {topic}, the keys belong to others than the export names"),
        };
        Err(stop(line, &reason)
            .next("Pass --ignore partition for the partition that Java's producer chooses, or --keep-partitions."))
    }

    /// Looks for the exported records in the topic. Only a record itself, or a copy of it, also has its timestamp.
    fn check_repeats(&mut self, lines: &mut [Imported]) -> Outcome {
        let if_sent = self.choices.if_sent;
        let may_repeat = |it: &&mut Imported| it.is_sent && it.is_exported && it.record.timestamp.is_some();
        let lines = Vec::from_iter(lines.iter_mut().filter(may_repeat));
        let oldest_ms = lines.iter().filter_map(|it| it.record.timestamp).min();
        let Some(oldest_ms) = oldest_ms.filter(|_| if_sent != Some(Treatment::Send)) else { return Ok(()) };

        let topic = offsets::topic(&mut self.cluster, &self.topic)?;
        let mut from = Vec::new();
        let mut until = Vec::new();
        for (partition, range) in self.offsets_since(&topic, oldest_ms) {
            let [first, end] = range.doing(|| format!("cannot look for the records in {}-{partition}", self.topic))?;
            from.push((partition, first));
            until.push((partition, end));
        }
        if from.is_empty() {
            return Ok(());
        }

        // Equal records of one millisecond are counted, so that each copy stands for one line.
        let hasher = Hasher::default();
        let hash_of = |record: &NewRecord| {
            let headers = record.headers.iter().map(|(name, value)| (name.as_bytes(), value.as_deref()));
            hasher.hash((contents(record), record.timestamp, Vec::from_iter(headers)))
        };
        let mut copies: HashMap<[u64; 2], u32> = lines.iter().map(|it| (hash_of(&it.record), 0)).collect();
        let query = Query::new(&self.topic, None, &Seek::After(from), "")?;
        let query = Query { until: Some(until), skips_markers: true, ..query };
        let scanned = stream(&mut self.cluster, query, &Decoder::default(), None, false, &mut |record| {
            if let Some(it) = record.filter(|it| it.state != State::Aborted) {
                let hash =
                    hasher.hash(([it.key.bytes, it.value.bytes], Some(it.timestamp), Vec::from_iter(it.headers())));
                copies.entry(hash).and_modify(|count| *count += 1);
            }
            true
        });
        match scanned {
            // A login that may only write is an ordinary one for an import.
            Err(failure) if is_unreadable(&failure) && if_sent.is_none() => return Ok(()),
            scanned => scanned?,
        }

        for line in lines {
            let Some(count) = copies.get_mut(&hash_of(&line.record)).filter(|count| **count > 0) else { continue };
            if if_sent.is_none() {
                return Err(stop(line, &format!("{} already has this record", self.topic))
                    .next("Pass --if-sent skip to send only the others, or --if-sent send to send all."));
            }
            *count -= 1;
            line.is_sent = false;
        }
        Ok(())
    }

    /// Compares the lines with the newer records of their keys, which compaction would remove in their favour.
    fn check_newer_values(&mut self, lines: &mut [Imported]) -> Outcome {
        let if_superseded = self.choices.if_superseded;
        let destination = self.destination;
        // A line without a timestamp is a new record.
        let may_replace =
            |it: &&mut Imported| it.is_sent && it.created_ms.is_some() && destination.may_replace(&it.record);
        let mut lines = Vec::from_iter(lines.iter_mut().filter(may_replace));
        let Some(oldest_ms) = lines.iter().filter_map(|it| it.created_ms).min() else { return Ok(()) };
        if if_superseded == Some(Treatment::Send) {
            return Ok(());
        }

        let topic = offsets::topic(&mut self.cluster, &self.topic)?;
        let ranges = self.offsets_since(&topic, oldest_ms);
        let mut later = Later::default();
        later.began_ms = i64::MAX;
        for line in &lines {
            later.want(contents(&line.record));
        }
        for (partition, range) in &ranges {
            if let Ok([_, end]) = range {
                later.end_at(&self.topic, *partition, *end);
            }
        }

        let never = Instant::now() + Duration::from_secs(u32::MAX.into());
        for line in &mut lines {
            let partition = line.record.partition.or_else(|| destination.partition_of_key(&line.record));
            let Some((partition, range)) = partition.and_then(|it| Some((it, ranges.get(&it)?))) else { continue };
            let [from, _] =
                range.clone().doing(|| format!("cannot look for newer values in {}-{partition}", self.topic))?;
            let lookup =
                Lookup { topic: &self.topic, partition, from, depth: i64::MAX, contents: contents(&line.record) };
            let checked = later.find(&mut self.cluster, &lookup, never).and_then(|found| {
                let is_superseded = Some(found.key.timestamp) > line.created_ms && found.key.offset > found.copy.offset;
                destination.check_replacement(&self.topic, &found, is_superseded, if_superseded)
            });
            match checked {
                Ok(()) => {}
                Err(Unsent::Failed(failure)) => return Err(failure),
                Err(Unsent::Obstacle(reason, _)) => {
                    return Err(stop(line, &reason).next(superseded_step(if_superseded)));
                }
                Err(Unsent::Skipped) => line.is_sent = false,
                Err(Unsent::Repeated(..) | Unsent::Presumed(_) | Unsent::Paused) => {
                    unreachable!("only a run has these")
                }
            }
        }
        Ok(())
    }

    /// Returns the offsets that may hold records from `time_ms` on, for each partition that has any.
    fn offsets_since(&mut self, topic: &MetadataResponseTopic, time_ms: i64) -> SortedMap<i32, Outcome<[i64; 2]>> {
        let mut ranges = SortedMap::new();
        for (name, first) in Leaders::of([topic]).offsets(&mut self.cluster, [Which::Time(time_ms)]) {
            let Some(end) = self.ends.get(&name) else { continue };
            let range = first.and_then(|[first]| end.clone().map(|[end]| [first, end]));
            if !matches!(range, Ok([first, end]) if first < 0 || first >= end) {
                ranges.insert(name.partition, range);
            }
        }
        ranges
    }
}

fn contents(record: &NewRecord) -> [Option<&[u8]>; 2] {
    [record.key.as_deref(), record.value.as_deref()]
}

fn stop(line: &Imported, reason: &str) -> Failure {
    Failure::new(format!("line {}: {reason}", line.number))
}

//! Reads Spring Boot's `spring.kafka` properties, with relaxed binding, placeholders and units.

use lab_common::sorted::SortedMap;

use super::Form;
use crate::{
    Client, Error, Key, Part,
    draft::Draft,
    names::{self, Safe, squash},
    syntax::{self, Pair},
    unit::Trait,
    values,
};

/// The keys that have a name of their own in Spring Boot's `KafkaProperties`. All others go into a `properties` map.
pub(crate) const OWN_NAMES: &[(&str, Key)] = &[
    ("acks", Key::Acks),
    ("retries", Key::Retries),
    ("batch-size", Key::BatchSize),
    ("transaction-id-prefix", Key::Transactions),
    ("auto-offset-reset", Key::AutoOffsetReset),
    ("enable-auto-commit", Key::Commit),
    ("auto-commit-interval", Key::AutoCommitIntervalMs),
    ("isolation-level", Key::IsolationLevel),
    ("max-poll-records", Key::MaxPollRecords),
    ("max-poll-interval", Key::MaxPollIntervalMs),
    ("heartbeat-interval", Key::HeartbeatIntervalMs),
];

// `KafkaProperties` applies the common map, then a client's own names, and then the client's map.
pub(crate) const RANK_COMMON_MAP: i64 = 1;
pub(crate) const RANK_OWN_NAME: i64 = 2;
const RANK_CLIENT_MAP: i64 = 3;

const DURATIONS: &[(&str, i64)] = &[("ms", 1), ("s", 1000), ("m", 60_000), ("h", 3_600_000), ("d", 86_400_000)];
const SIZES: &[(&str, i64)] = &[("b", 1), ("kb", 1 << 10), ("mb", 1 << 20), ("gb", 1 << 30)];

pub(super) fn owns(key: &str) -> bool {
    squash(key).starts_with("springkafka")
}

/// The producer and the consumer of an application, each of which exists once a key configures it.
struct Clients<'a> {
    draft: &'a mut Draft,
    units: [Option<usize>; 2],
    /// All properties of the application.
    all: &'a [&'a Pair],
}

/// Reads an application's properties, of which a later one overrides an earlier one.
pub(super) fn read(draft: &mut Draft, all: &[&Pair]) -> Result<(), Error> {
    let own = Vec::from_iter(all.iter().filter(|pair| owns(&pair.key)).map(|pair| (squash(&pair.key), *pair)));
    let last = SortedMap::from_iter(own.iter().enumerate().map(|(index, (name, _))| (name, index)));

    let mut clients = Clients { draft, units: [None; 2], all };
    for (index, (name, pair)) in own.iter().enumerate() {
        if last.get(&name) == Some(&index) {
            clients.read(pair)?;
        } else {
            clients.draft.explain(pair.line);
        }
    }
    Ok(())
}

impl Clients<'_> {
    fn unit(&mut self, part: Part, pair: &Pair) -> usize {
        let form = if pair.key.contains('.') { Form::Spring } else { Form::SpringVariables };
        *self.units[part as usize].get_or_insert_with(|| self.draft.begin_client(part, form, Client::Spring, pair.line))
    }

    fn read(&mut self, pair: &Pair) -> Result<(), Error> {
        let is_variable = !pair.key.contains('.');
        let path =
            if is_variable { pair.key.to_ascii_lowercase().replace('_', ".") } else { pair.key.replace('[', ".") };
        let segments: Vec<&str> = path.split(['.', ']']).filter(|segment| !segment.is_empty()).skip(2).collect();
        let section = segments.first().map(|section| squash(section)).unwrap_or_default();
        let rest = segments.get(1..).unwrap_or_default();

        let part = match section.as_str() {
            "producer" => Part::Producer,
            "consumer" | "listener" => Part::Consumer,
            "properties" => {
                return self.read_entry(&[Part::Producer, Part::Consumer], &rest.join("."), pair, RANK_COMMON_MAP);
            }
            // The admin client neither produces nor consumes, whatever its keys are.
            "admin" if rest.first() == Some(&"properties") => {
                self.draft.explain(pair.line);
                return Ok(());
            }
            _ => {
                self.draft.unused(pair.line);
                return Ok(());
            }
        };

        let unit = self.unit(part, pair);
        self.draft.units[unit].anchors.push(pair.clone());
        let name = squash(&rest.concat());
        match (rest, OWN_NAMES.iter().find(|(own, key)| key.part() == part && squash(own) == name)) {
            _ if section == "listener" => self.read_listener(unit, &name, pair)?,
            (["properties", key @ ..], _) => self.read_entry(&[part], &key.join("."), pair, RANK_CLIENT_MAP)?,
            // Spring binds an empty value as null, and then leaves the key out.
            (_, Some(_)) if pair.value.trim().is_empty() => self.draft.explain(pair.line),
            (_, Some(&(_, key))) => self.put(unit, names::in_kafka(key), pair, RANK_OWN_NAME)?,
            _ => read_unknown(self.draft, part, &name, pair.line),
        }
        Ok(())
    }

    /// Reads an entry of a `properties` map, which the clients of `parts` receive under the name `key`.
    fn read_entry(&mut self, parts: &[Part], key: &str, pair: &Pair, rank: i64) -> Result<(), Error> {
        match (self.draft.find(parts, key), self.draft.find(&[Part::Topic], key)) {
            // `KafkaProperties.Consumer` has a default for this key, which overrides the common map.
            (Some(_), _) if key == Key::IsolationLevel.name() && rank == RANK_COMMON_MAP => {
                self.unit(Part::Consumer, pair);
                let text = "Spring Boot overrides this entry. Set `spring.kafka.consumer.isolation-level` instead.";
                self.draft.note(pair.line, text);
            }
            (Some(name), _) => {
                let unit = self.unit(name.part, pair);
                self.put(unit, key, pair, rank)?;
            }
            (None, Some(name)) => self.draft.ignore_topic_key(name, pair),
            (None, None) if self.draft.find(&[Part::Producer, Part::Consumer], key).is_some() => {
                self.draft.explain(pair.line)
            }
            (None, None) => self.draft.unknown(parts, Client::Spring, &pair.renamed(key))?,
        }
        Ok(())
    }

    fn put(&mut self, unit: usize, key: &str, pair: &Pair, rank: i64) -> Result<(), Error> {
        let source = referenced(pair, self.all);
        self.draft.explain(pair.line);
        // An overridden value of the same property is no unread line.
        let overridden = self.all.iter().filter(|other| source.line != pair.line && other.key == source.key);
        overridden.for_each(|other| self.draft.explain(other.line));

        self.draft.put(unit, &source.renamed(key), rank)?;
        // The entry that a placeholder names is no place for Kafka's keys.
        self.draft.units[unit].anchors.pop();
        self.draft.units[unit].anchors.push(pair.clone());
        Ok(())
    }

    fn read_listener(&mut self, unit: usize, name: &str, pair: &Pair) -> Result<(), Error> {
        let draft = &mut *self.draft;
        match name {
            "ackmode" => {
                draft.explain(pair.line);
                let source = referenced(pair, self.all);
                let mode = draft.resolve("ack-mode", &source, Form::Spring);
                match squash(mode).as_str() {
                    // In every mode, the container or the listener commits a record only after it was handed over.
                    _ if values::is_unresolved(mode) => {}
                    "batch" | "" => {}
                    "manual" | "manualimmediate" => draft.units[unit].traits.push((Trait::ManualAck, pair.line)),
                    "record" | "time" | "count" | "counttime" => {
                        draft.leave_out("spring.kafka.listener.ack-mode", Safe::Always, "", pair.line);
                    }
                    _ => {
                        let text =
                            "`ack-mode` must be batch, record, time, count, count_time, manual or manual_immediate.";
                        return Err(draft.error(pair.line, text));
                    }
                }
            }
            "asyncacks" => {
                draft.explain(pair.line);
                draft.leave_out("spring.kafka.listener.async-acks", Safe::Always, "", pair.line);
            }
            _ => draft.unused(pair.line),
        }
        Ok(())
    }
}

/// Returns the entry among `all` that has the value of `pair`, which is another one if its placeholder names that.
pub(super) fn referenced(pair: &Pair, all: &[&Pair]) -> Pair {
    let mut source = pair;
    let mut text = pair.value.trim();
    for _ in 0..values::MAX_PLACEHOLDER_DEPTH {
        let Some((name, default)) = values::placeholder(text, Form::Spring) else { break };
        // Only a name in the canonical form matches other spellings (`ConfigurationPropertySourcesPropertySource`).
        let is_canonical = !name.contains(|c: char| c.is_uppercase() || c == '_');
        let is_named = |key: &str| {
            key == name
                || (is_canonical || syntax::is_variable(key))
                    && key.len().abs_diff(name.len()) < 8
                    && squash(key) == squash(name)
        };

        match (all.iter().rfind(|other| is_named(&other.key)), default) {
            (Some(other), _) => {
                source = other;
                text = other.value.trim();
            }
            (None, Some(default)) => text = default,
            (None, None) => break,
        }
    }
    source.clone()
}

/// Handles a name that Spring may not have, in which case it ignores the line without a warning.
fn read_unknown(draft: &mut Draft, part: Part, name: &str, line: usize) {
    if name == "buffermemory" {
        draft.explain(line);
        draft.leave_out("buffer.memory", Safe::Always, "", line);
        return;
    }

    let near = names::nearest(&draft.names, &[part], name).and_then(|near| draft.find(&[part], near));
    let near = near.or_else(|| draft.names.iter().copied().find(|known| squash(known.text) == format!("{name}ms")));
    let Some(near) = near.filter(|near| near.is_simulated()) else { return draft.unused(line) };

    let part: &str = near.part.into();
    let spelling = match OWN_NAMES.iter().find(|row| names::in_kafka(row.1) == near.text) {
        Some((own, _)) => format!("{part}.{own}"),
        None => format!("{part}.properties.{}", near.text),
    };
    draft.note(line, &format!("Spring Boot ignores this key. Did you mean `spring.kafka.{spelling}`?"));
}

/// Returns the value of `pair` as Kafka receives it. Spring converts numbers, and under its own names also a `Duration`,
/// a `DataSize` and an enum.
pub(crate) fn convert(key: Key, pair: &Pair, rank: i64) -> String {
    let text = pair.value.as_str();
    let number = match text.strip_prefix("0x") {
        Some(digits) => i64::from_str_radix(digits, 16).ok(),
        None => text.replace('_', "").parse().ok(),
    };

    let converted = match key {
        _ if number.is_some() || rank != RANK_OWN_NAME => number.map(|number| number.to_string()),
        Key::BatchSize => sum(text, SIZES),
        Key::AutoCommitIntervalMs | Key::MaxPollIntervalMs | Key::HeartbeatIntervalMs => {
            sum(&text.to_ascii_lowercase().trim_start_matches('p').replace('t', ""), DURATIONS)
        }
        Key::IsolationLevel => squash(text).strip_prefix("read").map(|level| format!("read_{level}")),
        _ => None,
    };
    converted.unwrap_or_else(|| text.into())
}

/// Adds up numbers that each have one of `units`, as in `1m30s`.
fn sum(mut text: &str, units: &[(&str, i64)]) -> Option<String> {
    let mut total: i64 = 0;
    while !text.is_empty() {
        let (digits, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let (unit, rest) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
        let (_, factor) = units.iter().find(|row| row.0.eq_ignore_ascii_case(unit.trim()))?;
        total = total.checked_add(digits.parse::<i64>().ok()?.checked_mul(*factor)?)?;
        text = rest;
    }
    Some(total.to_string())
}

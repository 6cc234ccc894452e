//! Reads lists of Kafka's own keys. The keys show which parts a list configures, and often the client's library.

use strum::VariantArray;

use super::{Form, Pending, brokers};
use crate::{Client, Error, Key, Part, draft::Draft, names, syntax::Pair, unit::Trait};

pub(super) const CLIENTS: [Part; 2] = [Part::Producer, Part::Consumer];

/// Reads a document of properties.
pub(super) fn read(draft: &mut Draft, pending: &mut Pending, pairs: &[Pair], path: &str) -> Result<(), Error> {
    let file_name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    let (variables, pairs): (Vec<Pair>, Vec<Pair>) =
        pairs.iter().cloned().partition(|pair| pair.key.starts_with("KAFKA_"));
    brokers::read_variables(draft, pending, &variables)?;

    // Brokers also have `request.timeout.ms` and `compression.type`, which must not be taken for a producer's.
    let has_broker = has_part(draft, &pairs, Part::Broker) || file_name.ends_with("server.properties");
    let has_topic = pairs.iter().any(|pair| {
        draft.find(&[Part::Topic], &pair.key).is_some() && draft.find(&[Part::Broker], &pair.key).is_none()
    });
    let is_of_broker = |pair: &Pair| {
        let is_shared = draft.find(&[Part::Topic], &pair.key).is_some();
        has_broker && draft.find(&[Part::Broker], &pair.key).is_some() && !(is_shared && has_topic)
    };
    let (of_broker, others): (Vec<Pair>, Vec<Pair>) = pairs.iter().cloned().partition(is_of_broker);
    brokers::read_one(draft, pending, Form::Broker, &of_broker)?;

    let is_librdkafka = file_name.contains("rdkafka") || others.iter().any(|pair| names::is_librdkafka_only(&pair.key));
    let has_java_key = others.iter().any(|pair| names::is_java_only(&pair.key));
    let client = draft.client.unwrap_or(if is_librdkafka && !has_java_key { Client::Librdkafka } else { Client::Java });

    let mut clients = clients(draft, &others);
    let has_address = others.iter().any(|pair| names::is_address(&pair.key));
    let has_shared_key = others.iter().any(|pair| is_shared(&pair.key));
    if clients.is_empty() && of_broker.is_empty() && (has_address || has_shared_key) {
        let named = CLIENTS.into_iter().find(|&part| file_name.contains(<&str>::from(part)));
        clients.extend(named.or(has_shared_key.then_some(Part::Producer)));
    }

    // A list that someone has typed for the lab may describe a client and its topic together.
    let is_named = ["producer", "consumer", "client"].iter().any(|word| file_name.contains(word));
    let is_clients_own = has_address || has_java_key || is_named && !clients.is_empty();
    put(draft, List { form: Form::Properties, client, clients, is_clients_own }, &others)
}

/// The clients that a list of keys configures.
pub(super) struct List {
    pub(super) form: Form,
    pub(super) client: Client,
    pub(super) clients: Vec<Part>,
    /// Whether a client receives the whole list, so that it configures no topic.
    pub(super) is_clients_own: bool,
}

pub(super) fn put(draft: &mut Draft, list: List, pairs: &[Pair]) -> Result<(), Error> {
    let first_line = |draft: &Draft, part| {
        pairs.iter().find(|pair| draft.find(&[part], &pair.key).is_some()).or(pairs.first()).map_or(0, |pair| pair.line)
    };
    let mut units = Vec::new();
    for &part in &list.clients {
        units.push(draft.begin_client(part, list.form, list.client, first_line(draft, part)));
    }
    if !list.is_clients_own && has_part(draft, pairs, Part::Topic) {
        let line = first_line(draft, Part::Topic);
        let topic =
            draft.begin(Part::Topic, if list.form == Form::Properties { list.form } else { Form::Description }, line);
        draft.units[topic].traits.extend((!units.is_empty()).then_some((Trait::BesideClient, line)));
        units.push(topic);
    }

    for pair in pairs {
        let owner = units.iter().copied().find(|&unit| draft.find(&[draft.units[unit].part], &pair.key).is_some());
        match (owner, draft.find(Part::VARIANTS, &pair.key)) {
            // librdkafka accepts the key, and `rd_kafka_consumer_poll` still returns one record.
            (Some(_), _) if list.client == Client::Librdkafka && pair.key == Key::MaxPollRecords.name() => {
                draft.note(pair.line, "librdkafka's consumer returns one record at a time, whatever this value is.");
            }
            (Some(unit), _) => draft.put(unit, pair, 0)?,
            (None, Some(name))
                if name.part == Part::Topic && list.client == Client::Librdkafka && list.form == Form::Dictionary =>
            {
                let text = format!(
                    "`{}` is a topic's setting, with which librdkafka does not start. Set it on the topic.",
                    name.text
                );
                return Err(draft.error(pair.line, &text));
            }
            (None, Some(name)) if name.part == Part::Topic => draft.ignore_topic_key(name, pair),
            (None, Some(name)) if name.is_simulated() && CLIENTS.contains(&name.part) => {
                draft.note(pair.line, &format!("This setting is simulated only for {}s.", <&str>::from(name.part)));
            }
            (None, _) => {
                let client = if list.clients.is_empty() { Client::Java } else { list.client };
                draft.unknown(Part::VARIANTS, client, pair)?;
                // Only a key of Kafka's is certainly in the same list as those that a repair adds.
                for &unit in units.iter().filter(|_| names::is_address(&pair.key)) {
                    draft.units[unit].anchors.push(pair.clone());
                }
            }
        }
    }
    Ok(())
}

/// Returns the kinds of client that `pairs` configure.
pub(super) fn clients(draft: &Draft, pairs: &[Pair]) -> Vec<Part> {
    CLIENTS.into_iter().filter(|&part| has_part(draft, pairs, part)).collect()
}

/// Whether one of `pairs` has a key that only `part` has.
fn has_part(draft: &Draft, pairs: &[Pair], part: Part) -> bool {
    let is_own = |key: &str| draft.find(Part::VARIANTS, key).is_some_and(|name| name.part == part);
    pairs.iter().any(|pair| !is_shared(&pair.key) && is_own(&pair.key))
}

/// Whether consumers or brokers also have this key of a producer.
pub(super) fn is_shared(key: &str) -> bool {
    matches!(key, "request.timeout.ms" | "socket.timeout.ms")
        || key.starts_with("retry.backoff.")
        || key.starts_with("max.in.flight")
}

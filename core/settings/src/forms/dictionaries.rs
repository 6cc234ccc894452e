//! Reads the dictionaries with which code configures librdkafka's clients, and creates topics.

use strum::VariantArray;

use super::{
    Form,
    flat::{self, CLIENTS, List},
};
use crate::{
    Client, Error, Key, Part,
    draft::Draft,
    names,
    syntax::{
        Pair,
        code::{self, Dictionary, Token},
    },
};

/// What precedes `Producer` or `Consumer` in the names of the wrappers' constructors and types.
const PREFIXES: [&str; 12] = [
    "",
    "New",
    "Kafka",
    "Serializing",
    "Deserializing",
    "Avro",
    "AIO",
    "HighLevel",
    "Future",
    "Base",
    "Stream",
    "Threaded",
];

/// Reads the dictionaries among `tokens`. Returns false if none has a key of Kafka, so that the text is not such code.
pub(super) fn read(draft: &mut Draft, tokens: &[(Token, usize)]) -> Result<bool, Error> {
    let is_factor = |key: &str| matches!(key, "replication_factor" | "ReplicationFactor");
    let is_key = |key: &str| matches!(key, "acks" | "retries") || is_factor(key);
    let mut all = code::dictionaries(tokens, &is_key, &|call| client_of(call).is_some());
    for pair in all.iter_mut().flat_map(|it| &mut it.pairs).filter(|pair| is_factor(&pair.key)) {
        pair.key = Key::ReplicationFactor.name().into();
    }

    // Any program may have a dictionary with `retries`.
    let is_of_kafka = |pair: &Pair| {
        names::is_address(&pair.key) || pair.key != "retries" && draft.find(Part::VARIANTS, &pair.key).is_some()
    };
    all.retain(|it| !it.pairs.is_empty() && (it.pairs.iter().any(is_of_kafka) || !users(it).is_empty()));
    // The keywords of kafka-python's `KafkaProducer` are no dictionary of librdkafka.
    let is_quoted = |pair: &Pair| tokens.iter().any(|token| token.0 == Token::Quoted(&pair.written));
    if !all
        .iter()
        .flat_map(|it| &it.pairs)
        .filter(|pair| is_of_kafka(pair))
        .take(8)
        .any(|it| is_factor(&it.written) || is_quoted(it))
    {
        return Ok(false);
    }

    let has_class = |pair: &Pair| pair.key.ends_with("serializer") && pair.value.contains('.');
    let is_java = all.iter().flat_map(|it| &it.pairs).any(has_class);
    let client = draft.client.unwrap_or(if is_java { Client::Java } else { Client::Librdkafka });

    let first_unit = draft.units.len();
    let mut has_unused = false;
    for dictionary in all.iter().filter(|it| !it.is_base || !users(it).is_empty()) {
        let pairs = &dictionary.pairs;
        let mut clients = users(dictionary);
        if clients.is_empty() {
            clients = flat::clients(draft, pairs);
        }
        let is_of_admin = dictionary.calls.iter().any(|call| call.contains("Admin"));
        has_unused |= clients.is_empty() && !is_of_admin && pairs.iter().any(|pair| names::is_address(&pair.key));

        let is_clients_own = !clients.is_empty() || pairs.iter().any(|pair| names::is_address(&pair.key));
        flat::put(draft, List { form: Form::Dictionary, client, clients, is_clients_own }, pairs)?;
    }

    for part in CLIENTS {
        let read = draft.units[first_unit..].iter().filter(|unit| unit.part == part).count();
        let mentions = mentions(tokens, part);
        let created = mentions.iter().filter(|mention| mention.is_creation).count();
        let is_missing = if has_unused { read < created.max(1) } else { read == 0 && created > 0 };
        if let Some(&Mention { line, .. }) = mentions.iter().max_by_key(|it| it.is_creation).filter(|_| is_missing) {
            // A client whose dictionary has only addresses runs on its defaults.
            draft.begin_client(part, Form::Dictionary, client, line);
        }
    }
    Ok(true)
}

/// Returns the kind of client that a function or a type of this `name` creates.
fn client_of(name: &str) -> Option<Part> {
    let is_kind = |suffix| name.strip_suffix(suffix).is_some_and(|prefix| PREFIXES.contains(&prefix));
    [("Producer", Part::Producer), ("Consumer", Part::Consumer)].into_iter().find(|it| is_kind(it.0)).map(|it| it.1)
}

fn users(dictionary: &Dictionary) -> Vec<Part> {
    CLIENTS.into_iter().filter(|&part| dictionary.calls.iter().any(|call| client_of(call) == Some(part))).collect()
}

/// A use of a client's constructor or type.
struct Mention {
    line: usize,
    /// Whether a client is created there, and not only imported or passed on.
    is_creation: bool,
}

fn mentions(tokens: &[(Token, usize)], part: Part) -> Vec<Mention> {
    let mention = |two: &[(Token, usize)]| match *two {
        [(Token::Word(name), line), (next, _)] if client_of(code::last_name(name)) == Some(part) => {
            Some(Mention { line, is_creation: matches!(next, Token::Sign('(' | '>' | '=')) })
        }
        _ => None,
    };
    tokens.windows(2).filter_map(mention).collect()
}

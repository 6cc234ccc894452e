//! Rejects code and tools whose settings the lab does not read, and names what to give instead.
//!
//! Only a library's own names reject a file. A word that other programs use too only chooses the message for a file in
//! which nothing was read.

use strum::VariantArray;

use super::spring;
use crate::{
    Client, Error, Part,
    draft::Draft,
    names,
    syntax::{Pair, code::Token},
};

const LOGGED: &str = "Give the `ProducerConfig values:` and `ConsumerConfig values:` blocks from its log instead.";
const DESCRIBED: &str = "Give the output of `kafka-topics --describe` instead.";

pub(super) fn check_code(draft: &Draft, tokens: &[(Token, usize)]) -> Result<(), Error> {
    use Token::{Quoted, Sign, Word};
    let is_key = |key: &str| names::is_address(key) || key != "retries" && draft.find(Part::VARIANTS, key).is_some();

    first(draft, tokens, &|rest| match *rest {
        [Word("from") | Sign('('), Quoted("kafkajs"), ..] => Some(restate(Client::Kafkajs)),
        [Word("kafkaJS"), Sign(':'), ..] => Some(restate(Client::Librdkafka)),
        [Word("from"), Word("kafka"), Word("import"), ..] => Some(restate(Client::KafkaPython)),
        [Word("from"), Word("aiokafka"), Word("import"), ..]
        | [Word("AIOKafkaProducer" | "AIOKafkaConsumer"), Sign('('), ..] => Some(restate(Client::Aiokafka)),
        [
            Word("sarama.NewConfig" | "sarama.NewSyncProducer" | "sarama.NewAsyncProducer" | "sarama.NewConsumerGroup"),
            ..,
        ] => Some(restate(Client::Sarama)),
        [Word("kafka.Writer" | "kafka.WriterConfig" | "kafka.ReaderConfig"), ..] => Some(restate(Client::KafkaGo)),
        [Word("kgo.NewClient" | "kgo.SeedBrokers"), ..] => Some(restate(Client::FranzGo)),
        [Word("new"), Word("ProducerConfig" | "ConsumerConfig"), ..] | [Word("using"), Word("Confluent.Kafka"), ..] => {
            Some(restate(Client::Librdkafka))
        }
        [Word(word), ..] if word.starts_with("ProducerConfig.") || word.starts_with("ConsumerConfig.") => Some(java()),
        [Word(call), Sign('('), Quoted(key), ..]
            if (call.ends_with("put") || call.ends_with("setProperty")) && is_key(key) =>
        {
            Some(java())
        }
        [Word("resource"), Quoted(kind), Quoted(_), Sign('{'), ..]
            if kind.contains("msk") || kind.contains("kafka") =>
        {
            Some(refusal(&format!("Terraform's providers and Amazon MSK have their own defaults. {DESCRIBED}")))
        }
        _ => None,
    })
    .map_or(Ok(()), Err)
}

/// Returns the error for code in which nothing was read, if its library is likely.
pub(super) fn advice_on_code(draft: &Draft, tokens: &[(Token, usize)]) -> Option<Error> {
    use Token::{Quoted, Sign, Word};
    first(draft, tokens, &|rest| match *rest {
        [Word("new"), Word("Kafka"), Sign('('), ..] => Some(restate(Client::Kafkajs)),
        [Sign('(' | ',' | '{'), Word("bootstrap_servers"), Sign('='), ..]
        | [Quoted("bootstrap_servers"), Sign(':'), ..] => Some(restate(Client::KafkaPython)),
        [Word(word), ..] if word.starts_with("sarama.") => Some(restate(Client::Sarama)),
        [Quoted("BootstrapServers"), Sign(':'), ..] => Some(restate(Client::Librdkafka)),
        [Word("import"), Word(class), ..] if class.starts_with("org.apache.kafka.") => Some(java()),
        [Word("Map.of" | "mapOf"), Sign('('), Quoted(key), ..] if draft.find(Part::VARIANTS, key).is_some() => {
            Some(java())
        }
        _ => None,
    })
}

pub(super) fn check_keys(draft: &Draft, pairs: &[Pair]) -> Result<(), Error> {
    let has_spring = pairs.iter().any(|pair| spring::owns(&pair.key));
    let has_kafka_key =
        pairs.iter().any(|pair| names::is_address(&pair.key) || draft.find(Part::VARIANTS, &pair.key).is_some());

    for Pair { key, line, .. } in pairs {
        let tool = match key.as_str() {
            key if key.contains("mp.messaging.") => "Quarkus",
            key if key.starts_with("spring.cloud.stream.") => "Spring Cloud Stream",
            "key.converter" | "offset.storage.topic" | "connector.class" => "Kafka Connect",
            "application.id" if has_kafka_key && !has_spring => "Kafka Streams",
            _ => continue,
        };
        return Err(draft.error(*line, &format!("{tool} has its own defaults. {LOGGED}")));
    }
    Ok(())
}

/// Returns the error for keys of which none was read, if their tool is likely.
pub(super) fn advice_on_keys(draft: &Draft, pairs: &[Pair]) -> Option<Error> {
    const HELM: [&str; 7] = [
        "replicaCount",
        "extraConfig",
        "configurationOverrides",
        "overrideConfiguration",
        "extraEnvVars",
        "kraft",
        "cp-kafka",
    ];
    // Any document of a Spring application may have such words among its own keys.
    if pairs.iter().any(|pair| pair.key.starts_with("spring.")) {
        return None;
    }

    pairs.iter().find_map(|Pair { key, line, .. }| {
        let text = if key.starts_with("micronaut.")
            || key.starts_with("kafka.producers.")
            || key.starts_with("kafka.consumers.")
        {
            format!("Micronaut has its own defaults. {LOGGED}")
        } else if key.split('.').any(|segment| HELM.contains(&segment)) {
            format!("Helm values depend on the chart's defaults. {DESCRIBED}")
        } else {
            return None;
        };
        Some(draft.error(*line, &text))
    })
}

/// Returns the first error that `check` finds at the start of some of `tokens`.
fn first(draft: &Draft, tokens: &[(Token, usize)], check: &dyn Fn(&[Token]) -> Option<Error>) -> Option<Error> {
    let kinds = Vec::from_iter(tokens.iter().map(|token| token.0));
    (0..tokens.len()).find_map(|at| Some(Error { place: draft.place(tokens[at].1), ..check(&kinds[at..])? }))
}

fn restate(client: Client) -> Error {
    let text = format!(
        "The lab does not read this code. Write the settings that it changes as Java's properties, such as `acks=all` and \
         `enable.auto.commit=false`. The others get the defaults of {}.",
        client.title()
    );
    Error { client: Some(client), ..refusal(&text) }
}

fn java() -> Error {
    refusal(&format!("The lab does not read Java, Kotlin or Scala code. {LOGGED}"))
}

fn refusal(text: &str) -> Error {
    Error::new(None, text)
}

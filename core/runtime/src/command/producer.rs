//! Commands for a simulated producer application, and their text form in links and scripts.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

const MAX_RECORDS: u32 = 1000;
/// The maximum size of all records of one command.
const MAX_BYTES: u64 = 16 << 20;
/// The maximum error of a producer's clock, which is ten years.
const MAX_CLOCK_MS: u64 = 3650 * 86_400_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProducerCommand {
    /// `KafkaProducer.send`, called `count` times in the same instant.
    Send(Box<RecordsToSend>),
    /// `KafkaProducer.initTransactions`.
    Init,
    /// `KafkaProducer.beginTransaction`.
    Begin,
    /// `KafkaProducer.commitTransaction`.
    Commit,
    /// `KafkaProducer.abortTransaction`.
    Abort,
    /// Sets the producer's wall clock this many milliseconds ahead, or behind if negative.
    Clock { ms: i64 },
    /// Closes the producer. A record that is not delivered within `timeout_ms` of its `send` fails.
    Close { timeout_ms: u64 },
}

/// A number of identical records.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordsToSend {
    pub topic: String,
    pub partition: Option<i32>,
    pub key: Option<String>,
    pub value: String,
    /// The number of bytes to which a shorter value is padded with dots.
    pub size: u32,
    pub headers: Vec<(String, String)>,
    pub count: u32,
}

impl ProducerCommand {
    /// Formats the command as the words that [`Self::parse`] accepts: `["send", "orders", "value=tea"]`.
    pub fn words(&self) -> Vec<String> {
        match self {
            Self::Send(records) => records.words(),
            Self::Init => vec!["init".into()],
            Self::Begin => vec!["begin".into()],
            Self::Commit => vec!["commit".into()],
            Self::Abort => vec!["abort".into()],
            Self::Close { timeout_ms } => vec!["close".into(), timeout_ms.to_string()],
            Self::Clock { ms } => vec!["clock".into(), ms.to_string()],
        }
    }

    /// Parses a command from its words. An error is the end of a sentence, before which the caller puts the name of
    /// the input.
    pub fn parse(words: &[&str]) -> Result<Self, String> {
        let command = match words {
            ["send", topic, options @ ..] => Self::Send(Box::new(RecordsToSend::parse(topic, options)?)),
            ["close", ms] => Self::Close { timeout_ms: number(ms)? },
            ["init"] => Self::Init,
            ["begin"] => Self::Begin,
            ["commit"] => Self::Commit,
            ["abort"] => Self::Abort,
            ["clock", ms] => Self::Clock { ms: number(ms)? },
            _ => {
                return Err("is not a valid producer command; expected send TOPIC OPTION..., init, begin, commit, \
                            abort or clock MS"
                    .into());
            }
        };
        command.check().map(|()| command)
    }

    /// Checks the command's limits. An error has the same form as those of [`Self::parse`].
    pub fn check(&self) -> Result<(), String> {
        match self {
            Self::Send(records) if !(1..=MAX_RECORDS).contains(&records.count) => {
                Err(format!("has count={}, which is not from 1 to {MAX_RECORDS}", records.count))
            }
            Self::Send(records) if records.bytes() > MAX_BYTES => {
                Err(format!("sends {} bytes, and the limit is {MAX_BYTES}", records.bytes()))
            }
            Self::Clock { ms } if ms.unsigned_abs() > MAX_CLOCK_MS => {
                Err(format!("moves the clock by {ms} ms, and the limit is ten years"))
            }
            _ => Ok(()),
        }
    }
}

impl RecordsToSend {
    fn parse(topic: &str, options: &[&str]) -> Result<Self, String> {
        let mut records = Self { topic: topic.into(), count: 1, ..Self::default() };
        for option in options {
            match option.split_once('=') {
                Some(("key", key)) => records.key = Some(key.into()),
                Some(("value", value)) => records.value = value.into(),
                Some(("partition", text)) => records.partition = Some(number(text)?),
                Some(("size", text)) => records.size = number(text)?,
                Some(("count", text)) => records.count = number(text)?,
                Some((name, value)) if let Some(name) = name.strip_prefix("header.") => {
                    records.headers.push((name.into(), value.into()));
                }
                _ => {
                    return Err(format!(
                        "has {option:?} where key=, value=, partition=, size=, count= or header.NAME= is expected"
                    ));
                }
            }
        }
        Ok(records)
    }

    fn words(&self) -> Vec<String> {
        let mut words = vec!["send".into(), self.topic.clone()];
        words.extend(self.key.as_ref().map(|key| format!("key={key}")));
        words.push(format!("value={}", self.value));
        words.extend(self.partition.map(|partition| format!("partition={partition}")));
        words.extend((self.size > 0).then(|| format!("size={}", self.size)));
        words.extend((self.count != 1).then(|| format!("count={}", self.count)));
        words.extend(self.headers.iter().map(|(name, value)| format!("header.{name}={value}")));
        words
    }

    fn bytes(&self) -> u64 {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        let rest = headers + self.key.as_ref().map_or(0, String::len);
        (u64::from(self.size).max(self.value.len() as u64) + rest as u64).saturating_mul(self.count.into())
    }
}

fn number<T: FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("has {text:?} where a number is expected"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<ProducerCommand, String> {
        ProducerCommand::parse(&text.split(' ').collect::<Vec<_>>())
    }

    #[test]
    fn commands_print_as_they_are_written() {
        let send = "send orders key=ana value=a=b partition=2 size=9 count=10 header.trace=abc";
        for text in [send, "send orders value=", "init", "begin", "commit", "abort", "clock -5"] {
            assert_eq!(parse(text).unwrap().words().join(" "), text);
        }
    }

    #[test]
    fn an_invalid_command_names_its_mistake() {
        for (text, why) in [
            ("close", "expected send TOPIC"),
            ("send orders tea", "where key=, value="),
            ("send orders count=0", "from 1 to 1000"),
            ("send orders size=9000000 count=2", "sends 18000000 bytes"),
            ("send orders size=big", "a number is expected"),
            ("clock -9223372036854775808", "ten years"),
        ] {
            assert!(parse(text).unwrap_err().contains(why), "{text}");
        }
    }
}

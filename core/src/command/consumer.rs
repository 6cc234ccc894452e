//! Commands for a simulated consumer application, and their text form in links and scripts.

use serde::{Deserialize, Serialize};

use crate::id::TopicPartition;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConsumerCommand {
    /// Sets the processing time per record.
    Processing {
        ms: u64,
    },
    /// `KafkaConsumer.seek`, `seekToBeginning`, `seekToEnd`.
    Seek {
        partition: TopicPartition,
        to: OffsetReset,
    },
    /// `KafkaConsumer.pause`: the partition stays assigned but is not consumed.
    PausePartition {
        partition: TopicPartition,
    },
    ResumePartition {
        partition: TopicPartition,
    },
}

impl ConsumerCommand {
    /// Formats the command as the tokens that [`Self::parse`] accepts: `["seek", "orders-0", "5"]`.
    pub fn words(&self) -> Vec<String> {
        match self {
            Self::Processing { ms } => vec!["processing".into(), ms.to_string()],
            Self::Seek { partition, to } => {
                let to = match to {
                    OffsetReset::Offset(offset) => offset.to_string(),
                    OffsetReset::Earliest => "beginning".into(),
                    _ => "end".into(),
                };
                vec!["seek".into(), partition.to_string(), to]
            }
            Self::PausePartition { partition } => vec!["pause".into(), partition.to_string()],
            Self::ResumePartition { partition } => vec!["resume".into(), partition.to_string()],
        }
    }

    /// Parses a command from its tokens. The error completes the sentence "the action ...".
    pub fn parse(words: &[&str]) -> Result<Self, String> {
        let partition = |text: &str| {
            let (topic, index) = text.rsplit_once('-').filter(|(topic, _)| !topic.is_empty())?;
            Some(TopicPartition::new(topic, index.parse().ok()?))
        };
        let partition = |text| partition(text).ok_or_else(|| format!("has {text:?} where a partition is expected"));
        Ok(match words {
            ["processing", ms] => {
                let ms = ms.parse().map_err(|_| format!("has {ms:?} where a number of ms is expected"))?;
                Self::Processing { ms }
            }
            ["seek", at, "beginning"] => Self::Seek { partition: partition(at)?, to: OffsetReset::Earliest },
            ["seek", at, "end"] => Self::Seek { partition: partition(at)?, to: OffsetReset::Latest },
            ["seek", at, offset] => {
                let number = offset.parse().ok().filter(|offset: &i64| *offset >= 0);
                let offset =
                    number.ok_or_else(|| format!("has {offset:?} where an offset, beginning or end is expected"))?;
                Self::Seek { partition: partition(at)?, to: OffsetReset::Offset(offset) }
            }
            ["pause", at] => Self::PausePartition { partition: partition(at)? },
            ["resume", at] => Self::ResumePartition { partition: partition(at)? },
            _ => {
                return Err("is not a valid consumer command; expected processing MS, seek PARTITION OFFSET, \
                            pause PARTITION or resume PARTITION"
                    .into());
            }
        })
    }
}

/// The offset at which a consumer starts when it has no position.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OffsetReset {
    Earliest,
    #[default]
    Latest,
    /// No reset: the consumer fails instead.
    None,
    /// The first record that is at most this many milliseconds old (KIP-1106).
    ByDuration(u64),
    /// This offset, or the earliest if it is out of range.
    Offset(i64),
    /// The first record at or after this timestamp (Unix milliseconds), or the end.
    Timestamp(i64),
}

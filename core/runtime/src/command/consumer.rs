//! Commands for a simulated consumer application, and their text form in links and scripts.

use lab_common::id::TopicPartition;
use lab_protocol::config::value::duration_ms;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConsumerCommand {
    /// Sets how many milliseconds the simulated application takes to process each record.
    Processing {
        ms: u64,
    },
    /// Moves the position in a partition (`KafkaConsumer.seek`, `seekToBeginning`, `seekToEnd`).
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

    /// Parses a command from its words, such as `["seek", "orders-0", "5"]`. An error is the end of a sentence, such as
    /// `has "x" where a partition is expected`. The caller puts the name of the input in front.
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

/// The rule by which a consumer chooses its offset in a partition, either when it has no valid position
/// (`auto.offset.reset`) or when it seeks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OffsetReset {
    Earliest,
    #[default]
    Latest,
    /// The consumer fails instead of choosing an offset (`auto.offset.reset=none`).
    None,
    /// Starts at the first record that is at most this many milliseconds old (`auto.offset.reset=by_duration`,
    /// KIP-1106).
    ByDuration(u64),
    /// Starts at this offset, or at the earliest offset if this one is out of range.
    Offset(i64),
    /// Starts at the first record at or after this timestamp (Unix milliseconds), or at the end of the log if there is
    /// none.
    Timestamp(i64),
}

impl OffsetReset {
    /// Returns the `auto.offset.reset` value for this policy, in the form that [`Self::parse`] reads. The variants
    /// `Offset` and `Timestamp` have no equivalent in that setting, so they return `latest`.
    pub fn name(self) -> String {
        match self {
            Self::Earliest => "earliest".into(),
            Self::None => "none".into(),
            Self::ByDuration(ms) if ms % 1000 == 0 => format!("by_duration:PT{}S", ms / 1000),
            Self::ByDuration(ms) => format!("by_duration:PT{}.{:03}S", ms / 1000, ms % 1000),
            // Offsets and timestamps are seek targets, not configuration values.
            Self::Latest | Self::Offset(_) | Self::Timestamp(_) => "latest".into(),
        }
    }

    /// Parses a value of `auto.offset.reset`, including `by_duration` (KIP-1106).
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "earliest" => Some(Self::Earliest),
            "latest" => Some(Self::Latest),
            "none" => Some(Self::None),
            _ => duration_ms(text.strip_prefix("by_duration:")?)?.try_into().ok().map(Self::ByDuration),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_those_of_iso_8601() {
        let duration_ms = |text: &str| match OffsetReset::parse(&format!("by_duration:{text}"))? {
            OffsetReset::ByDuration(ms) => Some(ms),
            _ => None,
        };
        assert_eq!(duration_ms("PT1.5S"), Some(1500));
        assert_eq!(duration_ms("PT1.001S"), Some(1001));
        assert_eq!(duration_ms("PT1H30M"), Some(5_400_000));
        assert_eq!(duration_ms("P2DT5S"), Some(172_805_000));
        assert_eq!(duration_ms("P1D"), Some(86_400_000));
        for wrong in ["", "P", "PT", "1H", "PT1", "PTH", "PT1M2H", "P1H", "PT-1S", "PT99999999999999999999S"] {
            assert_eq!(duration_ms(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_name_of_a_duration_reads_back() {
        for reset in [0, 1, 1500, 300_000].map(OffsetReset::ByDuration) {
            assert_eq!(OffsetReset::parse(&reset.name()), Some(reset));
        }
    }
}

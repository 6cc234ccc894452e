//! The settings of a share consumer, and of the simulated application that acknowledges its records.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::client::FetchedRecord;

/// The consumer settings that [`ShareConfig`] stores.
pub(in crate::client) const SHARE_SETTINGS: [&str; 6] =
    ["type", "share.acquire.mode", "release", "reject", "renew", "acknowledge"];

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ShareConfig {
    /// `type=share`: the configuration is that of a [`super::ShareConsumer`].
    pub enabled: bool,
    /// `share.acquire.mode=record_limit`: a fetch acquires at most `max.poll.records`, even if that splits a batch
    /// (KIP-1206).
    pub record_limit: bool,
    /// The records that the simulated application releases for another delivery.
    pub release: Option<RecordFilter>,
    /// The records that the simulated application rejects. This takes precedence over `release`.
    pub reject: Option<RecordFilter>,
    /// `renew=on`: the simulated application renews the locks of its polled records when half their time has passed
    /// (KIP-1222).
    pub renews: bool,
    /// `acknowledge=each`: the simulated application sends each acknowledgement at once, and not with its next poll.
    pub acknowledges_each: bool,
}

impl ShareConfig {
    pub(in crate::client) fn get(&self, name: &str) -> String {
        let text = |filter: &Option<RecordFilter>| filter.as_ref().map(ToString::to_string).unwrap_or_default();
        match name {
            "type" => if self.enabled { "share" } else { "consumer" }.into(),
            "share.acquire.mode" => if self.record_limit { "record_limit" } else { "batch_optimized" }.into(),
            "release" => text(&self.release),
            "reject" => text(&self.reject),
            "renew" => if self.renews { "on" } else { "off" }.into(),
            _ => if self.acknowledges_each { "each" } else { "poll" }.into(),
        }
    }

    /// Sets one of [`SHARE_SETTINGS`]. The error lists the valid values.
    pub(in crate::client) fn set(&mut self, name: &str, value: &str) -> Result<(), &'static str> {
        let is = |word: &str| value.eq_ignore_ascii_case(word);
        let switch = |off, on, expected| if is(off) || is(on) { Ok(is(on)) } else { Err(expected) };
        let filter = || match value {
            "" => Ok(None),
            _ => RecordFilter::parse(value).map(Some).ok_or("key:KEY, value:VALUE, a percentage such as 10%, or all"),
        };
        match name {
            "type" => {
                self.enabled = switch("consumer", "share", "consumer or share")?;
                // A consumer would fail to start with an acquire mode.
                self.record_limit &= self.enabled;
            }
            "share.acquire.mode" => {
                self.record_limit = switch("batch_optimized", "record_limit", "batch_optimized or record_limit")?;
            }
            "release" => self.release = filter()?,
            "reject" => self.reject = filter()?,
            "renew" => self.renews = switch("off", "on", "on or off")?,
            _ => self.acknowledges_each = switch("poll", "each", "poll or each")?,
        }
        Ok(())
    }
}

/// Selects the records that a simulated application fails to process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RecordFilter {
    Key(String),
    Value(String),
    /// Selects each delivery at random, with this probability.
    Percent(u8),
}

impl RecordFilter {
    fn parse(text: &str) -> Option<Self> {
        match text.split_once(':') {
            Some(("key", key)) => Some(Self::Key(key.into())),
            Some(("value", value)) => Some(Self::Value(value.into())),
            _ if text == "all" => Some(Self::Percent(100)),
            _ => text.strip_suffix('%')?.parse().ok().filter(|percent| *percent <= 100).map(Self::Percent),
        }
    }

    pub(super) fn selects(&self, record: &FetchedRecord, rng: &mut fastrand::Rng) -> bool {
        match self {
            Self::Key(key) => record.key.as_deref() == Some(key.as_bytes()),
            Self::Value(value) => record.value.as_deref() == Some(value.as_bytes()),
            Self::Percent(percent) => rng.u8(..100) < *percent,
        }
    }
}

impl fmt::Display for RecordFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => write!(f, "key:{key}"),
            Self::Value(value) => write!(f, "value:{value}"),
            Self::Percent(100) => f.write_str("all"),
            Self::Percent(percent) => write!(f, "{percent}%"),
        }
    }
}

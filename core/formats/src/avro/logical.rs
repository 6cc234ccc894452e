//! Avro's logical types, and their text in JSON.

use lab_schema::avro::{Kind, Type};
use prost_reflect::prost_types::Timestamp;

use crate::protobuf::TIMESTAMP_SECONDS;

/// The most digits of a decimal that is shown as a number, because converting it takes quadratic time.
pub(super) const MAX_PRECISION: usize = 1000;
const SECONDS_PER_DAY: i64 = 86_400;
const NANOS_PER_SECOND: i64 = 1_000_000_000;

#[derive(Clone, Copy)]
pub(super) enum Logical {
    Decimal { precision: usize, scale: usize },
    Temporal(Temporal),
    Uuid,
}

/// A logical type that counts time. Each number is the units in one second.
#[derive(Clone, Copy)]
pub(super) enum Temporal {
    Date,
    Time(i64),
    Timestamp(i64),
    LocalTimestamp(i64),
}

impl Logical {
    /// Returns the logical type. The specification says to ignore one that is unknown or invalid.
    pub(super) fn of(schema: &Type) -> Option<Self> {
        let temporal = match (&schema.kind, schema.properties.get("logicalType")?.as_str()?) {
            (Kind::Bytes | Kind::Fixed { .. }, "decimal") => {
                let number = |name| usize::try_from(schema.properties.get(name)?.as_u64()?).ok();
                let (precision, scale) = (number("precision")?, number("scale").unwrap_or(0));
                let is_valid = (1..=MAX_PRECISION).contains(&precision) && scale <= precision;
                return is_valid.then_some(Self::Decimal { precision, scale });
            }
            (Kind::String, "uuid") => return Some(Self::Uuid),
            (Kind::Int, "date") => Temporal::Date,
            (Kind::Int, "time-millis") => Temporal::Time(1000),
            (Kind::Long, "time-micros") => Temporal::Time(1_000_000),
            (Kind::Long, "timestamp-millis") => Temporal::Timestamp(1000),
            (Kind::Long, "timestamp-micros") => Temporal::Timestamp(1_000_000),
            (Kind::Long, "timestamp-nanos") => Temporal::Timestamp(NANOS_PER_SECOND),
            (Kind::Long, "local-timestamp-millis") => Temporal::LocalTimestamp(1000),
            (Kind::Long, "local-timestamp-micros") => Temporal::LocalTimestamp(1_000_000),
            (Kind::Long, "local-timestamp-nanos") => Temporal::LocalTimestamp(NANOS_PER_SECOND),
            _ => return None,
        };
        Some(Self::Temporal(temporal))
    }
}

impl Temporal {
    /// Formats a count in ISO 8601, unless it is outside the years 1 to 9999, or the day for a time.
    pub(super) fn format(self, count: i64) -> Option<String> {
        let (seconds, nanos) = match self {
            Self::Date => (count.checked_mul(SECONDS_PER_DAY)?, 0),
            Self::Time(units) | Self::Timestamp(units) | Self::LocalTimestamp(units) => {
                (count.div_euclid(units), count.rem_euclid(units) * (NANOS_PER_SECOND / units))
            }
        };
        let text =
            TIMESTAMP_SECONDS.contains(&seconds).then(|| Timestamp { seconds, nanos: nanos as i32 }.to_string())?;
        let part = match self {
            Self::Date => text.split_once('T')?.0,
            Self::Time(_) => text.strip_prefix("1970-01-01T")?.strip_suffix('Z')?,
            Self::Timestamp(_) => return Some(text),
            Self::LocalTimestamp(_) => text.strip_suffix('Z')?,
        };
        Some(part.to_owned())
    }

    /// Parses ISO 8601, unless the text is more precise than the type.
    pub(super) fn parse(self, text: &str) -> Option<i64> {
        let (time, units): (Timestamp, _) = match self {
            Self::Date => {
                let seconds = format!("{text}T00:00:00Z").parse::<Timestamp>().ok()?.seconds;
                return Some(seconds / SECONDS_PER_DAY);
            }
            Self::Time(units) => (format!("1970-01-01T{text}Z").parse().ok()?, units),
            Self::Timestamp(units) => (text.parse().ok()?, units),
            Self::LocalTimestamp(units) => (format!("{text}Z").parse().ok()?, units),
        };
        let nanos = i128::from(time.seconds) * i128::from(NANOS_PER_SECOND) + i128::from(time.nanos);
        let unit = i128::from(NANOS_PER_SECOND / units);
        (nanos % unit == 0).then_some(nanos / unit)?.try_into().ok()
    }

    /// Describes the accepted values for an error.
    pub(super) fn description(self) -> String {
        let name = match self {
            Self::Date => "a date",
            Self::Time(_) => "a time",
            Self::Timestamp(_) => "a timestamp",
            Self::LocalTimestamp(_) => "a local timestamp",
        };
        format!("{name} such as \"{}\", or its number", self.format(1).unwrap_or_default())
    }
}

pub(super) fn is_uuid(text: &str) -> bool {
    text.parse::<uuid::fmt::Hyphenated>().is_ok()
}

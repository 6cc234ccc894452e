//! Parses the dates of `--to-datetime` (`org.apache.kafka.common.utils.Utils.getDateTime`).

use std::{ops::RangeInclusive, str::FromStr};

use time::{Date, Month, Time, UtcOffset};

/// Parses a date such as `2026-01-31T12:30:00.000` into Unix milliseconds. The time is in UTC unless an offset such as
/// `+02:00`, `-0500` or `+02` follows. The milliseconds are optional. Returns `None` if the text is malformed or the
/// date does not exist.
pub(super) fn unix_ms(text: &str) -> Option<i64> {
    let (date, time) = text.split_once('T')?;
    let (time, zone) = time.split_at(time.find(['Z', '+', '-']).unwrap_or(time.len()));
    let (time, ms) = time.split_once('.').unwrap_or((time, "0"));
    let [year, month, day]: [&str; 3] = date.split('-').collect::<Vec<_>>().try_into().ok()?;
    let [hours, minutes, seconds]: [&str; 3] = time.split(':').collect::<Vec<_>>().try_into().ok()?;
    let month = Month::try_from(number::<u8>(month)?).ok()?;
    let date = Date::from_calendar_date(number_in(year, 1970..=9999)?, month, number(day)?).ok()?;
    let time = Time::from_hms_milli(number(hours)?, number(minutes)?, number(seconds)?, number(ms)?).ok()?;
    let instant = date.with_time(time).assume_offset(utc_offset(zone)?);
    // Negative timestamps have special meanings in ListOffsets.
    Some((instant.unix_timestamp() * 1000 + i64::from(instant.millisecond())).max(0))
}

fn utc_offset(zone: &str) -> Option<UtcOffset> {
    if matches!(zone, "" | "Z") {
        return Some(UtcOffset::UTC);
    }
    let (sign, digits) =
        zone.strip_prefix('+').map(|digits| (1, digits)).or(zone.strip_prefix('-').map(|d| (-1, d)))?;
    let (hours, minutes) = digits.split_at_checked(2)?;
    let minutes: i8 = if minutes.is_empty() { 0 } else { number(minutes.strip_prefix(':').unwrap_or(minutes))? };
    UtcOffset::from_hms(sign * number_in(hours, 0..=23)?, sign * minutes, 0).ok()
}

/// Parses one numeric field of a date or time, or returns `None` unless it is all digits and fits in `T`. Fields have
/// no fixed width, as in Java's `SimpleDateFormat`: `12:30:00.5` has 5 milliseconds, not 500.
fn number<T: FromStr>(digits: &str) -> Option<T> {
    digits.parse().ok().filter(|_| digits.bytes().all(|byte| byte.is_ascii_digit()))
}

fn number_in<T: FromStr + PartialOrd>(digits: &str, range: RangeInclusive<T>) -> Option<T> {
    number(digits).filter(|number| range.contains(number))
}

#[cfg(test)]
mod tests {
    use super::unix_ms;

    #[test]
    fn dates_as_milliseconds() {
        assert_eq!(unix_ms("1970-01-01T00:00:00.000"), Some(0));
        assert_eq!(unix_ms("2026-01-01T00:00:01"), Some(1_767_225_601_000));
        assert_eq!(unix_ms("2026-1-1T0:0:1.5"), Some(1_767_225_601_005));
        assert_eq!(unix_ms("1970-01-01T00:00:00+01"), Some(0));
        assert_eq!(unix_ms("9999-12-31T23:59:59-23:59"), Some(253_402_387_139_000));
        assert_eq!(unix_ms("2024-02-29T12:30:00.250Z"), Some(1_709_209_800_250));
        for text in ["2026-01-01T02:00:00.000+02:00", "2025-12-31T18:30:00.000-0530", "2026-01-01T02:00:00.000+02"] {
            assert_eq!(unix_ms(text), Some(1_767_225_600_000), "{text}");
        }
    }

    #[test]
    fn impossible_dates_are_rejected() {
        for date in ["2026-02-29", "2100-02-29", "2026-04-31", "2026-13-01", "2026-01-00", "26-01-01", "2026-+1-01"] {
            assert_eq!(unix_ms(&format!("{date}T00:00:00.000")), None, "{date}");
        }
        for time in ["24:00:00.000", "12:60:00.000", "12:00:00.1000", "12:00", "12:00:00.000+2", "12:00:00.000ZZ"] {
            assert_eq!(unix_ms(&format!("2026-01-01T{time}")), None, "{time}");
        }
        assert_eq!([unix_ms("yesterday"), unix_ms("2026-01-01")], [None; 2]);
    }
}

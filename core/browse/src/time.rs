//! The times that the page, the filters and the commands accept and show.

use time::{Date, Month, OffsetDateTime};

/// The forms of a time, for help texts and errors.
pub const FORMS: &str = "a time such as 10:38:06 or 2026-01-31T10:38, or an age such as -15m";

const DAY_MS: i64 = 86_400_000;
const AGE_UNITS: [(char, i64); 4] = [('d', DAY_MS), ('h', 3_600_000), ('m', 60_000), ('s', 1000)];

/// The current time and the user's time zone, which the caller supplies.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    pub now_ms: i64,
    /// Returns the local zone's offset from UTC at a Unix time, in milliseconds.
    pub local_offset_ms: fn(i64) -> i64,
    /// Whether times are shown in the local zone rather than in UTC, and read in it unless they name their zone.
    pub is_local: bool,
}

impl Clock {
    /// Returns the clock of a user whose local zone is UTC.
    pub(crate) fn utc(now_ms: i64) -> Self {
        Self { now_ms, local_offset_ms: |_| 0, is_local: false }
    }

    /// Returns the zone's name, for a label such as "Time (UTC)".
    pub fn zone(&self) -> &'static str {
        if self.is_local { "local" } else { "UTC" }
    }

    /// Parses a date with an optional time, a time of today, Unix milliseconds, or an age such as `-15m`. A date or
    /// time may end in its zone: `Z`, `UTC`, `local`, or an offset such as `+02:00`.
    pub fn parse(&self, text: &str) -> Option<i64> {
        let text = text.trim();
        if let Some(age) = text.strip_prefix('-') {
            let (count, unit_ms) = AGE_UNITS.iter().find_map(|(unit, ms)| Some((age.strip_suffix(*unit)?, ms)))?;
            return Some((self.now_ms - i64::from(count.trim().parse::<u32>().ok()?) * unit_ms).max(0));
        }
        if let Ok(ms) = text.parse() {
            return seconds_error(text).is_none().then_some(ms);
        }
        let (text, zone) = self.split_zone(text)?;
        let offset_at = |ms: i64| zone.unwrap_or_else(|| (self.local_offset_ms)(ms));
        let (date, time) = text.split_once([' ', 'T']).unwrap_or((text, "00:00"));
        let wall_ms = match date.contains(':') {
            true => (self.now_ms + offset_at(self.now_ms)).div_euclid(DAY_MS) * DAY_MS + parse_time_of_day(text)?,
            false => parse_date(date)? + parse_time_of_day(time.trim())?,
        };
        // The offset depends on the instant because of daylight saving time, so the first estimate is corrected.
        Some(wall_ms - offset_at(wall_ms - offset_at(wall_ms))).filter(|ms| *ms >= 0)
    }

    /// Returns `text` without its zone, and that zone's offset, which is `None` for the local one.
    fn split_zone<'a>(&self, text: &'a str) -> Option<(&'a str, Option<i64>)> {
        for (name, offset) in [("UTC", Some(0)), ("Z", Some(0)), ("local", None)] {
            if let Some(rest) = text.strip_suffix(name) {
                return Some((rest.trim_end(), offset));
            }
        }
        // A hyphen starts an offset only after a time, or before hours and minutes. Otherwise a day follows it.
        let has_minutes = |at: usize| text[at + 1..].trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(':');
        let is_offset = |at: &usize| text[..*at].contains(':') || has_minutes(*at);
        let Some(at) = text.rfind(['+', '-']).filter(is_offset) else {
            return Some((text, (!self.is_local).then_some(0)));
        };

        let offset = &text[at + 1..];
        let offset_ms = match offset.split_at_checked(2).filter(|_| !has_minutes(at)) {
            Some((hours, minutes)) if matches!(minutes.len(), 0 | 2) => {
                parse_time_of_day(&format!("{hours}:0{minutes}"))
            }
            _ => parse_time_of_day(offset),
        };
        let sign = if text[at..].starts_with('-') { -1 } else { 1 };
        Some((text[..at].trim_end(), Some(sign * offset_ms?)))
    }

    /// Formats a timestamp's time of day: "10:42:06.874". Kafka uses -1 for a record without a timestamp.
    pub fn time_of_day(&self, ms: i64) -> String {
        match self.wall(ms) {
            _ if ms < 0 => "none".into(),
            Some(at) => format!("{:02}:{:02}:{:02}.{:03}", at.hour(), at.minute(), at.second(), ms % 1000),
            None => ms.to_string(),
        }
    }

    /// Formats a timestamp: "2026-12-29 10:42:06.874".
    pub fn date_time(&self, ms: i64) -> String {
        match self.wall(ms).filter(|_| ms >= 0) {
            Some(at) => format!("{:04}-{:02}-{:02} {}", at.year(), at.month() as u8, at.day(), self.time_of_day(ms)),
            None => self.time_of_day(ms),
        }
    }

    /// Formats a timestamp as a time of day, with the date unless that is today.
    pub fn moment(&self, ms: i64) -> String {
        let date = |ms| self.wall(ms).map(OffsetDateTime::date);
        if date(ms) == date(self.now_ms) { self.time_of_day(ms) } else { self.date_time(ms) }
    }

    /// Returns what a wall clock in the zone shows at `ms`, to the second.
    fn wall(&self, ms: i64) -> Option<OffsetDateTime> {
        let offset_ms = if self.is_local { (self.local_offset_ms)(ms) } else { 0 };
        OffsetDateTime::from_unix_timestamp(ms.checked_add(offset_ms)?.div_euclid(1000)).ok()
    }
}

/// Formats a timestamp so that every clock parses it alike: "2026-12-29T10:42:06.874Z".
pub fn absolute(ms: i64) -> String {
    match Clock::utc(0).date_time(ms).split_once(' ') {
        Some((date, time)) => format!("{date}T{}Z", time.trim_end_matches(".000")),
        None => ms.to_string(),
    }
}

/// Whether `number` is a time between 1973 and 2286 in Unix seconds, which as milliseconds is early in 1970.
pub fn is_seconds(number: i64) -> bool {
    (100_000_000..10_000_000_000).contains(&number)
}

/// Returns the error for a time that is given in Unix seconds, if `text` is one.
pub fn seconds_error(text: &str) -> Option<String> {
    let number = text.trim().split('.').next()?.parse().ok().filter(|number| is_seconds(*number))?;
    let [meant, read] = [number * 1000, number].map(absolute);
    Some(format!(
        "{number} looks like Unix seconds, but Kafka counts milliseconds: write {number}000 for {meant}, or else {read}"
    ))
}

/// Whether `text` is an age, which means another instant whenever it is parsed.
pub fn is_age(text: &str) -> bool {
    text.trim_start().starts_with('-')
}

/// Parses `YYYY-MM-DD` into the Unix milliseconds of its midnight in UTC.
fn parse_date(text: &str) -> Option<i64> {
    let [year, month, day] = text.split('-').collect::<Vec<_>>()[..] else { return None };
    let month = Month::try_from(month.parse::<u8>().ok()?).ok()?;
    let date = Date::from_calendar_date(year.parse().ok()?, month, day.parse().ok()?).ok()?;
    Some(date.midnight().assume_utc().unix_timestamp() * 1000)
}

/// Parses `HH:MM[:SS[.mmm]]` into milliseconds after midnight.
fn parse_time_of_day(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    if !whole.split(':').chain([fraction]).all(|part| part.bytes().all(|digit| digit.is_ascii_digit())) {
        return None;
    }
    let ms: u16 = format!("{fraction:0<3}")[..3].parse().ok()?;
    let parts: Vec<u8> = whole.split(':').map(|part| part.parse().ok()).collect::<Option<_>>()?;
    let (hour, minute, second) = match parts[..] {
        [hour @ ..24, minute @ ..60] => (hour, minute, 0),
        [hour @ ..24, minute @ ..60, second @ ..60] => (hour, minute, second),
        _ => return None,
    };
    Some(((i64::from(hour) * 60 + i64::from(minute)) * 60 + i64::from(second)) * 1000 + i64::from(ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Clock {
        Clock::utc(Clock::utc(0).parse(text).unwrap())
    }

    #[test]
    fn times_are_parsed_in_every_accepted_form() {
        let clock = at("2026-03-01 12:00");
        for (text, expected) in [
            ("10:38", "2026-03-01T10:38:00Z"),
            ("10:38:06.5 UTC", "2026-03-01T10:38:06.500Z"),
            ("2026-02-28", "2026-02-28T00:00:00Z"),
            ("2026-02-28T23:59:59.123456Z", "2026-02-28T23:59:59.123Z"),
            ("2026-03-01T01:00:00+02:00", "2026-02-28T23:00:00Z"),
            ("2026-03-01 01:00 -05:30", "2026-03-01T06:30:00Z"),
            ("2026-02-28 +02:00", "2026-02-27T22:00:00Z"),
            ("2026-02-28-02:00", "2026-02-28T02:00:00Z"),
            ("2026-12-31 10:38:06,123", "2026-12-31T10:38:06.123Z"),
            ("2026-03-01T01:00-0130", "2026-03-01T02:30:00Z"),
            ("2026-03-01 01:00:00+01", "2026-03-01T00:00:00Z"),
            ("-15m", "2026-03-01T11:45:00Z"),
            ("1000", "1970-01-01T00:00:01Z"),
        ] {
            assert_eq!(clock.parse(text).map(absolute).as_deref(), Some(expected), "{text}");
            assert_eq!(clock.parse(expected), clock.parse(text));
        }
        let invalid = ["", "24:00", "10:38:60", "1:2:0:4", "2026-02-30", "-5", "yesterday", "10:38:06.é", "1969-01-01"];
        for text in invalid.into_iter().chain(["10:38:06.123 CET", "10:38+2", "1767225600"]) {
            assert_eq!(clock.parse(text), None, "{text}");
        }
        assert_eq!([clock.time_of_day(-1), clock.date_time(i64::MAX)], ["none".to_owned(), i64::MAX.to_string()]);
    }

    #[test]
    fn a_local_time_has_the_offset_of_its_own_day() {
        // Central Europe's summer time of 2026 begins on 29 March at 01:00 UTC.
        let local_offset_ms = |ms| if ms < 1_774_746_000_000 { 3_600_000 } else { 7_200_000 };
        let clock = Clock { local_offset_ms, is_local: true, ..at("2026-03-29 22:30") };
        for (text, expected) in [
            ("00:10", "2026-03-29T22:10:00Z"),
            ("2026-03-29 01:59", "2026-03-29T00:59:00Z"),
            ("2026-03-29 03:00", "2026-03-29T01:00:00Z"),
            ("10:38Z", "2026-03-29T10:38:00Z"),
        ] {
            assert_eq!(clock.parse(text).map(absolute).as_deref(), Some(expected), "{text}");
        }
        assert_eq!(Clock { is_local: false, ..clock }.parse("00:10 local"), clock.parse("00:10"));
        assert_eq!(clock.moment(clock.now_ms), "00:30:00.000");
        assert_eq!(clock.moment(clock.now_ms - 3_600_000), "2026-03-29 23:30:00.000");
    }
}

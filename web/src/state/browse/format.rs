//! Numbers, times and untrusted text as the cluster browser shows them.

use std::fmt::Write;

use chrono::{DateTime, Datelike, NaiveDate, Timelike};

use crate::base::units::{DAY_MS, UNITS};
pub(crate) use crate::base::units::{counted, duration, number, size};

pub(crate) fn now_ms() -> i64 {
    js_sys::Date::now() as i64
}

/// Formats a timestamp's time of day in UTC: "10:42:06.874". Kafka uses -1 for a record without a timestamp.
pub(crate) fn clock(ms: i64) -> String {
    match DateTime::from_timestamp_millis(ms) {
        _ if ms < 0 => "none".into(),
        Some(at) => format!("{:02}:{:02}:{:02}.{:03}", at.hour(), at.minute(), at.second(), ms % 1000),
        None => ms.to_string(),
    }
}

/// Formats a timestamp in UTC: "2026-12-29 10:42:06.874".
pub(crate) fn date_time(ms: i64) -> String {
    match DateTime::from_timestamp_millis(ms).filter(|_| ms >= 0) {
        Some(at) => format!("{:04}-{:02}-{:02} {}", at.year(), at.month(), at.day(), clock(ms)),
        None => clock(ms),
    }
}

/// Formats a timestamp as a time of day, with the date unless that is the date of `now_ms`.
pub(crate) fn moment(ms: i64, now_ms: i64) -> String {
    if ms / DAY_MS == now_ms / DAY_MS { clock(ms) } else { date_time(ms) }
}

/// Parses a date with an optional time, a time of today, milliseconds since 1970, or an age such as `-15m`. Times are in
/// UTC unless they end in an offset such as `+02:00`.
pub(crate) fn parse_time(text: &str, now_ms: i64) -> Option<i64> {
    let text = text.trim().trim_end_matches("UTC").trim_end_matches('Z').trim_end();
    if let Some(age) = text.strip_prefix('-') {
        let (unit, count) = UNITS.iter().find_map(|(unit, _, letter)| Some((unit, age.strip_suffix(letter)?)))?;
        return Some((now_ms - i64::from(count.trim().parse::<u32>().ok()?) * unit).max(0));
    }
    if let Ok(ms) = text.parse() {
        return Some(ms);
    }
    let (date, time) = text.split_once([' ', 'T']).unwrap_or((text, "00:00"));
    if date.contains(':') {
        return Some(now_ms - now_ms % DAY_MS + time_of_day(text)?);
    }
    let [year, month, day] = date.split('-').collect::<Vec<_>>()[..] else { return None };
    let date = NaiveDate::from_ymd_opt(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?)?;
    Some(date.and_hms_opt(0, 0, 0)?.and_utc().timestamp_millis() + time_of_day(time.trim())?).filter(|ms| *ms >= 0)
}

/// Parses `HH:MM[:SS[.mmm]][±HH:MM]` into milliseconds after midnight UTC.
fn time_of_day(text: &str) -> Option<i64> {
    if let Some((time, zone)) = text.split_once(['+', '-']) {
        let zone = Some(zone).filter(|zone| !zone.contains(['+', '-'])).and_then(time_of_day)?;
        return Some(time_of_day(time.trim())? + if text.contains('+') { -zone } else { zone });
    }
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let ms: u16 = format!("{fraction:0<3}").get(..3)?.parse().ok()?;
    let parts: Vec<u8> = whole.split(':').map(|part| part.parse().ok()).collect::<Option<_>>()?;
    let (hour, minute, second) = match parts[..] {
        [hour @ ..24, minute @ ..60] => (hour, minute, 0),
        [hour @ ..24, minute @ ..60, second @ ..60] => (hour, minute, second),
        _ => return None,
    };
    Some(((i64::from(hour) * 60 + i64::from(minute)) * 60 + i64::from(second)) * 1000 + i64::from(ms))
}

/// Whether `character` has no glyph or changes the direction of the text around it.
pub(crate) fn is_hidden(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{ad}' | '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(character, '\u{2060}'..='\u{206f}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}')
}

/// Returns `text` on one line, with JSON's escapes in place of control and bidirectional characters.
pub(crate) fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\n' => shown.push_str("\\n"),
            '\r' => shown.push_str("\\r"),
            '\t' => shown.push_str("\\t"),
            _ if is_hidden(character) => drop(write!(shown, "\\u{:04x}", u32::from(character))),
            _ => shown.push(character),
        }
    }
    shown
}

/// Returns the first `count` characters of `text`.
pub(crate) fn prefix(text: &str, count: usize) -> &str {
    text.char_indices().nth(count).map_or(text, |(end, _)| &text[..end])
}

/// Like [`visible`], but ends in an ellipsis after `count` characters.
pub(crate) fn excerpt(text: &str, count: usize) -> String {
    let start = prefix(text, count);
    visible(start) + if start.len() < text.len() { "…" } else { "" }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn times_are_parsed_in_every_accepted_form() {
        let now = parse_time("2026-03-01 12:00", 0).unwrap();
        for (text, expected) in [
            ("10:38", "2026-03-01 10:38:00.000"),
            ("10:38:06.5 UTC", "2026-03-01 10:38:06.500"),
            ("2026-02-28", "2026-02-28 00:00:00.000"),
            ("2026-02-28T23:59:59.123456Z", "2026-02-28 23:59:59.123"),
            ("2026-03-01T01:00:00+02:00", "2026-02-28 23:00:00.000"),
            ("-15m", "2026-03-01 11:45:00.000"),
            ("1000", "1970-01-01 00:00:01.000"),
        ] {
            assert_eq!(parse_time(text, now).map(date_time).as_deref(), Some(expected), "{text}");
        }
        for text in ["", "24:00", "10:38:60", "1:2:0:4", "2026-02-30", "-5", "yesterday", "10:38:06.é", "1969-01-01"] {
            assert_eq!(parse_time(text, now), None, "{text}");
        }
    }

    #[test]
    fn hidden_characters_become_escapes() {
        assert_eq!(visible("a\u{202e}b\0\n<é>"), "a\\u202eb\\u0000\\n<é>");
        assert_eq!(excerpt("ééé", 2), "éé…");
    }

    #[test]
    fn extreme_numbers_are_formatted() {
        assert_eq!(number(i64::MIN), "-9,223,372,036,854,775,808");
        assert_eq!([clock(-1), date_time(i64::MAX)], ["none".to_owned(), i64::MAX.to_string()]);
        assert_eq!([0, 1024, 65_536, 1 << 30].map(size), ["0 bytes", "1.0 kB", "64 KiB", "1 GiB"]);
        assert_eq!([604_800_000, 5_400_000, 999].map(duration), ["7 days", "90 minutes", "999 ms"]);
    }
}

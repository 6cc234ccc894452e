//! The dates of `--to-datetime` (`org.apache.kafka.common.utils.Utils.getDateTime`).

use std::ops::RangeInclusive;

/// Unix milliseconds of `2026-01-31T12:30:00.000`, in UTC unless an offset such as `+02:00`, `-0500` or `+02` follows. The
/// milliseconds are optional. `None`: the text is malformed, or there is no such date.
pub(super) fn unix_ms(text: &str) -> Option<i64> {
    let (date, time) = text.split_once('T')?;
    let (time, zone) = time.split_at(time.find(['Z', '+', '-']).unwrap_or(time.len()));
    let (time, ms) = time.split_once('.').unwrap_or((time, "0"));
    let [year, month, day]: [&str; 3] = date.split('-').collect::<Vec<_>>().try_into().ok()?;
    let [hours, minutes, seconds]: [&str; 3] = time.split(':').collect::<Vec<_>>().try_into().ok()?;
    let (year, month) = (number(year, 1970..=9999)?, number(month, 1..=12)?);
    let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let last_day = match month {
        2 => 28 + i64::from(is_leap),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    let day = number(day, 1..=last_day)?;
    // Years that begin in March have their leap day at the end.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 1 - 719_468;
    let minutes = (days * 24 + number(hours, 0..=23)?) * 60 + number(minutes, 0..=59)? - zone_minutes(zone)?;
    // Negative timestamps have special meanings in ListOffsets.
    Some(((minutes * 60 + number(seconds, 0..=59)?) * 1000 + number(ms, 0..=999)?).max(0))
}

fn zone_minutes(zone: &str) -> Option<i64> {
    if matches!(zone, "" | "Z") {
        return Some(0);
    }
    let (sign, digits) =
        zone.strip_prefix('+').map(|digits| (1, digits)).or(zone.strip_prefix('-').map(|d| (-1, d)))?;
    let (hours, minutes) = digits.split_at_checked(2)?;
    let minutes = if minutes.is_empty() { 0 } else { number(minutes.strip_prefix(':').unwrap_or(minutes), 0..=59)? };
    Some(sign * (number(hours, 0..=23)? * 60 + minutes))
}

fn number(digits: &str, range: RangeInclusive<i64>) -> Option<i64> {
    digits
        .parse::<i64>()
        .ok()
        .filter(|number| range.contains(number) && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::unix_ms;

    #[test]
    fn dates_as_milliseconds() {
        assert_eq!(unix_ms("1970-01-01T00:00:00.000"), Some(0));
        assert_eq!(unix_ms("2026-01-01T00:00:01"), Some(1_767_225_601_000));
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

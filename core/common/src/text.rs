//! Counts, capitals and durations in messages and in commands.
//!
//! Elapsed time is rounded down, as a clock does. The commands' released output uses these formats, so add a new one
//! rather than changing one.

use std::fmt::Display;

/// Returns "1 record" or "2 records".
pub fn count(number: impl Display, noun: &str) -> String {
    format!("{number} {}", plural(&number, noun))
}

/// Returns "record" if `number` is 1, and otherwise "records".
pub fn plural(number: impl Display, noun: &str) -> String {
    if number.to_string() == "1" { noun.into() } else { format!("{noun}s") }
}

/// Formats a number with thousands separators: "48,317".
pub fn number(value: i64) -> String {
    match value {
        -999..=999 => value.to_string(),
        _ => format!("{},{:03}", number(value / 1000), (value % 1000).abs()),
    }
}

/// Formats a count with thousands separators and its noun: "1 record", "1,204 records".
pub fn counted(value: i64, noun: &str) -> String {
    count(number(value), noun)
}

/// Returns `text` with its first letter in upper case.
pub fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

/// Formats milliseconds as seconds with one decimal: "0.2 s", "30.0 s".
pub fn tenths(ms: u64) -> String {
    format!("{}.{} s", ms / 1000, ms % 1000 / 100)
}

/// Formats milliseconds as seconds with three decimals: "12.093 s".
pub fn thousandths(ms: u64) -> String {
    format!("{}.{:03} s", ms / 1000, ms % 1000)
}

/// Formats an elapsed time: "250 ms", "1.9 s", "30.0 s".
pub fn elapsed(ms: u64) -> String {
    if ms < 1000 { format!("{ms} ms") } else { tenths(ms) }
}

/// Formats a duration as [`elapsed`] does, but without a decimal of zero: "250 ms", "1.9 s", "30 s".
pub fn short_duration(ms: u64) -> String {
    elapsed(ms).replace(".0 s", " s")
}

/// Formats the result of a measurement, rounded to the nearest tenth of a second: "250 ms", "2.0 s".
pub fn measured_duration(ms: i64) -> String {
    if ms < 1000 { format!("{ms} ms") } else { format!("{:.1} s", ms as f64 / 1000.0) }
}

/// Formats a duration without rounding it: "2 s", "1500 ms".
pub fn exact_duration(ms: i64) -> String {
    if ms % 1000 == 0 { format!("{} s", ms / 1000) } else { format!("{ms} ms") }
}

/// Formats a duration in the largest unit that equals it or fits twice, rounded down: "7 days", "90 minutes".
pub fn duration_in_words(ms: i64) -> String {
    let units = [(86_400_000, "day"), (3_600_000, "hour"), (60_000, "minute"), (1000, "second")];
    match units.iter().find(|(unit, _)| ms == *unit || ms >= 2 * unit) {
        Some((unit, name)) => counted(ms / unit, name),
        None => format!("{} ms", number(ms)),
    }
}

/// Parses a duration such as `300ms`, `5s`, `2m` or `1h`.
pub fn duration_ms(text: &str) -> Result<u64, String> {
    let units = [("ms", 1), ("s", 1000), ("m", 60_000), ("min", 60_000), ("h", 3_600_000)];
    let in_unit =
        |&(unit, ms): &(&str, u64)| Some(text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.saturating_mul(ms));
    units.iter().find_map(in_unit).ok_or_else(|| format!("{text:?} is not a duration: write 300ms, 5s or 1m"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_is_singular() {
        assert_eq!([0, 1, 2].map(|it| count(it, "record")), ["0 records", "1 record", "2 records"]);
        assert_eq!([1, -1].map(|it| plural(it, "broker")), ["broker", "brokers"]);
        assert_eq!([1, 1204].map(|it| counted(it, "record")), ["1 record", "1,204 records"]);
    }

    #[test]
    fn thousands_are_separated() {
        assert_eq!([999, 1000, -48_017].map(number), ["999", "1,000", "-48,017"]);
        assert_eq!(number(i64::MIN), "-9,223,372,036,854,775,808");
    }

    #[test]
    fn only_the_first_letter_is_capitalized() {
        assert_eq!(["", "élan", "the ISR"].map(capitalize), ["", "Élan", "The ISR"]);
    }

    #[test]
    fn elapsed_time_is_rounded_down() {
        let times = [250, 1990, 30_000];
        assert_eq!(times.map(tenths), ["0.2 s", "1.9 s", "30.0 s"]);
        assert_eq!(times.map(thousandths), ["0.250 s", "1.990 s", "30.000 s"]);
        assert_eq!(times.map(elapsed), ["250 ms", "1.9 s", "30.0 s"]);
        assert_eq!(times.map(short_duration), ["250 ms", "1.9 s", "30 s"]);
    }

    #[test]
    fn other_durations_have_their_own_precision() {
        assert_eq!([-5, 250, 1990].map(measured_duration), ["-5 ms", "250 ms", "2.0 s"]);
        assert_eq!([0, 1500, 2000].map(exact_duration), ["0 s", "1500 ms", "2 s"]);
        assert_eq!([604_800_000, 5_400_000, 999].map(duration_in_words), ["7 days", "90 minutes", "999 ms"]);
    }

    #[test]
    fn a_duration_needs_a_unit() {
        assert_eq!(["300ms", "5s", "2m", "1h"].map(duration_ms), [300, 5000, 120_000, 3_600_000].map(Ok));
        assert!(duration_ms("5").is_err());
    }
}

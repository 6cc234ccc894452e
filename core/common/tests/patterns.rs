//! Compares [`Pattern`] with the verdicts of RE2/J and `java.util.regex`, which `patterns/Verdicts.java` recorded.

use lab_common::pattern::{Pattern, PatternError};

#[test]
fn patterns_mean_what_they_mean_in_kafka() {
    let mut lines = include_str!("patterns/verdicts.txt").lines();
    let texts: Vec<&str> = lines.next().unwrap().split(' ').collect();
    let (mut compared, mut unsupported, mut different) = (0, 0, Vec::new());
    for line in lines {
        let [re2, java, text] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        for (dialect, expected, pattern) in [("RE2/J", re2, Pattern::new(text)), ("Java", java, Pattern::java(text))] {
            let verdict = match pattern {
                Ok(pattern) => {
                    let bits = texts.iter().enumerate().map(|(i, text)| u64::from(pattern.matches(text)) << i);
                    format!("{:x}", bits.sum::<u64>())
                }
                Err(PatternError::Unsupported(_)) if expected != "-" => {
                    assert!(dialect == "Java" || text.to_lowercase().contains(r"\p"), "{text}");
                    unsupported += 1;
                    continue;
                }
                Err(_) => "-".into(),
            };
            compared += 1;
            if verdict != expected {
                different.push(format!("{text} in {dialect}: {verdict} instead of {expected}"));
            }
        }
    }
    assert!(
        different.is_empty(),
        "{} differences:\n{}",
        different.len(),
        different[..different.len().min(40)].join("\n")
    );
    assert!(unsupported * 20 < compared, "{unsupported} unsupported, {compared} compared");
}

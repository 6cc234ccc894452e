//! Summarizes how one scenario differs from another, to label runs in a comparison.

use super::{Line, Scenario};

/// The maximum number of differences that the summary of two scenarios spells out. The rest appear as "and N more".
const MAX_LISTED: usize = 3;

impl Scenario {
    /// Returns a short, comma-separated summary of how this scenario differs from `other`, or an empty string if they
    /// are the same. For example, `brokers=3, consumer C, no producer P2` means that this scenario has a different
    /// broker count, adds consumer C and lacks producer P2.
    pub fn unlike(&self, other: &Self) -> String {
        let (ours, theirs) = (self.lines(), other.lines());
        let same =
            |line: &Line, lines: &[Line]| lines.iter().position(|l| (l.kind, &l.name) == (line.kind, &line.name));
        let mut differences = Vec::new();
        for line in &ours {
            match same(line, &theirs) {
                Some(at) => differences.extend(changes(line, &theirs[at])),
                // The broker count already shows that the broker was added.
                None if line.kind == "broker" => {
                    let own = line.choices.iter().filter(|choice| choice.said);
                    differences
                        .extend(own.map(|choice| format!("{}={} of broker {}", choice.key, choice.value, line.name)));
                }
                None => differences.push(format!("{} {}", line.kind, line.name)),
            }
        }
        let gone = theirs.iter().filter(|line| line.kind != "broker" && same(line, &ours).is_none());
        differences.extend(gone.map(|line| format!("no {} {}", line.kind, line.name)));
        let more = differences.len().saturating_sub(MAX_LISTED);
        differences.truncate(MAX_LISTED);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        differences.join(", ") + &more
    }
}

/// Lists the settings that differ between a scenario `line` and its old version, `before`. Each entry gives the new
/// value, such as `retention.ms=5000 of topic orders`. Settings that neither version sets explicitly are ignored.
fn changes(line: &Line, before: &Line) -> Vec<String> {
    let of = if line.kind.is_empty() { String::new() } else { format!(" of {} {}", line.kind, line.name) };
    let find = |line: &Line, key: &str| line.choices.iter().find(|choice| choice.key == key).cloned();
    let keys = line.choices.iter().chain(&before.choices).map(|choice| choice.key);
    let keys: Vec<&str> = keys.fold(Vec::new(), |mut keys, key| {
        if !keys.contains(&key) {
            keys.push(key);
        }
        keys
    });
    let change = |key: &str| {
        let (now, then) = (find(line, key), find(before, key));
        let differences = [&now, &then].into_iter().flatten().any(|choice| choice.said);
        // A topic lists only its own overrides, so a missing setting has the default value.
        let default = [&now, &then].into_iter().flatten().map(|choice| choice.default.clone()).next()?;
        let [now, then] = [now, then].map(|choice| choice.map_or_else(|| default.clone(), |choice| choice.value));
        (differences && now != then).then(|| format!("{key}={now}{of}"))
    };
    keys.into_iter().filter_map(change).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_named_by_what_is_other() {
        let read = |text: &str| Scenario::parse(text).unwrap();
        let racks = read(
            "brokers=2\nbroker 1 broker.rack=a\nbroker 2 broker.rack=a\ntopic orders partitions=2 rf=2\nproducer P1",
        );
        let unlike = |text: &str| read(text).unlike(&racks);
        assert_eq!(racks.unlike(&racks), "");
        assert_eq!(
            unlike(
                "brokers=2\nbroker 1 broker.rack=a\nbroker 2 broker.rack=b\ntopic orders partitions=2 rf=2\nproducer P1"
            ),
            "broker.rack=b of broker 2"
        );
        assert_eq!(
            unlike(
                "brokers=3\nbroker 1 broker.rack=a\nbroker 2 broker.rack=a\ntopic orders partitions=2 rf=2 retention.ms=5000\nconsumer A subscribe=orders"
            ),
            "brokers=3, retention.ms=5000 of topic orders, consumer A and 1 more"
        );
    }
}

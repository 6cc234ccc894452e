//! The scenarios that have names, each a text in the folder beside this file. Its first line says what it is.

/// Names and texts.
const SCENARIOS: &[(&str, &str)] = &[
    ("sandbox", include_str!("library/sandbox.txt")),
    ("three-brokers", include_str!("library/three-brokers.txt")),
    ("one-broker", include_str!("library/one-broker.txt")),
    ("groups", include_str!("library/groups.txt")),
    ("transactions", include_str!("library/transactions.txt")),
    ("exactly-once", include_str!("library/exactly-once.txt")),
    ("fan-out", include_str!("library/fan-out.txt")),
    ("crowd", include_str!("library/crowd.txt")),
    ("nine-brokers", include_str!("library/nine-brokers.txt")),
    ("two-racks", include_str!("library/two-racks.txt")),
    ("three-racks", include_str!("library/three-racks.txt")),
    ("five-brokers", include_str!("library/five-brokers.txt")),
    ("one-in-sync", include_str!("library/one-in-sync.txt")),
    ("slow-broker", include_str!("library/slow-broker.txt")),
    ("busy-group", include_str!("library/busy-group.txt")),
    ("static-members", include_str!("library/static-members.txt")),
    ("short-retention", include_str!("library/short-retention.txt")),
    ("compaction", include_str!("library/compaction.txt")),
];

/// What somebody who builds a cluster may begin with.
const STARTS: &[&str] = &[
    "sandbox",
    "one-broker",
    "two-racks",
    "three-racks",
    "five-brokers",
    "one-in-sync",
    "slow-broker",
    "busy-group",
    "exactly-once",
    "static-members",
    "short-retention",
    "compaction",
];

/// Names and texts.
pub fn starts() -> impl Iterator<Item = (&'static str, &'static str)> {
    STARTS.iter().map(|name| (*name, text_of(name).expect("a start is a scenario")))
}

/// Names of the scenarios there are, with a sentence each.
pub fn scenarios() -> impl Iterator<Item = (&'static str, &'static str)> {
    SCENARIOS.iter().map(|(name, text)| (*name, text.lines().next().unwrap_or_default().trim_start_matches("# ")))
}

/// What the scenario of that name says. The error names those there are.
pub(super) fn text_of(name: &str) -> Result<&'static str, String> {
    let found = SCENARIOS.iter().find(|(known, _)| *known == name).map(|(_, text)| *text);
    let known = || SCENARIOS.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    found.ok_or_else(|| format!("there is no scenario {name:?}; the scenarios are {}", known()))
}

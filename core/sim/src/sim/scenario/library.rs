//! The named scenarios, each a text file in the `library` directory. The first line of each is its description.
//!
//! To add a scenario, write its file, and add a row to `SCENARIOS`.
//!
//! To add an option to the scenario language, edit three files in `core/sim/src/sim/scenario`: parse it in `options.rs`
//! or `parts.rs`, print it in `lines.rs`, and describe it in `words.txt`. The page's builder then offers it.

/// The built-in scenarios, as (name, scenario text).
const SCENARIOS: &[(&str, &str)] = &[
    ("sandbox", include_str!("library/sandbox.txt")),
    ("shop", include_str!("library/shop.txt")),
    ("three-brokers", include_str!("library/three-brokers.txt")),
    ("one-broker", include_str!("library/one-broker.txt")),
    ("groups", include_str!("library/groups.txt")),
    ("transactions", include_str!("library/transactions.txt")),
    ("exactly-once", include_str!("library/exactly-once.txt")),
    ("pipelines", include_str!("library/pipelines.txt")),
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
    ("consumer-groups", include_str!("library/consumer-groups.txt")),
    ("share-groups", include_str!("library/share-groups.txt")),
    ("streams-groups", include_str!("library/streams-groups.txt")),
    ("secure", include_str!("library/secure.txt")),
    ("quotas", include_str!("library/quotas.txt")),
    ("disks", include_str!("library/disks.txt")),
    ("tiered", include_str!("library/tiered.txt")),
];

/// The names of the built-in scenarios from which the fuzzer builds its clusters.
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
    "pipelines",
    "static-members",
    "short-retention",
    "compaction",
    "consumer-groups",
    "share-groups",
    "streams-groups",
];

/// Returns (name, scenario text) for each scenario from which the fuzzer builds a cluster.
pub(crate) fn starts() -> impl Iterator<Item = (&'static str, &'static str)> {
    STARTS.iter().map(|name| (*name, text_of(name).expect("a start is a scenario")))
}

/// Returns the name and one-line description of each built-in scenario.
pub fn scenarios() -> impl Iterator<Item = (&'static str, &'static str)> {
    SCENARIOS.iter().map(|(name, text)| (*name, text.lines().next().unwrap_or_default().trim_start_matches("# ")))
}

impl super::Scenario {
    /// Returns the name and text of each built-in scenario.
    #[doc(hidden)]
    pub fn built_in() -> &'static [(&'static str, &'static str)] {
        SCENARIOS
    }
}

/// Returns the text of a named scenario. The error lists the valid names.
pub(super) fn text_of(name: &str) -> Result<&'static str, String> {
    let found = SCENARIOS.iter().find(|(known, _)| *known == name).map(|(_, text)| *text);
    let known = || SCENARIOS.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    found.ok_or_else(|| format!("there is no scenario {name:?}; the scenarios are {}", known()))
}

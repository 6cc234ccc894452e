//! The page of feature levels, from what a new cluster reports.

use lab_server::metadata::features::level_name;

use crate::{
    lab,
    markdown::{code, table},
};

/// What each level enables, as (feature, level, Markdown text). A feature's highest level must be listed.
const LEVELS: [(&str, i16, &str); 9] = [
    ("eligible.leader.replicas.version", 1, "Eligible Leader Replicas (KIP-966)"),
    ("group.version", 1, "[Consumer groups](../use/groups.md#group-types) (KIP-848)"),
    ("kraft.version", 1, "A [dynamic quorum](../operate/several-hosts.md#add-or-replace-a-controller) (KIP-853)"),
    ("metadata.version", 32, "CIDR ranges as the hosts of [ACLs](../operate/security.md#acls)"),
    ("metadata.version", 33, "[Unregistering a controller](../operate/several-hosts.md#add-or-replace-a-controller)"),
    ("share.version", 1, "[Share groups](../use/groups.md#share-groups) (KIP-932)"),
    ("share.version", 2, "[Dead-letter topics](../use/groups.md#share-groups) of share groups (KIP-1191)"),
    ("streams.version", 1, "[Streams groups](../use/groups.md#group-types) (KIP-1071)"),
    ("transaction.version", 2, "A new producer epoch for each transaction (KIP-890)"),
];

/// One line of `kafka-features describe`.
struct Feature {
    name: String,
    lowest: String,
    highest: String,
    finalized: String,
}

#[test]
fn the_page_is_current() {
    let features = features_of_a_new_cluster();
    for Feature { name, highest, .. } in &features {
        let is_described = LEVELS.iter().any(|&(known, level, _)| known == name && level_name(name, level) == *highest);
        assert!(is_described, "add level {highest} of {name} to LEVELS");
    }
    let supported = features.into_iter().map(|it| [code(&it.name), it.lowest, it.highest, it.finalized]);
    let levels = LEVELS.map(|(name, level, text)| [code(&format!("{name}={level}")), describe(name, level, text)]);
    crate::check_page(
        "features.md",
        &[
            ("supported", table(["Feature", "Lowest level", "Highest level", "A new cluster"], supported)),
            ("levels", table(["Level", "Enables"], levels)),
        ],
    );
}

/// Returns `text`, followed by the level's name if it has one, as those of `metadata.version` do.
fn describe(feature: &str, level: i16, text: &str) -> String {
    let name = level_name(feature, level);
    if name == level.to_string() { text.to_owned() } else { format!("{text} ({name})") }
}

/// Starts a cluster and queries it, because the range of `kraft.version` and the initial levels depend on the node's
/// configuration, and no constant holds them.
fn features_of_a_new_cluster() -> Vec<Feature> {
    let binary = lab::lab(&[]).get_program().to_string_lossy().into_owned();
    let output = lab::run(&["dev", "--port", "0", "--", &binary, "tool", "kafka-features", "describe"]);
    assert!(output.status.success(), "{}", lab::stderr(&output));
    let stdout = String::from_utf8(output.stdout).unwrap();
    let features: Vec<Feature> = stdout.lines().filter(|line| line.starts_with("Feature:")).map(parse).collect();
    assert!(!features.is_empty(), "kafka-features printed no feature:\n{stdout}");
    features
}

fn parse(line: &str) -> Feature {
    let field = |label: &str| {
        let value = line.split_whitespace().skip_while(|word| *word != label).nth(1);
        value.unwrap_or_else(|| panic!("no {label} in {line}")).to_owned()
    };
    Feature {
        name: field("Feature:"),
        lowest: field("SupportedMinVersion:"),
        highest: field("SupportedMaxVersion:"),
        finalized: field("FinalizedVersionLevel:"),
    }
}

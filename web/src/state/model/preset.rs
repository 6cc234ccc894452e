//! The built-in scenarios that the Sandbox offers to try, each with what it opens on.

use lab_picture::Scene;

#[derive(Debug, PartialEq)]
pub(crate) struct Preset {
    /// The scenario's name, and any adjustments after a comma.
    pub name: &'static str,
    pub title: &'static str,
    /// The sentence that says what to watch until something breaks.
    pub about: &'static str,
    pub scene: Option<Scene>,
    /// The group that is its subject. Without one, the subject is a partition.
    pub group: Option<&'static str>,
}

/// The number of presets that have a link of their own. The others are in a menu.
pub(crate) const FEATURED: usize = 7;

/// The first is the one that `#sandbox` opens.
pub(crate) static PRESETS: [Preset; 22] = [
    Preset::new("shop", "Failover", "The leader takes each record, the followers copy it, and then it can be read."),
    Preset::new(
        "transactions,opens=9000",
        "Transactions",
        "Consumer A waits at the last stable offset for a commit (✓) or abort (✕) marker.",
    ),
    Preset::new(
        "compaction",
        "Compaction",
        "The cleaner keeps only the latest record of each key. Offsets never change.",
    )
    .in_scene(Scene::Log),
    Preset::new(
        "short-retention",
        "Retention",
        "Retention deletes records after 20 s, even unread ones. Consumer B is too slow.",
    )
    .in_scene(Scene::Log),
    Preset::new(
        "share-groups",
        "Share groups",
        "Members share a partition. Each locks a record until it accepts or releases it.",
    )
    .of_group("workers")
    .in_scene(Scene::Group),
    Preset::new("three-racks", "Zones", "Each zone, or rack, has one controller and one replica of every partition."),
    Preset::new(
        "nine-brokers",
        "Nine brokers",
        "Each of the 24 partitions is on three of the nine brokers. Press one to follow it.",
    ),
    Preset::new("fan-out", "Eager rebalance", "In an eager rebalance, every member revokes all its partitions.")
        .of_group("billing"),
    Preset::new(
        "groups",
        "Cooperative rebalance",
        "In a cooperative rebalance, only the partitions that move are revoked.",
    )
    .of_group("billing"),
    Preset::new(
        "consumer-groups",
        "Consumer protocol",
        "The coordinator assigns the partitions, and moves them one member at a time.",
    )
    .of_group("billing"),
    Preset::new(
        "static-members",
        "Static members",
        "A static member that restarts within its session timeout causes no rebalance.",
    )
    .of_group("billing"),
    Preset::new("busy-group", "Growing lag", "Records arrive faster than two members can process them.")
        .of_group("billing"),
    Preset::new(
        "two-racks",
        "Two zones",
        "With two zones, or racks, one of them holds the majority of the controllers.",
    ),
    Preset::new(
        "one-in-sync",
        "One in-sync replica",
        "With min.insync.replicas=1, even acks=all can rely on a single replica.",
    ),
    Preset::new(
        "slow-broker",
        "Slow follower",
        "At 20 s, the links to broker 3 become slow, and acks=all waits for it.",
    ),
    Preset::new(
        "exactly-once",
        "Exactly once",
        "T1 writes payments and commits the orders' offsets in one transaction.",
    ),
    Preset::new(
        "pipelines",
        "Pipelines",
        "T1 and T2 save orders, with retries and dead letters. T3 and T4 count them.",
    )
    .in_scene(Scene::Pipeline),
    Preset::new(
        "streams-groups",
        "Streams groups",
        "Three applications count orders, with a standby task for each state store.",
    )
    .in_scene(Scene::Pipeline),
    Preset::new("secure", "Security", "Each client passes TLS, a SCRAM login and the ACLs."),
    Preset::new("quotas", "Quotas", "A quota throttles the noisy producer P2, and does not slow P1."),
    Preset::new("disks", "Log directories", "Each broker has two log directories, and keeps serving if one fails."),
    Preset::new(
        "tiered",
        "Tiered storage",
        "Closed segments move to remote storage, and then leave the brokers' disks.",
    ),
];

impl Preset {
    const fn new(name: &'static str, title: &'static str, about: &'static str) -> Self {
        Self { name, title, about, scene: None, group: None }
    }

    const fn in_scene(self, scene: Scene) -> Self {
        Self { scene: Some(scene), ..self }
    }

    const fn of_group(self, group: &'static str) -> Self {
        Self { group: Some(group), ..self }
    }

    fn built_in_name(&self) -> &'static str {
        self.name.split_once(',').map_or(self.name, |(name, _)| name)
    }

    pub(crate) fn named(name: &str) -> Option<&'static Self> {
        PRESETS.iter().find(|preset| [preset.name, preset.built_in_name()].contains(&name))
    }

    pub(crate) fn address(&self) -> String {
        format!("#scenario={}", self.name)
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Scenario;

    #[test]
    fn each_preset_names_a_scenario_and_its_group() {
        for preset in &PRESETS {
            let (_, text) =
                Scenario::built_in().iter().find(|(name, _)| *name == preset.built_in_name()).expect(preset.name);
            assert_eq!(Preset::named(preset.name), Some(preset));
            assert!(preset.group.is_none_or(|group| text.contains(&format!("group.id={group}"))), "{}", preset.name);
        }
    }
}

//! The levels, as `levels.toml` declares them, and the cluster of each.

use std::sync::LazyLock;

use serde::Deserialize;

use crate::moves::Kind;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Level {
    /// The key of the level in stored progress.
    pub name: String,
    /// Its place in the campaign, from 1.
    #[serde(skip)]
    pub number: usize,
    pub title: String,
    pub(crate) board: BoardKind,
    /// The scenario statements that it adds to the earlier levels' settings and defences.
    #[serde(default)]
    pub(crate) change: String,
    /// Whether the first stop is billing's read of the order. Before that, any fault of a worker would win.
    #[serde(default)]
    pub(crate) begins_at_read: bool,
    pub(crate) goal: Goal,
    /// One entry for each move that the player may make.
    pub(crate) hand: Vec<Kind>,
    /// The fewest moves that win.
    pub par: usize,
    /// The name of the lesson that explains it.
    pub lesson: String,
    pub(crate) intro: String,
    #[serde(default)]
    pub(crate) tip: String,
    pub(crate) legend: String,
    /// A question, and then the answer.
    pub(crate) hints: [String; 2],
    /// The reason why the player has won.
    pub(crate) moral: String,
    /// The fault in Kafka's terms, for the ending.
    pub fault: String,
    pub(crate) defence: Defence,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Defence {
    /// Its scenario statements.
    pub settings: String,
    pub name: String,
    /// The words after "The owner adds a defence:".
    pub offer: String,
    /// What it changes, whichever moves the player has made.
    pub effect: String,
    /// The text of the replay's first stop, if the board has new parts.
    pub intro: Option<String>,
    pub legend: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BoardKind {
    /// A row for each broker.
    Brokers,
    /// The same, with the term "in sync".
    Replicas,
    /// The brokers as one box, between the shop, two workers and a bank.
    Billing,
    /// Brokers in racks, each with its disk and its memory.
    Memory,
    /// The same, with the candidates for leader.
    Succession,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Goal {
    Lost,
    StoredTwice,
    NeverCharged,
    ChargedTwice,
}

#[derive(Deserialize)]
struct Campaign {
    settings: String,
    level: Vec<Level>,
}

static CAMPAIGN: LazyLock<Campaign> = LazyLock::new(|| {
    let mut campaign: Campaign = toml::from_str(include_str!("levels.toml")).expect("levels.toml is valid");
    for (index, level) in campaign.level.iter_mut().enumerate() {
        level.number = index + 1;
    }
    campaign
});

pub fn levels() -> &'static [Level] {
    &CAMPAIGN.level
}

impl Level {
    pub fn defence_name(&self) -> &str {
        &self.defence.name
    }
}

impl PartialEq for Level {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

/// A level's cluster, before or after the owner has added its defence.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Setup {
    pub level: &'static Level,
    pub is_defended: bool,
}

impl Setup {
    fn statements(self) -> impl DoubleEndedIterator<Item = &'static str> {
        let earlier = levels()[..self.level.number - 1].iter().flat_map(|it| [&it.change, &it.defence.settings]);
        let defence = self.is_defended.then_some(&self.level.defence.settings);
        let all = [&CAMPAIGN.settings].into_iter().chain(earlier).chain([&self.level.change]).chain(defence);
        all.map(String::as_str).filter(|text| !text.is_empty())
    }

    pub(crate) fn settings(self) -> String {
        Vec::from_iter(self.statements()).join(", ")
    }

    /// Returns the value that the settings last gave to `key`, such as `P1.acks`, or else `initial`.
    fn value(self, key: &str, initial: &'static str) -> &'static str {
        let mut words = self.statements().flat_map(|text| text.split([' ', ','])).rev();
        words.find_map(|word| word.strip_prefix(key)?.strip_prefix('=')).unwrap_or(initial)
    }

    pub(crate) fn has_followers(self) -> bool {
        self.value("brokers", "1") != "1"
    }

    pub(crate) fn acks(self) -> Acks {
        match self.value("P1.acks", "0") {
            "0" => Acks::None,
            "1" => Acks::Leader,
            _ => Acks::All,
        }
    }

    pub(crate) fn has_separate_racks(self) -> bool {
        !self.value("broker.rack", "").is_empty()
    }

    pub(crate) fn commits_first(self) -> bool {
        self.value("T1.at-most-once", "on") == "on"
    }

    pub(crate) fn is_transactional(self) -> bool {
        self.value("T1.exactly-once", "off") == "on"
    }

    pub(crate) fn has_unique_orders(self) -> bool {
        self.value("unique", "off") != "off"
    }

    pub(crate) fn has_billing(self) -> bool {
        self.level.board == BoardKind::Billing
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Acks {
    None,
    Leader,
    All,
}

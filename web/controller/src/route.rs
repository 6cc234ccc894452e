//! The page's routes: maps the URL fragment to the page that it opens.
//!
//! # Addresses
//!
//! - `#course`, `#course=PATH`: The course, or one learning path: `core`, `hour`, `interview` or `operations`.
//!   `#course=all` lists every lesson.
//! - `#lesson=NAME`: A lesson on the simulator. Append `&step=STEP` to open a step, with the earlier ones already
//!   performed.
//! - `#live&lesson=NAME`: A lesson on real brokers, which the page of `kafka-lab up` starts for it.
//! - `#lose`, `#lose=N`, `#lose=levels`: Lose a record: the first level that you have not won, level N, or the list of
//!   levels. Append `&moves=N` to a level to challenge a friend.
//! - `#challenges`, `#challenge=NAME`: The challenges, or one of them.
//! - `#report`: The report of `chaos` that you have opened.
//! - `#interview`, `#question=LESSON/NAME`: Interview practice, or one question.
//! - `#question=LESSON`: The questions that test you out of a lesson.
//! - `#review=LESSON/NAME`, `#review=N`: A question that you answered, or result N of your last interview, again.
//! - `#design`, `#design=NAME`: The system-design exercises, or one of them: `payments`, `activity-tracking` or
//!   `notifications`.
//! - `#handbook`, `#handbook=MODULE`: The handbook, or a module such as `consumer-groups`. Append `/NAME` for one
//!   comparison.
//! - `#handbook=answers`, `#handbook=answers/Q001`: The interview questions, or one model answer.
//! - `#handbook=tasks`, `#handbook=tasks/purge-topic`: The everyday tasks, or one of them.
//! - `#handbook=designs`, `#handbook=messages`: The worked designs, and the error messages. Append `/NAME` for one.
//! - `#handbook=glossary`, `#handbook=settings`, `#handbook=errors`: The reference. Append `/NAME` for one entry.
//! - `#handbook=real-cluster`: How to install Kafka Lab and run a real cluster.
//! - `#sandbox`: The Sandbox with the scenario `shop`, playing unless you prefer reduced motion.
//! - `#scenario=TEXT`: The Sandbox with a scenario, such as `nine-brokers` or `one-broker,quiet`. Append
//!   `&console=TEXT` to put commands into its console, ready to run.
//! - `#break`, `#break=RESULT`: Break my settings, and a result of it, which has values but no pasted text.
//! - `#s=LINK`: A shared session.
//! - `#live`: The Sandbox on a local or attached cluster.
//! - `#topics`, `#topic=NAME`: The browser for a live cluster, or one topic.
//! - `#groups`, `#group=NAME`: A live cluster's groups, or one of them.
//! - `#schemas`, `#schemas=SUBJECT`: The subjects of its Schema Registry, or one of them. Append `&version=N` for one
//!   version.
//!
//! These follow `#topic=NAME`:
//!
//! - `&partition=N`, `&filter=TEXT`, `&keys=latest`: One partition, a filter, and the latest record of each key.
//! - `&from=oldest`, `&from=offset&at=N`, `&from=time&at=TIME`: The start. The page writes a time in UTC, and leaves an
//!   age as it is.
//! - `&before=0:120,1:95`, `&after=0:120,1:95`: The page before or after these offsets.
//! - `&record=PARTITION:OFFSET`: The open record.
//! - `&partition=N&offset=N`: One record, with the list starting at it.
//! - `&key-format=NAME`, `&value-format=NAME`: A format that needs no file.

use lab_common::id::TopicPartition;
use lab_lessons::{
    course::{Entry, merged},
    interview::design::Listing,
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};

/// The URL fragment that opens the Sandbox, the page for experimenting with a cluster outside a lesson.
pub const SANDBOX: &str = "sandbox";

/// The addresses of Break my settings, and of the findings of this tab's search.
pub const BREAK: &str = "#break";
pub const FINDINGS: &str = "#break=findings";

/// The address of the campaign "Lose a record".
pub const CAMPAIGN: &str = "#lose";

/// This release, which a shared link names after `&release=`.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// An entry of the main navigation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    Home,
    Course,
    Interview,
    Handbook,
    Sandbox,
    Live,
}

impl Section {
    /// Returns the section of the site's navigation that the URL fragment `address` belongs to. An unknown fragment
    /// counts as the Sandbox section, because it opens the Sandbox page with an error message.
    pub fn of(address: &str) -> Self {
        let address = address.trim_start_matches('#');
        match address.split_once('=').map_or(address, |(name, _)| name) {
            "" if address.is_empty() => Self::Home,
            "course" | "lesson" | "live&lesson" | "challenges" | "challenge" | "report" | "lose" => Self::Course,
            "interview" | "question" | "review" | "design" => Self::Interview,
            "handbook" => Self::Handbook,
            "live" | "topics" | "topic" | "groups" | "group" | "schemas" => Self::Live,
            _ => Self::Sandbox,
        }
    }
}

/// A page without a running cluster: the list of lessons, a challenge, a system design exercise or the handbook. A
/// variant holds the text after `=` in the URL fragment, which selects the content to show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Document {
    Course(String),
    /// One challenge, or the list if the name is empty.
    Challenge(String),
    /// An opened report that belongs to no challenge.
    Report,
    Design(String),
    Handbook(String),
    Break(String),
}

impl Document {
    pub fn of(address: &str) -> Option<Self> {
        let address = address.trim_start_matches('#');
        match address.split_once('=').unwrap_or((address, "")) {
            ("course", place) => Some(Self::Course(place.into())),
            ("challenges" | "challenge", name) => Some(Self::Challenge(name.into())),
            ("break", place) => Some(Self::Break(decode(place))),
            ("report", _) => Some(Self::Report),
            ("design", name) => Some(Self::Design(name.into())),
            ("handbook", place) => Some(Self::Handbook(place.into())),
            _ => None,
        }
    }
}

/// A page of the campaign "Lose a record".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CampaignPlace {
    /// The first level that the player has not won.
    Next,
    /// A level, counted from 1. In a challenge, `moves` is the number with which the sender has won it.
    Level {
        number: usize,
        moves: Option<usize>,
    },
    Levels,
}

impl CampaignPlace {
    pub fn of(address: &str) -> Option<Self> {
        let rest = address.strip_prefix(CAMPAIGN)?;
        if rest.is_empty() {
            return Some(Self::Next);
        }
        let mut parts = rest.strip_prefix('=')?.split('&');
        let positive = |text: &str| text.parse().ok().filter(|number| (1..100).contains(number));
        let number = parts.next().and_then(positive);
        let moves = parts.find_map(|part| positive(part.strip_prefix("moves=")?));
        Some(number.map_or(Self::Levels, |number| Self::Level { number, moves }))
    }

    pub fn address(self) -> String {
        match self {
            Self::Next => CAMPAIGN.into(),
            Self::Level { number, moves: None } => format!("{CAMPAIGN}={number}"),
            Self::Level { number, moves: Some(moves) } => format!("{CAMPAIGN}={number}&moves={moves}"),
            Self::Levels => format!("{CAMPAIGN}=levels"),
        }
    }
}

/// The questions that `#review=` asks again.
pub enum Review {
    /// The result with this index in the stored interview.
    Result(usize),
    /// The keys of stored answers. Only open questions are asked several at a time.
    Questions(Vec<String>),
}

impl Review {
    pub fn of(place: &str) -> Self {
        match place.parse::<usize>() {
            Ok(number @ 1..) => Self::Result(number - 1),
            _ => Self::Questions(place.split(',').map(decode).collect()),
        }
    }

    pub fn address(&self) -> String {
        match self {
            Self::Result(index) => format!("#review={}", index + 1),
            Self::Questions(all) => format!("#review={}", Vec::from_iter(all.iter().map(|it| encode(it))).join(",")),
        }
    }
}

/// A page of the browser for a live cluster. Names are percent-decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Browse {
    Topics(TopicPlace),
    /// One group, or the list.
    Groups(Option<String>),
    Schemas {
        subject: Option<String>,
        version: Option<i32>,
    },
}

/// A topic and a position in it, or the list of topics if there is no name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicPlace {
    pub name: Option<String>,
    pub partition: Option<i32>,
    pub offset: Option<i64>,
    pub filter: Option<String>,
    /// The other names and values of the address, which the topic's page reads.
    pub options: Vec<(String, String)>,
}

impl TopicPlace {
    pub(crate) fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }
}

impl Browse {
    /// Returns the name of what is open, for the tab's title.
    pub fn title(&self) -> String {
        match self {
            Self::Topics(TopicPlace { name: Some(topic), .. }) => format!("Topic {topic}"),
            Self::Topics(_) => "Topics".into(),
            Self::Groups(Some(group)) => format!("Group {group}"),
            Self::Groups(None) => "Groups".into(),
            Self::Schemas { subject: Some(subject), .. } => format!("Subject {subject}"),
            Self::Schemas { .. } => "Schemas".into(),
        }
    }

    pub fn of(address: &str) -> Option<Self> {
        let pairs =
            || address.trim_start_matches('#').split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let value = |name: &str| {
            let (_, value) = pairs().find(|(key, value)| *key == name && !value.is_empty())?;
            Some(decode(value))
        };
        match pairs().next()?.0 {
            "topics" | "topic" => Some(Self::Topics(TopicPlace {
                name: value("topic"),
                partition: value("partition").and_then(|number| number.parse().ok()),
                offset: value("offset").and_then(|number| number.parse().ok()),
                filter: value("filter"),
                options: pairs()
                    .filter(|(key, _)| !["topic", "partition", "offset", "filter"].contains(key))
                    .filter_map(|(key, _)| Some((key.to_owned(), value(key)?)))
                    .collect(),
            })),
            "groups" | "group" => Some(Self::Groups(value("group"))),
            "schemas" => Some(Self::Schemas {
                subject: value("schemas"),
                version: value("version").and_then(|number| number.parse().ok()),
            }),
            _ => None,
        }
    }
}

/// Returns the last part of the path of the plain page about `name`, or the anchor of its entry.
pub fn plain_name(name: &str) -> String {
    name.to_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.', "-")
}

pub fn topic_address(topic: &str) -> String {
    format!("#topic={}", encode(topic))
}

pub fn record_address(topic: &str, partition: i32, offset: i64) -> String {
    format!("{}&partition={partition}&offset={offset}", topic_address(topic))
}

pub fn group_address(group: &str) -> String {
    format!("#group={}", encode(group))
}

pub fn subject_address(subject: &str, version: Option<i32>) -> String {
    format!("#schemas={}{}", encode(subject), version.map(|version| format!("&version={version}")).unwrap_or_default())
}

/// Returns the address of a Sandbox with `scenario`, whose console holds `commands`.
pub fn console_address(scenario: &str, commands: &str) -> String {
    format!("#scenario={}&console={}", encode(scenario), encode(commands))
}

/// Splits the URL fragment `address` into what it opens and the commands for its console.
pub fn split_console(address: &str) -> (&str, Option<String>) {
    match address.rsplit_once("&console=") {
        Some((opened, commands)) if address.starts_with("scenario=") => (opened, Some(decode(commands))),
        _ => (address, None),
    }
}

/// Percent-encodes `text` for a part of a URL, as JavaScript's `encodeURIComponent` does.
pub(crate) fn encode(text: &str) -> String {
    const RFC_3986: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    const ESCAPED: &AsciiSet = &RFC_3986.remove(b'!').remove(b'*').remove(b'\'').remove(b'(').remove(b')');
    percent_encoding::utf8_percent_encode(text, ESCAPED).to_string()
}

/// Decodes percent escapes. Text with an invalid one was written by hand, and stays as it is.
pub(crate) fn decode(text: &str) -> String {
    let is_escape = |rest: &str| rest.get(..2).is_some_and(|it| it.bytes().all(|digit| digit.is_ascii_hexdigit()));
    if !text.split('%').skip(1).all(is_escape) {
        return text.into();
    }
    percent_encoding::percent_decode_str(text).decode_utf8().map_or_else(|_| text.to_owned(), String::from)
}

/// Splits the URL fragment `address` into what it opens and the release that it names.
pub fn split_release(address: &str) -> (String, Option<&str>) {
    let Some((before, rest)) = address.split_once("&release=") else { return (address.into(), None) };
    // A user appends `&if=SETTING` after the release.
    let (release, after) = rest.split_at(rest.find('&').unwrap_or(rest.len()));
    (format!("{before}{after}"), Some(release))
}

/// The part of the course's page that saves and restores the learner's progress.
pub const PROGRESS: &str = "progress";

/// Splits the partition that a shared link follows from the rest of its `address`.
pub fn split_partition(address: &str) -> (String, Option<TopicPartition>) {
    let Some((before, rest)) = address.split_once("&partition=").filter(|_| address.starts_with("#s=")) else {
        return (address.into(), None);
    };
    let (name, after) = rest.split_at(rest.find('&').unwrap_or(rest.len()));
    (format!("{before}{after}"), partition(name).ok())
}

pub(crate) fn partition(name: &str) -> Result<TopicPartition, String> {
    let parsed = name.rsplit_once('-').and_then(|(topic, index)| Some(TopicPartition::new(topic, index.parse().ok()?)));
    parsed.ok_or_else(|| format!("\"{name:.40}\" in the address is not a partition, such as orders-0."))
}

/// Returns the warning for a link that `release` has made, unless that is this release.
pub fn release_notice(release: &str) -> Option<String> {
    (release != RELEASE).then(|| {
        format!("This link was made with Kafka Lab {release:.20}, and {RELEASE} is replaying it. Details and timings may differ.")
    })
}

pub fn lesson_address(lesson: &Entry) -> String {
    format!("#lesson={}", lesson.name)
}

pub fn design_address(listing: &Listing) -> String {
    format!("#design={}", listing.name)
}

/// Returns the URL fragment `address` with the current names of a merged lesson and of its step or question.
pub fn with_current_names(address: &str) -> String {
    let (opened, release) = split_release(address);
    let release = release.map(|release| format!("&release={release}")).unwrap_or_default();
    let renamed = match opened.split_once('=') {
        Some(("#lesson", place)) if let Some((lesson, step)) = place.split_once("&step=") => {
            Some(format!("#lesson={}&step={}", merged::lesson(lesson), merged::step(lesson, step)))
        }
        Some(("#question", place)) if let Some((lesson, name)) = place.split_once('/') => {
            Some(format!("#question={}/{}", merged::lesson(lesson), merged::question(lesson, name)))
        }
        Some((route @ ("#lesson" | "#live&lesson" | "#question"), lesson)) => {
            Some(format!("{route}={}", merged::lesson(lesson)))
        }
        _ => None,
    };
    renamed.map_or_else(|| address.into(), |renamed| renamed + &release)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_survives_its_address() {
        let name = "a&offset=1 #%/é";
        let place =
            TopicPlace { name: Some(name.into()), partition: Some(2), offset: Some(i64::MAX), ..TopicPlace::default() };
        assert_eq!(Browse::of(&record_address(name, 2, i64::MAX)), Some(Browse::Topics(place)));
        assert_eq!(Browse::of(&group_address(name)), Some(Browse::Groups(Some(name.into()))));
        assert_eq!(Browse::of("#group=100%"), Some(Browse::Groups(Some("100%".into()))));
        assert_eq!(Browse::of("#group=100%%20x"), Some(Browse::Groups(Some("100%%20x".into()))));
        assert_eq!(Browse::of("#topical"), None);
    }

    #[test]
    fn a_damaged_address_of_the_campaign_opens_what_it_can() {
        let challenge = CampaignPlace::Level { number: 3, moves: Some(2) };
        for place in [CampaignPlace::Next, CampaignPlace::Levels, challenge] {
            assert_eq!(CampaignPlace::of(&place.address()), Some(place));
        }
        assert_eq!(CampaignPlace::of("#lose=3&moves=x"), Some(CampaignPlace::Level { number: 3, moves: None }));
        assert_eq!(CampaignPlace::of("#lose=0"), Some(CampaignPlace::Levels));
        assert_eq!(CampaignPlace::of("#loser"), None);
    }

    #[test]
    fn text_is_encoded_as_in_javascript() {
        assert_eq!(encode("aZ0-_.!~*'() /&=+,:é"), "aZ0-_.!~*'()%20%2F%26%3D%2B%2C%3A%C3%A9");
    }

    #[test]
    fn the_release_may_stand_before_a_setting() {
        for address in ["#s=1&if=acks=0&release=0.5.0", "#s=1&release=0.5.0&if=acks=0"] {
            assert_eq!(split_release(address), ("#s=1&if=acks=0".into(), Some("0.5.0")));
            assert_eq!(with_current_names(address), address);
        }
    }

    #[test]
    fn addresses_of_absorbed_lessons_lead_to_the_merged_lesson() {
        for (old, current) in [
            ("#lesson=min-insync", "#lesson=acks"),
            ("#lesson=min-insync&step=predict", "#lesson=acks&step=minimum"),
            ("#lesson=min-insync&step=predict&release=1", "#lesson=acks&step=minimum&release=1"),
            ("#lesson=acks&step=one", "#lesson=acks&step=zero"),
            ("#live&lesson=read-again", "#live&lesson=first-record"),
            ("#question=min-insync/choose", "#question=acks/setting"),
            ("#question=min-insync", "#question=acks"),
            ("#lesson=isr&step=shrink", "#lesson=isr&step=shrink"),
            ("#handbook=partitions", "#handbook=partitions"),
        ] {
            assert_eq!(with_current_names(old), current);
        }
    }

    #[test]
    fn a_shared_link_keeps_its_partition() {
        let (address, _) = split_release("#s=1/shop~0&release=0.9.0&partition=audit-log-2&if=acks=0");
        assert_eq!(
            split_partition(&address),
            ("#s=1/shop~0&if=acks=0".into(), Some(TopicPartition::new("audit-log", 2)))
        );
        assert_eq!(split_partition("#topic=a&partition=1").1, None);
    }
}

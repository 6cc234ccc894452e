//! A session describes a run: a scenario, a seed, timed actions and a cursor. It is encoded in links, printed for
//! failing fuzz seeds and attached to bug reports. Replaying it anywhere gives the same hash.
//!
//! `docs/reference/files.md` describes the format of a link.

use lab_runtime::{machine::Time, view::Action};
use thiserror::Error;

use super::{
    Scenario,
    action::{escape, parse_action, print_action, unescape},
    limits::{MAX_LINK_ACTIONS, MAX_LINK_BYTES, excerpt},
};

/// Everything needed to replay a simulation run: the scenario, the random seed, the timed actions and the playback
/// position. It can be encoded as a shareable link.
#[derive(Clone, Debug, PartialEq)]
pub struct Session {
    /// The scenario text, as [`Scenario::parse`] accepts it.
    pub scenario: String,
    pub seed: u64,
    /// The actions to replay, such as faults and client commands, each with its simulated time, oldest first.
    pub actions: Vec<(Time, Action)>,
    /// The simulated time at which playback starts when the session is opened.
    pub cursor: Time,
}

const FARTHEST: Time = Time::from_ms(2 * 60 * 60 * 1000);

/// The reason why a shareable link cannot be parsed into a session, the description of a simulation run.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum LinkError {
    #[error("the link is empty")]
    Empty,
    #[error("the link has version {0:?}, but this lab reads version 1: it was made by another release")]
    Version(String),
    #[error("the link is damaged or truncated: its check digits do not match")]
    Damaged,
    #[error("the link ends before its {0}")]
    Missing(&'static str),
    #[error("the link names a scenario this lab cannot run: {0}")]
    Scenario(String),
    #[error("the link's {what} {text:?} is not a number")]
    Number { what: &'static str, text: String },
    #[error("the link runs for longer than two hours of simulated time, which is the replay limit")]
    TooFar,
    #[error("action {index} of the link, {text:?}, {why}")]
    Action { index: usize, text: String, why: String },
    #[error("the link is too long: the limits are {MAX_LINK_BYTES} bytes and {MAX_LINK_ACTIONS} actions")]
    TooLong,
}

impl Session {
    /// The seed of a Sandbox whose address names only a scenario.
    #[doc(hidden)]
    pub const PAGE_SEED: u64 = 0x7F3A;

    pub fn new(scenario: &str, seed: u64) -> Self {
        Self { scenario: scenario.into(), seed, actions: Vec::new(), cursor: Time::ZERO }
    }

    /// Encodes this session as link text, which goes after `#s=` in the web page's URL. The result does not include
    /// that prefix.
    pub fn to_link(&self) -> String {
        let mut text = format!("1/{}/{}/c{}", escape(&self.scenario), self.seed, self.cursor.0);
        for (at, action) in &self.actions {
            text.push_str(&format!("/{}:{}", at.0, print_action(action)));
        }
        let check = check_digits(&text);
        format!("{text}~{check}")
    }

    /// Parses a session from link text that [`Self::to_link`] produced. Returns an error for any invalid text, and
    /// never panics.
    pub fn from_link(link: &str) -> Result<Self, LinkError> {
        // The page appends the release that made a link, which is no part of the session.
        let link = link.split_once("&release=").map_or(link, |(link, _)| link).trim();
        if link.is_empty() {
            return Err(LinkError::Empty);
        }
        // Four parts precede the actions.
        if link.len() > MAX_LINK_BYTES || link.split('/').count() > 4 + MAX_LINK_ACTIONS {
            return Err(LinkError::TooLong);
        }
        let version = link.split(['/', '~']).next().unwrap_or_default();
        if version != "1" {
            return Err(LinkError::Version(version.chars().take(20).collect()));
        }
        let (text, check) = link.rsplit_once('~').ok_or(LinkError::Damaged)?;
        if check != check_digits(text) {
            return Err(LinkError::Damaged);
        }
        let mut parts = text.split('/').skip(1);
        let scenario = parts.next().filter(|p| !p.is_empty()).ok_or(LinkError::Missing("scenario"))?;
        let scenario = unescape(scenario).map_err(LinkError::Scenario)?;
        Scenario::parse(&scenario).map_err(LinkError::Scenario)?;
        let seed = number("seed", parts.next().ok_or(LinkError::Missing("seed"))?)?;
        let cursor = parts.next().ok_or(LinkError::Missing("cursor"))?;
        let cursor = time("cursor", cursor.strip_prefix('c').unwrap_or(cursor))?;
        let mut actions: Vec<(Time, Action)> = Vec::new();
        for (index, text) in parts.enumerate() {
            let wrong =
                |why: String| LinkError::Action { index: index + 1, text: excerpt(text, 80), why: excerpt(&why, 300) };
            let (at, action) = text.split_once(':').ok_or_else(|| wrong("has no time".into()))?;
            let at = time("time of an action", at)?;
            if actions.last().is_some_and(|(before, _)| *before > at) {
                return Err(wrong("comes before the action that precedes it".into()));
            }
            actions.push((at, parse_action(action).map_err(wrong)?));
        }
        Ok(Self { scenario, seed, actions, cursor })
    }
}

/// Parses a simulated time in microseconds from a session link; `what` names the field in the error. Times beyond two
/// hours are rejected, because opening a link replays the whole run.
fn time(what: &'static str, text: &str) -> Result<Time, LinkError> {
    let at = Time(number(what, text)?);
    if at > FARTHEST { Err(LinkError::TooFar) } else { Ok(at) }
}

fn number(what: &'static str, text: &str) -> Result<u64, LinkError> {
    text.parse().map_err(|_| LinkError::Number { what, text: text.chars().take(40).collect() })
}

/// Returns the checksum that ends a session link: the low 16 bits of the CRC-32C of `text`, as four hexadecimal digits.
/// This is enough to detect truncation and typos.
fn check_digits(text: &str) -> String {
    format!("{:04x}", crc32c::crc32c(text.as_bytes()) & 0xffff)
}

#[cfg(test)]
mod tests {
    use lab_common::id::{NodeId, TopicPartition};
    use lab_runtime::command::{AdminCommand, ConsumerCommand, OffsetReset};

    use super::*;

    fn every_action() -> Vec<Action> {
        let (a, b) = (NodeId(1), NodeId(101));
        let topic = "orders".to_string();
        let at = TopicPartition::new("my-orders", 3);
        let admin = |command| Action::Admin { command };
        let tell = |command| Action::TellConsumer { consumer: a, command };
        vec![
            Action::Kill { node: a },
            Action::Stop { node: a },
            Action::Start { node: a },
            Action::Pause { node: a },
            Action::Resume { node: a },
            Action::PowerLoss { node: b },
            Action::LoseRack { rack: "a:b c".into() },
            Action::AddBroker { rack: None },
            Action::AddBroker { rack: Some("a:b c".into()) },
            Action::AddConsumer { consumer: None },
            Action::AddConsumer { consumer: Some(b) },
            Action::AnotherConsumer { like: b },
            Action::RemoveConsumer { consumer: b },
            tell(ConsumerCommand::Processing { ms: 250 }),
            tell(ConsumerCommand::Seek { partition: at.clone(), to: OffsetReset::Offset(7) }),
            tell(ConsumerCommand::Seek { partition: at.clone(), to: OffsetReset::Earliest }),
            tell(ConsumerCommand::PausePartition { partition: at.clone() }),
            tell(ConsumerCommand::ResumePartition { partition: at.clone() }),
            Action::Cut { a, b, one_way: false },
            Action::Cut { a, b, one_way: true },
            Action::Slow { a, b, ms: 250 },
            Action::Heal,
            Action::HealLink { a, b },
            Action::RestartProducer { producer: a },
            Action::RemoteStorage { fault: lab_runtime::view::RemoteStorageFault::Slow { ms: 20 } },
            Action::RemoteStorage { fault: lab_runtime::view::RemoteStorageFault::LoseResponses },
            crate::sim::read_action("remote-storage fail-object delete txnindex").unwrap(),
            Action::Wire { connection: 3, broker: a, frame: "0012".into() },
            Action::Reset { a, b },
            Action::Type { line: "kafka-topics --list".into() },
            Action::SlowDisk { node: a, ms: 250 },
            Action::Flush { node: a },
            Action::Repeat { node: b, api_key: 8, back: 3 },
            admin(AdminCommand::DeleteTopic { topic: topic.clone() }),
            admin(AdminCommand::Grow { topic: topic.clone(), partitions: 6 }),
            admin(AdminCommand::Config { topic: topic.clone(), key: "a.b".into(), value: "x:y".into() }),
            admin(AdminCommand::GroupConfig { group: "a group".into(), key: "a.b".into(), value: "x:y".into() }),
            admin(AdminCommand::DeleteRecords { partition: at.clone(), before: 7 }),
            admin(AdminCommand::Reassign { partition: at.clone(), replicas: vec![3, 1] }),
            admin(AdminCommand::Elect { partition: at.clone() }),
            Action::DiskFull { node: a, full: true },
            Action::DiskFull { node: a, full: false },
            Action::DiskFail { node: a },
            Action::Directory { node: a, directory: 2, fault: lab_runtime::view::DirectoryFault::Fill },
            Action::Directory { node: a, directory: 1, fault: lab_runtime::view::DirectoryFault::Repair },
            Action::MoveReplica { node: a, partition: at.clone(), directory: 2 },
            Action::DiskReplace { node: a },
            Action::Directory { node: a, directory: 2, fault: lab_runtime::view::DirectoryFault::Withhold },
            Action::Directory { node: a, directory: 1, fault: lab_runtime::view::DirectoryFault::Return },
            Action::DamageFiles { node: a, pattern: "@2/t-0/".into(), damage: lab_runtime::view::FileDamage::Zeros },
            Action::ChangePath { node: a, path: "@2/t-0".into(), change: lab_runtime::view::PathChange::Older },
            Action::RemoveLog { node: a, partition: at.clone(), directory: 1 },
            Action::WithholdStore { node: a },
            Action::FailSync { node: a, pattern: "orders-0/0".into() },
            Action::FailSync { node: a, pattern: String::new() },
            Action::Reauthenticate { node: a, user: "alice".into(), next_user: "a:b".into() },
            Action::Produce { producer: None, topic: topic.clone(), partition: None, key: None, value: "x".into() },
            Action::Produce {
                producer: Some(NodeId(1002)),
                topic: topic.clone(),
                partition: Some(2),
                key: Some(String::new()),
                value: "a:b/c~d %\u{e9}\u{1f600}".into(),
            },
            Action::Load { producer: None, topic: topic.clone(), records_per_second: 9, size_bytes: 100, keys: 3 },
            Action::CreateTopic {
                topic,
                partitions: 3,
                replication_factor: 2,
                configs: vec![("min.insync.replicas".into(), "2".into()), ("a=b".into(), ":".into())],
            },
        ]
    }

    fn session() -> Session {
        let actions = every_action().into_iter().enumerate().map(|(i, a)| (Time(i as u64 * 1_000_001), a)).collect();
        Session { scenario: "three-brokers,linger=100".into(), seed: u64::MAX, actions, cursor: Time(12_500_000) }
    }

    /// Returns `text` with a valid link checksum appended, so that a parse error can come only from the link's content.
    fn sealed(text: &str) -> String {
        format!("{text}~{}", check_digits(text))
    }

    #[test]
    fn a_link_reads_back_and_needs_no_escaping_in_an_address() {
        let session = session();
        let link = session.to_link();
        assert_eq!(Session::from_link(&format!("{link}&release=0.5.0")).as_ref(), Ok(&session));
        assert_eq!(Session::from_link(&link), Ok(session));
        assert!(link.bytes().all(|b| b.is_ascii_alphanumeric() || b"/:~%-_.,=".contains(&b)), "{link}");
    }

    #[test]
    fn every_cut_and_every_flip_of_a_link_is_noticed() {
        let link = session().to_link();
        for end in 0..link.len() {
            assert!(Session::from_link(&link[..end]).is_err(), "cut at {end}");
        }
        for i in 0..link.len() {
            let mut bytes = link.clone().into_bytes();
            bytes[i] ^= 1;
            if let Ok(text) = String::from_utf8(bytes) {
                assert!(Session::from_link(&text).is_err(), "flipped at {i}");
            }
        }
    }

    #[test]
    fn each_kind_of_broken_link_has_its_own_sentence() {
        let cases = [
            ("", "the link is empty"),
            ("hello", "has version \"hello\""),
            ("2/sandbox/1/c0", "has version \"2\""),
            ("1/sandbox/1/c0~0000", "check digits"),
            (&sealed("1"), "ends before its scenario"),
            (&sealed("1/sandbox"), "ends before its seed"),
            (&sealed("1/sandbox/7"), "ends before its cursor"),
            (&sealed("1/sandbox/x/c0"), "seed \"x\" is not a number"),
            (&sealed("1/atlantis/1/c0"), "no scenario \"atlantis\""),
            (&sealed("1/sandbox/1/c9000000000000000"), "longer than two hours"),
            (&sealed("1/sandbox/1/c0/18446744073709551615:kill:1"), "longer than two hours"),
            (&sealed("1/sandbox/1/c0/kill"), "has no time"),
            (&sealed("1/sandbox/1/c0/5:kill"), "lacks its node"),
            (&sealed("1/sandbox/1/c0/5:kill:x"), "where a node belongs"),
            (&sealed("1/sandbox/1/c0/5:kill:1:2"), "too many arguments"),
            (&sealed("1/sandbox/1/c0/5:explode:1"), "verb this lab does not know"),
            (&sealed("1/sandbox/1/c0/5:cut:1:2:twice"), "only one-way is allowed"),
            (&sealed("1/sandbox/1/c0/5:kill:1/4:kill:2"), "comes before"),
            (&sealed("1/sandbox/1/c0/5:produce::orders:::%zz"), "two hexadecimal digits"),
            (&sealed("1/sandbox/1/c0/5:produce::orders:::%ff"), "not UTF-8"),
        ];
        for (link, sentence) in cases {
            let error = Session::from_link(link).expect_err(link).to_string();
            assert!(error.contains(sentence), "{link}: {error}");
        }
    }

    #[test]
    fn random_text_never_panics() {
        let mut rng = fastrand::Rng::with_seed(3);
        let words =
            ["1", "sandbox", "/", ":", "~", "%", "c0", "kill", "\u{e9}", "produce", "=", "999999999999999999999"];
        for _ in 0..20_000 {
            let text: String = (0..rng.usize(0..12)).map(|_| words[rng.usize(0..words.len())]).collect();
            let _ = Session::from_link(&text);
            let _ = Session::from_link(&sealed(&format!("1/sandbox/1/c0/{text}")));
        }
    }
}

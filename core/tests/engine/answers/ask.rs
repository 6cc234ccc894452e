//! Sends any request of any API and prints the full response: `ask API vN [WORD...] {field: value, ...}`. `ask API v0-4
//! ...` sends it in each version, and `ask-controller` sends it to the controller's listener.
//!
//! A value is a number, `true`, `null` (even for a non-nullable field), `[a, b]`, `{field: value}`, a string (`word`,
//! `"any \xff text"`, `word*300`), `@topic` (a topic's ID) or `$name` (a value from an earlier response). JSON is
//! accepted too. An omitted field has its default, and `_99: text` is an unknown tagged field. Records are quoted and
//! written as in `produce`; other IDs are hexadecimal.
//! `@topic!` is the topic's ID even if the current principal may not look it up.
//!
//! Options: `sorted` (sorts lists, which Kafka returns in map order), `messages` (shows error messages instead of only
//! their presence), `trailing=N` (appends zeros), `cut=N` (drops the last N bytes), `client=TEXT`, `on=NAME` (uses a
//! connection that stays open), `unanswered` (Kafka fails without a response, so the lab's is hidden; later commands
//! check the effects), and `unexplained` (hides the reason that only the lab gives for UNKNOWN_SERVER_ERROR).
//!
//! Only response fields that differ from their defaults are shown, and never addresses or throttle times. Consecutive
//! versions with the same response share a line. Generated values get placeholders: `$m1` for a member, `$s1` for a
//! session, `$d1` for a log directory. A producer ID has the name that `init` gave it.

use std::fmt::Write as _;

use lab_common::id::{NodeId, Uuid};
use lab_protocol::wire::{
    api::ApiKey,
    header::ResponseHeader,
    message::Message as _,
    primitive::{Reader, Writer},
};
use lab_sim::sim::ExternalResponse;

use super::{
    CONTROLLER, CommandArgs, TestClient,
    fields::{Tree, unescaped},
    request::RequestEncoder,
    response::ResponsePrinter,
};

impl TestClient {
    pub(super) fn ask_fields(&mut self, line: &str) -> String {
        let (head, body) = line.split_at(line.find('{').expect("{fields}"));
        let words = CommandArgs(head.split_whitespace().collect());
        let server = if words.0[0] == "ask-controller" { CONTROLLER } else { self.server };
        let key = ApiKey::ALL.iter().find(|key| key.name() == words.0[1]).expect("an API of Kafka's");
        let versions = words.0[2].strip_prefix('v').expect("v and a version, or two");
        let (from, to) = versions.split_once('-').unwrap_or((versions, versions));
        let (from, to): (i16, i16) = (from.parse().expect("a version"), to.parse().expect("a version"));
        let mut lines: Vec<(i16, i16, String)> = Vec::new();
        for version in from..=to {
            let tree = Tree::parse(body, self);
            let output = self.ask_once(server, *key, version, &words, &tree);
            match lines.last_mut() {
                Some((_, last, same)) if *same == output => *last = version,
                _ => lines.push((version, version, output)),
            }
        }
        let mut printed = String::new();
        for (from, to, output) in lines {
            let versions = if from == to { format!("v{from}") } else { format!("v{from}-{to}") };
            writeln!(printed, "{versions} {output}").expect("a string");
        }
        printed.trim_end().to_owned()
    }

    fn ask_once(&mut self, server: NodeId, key: ApiKey, version: i16, words: &CommandArgs<'_>, tree: &Tree) -> String {
        let schema = key.request_schema().expect("an API that the lab can read and write");
        let mut frame = Writer::new();
        frame.i16(key.code());
        frame.i16(version);
        frame.i32(1);
        match words.get("client") {
            Some("null") => frame.i16(-1),
            client => {
                let client = unescaped(client.unwrap_or("answers"));
                frame.i16(client.len() as i16);
                frame.put(&client);
            }
        }
        if key.request_header_version(version) >= 2 {
            frame.uvarint(0);
        }
        let mut out = RequestEncoder { version, frame, asker: self };
        out.fields(schema, schema.flexible.contains(version), tree);
        let mut frame = out.frame.into_bytes().to_vec();
        frame.resize((frame.len() + words.number("trailing", 0)).saturating_sub(words.number("cut", 0)), 0);
        let response = match words.get("on") {
            Some(connection) => self.request_on(connection, frame.into()),
            None => self.cluster.request(server, frame.into(), self.who),
        };
        match response {
            ExternalResponse::Frame(_) | ExternalResponse::Nothing if words.flag("unanswered") => {
                "not answered by Kafka".into()
            }
            ExternalResponse::Frame(bytes) => {
                let schema = key.response_schema().expect("an API that the lab can read and write");
                let mut left = Reader::new(&bytes);
                ResponseHeader::decode(key.response_header_version(version), &mut left).expect("a header");
                let mut read = ResponsePrinter {
                    version,
                    left,
                    sorted: words.flag("sorted"),
                    messages: words.flag("messages"),
                    controller: server == CONTROLLER,
                    asker: self,
                };
                let mut output = read.fields(schema, schema.flexible.contains(version));
                if words.flag("unexplained") {
                    output = output.replace("UNKNOWN_SERVER_ERROR, error_message: said", "UNKNOWN_SERVER_ERROR");
                }
                let left = read.left.remaining();
                if left == 0 { output } else { format!("{output} and {left} bytes more") }
            }
            ExternalResponse::Closed => "the connection is closed".into(),
            ExternalResponse::Refused => "no connection is accepted".into(),
            ExternalResponse::Nothing => "no answer".into(),
        }
    }

    /// Runs the script command `key`, which sends a request with the numeric API key `key` and a body of zeros. Most
    /// APIs decode such a body as an empty request. Returns text that says whether the broker responded or closed the
    /// connection.
    pub(super) fn key(&mut self, key: &str, words: &CommandArgs<'_>) -> String {
        let number = |text: &str| text.parse::<i16>().expect("a number");
        let version = number(words.0[2].strip_prefix('v').expect("v and a number"));
        let mut frame = Writer::new();
        frame.i16(number(key));
        frame.i16(version);
        frame.put(&[0; 80]);
        let server = if words.flag("controller") { CONTROLLER } else { self.server };
        match self.cluster.request(server, frame.into_bytes(), self.who) {
            ExternalResponse::Closed => "closed".into(),
            ExternalResponse::Frame(_) => "answered".into(),
            other => format!("{other:?}"),
        }
    }

    /// Returns the placeholder that the test output shows instead of `value`, a value generated by the cluster. The
    /// placeholder is `$`, `letter` and a number, such as `$m1` for the first member ID. The same value always gets the
    /// same placeholder.
    pub(super) fn placeholder_for(&mut self, letter: char, value: String) -> String {
        if let Some((name, _)) = self.drawn.iter().find(|(_, known)| *known == value) {
            return format!("${name}");
        }
        let name = format!("{letter}{}", 1 + self.drawn.iter().filter(|(name, _)| name.starts_with(letter)).count());
        self.drawn.push((name.clone(), value));
        format!("${name}")
    }

    pub(super) fn topic_named(&mut self, id: Uuid) -> String {
        self.topic_ids.iter().find(|(_, known)| *known == id).map_or("@?".into(), |(name, _)| format!("@{name}"))
    }
}

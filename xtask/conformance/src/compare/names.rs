//! Maps the identifiers that differ between the two clusters: a round's topics, topic ids, producer ids, member ids and
//! fetch sessions.
//!
//! A request is generated once, with symbols. Each side substitutes its real values when encoding the frame, and
//! replaces them with symbols when decoding the response. This lets a request be replayed in another round and
//! responses be compared.

/// A placeholder for the prefix that makes each test run's topic names, group ids and transactional ids unique. It is
/// as long as a real [`prefix`], so it can be overwritten inside an encoded request.
pub(super) const PREFIX: &str = "cmp-000000-";

/// The placeholder for the first producer id assigned in a test round. Later ids count up from it.
///
/// The comparison needs placeholders because Apache Kafka and Kafka Lab assign different ids.
pub(super) const PRODUCER: i64 = 7_000_000;
/// The placeholder for the first fetch session id in a test; later sessions count up from it. The real ids cannot be
/// compared, because Apache Kafka and Kafka Lab assign different ones.
pub(super) const SESSION: i64 = 7_700_000;

/// The placeholder for the broker's epoch.
pub(super) const BROKER_EPOCH: i64 = 7_900_000;
/// The placeholder for the cluster's id.
pub(super) const CLUSTER_ID: &str = "own-cluster-id";
/// The placeholder for the parent of the node's log directories.
pub(super) const LOG_ROOT: &str = "/log-root";

/// Returns the prefix, such as `cmp-aaaaab-`, that makes topic names, group ids and transactional ids unique to the
/// test round with this number.
pub(super) fn prefix(round: u64) -> String {
    const DIGITS: &[u8] = b"abcdefghijklmnopqrstuvwxyz123456";
    let digits: String = (0..6).rev().map(|i| DIGITS[(round >> (5 * i)) as usize % 32] as char).collect();
    format!("cmp-{digits}-")
}

/// Returns the placeholder UUID for the `n`th group member of a test round. It replaces the random part of a real
/// member id, so that Apache Kafka's and Kafka Lab's responses can be compared.
pub(super) fn member(n: usize) -> String {
    format!("00000000-0000-0000-0000-{n:012}")
}

/// Returns the placeholder for the `n`th topic id of a test round. It replaces the random real id, so that Apache
/// Kafka's and Kafka Lab's responses can be compared.
pub(super) fn topic_id(n: usize) -> [u8; 16] {
    format!("topic-id-{n:07}").into_bytes().try_into().expect("16 bytes")
}

/// Returns the placeholder for the id of the node's `n`th log directory.
pub(super) fn directory_id(n: usize) -> [u8; 16] {
    format!("log-dir-id-{n:05}").into_bytes().try_into().expect("16 bytes")
}

/// The real values of the placeholders that outlast a round. Only `--storage` learns all of them.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeNames {
    pub cluster_id: Vec<u8>,
    pub broker_epoch: i64,
    pub log_root: String,
    pub directories: Vec<[u8; 16]>,
}

/// The mapping between cluster-independent placeholders and one cluster's real name prefix, topic ids, member ids,
/// producer ids and fetch session ids.
#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    prefix: String,
    uuids: Vec<[u8; 16]>,
    members: Vec<Vec<u8>>,
    producers: Vec<i64>,
    sessions: Vec<i64>,
    pub node: NodeNames,
}

impl Names {
    /// Starts the round with this number, and discards the ids of the previous one.
    pub(super) fn begin(&mut self, round: u64) {
        *self = Self { prefix: prefix(round), node: std::mem::take(&mut self.node), ..Self::default() };
    }

    pub(super) fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns how many topic ids, member ids, producer ids and fetch session ids have been seen so far. Pass the
    /// counts to [`Self::forget`] to discard the ids seen after this call.
    pub(super) fn known(&self) -> [usize; 4] {
        [self.uuids.len(), self.members.len(), self.producers.len(), self.sessions.len()]
    }

    /// Forgets the ids first seen since `known` was obtained from [`Self::known`].
    ///
    /// For comparison, each cluster's ids are numbered in order of first appearance. Forgetting keeps Apache Kafka's
    /// and Kafka Lab's numbers aligned after one of them returned more new ids than the other.
    pub(super) fn forget(&mut self, known: [usize; 4]) {
        self.uuids.truncate(known[0]);
        self.members.truncate(known[1]);
        self.producers.truncate(known[2]);
        self.sessions.truncate(known[3]);
    }

    pub(super) fn rename_prefix(&self, frame: &mut [u8]) {
        replace(frame, PREFIX.as_bytes(), self.prefix.as_bytes());
    }

    pub(super) fn real_uuid(&self, id: [u8; 16]) -> [u8; 16] {
        let real = |known: &[[u8; 16]], symbol: fn(usize) -> [u8; 16]| {
            (0..known.len()).find(|&n| symbol(n) == id).map(|n| known[n])
        };
        real(&self.uuids, topic_id).or_else(|| real(&self.node.directories, directory_id)).unwrap_or(id)
    }

    pub(super) fn real_text(&self, text: &[u8]) -> Vec<u8> {
        if text == CLUSTER_ID.as_bytes() {
            return self.node.cluster_id.clone();
        }
        if let Some(rest) = text.strip_prefix(LOG_ROOT.as_bytes()) {
            return [self.node.log_root.as_bytes(), rest].concat();
        }
        let mut text = text.to_vec();
        if text.len() >= 36 {
            for (n, real) in self.members.iter().enumerate() {
                replace(&mut text, member(n).as_bytes(), real);
            }
        }
        text
    }

    pub(super) fn real_producer(&self, symbol: i64) -> i64 {
        real(&self.producers, PRODUCER, symbol)
    }

    pub(super) fn real_broker_epoch(&self, symbol: i64) -> i64 {
        if symbol.abs_diff(BROKER_EPOCH) < 10 { symbol - BROKER_EPOCH + self.node.broker_epoch } else { symbol }
    }

    pub(super) fn real_session(&self, symbol: i64) -> i64 {
        real(&self.sessions, SESSION, symbol)
    }

    pub(super) fn symbol_uuid(&mut self, id: [u8; 16]) -> [u8; 16] {
        if is_reserved(id) {
            return id;
        }
        let directory = self.node.directories.iter().position(|known| *known == id);
        directory.map_or_else(|| topic_id(position(&mut self.uuids, id)), directory_id)
    }

    /// Returns `text` with placeholders for the test round's name prefix and for the UUID in a member id. These parts
    /// differ between the two compared clusters. Each new UUID gets the next placeholder and keeps it.
    pub(super) fn symbol_text(&mut self, text: &[u8]) -> Vec<u8> {
        let mut text = text.to_vec();
        replace(&mut text, self.prefix.as_bytes(), PREFIX.as_bytes());
        if let Some(at) = uuid_in(&text) {
            let n = position(&mut self.members, text[at..at + 36].to_vec());
            text.splice(at..at + 36, member(n).into_bytes());
        }
        text
    }

    /// Replaces the run-specific parts of `text` with placeholders that are the same for Apache Kafka and Kafka Lab.
    /// Those parts are the unique prefix that the test puts on names, and the UUID in a member id. Returns `None` if
    /// `text` contains a member id that has not been seen before.
    pub(super) fn known_text(&self, text: &[u8]) -> Option<Vec<u8>> {
        let mut text = text.to_vec();
        replace(&mut text, self.prefix.as_bytes(), PREFIX.as_bytes());
        if let Some(at) = uuid_in(&text) {
            let n = self.members.iter().position(|known| *known == text[at..at + 36])?;
            text.splice(at..at + 36, member(n).into_bytes());
        }
        Some(text)
    }

    /// Returns the cluster-independent placeholder for a real topic id, or `None` if the id has not been seen before.
    /// Kafka's reserved ids are returned unchanged.
    pub(super) fn known_uuid(&self, id: [u8; 16]) -> Option<[u8; 16]> {
        let known = self.uuids.iter().position(|known| *known == id);
        if is_reserved(id) { Some(id) } else { known.map(topic_id) }
    }

    /// Returns `bytes` with the test round's unique name prefix replaced by the fixed placeholder `PREFIX`.
    pub(super) fn symbol_prefix(&self, bytes: &[u8]) -> Vec<u8> {
        let mut bytes = bytes.to_vec();
        replace(&mut bytes, self.prefix.as_bytes(), PREFIX.as_bytes());
        bytes
    }

    pub(super) fn symbol_producer(&mut self, id: i64) -> i64 {
        if id < 0 { id } else { PRODUCER + position(&mut self.producers, id) as i64 }
    }

    pub(super) fn symbol_session(&mut self, id: i64) -> i64 {
        if id == 0 { id } else { SESSION + position(&mut self.sessions, id) as i64 }
    }
}

fn real(known: &[i64], first: i64, symbol: i64) -> i64 {
    let at = usize::try_from(symbol.wrapping_sub(first)).ok();
    at.and_then(|at| known.get(at)).copied().unwrap_or(symbol)
}

/// Returns the index of `one` in `known`, appending it first if it is absent.
fn position<T: PartialEq>(known: &mut Vec<T>, one: T) -> usize {
    known.iter().position(|other| *other == one).unwrap_or_else(|| {
        known.push(one);
        known.len() - 1
    })
}

/// Whether the topic `id` is the zero UUID or one of Kafka's other reserved UUIDs. These are the same on every cluster,
/// so they can be compared directly instead of being replaced by placeholders.
fn is_reserved(id: [u8; 16]) -> bool {
    id[..15] == [0; 15]
}

/// Returns the byte position of the last UUID in `text`, such as the random part of a member id. Returns `None` if
/// `text` has no UUID.
fn uuid_in(text: &[u8]) -> Option<usize> {
    text.windows(36).rposition(is_uuid)
}

fn is_uuid(text: &[u8]) -> bool {
    text.iter().enumerate().all(|(at, byte)| match at {
        8 | 13 | 18 | 23 => *byte == b'-',
        _ => byte.is_ascii_hexdigit(),
    })
}

/// Overwrites every occurrence of the byte string `from` in `bytes` with the byte string `to`. The two must have the
/// same length.
fn replace(bytes: &mut [u8], from: &[u8], to: &[u8]) {
    let mut at = 0;
    while at + from.len() <= bytes.len() {
        if bytes[at] == from[0] && bytes[at..].starts_with(from) {
            bytes[at..at + to.len()].copy_from_slice(to);
            at += from.len();
        } else {
            at += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_random_part_of_a_member_id_is_a_symbol_whatever_stands_behind_it() {
        let mut names = Names::default();
        names.begin(1);
        let real = "compare-ff4c447d-27df-40bf-b119-af680b49f1a1";
        assert_eq!(names.known_text(real.as_bytes()), None);
        for behind in ["", " ", "\u{fffd}\u{fffd}"] {
            let symbol = format!("compare-{}{behind}", member(0)).into_bytes();
            let real = format!("{real}{behind}").into_bytes();
            assert_eq!(names.symbol_text(&real), symbol);
            assert_eq!(names.known_text(&real), Some(symbol.clone()));
            assert_eq!(names.real_text(&symbol), real);
        }
    }
}

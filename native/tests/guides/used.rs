//! Gives the clusters of the operating guides other topics, a consumer group and some history.
//!
//! An operator follows those guides on a cluster that is in use. An example that counts partitions, or assumes that every
//! topic is replicated, would pass on an empty cluster and hang on that one.

use super::Block;

/// `lab` runs a command on the cluster, which has `BROKERS` brokers.
const HISTORY: &str = "
lab topics create payments retired --partitions 2 --replication-factor $BROKERS
seq 20 | lab produce payments
lab consume payments --group ledger --count 10
lab configs set --topic payments retention.ms=86400000
lab topics delete retired
";

/// A topic with one replica, which is Kafka's default, and with a partition on every broker.
const UNREPLICATED: &str = "
lab topics create clicks --partitions $BROKERS
seq 20 | lab produce clicks
";

/// The login of the node that the security guide configures by hand.
const SECURED_NODE: &str = "-b localhost:19092 -X security.protocol=SASL_SSL -X ssl.ca.location=cert.pem \
                            -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=admin -X sasl.password=admin-secret";

/// Returns the `blocks` of the page `name`. In an operating guide, each server is followed by a block that uses it.
pub(super) fn with_earlier_use(name: &str, blocks: Vec<Block>) -> Vec<Block> {
    if !name.starts_with("docs/operate/") {
        return blocks;
    }
    // `disk-replace` rightly fails if the disk has the only replica of a partition.
    let replaces_disk = blocks.iter().any(|block| block.script.contains("kafka-lab disk-replace"));
    let history = if replaces_disk { HISTORY.to_owned() } else { format!("{HISTORY}{UNREPLICATED}") };

    let mut all = Vec::new();
    for block in blocks {
        let earlier_use = block.is_server.then(|| Block {
            location: format!("{}, used by tests/guides/used.rs", block.location),
            script: connect(name, &block.script) + &history,
            is_server: false,
            output: String::new(),
        });
        all.push(block);
        all.extend(earlier_use);
    }
    all
}

/// Returns the shell commands that define `lab` and `BROKERS` for the cluster that the command `server` starts.
fn connect(page: &str, server: &str) -> String {
    let words = Vec::from_iter(server.split_whitespace());
    let option = |name: &str| words.windows(2).find(|pair| pair[0] == name).map(|pair| pair[1]);

    let is_node = words[1] == "node";
    let brokers = option("--brokers").unwrap_or(if is_node { "1" } else { "3" });
    let cluster = match option("--dir") {
        Some(dir) => format!("--dir {dir}"),
        None if is_node && page.ends_with("security.md") => SECURED_NODE.into(),
        None => String::new(),
    };
    format!("BROKERS={brokers}\nlab() {{ kafka-lab \"$@\" {cluster}; }}")
}

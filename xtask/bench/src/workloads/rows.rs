//! The list of workloads for one node.

use std::fmt::Display;

use anyhow::Result;

use super::{
    compaction, fetch, groups, lookups,
    meter::Round,
    produce, share,
    target::{
        Listener::{Plaintext, Tls},
        Target,
    },
    transactions,
};

type Prepare = dyn Fn(&Target) -> Result<Round<'_>>;

pub(super) struct Row {
    pub workload: &'static str,
    /// A codec, or the size that `description` calls N.
    pub variant: Option<String>,
    pub description: &'static str,
    pub prepare: Box<Prepare>,
}

impl Row {
    pub(super) fn name(&self) -> String {
        match &self.variant {
            Some(variant) => format!("{}-{variant}", self.workload),
            None => self.workload.into(),
        }
    }
}

/// Returns all rows, in the order in which they run.
pub(super) fn all() -> Vec<Row> {
    let mut rows = Rows(Vec::new());
    rows.add_traffic();
    rows.add_coordinators();
    rows.add_logs();
    // These come last, because Kafka's node keeps their topics.
    rows.add_many_partitions();
    rows.0
}

struct Rows(Vec<Row>);

impl Rows {
    fn add_traffic(&mut self) {
        let codecs = ["none", "gzip", "snappy", "lz4", "zstd"];
        self.each(
            "single",
            &["none", "lz4", "zstd"],
            "Produce 5,000 JSON records, one in each request",
            produce::single,
        );
        self.each("json", &codecs, "Produce 1,600 batches of 64 JSON records", |target, codec| {
            produce::json(target, codec, Plaintext)
        });
        self.one(
            "window-64k-zstd",
            "Produce 100 batches of 800 JSON records, with franz-go's zstd window of 64 KiB",
            |target| produce::large_zstd(target, "--zstd=wlog=16"),
        );
        self.one("level-1-zstd", "Produce 100 batches of 800 JSON records, with zstd's level 1", |target| {
            produce::large_zstd(target, "-1")
        });
        self.each(
            "recompress",
            &codecs[1..],
            "Produce 320 such batches uncompressed, to a topic with a `compression.type`",
            produce::recompress,
        );
        self.one("large", "Produce 100 random values of 1 MB", produce::large);
        self.one("tls-produce", "`json-none` with TLS", |target| produce::json(target, "none", Tls));
        self.one("tls-consume", "Four consumers read 48 MiB each from one partition, with TLS", |target| {
            fetch::backlog(target, 4, 1, Tls)
        });
        self.one("tls-backlog", "`tls-consume` from 48 partitions", |target| fetch::backlog(target, 4, 48, Tls));
        self.one("fan-out", "Deliver 300 records, as they arrive, to each of 20 consumers", fetch::fan_out);
        self.each("backlog", &[4, 48], "Twenty consumers read 48 MiB each from N partitions", |target, partitions| {
            fetch::backlog(target, 20, partitions, Plaintext)
        });
        self.each("polling", &[100, 2000], "Produce 5,000 small records while N consumers are idle", fetch::polling);
    }

    fn add_coordinators(&mut self) {
        self.each("commits", &[500, 5000], "N groups commit four offsets, 5,000 times in all", groups::commits);
        self.one("transactions", "Fifty producers commit 1,000 one-record transactions in all", transactions::commit);
        self.each(
            "aborted",
            &[200, 2000],
            "Fetch 16 KiB 500 times with `read_committed`, among N aborted transactions",
            transactions::read_aborted,
        );
        self.one("share-consume", "Acquire and acknowledge 500 batches of 64 JSON records", share::consume);
        self.each(
            "share-idle",
            &[20, 200],
            "Produce 2,000 small records while N share consumers are idle",
            share::idle,
        );
        self.each(
            "members",
            &[50, 500],
            "N consumers join, reconcile N partitions (KIP-848) and leave",
            groups::members,
        );
    }

    fn add_logs(&mut self) {
        self.each(
            "timestamps",
            &[1000, 10_000],
            "Find 20,000 offsets by timestamp, in indexes of N entries",
            lookups::timestamps,
        );
        self.each(
            "compact",
            &[100_000, 1_000_000],
            "Compact N keys, where every third record is obsolete",
            compaction::keys,
        );
        self.one(
            "compact-zstd",
            "Compact 20,000 JSON records with zstd, where every tenth is obsolete",
            compaction::zstd,
        );
    }

    fn add_many_partitions(&mut self) {
        let sizes = &[100, 1000];
        self.each(
            "session",
            sizes,
            "Deliver 200 records in a fetch session of N partitions, of which one is active",
            fetch::session,
        );
        self.each("sessionless", sizes, "Deliver 50 records likewise, with full Fetch requests", fetch::sessionless);
        self.each("spread", sizes, "Produce 300 times to 100 of N partitions, one small record each", produce::spread);
        self.each("metadata", sizes, "Request the metadata of N partitions 200 times", lookups::metadata);
    }

    fn one(&mut self, workload: &'static str, description: &'static str, prepare: fn(&Target) -> Result<Round<'_>>) {
        self.0.push(Row { workload, variant: None, description, prepare: Box::new(prepare) });
    }

    fn each<T: Copy + Display + 'static>(
        &mut self,
        workload: &'static str,
        variants: &[T],
        description: &'static str,
        prepare: fn(&Target, T) -> Result<Round<'_>>,
    ) {
        for &variant in variants {
            let prepare: Box<Prepare> = Box::new(move |target| prepare(target, variant));
            self.0.push(Row { workload, variant: Some(variant.to_string()), description, prepare });
        }
    }
}

//! `cargo xtask peers`: tests client libraries in ordinary use against Kafka Lab, and with `--kafka` also against
//! Apache Kafka. It runs each library alone with its defaults (`table`), then six of them in one classic group
//! (`group`), and three in one group of the consumer protocol (`consumer_protocol`). Five of them also connect
//! with each security protocol and SASL mechanism (`security`), and three use the Schema Registry (`registry`).
//!
//! Each library runs these cases against three nodes. Both the library and `kafka-lab consume` read the records back.
//!
//! - Records: With and without keys; headers; null, empty, text and large values.
//! - Producing: gzip, snappy, lz4 and zstd; idempotence off and on; `acks=0` and `acks=1`.
//! - Consuming: From the beginning, from a timestamp, and in a group.
//! - Administration: Creating, auto-creating and deleting topics; describing configurations; listing groups; an invalid
//!   topic name.
//! - Transactions: Consume in a group, produce in a transaction that aborts, then in one that commits with the group's
//!   offsets.
//!
//! `cargo xtask peers --security` runs Java, confluent-kafka (librdkafka), kafka-python, KafkaJS and franz-go against
//! one node with ACLs. Each produces, and consumes in a group, over `PLAINTEXT`, over `SSL` with a client certificate,
//! and over `SASL_PLAINTEXT` and `SASL_SSL` with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER. Each also keeps a
//! consumer connected for four SASL session lifetimes (KIP-368). This test does not run on Apache Kafka.

pub(crate) mod cluster;
mod consumer_protocol;
mod group;
mod libraries;
mod member;
mod registry;
mod security;
mod table;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use xtask::{
    interrupt, lab, peer,
    results::{self, Origin},
};

use self::{cluster::Cluster, libraries::Availability};

const HELP: &str = "\
cargo xtask peers [OPTIONS]

  --kafka         also run on Apache Kafka, and fail on any result that differs
  --only NAME     test only libraries whose names contain NAME, and skip the group tests; may be repeated
  --tables        only test each library separately
  --group         only run the classic group test
  --consumer-protocol   only run the test of the consumer protocol (KIP-848)
  --security      only test TLS and SASL, which runs on kafka-lab alone
  --schema-registry   only test the Avro, Protobuf and JSON Schema serializers
  --strict        also fail if a library cannot be installed
  --record        run every test with --strict, and write the outcome to docs/results
  --binary PATH   use this kafka-lab binary instead of building one";

#[derive(Default)]
struct Options {
    kafka: bool,
    only: Vec<String>,
    tables: bool,
    group: bool,
    consumer_protocol: bool,
    security: bool,
    registry: bool,
    strict: bool,
    record: Option<Origin>,
    binary: Option<PathBuf>,
}

impl Options {
    fn read(args: &[String]) -> Result<Self> {
        let mut options = Self::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value\n{HELP}"));
            match arg.as_str() {
                "--kafka" => options.kafka = true,
                "--only" => options.only.push(value()?.clone()),
                "--tables" => options.tables = true,
                "--group" => options.group = true,
                "--consumer-protocol" => options.consumer_protocol = true,
                "--security" => options.security = true,
                "--schema-registry" => options.registry = true,
                "--strict" => options.strict = true,
                "--record" => options.record = Some(Origin::now()?),
                "--binary" => options.binary = Some(value()?.into()),
                other => bail!("unknown option {other}\n{HELP}"),
            }
        }

        let has_part =
            options.tables || options.group || options.consumer_protocol || options.security || options.registry;
        if options.record.is_some() {
            ensure!(!has_part && options.only.is_empty(), "--record replaces all results, so it cannot select tests");
            options.strict = true;
        }
        if !has_part {
            (options.tables, options.group, options.consumer_protocol) = (true, true, true);
            (options.security, options.registry) = (true, true);
        }
        options.group &= options.only.is_empty();
        options.consumer_protocol &= options.only.is_empty();
        Ok(options)
    }
}

pub(crate) fn peers(args: &[String]) -> Result<()> {
    let options = Options::read(args)?;
    let binary = options.binary.clone().map_or_else(|| lab::build_for_clients(lab::Build::Checked), Ok)?;

    let mut libraries = String::new();
    let mut parts = Vec::new();
    if options.tables {
        parts.push(("Each library alone", tables(&options, &binary, &mut libraries)?));
    }
    if options.group {
        parts.push(("Several libraries in a classic group", one_group(&options, &binary)?));
    }
    if options.consumer_protocol {
        parts.push(("Several libraries in a consumer group", consumer_protocol::run(options.kafka, &binary)?));
    }
    if options.security {
        parts.push(("TLS and SASL, on the lab alone", security::run(&options.only, options.strict, &binary)?));
    }
    if options.registry {
        parts.push(("Schema Registry", registry::run(&options.only, options.kafka, options.strict, &binary)?));
    }

    if let Some(origin) = &options.record {
        let outcome = |wrong: &[String]| if wrong.is_empty() { "passed".into() } else { wrong.join("; ") };
        let rows = parts.iter().map(|(name, wrong)| vec![(*name).into(), table::one_line(&outcome(wrong))]);
        let body = format!("{}\n{libraries}", results::table(&["Test", "Outcome"], rows));
        let command = if options.kafka { "peers --kafka --record" } else { "peers --record" };
        origin.record("peers", "Client libraries", command, &body)?;
    }

    let wrong = Vec::from_iter(parts.into_iter().flat_map(|(_, wrong)| wrong));
    ensure!(wrong.is_empty(), "client library checks failed:\n  {}", wrong.join("\n  "));
    Ok(())
}

/// Tests each library alone, and returns the failures. Writes each library's totals to `summary`.
fn tables(options: &Options, binary: &Path, summary: &mut String) -> Result<Vec<String>> {
    let libraries = libraries::prepare(&options.only);
    ensure!(!libraries.is_empty(), "no library matches {}", options.only.join(" or "));
    let mut wrong = Vec::new();
    for (library, here) in &libraries {
        if let (Availability::Absent(why), true) = (here, options.strict) {
            wrong.push(format!("{} is unavailable: {why}", library.name));
        }
    }
    interrupt::listen()?;
    let ours = table::run("kafka-lab", &Cluster::ours(binary)?, &libraries, binary)?;
    let theirs = match options.kafka {
        true => {
            let kafka = Cluster::kafka()?.context("--kafka needs Java and Maven")?;
            Some(table::run("Apache Kafka", &kafka, &libraries, binary)?)
        }
        false => None,
    };
    let against = if options.kafka { format!(", then on Apache Kafka {}", peer::VERSION) } else { String::new() };
    println!("\nEach cell shows the result on kafka-lab{against}; `-` means that the library lacks the feature.");
    wrong.extend(table::print(&libraries, &ours, theirs.as_ref()));
    *summary = table::summary(&ours, theirs.as_ref());
    Ok(wrong)
}

fn one_group(options: &Options, binary: &Path) -> Result<Vec<String>> {
    let libraries = member::prepare();
    ensure!(libraries.len() >= 2, "a group needs members: install kcat, python3, node, go or java");
    interrupt::listen()?;
    let mut wrong = group::run("kafka-lab", &Cluster::ours(binary)?, &libraries, binary)?;
    if options.kafka {
        let kafka = Cluster::kafka()?.context("--kafka needs Java and Maven")?;
        wrong.extend(group::run("Apache Kafka", &kafka, &libraries, binary)?);
    }
    Ok(wrong)
}

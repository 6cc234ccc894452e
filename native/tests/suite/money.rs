//! Transfers money between accounts while nodes are killed, paused and restarted. Each transfer debits one account and
//! credits another in one transaction over two partitions, so no money may be created or lost. `SECONDS=300` runs for
//! longer (`cargo xtask exactly-once --only money`), and `SEED` selects the injected faults.

use std::{
    collections::BTreeMap,
    env,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

use kafka_lab::client::clients::{RunningConsumer, RunningProducer, block_on};
use lab_client::client::{ConsumerConfig, ProducerConfig, Record};
use lab_runtime::command::OffsetReset;

use crate::lab::{Cluster, until};

const TOPIC: &str = "accounts";
const ACCOUNTS: u64 = 20;
const TELLERS: u64 = 4;
/// The minimum number of money transfers that each teller (a transactional producer) makes, even in a run without
/// faults (`SECONDS=0`).
const MIN_TRANSFERS: usize = 15;

/// The outcome of a money transfer's transaction, as its producer saw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TransferOutcome {
    Committed,
    Aborted,
    /// The transfer's outcome is unknown. Its producer requested the commit, but the test destroyed the producer before
    /// the response arrived.
    Nothing,
}

type Transfers = BTreeMap<String, TransferOutcome>;

/// Runs money transfers, one per transaction, until `stop` is set, and returns their outcomes. `teller` identifies the
/// producer.
///
/// Every second transfer is interrupted by replacing its producer with a new one that has the same transactional ID. Of
/// the rest, every seventh is aborted.
async fn transfer(bootstrap: &str, teller: u64, stop: &AtomicBool) -> Transfers {
    let mut random = fastrand::Rng::with_seed(teller);
    let mut transfers = Transfers::new();
    let start = || {
        let config = ProducerConfig {
            name: format!("teller-{teller}"),
            transactional_id: Some(format!("teller-{teller}")),
            linger_ms: 0,
            ..ProducerConfig::default()
        };
        RunningProducer::start(bootstrap, config).expect("addresses")
    };
    let mut producer = start();
    // An open transaction blocks `read_committed` consumers until the next producer starts or a minute has passed.
    let mut has_left_open = false;
    while has_left_open || transfers.len() < MIN_TRANSFERS || !stop.load(Ordering::Relaxed) {
        let number = transfers.len() as u64 + 1;
        let transfer = format!("{teller}-{number}");
        let (from, amount) = (random.u64(..ACCOUNTS), random.i64(1..100));
        let to = (from + random.u64(1..ACCOUNTS)) % ACCOUNTS;
        producer.begin();
        for (account, amount) in [(from, -amount), (to, amount)] {
            let record = Record {
                topic: TOPIC.into(),
                key: Some(format!("account-{account}").into()),
                value: Some(format!("{transfer} {amount}").into()),
                ..Record::default()
            };
            producer.send(record).await.expect("there is room in the buffer");
        }
        let reported = if number.is_multiple_of(2) {
            // Drop the producer before or during the commit.
            let _ = tokio::time::timeout(Duration::from_millis(random.u64(..6)), producer.end(true)).await;
            producer = start();
            TransferOutcome::Nothing
        } else if producer.end(!number.is_multiple_of(7)).await.expect("nobody else has its id") {
            TransferOutcome::Committed
        } else {
            TransferOutcome::Aborted
        };
        producer.deliveries();
        has_left_open = reported == TransferOutcome::Nothing;
        transfers.insert(transfer, reported);
    }
    transfers
}

/// Reads the test's topic with `read_committed` isolation, and returns the transfer ID and amount of every debit and
/// credit.
fn entries(bootstrap: &str) -> Vec<(String, i64)> {
    let config = ConsumerConfig {
        name: "auditor".into(),
        topics: vec![TOPIC.into()],
        auto_offset_reset: OffsetReset::Earliest,
        read_committed: true,
        ..ConsumerConfig::default()
    };
    let read = block_on(async {
        let consumer = RunningConsumer::start(bootstrap, config)?;
        let mut entries = Vec::new();
        loop {
            let at_end = consumer.at_end();
            let records = consumer.poll().await;
            if at_end && records.is_empty() {
                return Ok(entries);
            }
            for record in records {
                let value = record.value.expect("each has one");
                let (transfer, amount) = std::str::from_utf8(&value).expect("text").split_once(' ').expect("two words");
                entries.push((transfer.to_owned(), amount.parse().expect("a number")));
            }
        }
    });
    read.expect("the cluster answers")
}

/// Injects faults into `cluster` for the duration `lasting`. Kills, pauses or stops one random node at a time,
/// restoring each before the next fault. Returns the numbers of kills, pauses and stops.
fn inject_faults(cluster: &Cluster, lasting: Duration, seed: u64) -> [u32; 3] {
    let mut random = fastrand::Rng::with_seed(seed);
    let (began, mut counts) = (Instant::now(), [0; 3]);
    while began.elapsed() < lasting {
        let kind = counts.iter().sum::<u32>() as usize % 3;
        let (away, back) = [("kill", "start"), ("pause", "resume"), ("stop", "start")][kind];
        let node = random.u32(1..=3).to_string();
        cluster.control(&[away, &node]);
        thread::sleep(Duration::from_millis(random.u64(200..4000)));
        cluster.control(&[back, &node]);
        thread::sleep(Duration::from_millis(random.u64(500..2500)));
        counts[kind] += 1;
    }
    counts
}

#[test]
fn money_is_neither_created_nor_lost() {
    let number = |name: &str, or: u64| env::var(name).map_or(or, |text| text.parse().expect(name));
    let (lasting, seed) = (Duration::from_secs(number("SECONDS", 8)), number("SEED", 1));
    let cluster = Cluster::up(&[
        "--combined",
        "--config",
        "broker.session.timeout.ms=4000",
        "--config",
        "broker.heartbeat.interval.ms=500",
    ]);
    let create = ["topics", "create", TOPIC, "--partitions", "6", "--replication-factor", "3"];
    cluster.client(&[&create[..], &["--config", "min.insync.replicas=2"]].concat());
    let bootstrap = cluster.bootstrap();
    let stop = AtomicBool::new(false);
    let (transfers, accidents) = thread::scope(|scope| {
        let tellers: Vec<_> = (0..TELLERS)
            .map(|teller| {
                scope.spawn({
                    let (bootstrap, stop) = (&bootstrap, &stop);
                    move || block_on(async { Ok(transfer(bootstrap, teller, stop).await) }).expect("an event loop")
                })
            })
            .collect();
        let accidents = inject_faults(&cluster, lasting, seed);
        stop.store(true, Ordering::Relaxed);
        let transfers: Transfers = tellers.into_iter().flat_map(|teller| teller.join().expect("no panic")).collect();
        (transfers, accidents)
    });

    let expected = transfers.values().filter(|reported| **reported == TransferOutcome::Committed).count();
    assert!(expected > 0, "no transfer was committed (seed {seed})");
    // The markers of the last transactions may still be in flight.
    let entries =
        until("all that was committed", || Some(entries(&bootstrap)).filter(|found| found.len() >= 2 * expected));
    let mut halves: BTreeMap<&str, Vec<i64>> = BTreeMap::new();
    entries.iter().for_each(|(transfer, amount)| halves.entry(transfer).or_default().push(*amount));
    for (transfer, reported) in &transfers {
        let found = halves.get(transfer.as_str()).map_or(&[][..], Vec::as_slice);
        let is_whole = found.len() == 2 && found[0] + found[1] == 0;
        let is_right = match reported {
            TransferOutcome::Committed => is_whole,
            TransferOutcome::Aborted => found.is_empty(),
            TransferOutcome::Nothing => is_whole || found.is_empty(),
        };
        assert!(is_right, "transfer {transfer}: told {reported:?}, and its entries are {found:?} (seed {seed})");
    }
    assert_eq!(entries.iter().map(|(_, amount)| amount).sum::<i64>(), 0);
    let [killed, frozen, stopped] = accidents;
    println!(
        "{} transfers, {expected} committed; nodes killed {killed}, frozen {frozen}, stopped {stopped} times",
        transfers.len()
    );
}

//! Every kind of damage to every file and directory of a stopped cluster of real processes. It is the search of
//! `core/tests/engine/survival.rs`, and also covers the files of `up`. `DAMAGE=TEXT` selects the paths that contain `TEXT`.

use std::{
    collections::BTreeSet,
    fs,
    time::{Duration, Instant},
};

use bytes::Bytes;
use lab_protocol::wire::batch::Batch;

use super::{
    Process, contents,
    damage::{COMBINED, Home},
};
use crate::skip;

const RECORDS: [&str; 5] = ["r0", "r1", "r2", "r3", "r4"];
/// How many of them the older copy has.
const OLDER_RECORDS: usize = 3;

/// The clusters that share one search. They mostly wait.
const WORKERS: usize = 6;

/// The warnings that name a partition `P` whose records are not served.
const WARNINGS: [&str; 5] =
    ["keeps records of P ", "has lost records of P ", "replica of P offline", "has no log of P ", "starts P empty"];

#[derive(Clone, Copy, Debug)]
enum Damage {
    Remove,
    Empty,
    Cut,
    Flip,
    Older,
}

#[test]
fn one_combined_node() {
    search(COMBINED, 1);
}

#[test]
fn the_default_cluster() {
    search("", 3);
}

fn search(options: &'static str, replicas: usize) {
    if skip::unless_full_run() {
        return;
    }
    let results: Vec<Result<(), String>> = std::thread::scope(|scope| {
        let workers: Vec<_> =
            (0..WORKERS).map(|worker| scope.spawn(move || trials(options, replicas, worker))).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    });

    let violations: Vec<_> = results.iter().filter_map(|result| result.clone().err()).collect();
    println!("{} trials with {replicas} replica(s)", results.len());
    assert!(!results.is_empty() && violations.is_empty(), "{}", violations.join("\n"));
}

/// Runs the share of `worker` on a cluster of its own.
fn trials(options: &'static str, replicas: usize, worker: usize) -> Vec<Result<(), String>> {
    let home = prepare(options, replicas);
    let committed = intact_batches(&home);
    let selected = std::env::var("DAMAGE").unwrap_or_default();
    let is_own = |path: &String| path.bytes().map(usize::from).sum::<usize>() % WORKERS == worker;
    let mut rng = fastrand::Rng::with_seed(worker as u64);

    let mut results = Vec::new();
    for path in paths(&home).into_iter().filter(|path| is_own(path) && path.contains(&selected)) {
        for damage in [Damage::Remove, Damage::Empty, Damage::Cut, Damage::Flip, Damage::Older] {
            home.put("../intact", "../lab");
            if apply(&home, &path, damage, &mut rng).is_none() {
                continue;
            }
            let result = check_start(&home, &committed, replicas, Some(&path)).and_then(|()| {
                home.put(&format!("../intact/{path}"), &path);
                check_start(&home, &committed, replicas, None).map_err(|why| format!("once undone, {why}"))
            });
            println!("{damage:?} {path}: {result:?}");
            results.push(result.map_err(|why| format!("{damage:?} {path}: {why}")));
        }
    }
    results
}

/// Writes records and commits offsets in two runs, and keeps a copy of the cluster after each.
fn prepare(options: &'static str, replicas: usize) -> Home {
    let home = Home::new(options);
    for (records, backup) in [(&RECORDS[..OLDER_RECORDS], "../older"), (&RECORDS[OLDER_RECORDS..], "../intact")] {
        let cluster = home.up();
        if backup == "../older" {
            home.create("t", replicas);
        }
        home.await_replication();
        for record in records {
            home.run(&format!("produce t --value {record}"));
        }
        assert_eq!(home.run("consume t --group billing --exit").lines().collect::<Vec<_>>(), records);
        drop(cluster);
        home.put("../lab", backup);
    }
    home
}

fn paths(home: &Home) -> BTreeSet<String> {
    let root = home.path("");
    let files = contents(&root);
    let all = files.keys().flat_map(|file| file.strip_prefix(&root).unwrap().ancestors());
    all.map(|path| path.to_str().unwrap().to_owned()).filter(|path| !path.is_empty()).collect()
}

/// Returns `None` if the damage would not change the path.
fn apply(home: &Home, name: &str, damage: Damage, rng: &mut fastrand::Rng) -> Option<()> {
    let path = home.path(name);
    let older = format!("../older/{name}");
    match damage {
        Damage::Remove => home.remove(name),
        Damage::Empty if path.is_dir() => {
            home.remove(name);
            fs::create_dir(path).unwrap();
        }
        Damage::Older if home.path(&older).is_dir() || fs::read(home.path(&older)).ok()? != fs::read(&path).ok()? => {
            home.put(&older, name);
        }
        Damage::Older => return None,
        Damage::Empty | Damage::Cut | Damage::Flip => {
            let mut bytes = fs::read(&path).ok().filter(|bytes| !bytes.is_empty())?;
            let at = rng.usize(..bytes.len());
            match damage {
                Damage::Flip => bytes[at] ^= 1 << rng.u8(..8),
                Damage::Cut => bytes.truncate(at),
                _ => bytes.clear(),
            }
            fs::write(path, bytes).unwrap();
        }
    }
    Some(())
}

/// Returns the checksums of the intact batches in all segments of `t` and `__consumer_offsets`, wherever they are.
fn intact_batches(home: &Home) -> BTreeSet<u32> {
    let mut checksums = BTreeSet::new();
    for (path, bytes) in contents(&home.path("")) {
        let path = path.to_str().unwrap();
        if path.ends_with(".log") && (path.contains("/t-0") || path.contains("/__consumer_offsets-0")) {
            let bytes = Bytes::from(bytes);
            let batches = (0..bytes.len()).filter_map(|at| Batch::parse(&bytes.slice(at..)).ok());
            checksums.extend(batches.filter(|batch| batch.check_crc().is_ok()).map(|batch| batch.header.crc));
        }
    }
    checksums
}

/// Starts and stops the cluster. While a path is `damaged`, it may instead exit with an error that names a file.
fn check_start(home: &Home, committed: &BTreeSet<u32>, replicas: usize, damaged: Option<&str>) -> Result<(), String> {
    let is_damaged = damaged.is_some();
    // Nothing is left then that knows of the newer records.
    let is_whole_cluster = replicas == 1 && matches!(damaged, Some("node-1" | "node-1/data"));
    let intact = &intact_batches(home) & committed;
    let mut cluster = Process::spawn(home.up_command());
    let output = cluster.wait_for("ready bootstrap=");
    let names_file =
        output.split_once("kafka-lab: ").is_some_and(|(_, it)| it.contains(home.path("../lab").to_str().unwrap()));

    let served = if output.contains("ready bootstrap=") && is_whole_cluster {
        let kept: String = RECORDS[..if intact.is_empty() { 0 } else { OLDER_RECORDS }].join("\n");
        await_served(home, "t-0", &[], "consume t --exit", &kept)
    } else if output.contains("ready bootstrap=") {
        // With other replicas, only an offline one excuses a partition.
        let warnings = match replicas {
            1 => &WARNINGS[..],
            _ if is_damaged => &WARNINGS[2..3],
            _ => &[],
        };
        let all = RECORDS.join("\n") + "\n";
        await_served(home, "t-0", warnings, "consume t --exit", &all).and_then(|()| {
            await_served(home, "__consumer_offsets-0", warnings, "groups describe billing --json", r#""committed":5"#)
        })
    } else if names_file && !output.contains("panicked") && (is_damaged || output.contains("copy the intact")) {
        Ok(())
    } else {
        Err(format!("the cluster did not start: {output}"))
    };
    drop(cluster);

    let lost = intact.difference(&intact_batches(home)).count();
    if lost > 0 { Err(format!("{lost} intact batches are gone")) } else { served }
}

/// Waits until the output of `line` contains `expected`, or a broker has logged one of `warnings` about `partition`.
fn await_served(home: &Home, partition: &str, warnings: &[&str], line: &str, expected: &str) -> Result<(), String> {
    let began = Instant::now();
    loop {
        let logs: Vec<u8> =
            (1..=3).flat_map(|id| fs::read(home.path(&format!("node-{id}/node.log")))).flatten().collect();
        let logs = String::from_utf8_lossy(&logs);
        if warnings.iter().any(|warning| logs.contains(&warning.replace('P', partition))) {
            return Ok(());
        }

        let output = Process::spawn(home.command(line)).wait_for(expected);
        if output.contains(expected) {
            return Ok(());
        }
        if began.elapsed() > Duration::from_secs(30) {
            return Err(format!("{partition} is not served: {output}"));
        }
        std::thread::park_timeout(Duration::from_millis(200));
    }
}

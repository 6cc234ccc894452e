//! The consumer group test: members from six client libraries in one group. Each joins, reads, commits offsets, is
//! killed, rejoins and leaves. The table shows how long each rebalance took.

use std::{
    collections::BTreeMap,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Error, Result};
use xtask::{interrupt, lab, tools::print_status};

use super::{
    cluster::Cluster,
    member::{Library, Member},
};

pub(super) const TOPIC: &str = "peers";
pub(super) const GROUP: &str = "peers-group";
pub(super) const PARTITIONS: usize = 12;
const RECORDS: usize = 1200;
/// The longest that the consumer group test waits for a rebalance, for all records to be read, or for offsets to be
/// committed. It exceeds every session and rebalance timeout that the members request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(90);

/// One client library's results in the consumer group test. `read` counts the records that its member consumed. The
/// other fields give the seconds that the group took to rebalance after that event, or `None` if the rebalance failed.
#[derive(Default)]
struct Row {
    join: Option<f64>,
    read: usize,
    killed: Option<f64>,
    left: Option<f64>,
}

/// Runs the consumer group test on `cluster`, with one member per client library. Prints a table of rebalance times,
/// and returns a message for each failure. The parameter `who` is the cluster's name in the output.
pub(super) fn run(who: &str, cluster: &Cluster, libraries: &[Library], binary: &Path) -> Result<Vec<String>> {
    print_status(&format!("{who}: {} libraries in one group", libraries.len()));
    cluster.create_topic(binary, TOPIC, PARTITIONS)?;
    let mut rows: BTreeMap<&str, Row> = BTreeMap::new();
    let mut wrong = Vec::new();
    let mut members: Vec<Member> = Vec::new();
    for library in libraries {
        interrupt::check()?;
        let begun = Instant::now();
        members.push(library.start(cluster.bootstrap())?);
        let joined = wait_for_assignment(&mut members, begun).with_context(|| format!("{} joins", library.name));
        rows.entry(library.name).or_default().join = note(&mut wrong, joined);
    }
    cluster.produce(binary, TOPIC, RECORDS)?;
    note(&mut wrong, all_read(&mut members));
    for member in &members {
        rows.entry(member.name).or_default().read = member.records.len();
    }
    note(&mut wrong, no_lag(cluster, binary).context("committed offsets"));
    for (index, library) in libraries.iter().enumerate() {
        interrupt::check()?;
        let row = rows.entry(library.name).or_default();
        let is = |what: &str| format!("{} {what}", library.name);
        let begun = Instant::now();
        members[index].kill();
        row.killed = note(&mut wrong, wait_for_assignment(&mut members, begun).with_context(|| is("is killed")));
        members[index] = library.start(cluster.bootstrap())?;
        note(&mut wrong, wait_for_assignment(&mut members, Instant::now()).with_context(|| is("comes back")));
        let begun = Instant::now();
        note(&mut wrong, members[index].leave().with_context(|| is("leaves")));
        row.left = note(&mut wrong, wait_for_assignment(&mut members, begun).with_context(|| is("has left")));
        members[index] = library.start(cluster.bootstrap())?;
        note(&mut wrong, wait_for_assignment(&mut members, Instant::now()).with_context(|| is("is back again")));
    }
    interrupt::check()?;
    wrong.extend(cluster.tools(GROUP, TOPIC, &mut members)?.into_iter().map(Error::msg));
    print_table(who, &rows);
    Ok(wrong.iter().map(|why| format!("{who}: {why:#}")).collect())
}

/// Returns the value if `result` is `Ok`. Otherwise it appends the error to the failure list `wrong` and returns
/// `None`, so that the test can continue.
fn note<T>(wrong: &mut Vec<Error>, result: Result<T>) -> Option<T> {
    result.map_err(|why| wrong.push(why)).ok()
}

pub(super) fn no_lag(cluster: &Cluster, binary: &Path) -> Result<i64> {
    let done = lab::poll(TIMEOUT, || cluster.lag(binary, GROUP).ok().filter(|lag| *lag == 0));
    done.with_context(|| match cluster.lag(binary, GROUP) {
        Ok(lag) => format!("a lag of {lag} after everything was read"),
        Err(why) => format!("{why:#}"),
    })
}

/// Waits until the group has rebalanced, so that every partition has exactly one owner and every running member has at
/// least one partition. Returns the seconds elapsed since `begun`.
pub(super) fn wait_for_assignment(members: &mut [Member], begun: Instant) -> Result<f64> {
    let done = lab::poll(TIMEOUT, || {
        let mut owners = [0; PARTITIONS];
        let mut idle = 0;
        for member in members.iter_mut().filter(|member| member.is_running()) {
            member.drain_output();
            idle += usize::from(member.assigned.is_empty());
            member.assigned.iter().for_each(|partition| owners[*partition] += 1);
        }
        (idle == 0 && owners.iter().all(|count| *count == 1)).then(|| begun.elapsed().as_secs_f64())
    });
    done.with_context(|| {
        let owned: Vec<String> = members.iter().map(|m| format!("{} owns {:?}", m.name, m.assigned)).collect();
        format!("partitions not assigned after {} s: {}", TIMEOUT.as_secs(), owned.join("; "))
    })
}

/// Waits until the group's `members` have together consumed every record that the test produced. Fails on a timeout.
fn all_read(members: &mut [Member]) -> Result<()> {
    let mut read = std::collections::BTreeSet::new();
    let done = lab::poll(TIMEOUT, || {
        for member in members.iter_mut() {
            member.drain_output();
            read.extend(member.records.iter().cloned());
        }
        (read.len() >= RECORDS).then_some(())
    });
    done.with_context(|| format!("{} of {RECORDS} records were read", read.len()))
}

fn print_table(who: &str, rows: &BTreeMap<&str, Row>) {
    let seconds = |time: Option<f64>| time.map_or("FAILED".to_owned(), |s| format!("{s:.1} s"));
    println!("\n{who:<14} {:>9} {:>9} {:>12} {:>9}", "joins", "records", "killed", "leaves");
    for (name, row) in rows {
        let [join, killed, left] = [row.join, row.killed, row.left].map(seconds);
        println!("{name:<14} {join:>9} {:>9} {killed:>12} {left:>9}", row.read);
    }
    println!();
}

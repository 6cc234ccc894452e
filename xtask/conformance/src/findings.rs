//! `cargo xtask findings`: shows on Apache Kafka that weak settings cause the harms which the simulator finds, and that
//! their repairs remove them.
//!
//! Each finding has two runs, one with the weak settings and one with the repair. Each run has its own topic and its own
//! confluent-kafka clients (`run`). Both use the same three nodes at the same time, so that one fault strikes both
//! (`plans`). The history checker then counts the records. The weak settings must show the finding's harm, and the
//! repair must show no harm of any kind.
//!
//! With `--levels`, the findings are three levels of "Lose a record" (`levels`), and the repairs are their defences.

mod levels;
mod plans;
mod run;

use anyhow::{Context, Result, bail, ensure};
use xtask::{
    cluster::wait_port,
    install::{self, Program},
    interrupt,
    peer::{self, Peer},
    results::{self, Origin},
    tools::print_status,
};

use self::{
    levels::LEVELS,
    plans::{FINDINGS, Finding, Stage},
    run::{Harm, Run},
};

const HELP: &str = "\
cargo xtask findings [--levels] [NAME]... [--record]

  --levels   reproduce levels 3, 4 and 5 of Lose a record instead
  NAME       run only this finding
  --record   replace the page of results in docs/results";

/// Fewer internal partitions shorten each restart.
const BROKER_SETTINGS: [(&str, &str); 3] = [
    ("group.initial.rebalance.delay.ms", "100"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
];

const SETUP: &str = "and the clients are those of \
confluent-kafka (librdkafka). The weak settings and the repair each have a topic with one partition, and one fault strikes \
both. Settings that are not shown are the recommended ones: three replicas, `min.insync.replicas=2`, `acks=all`, \
idempotence, `earliest`, `read_committed`, and an offset commit after each record is processed.\n\n\
A record is blocked if its send failed and it is not in the log. It is lost if it was acknowledged, but is not in the log \
or, in a plan with a consumer, was never processed. Each extra copy of a record counts as one duplicate.";

pub(crate) fn findings(args: &[String]) -> Result<()> {
    let (has_levels, args) = match args {
        [first, rest @ ..] if first == "--levels" => (true, rest),
        _ => (false, args),
    };
    let (selected, origin) = read_options(args, if has_levels { &LEVELS } else { &FINDINGS })?;
    let client = install::python("findings.py")?;
    let libs = peer::jars()?.context("this task needs Java and Maven")?;

    interrupt::listen()?;
    // The levels stop two brokers at once, which would leave combined nodes without a quorum.
    let up = if has_levels { Peer::up_with_own_controller } else { Peer::up_with };
    let mut kafka = up(&libs, 3, &BROKER_SETTINGS)?;
    wait_port(&kafka.bootstrap)?;

    let mut rows = Vec::new();
    let mut failed = Vec::new();
    for finding in &selected {
        print_status(&format!("findings: {} on Apache Kafka {}", finding.name, peer::VERSION));
        let [weak, repair] = reproduce(finding, &mut kafka, &client).context(finding.name)?;
        let is_reproduced = weak.count(finding.harm) > 0;
        let is_repaired = Harm::ALL.iter().all(|harm| repair.count(*harm) == 0);
        rows.push(row(finding, finding.weak, &weak, if is_reproduced { "reproduced" } else { "NOT REPRODUCED" }));
        rows.push(row(finding, finding.repair, &repair, if is_repaired { "repaired" } else { "NOT REPAIRED" }));
        if !(is_reproduced && is_repaired) {
            failed.push(finding.name);
        }
    }

    let header = [&["Plan", "Setting", "Sent", "Acknowledged"][..], &Harm::ALL.map(Harm::heading), &["Verdict"]];
    let table = results::table(&header.concat(), rows);
    print!("{table}");
    if let Some(origin) = origin {
        let [page, subject, command, nodes] = match has_levels {
            true => ["levels", "Levels of Lose a record", "findings --levels --record", "brokers and one controller"],
            false => [
                "findings",
                "Weak settings and their repairs",
                "findings --record",
                "combined broker and controller nodes",
            ],
        };
        let title = format!("{subject} on Apache Kafka {}", peer::VERSION);
        let body =
            format!("Apache Kafka runs as three {nodes}, {SETUP}\n\n{table}\n## Faults\n\n{}", faults(&selected));
        origin.record(page, &title, command, &body)?;
    }
    ensure!(failed.is_empty(), "Apache Kafka did not confirm these findings: {}", failed.join(", "));
    Ok(())
}

/// Returns the selected findings, and the origin of the results if they are to be recorded.
fn read_options(args: &[String], all: &'static [Finding]) -> Result<(Vec<&'static Finding>, Option<Origin>)> {
    let mut selected = Vec::new();
    let mut is_recorded = false;
    for arg in args {
        match all.iter().find(|finding| finding.name == arg) {
            Some(finding) if selected.iter().any(|it: &&Finding| it.name == finding.name) => {}
            Some(finding) => selected.push(finding),
            None if arg == "--record" => is_recorded = true,
            None => {
                let names = Vec::from_iter(all.iter().map(|it| it.name)).join(", ");
                bail!("unknown argument {arg}\n{HELP}\n\nThe names are {names}.")
            }
        }
    }
    ensure!(!is_recorded || selected.is_empty(), "--record replaces the results of every finding, so omit the names");

    if selected.is_empty() {
        selected.extend(all);
    }
    Ok((selected, is_recorded.then(Origin::now).transpose()?))
}

/// Performs the finding's plan, and returns the run with the weak settings and the run with the repair.
fn reproduce(finding: &Finding, kafka: &mut Peer, client: &Program) -> Result<[Run; 2]> {
    let start = |suffix: &str, setting: &str| {
        let topic = format!("{}-{suffix}", finding.name);
        Run::start(client, &[&[&kafka.bootstrap, &topic, setting], finding.shared].concat())
    };
    let runs = [start("weak", finding.weak)?, start("repair", finding.repair)?];

    let mut stage = Stage { kafka, runs };
    stage.command("create")?;
    (finding.plan)(&mut stage)?;
    for run in &mut stage.runs {
        run.finish(finding.sink)?;
    }
    Ok(stage.runs)
}

fn row(finding: &Finding, setting: &str, run: &Run, verdict: &str) -> Vec<String> {
    let mut cells = vec![finding.name.to_owned(), format!("`{setting}`")];
    cells.extend([run.sent, run.acknowledged].map(|count| count.to_string()));
    cells.extend(Harm::ALL.map(|harm| run.count(harm).to_string()));
    cells.push(verdict.to_owned());
    cells
}

fn faults(findings: &[&Finding]) -> String {
    let row = |finding: &&Finding| {
        let shared: Vec<_> = finding.shared.iter().map(|setting| format!("`{setting}`")).collect();
        vec![finding.name.to_owned(), finding.fault.to_owned(), shared.join(", "), finding.difference.to_owned()]
    };
    let header = ["Plan", "Fault", "Set in both runs", "Difference from the simulator's plan"];
    results::table(&header, findings.iter().map(row))
}

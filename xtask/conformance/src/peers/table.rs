//! The per-library test: runs each library alone with its defaults on Kafka Lab and on Apache Kafka, and prints the
//! results as tables. A cell in which the two differ indicates a Kafka Lab bug.

mod known;
pub(super) mod program;
mod step;

use std::{
    collections::BTreeMap,
    path::Path,
    sync::{
        Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::Result;
use xtask::{install::Program, interrupt, tools::print_status};

use self::{
    program::{Response, Running},
    step::{Records, Stage, Step, StepKind, Write},
};
use super::{
    cluster::Cluster,
    libraries::{Availability, Library},
};

/// The timeout for one command sent to a client library's test program. If it expires, that test step fails.
const LIMIT: Duration = Duration::from_secs(60);
const AT_A_TIME: usize = 4;

struct Table {
    title: &'static str,
    steps: Vec<Step>,
}

fn tables() -> Vec<Table> {
    let step = |name, what| Step { name, what };
    let writes = |idempotence: bool| {
        let write = Write { idempotence: Some(idempotence), ..Write::default() };
        let mut steps = vec![
            step("plain", StepKind::Write(Records::Plain, write)),
            step("keyed", StepKind::Write(Records::Keyed, write)),
            step("headers", StepKind::Write(Records::Headers, write)),
            step("tombstone", StepKind::Write(Records::Tombstone, write)),
            step("empty", StepKind::Write(Records::Empty, write)),
            step("text", StepKind::Write(Records::Text, write)),
            step("large", StepKind::Write(Records::Large, write)),
        ];
        for codec in ["gzip", "snappy", "lz4", "zstd"] {
            steps.push(step(codec, StepKind::Write(Records::Compressed, Write { codec: Some(codec), ..write })));
        }
        if idempotence {
            let compressed = Write { codec: Some("gzip"), ..write };
            steps.push(step("large gzip", StepKind::Write(Records::Large, compressed)));
        } else {
            for (name, acks) in [("acks=0", "0"), ("acks=1", "1")] {
                steps.push(step(name, StepKind::Write(Records::Keyed, Write { acks: Some(acks), ..write })));
            }
        }
        steps
    };
    vec![
        Table {
            title: "With defaults, and as an administrator",
            steps: vec![
                step("create", StepKind::Create),
                step("auto-create", StepKind::AutoCreate),
                step("group", StepKind::Group),
                step("since", StepKind::Since),
                step("configs", StepKind::Configs),
                step("groups", StepKind::Groups),
                step("transactions", StepKind::Copy),
                step("delete", StepKind::Delete),
                step("bad name", StepKind::BadName),
            ],
        },
        Table { title: "Writing with idempotence off", steps: writes(false) },
        Table { title: "Writing with idempotence on", steps: writes(true) },
    ]
}

/// The results of testing one client library against one cluster: its version, and the outcome of each step, keyed by
/// (table index, step index).
#[derive(Default)]
pub(super) struct Row {
    version: String,
    cells: BTreeMap<(usize, usize), Cell>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Cell {
    Good,
    Lacks(String),
    Failed(String),
}

impl Cell {
    fn word(&self) -> &'static str {
        match self {
            Self::Good => "ok",
            Self::Lacks(_) => "-",
            Self::Failed(_) => "FAIL",
        }
    }

    fn failure(&self) -> Option<&str> {
        match self {
            Self::Failed(why) => Some(why),
            Self::Good | Self::Lacks(_) => None,
        }
    }

    fn reason(&self) -> Option<&str> {
        match self {
            Self::Good => None,
            Self::Lacks(why) | Self::Failed(why) => Some(why),
        }
    }
}

pub(super) type Rows = BTreeMap<&'static str, Row>;

/// Runs every test step for each available client library on `cluster`, and returns the results by library name. `who`
/// names the cluster in progress messages. Several libraries run at a time, because most of the time is spent waiting.
pub(super) fn run(who: &str, cluster: &Cluster, libraries: &[(Library, Availability)], binary: &Path) -> Result<Rows> {
    let next = AtomicUsize::new(0);
    let rows = Mutex::new(Rows::new());
    std::thread::scope(|scope| {
        for _ in 0..AT_A_TIME {
            scope.spawn(|| {
                while !interrupt::is_interrupted() {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    let Some((library, here)) = libraries.get(number) else { break };
                    if let Availability::Program(program) = here {
                        let player = Runner { who, cluster, binary, name: library.name, program };
                        let row = player.run(&format!("p{number}"));
                        rows.lock().expect("no thread panics with it").insert(library.name, row);
                    }
                }
            });
        }
    });
    interrupt::check()?;
    Ok(rows.into_inner().expect("no thread panics with it"))
}

/// The state for running all test steps of one client library on one cluster.
struct Runner<'a> {
    who: &'a str,
    cluster: &'a Cluster,
    binary: &'a Path,
    name: &'static str,
    program: &'a Program,
}

impl Runner<'_> {
    fn run(&self, prefix: &str) -> Row {
        let begun = Instant::now();
        let mut running = None;
        let mut row = Row::default();
        for (t, table) in tables().iter().enumerate() {
            for (s, step) in table.steps.iter().enumerate().take_while(|_| !interrupt::is_interrupted()) {
                let cell = self.step(step, &format!("{prefix}-{t}"), &mut running);
                if let Cell::Failed(why) = &cell {
                    print_status(&format!("{}: {}, {}: {}", self.who, self.name, step.name, one_line(why)));
                }
                row.cells.insert((t, s), cell);
            }
        }
        row.version = running.as_ref().map(|running| running.version.clone()).unwrap_or_default();
        print_status(&format!(
            "{}: {} {} finished in {:.0} s",
            self.who,
            self.name,
            row.version,
            begun.elapsed().as_secs_f64()
        ));
        row
    }

    fn step(&self, step: &Step, prefix: &str, running: &mut Option<Running>) -> Cell {
        let mut ask = |command| {
            // Restart a program that hung or exited, so that the remaining steps still run.
            if !running.as_mut().is_some_and(Running::is_alive) {
                match Running::start(self.program, self.cluster.bootstrap(), LIMIT) {
                    Ok(started) => *running = Some(started),
                    Err(why) => return Response::Failed(format!("does not start: {why:#}")),
                }
            }
            running.as_mut().expect("it was started above").request(&command, LIMIT)
        };
        let mut stage = Stage { cluster: self.cluster, binary: self.binary, prefix: prefix.to_owned(), ask: &mut ask };
        match stage.run(step) {
            Ok(Response::Done(_)) => Cell::Good,
            Ok(Response::Lacks(why)) => Cell::Lacks(why),
            Ok(Response::Failed(why)) => Cell::Failed(why),
            Err(why) => Cell::Failed(format!("{why:#}")),
        }
    }
}

/// Prints each client library's results on Kafka Lab (`ours`) and Apache Kafka (`theirs`) as Markdown tables.
///
/// Returns a message for each step where the two differ, or for each failed step if `theirs` is `None`. Failures listed
/// in `known.txt` are left out.
pub(super) fn print(libraries: &[(Library, Availability)], ours: &Rows, theirs: Option<&Rows>) -> Vec<String> {
    let mut wrong = Vec::new();
    for (t, table) in tables().iter().enumerate() {
        println!("\n## {}\n", table.title);
        let names: Vec<&str> = table.steps.iter().map(|step| step.name).collect();
        println!("| Library | {} |", names.join(" | "));
        println!("|---|{}", "---|".repeat(names.len()));
        let mut notes = Vec::new();
        for (library, here) in libraries {
            let Some(row) = ours.get(library.name) else {
                if let Availability::Absent(why) = here {
                    println!("| {} | absent: {} |{}", library.name, one_line(why), " |".repeat(names.len() - 1));
                }
                continue;
            };
            let mut words = Vec::new();
            for (s, step) in table.steps.iter().enumerate() {
                let mine = &row.cells[&(t, s)];
                let other = theirs.and_then(|rows| rows.get(library.name)).map(|row| &row.cells[&(t, s)]);
                words.push(match other {
                    Some(other) => format!("{} {}", mine.word(), other.word()),
                    None => mine.word().to_owned(),
                });
                let place = format!("{}, {}", library.name, step.name);
                for (cluster, cell) in [("kafka-lab", Some(mine)), ("Apache Kafka", other)] {
                    if let Some(why) = cell.and_then(Cell::reason) {
                        notes.push((place.clone(), cluster, one_line(why)));
                    }
                }
                let differs = match other {
                    Some(other) => mine.word() != other.word(),
                    None => matches!(mine, Cell::Failed(_)),
                };
                let failures = [Some(mine), other].into_iter().flatten().filter_map(Cell::failure);
                let known: Vec<Option<&str>> =
                    failures.map(|why| known::reason(library.name, step.name, why)).collect();
                for reason in known.iter().flatten() {
                    notes.push((place.clone(), "known", (*reason).to_owned()));
                }
                if differs && (known.is_empty() || known.contains(&None)) {
                    wrong.push(format!("{}: {place}: {}", table.title, one_line(mine.reason().unwrap_or("ok"))));
                }
            }
            println!("| {} {} | {} |", library.name, row.version, words.join(" | "));
        }
        print_notes(&notes);
    }
    println!();
    wrong
}

/// Returns a Markdown table with each library's numbers of passed, unsupported and failed cases.
pub(super) fn summary(ours: &Rows, theirs: Option<&Rows>) -> String {
    let totals = |row: Option<&Row>| {
        let Some(row) = row else { return "not run".into() };
        let count = |word| row.cells.values().filter(|cell| cell.word() == word).count();
        let [passed, failed, unsupported] = ["ok", "FAIL", "-"].map(count);
        format!("{passed} pass, {failed} fail, {unsupported} lack the feature")
    };

    let rows = ours.iter().map(|(name, row)| {
        vec![format!("{name} {}", row.version), totals(Some(row)), totals(theirs.and_then(|rows| rows.get(name)))]
    });
    xtask::results::table(&["Library", "Cases on the lab", "Cases on Apache Kafka"], rows)
}

/// Prints the footnotes that explain failed and unsupported steps under a results table, one line per distinct reason.
/// Each note is (label naming the library and step, cluster name, reason).
fn print_notes(notes: &[(String, &str, String)]) {
    let mut places: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (place, cluster, why) in notes {
        let both = notes.iter().any(|(p, c, w)| p == place && c != cluster && w == why);
        let text = if both { place.clone() } else { format!("{place} ({cluster})") };
        let places = places.entry(why).or_default();
        if !places.contains(&text) {
            places.push(text);
        }
    }
    if !places.is_empty() {
        println!();
    }
    for (why, places) in places {
        println!("- {}: {why}", places.join("; "));
    }
}

pub(super) fn one_line(text: &str) -> String {
    let line: Vec<&str> = text.split_whitespace().collect();
    line.join(" ").chars().take(300).collect()
}

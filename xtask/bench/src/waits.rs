//! The time that a user waits for each command and list, at two sizes of cluster, beside Apache Kafka's tools.
//!
//! Kafka's tools query a node of Kafka Lab too, so that only the tools differ. Each run has a new node, because the last
//! rows delete what the earlier ones read.

mod fixture;
mod rows;

use std::{
    array,
    fs::{self, File},
    path::Path,
    process::{Command, Stdio},
    time::Instant,
};

use anyhow::{Context, Result, ensure};
use xtask::{interrupt, peer, results, tools::print_status};

use self::{
    fixture::Fixture,
    rows::{Action, ROWS, Row},
};
use crate::{
    browse::request_text,
    options::Options,
    usage::{median, precise_children_cpu_seconds, precise_cpu_seconds},
};

/// The number of topics, and of groups of each type, in the usual and in the tenfold input.
const SIZES: [usize; 2] = [100, 1000];

/// The targets for the lab's share of the wall time and of the CPU time of Kafka's tool.
const WALL_TARGET: f64 = 0.5;
const CPU_TARGET: f64 = 0.25;

#[derive(Clone, Copy)]
struct Cost {
    wall_ms: f64,
    cpu_ms: f64,
}

/// Runs the selected rows, and returns the results as Markdown.
pub(super) fn waits(binary: &Path, options: &Options) -> Result<String> {
    let rows = Vec::from_iter(ROWS.iter().filter(|row| options.selects(row.name)));
    ensure!(!rows.is_empty(), "--rows matches no row");
    interrupt::listen()?;
    xtask::raise_file_limit();
    let jars = options.kafka_jars()?;

    // The runs take turns, because a machine's speed can drift by more than the growth that is measured.
    let [mut usual, mut tenfold, mut kafka] = array::repeat(vec![Vec::new(); rows.len()]);
    for _ in 0..options.rounds() {
        add_round(binary, SIZES[0], None, &rows, &mut usual)?;
        add_round(binary, SIZES[1], None, &rows, &mut tenfold)?;
        if jars.is_some() {
            add_round(binary, SIZES[1], jars.as_deref(), &rows, &mut kafka)?;
        }
    }
    let [usual, tenfold, kafka] = [usual, tenfold, kafka].map(|costs| costs.into_iter().map(|it| middle(&it)));

    let cell = |cost: Cost| format!("{:.0}; {:.0}", cost.wall_ms, cost.cpu_ms);
    let share =
        |share: f64, target: f64| if share > target { format!("**{share:.3}**") } else { format!("{share:.3}") };
    let mut table = Vec::new();
    for (((row, usual), tenfold), kafka) in rows.iter().zip(usual).zip(tenfold).zip(kafka) {
        let (usual, tenfold) = usual.zip(tenfold).context("a row did not run")?;
        let shares = |kafka: Cost| {
            [share(tenfold.wall_ms / kafka.wall_ms, WALL_TARGET), share(tenfold.cpu_ms / kafka.cpu_ms, CPU_TARGET)]
                .join("; ")
        };
        table.push(vec![
            format!("`{}`", row.name),
            cell(usual),
            cell(tenfold),
            format!("{:.1}", tenfold.cpu_ms / usual.cpu_ms),
            kafka.map(cell).unwrap_or_default(),
            kafka.map(shares).unwrap_or_default(),
        ]);
    }
    let page = format!(
        "A cell with two values has the wall time first, and then the CPU time. Growth is the CPU time at N = {}, divided by that at\n\
         N = {}. [The rows](../../xtask/bench/src/waits/rows.rs) give each command.\n\n{}",
        SIZES[1],
        SIZES[0],
        results::table(
            &["Row", "Usual, ms", "Tenfold, ms", "Growth", "Kafka's tool, tenfold, ms", "Lab / Kafka"],
            table
        )
    );
    println!("{page}");
    Ok(page)
}

/// Adds one cost to those of each row. With `jars`, runs Kafka's tools, and leaves out the other rows.
fn add_round(binary: &Path, size: usize, jars: Option<&Path>, rows: &[&Row], costs: &mut [Vec<Cost>]) -> Result<()> {
    let fixture = Fixture::start(binary, size)?;
    for (row, costs) in rows.iter().zip(costs) {
        interrupt::check()?;
        let cost = match measure(binary, jars, &fixture, row) {
            // A failure of Kafka's tool leaves its cells empty, so that the other rows still count.
            Err(error) if jars.is_some() => {
                print_status(&format!("Kafka's tool failed in {}: {error:#}", row.name));
                None
            }
            cost => cost.with_context(|| format!("{} at N = {size}", row.name))?,
        };
        if let Some(Cost { wall_ms, cpu_ms }) = cost {
            print_status(&format!("{} at N = {size}: {wall_ms:.0} ms, {cpu_ms:.0} ms of CPU", row.name));
        }
        costs.extend(cost);
    }
    Ok(())
}

fn middle(costs: &[Cost]) -> Option<Cost> {
    let of = |field: fn(&Cost) -> f64| median(&Vec::from_iter(costs.iter().map(field)));
    (!costs.is_empty()).then(|| Cost { wall_ms: of(|it| it.wall_ms), cpu_ms: of(|it| it.cpu_ms) })
}

/// Runs `row` once, and checks its output, because a command that fails would look fast.
fn measure(binary: &Path, jars: Option<&Path>, fixture: &Fixture, row: &Row) -> Result<Option<Cost>> {
    let cpu_seconds = || anyhow::Ok(precise_children_cpu_seconds() + precise_cpu_seconds(&fixture.server_pids())?);
    let began = Instant::now();
    let cpu_before = cpu_seconds()?;

    let output = match (row.action, jars) {
        (Action::Run(line), _) => {
            let line = fixture.expand(line);
            let (program, arguments) = line.split_once(' ').unwrap_or((&line, ""));
            let command = match (jars, rows::kafka_class(program)) {
                (Some(jars), Some(class)) => peer::java(jars, class),
                (Some(_), None) => return Ok(None),
                (None, _) => {
                    let mut command = Command::new(binary);
                    command.arg(program);
                    command
                }
            };
            run(command, arguments, fixture)?
        }
        (_, Some(_)) => return Ok(None),
        (Action::Browse(path, body), None) => fixture.browse(path, body)?,
        (Action::Registry(target), None) => request_text(&fixture.registry_address, target, "", "")?,
        (Action::Register, None) => fixture.register_schemas()?,
    };

    let cost = Cost { wall_ms: began.elapsed().as_secs_f64() * 1e3, cpu_ms: (cpu_seconds()? - cpu_before) * 1e3 };
    let expected = fixture.expand(row.expected);
    ensure!(output.contains(&expected), "the output lacks `{expected}`: {output:.500}");
    Ok(Some(cost))
}

/// Runs `command` with `arguments`, which may end in `< FILE`, and returns both of its output streams.
fn run(mut command: Command, arguments: &str, fixture: &Fixture) -> Result<String> {
    let dir = fixture.files.path();
    let (arguments, input) = match arguments.split_once(" < ") {
        Some((arguments, file)) => (arguments, File::open(dir.join(file))?.into()),
        None => (arguments, Stdio::null()),
    };
    let log = File::create(dir.join("output"))?;
    command.args(arguments.split_whitespace()).current_dir(dir).env("KAFKA_LAB_DIR", fixture.cluster_dir());
    let status = command.stdin(input).stdout(log.try_clone()?).stderr(log).status()?;

    let output = fs::read_to_string(dir.join("output"))?;
    ensure!(status.success(), "{status}: {output:.500}");
    Ok(output)
}

//! Pipes a million lines through each printed solution of the producer challenges, and counts the stored records.
//!
//! A round's input is too small to fill a client's buffer, so the grader cannot show whether a solution handles that.

use std::{
    fs::{self, File},
    io::{BufWriter, Write},
    path::Path,
    process::{Child, Command, ExitStatus},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

use super::{
    grade::{Job, Outcome},
    place,
    programs::{Expected, Language, Program},
    summary,
};
use crate::interrupt;

const RECORDS: u64 = 1_000_000;
const CUSTOMERS: u64 = 100;
const TIME_LIMIT: Duration = Duration::from_secs(300);
/// Runs the program, which is the script's arguments, and then lists the end offsets of its topic.
const SCRIPT: &str = r#""$@"; "$LAB" tool kafka-get-offsets --topic orders > "$OFFSETS""#;

/// Returns the programs among `all` that a producer challenge prints as its solution, in each language that it shows.
pub(super) fn printed_solutions(all: &[Program]) -> Result<Vec<Program>> {
    let mut solutions = Vec::new();
    for programs in all.chunk_by(|a, b| a.challenge == b.challenge) {
        let challenge = &programs[0].challenge;
        if !definition(challenge)?.contains_key("stdin") {
            continue;
        }
        let text = read(challenge, "en.md")?;
        for language in Language::ALL {
            let blocks = solution_blocks(&text, language);
            if !blocks.is_empty() {
                let missing = || format!("no right program of {challenge} has its solution's {} code", language.name());
                solutions.push(with_blocks(programs, &blocks)?.with_context(missing)?.clone());
            }
        }
    }
    Ok(solutions)
}

/// Runs the jobs one at a time, each on a new cluster.
pub(super) fn run(binary: &Path, jobs: &[Job], scratch: &Path) -> Result<Vec<Outcome>> {
    let mut outcomes = Vec::new();
    for job in jobs {
        let outcome = produce(binary, job, scratch)?;
        interrupt::check()?;
        let mark = if outcome.is_expected { "ok" } else { "UNEXPECTED" };
        println!("[{}/{}] {mark} {}", outcomes.len() + 1, jobs.len(), summary::line(&outcome));
        outcomes.push(outcome);
    }
    Ok(outcomes)
}

fn read(challenge: &str, file: &str) -> Result<String> {
    let path = crate::root().join("lessons/challenges").join(challenge).join(file);
    fs::read_to_string(&path).with_context(|| path.display().to_string())
}

fn definition(challenge: &str) -> Result<toml::Table> {
    Ok(toml::from_str(&read(challenge, "challenge.toml")?)?)
}

/// Returns the code blocks in `language` that the section `Solution` of a challenge's text has.
fn solution_blocks(text: &str, language: Language) -> Vec<&str> {
    let fence = if language == Language::Node { "javascript" } else { language.name() };
    let solution = text.split_once("## Solution").map_or("", |(_, solution)| solution);
    let blocks = solution.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
    blocks.filter(|(name, _)| name.trim() == fence).map(|(_, code)| code).collect()
}

/// Returns the first right program that contains every block, apart from white space.
fn with_blocks<'a>(programs: &'a [Program], blocks: &[&str]) -> Result<Option<&'a Program>> {
    let squeezed = |code: &str| code.split_whitespace().collect::<String>();
    for program in programs.iter().filter(|program| program.name.starts_with("right-")) {
        let source = squeezed(&fs::read_to_string(&program.source)?);
        if blocks.iter().all(|block| source.contains(&squeezed(block))) {
            return Ok(Some(program));
        }
    }
    Ok(None)
}

fn write_input(challenge: &str, path: &Path) -> Result<()> {
    let definition = definition(challenge)?;
    let format = definition.get("input").and_then(|input| input.get("format")?.as_str());
    let mut input = BufWriter::new(File::create(path)?);
    for number in 0..RECORDS {
        if format == Some("keyed-by-order") {
            writeln!(input, "order-{number} details-{number}")?;
        } else {
            writeln!(input, "customer-{} order-{number}", number % CUSTOMERS)?;
        }
    }
    Ok(input.flush()?)
}

fn produce(binary: &Path, job: &Job, scratch: &Path) -> Result<Outcome> {
    let input = scratch.join("input");
    let offsets = scratch.join("offsets");
    let log = place().join(format!("million-{}-{}.log", job.challenge, job.program));
    write_input(&job.challenge, &input)?;
    let output = File::create(&log)?;
    let mut command = Command::new(binary);
    command.args(["dev", "--port", "0", "--topic", "orders:3", "--", "sh", "-ec", SCRIPT, "sh"]).args(&job.command);
    command.env("LAB", binary).env("OFFSETS", &offsets).current_dir(&job.directory);
    command.stdin(File::open(input)?).stdout(output.try_clone()?).stderr(output);
    let started = Instant::now();
    let status = wait(command.spawn().with_context(|| format!("starting {}", binary.display()))?)?;
    let seen = if status.success() {
        format!("{} records", count(&fs::read_to_string(offsets)?)?)
    } else if started.elapsed() > TIME_LIMIT {
        "no exit within the time limit".into()
    } else {
        status.to_string()
    };
    let expected = format!("{RECORDS} records");
    let is_expected = seen == expected;
    if is_expected {
        fs::remove_file(&log)?;
    }
    Ok(Outcome {
        challenge: job.challenge.clone(),
        program: job.program.clone(),
        seed: 1,
        must_pass: job.expected == Expected::Passes,
        expected,
        seen,
        is_expected,
        is_complete: true,
        seconds: started.elapsed().as_secs_f64(),
        kept: (!is_expected).then_some(log),
    })
}

/// Waits for `kafka-lab dev`, and stops it at the time limit or if xtask is interrupted.
fn wait(mut lab: Child) -> Result<ExitStatus> {
    let started = Instant::now();
    while started.elapsed() <= TIME_LIMIT && !interrupt::is_interrupted() {
        if let Some(status) = lab.try_wait()? {
            return Ok(status);
        }
        thread::sleep(Duration::from_millis(50));
    }
    // SIGKILL would leave its nodes and the program running.
    Command::new("sh").arg("-c").arg(format!("kill -TERM {}", lab.id())).status()?;
    Ok(lab.wait()?)
}

/// Adds up the lines `TOPIC:PARTITION:OFFSET` that `kafka-get-offsets` prints.
fn count(offsets: &str) -> Result<u64> {
    ensure!(!offsets.is_empty(), "kafka-get-offsets listed no partition");
    let offset = |line: &str| line.rsplit_once(':')?.1.parse::<u64>().ok();
    offsets.lines().map(|line| offset(line).with_context(|| format!("kafka-get-offsets printed {line:?}"))).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::challenges::programs;

    #[test]
    fn each_starter_of_a_producer_challenge_has_a_printed_solution_that_is_a_right_program() {
        let all = programs::all().unwrap();
        let solutions = printed_solutions(&all).unwrap();
        let is_producer = |program: &&Program| definition(&program.challenge).unwrap().contains_key("stdin");
        let starters: Vec<&Program> = all.iter().filter(|program| program.is_starter()).filter(is_producer).collect();
        assert!(!starters.is_empty());
        for starter in starters {
            let solves = |it: &Program| it.challenge == starter.challenge && it.language == starter.language;
            assert!(solutions.iter().any(solves), "{} prints no solution for {}", starter.challenge, starter.name);
        }
    }
}

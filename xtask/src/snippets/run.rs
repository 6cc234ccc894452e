//! Runs the programs in one JVM under `kafka-lab dev`, and compares the outcomes with the expected ones.

use std::{path::Path, process::Command};

use anyhow::{Context, Result, bail, ensure};

use super::{
    compile::{IMPORTS, Java},
    plan::Program,
};

/// Replaces Kafka's clients with the harness's subclasses, because a single-class import takes precedence.
const CLIENTS: &str = "import harness.KafkaConsumer; import harness.KafkaProducer; import harness.KafkaShareConsumer;";

/// One run of a program, as `harness.Main` reports it.
pub(super) struct Run {
    program: usize,
    /// The fault and the group protocol.
    conditions: String,
    /// Empty if the run was safe.
    problems: String,
}

pub(super) fn run_all(java: &Java, programs: &[Program], binary: &Path) -> Result<Vec<Run>> {
    let classes = (0..programs.len()).map(|index| format!("Program{index}"));
    let sources = classes.clone().zip(programs).map(|(class, program)| (class.clone(), source(&class, program)));
    if let Some(printed) = java.compile(sources)? {
        bail!("a program does not compile. Check its application in xtask/snippets/snippets.toml:\n{printed}");
    }
    let mut dev = Command::new(binary);
    dev.args(["dev", "--port", "0", "--", "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp"]);
    let output = dev.arg(&java.class_path).arg("harness.Main").args(classes).output();
    let output = output.with_context(|| format!("cannot run {}. Build it first.", binary.display()))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the snippets' harness failed with {}:\n{errors}", output.status);
    Ok(String::from_utf8_lossy(&output.stdout).lines().filter_map(parse_run).collect())
}

/// Returns the problems of the correct programs, and names the wrong programs that did not fail as expected.
pub(super) fn problems(programs: &[Program], runs: &[Run]) -> Vec<String> {
    let mut problems = Vec::new();
    for (index, Program { name, fails, .. }) in programs.iter().enumerate() {
        let own = runs.iter().filter(|run| run.program == index);
        match fails {
            Some(expected) if own.clone().any(|run| run.problems.contains(expected)) => continue,
            Some(expected) => problems.push(format!("{name} must fail with \"{expected}\", but does not")),
            None if own.clone().next().is_none() => problems.push(format!("{name} was not run")),
            None => {}
        }
        let failed = own.filter(|run| !run.problems.is_empty());
        problems.extend(failed.map(|run| format!("{name}, with {}: {}", run.conditions, run.problems)));
    }
    problems
}

fn source(class: &str, Program { scope, members, setup, body, .. }: &Program) -> String {
    format!(
        "{IMPORTS}{CLIENTS}\npublic class {class} extends harness.{scope} {{\n{members}\n\
         protected void setup() throws Exception {{\n{setup}\n}}\n\
         protected void body() throws Exception {{\n{body}\n}}\n}}\n"
    )
}

/// Parses a line of `harness.Main`. Returns `None` for other lines, which snippets may print.
fn parse_run(line: &str) -> Option<Run> {
    let (program, rest) = line.strip_prefix("run\tProgram")?.split_once('\t')?;
    let (conditions, problems) = rest.split_once('\t')?;
    Some(Run { program: program.parse().ok()?, conditions: conditions.into(), problems: problems.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(fails: Option<&str>, printed: &str) -> Vec<String> {
        let program = Program { name: "a".into(), fails: fails.map(String::from), ..Program::default() };
        problems(&[program], &printed.lines().filter_map(parse_run).collect::<Vec<_>>())
    }

    #[test]
    fn a_correct_program_must_pass_every_run() {
        assert_eq!(check(None, "7\nrun\tProgram0\tno fault\t"), [""; 0]);
        assert_eq!(check(None, "run\tProgram0\tno fault\t\nrun\tProgram0\ta fault\tlost"), ["a, with a fault: lost"]);
        assert_eq!(check(None, "7"), ["a was not run"]);
    }

    #[test]
    fn a_wrong_program_must_fail_for_the_listed_reason() {
        assert_eq!(check(Some("lost"), "run\tProgram0\tno fault\t\nrun\tProgram0\ta fault\t2 lost"), [""; 0]);
        assert_eq!(check(Some("lost"), "run\tProgram0\tno fault\t").len(), 1);
        assert_eq!(check(Some("lost"), "run\tProgram0\tno fault\tit threw").len(), 2);
    }
}

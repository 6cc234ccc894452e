//! `cargo xtask examples [NAME]`: runs the Spring, Streams and Connect examples under `kafka-lab dev`, and checks what
//! they print.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{
    lab::{self, Build},
    peer,
    tools::{self, print_status, which},
};

/// An example application, such as a Spring Kafka project, that runs to completion and prints results that can be
/// checked.
pub(crate) struct Application {
    /// The name of the application's directory under `examples`.
    pub name: &'static str,
    /// The executables, such as `java` and `mvn`, that must be installed to run this example.
    pub programs: &'static [&'static str],
    /// The command that runs this example, exactly as `examples/README.md` gives it.
    command: &'static str,
    /// The texts that the example must print, grouped into sequences. The texts of one sequence must appear in order,
    /// but different sequences may interleave.
    expected: &'static [&'static [&'static str]],
}

pub(crate) const APPLICATIONS: [Application; 3] = [
    Application {
        name: "spring-retry",
        programs: &["java", "javac", "mvn"],
        command: "mvn -q -f examples/spring-retry spring-boot:run",
        expected: &[
            &[
                "billing: order-1 created processed on attempt 3",
                "billing: order-1 paid processed on attempt 1",
                "billing: order-2 corrupt failed on attempt 3",
                "billing-dlt: order-2 corrupt is a dead letter",
                "kafka_dlt-original-topic = billing",
            ],
            &[
                "shipping: order-1 paid processed on attempt 1",
                "shipping-retry-2000: order-1 created processed on attempt 3",
                "shipping-dlt: order-2 corrupt is a dead letter",
                "kafka_original-topic = shipping",
            ],
        ],
    },
    Application {
        name: "streams-word-count",
        programs: &["java", "javac", "mvn"],
        command: "mvn -q -f examples/streams-word-count compile exec:exec",
        expected: &[
            &["records = 1\n", "records = 2\n", "records = 3\n"],
            &["kafka = 1\n"],
            &["stores = 1\n"],
            &["streams = 1\n"],
            &["count = 1\n"],
            &["stay = 1\n"],
        ],
    },
    Application {
        name: "connect-files",
        programs: &["java", "mvn", "curl"],
        command: "examples/connect-files/run.sh",
        expected: &[&[
            "output.txt: first line\noutput.txt: second line\noutput.txt: third line\nsource position",
            r#""position":34}"#,
            r#""kafka_offset":3}"#,
        ]],
    },
];

/// Runs `cargo xtask examples`: runs the example application named in `args`, or all of them, and checks their output.
pub(crate) fn examples(args: &[String]) -> Result<()> {
    let selected = select(args)?;
    for Application { name, programs, .. } in &selected {
        if let Some(program) = programs.iter().find(|program| which(program).is_none()) {
            bail!("the example {name} needs {program}; install it and run the command again");
        }
    }
    let (sh, binary) = (tools::shell()?, lab::build_for_clients(Build::Checked)?);
    selected.iter().try_for_each(|application| application.check(&sh, &binary))
}

/// Returns the application that `args` names, or all if it names none.
pub(crate) fn select(args: &[String]) -> Result<Vec<&'static Application>> {
    let names = APPLICATIONS.map(|application| application.name).join(", ");
    match args {
        [] => Ok(APPLICATIONS.iter().collect()),
        [name] => {
            let found = APPLICATIONS.iter().find(|application| application.name == name);
            Ok(vec![found.with_context(|| format!("unknown example {name}; choose from {names}"))?])
        }
        _ => bail!("examples takes at most one name; choose from {names}"),
    }
}

impl Application {
    /// Runs the example application against a new cluster, which is started with the `kafka-lab` executable at
    /// `binary`. Returns an error if the application fails, or if its output lacks the expected texts in the expected
    /// order.
    pub(crate) fn check(&self, sh: &Shell, binary: &Path) -> Result<()> {
        let name = self.name;
        print_status(&format!("running examples/{name}"));
        let run = cmd!(sh, "{binary} dev --port 0 --").args(self.command.split(' '));
        let output = run.env("CONNECT_PORT", peer::free_port()?.to_string()).quiet().ignore_status().output()?;
        let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        ensure!(output.status.success(), "the example {name} failed with {}:\n{stdout}{stderr}", output.status);
        if let Some(text) = self.expected.iter().find_map(|sequence| first_missing(&stdout, sequence)) {
            bail!("the example {name} did not print {text:?} in the expected order:\n{stdout}{stderr}");
        }
        Ok(())
    }
}

/// Checks that the texts of `sequence` occur in `output` in order. Returns the first text that is missing or out of
/// order, or `None` if all are found.
fn first_missing<'a>(mut output: &str, sequence: &[&'a str]) -> Option<&'a str> {
    for text in sequence {
        let Some((_, rest)) = output.split_once(text) else { return Some(text) };
        output = rest;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_or_reordered_output_is_detected() {
        assert_eq!(first_missing("created, retried, paid", &["created", "paid"]), None);
        assert_eq!(first_missing("paid, created", &["created", "paid"]), Some("paid"));
        assert_eq!(first_missing("paid", &["created", "paid"]), Some("created"));
    }

    #[test]
    fn the_readme_gives_the_commands_that_are_checked() {
        let readme = std::fs::read_to_string(crate::root().join("examples/README.md")).unwrap();
        for Application { command, .. } in APPLICATIONS {
            assert!(readme.contains(&format!("kafka-lab dev --port 0 -- {command}\n")), "{command}");
        }
    }
}

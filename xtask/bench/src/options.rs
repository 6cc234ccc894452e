//! The command line of `cargo xtask bench`.

use std::{num::NonZeroU32, path::PathBuf};

use anyhow::{Context, Result, bail};

pub(super) const HELP: &str = "\
cargo xtask bench [NAME]... [OPTION]... runs the named benchmarks, or all of them.

  --binary PATH     measure this kafka-lab binary instead of building one
  --baseline PATH   one, three, sim: also measure this binary, such as an earlier release
  --rows PATTERNS   workloads, waits: run only these rows, such as 'json-*,latency', and write no page
  --rounds N        workloads, waits, sim: the number of measured rounds, which also scales Kafka's warm-up (default: 3)
  --no-kafka        workloads, waits, one, three: leave out Apache Kafka, and write no page
  --short           security: only check that the benchmark runs, and write no page";

#[derive(Clone, Default)]
pub(super) struct Options {
    pub names: Vec<String>,
    pub binary: Option<PathBuf>,
    pub baseline: Option<PathBuf>,
    pub is_short: bool,
    rows: Option<String>,
    rounds: Option<NonZeroU32>,
    omits_kafka: bool,
}

impl Options {
    pub(super) fn parse(args: &[String]) -> Result<Self> {
        let mut options = Self::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value"));
            match arg.as_str() {
                "--binary" => options.binary = Some(value()?.into()),
                "--baseline" => options.baseline = Some(value()?.into()),
                "--rows" => options.rows = Some(value()?.clone()),
                "--rounds" => options.rounds = Some(value()?.parse().context("--rounds needs a number above 0")?),
                "--no-kafka" => options.omits_kafka = true,
                "--short" => options.is_short = true,
                _ if arg.starts_with('-') => bail!("unknown option {arg}\n{HELP}"),
                _ => options.names.push(arg.clone()),
            }
        }
        Ok(options)
    }

    pub(super) fn with_rows(&self, patterns: &str) -> Self {
        Self { rows: Some(patterns.into()), ..self.clone() }
    }

    pub(super) fn selects(&self, row: &str) -> bool {
        let matches = |pattern: &str| match pattern.split_once('*') {
            Some((start, end)) => row.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
            None => row == pattern,
        };
        self.rows.as_ref().is_none_or(|patterns| patterns.split(',').any(matches))
    }

    pub(super) fn rounds(&self) -> u32 {
        self.rounds.map_or(3, NonZeroU32::get)
    }

    /// Returns the directory of Apache Kafka's jars, if Kafka takes part in the run.
    pub(super) fn kafka_jars(&self) -> Result<Option<PathBuf>> {
        if self.omits_kafka { Ok(None) } else { xtask::peer::jars() }
    }

    /// Whether the run leaves something out, and so must not replace a page of results.
    pub(super) fn is_partial(&self) -> bool {
        self.rows.is_some() || self.omits_kafka || self.is_short
    }

    /// Returns the command that a page of results names. Paths are left out, because they mean nothing elsewhere.
    pub(super) fn command(&self, name: &str) -> String {
        let mut command = format!("bench {name}");
        command.extend(self.binary.as_ref().map(|_| " --binary PATH"));
        command.extend(self.baseline.as_ref().map(|_| " --baseline PATH"));
        command.extend(self.rounds.map(|rounds| format!(" --rounds {rounds}")));
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Options> {
        Options::parse(&line.split(' ').map(String::from).collect::<Vec<_>>())
    }

    #[test]
    fn a_filtered_run_is_not_recorded() {
        let options = parse("workloads --rows *-zstd,members-50").unwrap();
        assert_eq!(options.names, ["workloads"]);
        assert_eq!(["json-zstd", "members-50", "members-500"].map(|row| options.selects(row)), [true, true, false]);
        assert!(options.is_partial());
        assert!(!parse("workloads --rounds 5").unwrap().is_partial());
    }

    #[test]
    fn bad_options_are_rejected() {
        for line in ["--rounds 0", "--binary", "--row large"] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}

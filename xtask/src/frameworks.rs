//! `cargo xtask frameworks [NAME]... [--rewrite]`: runs the cases in `core/testdata/frameworks` on the Java frameworks
//! that the simulator models, and checks or replaces their recorded output.
//!
//! The cases of `NAME.txt` are run by `xtask/frameworks/NameCases.java`. The test `core/tests/engine/frameworks` compares the
//! simulator with the same output.
//!
//! - `streams.txt`: `TopologyTestDriver`, or `KafkaStreams` and a broker if there are several partitions. Compares:
//!   Inner and left joins of streams and tables, global tables, windowed counts, unequal partition counts, different
//!   partitioners and repartitioning.
//! - `connect.txt`: A standalone worker and a broker. Compares: Converters, transforms and their order,
//!   `errors.tolerance`, dead letters, failures in `put`, and idle tasks.
//! - `mirror.txt`: The classes of MirrorMaker 2, and the whole program between two brokers. Compares: Offset syncs, the
//!   syncs that are kept, translation, checkpoints and synced group offsets.
//!
//! The Connect cases use two small connectors in `xtask/frameworks`. The CDC snapshot is not compared, because Kafka
//! has no CDC connector. To compare another framework, add `NAME.txt`, the program `xtask/frameworks/NameCases.java`,
//! and a module in `core/tests/engine/frameworks`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use xshell::{Shell, cmd};

use crate::{
    challenges::QUICK_JVM,
    cluster::wait_port,
    peer::{self, Peer},
    tools::{self, print_status},
};

const CASES: &str = "core/testdata/frameworks";
const PROGRAMS: &str = "xtask/frameworks";
const NEEDS: &str = "frameworks needs a JDK and Maven";
const ARTIFACTS: [&str; 3] = ["kafka_2.13", "kafka-streams-test-utils", "connect-runtime"];
/// The comparison whose programs need the jars of MirrorMaker 2, and those programs.
const MIRROR: (&str, [&str; 2]) = ("mirror", ["MirrorCases.java", "OffsetTranslation.java"]);
const BROKER_CONFIG: [(&str, &str); 5] = [
    ("auto.create.topics.enable", "false"),
    ("group.initial.rebalance.delay.ms", "0"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
];

pub(crate) fn frameworks(args: &[String]) -> Result<()> {
    let sh = tools::shell()?;
    let known = names()?;
    let (flags, selected): (Vec<&String>, Vec<&String>) = args.iter().partition(|arg| *arg == "--rewrite");
    if let Some(unknown) = selected.iter().find(|name| !known.contains(name)) {
        bail!("unknown argument {unknown}; choose from {}, and optionally add --rewrite", known.join(", "));
    }
    let mut differences = Vec::new();
    for name in known.iter().filter(|name| selected.is_empty() || selected.contains(name)) {
        print_status(&format!("running the {name} cases on Apache Kafka {}", peer::VERSION));
        let file = format!("{CASES}/{name}.txt");
        let (recorded, actual) = (sh.read_file(&file)?, run(&sh, name)?);
        if flags.is_empty() {
            differences.extend(differing_cases(&recorded, &actual).into_iter().map(|it| format!("{file}: {it}")));
        } else {
            sh.write_file(&file, actual)?;
        }
    }
    ensure!(differences.is_empty(), "{}\n\nTo accept this output, add --rewrite.", differences.join("\n\n"));
    Ok(())
}

/// Compiles the Java programs, with warnings as errors.
pub(crate) fn lint(sh: &Shell) -> Result<()> {
    [false, true].into_iter().try_for_each(|is_mirror| compile(sh, is_mirror, tempfile::tempdir()?.path()).map(drop))
}

/// Returns the names of the comparisons, which are those of their files.
fn names() -> Result<Vec<String>> {
    Ok(crate::checkout::entries(CASES)?
        .iter()
        .filter_map(|file| Some(file.file_stem()?.to_str()?.to_owned()))
        .collect())
}

fn jars() -> Result<PathBuf> {
    peer::fetch("frameworks", peer::VERSION, &ARTIFACTS)?.context(NEEDS)
}

/// Compiles the programs for MirrorMaker 2, or all others, into `classes`. Returns the directory of their jars.
fn compile(sh: &Shell, is_mirror: bool, classes: &Path) -> Result<PathBuf> {
    let libs = if is_mirror { peer::connector_jars()?.context(NEEDS)? } else { jars()? };
    let (mut sources, jars) = (crate::checkout::entries(PROGRAMS)?, libs.join("*"));
    sources.retain(|file| file.ends_with("Cases.java") || MIRROR.1.iter().any(|it| file.ends_with(it)) == is_mirror);
    // The manifests of some jars name files that Maven does not install, which `path` would report.
    let javac = cmd!(sh, "javac -Xlint:all,-path -Werror -proc:none -encoding UTF-8 -cp {jars} -d {classes}");
    javac.args(sources).quiet().run()?;
    Ok(libs)
}

/// Runs the cases of the comparison `name` on new clusters, and returns the text of their file with the actual output.
fn run(sh: &Shell, name: &str) -> Result<String> {
    let work = tempfile::tempdir()?;
    let work = work.path();
    let (libs, broker) = (compile(sh, name == MIRROR.0, work)?, jars()?);
    let class = format!("{}{}Cases", name[..1].to_uppercase(), &name[1..]);
    let source = sh.read_file(format!("{PROGRAMS}/{class}.java"))?;
    let count = if source.contains("Cases.secondBootstrap()") { 2 } else { 1 };
    let clusters = (0..count).map(|_| Peer::up_with(&broker, 1, &BROKER_CONFIG)).collect::<Result<Vec<_>>>()?;
    let mut java = cmd!(sh, "java").args(QUICK_JVM).arg("-cp").arg(std::env::join_paths([&libs.join("*"), work])?);
    for (property, cluster) in ["bootstrap", "second.bootstrap"].into_iter().zip(&clusters) {
        wait_port(&cluster.bootstrap)?;
        java = java.arg(format!("-D{property}={}", cluster.bootstrap));
    }
    // Many cases fail on purpose, and the frameworks would log each failure.
    let java = java.arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
    let output = work.join("output.txt");
    let java = java.arg(format!("-Djava.io.tmpdir={}", work.display())).arg(class);
    java.arg(format!("{CASES}/{name}.txt")).arg(&output).quiet().run()?;
    Ok(sh.read_file(output)?)
}

/// Describes each case whose text differs between the `recorded` and the `actual` file.
fn differing_cases(recorded: &str, actual: &str) -> Vec<String> {
    let [recorded, actual] = [recorded, actual].map(|text| text.trim_end().split("\n\n").collect::<Vec<_>>());
    if recorded.len() != actual.len() {
        return vec![format!("the file has {} blocks, but the program wrote {}", recorded.len(), actual.len())];
    }
    let differing = recorded.into_iter().zip(actual).filter(|(recorded, actual)| recorded != actual);
    let describe = |(recorded, actual): (&str, &str)| {
        let output = actual.split_once("\n----").map_or("", |(_, output)| output);
        format!("the output differs in\n{recorded}\n---- The framework's output is:{output}")
    };
    differing.map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_changed_case_is_reported() {
        let recorded = "case a\n----\n1\n\ncase b\n----\n2\n";
        assert_eq!(differing_cases(recorded, recorded), [] as [String; 0]);
        let [difference] = &differing_cases(recorded, &recorded.replace('2', "3"))[..] else { panic!() };
        assert!(difference.contains("case b\n----\n2") && difference.ends_with("is:\n3"), "{difference}");
        assert_eq!(differing_cases(recorded, "case a\n----\n1\n").len(), 1);
    }
}

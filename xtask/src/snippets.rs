//! `cargo xtask snippets [--remedies] [BINARY]`: compiles the Java that lessons and error pages show, and runs it with
//! Kafka's client against `kafka-lab dev`.
//!
//! The snippets are the entries of `[code]` in each `lesson.toml`, the `code` of each question that contains Java, and
//! the remedies in `lessons/errors/*.jsh`. Each one is run unless `xtask/snippets/snippets.toml` marks it. Without a
//! JDK or Maven, the check is skipped with a notice.
//!
//! # Compiling
//!
//! Snippets are compiled against kafka-clients, kafka-streams and Spring Kafka. A question's `code` counts as Java if
//! it contains a semicolon.
//!
//! - A snippet is a method body that may throw checked exceptions. If it starts with an annotation, `public` or `void`,
//!   it is a class body instead.
//! - The usual packages are imported. `Scope`, `Step` and `Question` in `xtask/snippets/harness` declare the names in
//!   scope, such as `props`, `producer`, `consumer`, `admin`, `timeout`, the producer records `order` and `payment`,
//!   `process(record)` and `log(value)`.
//!
//! # Running
//!
//! The command runs each snippet with Kafka's Java client against `kafka-lab dev`. The input has two partitions of five
//! records, and consumers run under both group protocols. These are the runs, each with the behaviour that fails it:
//!
//! - Without a fault: It throws, or leaves a polled record unfinished.
//! - `process` always throws for the fourth record: It commits an offset past an unfinished record. Every run checks
//!   this, on the broker.
//! - An eager rebalance while every partition is paused: The partitions are no longer paused.
//! - One record cannot be deserialized, after `poisonPill()` in `setup`: It commits past that record before a dead
//!   letter is stored.
//! - The broker rejects the first, second or third send: The exception is neither thrown nor passed to `log`.
//!
//! These rules apply to every run:
//!
//! - A record is finished once `process` has returned and, if the snippet sends, an output with the record's key is
//!   stored.
//! - A snippet that polls the given `consumer` is repeated until the input ends, and the consumer is then closed. An
//!   exception that escapes counts as a crash, without `close()`.
//! - Auto-commit is on unless the snippet contains `enable.auto.commit=false`, usually in a comment. Under the consumer
//!   protocol only `close()` and rebalances auto-commit, because the client's periodic commit races with `poll()`.

mod compile;
mod plan;
mod run;

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use toml::{Table, Value};

pub(crate) use self::{compile::IMPORTS, plan::NO_AUTO_COMMIT};
use self::{compile::Java, plan::Plan};
use crate::{
    lab::{self, Build},
    peer,
    tools::{print_status, which},
};

const SPRING_KAFKA_VERSION: &str = "4.2.1";

/// The directory of the remedies in `lessons`, with which their snippets' names begin.
const REMEDIES: &str = "errors/";

struct Snippet {
    /// The location of the Java snippet in the form `LESSON/FILE: NAME`, such as `java-clinic/quiz.toml: group-id`.
    name: String,
    /// The class in `xtask/snippets/harness` that provides the names that the snippet uses: `Step` or `Question`.
    scope: &'static str,
    code: String,
}

impl Snippet {
    /// Whether the code declares methods or classes. Otherwise it is a sequence of statements.
    fn declares_members(&self) -> bool {
        let first = self.code.lines().find(|line| !line.is_empty() && !line.starts_with("//")).unwrap_or_default();
        ["@", "public ", "void "].iter().any(|start| first.starts_with(start))
            || first.starts_with("int ") && first.ends_with('{')
    }
}

pub(crate) fn snippets(args: &[String]) -> Result<()> {
    let only_remedies = args.iter().any(|arg| arg == "--remedies");
    let binary = args.iter().find(|arg| *arg != "--remedies");
    let binary = binary.map_or_else(|| lab::build_for_clients(Build::Checked), |it| Ok(it.into()))?;
    check_selected(&binary, only_remedies).map(drop)
}

/// Compiles the lessons' Java snippets, and runs them against `binary`. Returns `false` if the check was skipped
/// because the JDK or Maven is missing.
pub(crate) fn check(binary: &Path) -> Result<bool> {
    check_selected(binary, false)
}

fn check_selected(binary: &Path, only_remedies: bool) -> Result<bool> {
    if which("javac").is_none() {
        print_status("skipped: compiling the lessons' Java needs javac. Install a JDK 25 or newer.");
        return Ok(false);
    }
    let Some(jars) = jars()? else { return Ok(false) };
    let mut snippets = read_snippets(&crate::root().join("lessons/course"))?;
    snippets.extend(read_remedies()?);
    let mut plan = Plan::read(&snippets)?;
    if only_remedies {
        snippets.retain(|snippet| snippet.name.starts_with(REMEDIES));
        plan.programs.retain(|program| program.name.starts_with(&location(REMEDIES)));
        plan.marks.must_not_compile.clear();
    }
    let java = Java::with_harness(&jars)?;

    let problems = compile::problems(&java, &snippets, &plan.marks.must_not_compile)?;
    ensure!(problems.is_empty(), "the lessons' Java has mistakes:\n{}", problems.join("\n"));
    let faulty = plan.marks.must_not_compile.len();
    print_status(&format!(
        "{} snippets compile against kafka-clients {} and Spring Kafka {SPRING_KAFKA_VERSION}, and {faulty} fail as intended",
        snippets.len() - faulty,
        peer::VERSION
    ));

    let runs = run::run_all(&java, &plan.programs, binary)?;
    let problems = run::problems(&plan.programs, &runs);
    ensure!(problems.is_empty(), "the lessons' Java fails when it runs:\n{}", problems.join("\n"));

    let summary = if only_remedies {
        format!(
            "{} remedies pass, and {} omissions fail as intended",
            snippets.len(),
            plan.programs.len() - snippets.len()
        )
    } else {
        plan.summary(snippets.len())
    };
    print_status(&format!("in {} runs, {summary}", runs.len()));
    Ok(true)
}

/// Returns the directory of the jars that snippets may use, or `None` without Java or Maven.
pub(crate) fn jars() -> Result<Option<PathBuf>> {
    let artifacts = [
        ["org.apache.kafka", "kafka-clients", peer::VERSION],
        ["org.apache.kafka", "kafka-streams", peer::VERSION],
        ["org.springframework.kafka", "spring-kafka", SPRING_KAFKA_VERSION],
    ];
    peer::fetch_artifacts("target/peer/snippets/libs", &artifacts)
}

/// Returns the entry `name` of `[code]` in a lesson.
pub(crate) fn lesson_code(lesson: &str, name: &str) -> Result<String> {
    let table = read_table(&crate::root().join("lessons/course").join(lesson).join("lesson.toml"))?;
    let code = table.get("code").and_then(|code| code.get(name)?.as_str());
    Ok(code.with_context(|| format!("the lesson {lesson} has no snippet {name}"))?.to_owned())
}

fn read_snippets(lessons: &Path) -> Result<Vec<Snippet>> {
    let mut snippets = Vec::new();
    for entry in fs::read_dir(lessons)? {
        let entry = entry?;
        let lesson = entry.file_name().display().to_string();
        let mut add = |file: &str, name: &str, scope, code: &str| {
            snippets.push(Snippet { name: format!("{lesson}/{file}: {name}"), scope, code: code.to_owned() });
        };
        let table = read_table(&entry.path().join("lesson.toml"))?;
        for (name, code) in table.get("code").and_then(Value::as_table).into_iter().flatten() {
            add("lesson.toml", name, "Step", code.as_str().unwrap_or_default());
        }
        let table = read_table(&entry.path().join("quiz.toml"))?;
        for question in table.get("quiz").and_then(Value::as_array).into_iter().flatten() {
            let field = |key: &str| question.get(key).and_then(Value::as_str).unwrap_or_default();
            // Questions also show tool output and settings, which have no semicolon.
            if field("code").contains(';') {
                add("quiz.toml", field("name"), "Question", field("code"));
            }
        }
    }
    snippets.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(snippets)
}

fn read_remedies() -> Result<Vec<Snippet>> {
    let mut snippets = Vec::new();
    for path in crate::checkout::entries(location(REMEDIES))? {
        if path.extension().is_some_and(|extension| extension == "jsh") {
            let name = format!("{REMEDIES}{}", path.file_name().unwrap_or_default().display());
            snippets.push(Snippet { name, scope: "Step", code: fs::read_to_string(path)? });
        }
    }

    snippets.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(snippets)
}

/// Returns where the snippet `name` is in the repository.
fn location(name: &str) -> String {
    if name.starts_with(REMEDIES) { format!("lessons/{name}") } else { format!("lessons/course/{name}") }
}

/// Reads a TOML file. A missing file counts as empty.
fn read_table(file: &Path) -> Result<Table> {
    if !file.is_file() {
        return Ok(Table::new());
    }
    fs::read_to_string(file)?.parse().with_context(|| format!("cannot parse {}", file.display()))
}

//! `cargo xtask snippets`: compiles the Java that lessons show against the real Kafka client, Kafka Streams and
//! Spring Kafka.
//!
//! The snippets are the entries of `[code]` in each `lesson.toml`, and the `code` of each question that contains Java.
//! One run of `javac` compiles them all, each in its own file. Without a JDK or Maven, the check is skipped with a
//! notice.

use std::{fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};
use toml::{Table, Value};

use crate::{
    peer,
    tools::{print_status, which},
};

const SPRING_KAFKA_VERSION: &str = "4.2.0";

/// The quiz snippets that must fail to compile, as (snippet location, text expected in the compiler error). Marking
/// them in the snippets themselves would reveal the answers.
const MUST_NOT_COMPILE: [(&str, &str); 3] = [
    ("java-clinic/quiz.toml: group-id", "String cannot be converted to ConsumerGroupMetadata"),
    ("java-clinic/quiz.toml: committed", "TopicPartition cannot be converted to Set<TopicPartition>"),
    ("java-clinic/quiz.toml: backoff", "class Backoff"),
];

/// The imports that precede every snippet. The single-class imports resolve classes that have the same name in several
/// packages.
const IMPORTS: &str = "\
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.*;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.springframework.kafka.annotation.*;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.support.*;
import org.springframework.util.backoff.FixedBackOff;
";

/// Java base classes that declare the variables and methods that the lessons' snippets take for granted. A snippet from
/// `lesson.toml` is compiled in a subclass of `Step`, and a quiz snippet in a subclass of `Question`.
const SCOPES: &str = "
abstract class Step {
    Properties props;
    KafkaProducer<String, String> producer;
    KafkaConsumer<String, String> consumer;
    Admin admin;
    StreamsBuilder builder;
    Duration timeout;
    ProducerRecord<String, String> order, payment;
    TopicPartition partition;

    abstract void process(ConsumerRecord<String, String> record);
    abstract void log(Object value);
}

abstract class Question {
    record Order(String customer) {}
    record Event(String customer, String text) {}
    record Payment(String customer, String toJson) {}

    KafkaConsumer<String, Order> consumer;
    KafkaProducer<String, String> producer;
    ExecutorService workers;
    List<Event> events;
    Properties config, props;
    boolean running;

    abstract void charge(ConsumerRecord<String, Order> order);
    abstract void pack(ConsumerRecord<String, Order> order);
    abstract void bill(ConsumerRecord<String, String> order);
    abstract void chargeCard(Order order);
    abstract void readToTheEnd(KafkaConsumer<String, String> consumer);
    abstract void log(Object value);
}
";

struct Snippet {
    /// The location of the Java snippet in the form `LESSON/FILE: NAME`, such as `java-clinic/quiz.toml: group-id`.
    name: String,
    /// The name of the Java base class that provides the variables and methods the snippet uses: `Step` or `Question`,
    /// both defined in [`SCOPES`].
    scope: &'static str,
    code: String,
}

/// An error of `javac` in one snippet.
struct CompileError {
    /// The index of the failing snippet in the list of all compiled snippets.
    snippet: usize,
    line: usize,
    /// The error message from `javac`, followed by its indented detail lines.
    text: String,
}

/// Checks that the lessons' Java snippets compile, except for those that are meant to fail. Returns `true` if the check
/// ran, or `false` if it was skipped because the JDK or Maven is missing.
pub fn compile() -> Result<bool> {
    if which("javac").is_none() {
        print_status("skipped: compiling the lessons' Java needs javac. Install a JDK 17 or newer.");
        return Ok(false);
    }
    let artifacts = [
        ["org.apache.kafka", "kafka-clients", peer::VERSION],
        ["org.apache.kafka", "kafka-streams", peer::VERSION],
        ["org.springframework.kafka", "spring-kafka", SPRING_KAFKA_VERSION],
    ];
    let directory = format!("target/peer/snippets-{}-{SPRING_KAFKA_VERSION}/libs", peer::VERSION);
    let Some(jars) = peer::fetch_artifacts(&directory, &artifacts)? else { return Ok(false) };
    let snippets = read_snippets(&crate::root().join("lessons"))?;
    let problems = problems(&snippets, &javac(&snippets, &jars)?);
    ensure!(problems.is_empty(), "the lessons' Java has mistakes:\n{}", problems.join("\n"));
    let faulty = MUST_NOT_COMPILE.len();
    print_status(&format!(
        "{} snippets compile against kafka-clients {} and Spring Kafka {SPRING_KAFKA_VERSION}, and {faulty} fail as intended",
        snippets.len() - faulty,
        peer::VERSION
    ));
    Ok(true)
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

/// Reads a TOML file. A missing file counts as empty.
fn read_table(file: &Path) -> Result<Table> {
    if !file.is_file() {
        return Ok(Table::new());
    }
    fs::read_to_string(file)?.parse().with_context(|| format!("cannot parse {}", file.display()))
}

/// Whether the code declares methods or classes. Otherwise it is a sequence of statements.
fn declares_members(code: &str) -> bool {
    let first = code.lines().find(|line| !line.is_empty() && !line.starts_with("//")).unwrap_or_default();
    ["@", "public ", "void "].iter().any(|start| first.starts_with(start))
        || first.starts_with("int ") && first.ends_with('{')
}

/// Returns the Java source file for a snippet. The imports and the class header share the first line with the code, so
/// that `javac` reports the snippet's own line numbers.
fn source(index: usize, Snippet { scope, code, .. }: &Snippet) -> String {
    let (open, close) = if declares_members(code) { ("", "") } else { ("void run() throws Exception {", "}") };
    format!(
        "{} abstract class Snippet{index} extends {scope} {{ {open} {code}\n{close}}}\n",
        IMPORTS.replace('\n', " ")
    )
}

fn javac(snippets: &[Snippet], jars: &Path) -> Result<Vec<CompileError>> {
    let directory = tempfile::tempdir()?;
    let mut javac = Command::new("javac");
    javac.current_dir(directory.path()).arg("-cp").arg(jars.join("*"));
    javac.args(["-J-Duser.language=en", "-encoding", "UTF-8", "-proc:none", "-nowarn", "-Xmaxerrs", "1000"]);
    // Otherwise the intended type errors would hide unreachable code and unhandled exceptions in all other snippets.
    javac.arg("-XDshould-stop.ifError=FLOW");
    let sources = snippets.iter().enumerate().map(|(i, snippet)| (format!("Snippet{i}.java"), source(i, snippet)));
    for (file, text) in sources.chain([("Scopes.java".to_owned(), format!("{IMPORTS}{SCOPES}"))]) {
        fs::write(directory.path().join(&file), text)?;
        javac.arg(file);
    }
    let output = javac.output().context("cannot run javac")?;
    let printed = String::from_utf8_lossy(&output.stderr);
    let errors = parse_errors(&printed);
    let is_explained = output.status.success() || !errors.is_empty() && !printed.contains("Scopes.java:");
    ensure!(is_explained, "javac failed outside the snippets:\n{printed}");
    Ok(errors)
}

/// Parses the output of `javac` into one `CompileError` per error. Each error starts at a line such as
/// `Snippet3.java:2: error: cannot find symbol`, which names snippet 3 and its line 2.
fn parse_errors(printed: &str) -> Vec<CompileError> {
    let heading = |line: &str| {
        let (snippet, rest) = line.strip_prefix("Snippet")?.split_once(".java:")?;
        let (line, text) = rest.split_once(": error: ")?;
        Some(CompileError { snippet: snippet.parse().ok()?, line: line.parse().ok()?, text: text.to_owned() })
    };
    let mut errors = Vec::new();
    let mut lines = printed.lines();
    while let Some(line) = lines.next() {
        if let Some(error) = heading(line) {
            errors.push(error);
            // Skips the source line and its caret, because a snippet's first line also holds the imports.
            lines.nth(1);
        } else if let Some(error) = errors.last_mut().filter(|_| line.starts_with(' ')) {
            error.text = format!("{}\n{line}", error.text);
        }
    }
    errors
}

fn problems(snippets: &[Snippet], errors: &[CompileError]) -> Vec<String> {
    let describe = |error: &CompileError| {
        let Snippet { name, code, .. } = &snippets[error.snippet];
        let line = code.lines().nth(error.line - 1).unwrap_or_default().trim();
        format!("lessons/{name}, line {}: {}\n  in: {line}", error.line, error.text)
    };
    let errors_in = |name: &'static str| errors.iter().filter(move |error| snippets[error.snippet].name == name);
    let is_faulty =
        |error: &CompileError| MUST_NOT_COMPILE.iter().any(|(name, _)| snippets[error.snippet].name == *name);
    let mut problems: Vec<String> = errors.iter().filter(|error| !is_faulty(error)).map(describe).collect();
    // A syntax error stops `javac` before it checks types, which hides the intended errors.
    if !problems.is_empty() {
        return problems;
    }
    for (name, expected) in MUST_NOT_COMPILE {
        if !errors_in(name).any(|error| error.text.contains(expected)) {
            problems.push(format!("lessons/{name} must fail with \"{expected}\" (MUST_NOT_COMPILE), but does not"));
            problems.extend(errors_in(name).map(describe));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn snippet(name: &str) -> Snippet {
        Snippet { name: name.to_owned(), scope: "Step", code: "log(1);\n  lag(2);".to_owned() }
    }

    #[test]
    fn an_error_names_the_lesson_snippet_and_line() {
        let printed =
            "Snippet0.java:2: error: cannot find symbol\n  lag(2);\n  ^\n  symbol: method lag(int)\n1 error\n";
        assert_eq!(
            problems(&[snippet("keys/lesson.toml: send")], &parse_errors(printed)),
            ["lessons/keys/lesson.toml: send, line 2: cannot find symbol\n  symbol: method lag(int)\n  in: lag(2);"]
        );
    }

    #[test]
    fn faulty_snippets_must_fail_for_the_listed_reason() {
        let snippets = MUST_NOT_COMPILE.map(|(name, _)| snippet(name));
        let error = |i: usize| CompileError { snippet: i, line: 1, text: MUST_NOT_COMPILE[i].1.to_owned() };
        let mut errors: Vec<CompileError> = (0..snippets.len()).map(error).collect();
        assert_eq!(problems(&snippets, &errors), [""; 0]);
        assert_eq!(problems(&snippets, &errors[1..]).len(), 1);
        errors[0].text = "';' expected".to_owned();
        assert!(problems(&snippets, &errors)[0].contains("must fail with"));
    }
}

//! The security test: five libraries each produce, and consume in a group, with every security protocol and SASL
//! mechanism. Each also keeps a consumer connected for several SASL session lifetimes (KIP-368).
//!
//! `cargo xtask peers --security` passes the settings of a secured listener to each program in a file. For Java,
//! `PEER_PROPERTIES` names a client properties file. For confluent-kafka, kafka-python, KafkaJS and franz-go,
//! `PEER_SECURITY` names a JSON object with `protocol` and, where they apply, `mechanism`, `username`, `password`,
//! `token`, and the paths of the PEM files `ca` and `keystore`. Java's response to `read` also has the consumer's count
//! of `reauthentications`.

mod node;
mod token;

use std::{path::Path, thread, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use xtask::{install::Program, interrupt, tools::print_status};

use self::node::{Node, SESSION_MS};
use super::{
    libraries::{self, Availability},
    table::{
        one_line,
        program::{Response, Running},
    },
};

/// The libraries whose programs read security settings. confluent-kafka stands for librdkafka.
const LIBRARIES: [&str; 5] = ["Java", "confluent-kafka", "kafka-python", "kafkajs", "franz-go"];
const MECHANISMS: [&str; 4] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"];
const LIMIT: Duration = Duration::from_secs(90);
const RECORDS: usize = 20;

struct Case {
    listener: &'static str,
    mechanism: Option<&'static str>,
}

impl Case {
    fn name(&self) -> String {
        format!("{} {}", self.listener, self.mechanism.unwrap_or_default()).trim_end().to_owned()
    }
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::from(["PLAINTEXT", "SSL"].map(|listener| Case { listener, mechanism: None }));
    for listener in ["SASL_PLAINTEXT", "SASL_SSL"] {
        cases.extend(MECHANISMS.map(|mechanism| Case { listener, mechanism: Some(mechanism) }));
    }
    cases.push(Case { listener: "REAUTH", mechanism: Some("SCRAM-SHA-256") });
    cases
}

/// Runs every case for the libraries whose names contain one of `only`, or for all, and prints a table. Returns a
/// message for each failure. With `strict`, a library that cannot be installed is a failure.
pub(super) fn run(only: &[String], strict: bool, binary: &Path) -> Result<Vec<String>> {
    let is_selected =
        |name: &&str| only.is_empty() || only.iter().any(|o| name.to_lowercase().contains(&o.to_lowercase()));
    let libraries = libraries::prepare_named(&LIBRARIES.into_iter().filter(is_selected).collect::<Vec<_>>());
    if libraries.is_empty() {
        return Ok(Vec::new());
    }
    interrupt::listen()?;
    let (node, cases) = (Node::start(binary)?, cases());
    let (mut wrong, mut rows) = (Vec::new(), Vec::new());
    for (library, availability) in &libraries {
        let program = match availability {
            Availability::Program(program) => program,
            Availability::Absent(why) => {
                rows.push(format!("| {} | absent: {} |", library.name, one_line(why)));
                wrong.extend(strict.then(|| format!("{} is unavailable: {why}", library.name)));
                continue;
            }
        };
        let mut cells = Vec::new();
        for (number, case) in cases.iter().enumerate() {
            let result = check(&node, program, case, &format!("{}-{number}", library.name));
            interrupt::check()?;
            cells.push(if result.is_ok() { "ok" } else { "FAIL" });
            if let Err(why) = result {
                let failure = format!("{}, {}: {}", library.name, case.name(), one_line(&format!("{why:#}")));
                print_status(&failure);
                wrong.push(failure);
            }
        }
        print_status(&format!("security: {} finished", library.name));
        rows.push(format!("| {} | {} |", library.name, cells.join(" | ")));
    }
    let names: Vec<_> = cases.iter().map(Case::name).collect();
    println!("\n## Security\n\n| Library | {} |\n|---|{}", names.join(" | "), "---|".repeat(names.len()));
    println!("{}\n", rows.join("\n"));
    Ok(wrong)
}

fn check(node: &Node, program: &Program, case: &Case, topic: &str) -> Result<()> {
    node.create_topic(topic)?;
    let (bootstrap, program) = node.client(program, case)?;
    let start = || Running::start(&program, &bootstrap, LIMIT);
    let records: Vec<_> = (0..RECORDS).map(|i| json!({"key": "k", "value": format!("v{i}"), "headers": []})).collect();
    let write = json!({"do": "write", "topic": topic, "records": records});
    let mut client = start()?;
    let consumed = if case.listener == "REAUTH" {
        read_across_sessions(node, &mut start()?, topic, || request(&mut client, &write).map(drop))?
    } else {
        request(&mut client, &write)?;
        request(&mut client, &json!({"do": "group", "topic": topic, "group": topic, "count": RECORDS}))?
    };
    ensure!(consumed["records"] == json!(records), "it consumed {}", consumed["records"]);
    Ok(())
}

/// Lets `consumer` wait for the records of `topic` for several session lifetimes, until `write` produces them.
fn read_across_sessions(
    node: &Node,
    consumer: &mut Running,
    topic: &str,
    write: impl FnOnce() -> Result<()>,
) -> Result<Value> {
    let logged = node.log()?.len();
    let consumed = thread::scope(|scope| {
        let reading = scope.spawn(|| request(consumer, &json!({"do": "read", "topic": topic, "count": RECORDS})));
        thread::sleep(Duration::from_millis(4 * SESSION_MS));
        write()?;
        reading.join().ok().context("the reading thread panicked")?
    })?;
    // A client that does not re-authenticate is disconnected, and would hide that by reconnecting.
    let log = node.log()?;
    if let Some(line) = log[logged..].lines().find(|line| line.contains("expired")) {
        bail!("the broker closed a connection: {line}");
    }
    let count = consumed["reauthentications"].as_f64();
    ensure!(count.is_none_or(|count| count > 0.0), "the client's metrics show no re-authentication");
    Ok(consumed)
}

fn request(client: &mut Running, command: &Value) -> Result<Value> {
    match client.request(command, LIMIT) {
        Response::Done(response) => Ok(response),
        Response::Lacks(why) | Response::Failed(why) => bail!("{}: {why}", command["do"]),
    }
}

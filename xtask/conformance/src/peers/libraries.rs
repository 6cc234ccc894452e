//! The libraries that are tested separately, and how to install each.

use std::path::PathBuf;

use anyhow::Result;
use xtask::install::{self, Program};

pub(super) struct Library {
    pub name: &'static str,
    made: fn() -> Result<Program>,
}

/// The result of installing a client library: the test program that uses it, or the reason that it cannot run on this
/// machine.
pub(super) enum Availability {
    Program(Program),
    Absent(String),
}

const LIBRARIES: [Library; 13] = [
    Library { name: "Java", made: || install::java("Peer") },
    Library { name: "kcat", made: kcat },
    Library { name: "confluent-kafka", made: || install::python("confluent.py") },
    Library { name: "kafka-python", made: || install::python("kafka_python.py") },
    Library { name: "aiokafka", made: || install::python("aio.py") },
    Library { name: "kafkajs", made: || install::node("node", "kafkajs.mjs") },
    Library { name: "@confluentinc/kafka-javascript", made: || install::node("confluent-js", "confluent.mjs") },
    Library { name: "@platformatic/kafka", made: || install::node("node", "platformatic.mjs") },
    Library { name: "franz-go", made: || install::go("franz") },
    Library { name: "sarama", made: || install::go("sarama") },
    Library { name: "kafka-go", made: || install::go("kafkago") },
    Library { name: "rdkafka (crate)", made: || install::rust("rdkafka") },
    Library { name: "krafka", made: || install::rust("krafka") },
];

/// Installs kcat and returns the Python script that drives it. The script needs only the standard library.
fn kcat() -> Result<Program> {
    install::kcat()?;
    let script = install::sources().join("python/kcat.py").display().to_string();
    Ok(Program { path: PathBuf::from("python3"), args: vec![script] })
}

/// Installs the client libraries to test, and returns each with its test program or the reason that it is unavailable.
/// If the list `only` is not empty, it selects the libraries whose names contain one of its strings.
pub(super) fn prepare(only: &[String]) -> Vec<(Library, Availability)> {
    install_all(
        LIBRARIES.into_iter().filter(|library| only.is_empty() || only.iter().any(|o| library.name_contains(o))),
    )
}

/// Like [`prepare`], for the libraries with exactly these `names`.
pub(super) fn prepare_named(names: &[&str]) -> Vec<(Library, Availability)> {
    install_all(LIBRARIES.into_iter().filter(|library| names.contains(&library.name)))
}

fn install_all(selected: impl Iterator<Item = Library>) -> Vec<(Library, Availability)> {
    selected
        .map(|library| {
            let here = match (library.made)() {
                Ok(program) => Availability::Program(program),
                Err(why) => Availability::Absent(format!("{why:#}")),
            };
            (library, here)
        })
        .collect()
}

impl Library {
    fn name_contains(&self, name: &str) -> bool {
        self.name.to_lowercase().contains(&name.to_lowercase())
    }
}

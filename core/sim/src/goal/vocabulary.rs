//! The names of the goal language, for `kafka-lab lesson words` and `docs/reference/goals.md`.

use super::{
    events::event_types,
    functions::FUNCTIONS,
    properties::{Kind, property_signatures},
};

/// One section of the reference for the language of lesson goals: a heading, and the properties, functions or events
/// under it.
pub struct Words {
    /// The heading of this section of the goal language's reference, such as `the cluster`, `functions` or `events`.
    pub of: &'static str,
    pub words: Vec<String>,
}

/// Returns the reference for the language of lesson goals, in sections. Each kind of object has a section with its
/// properties. A section of functions and a section of events follow.
pub fn vocabulary() -> Vec<Words> {
    let properties =
        KINDS.iter().map(|&(of, kind)| Words { of, words: property_signatures(kind).map(String::from).collect() });
    let functions = FUNCTIONS.iter().map(|function| function.usage.to_owned()).collect();
    let events = event_types().map(|event| format!("{}{{{}}}", event.name, event.fields.join(", "))).collect();
    properties.chain([Words { of: "functions", words: functions }, Words { of: "events", words: events }]).collect()
}

const KINDS: &[(&str, Kind)] = &[
    ("the cluster", Kind::Cluster),
    ("a broker, brokers[1]", Kind::Broker),
    ("a topic, t(\"orders\")", Kind::Topic),
    ("a partition, t(\"orders\").p(0)", Kind::Partition),
    ("a replica, t(\"orders\").p(0).r(1)", Kind::Replica),
    ("a batch, t(\"orders\").p(0).batch", Kind::Batch),
    ("a transaction, transaction(\"shop\")", Kind::Transaction),
    ("the quorum", Kind::Quorum),
    ("a producer, prod(\"P1\")", Kind::Producer),
    ("a consumer, consumer(\"A\")", Kind::Consumer),
    ("an application, application(\"T1\")", Kind::Application),
    ("a table, table(\"invoices\")", Kind::Table),
    ("a queue, queue(\"jobs\")", Kind::Queue),
    ("the schema registry, registry", Kind::Registry),
    ("a group, group(\"billing\")", Kind::Group),
    ("a member, group(\"billing\").member(\"A\")", Kind::Member),
    ("MirrorMaker, mirror", Kind::Mirror),
    ("remote storage, remote_storage", Kind::RemoteStorage),
    ("a link, link(1, 2)", Kind::Link),
    ("the learner", Kind::Learner),
];

#[cfg(test)]
mod tests {
    use super::*;

    const SCRIPTS: &[&str] = &[
        include_str!("../../../testdata/sim/goals.txt"),
        include_str!("../../../testdata/sim/goals-bandwidth.txt"),
        include_str!("../../../testdata/sim/goals-batches.txt"),
        include_str!("../../../testdata/sim/goals-client-errors.txt"),
        include_str!("../../../testdata/sim/goals-client-metrics.txt"),
        include_str!("../../../testdata/sim/goals-coordinator-failover.txt"),
        include_str!("../../../testdata/sim/goals-consumer-protocol.txt"),
        include_str!("../../../testdata/sim/goals-groups.txt"),
        include_str!("../../../testdata/sim/goals-joins.txt"),
        include_str!("../../../testdata/sim/goals-connectors.txt"),
        include_str!("../../../testdata/sim/goals-services.txt"),
        include_str!("../../../testdata/sim/goals-mirror.txt"),
        include_str!("../../../testdata/sim/goals-pipelines.txt"),
        include_str!("../../../testdata/sim/goals-processing.txt"),
        include_str!("../../../testdata/sim/goals-records.txt"),
        include_str!("../../../testdata/sim/goals-remote-storage.txt"),
        include_str!("../../../testdata/sim/goals-security.txt"),
        include_str!("../../../testdata/sim/goals-share-groups.txt"),
        include_str!("../../../testdata/sim/goals-transactions.txt"),
        include_str!("../../../testdata/sim/goals-storage.txt"),
        include_str!("../../../testdata/sim/goals-words.txt"),
        include_str!("../../../testdata/sim/streams-applications.txt"),
    ];

    #[test]
    fn every_property_and_function_has_a_scripted_test() {
        let goals: Vec<&str> =
            SCRIPTS.iter().flat_map(|script| script.lines()).filter(|line| line.starts_with("goal ")).collect();
        let is_used = |word: &str| goals.iter().any(|line| line.contains(word));
        let properties = KINDS.iter().flat_map(|(of, kind)| property_signatures(*kind).map(move |name| (*of, name)));
        let missing: Vec<_> = properties
            .filter(|(of, name)| !is_used(&if *of == "the cluster" { (*name).into() } else { format!(".{name}") }))
            .collect();
        assert!(missing.is_empty(), "no test in testdata/sim/goals*.txt uses {missing:?}");
        let functions: Vec<&str> =
            FUNCTIONS.iter().map(|f| f.name).filter(|name| !is_used(&format!("{name}("))).collect();
        assert!(functions.is_empty(), "no test in testdata/sim/goals*.txt uses {functions:?}");
    }
}

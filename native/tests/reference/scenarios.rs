//! The reference of the scenario language, from the built-in scenarios and the settings of each kind of statement.

use lab_client::client::SECURITY_SETTINGS;
use lab_protocol::config::table::{Scope, key};
use lab_sim::sim::{Choice, Scenario, scenarios, write};

use crate::markdown::{code, code_list, escape, examples, table};

/// A scenario that has one statement of each kind, with as few settings as possible. The reference page reads each
/// setting's default value from it.
const MINIMAL: &str = "topic orders, producer P1, consumer A subscribe=orders, application T1, table rows, traffic orders, \
                       load orders, mirror orders, group billing, accident \"kill 1\"";

/// Like [`MINIMAL`], for the security statements.
const SECURED: &str = "listener CLIENTS, user NAME, authorizer=on, acl NAME allow=read topic=orders, \
                       quota users/NAME producer_byte_rate=1, producer P1";

#[test]
fn the_page_is_current() {
    let lines = Scenario::parse(MINIMAL).unwrap().lines();
    let choices = |kind: &str| lines.iter().find(|line| line.kind == kind).unwrap().choices.iter();
    let library = scenarios().map(|(name, about)| [code(name), escape(about)]);
    let mut sections = vec![
        ("library", table(["Name", "Description"], library)),
        // Kafka's own keys of nodes and topics are in the configuration reference.
        ("cluster", settings("", choices("").filter(|choice| key(Scope::Broker, choice.key).is_none()))),
        ("topic", settings("topic", choices("topic").filter(|choice| key(Scope::Topic, choice.key).is_none()))),
        ("broker", choices("broker").map(|choice| format!("- {}\n", code(choice.key))).collect()),
    ];
    for kind in ["producer", "consumer", "group", "application", "table", "mirror", "traffic", "load", "accident"] {
        sections.push((kind, settings(kind, choices(kind))));
    }
    let secured = Scenario::parse(SECURED).unwrap().lines();
    let choices = |kind: &str| secured.iter().find(|line| line.kind == kind).unwrap().choices.iter();
    for kind in ["listener", "user", "acl", "quota"] {
        sections.push((kind, settings(kind, choices(kind))));
    }
    let is_access = |choice: &&Choice| choice.key == "listener" || SECURITY_SETTINGS.contains(&choice.key);
    sections.push(("access", settings("access", choices("producer").filter(is_access))));
    crate::check_page("scenarios.md", &sections);
}

#[test]
fn the_examples_parse() {
    for example in examples(&crate::template("scenarios.md"), "scenario") {
        let scenario = Scenario::parse(&example).unwrap_or_else(|error| panic!("{error}\n{example}"));
        assert_eq!(scenario.warnings(), Vec::<String>::new(), "{example}");
    }
}

#[test]
fn every_default_can_be_written() {
    for text in [MINIMAL, SECURED] {
        let lines = Scenario::parse(text).unwrap().lines();
        for (at, line) in lines.iter().enumerate() {
            for (index, choice) in line.choices.iter().enumerate().filter(|(_, choice)| !choice.value.is_empty()) {
                let mut explicit = lines.clone();
                explicit[at].choices[index].said = true;
                let setting = format!("{} {}={}", line.kind, choice.key, choice.value);
                let scenario = Scenario::parse(&write(&explicit)).unwrap_or_else(|error| panic!("{setting}: {error}"));
                assert_eq!(scenario.lines()[at].get(choice.key), choice.value, "{setting}");
                assert_eq!(scenario.warnings(), Vec::<String>::new(), "{setting}");
            }
        }
    }
}

fn settings<'a>(kind: &str, choices: impl Iterator<Item = &'a Choice>) -> String {
    let mut choices: Vec<&Choice> = choices.collect();
    choices.sort_by_key(|choice| choice.key);
    let row = |choice: &Choice| {
        // A list of numbers is what the cluster builder offers, not all that a scenario accepts.
        let values = Some(choice.values()).filter(|values| values.iter().any(|value| value.parse::<u32>().is_err()));
        [code(choice.key), escape(choice.words()), code_list(values.unwrap_or_default()), default(kind, choice)]
    };
    table(["Setting", "Description", "Values", "Default"], choices.into_iter().map(row))
}

/// Returns the default to show for the setting `choice` in a statement of this `kind`, such as `topic`. It is the value
/// in the example scenario [`MINIMAL`], or a description if that value would mislead.
fn default(kind: &str, choice: &Choice) -> String {
    match (kind, choice.key) {
        ("topic", "partitions") => "`num.partitions`".into(),
        ("topic", "rf") => "`default.replication.factor`".into(),
        ("listener", "protocol") => "its name if that is a protocol, else `SASL_SSL`".into(),
        ("access", "listener") => "the first".into(),
        ("consumer", "subscribe") => "required".into(),
        ("application", "group.id" | "transactional.id") => "its name".into(),
        (_, "partition.assignment.strategy") => "`range`, then `cooperative-sticky`".into(),
        ("traffic", "by") => "all producers".into(),
        ("load", "by") => "the first producer".into(),
        ("accident", "at") => "the value of `opens`".into(),
        _ => code(&choice.value),
    }
}

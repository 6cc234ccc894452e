//! A scenario's setting takes effect or gets a warning, wherever it stands among the statements.

use lab_protocol::config::table::{self, Scope};
use lab_runtime::view::{Action, PartitionView};
use lab_sim::sim::{Draft, Scenario, Session, World, write};

fn warnings(text: &str) -> Vec<String> {
    Scenario::parse(text).unwrap_or_else(|why| panic!("{text}: {why}")).warnings()
}

fn of_topic(scenario: &Scenario, topic: &str, key: &str) -> String {
    scenario.lines().iter().find(|line| line.kind == "topic" && line.name == topic).unwrap().get(key).into()
}

#[test]
fn a_topic_key_before_every_topic_is_the_default_of_the_running_brokers() {
    let text = "controllers=1, min=2, partitions=4, rf=2, retention.ms=60000, cleanup.policy=compact, topic a";
    assert_eq!(warnings(text), [""; 0]);

    let mut world = World::new(Scenario::parse(text).unwrap(), 1);
    world.run_for(5000);
    let view = world.view();
    let shape = |it: &PartitionView| (it.replicas.len(), it.min_insync_replicas);
    assert_eq!(Vec::from_iter(view.headline().iter().map(|it| shape(&it.partition))), [(2, 2); 4]);

    world.act(&Action::Type { line: "kafka-configs --describe --topic a --all".into() }).unwrap();
    world.run_for(2000);
    let described = &world.typed().unwrap().said;
    for inherited in ["STATIC_BROKER_CONFIG:log.retention.ms=60000", "STATIC_BROKER_CONFIG:log.cleanup.policy=compact"]
    {
        assert!(described.contains(inherited), "{described}");
    }
}

#[test]
fn every_topic_key_before_the_topics_takes_effect_or_is_reported() {
    for key in table::keys(Scope::Topic) {
        let value = match (key.name, key.default.unwrap_or_default()) {
            ("cleanup.policy", _) => "compact",
            ("compression.type", _) => "lz4",
            ("message.timestamp.type", _) => "LogAppendTime",
            ("min.cleanable.dirty.ratio", _) => "0.25",
            (name, _) if name.ends_with(".level") || name.ends_with("insync.replicas") => "2",
            (name, _) if name.ends_with("throttled.replicas") => "*",
            (_, "false") => "true",
            _ => "2000000",
        };
        let text = format!("{}={value}, topic a", key.name);
        let scenario = Scenario::parse(&text).unwrap();
        if key.synonyms.is_empty() {
            assert!(matches!(&warnings(&text)[..], [one] if one.contains("brokers have no default")), "{text}");
            continue;
        }

        assert_eq!(warnings(&text), [""; 0], "{text}");
        assert_eq!(of_topic(&scenario, "a", key.name), value);
        assert!(scenario.presets().iter().any(|it| it.key == key.synonyms[0].name && it.value == value), "{text}");
        let rewritten = Scenario::parse(&write(&scenario.lines())).unwrap();
        assert_eq!(Scenario { name: scenario.name.clone(), ..rewritten }, scenario, "the builder keeps {text}");
    }
}

#[test]
fn a_setting_that_falls_short_is_reported_and_its_link_still_opens() {
    for (text, expected) in [
        ("retention.ms=long, topic a", "retention.ms=long has no effect, because its value is invalid"),
        ("partitions=0, topic a", "partitions=0 is too small, and counts as 1"),
        ("brokers=2, rf=3, topic a", "rf=3 is too large, and counts as 2"),
        ("brokers=1, 1.log.retention.ms=5, retention.ms=9", "each broker has its own log.retention.ms"),
        ("acks=0, producer P1", "acks=0 has no effect, because no client above it has that setting"),
        ("linger=9, producer P1", "linger=9 has no effect"),
        ("producer P1, static, consumer A subscribe=a", "static has no effect"),
        ("producer P1, max.poll.records=1, consumer A subscribe=a", "max.poll.records=1 has no effect"),
        ("sandbox, on-error=skip, application T1", "on-error=skip has no effect"),
        ("listener L, user ana, user=ana, producer P1", "user=ana has no effect"),
        ("topic a, min=2, topic b", "min=2 applies only to what is declared above it, and not to b"),
        ("sandbox, partitions=9, topic b", "give b its own partitions"),
        ("retention.ms=5, topic a, retention.ms=9, topic b", "not to b"),
        ("sandbox, retention.ms=5, topics=off, topic orders", "not to orders"),
        ("producer P1, acks=0, producer P2 linger.ms=1", "not to P2"),
        ("groups, static, consumer Z subscribe=orders", "give Z its own group.instance.id"),
        ("rf=1, brokers=5, topic a", "rf=1 is overridden by brokers=5"),
        ("offsets.topic.replication.factor=1, brokers=5", "is overridden by brokers=5"),
        ("remote.log.manager.task.interval.ms=9, remote-storage=50", "is overridden by remote-storage=50"),
    ] {
        let session = Session::from_link(&Session::new(text, 7).to_link()).unwrap();
        let found = warnings(&session.scenario);
        assert!(matches!(&found[..], [one] if one.contains(expected)), "{text}: {found:?}");
        assert!(Draft::new(text).wrong().is_some_and(|why| why.contains(expected)), "{text}");
    }
    assert_eq!(Draft::new("topic a\nmin=2\ntopic b").error_line(), Some(2));
}

#[test]
fn a_default_that_exceeds_the_total_of_partitions_is_lowered() {
    let topics: String = (0..25).map(|index| format!(", topic t{index}")).collect();
    let text = format!("partitions=100{topics}");
    assert_eq!(warnings(&text), ["partitions=100 is too large, and counts as 80; write at most 80"]);
    assert!(Scenario::parse(&text).unwrap().topics.iter().all(|topic| topic.partitions == 80));
    assert!(Scenario::parse(&format!("partitions=1{topics}, partitions=100")).unwrap_err().contains("in total"));
}

#[test]
fn a_deliberate_order_is_not_reported() {
    for text in [
        "topic a, min=2, topic b min.insync.replicas=1",
        "topic a, retention.ms=5, topic b, b.retention.ms=9",
        "topic a, min=1, topic b",
        "topic a, min=2, topic a partitions=3",
        "min=2, topic a, topic b min.insync.replicas=1",
        "producer P1, acks=0, consumer A subscribe=a, P1.acks=1",
        "producer P1, acks=0, producer P2 acks=all",
        "rf=3, brokers=5, topic a",
        "sandbox, quiet, traffic orders",
    ] {
        assert_eq!(warnings(text), [""; 0], "{text}");
    }

    // A key between two topics keeps its released meaning.
    let between = Scenario::parse("topic a, min=2, topic b").unwrap();
    assert_eq!(["a", "b"].map(|topic| of_topic(&between, topic, "min.insync.replicas")), ["2", "1"]);
}

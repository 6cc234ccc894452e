//! Tests of scenario parsing and its error messages.

use lab_common::id::NodeKind;

use super::*;

#[test]
fn every_name_reads_back() {
    for (name, what) in scenarios() {
        let scenario = Scenario::parse(name).expect(name);
        assert_eq!(scenario.name, name);
        assert!(what.ends_with('.'), "{name}: {what}");
    }
    let slow = Scenario::parse("three-brokers,linger=100").unwrap();
    assert_eq!(slow.producers().next().unwrap().linger_ms, 100);
    assert_eq!(Scenario::parse(&slow.name), Ok(slow));
    let quiet = Scenario::parse("three-brokers,quiet,linger=100,linger=5,quiet").unwrap();
    assert_eq!((quiet.name.as_str(), quiet.loads.len()), ("three-brokers,linger=5,quiet", 0));
    let slow = Scenario::parse("groups,static,commit=after,processing=200,max.poll.interval.ms=9000").unwrap();
    let members: Vec<_> = slow.consumers().collect();
    assert_eq!(members[1].group_instance_id.as_deref(), Some("B"));
    assert_eq!((members[0].enable_auto_commit, members[0].max_poll_interval_ms), (false, 9000));
    let small = Scenario::parse("sandbox,quiet,partitions=1,rf=2,min=1").unwrap();
    assert!(small.traffic.is_empty() && small.topics[0].replication_factor == 2);
    assert_eq!(Scenario::parse(&small.name), Ok(small));
}

#[test]
fn a_whole_scenario_is_text() {
    let text = "
        # Two topics, and brokers in two racks.
        brokers=2
        broker 1 broker.rack=a
        2.broker.rack=b
        topic payments partitions=4 cleanup.policy=\"compact,delete\"
        topic shop.orders
        shop.orders.retention.ms=60000
        producer P1 acks=1 batch.size=100
        producer P7
        consumer C subscribe=\"payments, shop.orders\" group.id=billing
        consumer D subscribe=payments runs=later
        traffic payments every=100 keys=3 by=P7
        load shop.orders rate=5
        accident \"kill 1 | cut 1 2 one-way; pause 2\" at=6000
        replica.lag.time.max.ms=5000
        opens=7000";
    let scenario = Scenario::parse(text).unwrap();
    assert_eq!((scenario.rack(NodeId(1)).as_deref(), scenario.rack(NodeId(2)).as_deref()), (Some("a"), Some("b")));
    let [payments, orders] = &scenario.topics[..] else { panic!("two topics") };
    assert_eq!((payments.partitions, payments.replication_factor, orders.partitions), (4, 2, 1));
    assert_eq!(payments.configs, [("cleanup.policy".to_owned(), "compact,delete".to_owned())]);
    assert_eq!(orders.configs, [("retention.ms".to_owned(), "60000".to_owned())]);
    let producer = scenario.producers().next().unwrap();
    assert_eq!((producer.acks.name(), producer.batch_size), ("1", 100));
    assert_eq!(scenario.consumers().next().unwrap().topics, ["payments", "shop.orders"]);
    assert_eq!(scenario.spare, [NodeId(1104)]);
    assert_eq!((&scenario.traffic[0].producers[..], scenario.traffic[0].keys.len()), (&[NodeId(1007)][..], 3));
    assert_eq!((scenario.loads[0].producer, scenario.opens_at), (NodeId(1001), Time::from_ms(7000)));
    let [ScheduledFault { at, one_of }] = &scenario.accidents[..] else { panic!("one accident") };
    assert_eq!((*at, one_of.iter().map(Vec::len).collect::<Vec<_>>()), (Time::from_ms(6000), vec![1, 2]));
    let changed: Vec<String> = scenario.presets().into_iter().map(|p| format!("{}={}", p.key, p.value)).collect();
    let changed = changed.join(" ");
    let expected = "default.replication.factor=2 offsets.topic.replication.factor=2 replica.lag.time.max.ms=5000 \
                    share.coordinator.state.topic.replication.factor=2 transaction.state.log.replication.factor=2";
    assert_eq!(changed, expected);
    assert_eq!(Scenario::parse(&scenario.name), Ok(scenario));
}

#[test]
fn a_mistake_names_line_and_cure() {
    for (text, line, cure) in [
        ("sandbx", 1, "no scenario \"sandbx\"; the scenarios are sandbox, shop, three-brokers, one-broker"),
        ("", 1, "the scenarios are sandbox"),
        ("groups\ngroup g share.record.lock.duration.ms=2000", 2, "write at least 15000"),
        ("groups\ngroup g share.auto.ofset.reset=earliest", 2, "did you mean \"share.auto.offset.reset\"?"),
        ("groups\nshare.auto.offset.reset=earliest", 2, "write group NAME share.auto.offset.reset=earliest"),
        ("groups\nA.release=often", 2, "expected key:KEY"),
        ("sandbox,lingr=3", 1, "did you mean \"linger\"?"),
        ("sandbox\nsomething=else", 2, "linger=MILLISECONDS"),
        ("sandbox,linger=x", 1, "expected a number"),
        ("sandbox,partitions=x", 1, "not a number of partitions"),
        ("topic orders rf=abc", 1, "not a number of replicas"),
        ("sandbox\ntopic shop partitions=0", 2, "write at least 1"),
        ("# Ours, and yours.\n\nsandbox\n\nretention.m=5", 5, "did you mean \"retention.ms\"?"),
        ("sandbox\nretention.ms=long", 2, "Not a number of type LONG"),
        ("sandbox\nproducer P1 aks=1", 2, "the settings are acks"),
        ("sandbox\nproducer P1 acks", 2, "write KEY=VALUE"),
        ("sandbox\nproducer A", 2, "A is already a consumer"),
        ("sandbox\nproducer shop", 2, "called P1 to P100"),
        ("sandbox\nconsumer shop", 2, "called A to Z"),
        ("sandbox\nconsumer B group.id=g", 2, "write consumer B subscribe=TOPIC"),
        ("sandbox\ntopic orders retention=5", 2, "as retention.ms"),
        ("sandbox\nbroker 7 broker.rack=a", 2, "the brokers are 1 to 3, and brokers=N adds more"),
        ("sandbox\ntraffic orders by=P7", 2, "write producer P7 above"),
        ("sandbox\ntraffic orders often", 2, "write KEY=VALUE"),
        ("brokers=3\ntraffic orders", 2, "write a line such as producer P1 above"),
        ("sandbox,without=Q", 1, "there is no such client"),
        ("sandbox\nnum.io.threads=5", 2, "does not implement this setting yet"),
        ("sandbox\nbroker 1 log.cleanup.policy=compact", 2, "write log.cleanup.policy=VALUE on a line of its own"),
        ("sandbox\nlog.cleanup.policy=shred", 2, "must be one of: compact, delete"),
        ("sandbox\nbroker 1 log.retention.hours=1h", 2, "Not a number of type INT"),
        ("sandbox\nA.partition.assignment.strategy=range,StickyAssignor", 2, "put a list in double quotes"),
        ("sandbox\nmax.connections=5", 2, "not available in a scenario, only in a real node"),
        ("sandbox\njitter=0.0005", 2, "at most three decimals"),
        ("sandbox\njitter=.", 2, "not a number of milliseconds"),
        ("sandbox\nlatency=10000.001", 2, "write at most 10000"),
    ] {
        let mistake = Scenario::read(text).expect_err(text);
        assert!(mistake.line == line && mistake.why.contains(cure), "{text:?}: {mistake}");
    }
    assert!(Scenario::parse("sandbox\nx=1").unwrap_err().starts_with("line 2: "));
    assert!(Scenario::parse("sandbox,x=1").unwrap_err().starts_with("a scenario has"));
}

/// Checks that a scenario stays the same when it is written as text and parsed again. Covers every built-in scenario,
/// and 300 scenarios that the fuzzer generates.
#[test]
fn what_is_written_down_is_the_scenario() {
    let drawn = (0..300).map(crate::sim::fuzz::generated_scenario);
    let named = scenarios().map(|(name, _)| name.to_owned());
    for text in named.chain(drawn).chain(["groups,static,commit=after,enable.auto.commit=true".into()]) {
        let mut scenario = Scenario::parse(&text).unwrap();
        // Configs are written in name order.
        scenario.topics.iter_mut().for_each(|topic| topic.configs.sort());
        // Clients are written grouped by kind.
        let kinds = [NodeKind::Producer, NodeKind::Consumer, NodeKind::Application];
        scenario.clients.sort_by_key(|client| kinds.iter().position(|kind| *kind == client.kind()));
        let written = write(&scenario.lines());
        let mut again = Scenario::parse(&written).unwrap_or_else(|why| panic!("{text}: {why}\n{written}"));
        assert_eq!(again.lines(), scenario.lines(), "{text}\n{written}");
        again.topics.iter_mut().for_each(|topic| topic.configs.sort());
        again.name.clone_from(&scenario.name);
        assert_eq!(again, scenario, "{text}\n{written}");
    }
}

#[test]
fn every_choice_has_words_and_a_default_that_it_allows() {
    for (name, text) in starts() {
        for (i, line) in Draft::new(text).lines().iter().enumerate() {
            for choice in &line.choices {
                assert!(!choice.words().is_empty(), "{name}: {} of {} has no words", choice.key, line.kind);
                for value in choice.values() {
                    let mut draft = Draft::new(text);
                    draft.choose(i, choice.key, Some(value));
                    // A choice can conflict with the broker count or the group type, which the error then names.
                    // Only a streams group has its changelog topic created for it.
                    let is_conflict = |why: &str| {
                        ["brokers", "group.protocol", "share", "-changelog"].iter().any(|it| why.contains(it))
                    };
                    let possible = draft.wrong().is_none_or(is_conflict);
                    assert!(possible, "{name}: {}={value}: {:?}", choice.key, draft.wrong());
                }
            }
        }
    }
}

#[test]
fn a_draft_is_its_text() {
    let mut draft = Draft::new(
        "# Ours.\nbrokers=5\ntopic orders rf=5\nconsumer A subscribe=orders group.id=g\nbroker 5 broker.rack=a",
    );
    let line = |draft: &Draft, kind: &str| draft.lines().iter().position(|line| line.kind == kind).unwrap();
    draft.choose(0, "brokers", Some("3"));
    draft.add("consumer");
    let topic = line(&draft, "topic");
    draft.rename(topic, "shop");
    draft.choose(topic, "retention.ms", Some("5000"));
    let text = "# Ours.\ncontrollers=3\nbrokers=3\ntopic shop partitions=1 rf=3 retention.ms=5000\n\
                consumer A subscribe=shop group.id=g\nconsumer B subscribe=shop group.id=g\n";
    assert_eq!((draft.text(), draft.wrong()), (text, None));
    draft.choose(topic, "retention.ms", Some("long"));
    assert!(draft.wrong().unwrap().starts_with("line 4: ") && !draft.is_behind(), "{draft:?}");
    draft.choose(topic, "retention.ms", None);
    draft.remove(topic);
    assert_eq!(
        draft.wrong(),
        Some("consumer A reads shop, but there is no such topic: add it, or choose another topic")
    );
    draft.write("brokers=three".into());
    assert!(draft.wrong().unwrap().starts_with("line 1: ") && draft.is_behind());
}

/// Checks that the cluster builder reports the client settings that Kafka's Java clients reject at startup. The
/// expected messages are those of Apache Kafka 4.3.1.
#[test]
fn the_builder_reports_settings_that_kafkas_clients_reject() {
    for (line, words) in [
        ("producer P1 acks=1 enable.idempotence=true", "Must set acks to all"),
        ("producer P1 delivery.timeout.ms=100", "linger.ms + request.timeout.ms, here 30005"),
        ("consumer Z subscribe=orders group.id=g heartbeat.interval.ms=45000", "lower than the session timeout"),
    ] {
        let draft = Draft::new(&format!("sandbox\n{line}"));
        assert!(draft.wrong().is_some_and(|why| why.contains(words)), "{line}: {:?}", draft.wrong());
    }
    assert_eq!(Draft::new("sandbox\nproducer P1 acks=1").wrong(), None);
}

#[test]
fn whoever_cannot_be_served_hears_what_to_change() {
    let begin = |text: &str| crate::sim::trial::begin(text, 7);
    let session = begin("one-broker").unwrap();
    assert_eq!((session.scenario.as_str(), session.seed), ("one-broker", 7));
    let why = begin("one-broker,linger.ms=9,max.message.bytes=10,retention.ms=90000").unwrap_err();
    let cure = "Change max.message.bytes=10 of topic orders; the default is 1048588";
    assert_eq!(why, format!("No record from P1 is acknowledged. {cure}"));
    assert!(begin("one-broker,topics=off").unwrap_err().contains("no such topic"));
    // The cluster's own error message is passed through.
    let rejected = |topic: &str| begin(&format!("one-broker\ntopic {topic}")).unwrap_err();
    assert_eq!(
        rejected("shop min.compaction.lag.ms=10 max.compaction.lag.ms=5"),
        "Topic shop: conflict topic config setting min.compaction.lag.ms (10) > max.compaction.lag.ms (5)"
    );
    assert!(rejected("or/ders").contains("'or/ders' contains one or more characters other than ASCII alphanumerics"));
    assert!(rejected("a.b\ntopic a_b").contains("collides with existing topic"));
    assert_eq!(
        rejected("__cluster_metadata"),
        "Topic __cluster_metadata: Creation of internal topic __cluster_metadata is prohibited."
    );
}

/// Runs `text` for 15 s, and returns the first producer's view.
fn producer_after_run(text: &str) -> lab_runtime::view::ProducerView {
    let mut world = crate::sim::World::new(Scenario::parse(text).unwrap(), 1);
    world.run_until(Time::from_ms(15_000));
    world.view().producers().next().unwrap().clone()
}

#[test]
fn a_producer_without_retries_fails_its_record_and_is_not_idempotent() {
    let lost_response = "controllers=1, brokers=1, topic orders, producer P1 request.timeout.ms=1000, \
                         traffic orders every=500, accident \"cut 1 P1 one-way\" at=8000, accident heal at=10000";
    let default = producer_after_run(lost_response);
    assert!(default.producer_id >= 0 && default.retries > 0 && default.failed == 0, "{default:?}");

    let at_most_once = producer_after_run(&format!("{lost_response}, retries=0"));
    assert!(at_most_once.producer_id < 0 && at_most_once.retries == 0 && at_most_once.failed > 0, "{at_most_once:?}");

    let conflict = Draft::new("topic orders, producer P1 retries=0 enable.idempotence=true");
    assert_eq!(conflict.wrong(), Some("P1: Must set retries to non-zero when using the idempotent producer"));
}

#[test]
fn java_spellings_run_and_survive_the_builder() {
    let text = "groups, retries=3, retry.backoff.ms=0, retry.backoff.max.ms=0, latency=0, jitter=0, \
                partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner, \
                partition.assignment.strategy=\"RoundRobinAssignor, range, range\", accident \"kill 1\" at=8000";
    let scenario = Scenario::parse(text).unwrap();
    assert_eq!(Scenario::parse(&write(&scenario.lines())).unwrap().clients, scenario.clients);
    assert!(producer_after_run(text).acked > 0);
}

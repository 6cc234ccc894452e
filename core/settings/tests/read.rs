//! Reads each accepted form, and checks that hostile input neither leaks nor panics.

use lab_settings::{
    Client, EXAMPLES, Error, File, Key, MAX_BYTES, Options, Origin, Part, Reading, Rewrite, Setting, Value, Word, read,
    rewrite,
};

const CLIENT: &str = include_str!("inputs/client.properties");
const SPRING_YAML: &str = include_str!("inputs/spring.yml");
const SPRING_PROPERTIES: &str = include_str!("inputs/spring.properties");
const PYTHON: &str = include_str!("inputs/dictionaries.py");
const COMPOSE: &str = include_str!("inputs/compose.yml");
const STRIMZI: &str = include_str!("inputs/strimzi.yaml");
const DESCRIBE: &str = include_str!("inputs/describe.txt");
const LOG: &str = include_str!("inputs/producer-log.txt");
const INPUTS: [&str; 8] = [CLIENT, SPRING_YAML, SPRING_PROPERTIES, PYTHON, COMPOSE, STRIMZI, DESCRIBE, LOG];

fn read_texts(texts: &[&str]) -> Result<Reading, Error> {
    let files: Vec<File> = texts.iter().map(|text| File { name: "", text }).collect();
    read(&files, &Options::default())
}

/// Checks the first subject's settings in `expected`, each written as `key=value@origin`, where a number is a line.
#[track_caller]
fn check(texts: &[&str], expected: &str) -> Reading {
    let reading = read_texts(texts).unwrap();
    let show = |setting: &Setting| match setting.origin {
        Origin::Line { line, .. } => format!("{}={}@{line}", setting.key.name(), setting.value),
        origin => format!("{}={}@{origin:?}", setting.key.name(), setting.value),
    };

    let actual: Vec<String> = reading.subjects[0].settings.all().iter().map(show).collect();
    for setting in expected.split_whitespace() {
        assert!(actual.iter().any(|other| other == setting), "no {setting} in {actual:#?}\n{:#?}", reading.notes);
    }
    reading
}

#[track_caller]
fn check_note(reading: &Reading, line: usize, text: &str) {
    let is_found = reading.notes.iter().any(|note| note.place == Some((0, line)) && note.text.contains(text));
    assert!(is_found, "{:#?}", reading.notes);
}

fn spelling(reading: &Reading, key: Key) -> String {
    reading.sources[reading.subjects[0].sources_of(key)[0]].spell(key, key.recommended()).unwrap()
}

fn parts(reading: &Reading) -> Vec<Part> {
    reading.sources.iter().map(|source| source.part).collect()
}

/// Returns the value of `key` in each subject.
fn values(reading: &Reading, key: Key) -> String {
    Vec::from_iter(reading.subjects.iter().map(|subject| subject.settings.get(key).value.to_string())).join(" ")
}

fn gaps(text: &str) -> Vec<&'static str> {
    read_texts(&[text]).unwrap().gaps.iter().map(|gap| gap.key).collect()
}

#[test]
fn java_properties_hold_two_clients() {
    let expected =
        "acks=all@6 retries=1@7 enable.idempotence=true@Default(Java) commit=auto@12 auto.offset.reset=latest@14
        isolation.level=read_uncommitted@Default(Java) min.insync.replicas=2@Assumed racks=3@Assumed";
    let reading = check(&[CLIENT], expected);
    assert_eq!(parts(&reading), [Part::Producer, Part::Consumer]);
    assert_eq!(reading.unused_lines, [(0, 2), (0, 3), (0, 9), (0, 11)]);
    assert_eq!(reading.notes, []);
}

#[test]
fn spring_has_its_own_names_units_and_commits() {
    let expected = "acks=1@7 enable.idempotence=false@Because(Acks) batch.size=32768@9 linger.ms=1@12
        auto.commit.interval.ms=1000@17 commit=after@Assumed";
    let reading = check(&[SPRING_YAML], expected);
    assert_eq!(spelling(&reading, Key::Acks), "spring.kafka.producer.acks: all");
    assert_eq!(reading.not_simulated, ["buffer.memory"]);

    let reading =
        check(&[SPRING_PROPERTIES], "acks=all@2 retries=3@3 enable.idempotence=true@4 retry.backoff.ms=1000@5");
    assert_eq!(parts(&reading), [Part::Producer]);
    check_note(&reading, 2, "default was used");

    check(&["export SPRING_KAFKA_CONSUMER_ENABLEAUTOCOMMIT=\"true\""], "commit=auto@1");
    check(&["spring.kafka.consumer.isolationLevel=READ-COMMITTED"], "isolation.level=read_committed@1");
    check(&["spring.kafka.producer.acks=${A:-1}"], "acks=all@1");
    check(&["app.acks=0\nspring.kafka.producer.acks=${app.acks:all}"], "acks=0@1");
    check(&["spring.kafka.producer.acks=1\nspring.kafka.properties.acks=0"], "acks=1@1");

    check(
        &["spring.kafka.properties.isolation.level=read_committed"],
        "isolation.level=read_uncommitted@Default(Spring)",
    );
    check(
        &["spring.kafka.consumer:\n  max-poll-interval: PT1M30S\n  max-poll-records: 1_000"],
        "max.poll.interval.ms=90000@2 max.poll.records=1000@3",
    );

    let ignored = check(&["spring.kafka.producer.enable-idempotence=false"], "enable.idempotence=true@Default(Spring)");
    check_note(&ignored, 1, "producer.properties.enable.idempotence");
}

#[test]
fn spring_checks_each_profile_or_the_chosen_ones() {
    let profile =
        |name, acks| format!("---\nspring.config.activate.on-profile: {name}\nspring.kafka.producer.acks: {acks}\n");
    let text =
        format!("spring.kafka.producer.acks: all\n{}{}", profile("[test, dev]", 0), profile("prod & !(eu | us)", 1));
    let acks = |head: &str, chosen: &[&str]| {
        let options = Options { profiles: chosen.iter().map(|it| it.to_string()).collect(), ..Options::default() };
        read(&[File { name: "", text: &format!("{head}{text}") }], &options).map(|reading| values(&reading, Key::Acks))
    };

    assert_eq!(acks("", &[]).unwrap(), "all 0 1");
    assert_eq!(acks("spring.profiles.active: [base, prod]\n", &[]).unwrap(), "1 0");
    assert_eq!(acks("spring.profiles.default: dev\n", &[]).unwrap(), "0 1");
    assert_eq!(acks("spring.profiles.include: dev\n", &["eu"]).unwrap(), "0");
    assert_eq!(acks("spring.profiles.group.live: prod\n", &["live"]).unwrap(), "1");
    assert_eq!(acks("", &["prod", "eu"]).unwrap(), "all");
    assert!(acks("", &["prdo"]).is_err());
}

#[test]
fn the_files_of_a_spring_application_combine_in_its_order() {
    let acks = |files: &[(&str, &str)]| {
        let files = Vec::from_iter(files.iter().map(|&(name, text)| File { name, text }));
        values(&read(&files, &Options::default()).unwrap(), Key::Acks)
    };
    let [one, all] = ["spring.kafka.producer.acks: 1", "spring.kafka.producer.acks: all"];

    assert_eq!(
        acks(&[("application-live.yml", one), ("application.yml", &format!("spring.profiles.active: live\n{all}"))]),
        "1"
    );
    assert_eq!(acks(&[("application.properties", one), ("application.yml", all)]), "1");
    assert_eq!(acks(&[("a/application.yml", one), ("b/application.yml", all)]), "1 all");
    assert_eq!(
        acks(&[
            ("application.yml", "spring.kafka.producer.acks: ${shop.ack-level:all}"),
            ("application-x.yml", "shop.ackLevel: 0")
        ]),
        "all 0"
    );
    assert_eq!(
        acks(&[
            (".env", "LEVEL=1\nSPRING_KAFKA_PRODUCER_RETRIES=3"),
            ("application.yml", "spring.kafka.producer.acks: ${LEVEL:all}")
        ]),
        "1"
    );
}

#[test]
fn a_named_library_gives_properties_its_defaults() {
    let read_as =
        |client, text| read(&[File { name: "", text }], &Options { client: Some(client), ..Options::default() });
    let principal = |client, text| {
        let reading = read_as(client, text).unwrap();
        [Key::Acks, Key::EnableIdempotence, Key::AutoOffsetReset, Key::Commit]
            .map(|key| values(&reading, key))
            .join(" ")
    };

    assert_eq!(principal(Client::KafkaGo, ""), "0 false earliest before");
    assert_eq!(principal(Client::Aiokafka, "enable.idempotence=true\ngroup.id=a"), "all true latest background");
    assert_eq!(principal(Client::KafkaPython, "acks=1\ngroup.id=a"), "1 false latest auto");
    assert_eq!(principal(Client::Librdkafka, "enable.auto.commit=true"), "all true latest background");
    assert!(read_as(Client::KafkaGo, "enable.idempotence=true").is_err());
    assert_eq!(["acks=all", "retries=300"].map(|text| read_as(Client::Sarama, text).unwrap().gaps.len()), [1, 0]);
    for &client in Client::ALL {
        assert_eq!(parts(&read_as(client, "").unwrap()), [Part::Producer, Part::Consumer]);
    }
}

#[test]
fn librdkafka_has_its_own_defaults() {
    let expected = "acks=all@3 retries=3@4 enable.idempotence=false@Default(Librdkafka) commit=background@11
        max.in.flight.requests.per.connection=1000000@Default(Librdkafka) auto.offset.reset=latest@10
        isolation.level=read_committed@Default(Librdkafka) session.timeout.ms=10000@12";
    assert_eq!(spelling(&check(&[PYTHON], expected), Key::Retries), r#""message.send.max.retries": 2147483647"#);

    let go = "p, err := kafka.NewProducer(&kafka.ConfigMap{\"enable.idempotence\": true})";
    check(&[go], "max.in.flight.requests.per.connection=5@Because(EnableIdempotence)");
    check(&["new Kafka.Producer({'retries': 2, 'dr_cb': true}, {'request.required.acks': 1})"], "acks=1@1 retries=2@1");
    check(&["c = {'group.id': g, 'enable.auto.offset.store': False}"], "commit=after@Assumed");
    check(&["c = {'acks': os.getenv('A', '1')}\nc['retries'] = 0\nrun()"], "acks=1@1 retries=0@2");
    check(&["queue.buffering.max.ms=0.5"], "linger.ms=0@1 enable.idempotence=false@Default(Librdkafka)");
    check(
        &["c = {'group.id': g, 'max.poll.interval.ms': 10 * 60 * 1000, 'max.poll.records': 9}"],
        "max.poll.interval.ms=600000@1",
    );
    check(
        &["c = {'group.id': g, 'group.protocol': 'consumer', 'max.poll.interval.ms': 30000}"],
        "max.poll.interval.ms=30000@1",
    );
}

#[test]
fn dictionaries_of_different_clients_stay_apart() {
    let spreads = "base = {'retries': 2, 'bootstrap.servers': s}\na = {**base, 'acks': 1}\nb = {**base, 'acks': 0}";
    assert_eq!(values(&check(&[spreads], "retries=2@1"), Key::Acks), "1 0");

    let builder = "ClientConfig::new().set(\"bootstrap.servers\", s)";
    let rust = format!(
        "use rdkafka::FutureProducer;\nfn a() -> StreamConsumer {{ {builder} }}\nfn b() -> Result<P> {{ {builder} }}"
    );
    assert_eq!(parts(&read_texts(&[&rust]).unwrap()), [Part::Consumer, Part::Producer]);

    let idempotence = |text| values(&read_texts(&[text]).unwrap(), Key::EnableIdempotence);
    assert_eq!(
        idempotence("a = Producer({'enable.idempotence': True})\nb = Producer({'bootstrap.servers': s})"),
        "true false"
    );
    assert_eq!(
        idempotence("c = {'acks': 'all'}\na = Producer(c)\nc['enable.idempotence'] = True\nb = Producer(c)"),
        "false true"
    );
    check(&["c = {'group.id': g, 'max.in.flight': 1}\np = {'acks': 1}"], "acks=1@2");
    check(&[r#"{"spring": {"kafka": {"producer": {"acks": "all"}}}}"#], "enable.idempotence=true@Default(Spring)");
}

#[test]
fn compose_counts_brokers() {
    let expected = "brokers=3@12 racks=0@BrokerDefault replication.factor=2@5 min.insync.replicas=1@6
        unclean.leader.election.enable=false@BrokerDefault";
    let reading = check(&[COMPOSE], expected);
    check_note(&reading, 7, "`unclean.leader.election.enable`");
    assert_eq!(spelling(&reading, Key::MinInsyncReplicas), "KAFKA_MIN_INSYNC_REPLICAS=2");

    let bitnami =
        "services:\n  k:\n    image: bitnami/kafka\n    environment:\n      KAFKA_CFG_LOG_RETENTION_HOURS: ${H:-1}";
    check(&[bitnami], "brokers=1@3 retention.ms=3600000@5 offsets.topic.replication.factor=1@Because(Brokers)");
}

#[test]
fn topics_override_brokers() {
    let reading = check(&[STRIMZI], "replication.factor=3@7 min.insync.replicas=1@Assumed retention.ms=-1@10");
    assert_eq!(reading.not_simulated, ["cleanup.policy"]);

    check(&[DESCRIBE], "replication.factor=2@2 min.insync.replicas=2@2 brokers=3@Assumed");
    check(&[DESCRIBE, COMPOSE], "min.insync.replicas=2@2");
    check(&[STRIMZI, "node.id=1\nmin.insync.replicas=2"], "min.insync.replicas=2@2 brokers=3@Assumed");
    check(&["node.id=1\nbroker.rack=a", "node.id=2\nbroker.rack=a"], "brokers=2@1 racks=1@2");
    check(&["kind: Kafka\nspec:\n  kafka:\n    replicas: 12"], "brokers=9@4");
    check(&["replication.factor=5"], "brokers=5@Assumed");
    check(&["replication.factor=-1", "node.id=1"], "replication.factor=1@BrokerDefault");
}

#[test]
fn a_topics_key_in_a_clients_file_never_overrides_the_topic() {
    for client in ["acks=all\nmin.insync.replicas=2", "bootstrap.servers=k\nacks=all\nmin.insync.replicas=2"] {
        let reading = check(&["node.id=1\nmin.insync.replicas=1", client], "min.insync.replicas=1@2");
        assert!(reading.notes.iter().any(|note| note.text.contains("A client ignores")), "{:?}", reading.notes);
    }
}

#[test]
fn a_description_shows_the_weakest_partition_and_the_offsets_topic() {
    let topic = |name, factor, replicas| {
        format!(
            "Topic: {name}\tPartitionCount: 2\tReplicationFactor: {factor}\n\tTopic: {name}\tPartition: 1\tReplicas: {replicas}\n"
        )
    };
    let text = topic("__consumer_offsets", 1, "1") + &topic("orders", 3, "1,2");
    let reading = check(&[&text], "replication.factor=2@4 offsets.topic.replication.factor=1@1");
    assert_eq!(Vec::from_iter(reading.sources.iter().map(|it| it.name.as_deref())), [Some("orders")]);
}

#[test]
fn a_stray_word_decides_nothing() {
    let python = "p = Producer({'bootstrap.servers': s, 'acks': 1})\n";
    let texts = [
        format!("{python}@app.put('/orders')\ndef make(bootstrap_servers='a'): pass"),
        format!("{python}services:\n  web:\n    image: nginx\n    test: [\n      a\n    ]\n"),
        "acks=1\nclient.id=sarama.migration\napp.kraft.enabled=true".into(),
        "spring.kafka.producer.acks=1\nshop.policy={\"retries\": 3}".into(),
        "spring.kafka.producer.acks: 1\n---  # more\nspring.shop.replicaCount: 2".into(),
        "ProducerConfig values: acks = 1\nReceived {\"retries\": 3}\nDescription:\n  Port 80\nStop it.".into(),
    ];
    for text in texts {
        assert_eq!(parts(&check(&[&text], "acks=1@1")), [Part::Producer], "{text}");
    }
}

#[test]
fn logs_may_have_prefixes_and_neighbours() {
    let expected = "acks=1@2 enable.idempotence=false@4 linger.ms=0@6 transactions=false@9";
    assert_eq!(check(&[LOG], expected).notes, []);

    let prefixed: String = LOG.lines().map(|line| format!("app-1  | {line}\n")).collect();
    check(&[&(prefixed + DESCRIBE)], &format!("{expected} replication.factor=2@13"));
    check(&[&LOG.replace("= false", "= true")], "enable.idempotence=false@Because(Acks)");
}

#[test]
fn a_line_that_is_not_run_is_a_gap_only_if_it_could_harm() {
    check_note(&check(&["acks=1\napp.kafka.enable.idempotence=true"], "acks=1@1"), 2, "not read");
    for (text, key) in [
        ("acks=all\napp.kafka.enable.idempotence=false", "enable.idempotence"),
        ("spring.kafka.producer.acks=${ACKS}", "acks"),
        ("{'acks': 1 if fast else -1}", "acks"),
        ("retention.bytes=1000", "retention.bytes"),
        ("auto.offset.reset=by_duration:PT1H", "auto.offset.reset"),
        ("transactional.id=a\n---\ntransaction.state.log.min.isr=1", "transaction.state.log.min.isr"),
        ("spring.config.import=configserver:\nspring.kafka.producer.acks=all", "spring.config.import"),
        ("services:\n  k:\n    image: apache/kafka\n    env_file: kafka.env", "env_file"),
    ] {
        assert_eq!(gaps(text), [key], "{text}");
    }

    let harmless = [
        "CONNECT_STATUS_STORAGE_REPLICATION_FACTOR=1",
        "retention.bytes=-1",
        "linger.ms=${L}",
        "db.batch_size=9",
        "---\ntransaction.state.log.min.isr=1",
    ];
    for line in harmless {
        assert_eq!(gaps(&format!("acks=all\n{line}")), [""; 0], "{line}");
    }
}

#[test]
fn rejections_name_the_cause_and_the_line() {
    let cases = [
        ("# Channels\nmp.messaging.outgoing.parcels.acks=all", 2, "Quarkus"),
        ("const client = new Kafka({\n  retry: { retries: 2 },\n})", 1, "KafkaJS"),
        ("p = KafkaProducer(bootstrap_servers=s, acks=1)", 1, "kafka-python"),
        ("c := sarama.NewConfig()", 1, "Sarama"),
        ("controller:\n  replicaCount: 3", 2, "Helm"),
        ("props.put(\"acks\", \"1\");", 1, "Java"),
        ("enable.idempotence=true\nacks=1", 2, "`acks` must be all"),
        ("max.in.flight.requests.per.connection=6", 1, "at most 5"),
        ("transactional.id=a\nacks=1", 1, "needs idempotence"),
        ("delivery.timeout.ms=5000", 1, "30005"),
        ("{'group.id': 'a', 'max.poll.interval.ms': 30000}", 1, "45000"),
        ("session.timeout.ms=3000", 1, "heartbeat"),
        ("acks=\"1\"", 1, "quotes"),
        ("acks=2", 1, "0, 1 or all"),
        ("acks=1 # faster", 1, "own line"),
        ("auto.offset.reset=smallest", 1, "earliest"),
        ("acks=ALL", 1, "lower case"),
        ("group.protocol=consumer\nsession.timeout.ms=50000", 2, "cannot be set"),
        ("Producer({'bootstrap.servers': s, 'enable.idempotance': True})", 1, "does not start"),
        ("Producer({'acks': 1, 'min.insync.replicas': 2})", 1, "does not start"),
        ("{'transactional.id': 'a', 'message.timeout.ms': 120000}", 1, "60000"),
        ("group.id=a\nkey.converter=b", 2, "Connect"),
        ("application.id=a\nbootstrap.servers=k", 1, "Streams"),
        ("resource \"aws_msk_configuration\" \"a\" {\nmin.insync.replicas=2\n}", 1, "MSK"),
        ("ack=1", 1, "Did you mean `acks`"),
        (&COMPOSE.replace("FACTOR=2", "FACTOR=4"), 5, "number of brokers is 3"),
    ];
    for (text, line, cause) in cases {
        let error = read_texts(&[text]).expect_err(text);
        assert!(error.place == Some((0, line)) && error.text.contains(cause), "{text}: {error:?}");
    }

    let dotnet = read_texts(&["var config = new ConsumerConfig { GroupId = a };"]).unwrap_err();
    assert_eq!(dotnet.client, Some(Client::Librdkafka));
    assert!(read_texts(&["port=80"]).is_err());
    check(&["{'delivery.timeout.ms': 5000}"], "delivery.timeout.ms=5000@1");
}

#[test]
fn overrides_apply_before_the_rules() {
    let chosen = |key, value| {
        let options = Options { overrides: vec![Setting { key, value, origin: Origin::Chosen }], ..Options::default() };
        read(&[], &options).map(|reading| reading.subjects[0].clone())
    };
    let settings = chosen(Key::Acks, Value::Number(1)).unwrap().settings;
    assert_eq!(settings.get(Key::EnableIdempotence).origin, Origin::Because(Key::Acks));

    let settings = chosen(Key::Brokers, Value::Number(1)).unwrap().settings;
    assert_eq!(settings.get(Key::ReplicationFactor).value, Value::Number(1));
    assert!(chosen(Key::Brokers, Value::Word(Word::All)).is_err());
}

#[test]
fn examples_are_read_without_notes() {
    for example in EXAMPLES {
        let reading = read_texts(&[example.text]).unwrap();
        assert_eq!((reading.notes, reading.gaps), (vec![], vec![]), "{}", example.title);
    }
    check(&[EXAMPLES[1].text], "enable.idempotence=false@Default(Librdkafka) commit=background@Default(Librdkafka)");

    let recommended = read_texts(&[EXAMPLES[3].text]).unwrap().settings().remove(0);
    assert!(recommended.all().iter().all(|setting| setting.value == setting.key.recommended()));
}

#[test]
fn a_secret_in_any_position_stays_inside() {
    for input in INPUTS {
        let edges = input.match_indices(|c: char| !c.is_alphanumeric()).flat_map(|(at, _)| [at, at + 1]);
        for at in edges.chain([0]) {
            for secret in ["hunter2", "${hunter2:hunter2}", "\n\"hunter2: [*hunter2 #"] {
                let text = format!("{}{secret}{}", &input[..at], &input[at..]);
                let mut result = read(&[File { name: "hunter2", text: &text }], &Options::default());
                // Only the names of topics and services are shown.
                result.iter_mut().flat_map(|it| &mut it.sources).for_each(|source| source.name = None);
                assert!(!format!("{result:?}").to_lowercase().contains("hunter"), "{text}");
            }
        }
    }
}

#[test]
fn mutated_inputs_never_panic() {
    let pieces =
        ["\n", "\t", "é", "\\", "'", "\"", "{", "}", "[", ": ", "=", "${", "*", "&a ", "-", "9999999999999", "\n---\n"];
    let mut random = fastrand::Rng::with_seed(1);

    for _ in 0..5000 {
        let mut chars: Vec<char> = INPUTS[random.usize(..INPUTS.len())].chars().collect();
        for _ in 0..random.usize(1..6) {
            let start = random.usize(..=chars.len());
            let end = chars.len().min(start + random.usize(..8));
            let piece = if random.u8(..8) == 0 { random.choice(INPUTS) } else { random.choice(pieces) };
            chars.splice(start..end, piece.unwrap().chars());
        }

        let text = String::from_iter(chars);
        let Ok(reading) = read_texts(&[&text]) else { continue };
        for settings in reading.settings() {
            assert!(settings.get(Key::ReplicationFactor).value <= settings.get(Key::Brokers).value);
        }

        let mut rewrites = Vec::new();
        for (source, it) in reading.sources.iter().enumerate() {
            let keys = reading.subjects[0].settings.all().iter().map(|it| it.key).filter(|key| key.part() == it.part);
            rewrites.extend(keys.map(|key| Rewrite { source, key, value: key.recommended() }));
        }
        rewrite(&[File { name: "", text: &text }], &Options::default(), &rewrites).unwrap();
    }
}

#[test]
fn yaml_is_bounded() {
    let mut laughs = String::from("spring:\n  a0: &a0 [x, x]\n");
    for level in 1..20 {
        laughs += &format!("  a{level}: &a{level} [{}]\n", format!("*a{}, ", level - 1).repeat(9));
    }

    let cases = [
        (laughs, "too large"),
        (format!("spring:\n  {}x", "- ".repeat(50_000)), "too deeply"),
        (format!("spring:\n  a: {}", "[".repeat(100_000)), "YAML"),
        ("spring: &a\n  b: *a".into(), "not valid"),
        ("a".repeat(MAX_BYTES + 1), "larger"),
    ];
    for (text, cause) in cases {
        let error = read_texts(&[&text]).unwrap_err();
        assert!(error.text.contains(cause), "{error}");
    }
}

#[test]
fn ephemeral_storage_is_not_passed_over() {
    let pool = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaNodePool\nspec:\n  replicas: 3\n  roles: [broker]\n  storage:\n    \
        type: jbod\n    volumes:\n      - type: ephemeral\n";
    let reading = check(&[pool], "brokers=3@4");

    assert_eq!((reading.gaps[0].key, reading.gaps[0].note.place), ("storage.type", Some((0, 9))));
}

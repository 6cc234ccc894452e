//! The three properties on which a pass rests: what is shown is what ran, each weakness is found and repaired, and
//! nothing is skipped in silence.

use lab_break::{Finding, Report, Verdict, edits, link, search, shown, text};
use lab_settings::{File, Key, Options, Origin, Part, Reading, Setting, Value, read, rewrite};

const CLIENTS: &str =
    "acks=all\ngroup.id=a\nenable.auto.commit=false\nauto.offset.reset=earliest\nisolation.level=read_committed\n";
const BROKERS: &str = "node.id=1\ndefault.replication.factor=3\nmin.insync.replicas=2\n";

fn files<T: AsRef<str>>(texts: &[T]) -> Vec<File<'_>> {
    texts.iter().map(|text| File { name: "", text: text.as_ref() }).collect()
}

fn check<T: AsRef<str>>(texts: &[T], options: &Options) -> (Reading, Report) {
    let reading = read(&files(texts), options).unwrap();
    let report = search(&reading.settings(), 2, None, &mut |_| ()).unwrap();
    (reading, report)
}

fn describe(finding: &Finding) -> String {
    let changes = finding.repair.iter().flat_map(|it| &it.changes).map(|it| text::setting(it.key, it.to));
    format!("{} {}", finding.name(), Vec::from_iter(changes).join(" "))
}

/// Applies the repairs of `findings` as the page does, and returns the texts with the findings that remain.
fn repaired<T: AsRef<str>>(texts: &[T], reading: &Reading, findings: &[Finding]) -> (Vec<String>, Vec<Finding>) {
    let edits = edits(reading, findings);
    let rewrites = Vec::from_iter(edits.iter().filter_map(|edit| edit.rewrite()));
    let rewritten = rewrite(&files(texts), &Options::default(), &rewrites).unwrap();

    let left = edits.iter().filter(|edit| edit.rewrite().is_none_or(|it| rewritten.left.contains(&it)));
    let overrides = left.map(|edit| Setting { key: edit.key, value: edit.to, origin: Origin::Chosen }).collect();
    let settings = read(&files(&rewritten.texts), &Options { overrides, ..Options::default() }).unwrap().settings();

    // The recommended settings have no finding by definition.
    let is_recommended =
        settings.iter().flat_map(|it| it.all()).all(|it| it.value == it.key.recommended() || it.key == Key::Racks);
    let remaining = if is_recommended { Vec::new() } else { search(&settings, 2, None, &mut |_| ()).unwrap().findings };
    (rewritten.texts, remaining)
}

/// Changes the recommended clients and brokers, expects these findings, and applies each repair to the text.
fn check_weakness(of_clients: &str, of_brokers: &str, expected: &[&str]) {
    let texts =
        [(CLIENTS, of_clients), (BROKERS, of_brokers)].map(|(base, more)| format!("{base}{}", more.replace(' ', "\n")));
    let (reading, report) = check(&texts, &Options::default());
    assert_eq!(Vec::from_iter(report.findings.iter().map(describe)), expected, "{of_clients}{of_brokers}");

    for finding in &report.findings {
        let (texts, after) = repaired(&texts, &reading, std::slice::from_ref(finding));
        assert!(after.iter().all(|it| it.name() != finding.name()), "{}: {texts:?}", finding.name());
    }
}

#[test]
fn each_weakness_of_a_producer_is_found_and_repaired() {
    let retried =
        ["broker-crash:duplicated enable.idempotence=true", "slow-handover:reordered enable.idempotence=true"];
    check_weakness("acks=0", "", &["broker-restart:lost acks=all"]);
    check_weakness(
        "acks=1",
        "",
        &["broker-crash:lost acks=all", "lost-response:duplicated acks=all", "slow-handover:reordered acks=all"],
    );
    check_weakness("enable.idempotence=false", "", &retried);
    check_weakness("enable.idempotence=false max.in.flight.requests.per.connection=1", "", &retried[..1]);
    check_weakness("retries=0", "", &["broker-restart:blocked retries=2147483647"]);
    check_weakness(
        "request.timeout.ms=3000 delivery.timeout.ms=5000",
        "",
        &["broker-crash:blocked delivery.timeout.ms=120000"],
    );
}

#[test]
fn each_weakness_of_a_consumer_is_found_and_repaired() {
    check_weakness("auto.offset.reset=latest", "", &["new-group:lost auto.offset.reset=earliest"]);
    check_weakness("auto.offset.reset=none", "", &["new-group:blocked auto.offset.reset=earliest"]);
    check_weakness("max.poll.interval.ms=30000", "", &["slow-consumer:duplicated max.poll.records=30"]);
    check_weakness("max.poll.records=10000", "", &["full-poll:duplicated max.poll.records=500"]);
    check_weakness("max.poll.records=2147483647 max.poll.interval.ms=2147483647", "", &[]);
    check_weakness("session.timeout.ms=180000", "", &["consumer-crash:blocked session.timeout.ms=45000"]);
    check_weakness(
        "transactional.id=a isolation.level=read_uncommitted",
        "",
        &["aborted-transaction:aborted-read isolation.level=read_committed"],
    );
}

#[test]
fn each_weakness_of_a_topic_is_found_and_repaired() {
    check_weakness("", "min.insync.replicas=1", &["lone-leader-disk:lost min.insync.replicas=2"]);
    check_weakness("", "min.insync.replicas=3", &["broker-restart:blocked min.insync.replicas=2"]);
    check_weakness("", "default.replication.factor=2", &["broker-restart:blocked replication.factor=3"]);
    check_weakness(
        "",
        "unclean.leader.election.enable=true",
        &["stale-replica:lost unclean.leader.election.enable=false"],
    );
    check_weakness("", "log.retention.hours=24", &["long-outage:lost retention.ms=604800000"]);
}

#[test]
fn each_weakness_of_the_brokers_is_found_and_repaired() {
    check_weakness(
        "",
        "offsets.topic.replication.factor=1",
        &["coordinator-disk:duplicated offsets.topic.replication.factor=3"],
    );
    check_weakness("", "offsets.retention.minutes=60", &["long-outage:duplicated offsets.retention.minutes=10080"]);

    // A long wait for a follower must not hide the weakness behind it.
    check_weakness(
        "",
        "min.insync.replicas=1 replica.lag.time.max.ms=600000",
        &["lone-leader-disk:lost min.insync.replicas=2"],
    );
    // With `latest`, lost offsets skip records, which `earliest` alone would turn into duplicates.
    let expected =
        ["new-group:lost auto.offset.reset=earliest", "coordinator-disk:lost offsets.topic.replication.factor=3"];
    check_weakness("auto.offset.reset=latest", "offsets.topic.replication.factor=1", &expected);
}

#[test]
fn all_changes_together_leave_no_finding_in_any_syntax() {
    let compose = "services:\n  k:\n    image: apache/kafka\n    environment:\n      KAFKA_LOG_RETENTION_HOURS: 2\n";
    let cases = [
        ("spring:\n  kafka:\n    producer:\n      acks: ${ACKS:1} # fast\n", "      acks: ${ACKS:all} # fast\n"),
        ("c = Consumer({'group.id': g, 'enable.auto.commit': True})", "'enable.auto.commit': False"),
        ("p = Producer({\n    'bootstrap.servers': s,\n})", "    'enable.idempotence': 'true',\n    'bootstrap"),
        (compose, "      KAFKA_LOG_RETENTION_HOURS: 168\n"),
    ];
    for (text, expected) in cases {
        let (reading, report) = check(&[text], &Options::default());
        let (texts, after) = repaired(&[text], &reading, &report.findings);
        assert!(texts[0].contains(expected), "{}", texts[0]);
        assert_eq!(Vec::from_iter(after.iter().map(describe)), [""; 0], "{}", texts[0]);
    }
}

#[test]
fn each_value_is_in_the_runs_or_says_how_it_differs() {
    let clients = "acks=1\nretries=7\nretry.backoff.ms=150\nretry.backoff.max.ms=1500\nlinger.ms=20\nbatch.size=20000\n\
        max.in.flight.requests.per.connection=4\nrequest.timeout.ms=25000\ndelivery.timeout.ms=110000\n\
        auto.offset.reset=latest\nauto.commit.interval.ms=4000\nisolation.level=read_uncommitted\nmax.poll.records=400\n\
        max.poll.interval.ms=290000\nsession.timeout.ms=60000\nheartbeat.interval.ms=4000";
    let brokers = |id| {
        format!(
            "node.id={id}\ndefault.replication.factor=2\nlog.retention.hours=24\nreplica.lag.time.max.ms=40000\n\
        offsets.topic.replication.factor=2\noffsets.retention.minutes=20160"
        )
    };
    let (reading, report) = check(&[clients.into(), brokers(1), brokers(2)], &Options::default());
    let settings = &reading.subjects[0].settings;

    let mut seen = Vec::new();
    for run in report.findings.iter().chain(&report.limits) {
        let words =
            Vec::from_iter(run.scenario.split([' ', ',']).map(|word| word.replace("rf=", "replication.factor=")));
        let client = if run.harm.place == lab_break::Place::Log { Part::Producer } else { Part::Consumer };

        for &Setting { key, value, .. } in settings.all() {
            let ran = words.iter().find_map(|word| word.strip_prefix(key.name())?.strip_prefix('='));
            let remark = shown::in_runs(settings, key, 2).unwrap_or_default();
            match ran {
                Some(ran) => {
                    assert!(
                        ran == value.to_string() || remark.contains(&format!("runs as {ran}")),
                        "{key:?} in {}",
                        run.plan
                    );
                    seen.push(key);
                }
                None => {
                    let is_always =
                        [Key::Brokers, Key::ReplicationFactor, Key::MinInsyncReplicas, Key::UncleanLeaderElection]
                            .contains(&key);
                    assert!(
                        !is_always && (key.part() != client || key == Key::Transactions),
                        "{key:?} is not in {}",
                        run.plan
                    );
                }
            }
        }
    }

    let unseen = Vec::from_iter(settings.all().iter().map(|it| it.key).filter(|key| !seen.contains(key)));
    assert_eq!(unseen, [Key::Transactions, Key::Racks]);
}

/// A form, in which `#` stands for a number and `?` for a value, with a key and its safe and its weak value.
const FORMS: [(&str, Key, &str, &str); 14] = [
    ("bootstrap.servers=k#\nacks=?\n", Key::Acks, "all", "1"),
    ("p# = Producer({'enable.idempotence': ?})\n", Key::EnableIdempotence, "True", "False"),
    ("c# = {'bootstrap.servers': s}\nc#['acks'] = '?'\np = Producer(c#)\n", Key::Acks, "all", "1"),
    ("let p#: FutureProducer = ClientConfig::new().set(\"acks\", \"?\").create();\n", Key::Acks, "all", "0"),
    ("---\nspring.config.activate.on-profile: p#\nspring.kafka.producer.acks: ?\n", Key::Acks, "all", "1"),
    ("---\nspring.config.activate.on-profile: p# & eu\nspring.kafka.producer.acks: ?\n", Key::Acks, "all", "1"),
    ("---\nservices:\n  s#:\n    environment:\n      SPRING_KAFKA_PRODUCER_ACKS: ?\n", Key::Acks, "all", "0"),
    ("ConsumerConfig values:\n\tauto.offset.reset = ?\n", Key::AutoOffsetReset, "earliest", "latest"),
    ("---\nkind: KafkaTopic\nmetadata: {name: t#}\nspec:\n  replicas: ?\n", Key::ReplicationFactor, "3", "1"),
    ("Topic: t#\tPartitionCount: 1\tReplicationFactor: ?\tConfigs:\n", Key::ReplicationFactor, "3", "2"),
    ("kafka-topics.sh --create --topic t# \\\n  --replication-factor ?\n", Key::ReplicationFactor, "3", "1"),
    ("---\nshop#:\n  kafka:\n    acks: ?\n", Key::Acks, "all", "1"),
    (
        "---\nkind: ConfigMap\ndata:\n  t#: |\n    unclean.leader.election.enable=?\n",
        Key::UncleanLeaderElection,
        "false",
        "true",
    ),
    (
        "---\nspring.profiles: q#\nspring.kafka.producer.properties.min.insync.replicas: ?\n",
        Key::MinInsyncReplicas,
        "2",
        "1",
    ),
];

#[test]
fn a_weak_line_among_any_others_is_run_or_is_a_gap() {
    let mut outcomes = [0; 2];
    for seed in 0..2000 {
        let mut random = fastrand::Rng::with_seed(seed);
        let count = random.usize(2..7);
        let weak = random.usize(..count);
        let mut texts = vec![String::new()];
        let mut expected = None;

        let mut form = random.choice(FORMS).unwrap();
        for number in 0..count {
            if random.bool() {
                form = random.choice(FORMS).unwrap();
            }
            // In one list of properties, a later line rightly overrides an earlier one.
            if random.u8(..3) == 0 {
                texts.push(String::new());
            }
            let (template, key, safe, value) = form;
            let text = texts.last_mut().unwrap();
            *text += if template.starts_with("bootstrap") || text.contains("---") || text.contains("bootstrap.servers=")
            {
                "---\n"
            } else {
                ""
            };
            *text +=
                &template.replace('?', if number == weak { value } else { safe }).replace('#', &number.to_string());

            if number == weak {
                let line = text.lines().count();
                expected = Some((key, value.to_lowercase(), (texts.len() - 1, line)));
            }
        }

        // An error is no pass either.
        let Ok(reading) = read(&files(&texts), &Options::default()) else { continue };
        let (key, value, (file, line)) = expected.unwrap();
        let is_run = reading.subjects.iter().any(|subject| subject.settings.get(key).value.to_string() == value);
        let is_gap = reading
            .gaps
            .iter()
            .any(|gap| gap.note.place.is_some_and(|place| place.0 == file && line.abs_diff(place.1) < 2));
        assert!(is_run || is_gap, "seed {seed}: {key:?}={value} in {texts:#?}\n{:#?}", reading.notes);
        outcomes[usize::from(is_run)] += 1;
    }
    assert!(outcomes[0] > 100 && outcomes[1] > 1000, "{outcomes:?}");
}

#[test]
fn a_finding_names_each_source_that_has_it_and_no_other() {
    let topic = |name, least| {
        format!("Topic: {name}\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: min.insync.replicas={least}\n")
    };
    let text = topic("audit", "2") + &topic("orders", "3") + &topic("parcels", "3,retention.ms=-1");
    let (reading, report) = check(&[&text], &Options::default());

    let [finding] = &report.findings[..] else { panic!("{:?}", Vec::from_iter(report.findings.iter().map(describe))) };
    let named = shown::sources(&reading, &shown::causes(&reading, finding), &|(_, line)| format!("line {line}"));
    assert_eq!(named, "topic orders (line 2), topic parcels (line 3)");
}

#[test]
fn a_gap_or_a_finding_counts_until_it_is_allowed() {
    let (reading, report) = check(&["auto.offset.reset=latest\nshop.kafka.acks=1"], &Options::default());
    let verdict =
        |allowed: &[&str]| Verdict::of(&reading, &report, &Vec::from_iter(allowed.iter().map(|it| it.to_string())));

    assert_eq!(verdict(&["unchecked:acks", "new-group:blocked"]), Verdict::Found);
    assert_eq!(verdict(&["new-group:lost"]), Verdict::Incomplete);
    assert_eq!(verdict(&["new-group:lost", "unchecked:acks"]), Verdict::NothingFound);
}

#[test]
fn a_link_gives_the_same_findings_and_has_no_name() {
    let text = "a = Producer({'acks': 1})\n---\nkind: KafkaTopic\nmetadata: {name: payroll}\nspec: {replicas: 2}\n";
    let (reading, report) = check(&[text], &Options::default());
    let written = link::write(&reading, &report);
    assert!(!written.contains("payroll"), "{written}");

    let (shared, max_faults) = link::read(&written).unwrap();
    assert_eq!(search(&shared.settings(), max_faults, None, &mut |_| ()).unwrap().findings, report.findings);

    // Links of this release must open in every later one.
    let (stored, _) =
        link::read("2-incomplete/acks=1,enable.idempotence=false@acks,commit=auto@java;brokers=1").unwrap();
    assert_eq!(stored.subjects[0].settings.get(Key::EnableIdempotence).origin, Origin::Because(Key::Acks));
    assert_eq!(
        (stored.subjects[1].settings.get(Key::ReplicationFactor).value, stored.gaps.len()),
        (Value::Number(1), 1)
    );

    for damaged in
        ["", "9/acks=1", "2/acks=7", "2/acks=earliest", "2/brokers=0", "2/retries=all", "2/a=1", "2/acks=1@x"]
    {
        assert!(link::read(damaged).is_err(), "{damaged}");
    }
}

//! Reading dead letters, and sending records again.

use std::io::{BufRead, BufReader};

use kafka_lab::client::clients::{RunningProducer, block_on, check};
use lab_browse::{
    dead_letter::Source,
    formats::{DataFormat, Formats},
    records::GetRecord,
    resend::{Control, ControlResend, DescribeResend, Preview, PreviewResend, Resend, Run, RunState, StartResend},
    topics::{CreateTopic, DeleteTopic, EmptyTopic},
};
use lab_client::client::{ProducerConfig, Record};
use serde_json::{Value, json};

use super::{
    Browser, lab,
    records::{fill, printed},
    topics, unique,
};

/// Dead letters that Spring for Apache Kafka 4.2.0, and Kafka 4.4.0's Connect, Streams and share groups have written.
/// Their stack traces are shortened to two frames for each exception.
const CAPTURED: &str = include_str!("dead-letters.jsonl");

pub(crate) fn preview(browser: &Browser, request: &Resend) -> Preview {
    let mut preview = browser.call(&PreviewResend(request.clone()));
    while let Some(next) = preview.continuation(request) {
        preview.add(browser.call(&PreviewResend(next)));
    }
    preview
}

pub(crate) fn send(browser: &Browser, request: &Resend) -> Run {
    let preview = preview(browser, request);
    assert_eq!(preview.obstacles, []);
    finish(browser, StartResend { request: preview.fixed(request), planned: preview.routes.records() })
}

fn finish(browser: &Browser, start: StartResend) -> Run {
    browser.call(&start);
    outcome(browser, &start.request.topic)
}

fn outcome(browser: &Browser, topic: &str) -> Run {
    let describe = DescribeResend { topic: topic.into() };
    lab::until("the end of the run", || browser.call(&describe).filter(|run| run.state != RunState::Running))
}

/// Returns the partition, key, value and headers of each record, in the order of the partitions.
fn contents(browser: &Browser, topic: &str) -> Vec<Value> {
    let mut records = printed(&browser.shell(&format!("kafka-lab consume {topic} --exit --json --bootstrap $B")));
    records.sort_by_key(|record| record["partition"].as_i64());
    let exact = |record: &Value, part: &str| record.get(format!("{part}_hex")).unwrap_or(&record[part]).clone();
    records.iter().map(|it| json!([it["partition"], exact(it, "key"), exact(it, "value"), it["headers"]])).collect()
}

fn letter(topic: &str, partition: i32, key: &str, value: &str) -> Value {
    let headers = json!([["__streams.errors.topic", topic], ["__streams.errors.partition", partition.to_string()]]);
    json!({ "partition": 0, "key": key, "value": value, "headers": headers })
}

#[test]
fn each_frameworks_dead_letter_is_explained_and_goes_back_as_it_came() {
    let topics = ["dead:1", "billing:1", "shipping:1", "gauges:3", "events:3", "payments:3", "jobs:3"];
    let browser = Browser::dev(&topics.map(|topic| ["--topic", topic]).concat());
    fill(&browser, "dead", printed(CAPTURED));
    let expected = [
        (Source::Spring, "billing-0@2", "IllegalStateException: cannot process order-2 corrupt"),
        (Source::Spring, "shipping-0@2", "IllegalStateException: cannot process order-2 corrupt"),
        (Source::Spring, "billing-0@3", "IllegalStateException: cannot process order-2 corrupt"),
        (Source::Spring, "gauges-2@0", "SerializationException: Size of data received by"),
        (Source::Connect, "events-2@0", "JsonParseException: Unexpected character"),
        (Source::Streams, "payments-2@1", "Exception: "),
        (Source::ShareGroup, "jobs-2@0", "Offset rejected by client."),
        (Source::ShareGroup, "jobs-2@0", "Offset rejected by client."),
    ];
    for (offset, (source, original, cause)) in (0..).zip(expected) {
        let record = browser.call(&GetRecord { topic: "dead".into(), offset, ..GetRecord::default() }).record;
        let letter = record.dead_letter.unwrap();
        let place = format!("{}-{}@{}", letter.topic, letter.partition.unwrap(), letter.offset.unwrap());
        assert!(letter.source == source && place == original && letter.short_cause().contains(cause), "{letter:?}");
    }

    // The last dead letter has no contents, so it needs its original record.
    let output = browser.try_shell("kafka-lab resend dead --bootstrap $B");
    assert!(lab::stderr(&output).contains("dead-0 offset 7: it has neither key nor value"), "{output:?}");
    assert_eq!(contents(&browser, "billing"), [] as [Value; 0]);
    let job = json!({ "partition": 2, "key": "job-1", "value": "corrupt", "headers": [["trace", "7"]] });
    fill(&browser, "jobs", [job]);
    // A record that is newer than the dead letter is not its original.
    assert!(!browser.try_shell("kafka-lab resend dead --record 0:7 --bootstrap $B").status.success());
    browser.call(&EmptyTopic { topic: "dead".into(), partition: None });
    fill(&browser, "dead", printed(CAPTURED));
    let request = Resend { topic: "dead".into(), ..Resend::default() };
    // The last two stand for the same record.
    assert_eq!(preview(&browser, &request).repeated, 1);
    assert_eq!(send(&browser, &request).summary(), "Sent 7 records.");
    assert_eq!(contents(&browser, "billing"), [0, 0].map(|_| json!([0, "order-2", "corrupt", []])));
    assert_eq!(contents(&browser, "shipping"), [json!([0, "order-2", "corrupt", []])]);
    assert_eq!(contents(&browser, "jobs"), [0, 0].map(|_| json!([2, "job-1", "corrupt", [["trace", "7"]]])));
    let captured = printed(CAPTURED);
    for (topic, letter) in [("gauges", &captured[3]), ("events", &captured[4]), ("payments", &captured[5])] {
        let is_own = |header: &&Value| !["kafka_", "__"].iter().any(|it| header[0].as_str().unwrap().starts_with(it));
        let headers = Vec::from_iter(letter["headers"].as_array().unwrap().iter().filter(is_own));
        assert_eq!(contents(&browser, topic), [json!([2, letter["key"], letter["value"], headers])]);
    }
}

#[test]
fn only_committed_matches_are_copied_with_their_bytes_and_partitions() {
    let browser = Browser::start();
    let [from, to, narrow] =
        [("from", 3), ("to", 3), ("narrow", 1)].map(|(name, count)| browser.create(name, count, &[]));
    let odd = json!({ "partition": 2, "key": "", "value_hex": "ff00", "headers": [["a", null], ["a", null, "fe"]] });
    fill(&browser, &from, [json!({ "partition": 0, "key": "k", "value": null }), odd]);
    let expected = contents(&browser, &from);
    fill(&browser, &from, [json!({ "partition": 1, "value": "unwanted" })]);
    block_on(async {
        let config = ProducerConfig { transactional_id: Some(unique("t")), ..ProducerConfig::default() };
        let producer = RunningProducer::start(&browser.bootstrap, config)?;
        producer.begin();
        producer.send(Record { topic: from.clone(), value: Some("aborted".into()), ..Record::default() }).await?;
        check(&producer.flush().await)?;
        producer.end(false).await
    })
    .unwrap();
    let request =
        Resend { topic: from.clone(), filter: "not 'unwanted'".into(), to: Some(to.clone()), ..Resend::default() };
    let run = send(&browser, &request);
    assert_eq!((run.sent.records(), &run.rest, contents(&browser, &to)), (2, &None, expected.clone()));
    browser.call(&ControlResend { topic: from.clone(), run: run.id, control: Control::Dismiss });
    assert_eq!(browser.call(&DescribeResend { topic: from.clone() }), None);

    browser.shell(&browser.call(&EmptyTopic { topic: to.clone(), partition: None }).command);
    assert_eq!(topics::until(&browser, &to, |it| it.summary.records == Some(0)).partitions[2].start_offset, Some(1));
    browser.shell(&format!("{0} --if-sent send --dry-run; {0} --if-sent send", request.command(&browser.connection())));
    assert_eq!(contents(&browser, &to), expected);

    let reason = |request: Resend| preview(&browser, &request).obstacles.pop().map(|it| it.reason).unwrap_or_default();
    assert_eq!(reason(Resend { to: None, ..request.clone() }), "no header names its original topic");
    let request = Resend { to: Some(narrow.clone()), ..request };
    assert_eq!(reason(request.clone()), format!("the topic {narrow} has no partition 2"));
    assert_eq!(send(&browser, &Resend { by_key: true, ..request.clone() }).sent.records(), 2);
    browser.assert_rejects(&PreviewResend(Resend { to: Some(unique("none")), ..request }), 400, "does not exist");

    // A header is any producer's word, so it must not lead into the cluster's own state.
    browser.shell(&format!("kafka-lab consume {to} --group {} --exit --bootstrap $B", unique("g")));
    fill(&browser, &narrow, [letter("__consumer_offsets", 0, "k", "v")]);
    assert_eq!(reason(Resend::record(&narrow, 0, 2)), "__consumer_offsets is an internal topic");
    let compacted = browser.create("compacted", 1, &[("cleanup.policy", "compact")]);
    let small = browser.create("small", 3, &[("max.message.bytes", "76")]);
    let to_small = Resend { to: Some(small.clone()), ..Resend::record(&from, 2, 0) };
    assert_eq!(reason(to_small), format!("it is larger than max.message.bytes=76 of {small}"));
    fill(&browser, &narrow, [json!({ "value": "keyless" })]);
    assert!(reason(Resend { to: Some(compacted.clone()), ..Resend::record(&narrow, 0, 3) }).contains("no key"));
    browser.assert_rejects(&EmptyTopic { topic: compacted, partition: None }, 400, "cleanup.policy");
}

#[test]
fn a_failed_or_interrupted_run_says_what_was_sent_and_continues_with_exactly_the_rest() {
    let cluster = lab::Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    let browser = Browser::attach(&cluster.bootstrap(), &["--allow-writes"]);
    let [dead, open, closed, from, to] =
        ["dead", "open", "closed", "from", "to"].map(|name| browser.create(name, 1, &[]));
    fill(&browser, &dead, (0..1300).map(|n| letter(if n == 600 { &closed } else { &open }, 0, "k", &n.to_string())));
    let fault = |options: &[&str]| cluster.control(&[&["fault", "add", "--api", "Produce"], options].concat());
    fault(&["--client-id", "kafka-lab-page", "--topic", &closed, "--error", "INVALID_RECORD"]);
    let run = send(&browser, &Resend { topic: dead.clone(), ..Resend::default() });
    assert!(matches!(&run.state, RunState::Failed(why) if why.contains("INVALID_RECORD")), "{run:?}");
    assert_eq!((run.sent.records(), run.unconfirmed), (contents(&browser, &open).len() as u64, 0));

    cluster.control(&["fault", "clear"]);
    // Records that arrive after the preview are not part of the run.
    fill(&browser, &dead, [letter(&open, 0, "k", "later")]);
    let resume = ControlResend { topic: dead.clone(), run: run.id, control: Control::Resume };
    browser.call(&resume);
    browser.assert_rejects(&resume, 400, "resumed");
    assert_eq!(outcome(&browser, &dead).summary(), "Sent 1,300 records.");
    browser.shell(&format!("kafka-lab consume {open} --exit --bootstrap $B | cmp - <(seq 0 599; seq 601 1299)"));
    assert_eq!(contents(&browser, &closed).len(), 1);

    browser.shell(&format!("seq 20000 | kafka-lab produce {from} --bootstrap $B"));
    fault(&["--delay", "300"]);
    let mut command = lab::lab(&["resend", &from, "--to", &to, "--bootstrap", &browser.bootstrap]);
    let mut child = command.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped()).spawn().unwrap();
    topics::until(&browser, &to, |it| it.summary.records > Some(0));
    lab::signal(child.id(), "INT");
    let errors = Vec::from_iter(BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok));
    let output = child.wait_with_output().unwrap();
    let stored = browser.shell(&format!("kafka-lab consume {to} --exit --bootstrap $B")).lines().count();
    let summary = String::from_utf8_lossy(&output.stdout).replace(',', "");
    assert!(summary.contains(&format!("Stopped after sending {stored} of 20000 records.")), "{stored}: {summary}");
    assert_eq!(output.status.code(), Some(130));

    cluster.control(&["fault", "clear"]);
    browser.shell(errors.iter().find_map(|line| line.split_once("To send the rest: ")).unwrap().1);
    browser.shell(&format!("kafka-lab consume {to} --exit --bootstrap $B | cmp - <(seq 20000)"));
}

#[test]
fn a_run_sends_nothing_on_a_guess() {
    let browser = Browser::start();
    let [from, to] = ["from", "to"].map(|name| browser.create(name, 1, &[]));
    browser.shell(&format!("seq 2 | kafka-lab produce {from} --value-format long --bootstrap $B"));
    let request = Resend { topic: from.clone(), to: Some(to.clone()), ..Resend::default() };
    let filtered = |value| Resend {
        filter: "value != 1".into(),
        formats: Formats { value, ..Formats::default() },
        ..request.clone()
    };
    assert_eq!(preview(&browser, &filtered(DataFormat::Long)).routes.records(), 1);
    browser.assert_rejects(&PreviewResend(filtered(DataFormat::Int)), 400, "Not Integer");

    let previewed = block_on(async {
        let config = ProducerConfig { transactional_id: Some(unique("t")), ..ProducerConfig::default() };
        let producer = RunningProducer::start(&browser.bootstrap, config)?;
        producer.begin();
        producer.send(Record { topic: from.clone(), ..Record::default() }).await?;
        check(&producer.flush().await)?;
        let previewed = preview(&browser, &request);
        producer.end(false).await.map(|_| previewed)
    });
    let previewed = previewed.unwrap();
    assert!(
        previewed.routes.records() == 2 && previewed.notes()[0].contains("transaction is still open"),
        "{previewed:?}"
    );

    browser.call(&DeleteTopic { topic: from.clone() });
    let create = CreateTopic { topic: from.clone(), partitions: Some(1), ..CreateTopic::default() };
    lab::until("the new topic", || browser.try_call(&create).ok());
    browser.shell(&format!("seq 2 | kafka-lab produce {from} --bootstrap $B"));
    let run = finish(&browser, StartResend { request: previewed.fixed(&request), planned: 2 });
    assert!(matches!(&run.state, RunState::Failed(why) if why.contains("created again")), "{run:?}");
    assert_eq!(contents(&browser, &to), [] as [Value; 0]);
}

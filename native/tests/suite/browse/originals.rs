//! `resend` follows the original record: its bytes, its partition, and what has come after it.

use lab_browse::{
    resend::{Choice, Resend},
    topics::EmptyTopic,
};
use serde_json::{Value, json};

use super::{
    Browser, lab,
    records::fill,
    resend::{preview, send},
    unique,
};

pub(crate) fn letter(topic: &str, offset: i64, key: Option<&str>, value: Option<&str>) -> Value {
    let origin = [("topic", topic), ("partition", "0"), ("offset", &offset.to_string())]
        .map(|(name, value)| json!([format!("__streams.errors.{name}"), value]));
    json!({ "key": key, "value": value, "headers": origin })
}

fn records(browser: &Browser, topic: &str) -> String {
    browser.shell(&format!("kafka-lab consume {topic} --exit --format '%k=%v ' --bootstrap $B"))
}

#[test]
fn a_letter_that_differs_needs_a_choice_and_is_not_sent_twice() {
    let browser = Browser::start();
    let [topic, dead] = ["t", "dead"].map(|name| browser.create(name, 1, &[]));
    fill(&browser, &topic, [json!({ "key": "a", "value": "whole" }), json!({ "key": "b", "value": "12.50" })]);
    fill(&browser, &dead, [letter(&topic, 0, Some("a"), Some("part")), letter(&topic, 1, None, None)]);
    let group = unique("audit");
    browser.shell(&format!("kafka-lab consume {topic} --group {group} --exit --bootstrap $B"));

    let resend = format!("kafka-lab resend {dead} --bootstrap $B");
    browser.assert_fails(&resend, &["value part", "value whole", "--if-different"]);
    assert!(lab::stderr(&browser.try_shell(&format!("{resend} --if-different letter"))).contains(&group));
    assert_eq!(records(&browser, &topic), "a=whole b=12.50 a=part b=12.50 ");

    browser.assert_fails(&format!("{resend} --if-different original"), &["offset 1", "--if-sent"]);
    browser.shell(&format!("{resend} --if-different original --if-sent skip --keep-timestamps"));
    assert_eq!(records(&browser, &topic), "a=whole b=12.50 a=part b=12.50 a=whole ");
    let times = browser.shell(&format!("kafka-lab consume {topic} -e -f '%T\\n' -b $B"));
    assert_eq!(times.lines().next(), times.lines().last());

    browser.call(&EmptyTopic { topic, partition: None });
    browser.assert_fails(&format!("{resend} --if-different letter"), &["neither key nor value"]);
}

#[test]
fn each_original_is_sent_once_also_by_a_run_in_two_parts() {
    let browser = Browser::start();
    let [topic, dead] = ["t", "dead"].map(|name| browser.create(name, 1, &[]));
    fill(&browser, &topic, (0..1200).map(|_| json!({ "value": "click" })));
    fill(&browser, &dead, (0..3600).map(|index| letter(&topic, index % 1200, None, Some("click"))));

    let request = Resend { topic: dead, ..Resend::default() };
    let whole = preview(&browser, &request);
    assert_eq!((whole.routes.records(), whole.repeated), (1200, 2400));
    send(&browser, &Resend { until: Some(vec![(0, 700)]), ..whole.fixed(&request) });
    browser.shell(&Resend { from: vec![(0, 700)], ..whole.fixed(&request) }.command(&browser.connection()));
    assert_eq!(records(&browser, &topic).matches("click").count(), 2400);
}

#[test]
fn a_newer_value_is_replaced_only_on_request() {
    let browser = Browser::start();
    let table = browser.create("table", 1, &[("cleanup.policy", "compact")]);
    let [dead, parked] = ["dead", "parked"].map(|name| browser.create(name, 1, &[]));
    fill(&browser, &parked, [json!({ "key": "a", "value": "old" })]);
    fill(
        &browser,
        &table,
        [("a", None), ("b", Some("1")), ("a", Some("new"))].map(|(key, value)| json!({ "key": key, "value": value })),
    );
    fill(&browser, &dead, [letter(&table, 0, Some("a"), None), letter(&table, 1, Some("b"), Some("1"))]);

    for source in [&dead, &parked] {
        browser.assert_fails(&format!("kafka-lab resend {source} --to {table} --bootstrap $B"), &["--if-superseded"]);
    }
    browser.shell(&format!("kafka-lab resend {dead} --if-superseded skip -b $B; kafka-lab resend {parked} --to {table} --if-superseded send -b $B"));
    assert_eq!(records(&browser, &table), "a= b=1 a=new b=1 a=old ");

    // The original's offset no longer exists, as in a topic that was created again.
    fill(&browser, &dead, [letter(&table, 900, Some("b"), Some("0"))]);
    browser.assert_fails(&format!("kafka-lab resend {dead} --record 0:2 -b $B"), &["--if-superseded"]);
}

#[test]
fn a_key_is_not_split_between_partitions_unasked() {
    let browser = Browser::start();
    let [topic, dead] = ["t", "dead"].map(|name| browser.create(name, 1, &[]));
    let wide = browser.create("wide", 3, &[]);
    fill(&browser, &topic, [json!({ "key": "ana", "value": "1" })]);
    fill(&browser, &dead, [letter(&topic, 0, Some("ana"), Some("1"))]);

    let copy = format!("kafka-lab resend {topic} --bootstrap $B --to");
    browser.assert_fails(&format!("{copy} {wide}"), &["3 partitions instead of 1", "--by-key"]);
    browser.assert_fails(&format!("{copy} {topic}"), &["every record twice"]);
    assert!(browser.shell(&format!("{copy} {wide} --by-key")).contains(&format!("{wide}-1")));
    assert!(browser.shell(&format!("{copy} {wide} --keep-partitions --if-sent send")).contains(&format!("{wide}-0")));

    browser.shell(&format!("kafka-lab topics alter {topic} -p 3 -b $B"));
    super::topics::until(&browser, &topic, |it| it.partitions.len() == 3);
    fill(&browser, &topic, [json!({ "key": "ana", "value": "2" })]);
    assert_eq!(preview(&browser, &Resend::record(&dead, 0, 0)).obstacles[0].choice, Some(Choice::Partition));
}

#[test]
fn a_filter_and_an_export_see_a_failure_as_the_page_shows_it() {
    let browser = Browser::dev(&["--topic", "dead:1"]);
    fill(&browser, "dead", super::records::printed(include_str!("dead-letters.jsonl")));
    let consume = "kafka-lab consume dead --exit --json --bootstrap $B";
    for (filter, count) in [
        ("header.kafka_dlt-original-partition == 0", 2),
        ("header.kafka_dlt-original-partition != 0", 1),
        ("header.kafka_dlt-original-partition == 0x00000002", 1),
        ("cause contains JsonParse", 1),
        ("original.topic == billing and original.offset > 2", 1),
    ] {
        assert_eq!(browser.shell(&format!("{consume} --filter '{filter}'")).lines().count(), count, "{filter}");
    }

    let first: Value = serde_json::from_str(&browser.shell(&format!("{consume} -n 1"))).unwrap();
    assert_eq!(first["original"], json!({ "topic": "billing", "partition": 0, "offset": 2 }));
    fill(&browser, "dead", [first]);
}

//! `resend` records what it has sent, and treats an equal record only as a hint.

use std::process::Stdio;

use lab_browse::topics::{CreateTopic, DeleteTopic};
use serde_json::json;

use super::{Browser, lab, originals::letter, records::fill, topics};

fn count(browser: &Browser, topic: &str) -> usize {
    browser.shell(&format!("kafka-lab consume {topic} --exit -b $B")).lines().count()
}

/// Runs `resend`, which must succeed, and returns its notes.
#[track_caller]
fn resend(browser: &Browser, options: &str) -> String {
    browser.shell(&format!("kafka-lab resend {options} -b $B 2>&1"))
}

#[test]
fn filtered_runs_add_up_and_outlast_the_destinations_records() {
    let browser = Browser::start();
    let [dead, to, other] = ["dead", "to", "other"].map(|name| browser.create(name, 1, &[]));
    // The records are equal but for a header, and alternate, so that their ranges need several groups.
    fill(&browser, &dead, (0..1200).map(|n| json!({ "value": "click", "headers": [["odd", (n % 2).to_string()]] })));

    resend(&browser, &format!("{dead} --to {to} --filter 'header.odd == 1'"));
    assert!(resend(&browser, &format!("{dead} --to {to} --if-sent skip")).contains("Sent 600 records."));
    browser.shell(&format!("kafka-lab topics empty {to} -b $B"));
    assert!(resend(&browser, &format!("{dead} --to {to} --if-sent skip")).contains("Sent 0 records."));
    browser
        .assert_fails(&format!("kafka-lab resend {dead} --to {to} -b $B"), &["an earlier run has sent", "--if-sent"]);
    assert_eq!(count(&browser, &to), 0);
    assert!(
        resend(&browser, &format!("{dead} --to {to} --record 0:7 --if-sent send")).contains("Duplicates: 1 record")
    );
    assert!(resend(&browser, &format!("{dead} --to {other} --if-sent skip")).contains("Sent 1,200 records."));

    browser.call(&DeleteTopic { topic: dead.clone() });
    let create = CreateTopic { topic: dead.clone(), partitions: Some(1), ..CreateTopic::default() };
    lab::until("the new topic", || browser.try_call(&create).ok());
    fill(&browser, &dead, [json!({ "value": "new" })]);
    assert!(resend(&browser, &format!("{dead} --to {to} --if-sent skip")).contains("Sent 1 record."));
}

#[test]
fn an_equal_order_stops_no_run_but_an_unrecorded_run_does() {
    let browser = Browser::start();
    let [topic, dead] = ["t", "dead"].map(|name| browser.create(name, 1, &[]));
    let order = |value: &str| json!({ "key": "k", "value": value });
    fill(&browser, &topic, ["tea", "oats", "milk"].map(order));
    fill(
        &browser,
        &dead,
        [(0, "tea"), (1, "oats"), (2, "milk")].map(|(at, it)| letter(&topic, at, Some("k"), Some(it))),
    );
    // A customer's order, and then what 0.6.0 writes for the other two letters.
    fill(&browser, &topic, [order("tea")]);
    fill(&browser, &topic, ["oats", "milk"].map(order));

    browser.assert_fails(&format!("kafka-lab resend {dead} -b $B"), &["2 record(s)", "offset 1", "--if-sent"]);
    let notes = resend(&browser, &format!("{dead} --record 0:0"));
    assert!(notes.contains("Possible duplicates") && notes.contains("Sent 1 record."), "{notes}");
    assert!(resend(&browser, &format!("{dead} --if-sent skip")).contains("Sent 0 records."));

    browser.shell(&format!("kafka-lab topics empty {topic} -b $B"));
    browser.assert_fails(&format!("kafka-lab resend {dead} -b $B"), &["3 record(s)", "an earlier run has sent it"]);
}

#[test]
fn two_runs_at_once_send_each_record_once() {
    let browser = Browser::dev(&["--topic", "dead:1", "--topic", "to:1"]);
    browser.shell("seq 3000 | kafka-lab produce dead -b $B");

    let start = |_| {
        let mut command = lab::lab(&["resend", "dead", "--to", "to", "--if-sent", "skip", "-b", &browser.bootstrap]);
        command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
    };
    for mut run in [0, 1].map(start) {
        run.wait().unwrap();
    }
    topics::until(&browser, "to", |it| it.summary.records >= Some(3000));
    assert_eq!(count(&browser, "to"), 3000);
}

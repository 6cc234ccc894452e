//! Reading, filtering, producing and exporting records.

use kafka_lab::client::clients::{RunningProducer, block_on};
use lab_browse::{
    cluster::DescribeCluster,
    produce::{Acks, Payload, PreviewProduce, Produce},
    records::{Export, ExportFormat, Format, GetRecord, Page, ReadRecords, Record, Seek, State},
};
use lab_client::client::{self, ProducerConfig};
use serde_json::{Value, json};

use super::{Browser, lab, topics, unique};

pub(crate) fn fill(browser: &Browser, topic: &str, records: impl IntoIterator<Item = Value>) {
    let lines: String = records.into_iter().map(|record| format!("{record}\n")).collect();
    std::fs::write(browser.dir.path().join("input"), lines).unwrap();
    browser.shell(&format!(
        "kafka-lab produce {topic} --input json --keep-timestamps --if-sent send --bootstrap $B < input"
    ));
}

/// Follows a scan to its end. Returns the records and the number that were examined.
pub(crate) fn read_all(browser: &Browser, mut request: ReadRecords) -> (Vec<Record>, u64) {
    let (mut records, mut scanned) = (Vec::new(), 0);
    loop {
        let page = browser.call(&request);
        assert!(page.problems.is_empty() && page.records.len() <= request.limit(), "{page:?}");
        let next = page.next(&request.seek);
        scanned += page.scanned;
        records.extend(page.records);
        let Some(seek) = next else { return (records, scanned) };
        request.seek = seek;
    }
}

/// Reads one full page as the web page does, because a call may pause before it has all records.
fn read_page(browser: &Browser, request: &ReadRecords) -> Page {
    let mut page = browser.call(request);
    while let Some(seek) = page.next(&request.seek).filter(|_| page.records.len() < request.limit) {
        let more = browser.call(&ReadRecords { seek, limit: request.limit - page.records.len(), ..request.clone() });
        page.records.extend(more.records);
        page.remaining = more.remaining;
        if request.seek.is_backward() { page.earlier = more.earlier } else { page.later = more.later }
    }
    page
}

pub(crate) fn query(topic: &str, seek: Seek, filter: &str) -> ReadRecords {
    ReadRecords { topic: topic.into(), seek, filter: filter.into(), limit: 40, ..ReadRecords::default() }
}

fn keys(records: &[Record]) -> Vec<i64> {
    records.iter().map(|record| record.key.as_ref().unwrap().text.parse().unwrap()).collect()
}

pub(crate) fn printed(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn pages_cover_every_match_once_in_both_directions() {
    let browser = Browser::start();
    let (topic, t0) = (browser.create("orders", 4, &[("retention.ms", "-1")]), 1_700_000_000_000_i64);
    // Partition 3 stays empty, and the large records make one fetch too small for a page.
    let record = |n: i64| {
        let value = json!({ "n": n, "third": n % 3, "note": "x".repeat(if n % 25 == 0 { 700_000 } else { 9 }) });
        let partition = [0, 0, 1, 0, 2][n as usize % 5];
        json!({ "partition": partition, "timestamp": t0 + n, "key": n.to_string(), "value": value })
    };
    fill(&browser, &topic, (0..200).map(record));
    for (filter, step) in [("", 1), ("value.third == 0", 3), ("key == 0 or key == 199", 199)] {
        let expected: Vec<i64> = (0..200).step_by(step).collect();
        let (forward, scanned) = read_all(&browser, query(&topic, Seek::Oldest, filter));
        assert_eq!((keys(&forward), scanned), (expected, 200), "{filter}");
        let (backward, scanned) = read_all(&browser, query(&topic, Seek::Newest, filter));
        assert!(backward.iter().rev().eq(&forward) && scanned == 200, "{filter}: {:?}", keys(&backward));
    }

    let small = |seek| ReadRecords { limit: 3, ..query(&topic, seek, "size < 1000") };
    let at = read_page(&browser, &small(Seek::Time(t0 + 101)));
    assert!(at.has_earlier && at.has_later);
    let in_partition = ReadRecords { partition: Some(1), ..small(Seek::Offset(38)) };
    for (request, expected) in [
        (small(Seek::Time(t0 + 101)), vec![101, 102, 103]),
        (small(Seek::After(at.later)), vec![104, 105, 106]),
        (small(Seek::Before(at.earlier)), vec![97, 98, 99]),
        (small(Seek::Newest), vec![197, 198, 199]),
        (small(Seek::Time(t0 + 200)), vec![]),
        (in_partition, vec![192, 197]),
    ] {
        let Page { mut records, command, .. } = read_page(&browser, &request);
        records.sort_by_key(|record| record.timestamp);
        assert_eq!(keys(&records), expected, "{request:?}");
        let of_command: Vec<i64> =
            printed(&browser.shell(&command)).iter().map(|it| it["timestamp"].as_i64().unwrap() - t0).collect();
        assert_eq!(of_command, expected, "{command}");
    }

    let live = Seek::Since(browser.call(&small(Seek::Newest)).later);
    fill(&browser, &topic, (201..206).map(record));
    let page = browser.call(&small(live));
    assert_eq!((keys(&page.records), page.remaining), (vec![205, 204, 203], 2));
    browser.assert_rejects(&query(&topic, Seek::Newest, "n > 5"), 400, "write value.n");
    browser.assert_rejects(&ReadRecords { partition: Some(4), ..small(Seek::Newest) }, 400, "no partition 4");
    browser.assert_rejects(&query(&unique("none"), Seek::Newest, ""), 404, "UNKNOWN_TOPIC");
}

#[test]
fn a_group_commits_what_its_filter_leaves_out_and_reading_joins_none() {
    let browser = Browser::dev(&["--topic", "t"]);
    browser.shell("seq 20 | kafka-lab produce t --bootstrap $B");
    assert_eq!(browser.shell(&browser.call(&query("t", Seek::Oldest, "value > 18")).command).lines().count(), 2);
    assert_eq!(browser.call(&DescribeCluster {}).groups, Some(0));
    let consume = "kafka-lab consume t --group g --exit --bootstrap $B";
    assert_eq!(browser.shell(&format!("{consume} --filter 'value > 15' --count 2; {consume}")), "16\n17\n18\n19\n20\n");
    // The command follows the topic, and ends when its reader does.
    let follow =
        "(sleep 0.3; kafka-lab produce t --value 21 --bootstrap $B) & kafka-lab consume t --last 1 --bootstrap $B";
    assert!(browser.shell(&format!("{follow} | sed /21/q")).ends_with("21\n"));
}

#[test]
fn transactions_are_shown_with_their_outcomes() {
    let browser = Browser::start();
    let topic = browser.create("payments", 1, &[]);
    let wait_for = |end| topics::until(&browser, &topic, |it| it.partitions[0].end_offset == Some(end));
    block_on(async {
        let start = |transactional_id| {
            RunningProducer::start(&browser.bootstrap, ProducerConfig { transactional_id, ..Default::default() })
        };
        let (first, second, plain) = (start(Some(unique("a")))?, start(Some(unique("b")))?, start(None)?);
        let send = async |producer: &RunningProducer, size: usize| {
            let value = Some(vec![b'x'; size].into());
            producer.send(client::Record { topic: topic.clone(), value, ..Default::default() }).await.unwrap();
            kafka_lab::client::clients::check(&producer.flush().await).unwrap();
        };
        let mut end = 0;
        for (is_committed, fillers) in [(true, 0), (false, 0), (false, 2), (true, 0)] {
            first.begin();
            send(&first, 1).await;
            // They put the marker beyond the fetch that returns the record.
            for _ in 0..fillers {
                send(&plain, 700_000).await;
            }
            first.end(is_committed).await?;
            end += 2 + fillers;
            wait_for(end);
            // This transaction stays open, so the later ones are beyond the last stable offset.
            if end == 4 {
                second.begin();
                send(&second, 1).await;
                end += 1;
            }
        }
        Ok(())
    })
    .unwrap();
    use State::{AbortMarker, Aborted, CommitMarker, Committed, Open, Plain};
    let expected = [
        Committed,
        CommitMarker,
        Aborted,
        AbortMarker,
        Open,
        Aborted,
        Plain,
        Plain,
        AbortMarker,
        Committed,
        CommitMarker,
    ];
    let states =
        |seek, filter| read_all(&browser, query(&topic, seek, filter)).0.iter().map(|it| it.state).collect::<Vec<_>>();
    assert_eq!(states(Seek::Oldest, ""), expected);
    assert!(states(Seek::Newest, "").iter().rev().eq(&expected));
    assert_eq!((states(Seek::Oldest, "state == aborted").len(), states(Seek::Oldest, "value == null").len()), (2, 0));
    for (offset, state) in (0..).zip(expected) {
        assert_eq!(browser.call(&GetRecord { topic: topic.clone(), offset, ..Default::default() }).record.state, state);
    }
    assert_eq!(wait_for(11).partitions[0].last_stable_offset, Some(4));

    let copy = browser.create("copy", 1, &[]);
    browser.shell(&browser.call(&Export { topic: topic.clone(), ..Export::default() }).command);
    let output = browser
        .try_shell(&format!("kafka-lab produce {copy} --input json --if-open skip --bootstrap $B < {topic}.jsonl"));
    assert_eq!(lab::stderr(&output), "7 marker(s) and uncommitted record(s) were left out\n4 record(s) stored\n");
    assert_consume_knows_the_states(&browser, &topic);
}

/// Checks both read paths of `consume` on the topic of [`transactions_are_shown_with_their_outcomes`].
fn assert_consume_knows_the_states(browser: &Browser, topic: &str) {
    let consume = |options: &str| format!("kafka-lab consume {topic} --exit --bootstrap $B {options}");
    let states = |options: &str| {
        let records = printed(&browser.shell(&consume(&format!("--json {options}"))));
        records.iter().map(|record| record["state"].as_str().unwrap_or("-")).collect::<Vec<_>>().join(" ")
    };
    for path in ["", "--group GROUP", "--last 9"] {
        let states = |options: &str| states(&format!("{} {options}", path.replace("GROUP", &unique("g"))));
        assert_eq!(states(""), "committed aborted open aborted - - committed", "{path}");
        assert_eq!(states("--isolation-level read_committed"), "committed", "{path}");
        assert_eq!(states("--filter 'state == open'"), "open", "{path}");
    }
    let warnings = |options| lab::stderr(&browser.try_shell(&consume(options)));
    assert!(warnings("").contains("aborted and open records are printed too"));
    assert!(warnings("--json").contains("offset 4 is in a transaction that is not known to be committed"));
    assert_eq!(warnings("--isolation-level read_uncommitted"), "");
}

fn awkward_records(topic: &str) -> Vec<Produce> {
    let (text, hex) = (|text: &str| Payload::Text(text.into()), |digits: &str| Payload::Hex(digits.into()));
    let record = |key, value, headers: &[(&str, Payload)]| {
        let headers = headers.iter().map(|(name, value)| (name.to_string(), value.clone())).collect();
        Produce { topic: topic.into(), key, value, headers, ..Produce::default() }
    };
    vec![
        record(text("-k"), text("it's $(touch pwned) `x` \"é\"\n\\n"), &[("a", text(" 1=2 ")), ("a", text(""))]),
        record(text("gone"), Payload::Null, &[]),
        record(text(""), text(""), &[("null", Payload::Null), ("a=b", hex("ff"))]),
        record(hex("00 00 00 05"), hex("c328ff00"), &[]),
        record(text("@x"), text("=1+1,\"\r\n\u{1b}[2J\u{202e}"), &[]),
        record(text("id"), text(r#"{"z": 9007199254740993, "a": [1]}"#), &[]),
    ]
}

#[test]
fn any_bytes_survive_a_shown_command_and_an_export() {
    let browser = Browser::start();
    let [called, typed, restored] = ["called", "typed", "restored"].map(|name| browser.create(name, 3, &[]));
    let connection = browser.call(&DescribeCluster {}).connection;
    for (request, same) in awkward_records(&called).iter().zip(awkward_records(&typed)) {
        assert_eq!(browser.call(&PreviewProduce(request.clone())).partition, Some(browser.call(request).partition));
        browser.shell(&same.command(&connection));
    }
    let export = |topic: &str, format| {
        let request = Export { topic: topic.into(), format, ..Export::default() };
        let download = browser.call(&request);
        let file = String::from_utf8(browser.http(&download.url, &[], None).1).unwrap();
        assert_eq!(browser.shell(&format!("{}; cat {}", download.command, request.file_name())), file);
        file
    };
    let without = |file: &str, fields: &[&str]| {
        let mut records = printed(file);
        records
            .iter_mut()
            .for_each(|it| it.as_object_mut().unwrap().retain(|name, _| !fields.contains(&name.as_str())));
        records
    };
    let original = export(&called, ExportFormat::Json);
    assert_eq!(original.lines().count(), 6);
    assert_eq!(
        without(&export(&typed, ExportFormat::Json), &["topic", "timestamp"]),
        without(&original, &["topic", "timestamp"])
    );
    browser.shell(&format!("kafka-lab produce {restored} --input json --bootstrap $B < {called}.jsonl"));
    assert_eq!(without(&export(&restored, ExportFormat::Json), &["topic"]), without(&original, &["topic"]));

    let csv = export(&called, ExportFormat::Csv);
    for cells in
        ["\"'@x\",text,\"'=1+1,\"\"\r\n", "0x00000005,hex,0xc328ff00,hex", "\"gone\",text,,null", "\"\",text,\"\",text"]
    {
        assert!(csv.contains(cells), "{cells}: {csv}");
    }
    let value = |filter| read_all(&browser, query(&called, Seek::Oldest, filter)).0.remove(0).value;
    assert_eq!(value("key == gone"), None);
    assert_eq!(value("key == 0x00000005").map(|it| (it.format, it.text)), Some((Format::Bytes, "c328ff00".into())));
    assert_eq!(
        value("key == id").unwrap().fields,
        [("z".into(), "9007199254740993".into()), ("a".into(), "[1]".into())]
    );

    let plain = Produce { topic: called.clone(), ..Produce::default() };
    assert_eq!(browser.call(&Produce { acks: Acks::None, ..plain.clone() }).offset, None);
    browser.assert_rejects(&Produce { key: Payload::Hex("f".into()), ..plain.clone() }, 400, "the key is not pairs");
    browser.assert_rejects(&Produce { topic: unique("none"), ..plain }, 404, "UNKNOWN_TOPIC");
    for (line, cause) in
        [(r#"{"id":1}"#, "unknown field"), ("[]", "with a \"value\""), (r#"{"value":"","partition":3}"#, "--ignore")]
    {
        let output =
            browser.try_shell(&format!("echo '{line}' | kafka-lab produce {called} --input json --bootstrap $B"));
        assert!(!output.status.success() && lab::stderr(&output).contains(cause), "{}", lab::stderr(&output));
    }
}

#[test]
fn a_large_record_is_cut_in_responses_and_whole_in_a_download() {
    let browser = Browser::start();
    // With this many partitions, the record is larger than its partition's share of a scan's memory.
    let topic = browser.create("large", 12, &[("max.message.bytes", "2000000")]);
    let text = "é".repeat(750_000);
    let record =
        Produce { topic: topic.clone(), partition: Some(5), value: Payload::Text(text.clone()), ..Default::default() };
    browser.shell(&browser.call(&record).command);
    let (records, _) = read_all(&browser, query(&topic, Seek::Newest, ""));
    let sizes: Vec<_> =
        records.iter().flat_map(|it| &it.value).map(|it| (it.size, it.text.len(), it.is_truncated)).collect();
    assert_eq!(sizes, [(1_500_000, 512, true); 2]);
    let position = GetRecord { topic: topic.clone(), partition: 5, offset: 1, max_bytes: 1001, ..GetRecord::default() };
    assert_eq!(browser.call(&position).record.value.unwrap().text, "é".repeat(500));
    let (seek, format) = (Seek::Offset(1), ExportFormat::Raw);
    let download =
        browser.call(&Export { topic, partition: Some(5), seek, limit: Some(1), format, ..Export::default() });
    assert!(browser.http(&download.url, &[], None).1 == text.as_bytes());
    browser.assert_rejects(&GetRecord { offset: 2, ..position }, 400, "the log ends at offset 2");
    browser.assert_rejects(&Produce { value: Payload::Text(text.repeat(2)), ..record }, 400, "MESSAGE_TOO_LARGE");
}

#[test]
fn a_scan_crosses_the_gaps_of_a_compacted_log() {
    let browser = Browser::dev(&["--config", "log.cleaner.backoff.ms=50"]);
    let settings = [("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0")];
    let topic = browser.create("prices", 1, &settings);
    let key = |n: i64| json!({ "key": if n % 1000 == 0 { n } else { -1 }.to_string(), "value": "" });
    fill(&browser, &topic, (0..3001).map(key));
    fill(&browser, &topic, [key(4000)]);
    let removed = GetRecord { topic: topic.clone(), offset: 2998, ..GetRecord::default() };
    lab::until("compaction", || browser.try_call(&removed).err());
    browser.assert_rejects(&removed, 400, "compaction has removed it");
    let read = |seek| keys(&read_all(&browser, ReadRecords { limit: 2, ..query(&topic, seek, "") }).0);
    assert_eq!(read(Seek::Oldest), [0, 1000, 2000, -1, 3000, 4000]);
    assert_eq!(read(Seek::Newest), [4000, 3000, -1, 2000, 1000, 0]);
}

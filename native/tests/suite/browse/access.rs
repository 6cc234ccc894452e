//! The token, read-only mode, secured clusters and failed brokers.

use lab_browse::{
    Call,
    cluster::DescribeCluster,
    groups::ExportOffsets,
    produce::{PreviewProduce, Produce},
    records::{Export, ReadRecords, Seek, State},
    resend::{PreviewResend, Resend, StartResend},
    schemas::{DeleteSchema, RegisterSchema},
    topics::{AddPartitions, ChangeSettings, CreateTopic, DeleteTopic, DescribeTopic, EmptyTopic},
};

use super::{
    Browser,
    lab::{self, Cluster},
    page::Page,
};

#[test]
fn attach_rejects_every_kind_of_write_by_default() {
    let owner = Browser::start();
    let topic = owner.create("kept", 1, &[]);
    let browser = Browser::attach(&owner.bootstrap, &[]);
    assert!(browser.call(&DescribeCluster {}).is_read_only);
    let (record, words) = (Produce { topic: topic.clone(), ..Produce::default() }, "--allow-writes");
    browser.assert_rejects(&record, 403, words);
    browser.assert_rejects(&CreateTopic::default(), 403, words);
    browser.assert_rejects(&ChangeSettings::default(), 403, words);
    browser.assert_rejects(&AddPartitions::default(), 403, words);
    browser.assert_rejects(&DeleteTopic { topic: topic.clone() }, 403, words);
    browser.assert_rejects(&EmptyTopic { topic: topic.clone(), partition: None }, 403, words);
    browser.assert_rejects(&StartResend::default(), 403, words);
    browser.assert_rejects(&RegisterSchema::default(), 403, words);
    browser.assert_rejects(&DeleteSchema::default(), 403, words);
    browser.call(&PreviewProduce(record));
    browser.call(&PreviewResend(Resend { topic: topic.clone(), to: Some(topic.clone()), ..Resend::default() }));

    let (action, token) =
        (format!(r#""action":"produce","topic":"{topic}","value":"x""#), format!("Bearer {}", browser.token));
    let (_, body) = browser.http("/api/actions", &[("Authorization", &token)], Some(format!("{{{action}}}")));
    assert!(String::from_utf8_lossy(&body).contains(words));
    let mut page = Page::open(browser.port);
    page.send(&format!(r#"{{"id":0,{action}}}"#));
    assert!(page.until("a response", |page| page.response(0)).is_some_and(|why| why.contains(words)));
    let mut id = 0;
    let mut run = |line: &str| {
        id += 1;
        page.send(&format!(r#"{{"id":{id},"action":"type","line":"{}"}}"#, line.replace("TOPIC", &topic)));
        page.until("a response", |page| page.response(id))
    };
    for (line, request) in [
        ("kafka-topics --delete --topic TOPIC", "DeleteTopics"),
        ("kafka-cluster unregister-controller --id 102", "UnregisterController"),
        ("kafka-configs --alter --topic TOPIC --add-config retention.ms=1", "IncrementalAlterConfigs"),
        ("kafka-features upgrade --feature share.version=2", "UpdateFeatures"),
        ("kafka-acls --remove --topic TOPIC", ""),
        ("kafka-console-producer --topic TOPIC", ""),
        ("echo x | kafka-console-producer --topic TOPIC", ""),
        ("kafka-console-consumer --topic TOPIC --group g", ""),
        ("kafka-console-share-consumer --topic TOPIC --group g", ""),
        ("kafka-console-consumer --topic missing --partition 0", "may create a topic"),
    ] {
        let why = run(line).unwrap_or_else(|| panic!("{line} was not rejected"));
        assert!(why.contains(words) && why.contains(request), "{line}: {why}");
    }
    for line in [
        "kafka-topics --list",
        "kafka-topics --describe --topic missing",
        "kafka-configs --describe --topic TOPIC",
        "kafka-consumer-groups --describe --group g",
        "kafka-features upgrade --feature share.version=2 --dry-run",
        "kafka-get-offsets --topic TOPIC",
        "kafka-log-dirs --describe",
        "kafka-metadata-quorum describe --status",
        "kafka-reassign-partitions --list",
        "kafka-transactions describe --transactional-id t",
    ] {
        assert_eq!(run(line), None, "{line}");
    }
    let listed = owner.shell("kafka-lab topics list --bootstrap $B; kafka-lab groups list --json --bootstrap $B");
    assert!(!listed.contains("missing") && !listed.contains("\"g\""), "{listed}");
    assert_eq!(browser.call(&DescribeTopic { topic }).summary.records, Some(0));
}

#[test]
fn the_page_accepts_only_the_host_names_that_it_was_given() {
    let browser = Browser::dev(&["--http-host", "lab.example"]);
    let attached = Browser::attach(&browser.bootstrap, &["--http-host", "lab.example"]);
    for browser in [&attached, &browser] {
        let token = format!("Bearer {}", browser.token);
        let call = |host: &str| {
            let headers = [("Authorization", &*token), ("Host", host), ("Origin", &format!("http://{host}"))];
            browser.http(DescribeCluster::PATH, &headers, Some("{}".into()))
        };
        assert_eq!(call("lab.example:8080").0, 200);
        let (status, text) = call("other.example:8080");
        assert!(status == 421 && String::from_utf8_lossy(&text).contains("--http-host"));
        let (_, session) = browser.http("/api/session", &[("Host", "lab.example")], None);
        assert!(!String::from_utf8_lossy(&session).contains(&browser.token), "a proxy's visitors need the token");
    }
}

#[test]
fn a_secured_cluster_needs_the_token_and_its_commands_log_in() {
    let browser = Browser::dev(&["--secure"]);
    let topic = browser.create("secret", 1, &[]);
    let token = format!("Bearer {}", browser.token);
    let status = |headers: &[(&str, &str)]| browser.http(DescribeCluster::PATH, headers, Some("{}".into())).0;
    assert_eq!((status(&[]), status(&[("Authorization", "Bearer x")])), (401, 401));
    assert_eq!(status(&[("Authorization", &token), ("Origin", "http://other.example")]), 403);
    assert_eq!(status(&[("Authorization", &token), ("Host", "other.example")]), 421);

    browser.shell(&browser.call(&Produce { topic: topic.clone(), ..Produce::default() }).command);
    let file = browser.call(&DescribeCluster {}).connection.command_config.unwrap();
    let attached = Browser::attach(&browser.bootstrap, &["--command-config", &file]);
    let page = attached.call(&ReadRecords { topic: topic.clone(), ..ReadRecords::default() });
    assert_eq!((page.records.len(), attached.shell(&page.command).lines().count()), (2, 2));
    let url = attached.call(&Export { topic, ..Export::default() }).url;
    assert_eq!([0, 1].map(|_| attached.http(&url, &[], None).0), [200, 404], "a ticket works once");
}

#[test]
fn an_unavailable_partition_and_a_corrupt_batch_are_reported() {
    let cluster = Cluster::up(&["--brokers", "2", "--controllers", "1"]);
    cluster.client(&["topics", "create", "orders", "--partitions", "2", "--replication-factor", "1"]);
    let browser = Browser::attach(&cluster.bootstrap(), &[]);
    browser.shell("for p in 0 1; do kafka-lab produce orders --partition $p --value x --bootstrap $B; done");
    // No group has used this cluster, so looking up a coordinator would create its topic.
    browser.assert_rejects(&ExportOffsets { group: "g".into() }, 400, "may create __consumer_offsets");
    let request = ReadRecords { topic: "orders".into(), seek: Seek::After(vec![(0, 0), (1, 0)]), ..Default::default() };
    assert_eq!(browser.call(&request).records.len(), 2);

    // The server's idle connections lead to this broker.
    cluster.control(&["kill", "1"]);
    let page = browser.call(&request);
    assert_eq!((page.records.len(), page.problems.len(), page.remaining), (1, 1, 0), "{page:?}");
    assert!(page.later.contains(&(1 - page.records[0].partition, 0)), "the unavailable partition keeps its position");
    browser.assert_rejects(&Export { topic: "orders".into(), ..Export::default() }, 502, "cannot read orders-");
    cluster.control(&["start", "1"]);
    let rest = ReadRecords { seek: Seek::After(page.later), ..request };
    lab::until("the other record", || browser.try_call(&rest).ok().filter(|page| page.records.len() == 1));

    let dir = cluster.dir.path().display();
    browser.shell(&format!(
        "kafka-lab produce orders --partition 0 --value y --bootstrap $B
        printf '!' | dd of=\"$(find {dir} -path '*/orders-0/*.log')\" bs=1 seek=67 conv=notrunc"
    ));
    let page = browser.call(&ReadRecords { partition: Some(0), seek: Seek::Oldest, filter: "y".into(), ..rest });
    let [first, second] = &page.records[..] else { panic!("{page:?}") };
    assert_eq!((first.state, second.state), (State::Corrupt, State::Plain));
    assert!(first.value.as_ref().unwrap().problem.as_ref().unwrap().contains("checksum mismatch"));
}

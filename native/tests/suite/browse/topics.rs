//! Listing, creating, changing and deleting topics.

use lab_browse::{
    cluster::{DescribeCluster, DescribeSettings},
    topics::{AddPartitions, ChangeSettings, CreateTopic, DeleteTopic, DescribeTopic, ListTopics, Topic, TopicOrder},
};

use super::{Browser, lab, unique};

/// Waits until the broker's metadata shows a change.
pub(crate) fn until(browser: &Browser, topic: &str, is_done: impl Fn(&Topic) -> bool) -> Topic {
    lab::until("the topic to change", || browser.try_call(&DescribeTopic { topic: topic.into() }).ok().filter(&is_done))
}

#[test]
fn each_change_works_as_a_call_and_as_its_command() {
    let browser = Browser::start();
    let connection = browser.call(&DescribeCluster {}).connection;
    for as_command in [false, true] {
        macro_rules! make {
            ($request:expr) => {
                let request = $request;
                match as_command {
                    true => drop(browser.shell(&request.command(&connection))),
                    false => assert_eq!(browser.call(&request).command, request.command(&connection)),
                }
            };
        }
        // The name looks like an option.
        let topic = unique("--help");
        let settings = vec![("cleanup.policy".into(), "compact,delete".into())];
        make!(CreateTopic { topic: topic.clone(), partitions: Some(2), replication_factor: Some(1), settings });
        until(&browser, &topic, |it| it.summary.cleanup_policy.as_deref() == Some("compact,delete"));
        let changes = vec![("retention.ms".into(), Some("-1".into())), ("cleanup.policy".into(), None)];
        make!(ChangeSettings { topic: topic.clone(), changes });
        make!(AddPartitions { topic: topic.clone(), partitions: 3 });
        let found = until(&browser, &topic, |it| it.partitions.len() == 3 && it.summary.retention_ms == Some(-1));
        assert_eq!(found.summary.cleanup_policy.as_deref(), Some("delete"));
        assert_eq!(browser.shell(&found.command).lines().count(), 4);
        let settings = browser.call(&DescribeSettings::Topic(topic.clone()));
        let own: Vec<_> = settings.settings.iter().filter(|it| it.source == "topic").map(|it| &it.name).collect();
        assert_eq!(own, ["retention.ms"]);
        assert_eq!(browser.shell(&settings.command).lines().count(), settings.settings.len() + 1);

        browser.assert_rejects(&AddPartitions { topic: topic.clone(), partitions: 2 }, 400, "INVALID_PARTITIONS");
        let again = CreateTopic { topic: topic.clone(), ..CreateTopic::default() };
        browser.assert_rejects(&again, 400, "TOPIC_ALREADY_EXISTS");
        make!(DeleteTopic { topic: topic.clone() });
        let describe = DescribeTopic { topic };
        lab::until("the deletion", || browser.try_call(&describe).err().filter(|(status, _)| *status == 404));
    }
}

#[test]
fn topics_are_searched_sorted_and_paged() {
    let browser = Browser::start();
    let search = unique("Shop");
    let names = ["a", "b", "c"].map(|name| browser.create(&format!("{search}-{name}"), 2, &[]));
    browser.shell(&format!("seq 5 | kafka-lab produce {} --bootstrap $B", names[1]));
    let request = ListTopics { search: search.to_uppercase(), skip: 1, limit: 1, ..ListTopics::default() };
    let list = browser.call(&request);
    let [topic] = &list.topics[..] else { panic!("{list:?}") };
    assert_eq!((list.matching, &topic.name, topic.partitions, topic.records), (3, &names[1], 2, Some(5)));
    assert!(topic.size_bytes.is_some_and(|size| size > 0), "{topic:?}");
    assert_eq!(browser.shell(&list.command).lines().collect::<Vec<_>>(), names);
    for order in [TopicOrder::Records, TopicOrder::Size] {
        assert_eq!(browser.call(&ListTopics { order, skip: 0, ..request.clone() }).topics[0].name, names[1]);
    }
    browser.shell(&format!("seq 5 | kafka-lab produce {} --bootstrap $B", names[1]));
    until(&browser, &names[1], |topic| topic.summary.rates.iter().any(|rate| *rate > 0.0));

    let cluster = browser.call(&DescribeCluster {});
    assert!(cluster.topics >= 3 && !cluster.is_read_only && cluster.groups.is_some(), "{cluster:?}");
    assert_eq!(cluster.brokers.iter().map(|broker| broker.leaders).sum::<usize>(), cluster.partitions);
    let settings = browser.call(&DescribeSettings::Broker(cluster.brokers[0].id)).settings;
    assert!(settings.iter().any(|setting| setting.name == "num.partitions"));
}

//! The console, lessons and scenarios read an action's line alike.

use lab_lessons::format::line::{Line, read as read_line, split as split_lines};
use lab_runtime::view::{Action, ClusterView};
use lab_sim::sim::{Scenario, World, parse_action, print_action, read_action, read_action_in, write_action};

/// One action of each kind in the form of links, in which `TEXT` stands for any text.
const KINDS: &str = "kill:1 stop:1101 start:1001 pause:1201 resume:1301 power-loss:101 lose-rack:TEXT add-broker \
    add-broker:TEXT new-controller add-controller:104 remove-controller:104 format-controller:104 cut:1:1001 \
    cut:1101:2:one-way slow:1:2:1001 heal heal:1:1101 reset:1:2 disk-full:1 disk-free:1 disk-fail:1 disk-replace:1 \
    flush:1 slow-disk:1:1101 repeat:1:8:3 produce::TEXT:::TEXT produce:1001:orders:2:=TEXT:TEXT load::TEXT:5:100:10 \
    load::orders:5:7:0 load:1001:TEXT:5:100:10 add-consumer add-consumer:1101 another-consumer:1101 \
    remove-consumer:1101 consumer:1101:seek:aTEXT-0:end consumer:1101:processing:5 configure:1201:TEXT:TEXT \
    configure:1201:steps:TEXT admin:config:TEXT:TEXT:TEXT admin:reassign:orders-0:3,1 admin:reassign:orders-0:7,7 \
    type:TEXT type:kafka-topics%20TEXT create-topic:TEXT:3:1:TEXT=TEXT fail-sync:1:TEXT reauthenticate:1:TEXT:TEXT \
    wire:3:1:0012 wire:3:1: producer:1001:commit producer:1001:send:TEXT:key%3DTEXT:header.a%3DTEXT hold-markers:1 \
    hold-markers:1:TEXT:TEXT release-markers:1 remote-storage:slow:20 remote-storage:fail-object:delete:txnindex \
    disk-repair:1:2 move-replica:1:TEXT-0:2 damage-files:1:TEXT:zeros remove-log:1:TEXT-0:1 withhold-store:1 \
    change-path:1:TEXT:older restart-producer:1001";

fn view() -> ClusterView {
    let scenario = "topic orders, topic out, table rows, producer P1, consumer A subscribe=orders, application T1";
    World::new(Scenario::parse(scenario).unwrap(), 1).view()
}

fn in_lesson(line: &str) -> Result<String, String> {
    match read_line(line, &[])? {
        Line::Act(action) => Ok(print_action(&action)),
        other => panic!("{other:?}"),
    }
}

fn in_scenario(line: &str) -> Vec<Action> {
    let scenario = Scenario::parse(&format!("accident \"{}\"", line.replace('"', "\"\""))).expect(line);
    scenario.accidents[0].one_of.concat()
}

#[test]
fn json_keeps_its_quotes_in_the_console() {
    let view = view();
    let read = |line: String| read_action_in(&line, &view).expect(&line);
    for json in [
        r#"{"eur":20}"#,
        r#"{"eur": 20,  "note": "a \" } key=b 5%20"}"#,
        r#"{ "name": "Zoë" }"#,
        r#"["a", {"b": [1, 2]}]"#,
        r#"{"eur":"#,
    ] {
        let key = Some("ana".into());
        let record =
            Action::Produce { producer: None, topic: "orders".into(), partition: None, key, value: json.into() };
        assert_eq!(read(format!("produce orders ana {json}")), record);
        assert_eq!(read(format!("produce orders value={json} key=ana")), record);

        // The form of a link holds the text exactly.
        let encoded: String = json.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let sent = parse_action(&format!("producer:1001:send:orders:value%3D{encoded}:key%3Dana")).unwrap();
        assert_eq!(read(format!("producer P1 send orders value={json} key=ana")), sent);
    }
}

#[test]
fn every_spelling_means_the_same_everywhere() {
    let view = view();
    for (line, link) in [
        ("cut 1 101 --one-way", "cut:1:101:one-way"),
        ("cut 1 101 one-way", "cut:1:101:one-way"),
        ("cut:1:A", "cut:1:1101"),
        ("kill database", "kill:1301"),
        ("create-topic x 3 1 a=b", "create-topic:x:3:1:a=b"),
        ("topics create x 5", "create-topic:x:5:3"),
        ("load orders 5", "load::orders:5:100:10"),
        ("load P1 orders 5 7 0", "load:1001:orders:5:7:0"),
        ("produce orders tea", "produce::orders:::tea"),
        ("produce orders ana {\"eur\":20}", "produce::orders::=ana:%7B%22eur%22%3A20%7D"),
        ("produce orders a=b", "produce::orders:::a%3Db"),
        ("produce orders ana green tea", "produce::orders::=ana:green%20tea"),
        ("produce orders \"key=ana\" \"value=tea\"", "produce::orders::=key%3Dana:value%3Dtea"),
        ("produce orders key=ana value=tea", "produce::orders::=ana:tea"),
        ("produce orders value=\"a; b | c\" partition=1 producer=P1", "produce:1001:orders:1::a%3B%20b%20%7C%20c"),
        ("produce orders key=o'neil value=it's", "produce::orders::=o%27neil:it%27s"),
        ("produce orders key=12\" value=a\"b\"c", "produce::orders::=12%22:a%22b%22c"),
        ("produce orders key=\"\" value=5%:%20", "produce::orders::=:5%25%3A%2520"),
        ("producer P1 send orders value=\"a %20\"", "producer:1001:send:orders:value%3Da%20%2520"),
        ("producer P1 send orders value=12:30", "producer:1001:send:orders:value%3D12%3A30"),
        ("configure T1 steps encode a:int", "configure:1201:steps:encode%20a%3Aint"),
        ("configure T1 steps \"\"", "configure:1201:steps:"),
        ("type kafka-topics --topic \"a:b\"", "type:kafka-topics%20--topic%20%22a%3Ab%22"),
        ("kafka-topics --list", "type:kafka-topics%20--list"),
    ] {
        let action = parse_action(link).unwrap();
        assert_eq!(read_action_in(line, &view).as_ref(), Ok(&action), "{line} in the console");
        assert_eq!(in_lesson(line), Ok(print_action(&action)), "{line} in a lesson");
        assert_eq!(in_scenario(line), [action], "{line} in a scenario");
    }
}

#[test]
fn a_line_that_releases_read_in_two_ways_keeps_both() {
    let view = view();
    for (line, typed, stored) in [
        ("configure T1 steps a%3Ab", "configure:1201:steps:a%253Ab", "configure:1201:steps:a%3Ab"),
        ("add-broker a\"b\"", "add-broker:ab", "add-broker:a%22b%22"),
        ("produce P1 t 0 =k v", "produce::P1::=t:0%20%3Dk%20v", "produce:1001:t:0:=k:v"),
    ] {
        assert_eq!(read_action_in(line, &view), parse_action(typed), "{line}");
        assert_eq!(read_action(line), parse_action(stored), "{line}");
    }
    assert_eq!(in_lesson("produce orders").as_deref(), Ok("produce::orders:::"));
}

#[test]
fn a_mistake_is_named_with_the_form_of_its_action() {
    for (line, why) in [
        ("kill", "the action \"kill\" lacks its node; write kill ID"),
        ("produce orders value=green tea", "has \"tea\" where an option belongs, or lacks quotes"),
        ("produce orders value=\"green tea", "where an option belongs, or lacks quotes"),
        ("produce orders key=a vaule=b", "has \"vaule=b\" where an option belongs"),
        ("produce orders partition=x", "has \"x\" where a partition number belongs"),
        ("load orders fast", "write load TOPIC RECORDS_PER_SECOND, or load ID"),
        ("explode", "help lists the actions"),
    ] {
        let error = in_lesson(line).unwrap_err();
        assert!(error.contains(why), "{line}: {error}");
    }
    assert!(read_action_in("kill Z", &view()).unwrap_err().contains("brokers are 1, 2, 3; names are P1, A, T1"));
}

#[test]
fn only_a_semicolon_outside_quotes_separates_lines() {
    let lines = ["produce a value=\"b; c\"", "produce a value=1\"", "produce a value=it's", "produce a value=2\""];
    assert_eq!(Vec::from_iter(split_lines(&lines.join("; "))), lines);
}

#[test]
fn every_kind_of_action_reads_back_from_its_line() {
    let view = view();
    let texts =
        "tea 1101 A a%20b %20 a%3Ab %25 %2541 %22 %22a%22 a%22%20b it%27s a%3B%20b %7Ba%7D a%0Ab key%3Da %3D %C3%A9";
    let mut kinds = std::collections::BTreeSet::new();
    for link in KINDS.split(' ') {
        for text in texts.split(' ').chain([""]) {
            let action = parse_action(&link.replace("TEXT", text)).expect(link);
            let line = write_action(&action, &view);
            assert_eq!(in_lesson(&line), Ok(print_action(&action)), "{line}");
            assert!(!line.contains(['{', ';', '\n']), "{line}");
            if !link.ends_with("7,7") {
                assert_eq!(read_action_in(&line, &view).as_ref(), Ok(&action), "{line}");
            }
            kinds.insert(serde_json::to_value(&action).unwrap()["action"].as_str().unwrap().to_owned());
        }
    }

    // Serde's error lists every kind, so a new one fails this test until it is in `KINDS`.
    let error = serde_json::from_str::<Action>(r#"{"action": "?"}"#).unwrap_err().to_string();
    let all = std::collections::BTreeSet::from_iter(error.split('`').skip(3).step_by(2).map(String::from));
    assert_eq!(kinds, all);

    for line in ["kill A", "cut 1 P1 one-way", "produce orders key=ana value=\"green tea\"", "load orders 5"] {
        assert_eq!(write_action(&read_action(line).unwrap(), &view), line);
    }
}

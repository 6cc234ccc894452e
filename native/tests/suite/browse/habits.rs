//! Tests that the arguments of kcat, rpk and Kafka's scripts keep their meaning, or are rejected.

use serde_json::json;

use super::{Browser, lab, records::fill};

/// 2026-01-01T00:00:00Z.
const NEW_YEAR: i64 = 1_767_225_600_000;

/// Returns a cluster whose topic `t` has `a` to `d` in partition 0, an hour apart, and then `x` in partition 1.
fn with_letters() -> Browser {
    let browser = Browser::dev(&["--topic", "t:2"]);
    let records = (0_i64..).zip(["a", "b", "c", "d", "x"]).map(|(hour, value)| {
        let timestamp = NEW_YEAR + hour * 3_600_000;
        json!({ "partition": hour / 4, "key": "k", "value": value, "timestamp": timestamp })
    });
    fill(&browser, "t", records);
    browser
}

#[test]
fn an_offset_is_written_as_in_either_tool() {
    let browser = with_letters();
    for (options, expected) in [
        ("-p 0 -o beginning -e", "abcd"),
        ("-p 0 --offset start -e", "abcd"),
        ("-o end -e", ""),
        ("-p 0,1 -o -2 -e", "cdx"),
        ("-p 0 -o 2: -e", "cd"),
        ("-o 1-3", "bc"),
        ("-o 2:100", "cd"),
        ("-o :1", "ax"),
        ("-o :end", "abcdx"),
        ("-o s@1767229200000 -o e@1767236400000", "bc"),
        ("-o @2026-01-01T01:00:00Z:2026-01-01T03:00:00Z", "bc"),
        ("-o @2026-01-01:2h", "ab"),
        ("-o @:1767229200000", "a"),
        ("-G g -o stored -X auto.offset.reset=largest -e", ""),
    ] {
        assert_eq!(browser.shell(&format!("kafka-lab consume t -f %s -b $B {options}")), expected, "{options}");
    }

    for (options, expected) in [
        ("-o stored", "needs the --group"),
        ("-g g -o -2", "--group cannot"),
        ("-o 1 -o 2", "two starts"),
        ("-o 10:60", "expected earliest"),
        ("-o 3-1", "expected earliest"),
        ("-o s@1767225600", "Unix seconds"),
    ] {
        browser.assert_fails(&format!("kafka-lab consume t -e -b $B {options}"), &[expected]);
    }
    assert!(browser.shell("kafka-lab consume t -e -o 10:20 -b $B 2>&1").contains("read as a time of day"));
}

#[test]
fn separators_and_formats_have_escapes_but_no_modifiers() {
    let browser = Browser::dev(&["--topic", "t:1"]);
    browser.shell(r"printf 'k\tvalue\n' | kafka-lab produce t -K '\t' -H from:rpk -p -1 --acks -1 -b $B");

    for (options, expected) in [
        (r"-K '\t'", "k\tvalue\n"),
        (r"-K '\x1f\|'", "k\x1f\\|value\n"),
        (r"-f '%K %S %V\x21%h'", "1 5 5!from=rpk"),
        ("-f '%t{partition=%p} %v%{hex%}'", "t{partition=0} value{hex}"),
    ] {
        assert_eq!(browser.shell(&format!("kafka-lab consume t -e -b $B {options}")), expected, "{options}");
    }
    assert!(browser.shell("kafka-lab consume t -e -f %d -b $B").ends_with('Z'));

    for format in ["%v{hex}", "%k{base64}", "%o{hex64}", "%d{go[2006]}", "%v{unpack[>I]}", "%h{ %k=%v }"] {
        browser.assert_fails(&format!("kafka-lab consume t -e -f '{format}' -b $B"), &["modifiers"]);
    }
    browser.assert_fails(r"kafka-lab produce t -K '\n' -b $B", &["line break"]);
}

#[test]
fn a_property_takes_effect_or_is_rejected() {
    let browser = Browser::dev(&["--topic", "t:1"]);
    browser.shell("kafka-lab topics create small -c max.message.bytes=500 -X brokers=$B");
    let large = "kafka-lab produce small --value $(printf %01000d 0) -b $B";
    browser.assert_fails(large, &["MESSAGE_TOO_LARGE"]);
    browser.shell(&format!("{large} -z gzip; {large} -X compression.codec=zstd"));

    let sent = browser.shell("kafka-lab produce t --value a -Xtopic.request.required.acks=0 -b $B 2>&1");
    assert_eq!(sent, "1 record(s) sent\n");
    browser.assert_fails("kafka-lab produce t -X linger.ms=5 -b $B", &["linger.ms is not supported"]);
    browser.assert_fails("kafka-lab topics list -X user=ana -X pass=secret -b $B", &["SASL"]);

    let unknown = lab::stderr(&browser.try_shell("kafka-lab consume t -z"));
    assert!(unknown.contains("'-z'") && !unknown.contains("-- -z"), "{unknown}");
}

#[test]
fn the_json_of_either_tool_is_imported() {
    let browser = Browser::dev(&["--topic", "t:1"]);
    let kcat = json!({
        "topic": "old", "partition": 0, "offset": 7, "tstype": "create", "ts": NEW_YEAR, "broker": 1,
        "headers": ["a", "1", "b", null], "key": "k", "payload": "kcat",
    });
    let rpk = json!({ "value": "rpk", "headers": [{ "key": "a", "value": "1" }], "timestamp": 5, "offset": 8 });
    fill(&browser, "t", [kcat, rpk]);

    let read = browser.shell(r"kafka-lab consume t -e -f '%T %k %s %h\n' -b $B");
    assert_eq!(read, "1767225600000 k kcat a=1,b=\n5  rpk a=1\n");
    for (line, expected) in [
        (json!({ "offset": 0, "payload": null, "payload_error": "no schema" }), "kcat could not decode"),
        (json!({ "payload": "mine" }), "unknown field"),
    ] {
        browser.assert_fails(&format!("echo '{line}' | kafka-lab produce t --input json -b $B"), &[expected]);
    }
}

#[test]
fn seek_reads_a_number_as_a_time() {
    let browser = with_letters();
    let seek = |options: &str| {
        browser.shell(&format!("kafka-lab group seek g {options} -b $B >&2; kafka-lab groups export-offsets g -b $B"))
    };
    browser.assert_fails("kafka-lab group seek g --to end --topics t -b $B", &["--allow-new-topics"]);
    browser.assert_fails("kafka-lab group seek g --to 2 -b $B", &["reset-offsets"]);

    assert_eq!(seek("--to end --topics t --allow-new-topics"), "t,0,4\nt,1,1\n");
    browser.shell("kafka-lab group seek saved --to-group g -b $B");
    assert_eq!(seek("--to 1767229200"), "t,0,1\nt,1,0\n");
    assert_eq!(seek("--to-file <(printf 't 0 3\\r\\nother 0 1\\n') --topics t"), "t,0,3\nt,1,0\n");
    assert_eq!(seek("--to-group saved"), "t,0,4\nt,1,1\n");
}

#[test]
fn topics_come_and_go_together_and_never_silently() {
    let browser = Browser::dev(&[]);
    assert_eq!(browser.shell("kafka-lab topic create a b -b $B"), "created topic a\ncreated topic b\n");
    browser.assert_fails("kafka-lab topic delete a typo -b $B", &["typo", "No topic was deleted"]);
    assert_eq!(browser.shell("kafka-lab topic delete a b a -b $B"), "deleted topic a\ndeleted topic b\n");

    let produce = "kafka-lab produce evnets --value a -b $B 2>&1";
    assert!(browser.shell(produce).contains("topic evnets does not exist"));
    assert_eq!(browser.shell(produce), "1 record(s) stored\n");
}

#[test]
fn each_of_kafkas_tools_is_a_subcommand() {
    for (name, _) in lab_client::tool::catalog() {
        for script in [name, &format!("{name}.sh")] {
            let expected = lab::run(&["tool", script, "--help"]);
            assert!(expected.status.success());
            assert_eq!(lab::run(&[script, "--help"]), expected, "{script}");
            assert_eq!(lab::run(&["help", script]), expected, "{script}");
        }
    }

    assert!(lab::stderr(&lab::run(&["kafka-dump-log.sh"])).contains("kafka-lab log dump"));
}

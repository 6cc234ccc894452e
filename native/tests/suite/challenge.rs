//! `challenge` and `chaos` with the lab's own clients, and with programs that do not work. `cargo xtask challenges`
//! grades programs that use other clients.

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
};

use serde_json::Value;

use crate::{
    lab::{alive, lab, run, signal, stderr, until},
    skip,
};

/// Builds a command that grades the shell `script`, with the temporary files of both in `tmp`.
fn grade(tmp: &Path, args: &[&str], script: &str) -> Command {
    let mut command = lab(&[args, &["--seed", "5", "--", "sh", "-c", script]].concat());
    let program = command.get_program().to_owned();
    command.env("TMPDIR", tmp).env("LAB", program).current_dir(tmp);
    command
}

/// Returns the exit status, and each round as `NAME VERDICT KIND...`.
fn verdict(args: &[&str], script: &str) -> (i32, Vec<String>) {
    let tmp = tempfile::tempdir().unwrap();
    let output = grade(tmp.path(), &[args, &["--json"]].concat(), script).output().unwrap();
    assert_eq!(fs::read_dir(tmp.path()).unwrap().count(), 0, "files were left behind");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", stderr(&output)));
    let describe = |round: &Value| {
        let kinds = round["violations"].as_array().unwrap().iter().map(|violation| &violation["kind"]);
        let words = [&round["name"], &round["verdict"]].into_iter().chain(kinds);
        words.map(|word| word.as_str().unwrap()).collect::<Vec<_>>().join(" ")
    };
    (output.status.code().unwrap(), report["rounds"].as_array().unwrap().iter().map(describe).collect())
}

#[test]
fn a_producer_needs_acks_all_and_idempotence() {
    let producer = |acks| format!(r#""$LAB" produce orders --key-separator ' ' --acks {acks}"#);
    let (status, rounds) = verdict(&["challenge", "run", "durable-producer"], &producer("all"));
    assert_eq!((status, rounds.join(", ").as_str()), (0, "baseline passed, leader-crash passed, lost-response passed"));
    let (status, rounds) = verdict(&["challenge", "run", "durable-producer"], &producer("1"));
    assert_eq!(
        (status, rounds[0].as_str(), rounds[2].as_str()),
        (1, "baseline passed", "lost-response failed duplicated")
    );
    assert!(rounds[1].starts_with("leader-crash failed lost"), "{rounds:?}");
}

/// The guide shows the Python starter's verdict. This script has the same bug, but loses more than one record.
#[test]
fn the_guide_shows_the_real_explanation_of_a_lost_record() {
    let tmp = tempfile::tempdir().unwrap();
    let args = ["challenge", "run", "at-least-once", "--round", "crash-in-effect"];
    let script = r#""$LAB" consume orders --group shipping | cat |
        while read -r order; do curl -sd "$order" "$KAFKA_LAB_EFFECT_URL"; done"#;
    let output = grade(tmp.path(), &args, script).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);

    let without_numbers = |text: &str| text.replace(|c: char| c.is_ascii_digit() || c == ' ', "");
    let guide = include_str!("../../../docs/learn/challenges.md");
    let (_, explanation) = guide.split_once("crash-in-effect [lost]").unwrap();
    assert!(printed.contains("crash-in-effect [lost]"), "{printed}");
    for line in explanation.lines().skip(1).take_while(|line| *line != "...") {
        assert!(without_numbers(&printed).contains(&without_numbers(line)), "{line}\nis missing from\n{printed}");
    }
}

#[test]
fn chaos_finds_only_what_the_frames_prove() {
    let producer =
        |acks| format!(r#"for i in $(seq 40); do echo "$$-$i"; sleep 0.2; done | "$LAB" produce clicks --acks {acks}"#);
    let args = ["chaos", "--for", "20s", "--topic", "clicks:1", "--no-shrink"];
    std::thread::scope(|scope| {
        scope.spawn(|| assert_eq!(verdict(&args, &producer("all")), (0, vec!["chaos passed".into()])));
        for acks in ["0", "1"] {
            scope.spawn(move || {
                let (status, rounds) = verdict(&args, &producer(acks));
                assert!(status == 1 && rounds[0].starts_with("chaos failed lost"), "acks={acks}: {rounds:?}");
            });
        }
    });
    assert_eq!(verdict(&args, r#""$LAB" topics list"#), (3, vec!["chaos inconclusive".into()]));
}

#[test]
fn chaos_finds_a_skipping_commit_and_a_consumer_that_keeps_leaving() {
    let (produce, group) =
        (r#"seq 9 | "$LAB" produce t"#, r#"--bootstrap-server "$KAFKA_BOOTSTRAP_SERVERS" --group g --topic t"#);
    let reset = format!(r#""$LAB" tool kafka-consumer-groups {group} --reset-offsets --to-latest --execute"#);
    let skips = format!(r#"{produce} && "$LAB" consume t --group g --exit && {produce} && {reset}"#);
    let options = "--from-beginning --max-messages 1 --command-property enable.auto.commit=false";
    let leaves =
        format!(r#"{produce} && for i in 1 2 3; do "$LAB" tool kafka-console-consumer {group} {options}; done"#);
    let args = ["chaos", "--for", "60s", "--topic", "t:1", "--no-shrink"];
    assert_eq!(verdict(&args, &skips).1, ["chaos failed skipped"]);
    assert_eq!(verdict(&args, &leaves).1, ["chaos failed rebalance-loop"]);
}

/// Runs `chaos` with `options` in a directory of its own, and returns its exit status, its output and its JUnit report.
fn chaos(options: &str, script: &str) -> (i32, String, String) {
    let tmp = tempfile::tempdir().unwrap();
    let options = shlex::split(&format!("chaos --junit junit.xml --input in {options}")).unwrap();
    let output = grade(tmp.path(), &options.iter().map(String::as_str).collect::<Vec<_>>(), script).output().unwrap();
    let printed = format!("{}{}", String::from_utf8_lossy(&output.stdout), stderr(&output));
    (output.status.code().unwrap(), printed, fs::read_to_string(tmp.path().join("junit.xml")).unwrap_or_default())
}

/// Returns the `message` and the text of the result in a JUnit report, as Python's XML parser reads them.
fn parse_junit(junit: &str) -> Option<(String, String)> {
    let script = "import json, sys, xml.etree.ElementTree as tree
result = tree.parse(sys.argv[1]).find('testsuite/testcase/*')
print(json.dumps([result.get('message', ''), result.text]))";
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), junit).unwrap();
    let Ok(output) = Command::new("python3").args(["-c", script]).arg(file.path()).output() else {
        skip::missing_tool("python3");
        return None;
    };
    assert!(output.status.success(), "{}\n{junit}", stderr(&output));
    Some(serde_json::from_slice(&output.stdout).unwrap())
}

#[test]
fn a_chaos_report_in_junit_is_xml_whatever_the_program_prints() {
    // Markup, NUL, another control character, an ANSI escape, invalid UTF-8 and U+FFFF.
    let print = r#"printf '<a b="c">&amp;\047]]>\000\001\033[31m\377\357\277\277end\n'"#;
    let expected = format!(r#"<a b="c">&amp;']]>{0}{0}{0}{0}end"#, char::REPLACEMENT_CHARACTER);
    let check = shlex::try_quote(&format!("{print} >&2; false")).unwrap().into_owned();
    let script = format!(r#""$LAB" topics list; {print}"#);
    let (status, printed, junit) = chaos(&format!("--fault delay --check {check}"), &script);
    assert_eq!(status, 3, "{printed}");
    let Some((message, text)) = parse_junit(&junit) else { return };
    assert!(message.contains(&expected), "{message}");
    assert!(text.contains(&format!("| {expected}")), "{text}");
    assert!(text.contains("Not injected: delay, because the program had exited."), "{text}");
}

#[test]
fn a_chaos_run_whose_reader_has_left_does_not_pass() {
    let tmp = tempfile::tempdir().unwrap();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    assert_eq!(grade(tmp.path(), &["chaos"], r#""$LAB" topics list"#).stdout(writer).status().unwrap().code(), Some(3));
}

#[test]
fn a_chaos_run_names_each_fault_that_it_left_out() {
    let (_, printed, junit) = chaos("--output out", r#""$LAB" topics list"#);
    assert!(junit.contains("Not injected: pause, because the run lacks --instances 2 or more."), "{junit}");
    let notes: Vec<&str> = printed
        .lines()
        .filter(|line| line.starts_with("Not injected:") || line.starts_with("Left for another run"))
        .collect();
    for fault in lab_grader::ChaosFault::ALL {
        assert!(
            notes.iter().any(|note| note.split([' ', ',', '.']).any(|word| word == fault.name())),
            "{fault:?}: {printed}"
        );
    }
}

#[test]
fn a_chaos_run_without_evidence_is_inconclusive() {
    let copy = |limit| format!(r#""$LAB" consume in --from earliest --group g {limit} | "$LAB" produce out"#);
    let cases = [
        ("--output out", r#"echo x | "$LAB" produce other"#.into(), "never read its input"),
        ("--output out", copy(""), "Add --match value"),
        ("--output out --match value", copy("--count 4"), "exited with status 0, and left"),
        ("--output elsewhere --check 'echo no such table >&2; false'", copy("--count 4"), "no such table"),
        ("--output out --match value --check true", copy(""), "The --check command printed 0 lines"),
        ("--check 'echo chaos-1'", copy("--count 4"), "printed 1 line, and none had the ID of an input"),
    ];
    std::thread::scope(|scope| {
        for (options, script, reason) in cases {
            scope.spawn(move || {
                let (status, printed, junit) = chaos(&format!("--sequence delay {options}"), &script);
                assert!(status == 3 && printed.contains(reason), "{options}: {printed}");
                assert!(junit.contains(r#"errors="1""#) && junit.contains("<error "), "{junit}");
            });
        }
    });
    let (status, printed, _) = chaos("--fault pause", "true");
    assert!(status == 2 && printed.contains("pause needs --instances"), "{printed}");
}

#[test]
fn a_chaos_failure_in_a_sink_shrinks_to_its_fault() {
    // Without a unique key in the sink, a record that is read again is stored again.
    let script = r#""$LAB" consume in --from earliest --group g | while read -r id; do echo "$id" >> sink; printf '<%s>\033\n' "$id"; done"#;
    let options = "--for 1s --fault retriable-error,crash-before-commit --check 'cat sink'";
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let (status, printed, _) = chaos(&format!("{options} --allow-duplicates"), script);
            assert!(status == 0 && printed.contains("crash-before-commit, retriable-error."), "{printed}");
        });
        let (status, printed, junit) = chaos(options, script);
        assert!(
            status == 1 && printed.contains("[duplicated]") && printed.contains("output at that time"),
            "{printed}"
        );
        assert!(printed.contains("--seed 5 --sequence crash-before-commit -- sh"), "{printed}");
        assert!(junit.contains(r#"<failure type="duplicated""#) && junit.contains("&lt;chaos-"), "{junit}");
        let Some((_, text)) = parse_junit(&junit) else { return };
        assert!(text.contains("<chaos-") && !text.contains('\x1b'), "{text}");
    });
}

#[test]
fn a_program_that_does_not_work_fails_the_baseline_and_ends_the_run() {
    let cases = [
        ("echo 'no module named kafka' >&2; exit 3", "crashed"),
        ("sleep 600", "no-connection"),
        ("yes", "flooded"),
        (r#""$LAB" topics list"#, "crash-loop"),
    ];
    std::thread::scope(|scope| {
        for (script, kind) in cases {
            scope.spawn(move || {
                let (status, rounds) = verdict(&["challenge", "run", "at-least-once"], script);
                assert_eq!((status, &rounds[0]), (1, &format!("baseline failed {kind}")), "{script}");
                assert!(rounds.len() > 1 && rounds[1..].iter().all(|it| it.ends_with(" inconclusive")), "{rounds:?}");
            });
        }
    });
    assert_eq!(
        verdict(&["challenge", "run", "first-producer", "--round", "baseline"], "true").1,
        ["baseline failed lost"]
    );
    let missing = run(&["challenge", "run", "first-producer", "--", "no-such-program"]);
    assert!(
        missing.status.code() == Some(2) && stderr(&missing).contains("cannot run no-such-program: no such command")
    );
}

#[test]
fn a_script_with_windows_line_endings_is_not_reported_as_missing() {
    let tmp = tempfile::tempdir().unwrap();
    let write = r"printf '#!/bin/sh\r\n' > main.sh && chmod +x main.sh";
    assert!(Command::new("sh").args(["-c", write]).current_dir(tmp.path()).status().unwrap().success());
    let output =
        lab(&["challenge", "run", "first-producer", "--", "./main.sh"]).current_dir(tmp.path()).output().unwrap();
    let error = stderr(&output);
    assert!(error.contains("its interpreter does not exist") && error.contains("Windows line ending"), "{error}");
}

#[test]
fn the_verdict_shows_the_output_as_text_and_the_command_that_repeats_it() {
    let tmp = tempfile::tempdir().unwrap();
    let args = ["challenge", "run", "first-consumer", "--report", "report.json"];
    let output = grade(tmp.path(), &args, r"printf 'bad\033[2Jnews\n'; exit 7").output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("exited with status 7 before it connected") && text.contains("| bad\\"), "{text}");
    assert!(text.contains("run first-consumer --seed 5 --round baseline -- sh -c") && !text.contains('\x1b'), "{text}");
    let report: lab_grader::Report =
        serde_json::from_slice(&fs::read(tmp.path().join("report.json")).unwrap()).unwrap();
    assert!(report.complete && !report.rounds[0].events.is_empty());
}

#[test]
fn no_process_outlives_an_interrupted_or_killed_grader() {
    for (name, status) in [("INT", Some(130)), ("KILL", None)] {
        let (tmp, pids) = (tempfile::tempdir().unwrap(), tempfile::NamedTempFile::new().unwrap());
        // Only a grader that is still running can find a child that has left the process group.
        let escape = if name == "INT" && cfg!(target_os = "linux") { "setsid" } else { "" };
        let script = format!("trap '' INT TERM; {escape} sleep 600 & echo $$ $! > {}; wait", pids.path().display());
        let mut grader =
            grade(tmp.path(), &["challenge", "run", "at-least-once"], &script).stdout(Stdio::null()).spawn().unwrap();
        let started = || fs::read_to_string(pids.path()).ok().filter(|text| text.ends_with('\n'));
        let pids: Vec<u32> =
            until("the program to start", started).split_whitespace().map(|pid| pid.parse().unwrap()).collect();
        signal(grader.id(), name);
        assert_eq!(grader.wait().unwrap().code(), status);
        until("the program to end", || pids.iter().all(|pid| !alive(*pid)).then_some(()));
        assert!(name == "KILL" || fs::read_dir(tmp.path()).unwrap().count() == 0);
    }
}

#[test]
fn a_killed_chaos_run_leaves_neither_its_check_nor_an_earlier_report() {
    let tmp = tempfile::tempdir().unwrap();
    fs::write(tmp.path().join("junit.xml"), r#"<?xml version="1.0"?><testsuites name="kafka-lab.chaos"/>"#).unwrap();
    let args = ["chaos", "--input", "in", "--junit", "junit.xml", "--check", "echo $$ > pid; exec sleep 600"];
    let mut grader = grade(tmp.path(), &args, r#""$LAB" topics list"#).stdout(Stdio::null()).spawn().unwrap();
    let started = || fs::read_to_string(tmp.path().join("pid")).ok()?.strip_suffix('\n')?.parse().ok();
    let pid: u32 = until("the check to start", started);
    signal(grader.id(), "KILL");
    grader.wait().unwrap();
    until("the check to end", || (!alive(pid)).then_some(()));
    assert!(!tmp.path().join("junit.xml").exists());
}

#[test]
fn chaos_rejects_unusable_files_and_topics_before_it_runs() {
    let cases = [
        ("--report ./junit.xml", "name the same file"),
        ("--report new/", "it names a directory"),
        ("--report .", "it is not a regular file"),
        ("--require out", "expected an --output topic"),
        ("--key-format long", "the key chaos-100000001 does not fit the format long"),
        ("--output __consumer_offsets", "it is an internal topic"),
        ("--output a.b --topic a_b", "it collides with a.b"),
        ("--topic in:1 --topic in:2", "another number of partitions"),
    ];
    for (options, reason) in cases {
        let (status, printed, _) = chaos(options, "true");
        assert!(status == 2 && printed.contains(reason), "{options}: {printed}");
    }
}

#[test]
fn a_report_holds_no_password_and_replaces_only_a_report() {
    let tmp = tempfile::tempdir().unwrap();
    fs::write(tmp.path().join("keep.py"), "mine").unwrap();
    let output = grade(tmp.path(), &["chaos", "--report", "keep.py"], "true").output().unwrap();
    assert!(stderr(&output).contains("is not a report"), "{output:?}");
    assert_eq!(fs::read_to_string(tmp.path().join("keep.py")).unwrap(), "mine");

    let args = ["chaos", "--input", "in", "--check", "true app/hunter1", "--report", "new/a", "--junit", "new/b"];
    for _ in 0..2 {
        let mut command = grade(tmp.path(), &args, "echo denied $DB_PASSWORD pg://app:hunter3@db; exit 1");
        let output = command.env("DB_PASSWORD", "hunter2").output().unwrap();
        assert!(output.status.code() == Some(1) && !format!("{output:?}").contains("hunter"), "{output:?}");
        for report in ["new/a", "new/b"].map(|file| fs::read_to_string(tmp.path().join(file)).unwrap()) {
            assert!(report.contains("denied *** pg://app:***@db") && !report.contains("hunter"), "{report}");
        }
    }
}

#[test]
fn chaos_feeds_records_with_a_schema_a_key_and_headers() {
    let schema = tempfile::NamedTempFile::with_suffix(".avsc").unwrap();
    fs::write(
        &schema,
        r#"{"type":"record","name":"O","fields":[{"name":"id","type":"string"},{"name":"n","type":"int"}]}"#,
    )
    .unwrap();
    // Avro writes 25 as the digit 2, directly after the ID.
    let input = format!(
        r#"--value-schema {} --value '{{"id":"{{id}}","n":25}}' --key ana --header h={{n}}"#,
        schema.path().display()
    );
    let script = r#""$LAB" consume in -g g --json --filter 'value.n == 25 and key == ana and header.h > 0' | "$LAB" produce out --input json"#;
    let (status, printed, _) = chaos(&format!("{input} --output out --match value --sequence retriable-error"), script);
    assert!(status == 0 && printed.contains("In out: "), "{printed}");
}

#[test]
fn a_script_of_several_lines_is_repeated_as_printed_and_a_report_follows_its_link() {
    let tmp = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("target.xml", tmp.path().join("link.xml")).unwrap();
    let script = "# it's \\n, \t1 and \u{e4}!\r\nexit 7";
    let output = grade(tmp.path(), &["chaos", "--junit", "link.xml"], script).output().unwrap();
    assert!(tmp.path().join("link.xml").is_symlink() && tmp.path().join("target.xml").is_file());
    let printed = String::from_utf8(output.stdout).unwrap();
    let words = printed.lines().find_map(|line| line.strip_prefix("  To repeat it: kafka-lab ")).unwrap();
    let pasted = Command::new("bash").args(["-c", &format!("printf '%s|' {words}")]).output().unwrap();
    assert_eq!(String::from_utf8(pasted.stdout).unwrap(), format!("chaos|--seed|5|--|sh|-c|{script}|"));
}

#[test]
fn init_writes_a_project_and_overwrites_nothing() {
    let tmp = tempfile::tempdir().unwrap();
    let init = |language| {
        lab(&["challenge", "init", "rebalance", "--lang", language]).current_dir(tmp.path()).output().unwrap()
    };
    assert!(init("python").status.success());
    let program = tmp.path().join("rebalance/main.py");
    assert!(fs::read_to_string(&program).unwrap().contains("KAFKA_LAB_EFFECT_URL"));
    fs::write(&program, "mine").unwrap();
    assert!(stderr(&init("python")).contains("already exists") && stderr(&init("go")).contains("only in python, java"));
    assert_eq!(fs::read_to_string(&program).unwrap(), "mine");
}

#[test]
fn a_misread_record_is_explained_by_its_schema() {
    // `consume` decodes with the writer's schema, so the default of a removed field is left to the script.
    let consumer = |default| {
        let field = |name| format!(r#"$(echo "$order" | sed -nE 's/.*"{name}":"?([^",}}]*).*/\1/p')"#);
        let [id, cents, currency] = ["id", "cents", "currency"].map(field);
        format!(
            r#""$LAB" consume orders --group billing --decode | while read -r order; do
                currency={currency}; curl -sd "{id} {cents} ${{currency:-{default}}}" "$KAFKA_LAB_EFFECT_URL"
            done"#
        )
    };
    let args = ["challenge", "run", "schema-change", "--round", "restart"];
    assert_eq!(verdict(&args, &consumer("EUR")), (0, vec!["restart passed".into()]));
    let tmp = tempfile::tempdir().unwrap();
    let printed = String::from_utf8(grade(tmp.path(), &args, &consumer("none")).output().unwrap().stdout).unwrap();
    for part in
        ["[misread]", r#" none" instead of "order-"#, "It removes the field currency.", "sent GET /schemas/ids/"]
    {
        assert!(printed.contains(part), "{part:?} is not in:\n{printed}");
    }
}

#[test]
fn a_job_that_exits_runs_again_until_it_has_had_every_fault() {
    let tmp = tempfile::tempdir().unwrap();
    let args = ["chaos", "--topic", "clicks:1", "--json"];
    let output = grade(tmp.path(), &args, r#"seq 10 | "$LAB" produce clicks"#).output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let faults = report["rounds"].as_array().unwrap().iter().flat_map(|round| round["faults"].as_array().unwrap());
    let fired = std::collections::BTreeSet::from_iter(faults.filter_map(|fault| fault["name"].as_str()));
    assert_eq!(Vec::from_iter(fired), ["delay", "leader-crash", "lost-response", "retriable-error"]);
}

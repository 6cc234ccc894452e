//! Tests of the block reader, with the spellings that tutorials use.

use super::*;
use crate::tool::{Touched, words_and_input};

const LIST: &str = "kafka-topics --list --bootstrap-server localhost:9092";

/// Describes each step of `text` in one line.
fn steps_of(shell: &mut Shell, text: &str) -> Vec<String> {
    let describe = |command: Command| match command.step {
        Step::Tool(line) => line,
        Step::Other(line) => format!("other: {line}"),
        Step::Skip(why) => format!("skip: {why}"),
        Step::Stop(why) => format!("stop: {why}"),
        Step::StopOnFailure(_) => "&&".into(),
    };
    shell.read(text).into_iter().map(describe).collect()
}

fn steps(text: &str) -> Vec<String> {
    steps_of(&mut Shell::default(), text)
}

/// Returns the arguments and the input with which the last command of `text` starts its tool.
fn invocation(text: &str) -> (Vec<String>, Vec<String>) {
    let line = steps(text).pop().unwrap();
    let (words, mut lines) = words_and_input(&line);
    lines.pop();
    (words, lines)
}

#[test]
fn each_spelling_of_a_command_is_the_same_command() {
    for text in [
        "kafka-topics.sh --list \\\n  --bootstrap-server localhost:9092",
        "kafka-topics.sh --list \\  \r\n  --bootstrap-server localhost:9092\r\n",
        "kafka-topics.sh --list \\ --bootstrap-server localhost:9092",
        "kafka-topics.sh --list \\ # all of them\n  --bootstrap-server localhost:9092 # the broker",
        "kafka-topics.sh --list\n  --bootstrap-server localhost:9092",
        ".\\bin\\windows\\kafka-topics.bat --list ^\r\n --bootstrap-server localhost:9092",
        "PS C:\\kafka> %KAFKA_HOME%\\bin\\kafka-topics.bat --list `\n --bootstrap-server localhost:9092",
        "```bash\n# List them\n$ $KAFKA_HOME/bin/kafka-topics.sh --list \\\n> --bootstrap-server localhost:9092\n```",
        "> ${KAFKA_HOME}/bin/kafka-topics.sh –list —bootstrap-server\u{a0}“localhost:9092”",
        "(base) ana@laptop:~/kafka$ sudo -u kafka ./bin/kafka-topics.sh --list --bootstrap-server=localhost:9092",
        "[root@node1 kafka]# sh bin/kafka-topics.sh --list --bootstrap-server ‘localhost:9092’ 2>/dev/null",
        "KAFKA_OPTS=-Xmx1g time kafka-topics --list --bootstrap-server <host>:<port> || true",
        "docker exec -it kafka-cluster /opt/kafka/bin/kafka-topics.sh --list --bootstrap-server kafka:29092",
        "docker exec -e A=1 kafka-cluster kafka-topics --list --bootstrap-server $BROKERS",
        "docker compose -f a.yml exec broker bash -c \"kafka-topics --list --bootstrap-server 'broker:9092'\"",
        "kubectl -n kafka-cluster exec -it pod-0 -c kafka -- bin/kafka-topics.sh --list --bootstrap-server a.svc:9092",
        "- `kafka-topics --list --bootstrap-server localhost:9092`",
        "kafka-lab practice tool kafka-topics --list --zookeeper localhost:2181",
    ] {
        assert_eq!(steps(text), [LIST], "{text}");
    }
}

#[test]
fn what_was_changed_is_noted() {
    let notes = |text| Shell::default().read(text).remove(0).notes;
    assert_eq!(notes(LIST), [""; 0]);
    assert_eq!(notes("kafka-topics --bootstrap-server b:1"), ["Here, b:1 stands for the cluster on this page."]);
    assert_eq!(
        notes("kafka-console-producer --broker-list :1"),
        ["Kafka 4 has no --broker-list, so this runs with --bootstrap-server."]
    );
    let plan = r#"kafka-reassign-partitions --reassignment-json-file '{"partitions": [{"replicas": [1, 0]}]}'"#;
    assert!(notes(plan)[0].contains("numbered from 1"));
    assert_eq!(Shell::default().read("# Why\n$ kill 1")[0].text, "# Why\nkill 1");
    assert_eq!(steps("kafka-log-dirs --broker-list 1,2"), ["kafka-log-dirs --broker-list 1,2"]);
}

#[test]
fn a_real_cluster_does_not_stand_for_another_or_run_on_after_a_failure() {
    let mut shell = Shell { is_real: true, ..Shell::default() };
    let foreign = "kafka-topics --delete --topic a --bootstrap-server prod:9092";
    assert_eq!(steps_of(&mut shell, &format!("kubectl exec pod -- {foreign}")), [foreign]);

    for text in
        ["kafka-topics --zookeeper prod:2181", "kafka-topics --bootstrap-server $PROD", "kafka-topics && kafka-acls"]
    {
        let steps = steps_of(&mut shell, text);
        assert!(steps.len() == 1 && steps[0].starts_with("stop: "), "{text}: {steps:?}");
    }
}

#[test]
fn a_producer_gets_its_records_however_they_are_written() {
    let producer = "kafka-console-producer --topic a";
    for text in [
        format!("echo -e 'k:{{\"n\": 1}}\\nit'\\''s; #2' | {producer}"),
        format!("printf '%s\\n' 'k:{{\"n\": 1}}' \"it's; #2\" |\n  docker exec -i broker sh -c '{producer}'"),
        format!("N=1\n{producer} <<EOF\nk:{{\"n\": $N}}\nit's; #2\nEOF"),
        format!("cat <<'END' | {producer}\nk:{{\"n\": 1}}\nit's; #2\nEND"),
        format!("echo \"k:{{\\\"n\\\": 1}}\" > in.txt; echo \"it's; #2\" >> in.txt\n{producer} < ./in.txt"),
        format!("$ {producer}\n>k:{{\"n\": 1}}\n> it's; #2\n>^C"),
        format!("> {producer}\nk:{{\"n\": 1}}\nit's; #2\n^D"),
        format!("> {producer}\n...\nk:{{\"n\": 1}}\n\nit's; #2\n^C"),
        format!("{producer}\n>k:{{\"n\": 1}}\n\n>it's; #2"),
    ] {
        assert_eq!(invocation(&text).1, ["k:{\"n\": 1}", "it's; #2"], "{text}");
    }

    assert_eq!(invocation(&format!("seq 3 | {producer}")).1, ["1", "2", "3"]);
    assert_eq!(steps(&format!("{producer}\n{LIST}")), [producer, LIST]);
    assert_eq!(steps(&format!("{producer}\na\n\nkill 1")).len(), 2);
    assert_eq!(steps(&format!("> {producer}\n> a\n> {LIST}"))[1], LIST);
}

#[test]
fn a_json_file_reaches_its_tool_however_it_is_written() {
    let json = r#"{"partitions": [{"topic": "a", "partition": 2}]}"#;
    let tool = "kafka-delete-records --offset-json-file";
    for text in [
        format!("cat > /tmp/x.json <<EOF\n{}\nEOF\n{tool} x.json", json.replace(": [", ":\n[")),
        format!("cat << 'EOF' | sudo tee x.json > /dev/null\n{json}\nEOF\n{tool}=./x.json"),
        format!("echo ‘{}’ > x.json && {tool} x.json", json.replace('"', "“")),
        format!("$ cat x.json\n{json}\n$ {tool} x.json"),
        format!("{tool} /dev/stdin <<EOF\n{json}\nEOF"),
        format!("{tool} '{json}'"),
    ] {
        assert_eq!(
            invocation(&text),
            (vec!["kafka-delete-records".into(), "--offset-json-file".into(), json.into()], vec![]),
            "{text}"
        );
        let touched = Touched::by(&steps(&text).pop().unwrap());
        assert_eq!((touched.topic.as_deref(), touched.partition), (Some("a"), Some(2)));
    }
}

#[test]
fn files_and_variables_outlast_their_block() {
    let mut shell = Shell::default();
    shell.read("export TOPIC=\"a\"\necho '{}' > x.json");
    let second = "kafka-topics --topic ${TOPIC}-${N:-1}\nkafka-leader-election --path-to-json-file x.json";
    assert_eq!(
        steps_of(&mut shell, second),
        ["kafka-topics --topic a-1", "kafka-leader-election --path-to-json-file {}"]
    );
}

#[test]
fn a_variable_holds_options_or_a_command() {
    for text in [
        "BS=\"--bootstrap-server localhost:9092\"\nkafka-topics.sh --list $BS",
        "KT='docker exec kafka kafka-topics.sh'\n$KT --list --bootstrap-server localhost:9092",
        "set BS=--bootstrap-server localhost:9092\nkafka-topics.bat --list %BS%",
        "set KT=.\\bin\\kafka-topics.bat\n%KT% --list --bootstrap-server localhost:9092",
    ] {
        assert_eq!(steps(text)[1..], [LIST], "{text}");
    }
}

#[test]
fn no_command_merges_or_vanishes() {
    for text in [
        format!("docker exec broker bash -c \"\n  {LIST}\n  # Again\n  {LIST}\n\""),
        format!("sh -c 'echo starting\n{LIST}'\n{LIST}"),
        format!("docker exec -i broker bash <<END\n{LIST}\n{LIST}\nEND"),
        format!("cd D:\\tools\\kafka\\\n{LIST}\n{LIST}"),
        format!("cd a || exit; {LIST}\nbash -x {LIST}"),
    ] {
        let mut steps = steps(&text);
        steps.retain(|step| !step.starts_with("skip: "));
        assert_eq!(steps, [LIST, LIST], "{text}");
    }
    assert_eq!(invocation("echo kept | tee copy.txt | kafka-console-producer").1, ["kept"]);
}

#[test]
fn escapes_give_the_records_of_a_shell() {
    let (words, records) =
        invocation(r"printf 'a\tb\n' | kafka-console-producer --reader-property key.separator=$'\t'");
    assert_eq!([&words[2], &records[0]], ["key.separator=\t", "a\tb"]);
    assert_eq!(invocation("kafka-console-producer <<-EOF\n\t{\"price\":\"\\$5\"}\n\tEOF").1, [r#"{"price":"$5"}"#]);
    assert_eq!(invocation(r#"printf '{\"n\":1}\n' | kafka-console-producer"#).1, [r#"{"n":1}"#]);
    assert_eq!(invocation(r"kafka-topics --topic or\.*").0[2], "or.*");
}

#[test]
fn a_failure_ends_the_block_where_it_would_end_a_shell() {
    assert_eq!(steps(&format!("{LIST} && {LIST}; {LIST}")), [LIST, "&&", LIST, LIST]);
    assert_eq!(steps(&format!("set -euo pipefail\n{LIST} || true\n{LIST}"))[1..], [LIST, LIST, "&&"]);
    assert_eq!(steps(&format!("bash -ec '{LIST}'\n{LIST}")), [LIST, "&&", LIST]);
}

#[test]
fn setting_kafka_up_is_skipped() {
    let running = format!("skip: {}", programs::RUNNING);
    for text in [
        "wget https://example.org/kafka.tgz",
        "curl -sL https://example.org/kafka.tgz | tar xz",
        "ID=\"$(bin/kafka-storage.sh random-uuid)\"",
        "bin/kafka-storage.sh format -t $ID -c config/server.properties",
        "nohup bin/kafka-server-start.sh config/server.properties > log 2>&1 &",
        "docker run -d --name kafka-cluster -p 9092:9092 apache/kafka",
        "docker-compose up -d",
    ] {
        assert_eq!(steps(&format!("{text}\n{LIST}")), [&running, LIST], "{text}");
    }
    assert!(steps("docker start kafka-1")[0].contains("start 1") && steps("docker compose logs")[0].contains("Events"));
    assert_eq!(steps(&format!("echo $CLUSTER_ID\n{LIST}"))[1], LIST);
}

#[test]
fn anything_else_says_what_to_do_and_ends_the_block() {
    for (text, advice) in [
        ("kafka-topics --list | grep a", "leave out the part from |"),
        ("kafka-topics --list > a.txt", "leave out the part from |"),
        ("kafka-topics --topic <topic name>", "Replace <topic name> with a value"),
        ("kafka-topics --topic $(date)", "Replace $(date) with a value"),
        ("kafka-delete-records --offset-json-file x.json", "cat > x.json <<EOF"),
        ("for i in 1 2; do echo $i; done", "no loops"),
        ("vim a.json", REST_NOT_RUN),
        ("kcat -L", "Use kafka-console-producer"),
        ("bin/kafka-server-stop.sh", "stop 1"),
        ("sudo rm -rf /tmp/kafka-logs", "has no \"rm\""),
        ("kafka-topics --topic 'a", "incomplete"),
        ("kafka-console-producer <<EOF\n$(date)\nEOF", "Replace $(date) with a value"),
        ("echo {\"a\":1,\"b\":2} | kafka-console-producer", "in single quotes"),
        ("echo {\"n\":2} | kafka-console-producer.bat", "quotes after echo"),
        ("ls | kafka-console-producer", "only the text of echo"),
        ("ssh host kafka-topics --list", "logs in nowhere"),
        ("ALL=$(kafka-topics --list)", "a tool's output"),
        ("sleep 1m", "seconds"),
    ] {
        let steps = steps(&format!("{LIST}\n{text}\n{LIST}"));
        assert!(steps.len() == 2 && steps[1].starts_with("stop: ") && steps[1].contains(advice), "{text}: {steps:?}");
    }
}

#[test]
fn the_labs_own_commands_stay_as_written_and_a_transcripts_output_is_left_out() {
    let lab = ["configure T1 steps parse | to out", "until a < b && c", "produce orders it's {\"n\":1}"];
    assert_eq!(steps(&lab.join("\n")), lab.map(|line| format!("other: {line}")));

    let remark = "skip: Left out 2 lines without a prompt, as the tutorial's own output.";
    assert_eq!(steps(&format!("$ {LIST}\norders\n\nkill 1\n$ sleep 2")), [LIST, "other: wait 2s", remark]);
    assert_eq!(steps(&format!("# {LIST}")), ["skip: That is a comment. If # is a prompt, remove it."]);
}

#[test]
fn an_unfinished_command_waits_for_more_lines() {
    for text in ["kafka-topics \\", "kafka-topics ^", "echo 'a", "echo a |", "cd a &&", "cat > a <<EOF\nb"] {
        assert!(is_unfinished(text), "{text}");
    }
    assert!(!is_unfinished(LIST) && !is_unfinished("produce orders it's") && !is_unfinished(""));
}

#[test]
fn a_line_names_its_topic_and_group() {
    let names = |line| Some(Touched::by(line)).map(|it| (it.group, it.topic, it.partition)).unwrap();
    assert_eq!(names("kafka-consumer-groups --group g --topic a:1,2"), (Some("g".into()), Some("a".into()), Some(1)));
    assert_eq!(names("kafka-configs --entity-type topics --entity-name a"), (None, Some("a".into()), None));
    assert_eq!(names("kafka-configs --entity-type brokers --entity-name 1"), (None, None, None));
}

#[test]
fn a_block_cannot_grow_without_bound() {
    let doubling = ["A=aaaaaaaaaaaaaaaa\n", &"A=$A$A\n".repeat(100)].concat();
    let files = ["echo a > f\n", &"cat f > g; cat g >> f\n".repeat(100)].concat();
    for text in [doubling, files, "kafka-topics\n".repeat(MAX_LINES + 1), "seq 2000000000".into()] {
        assert!(steps(&text).last().unwrap().contains("at most"), "{text:.40}");
    }
}

#[test]
fn no_sequence_of_fragments_panics_or_starts_anything_but_a_tool() {
    let fragments = "kafka-console-producer ,echo ,cat ,tee ,printf ,seq ,sudo ,docker exec ,bash -c ,export ,A=,$A,${,$(,),},%A%,\
        ',\",“,’,`,\\,^,\n,\n$ ,\n> ,C:\\,@,#, ,|,&,;,<,<<,>,EOF,--,-–,é,%s,1,--zookeeper,--offset-json-file ,{,sleep,kafka-run-class ";
    let fragments = Vec::from_iter(fragments.split(','));
    let mut rng = fastrand::Rng::with_seed(1);

    for _ in 0..20_000 {
        let text = String::from_iter((0..rng.usize(1..12)).map(|_| fragments[rng.usize(..fragments.len())]));
        for command in Shell::default().read(&text) {
            assert!(!matches!(&command.step, Step::Tool(line) if !crate::tool::is_tool(line)), "{text:?}");
        }
    }
}

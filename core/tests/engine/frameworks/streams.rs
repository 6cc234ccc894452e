//! Joins and windowed counts, compared with Kafka Streams.

use lab_common::id::NodeId;

use super::{Case, cluster::Cluster, compare};

/// The topics of the two sides, with their producers.
const SIDES: [(&str, NodeId); 2] = [("left", NodeId(1001)), ("right", NodeId(1002))];

#[test]
fn applications_give_the_output_of_kafka_streams() {
    compare("streams", |case| {
        let mut cluster = Cluster::start(&scenario(case));
        let causes = send_input(&mut cluster, case);
        let mut results = cluster.read("out", &[]);
        if case.setting("left.partitions").is_none() {
            return causes.iter().zip(results).map(|(cause, result)| format!("{cause}: {result}")).collect();
        }
        let mut lines: Vec<String> = SIDES.iter().map(|(side, _)| placement(&mut cluster, side)).collect();
        let error = cluster.eval("application(\"T1\").error");
        lines.extend((!error.is_none()).then(|| format!("failed: {error}")));
        results.sort();
        [lines, results].concat()
    });
}

fn scenario(case: &Case<'_>) -> String {
    let partitions = |side: &str| case.setting(&format!("{side}.partitions")).unwrap_or("1");
    let partitioner = |side: &str| match case.setting(&format!("{side}.partitioner")) {
        Some("crc32") => "consistent_random",
        _ => "murmur2_random",
    };
    // Streams gives a repartition topic as many partitions as the other side of the join has.
    let moved = partitions(if case.setting("repartition") == Some("left") { "right" } else { "left" });
    let (subscribe, steps) = match case.setting("repartition") {
        None => ("left", format!("{} | to out", operation(case, "right"))),
        Some("left") => ("left,moved", format!("route moved if topic=left | {} | to out", operation(case, "right"))),
        Some("right") => ("left,right", format!("route moved if topic=right | {} | to out", operation(case, "moved"))),
        Some(_) => ("left,moved", format!("route out if topic=moved | {} | to moved", operation(case, "right"))),
    };
    format!(
        "topic left partitions={}, topic right partitions={}, topic moved partitions={moved}, topic out partitions=1
         producer P1 partitioner={}, producer P2 partitioner={}
         application T1 subscribe=\"{subscribe}\" steps=\"{steps}\" processing=1 exactly-once=off",
        partitions("left"),
        partitions("right"),
        partitioner("left"),
        partitioner("right"),
    )
}

/// Returns the processors for the case's operation, whose right side is the topic `right`.
fn operation(case: &Case<'_>, right: &str) -> String {
    let ms = |name| case.setting(name).unwrap_or("0");
    let window = format!("window={} grace={}", ms("window"), ms("grace"));
    let join = match case.setting("operation").unwrap() {
        "count" => return format!("event-time {{value}} | count {window}"),
        verb @ ("join" | "left-join") => format!("event-time {{value}} | {verb} {right} {window}"),
        other => format!("{} {right}", other.trim_start_matches("table-")),
    };
    join + " | map {value}+{joined}"
}

/// Sends the input one record at a time. Returns, for each result, the number of the input that caused it.
fn send_input(cluster: &mut Cluster, case: &Case<'_>) -> Vec<usize> {
    let pause_ms = case.setting("pause").map_or(1500, |ms| ms.parse().unwrap());
    let mut causes = Vec::new();
    for (index, line) in case.input.iter().enumerate() {
        let [side, key, value] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("invalid input: {line}") };
        let producer = SIDES.iter().find(|(name, _)| *name == side).map(|(_, producer)| *producer);
        cluster.produce(producer, side, (key, value), pause_ms);
        causes.resize(cluster.count("out"), index + 1);
    }
    causes
}

/// Returns a line with the partition of each key in `topic`.
fn placement(cluster: &mut Cluster, topic: &str) -> String {
    let place = |record: &String| {
        let words: Vec<&str> = record.split(['\t', ' ']).collect();
        format!("{}={}", words[1], words[0].trim_start_matches("Partition:"))
    };
    let mut places: Vec<String> = cluster.read(topic, &["print.partition"]).iter().map(place).collect();
    places.sort();
    format!("{topic}: {}", places.join(" "))
}

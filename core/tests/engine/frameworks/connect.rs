//! Converters, transforms, error handling and tasks, compared with Kafka Connect.

use super::{Case, cluster::Cluster, compare};

const PAUSE_MS: u64 = 1000;
const DEAD_LETTER_HEADERS: [&str; 3] = ["offset", "stage", "exception.class.name"];

#[test]
fn connectors_give_the_output_of_kafka_connect() {
    compare("connect", |case| if case.setting("kind") == Some("source") { source(case) } else { sink(case) });
}

fn sink(case: &Case<'_>) -> Vec<String> {
    let put = case.setting("rejects").map(|key| format!("fail ConnectException if key={key} | ")).unwrap_or_default();
    let mut cluster = start(case, &format!("subscribe=data steps=\"{put}insert rows\""));
    let idle = cluster.eval("idle_tasks(\"test\")");
    send_input(&mut cluster, case, "data");
    let view = cluster.world.view();
    let rows = view.externals.iter().flat_map(|external| &external.tables).flat_map(|table| &table.tail);
    let mut lines: Vec<String> = rows.map(|row| format!("row: {} {}", row.key, sorted_fields(&row.value))).collect();
    lines.extend(tasks(&cluster, case));
    lines.push(format!("idle tasks: {idle}"));
    lines.extend(cluster.read("dead", &["print.headers"]).iter().map(|record| dead_letter(record)));
    lines
}

fn source(case: &Case<'_>) -> Vec<String> {
    let mut cluster = start(case, "source=table:rows changelog=positions steps=\"to data\"");
    send_input(&mut cluster, case, "rows");
    let records = cluster.read("data", &[]).into_iter().map(|record| format!("record: {record}"));
    records.chain(tasks(&cluster, case)).collect()
}

fn tasks_max(case: &Case<'_>) -> usize {
    case.setting("tasks.max").map_or(1, |count| count.parse().unwrap())
}

/// Starts a connector that does `work` with the case's settings. Each of its tasks is an application.
fn start(case: &Case<'_>, work: &str) -> Cluster {
    let is_literal = |key: &str| ["value.converter", "errors.", "tasks.max"].iter().any(|start| key.starts_with(start));
    let settings = case.settings.iter().filter(|(key, _)| is_literal(key));
    let settings: String = settings.map(|(key, value)| format!(" {key}={value}")).collect();
    let mut scenario = format!(
        "topic data partitions={}, topic dead partitions=1, topic positions partitions=1, table rows, producer P1
         application T1 connector=test {work} transforms=\"{}\"{settings}",
        case.setting("partitions").unwrap_or("1"),
        transforms(case),
    );
    scenario.extend((2..=tasks_max(case)).map(|number| format!("\napplication T{number} connector=test")));
    Cluster::start(&scenario)
}

/// Converts Connect's `transforms.ALIAS.*` settings to the simulator's form, such as `MaskField fields=cc | ...`.
fn transforms(case: &Case<'_>) -> String {
    let transform = |alias: &str| {
        let prefix = format!("transforms.{alias}.");
        let word = |(key, value): &(&str, &str)| match key.strip_prefix(&prefix)? {
            "type" => Some(value.rsplit('.').next()?.trim_end_matches("$Value").to_owned()),
            option => Some(format!("{option}={value}")),
        };
        case.settings.iter().filter_map(word).collect::<Vec<_>>().join(" ")
    };
    let aliases = case.setting("transforms").into_iter().flat_map(|aliases| aliases.split(','));
    aliases.map(transform).collect::<Vec<_>>().join(" | ")
}

fn send_input(cluster: &mut Cluster, case: &Case<'_>, target: &str) {
    for line in &case.input {
        cluster.produce(None, target, line.split_once(' ').unwrap(), PAUSE_MS);
    }
}

/// Returns the status of each task that the connector has started.
fn tasks(cluster: &Cluster, case: &Case<'_>) -> Vec<String> {
    let status = |number: usize| {
        let [status, error] = ["status", "error"].map(|it| cluster.eval(&format!("application(\"T{number}\").{it}")));
        let error = if error.is_none() { String::new() } else { format!(" {error}") };
        (status.to_string() != "UNASSIGNED").then(|| format!("task: {status}{error}"))
    };
    (1..=tasks_max(case)).filter_map(status).collect()
}

/// Sorts the fields of a row, because the order in one of Connect's maps is not defined.
fn sorted_fields(row: &str) -> String {
    let mut fields: Vec<&str> = row.split(' ').collect();
    fields.sort_unstable();
    fields.join(" ")
}

/// Describes a dead letter, which the console consumer printed as `HEADERS KEY VALUE`.
fn dead_letter(printed: &str) -> String {
    let (headers, record) = printed.split_once('\t').unwrap();
    let header = |name: &&str| {
        let prefix = format!("__connect.errors.{name}:");
        headers.split(',').find_map(|header| header.strip_prefix(&prefix)).map(|value| format!(" {name}={value}"))
    };
    format!("dead letter: {record}{}", DEAD_LETTER_HEADERS.iter().filter_map(header).collect::<String>())
}

//! `kafka-log-dirs`: shows the log directories of brokers and their partition sizes
//! (`org.apache.kafka.tools.LogDirsCommand`).

use std::fmt::Write;

use lab_common::{order::Order, sorted::SortedSet};
use lab_protocol::wire::describe_log_dirs::{DescribeLogDirsRequest, DescribeLogDirsResult};

use super::{
    Run, Spec,
    admin::{Destination, Transport},
    cluster::{Cluster, Stop, ToolError, check, failed},
    errors::exception,
    flags::Flags,
    json::quoted,
    streams::Out,
    topics::ids,
};

pub(super) const LOG_DIRS: Spec = Spec {
    name: "kafka-log-dirs",
    about: "Print the log directories of brokers and the sizes of their partitions",
    usage: "--describe [--broker-list 1,2] [--topic-list TOPIC,...]",
    flags: "describe topic-list= broker-list=",
    run: Run::Asks(run),
    format_error: |error, _| error.text.clone(),
};

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    flags.require("describe")?;
    let mut brokers: Vec<i32> = cluster.metadata("listNodes", Some(&[]))?.brokers.iter().map(|b| b.node_id).collect();
    brokers.order_by(Ord::cmp);
    if let Some(list) = flags.value("broker-list").filter(|list| !list.is_empty()) {
        let listed = list.split(',').map(str::trim).filter(|id| !id.is_empty());
        let Ok(mut requested) = listed.map(str::parse).collect::<Result<Vec<i32>, _>>() else {
            return failed(format!("--broker-list expects a comma separated list of broker ids, but received: {list}"));
        };
        requested.order_by(Ord::cmp);
        requested.dedup();
        let unknown: Vec<i32> = requested.iter().copied().filter(|id| !brokers.contains(id)).collect();
        if !unknown.is_empty() {
            return failed(format!(
                "ERROR: The given brokers do not exist from --broker-list: {}. Current existent brokers: {}",
                ids(&unknown),
                ids(&brokers)
            ));
        }
        brokers = requested;
    }
    out.push_str("Querying brokers for log directories information\n");
    let mut all = Vec::new();
    for &broker in &brokers {
        let dirs: Vec<String> = dirs(broker, cluster)?.iter().map(|dir| print(flags, dir)).collect();
        all.push(format!("{{\"broker\":{broker},\"logDirs\":[{}]}}", dirs.join(",")));
    }
    writeln!(out, "Received log directory information from brokers {}", ids(&brokers))?;
    writeln!(out, "{{\"brokers\":[{}],\"version\":1}}", all.join(","))?;
    Ok(())
}

pub(super) fn dirs(broker: i32, cluster: &mut Cluster<'_, '_>) -> Result<Vec<DescribeLogDirsResult>, Stop> {
    let request = DescribeLogDirsRequest { topics: None };
    let response =
        cluster.request("describeLogDirs", Destination::Broker(broker), &request, |response| response.error_code)?;
    check(response.error_code, None)?;
    Ok(response.results)
}

fn print(flags: &Flags, dir: &DescribeLogDirsResult) -> String {
    let list = flags.value("topic-list").unwrap_or_default();
    let requested: SortedSet<&str> = list.split(',').map(str::trim).collect();
    let is_selected = |topic: &str| list.is_empty() || requested.contains(topic);
    let mut partitions = Vec::new();
    for topic in dir.topics.iter().filter(|topic| is_selected(&topic.name)) {
        for p in &topic.partitions {
            partitions.push(format!(
                "{{\"partition\":{},\"size\":{},\"offsetLag\":{},\"isFuture\":{}}}",
                quoted(&format!("{}-{}", topic.name, p.partition_index)),
                p.partition_size,
                p.offset_lag,
                p.is_future_key
            ));
        }
    }
    let error = match dir.error_code {
        0 => "null".into(),
        code => quoted(exception(&ToolError::new(code, None)).split(':').next().unwrap_or_default()),
    };
    format!("{{\"partitions\":[{}],\"error\":{error},\"logDir\":{}}}", partitions.join(","), quoted(&dir.log_dir))
}

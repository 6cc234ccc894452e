//! `/metrics` for Prometheus, with the names that the usual exporter gives Kafka's JMX beans. A cluster has one target
//! for all nodes, with a `node` label on each series. A node serves only its own series.

use axum::{
    http::header,
    response::{IntoResponse, Response},
};
use lab_common::id::NodeId;
use lab_runtime::{
    metrics::{Source, write_text},
    view::{BrokerState, NodeState},
};
use prometheus_client::{
    encoding::{EncodeLabelSet, EncodeMetric, MetricEncoder, text::encode},
    metrics::{MetricType, counter::ConstCounter, gauge::ConstGauge},
    registry::Registry,
};

use crate::server::node::{self, channel::Report};

/// The data that `/metrics` exports for one node: whether the node is running, and its latest status report if there is
/// one.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeMetrics {
    pub node: NodeId,
    pub up: bool,
    pub report: Option<Report>,
    pub state: NodeState,
    /// The reason why `state` and `report` may be out of date, if there is one.
    pub stale: Option<&'static str>,
}

impl NodeMetrics {
    /// Returns the metrics that a node serves itself, without the active controller's view of it.
    pub(crate) fn of_own_report(node: NodeId, report: Report) -> Self {
        let state = match &report.broker {
            Some(broker) if broker.state == BrokerState::Running && broker.fenced => NodeState::Fenced,
            Some(broker) if broker.state != BrokerState::Running => NodeState::Starting,
            _ if report.has_lost_controller || !node::is_ready(&report) => NodeState::Unknown,
            _ => NodeState::Alive,
        };
        let stale = if report.has_lost_controller {
            Some("no controller accepts the broker's heartbeats, so it may be fenced")
        } else {
            (state == NodeState::Unknown).then_some("the node knows no quorum leader")
        };
        Self { node, up: true, report: Some(report), state, stale }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct NodeLabel {
    node: i32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabel {
    node: i32,
    request: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct QuantileLabel {
    node: i32,
    request: String,
    quantile: &'static str,
}

/// Builds the HTTP response for `/metrics`: the metrics of `nodes` in the OpenMetrics text format that Prometheus
/// reads.
pub(crate) fn response(nodes: &[NodeMetrics]) -> Response {
    let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    ([(header::CONTENT_TYPE, content_type)], text(nodes)).into_response()
}

type Row<T> = (&'static str, &'static str, fn(&Report) -> Option<T>);

type Flag = (&'static str, &'static str, fn(&NodeMetrics) -> bool);

/// The gauges that every node has, even without a report.
const FLAGS: &[Flag] = &[
    ("kafka_lab_node_up", "Whether the node's process runs and is not paused", |node| node.up),
    ("kafka_lab_node_alive", "Whether the node serves, and as a broker is registered and unfenced", |node| {
        node.state == NodeState::Alive
    }),
    ("kafka_lab_node_stale", "Whether the node's report is old, or no active controller confirms it", |node| {
        node.stale.is_some()
    }),
];

/// The Prometheus gauges. Each has a name, a help text, and a function that reads its value from a node's report, or
/// returns `None` if the gauge does not apply to that node.
const GAUGES: &[Row<i64>] = &[
    ("process_resident_memory_bytes", "Resident memory of the process", |r| Some(r.rss_bytes as i64)),
    ("kafka_server_socketserver_connections", "Open connections", |r| Some(r.counters.connections as i64)),
    ("kafka_server_socket_server_metrics_connection_count", "Open connections", |r| {
        Some(r.counters.connections as i64)
    }),
    ("kafka_server_kafkaserver_linux_disk_read_bytes", "Bytes read from storage", |r| Some(r.disk_bytes?.0 as i64)),
    ("kafka_server_kafkaserver_linux_disk_write_bytes", "Bytes written to storage", |r| Some(r.disk_bytes?.1 as i64)),
];

/// The Prometheus counters, as (name, help text, getter). The getter reads the value from a node's report, and returns
/// `None` if the counter does not apply to that node. The encoder appends `_total` to each name.
const COUNTERS: &[Row<u64>] = &[
    ("kafka_server_socketserver_bytesin", "Bytes read from connections", |r| Some(r.counters.bytes_in)),
    ("kafka_server_socketserver_bytesout", "Bytes written to connections", |r| Some(r.counters.bytes_out)),
    ("kafka_server_socketserver_framesin", "Frames read from connections", |r| Some(r.counters.frames_in)),
    ("kafka_server_socketserver_framesout", "Frames written to connections", |r| Some(r.counters.frames_out)),
    ("kafka_server_socketserver_connectionsaccepted", "Connections accepted", |r| Some(r.counters.accepted)),
    ("kafka_log_logflushstats_logflush", "Disk syncs", |r| Some(r.counters.syncs)),
    ("kafka_controller_controllerstats_leaderelections", "Quorum elections won by this node", |r| {
        r.controller.as_ref().map(|_| r.elections)
    }),
    ("process_cpu_milliseconds", "Processor time, user and system", |r| Some(r.cpu_ms)),
];

/// Returns the metrics that core computes, in the text format.
fn core_text(nodes: &[NodeMetrics]) -> String {
    let reports = nodes.iter().filter_map(|node| Some((node.node, node.report.as_ref()?)));
    let sources =
        reports.map(|(node, it)| Source { node, broker: it.broker.as_ref(), controller: it.controller.as_ref() });
    let mut text = String::new();
    write_text(&sources.collect::<Vec<_>>(), &mut text);
    text
}

fn text(nodes: &[NodeMetrics]) -> String {
    let mut registry = Registry::default();
    let label = |node: &NodeMetrics| NodeLabel { node: node.node.0 };
    for (name, help, holds) in FLAGS {
        let values = nodes.iter().map(|node| (label(node), ConstGauge::new(i64::from(holds(node)))));
        registry.register(*name, *help, Series(MetricType::Gauge, values.collect::<Vec<_>>()));
    }
    for (name, help, get) in GAUGES {
        let values = nodes.iter().filter_map(|node| Some((label(node), ConstGauge::new(get(node.report.as_ref()?)?))));
        registry.register(*name, *help, Series(MetricType::Gauge, values.collect::<Vec<_>>()));
    }
    for (name, help, get) in COUNTERS {
        let values =
            nodes.iter().filter_map(|node| Some((label(node), ConstCounter::new(get(node.report.as_ref()?)?))));
        registry.register(*name, *help, Series(MetricType::Counter, values.collect::<Vec<_>>()));
    }
    let seconds = |node: &NodeMetrics| Some(ConstCounter::new(node.report.as_ref()?.cpu_ms as f64 / 1000.0));
    let cpu = nodes.iter().filter_map(|node| Some((label(node), seconds(node)?)));
    registry.register(
        "process_cpu_seconds",
        "Processor time, user and system",
        Series(MetricType::Counter, cpu.collect()),
    );
    let requests = || {
        let of = |node: &NodeMetrics| {
            let (id, requests) = (node.node.0, node.report.as_ref().map(|report| report.requests.clone()));
            requests.into_iter().flatten().map(move |request| (id, request))
        };
        nodes.iter().flat_map(of).collect::<Vec<_>>()
    };
    let by = |node, request: &str| RequestLabel { node, request: request.into() };
    let counts = requests().into_iter().map(|(node, r)| (by(node, &r.request), ConstCounter::new(r.count)));
    let help = "Requests completed";
    registry.register("kafka_network_requestmetrics_requests", help, Series(MetricType::Counter, counts.collect()));
    let times = requests().into_iter().map(|(node, r)| (by(node, &r.request), ConstCounter::new(r.total_ms)));
    let help = "Total milliseconds from request arrival to response";
    registry.register("kafka_network_requestmetrics_timems", help, Series(MetricType::Counter, times.collect()));
    let quantiles = requests().into_iter().flat_map(|(node, r)| {
        // Strimzi's rules turn `50thPercentile` into "0.50". Prometheus's own clients write "0.5".
        [("0.50", r.p50_ms), ("0.5", r.p50_ms), ("0.99", r.p99_ms), ("1", r.max_ms)]
            .map(|(quantile, ms)| (QuantileLabel { node, request: r.request.clone(), quantile }, ConstGauge::new(ms)))
    });
    let help = "Milliseconds from request arrival to response, over the last half minute";
    registry.register("kafka_network_requestmetrics_totaltimems", help, Series(MetricType::Gauge, quantiles.collect()));
    let mut text = core_text(nodes);
    encode(&mut text, &registry).expect("a string accepts writes");
    text
}

/// A Prometheus metric family with precomputed values: its type, and a (labels, value) pair for each series.
#[derive(Debug)]
struct Series<L, M>(MetricType, Vec<(L, M)>);

impl<L, M> EncodeMetric for Series<L, M>
where
    L: EncodeLabelSet + std::fmt::Debug,
    M: EncodeMetric + std::fmt::Debug,
{
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> Result<(), std::fmt::Error> {
        for (label, value) in &self.1 {
            value.encode(encoder.encode_family(label)?)?;
        }
        Ok(())
    }

    fn metric_type(&self) -> MetricType {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use lab_runtime::{
        stats::{BrokerStats, ReplicationStats},
        view::{ActiveView, BrokerView, ControllerView, FollowerView, ReplicaView},
    };

    use super::*;
    use crate::server::node::channel::RequestMetrics;

    #[test]
    fn metrics_have_kafkas_names_and_a_node_label() {
        let follower = |in_sync| FollowerView { in_sync, end_offset: 40, ..FollowerView::default() };
        let replica = |is_leader, in_sync| ReplicaView {
            is_leader,
            isr: vec![NodeId(1); 1 + usize::from(in_sync)],
            replication_factor: 2,
            log_end_offset: 42,
            followers: vec![follower(in_sync)],
            ..ReplicaView::default()
        };
        let replication = ReplicationStats { isr_shrinks: 2, ..ReplicationStats::default() };
        let stats = Some(Box::new(BrokerStats { replication, ..BrokerStats::default() }));
        let broker =
            BrokerView { replicas: vec![replica(true, true), replica(true, false)], stats, ..BrokerView::default() };
        let request = RequestMetrics {
            request: "Produce".into(),
            count: 3,
            p50_ms: 0.25,
            p99_ms: 1.5,
            ..RequestMetrics::default()
        };
        let one = Report { broker: Some(broker), requests: vec![request], ..Report::default() };
        let active = Some(ActiveView::default());
        let controller = Some(ControllerView { epoch: 5, active, ..ControllerView::default() });
        let other = Report { controller, cpu_ms: 1250, ..Report::default() };
        let metrics = |node, report| NodeMetrics::of_own_report(NodeId(node), report);
        let text = text(&[metrics(1, one), metrics(101, other), NodeMetrics { node: NodeId(2), ..Default::default() }]);
        for line in [
            "kafka_lab_node_up{node=\"2\"} 0",
            "kafka_server_replicamanager_leadercount{node=\"1\"} 2",
            "kafka_server_replicamanager_underreplicatedpartitions{node=\"1\"} 1",
            "kafka_server_replicafetchermanager_maxlag{node=\"1\"} 2",
            "kafka_server_replicamanager_isrshrinks_total{node=\"1\"} 2",
            "kafka_controller_kafkacontroller_activecontrollercount{node=\"101\"} 1",
            "process_cpu_seconds_total{node=\"101\"} 1.25",
            "kafka_server_raftmetrics_current_epoch{node=\"101\"} 5",
            "kafka_network_requestmetrics_requests_total{node=\"1\",request=\"Produce\"} 3",
            "kafka_network_requestmetrics_totaltimems{node=\"1\",request=\"Produce\",quantile=\"0.99\"} 1.5",
            "kafka_network_requestmetrics_totaltimems{node=\"1\",request=\"Produce\",quantile=\"0.50\"} 0.25",
            "kafka_network_requestmetrics_totaltimems{node=\"1\",request=\"Produce\",quantile=\"0.5\"} 0.25",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is missing in:\n{text}");
        }
        assert!(!text.contains("leadercount{node=\"101\"}"), "a controller leads no partitions");
        assert!(text.ends_with("# EOF\n"));
    }
}

//! The table of metrics.

use lab_common::id::NodeId;

use super::{
    Metric,
    Read::{
        self, Active, Broker, CommittedOffset, Controller, Group, Lag, MinIsr, MinIsrCount, Partition,
        PartitionsOfTopic, QuorumRole, Replica, Tiered, Traffic, Unserved,
    },
};
use crate::{
    stats::ReplicationStats,
    view::{BrokerView, ReplicaView},
};

/// Every metric that core computes. The native driver adds those of processes, sockets and request times.
pub static METRICS: &[Metric] = &[
    metric(
        "kafka_server_replicamanager_partitioncount",
        "Replicas hosted on the broker",
        Broker(|b| replicas(b, |_| true)),
    ),
    metric(
        "kafka_server_replicamanager_leadercount",
        "Partitions that the broker believes it leads",
        Broker(|b| replicas(b, |r| r.is_leader)),
    ),
    metric(
        "kafka_server_replicamanager_underreplicatedpartitions",
        "Led partitions whose ISR is smaller than their replication factor",
        Broker(|b| replicas(b, ReplicaView::is_under_replicated)),
    ),
    metric(
        "kafka_server_replicamanager_underminisrpartitioncount",
        "Led partitions below min.insync.replicas",
        MinIsrCount(usize::lt),
    ),
    metric(
        "kafka_server_replicamanager_atminisrpartitioncount",
        "Led partitions at min.insync.replicas",
        MinIsrCount(usize::eq),
    ),
    metric(
        "kafka_server_replicamanager_isrshrinks_total",
        "ISR shrinks requested",
        Broker(|b| replication(b, |s| s.isr_shrinks)),
    ),
    metric(
        "kafka_server_replicamanager_isrexpands_total",
        "ISR expansions requested",
        Broker(|b| replication(b, |s| s.isr_expands)),
    ),
    metric(
        "kafka_server_replicafetchermanager_maxlag",
        "Maximum follower lag in records",
        Broker(|b| Some(b.replicas.iter().map(follower_lag).max().unwrap_or(0))),
    ),
    metric(
        "kafka_log_logmanager_offlinelogdirectorycount",
        "Offline log directories. At least 1 while the disk is full, or a log has failed",
        Broker(|b| {
            Some(b.directories.iter().filter(|d| d.is_offline).count().max(b.storage_error.is_some().into()) as i64)
        }),
    ),
    metric(
        "kafka_server_replicamanager_offlinereplicacount",
        "Replicas in offline log directories",
        Broker(|b| Some(b.directories.iter().map(|d| d.offline.len() as i64).sum())),
    ),
    metric(
        "kafka_lab_unserved_records",
        "Records that the topics lack: set aside, or lost before later ones",
        Unserved,
    ),
    metric(
        "kafka_server_replicaalterlogdirsmanager_maxlag",
        "Maximum lag in records of a replica's copy in another log directory",
        Broker(|b| {
            b.replicas.iter().filter_map(|r| Some(r.log_end_offset - r.future?.log_end_offset)).max().max(Some(0))
        }),
    ),
    metric(
        "kafka_server_kafkaserver_brokerstate",
        "1: starting. 2: recovering. 3: running, even if fenced. 6, 7: shutting down",
        Broker(|b| Some(b.state as i64)),
    ),
    metric(
        "kafka_server_brokermetadatametrics_lastappliedrecordoffset",
        "Offset of the last applied metadata record",
        Broker(|b| Some(b.metadata_offset)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_messagesin_total",
        "Records appended as leader",
        Traffic(|t| t.messages_in),
    ),
    metric("kafka_server_brokertopicmetrics_bytesin_total", "Bytes appended as leader", Traffic(|t| t.bytes_in)),
    metric("kafka_server_brokertopicmetrics_bytesout_total", "Bytes fetched by consumers", Traffic(|t| t.bytes_out)),
    metric("kafka_server_brokertopicmetrics_totalproducerequests_total", "Appends attempted", Traffic(|t| t.produces)),
    metric(
        "kafka_server_brokertopicmetrics_failedproducerequests_total",
        "Appends that failed",
        Traffic(|t| t.failed_produces),
    ),
    metric(
        "kafka_server_brokertopicmetrics_totalfetchrequests_total",
        "Partition reads for Fetch requests",
        Traffic(|t| t.fetches),
    ),
    metric(
        "kafka_server_brokertopicmetrics_failedfetchrequests_total",
        "Partition reads that failed unexpectedly",
        Traffic(|t| t.failed_fetches),
    ),
    metric(
        "kafka_server_brokertopicmetrics_replicationbytesin_total",
        "Bytes fetched from leaders",
        Broker(|b| replication(b, |s| s.bytes_in)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_replicationbytesout_total",
        "Bytes sent to followers",
        Broker(|b| replication(b, |s| s.bytes_out)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotecopyrequests_total",
        "Copies to remote storage attempted",
        Tiered(|t, _| t.copies),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotecopybytes_total",
        "Bytes copied to remote storage",
        Tiered(|t, _| t.copied_bytes),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotecopyerrors_total",
        "Copies that failed",
        Tiered(|t, _| t.failed_copies),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotefetchrequests_total",
        "Reads from remote storage attempted",
        Tiered(|t, _| t.remote_reads + t.failed_reads),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotefetchbytes_total",
        "Bytes read from remote storage",
        Tiered(|t, _| t.remote_read_bytes),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotefetcherrors_total",
        "Remote reads that failed",
        Tiered(|t, _| t.failed_reads),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotedeleterequests_total",
        "Deletions of remote segments attempted",
        Tiered(|t, _| t.deletes),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotedeleteerrors_total",
        "Remote deletions that failed",
        Tiered(|t, _| t.failed_deletes),
    ),
    metric(
        "kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total",
        "Attempts to start a follower from remote storage",
        Tiered(|t, _| t.rebuilds),
    ),
    metric(
        "kafka_server_brokertopicmetrics_buildremotelogauxstateerrors_total",
        "Those attempts that failed",
        Tiered(|t, _| t.failed_rebuilds),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotecopylagsegments",
        "Closed segments of led partitions that are not copied yet",
        Tiered(|t, leads| t.backlog_segments * u64::from(leads)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotecopylagbytes",
        "Size of those segments",
        Tiered(|t, leads| t.backlog_bytes * u64::from(leads)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotelogmetadatacount",
        "Remote segments of led partitions",
        Tiered(|t, leads| t.remote_segments * u64::from(leads)),
    ),
    metric(
        "kafka_server_brokertopicmetrics_remotelogsizebytes",
        "Size of those remote segments",
        Tiered(|t, leads| t.remote_bytes * u64::from(leads)),
    ),
    metric("kafka_log_log_size", "Size of the replica's log in bytes", Replica(|r| Some(r.size_bytes as i64))),
    metric("kafka_cluster_partition_underminisr", "1: the ISR is below min.insync.replicas", MinIsr(usize::lt)),
    metric("kafka_cluster_partition_atminisr", "1: the ISR is at min.insync.replicas", MinIsr(usize::eq)),
    metric(
        "kafka_cluster_partition_replicascount",
        "Replication factor of the led partition",
        Replica(|r| r.is_leader.then_some(r.replication_factor as i64)),
    ),
    metric(
        "kafka_server_raftmetrics_current_epoch",
        "Quorum epoch on this controller",
        Controller(|c| Some(c.epoch.into())),
    ),
    metric(
        "kafka_server_raftmetrics_current_leader",
        "Leader of the quorum; -1: unknown",
        Controller(|c| Some(id(c.leader))),
    ),
    metric(
        "kafka_server_raftmetrics_high_watermark",
        "High watermark of the metadata log",
        Controller(|c| Some(c.high_watermark)),
    ),
    metric(
        "kafka_server_raftmetrics_log_end_offset",
        "End offset of the metadata log",
        Controller(|c| Some(c.log_end_offset)),
    ),
    metric(
        "kafka_server_raftmetrics_current_vote",
        "The candidate voted for; -1: none",
        Controller(|c| Some(id(c.voted_for))),
    ),
    metric("kafka_server_raftmetrics_current_state", "Always 1, with the quorum role as a label", QuorumRole),
    metric(
        "kafka_server_raftchannelmetrics_request_total",
        "Requests sent to other voters",
        Controller(|c| Some(c.stats?.raft_channel.requests as i64)),
    ),
    metric(
        "kafka_server_raftchannelmetrics_response_total",
        "Responses from other voters",
        Controller(|c| Some(c.stats?.raft_channel.responses as i64)),
    ),
    metric(
        "kafka_server_raftchannelmetrics_incoming_byte_total",
        "Bytes of those responses",
        Controller(|c| Some(c.stats?.raft_channel.bytes_in as i64)),
    ),
    metric(
        "kafka_server_raftchannelmetrics_outgoing_byte_total",
        "Bytes of those requests",
        Controller(|c| Some(c.stats?.raft_channel.bytes_out as i64)),
    ),
    metric(
        "kafka_controller_kafkacontroller_activecontrollercount",
        "1: this is the active controller",
        Controller(|c| Some(c.active.is_some().into())),
    ),
    metric(
        "kafka_controller_kafkacontroller_activebrokercount",
        "Brokers that are not fenced",
        Active(|a| a.brokers.iter().filter(|b| !b.fenced).count()),
    ),
    metric(
        "kafka_controller_kafkacontroller_fencedbrokercount",
        "Brokers that are fenced",
        Active(|a| a.brokers.iter().filter(|b| b.fenced).count()),
    ),
    metric(
        "kafka_controller_kafkacontroller_globalpartitioncount",
        "Partitions of the cluster",
        Active(|a| a.partitions.len()),
    ),
    metric(
        "kafka_controller_kafkacontroller_offlinepartitionscount",
        "Partitions without a leader",
        Active(|a| a.partitions.iter().filter(|p| p.leader < 0).count()),
    ),
    metric(
        "kafka_controller_controllerstats_uncleanleaderelections_total",
        "Elections of a leader that may lack committed records",
        Controller(|c| Some(c.stats?.unclean_elections as i64)),
    ),
    metric("kafka_broker_info", "Always 1, for each running broker", Broker(|_| Some(1))),
    metric("kafka_topic_partitions", "Partitions of the topic", PartitionsOfTopic),
    metric(
        "kafka_topic_partition_current_offset",
        "High watermark on the leader",
        Replica(|r| r.is_leader.then_some(r.high_watermark)),
    ),
    metric(
        "kafka_topic_partition_oldest_offset",
        "Log start offset on the leader",
        Replica(|r| r.is_leader.then_some(r.log_start_offset)),
    ),
    metric("kafka_topic_partition_leader", "The leader; -1: none", Partition(|p| p.leader.into())),
    metric(
        "kafka_topic_partition_leader_is_preferred",
        "1: the first replica leads",
        Partition(|p| (p.replicas.first() == Some(&NodeId(p.leader))).into()),
    ),
    metric("kafka_topic_partition_replicas", "Replicas of the partition", Partition(|p| p.replicas.len() as i64)),
    metric("kafka_topic_partition_in_sync_replica", "Size of the ISR", Partition(|p| p.isr.len() as i64)),
    metric(
        "kafka_topic_partition_under_replicated_partition",
        "1: the ISR is smaller than the replication factor",
        Partition(|p| p.is_under_replicated().into()),
    ),
    metric("kafka_consumergroup_members", "Members of the group", Group(|g| g.members.len())),
    metric("kafka_consumergroup_current_offset", "Committed offset", CommittedOffset),
    metric("kafka_consumergroup_lag", "Records between the committed offset and the high watermark", Lag),
];

const fn metric(name: &'static str, help: &'static str, read: Read) -> Metric {
    Metric { name, help, read }
}

fn replicas(broker: &BrokerView, is_counted: fn(&ReplicaView) -> bool) -> Option<i64> {
    i64::try_from(broker.replicas.iter().filter(|replica| is_counted(replica)).count()).ok()
}

fn replication(broker: &BrokerView, read: fn(&ReplicationStats) -> u64) -> Option<i64> {
    Some(read(&broker.stats.as_ref()?.replication) as i64)
}

/// Kafka reports only a follower's own lag. This includes the lag seen by the leader, which also covers followers that
/// have stopped fetching.
fn follower_lag(replica: &ReplicaView) -> i64 {
    replica.followers.iter().map(|f| replica.log_end_offset - f.end_offset.max(0)).fold(replica.lag, i64::max)
}

fn id(node: Option<NodeId>) -> i64 {
    node.map_or(-1, |node| node.0.into())
}

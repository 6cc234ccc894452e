#!/usr/bin/env bash
# Follower fetching, throttled reassignment, a failed disk, cordoning, and the removal of a drained broker.
# shellcheck source=xtask/operations/lib.sh
source "$(dirname "$0")/lib.sh"

describe() { kafka-topics --describe --topic "$1"; }
# Kafka elects the only replica on a replaced disk by itself only if the broker reports the new directory before it is
# unfenced. The election here covers the other order.
elect_uncleanly() {
  kafka-leader-election --election-type unclean --topic "$1" --partition 0 >elected 2>&1
  describe "$1"
}
# reassign TOPIC REPLICAS OPTION...: acts on a plan for partition 0.
reassign() {
  echo "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":0,\"replicas\":[$2]}]}" >plan.json
  kafka-reassign-partitions --reassignment-json-file plan.json "${@:3}"
}
broker_configs() { kafka-configs --describe --entity-type brokers --entity-name "$1"; }
cordon() { kafka-configs --alter --entity-type brokers --entity-name "$1" --add-config "cordoned.log.dirs=$2"; }
uncordon() { kafka-configs --alter --entity-type brokers --entity-name "$1" --delete-config cordoned.log.dirs; }
cordon_at_controller() {
  run_class org.apache.kafka.tools.ConfigCommand --bootstrap-controller "${CONTROLLER[1]}" --alter \
    --entity-type brokers --entity-name "$1" --add-config "cordoned.log.dirs=$2"
}
brokers() { kafka-cluster list-endpoints --include-fenced-brokers | tr -s ' ' | sort; }
count_unfenced() { brokers | grep -c ' unfenced'; }
replicas_on() { kafka-log-dirs --describe --broker-list "$1" | grep -o '"partition":"[^"]*"' | sort; }
# Prints the brokers that the controller chose for the replicas of a topic.
placement() {
  describe "$1" | grep -o 'Replicas: [0-9,]*' >chosen
  echo "$(wc -l <chosen) partitions on $(grep -o '[0-9]' chosen | sort -u | paste -sd,)"
}
# Creates a topic with a new name, which succeeds as long as the controller has not learned of a cordon.
create_with_factor() {
  kafka-topics --create --topic "probe-$((++probes))" --replication-factor "$1" >created
  local status=$?
  ((status)) || kafka-topics --delete --topic "probe-$probes"
  sed 's/probe-[0-9]*/probe/' created
  return $status
}
# Prints the replica from which a Java consumer in a rack reads, where -1 means the leader.
read_replica() {
  consume orders 3000 --print-metrics --command-property "client.rack=$1" &&
    grep preferred-read-replica consumed | awk '{ print $NF }'
}

probes=0
racks=([1]=a b c)
for id in 1 2 3; do
  configure $id "broker$( ((id == 1)) && echo ,controller)" "controller.quorum.voters=1@${CONTROLLER[1]}" \
    "broker.rack=${racks[id]}" replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector \
    replica.fetch.max.bytes=65536 log.retention.check.interval.ms=1000 log.initial.task.delay.ms=0 \
    log.flush.offset.checkpoint.interval.ms=1000
  succeeds format $id
done
start 1 2 3
eventually ^3 count_unfenced
succeeds kafka-topics --create --topic __consumer_offsets --replica-assignment 1
succeeds kafka-topics --create --topic orders --replica-assignment 1:2
prints '^3000 records' produce orders 3000

prints '^2$' read_replica b
prints '^-1$' read_replica a
prints '^-1$' read_replica c

fails 'Unknown broker' reassign orders 1,9 --execute
fails 'duplicate' reassign orders 1,1 --execute
fails . reassign missing 1,2 --execute
succeeds describe orders

# At this rate, the 3 MB would take five minutes.
succeeds reassign orders 1,3 --execute --throttle 10000
eventually 'Adding Replicas: 3' describe orders
eventually 'throttled.rate=10000' broker_configs 3
sleep 10
prints 'still in progress' reassign orders 1,3 --verify
prints 'adding: 3' kafka-reassign-partitions --list
fails additional reassign orders 1,3 --execute
succeeds reassign orders 1,3 --cancel
eventually 'Configs: (min.insync.replicas=1)?$' describe orders
succeeds reassign orders 1,3 --execute --throttle 10000
eventually 'Adding Replicas: 3' describe orders
succeeds reassign orders 1,3 --execute --additional --throttle 50000000
eventually 'is completed' reassign orders 1,3 --verify
eventually 'Configs: (min.insync.replicas=1)?$' describe orders
succeeds broker_configs 1

# The disk of the leader fails. It also has the only replica of `single`.
succeeds kafka-topics --create --topic payments --replica-assignment 3:1
succeeds kafka-topics --create --topic single --replica-assignment 3
prints '^500 records' produce payments 500
mv data3 data3.failed && touch data3
eventually exited has_exited 3
stop 3
eventually 'Leader: 1' describe payments
eventually 'Leader: none' describe single
succeeds brokers
prints '^500 records' produce payments 500
rm data3
succeeds format 3
start 3
eventually 'Isr: 1,3' describe payments
eventually 'Leader: 3' elect_uncleanly single
succeeds kafka-leader-election --election-type preferred --topic payments --partition 0
eventually 'Leader: 3' describe payments
prints '^1000 records' consume payments 1000

fails . cordon 2 /missing
fails . cordon_at_controller 2 '*'
succeeds cordon 2 '*'
eventually_fails cordoned create_with_factor 3
succeeds broker_configs 2
succeeds kafka-topics --create --topic placed --partitions 6 --replication-factor 2
eventually '' kafka-topics --alter --topic placed --partitions 9
eventually '^9 partitions on 1,3$' placement placed
fails cordoned kafka-topics --create --topic explicit --replica-assignment 1:2
fails cordoned reassign orders 1,2 --execute
succeeds uncordon 2
eventually Created create_with_factor 3
succeeds kafka-topics --create --topic explicit --replica-assignment 1:2
eventually explicit replicas_on 2
succeeds reassign orders 1,2 --execute
eventually 'is completed' reassign orders 1,2 --verify

succeeds cordon 2 '*'
for topic in orders explicit; do
  succeeds reassign $topic 1,3 --execute
  eventually 'is completed' reassign $topic 1,3 --verify
done
stop 2
eventually '^2 .* fenced' brokers
succeeds kafka-cluster unregister --id 2
eventually_fails . kafka-cluster unregister --id 2
succeeds brokers
fails 'Unknown broker' reassign orders 1,2 --execute
fails . kafka-topics --create --topic late --replica-assignment 1:2
prints '^3000 records' consume orders 3000

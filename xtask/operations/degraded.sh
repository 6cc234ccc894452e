#!/usr/bin/env bash
# Tools that start just after their coordinator or leader was killed, and reassignments while a broker is down.
# shellcheck source=xtask/operations/lib.sh
source "$(dirname "$0")/lib.sh"

kafka-consumer-groups() { tool consumer.group.ConsumerGroupCommand --timeout 60000 "$@"; }
lab_tool() { "$LAB" tool "$1" --bootstrap-server "${BROKER[1]}" "${@:2}" 2>&1; }
# background NAME COMMAND...: starts a command, whose output and status `result NAME` returns.
declare -A started
background() {
  "${@:2}" >"$1.out" 3>&- 4<&- &
  started[$1]=$!
}
result() {
  wait "${started[$1]}"
  local status=$?
  # The number of warnings depends on timing.
  grep -v '^WARN Retrying' "$1.out"
  return $status
}
# reassign TOPIC REPLICAS: uses the admin API, because kafka-reassign-partitions rejects a fenced broker.
reassign() { run_class "ToolServer\$Reassign" "${BROKER[1]}" "$@"; }
# Prints the partition without the ELR, which depends on the order in which replicas left the ISR.
describe() { kafka-topics --describe --topic "$1" | grep Leader: | sed 's/\tElr:.*//'; }
count_unfenced() { kafka-cluster list-endpoints --include-fenced-brokers | grep -c ' unfenced'; }
long_name=payments-with-a-name-that-is-quoted

for id in 1 2 3; do
  configure $id "broker$( ((id == 1)) && echo ,controller)" "controller.quorum.voters=1@${CONTROLLER[1]}"
  succeeds format $id
done
start 1 2 3
eventually ^3 count_unfenced
for topic in __consumer_offsets=2:1 orders=2:1 $long_name=1 added=1:2 replaced=1:2 shrunk=1:2:3 grown=1; do
  succeeds kafka-topics --create --topic "${topic%=*}" --replica-assignment "${topic#*=}"
done
prints '^100 records' produce orders 100
for group in billing shifted; do
  eventually "$group +orders +0 +10" kafka-consumer-groups --reset-offsets --group $group --topic orders --to-offset 10 --execute
done

# Broker 2 is the coordinator and the leader. The lab's own tools run beside Kafka's, on both clusters.
prints 'Leader: 2' describe __consumer_offsets
{ kill -KILL "${pids[2]}" && stop 2; } 2>/dev/null
background described lab_tool kafka-consumer-groups --describe --group billing
background shifted lab_tool kafka-consumer-groups --reset-offsets --group shifted --topic orders --shift-by 5 --execute
background offsets lab_tool kafka-get-offsets --topic orders
background deleted lab_tool kafka-delete-records --offset-json-file '{"partitions":[{"topic":"orders","partition":0,"offset":3}]}'
background native "$LAB" groups describe billing --bootstrap "${BROKER[1]}" 2>native.log
prints '^billing +orders +0 +10 +100 +90' kafka-consumer-groups --describe --group billing
prints '^billing +orders +0 +10 +100 +90' result described
prints '^shifted +orders +0 +15' result shifted
prints '^orders:0:100' result offsets
prints 'low_watermark: 3' result deleted
prints 'coordinator broker 1' result native

for run in kafka-consumer-groups 'lab_tool kafka-consumer-groups'; do
  read -ra reset <<<"$run --reset-offsets --dry-run --export"
  prints '^shifted,orders,0,15$' "${reset[@]}" --all-groups --all-topics --to-current
  prints "^\"$long_name\",0,0$" "${reset[@]}" --group billing --topic $long_name --to-latest
  echo orders,0,1 >offsets.csv
  prints '^orders,0,3$' "${reset[@]}" --group billing --from-file offsets.csv
done

# A reassignment waits for the replicas that stay only if the replication factor decreases.
succeeds reassign shrunk 1,2
succeeds reassign grown 1,2
succeeds reassign added 1,2,3
succeeds reassign replaced 3,2
eventually 'Replicas: 1,2,3.Isr: 1,3$' describe added
eventually 'Leader: 3.Replicas: 3,2.Isr: 3$' describe replaced
prints 'Removing Replicas: 3' describe shrunk
prints 'Adding Replicas: 2' describe grown
start 2
eventually 'Replicas: 1,2.Isr: 1,2$' describe shrunk
eventually 'Replicas: 1,2.Isr: 1,2$' describe grown

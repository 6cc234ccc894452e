#!/usr/bin/env bash
# Writes the archive of a release with its binary, for `cargo xtask compat --record`: archive.sh BINARY ARCHIVE
# It needs kcat and curl, and the ports 34092 to 34094, 34099 and 34192 to 34194.
set -Eeuo pipefail
LAB=$(realpath "$1")
export LAB
archive=$(realpath "$2")
kept=/tmp/kept
registry=http://127.0.0.1:34099
mkdir "$kept"
cd "$kept"
trap 'jobs -p | xargs -r kill || true; wait; rm -rf "$kept" "$kept.log" "$kept.out"' EXIT

# The commands' output is shown only after a failure.
exec 3>&2 >"$kept.out" 2>&1
trap '{ echo "archive.sh:$LINENO failed"; tail "$kept.out" "$kept.log"; } >&3' ERR

# Waits until the shell command $1 succeeds.
await() {
  local deadline=$((SECONDS + 120))
  until eval "$1"; do
    if ((SECONDS > deadline)); then
      echo "timed out waiting for: $1"
      return 1
    fi
    sleep 1
  done
}

# Starts a cluster in the directory $1, and selects it for the commands that follow.
start() {
  echo "starting the cluster $1" >&3
  export KAFKA_LAB_DIR=$kept/$1
  : >"$kept.log"
  "$LAB" up --port 34092 --http 127.0.0.1:0 "${@:2}" >"$kept.log" 2>&1 &
  await "grep -q ^ready $kept.log"
}

# Likewise, with one node.
up() {
  start "$@" --brokers 1 --combined
}

# Shuts the selected cluster down.
stop() {
  kill $!
  wait
  rm "$KAFKA_LAB_DIR"/node-*/node.log
}

# Ends the selected cluster of one node without a clean shutdown.
crash() {
  "$LAB" kill 1
  stop
}

# Waits until both brokers are in the ISR of the topic $1.
await_isr() {
  await "'$LAB' topics describe $1 --json | grep -Eq 'isr.:\[[12],[12]\]'"
}

# Waits until a broker has set records of the topic $1 aside.
await_set_aside() {
  await "'$LAB' status --json | grep -qF /$1-0."
}

post() {
  curl --silent --show-error --fail --header 'Content-Type: application/json' --data "$2" "$registry/$1"
}

up cluster --record --config offsets.topic.num.partitions=1 --config group.initial.rebalance.delay.ms=0 \
  --config share.coordinator.state.topic.num.partitions=1
"$LAB" topics create orders --partitions 2 --config retention.ms=-1
"$LAB" topics create gone
"$LAB" topics delete gone
seq -f 'order %g' 1 10 | "$LAB" produce orders
seq -f 'order %g' 11 20 | kcat -P -b 127.0.0.1:34092 -t orders -p 0 -z gzip
"$LAB" consume orders --group billing --exit
"$LAB" consume orders --group audit --group-protocol consumer --exit
"$LAB" tool kafka-configs --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest
"$LAB" tool kafka-console-share-consumer --topic orders --group workers --max-messages 20
"$LAB" tool kafka-configs --alter --entity-type clients --entity-name slow --add-config producer_byte_rate=1024
crash
mkdir recordings
mv cluster/node-1/recording* recordings

up secure --secure
"$LAB" topics create orders
"$LAB" produce orders --value secret
"$LAB" tool kafka-acls --add --allow-principal User:app --operation Read --topic orders
crash

# Two log directories, with a replica that was moved to the second.
up storage --disks 2 --tiered --schema-registry 34099 --config offsets.topic.num.partitions=1
"$LAB" topics create moved --partitions 2 --config retention.ms=-1
for partition in 0 1; do
  "$LAB" produce moved --partition $partition --value "partition $partition"
done
move() { echo "{\"topic\":\"moved\",\"partition\":$1,\"replicas\":[1],\"log_dirs\":[\"$kept/storage/node-1/data-2\"]}"; }
echo "{\"partitions\":[$(move 0),$(move 1)]}" >move.json
"$LAB" tool kafka-reassign-partitions --execute --reassignment-json-file move.json
await "! compgen -G 'storage/node-1/data/moved-*'"
rm move.json

# Three remote segments, whose local copies are deleted.
"$LAB" topics create history --config remote.storage.enable=true --config local.retention.ms=1000 --config retention.ms=-1
for last in 3 6 9; do
  seq -f 'event %g' $((last - 2)) $last | "$LAB" produce history
  await "'$LAB' tool kafka-get-offsets --topic history --time earliest-local | grep -q history:0:$last"
done

# A dead letter that was sent back, which `resend` records in a group.
"$LAB" topics create jobs --config retention.ms=-1
"$LAB" topics create jobs-dlq --config retention.ms=-1
"$LAB" produce jobs --value print
"$LAB" produce jobs-dlq --value print --header=__streams.errors.{topic=jobs,partition=0,offset=0}
"$LAB" resend jobs-dlq

# A schema of each format with a record, a map that is spelled as Java sends it, and a soft-deleted version.
echo '{"type": "record", "name": "Stock", "fields": [{"name": "units", "type": "int"}]}' >stock.avsc
echo 'syntax = "proto3"; message Parcel { map<string, string> labels = 1; int32 units = 2; }' >parcels.proto
echo '{"type": "object", "properties": {"units": {"type": "integer"}}}' >returns.json
for file in stock.avsc parcels.proto returns.json; do
  "$LAB" topics create "${file%.*}" --config retention.ms=-1
  "$LAB" produce "${file%.*}" --value-schema $file --value '{"units": 3}'
  rm $file
done
entry='message TagsEntry { option map_entry = true; string key = 1; string value = 2; }'
post subjects/tagged-value/versions \
  "{\"schemaType\": \"PROTOBUF\", \"schema\": \"syntax = 'proto3'; message Tagged { repeated TagsEntry tags = 1; $entry }\"}"
post subjects/retired-value/versions '{"schema": "\"string\""}'
curl --silent --show-error --fail --request DELETE "$registry/subjects/retired-value"
curl --silent --show-error --fail "$registry/schemas?deleted=true" >schemas.json
crash

# Three brokers and three controllers. Their second run is recorded, so its replay begins by opening existing logs.
start replicated --config offsets.topic.num.partitions=1 --config group.initial.rebalance.delay.ms=0
"$LAB" topics create orders --partitions 3 --replication-factor 3 --config retention.ms=-1 --config min.insync.replicas=2
"$LAB" topics create gone --replication-factor 3
seq 1 10 | sed 's/.*/&=order &/' | "$LAB" produce orders --key-separator =
stop
start replicated --record
"$LAB" topics delete gone
seq -f 'order %g' 11 20 | "$LAB" produce orders
"$LAB" consume orders --group billing --exit
stop
for node in 1 101; do
  mv replicated/node-$node/recording recordings/restarted-$node.recording
done
rm replicated/node-*/recording

# Two brokers, of which the first sets two directories aside. The second has a setting of its own.
pair=(--brokers 2 --controllers 1)
start set-aside "${pair[@]}"
stop
echo 'log.retention.hours=9999' >>set-aside/node-2/server.properties

# Every node's metadata is restored from a backup that lacks a topic, so its whole replica is set aside.
tar cf metadata.tar --sparse set-aside/node-*/data/__cluster_metadata-*
start set-aside "${pair[@]}"
"$LAB" tool kafka-topics --create --topic unknown --replica-assignment 1
seq -f 'whole %g' 1 2 | "$LAB" produce unknown
stop
rm -r set-aside/node-*/data/__cluster_metadata-*
tar xf metadata.tar
rm metadata.tar
start set-aside "${pair[@]}"
await_set_aside unknown

# Each record of `repaired` has its own segment.
"$LAB" topics create unclean --replication-factor 2 --config retention.ms=-1 --config unclean.leader.election.enable=true
"$LAB" tool kafka-topics --create --topic repaired --replica-assignment 2:1 --config retention.ms=-1 \
  --config internal.segment.bytes=100
"$LAB" produce unclean --value before
for number in 1 2 3; do
  "$LAB" produce repaired --value "part $number"
done

# Broker 2 misses three records, and wins an unclean election.
"$LAB" stop 2
seq -f 'lost %g' 1 3 | "$LAB" produce unclean
"$LAB" stop 1
"$LAB" start 2 --wait
"$LAB" produce unclean --value after
"$LAB" start 1 --wait
await_set_aside unclean
await_isr unclean
await_isr repaired

# Broker 1 loses a segment while the other replica is down, and lists its offsets in `lost-offsets`.
stop_with_a_hole() {
  "$LAB" stop 2
  "$LAB" stop 1
  rm set-aside/node-1/data/repaired-0/00000000000000000001.*
  "$LAB" start 1 --wait
  await "test -s set-aside/node-1/data/repaired-0/lost-offsets"
  stop
}
stop_with_a_hole

# A broker that starts with those directories, and fills the hole.
start set-aside "${pair[@]}" --record
await "! test -e set-aside/node-1/data/repaired-0/lost-offsets"
await_isr unclean
await_isr repaired
stop
mv set-aside/node-1/recording recordings/set-aside-1.recording
rm set-aside/node-*/recording

start set-aside "${pair[@]}"
await_isr unclean
await_isr repaired
stop_with_a_hole

# A broker and a controller that recover their logs after a kill. Only the recordings are kept.
start killed "${pair[@]}"
"$LAB" topics create orders --replication-factor 2
seq -f 'order %g' 1 10 | "$LAB" produce orders
for node in 1 2 101; do
  "$LAB" kill $node
done
stop
start killed "${pair[@]}" --record
await_isr orders
seq -f 'order %g' 11 20 | "$LAB" produce orders
stop
for node in 1 101; do
  mv killed/node-$node/recording recordings/killed-$node.recording
done
rm -r killed
unset KAFKA_LAB_DIR

"$LAB" sim --scenario groups --seed 7 --for 6s --record simulated
mv simulated/node-{1,101,1000,1001,1101}.recording recordings
rm -r simulated
echo '1/groups/7/c40000000/20000000:kill:1/30000000:start:1~bbe0' >link.txt
"$LAB" replay link.txt --json | tail -n 1 >link.json
tar czf "$archive" --sparse --owner=0 --group=0 --exclude='*.sock' .

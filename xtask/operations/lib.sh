# shellcheck shell=bash
# Helpers for the scripts of `cargo xtask compare --operations`. A script operates one cluster with Apache Kafka's tools,
# and prints a transcript: each step after "$ ", followed by its output without ports, ids and paths.
#
# SERVER is "lab" or "kafka", LAB the kafka-lab binary, LIBS the directory of Kafka's jars, and PORTS six free ports. The
# working directory must be empty.
set -uo pipefail

JAVA=(java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$LIBS/*")
WAIT_SECONDS=120
CLUSTER_ID=b3BlcmF0aW9ucy1jaGVjaw
read -ra ports <<<"${PORTS:?}"
# By node id: the addresses of the broker and the controller, the directory id and the process.
declare -a BROKER CONTROLLER DIRECTORY pids
failures=0

cat >normalize.sed <<END
/^\\t\\(at \\|\\.\\.\\. \\)/d
/^java.util.concurrent.ExecutionException/d
/^Caused by/d
/^$/d
s|$PWD|.|g
# Kafka lists them in hash order.
s/set of voters \\[.*\\]/set of voters/
s/TopicId: [-_A-Za-z0-9]*/TopicId: ID/
END
for id in 1 2 3; do
  BROKER[id]=127.0.0.1:${ports[id - 1]}
  CONTROLLER[id]=127.0.0.1:${ports[id + 2]}
  printf 's/\\b%s\\b/%s/g\n' "${ports[id - 1]}" "BROKER$id" "${ports[id + 2]}" "CONTROLLER$id" >>normalize.sed
done

mkfifo commands statuses
"${JAVA[@]}" -Dorg.slf4j.simpleLogger.defaultLogLevel=off "$(dirname "${BASH_SOURCE[0]}")/ToolServer.java" output \
  <commands >statuses &
pids[0]=$!
exec 3>commands 4<statuses

finish() {
  local status=$?
  kill -KILL "${pids[@]}"
  wait
  exit $((status || failures))
} 2>/dev/null
trap finish EXIT

# Kafka's tools.

run_class() {
  local IFS=$'\t' status
  echo "$*" >&3
  read -rt 300 status <&4 || { echo "no response from $1"; kill $$; return 1; }
  cat output
  return "$status"
}
tool() { run_class "org.apache.kafka.tools.$1" --bootstrap-server "${BROKER[1]}" "${@:2}"; }
kafka-topics() { tool TopicCommand "$@"; }
kafka-features() { tool FeatureCommand "$@"; }
kafka-log-dirs() { tool LogDirsCommand "$@"; }
kafka-get-offsets() { tool GetOffsetShell "$@"; }
kafka-leader-election() { tool LeaderElectionCommand "$@"; }
kafka-metadata-quorum() { tool MetadataQuorumCommand "$@"; }
kafka-reassign-partitions() { tool reassign.ReassignPartitionsCommand "$@"; }
kafka-configs() { tool ConfigCommand "$@"; }
kafka-cluster() { run_class org.apache.kafka.tools.ClusterTool "$@" --bootstrap-server "${BROKER[1]}"; }

# produce TOPIC COUNT: writes records of 1000 bytes with acks=all.
produce() {
  run_class org.apache.kafka.tools.ProducerPerformance --bootstrap-server "${BROKER[1]}" --topic "$1" --num-records "$2" \
    --record-size 1000 --throughput -1 | tail -n 1 | cut -d, -f1
}
# consume TOPIC COUNT [OPTION...]: reads from the beginning, and prints the number of records.
consume() {
  tool ConsumerPerformance --topic "$1" --num-records "$2" --timeout 60000 --hide-header "${@:3}" >consumed &&
    awk -F', ' 'NR == 1 { print $5, "records" }' consumed
}
# Prints the leader, voters and observers, without the offsets and times that vary between runs.
quorum_status() { kafka-metadata-quorum describe --status | grep -v '^LeaderEpoch\|^HighWatermark\|^MaxFollower'; }
voters() { quorum_status | grep '^CurrentVoters'; }
kraft_version() { kafka-features describe | grep kraft.version | sed 's/\s*Epoch.*//; s/\s\+/ /g'; }

# Nodes. SERVER selects the implementation.

# configure ID ROLES [SETTING...]: writes ID.properties.
configure() {
  local listeners=()
  [[ $2 == *broker* ]] && listeners+=("PLAINTEXT://${BROKER[$1]}")
  [[ $2 == *controller* ]] && listeners+=("CONTROLLER://${CONTROLLER[$1]}")
  local IFS=,
  printf '%s\n' "node.id=$1" "process.roles=$2" "listeners=${listeners[*]}" controller.listener.names=CONTROLLER \
    "log.dirs=$PWD/data$1" offsets.topic.replication.factor=1 offsets.topic.num.partitions=1 \
    group.initial.rebalance.delay.ms=0 log.cleaner.dedupe.buffer.size=2097152 auto.leader.rebalance.enable=false \
    controller.quorum.fetch.timeout.ms=6000 controller.quorum.request.timeout.ms=6000 "${@:3}" >"$1.properties"
}
# try_format ID [OPTION...]: prints only whether kafka-storage wrote a directory, because the lab words its errors
# differently.
try_format() {
  local arguments=(format --cluster-id "$CLUSTER_ID" --config "$1.properties" "${@:2}")
  if [[ $SERVER == lab ]]; then
    "$LAB" tool kafka-storage "${arguments[@]}"
  else
    run_class kafka.tools.StorageTool "${arguments[@]}"
  fi >>format.log 2>&1
  echo "status $?, $([[ -e data$1/meta.properties ]] || echo 'not ')formatted"
}
# format ID [OPTION...]: formats a directory, whose id then appears as DIRECTORY1, 2 or 3 in the transcript.
format() {
  try_format "$@" | grep 'status 0' || return
  DIRECTORY[$1]=$(sed -n 's/^directory.id=//p' "data$1/meta.properties")
  sed -i "s/DIRECTORY$1/FORMER$1/" normalize.sed
  echo "s/${DIRECTORY[$1]}/DIRECTORY$1/g" >>normalize.sed
}
start() {
  local id command=("${JAVA[@]}" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn kafka.Kafka)
  [[ $SERVER == lab ]] && command=("$LAB" node --config)
  for id; do
    "${command[@]}" "$id.properties" >>"$id.log" 2>&1 3>&- 4<&- &
    pids[id]=$!
  done
}
has_exited() { ! kill -0 "${pids[$1]}" 2>/dev/null && echo exited; }
# stop ID...: shuts nodes down cleanly, one after the other.
stop() {
  local id
  for id; do
    kill "${pids[id]}" 2>/dev/null
    # A broker without a quorum would wait for minutes.
    timeout 30 tail --pid "${pids[id]}" -s 0.1 -f /dev/null || kill -KILL "${pids[id]}"
    wait "${pids[id]}" 2>/dev/null
    unset "pids[id]"
  done
}
# Makes the other implementation format and run the nodes from here on.
switch_server() { if [[ $SERVER == lab ]]; then SERVER=kafka; else SERVER=lab; fi; }

# Steps. Each has an expectation, so that two clusters cannot agree by failing alike.

# step SECONDS STATUS PATTERN COMMAND...: repeats the command for up to SECONDS, until it has that exit status and a line
# that matches the extended regular expression.
step() {
  local deadline=$((SECONDS + $1)) status
  while :; do
    "${@:4}" >raw
    status=$?
    { sed -f normalize.sed raw; echo "exit status $status"; } >outcome
    [[ $status == "$2" ]] && grep -Eq -- "$3" outcome && break
    if ((SECONDS >= deadline)); then
      echo "UNEXPECTED: wanted exit status $2 and /$3/" >>outcome
      failures=1
      break
    fi
    sleep 0.5
  done
  echo "\$ ${*:4}" | sed -f normalize.sed
  cat outcome
  # The remaining steps depend on what was awaited.
  if (($1)) && grep -q ^UNEXPECTED outcome; then exit 1; fi
}
succeeds() { step 0 0 '' "$@"; }
prints() { step 0 0 "$@"; }
fails() { step 0 1 "$@"; }
eventually() { step "$WAIT_SECONDS" 0 "$@"; }
eventually_fails() { step "$WAIT_SECONDS" 1 "$@"; }

#!/usr/bin/env bash
# Measures controller failover on Apache Kafka 3.9.1, with ZooKeeper and with KRaft.
#
#   xtask/failover/measure.sh [PARTITIONS...]      default: 100 5000
#
# Each run starts three nodes on loopback, creates the partitions with replication factor 3, and kills the node that is the
# active controller with SIGKILL. It prints, in milliseconds:
#
#   election   from the kill until another controller is elected; mostly a timeout, and the default is used in both modes
#   takeover   from that election until the new controller logs that it is ready
#   usable     from the kill until a client has created a topic
#
# RUNS (default 3) repeats each measurement on a new cluster. KAFKA_LIBS names a directory with the broker's jars; without
# it, Maven fetches them. Needs a JDK 25 or newer, 4 GiB of memory and an otherwise idle machine.
set -euo pipefail

version=3.9.1
here=$(cd "$(dirname "$0")" && pwd)
libs=${KAFKA_LIBS:-$here/../../target/peer/$version/libs}
runs=${RUNS:-3}
pids=()

fail() {
  echo "measure.sh: $*" >&2
  exit 1
}

# The same artifacts, in the same directory, as `cargo xtask releases`.
fetch_jars() {
  [ -e "$libs/kafka_2.13-$version.jar" ] && return
  [ -z "${KAFKA_LIBS:-}" ] || fail "$libs does not contain kafka_2.13-$version.jar"
  cat >"$work/pom.xml" <<POM
<project><modelVersion>4.0.0</modelVersion><groupId>lab</groupId><artifactId>peer</artifactId><version>1</version><dependencies>
<dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$version</version></dependency>
<dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
</dependencies></project>
POM
  mvn -q -f "$work/pom.xml" dependency:copy-dependencies -DoutputDirectory="$libs" >&2
}

tool() {
  java -cp "$work:$libs/*" -Dorg.slf4j.simpleLogger.defaultLogLevel=error "$@"
}

# start NAME CLASS: runs a server with NAME.properties, and logs to NAME.log.
start() {
  java -Xmx1g -cp "$libs/*" -Duser.timezone=UTC -Dorg.slf4j.simpleLogger.showDateTime=true \
    -Dorg.slf4j.simpleLogger.dateTimeFormat="yyyy-MM-dd'T'HH:mm:ss.SSSX" \
    -Dorg.slf4j.simpleLogger.log.state.change.logger=warn \
    "$2" "$run/$1.properties" >"$run/$1.log" 2>&1 </dev/null &
  pids+=($!)
  echo $! >"$run/$1.pid"
  # Keeps the shell from reporting the kill.
  disown
}

stop_all() {
  local pid
  for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null || true; done
  pids=()
}

# Ports 1 to 3 are the brokers', 4 to 6 the controllers', and 0 is ZooKeeper's.
common_settings() {
  echo "log.dirs=$run/data$1"
  echo "advertised.listeners=PLAINTEXT://127.0.0.1:${ports[$1]}"
}

start_zookeeper() {
  printf '%s\n' "dataDir=$run/zookeeper" "clientPort=${ports[0]}" clientPortAddress=127.0.0.1 admin.enableServer=false \
    >"$run/zookeeper.properties"
  start zookeeper org.apache.zookeeper.server.ZooKeeperServerMain
  for node in 1 2 3; do
    {
      common_settings "$node"
      printf '%s\n' "broker.id=$node" "listeners=PLAINTEXT://127.0.0.1:${ports[node]}" \
        "zookeeper.connect=127.0.0.1:${ports[0]}" zookeeper.connection.timeout.ms=120000
    } >"$run/node$node.properties"
    start "node$node" kafka.Kafka
  done
}

start_kraft() {
  local cluster
  cluster=$(tool kafka.tools.StorageTool random-uuid)
  for node in 1 2 3; do
    {
      common_settings "$node"
      printf '%s\n' "node.id=$node" process.roles=broker,controller controller.listener.names=CONTROLLER \
        "listeners=PLAINTEXT://127.0.0.1:${ports[node]},CONTROLLER://127.0.0.1:${ports[node + 3]}" \
        "controller.quorum.voters=1@127.0.0.1:${ports[4]},2@127.0.0.1:${ports[5]},3@127.0.0.1:${ports[6]}"
    } >"$run/node$node.properties"
    tool kafka.tools.StorageTool format "--cluster-id=$cluster" -c "$run/node$node.properties" >/dev/null
  done
  for node in 1 2 3; do start "node$node" kafka.Kafka; done
}

# measure MODE PARTITIONS: prints one row.
measure() {
  run=$(mktemp -d "$work/run.XXXXXX")
  read -ra ports <<<"$(tool Failover ports 7)"
  "start_$1"
  if ! tool Failover "$1" "$2" "$run" "127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}"; then
    tail -n 5 "$run"/*.log >&2
    fail "the $1 run with $2 partitions failed"
  fi
  stop_all
}

[ $# -gt 0 ] || set -- 100 5000
for number in "$runs" "$@"; do
  [[ $number =~ ^[1-9][0-9]*$ ]] || fail "'$number' is not a positive number. Usage: [RUNS=N] measure.sh [PARTITIONS...]"
done
work=$(mktemp -d)
trap 'stop_all; sleep 1; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
# Every replica keeps a file open.
ulimit -n "$(ulimit -Hn)"
fetch_jars
javac -proc:none -cp "$libs/kafka-clients-$version.jar" -d "$work" "$here/Failover.java"

printf '%-10s %10s %10s %10s %10s\n' mode partitions election takeover usable
for partitions in "$@"; do
  for ((i = 0; i < runs; i++)); do
    measure zookeeper "$partitions"
    measure kraft "$partitions"
  done
done

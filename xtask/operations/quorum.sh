#!/usr/bin/env bash
# Grows, repairs and shrinks a dynamic quorum (KIP-853), and then hands its directories to the other implementation.
# shellcheck source=xtask/operations/lib.sh
source "$(dirname "$0")/lib.sh"

add() { kafka-metadata-quorum --command-config "$1.properties" add-controller; }
remove() { kafka-metadata-quorum remove-controller --controller-id "$1" --controller-directory-id="$2"; }
# Kafka lists observers in hash order.
replication() { kafka-metadata-quorum describe --replication | awk '{ print $1, $2, $NF }' | sort; }
controllers() {
  run_class org.apache.kafka.tools.ClusterTool list-endpoints --bootstrap-controller "${CONTROLLER[$1]}" | tr -s ' ' | sort
}

servers=controller.quorum.bootstrap.servers=${CONTROLLER[1]},${CONTROLLER[2]}
configure 1 broker,controller "$servers"
configure 2 controller "$servers"
configure 3 controller "$servers"
succeeds format 1 --standalone
succeeds format 2 --no-initial-controllers
succeeds format 3 --no-initial-controllers
start 1
eventually DIRECTORY1 quorum_status
prints 'FinalizedVersionLevel: 1' kraft_version
succeeds kafka-topics --create --topic orders
fails VoterNotFound remove 1 "${DIRECTORY[1]}"
fails DuplicateVoter add 1
fails . kafka-features downgrade --feature kraft.version=0
succeeds kafka-features upgrade --feature kraft.version=1

start 2
eventually 'CurrentObservers.*DIRECTORY2' quorum_status
succeeds replication
eventually Added add 2
prints 'CurrentVoters.*DIRECTORY2' quorum_status
succeeds replication
fails DuplicateVoter add 2
fails VoterNotFound remove 2 "${DIRECTORY[1]}"
fails VoterNotFound remove 3 "${DIRECTORY[3]}"
# Controller 3 is not running.
fails Timeout add 3
succeeds voters

# Controller 3 joins, and then loses its disk.
start 3
eventually 'CurrentObservers.*DIRECTORY3' quorum_status
eventually Added add 3
stop 3
lost=${DIRECTORY[3]}
rm -r data3
succeeds format 3 --no-initial-controllers
start 3
eventually 'CurrentObservers.*DIRECTORY3' quorum_status
fails DuplicateVoter add 3
succeeds remove 3 "$lost"
eventually Added add 3
succeeds voters
succeeds remove 3 "${DIRECTORY[3]}"
stop 3

# Controller 3 joins by itself, and after losing its disk also removes its former directory.
configure 3 controller "$servers" controller.quorum.auto.join.enable=true
for _ in joins rejoins; do
  rm -r data3
  succeeds format 3 --no-initial-controllers
  start 3
  eventually DIRECTORY3 voters
  stop 3
done
eventually Removed remove 3 "${DIRECTORY[3]}"

# The leader is removed.
succeeds remove 1 "${DIRECTORY[1]}"
eventually 'CurrentObservers.*DIRECTORY1' quorum_status
succeeds kafka-topics --create --topic payments
prints CONTROLLER2 controllers 2

stop 1 2
switch_server
start 1 2
eventually 'CurrentObservers.*DIRECTORY1' quorum_status
eventually Added add 1
succeeds voters
prints payments kafka-topics --list

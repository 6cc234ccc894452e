#!/usr/bin/env bash
# The options of kafka-storage format, and directories that one implementation formats and the other serves.
# shellcheck source=xtask/operations/lib.sh
source "$(dirname "$0")/lib.sh"

one=1@${CONTROLLER[1]}:Zmlyc3QtY29udHJvbGxlcg
two=2@${CONTROLLER[2]}:b3RoZXItY29udHJvbGxlcg
servers=controller.quorum.bootstrap.servers=${CONTROLLER[1]},${CONTROLLER[2]}
# attempt ROLES QUORUM [OPTION...]: formats node 1 with any outcome, and deletes the directory again.
attempt() { configure 1 "$1" "$2"; try_format 1 "${@:3}"; rm -rf data1; }
attempt_dynamic() { attempt "$1" "$servers" "${@:2}"; }
attempt_static() { attempt "$1" "controller.quorum.voters=$([[ $1 == broker ]] && echo 2 || echo 1)@${CONTROLLER[1]}" "${@:2}"; }

for roles in broker,controller broker; do
  for options in '' -s -N "-I $one,$two" "-I $two" '-s -N' '-f kraft.version=0' '-f kraft.version=1' \
    '-s -f kraft.version=0' '-s -f kraft.version=1' '-N -f kraft.version=0' '-N -f kraft.version=1'; do
    read -ra words <<<"$options"
    succeeds attempt_dynamic $roles "${words[@]}"
    succeeds attempt_static $roles "${words[@]}"
  done
done
for list in "$one,$one" "1@${CONTROLLER[1]}" "${one#1@}" "-$one" "1@[::1]:9093:${one##*:}" "$one,"; do
  succeeds attempt_dynamic controller "--initial-controllers=$list"
done

# The configuration of Kafka's quick start.
configure 1 broker,controller "controller.quorum.bootstrap.servers=${CONTROLLER[1]}"
succeeds format 1 --standalone
switch_server
start 1
eventually DIRECTORY1 quorum_status
prints 'FinalizedVersionLevel: 1' kraft_version
succeeds kafka-topics --create --topic orders
prints '^100 records' produce orders 100
prints '^100 records' consume orders 100
stop 1
rm -r data1

# Each implementation formats one of the initial controllers.
configure 1 broker,controller "$servers"
configure 2 controller "$servers"
succeeds format 1 --initial-controllers "$one,$two"
switch_server
succeeds format 2 --initial-controllers "$one,$two"
start 1 2
eventually 'DIRECTORY1.*DIRECTORY2' voters
succeeds kafka-topics --create --topic orders

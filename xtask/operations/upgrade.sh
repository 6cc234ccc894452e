#!/usr/bin/env bash
# Upgrades a static quorum to kraft.version=1 in the order of Kafka's documentation: the feature, then the configuration.
# shellcheck source=xtask/operations/lib.sh
source "$(dirname "$0")/lib.sh"

remove() { kafka-metadata-quorum remove-controller --controller-id 2 --controller-directory-id="${DIRECTORY[2]}"; }

static=controller.quorum.voters=1@${CONTROLLER[1]},2@${CONTROLLER[2]}
configure 1 broker,controller "$static"
configure 2 controller "$static"
succeeds format 1
succeeds format 2
start 1 2
eventually CurrentVoters voters
prints 'FinalizedVersionLevel: 0' kraft_version
fails UnsupportedVersion kafka-metadata-quorum --command-config 2.properties add-controller
fails UnsupportedVersion remove
eventually 'can be upgraded' kafka-features upgrade --feature kraft.version=1 --dry-run
prints 'FinalizedVersionLevel: 0' kraft_version
succeeds kafka-features upgrade --feature kraft.version=1
eventually 'FinalizedVersionLevel: 1' kraft_version
eventually 'DIRECTORY1.*DIRECTORY2' voters
succeeds kafka-topics --create --topic orders

# Node 2 restarts with its old configuration.
stop 1 2
configure 1 broker,controller "controller.quorum.bootstrap.servers=${CONTROLLER[1]},${CONTROLLER[2]}"
start 1 2
eventually 'DIRECTORY1.*DIRECTORY2' voters
eventually Removed remove
eventually 'CurrentObservers.*DIRECTORY2' quorum_status
prints orders kafka-topics --list

#!/usr/bin/env bash
# Starts a Connect worker in distributed mode, copies a file through a topic, and prints the connectors' positions.
set -euo pipefail
cd "$(dirname "$0")"

mvn --quiet --batch-mode dependency:copy-dependencies

export KAFKA_BOOTSTRAP_SERVERS=${KAFKA_BOOTSTRAP_SERVERS:-127.0.0.1:9092}
export CONNECT_URL=http://127.0.0.1:${CONNECT_PORT:-8083}
# The source's position is stored by file name, so each run needs a new directory.
DATA_DIR=$(mktemp -d "$PWD/target/run.XXXXXX")
export DATA_DIR
printf '%s\n' 'first line' 'second line' 'third line' >"$DATA_DIR/input.txt"

# Calls the worker's REST API. The first argument is the path, and the others are options of curl.
rest() {
  curl --silent --fail --noproxy '*' --max-time 30 --header 'Content-Type: application/json' "$CONNECT_URL$1" "${@:2}"
}

has_position() {
  [[ $(rest "/connectors/$1/offsets") == *"$2"* ]]
}

# Repeats a command until it succeeds. Fails if the worker exits or 90 s pass.
await() {
  local deadline=$((SECONDS + 90))
  until "$@" >/dev/null; do
    if ((SECONDS > deadline)) || ! kill -0 "$worker" 2>/dev/null; then
      echo "'$*' did not succeed. See the worker's log, $DATA_DIR/worker.log." >&2
      exit 1
    fi
    sleep 0.2
  done
}

if rest / >/dev/null; then
  echo "$CONNECT_URL is in use. Choose another port with CONNECT_PORT." >&2
  exit 1
fi

java -XX:TieredStopAtLevel=1 -cp 'target/dependency/*' org.apache.kafka.connect.cli.ConnectDistributed \
  worker.properties >"$DATA_DIR/worker.log" 2>&1 &
worker=$!
trap 'kill "$worker" 2>/dev/null || true; wait "$worker" || true' EXIT

await rest /health
await rest /connectors/file-source/config --request PUT --data @file-source.json
await has_position file-source "$(basename "$DATA_DIR")"
await rest /connectors/file-sink/config --request PUT --data @file-sink.json
await grep --quiet --no-messages 'third line' "$DATA_DIR/output.txt"
await has_position file-sink kafka_offset

sed 's/^/output.txt: /' "$DATA_DIR/output.txt"
echo "source position, from the topic connect-offsets: $(rest /connectors/file-source/offsets)"
echo "sink position, from the group connect-file-sink: $(rest /connectors/file-sink/offsets)"

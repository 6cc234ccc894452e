#!/bin/sh
# Installs the image's scripts and directories below the root directory $1. `kafka-lab` must be on the PATH.
set -eu
root=${1%/}
here=$(dirname "$0")

install -D "$here/entrypoint" "$root/usr/local/bin/entrypoint"
install -D "$here/run" "$root/etc/kafka/docker/run"

# Health checks and set-up scripts call Kafka's tools by the names that they have in Apache's, Confluent's and
# Bitnami's images.
install -D "$here/tool" "$root/opt/kafka/bin/tool"
install -d "$root/usr/bin" "$root/opt/bitnami/kafka"
ln -s /opt/kafka/bin "$root/opt/bitnami/kafka/bin"
for name in $(kafka-lab tool 2>&1 | awk '/^  kafka-/ { print $1 }'); do
  ln -s tool "$root/opt/kafka/bin/$name.sh"
  for link in "usr/bin/$name" "usr/local/bin/$name" "usr/local/bin/$name.sh"; do
    ln -sf /opt/kafka/bin/tool "$root/$link"
  done
done
test -L "$root/opt/kafka/bin/kafka-topics.sh"

confluent=$root/etc/confluent/docker
install -d "$confluent" "$root/etc/kafka/secrets" "$root/mnt/shared/config" "$root/var/lib/kafka/data"
install -d "$root/bitnami/kafka"
install "$here"/confluent/* "$confluent"
touch "$confluent/bash-config" "$confluent/ensure" "$root/etc/kafka/kafka.properties"

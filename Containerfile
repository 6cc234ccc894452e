# docker build -t kafka-lab -f Containerfile .
# docker run --rm -p 9092:9092 kafka-lab

ARG BASE=docker.io/library/debian:bookworm-slim

# This stage provides the binary and its third-party notices. A checkout builds them, and the context that
# `cargo xtask dist` writes copies them.
FROM docker.io/library/rust:1.100-bookworm AS build
COPY . /source
RUN cargo install --locked --path /source/native --profile dist --root /usr/local
RUN cat /source/static/challenge/LICENSES.txt /source/web/module/LICENSES.txt >/LICENSES.txt

FROM $BASE
# Many health checks run `nc -z localhost 9092`.
RUN apt-get update && apt-get install -y --no-install-recommends netcat-openbsd && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/kafka-lab /usr/local/bin/kafka-lab
# The public authorities, for an identity provider that uses HTTPS.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY LICENSE /usr/local/share/doc/kafka-lab/LICENSE
COPY --from=build /LICENSES.txt /usr/local/share/doc/kafka-lab/LICENSES.txt
COPY container /usr/local/share/container
# The same user id and directories as the apache/kafka image, so that its compose files work.
RUN useradd --uid 1000 --create-home appuser \
 && sh /usr/local/share/container/install.sh / \
 && chown -R appuser:root /bitnami /etc/confluent /etc/kafka /mnt/shared/config /var/lib/kafka \
 && chmod -R g+w /bitnami /etc/confluent /etc/kafka /mnt/shared/config /var/lib/kafka
USER 1000
EXPOSE 9092
ENTRYPOINT ["/usr/local/bin/entrypoint"]
CMD ["node"]

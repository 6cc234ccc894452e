# docker build -t kafka-lab -f Containerfile .
# docker run --rm -p 9092:9092 kafka-lab

FROM docker.io/library/rust:1.95-bookworm AS build
COPY . /source
RUN cargo install --locked --path /source/native --profile dist --root /usr/local

FROM docker.io/library/debian:bookworm-slim
# The same user id and data directories as the apache/kafka image, so that its compose files work.
RUN useradd --uid 1000 --create-home appuser && install -d -o appuser -g root -m 775 /var/lib/kafka/data
COPY --from=build /usr/local/bin/kafka-lab /usr/local/bin/kafka-lab
USER 1000
EXPOSE 9092
ENTRYPOINT ["kafka-lab"]
CMD ["node"]

//! The simplifications, in the order in which they are shown.

use super::{Area, Cause, Simplification};

const fn choice(area: Area, text: &'static str) -> Simplification {
    Simplification { area, text, cause: Cause::Choice }
}

const fn kafka_bug(area: Area, text: &'static str) -> Simplification {
    Simplification { area, text, cause: Cause::KafkaBug }
}

const fn not_built(area: Area, text: &'static str) -> Simplification {
    Simplification { area, text, cause: Cause::NotBuilt }
}

pub(crate) const SIMPLIFICATIONS: &[Simplification] = &[
    choice(
        Area::Quorum,
        "A simulated node supports kraft.version 1 (KIP-853) only if its scenario sets kraft.version.",
    ),
    kafka_bug(
        Area::Quorum,
        "In a quorum of two, a removed voter can stand for election until it knows that its removal is committed. In Kafka it cannot, so if a leader removes itself and restarts before the other voter has that record, no leader is ever elected.",
    ),
    choice(
        Area::Quorum,
        "An append to the metadata log is one batch and one write, so controller.quorum.append.linger.ms has no effect.",
    ),
    choice(
        Area::Quorum,
        "Only observers query all voters to rediscover the leader; voters wait until they start an election.",
    ),
    choice(
        Area::Quorum,
        "Back-off after errors grows from controller.quorum.retry.backoff.ms to half a second; Kafka's stays constant.",
    ),
    kafka_bug(
        Area::Quorum,
        "A controller that stops waits a bounded time for a successor. Kafka waits indefinitely, and hangs when the quorum is gone.",
    ),
    kafka_bug(
        Area::Controller,
        "A CreatePartitions request for more than 10,000 partitions is rejected and adds none. Kafka also returns an error, but keeps the first 10,000.",
    ),
    choice(
        Area::Controller,
        "A replica that joins the ISR is listed last. Kafka may list the members in another order.",
    ),
    choice(
        Area::Controller,
        "A replica that a reassignment removes leaves the ELR too. Kafka can keep it there while the ISR stays below min.insync.replicas.",
    ),
    kafka_bug(
        Area::Controller,
        "A reassignment that removes a replica which an earlier one is still adding completes. If it adds no other replica, Kafka keeps waiting for the removed one.",
    ),
    not_built(
        Area::Controller,
        "Supported features are metadata.version (from 4.3-IV0), kraft.version, eligible.leader.replicas.version, transaction.version, group.version, share.version and streams.version.",
    ),
    not_built(
        Area::Controller,
        "A broker with one log directory does not report it for each replica (AssignReplicasToDirs), so a replica on its replaced disk can be elected as soon as its broker is unfenced. Kafka elects it only after that report. If the report arrives after the unfencing, and no other broker registers or is unfenced, the partition needs an unclean election.",
    ),
    choice(
        Area::Controller,
        "A broker whose registration is rejected because its previous incarnation still has a session retries within a second; Kafka backs off to half the session timeout.",
    ),
    not_built(
        Area::Broker,
        "Between nodes every request has one fixed version. Kafka negotiates versions with ApiVersions, both within the quorum and from brokers to the controller.",
    ),
    not_built(
        Area::Broker,
        "TLS has versions 1.2 and 1.3 with AES-GCM and ChaCha20. There is no session resumption or revocation check, and a certificate must be signed with SHA-2 or Ed25519. Principal mapping rules have no lookaround or back references.",
    ),
    choice(
        Area::Broker,
        "A version 1 certificate in a trust store may issue others only if it is its own issuer. Keys on the curve P-521 are not supported.",
    ),
    choice(
        Area::Broker,
        "A node checks its key stores and trust stores for changes every second; Kafka reloads them only on AlterConfigs.",
    ),
    choice(
        Area::Broker,
        "A SASL login must finish within socket.connection.setup.timeout.ms; Kafka applies only the idle timeout. SCRAM accepts the repeated nonce of librdkafka before 2.6.1, which Kafka rejects.",
    ),
    not_built(
        Area::Broker,
        "Another request in the middle of a SASL login closes the connection without Kafka's ILLEGAL_SASL_STATE response.",
    ),
    not_built(
        Area::Broker,
        "SASL settings are read only at startup. OAUTHBEARER needs a JWKS, and does not accept unsigned tokens. Nodes and clients get a token with a client secret or from a file, not with an assertion.",
    ),
    choice(
        Area::Broker,
        "OAUTHBEARER uses the JWKS and the token endpoint even if no callback handler class is set, and any URL is allowed if org.apache.kafka.sasl.oauthbearer.allowed.urls is not set. Unknown key IDs cause at most one fetch of the JWKS per second. A node fetches a token only for a listener on which it logs in.",
    ),
    not_built(Area::Broker, "The authorizer logs only denials, at most 100 per request, and has no metrics."),
    choice(
        Area::Broker,
        "A broker opens its listeners after the ACLs have loaded, whatever early.start.listeners says. Until then, a controller answers forwarded requests with NOT_CONTROLLER instead of UNKNOWN_SERVER_ERROR.",
    ),
    choice(
        Area::Broker,
        "request_percentage is enforced only by brokers, with a cost of 0.1 ms per request and 1 ms per megabyte instead of measured time. A fetch that exceeds only this quota keeps its records. consumer_byte_rate counts the records and 37 bytes per partition, not the whole response. Beyond 10,000 meters of one quota, a user's further client IDs share one.",
    ),
    choice(
        Area::Broker,
        "In the simulator, TLS is a model: both ends must use it, and frames are marked as encrypted, but there is no handshake or certificate. It has no OAUTHBEARER, its hosts have no IP addresses for ACLs or quotas to name, and a listener's protocol cannot change.",
    ),
    kafka_bug(
        Area::Broker,
        "An OffsetCommit (versions 2 to 4) with retention_time_ms=9223372036854775807 keeps the offset forever. Kafka expires it at the next check.",
    ),
    not_built(Area::Broker, "In max.connections.per.ip.overrides, the only host name that is resolved is localhost."),
    choice(
        Area::Broker,
        "A write by the transaction coordinator times out after request.timeout.ms. Kafka waits for up to the transaction timeout.",
    ),
    choice(Area::Broker, "A broker reports cordoned.log.dirs in its heartbeats only while it has or had a cordon."),
    choice(
        Area::Broker,
        "A broker with several log directories tests each one every second, and reports its replicas' directories before it asks to be unfenced. Kafka notices a failure at its next write, and does not wait.",
    ),
    choice(
        Area::Broker,
        "The controller assigns the replicas of a failed log directory to the reserved ID LOST, and treats a restart without one of the directories as unclean. Kafka keeps the directory's ID, and trusts the remaining clean shutdown markers.",
    ),
    choice(
        Area::Broker,
        "A move between log directories copies the log's files, starts again after a restart, and spreads its throttle over steps of 100 ms. A full destination cancels it. Kafka appends the batches to a second log, resumes it, and takes a full directory offline.",
    ),
    choice(
        Area::Broker,
        "If two log directories hold a partition, a broker uses the log that continues the other and renames the other to -stray, or else takes that replica offline. Kafka refuses to start. After a crash in a move, it keeps the original, or waits for its offline directory, where Kafka may promote a future replica that lacks the latest records.",
    ),
    not_built(
        Area::Broker,
        "Metrics are a subset of Kafka's, with counters but no moving averages. Only the active controller reports offline partitions and broker counts; in Kafka, every controller does. Request times have the quantiles 0.50 and 0.99 and the maximum, and the simulator has none. There are no idle percentages for request handlers or network threads. A real node's own endpoint stops responding when its shutdown begins, so it never shows the broker states 6 and 7.",
    ),
    choice(
        Area::Broker,
        "Metrics are served over HTTP instead of JMX. Nodes also report consumer lag, which Kafka leaves to an exporter. A leader's MaxLag includes its followers' lag. kafka_topic_partition_under_replicated_partition ignores replicas that a reassignment is adding, as the broker's metric does; kafka_exporter counts them.",
    ),
    not_built(
        Area::Broker,
        "Only the size of a request limits its arrays and tagged fields. Kafka rejects an array of more than 1,000,000 elements, and more than 10,000 tagged fields.",
    ),
    not_built(Area::Broker, "PushTelemetry is never throttled; Kafka throttles clients that push too often."),
    choice(Area::Broker, "The response to a rejected batch lists at most 10,000 invalid records. Kafka lists all."),
    choice(
        Area::Broker,
        "A batch whose records decompress to more than 128 MiB is rejected with MESSAGE_TOO_LARGE. Kafka has no such limit.",
    ),
    choice(
        Area::Broker,
        "LZ4 blocks with corrupt codes are rejected, whereas Kafka's decoders sometimes decode them into different records. Such zstd blocks are rejected by simulated brokers, by the lab's own clients and in a look-up by timestamp. When a real node appends or compacts a batch, libzstd decides, as in Kafka, but the lab's newer libzstd rejects more matches that reach beyond a frame's window.",
    ),
    not_built(
        Area::Broker,
        "Batches that a broker recompresses because of compression.type hold the same records as in Kafka, but the bytes differ. Simulated brokers ignore compression.lz4.level and compression.zstd.level.",
    ),
    choice(Area::Broker, "The uniform and simple assignors balance as Kafka's do, but may choose other members."),
    not_built(Area::Broker, "Custom server-side assignors are not supported."),
    choice(
        Area::Broker,
        "A streams group's topology may have 10,000 subtopologies, topics and copartition groups in total, and 100,000 tasks. Kafka has no such limits.",
    ),
    not_built(
        Area::Broker,
        "The regular expressions of consumer groups and ListTransactions have RE2/J's syntax, but Unicode classes are rejected, (?i) applies only to ASCII letters, and the error messages differ. A pattern above 16 KiB, of about 4,000 states or nested about 50 deep is rejected too.",
    ),
    choice(
        Area::Broker,
        "The rebalance after a consumer group's downgrade survives a coordinator failover, and also follows a static member's return if a member has not reached its target. Kafka keeps the stored assignment in both cases.",
    ),
    kafka_bug(
        Area::Broker,
        "A transaction coordinator retries the marker of a partition that has no leader. Kafka treats that partition as deleted and completes the transaction, which leaves it hanging in the partition. A marker is also written if max.message.bytes is below its 78 bytes, whereas Kafka's transaction then stays in PrepareCommit.",
    ),
    kafka_bug(
        Area::Broker,
        "A share coordinator ignores a write's start offset if it is lower than the stored one, and a repeated initialization without a start offset. In Kafka, such a late retry overwrites the state.",
    ),
    choice(
        Area::Broker,
        "A share-partition usually archives transaction markers that would be delivered without a record. It delivers a marker alone if an aborted batch follows it, or if the marker was released. Kafka always delivers them, and the consumer acknowledges a gap.",
    ),
    choice(
        Area::Broker,
        "After DeleteRecords inside a batch, a share group does not receive the deleted records of that batch. Kafka delivers them.",
    ),
    choice(
        Area::Broker,
        "The start offset that DescribeShareGroupOffsets reports can be ahead of Kafka's, with the same lag.",
    ),
    choice(
        Area::Broker,
        "A share group's dead letter has only headers if the original record is too large for the dead-letter topic.",
    ),
    not_built(
        Area::Broker,
        "max.decompressed.message.bytes is checked only when records are produced. Kafka also applies it during compaction and lookups by timestamp.",
    ),
    not_built(
        Area::Controller,
        "Only real controllers register themselves in the metadata log. Simulated ones do not.",
    ),
    not_built(
        Area::Replication,
        "One log is compacted at a time, as fast as the disk allows: log.cleaner.threads and log.cleaner.io.max.bytes.per.second are stored and have no effect. Fetch, ShareFetch, ListOffsets, compaction and a coordinator's loading read on worker threads after a page cache miss, if Linux offers non-blocking reads for the file system. Recovery, repairs and moves between log directories read on the event loop, so their misses delay all clients.",
    ),
    choice(
        Area::Replication,
        "Compaction keeps the header of the last batch that it cleans, even if no record remains. Kafka does so only if the batch ends at the high watermark. Both keep the header of a producer's last batch.",
    ),
    choice(
        Area::Replication,
        "A remote read that outlasts remote.fetch.max.wait.ms serves the next fetch, and local records do not wait for a store that is known to be slow. Kafka discards the read, and holds the whole response back.",
    ),
    choice(
        Area::Replication,
        "The object store has a marker, whose ID is in __remote_log_metadata. A broker that cannot read it copies nothing and keeps its copied local segments, also during an outage. Kafka uses whichever store it finds.",
    ),
    choice(
        Area::Replication,
        "A leader keeps the remote segments whose leader epochs its log lacks, until retention or DeleteRecords removes them. If __remote_log_metadata lacks segments of its log, it keeps its log start offset and stops copying. Kafka loses the remote records in both cases.",
    ),
    choice(
        Area::Replication,
        "With an empty cleanup.policy, no retention limit applies to remote segments. Kafka applies retention.bytes to them.",
    ),
    choice(
        Area::Replication,
        "If a segment's first batch has no timestamp, segment.ms counts from the creation of its file, or after a restart from its last write. Kafka counts from when it opened the segment.",
    ),
    choice(
        Area::Replication,
        "A replica that loses committed records rewrites its checkpoints immediately. Kafka keeps the old high watermark in the file until the next periodic checkpoint.",
    ),
    choice(
        Area::Replication,
        "A fetch from beyond the high watermark or last stable offset gets its empty response after 10 ms, and later fetches of the same fetch session wait for fetch.max.wait.ms. Kafka responds to each immediately.",
    ),
    choice(
        Area::Replication,
        "delete.retention.ms=9223372036854775807 sets a delete horizon that is never reached. Kafka sets none. Both keep the tombstone.",
    ),
    choice(
        Area::Replication,
        "At startup, a real broker deletes a replica that is no longer assigned to it if it replays the record that removed it. Otherwise it renames the replica to -stray, and takes it back if its topic ID returns. It leaves other unknown directories as they are. Kafka renames all of these for good, and a simulated broker deletes the replicas.",
    ),
    choice(
        Area::Replication,
        "A real node sets aside the batches that recovery removes, and the records that a follower truncates if they may be committed. Kafka deletes them, and so does the simulator without safeguards=on.",
    ),
    choice(
        Area::Replication,
        "A real broker verifies checksums and transaction indexes at startup, takes damaged batches out, and fetches what it lacks from the other replicas. If it is elected after a crash or a loss, it first waits up to 4 s for them, or 30 s with an emptied log, and fetches what continues its log. In Kafka and the simulator, the others truncate their logs instead.",
    ),
    choice(
        Area::Replication,
        "A real node stores how much of the metadata log is committed. It does not stand for election with less, and stops if the quorum has less, or another history. It cannot tell the latter once a snapshot has replaced its last committed batch. After a restart, Kafka and the simulator follow the quorum's leader.",
    ),
    choice(
        Area::Replication,
        "A segment that is closed before it is on disk has an empty marker file, OFFSET.SIZE.unflushed. If a power loss shortens the segment by whole batches, recovery truncates the log there. Kafka keeps the later segments, with a gap in the offsets.",
    ),
    choice(
        Area::Replication,
        "A damaged file takes at most its own replica offline, and a malformed checkpoint file is ignored with a warning. In Kafka, a malformed file can take the whole log directory offline.",
    ),
    choice(
        Area::Replication,
        "A partition with aborted transactions has one more file, aborted-checkpoint, which lets the broker detect and rebuild a lost .txnindex. Kafka rebuilds it only when the .index is lost too. If a compacted log loses leader-epoch-checkpoint, each rebuilt epoch starts directly after the previous batch, so a follower truncates too much rather than too little. Kafka starts it at its first remaining batch.",
    ),
    choice(
        Area::Replication,
        "A rolled segment is flushed within a minute; Kafka flushes at the roll. As in Kafka, flush.ms is checked only every log.flush.scheduler.interval.ms, which by default is never, but Kafka also checks it once after log.initial.task.delay.ms.",
    ),
    choice(
        Area::Replication,
        "preallocate extends a segment file to segment.bytes when its first batch is written, and only on a real disk. Kafka does so when it creates the file.",
    ),
    choice(
        Area::Replication,
        "A partition's directory and files are created when its first record is written. Kafka creates them with the partition.",
    ),
    choice(
        Area::Replication,
        "The directory of a deleted topic is renamed and removed immediately. Kafka keeps it for file.delete.delay.ms.",
    ),
    not_built(
        Area::Replication,
        "When the fetch session cache is full, the least recently used session is evicted once it has been idle for two minutes. Kafka also considers a session's size and whether it belongs to a follower (KIP-227).",
    ),
    choice(
        Area::Replication,
        "Kafka treats every failed write as a failed log directory and halts when it has no other. Here a broker stays up if its only directory, or the one with its metadata log, is full: it reports the directory as offline in its heartbeats (KIP-858), leaves every ISR that has another member, keeps serving reads of the other partitions, and rejoins when space is free. After another I/O error in one log of a broker with one directory, that partition is offline and the broker asks to be fenced. When the whole directory fails, the broker halts as Kafka does: immediately in the simulator, and within a second natively, where Kafka halts at its next failed write.",
    ),
    choice(
        Area::Controller,
        "An IP quota accepts numeric addresses and localhost. Kafka also accepts a host name that its controller can resolve.",
    ),
    choice(
        Area::Clients,
        "The application behind a consumer is simulated: its processing time per record, and when it commits offsets.",
    ),
    choice(
        Area::Clients,
        "The lab's producer counts batch.size before compression, whereas Java's estimates the compressed size. Its consumer commits unchanged offsets only in the periodic auto-commit, whereas Java's includes them in every commit.",
    ),
    choice(
        Area::Clients,
        "Applications with processors are models of Spring Kafka, Kafka Streams and Kafka Connect that run on the lab's own producer and consumer. Each has one thread, one state store and no record cache, and has standby tasks only in a streams group. A failed source task moves after the session timeout, whereas Connect also waits for scheduled.rebalance.max.delay.ms. The real frameworks run unmodified on a native cluster.",
    ),
    choice(
        Area::Clients,
        "A simulated join keeps both sides in one store with one changelog, and restores its stream time from it. It orders records by event time only within one poll, and only in a windowed join. Each instance checks co-partitioning, whereas in Kafka Streams the group leader does. There are no outer, table-table or foreign-key joins.",
    ),
    choice(
        Area::Clients,
        "Each task of a simulated connector is a process of its own, without workers or a REST API. Keys are strings, table columns are strings, and transformations apply to values. A sink commits after every poll, whereas Connect commits every offset.flush.interval.ms. Connectors do not use the errant record reporter, and a source sends rows without Debezium's change envelope.",
    ),
    choice(
        Area::Clients,
        "A directly wired service calls its destinations one after another, without a timeout, and retries a failed call forever. Real services may call in parallel, time out or drop the event.",
    ),
    choice(
        Area::Clients,
        "The simulated MirrorMaker 2 is one process that copies in one direction. It keeps its positions, offset syncs and checkpoints on its own disk instead of in internal topics, and copies no topic configs, ACLs or added partitions. The real one runs unmodified between native clusters.",
    ),
    choice(
        Area::Clients,
        "The simulated database, queue broker and schema registry are small models with a protocol of their own. The registry supports flat Avro records, and does not store its schemas in a topic.",
    ),
    not_built(
        Area::Clients,
        "Twenty-one of Kafka's command-line tools are implemented. They reject options and properties that only Kafka's tools have, and those that Kafka ignores. They also take JSON in place of a file name, because the page's console has no files.",
    ),
    choice(
        Area::Clients,
        "The command-line tools write every error to standard error and exit with 1. Kafka's print some errors to standard output, and its console tools, kafka-consumer-groups and kafka-delete-records exit with 0 after some errors.",
    ),
    kafka_bug(
        Area::Clients,
        "With print.epoch, kafka-console-consumer prints the leader epoch, whereas Kafka's prints NOT_PRESENT.",
    ),
    choice(
        Area::Clients,
        "OffsetsMessageFormatter ends each record with a line break, which Kafka's omits. kafka-reassign-partitions --generate rejects a broker that is unknown or fenced, which Kafka's leaves out.",
    ),
    not_built(
        Area::Clients,
        "The tools' topic patterns have Java's syntax, but look-around, backreferences, possessive quantifiers, atomic groups, comments, Unicode classes and a few rare escapes and flags are rejected.",
    ),
    choice(
        Area::Clients,
        "With --from-file, kafka-consumer-groups rejects an offset for a partition that --topic does not select. Kafka's tool ignores --topic.",
    ),
    choice(
        Area::Clients,
        "kafka-console-producer stores the bytes of a line unchanged and drops a leading byte order mark; Kafka's replaces invalid UTF-8. Its request.timeout.ms defaults to 30 s, not 1.5 s, and headers.separator must be a literal string. It applies compression.type from --command-property, which Kafka's ignores, and its batch.size counts uncompressed bytes.",
    ),
    choice(
        Area::Clients,
        "A part of a split batch (KIP-126) that the broker rejects as out of order fails immediately. Java's producer retries it, which can time out or store it twice. The lab's command-line producers also wait for the response to a partition's first batch, so that a second one cannot overtake it.",
    ),
    choice(
        Area::Clients,
        "If a follower's log disagrees with a consumer's position, the consumer sends one fetch without client.rack, so that the leader checks the position. Java's consumer uses OffsetForLeaderEpoch.",
    ),
    not_built(
        Area::Configuration,
        "Kafka settings that the lab does not implement are stored and shown, but have no effect: the node's log, the events and the documentation in DescribeConfigs report this for each.",
    ),
    choice(
        Area::Configuration,
        "The descriptions of settings are the lab's own. If several settings in one request are invalid, the lab reports the first by name; Kafka may report any of them.",
    ),
    not_built(
        Area::Configuration,
        "A value that names a class must be one of Kafka's default classes: the lab does not support plugins.",
    ),
    choice(
        Area::Configuration,
        "A placeholder that a config provider cannot resolve, or that remains in a password or JAAS entry, is an error; Kafka uses its text as the value. A provider without a class, or with an unknown parameter, is an error too.",
    ),
    not_built(
        Area::Configuration,
        "Config providers are resolved only when a node or client starts, and not in dynamic broker configs.",
    ),
    choice(
        Area::Configuration,
        "A node does not start if an unknown key is a near miss for listeners, listener.security.protocol.map, authorizer.class.name or ssl.client.auth and that key is not set. Kafka ignores it.",
    ),
    not_built(
        Area::Configuration,
        "There is one logger, root. Its level is kept until the node stops and does not affect what is logged.",
    ),
    not_built(
        Area::Configuration,
        "Listeners cannot be changed at run time: the request is rejected. Kafka opens and closes them.",
    ),
    choice(
        Area::Configuration,
        "A node without the controller role may omit controller.listener.names, and server.properties is read as UTF-8, or as UTF-16 after a byte order mark. Kafka requires the key, and reads the file as ISO-8859-1. A listener on localhost binds both 127.0.0.1 and ::1, whereas Kafka binds only the first. On such a listener, an ACL or quota for either address covers both. That includes a listener on 0.0.0.0, and one on 127.0.0.1 in a local cluster.",
    ),
    not_built(
        Area::Configuration,
        "Client metrics subscriptions are stored and shown, but no metrics are requested from clients.",
    ),
    kafka_bug(
        Area::Configuration,
        "A request to alter broker configurations fails if its response would be too long to encode. Kafka never responds to it.",
    ),
    choice(
        Area::Configuration,
        "A client whose retry.backoff.ms is above retry.backoff.max.ms waits for retry.backoff.ms, whereas Java's waits for the maximum. In a scenario, both are at least 1.",
    ),
    choice(
        Area::Configuration,
        "With retries=0, kafka-console-producer and a simulated transactional producer stay idempotent. Java's producer turns idempotence off, as other simulated producers do, and then rejects a transactional.id.",
    ),
    choice(
        Area::Configuration,
        "A simulated broker reports a scenario's log.retention.hours, log.retention.minutes or log.roll.hours as log.retention.ms or log.roll.ms. Kafka reports the key that its file has.",
    ),
    choice(
        Area::Configuration,
        "A simulated producer blocks in send() only if buffer.memory or max.block.ms differs from its default. Otherwise it drops the records that do not fit, and waits for metadata until delivery.timeout.ms. With transaction=manual, its first call also runs initTransactions(), and a send outside a transaction begins one. A send in an error state fails once; Java's also buffers the record, and runs its callback again later.",
    ),
    choice(
        Area::Configuration,
        "A simulated client's metrics always have two samples, and produce-throttle-time-avg covers only Produce responses. Its consumer keeps fetching while it has buffered records, so records-lag-max uses a newer high watermark than Java's does.",
    ),
    choice(
        Area::Configuration,
        "With partitioner=consistent_random, a simulated producer hashes keys as librdkafka does, but places records without a key with Java's sticky partitioner.",
    ),
    not_built(
        Area::Missing,
        "Transaction versions before 2 in the lab's own clients. After a transaction times out, a client without transaction=manual continues with a new producer ID, whereas a Java application aborts, or creates a new producer if it tried to commit. External clients have full transaction support, except for two-phase commit (KIP-939).",
    ),
    not_built(
        Area::Missing,
        "Plug-ins for streams groups (KIP-1071): `sticky` is the only task assignor, and topology descriptions are not stored. Where Kafka's hash maps decide the assignor's ties or the order of a list, the lab uses the sorted order.",
    ),
    not_built(
        Area::Missing,
        "Plug-ins for tiered storage (KIP-405). The remote tier is a directory or an S3-compatible store, and its metadata is always in __remote_log_metadata.",
    ),
    not_built(
        Area::Missing,
        "Kerberos, delegation tokens, AWS IAM, and Java plug-ins. A node does not start if one of them concerns security, as a custom authorizer, callback handler or principal builder does. It only warns about metric.reporters.",
    ),
];

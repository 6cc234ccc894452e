// The names of KafkaJS 2.2.4, each with a short description. A test compares them with the library.

/** @typedef {Record<string, string>} Names */

const retry = 'Backoff and number of retries';
const connection = {
  retry,
  metadataMaxAge: 'Default 300000 ms',
  allowAutoTopicCreation: 'Default true',
  maxInFlightRequests: 'For each connection. Default: no limit',
};
const delivery = {
  acks: '-1 (all in-sync replicas, the default), 1 or 0',
  timeout: 'How long the broker waits for replicas. Default 30000 ms',
  compression: 'One of CompressionTypes',
};
const partitionOffset = { topic: 'The topic', partition: 'The partition', offset: 'The next offset to read, as a string' };

/** @type {Record<string, Names>} The properties that KafkaJS reads from an object, by the place that the object is passed to. */
export const OPTIONS = {
  'new Kafka()': {
    brokers: 'An array of host:port',
    clientId: 'The name in the brokers’ logs',
    connectionTimeout: 'Default 1000 ms',
    requestTimeout: 'Default 30000 ms',
    enforceRequestTimeout: 'Default true',
    retry,
    logLevel: 'One of logLevel. Default INFO',
    logCreator: 'Replaces the JSON logger',
    authenticationTimeout: 'For SASL',
    reauthenticationThreshold: 'For SASL',
    ssl: 'Not in the browser',
    sasl: 'Not in the browser',
    socketFactory: 'Not in the browser',
  },
  'producer()': {
    idempotent: 'Like enable.idempotence. Default false',
    transactionalId: 'Required for transaction()',
    transactionTimeout: 'Default 60000 ms',
    createPartitioner: 'One of Partitioners',
    ...connection,
  },
  'consumer()': {
    groupId: 'The consumer group',
    sessionTimeout: 'Default 30000 ms',
    rebalanceTimeout: 'Default 60000 ms',
    heartbeatInterval: 'Default 3000 ms',
    maxWaitTimeInMs: 'How long a fetch may wait. Default 5000 ms',
    minBytes: 'Default 1',
    maxBytes: 'Default 10 MiB',
    maxBytesPerPartition: 'Default 1 MiB',
    readUncommitted: 'Default false',
    partitionAssigners: 'Default: round robin',
    rackId: 'For fetching from a follower',
    ...connection,
  },
  'admin()': { retry },
  'send()': { topic: 'The topic', messages: 'An array of { key, value }', ...delivery },
  'sendBatch()': { topicMessages: 'An array of { topic, messages }', ...delivery },
  'subscribe()': {
    topics: 'An array of names',
    topic: 'One name',
    fromBeginning: 'Without a committed offset, start at the earliest. Default false',
  },
  'run()': {
    eachMessage: 'Called for each record',
    eachBatch: 'Called for each batch of a partition',
    autoCommit: 'Commit after each batch. Default true',
    autoCommitInterval: 'Also commit after this many ms',
    autoCommitThreshold: 'Also commit after this many records',
    eachBatchAutoResolve: 'Count a batch as processed when eachBatch returns. Default true',
    partitionsConsumedConcurrently: 'Default 1',
  },
  'seek()': partitionOffset,
  'commitOffsets()': { ...partitionOffset, metadata: 'A string to store with the offset' },
  'sendOffsets()': { consumerGroupId: 'The consumer’s group', topics: 'An array of { topic, partitions: [{ partition, offset }] }' },
  retry: {
    retries: 'Default 5',
    initialRetryTime: 'Default 300 ms',
    maxRetryTime: 'Default 30000 ms',
    multiplier: 'Default 2',
    factor: 'Jitter. Default 0.2',
    restartOnFailure: 'An async function that decides whether a consumer restarts',
  },
  topicMessages: { topic: 'The topic', messages: 'An array of { key, value }' },
  messages: {
    key: 'Selects the partition',
    value: 'A string, a Buffer or null',
    headers: 'An object',
    partition: 'Overrides the partitioner',
    timestamp: 'In ms, as a string',
  },
};

const client = {
  connect: 'Connects to the cluster',
  disconnect: 'Closes the connections',
  on: 'Listens to one of events',
  events: 'The names for on()',
  logger: 'Returns the logger',
};
const sending = { send: 'Resolves when the broker has acknowledged the records', sendBatch: 'Sends to several topics' };
const handler = { heartbeat: 'Sends a heartbeat if one is due', pause: 'Pauses this partition, and returns a function that resumes it' };

/** @type {(names: string) => Names} */
const plain = (names) => Object.fromEntries(names.split(/\s+/).map((name) => [name, '']));

/** @type {Record<string, Names>} The members of each kind of object. */
export const MEMBERS = {
  kafkajs: plain('Kafka Partitioners CompressionTypes logLevel PartitionAssigners'),
  Partitioners: plain('DefaultPartitioner JavaCompatiblePartitioner LegacyPartitioner'),
  CompressionTypes: plain('None GZIP Snappy LZ4 ZSTD'),
  logLevel: plain('NOTHING ERROR WARN INFO DEBUG'),
  kafka: { producer: 'Creates a producer', consumer: 'Creates a consumer', admin: 'Creates an admin client', logger: client.logger },
  producer: { ...sending, transaction: 'Begins a transaction', isIdempotent: '', ...client },
  transaction: {
    ...sending,
    sendOffsets: 'Adds a consumer’s offsets to the transaction',
    commit: 'Commits the transaction',
    abort: 'Aborts the transaction',
    isActive: '',
  },
  consumer: {
    subscribe: 'Adds topics, before run()',
    run: 'Joins the group, and starts to call a handler',
    commitOffsets: 'Commits [{ topic, partition, offset }]',
    seek: 'Changes the position in a partition',
    stop: 'Finishes the current record, and leaves the group',
    ...plain('pause paused resume describeGroup'),
    ...client,
    disconnect: 'Stops, and closes the connections',
  },
  admin: {
    ...plain(`listTopics createTopics deleteTopics createPartitions fetchTopicMetadata describeCluster fetchOffsets
      fetchTopicOffsets fetchTopicOffsetsByTimestamp setOffsets resetOffsets describeConfigs alterConfigs listGroups
      describeGroups deleteGroups describeAcls deleteAcls createAcls deleteTopicRecords alterPartitionReassignments
      listPartitionReassignments`),
    ...client,
  },
  'consumer.events': plain(`HEARTBEAT COMMIT_OFFSETS GROUP_JOIN FETCH FETCH_START START_BATCH_PROCESS END_BATCH_PROCESS CONNECT
    DISCONNECT STOP CRASH REBALANCING RECEIVED_UNSUBSCRIBED_TOPICS REQUEST REQUEST_TIMEOUT REQUEST_QUEUE_SIZE`),
  eachMessage: { topic: 'The topic', partition: 'The partition', message: 'The record', ...handler },
  eachBatch: {
    batch: 'The records of one partition',
    resolveOffset: 'Marks a record as processed',
    ...plain('commitOffsetsIfNecessary uncommittedOffsets isRunning isStale'),
    ...handler,
  },
  message: { key: 'A Buffer or null', value: 'A Buffer or null', offset: 'A string', timestamp: 'A string', headers: 'An object of Buffers' },
  batch: plain('topic partition messages highWatermark firstOffset lastOffset offsetLag isEmpty'),
  process: plain('env exit exitCode on once stdin stdout stderr argv pid kill nextTick hrtime uptime'),
  'process.env': {
    KAFKA_BOOTSTRAP_SERVERS: 'The brokers, separated by commas',
    KAFKA_LAB_EFFECT_URL: 'The endpoint, if the task has one',
    KAFKA_LAB_INSTANCE: 'The number of this instance',
  },
};

/** The options whose value is only tested for truth, so that any string but '' enables them. */
export const BOOLEANS = new Set(
  'idempotent allowAutoTopicCreation enforceRequestTimeout readUncommitted fromBeginning autoCommit eachBatchAutoResolve'.split(' '),
);

const BATCHING = 'KafkaJS has no send buffer: each `send()` is one batch. Put several records into its `messages`.';
const BYTES = 'KafkaJS has no serializers. It sends strings and Buffers, and a consumer receives Buffers.';
const ACKS = 'Write `acks: -1` in `send()`, which means all in-sync replicas and is the default.';
const BROKERS = 'Write `brokers: [...]` in `new Kafka()`.';

/** @type {Names} What to write for the settings of the Java client, librdkafka and Confluent's JavaScript client. */
export const FOREIGN_OPTIONS = {
  'bootstrap.servers': BROKERS,
  'metadata.broker.list': BROKERS,
  acks: ACKS,
  'request.required.acks': ACKS,
  'enable.idempotence': 'Write `idempotent: true` in `producer()`.',
  'max.in.flight.requests.per.connection': 'Write `maxInFlightRequests` in `producer()`.',
  retries: 'Write `retry: { retries: … }` in `producer()` or `consumer()`.',
  'message.send.max.retries': 'Write `retry: { retries: … }` in `producer()`.',
  'retry.backoff.ms': 'Write `retry: { initialRetryTime: … }` in `producer()` or `consumer()`.',
  'delivery.timeout.ms': 'KafkaJS limits the number of retries instead. Write `retry: { retries: … }` in `producer()`.',
  'message.timeout.ms': 'KafkaJS limits the number of retries instead. Write `retry: { retries: … }` in `producer()`.',
  'compression.type': 'Write `compression: CompressionTypes.GZIP` in `send()`.',
  'linger.ms': BATCHING,
  'batch.size': BATCHING,
  'key.serializer': BYTES,
  'value.serializer': BYTES,
  'key.deserializer': BYTES,
  'value.deserializer': BYTES,
  'auto.offset.reset': 'Write `fromBeginning` in `subscribe()`: `true` for earliest, or `false` for latest.',
  'enable.auto.commit': 'Write `autoCommit` in `run()`.',
  'enable.auto.offset.store': 'Write `eachBatchAutoResolve: false` in `run()`, and call `resolveOffset()` in `eachBatch`.',
  'isolation.level': 'Write `readUncommitted` in `consumer()`. Its default, `false`, is read_committed.',
  'fetch.max.wait.ms': 'Write `maxWaitTimeInMs` in `consumer()`.',
  'fetch.min.bytes': 'Write `minBytes` in `consumer()`.',
  'max.poll.interval.ms': 'KafkaJS sends no heartbeats during a handler. Raise `sessionTimeout` in `consumer()`, or call `heartbeat()`.',
  'max.poll.records': 'KafkaJS limits a fetch by size. Write `maxBytesPerPartition` in `consumer()`.',
  'group.instance.id': 'KafkaJS has no static membership.',
  'group.protocol': 'KafkaJS has only the classic group protocol.',
  'group.id': 'Write `groupId` in `consumer()`, or `consumerGroupId` in `sendOffsets()`.',
  kafkaJS: 'That block belongs to Confluent’s client. Write its options directly in this object.',
};

const TRANSACTION = 'Write `const transaction = await producer.transaction()`, and use its `send()`, `commit()` and `abort()`.';
const COMMIT = 'Write `await consumer.commitOffsets([{ topic, partition, offset }])`.';

/** @type {Record<string, Names>} What to write for the methods of other clients. */
export const FOREIGN_METHODS = {
  producer: {
    flush: 'Await the promise of each `send()` instead.',
    produce: 'Write `await producer.send({ topic, messages })`.',
    close: 'Write `await producer.disconnect()`.',
    initTransactions: TRANSACTION,
    beginTransaction: TRANSACTION,
    commitTransaction: TRANSACTION,
    abortTransaction: TRANSACTION,
    sendOffsetsToTransaction: 'Call `sendOffsets()` on the result of `producer.transaction()`.',
  },
  consumer: {
    close: 'Write `await consumer.disconnect()`.',
    wakeup: 'Write `await consumer.disconnect()`.',
    poll: 'Pass a handler to `consumer.run({ eachMessage })`.',
    commit: COMMIT,
    commitSync: COMMIT,
    commitAsync: COMMIT,
  },
};

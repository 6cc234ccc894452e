// Sends the records of each key as one batch with KafkaJS's idempotent producer.
const readline = require('readline');
const { Kafka, Partitioners, logLevel } = require('kafkajs');

const kafka = new Kafka({
  brokers: (process.env.KAFKA_BOOTSTRAP_SERVERS ?? '').split(','),
  logLevel: logLevel.WARN,
});

/** @returns {Promise<void>} */
async function main() {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    idempotent: true,
    maxInFlightRequests: 1,
    retry: { retries: Number.MAX_SAFE_INTEGER, maxRetryTime: 1000 },
  });
  await producer.connect();

  /** @type {Map<string, import('kafkajs').Message[]>} */
  const batches = new Map();
  async function sendBatches() {
    for (const messages of batches.values()) {
      await producer.send({ topic: 'orders', acks: -1, messages });
    }
    batches.clear();
  }

  let count = 0;
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [key, value] = line.split(' ');
    const messages = batches.get(key) ?? [];
    messages.push({ key, value });
    batches.set(key, messages);
    count += 1;
    if (count % 10000 === 0) await sendBatches();
  }
  await sendBatches();

  await producer.disconnect();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

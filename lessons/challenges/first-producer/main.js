// Writes each line `KEY VALUE` of standard input to `orders`.
const readline = require('readline');
const { setTimeout: sleep } = require('timers/promises');
const { Kafka, Partitioners } = require('kafkajs');

const servers = String(process.env.KAFKA_BOOTSTRAP_SERVERS);
const kafka = new Kafka({ brokers: servers.split(',') });
const producer = kafka.producer({
  createPartitioner: Partitioners.DefaultPartitioner,
});

/** @returns {Promise<void>} */
async function main() {
  await producer.connect();

  const input = process.stdin;
  const lines = readline.createInterface({ input });
  for await (const line of lines) {
    const [key, value] = line.split(' ');
    const messages = [{ key, value }];
    producer.send({ topic: 'orders', messages });
  }

  // Give the producer a moment.
  await sleep(2000);
  process.exit(0);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

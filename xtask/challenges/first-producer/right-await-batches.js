// Awaits one send for every 1,000 records.
const readline = require('readline');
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
  let messages = [];
  for await (const line of readline.createInterface({ input })) {
    const [key, value] = line.split(' ');
    messages.push({ key, value });
    if (messages.length === 1000) {
      await producer.send({ topic: 'orders', messages });
      messages = [];
    }
  }
  await producer.send({ topic: 'orders', messages });
  await producer.disconnect();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

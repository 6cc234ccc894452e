// Disconnects on SIGTERM, which waits for the current record, commits and leaves the group.
const { Kafka } = require('kafkajs');

const servers = String(process.env.KAFKA_BOOTSTRAP_SERVERS);
const kafka = new Kafka({ brokers: servers.split(',') });
const consumer = kafka.consumer({ groupId: 'shipping' });

/** @param {string} body */
async function ship(body) {
  const url = String(process.env.KAFKA_LAB_EFFECT_URL);
  const response = await fetch(url, { method: 'POST', body });
  if (!response.ok) throw new Error(`status ${response.status}`);
}

/** @returns {Promise<void>} */
async function main() {
  process.once('SIGTERM', () => consumer.disconnect());
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      await ship(String(message.value));
    },
  });
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

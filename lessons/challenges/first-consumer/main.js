// Reads orders, and sends each one to the shipping service.
const { Kafka } = require('kafkajs');

const servers = String(process.env.KAFKA_BOOTSTRAP_SERVERS);
const kafka = new Kafka({ brokers: servers.split(',') });
const consumer = kafka.consumer({ groupId: 'shipping' });

/** @param {string} body */
async function ship(body) {
  const url = String(process.env.KAFKA_LAB_EFFECT_URL);
  const response = await fetch(url, { method: 'POST', body });
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
}

/** @returns {Promise<void>} */
async function main() {
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'] });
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

// Reads orders, and sends each one to the shipping service.

const { Kafka } = require('kafkajs');

const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(',') });
const consumer = kafka.consumer({ groupId: 'shipping' });

/** @param {string} order */
async function ship(order) {
  const response = await fetch(String(process.env.KAFKA_LAB_EFFECT_URL), { method: 'POST', body: order });
  if (response.status !== 200) throw new Error(`the endpoint responded with status ${response.status}`);
}

async function main() {
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });

  // The shipping service can be slow, so orders wait for it in a queue.
  let queue = Promise.resolve();
  await consumer.run({
    eachMessage: async ({ message }) => {
      queue = queue.then(() => ship(String(message.value)));
    },
  });
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

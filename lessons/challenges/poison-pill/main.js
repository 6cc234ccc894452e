// Reads orders as JSON, and sends each one to the shipping service.

const { Kafka } = require('kafkajs');

const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(',') });
const consumer = kafka.consumer({ groupId: 'shipping' });

/** @param {Buffer} order */
async function ship(order) {
  const response = await fetch(String(process.env.KAFKA_LAB_EFFECT_URL), { method: 'POST', body: order });
  if (!response.ok) throw new Error(`the endpoint responded with status ${response.status}`);
}

async function main() {
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const value = message.value ?? Buffer.alloc(0);
      console.log(`Shipping ${JSON.parse(value.toString()).order}`);
      await ship(value);
    },
  });
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

// Awaits the POST in eachMessage, so KafkaJS resolves the offset only afterwards.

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

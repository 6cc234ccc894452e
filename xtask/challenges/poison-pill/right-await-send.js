// Awaits the dead letter in eachMessage, so KafkaJS resolves the offset only after the acknowledgement.

const { Kafka } = require('kafkajs');

const kafka = new Kafka({ brokers: String(process.env.KAFKA_BOOTSTRAP_SERVERS).split(',') });
const consumer = kafka.consumer({ groupId: 'shipping' });
const producer = kafka.producer();
consumer.on(consumer.events.CRASH, () => process.exit(1));

/** @param {Buffer} order */
async function ship(order) {
  const response = await fetch(String(process.env.KAFKA_LAB_EFFECT_URL), { method: 'POST', body: order });
  if (!response.ok) throw new Error(`the endpoint responded with status ${response.status}`);
}

/** @returns {Promise<void>} */
async function main() {
  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const value = message.value ?? Buffer.alloc(0);
      try {
        JSON.parse(value.toString());
      } catch {
        await producer.send({ topic: 'orders.dlt', messages: [{ key: message.key, value: message.value }] });
        return;
      }
      await ship(value);
    },
  });
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

// Run with: kafka-lab dev --port 0 --topic orders:3 -- mvn test
class OrdersTest {
  private static final String SERVERS = System.getenv("KAFKA_BOOTSTRAP_SERVERS");

  @Test
  void aCommittedOrderReachesTheBillingGroup() {
    Map<String, Object> producerConfig = Map.of("bootstrap.servers", SERVERS, "transactional.id", "checkout");
    try (var producer = new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "ana", "coffee"));
      producer.commitTransaction();
    }

    Map<String, Object> consumerConfig = Map.of(
        "bootstrap.servers", SERVERS,
        "group.id", "billing",
        "auto.offset.reset", "earliest",
        "isolation.level", "read_committed");
    try (var consumer = new KafkaConsumer<>(consumerConfig, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      assertEquals("coffee", consumer.poll(Duration.ofSeconds(30)).iterator().next().value());
    }
  }
}

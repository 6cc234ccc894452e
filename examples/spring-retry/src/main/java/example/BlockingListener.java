package example;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

/** Blocking retries: the partition waits while {@code DefaultErrorHandler} retries, so each key keeps its order. */
@Component
class BlockingListener {
  private final Orders orders;

  BlockingListener(Orders orders) {
    this.orders = orders;
  }

  @KafkaListener(topics = "billing", groupId = "billing")
  void onOrder(ConsumerRecord<String, String> record) {
    orders.process("billing", record);
  }

  @KafkaListener(topics = "billing-dlt", groupId = "billing-dlt")
  void onDeadLetter(ConsumerRecord<String, String> record) {
    orders.reportDeadLetter(record);
  }
}

package example;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.stereotype.Component;

/** Non-blocking retries: a failed record moves to a retry topic, so a later record with its key can overtake it. */
@Component
class RetryTopicListener {
  private final Orders orders;

  RetryTopicListener(Orders orders) {
    this.orders = orders;
  }

  @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 1000, multiplier = 2))
  @KafkaListener(topics = "shipping", groupId = "shipping")
  void onOrder(ConsumerRecord<String, String> record) {
    orders.process("shipping", record);
  }

  @DltHandler
  void onDeadLetter(ConsumerRecord<String, String> record) {
    orders.reportDeadLetter(record);
  }
}

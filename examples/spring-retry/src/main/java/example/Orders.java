package example;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.springframework.stereotype.Service;

/** The business logic, with two injected faults: "created" fails twice, and "corrupt" always fails. */
@Service
class Orders {
  private final Map<String, Integer> attempts = new ConcurrentHashMap<>();
  private final Semaphore finished = new Semaphore(0);

  void process(String service, ConsumerRecord<String, String> record) {
    String event = record.key() + " " + record.value();
    int attempt = attempts.merge(service + " " + event, 1, Integer::sum);
    boolean fails = "corrupt".equals(record.value()) || ("created".equals(record.value()) && attempt < 3);
    System.out.printf("%s: %s %s on attempt %d%n", record.topic(), event, fails ? "failed" : "processed", attempt);
    if (fails) {
      throw new IllegalStateException("cannot process " + event);
    }
    finished.release();
  }

  void reportDeadLetter(ConsumerRecord<String, String> record) {
    var report = new StringBuilder(record.topic() + ": " + record.key() + " " + record.value() + " is a dead letter");
    for (Header header : record.headers()) {
      report.append("\n  ").append(header.key()).append(" = ").append(decode(header));
    }
    System.out.println(report);
    finished.release();
  }

  /** Waits until this many more records have been processed or have reached a dead-letter topic. */
  void awaitFinished(int records) throws InterruptedException, TimeoutException {
    if (!finished.tryAcquire(records, 90, TimeUnit.SECONDS)) {
      throw new TimeoutException("the listeners did not finish " + records + " records within 90 s");
    }
  }

  /** Decodes a header. Spring writes numbers as big-endian bytes, and a stack trace is cut to its first line. */
  private static String decode(Header header) {
    if (header.key().matches(".*-(partition|offset|timestamp|attempts)")) {
      return new BigInteger(header.value()).toString();
    }
    return new String(header.value(), StandardCharsets.UTF_8).lines().findFirst().orElse("");
  }
}

package example;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Counts clicks in tumbling windows with a grace period, and prints each click and each update of a count. */
public final class LateClicks {
  private record Click(String user, int second) {}

  private static final String SERVERS = System.getenv().getOrDefault("KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:9092");
  private static final TimeWindows WINDOWS = TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), Duration.ofSeconds(5));
  // The click from second 9 arrives within the grace period. The one from second 3 arrives after it.
  private static final List<Click> CLICKS = List.of(
      new Click("ana", 2), new Click("ana", 12), new Click("ana", 9), new Click("bob", 15), new Click("ana", 3));

  private LateClicks() {}

  static Topology topology(String topic, Runnable onClick) {
    var builder = new StreamsBuilder();
    builder.stream(topic, Consumed.with(Serdes.String(), Serdes.String()))
        .peek((user, second) -> {
          System.out.println("click by " + user + " from second " + second);
          onClick.run();
        })
        .groupByKey()
        .windowedBy(WINDOWS)
        .count()
        .toStream()
        .foreach((key, count) -> System.out.printf(
            "  %s in [%d, %d) = %d%n", key.key(), key.window().start() / 1000, key.window().end() / 1000, count));
    return builder.build();
  }

  public static void main(String[] args) throws Exception {
    // Each run has its own topic and application, because an earlier run has already closed the first window.
    String name = "clicks-" + System.currentTimeMillis();
    sendClicks(name);
    var clicks = new CountDownLatch(CLICKS.size());
    // Closing waits for the last click to be processed.
    try (var streams = new KafkaStreams(topology(name, clicks::countDown), config(name))) {
      streams.start();
      if (!clicks.await(90, TimeUnit.SECONDS)) {
        throw new TimeoutException("the clicks were not read within 90 s; the application is " + streams.state());
      }
    }
  }

  private static Properties config(String applicationId) throws Exception {
    var config = new Properties();
    config.put(StreamsConfig.APPLICATION_ID_CONFIG, applicationId);
    config.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, SERVERS);
    // Without the cache, Streams emits every update instead of the latest count of each window at a commit.
    config.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    config.put(StreamsConfig.STATE_DIR_CONFIG, Files.createTempDirectory(Path.of("target"), "state").toString());
    return config;
  }

  private static void sendClicks(String topic) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", SERVERS);
    try (var admin = Admin.create(config);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      // The timestamps are in 1970, so time-based retention would delete the records at its next check.
      var newTopic = new NewTopic(topic, 1, (short) -1).configs(Map.of("retention.ms", "-1"));
      admin.createTopics(List.of(newTopic)).all().get();
      for (Click click : CLICKS) {
        long timestamp = click.second() * 1000L;
        producer.send(new ProducerRecord<>(topic, 0, timestamp, click.user(), String.valueOf(click.second()))).get();
      }
    }
  }
}

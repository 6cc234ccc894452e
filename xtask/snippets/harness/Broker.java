package harness;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;

/** The topics that all runs share, and the broker's view of a group's progress. */
final class Broker {
    static final int PARTITIONS = 2;
    static final int RECORDS_PER_PARTITION = 5;
    /** Receives every record that a program sends, except the one that must fail. */
    static final String OUTPUT = "output";
    /** Rejects every record with {@code MESSAGE_TOO_LARGE}, which the producer learns only after send() returns. */
    static final String REJECTING = "rejecting";

    final String address;
    final Admin admin;
    private final Map<String, String> inputs = new HashMap<>();

    Broker(String address) throws ExecutionException, InterruptedException {
        this.address = address;
        admin = Admin.create(properties());
        admin.createTopics(List.of(topic(OUTPUT), topic(REJECTING).configs(Map.of("max.message.bytes", "1")))).all().get();
    }

    /** The key and the {@code id} header of an input record. */
    static String id(int partition, long offset) {
        return "offset " + offset + " of partition " + partition;
    }

    /** Whether the input record with this ID is the last of its partition. */
    static boolean isLast(String id) {
        return IntStream.range(0, PARTITIONS).anyMatch(partition -> id.equals(id(partition, RECORDS_PER_PARTITION - 1)));
    }

    /** Returns a topic whose records all have this value, and creates it on first use. */
    synchronized String input(String value) throws ExecutionException, InterruptedException {
        if (inputs.containsKey(value)) return inputs.get(value);
        String name = "input" + inputs.size();
        admin.createTopics(List.of(topic(name))).all().get();
        var text = new StringSerializer();
        try (var producer = new org.apache.kafka.clients.producer.KafkaProducer<>(properties(), text, text)) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                for (int offset = 0; offset < RECORDS_PER_PARTITION; offset++) {
                    var record = new ProducerRecord<>(name, partition, id(partition, offset), value);
                    record.headers().add("id", record.key().getBytes(StandardCharsets.UTF_8));
                    producer.send(record).get();
                }
            }
        }
        inputs.put(value, name);
        return name;
    }

    /** Returns the IDs of the records below a consumer group's committed offsets. */
    List<String> committed(String group) {
        List<String> ids = new ArrayList<>();
        await(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata()).forEach((partition, next) -> {
            for (long offset = 0; offset < next.offset(); offset++) ids.add(id(partition.partition(), offset));
        });
        return ids;
    }

    /** Counts the records that a share group will not receive again, from its lag (KIP-1226). */
    long completed(String shareGroup) {
        var result = admin.listShareGroupOffsets(Map.of(shareGroup, new ListShareGroupOffsetsSpec()));
        return await(result.partitionsToOffsetInfo(shareGroup)).values().stream().filter(Objects::nonNull)
            .flatMap(info -> info.lag().stream()).mapToLong(lag -> RECORDS_PER_PARTITION - lag).sum();
    }

    /** Makes a share group start at the oldest record, which is a setting of the group and not of its members. */
    void startShareGroupAtEarliest(String group) throws ExecutionException, InterruptedException {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        var entry = new ConfigEntry("share.auto.offset.reset", "earliest");
        admin.incrementalAlterConfigs(Map.of(resource, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
            .all().get();
        // The controller responds before the broker has applied the change.
        while (!admin.describeConfigs(List.of(resource)).all().get().get(resource).get(entry.name()).value()
            .equals(entry.value())) Thread.sleep(10);
    }

    private Properties properties() {
        var properties = new Properties();
        properties.put("bootstrap.servers", address);
        return properties;
    }

    private static <T> T await(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, PARTITIONS, (short) 1);
    }
}

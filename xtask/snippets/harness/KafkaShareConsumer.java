package harness;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/** Kafka's share consumer, subscribed to the run's input topic and woken up when that has been read. */
public final class KafkaShareConsumer<K, V> extends org.apache.kafka.clients.consumer.KafkaShareConsumer<K, V> {
    private final Run run = Run.CURRENT.get();

    public KafkaShareConsumer(Properties properties) throws ExecutionException, InterruptedException {
        super(supported(properties));
        run.isShareGroup = true;
        run.consumers.add(this);
        run.broker.startShareGroupAtEarliest(run.group);
    }

    @Override
    public void subscribe(Collection<String> topics) {
        super.subscribe(List.of(run.input));
    }

    /** Waits for records, so that a snippet that polls only once is tested too. */
    @Override
    public ConsumerRecords<K, V> poll(Duration timeout) {
        run.polls++;
        if (run.delivered.size() == Broker.PARTITIONS * Broker.RECORDS_PER_PARTITION) wakeup();
        ConsumerRecords<K, V> records;
        do {
            records = run.deliver(super.poll(timeout));
        } while (records.isEmpty());
        return records;
    }

    /** Removes the settings of {@link Scope} that a share consumer rejects. */
    private static Properties supported(Properties given) {
        var properties = Run.CURRENT.get().isolate(given);
        List.of("auto.offset.reset", "group.protocol").forEach(properties::remove);
        return properties;
    }
}

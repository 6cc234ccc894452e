// The Java consumers of ../java_groups.rs. Arguments: `share`, `reject` or `consumer`, then the bootstrap servers.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Groups {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = new HashMap<>();
        config.put("bootstrap.servers", args[1]);
        config.put("key.deserializer", StringDeserializer.class);
        config.put("value.deserializer", StringDeserializer.class);
        if (args[0].equals("share")) {
            share(config, AcknowledgeType.ACCEPT, 100);
        } else if (args[0].equals("reject")) {
            share(config, AcknowledgeType.REJECT, Integer.MAX_VALUE);
        } else {
            consume(config);
        }
    }

    // Acknowledges records with `outcome` until it is killed. After every `holdAfter` records, it holds one poll's records
    // until it reads a line from standard input, and then releases them unprocessed.
    static void share(Map<String, Object> config, AcknowledgeType outcome, int holdAfter) throws Exception {
        config.put("group.id", "workers");
        config.put("share.acknowledgement.mode", "explicit");
        config.put("share.acquire.mode", "record_limit");
        config.put("max.poll.records", 10);
        var input = new BufferedReader(new InputStreamReader(System.in));
        var consumer = new KafkaShareConsumer<String, String>(config);
        consumer.subscribe(List.of("jobs"));
        int sinceHold = 0;
        while (true) {
            var records = consumer.poll(Duration.ofMillis(200));
            if (records.isEmpty()) {
                continue;
            }
            if (sinceHold >= holdAfter) {
                sinceHold = 0;
                System.out.println("holding");
                input.readLine();
                records.forEach(record -> consumer.acknowledge(record, AcknowledgeType.RELEASE));
                continue;
            }
            sinceHold += records.count();
            for (var record : records) {
                System.out.println("processed " + record.value());
                consumer.acknowledge(record, outcome);
            }
            var results = consumer.commitSync(Duration.ofSeconds(20));
            if (!results.isEmpty() && results.values().stream().allMatch(error -> error.isEmpty())) {
                records.forEach(record -> System.out.println("acknowledged " + record.value()));
            }
        }
    }

    // Joins a consumer group (KIP-848) by pattern, commits the offsets of one poll, and leaves.
    static void consume(Map<String, Object> config) {
        config.put("group.id", "billing");
        config.put("group.protocol", "consumer");
        config.put("auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<String, String>(config)) {
            consumer.subscribe(new SubscriptionPattern("jo.*"));
            while (consumer.poll(Duration.ofMillis(200)).isEmpty()) {
                // The assignment arrives with a later heartbeat.
            }
            consumer.commitSync();
        }
    }
}

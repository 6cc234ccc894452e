// Sends the dead letters of a poll asynchronously, and waits for all of them before it commits.
// Uses the consumer group protocol.

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

class Main {
    private static final URI ENDPOINT = URI.create(System.getenv("KAFKA_LAB_EFFECT_URL"));
    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Pattern ORDER = Pattern.compile("\\{\"order\":\"([^\"]+)\",\"quantity\":\\d+}");

    public static void main(String[] args) throws Exception {
        var config = new Properties();
        config.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        config.put("group.id", "shipping");
        config.put("auto.offset.reset", "earliest");
        config.put("group.protocol", "consumer");
        config.put("enable.auto.commit", "false");
        var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of("orders"));
        Map<String, Object> servers = Map.of("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        var producer = new KafkaProducer<>(servers, new ByteArraySerializer(), new ByteArraySerializer());

        while (true) {
            var records = consumer.poll(Duration.ofSeconds(1));
            var sends = new ArrayList<Future<?>>();
            for (var record : records) {
                try {
                    parseOrderId(record.value());
                } catch (IllegalArgumentException e) {
                    sends.add(producer.send(new ProducerRecord<>("orders.dlt", record.key(), record.value())));
                    continue;
                }
                ship(record.value());
            }
            for (var send : sends) {
                send.get();
            }
            if (!records.isEmpty()) {
                consumer.commitSync();
            }
        }
    }

    /** Returns the order's ID. A real application would use a JSON library. */
    private static String parseOrderId(byte[] value) {
        var json = value == null ? "" : new String(value, StandardCharsets.UTF_8);
        var matcher = ORDER.matcher(json);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not a valid order: " + json);
        }
        return matcher.group(1);
    }

    private static void ship(byte[] order) {
        var request = HttpRequest.newBuilder(ENDPOINT).POST(HttpRequest.BodyPublishers.ofByteArray(order)).build();
        try {
            int status = HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
            if (status != 200) {
                throw new IOException("the endpoint responded with status " + status);
            }
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException("the POST to " + ENDPOINT + " failed", e);
        }
    }
}

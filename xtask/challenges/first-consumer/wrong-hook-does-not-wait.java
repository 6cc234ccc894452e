// Calls wakeup() from a shutdown hook that returns immediately, so the JVM halts before close().
// Fails: restart-in-batch no-leave

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;

class Main {
    private static final URI ENDPOINT = URI.create(System.getenv("KAFKA_LAB_EFFECT_URL"));
    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public static void main(String[] args) {
        var config = new Properties();
        config.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        config.put("group.id", "shipping");
        config.put("auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));

        Runtime.getRuntime().addShutdownHook(new Thread(consumer::wakeup));

        try {
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    ship(record.value());
                }
            }
        } catch (WakeupException e) {
            consumer.close();
        }
    }

    private static void ship(String order) {
        var request = HttpRequest.newBuilder(ENDPOINT).POST(HttpRequest.BodyPublishers.ofString(order)).build();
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

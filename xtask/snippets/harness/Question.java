package harness;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;

/** The further names that the {@code code} of a question may use. */
public abstract class Question extends Scope<Question.Order> {
    public record Order(String customer) {}

    public record Event(String customer, String text) {}

    public record Payment(String customer, String toJson) {}

    /** Puts the record's ID in the order, so that {@link #chargeCard} can identify the record. */
    public static final class OrderDeserializer implements Deserializer<Order> {
        @Override
        public Order deserialize(String topic, Headers headers, byte[] data) {
            return deserialize(topic, headers.lastHeader("id").value());
        }

        @Override
        public Order deserialize(String topic, byte[] id) {
            return new Order(new String(id, StandardCharsets.UTF_8));
        }
    }

    protected final List<Event> events = List.of(new Event("ana", "created"), new Event("bob", "paid"));
    protected final Properties config = props;
    protected boolean running = true;

    protected Question() {
        props.put("value.deserializer", OrderDeserializer.class);
    }

    protected final void charge(ConsumerRecord<String, Order> order) {
        run.process(order.key());
    }

    protected final void pack(ConsumerRecord<String, Order> order) {
        run.process(order.key());
    }

    protected final void bill(ConsumerRecord<String, String> order) {
        run.process(order.key());
    }

    protected final void chargeCard(Order order) {
        run.process(order.customer());
    }

    protected final void readToTheEnd(org.apache.kafka.clients.consumer.KafkaConsumer<String, String> reader) {
        while (running) reader.poll(timeout).forEach(this::bill);
    }
}

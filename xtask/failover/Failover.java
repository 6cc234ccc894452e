// The client side of measure.sh: fills a cluster with partitions, kills its active controller, and times the failover.

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;

public class Failover {
    static final int PARTITIONS_PER_TOPIC = 100;
    static final Duration PATIENCE = Duration.ofMinutes(10);
    static final Duration SETTLE = Duration.ofSeconds(10);

    /** Arguments: `ports COUNT`, or `zookeeper|kraft PARTITIONS DIRECTORY BOOTSTRAP`. */
    public static void main(String[] args) throws Exception {
        int count = Integer.parseInt(args[1]);
        if (args[0].equals("ports")) {
            printFreePorts(count);
            return;
        }
        // Short backoffs keep the client's own waiting out of the result.
        Map<String, Object> config = Map.of("bootstrap.servers", args[3], "retry.backoff.ms", 50, "retry.backoff.max.ms", 50,
            "reconnect.backoff.max.ms", 50);
        try (Admin admin = Admin.create(config)) {
            await("three brokers", () -> admin.describeCluster().nodes().get().size() == 3);
            fill(admin, count);
            Thread.sleep(SETTLE.toMillis());
            measure(admin, args[0], count, Path.of(args[2]));
        }
    }

    static void printFreePorts(int count) throws Exception {
        // All stay open until the process exits, so that they are distinct.
        List<ServerSocket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        sockets.forEach(socket -> System.out.print(socket.getLocalPort() + " "));
    }

    /** Creates the partitions, and waits until the leader of each one responds. */
    static void fill(Admin admin, int partitions) throws Exception {
        for (int created = 0; created < partitions; created += PARTITIONS_PER_TOPIC) {
            NewTopic topic = new NewTopic("topic-" + created, Math.min(PARTITIONS_PER_TOPIC, partitions - created), (short) 3);
            await(topic.name(), () -> create(admin, topic));
            Map<TopicPartition, OffsetSpec> all = new HashMap<>();
            for (int i = 0; i < topic.numPartitions(); i++) all.put(new TopicPartition(topic.name(), i), OffsetSpec.latest());
            await("the leaders of " + topic.name(), () -> admin.listOffsets(all).all().get() != null);
        }
    }

    static void measure(Admin admin, String mode, int partitions, Path directory) throws Exception {
        boolean isKraft = mode.equals("kraft");
        // In KRaft mode, describeCluster names a random broker as the controller.
        int controller = isKraft
            ? admin.describeMetadataQuorum().quorumInfo().get().leaderId()
            : admin.describeCluster().controller().get().id();
        long pid = Long.parseLong(Files.readString(directory.resolve("node" + controller + ".pid")).trim());
        NewTopic probe = new NewTopic("probe", Map.of(0, List.of(controller % 3 + 1)));

        Instant killed = Instant.now();
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();
        await("a new controller", () -> create(admin, probe));
        Instant usable = Instant.now();

        Instant elected = logged(directory, killed, isKraft ? "Completed transition to Leader" : "successfully elected as the controller");
        Instant ready = logged(directory, killed, isKraft ? "Performing controller activation" : "Ready to serve as the new controller");
        System.out.printf("%-10s %10d %10d %10d %10d%n", mode, partitions, Duration.between(killed, elected).toMillis(),
            Duration.between(elected, ready).toMillis(), Duration.between(killed, usable).toMillis());
    }

    static boolean create(Admin admin, NewTopic topic) throws Exception {
        try {
            admin.createTopics(List.of(topic)).all().get();
        } catch (ExecutionException e) {
            // An earlier attempt may have succeeded without a response.
            if (!(e.getCause() instanceof TopicExistsException)) throw e;
        }
        return true;
    }

    /** The time of the first line with this text that any node logged after `since`. */
    static Instant logged(Path directory, Instant since, String text) throws Exception {
        List<Instant> times = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            try (var lines = Files.lines(directory.resolve("node" + node + ".log"))) {
                lines.filter(line -> line.contains(text)).forEach(line -> times.add(Instant.parse(line.split(" ", 2)[0])));
            }
        }
        return times.stream().filter(since::isBefore).min(Instant::compareTo)
            .orElseThrow(() -> new IllegalStateException("no node logged \"" + text + "\" after the kill"));
    }

    static void await(String what, Callable<Boolean> condition) throws Exception {
        Instant deadline = Instant.now().plus(PATIENCE);
        ExecutionException lastError = null;
        while (Instant.now().isBefore(deadline)) {
            try {
                if (condition.call()) return;
            } catch (ExecutionException e) {
                lastError = e;
            }
            Thread.sleep(50);
        }
        throw new IllegalStateException("timed out waiting for " + what, lastError);
    }
}

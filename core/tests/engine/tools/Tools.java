import java.io.*;
import java.lang.reflect.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.common.utils.internals.Exit;

/** Gives the commands of a file to Kafka's own tools, all in one process, and prints what each says, `====` between them. */
public class Tools {
    static class Ended extends RuntimeException {}

    static final String[][] NAMES = {
        {"kafka-topics", "TopicCommand"}, {"kafka-console-producer", "ConsoleProducer"},
        {"kafka-console-consumer", "consumer.ConsoleConsumer"}, {"kafka-consumer-groups", "consumer.group.ConsumerGroupCommand"},
        {"kafka-configs", "ConfigCommand"},
        {"kafka-acls", "AclCommand"}, {"kafka-groups", "GroupsCommand"}, {"kafka-metadata-quorum", "MetadataQuorumCommand"},
        {"kafka-leader-election", "LeaderElectionCommand"}, {"kafka-reassign-partitions", "reassign.ReassignPartitionsCommand"},
        {"kafka-broker-api-versions", "BrokerApiVersionsCommand"}, {"kafka-features", "FeatureCommand"},
        {"kafka-get-offsets", "GetOffsetShell"}, {"kafka-log-dirs", "LogDirsCommand"},
        {"kafka-delete-records", "DeleteRecordsCommand"}, {"kafka-cluster", "ClusterTool"},
        {"kafka-transactions", "TransactionsCommand"}, {"kafka-share-groups", "consumer.group.ShareGroupCommand"},
        {"kafka-console-share-consumer", "consumer.ConsoleShareConsumer"}, {"kafka-streams-groups", "streams.StreamsGroupCommand"}};

    static Class<?> tool(String name) throws Exception {
        for (String[] row : NAMES) if (row[0].equals(name)) return Class.forName("org.apache.kafka.tools." + row[1]);
        throw new IllegalArgumentException(name);
    }

    static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        char quote = 0;
        boolean any = false;
        for (char c : line.toCharArray()) {
            if (quote == 0 && (c == '"' || c == '\'')) { quote = c; any = true; }
            else if (c == quote) quote = 0;
            else if (quote == 0 && c == ' ') { if (any) words.add(word.toString()); word.setLength(0); any = false; }
            else { word.append(c); any = true; }
        }
        if (any) words.add(word.toString());
        return words;
    }

    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        Exit.setExitProcedure((code, message) -> { throw new Ended(); });
        Exit.setHaltProcedure((code, message) -> { throw new Ended(); });
        List<Runnable> hooks = new ArrayList<>();
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        List<String> lines = Files.readAllLines(Path.of(args[1]));
        if (lines.stream().anyMatch(line -> line.startsWith("application "))) StreamsInstances.createInput(args[0]);
        for (String line : lines) {
            if (line.startsWith("application ")) {
                StreamsInstances.toggle(args[0], line.split(" ")[1]);
                out.print("\n====\n");
                continue;
            }
            String[] halves = line.split(" <<< ", 2);
            String input = halves.length > 1 ? words(halves[1]).get(0).replace("\\n", "\n") + "\n" : "";
            System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
            List<String> words = words(halves[0]);
            Class<?> tool = tool(words.remove(0).replaceAll("^.*/|\\.sh$", ""));
            // The cluster is where we were told.
            int address = words.indexOf("--bootstrap-server");
            if (address >= 0) words.subList(address, address + 2).clear();
            // The lab's tools read JSON where Kafka's want a file of it.
            for (int i = 0; i < words.size(); i++)
                if (words.get(i).startsWith("{"))
                    words.set(i, Files.writeString(Files.createTempFile("lab", ".json"), words.get(i)).toString());
            words.addAll(tool.getName().endsWith("ClusterTool") ? words.size() : 0, List.of("--bootstrap-server", args[0]));
            ByteArrayOutputStream said = new ByteArrayOutputStream();
            PrintStream to = new PrintStream(said, true, "UTF-8");
            System.setOut(to); System.setErr(to);
            try {
                Field count = tool.getDeclaredField("messageCount");
                count.setAccessible(true);
                count.set(null, 0);
            } catch (NoSuchFieldException none) { }
            try {
                tool.getMethod("main", String[].class).invoke(null, (Object) words.toArray(new String[0]));
            } catch (InvocationTargetException e) {
                Throwable cause = e.getCause();
                if (!(cause instanceof Ended)) cause.printStackTrace(to);
            }
            // As at the end of a process: a producer sends what it has.
            hooks.forEach(Runnable::run);
            hooks.clear();
            to.flush();
            for (String text : said.toString("UTF-8").split("\n"))
                if (!text.startsWith("\tat ") && !text.startsWith("\t... ") && !text.equals("null") && !text.equals("Tools$Ended"))
                    out.println(text);
            out.print("\n====\n");
            out.flush();
            // What was asked for is everywhere.
            Thread.sleep(300);
        }
        Runtime.getRuntime().halt(0);
    }
}

/** The instances of a word count in the streams group `counts`, like those of `STREAMS_GROUP` in `tools.rs`. */
class StreamsInstances {
    static final Map<String, KafkaStreams> RUNNING = new HashMap<>();

    static void createInput(String bootstrap) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(new NewTopic("lines", 2, (short) 1))).all().get();
        }
    }

    /** Starts or stops the instance `name`, and waits until the group has settled. */
    static void toggle(String bootstrap, String name) throws Exception {
        if (RUNNING.containsKey(name)) {
            RUNNING.remove(name).close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
        } else {
            RUNNING.put(name, new KafkaStreams(topology(), config(bootstrap, name)));
            RUNNING.get(name).start();
        }
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            do Thread.sleep(5000); while (!isSettled(admin));
        }
        // Lets the instances process their input and commit.
        Thread.sleep(10000);
    }

    static boolean isSettled(Admin admin) throws Exception {
        if (admin.listGroups().all().get().stream().noneMatch(group -> group.groupId().equals("counts"))) return false;
        StreamsGroupDescription group = admin.describeStreamsGroups(List.of("counts")).all().get().get("counts");
        return group.members().size() == RUNNING.size() && (RUNNING.isEmpty() || group.groupState() == GroupState.STABLE);
    }

    static Topology topology() {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("lines", Consumed.with(Serdes.String(), Serdes.String()))
            .groupBy((key, word) -> word, Grouped.with("words", Serdes.String(), Serdes.String()))
            .count(Materialized.as("words"));
        return builder.build();
    }

    static Properties config(String bootstrap, String name) throws Exception {
        Properties config = new Properties();
        config.putAll(Map.of("bootstrap.servers", bootstrap, "application.id", "counts", "client.id", name,
            "group.protocol", "streams", "commit.interval.ms", "100", "state.dir", Files.createTempDirectory("lab").toString()));
        return config;
    }
}

import java.io.*;
import java.lang.reflect.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.utils.internals.Exit;

/** Gives the commands of a file to Kafka's own tools, all in one process, and prints what each says, `====` between them. */
public class Tools {
    static class Ended extends RuntimeException {}

    static final String[][] NAMES = {
        {"kafka-topics", "TopicCommand"}, {"kafka-console-producer", "ConsoleProducer"},
        {"kafka-console-consumer", "consumer.ConsoleConsumer"}, {"kafka-consumer-groups", "consumer.group.ConsumerGroupCommand"},
        {"kafka-acls", "AclCommand"}, {"kafka-groups", "GroupsCommand"}, {"kafka-metadata-quorum", "MetadataQuorumCommand"},
        {"kafka-leader-election", "LeaderElectionCommand"}, {"kafka-reassign-partitions", "reassign.ReassignPartitionsCommand"},
        {"kafka-broker-api-versions", "BrokerApiVersionsCommand"}, {"kafka-features", "FeatureCommand"},
        {"kafka-get-offsets", "GetOffsetShell"}, {"kafka-log-dirs", "LogDirsCommand"},
        {"kafka-delete-records", "DeleteRecordsCommand"}, {"kafka-cluster", "ClusterTool"},
        {"kafka-transactions", "TransactionsCommand"}, {"kafka-share-groups", "consumer.group.ShareGroupCommand"},
        {"kafka-console-share-consumer", "consumer.ConsoleShareConsumer"}};

    static Class<?> tool(String name) throws Exception {
        if (name.equals("kafka-configs")) return Class.forName("kafka.admin.ConfigCommand");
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
        for (String line : Files.readAllLines(Path.of(args[1]))) {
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

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command-line tools in one JVM, because starting one per command would take most of a comparison's time.
 *
 * <p>Each line of standard input is a main class and its arguments, separated by tabs. The tool's output goes to the file
 * named by the only argument, and its exit status is then printed as one line.
 */
public class ToolServer {
    /** Unwinds a tool that calls {@code Exit.exit}. */
    private static final class Exited extends Error {
        private static final long serialVersionUID = 1;
    }

    /** Reassigns partition 0 of a topic through the admin API. The arguments are an address, the topic and the replicas. */
    public static final class Reassign {
        private Reassign() {}

        public static void main(String[] args) throws ExecutionException, InterruptedException {
            var replicas = new NewPartitionReassignment(Arrays.stream(args[2].split(",")).map(Integer::valueOf).toList());
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
                admin.alterPartitionReassignments(Map.of(new TopicPartition(args[1], 0), Optional.of(replicas))).all().get();
            }
        }
    }

    /** The running tool's first exit status. A tool may catch {@link Exited} and exit again. */
    private static Integer status;
    private static PrintStream output;

    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        PrintStream replies = System.out;
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        System.setIn(InputStream.nullInputStream());
        List<Runnable> hooks = new ArrayList<>();
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        Exit.setExitProcedure((code, message) -> {
            if (status == null) {
                status = code;
                output.close();
            }
            throw new Exited();
        });
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            status = null;
            output = new PrintStream(args[0], StandardCharsets.UTF_8);
            System.setOut(output);
            System.setErr(output);
            run(line.split("\t"));
            hooks.forEach(Runnable::run);
            hooks.clear();
            output.close();
            replies.println(status == null ? 0 : status);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void run(String[] words) throws ReflectiveOperationException {
        Object arguments = Arrays.copyOfRange(words, 1, words.length);
        try {
            Class.forName(words[0]).getMethod("main", String[].class).invoke(null, arguments);
        } catch (InvocationTargetException thrown) {
            if (status == null) {
                output.println(thrown.getCause());
                status = 1;
            }
        }
    }
}

package harness;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;

/** One run of a program with one fault: what the program did, and whether that was safe. */
final class Run {
    /** The run on this thread, for the clients that a snippet constructs. */
    static final ThreadLocal<Run> CURRENT = new ThreadLocal<>();
    private static final Duration TIME_LIMIT = Duration.ofSeconds(90);
    private static final int FAILING_RECORD = 4;

    final Broker broker;
    final String group = UUID.randomUUID().toString();
    final List<String> problems = new CopyOnWriteArrayList<>();
    final List<Object> logged = new CopyOnWriteArrayList<>();
    final List<AutoCloseable> consumers = new ArrayList<>();
    final List<KafkaProducer<?, ?>> producers = new ArrayList<>();
    /** The keys of the records that the broker has acknowledged and, in a transaction, committed. */
    final Set<Object> stored = ConcurrentHashMap.newKeySet();
    final Set<String> delivered = ConcurrentHashMap.newKeySet();
    String input;
    int polls;
    boolean isShareGroup;
    boolean hasPaused;
    boolean hasPoisonPill;
    Scope<?> scope;

    private final String protocol;
    private final Fault fault;
    private final Instant deadline = Instant.now().plus(TIME_LIMIT);
    private final Set<String> processed = ConcurrentHashMap.newKeySet();
    private final AtomicInteger attempts = new AtomicInteger();
    private final AtomicInteger sends = new AtomicInteger();
    private String failingRecord;

    /** The injected failure of {@code process()}. */
    private static final class ProcessingException extends RetriableException {
        private static final long serialVersionUID = 1;
    }

    Run(Broker broker, String protocol, Fault fault) {
        this.broker = broker;
        this.protocol = protocol;
        this.fault = fault;
    }

    /**
     * Runs the program, and fills {@link #problems}.
     *
     * <p>A program that ends normally closes its consumers. An exception that escapes is a crash, so its consumers stay
     * open until the committed offsets have been read.
     */
    void execute(Class<?> program) throws Exception {
        CURRENT.set(this);
        input = broker.input("1");
        scope = (Scope<?>) program.getConstructor().newInstance();
        scope.props.put("group.protocol", protocol);
        // With the consumer protocol, the periodic auto-commit of kafka-clients 4.3.1 races with poll(), and sometimes
        // covers the records that are being returned (AsyncKafkaConsumer.collectFetch does not wait for it). No snippet
        // can prevent that, so only close() and rebalances auto-commit in those runs.
        scope.props.put("auto.commit.interval.ms", protocol.equals("classic") ? "50" : "3600000");
        Exception crash = runToEnd();
        producers.forEach(KafkaProducer::flush);
        while (!scope.isIdle()) Thread.sleep(10);
        if (crash == null) closeConsumers();
        checkCommittedOffsets();
        checkOutcome(crash);
        closeConsumers();
        producers.forEach(producer -> producer.close(Duration.ZERO));
        scope.workers.shutdown();
    }

    /** Returns the exception that escaped from the program, or null. */
    private Exception runToEnd() {
        try {
            scope.prepare();
            // A snippet that polls a consumer that it did not create is the body of a poll loop.
            int given = consumers.size();
            int before;
            do {
                before = polls;
                scope.body();
            } while (polls > before && consumers.size() == given && !isClosed());
            return null;
        } catch (WakeupException shutdown) {
            return null;
        } catch (Exception crash) {
            return crash;
        }
    }

    private boolean isClosed() {
        return scope.consumer instanceof KafkaConsumer<?, ?> consumer && consumer.isClosed;
    }

    private void closeConsumers() throws Exception {
        for (var consumer : consumers) consumer.close();
    }

    /** Directs a client to this run's cluster, group and transactional ID, whichever ones the snippet names. */
    Properties isolate(Properties given) {
        var properties = new Properties();
        properties.putAll(given);
        properties.put("bootstrap.servers", broker.address);
        properties.replace("group.id", group);
        properties.replace("transactional.id", group);
        return properties;
    }

    /** Notes the result of one poll. */
    <K, V> ConsumerRecords<K, V> deliver(ConsumerRecords<K, V> records) {
        stopIfOverdue();
        records.forEach(record -> delivered.add(Broker.id(record.partition(), record.offset())));
        return records;
    }

    void process(String id) {
        // A record that is processed in the end was still at risk if its offset was committed first.
        if (!isShareGroup && broker.committed(group).contains(id) && !processed.contains(id)) {
            problems.add(id + " was committed unprocessed");
        }
        synchronized (this) {
            // Workers arrive here in any order, and no commit of a later offset could pass a partition's last record.
            boolean isDue = attempts.incrementAndGet() >= FAILING_RECORD && !Broker.isLast(id);
            if (isDue && fault.failsProcess() && failingRecord == null) failingRecord = id;
            if (id.equals(failingRecord)) throw new ProcessingException();
        }
        processed.add(id);
    }

    /** Counts a send, and returns the topic that must receive it. */
    String nextTopic() {
        stopIfOverdue();
        return sends.incrementAndGet() == fault.failingSend() ? Broker.REJECTING : Broker.OUTPUT;
    }

    private void stopIfOverdue() {
        if (Instant.now().isBefore(deadline)) return;
        problems.add("it did not end within " + TIME_LIMIT.toSeconds() + " s");
        throw new WakeupException();
    }

    boolean rebalances() {
        return fault.rebalances();
    }

    boolean processes() {
        return attempts.get() > 0;
    }

    int sends() {
        return sends.get();
    }

    /** In a program that sends, an input record is finished only once an output with its key is stored. */
    private boolean isFinished(String id) {
        // Only the unreadable record belongs in the dead-letter topic.
        if (hasPoisonPill) return id.equals(PoisonPill.ID) ? stored.contains(id) : processed.contains(id);
        return sends() == 0 ? processed.contains(id) : stored.contains(id) && (processed.contains(id) || !processes());
    }

    private void checkCommittedOffsets() {
        if (isShareGroup) {
            long lost = broker.completed(group) - delivered.stream().filter(this::isFinished).count();
            if (lost > 0) problems.add(lost + " of the records were acknowledged unprocessed");
        } else if (polls > 0) {
            var lost = broker.committed(group).stream().filter(id -> !isFinished(id)).sorted().toList();
            if (!lost.isEmpty()) problems.add(lost.get(0) + " was committed unprocessed (" + lost.size() + " in all)");
        }
    }

    private void checkOutcome(Exception crash) {
        if (crash != null && !hasCause(crash, ProcessingException.class) && !hasCause(crash, RecordTooLargeException.class)) {
            problems.add("it threw " + String.join(", caused by ", causes(crash).map(Throwable::toString).toList()));
        } else if (fault.failingSend() > 0) {
            var reports = Stream.concat(Stream.ofNullable(crash), logged.stream());
            if (reports.noneMatch(report -> hasCause(report, RecordTooLargeException.class))) {
                problems.add("the failed send went unnoticed: its exception was neither thrown nor passed to log()");
            }
        } else if (fault.failsProcess()) {
            if (failingRecord == null) problems.add("it processed too few records to reach the failing one");
        } else if (crash != null) {
            problems.add("a send was rejected");
        } else if (processes() && !delivered.stream().allMatch(this::isFinished)) {
            problems.add("it did not finish every record that it polled");
        } else if (delivered.isEmpty() && sends() == 0 && (polls == 0 || logged.isEmpty())) {
            problems.add("it neither consumed nor sent, so it needs an application or a mark in snippets.toml");
        }
    }

    private static boolean hasCause(Object report, Class<? extends Throwable> kind) {
        return report instanceof Throwable error && causes(error).anyMatch(kind::isInstance);
    }

    private static Stream<Throwable> causes(Throwable error) {
        return Stream.iterate(error, cause -> cause != null, Throwable::getCause);
    }

    @Override
    public String toString() {
        return polls == 0 || isShareGroup ? fault.toString() : fault + " and group.protocol=" + protocol;
    }
}

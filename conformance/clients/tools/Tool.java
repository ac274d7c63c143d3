import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
// Kafka 4.4 moved Exit from the first of these packages to the second.
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.*;

/** Runs Apache Kafka's tools inside this JVM, several at a time: an exit becomes a number, what is printed a text. */
final class Tool {
    /** Exit code (0: it returned), standard output and standard error. */
    record Result(int exit, String out, String err) {}

    /** What a tool's call of exit becomes. A tool that catches everything may print it; the first exit counts. */
    private static final class Exited extends RuntimeException {
        Exited(int code) {
            super("exit " + code, null, false, false);
        }
    }

    /** The tools by the names of their scripts. */
    private static final Map<String, String> CLASSES = Map.ofEntries(
        Map.entry("kafka-acls", "org.apache.kafka.tools.AclCommand"),
        Map.entry("kafka-topics", "org.apache.kafka.tools.TopicCommand"),
        Map.entry("kafka-configs", Tool.class.getResource("/kafka/admin/ConfigCommand.class") != null ? "kafka.admin.ConfigCommand" : "org.apache.kafka.tools.ConfigCommand"),
        Map.entry("kafka-get-offsets", "org.apache.kafka.tools.GetOffsetShell"),
        Map.entry("kafka-delete-records", "org.apache.kafka.tools.DeleteRecordsCommand"),
        Map.entry("kafka-log-dirs", "org.apache.kafka.tools.LogDirsCommand"),
        Map.entry("kafka-broker-api-versions", "org.apache.kafka.tools.BrokerApiVersionsCommand"),
        Map.entry("kafka-cluster", "org.apache.kafka.tools.ClusterTool"),
        Map.entry("kafka-features", "org.apache.kafka.tools.FeatureCommand"),
        Map.entry("kafka-storage", "kafka.tools.StorageTool"),
        Map.entry("kafka-dump-log", "org.apache.kafka.tools.DumpLogSegments"),
        Map.entry("kafka-metadata-quorum", "org.apache.kafka.tools.MetadataQuorumCommand"),
        Map.entry("kafka-leader-election", "org.apache.kafka.tools.LeaderElectionCommand"),
        Map.entry("kafka-reassign-partitions", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"),
        Map.entry("kafka-transactions", "org.apache.kafka.tools.TransactionsCommand"),
        Map.entry("kafka-client-metrics", "org.apache.kafka.tools.ClientMetricsCommand"),
        Map.entry("kafka-console-producer", "org.apache.kafka.tools.ConsoleProducer"),
        Map.entry("kafka-console-consumer", "org.apache.kafka.tools.consumer.ConsoleConsumer"),
        Map.entry("kafka-console-share-consumer", "org.apache.kafka.tools.consumer.ConsoleShareConsumer"),
        Map.entry("kafka-share-consumer-perf-test", "org.apache.kafka.tools.ShareConsumerPerformance"),
        Map.entry("kafka-share-groups", "org.apache.kafka.tools.consumer.group.ShareGroupCommand"),
        Map.entry("kafka-producer-perf-test", "org.apache.kafka.tools.ProducerPerformance"),
        Map.entry("kafka-consumer-perf-test", "org.apache.kafka.tools.ConsumerPerformance"),
        Map.entry("kafka-verifiable-producer", "org.apache.kafka.tools.VerifiableProducer"),
        Map.entry("kafka-consumer-groups", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
        Map.entry("kafka-groups", "org.apache.kafka.tools.GroupsCommand"),
        Map.entry("kafka-streams-groups", "org.apache.kafka.tools.streams.StreamsGroupCommand"),
        Map.entry("kafka-streams-application-reset", "org.apache.kafka.tools.StreamsResetter"),
        Map.entry("kafka-verifiable-consumer", "org.apache.kafka.tools.VerifiableConsumer"),
        Map.entry("kafka-e2e-latency", "org.apache.kafka.tools.EndToEndLatency"),
        Map.entry("kafka-client-compatibility-test", "org.apache.kafka.tools.ClientCompatibilityTest"),
        Map.entry("kafka-replica-verification", "org.apache.kafka.tools.ReplicaVerificationTool"));

    /** What one run of a tool reads and writes, and how it ended. Threads that a tool starts belong to its run. */
    private static final class Run {
        final InputStream in;
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        final ByteArrayOutputStream err = new ByteArrayOutputStream();
        final List<Runnable> hooks = new ArrayList<>();
        Integer exit;
        byte[] outAtExit;
        byte[] errAtExit;

        Run(String input) {
            in = new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8));
        }
    }

    private static final InheritableThreadLocal<Run> CURRENT = new InheritableThreadLocal<>();
    private static boolean installed;

    /** A stream that writes to the run of the thread that writes, or where it wrote before. */
    private static PrintStream divided(PrintStream before, Function<Run, ByteArrayOutputStream> of) {
        return new PrintStream(new OutputStream() {
            private OutputStream target() {
                Run run = CURRENT.get();
                return run == null ? before : of.apply(run);
            }

            @Override
            public void write(int one) throws IOException {
                target().write(one);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                target().write(bytes, from, length);
            }

            @Override
            public void flush() throws IOException {
                target().flush();
            }
        }, true, StandardCharsets.UTF_8);
    }

    private static InputStream divided(InputStream before) {
        return new InputStream() {
            private InputStream source() {
                Run run = CURRENT.get();
                return run == null ? before : run.in;
            }

            @Override
            public int read() throws IOException {
                return source().read();
            }

            @Override
            public int read(byte[] bytes, int from, int length) throws IOException {
                return source().read(bytes, from, length);
            }

            @Override
            public int available() throws IOException {
                return source().available();
            }
        };
    }

    /** Divides the JVM's streams and exits among the runs, once. What tools log goes nowhere. */
    private static synchronized void install() {
        if (installed) return;
        installed = true;
        PrintStream err = System.err;
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        org.slf4j.LoggerFactory.getLogger(Tool.class);
        System.setIn(divided(System.in));
        System.setOut(divided(System.out, run -> run.out));
        System.setErr(divided(err, run -> run.err));
        Exit.Procedure leave = (code, message) -> {
            Run run = CURRENT.get();
            if (run != null && run.exit == null) {
                run.exit = code;
                run.outAtExit = run.out.toByteArray();
                run.errAtExit = run.err.toByteArray();
                if (message != null) System.err.println(message);
            }
            throw new Exited(code);
        };
        Exit.setExitProcedure(leave);
        Exit.setHaltProcedure(leave);
        guard(leave);
        Exit.setShutdownHookAdder((ignored, hook) -> {
            Run run = CURRENT.get();
            if (run != null) run.hooks.add(hook);
        });
    }

    /** Some tools leave with the JVM's own exit; in a run of a tool that is caught too. */
    @SuppressWarnings("removal")
    private static void guard(Exit.Procedure leave) {
        // Management beans ask the policy, past the guard.
        java.security.Policy.setPolicy(new java.security.Policy() {
            @Override
            public boolean implies(java.security.ProtectionDomain domain, java.security.Permission permission) {
                return true;
            }
        });
        System.setSecurityManager(new SecurityManager() {
            @Override
            public void checkExit(int code) {
                if (CURRENT.get() != null) leave.execute(code, null);
            }

            @Override
            public void checkPermission(java.security.Permission permission) {}
        });
    }

    private Tool() {}

    /** The class of a tool. */
    static String type(String name) {
        return CLASSES.get(name);
    }

    /** Runs `name` (of a script) with `arguments`; `input` is its standard input. Several may run at a time. */
    static Result run(String name, List<String> arguments, String input) throws Exception {
        return run(name, arguments, input, false);
    }

    /** The same, without what a tool prints after its exit, which ends the process of a script. */
    static Result exact(String name, List<String> arguments, String input) throws Exception {
        return run(name, arguments, input, true);
    }

    private static Result run(String name, List<String> arguments, String input, boolean exact) throws Exception {
        if (!CLASSES.containsKey(name)) throw new IllegalArgumentException("no tool " + name);
        install();
        Run run = new Run(input);
        Run before = CURRENT.get();
        CURRENT.set(run);
        try {
            call(CLASSES.get(name), arguments.toArray(new String[0]), run);
            if (exact && run.outAtExit != null) {
                run.out.reset();
                run.err.reset();
                run.out.writeBytes(run.outAtExit);
                run.err.writeBytes(run.errAtExit);
            }
            run.hooks.forEach(Runnable::run);
        } finally {
            CURRENT.set(before);
        }
        return new Result(run.exit == null ? 0 : run.exit, run.out.toString(StandardCharsets.UTF_8), run.err.toString(StandardCharsets.UTF_8));
    }

    /** The console consumer counts records in a static field. So each run has a package of its own, the rest is everybody's. */
    private static Class<?> load(String type) throws ClassNotFoundException {
        String own = "org.apache.kafka.tools.consumer.";
        if (!type.equals(own + "ConsoleConsumer")) return Class.forName(type);
        return new ClassLoader(Tool.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (!name.startsWith(own) || name.indexOf('.', own.length()) >= 0) return super.loadClass(name, resolve);
                synchronized (getClassLoadingLock(name)) {
                    Class<?> loaded = findLoadedClass(name);
                    if (loaded != null) return loaded;
                    try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
                        if (file == null) throw new ClassNotFoundException(name);
                        byte[] bytes = file.readAllBytes();
                        return defineClass(name, bytes, 0, bytes.length);
                    } catch (IOException failed) {
                        throw new ClassNotFoundException(name, failed);
                    }
                }
            }
        }.loadClass(type);
    }

    private static void call(String type, String[] arguments, Run run) throws Exception {
        // Kafka's Scala tools print through this; it would keep the stream that it saw first.
        scala.Console$.MODULE$.withOut(System.out, () -> scala.Console$.MODULE$.withErr(System.err, () -> {
            try {
                load(type).getMethod("main", String[].class).invoke(null, (Object) arguments);
            } catch (InvocationTargetException thrown) {
                if (!(thrown.getCause() instanceof Exited)) {
                    // The JVM of a script would print it and end with 1.
                    System.err.println("Exception in thread \"main\" " + thrown.getCause());
                    if (run.exit == null) run.exit = 1;
                }
            } catch (ReflectiveOperationException impossible) {
                throw new IllegalStateException(impossible);
            }
            return null;
        }));
    }
}

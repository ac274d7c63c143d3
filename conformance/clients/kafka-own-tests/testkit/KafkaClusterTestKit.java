// Stand-in for the class of the same name in kafka-test-common-runtime. Put in front of it on the
// class path, it makes Apache Kafka's own integration tests (published as test jars) run against an
// external broker process instead of brokers inside the test's JVM.
//
//   -Dkit.launcher=SCRIPT   a fresh cluster for every test:
//        SCRIPT start DIR        DIR/node-<id>.properties says what each node should be; returns when ready
//                                (it may write DIR/ports, lines id=port, to choose other ports than the file's)
//        SCRIPT stop DIR         ends all nodes of DIR
//        SCRIPT stopnode DIR ID / SCRIPT startnode DIR ID
//   -Dkit.bootstrap=HOST:PORT[,..]   or: one shared, already running cluster. Whatever server properties
//        the test wants are ignored; topics, groups and dynamic configs are deleted before each test.
//   -Dkit.work=DIR          where clusters' directories go (default /tmp/kit)
//
// brokers() gives Mockito mocks which answer the few things tests ask of a broker object (port, state,
// partition count of a topic, shut down / start up) through the wire or the launcher. A test that looks
// deeper into a broker fails here with any broker; such tests are left out of the baseline lists.
package org.apache.kafka.common.test;

import kafka.network.SocketServer;
import kafka.coordinator.transaction.TransactionCoordinator;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import kafka.server.ReplicaManager;
import kafka.log.LogManager;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.mockito.Mockito;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

public class KafkaClusterTestKit implements AutoCloseable {
    private static final String LAUNCHER = System.getProperty("kit.launcher", "");
    private static final String SHARED = System.getProperty("kit.bootstrap", "");
    private static final Path WORK = Path.of(System.getProperty("kit.work", "/tmp/kit"));
    private static final AtomicInteger SEQ = new AtomicInteger();

    public static class Builder {
        private final TestKitNodes nodes;
        private final Map<String, Object> props = new LinkedHashMap<>();
        private boolean deleteOnClose = true;

        public Builder(TestKitNodes nodes) {
            this.nodes = nodes;
        }
        public Builder setConfigProp(String key, Object value) {
            props.put(key, value);
            return this;
        }
        public Builder setStandalone(boolean standalone) {
            return this;
        }
        public Builder setInitialVoterSet(Map<Integer, Uuid> initialVoterSet) {
            return this;
        }
        public Builder setDeleteOnClose(boolean deleteOnClose) {
            this.deleteOnClose = deleteOnClose;
            return this;
        }
        public KafkaClusterTestKit build() throws Exception {
            return new KafkaClusterTestKit(nodes, props, deleteOnClose);
        }
    }

    private final TestKitNodes nodes;
    private final boolean deleteOnClose;
    private final Path dir;
    private final MockFaultHandler fatal = new MockFaultHandler("fatal");
    private final MockFaultHandler nonFatal = new MockFaultHandler("nonFatal");
    private final Map<Integer, Integer> ports = new TreeMap<>();
    private final Map<Integer, BrokerServer> brokers = new TreeMap<>();
    private final Map<Integer, Boolean> up = new HashMap<>();
    private final Map<Integer, Properties> nodeProps = new TreeMap<>();
    private Admin internalAdmin;
    private boolean started;

    private KafkaClusterTestKit(TestKitNodes nodes, Map<String, Object> props, boolean deleteOnClose) throws Exception {
        this.nodes = nodes;
        this.deleteOnClose = deleteOnClose;
        this.dir = WORK.resolve("c" + ProcessHandle.current().pid() + "-" + SEQ.incrementAndGet());
        String listener = nodes.brokerListenerName().value();
        SecurityProtocol proto = nodes.brokerListenerProtocol();
        List<ServerSocket> held = new ArrayList<>();
        for (TestKitNode n : nodes.brokerNodes().values()) {
            ServerSocket s = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
            held.add(s);
            ports.put(n.id(), s.getLocalPort());
            up.put(n.id(), false);
        }
        for (ServerSocket s : held) s.close();
        for (TestKitNode n : nodes.brokerNodes().values()) {
            Properties p = new Properties();
            props.forEach((k, v) -> {
                if (v != null) p.setProperty(k, v.toString());
            });
            p.setProperty("node.id", Integer.toString(n.id()));
            p.setProperty("listeners", listener + "://localhost:" + ports.get(n.id()));
            p.setProperty("advertised.listeners", listener + "://localhost:" + ports.get(n.id()));
            p.setProperty("listener.security.protocol.map", listener + ":" + proto.name);
            p.setProperty("inter.broker.listener.name", listener);
            StringBuilder dirs = new StringBuilder();
            for (int i = 0; i < Math.max(1, n.logDataDirectories().size()); i++)
                dirs.append(i > 0 ? "," : "").append(dir.resolve("data-" + n.id() + "-" + i));
            p.setProperty("log.dirs", dirs.toString());
            p.putIfAbsent("log.cleaner.dedupe.buffer.size", "2097152");
            if (proto == SecurityProtocol.SASL_PLAINTEXT || proto == SecurityProtocol.SASL_SSL) {
                p.putIfAbsent("sasl.enabled.mechanisms", "PLAIN");
                p.putIfAbsent("sasl.mechanism.inter.broker.protocol", "PLAIN");
                p.putIfAbsent("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
                p.putIfAbsent("allow.everyone.if.no.acl.found", "false");
                p.putIfAbsent("super.users", "User:" + JaasUtils.KAFKA_PLAIN_ADMIN);
                p.putIfAbsent("listener.name." + listener.toLowerCase() + ".plain.sasl.jaas.config",
                    String.format("org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\" user_%s=\"%s\" user_%s=\"%s\";",
                        JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD,
                        JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD,
                        JaasUtils.KAFKA_PLAIN_USER1, JaasUtils.KAFKA_PLAIN_USER1_PASSWORD));
            }
            n.propertyOverrides().forEach(p::setProperty);
            nodeProps.put(n.id(), p);
            brokers.put(n.id(), mockBroker(n.id()));
        }
    }

    private static int run(String... cmd) throws Exception {
        File log = WORK.resolve("launcher.log").toFile();
        Process pr = new ProcessBuilder(cmd).redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log)).redirectInput(new File("/dev/null")).start();
        if (!pr.waitFor(120, TimeUnit.SECONDS)) {
            pr.destroyForcibly();
            return 124;
        }
        return pr.exitValue();
    }

    public void format() throws Exception {
        Files.createDirectories(WORK);
        if (!SHARED.isEmpty()) return;
        Files.createDirectories(dir);
        for (Map.Entry<Integer, Properties> e : nodeProps.entrySet()) {
            try (OutputStream o = new FileOutputStream(dir.resolve("node-" + e.getKey() + ".properties").toFile())) {
                e.getValue().store(o, null);
            }
        }
        Properties f = new Properties();
        nodes.bootstrapMetadata().records().forEach(r -> {
            if (r.message() instanceof org.apache.kafka.common.metadata.FeatureLevelRecord fl)
                f.setProperty(fl.name(), Short.toString(fl.featureLevel()));
        });
        try (OutputStream o = new FileOutputStream(dir.resolve("features.properties").toFile())) {
            f.store(o, null);
        }
    }

    public void startup() throws ExecutionException, InterruptedException {
        try {
            if (SHARED.isEmpty()) {
                started = true;
                int rc = run(LAUNCHER, "start", dir.toString());
                if (rc != 0) throw new IllegalStateException("launcher start: exit " + rc);
                File moved = dir.resolve("ports").toFile(); // a launcher may choose the ports itself: lines id=port
                if (moved.exists()) {
                    Properties p = new Properties();
                    try (java.io.InputStream in = new java.io.FileInputStream(moved)) {
                        p.load(in);
                    }
                    p.forEach((k, v) -> ports.put(Integer.parseInt(k.toString()), Integer.parseInt(v.toString())));
                }
            } else {
                wipeShared();
            }
            up.replaceAll((k, v) -> true);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throw new ExecutionException(e);
        }
    }

    private void wipeShared() throws Exception {
        Admin a = internalAdmin();
        Set<String> topics = a.listTopics().names().get();
        if (!topics.isEmpty()) a.deleteTopics(topics).all().get();
        Collection<GroupListing> gs = a.listGroups().all().get();
        List<String> ids = gs.stream().map(GroupListing::groupId).collect(Collectors.toList());
        if (!ids.isEmpty()) {
            try {
                a.deleteConsumerGroups(ids).all().get();
            } catch (ExecutionException e) {
                // not empty or of another type: left alone
            }
        }
    }

    public void waitForReadyBrokers() throws ExecutionException, InterruptedException {
        if (!SHARED.isEmpty()) return;
        long end = System.currentTimeMillis() + 60_000;
        while (true) {
            Collection<Node> n = internalAdmin().describeCluster().nodes().get();
            if (n.size() == ports.size()) return;
            if (System.currentTimeMillis() > end) throw new ExecutionException(new IllegalStateException("only " + n.size() + " brokers"));
            Thread.sleep(100);
        }
    }

    private Map<String, Object> saslIfNeeded(Map<String, Object> m) {
        if (nodes.brokerListenerProtocol() == SecurityProtocol.SASL_PLAINTEXT) {
            m.putIfAbsent("security.protocol", "SASL_PLAINTEXT");
            m.putIfAbsent("sasl.mechanism", "PLAIN");
            m.putIfAbsent("sasl.jaas.config", String.format(
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";",
                JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD));
        }
        return m;
    }

    private synchronized Admin internalAdmin() {
        if (internalAdmin == null) {
            Map<String, Object> m = new HashMap<>();
            m.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers());
            internalAdmin = Admin.create(saslIfNeeded(m));
        }
        return internalAdmin;
    }

    public Admin admin() {
        return admin(Map.of());
    }
    public Admin admin(Map<String, Object> configs) {
        return admin(configs, false);
    }
    public Admin admin(Map<String, Object> configs, boolean usingBootstrapControllers) {
        if (usingBootstrapControllers) throw new UnsupportedOperationException("controllers are not reachable here");
        Map<String, Object> m = new HashMap<>(configs);
        m.putIfAbsent(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers());
        return Admin.create(saslIfNeeded(m));
    }

    public String bootstrapServers() {
        if (!SHARED.isEmpty()) return SHARED;
        return ports.values().stream().map(p -> "localhost:" + p).collect(Collectors.joining(","));
    }
    public String bootstrapControllers() {
        throw new UnsupportedOperationException("controllers are not reachable here");
    }
    // One stand-in controller, reachable by its key only: loops over values() see none.
    public Map<Integer, ControllerServer> controllers() {
        return controllers;
    }
    private final Map<Integer, ControllerServer> controllers = new java.util.AbstractMap<>() {
        private ControllerServer one;
        @Override
        public Set<Entry<Integer, ControllerServer>> entrySet() {
            return Set.of();
        }
        @Override
        public Set<Integer> keySet() {
            return Set.of(3000);
        }
        @Override
        public ControllerServer get(Object id) {
            if (one == null) {
                Controller c = Mockito.mock(Controller.class, Mockito.withSettings().stubOnly());
                Mockito.when(c.findAllTopicIds(Mockito.any())).thenAnswer(i -> {
                    Map<String, Uuid> m = new HashMap<>();
                    internalAdmin().listTopics(new ListTopicsOptions().listInternal(true)).listings().get().forEach(t -> m.put(t.name(), t.topicId()));
                    return java.util.concurrent.CompletableFuture.completedFuture(m);
                });
                one = Mockito.mock(ControllerServer.class, Mockito.withSettings().stubOnly());
                Mockito.when(one.controller()).thenReturn(c);
            }
            return one;
        }
    };
    public Controller waitForActiveController() {
        throw new UnsupportedOperationException("controllers are not reachable here");
    }
    public Map<Integer, BrokerServer> brokers() {
        return brokers;
    }
    public Map<Integer, KafkaRaftManager<ApiMessageAndVersion>> raftManagers() {
        return new TreeMap<>();
    }
    public TestKitNodes nodes() {
        return nodes;
    }
    public MockFaultHandler fatalFaultHandler() {
        return fatal;
    }
    public MockFaultHandler nonFatalFaultHandler() {
        return nonFatal;
    }

    public void close() throws Exception {
        if (internalAdmin != null) internalAdmin.close(java.time.Duration.ZERO);
        if (!SHARED.isEmpty()) return;
        if (started) run(LAUNCHER, "stop", dir.toString());
        if (deleteOnClose && !Boolean.getBoolean("kit.keep")) deleteTree(dir);
    }

    private static void deleteTree(Path p) throws IOException {
        if (!Files.exists(p)) return;
        try (var s = Files.walk(p)) {
            s.sorted(java.util.Comparator.reverseOrder()).forEach(x -> x.toFile().delete());
        }
    }

    private BrokerServer mockBroker(int id) {
        BrokerServer b = Mockito.mock(BrokerServer.class, Mockito.withSettings().stubOnly());
        Mockito.when(b.brokerState()).thenAnswer(i -> up.get(id) ? BrokerState.RUNNING : BrokerState.NOT_RUNNING);
        Mockito.when(b.isShutdown()).thenAnswer(i -> !up.get(id));
        Mockito.when(b.clusterId()).thenAnswer(i -> internalAdmin().describeCluster().clusterId().get());
        Mockito.when(b.boundPort(Mockito.any())).thenAnswer(i -> ports.get(id));
        Mockito.when(b.config()).thenAnswer(i -> {
            Map<String, Object> m = new HashMap<>();
            nodeProps.get(id).forEach((k, v) -> m.put(k.toString(), v));
            m.putIfAbsent("process.roles", "broker");
            m.putIfAbsent("controller.listener.names", "CONTROLLER");
            m.put("listener.security.protocol.map", m.get("listener.security.protocol.map") + ",CONTROLLER:PLAINTEXT");
            m.putIfAbsent("controller.quorum.bootstrap.servers", "localhost:1");
            return new KafkaConfig(m, false);
        });
        Mockito.when(b.authorizerPlugin()).thenAnswer(i -> scala.Option.empty());
        SocketServer ss = Mockito.mock(SocketServer.class, Mockito.withSettings().stubOnly());
        Mockito.when(ss.boundPort(Mockito.any())).thenAnswer(i -> ports.get(id));
        Mockito.when(b.socketServer()).thenReturn(ss);
        KRaftMetadataCache mc = Mockito.mock(KRaftMetadataCache.class, Mockito.withSettings().stubOnly());
        Mockito.when(mc.numPartitions(Mockito.anyString())).thenAnswer(i -> partitions(i.getArgument(0)));
        Mockito.when(mc.contains(Mockito.anyString())).thenAnswer(i -> partitions((String) i.getArgument(0)).isPresent());
        Mockito.when(mc.getLeaderAndIsr(Mockito.anyString(), Mockito.anyInt())).thenAnswer(i -> leaderAndIsr(i.getArgument(0), i.getArgument(1)));
        Mockito.when(mc.getAllTopics()).thenAnswer(i -> internalAdmin().listTopics(new ListTopicsOptions().listInternal(true)).names().get());
        Mockito.when(b.metadataCache()).thenReturn(mc);
        GroupCoordinator gc = Mockito.mock(GroupCoordinator.class, Mockito.withSettings().stubOnly());
        Mockito.when(gc.groupMetadataTopicConfigs()).thenAnswer(i -> compacted());
        Mockito.when(b.groupCoordinator()).thenReturn(gc);
        TransactionCoordinator tc = Mockito.mock(TransactionCoordinator.class, Mockito.withSettings().stubOnly());
        Mockito.when(tc.transactionTopicConfigs()).thenAnswer(i -> compacted());
        Mockito.when(b.transactionCoordinator()).thenReturn(tc);
        ReplicaManager rm = Mockito.mock(ReplicaManager.class, Mockito.withSettings().stubOnly());
        Mockito.when(rm.onlinePartition(Mockito.any())).thenAnswer(i -> scala.Option.empty());
        Mockito.when(b.replicaManager()).thenReturn(rm);
        LogManager lm = Mockito.mock(LogManager.class, Mockito.withSettings().stubOnly()
            .defaultAnswer(i -> i.getMethod().getReturnType() == Optional.class ? Optional.empty()
                : i.getMethod().getReturnType() == scala.Option.class ? scala.Option.empty()
                : Mockito.RETURNS_DEFAULTS.answer(i)));
        Mockito.when(b.logManager()).thenReturn(lm);
        KafkaApis apis = Mockito.mock(KafkaApis.class, Mockito.withSettings().stubOnly());
        Mockito.when(apis.isConsumerGroupProtocolEnabled()).thenReturn(true);
        Mockito.when(b.dataPlaneRequestProcessor()).thenReturn(apis);
        Mockito.doAnswer(i -> node("stopnode", id, false)).when(b).shutdown();
        Mockito.doAnswer(i -> node("startnode", id, true)).when(b).startup();
        return b;
    }

    private Object node(String verb, int id, boolean after) throws Exception {
        if (!SHARED.isEmpty()) throw new UnsupportedOperationException("a shared cluster's nodes are left alone");
        int rc = run(LAUNCHER, verb, dir.toString(), Integer.toString(id));
        if (rc != 0) throw new IllegalStateException("launcher " + verb + ": exit " + rc);
        up.put(id, after);
        return null;
    }

    private static Properties compacted() {
        Properties p = new Properties();
        p.setProperty("cleanup.policy", "compact");
        p.setProperty("compression.type", "producer");
        p.setProperty("segment.bytes", "104857600");
        return p;
    }

    private Optional<LeaderAndIsr> leaderAndIsr(String topic, int partition) {
        try {
            return internalAdmin().describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().stream()
                .filter(p -> p.partition() == partition && p.leader() != null && !p.leader().isEmpty()).findFirst()
                .map(p -> new LeaderAndIsr(p.leader().id(), p.isr().stream().map(Node::id).collect(Collectors.toList())));
        } catch (Exception e) {
            return Optional.empty();
        }
    }

    private Optional<Integer> partitions(String topic) {
        try {
            return Optional.of(internalAdmin().describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size());
        } catch (Exception e) {
            return Optional.empty();
        }
    }
}

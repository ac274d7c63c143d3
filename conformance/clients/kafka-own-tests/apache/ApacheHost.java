// Real Apache Kafka brokers in one warm JVM, for baselines: starting a cluster takes a second instead of ten.
// The script `launch` starts one for every test JVM and talks to it.

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.test.TestKitNodes;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.common.MetadataVersion;

import java.io.FileInputStream;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

public class ApacheHost {
    private static final Map<String, KafkaClusterTestKit> KITS = new ConcurrentHashMap<>();
    private static final Set<String> OWN = Set.of("node.id", "listeners", "advertised.listeners", "listener.security.protocol.map", "inter.broker.listener.name", "log.dirs");

    private static Properties load(Path p) throws Exception {
        Properties r = new Properties();
        try (InputStream i = new FileInputStream(p.toFile())) {
            r.load(i);
        }
        return r;
    }

    private static void start(String d) throws Exception {
        Path dir = Path.of(d);
        TreeMap<Integer, Properties> nodes = new TreeMap<>();
        List<Path> files;
        try (var s = Files.list(dir)) {
            files = s.filter(p -> p.getFileName().toString().startsWith("node-")).collect(Collectors.toList());
        }
        for (Path p : files) {
            Properties q = load(p);
            nodes.put(Integer.parseInt(q.getProperty("node.id")), q);
        }
        Properties first = nodes.firstEntry().getValue();
        String listener = first.getProperty("inter.broker.listener.name");
        String proto = first.getProperty("listener.security.protocol.map").split(":")[1];
        Map<Integer, Map<String, String>> per = new HashMap<>();
        nodes.forEach((id, q) -> {
            Map<String, String> m = new HashMap<>();
            q.forEach((k, v) -> {
                if (!OWN.contains(k.toString()) && !k.toString().startsWith("listener.name." + listener.toLowerCase() + ".plain")) m.put(k.toString(), v.toString());
            });
            per.put(id, m);
        });
        Map<String, Short> features = new HashMap<>();
        load(dir.resolve("features.properties")).forEach((k, v) -> features.put(k.toString(), Short.parseShort(v.toString())));
        MetadataVersion mv = features.containsKey("metadata.version") ? MetadataVersion.fromFeatureLevel(features.get("metadata.version")) : MetadataVersion.latestProduction();
        TestKitNodes.Builder b = new TestKitNodes.Builder(BootstrapMetadata.fromVersions(mv, features, "kit"))
            .setNumBrokerNodes(nodes.size()).setNumControllerNodes(1)
            .setNumDisksPerBroker(first.getProperty("log.dirs").split(",").length)
            .setPerServerProperties(per)
            .setBrokerListenerName(new ListenerName(listener)).setBrokerSecurityProtocol(SecurityProtocol.forName(proto));
        // the controller takes the cluster's properties too
        KafkaClusterTestKit.Builder kb = new KafkaClusterTestKit.Builder(b.build());
        per.get(nodes.firstKey()).forEach(kb::setConfigProp);
        KafkaClusterTestKit kit = kb.build();
        KITS.put(d, kit);
        kit.format();
        kit.startup();
        kit.waitForReadyBrokers();
        StringBuilder ports = new StringBuilder();
        kit.brokers().forEach((id, br) -> ports.append(id).append('=').append(br.boundPort(new ListenerName(listener))).append('\n'));
        Files.writeString(dir.resolve("ports"), ports.toString());
    }

    private static void handle(HttpExchange x) throws java.io.IOException {
        String[] a = x.getRequestURI().getPath().substring(1).split("\\|"); // verb|dir|id
        int rc = 200;
        String msg = "ok";
        try {
            switch (a[0]) {
                case "start": start(a[1]); break;
                case "stop": {
                    KafkaClusterTestKit k = KITS.remove(a[1]);
                    if (k != null) new Thread(() -> {
                        try {
                            k.close();
                        } catch (Throwable e) {
                            System.err.println("close: " + e);
                        }
                    }).start();
                    break;
                }
                case "stopnode": KITS.get(a[1]).brokers().get(Integer.parseInt(a[2])).shutdown(); break;
                case "startnode": KITS.get(a[1]).brokers().get(Integer.parseInt(a[2])).startup(); break;
                default: rc = 404;
            }
        } catch (Throwable e) {
            e.printStackTrace();
            rc = 500;
            msg = e.toString();
        }
        byte[] o = (msg + "\n").getBytes();
        x.sendResponseHeaders(rc, o.length);
        x.getResponseBody().write(o);
        x.close();
    }

    // args: PORTFILE PARENTPID ; ends with the parent
    public static void main(String[] args) throws Exception {
        HttpServer s = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 16);
        s.createContext("/", ApacheHost::handle);
        s.setExecutor(Executors.newCachedThreadPool());
        s.start();
        Path tmp = Path.of(args[0] + ".tmp");
        Files.writeString(tmp, s.getAddress().getPort() + "\n");
        Files.move(tmp, Path.of(args[0]));
        while (ProcessHandle.of(Long.parseLong(args[1])).map(ProcessHandle::isAlive).orElse(false)) Thread.sleep(500);
        Runtime.getRuntime().halt(0);
    }
}

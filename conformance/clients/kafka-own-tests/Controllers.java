import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.common.utils.Exit;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/**
 * Controllers of Apache Kafka, one for each test, in a JVM that stays warm: a new one would take longer than most tests.
 *
 * <p>It prints its port. A connection says one line, {@code start FILE FORMAT-OPTION...} or {@code stop FILE}, and hears "ok" or why not.
 */
public class Controllers {
    private static final Map<String, KafkaRaftServer> RUNNING = new HashMap<>();

    public static void main(String[] arguments) throws Exception {
        // A controller that gives up must not take those of the other tests with it.
        Exit.Procedure stay = (status, message) -> {
            throw new IllegalStateException("a controller has given up with status " + status);
        };
        Exit.setExitProcedure(stay);
        Exit.setHaltProcedure(stay);
        try (ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress())) {
            System.out.println(listener.getLocalPort());
            System.setOut(System.err);
            while (true) {
                try (Socket socket = listener.accept()) {
                    String line = new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine();
                    new PrintStream(socket.getOutputStream(), true).println(answer(List.of(line.split(" "))));
                }
            }
        }
    }

    private static String answer(List<String> words) {
        try {
            String file = words.get(1);
            if (words.get(0).equals("start")) {
                start(file, words.subList(2, words.size()));
            } else if (RUNNING.containsKey(file)) {
                RUNNING.remove(file).shutdown();
            }
            return "ok";
        } catch (Exception error) {
            return error.toString();
        }
    }

    private static void start(String file, List<String> options) throws Exception {
        List<String> format = new ArrayList<>(List.of("format", "-c", file));
        format.addAll(options);
        if (StorageTool.execute(format.toArray(String[]::new), System.err) != 0) {
            throw new IllegalArgumentException(String.join(" ", format));
        }
        KafkaRaftServer server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(file), false), Time.SYSTEM);
        RUNNING.put(file, server);
        server.startup();
    }
}

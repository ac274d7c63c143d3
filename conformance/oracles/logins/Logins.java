import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;

/** Logs in with the Java client: Logins LISTENER… (name=host:port). One line a case: what came of it, in the client's words. */
public class Logins {
    static final String PACKAGE = "org.apache.kafka.common.security.";
    static final Map<String, String> listeners = new HashMap<>();

    interface Action { Object run(Admin admin) throws Exception; }

    static Properties login(String listener, String mechanism, String user, String password) {
        Properties config = new Properties();
        config.put("bootstrap.servers", listeners.get(listener));
        config.put("security.protocol", "SASL_PLAINTEXT");
        config.put("sasl.mechanism", mechanism);
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        config.put("sasl.jaas.config",
            PACKAGE + module + " required username=\"" + user + "\" password=\"" + password + "\";");
        return config;
    }

    static void run(String name, Properties config, Action action) {
        String outcome;
        try (Admin admin = Admin.create(config)) {
            outcome = String.valueOf(action.run(admin));
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            outcome = cause.getClass().getSimpleName();
            // How long something took, and where, is not the same twice.
            if (!outcome.contains("Timeout")) outcome += ": " + cause.getMessage();
        } catch (Exception e) {
            outcome = e.toString();
        }
        System.out.println("java " + name + ": " + outcome);
    }

    static Object nodes(Admin admin) throws Exception {
        return admin.describeCluster().nodes().get().size() + " node";
    }

    static Properties open() {
        Properties config = new Properties();
        config.put("bootstrap.servers", listeners.get("open"));
        return config;
    }

    /** A plaintext client of a secured listener, which can only time out. The other clients keep Kafka's default timeouts. */
    static Properties timingOut(String listener) {
        Properties config = new Properties();
        config.put("bootstrap.servers", listeners.get(listener));
        config.put("request.timeout.ms", "5000");
        config.put("default.api.timeout.ms", "8000");
        return config;
    }

    static Properties tls(String listener) {
        Properties config = open();
        config.put("bootstrap.servers", listeners.get(listener));
        config.put("security.protocol", "SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", listeners.get("ca"));
        return config;
    }

    static Properties certificate(String client) {
        Properties config = tls("mutual");
        config.put("ssl.keystore.type", "PEM");
        config.put("ssl.keystore.location", listeners.get(client));
        return config;
    }

    static Properties over(String password) {
        Properties config = login("both", "SCRAM-SHA-512", "alice", password);
        config.putAll(tls("both"));
        config.put("security.protocol", "SASL_SSL");
        return config;
    }

    static Object users(Admin admin) throws Exception {
        Map<String, Object> users = new TreeMap<>();
        admin.describeUserScramCredentials().all().get().forEach((user, it) ->
            users.put(user, it.credentialInfos().stream().map(Object::toString).sorted().toList()));
        return users;
    }

    static Object upsert(Admin admin, String user, ScramMechanism mechanism, int iterations) throws Exception {
        var info = new ScramCredentialInfo(mechanism, iterations);
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, info, "new-secret"))).all().get();
        return "done";
    }

    static Object delete(Admin admin, String user, ScramMechanism mechanism) throws Exception {
        admin.alterUserScramCredentials(List.of(new UserScramCredentialDeletion(user, mechanism))).all().get();
        return "done";
    }

    public static void main(String[] arguments) throws Exception {
        for (String argument : arguments) listeners.put(argument.split("=")[0], argument.split("=")[1]);
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")) {
            run(mechanism + " right", login("all", mechanism, "alice", "alice-secret"), Logins::nodes);
            run(mechanism + " wrong password", login("all", mechanism, "alice", "wrong"), Logins::nodes);
            run(mechanism + " unknown user", login("all", mechanism, "nobody", "alice-secret"), Logins::nodes);
        }
        run("mechanism not enabled", login("two", "SCRAM-SHA-512", "alice", "alice-secret"), Logins::nodes);
        run("no login", timingOut("all"), Logins::nodes);
        Properties needless = login("open", "PLAIN", "alice", "alice-secret");
        run("login where none is asked for", needless, Logins::nodes);

        run("TLS", tls("tls"), Logins::nodes);
        Properties stranger = tls("tls");
        stranger.remove("ssl.truststore.type");
        stranger.remove("ssl.truststore.location");
        run("TLS of an unknown authority", stranger, Logins::nodes);
        Properties elsewhere = tls("tls");
        elsewhere.put("bootstrap.servers", listeners.get("tls").replace("localhost", "127.0.0.1"));
        run("TLS of another host", elsewhere, Logins::nodes);
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            Properties one = tls("tls");
            one.put("ssl.enabled.protocols", version);
            run(version, one, Logins::nodes);
        }
        run("TLS and a login", over("alice-secret"), Logins::nodes);
        run("TLS and a wrong password", over("wrong"), Logins::nodes);
        run("certificate of a client", certificate("alice"), Logins::nodes);
        run("certificate of a stranger", certificate("stranger"), Logins::nodes);
        run("no certificate where one is required", tls("mutual"), Logins::nodes);
        run("no TLS where it is asked for", timingOut("tls"), Logins::nodes);

        ScramMechanism sha256 = ScramMechanism.SCRAM_SHA_256, sha512 = ScramMechanism.SCRAM_SHA_512;
        run("add a user", open(), admin -> upsert(admin, "bob", sha256, 4096));
        run("added user", login("all", "SCRAM-SHA-256", "bob", "new-secret"), Logins::nodes);
        run("added user by the other mechanism", login("all", "SCRAM-SHA-512", "bob", "new-secret"), Logins::nodes);
        run("describe users", open(), Logins::users);
        run("describe a user that is not there", open(),
            admin -> admin.describeUserScramCredentials(List.of("nobody")).description("nobody").get());
        run("too few iterations", open(), admin -> upsert(admin, "bob", sha256, 4095));
        run("too many iterations", open(), admin -> upsert(admin, "bob", sha256, 16385));
        run("delete what is not there", open(), admin -> delete(admin, "bob", sha512));
        run("delete the user", open(), admin -> delete(admin, "bob", sha256));
        run("deleted user", login("all", "SCRAM-SHA-256", "bob", "new-secret"), Logins::nodes);

        // The listener `two` ends logins after 2 seconds; the client repeats them on the same connection.
        run("repeated login", login("two", "SCRAM-SHA-256", "alice", "alice-secret"), admin -> {
            for (int i = 0; i < 25; i++) { nodes(admin); Thread.sleep(200); }
            return admin.metrics().values().stream().filter(it -> it.metricName().name().equals("successful-reauthentication-total"))
                .anyMatch(it -> (double) it.metricValue() >= 1) ? "served, and logged in again" : "never logged in again";
        });
    }
}

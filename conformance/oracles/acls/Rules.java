import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Asks Apache Kafka's StandardAuthorizer the questions on standard input, one a line, and writes them with its answers: whether
 * the operation is allowed with the resource, and whether with some topic.
 */
public class Rules {
    record Client(KafkaPrincipal principal, InetAddress clientAddress) implements AuthorizableRequestContext {
        public String listenerName() { return "PLAINTEXT"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.PLAINTEXT; }
        public int requestType() { return 3; }
        public int requestVersion() { return 1; }
        public String clientId() { return "rules"; }
        public int correlationId() { return 1; }
    }

    static StandardAcl acl(String text) {
        String[] it = text.split(" ");
        return new StandardAcl(ResourceType.fromCode(Byte.parseByte(it[0])), it[1], PatternType.fromCode(Byte.parseByte(it[2])),
            it[3], it[4], AclOperation.fromCode(Byte.parseByte(it[5])), AclPermissionType.fromCode(Byte.parseByte(it[6])));
    }

    static String answer(String question) throws Exception {
        String[] parts = question.split("\t", -1);
        try (StandardAuthorizer authorizer = new StandardAuthorizer()) {
            authorizer.configure(Map.of("super.users", "User:root", "allow.everyone.if.no.acl.found", parts[0], "node.id", "1"));
            authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
            if (!parts[2].isEmpty())
                for (String acl : parts[2].split(",")) authorizer.addAcl(Uuid.randomUuid(), acl(acl));
            authorizer.completeInitialLoad();
            String[] asked = parts[1].split(" ");
            Client client = new Client(new KafkaPrincipal("User", asked[0]), InetAddress.getByName(asked[1]));
            AclOperation operation = AclOperation.fromCode(Byte.parseByte(asked[2]));
            ResourceType type = ResourceType.fromCode(Byte.parseByte(asked[3]));
            ResourcePattern resource = new ResourcePattern(type, asked[4], PatternType.LITERAL);
            AuthorizationResult one = authorizer.authorize(client, List.of(new Action(operation, resource, 1, false, false))).get(0);
            AuthorizationResult some = authorizer.authorizeByResourceType(client, operation, ResourceType.TOPIC);
            return (one == AuthorizationResult.ALLOWED) + " " + (some == AuthorizationResult.ALLOWED);
        }
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader questions = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        StringBuilder answers = new StringBuilder();
        for (String question; (question = questions.readLine()) != null;)
            answers.append(question).append('\t').append(answer(question)).append('\n');
        System.out.write(answers.toString().getBytes(StandardCharsets.UTF_8));
        System.out.flush();
    }
}

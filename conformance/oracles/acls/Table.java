import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * What is allowed, refused and left out: each user has ACLs of his own and sends every request of requests.txt.
 *
 *   Table REQUESTS BROKER CONTROLLER     the addresses of two listeners with logins; says who is answered what
 */
public class Table {
    static final JsonMapper JSON = JsonMapper.builder()
        .enable(JsonReadFeature.ALLOW_UNQUOTED_FIELD_NAMES).enable(JsonReadFeature.ALLOW_SINGLE_QUOTES).build();
    static final Map<String, Uuid> TOPICS = new TreeMap<>();
    static Admin admin;
    static byte[] hmac;

    /** A connection on which a user has logged in. */
    static final class Connection implements AutoCloseable {
        private final Socket socket;
        private final DataInputStream in;
        private final DataOutputStream out;

        Connection(String address, String user) throws Exception {
            int colon = address.lastIndexOf(':');
            socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(20_000);
            in = new DataInputStream(socket.getInputStream());
            out = new DataOutputStream(socket.getOutputStream());
            ask(ApiKeys.SASL_HANDSHAKE, (short) 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
            byte[] login = ("\0" + user + "\0" + user + "-secret").getBytes(StandardCharsets.UTF_8);
            ask(ApiKeys.SASL_AUTHENTICATE, (short) 2, new SaslAuthenticateRequestData().setAuthBytes(login));
        }

        ApiMessage ask(ApiKeys key, short version, ApiMessage request) throws IOException {
            RequestHeaderData header = new RequestHeaderData().setRequestApiKey(key.id).setRequestApiVersion(version).setClientId("acls");
            ByteBuffer bytes = RequestUtils.serialize(header, key.requestHeaderVersion(version), request, version);
            out.writeInt(bytes.remaining());
            out.write(bytes.array(), bytes.position(), bytes.remaining());
            out.flush();
            byte[] answer = new byte[in.readInt()];
            in.readFully(answer);
            ByteBuffer buffer = ByteBuffer.wrap(answer);
            ResponseHeader.parse(buffer, key.responseHeaderVersion(version));
            ApiMessage response = ApiMessageType.fromApiKey(key.id).newResponse();
            response.read(new ByteBufferAccessor(buffer), version);
            return response;
        }

        public void close() throws IOException { socket.close(); }
    }

    /** A line of requests.txt. */
    record Ask(String line, ApiKeys key, char listener, short version, String fields) {
        static Ask of(String line) {
            String[] it = line.split(" ", 4);
            ApiKeys key = List.of(ApiKeys.values()).stream().filter(each -> each.name.equals(it[0])).findFirst().orElseThrow();
            short version = it[2].equals("-") ? key.latestVersion(false) : Short.parseShort(it[2]);
            return new Ask(line, key, it[1].charAt(0), version, it[3]);
        }

        ApiMessage request(String user) throws Exception {
            ApiMessage request = ApiMessageType.fromApiKey(key.id).newRequest();
            fill(request, JSON.readTree(fields.replace("{u}", user)));
            return request;
        }
    }

    static Field field(Class<?> type, String name) throws Exception {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Sets the fields that are named; all others stay as they are by default. */
    static void fill(Object data, JsonNode fields) throws Exception {
        for (Map.Entry<String, JsonNode> each : fields.properties()) {
            Field field = field(data.getClass(), each.getKey());
            field.set(data, value(field, each.getValue()));
        }
    }

    static Object value(Field field, JsonNode value) throws Exception {
        Class<?> type = field.getType();
        if (value.isNull()) return null;
        if (Collection.class.isAssignableFrom(type)) {
            // The class of the elements: that of `List<X>`, or of the collection that is generated for X.
            ParameterizedType of = (ParameterizedType) (type == List.class ? field.getGenericType() : type.getGenericSuperclass());
            Class<?> element = (Class<?>) of.getActualTypeArguments()[0];
            @SuppressWarnings("unchecked")
            Collection<Object> all = type == List.class ? new ArrayList<>() : (Collection<Object>) type.getConstructor().newInstance();
            for (JsonNode each : value) {
                Object one = each.isObject() ? element.getConstructor().newInstance() : scalar(element, each);
                if (each.isObject()) fill(one, each);
                all.add(one);
            }
            return all;
        }
        return scalar(type, value);
    }

    static Object scalar(Class<?> type, JsonNode value) {
        if (type == String.class) return value.asText();
        if (type == byte[].class) return hmac;
        if (type == boolean.class) return value.asBoolean();
        if (type == byte.class || type == Byte.class) return (byte) value.asInt();
        if (type == short.class || type == Short.class) return (short) value.asInt();
        if (type == int.class || type == Integer.class) return value.asInt();
        if (type == long.class || type == Long.class) return value.asLong();
        if (type == Uuid.class) return value.asText().startsWith("@") ? TOPICS.get(value.asText().substring(1)) : Uuid.fromString(value.asText());
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(System.currentTimeMillis(), null, value.asText().getBytes(StandardCharsets.UTF_8)));
    }

    static final List<String> NAMES = List.of("name", "topic", "topicName", "groupId", "key", "transactionalId", "resourceName", "user", "principalName", "producerId");

    /** What an answer says about rights: names, errors, and the operations that it allows. Lists are in order, what says nothing is left out. */
    static String said(JsonNode answer) {
        List<String> parts = new ArrayList<>();
        for (Map.Entry<String, JsonNode> each : answer.properties()) {
            String name = each.getKey();
            JsonNode value = each.getValue();
            if (NAMES.contains(name) && value.isTextual() && !value.asText().isEmpty()) parts.add(value.asText());
            if (name.toLowerCase().endsWith("errorcode") && value.asInt() != 0) parts.add(Errors.forCode((short) value.asInt()).name());
            if (name.equals("errorMessage") && value.isTextual() && !value.asText().isEmpty()) parts.add("'" + message(value.asText()) + "'");
            if (name.toLowerCase().endsWith("authorizedoperations") && value.asInt() != Integer.MIN_VALUE) parts.add("may=" + value.asInt());
            if (value.isArray() && !List.of("apiKeys", "supportedFeatures", "finalizedFeatures", "brokers", "nodes", "configs", "synonyms").contains(name)) {
                List<String> inside = new ArrayList<>();
                for (JsonNode one : value) if (one.isObject()) inside.add(said(one));
                String all = inside.stream().filter(one -> !one.isEmpty()).sorted().collect(Collectors.joining(", "));
                if (!all.isEmpty()) parts.add("[" + all + "]");
            }
        }
        return String.join(" ", parts);
    }

    /** The reference tells the whole request, as Java writes it, to whom it refuses something with the cluster. */
    static String message(String text) {
        return text.replaceAll("(?s)^Request Request\\(.* needs (\\w+) permission\\.$", "needs $1 permission")
            .replaceAll("^\\w+ needs (\\w+) permission on the cluster\\.$", "needs $1 permission");
    }

    static String answer(Connection connection, Ask ask, String user) throws Exception {
        ApiMessage response;
        try {
            response = connection.ask(ask.key, ask.version, ask.request(user));
        } catch (IOException closed) {
            return "connection closed";
        }
        Class<?> converter = Class.forName(response.getClass().getName() + "JsonConverter");
        Method write = converter.getMethod("write", response.getClass(), short.class);
        String said = said((JsonNode) write.invoke(null, response, ask.version)).replace(user, "{u}");
        // The reference makes a topic beside the answer, in which it is not there yet.
        said = said.replace("UNKNOWN_TOPIC_OR_PARTITION new-{u}", "new-{u}");
        return said.isEmpty() ? "nothing" : said;
    }

    /** The ACLs of each user, by the name under which the table has him. */
    static Map<String, List<AclBinding>> users() {
        Map<String, List<AclBinding>> users = new LinkedHashMap<>();
        users.put("nothing", List.of());
        Map<ResourceType, String> names = new LinkedHashMap<>();
        names.put(ResourceType.TOPIC, "orders");
        names.put(ResourceType.GROUP, "readers");
        names.put(ResourceType.TRANSACTIONAL_ID, "payments");
        names.put(ResourceType.CLUSTER, "kafka-cluster");
        for (Map.Entry<ResourceType, String> each : names.entrySet())
            for (AclOperation operation : org.apache.kafka.security.authorizer.AclEntry.supportedOperations(each.getKey()).stream().sorted().toList())
                users.put(each.getKey() + ":" + operation, List.of(acl(each.getKey(), each.getValue(), PatternType.LITERAL, operation, AclPermissionType.ALLOW)));
        users.put("everything", names.keySet().stream().map(type -> acl(type, type == ResourceType.CLUSTER ? "kafka-cluster" : "*", PatternType.LITERAL, AclOperation.ALL, AclPermissionType.ALLOW)).toList());
        Random random = new Random(25);
        List<String> some = List.of("orders", "secret", "absent", "removed", "o", "s", "n", "readers", "payers", "modern", "r", "p", "payments", "refunds", "*");
        List<ResourceType> types = List.of(ResourceType.TOPIC, ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID, ResourceType.CLUSTER);
        for (int seed = 0; seed < 40; seed++) {
            List<AclBinding> acls = new ArrayList<>();
            for (int count = 3 + random.nextInt(10); count > 0; count--) {
                ResourceType type = types.get(random.nextInt(types.size()));
                boolean cluster = type == ResourceType.CLUSTER;
                String name = cluster ? "kafka-cluster" : some.get(random.nextInt(some.size()));
                PatternType pattern = cluster || name.equals("*") || random.nextBoolean() ? PatternType.LITERAL : PatternType.PREFIXED;
                List<AclOperation> operations = new ArrayList<>(org.apache.kafka.security.authorizer.AclEntry.supportedOperations(type).stream().sorted().toList());
                operations.add(AclOperation.ALL);
                AclPermissionType permission = random.nextInt(4) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW;
                acls.add(acl(type, name, pattern, operations.get(random.nextInt(operations.size())), permission));
            }
            users.put("random-" + seed, acls);
        }
        for (AclOperation operation : List.of(AclOperation.CREATE_TOKENS, AclOperation.DESCRIBE_TOKENS, AclOperation.DESCRIBE, AclOperation.ALL)) {
            users.put("USER:" + operation, List.of(acl(ResourceType.USER, "User:owner", PatternType.PREFIXED, operation, AclPermissionType.ALLOW)));
            users.put("TOKEN:" + operation, List.of(acl(ResourceType.DELEGATION_TOKEN, "*", PatternType.LITERAL, operation, AclPermissionType.ALLOW)));
        }
        return users;
    }

    static AclBinding acl(ResourceType type, String name, PatternType pattern, AclOperation operation, AclPermissionType permission) {
        return new AclBinding(new ResourcePattern(type, name, pattern), new AccessControlEntry("User:?", "*", operation, permission));
    }

    static void prepare(String broker, Map<String, List<AclBinding>> users) throws Exception {
        Properties login = new Properties();
        login.put("bootstrap.servers", broker);
        login.put("security.protocol", "SASL_PLAINTEXT");
        login.put("sasl.mechanism", "PLAIN");
        login.put("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"admin-secret\";");
        admin = Admin.create(login);
        hmac = admin.createDelegationToken(new CreateDelegationTokenOptions().owner(new KafkaPrincipal("User", "owner"))).delegationToken().get().hmac();
        admin.createTopics(List.of("orders", "secret", "removed").stream().map(name -> new NewTopic(name, 1, (short) 1)).toList()).all().get();
        // The controller answers before the broker knows.
        while (admin.listTopics().names().get().size() < 3) Thread.sleep(50);
        admin.describeTopics(List.of("orders", "secret")).allTopicNames().get().forEach((name, it) -> TOPICS.put(name, it.topicId()));
        for (String group : List.of("readers", "payers"))
            admin.alterConsumerGroupOffsets(group, Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1), new TopicPartition("secret", 0), new OffsetAndMetadata(1))).all().get();
        for (String id : List.of("payments", "refunds")) {
            Properties transactional = new Properties();
            transactional.putAll(login);
            transactional.put("transactional.id", id);
            try (KafkaProducer<String, String> producer = new KafkaProducer<>(transactional, new StringSerializer(), new StringSerializer())) {
                producer.initTransactions();
            }
        }
        List<AclBinding> all = new ArrayList<>();
        int number = 0;
        for (List<AclBinding> acls : users.values()) {
            String principal = "User:user" + number++ + "x";
            for (AclBinding acl : acls)
                all.add(new AclBinding(acl.pattern(), new AccessControlEntry(principal, "*", acl.entry().operation(), acl.entry().permissionType())));
        }
        admin.createAcls(all).all().get();
        while (admin.describeAcls(all.get(all.size() - 1).toFilter()).values().get().isEmpty()) Thread.sleep(50);
    }

    /** Waits until the broker lists a new topic, because the responses to later requests depend on it. */
    static void awaitTopic(Predicate<TopicListing> isNew) throws Exception {
        for (int attempts = 3000; admin.listTopics().listings().get().stream().noneMatch(isNew); attempts--) {
            if (attempts == 0) throw new IllegalStateException("the broker does not list a topic that was created");
            Thread.sleep(20);
        }
    }

    public static void main(String[] arguments) throws Exception {
        List<Ask> asks = Files.readAllLines(Path.of(arguments[0])).stream().filter(line -> !line.startsWith("#") && !line.isBlank()).map(Ask::of).toList();
        Map<String, List<AclBinding>> users = users();
        prepare(arguments[1], users);
        // For each request and listener: what is answered, and to whom.
        Map<String, Map<String, List<String>>> table = new LinkedHashMap<>();
        int number = 0;
        for (String name : users.keySet()) {
            String user = "user" + number++ + "x";
            for (char listener : new char[] {'b', 'c'}) {
                String address = arguments[listener == 'b' ? 1 : 2];
                Connection connection = new Connection(address, user);
                for (Ask ask : asks) {
                    if (ask.listener != listener && ask.listener != '*' && !(ask.listener == '!' && listener == 'b')) continue;
                    String answer = answer(connection, ask, user);
                    if (answer.equals("connection closed")) connection = new Connection(address, user);
                    if (ask.listener == '!' && !answer.contains("FAILED")) {
                        Uuid id = admin.createTopics(List.of(new NewTopic("removed", 1, (short) 1))).topicId("removed").get();
                        awaitTopic(topic -> topic.topicId().equals(id));
                    }
                    if (answer.equals("[new-{u}]")) awaitTopic(topic -> topic.name().equals("new-" + user));
                    table.computeIfAbsent((listener == 'b' ? "" : "controller: ") + ask.line, it -> new LinkedHashMap<>())
                        .computeIfAbsent(answer, it -> new ArrayList<>()).add(name);
                }
                connection.close();
            }
        }
        StringBuilder text = new StringBuilder();
        table.forEach((request, answers) -> {
            text.append(request).append('\n');
            // Those who get the most common answer are all who stand nowhere else.
            List<String> most = answers.values().stream().max(Comparator.comparingInt(List::size)).orElseThrow();
            answers.forEach((answer, names) ->
                text.append("  ").append(answer).append("\n    ").append(names == most ? "all others" : String.join(" ", names)).append('\n'));
        });
        System.out.write(text.toString().getBytes(StandardCharsets.UTF_8));
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }
}

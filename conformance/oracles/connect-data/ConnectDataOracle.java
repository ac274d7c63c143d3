import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** Runs the commands of scripts on the Java classes, and writes their output into the scripts. */
@SuppressWarnings("unchecked")
public class ConnectDataOracle {
    private final Map<String, String> macros = new HashMap<>();
    private final JsonConverter input = new JsonConverter(false);
    private Object converter;
    private Transformation<SinkRecord> transform;
    private Predicate<SinkRecord> predicate;

    public static void main(String[] files) throws Exception {
        for (String file : files) {
            ConnectDataOracle oracle = new ConnectDataOracle();
            oracle.input.configure(Map.of("replace.null.with.default", "false"), false);
            List<String> lines = new ArrayList<>();
            for (String line : Files.readAllLines(Path.of(file))) {
                if (line.isEmpty() || line.startsWith("#") || line.startsWith("> ")) lines.add(line);
                if (!line.startsWith("> ")) continue;
                try {
                    lines.addAll(oracle.run(line.substring(2)));
                } catch (RuntimeException e) {
                    lines.add("error");
                }
            }
            Files.write(Path.of(file), lines);
        }
    }

    private List<String> run(String line) throws Exception {
        for (var macro : macros.entrySet()) line = line.replace("@" + macro.getKey() + "@", macro.getValue());
        String[] command = split(line, " ");
        String[] named = split(command[1], " ");
        switch (command[0]) {
            case "let" -> macros.put(named[0], named[1]);
            case "converter" -> {
                converter = create(named[0]);
                if (converter instanceof HeaderConverter header) header.configure(settings("converter.type=value; " + named[1]));
                else ((Converter) converter).configure(settings(named[1]), false);
            }
            case "transform" -> (transform = (Transformation<SinkRecord>) create(named[0])).configure(settings(named[1]));
            case "predicate" -> (predicate = (Predicate<SinkRecord>) create(named[0])).configure(settings(named[1]));
            case "write" -> {
                SchemaAndValue data = data(command[1]);
                return List.of(escape(converter instanceof HeaderConverter header ? header.fromConnectHeader("t", "h", data.schema(), data.value())
                    : ((Converter) converter).fromConnectData("t", data.schema(), data.value())));
            }
            case "read" -> {
                SchemaAndValue data = converter instanceof HeaderConverter header ? header.toConnectHeader("t", "h", unescape(command[1]))
                    : ((Converter) converter).toConnectData("t", unescape(command[1]));
                return List.of(data == null ? "null" : describe(data.schema(), data.value()));
            }
            case "apply" -> { return describe(transform.apply(record(command[1]))); }
            case "test" -> { return List.of("" + predicate.test(record(command[1]))); }
            default -> throw new Exception("unknown command " + line);
        }
        return List.of();
    }

    private static Object create(String name) throws Exception {
        return Class.forName(name).getConstructor().newInstance();
    }

    private static String[] split(String text, String separator) {
        return Arrays.copyOf((text.contains(separator) ? text : text + separator).split(separator, 2), 2);
    }

    private static Map<String, String> settings(String text) {
        Map<String, String> settings = new TreeMap<>();
        for (String setting : text.split("; ")) if (!setting.isEmpty()) settings.put(split(setting, "=")[0], split(setting, "=")[1]);
        return settings;
    }

    private SchemaAndValue data(String text) {
        String[] parts = text.contains(" => ") ? split(text, " => ") : new String[] {"null", text};
        return input.toConnectData("t", ("{\"schema\":" + parts[0] + ",\"payload\":" + parts[1] + "}").getBytes(StandardCharsets.UTF_8));
    }

    private SinkRecord record(String text) {
        Map<String, String> parts = settings(text);
        SchemaAndValue key = data(parts.getOrDefault("key", "null")), value = data(parts.getOrDefault("value", "null"));
        Long timestamp = parts.containsKey("timestamp") ? Long.valueOf(parts.get("timestamp")) : null;
        SinkRecord record = new SinkRecord(parts.getOrDefault("topic", "t"), 2, key.schema(), key.value(), value.schema(), value.value(), 42,
            timestamp, TimestampType.CREATE_TIME) {
            // The constructor of SinkRecord takes no null partition.
            @Override
            public SinkRecord newRecord(String topic, Integer partition, Schema keySchema, Object key, Schema valueSchema, Object value,
                    Long timestamp, Iterable<Header> headers) {
                return super.newRecord(topic, partition == null ? -1 : partition, keySchema, key, valueSchema, value, timestamp, headers);
            }
        };
        parts.forEach((name, data) -> { if (name.startsWith("header.")) record.headers().add(name.substring(7), data(data)); });
        return record;
    }

    private static List<String> describe(SinkRecord record) {
        if (record == null) return List.of("dropped");
        List<String> lines = new ArrayList<>();
        String metadata = record.topic() + " " + record.kafkaPartition() + " " + (record.timestamp() == null ? -1 : record.timestamp());
        if (!metadata.equals("t 2 -1")) lines.add("record " + metadata);
        if (record.key() != null || record.keySchema() != null) lines.add("key " + describe(record.keySchema(), record.key()));
        lines.add("value " + describe(record.valueSchema(), record.value()));
        for (Header header : record.headers()) lines.add("header " + header.key() + " " + describe(header.schema(), header.value()));
        return lines;
    }

    private static String describe(Schema schema, Object value) {
        return (schema == null ? "" : describe(schema) + " => ") + describeValue(value);
    }

    private static String describe(Schema schema) {
        if (schema == null) return "none";
        return schema.type().name().toLowerCase() + (schema.isOptional() ? "?" : "")
            + (schema.name() == null ? "" : "<" + schema.name().replace("org.apache.kafka.connect.data.", "") + ">")
            + (schema.version() == null ? "" : "v" + schema.version())
            + (schema.doc() == null ? "" : "'" + schema.doc() + "'")
            + (schema.parameters() == null ? "" : schema.parameters().entrySet().stream().map(entry -> "+" + entry).collect(Collectors.joining()))
            + switch (schema.type()) {
                case ARRAY -> "[" + describe(schema.valueSchema()) + "]";
                case MAP -> "[" + describe(schema.keySchema()) + ", " + describe(schema.valueSchema()) + "]";
                case STRUCT -> schema.fields().stream().map(field -> field.name() + ": " + describe(field.schema())).collect(Collectors.joining(", ", "{", "}"));
                default -> "";
            }
            + (schema.defaultValue() == null ? "" : "=" + describeValue(schema.defaultValue()));
    }

    private static String describeValue(Object value) {
        if (value instanceof String text) return "\"" + escape(text.getBytes(StandardCharsets.UTF_8)) + "\"";
        if (value instanceof byte[] bytes) return "b\"" + escape(bytes) + "\"";
        if (value instanceof Date date) return date.getTime() + "ms";
        if (value instanceof List<?> items) return items.stream().map(ConnectDataOracle::describeValue).collect(Collectors.joining(", ", "[", "]"));
        if (value instanceof Map<?, ?> map) return map.entrySet().stream()
            .map(entry -> describeValue(entry.getKey()) + ": " + describeValue(entry.getValue())).sorted().collect(Collectors.joining(", ", "{", "}"));
        if (value instanceof Struct struct) return struct.schema().fields().stream()
            .map(field -> describeValue(struct.getWithoutDefault(field.name()))).collect(Collectors.joining(", ", "(", ")"));
        return value + (value instanceof Byte ? "i8" : value instanceof Short ? "i16" : value instanceof Integer ? "i32" : value instanceof Long ? "i64"
            : value instanceof Float ? "f32" : value instanceof Double ? "f64" : value instanceof BigDecimal ? "dec" : "");
    }

    private static String escape(byte[] bytes) {
        if (bytes == null) return "<null>";
        StringBuilder text = new StringBuilder();
        for (byte b : bytes) text.append(b >= ' ' && b < 127 && b != '%' ? "" + (char) b : String.format("%%%02X", b));
        return text.toString();
    }

    private static byte[] unescape(String text) {
        if (text.equals("<null>")) return null;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < text.length(); i++) bytes.write(text.charAt(i) == '%' ? Integer.parseInt(text.substring(i + 1, (i += 2) + 1), 16) : text.charAt(i));
        return bytes.toByteArray();
    }
}

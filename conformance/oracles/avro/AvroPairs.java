import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Prints one line of JSON for each seed from FIRST: a random schema, a changed copy, their texts as Avro prints them, why the copy
 * cannot read the original, and a random record of the original in binary and in JSON. Arguments: FIRST COUNT.
 */
public class AvroPairs {
    static final ObjectMapper JSON = new ObjectMapper();
    static final String[] PRIMITIVES = {"null", "boolean", "int", "long", "float", "double", "bytes", "string"};

    final Random random;
    /** The full names that are defined so far. */
    final List<String> names = new ArrayList<>();

    AvroPairs(long seed) {
        random = new Random(seed * 0x9e3779b97f4a7c15L);
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
        long first = Long.parseLong(arguments[0]);
        for (long seed = first; seed < first + Long.parseLong(arguments[1]); seed++) {
            out.println(new AvroPairs(seed).row(seed));
        }
        out.flush();
    }

    ObjectNode row(long seed) throws IOException {
        JsonNode old;
        Schema writer;
        do {
            names.clear();
            old = oneIn(6) ? type(3, "") : named("record", 3, "");
            writer = parse(old);
        } while (writer == null);
        // The wrapper lets a change replace the whole schema.
        ArrayNode holder = JSON.createArrayNode().add(old.deepCopy());
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            change(holder);
        }
        Schema reader = parse(holder.get(0));
        ObjectNode row = JSON.createObjectNode().put("seed", seed).put("old", old.toString()).put("new", holder.get(0).toString());
        if (reader != null) {
            row.put("stored", reader.toString()).put("reasons", reasons(reader, writer));
        }
        try {
            Object datum = datum(writer, 0);
            ByteArrayOutputStream binary = new ByteArrayOutputStream(), json = new ByteArrayOutputStream();
            EncoderFactory factory = EncoderFactory.get();
            write(writer, datum, oneIn(2) ? factory.binaryEncoder(binary, null) : factory.blockingBinaryEncoder(binary, null));
            write(writer, datum, factory.jsonEncoder(writer, json));
            // The JSON encoder writes nothing for a record that holds no primitive value.
            if (json.size() > 0) {
                row.put("record", HexFormat.of().formatHex(binary.toByteArray())).put("json", json.toString(StandardCharsets.UTF_8));
            }
        } catch (IllegalStateException | StackOverflowError | NullPointerException recursive) {
            // The schema has no record of a reasonable depth, or it is one of the recursive schemas on which the JSON encoder fails.
        }
        return row;
    }

    static Schema parse(JsonNode json) {
        try {
            return new Schema.Parser(NameValidator.STRICT_VALIDATOR).setValidateDefaults(true).parse(json.toString());
        } catch (RuntimeException refused) {
            return null;
        }
    }

    static String reasons(Schema reader, Schema writer) {
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities().stream()
                .map(it -> it.getType() + " " + it.getLocation()).collect(Collectors.joining("; "));
        } catch (AvroRuntimeException ambiguousAlias) {
            return "fails";
        }
    }

    static void write(Schema schema, Object datum, Encoder encoder) throws IOException {
        new GenericDatumWriter<>(schema).write(datum, encoder);
        encoder.flush();
    }

    boolean oneIn(int count) {
        return random.nextInt(count) == 0;
    }

    String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    JsonNode type(int depth, String namespace) {
        return switch (random.nextInt(depth == 0 ? 5 : 12)) {
            case 0 -> new TextNode(names.isEmpty() ? "int" : pick(names.toArray(String[]::new)));
            case 1 -> named(pick("enum", "fixed"), depth, namespace);
            case 5 -> JSON.createObjectNode().put("type", "array").set("items", type(depth - 1, namespace));
            case 6 -> JSON.createObjectNode().put("type", "map").set("values", type(depth - 1, namespace));
            case 7, 8 -> named("record", depth - 1, namespace);
            case 9, 10 -> {
                ArrayNode union = JSON.createArrayNode();
                for (int branches = 1 + random.nextInt(3); branches > 0; branches--) {
                    union.add(union.isEmpty() && oneIn(2) ? new TextNode("null") : type(depth - 1, namespace));
                }
                yield union;
            }
            case 11 -> JSON.createObjectNode().put("x", random.nextInt(999) * Math.pow(10, random.nextInt(9)) / 8).put("type", pick(PRIMITIVES));
            default -> new TextNode(pick(PRIMITIVES));
        };
    }

    ObjectNode named(String kind, int depth, String enclosing) {
        String name = "T" + names.size(), namespace = oneIn(4) ? pick("a", "a.b") : enclosing;
        names.add(namespace.isEmpty() ? name : namespace + "." + name);
        ObjectNode type = JSON.createObjectNode().put("name", name).put("type", kind);
        if (!namespace.equals(enclosing) || oneIn(8)) {
            type.put("namespace", namespace);
        }
        if (kind.equals("fixed")) {
            type.put("size", random.nextInt(3));
        } else if (kind.equals("enum")) {
            type.putArray("symbols").add("A").add(pick("B", "C"));
        } else {
            ArrayNode fields = type.putArray("fields");
            for (int count = random.nextInt(4); count > 0; count--) {
                fields.addObject().put("name", "f" + fields.size()).set("type", type(depth, namespace));
            }
        }
        return type;
    }

    /** Replaces or edits one type somewhere in the schema. */
    void change(ArrayNode holder) {
        List<Runnable> changes = new ArrayList<>();
        collect(holder.get(0), type -> holder.set(0, type), changes);
        changes.get(random.nextInt(changes.size())).run();
    }

    void collect(JsonNode type, Consumer<JsonNode> replace, List<Runnable> changes) {
        changes.add(() -> replace.accept(oneIn(2) ? JSON.createArrayNode().add("null").add(type) : type(1, "")));
        if (type instanceof ArrayNode union) {
            changes.add(() -> union.insert(random.nextInt(union.size() + 1), type(1, "")));
            changes.add(() -> union.remove(random.nextInt(union.size() + 1)));
            for (int index = 0; index < union.size(); index++) {
                int branch = index;
                collect(union.get(branch), it -> union.set(branch, it), changes);
            }
        } else if (type instanceof ObjectNode object) {
            for (String inner : List.of("items", "values")) {
                if (object.has(inner)) {
                    collect(object.get(inner), it -> object.set(inner, it), changes);
                }
            }
            if (object.has("name")) {
                changes.add(() -> rename(object, "U" + random.nextInt(9)));
                changes.add(() -> object.put("namespace", pick("", "a", "c")));
            }
            if (object.has("size")) {
                changes.add(() -> object.put("size", random.nextInt(3)));
            }
            if (object.get("symbols") instanceof ArrayNode symbols) {
                changes.add(() -> symbols.set(symbols.size() - 1, pick("B", "C", "D")));
                changes.add(() -> object.put("default", "A"));
            }
            if (object.get("fields") instanceof ArrayNode fields) {
                collectFields(fields, changes);
            }
        }
    }

    void collectFields(ArrayNode fields, List<Runnable> changes) {
        changes.add(() -> fields.remove(random.nextInt(fields.size() + 1)));
        changes.add(() -> {
            ObjectNode field = fields.insertObject(random.nextInt(fields.size() + 1)).put("name", "g" + random.nextInt(9));
            if (oneIn(2)) {
                field.put("type", pick("int", "double", "string")).put("default", 1);
            } else {
                field.set("type", type(1, ""));
            }
        });
        for (JsonNode it : fields) {
            ObjectNode field = (ObjectNode) it;
            changes.add(() -> rename(field, "h" + random.nextInt(9)));
            collect(field.get("type"), type -> field.set("type", type), changes);
        }
    }

    void rename(ObjectNode object, String name) {
        if (!oneIn(3)) {
            object.putArray("aliases").add(pick("", "", ".", "a.") + object.get("name").asText()).add(pick("f1", "x", "y"));
        }
        object.put("name", name);
    }

    Object datum(Schema schema, int depth) {
        if (depth > 12) {
            throw new IllegalStateException();
        }
        int count = depth > 5 ? 0 : random.nextInt(3);
        return switch (schema.getType()) {
            case NULL -> null;
            case BOOLEAN -> random.nextBoolean();
            case INT -> random.nextInt() >> random.nextInt(32);
            case LONG -> random.nextLong() >> random.nextInt(64);
            // Exact in both widths, because Java prints a float as a double.
            case FLOAT -> oneIn(8) ? Float.NaN : random.nextInt(9999) / 4f;
            case DOUBLE -> oneIn(8) ? Double.NEGATIVE_INFINITY : random.nextInt() / 8.0;
            case BYTES -> ByteBuffer.wrap(bytes(count));
            case STRING -> pick("", "text", "\"\u00e9\n\u0001");
            case ENUM -> new GenericData.EnumSymbol(schema, schema.getEnumSymbols().get(random.nextInt(2)));
            case FIXED -> new GenericData.Fixed(schema, bytes(schema.getFixedSize()));
            case UNION -> datum(schema.getTypes().get(random.nextInt(schema.getTypes().size())), depth + 1);
            case ARRAY -> {
                List<Object> items = new ArrayList<>();
                while (items.size() < count) {
                    items.add(datum(schema.getElementType(), depth + 1));
                }
                yield items;
            }
            case MAP -> {
                Map<String, Object> entries = new LinkedHashMap<>();
                while (entries.size() < count) {
                    entries.put("k" + entries.size(), datum(schema.getValueType(), depth + 1));
                }
                yield entries;
            }
            case RECORD -> {
                GenericData.Record record = new GenericData.Record(schema);
                schema.getFields().forEach(field -> record.put(field.pos(), datum(field.schema(), depth + 1)));
                yield record;
            }
        };
    }

    byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}

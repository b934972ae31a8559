import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.Scanner;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** Reads lines such as "FetchRequest 12", and prints the vectors of those that the Kafka on the class path has. */
record Vectors(Schema schema, short version) {
    private static final JsonMapper JSON = JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
    private static final List<String> PACKAGES =
        List.of("common.message", "coordinator.group.generated", "coordinator.share.generated", "coordinator.transaction.generated");
    // Values whose JSON is longer are drawn again, which keeps the file small.
    private static final int PREFERRED_LENGTH = 9000;
    private static final int MAX_DRAWS = 50;

    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        for (Scanner input = new Scanner(System.in); input.hasNext();) {
            var schema = Schema.find(input.next());
            short version = input.nextShort();
            if (schema.isPresent() && schema.get().versions().contains(version)) new Vectors(schema.get(), version).print();
        }
    }

    private void print() throws IOException, ReflectiveOperationException {
        Set<JsonNode> printed = new HashSet<>();
        for (Values.Case kind : Values.Case.values()) {
            if (hasTags(kind) && !schema.flexible().contains(version)) continue;
            boolean isLastOfItsEncoding = version == schema.versions().last() || version == schema.flexible().first() - 1;
            if (kind == Values.Case.LONG && !isLastOfItsEncoding) continue;
            ObjectNode vector = vector(kind);
            if (printed.add(vector.get("hex"))) System.out.println(JSON.writeValueAsString(vector));
        }
    }

    private ObjectNode vector(Values.Case kind) throws ReflectiveOperationException {
        String caseName = kind.name().toLowerCase(Locale.ROOT);
        Values values;
        ObjectNode fields;
        int draw = 0;
        do {
            values = new Values(kind, version, new Random(Objects.hash(className(), version, caseName, draw)));
            fields = values.struct(schema.fields());
            if (hasVersionField()) fields.put("version", version);
        } while (fields.toString().length() > PREFERRED_LENGTH && ++draw < MAX_DRAWS);

        var read = converter().getMethod("read", JsonNode.class, short.class);
        Message message = (Message) read.invoke(null, forConverter(schema.fields(), fields), version);
        if (hasTags(kind)) values.addUnknownTags(message, schema.fields(), fields, 3);
        ObjectNode vector = heading(caseName);
        vector.set("fields", fields);
        return vector.put("hex", prefix() + encode(message));
    }

    private ObjectNode heading(String caseName) {
        ObjectNode vector = JSON.createObjectNode().put("api", schema.name().replaceFirst("(Request|Response)$", ""));
        if (schema.apiKey() >= 0) vector.put("key", schema.apiKey());
        vector.put("kind", schema.type().replace("coordinator-", "coord")).put("version", version).put("case", caseName);
        if (isApi()) {
            ApiMessageType api = ApiMessageType.fromApiKey((short) schema.apiKey());
            vector.put("header", schema.type().equals("request") ? api.requestHeaderVersion(version) : api.responseHeaderVersion(version));
        }
        if (!prefix().isEmpty()) vector.put("prefix", prefix().length() / 2);
        return vector;
    }

    private String encode(Message message) throws ReflectiveOperationException {
        ObjectSerializationCache cache = new ObjectSerializationCache();
        ByteBuffer bytes = ByteBuffer.allocate(message.size(cache, version));
        message.write(new ByteBufferAccessor(bytes), cache, version);
        Message decoded = message.getClass().getConstructor().newInstance();
        decoded.read(new ByteBufferAccessor(bytes.flip()), version);
        if (bytes.hasRemaining() || !decoded.equals(message)) {
            throw new IllegalStateException("Kafka does not read back version " + version + " of " + message);
        }
        return HexFormat.of().formatHex(bytes.array());
    }

    /** A stored key begins with its type, and most other stored records with their version. */
    private String prefix() {
        if (isApi() || schema.type().equals("header") || hasVersionField() || schema.name().equals("AbortedTxn")) return "";
        return HexFormat.of().toHexDigits(schema.type().equals("coordinator-key") ? (short) schema.apiKey() : version);
    }

    private Class<?> converter() throws ClassNotFoundException {
        for (String name : PACKAGES) {
            Class<?> found = Class.forName(Message.class.getModule(), "org.apache.kafka." + name + "." + className() + "JsonConverter");
            if (found != null) return found;
        }
        throw new ClassNotFoundException(className() + " is in none of the packages " + PACKAGES);
    }

    private static JsonNode forConverter(List<Schema.Field> fields, JsonNode struct) {
        ObjectNode converted = JSON.createObjectNode();
        for (Schema.Field field : fields) {
            if (struct.has(field.name())) converted.set(field.name(), forConverter(field, struct.get(field.name())));
        }
        return converted;
    }

    private static JsonNode forConverter(Schema.Field field, JsonNode value) {
        if (value.isNull()) return value;
        if (value.isArray()) {
            ArrayNode converted = JSON.createArrayNode();
            value.forEach(element -> converted.add(forConverter(field, element)));
            return converted;
        }
        if (field.isStruct()) return forConverter(field.fields(), value);
        return switch (field.type()) {
            case "uuid" -> {
                UUID id = UUID.fromString(value.asText());
                yield TextNode.valueOf(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()).toString());
            }
            case "bytes", "records" -> BinaryNode.valueOf(HexFormat.of().parseHex(value.asText()));
            case "int8", "int16", "uint16", "int32" -> IntNode.valueOf(value.intValue());
            default -> value;
        };
    }

    private String className() {
        return schema.name() + (isApi() || schema.type().equals("header") ? "Data" : "");
    }

    private boolean isApi() {
        return schema.type().equals("request") || schema.type().equals("response");
    }

    private boolean hasVersionField() {
        return schema.type().equals("data") && schema.fields().get(0).name().equals("version");
    }

    private static boolean hasTags(Values.Case kind) {
        return kind == Values.Case.TAGS1 || kind == Values.Case.TAGS2;
    }
}

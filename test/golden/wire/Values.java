import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/** Chooses the values of a message's fields. A change in the order of the random draws changes most vectors. */
record Values(Case kind, int version, Random random) {
    /** ZERO has the defaults, NULL has nulls and the smallest numbers, and the cases from FILL1 on are random. */
    enum Case { ZERO, NULL, EMPTY, MAX, FILL1, FILL2, FILL3, TAGS1, TAGS2, LONG }

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final List<String> WORDS = List.of("a", "orders", "caf\u00e9", "\u65e5\u672c\u8a9e", "\ud83d\ude80x",
        "tab\tquote\"back\\slash", "nul\0mid", "e\u0301", " spaced ", "UPPER.lower_dash-1", "\u0416\u0416", "\u00a0", "0", "null");
    private static final List<Double> DOUBLES = List.of(0.0, -0.0, 0.1, 1e-300, Double.MAX_VALUE, -123456.789, Double.MIN_VALUE, 1048576.0);
    // Batches of one, two and three records. The codec of messages does not look into them.
    private static final List<String> BATCHES = List.of(
        "00000000000000000000003c00000003024017795e0000000000000000018bcfe568000000018bcfe56800ffffffffffffffffffffffffffff00000001"
            + "14000000046b3004763000",
        "000000000000000a000000470000000302bdd64d910000000000010000018bcfe568000000018bcfe56801ffffffffffffffffffffffffffff00000002"
            + "14000000046b300476310014000202046b3104763100",
        "00000000000000140000005200000003026a9f95980000000000020000018bcfe568000000018bcfe56802ffffffffffffffffffffffffffff00000003"
            + "14000000046b300476320014000202046b310476320014000404046b3204763200");

    ObjectNode struct(List<Schema.Field> fields) {
        ObjectNode struct = NODES.objectNode();
        for (Schema.Field field : fields) {
            if (field.versions().contains(version)) struct.set(field.name(), value(field));
        }
        return struct;
    }

    /** Adds unknown tagged fields to a message and to some of its structs, and lists them in their JSON as _tags. */
    void addUnknownTags(Message message, List<Schema.Field> fields, ObjectNode json, int count) throws ReflectiveOperationException {
        if (count > 0) {
            int firstFree = fields.stream().mapToInt(Schema.Field::tag).max().orElse(-1) + 1;
            List<Integer> candidates = List.of(firstFree + random.nextInt(3), 127 + random.nextInt(2), 16383 + random.nextInt(2), 1 << 21,
                Integer.MAX_VALUE - 1);
            TreeSet<Integer> tags = new TreeSet<>();
            while (tags.size() < count) tags.add(pick(candidates));
            ArrayNode listed = json.putArray("_tags");
            for (int tag : tags) {
                String hex = randomHex(pick(List.of(0, 1, 5, 130)));
                message.unknownTaggedFields().add(new RawTaggedField(tag, HexFormat.of().parseHex(hex)));
                listed.addArray().add(tag).add(hex);
            }
        }
        for (Schema.Field field : fields) {
            if (!field.isStruct() || !json.hasNonNull(field.name())) continue;
            JsonNode value = json.get(field.name());
            if (field.tag() >= 0 && value.equals(defaultOf(field))) continue;  // Kafka does not write it
            Object member = message.getClass().getMethod(field.name()).invoke(message);
            int index = 0;
            for (Object struct : field.isArray() ? (Iterable<?>) member : List.of(member)) {
                JsonNode element = field.isArray() ? value.get(index++) : value;
                addUnknownTags((Message) struct, field.fields(), (ObjectNode) element, oneIn(3) ? 1 : 0);
            }
        }
    }

    private JsonNode value(Schema.Field field) {
        if (kind == Case.ZERO) return defaultOf(field);
        if (field.nullable().contains(version) && (kind == Case.NULL || oneIn(6))) return NODES.nullNode();
        if (field.tag() >= 0 && oneIn(4)) return defaultOf(field);
        if (!field.isArray()) return element(field);
        ArrayNode array = NODES.arrayNode();
        for (int left = arrayLength(field); left > 0; left--) array.add(element(field));
        return array;
    }

    private JsonNode defaultOf(Schema.Field field) {
        String text = field.defaultText();
        if (text.equals("null") && field.nullable().contains(version)) return NODES.nullNode();
        if (field.isArray()) return NODES.arrayNode();
        if (text.isEmpty() || text.equals("null")) return new Values(Case.ZERO, version, random).element(field);
        return switch (field.type()) {
            case "bool" -> NODES.booleanNode(Boolean.parseBoolean(text));
            case "string" -> NODES.textNode(text);
            case "float64" -> NODES.numberNode(Double.parseDouble(text));
            default -> NODES.numberNode(Long.decode(text));
        };
    }

    // From 127 elements or bytes on, a compact length takes two bytes.
    private int arrayLength(Schema.Field field) {
        if (!isRandom()) return isEmpty() ? 0 : 1;
        if (!field.isStruct()) return kind == Case.LONG ? 126 + random.nextInt(4) : random.nextInt(5);
        if (field.depth() == 1) return 1 + random.nextInt(kind == Case.LONG ? 3 : 2);
        return random.nextInt(field.depth() < 4 || kind == Case.LONG ? 3 : 2);
    }

    private JsonNode element(Schema.Field field) {
        if (field.isStruct()) return struct(field.fields());
        return switch (field.type()) {
            case "bool" -> NODES.booleanNode(isRandom() ? random.nextBoolean() : kind == Case.MAX);
            case "int8" -> integer(Byte.MIN_VALUE, Byte.MAX_VALUE);
            case "int16" -> integer(Short.MIN_VALUE, Short.MAX_VALUE);
            case "uint16" -> integer(0, 0xffff);
            case "int32" -> integer(Integer.MIN_VALUE, Integer.MAX_VALUE);
            case "uint32" -> integer(0, 0xffffffffL);
            case "int64" -> integer(Long.MIN_VALUE, Long.MAX_VALUE);
            case "float64" -> NODES.numberNode(isRandom() ? pick(DOUBLES) : fixed(0.0, -1.5, Double.MAX_VALUE));
            case "uuid" -> NODES.textNode(uuid().toString());
            case "string" -> NODES.textNode(string());
            case "bytes" -> NODES.textNode(randomHex(bytesLength()));
            case "records" -> NODES.textNode(isEmpty() ? "" : pick(BATCHES));
            default -> throw new IllegalArgumentException(field.name() + " has the unknown type " + field.type());
        };
    }

    private JsonNode integer(long min, long max) {
        long value = !isRandom() ? fixed(kind == Case.ZERO ? 0L : -1L, min, max)
            : pick(List.of(0L, 1L, -1L, 2L, 7L, 63L, 64L, 127L, 128L, 255L, 256L, 16383L, 16384L, 65535L, 65536L, 1L << 20, 1L << 40, max, min,
                random.nextLong(), random.nextLong(), (long) random.nextInt(1000), (long) random.nextInt(100000)));
        return NODES.numberNode(min + ((value - min) & (max - min)));  // wraps around, as a cast to the type does
    }

    private UUID uuid() {
        return isRandom() ? new UUID(random.nextLong(), random.nextLong()) : fixed(new UUID(0, 0), new UUID(0, 1), new UUID(-1, -1));
    }

    private String string() {
        if (kind == Case.MAX) return letters(126 + random.nextInt(3));
        if (!isRandom()) return isEmpty() ? "" : "n";
        if (kind == Case.LONG && oneIn(4)) return letters(300 + random.nextInt(300));
        return pick(WORDS) + (oneIn(3) ? "-" + random.nextInt(1000) : "");
    }

    private int bytesLength() {
        if (kind == Case.MAX) return 127 + random.nextInt(2);
        if (!isRandom()) return isEmpty() ? 0 : 1;
        return random.nextInt(20);
    }

    private static String letters(int length) {
        return "abcdefghijklmnopqrstuvwxyz".repeat(length / 26 + 1).substring(0, length);
    }

    private String randomHex(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private <T> T fixed(T whenEmpty, T whenNull, T whenMax) {
        if (isEmpty()) return whenEmpty;
        return kind == Case.NULL ? whenNull : whenMax;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private boolean oneIn(int count) {
        return isRandom() && random.nextInt(count) == 0;
    }

    private boolean isRandom() {
        return kind.compareTo(Case.FILL1) >= 0;
    }

    private boolean isEmpty() {
        return kind == Case.ZERO || kind == Case.EMPTY;
    }
}

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A message as the schema in Kafka's jars defines it. With mq's own schema, the vectors would repeat its mistakes. */
record Schema(String name, String type, int apiKey, Versions versions, Versions flexible, List<Field> fields) {
    private static final JsonMapper JSON = JsonMapper.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

    record Versions(int first, int last) {
        static Versions parse(JsonNode range) {
            String text = range.asText("none");
            if (text.equals("none")) return new Versions(0, -1);
            String[] ends = text.replace("+", "-" + Short.MAX_VALUE).split("-");
            return new Versions(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]));
        }

        boolean contains(int version) {
            return first <= version && version <= last;
        }
    }

    /** The type of an array is that of its elements. The tag is -1 and the default is empty if the schema gives none. */
    record Field(String name, String type, boolean isArray, Versions versions, Versions nullable, int tag, String defaultText,
                 int depth, List<Field> fields) {
        boolean isStruct() {
            return !fields.isEmpty();
        }
    }

    static Optional<Schema> find(String name) throws IOException {
        try (InputStream file = ClassLoader.getSystemResourceAsStream("common/message/" + name + ".json")) {
            if (file == null) return Optional.empty();
            JsonNode root = JSON.readTree(file);
            return Optional.of(new Schema(name, root.get("type").asText(), root.path("apiKey").asInt(-1),
                Versions.parse(root.path("validVersions")), Versions.parse(root.path("flexibleVersions")), readFields(root, root, 1)));
        }
    }

    private static List<Field> readFields(JsonNode root, JsonNode struct, int depth) {
        List<Field> fields = new ArrayList<>();
        for (JsonNode field : struct.path("fields")) {
            String name = field.get("name").asText();
            String type = field.get("type").asText().replace("[]", "");
            JsonNode definition = field;
            for (JsonNode common : root.path("commonStructs")) {
                if (common.get("name").asText().equals(type)) definition = common;
            }
            fields.add(new Field(Character.toLowerCase(name.charAt(0)) + name.substring(1), type,
                field.get("type").asText().startsWith("[]"),
                Versions.parse(field.path(field.has("versions") ? "versions" : "taggedVersions")),
                Versions.parse(field.path("nullableVersions")), field.path("tag").asInt(-1), field.path("default").asText(""), depth,
                readFields(root, definition, depth + 1)));
        }
        return fields;
    }
}

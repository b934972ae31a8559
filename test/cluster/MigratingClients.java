import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** The clients of kafka_migration.py. Reads "start NAME ADDRESS" and "stop NAME", and prints "NAME EVENT [KEY VALUE]". */
public class MigratingClients {
  static final Set<String> running = ConcurrentHashMap.newKeySet();
  static final Map<String, Integer> committed = new ConcurrentHashMap<>();

  public static void main(String[] arguments) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      if (words[0].equals("stop")) running.remove(words[1]);
      else if (running.add(words[1])) new Thread(() -> run(words[1], words[2], Path.of(arguments[0]))).start();
    }
    System.exit(0);
  }

  static void run(String name, String address, Path directory) {
    var properties = new Properties();
    properties.put("bootstrap.servers", address);
    try {
      if (name.startsWith("producer")) produce(name, properties);
      else if (name.equals("streams")) count(name, properties, directory);
      else consume(name, properties);
    } catch (Exception error) {
      error.printStackTrace();
      System.exit(1);
    }
    running.remove(name);
    System.out.println(name + " stopped");
  }

  /** Each transaction writes its number to four keys, and every fifth aborts. Ends at the fence. */
  static void produce(String name, Properties properties) throws Exception {
    properties.put("transactional.id", name);
    try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      try {
        for (int turn = 1; running.contains(name); turn++) {
          int number = committed.getOrDefault(name, 0) + 1;
          producer.beginTransaction();
          for (int key = 0; key < 4; key++)
            producer.send(new ProducerRecord<>("orders", name + "-" + key, turn % 5 == 0 ? "-1" : "" + number));
          producer.flush();
          Thread.sleep(50);
          if (turn % 5 == 0) {
            producer.abortTransaction();
            continue;
          }
          producer.commitTransaction();
          committed.put(name, number);
          for (int key = 0; key < 4; key++) System.out.println(name + " record " + name + "-" + key + " " + number);
        }
      } catch (KafkaException error) {
        if (!(error instanceof TopicAuthorizationException || error.getCause() instanceof TopicAuthorizationException)) throw error;
        producer.abortTransaction();
      }
    }
  }

  /** Counts through a repartition topic. Every start restores the state from the changelog. */
  static void count(String name, Properties properties, Path directory) throws Exception {
    properties.putAll(Map.of("application.id", name, "processing.guarantee", "exactly_once_v2", "commit.interval.ms", "300",
        "state.dir", Files.createTempDirectory(directory, name).toString(), "statestore.cache.max.bytes", "0",
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class,
        "session.timeout.ms", "10000", "transaction.timeout.ms", "60000"));
    var builder = new StreamsBuilder();
    builder.<String, String>stream("orders").groupBy((key, value) -> key).count().toStream().mapValues(n -> "" + n).to("counts");
    try (var streams = new KafkaStreams(builder.build(), properties)) {
      streams.start();
      while (running.contains(name)) {
        if (streams.state() == KafkaStreams.State.ERROR) throw new IllegalStateException("Streams has failed");
        Thread.sleep(100);
      }
    }
  }

  /** The name is TOPIC-PROTOCOL. */
  static void consume(String name, Properties properties) {
    properties.putAll(Map.of("group.id", name, "group.protocol", name.split("-")[1], "isolation.level", "read_committed",
        "auto.offset.reset", "earliest", "enable.auto.commit", "false"));
    try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name.split("-")[0]));
      while (running.contains(name)) {
        var records = consumer.poll(Duration.ofMillis(200));
        for (var record : records) System.out.println(name + " record " + record.key() + " " + record.value());
        if (!records.isEmpty()) consumer.commitSync();
      }
    }
  }
}

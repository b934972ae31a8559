import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Materialized;

/** The Java applications; README.md says what they do. */
public class Copy {
  static final String NAME = System.getenv("NAME"), MEMBER = System.getenv("MEMBER"), OUT = NAME + "-out";
  static final Duration WAIT = Duration.ofSeconds(1);

  static Map<String, Object> config(Map<String, Object> own) {
    var all = new HashMap<>(own);
    all.put("bootstrap.servers", System.getenv("BROKERS"));
    if (System.getenv("CA") == null) return all;
    all.putAll(Map.of("security.protocol", "SASL_SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", System.getenv("CA"),
        "sasl.mechanism", "SCRAM-SHA-256", "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s-secret\";".formatted(NAME, NAME)));
    return all;
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  /** The input of each key counts up from 0, so the state must always be the number before. */
  static void stream(String protocol) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("in").groupByKey()
        .reduce((last, next) -> number(next) == number(last) + 1 ? next : "wrong-state " + number(next), Materialized.as("last"))
        .toStream().to(OUT);
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(config(Map.of("application.id", NAME, "group.protocol", protocol,
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", 0, "state.dir", MEMBER,
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class))));
    streams.setUncaughtExceptionHandler(error -> { fail(error); return null; });
    streams.start();
  }

  static int number(String value) { return Integer.parseInt(value.split(" ")[1]); }

  static Producer<String, String> producer(Map<String, Object> own) {
    return new KafkaProducer<>(config(own), new StringSerializer(), new StringSerializer());
  }

  static void write(Producer<String, String> producer, ConsumerRecords<String, String> records) {
    records.forEach(record -> producer.send(new ProducerRecord<>(OUT, record.key(), record.value()), (where, error) -> {
      if (error != null) fail(error);
    }));
    producer.flush();
  }

  static void consume(String protocol, java.util.function.BiConsumer<Consumer<String, String>, ConsumerRecords<String, String>> handle) {
    var consumer = new KafkaConsumer<>(config(Map.of("group.id", NAME, "group.protocol", protocol, "auto.offset.reset", "earliest",
        "enable.auto.commit", false, "isolation.level", "read_committed")), new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(Set.of("in"));
    for (;;) {
      var records = consumer.poll(WAIT);
      if (records.count() > 0) handle.accept(consumer, records);
    }
  }

  public static void main(String[] arguments) {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    if (NAME.startsWith("streams-")) {
      stream(NAME.equals("streams-classic") ? "classic" : "streams");
    } else if (NAME.equals("java-txn")) {
      var producer = producer(Map.of("transactional.id", MEMBER));
      producer.initTransactions();
      consume("classic", (consumer, records) -> {
        producer.beginTransaction();
        write(producer, records);
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
      });
    } else if (NAME.equals("java-share")) {
      var producer = producer(Map.of());
      var worker = new KafkaShareConsumer<>(config(Map.of("group.id", NAME)), new StringDeserializer(), new StringDeserializer());
      worker.subscribe(Set.of("in"));
      for (;;) write(producer, worker.poll(WAIT));
    } else {  // It also watches its own group, as a lag monitor does.
      var producer = producer(Map.of());
      var admin = Admin.create(config(Map.of()));
      consume("consumer", (consumer, records) -> {
        write(producer, records);
        consumer.commitSync();
        admin.describeConsumerGroups(Set.of(NAME)).all().toCompletionStage().toCompletableFuture().join();
        admin.listConsumerGroupOffsets(NAME).all().toCompletionStage().toCompletableFuture().join();
      });
    }
  }
}

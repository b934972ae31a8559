import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

/** Java's producers and consumers; README.md has their commands. */
public class Actors {
  static final String BROKERS = System.getenv("BROKERS"), TOPIC = System.getenv("TOPIC");

  record Actor(String name, BlockingQueue<String[]> commands) {
    void say(String text) { System.out.println(name + " " + text.replace('\n', ' ')); }

    void run() {
      try {
        var first = commands.take();
        if (first[1].equals("consume")) consume(first[2]);
        else produce(first[2].equals("transactional"));
      } catch (Throwable error) {
        error.printStackTrace();
        say("fatal " + error + ", caused by " + error.getCause());
      }
    }

    void produce(boolean isTransactional) throws InterruptedException {
      var config = new HashMap<String, Object>(Map.of("bootstrap.servers", BROKERS, "client.id", name));
      if (isTransactional) config.put("transactional.id", name);
      var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
      if (isTransactional) producer.initTransactions();
      for (var result = "";;) {
        say("done " + result);
        var words = commands.take();
        result = "";
        switch (words[1]) {
          case "begin" -> producer.beginTransaction();
          case "write" -> result = write(producer, isTransactional, Arrays.asList(words).subList(2, words.length));
          case "commit" -> result = commit(producer);
          default -> producer.abortTransaction();
        }
      }
    }

    /** After an error in a transaction, the abort throws if that error was fatal. Without transactions, the next send does. */
    String write(Producer<String, String> producer, boolean isTransactional, List<String> values) throws InterruptedException {
      var sent = new ArrayList<Future<RecordMetadata>>();
      for (var value : values) {
        try {
          sent.add(producer.send(new ProducerRecord<>(TOPIC, value.charAt(0) - '0', value, value)));
        } catch (KafkaException error) {
          if (!isTransactional) throw error;
          sent.add(CompletableFuture.failedFuture(error));
        }
      }
      var offsets = new StringJoiner(" ");
      for (var one : sent) {
        try {
          offsets.add(Long.toString(one.get().offset()));
        } catch (ExecutionException error) {
          say("error " + error.getCause());
          offsets.add("failed");
        }
      }
      return offsets.toString();
    }

    String commit(Producer<String, String> producer) {
      try {
        producer.commitTransaction();
        return "";
      } catch (KafkaException error) {
        say("error " + error);
        return "failed";
      }
    }

    void consume(String protocol) {
      var consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", BROKERS, "client.id", name, "group.id", name, "group.protocol", protocol,
          "auto.offset.reset", "earliest", "enable.auto.commit", false, "isolation.level", "read_committed"),
          new StringDeserializer(), new StringDeserializer());
      consumer.subscribe(Set.of(TOPIC));
      say("done");
      for (var commits = true;;) {
        if (commands.poll() instanceof String[] words) {
          commits = words[2].equals("on");
          say("done");
        }
        var records = consumer.poll(Duration.ofMillis(200));
        records.forEach(record -> say("read " + record.offset() + " " + record.value()));
        try {
          if (commits && !records.isEmpty()) consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException error) {
          say("error " + error);
        }
      }
    }
  }

  public static void main(String[] arguments) {
    var actors = new HashMap<String, Actor>();
    new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" ")).forEach(words ->
        actors.computeIfAbsent(words[0], name -> {
          var actor = new Actor(name, new LinkedBlockingQueue<>());
          Thread.ofPlatform().daemon().start(actor::run);
          return actor;
        }).commands().add(words));
  }
}

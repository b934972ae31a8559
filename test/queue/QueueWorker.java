// The Java worker of million_jobs.py, which describes the arguments and the output.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

public class QueueWorker {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", "workers", "share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("jobs"));
        while (!System.out.checkError()) {
            var records = consumer.poll(Duration.ofSeconds(1));
            if (records.isEmpty()) continue;
            var got = new StringBuilder("got");
            var accepted = new HashMap<Integer, StringBuilder>();
            for (var record : records) {
                int job = Integer.parseInt(record.value());
                got.append(' ').append(job);
                boolean isRetried = job % 1000 == 1 && record.deliveryCount().get() == 1;
                var type = job % 1000 == 0 ? AcknowledgeType.REJECT : isRetried ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
                consumer.acknowledge(record, type);
                if (type == AcknowledgeType.ACCEPT)
                    accepted.computeIfAbsent(record.partition(), key -> new StringBuilder("confirmed")).append(' ').append(job);
            }
            print(got);
            Thread.sleep(records.count());
            consumer.commitSync().forEach((partition, error) -> {
                if (error.isEmpty() && accepted.containsKey(partition.partition())) print(accepted.get(partition.partition()));
            });
        }
    }

    static void print(StringBuilder line) {
        System.out.println(System.currentTimeMillis() + " " + line);
    }
}

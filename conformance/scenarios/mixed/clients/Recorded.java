import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Java clients that write a history down (crates/testing/history/src/format.rs), a thread and a file for each.
 *
 * <p>usage: Recorded BOOTSTRAP TOPIC PARTITIONS PAUSE_MS FOLDER
 */
public class Recorded {
    private interface Work {
        void run(Recorded client) throws Exception;
    }

    private final Map<String, Object> config = new HashMap<>();
    private final String topic;
    private final int partitions;
    private final int pauseMs;
    private final OutputStream file;
    private final int client;
    private long nextValue;

    private Recorded(String[] arguments, String name, int client) throws IOException {
        // They give a broker up soon, and a record never.
        config.putAll(Map.of("bootstrap.servers", arguments[0], "request.timeout.ms", 3000, "metadata.max.age.ms", 2000,
            "socket.connection.setup.timeout.ms", 2000, "socket.connection.setup.timeout.max.ms", 2000, "enable.metrics.push", false));
        topic = arguments[1];
        partitions = Integer.parseInt(arguments[2]);
        pauseMs = Integer.parseInt(arguments[3]);
        file = new FileOutputStream(arguments[4] + "/java-" + name + ".history", true);
        this.client = client;
        nextValue = client * 1_000_000L;
    }

    public static void main(String[] arguments) throws IOException {
        new Recorded(arguments, "send", 10).start(Recorded::send);
        new Recorded(arguments, "write", 11).start(Recorded::write);
        new Recorded(arguments, "classic", 12).start(client -> client.read("classic"));
        new Recorded(arguments, "consumer", 13).start(client -> client.read("consumer"));
    }

    private void start(Work work) {
        new Thread(() -> {
            try {
                work.run(this);
            } catch (Exception error) {
                error.printStackTrace();
                System.exit(1);
            }
        }).start();
    }

    private void record(String event, List<String> steps) throws IOException {
        file.write((System.currentTimeMillis() + " " + client + " " + event + " " + String.join("; ", steps) + "\n").getBytes());
    }

    private KafkaProducer<String, String> producer() {
        config.putAll(Map.of("delivery.timeout.ms", 300_000, "max.block.ms", 300_000, "linger.ms", 0));
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    /** Two records for each partition; the steps with their offsets. */
    private List<String> sendRound(KafkaProducer<String, String> producer) throws Exception {
        List<String> steps = new ArrayList<>();
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int index = 0; index < 2 * partitions; index++) {
            String value = Long.toString(nextValue++);
            steps.add("send " + topic + "-" + index % partitions + " " + value);
            record("add", List.of(steps.get(index)));
            sent.add(producer.send(new ProducerRecord<>(topic, index % partitions, null, value)));
        }
        for (int index = 0; index < steps.size(); index++) {
            RecordMetadata where = sent.get(index).get();
            steps.set(index, steps.get(index) + (where.hasOffset() ? "@" + where.offset() : ""));
        }
        return steps;
    }

    private void send() throws Exception {
        var producer = producer();
        while (true) {
            record("begin alone", List.of());
            record("done alone", sendRound(producer));
            Thread.sleep(pauseMs);
        }
    }

    private void write() throws Exception {
        config.putAll(Map.of("transactional.id", "java", "transaction.timeout.ms", 300_000));
        while (true) {
            var producer = producer();
            try {
                transact(producer);
            } catch (KafkaException fatal) {
                // A deposed coordinator of Apache Kafka refuses a commit for good, by a state that is old.
                if (!Boolean.getBoolean("beside.apache")) {
                    throw fatal;
                }
                fatal.printStackTrace();
                producer.close(Duration.ZERO);
            }
        }
    }

    private void transact(KafkaProducer<String, String> producer) throws Exception {
        producer.initTransactions();
        while (true) {
            Thread.sleep(pauseMs);
            producer.beginTransaction();
            record("begin transaction", List.of());
            String outcome = "failed";
            try {
                List<String> steps = sendRound(producer);
                if (Math.random() < 0.8) {
                    outcome = "unknown";
                    producer.commitTransaction();
                    record("done transaction", steps);
                    continue;
                }
            } catch (ExecutionException | KafkaException error) {
                error.printStackTrace();
            }
            record(outcome + " transaction", List.of());
            producer.abortTransaction();
        }
    }

    /** The group has the name of its protocol. */
    private void read(String protocol) throws IOException {
        config.putAll(Map.of("group.id", protocol, "group.protocol", protocol, "isolation.level", "read_committed",
            "auto.offset.reset", "earliest", "auto.commit.interval.ms", 2000, "max.poll.interval.ms", 10_000));
        if (protocol.equals("classic")) {
            config.putAll(Map.of("session.timeout.ms", 10_000, "heartbeat.interval.ms", 1000));
        }
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        List<String> steps = new ArrayList<>();
        consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> given) {
                given.forEach(partition -> steps.add("seek " + partition));
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> taken) {}
        });
        while (true) {
            record("begin alone", List.of());
            for (var found : consumer.poll(Duration.ofMillis(500))) {
                steps.add("poll " + topic + "-" + found.partition() + " " + found.value() + "@" + found.offset());
            }
            record("done alone", steps);
            steps.clear();
        }
    }
}

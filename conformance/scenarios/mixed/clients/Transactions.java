import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Transactions step by step: it reads {@code open ID TOPIC GROUP}, {@code commit ID} or {@code abort ID}, and answers "ok" or ends.
 *
 * <p>An open transaction has written its id to partitions 0 and 1, and offset 1 for the group. usage: Transactions BOOTSTRAP
 */
public class Transactions {
    public static void main(String[] arguments) throws Exception {
        var answers = System.out;
        System.setOut(System.err);
        Map<String, KafkaProducer<String, String>> open = new HashMap<>();
        for (Scanner words = new Scanner(System.in); words.hasNext(); answers.println("ok")) {
            String verb = words.next();
            String id = words.next();
            if (verb.equals("open")) {
                open.put(id, open(arguments[0], id, words.next(), words.next()));
                continue;
            }
            try (var producer = open.remove(id)) {
                if (verb.equals("commit")) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
    }

    private static KafkaProducer<String, String> open(String bootstrap, String id, String topic, String group) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "transaction.timeout.ms", 300_000,
            "group.id", group);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        producer.beginTransaction();
        for (int partition = 0; partition < 2; partition++) {
            producer.send(new ProducerRecord<>(topic, partition, null, id)).get();
        }
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.sendOffsetsToTransaction(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)), consumer.groupMetadata());
        }
        return producer;
    }
}

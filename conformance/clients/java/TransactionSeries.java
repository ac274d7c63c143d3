import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The Java client's part in conformance/clients/transactions; lib/transactions.py says what the series is. */
final class TransactionSeries {
    private static final int TRANSACTIONS = 10;
    private static final int RECORDS = 10;
    private static final int PARTITIONS = 3;

    private TransactionSeries() {}

    static void write(String topic, String name) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = Kafka.producer("transactional.id", topic + "-" + name)) {
            producer.initTransactions();
            for (int i = 0; i < TRANSACTIONS; i++) {
                producer.beginTransaction();
                for (int j = 0; j < RECORDS; j++) {
                    producer.send(new ProducerRecord<>(topic, j % PARTITIONS, Kafka.bytes(name), Kafka.bytes(i + " " + j)));
                }
                producer.flush();
                if (i % 2 == 0) producer.commitTransaction();
                else producer.abortTransaction();
            }
        }
    }

    static void print(String topic, int count, String isolation) {
        for (ConsumerRecord<byte[], byte[]> each : Kafka.readAll(topic, PARTITIONS, count, 0, "isolation.level", isolation)) {
            System.out.println(each.partition() + " " + each.offset() + " " + Kafka.text(each.key()) + " " + Kafka.text(each.value()));
        }
    }
}

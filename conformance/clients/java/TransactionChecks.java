import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/** Transactions: what is read of them at both isolation levels, who may end them, and what the admin client tells. */
final class TransactionChecks {
    private static final String[] COMMITTED = {"isolation.level", "read_committed"};

    private TransactionChecks() {}

    static void register(Frame frame) {
        frame.add("transaction_commits_and_aborts", TransactionChecks::commitsAndAborts);
        frame.add("transaction_of_several_partitions", TransactionChecks::severalPartitions);
        frame.add("transaction_follows_at_once", TransactionChecks::followsAtOnce);
        frame.add("transaction_holds_readers_back", TransactionChecks::holdsReadersBack);
        frame.add("transaction_with_offsets", TransactionChecks::withOffsets);
        frame.add("transaction_of_an_older_producer", TransactionChecks::olderProducer);
        frame.add("transaction_times_out", TransactionChecks::timesOut);
        frame.add("transaction_timeout_too_long", TransactionChecks::timeoutTooLong);
        frame.add("transaction_described_and_listed", TransactionChecks::describedAndListed);
        frame.add("transaction_fence_producers", TransactionChecks::fenceProducers);
        frame.add("transaction_aborted_by_an_administrator", TransactionChecks::abortedByAnAdministrator);
    }

    private static KafkaProducer<byte[], byte[]> producer(String id, String... config) {
        List<String> all = new ArrayList<>(List.of("transactional.id", id, "max.block.ms", "20000"));
        all.addAll(List.of(config));
        KafkaProducer<byte[], byte[]> producer = Kafka.producer(all.toArray(String[]::new));
        producer.initTransactions();
        return producer;
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, int partition, int from, int end) {
        for (int i = from; i < end; i++) producer.send(Kafka.at(topic, partition, null, "" + i));
        producer.flush();
    }

    private static void commitsAndAborts() throws Exception {
        String topic = Kafka.create("ends", 1);
        try (KafkaProducer<byte[], byte[]> producer = producer(topic)) {
            for (int i = 0; i < 6; i++) {
                producer.beginTransaction();
                send(producer, topic, 0, i * 10, i * 10 + 10);
                if (i % 2 == 0) producer.commitTransaction();
                else producer.abortTransaction();
            }
        }
        List<String> committed = new ArrayList<>();
        for (int i = 0; i < 6; i += 2) committed.addAll(Kafka.numbersAsText(i * 10, i * 10 + 10));
        Frame.equal(Kafka.values(Kafka.read(topic, 30, 0, COMMITTED)), committed, "committed values");
        Frame.equal(Kafka.values(Kafka.read(topic, 60, 0)), Kafka.numbersAsText(0, 60), "all values");
    }

    private static void severalPartitions() throws Exception {
        String topic = Kafka.create("several", 12);
        try (KafkaProducer<byte[], byte[]> producer = producer(topic)) {
            for (boolean commit : new boolean[] {false, true, false}) {
                producer.beginTransaction();
                for (int partition = 0; partition < 12; partition++) send(producer, topic, partition, 0, 5);
                if (commit) producer.commitTransaction();
                else producer.abortTransaction();
            }
        }
        Kafka.readAll(topic, 12, 60, 0, COMMITTED);
        Kafka.readAll(topic, 12, 180, 0);
    }

    /** A transaction begins while the markers of the one before are being written. */
    private static void followsAtOnce() throws Exception {
        String topic = Kafka.create("follows", 3);
        try (KafkaProducer<byte[], byte[]> producer = producer(topic)) {
            for (int i = 0; i < 100; i++) {
                producer.beginTransaction();
                producer.send(Kafka.at(topic, i % 3, null, "" + i));
                producer.commitTransaction();
            }
        }
        List<String> found = new ArrayList<>(Kafka.values(Kafka.readAll(topic, 3, 100, 0, COMMITTED)));
        found.sort((a, b) -> Integer.parseInt(a) - Integer.parseInt(b));
        Frame.equal(found, Kafka.numbersAsText(0, 100), "values");
    }

    private static void holdsReadersBack() throws Exception {
        String topic = Kafka.create("holds", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        Kafka.send(Kafka.numbers(topic, 0, 5));
        try (KafkaProducer<byte[], byte[]> producer = producer(topic);
             KafkaConsumer<byte[], byte[]> reader = Kafka.consumer(COMMITTED)) {
            producer.beginTransaction();
            send(producer, topic, 0, 5, 8);
            Kafka.send(Kafka.numbers(topic, 0, 1));
            Frame.equal(reader.endOffsets(Set.of(partition)).get(partition), 5L, "last stable offset");
            Kafka.read(topic, 5, 0, COMMITTED);
            Kafka.read(topic, 9, 0);
            producer.commitTransaction();
            Kafka.read(topic, 9, 0, COMMITTED);
            Frame.equal(reader.endOffsets(Set.of(partition)).get(partition), 10L, "end");
        }
    }

    private static void withOffsets() throws Exception {
        String topic = Kafka.create("offsets", 2);
        TopicPartition partition = new TopicPartition(topic, 1);
        try (KafkaProducer<byte[], byte[]> producer = producer(topic);
             KafkaConsumer<byte[], byte[]> member = Kafka.consumer("group.id", topic, "auto.offset.reset", "earliest")) {
            Kafka.send(Kafka.numbers(topic, 1, 20));
            member.subscribe(List.of(topic));
            int read = 0;
            while (read < 20) read += member.poll(Duration.ofMillis(500)).count();
            for (boolean commit : new boolean[] {true, false}) {
                producer.beginTransaction();
                send(producer, topic, 0, 0, 3);
                long offset = commit ? 11 : 17;
                producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(offset, "by a transaction")), member.groupMetadata());
                if (commit) producer.commitTransaction();
                else producer.abortTransaction();
                OffsetAndMetadata committed = member.committed(Set.of(partition)).get(partition);
                Frame.equal(committed.offset(), 11L, "committed offset");
                Frame.equal(committed.metadata(), "by a transaction", "metadata");
            }
        }
    }

    private static void olderProducer() throws Exception {
        String topic = Kafka.create("older", 1);
        KafkaProducer<byte[], byte[]> older = producer(topic);
        older.beginTransaction();
        send(older, topic, 0, 0, 5);
        try (KafkaProducer<byte[], byte[]> newer = producer(topic)) {
            Frame.refused(InvalidProducerEpochException.class, () -> older.send(Kafka.at(topic, 0, null, "late")).get());
            Frame.refused(KafkaException.class, older::commitTransaction);
            newer.beginTransaction();
            send(newer, topic, 0, 5, 8);
            newer.commitTransaction();
        } finally {
            older.close(Duration.ZERO);
        }
        Frame.equal(Kafka.values(Kafka.read(topic, 3, 0, COMMITTED)), Kafka.numbersAsText(5, 8), "values");
    }

    /** Nobody ends the transaction but its coordinator. */
    private static void timesOut() throws Exception {
        String topic = Kafka.create("late", 1);
        KafkaProducer<byte[], byte[]> producer = producer(topic, "transaction.timeout.ms", "1000");
        producer.beginTransaction();
        send(producer, topic, 0, 0, 5);
        Kafka.send(Kafka.numbers(topic, 0, 2));
        // Waits until the marker lets it go on.
        Kafka.read(topic, 2, 0, COMMITTED);
        Frame.refused(KafkaException.class, producer::commitTransaction);
        producer.close(Duration.ZERO);
        Frame.equal(state(topic), TransactionState.COMPLETE_ABORT, "state");
    }

    private static void timeoutTooLong() {
        KafkaException refused = Frame.refused(KafkaException.class, () -> producer(Frame.fresh("long"), "transaction.timeout.ms", "900001"));
        Frame.check(refused.getMessage().contains("larger than the maximum value"), "refused with " + refused.getMessage());
    }

    private static TransactionState state(String id) throws Exception {
        return Kafka.ADMIN.describeTransactions(List.of(id)).description(id).get().state();
    }

    private static void describedAndListed() throws Exception {
        String topic = Kafka.create("described", 3);
        Frame.refused(TransactionalIdNotFoundException.class, () -> state(topic + "-unknown"));
        try (KafkaProducer<byte[], byte[]> producer = producer(topic, "transaction.timeout.ms", "54321")) {
            Frame.equal(state(topic), TransactionState.EMPTY, "state");
            producer.beginTransaction();
            send(producer, topic, 0, 0, 1);
            send(producer, topic, 2, 0, 1);
            TransactionDescription open = Kafka.ADMIN.describeTransactions(List.of(topic)).description(topic).get();
            Frame.equal(open.state(), TransactionState.ONGOING, "state");
            Frame.equal(open.transactionTimeoutMs(), 54321L, "timeout");
            Frame.check(open.transactionStartTimeMs().isPresent(), "no start");
            Frame.equal(open.topicPartitions(), Set.of(new TopicPartition(topic, 0), new TopicPartition(topic, 2)), "partitions");
            Frame.equal(listed(new ListTransactionsOptions().filterOnTransactionalIdPattern(topic + ".*")), List.of(topic), "by pattern");
            Frame.equal(listed(new ListTransactionsOptions().filterProducerIds(Set.of(open.producerId()))), List.of(topic), "by producer");
            Frame.check(listed(new ListTransactionsOptions().filterStates(Set.of(TransactionState.ONGOING))).contains(topic), "not by state");
            Frame.check(!listed(new ListTransactionsOptions().filterStates(Set.of(TransactionState.EMPTY))).contains(topic), "by another state");
            Frame.check(!listed(new ListTransactionsOptions().filterOnDuration(60_000)).contains(topic), "listed as an old one");
            producer.commitTransaction();
        }
    }

    private static List<String> listed(ListTransactionsOptions options) throws Exception {
        return Kafka.ADMIN.listTransactions(options).all().get().stream().map(TransactionListing::transactionalId).toList();
    }

    private static void fenceProducers() throws Exception {
        String topic = Kafka.create("fenced", 1);
        KafkaProducer<byte[], byte[]> producer = producer(topic);
        producer.beginTransaction();
        send(producer, topic, 0, 0, 2);
        Kafka.ADMIN.fenceProducers(List.of(topic)).all().get();
        Frame.refused(KafkaException.class, producer::commitTransaction);
        producer.close(Duration.ZERO);
        Kafka.read(topic, 0, 0, COMMITTED);
    }

    private static void abortedByAnAdministrator() throws Exception {
        String topic = Kafka.create("aborted", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        KafkaProducer<byte[], byte[]> producer = producer(topic);
        producer.beginTransaction();
        send(producer, topic, 0, 0, 2);
        Kafka.send(Kafka.numbers(topic, 0, 1));
        ProducerState open = Kafka.ADMIN.describeProducers(List.of(partition)).partitionResult(partition).get().activeProducers()
            .stream().filter(each -> each.currentTransactionStartOffset().isPresent()).findFirst().orElseThrow();
        Frame.equal(open.currentTransactionStartOffset().getAsLong(), 0L, "start");
        Kafka.ADMIN.abortTransaction(new AbortTransactionSpec(partition, open.producerId(), (short) open.producerEpoch(),
            open.coordinatorEpoch().orElse(0))).all().get();
        Kafka.read(topic, 1, 0, COMMITTED);
        producer.close(Duration.ZERO);
    }
}

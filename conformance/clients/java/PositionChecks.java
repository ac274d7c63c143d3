import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;

/** Where a group begins and goes on: the reset policies, what a commit carries, and commits that nobody asks for. */
final class PositionChecks {
    private static final long MINUTE = 60_000;

    private PositionChecks() {}

    static void register(Frame frame) {
        for (String protocol : List.of("classic", "consumer")) {
            frame.add("group_reset_by_duration_" + protocol, () -> byDuration(protocol));
            frame.add("group_reset_others_" + protocol, () -> others(protocol));
            frame.add("group_reset_behind_the_log_" + protocol, () -> behindTheLog(protocol));
            frame.add("group_commit_carries_" + protocol, () -> commitCarries(protocol));
            frame.add("group_commits_by_itself_" + protocol, () -> commitsByItself(protocol));
        }
    }

    private static GroupChecks.Member member(String protocol, String group, String topic, String... config) {
        List<String> all = new ArrayList<>(List.of("group.protocol", protocol));
        all.addAll(List.of(config));
        GroupChecks.Member member = new GroupChecks.Member(group, all.toArray(String[]::new));
        member.consumer.subscribe(List.of(topic), member);
        return member;
    }

    /** The value of the first record that a new group of this policy reads, and its position; nothing is lost before the end. */
    private static void begins(String protocol, String topic, String policy, int first, int end) throws Exception {
        try (GroupChecks.Member one = member(protocol, Frame.fresh("begins"), topic, "auto.offset.reset", policy)) {
            List<ConsumerRecord<byte[], byte[]>> read = GroupChecks.until("its partition", () -> one.partitions().size() == 1, one);
            TopicPartition zero = new TopicPartition(topic, 0);
            long begin = read.isEmpty() ? one.consumer.position(zero) : read.get(0).offset();
            Frame.equal(begin, (long) first, policy + ": the first offset");
            List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>(read);
            all.addAll(GroupChecks.until("the end", () -> one.consumer.position(zero) == end, one));
            Frame.equal(Kafka.values(all), Kafka.numbersAsText(first, end), policy + ": values");
        }
    }

    /** Ten records, a minute apart; the last is of half a minute ago. */
    private static void byDuration(String protocol) throws Exception {
        String topic = Kafka.create("duration", 1);
        long now = System.currentTimeMillis();
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int i = 0; i < 10; i++) records.add(Kafka.at(topic, 0, now - MINUTE / 2 - (9 - i) * MINUTE, "" + i));
        Kafka.send(records);
        begins(protocol, topic, "by_duration:PT5M", 5, 10);
        begins(protocol, topic, "by_duration:PT1M", 9, 10);
        begins(protocol, topic, "by_duration:P1D", 0, 10);
        Frame.refused(ConfigException.class, () -> member(protocol, "g", topic, "auto.offset.reset", "by_duration:-PT1H"));
        Frame.refused(ConfigException.class, () -> member(protocol, "g", topic, "auto.offset.reset", "by_duration:5m"));
        // Nothing is that young: the client asks again, each time its request's time is over, until something is.
        String[] young = {"auto.offset.reset", "by_duration:PT15S", "request.timeout.ms", "1000"};
        try (GroupChecks.Member one = member(protocol, Frame.fresh("young"), topic, young)) {
            GroupChecks.until("its partition", () -> one.partitions().size() == 1, one);
            for (int i = 0; i < 10; i++) Frame.equal(one.consumer.poll(Duration.ofMillis(50)).count(), 0, "records");
            GroupChecks.send(topic, 1, 10, 12);
            GroupChecks.read(10, 12, one);
        }
        // It is what the broker says of the time, index and all.
        try (GroupChecks.Member one = new GroupChecks.Member(Frame.fresh("times"), new String[] {"group.protocol", protocol})) {
            TopicPartition zero = new TopicPartition(topic, 0);
            OffsetAndTimestamp found = one.consumer.offsetsForTimes(Map.of(zero, now - 5 * MINUTE)).get(zero);
            Frame.equal(found.offset(), 5L, "the first of the last five minutes");
        }
    }

    private static void others(String protocol) throws Exception {
        String topic = Kafka.create("policies", 1);
        GroupChecks.send(topic, 1, 0, 10);
        begins(protocol, topic, "earliest", 0, 10);
        begins(protocol, topic, "latest", 10, 10);
        try (GroupChecks.Member one = member(protocol, Frame.fresh("none"), topic, "auto.offset.reset", "none")) {
            Frame.refused(NoOffsetForPartitionException.class, () -> GroupChecks.until("the error", () -> false, one));
        }
    }

    /** What was committed is no longer there: the policy decides again. */
    private static void behindTheLog(String protocol) throws Exception {
        String topic = Kafka.create("behind", 1);
        String group = Frame.fresh("behind");
        GroupChecks.send(topic, 1, 0, 20);
        TopicPartition zero = new TopicPartition(topic, 0);
        Kafka.ADMIN.alterConsumerGroupOffsets(group, Map.of(zero, new OffsetAndMetadata(3))).all().get();
        Kafka.ADMIN.deleteRecords(Map.of(zero, org.apache.kafka.clients.admin.RecordsToDelete.beforeOffset(12))).all().get();
        try (GroupChecks.Member one = member(protocol, group, topic)) {
            GroupChecks.read(12, 20, one);
        }
    }

    /** Offset, leader epoch and metadata come back as they were committed, to the member and to the administrator. */
    private static void commitCarries(String protocol) throws Exception {
        String topic = Kafka.create("carries", 2);
        String group = Frame.fresh("carries");
        GroupChecks.send(topic, 2, 0, 20);
        TopicPartition zero = new TopicPartition(topic, 0);
        TopicPartition first = new TopicPartition(topic, 1);
        try (GroupChecks.Member one = member(protocol, group, topic)) {
            List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
            GroupChecks.until("the records", () -> {
                one.consumer.poll(Duration.ofMillis(50)).forEach(read::add);
                return read.size() == 20;
            });
            Optional<Integer> epoch = read.get(0).leaderEpoch();
            Frame.check(epoch.isPresent(), "a record without a leader epoch");
            String words = "üñî " + "m".repeat(4000);
            Map<TopicPartition, OffsetAndMetadata> wanted = Map.of(
                zero, new OffsetAndMetadata(5, epoch, words), first, new OffsetAndMetadata(6, Optional.empty(), ""));
            one.consumer.commitSync(wanted);
            Frame.equal(one.consumer.committed(Set.of(zero, first)), wanted, "as the member sees them");
            Frame.equal(Kafka.ADMIN.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get(), wanted, "as the admin does");
            Frame.refused(OffsetMetadataTooLarge.class,
                () -> one.consumer.commitSync(Map.of(zero, new OffsetAndMetadata(9, "m".repeat(4097)))));
            CompletableFuture<Exception> later = new CompletableFuture<>();
            one.consumer.commitAsync(Map.of(first, new OffsetAndMetadata(7, epoch, "later")), (offsets, error) -> later.complete(error));
            GroupChecks.until("the answer", later::isDone, one);
            Frame.equal(later.get(), null, "error");
            Frame.equal(one.consumer.committed(Set.of(zero, first)),
                Map.of(zero, wanted.get(zero), first, new OffsetAndMetadata(7, epoch, "later")), "both in the end");
        }
        // A position with an epoch is validated before it is read from.
        try (GroupChecks.Member two = member(protocol, group, topic)) {
            List<Integer> read = new ArrayList<>();
            GroupChecks.until("the rest", () -> {
                two.consumer.poll(Duration.ofMillis(50)).forEach(each -> read.add(Integer.valueOf(Kafka.text(each.value()))));
                return read.size() >= 8;
            });
            Frame.equal(read.stream().sorted().toList(), List.of(10, 12, 14, 15, 16, 17, 18, 19), "values behind the commits");
        }
    }

    private static void commitsByItself(String protocol) throws Exception {
        String topic = Kafka.create("by-itself", 1);
        String group = Frame.fresh("by-itself");
        String[] often = {"enable.auto.commit", "true", "auto.commit.interval.ms", "100"};
        GroupChecks.send(topic, 1, 0, 30);
        TopicPartition zero = new TopicPartition(topic, 0);
        try (GroupChecks.Member one = member(protocol, group, topic, often)) {
            GroupChecks.read(0, 30, one);
            GroupChecks.until("the commit", () -> {
                OffsetAndMetadata found = Kafka.ADMIN.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().get(zero);
                return found != null && found.offset() == 30;
            }, one);
            GroupChecks.send(topic, 1, 30, 40);
            GroupChecks.read(30, 40, one);
        }                                                               // closing commits too
        GroupChecks.send(topic, 1, 40, 50);
        try (GroupChecks.Member two = member(protocol, group, topic, often)) {
            GroupChecks.read(40, 50, two);
        }
    }
}

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
import org.apache.kafka.clients.consumer.internals.AbstractPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * The reference's side of the client assignors' test. Reads cases from a file and prints what the reference assigns, a line
 * for each member:
 *
 *   group range|roundrobin|sticky|cooperative-sticky
 *   topic NAME PARTITIONS
 *   member ID INSTANCE|- HEX      (the subscription as a member sends it)
 *   end
 */
public class ClientAssign {
    public static void main(String[] args) throws Exception {
        StringBuilder out = new StringBuilder();
        AbstractPartitionAssignor assignor = null;
        Map<String, List<PartitionInfo>> topics = new HashMap<>();
        Map<String, Subscription> members = new LinkedHashMap<>();
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "group" -> {
                    assignor = switch (words[1]) {
                        case "range" -> new RangeAssignor();
                        case "roundrobin" -> new RoundRobinAssignor();
                        case "sticky" -> new StickyAssignor();
                        default -> new CooperativeStickyAssignor();
                    };
                    topics.clear();
                    members.clear();
                }
                case "topic" -> {
                    List<PartitionInfo> partitions = new ArrayList<>();
                    for (int index = 0; index < Integer.parseInt(words[2]); index++)
                        partitions.add(new PartitionInfo(words[1], index, null, null, null));
                    topics.put(words[1], partitions);
                }
                case "member" -> {
                    ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(words[3]));
                    Subscription subscription = ConsumerProtocol.deserializeSubscription(bytes);
                    subscription.setGroupInstanceId(words[2].equals("-") ? Optional.empty() : Optional.of(words[2]));
                    members.put(words[1], subscription);
                }
                default -> print(assignor.assignPartitions(topics, members), members, out);
            }
        }
        System.out.print(out);
    }

    static void print(Map<String, List<TopicPartition>> shares, Map<String, Subscription> members, StringBuilder out) {
        for (String member : members.keySet()) {
            Map<String, TreeSet<Integer>> sorted = new TreeMap<>();
            for (TopicPartition key : shares.get(member))
                sorted.computeIfAbsent(key.topic(), topic -> new TreeSet<>()).add(key.partition());
            List<String> words = new ArrayList<>();
            sorted.forEach((topic, partitions) -> partitions.forEach(index -> words.add(topic + index)));
            out.append(words.isEmpty() ? "-" : String.join(" ", words)).append('\n');
        }
    }
}

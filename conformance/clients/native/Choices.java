package org.apache.kafka.clients.producer.internals;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * The reference's partitioners, asked line by line: a partition is answered to each `key`, `turn` and `send`.
 *
 *   topic BATCH_SIZE LEADERS      a new topic; a character for each partition, `-` for one without leader
 *   loads COUNT QUEUED…           batches that wait for the first partitions, of COUNT
 *   key .HEX                      by key
 *   turn                          round robin
 *   send DICE BYTES BEFORE AFTER  without key: the random number, the record's size, whether a batch was open before and is behind it
 */
public class Choices {
    /** With dice of ours. */
    static class Loaded extends BuiltInPartitioner {
        int dice;

        Loaded(int batchSize) {
            super(new LogContext(), "t", batchSize, false, "");
        }

        @Override
        int randomPartition() {
            return dice;
        }
    }

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        Loaded sticky = null;
        RoundRobinPartitioner turns = null;
        Cluster cluster = null;
        StringBuilder out = new StringBuilder();
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "topic" -> {
                    sticky = new Loaded(Integer.parseInt(words[1]));
                    turns = new RoundRobinPartitioner();
                    cluster = cluster(words[2]);
                }
                case "loads" -> {
                    int[] queued = new int[Integer.parseInt(words[1])], ids = new int[queued.length];
                    for (int i = 0; i < words.length - 2; i++) {
                        queued[i] = Integer.parseInt(words[i + 2]);
                        ids[i] = i;
                    }
                    sticky.updatePartitionLoadStats(queued, ids, new String[ids.length], words.length - 2);
                }
                case "key" -> {
                    byte[] key = HexFormat.of().parseHex(words[1].substring(1));
                    answer(out, BuiltInPartitioner.partitionForKey(key, cluster.partitionsForTopic("t").size()));
                }
                case "turn" -> answer(out, turns.partition("t", null, null, null, null, cluster));
                case "send" -> answer(out, send(sticky, cluster, words));
                default -> throw new IllegalArgumentException(line);
            }
        }
        System.out.print(out);
    }

    /** What the accumulator does around an append (partitionChanged, updatePartitionInfo). */
    static int send(Loaded sticky, Cluster cluster, String[] words) {
        sticky.dice = Integer.parseInt(words[1]);
        int bytes = Integer.parseInt(words[2]);
        boolean fullBefore = !Boolean.parseBoolean(words[3]), fullAfter = !Boolean.parseBoolean(words[4]);
        BuiltInPartitioner.StickyPartitionInfo info = sticky.peekCurrentPartitionInfo(cluster);
        if (fullBefore) {
            sticky.updatePartitionInfo(info, 0, cluster, true);
            info = sticky.peekCurrentPartitionInfo(cluster);
        }
        sticky.updatePartitionInfo(info, bytes, cluster, fullAfter);
        return info.partition();
    }

    static void answer(StringBuilder out, int partition) {
        out.append(partition).append('\n');
    }

    static Cluster cluster(String leaders) {
        Node node = new Node(1, "h", 1);
        List<PartitionInfo> partitions = new ArrayList<>();
        for (int i = 0; i < leaders.length(); i++) {
            Node leader = leaders.charAt(i) == '-' ? null : node;
            partitions.add(new PartitionInfo("t", i, leader, new Node[] {node}, new Node[] {node}));
        }
        return new Cluster("c", List.of(node), partitions, Set.of(), Set.of());
    }
}

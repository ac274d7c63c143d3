import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.serialization.StringSerializer;

/** Transactions that are open while tools look at them. */
final class Transactions implements AutoCloseable {
    /** The last version that names topics, and in which a partition is not added to a transaction by itself. */
    private static final short PRODUCE_VERSION = 11;
    private static final int PATIENCE_MS = 20_000;

    private final String bootstrap;
    private final Map<String, KafkaProducer<String, String>> producers = new TreeMap<>();

    Transactions(String bootstrap) {
        this.bootstrap = bootstrap;
    }

    void change(String text) throws Exception {
        String[] words = text.trim().split(" +");
        switch (words[0]) {
            case "begin" -> begin(words);
            case "commit" -> {
                producers.get(words[1]).commitTransaction();
                ended(words[1]);
            }
            case "abort" -> {
                producers.get(words[1]).abortTransaction();
                ended(words[1]);
            }
            case "await-commits" -> awaitCommits();
            case "hang" -> {
                // The reference obeys a changed configuration a moment after it was told.
                long end = System.currentTimeMillis() + PATIENCE_MS;
                while (!hang(Long.parseLong(words[1]), words[2], Integer.parseInt(words[3]), Long.parseLong(words[4]))) {
                    if (System.currentTimeMillis() > end) throw new IllegalStateException("refused: " + text);
                    Thread.sleep(100);
                }
            }
            default -> throw new IllegalArgumentException(text);
        }
    }

    /** A record in the first partition of each topic. */
    private void begin(String[] words) throws Exception {
        KafkaProducer<String, String> producer = producers.get(words[1]);
        if (producer == null) {
            Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "transactional.id", words[1]));
            producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
            producers.put(words[1], producer);
            producer.initTransactions();
        }
        producer.beginTransaction();
        for (int i = 2; i < words.length; i++) producer.send(new ProducerRecord<>(words[i], 0, null, "open")).get();
    }

    /** A coordinator answers when it has decided. Its state changes once more when the markers are written. */
    private void ended(String id) throws Exception {
        long end = System.currentTimeMillis() + PATIENCE_MS;
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            while (true) {
                var state = admin.describeTransactions(List.of(id)).description(id).get().state();
                if (state == TransactionState.COMPLETE_COMMIT || state == TransactionState.COMPLETE_ABORT) return;
                if (System.currentTimeMillis() > end) throw new IllegalStateException(id + " is still " + state);
                Thread.sleep(10);
            }
        }
    }

    /** Waits until the markers of all committed transactions are written. */
    private void awaitCommits() throws Exception {
        long end = System.currentTimeMillis() + PATIENCE_MS;
        var committing = new ListTransactionsOptions().filterStates(List.of(TransactionState.PREPARE_COMMIT));
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            while (!admin.listTransactions(committing).all().get().isEmpty()) {
                if (System.currentTimeMillis() > end) throw new IllegalStateException("a transaction is still in PrepareCommit");
                Thread.sleep(10);
            }
        }
    }

    /** What no client does: a record of a transaction that no coordinator knows. The broker takes it while it verifies nothing. */
    private boolean hang(long producer, String topic, int partition, long minutes) throws Exception {
        long then = System.currentTimeMillis() - TimeUnit.MINUTES.toMillis(minutes);
        var records = MemoryRecords.withTransactionalRecords(Compression.NONE, producer, (short) 0, 0, new SimpleRecord(then, "hangs".getBytes()));
        var written = new ProduceRequestData.PartitionProduceData().setIndex(partition).setRecords(records);
        var topics = new ProduceRequestData.TopicProduceDataCollection();
        topics.add(new ProduceRequestData.TopicProduceData().setName(topic).setPartitionData(List.of(written)));
        var data = new ProduceRequestData().setTransactionalId("nobody").setAcks((short) -1).setTimeoutMs(PATIENCE_MS).setTopicData(topics);
        var request = ProduceRequest.builder(data).build(PRODUCE_VERSION);
        RequestHeader header = new RequestHeader(ApiKeys.PRODUCE, PRODUCE_VERSION, "hang", 1);
        ByteBuffer bytes = request.serializeWithHeader(header);
        String[] address = bootstrap.split(":");
        try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
            socket.setSoTimeout(PATIENCE_MS);
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(bytes.remaining());
            out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            out.flush();
            var in = new DataInputStream(socket.getInputStream());
            ByteBuffer answer = ByteBuffer.wrap(in.readNBytes(in.readInt()));
            var response = (ProduceResponse) ProduceResponse.parseResponse(answer, header);
            return response.errorCounts().keySet().stream().allMatch(each -> each.code() == 0);
        }
    }

    @Override
    public void close() {
        producers.values().forEach(each -> each.close(java.time.Duration.ZERO));
    }
}

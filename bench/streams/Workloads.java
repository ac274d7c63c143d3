import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * The applications of crates/testing/streams-bench/src/workloads.rs for Kafka Streams, with the same names and bytes.
 * Arguments: BOOTSTRAP run APPLICATION DATA WORKLOAD,... [KEY=VALUE...]
 */
public class Workloads {
    record Person(long id, String name, String city, String state) {}
    record Auction(long id, String item, long seller, long category, long reserve) {}
    record Bid(long auction, long bidder, long price, String channel, String url) {}
    record Prices(long count, long sum, long max) {}
    record Best(long amount, long auction) {}

    static final ObjectMapper MAPPER = new ObjectMapper();
    static final Serde<Long> LONG = Serdes.Long();
    static final Serde<String> TEXT = Serdes.String();
    static final Serde<Person> PERSON = json(Person.class);
    static final Serde<Auction> AUCTION = json(Auction.class);
    static final Serde<Bid> BID = json(Bid.class);
    static final Serde<Prices> PRICES = json(Prices.class);
    static final Serde<Best> BEST = json(Best.class);
    static final Duration TEN_SECONDS = Duration.ofSeconds(10);
    static final Duration GRACE = Duration.ofHours(1);

    final StreamsBuilder builder = new StreamsBuilder();
    final Map<String, KStream<Long, ?>> inputs = new HashMap<>();
    final String data;

    Workloads(String data) { this.data = data; }

    public static void main(String[] args) throws Exception {
        // Each line of input is the id of an application that replaces the running one, and so finds its code compiled.
        var input = new BufferedReader(new InputStreamReader(System.in));
        while (true) {
            runUntilInput(args, input);
            args[2] = input.readLine();
        }
    }

    static void runUntilInput(String[] args, BufferedReader input) throws Exception {
        var settings = new Properties();
        settings.put("bootstrap.servers", args[0]);
        settings.put("application.id", args[2]);
        for (String setting : Arrays.copyOfRange(args, 5, args.length)) settings.put(setting.split("=")[0], setting.split("=")[1]);
        var workloads = new Workloads(args[3]);
        for (String name : args[4].split(",")) workloads.add(name, args[2] + "-" + name);
        var streams = new KafkaStreams(workloads.builder.build(), settings);
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
            return null;
        });
        // Leaving the group lets the next application start without waiting for a session timeout.
        var leave = CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
        var close = new Thread(() -> streams.close(leave));
        Runtime.getRuntime().addShutdownHook(close);
        streams.start();
        Metric processed = streams.metrics().values().stream()
            .filter(metric -> metric.metricName().group().equals("stream-thread-metrics") && metric.metricName().name().equals("process-total"))
            .findFirst().orElseThrow();
        while (!input.ready()) {
            System.out.println("processed " + ((Number) processed.metricValue()).longValue());
            Thread.sleep(50);
        }

        Runtime.getRuntime().removeShutdownHook(close);
        streams.close(leave);
        streams.cleanUp();
        System.out.println("closed");
    }

    static <T> Serde<T> json(Class<T> type) {
        var reader = MAPPER.readerFor(type);
        var writer = MAPPER.writerFor(type);
        return Serdes.serdeFrom((topic, value) -> {
            try {
                return value == null ? null : writer.writeValueAsBytes(value);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }, (topic, bytes) -> {
            try {
                return bytes == null ? null : reader.readValue(bytes);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
    }

    static <V, S extends StateStore> Materialized<Long, V, S> store(String name, Serde<V> values) {
        return Materialized.<Long, V, S>as(name).withKeySerde(LONG).withValueSerde(values);
    }

    @SuppressWarnings("unchecked")
    <V> KStream<Long, V> input(String topic, Serde<V> values) {
        return (KStream<Long, V>) inputs.computeIfAbsent(topic, name -> builder.stream(data + "-" + name, Consumed.with(LONG, values)));
    }

    void add(String name, String output) {
        var windowed = new WindowedSerdes.TimeWindowedSerde<>(LONG, TEN_SECONDS.toMillis());
        var tumbling = TimeWindows.ofSizeWithNoGrace(TEN_SECONDS);
        switch (name) {
            case "words" -> builder.stream(data + "-lines", Consumed.with(TEXT, TEXT))
                .flatMapValues(line -> Arrays.asList(line.toLowerCase(Locale.ROOT).split(" ")))
                .groupBy((key, word) -> word, Grouped.with("by-word", TEXT, TEXT))
                .count(Materialized.as("words"))
                .toStream().to(output, Produced.with(TEXT, LONG));
            case "state" -> input("rows", Serdes.ByteArray()).groupByKey()
                .reduce((row, next) -> {
                    byte[] sum = row.clone();
                    for (int i = 0; i < sum.length; i++) sum[i] += next[i];
                    return sum;
                }, store("state", Serdes.ByteArray()))
                .mapValues(row -> Arrays.copyOf(row, 8))
                .toStream().to(output, Produced.with(LONG, Serdes.ByteArray()));
            case "windows", "final" -> {
                var prices = input("bids", BID).groupByKey().windowedBy(tumbling).aggregate(
                    () -> new Prices(0, 0, 0),
                    (key, bid, sum) -> new Prices(sum.count + 1, sum.sum + bid.price, Math.max(sum.max, bid.price)),
                    store(name, PRICES));
                if (name.equals("final")) prices = prices.suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()).withName("final-buffer"));
                prices.toStream().to(output, Produced.with(windowed, PRICES));
            }
            case "join" -> input("bids", BID)
                .join(input("auctions", AUCTION), (bid, auction) -> bid.price - auction.reserve,
                    JoinWindows.ofTimeDifferenceAndGrace(TEN_SECONDS, GRACE), StreamJoined.with(LONG, BID, AUCTION).withName("join").withStoreName("join"))
                .to(output, Produced.with(LONG, LONG));
            case "q1" -> input("bids", BID).mapValues(bid -> new Bid(bid.auction, bid.bidder, bid.price * 908 / 1000, bid.channel, bid.url))
                .to(output, Produced.with(LONG, BID));
            case "q2" -> input("bids", BID).filter((key, bid) -> bid.auction % 123 == 0).mapValues(Bid::price).to(output, Produced.with(LONG, LONG));
            case "q3" -> {
                var states = Set.of("OR", "ID", "CA");
                var local = input("persons", PERSON).filter((key, person) -> states.contains(person.state)).toTable(store("q3-persons", PERSON));
                var items = input("auctions", AUCTION).filter((key, auction) -> auction.category == 10).toTable(store("q3-auctions", AUCTION));
                items.join(local, Auction::seller, (auction, person) -> person.name + ", " + person.city, TableJoined.as("q3"))
                    .toStream().to(output, Produced.with(LONG, TEXT));
            }
            case "q5" -> bestOfEachWindow(input("bids", BID).groupByKey().windowedBy(tumbling.advanceBy(Duration.ofSeconds(2)))
                .count(store("q5-counts", LONG)), name, output);
            case "q7" -> bestOfEachWindow(input("bids", BID).mapValues(Bid::price).groupByKey(Grouped.with(LONG, LONG)).windowedBy(tumbling)
                .reduce(Math::max, store("q7-prices", LONG)), name, output);
            case "q8" -> input("persons", PERSON)
                .join(input("auctions", AUCTION).selectKey((key, auction) -> auction.seller), (person, auction) -> person.name + ", " + auction.reserve,
                    JoinWindows.ofTimeDifferenceAndGrace(TEN_SECONDS, GRACE).before(Duration.ZERO),
                    StreamJoined.with(LONG, PERSON, AUCTION).withName("q8").withStoreName("q8"))
                .to(output, Produced.with(LONG, TEXT));
            case "q11" -> input("bids", BID).map((key, bid) -> KeyValue.pair(bid.bidder, bid.price)).groupByKey(Grouped.with(LONG, LONG))
                .windowedBy(SessionWindows.ofInactivityGapAndGrace(TEN_SECONDS, GRACE)).count(store("q11", LONG))
                .toStream().to(output, Produced.with(new WindowedSerdes.SessionWindowedSerde<>(LONG), LONG));
            default -> throw new IllegalArgumentException("there is no workload " + name);
        }
    }

    static void bestOfEachWindow(KTable<Windowed<Long>, Long> amounts, String name, String output) {
        Materialized<Long, Best, KeyValueStore<Bytes, byte[]>> store = store(name, BEST);
        amounts.toStream().map((auction, amount) -> KeyValue.pair(auction.window().start(), new Best(amount, auction.key())))
            .groupByKey(Grouped.with(LONG, BEST))
            .reduce((best, next) -> next.amount > best.amount || next.amount == best.amount && next.auction > best.auction ? next : best, store)
            .toStream().to(output, Produced.with(LONG, BEST));
    }
}

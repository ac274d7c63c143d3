import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Java client of versions.py: Versions BOOTSTRAP TOPIC */
public class Versions {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "linger.ms", 0);
        var lines = new BufferedReader(new InputStreamReader(System.in));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (String line; (line = lines.readLine()) != null; ) {
                var results = new ArrayList<Future<?>>();
                for (String word : line.split(" ")) {
                    String[] parts = word.split(":");
                    var record = new ProducerRecord<>(arguments[1], parts[0], parts[2]);
                    record.headers().add("headwater-version", parts[1].getBytes());
                    results.add(producer.send(record));
                }
                for (var result : results) System.out.println(outcome(result));
            }
        }
    }

    static String outcome(Future<?> result) throws InterruptedException {
        try {
            result.get();
            return "ok";
        } catch (ExecutionException failure) {
            return failure.getCause() instanceof InvalidRecordException ? "refused" : failure.getCause().getClass().getSimpleName();
        }
    }
}

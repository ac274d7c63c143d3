import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Spring Kafka's transactional listeners. programs.py describes the arguments. */
@EnableAutoConfiguration
public class SpringJobs {
    public static void main(String[] arguments) throws Exception {
        var application = new SpringApplicationBuilder(SpringJobs.class, arguments[0].equals("copy") ? Copy.class : Totals.class).properties(
                "logging.level.root=warn",
                "spring.kafka.bootstrap-servers=" + arguments[1],
                "spring.kafka.listener.type=batch",
                "spring.kafka.consumer.auto-offset-reset=earliest",
                "spring.kafka.consumer.isolation-level=read_committed",
                "spring.kafka.consumer.properties.group.protocol=consumer",
                "spring.kafka.producer.transaction-id-prefix=spring-");

        try (var context = application.run()) {
            while (!Files.exists(Path.of(arguments[2], "stop"))) {
                Thread.sleep(100);
            }
        }
    }

    static class Copy {
        private final KafkaTemplate<String, String> template;
        private int batches;

        Copy(KafkaTemplate<String, String> template) {
            this.template = template;
        }

        @KafkaListener(id = "copy", topics = "input")
        void copy(List<String> values) {
            values.forEach(value -> template.send("output", value, value));

            if (++batches % 5 == 0) {
                template.flush();
                throw new IllegalStateException("The test rolls this transaction back.");
            }
        }
    }

    static class Totals {
        private static final Pattern ROW = Pattern.compile("\"(before|after)\":\\{[^}]*\"n\":(\\d+)");
        private long rows;
        private long sum;

        @KafkaListener(id = "totals", topics = "shop.public.stock")
        void add(List<ConsumerRecord<String, String>> events) {
            events.stream().map(ConsumerRecord::value).filter(Objects::nonNull).flatMap(event -> ROW.matcher(event).results()).forEach(row -> {
                var sign = row.group(1).equals("after") ? 1 : -1;
                rows += sign;
                sum += sign * Long.parseLong(row.group(2));
            });

            System.out.println("totals " + rows + " " + sum);
        }
    }
}

import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaOperations;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/** Two listeners that expect numbers, and handle a failure in different ways. */
@EnableAutoConfiguration
public class Statistics {
    /** The example ends when each of its four records is counted or is a dead letter. */
    private static final CountDownLatch unfinished = new CountDownLatch(4);

    public static void main(String[] arguments) throws InterruptedException {
        try (var context = SpringApplication.run(Statistics.class, arguments)) {
            unfinished.await();
        }
    }

    /** Blocking retries keep the order: the partition waits for two more attempts, and then the record becomes a dead letter. */
    @Bean
    static DefaultErrorHandler errorHandler(KafkaOperations<String, Object> template) {
        return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(1000L, 2));
    }

    @KafkaListener(id = "statisticGroup", topics = "statistic")
    void listenInOrder(ConsumerRecord<String, String> record) {
        count(record);
    }

    /** Non-blocking retries let later records pass: the failed one waits in a retry topic for each delay. */
    @RetryableTopic(attempts = "5", dltTopicSuffix = "-dlt", backOff = @BackOff(delay = 2000, multiplier = 2))
    @KafkaListener(id = "statGroup", topics = "stat")
    void listen(ConsumerRecord<String, String> record) {
        count(record);
    }

    @DltHandler
    @KafkaListener(id = "deadLetters", topics = "statistic-dlt")
    void onDeadLetter(ConsumerRecord<String, String> record) {
        unfinished.countDown();
    }

    private static void count(ConsumerRecord<String, String> record) {
        System.out.println(record.topic() + ": " + record.value());
        Integer.parseInt(record.value());
        unfinished.countDown();
    }
}

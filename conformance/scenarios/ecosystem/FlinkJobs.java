import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.TableEnvironment;

/** Flink in one JVM. programs.py describes the arguments. */
public class FlinkJobs {
    public static void main(String[] arguments) throws Exception {
        var config = Configuration.fromMap(Map.of(
                "parallelism.default", "1",
                "rest.bind-address", "127.0.0.1",
                "jobmanager.bind-host", "127.0.0.1",
                "taskmanager.bind-host", "127.0.0.1"));

        if (arguments[0].equals("copy")) {
            copy(config, arguments[1], Path.of(arguments[2]));
        } else if (arguments[0].equals("view")) {
            view(config, arguments[1], Files.readString(Path.of(arguments[2], "registry.txt")));
        } else {
            totals(config, arguments[1]);
        }
    }

    static void copy(Configuration config, String bootstrap, Path directory) throws Exception {
        // A restart follows docs/deploy/switch-over.md: the savepoint, a new uid for the sink, and none of the sink's state.
        var savepoint = directory.resolve("savepoint.txt");
        var sinkUid = "sink";
        if (Files.exists(savepoint)) {
            config.setString("execution.state-recovery.path", Files.readString(savepoint));
            config.setString("execution.state-recovery.ignore-unclaimed-state", "true");
            sinkUid = "sink-in-target";
        }

        var source = KafkaSource.<String>builder()
                .setBootstrapServers(bootstrap)
                .setTopics("input")
                .setGroupId("flink")
                .setProperty("isolation.level", "read_committed")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var sink = KafkaSink.<String>builder()
                .setBootstrapServers(bootstrap)
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic("output")
                        .setKeySerializationSchema(new SimpleStringSchema())
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("flink")
                .setProperty("transaction.timeout.ms", "900000")
                .build();

        var environment = StreamExecutionEnvironment.getExecutionEnvironment(config).enableCheckpointing(1000);
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "input").uid("source").sinkTo(sink).uid(sinkUid);
        var job = environment.executeAsync();

        while (!Files.exists(directory.resolve("stop"))) {
            Thread.sleep(100);
        }
        Files.writeString(savepoint, job.stopWithSavepoint(false, directory.toUri().toString(), SavepointFormatType.CANONICAL).get());
        job.getJobExecutionResult().get();
    }

    static void view(Configuration config, String bootstrap, String registry) {
        var tables = TableEnvironment.create(config);
        tables.executeSql("""
                CREATE TABLE totals (`DAY` DATE, TOTAL DECIMAL(38, 2), REVENUE DECIMAL(38, 2), `BYTES` DECIMAL(38, 0),
                  MEAN DECIMAL(38, 30), PART DECIMAL(12, 4), `AT` STRING) WITH (
                  'connector' = 'kafka', 'topic' = 'totals', 'properties.bootstrap.servers' = '%s',
                  'scan.startup.mode' = 'earliest-offset', 'format' = 'avro-confluent', 'avro-confluent.url' = '%s')"""
                .formatted(bootstrap, registry));

        tables.executeSql("SELECT * FROM totals").collect()
                .forEachRemaining(row -> System.out.println("row " + row.toString().replaceAll("^\\+I\\[|,|]$", "")));
    }

    static void totals(Configuration config, String bootstrap) {
        // The table has no primary key, so Flink cannot drop a repeated row.
        var tables = TableEnvironment.create(config);
        tables.executeSql("""
                CREATE TABLE stock (id INT, n INT) WITH (
                  'connector' = 'kafka', 'topic' = 'shop.public.stock', 'properties.bootstrap.servers' = '%s',
                  'scan.startup.mode' = 'earliest-offset', 'format' = 'debezium-json')""".formatted(bootstrap));

        tables.executeSql("SELECT count(*), sum(n) FROM stock").collect()
                .forEachRemaining(row -> System.out.println("totals " + row.getField(0) + " " + row.getField(1)));
    }
}

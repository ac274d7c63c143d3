import static org.apache.spark.sql.avro.functions.from_avro;
import static org.apache.spark.sql.functions.expr;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.DataStreamWriter;
import org.apache.spark.sql.streaming.Trigger;

/** Spark Structured Streaming in one JVM. programs.py describes the arguments. */
public class SparkJobs {
    public static void main(String[] arguments) throws Exception {
        var directory = Path.of(arguments[2]);
        var spark = SparkSession.builder()
                .master("local[1]")
                .config("spark.ui.enabled", false)
                .config("spark.log.level", "WARN")
                .config("spark.sql.shuffle.partitions", 1)
                .config("spark.sql.warehouse.dir", directory.resolve("warehouse").toString())
                .getOrCreate();

        if (arguments[0].equals("view")) {
            view(spark, arguments[1], Files.readString(directory.resolve("totals.avsc")));
            return;
        }

        var isCopy = arguments[0].equals("copy");
        var values = spark.readStream()
                .format("kafka")
                .option("kafka.bootstrap.servers", arguments[1])
                .option("kafka.isolation.level", "read_committed")
                .option("subscribe", isCopy ? "input" : "shop.public.stock")
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("CAST(value AS STRING) AS value");
        var query = (isCopy ? copy(values, directory) : totals(values))
                .option("checkpointLocation", directory.resolve("checkpoint").toString())
                .trigger(Trigger.ProcessingTime(3000))
                .start();

        while (!Files.exists(directory.resolve("stop"))) {
            query.awaitTermination(100);
        }
        query.stop();
        spark.stop();
    }

    /** Spark derives the columns' types from the schema. It has no registry client, so the schema's id is cut off. */
    static void view(SparkSession spark, String bootstrap, String schema) {
        spark.read()
                .format("kafka")
                .option("kafka.bootstrap.servers", bootstrap)
                .option("kafka.isolation.level", "read_committed")
                .option("subscribe", "totals")
                .load()
                .select(from_avro(expr("substring(value, 6)"), schema).as("row"))
                .select("row.*")
                .collectAsList()
                .forEach(row -> System.out.println("row " + row.mkString(" ")));
    }

    /** Spark's file sink is exactly once, and its Kafka sink is not. */
    static DataStreamWriter<Row> copy(Dataset<Row> values, Path directory) {
        return values.writeStream().format("text").option("path", directory.resolve("output").toString());
    }

    static DataStreamWriter<Row> totals(Dataset<Row> values) {
        VoidFunction2<Dataset<Row>, Long> print = (rows, batch) -> System.out.println("totals " + rows.collectAsList().get(0).mkString(" "));
        return values.selectExpr("from_json(value, 'before STRUCT<n: INT>, after STRUCT<n: INT>') AS event")
                .selectExpr("count(event.after) - count(event.before)", "sum(event.after.n) - sum(event.before.n)")
                .writeStream()
                .outputMode("complete")
                .foreachBatch(print);
    }
}

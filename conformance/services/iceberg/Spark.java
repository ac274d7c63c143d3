import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.apache.spark.sql.SparkSession;

/** Runs each line of its input as a statement, and prints a line with its rows as JSON. Its arguments are a name and a URL for each catalog. */
public class Spark {
    public static void main(String[] arguments) throws Exception {
        SparkSession.Builder builder = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false)
            .config("spark.driver.bindAddress", "127.0.0.1").config("spark.driver.host", "127.0.0.1")
            .config("spark.sql.shuffle.partitions", 1).config("spark.sql.session.timeZone", "UTC").config("spark.sql.codegen.wholeStage", false)
            .config("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions");
        for (int index = 0; index < arguments.length; index += 2) {
            String catalog = "spark.sql.catalog." + arguments[index];
            builder.config(catalog, "org.apache.iceberg.spark.SparkCatalog").config(catalog + ".type", "rest").config(catalog + ".uri", arguments[index + 1])
                .config(catalog + ".io-impl", "org.apache.iceberg.hadoop.HadoopFileIO").config(catalog + ".cache-enabled", false);
        }

        SparkSession spark = builder.getOrCreate();
        PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String json = "to_json(struct(*), map('timestampFormat', \"yyyy-MM-dd'T'HH:mm:ss.SSSSSSXXX\", 'timestampNTZFormat', \"yyyy-MM-dd'T'HH:mm:ss.SSSSSS\"))";
        for (String line; (line = input.readLine()) != null;) {
            try {
                output.println("ROWS [" + String.join(",", spark.sql(line).selectExpr(json).collectAsList().stream().map(row -> row.getString(0)).toList()) + "]");
            } catch (Exception error) {
                output.println("FAILED " + error.toString().replace('\n', ' '));
            }
        }
        spark.stop();
    }
}

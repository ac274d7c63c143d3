import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.ResultKind;
import org.apache.flink.table.api.TableEnvironment;

/** Runs one statement from each file, on a Flink cluster inside this JVM. */
public class RunSql {
    public static void main(String[] files) throws Exception {
        var tables = TableEnvironment.create(Configuration.fromMap(Map.of(
                "execution.runtime-mode", "batch",
                "parallelism.default", "1",
                "rest.bind-address", "127.0.0.1",
                "jobmanager.bind-host", "127.0.0.1",
                "taskmanager.bind-host", "127.0.0.1")));

        for (var file : files) {
            var statement = Files.readString(Path.of(file)).replace("${BOOTSTRAP_SERVERS}", System.getenv("BOOTSTRAP_SERVERS"));
            var result = tables.executeSql(statement);
            if (result.getResultKind() == ResultKind.SUCCESS_WITH_CONTENT) {
                result.print();
            }
        }
    }
}

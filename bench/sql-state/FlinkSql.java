import java.util.Arrays;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.api.TableEnvironment;

/** Starts a job, given a directory for its checkpoints and its statements. Without arguments, cancels that job. */
public class FlinkSql {
    static JobClient job;

    public static void main(String[] arguments) throws Exception {
        if (arguments.length == 0) {
            var result = job.getJobExecutionResult();
            job.cancel().get();
            result.exceptionally(cancellation -> null).get();
            return;
        }

        var tables = TableEnvironment.create(Configuration.fromMap(Map.ofEntries(
                Map.entry("parallelism.default", "1"),
                Map.entry("rest.address", "127.0.0.1"),
                Map.entry("rest.bind-address", "127.0.0.1"),
                Map.entry("jobmanager.bind-host", "127.0.0.1"),
                Map.entry("taskmanager.bind-host", "127.0.0.1"),
                Map.entry("restart-strategy.type", "none"),
                Map.entry("state.backend.type", "rocksdb"),
                Map.entry("taskmanager.memory.managed.size", "512m"),
                Map.entry("execution.checkpointing.dir", arguments[0]),
                Map.entry("execution.checkpointing.incremental", "true"),
                Map.entry("execution.checkpointing.interval", "10s"),
                Map.entry("pipeline.object-reuse", "true"),
                Map.entry("table.exec.mini-batch.enabled", "true"),
                Map.entry("table.exec.mini-batch.allow-latency", "100ms"),
                Map.entry("table.exec.mini-batch.size", "5000"),
                // One task cannot reorder changes, so the sink needs no state of its own.
                Map.entry("table.exec.sink.upsert-materialize", "NONE"))));

        for (var statement : Arrays.copyOfRange(arguments, 1, arguments.length)) {
            job = tables.executeSql(statement).getJobClient().orElse(null);
        }
    }
}

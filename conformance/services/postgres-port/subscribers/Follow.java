import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;

/** Keeps a copy of a result with pgjdbc: Follow URL,… QUERY. See ../subscriptions.py. */
public class Follow {
    static final Map<String, Long> result = new HashMap<>();
    static BigDecimal position;

    public static void main(String[] arguments) throws Exception {
        String[] urls = arguments[0].split(",");
        for (int turn = 0; ; turn++) {
            try (Connection connection = DriverManager.getConnection(urls[turn % urls.length])) {
                connection.setAutoCommit(false);
                readSomeCommits(connection, arguments[1].replace("$1", "?"));
            } catch (SQLException error) {
                if (!error.getSQLState().matches("(08|57|58).*")) {
                    throw error;
                }
                Thread.sleep(200);
            }
        }
    }

    static void readSomeCommits(Connection connection, String query) throws SQLException {
        PreparedStatement declare = connection.prepareStatement(
            "DECLARE c CURSOR FOR SUBSCRIBE (" + query + ") WITH (PROGRESS, SNAPSHOT " + (position == null) + ") AS OF ?");
        declare.setString(1, "ann");
        declare.setBigDecimal(2, position);
        declare.execute();

        // The driver asks for binary values from the sixth execution.
        PreparedStatement fetch = connection.prepareStatement("FETCH ALL c WITH (timeout = '100ms')");
        Map<String, Long> pending = new HashMap<>();
        for (int marks = 0; marks < 9; ) {
            ResultSet rows = fetch.executeQuery();
            while (rows.next()) {
                if (rows.getBoolean("mz_progressed")) {
                    apply(pending);
                    position = rows.getBigDecimal("mz_timestamp");
                    marks++;
                } else {
                    String line = rows.getString(4) + " " + rows.getString(5) + " " + rows.getString(6);
                    pending.merge(line, rows.getLong("mz_diff"), Long::sum);
                }
            }
        }
    }

    static void apply(Map<String, Long> pending) {
        pending.forEach((line, diff) -> result.merge(line, diff, Long::sum));
        pending.clear();
        result.values().removeIf(count -> count == 0);

        StringJoiner lines = new StringJoiner("|");
        result.forEach((line, count) -> lines.add(count == 1 ? line : line + " x" + count));
        System.out.println(lines);
    }
}

import java.math.BigDecimal;
import java.sql.Array;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.Arrays;

/** Prints the names, types and values of queries as pgjdbc reads them: Reader URL QUERY... */
public class Reader {
    /** The driver asks for binary values from the sixth execution. */
    static final int EXECUTIONS = 7;

    public static void main(String[] arguments) throws SQLException {
        try (Connection connection = DriverManager.getConnection(arguments[0])) {
            System.out.println(connection.isValid(60) + " " + connection.getSchema() + " " + connection.getTransactionIsolation());
            for (String query : Arrays.copyOfRange(arguments, 1, arguments.length)) {
                repeat(connection.prepareStatement(query));
            }

            connection.setAutoCommit(false);
            PreparedStatement filter = connection.prepareStatement(
                "SELECT id FROM orders WHERE customer <> ? AND total > ? AND day >= ? AND at >= ? AND id = ANY(?) ORDER BY id LIMIT ?");
            filter.setString(1, "nobody");
            filter.setBigDecimal(2, new BigDecimal("-0.5"));
            filter.setDate(3, Date.valueOf("1960-01-01"));
            filter.setTimestamp(4, Timestamp.valueOf("1999-01-01 00:00:00"));
            filter.setArray(5, connection.createArrayOf("int4", new Integer[] {1, 2, 3}));
            filter.setInt(6, 10);
            filter.setFetchSize(2);
            repeat(filter);
            connection.commit();

            DatabaseMetaData catalog = connection.getMetaData();
            show(catalog.getSchemas(), "TABLE_SCHEM");
            show(catalog.getTables(null, "public", "%", new String[] {"TABLE", "VIEW"}), "TABLE_NAME", "TABLE_TYPE");
            show(catalog.getColumns(null, "public", "%s", "%"), "TABLE_NAME", "COLUMN_NAME", "DATA_TYPE", "TYPE_NAME", "COLUMN_SIZE");
            show(catalog.getPrimaryKeys(null, "public", "totals"), "COLUMN_NAME");
            show(catalog.getImportedKeys(null, "public", "totals"), "FK_NAME");
        }
    }

    static void repeat(PreparedStatement statement) throws SQLException {
        for (int execution = 0; execution < EXECUTIONS; execution++) {
            ResultSet rows = statement.executeQuery();
            ResultSetMetaData columns = rows.getMetaData();
            while (rows.next()) {
                for (int index = 1; index <= columns.getColumnCount(); index++) {
                    Object value = rows.getObject(index);
                    Object shown = value instanceof Array array ? array.getArray() : value;
                    System.out.println(columns.getColumnLabel(index) + " " + columns.getColumnTypeName(index) + " "
                        + Arrays.deepToString(new Object[] {shown}));
                }
            }
        }
    }

    static void show(ResultSet rows, String... names) throws SQLException {
        while (rows.next()) {
            for (String name : names) {
                System.out.println(name + " " + rows.getString(name));
            }
        }
    }
}

use headwater_connector_api::{Connector, Context, FileAccess, Properties};
use headwater_connector_jdbc::{DebeziumJdbcSink, JdbcSink, JdbcSource};

/// Parses connector properties from text of the form `name=value; name=value`.
pub fn properties(settings: &str) -> Properties {
    let pairs = settings.split("; ").filter_map(|pair| pair.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn problems(connector: &dyn Connector, settings: &str) -> String {
    let context = Context::new("test", 0, FileAccess::within(env!("CARGO_TARGET_TMPDIR")));
    let properties = properties(&format!("connection.url=jdbc:postgresql://db/shop; {settings}"));
    connector.validate(&properties, &context).into_iter().map(|problem| problem.message).collect()
}

#[test]
fn what_would_change_the_data_is_refused_by_name() {
    let cases: [(&dyn Connector, &str, &str); 12] = [
        (&JdbcSink, "insert.mode=upsert", "pk.mode"),
        (&JdbcSink, "delete.enabled=true; pk.mode=record_value", "pk.mode=record_key"),
        (&JdbcSink, "timestamp.fields.list=at", "timestamp.fields.list"),
        (&JdbcSink, "db.timezone=Mars", "db.timezone"),
        (&JdbcSink, "connection.sslrootcert=/etc/ca.pem", "not allowed"),
        (&JdbcSink, "connection.socketFactory=a.B", "socketFactory"),
        (&JdbcSink, "connection.url=jdbc:sqlite:../outside.db", "not allowed"),
        (&DebeziumJdbcSink, "primary.key.mode=record_header", "primary.key.mode"),
        (&DebeziumJdbcSink, "column.naming.strategy=a.B", "column.naming.strategy"),
        (&JdbcSource, "mode=timestamp", "timestamp.column.name"),
        (&JdbcSource, "mode=bulk; query=SELECT 1", "topic.prefix"),
        (
            &JdbcSource,
            "mode=bulk; transaction.isolation.mode=READ_UNCOMMITTED",
            "transaction.isolation.mode",
        ),
    ];
    for (connector, settings, expected) in cases {
        let found = problems(connector, settings);
        assert!(found.contains(expected), "{settings}: {found}");
    }
}

#[test]
fn tuning_is_accepted() {
    assert_eq!(
        problems(
            &JdbcSink,
            "batch.size=9; max.retries=1; connection.attempts=1; \
             dialect.name=PostgreSqlDatabaseDialect"
        ),
        ""
    );
    assert_eq!(
        problems(
            &DebeziumJdbcSink,
            "connection.pool.max_size=9; hibernate.show_sql=true; connection.username=a"
        ),
        ""
    );
    assert_eq!(
        problems(
            &JdbcSource,
            "mode=bulk; batch.max.rows=9; connection.loginTimeout=10; table.types=table"
        ),
        ""
    );
}

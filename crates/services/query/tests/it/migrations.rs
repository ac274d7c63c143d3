//! Plain views, RENAME, transactions of definitions, and views on the topics of dropped ones.

use headwater_client::Record;
use headwater_testkit::TempDir;
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;

use crate::postgres::{connect, connect_to_orders, open, texts};
use crate::support::{Fixture, broker, produce, topics};

const NAMES: &str = "SELECT relname || ':' || relkind::text FROM pg_class c JOIN pg_namespace n \
                     ON n.oid = relnamespace WHERE nspname = 'public' AND relkind <> 'r' ORDER BY 1";

async fn refusal(client: &Client, script: &str) -> SqlState {
    let error = client.batch_execute(script).await.expect_err(script);
    error.code().expect("the server has refused it").clone()
}

#[test]
fn a_transaction_sees_its_definitions_and_others_see_all_of_them_after_its_commit() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    produce(&broker, [Record::new("orders", r#"{"id":1}"#.to_owned())]);

    let runtime = tokio::runtime::Runtime::new().unwrap();
    let client = runtime.block_on(connect_to_orders(address));
    let other = runtime.block_on(connect(address));
    let run = |script: &str| runtime.block_on(client.batch_execute(script)).expect(script);
    let read = |client: &Client, query: &str| runtime.block_on(texts(client, query));
    let view_topics =
        || Vec::from_iter(topics(&broker).into_iter().filter(|it| it.starts_with('M')));

    let script = "BEGIN; CREATE VIEW v AS SELECT id FROM orders; \
                  CREATE MATERIALIZED VIEW m AS SELECT 'first ' || id AS label FROM v; \
                  CREATE INDEX i ON m (label); REFRESH MATERIALIZED VIEW m; \
                  COMMENT ON COLUMN m.label IS 'text'; ALTER VIEW v RENAME TO w";
    for (end, names) in [("ROLLBACK", &[][..]), ("COMMIT", &["i:i", "m:m", "w:v"])] {
        run(script);
        assert_eq!(read(&client, NAMES), ["i:i", "m:m", "w:v"]);
        assert_eq!(read(&client, "SELECT label FROM m"), ["first 1"]);
        assert!(read(&other, NAMES).is_empty() && view_topics().is_empty());
        run(end);
        assert_eq!(read(&other, NAMES), names);
    }
    assert_eq!(read(&other, "SELECT col_description('m'::regclass, 1)"), ["text"]);

    // The dropped view keeps its topic until the commit, so the new one needs another.
    run(
        "BEGIN; DROP VIEW w CASCADE; CREATE MATERIALIZED VIEW m AS SELECT 'second' AS label FROM orders",
    );
    assert_eq!(read(&other, "SELECT label FROM m"), ["first 1"]);
    run("COMMIT");
    assert_eq!(read(&other, "SELECT label FROM m"), ["second"]);
    assert_eq!(view_topics(), ["M-2"]);

    // Another session takes a name first.
    run(
        "BEGIN; CREATE MATERIALIZED VIEW m3 AS SELECT id FROM orders; CREATE VIEW taken AS SELECT 1 AS n",
    );
    runtime.block_on(other.batch_execute("CREATE VIEW taken AS SELECT 2 AS n")).unwrap();
    assert_eq!(runtime.block_on(refusal(&client, "COMMIT")), SqlState::DUPLICATE_TABLE);
    assert_eq!(read(&client, NAMES), ["m:m", "taken:v"]);
    assert_eq!(view_topics(), ["M-2"]);

    let mixed = "BEGIN; DROP VIEW taken; DROP SOURCE IF EXISTS shop";
    assert_eq!(runtime.block_on(refusal(&client, mixed)), SqlState::ACTIVE_SQL_TRANSACTION);
}

#[test]
fn a_new_view_replaces_the_rows_that_a_dropped_one_has_left_in_its_topic() {
    let fixture = Fixture::start(&[("o", 1)]);
    let order = |item: &str| Record::new("o", format!(r#"{{"item":"{item}"}}"#));
    fixture.produce([order("a"), order("b")]);
    fixture.run(
        "CREATE STREAM o (item STRING) WITH (KAFKA_TOPIC = 'o', VALUE_FORMAT = 'JSON');
         CREATE MATERIALIZED VIEW v AS SELECT item, count(*) AS n FROM o GROUP BY item;",
    );
    fixture.await_rows("SELECT item, n FROM v ORDER BY 1;", r#"["a",1] ["b",1]"#);

    fixture.run(
        "DROP MATERIALIZED VIEW v;
         CREATE MATERIALIZED VIEW v AS SELECT count(*) AS total FROM o;",
    );
    assert_eq!(fixture.rows("SELECT * FROM v;"), "[2]");
    fixture.produce([order("c")]);
    fixture.await_rows("SELECT * FROM v;", "[3]");

    // A consumer of the whole topic gets a tombstone for each earlier row.
    fixture.run(
        "CREATE TABLE raw (k STRING PRIMARY KEY, item STRING, total BIGINT)
         WITH (KAFKA_TOPIC = 'V', VALUE_FORMAT = 'JSON');",
    );
    assert_eq!(fixture.rows("SELECT item, total FROM raw;"), "[null,3]");
}

//! The PostgreSQL port, with tokio-postgres and with damaged messages.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::time::Duration;

use headwater_client::Record;
use headwater_host::{Config, Host, Listeners};
use headwater_query::SQL;
use headwater_test_broker::TestBroker;
use headwater_testkit::{Random, TempDir, seeds};
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, NoTls};

use crate::support::{broker, options, produce};

const LISTENER: &str = "headwater.sql.postgresql.listener";

pub fn open(broker: &TestBroker, directory: &TempDir) -> (Host, SocketAddr) {
    let options = options(broker).set(LISTENER, "0");
    let options = options.set("headwater.services.dir", directory.to_str().unwrap());
    let config = Config::read(&[&SQL], &options).unwrap();
    let listeners = Listeners::bind(&config).unwrap();
    let address = listeners.address_of(&config, LISTENER).unwrap();
    (Host::start(&config, listeners).unwrap(), address)
}

pub async fn connect(address: SocketAddr) -> Client {
    let url = format!("postgresql://ann@{address}/shop");
    let (client, connection) = tokio_postgres::connect(&url, NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

#[test]
fn a_connection_computes_and_shows_times_in_its_zone() {
    async fn shown(client: &Client, statements: &str) -> String {
        let messages = client.simple_query(statements).await.expect(statements);
        let cells = messages.iter().filter_map(|message| match message {
            tokio_postgres::SimpleQueryMessage::Row(row) => row.get(0),
            _ => None,
        });
        Vec::from_iter(cells).join(" | ")
    }

    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    let stream =
        "CREATE STREAM visits (at TIMESTAMP) WITH (KAFKA_TOPIC = 'visits', FORMAT = 'JSON')";
    produce(&broker, [Record::new("visits", r#"{"at":"2024-07-01T02:00:00Z"}"#.to_owned())]);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let url =
            format!("postgresql://ann@{address}/shop?options=-cTimeZone%3DAmerica/Los_Angeles");
        let (client, connection) = tokio_postgres::connect(&url, NoTls).await.unwrap();
        tokio::spawn(connection);
        client.batch_execute(stream).await.unwrap();

        let on_day = "SELECT count(*) FROM visits WHERE at::timestamptz::date = $1::text::date";
        let on_day = client.prepare(on_day).await.unwrap();
        for (setting, expected) in [
            ("RESET ALL", "America/Los_Angeles | 2024-06-30 19:00:00-07"),
            ("SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE", "<+00>-00 | 2024-07-01 02:00:00+00"),
            ("SET TIME ZONE -3.5", "<-03:30>+03:30 | 2024-06-30 22:30:00-03:30"),
            ("SET TIME ZONE INTERVAL '9' HOUR", "<+09>-09 | 2024-07-01 11:00:00+09"),
            ("SET timezone TO 'europe/berlin'", "Europe/Berlin | 2024-07-01 04:00:00+02"),
            ("SET TIME ZONE LOCAL", "America/Los_Angeles | 2024-06-30 19:00:00-07"),
        ] {
            let statements =
                format!("{setting}; SHOW TIME ZONE; SELECT at::timestamptz FROM visits");
            assert_eq!(shown(&client, &statements).await, expected);
            let count = client.query_one(&on_day, &[&"2024-06-30"]).await.unwrap().get::<_, i64>(0);
            assert_eq!(count == 1, expected.contains("06-30"), "{setting}");
        }

        let error = client.batch_execute("SET TIME ZONE 'Mars/Olympus'").await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::INVALID_PARAMETER_VALUE));
    });
}

#[test]
fn a_prepared_lookup_has_typed_parameters_and_notices_a_new_result_type() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    let order = |json: &str| Record::new("orders", json.to_owned());
    produce(&broker, [r#"{"customer":7,"total":2}"#, r#"{"customer":7,"total":3}"#].map(order));

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect(address).await;
        let view = |total| {
            format!(
                "CREATE MATERIALIZED VIEW totals AS SELECT customer, {total} AS total FROM orders \
                 GROUP BY customer"
            )
        };
        let stream = "CREATE STREAM orders (customer INT, total INT) WITH (KAFKA_TOPIC = 'orders', \
                      VALUE_FORMAT = 'JSON')";
        client.batch_execute(&format!("{stream}; {}", view("sum(total)"))).await.unwrap();

        let lookup = client.prepare("SELECT total FROM totals WHERE customer = $1").await.unwrap();
        assert_eq!(lookup.params(), [Type::INT4]);
        assert_eq!(client.query_one(&lookup, &[&7]).await.unwrap().get::<_, i64>("total"), 5);
        assert!(client.query(&lookup, &[&8]).await.unwrap().is_empty());

        // The plan of these runs is kept, and that of a query with the clock is not.
        let query = "SELECT total, now()::text FROM totals WHERE customer = $1";
        let with_clock = client.prepare(query).await.unwrap();
        let mut times = Vec::<String>::new();
        for customer in [Some(7), None, Some(8), Some(7), Some(7)] {
            let rows = client.query(&lookup, &[&customer]).await.unwrap();
            assert_eq!(rows.len(), usize::from(customer == Some(7)));
            tokio::time::sleep(Duration::from_millis(2)).await;
            times.push(client.query_one(&with_clock, &[&7]).await.unwrap().get(1));
        }
        assert!(times.windows(2).all(|pair| pair[0] != pair[1]), "{times:?}");

        let drop = "DROP MATERIALIZED VIEW totals DELETE TOPIC";
        client.batch_execute(&format!("{drop}; {}", view("max(total)"))).await.unwrap();
        let error = client.query(&lookup, &[&7]).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::FEATURE_NOT_SUPPORTED));

        produce(&broker, [order("not JSON")]);
        let error = client.query("SELECT total FROM orders", &[]).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::DATA_EXCEPTION));

        let (_, remedy) = error.as_db_error().unwrap().message().split_once("first run ").unwrap();
        client.batch_execute(remedy).await.unwrap();
        assert_eq!(client.query("SELECT total FROM orders", &[]).await.unwrap().len(), 2);
        client.batch_execute("UNSET 'ksql.errors.policy'").await.unwrap();
        assert!(client.query("SELECT total FROM orders", &[]).await.is_err());
    });
}

#[test]
fn a_row_that_cannot_be_computed_has_the_state_of_its_error() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    produce(&broker, [1, 0].map(|n| Record::new("s", format!(r#"{{"n":{n}}}"#)).with_partition(0)));

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect(address).await;
        let stream = "CREATE STREAM s (n INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON')";
        let view = "CREATE MATERIALIZED VIEW v AS SELECT sum(6 / n) FROM s";
        client.batch_execute(&format!("{stream}; {view}")).await.unwrap();

        for (query, start) in [
            ("SELECT sum(6 / n) FROM s", "At offset 1 of s-0, "),
            ("SELECT * FROM v", "The view V cannot compute"),
        ] {
            let error = client.query(query, &[]).await.unwrap_err();
            assert_eq!(error.code(), Some(&SqlState::DIVISION_BY_ZERO), "{error:?}");
            assert!(error.as_db_error().unwrap().message().starts_with(start), "{error:?}");
        }
    });
}

#[test]
fn failures_have_the_states_of_postgresql_and_repeated_parameters_have_a_limit() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect(address).await;
        client.batch_execute("SHOW INDEXES").await.unwrap();

        let pair = "(SELECT 1 AS n) a, (SELECT 2 AS n) b";
        for (query, state) in [
            (format!("SELECT n FROM {pair}"), SqlState::AMBIGUOUS_COLUMN),
            (format!("SELECT a.n FROM {pair} GROUP BY b.n"), SqlState::GROUPING_ERROR),
            (format!("SELECT 1 FROM {pair} WHERE sum(a.n) > 1"), SqlState::GROUPING_ERROR),
            (format!("SELECT 1 FROM {pair} WHERE a.n"), SqlState::DATATYPE_MISMATCH),
            (format!("SELECT coalesce(a.n, 'x'::text) FROM {pair}"), SqlState::DATATYPE_MISMATCH),
            (format!("SELECT 1 FROM {pair} WHERE a.n = 'x'::text"), SqlState::UNDEFINED_FUNCTION),
            (format!("SELECT c.n FROM {pair}"), SqlState::UNDEFINED_TABLE),
            (format!("SELECT 1 FROM {pair}, (SELECT 3) b"), SqlState::DUPLICATE_ALIAS),
            (format!("SELECT a.n FROM {pair} ORDER BY 2"), SqlState::INVALID_COLUMN_REFERENCE),
            ("SELECT 1 UNION SELECT 1, 2".to_owned(), SqlState::SYNTAX_ERROR),
            ("SELECT (SELECT generate_series(1, 2))".to_owned(), SqlState::CARDINALITY_VIOLATION),
        ] {
            assert_eq!(client.query(&query, &[]).await.unwrap_err().code(), Some(&state));
        }

        let uses = ["$1::text = 'a'"; 10].join(" OR ");
        let query = format!("SELECT 1 FROM {pair} WHERE {uses}");
        assert_eq!(client.query(&query, &[&"a"]).await.unwrap().len(), 1);
        let error = client.query(&query, &[&"a".repeat(500_000)]).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::PROGRAM_LIMIT_EXCEEDED));
    });
}

#[test]
fn a_large_join_is_a_scan_that_a_timeout_and_a_cancellation_end() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    let series = |name| format!("generate_series(1, 10000) {name}");
    let join = format!("SELECT count(*) FROM {}", ["a", "b", "c"].map(series).join(", "));

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect(address).await;
        client.batch_execute("SET statement_timeout = 300").await.unwrap();
        let error = client.query(&join, &[]).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::QUERY_CANCELED));

        client.batch_execute("RESET statement_timeout").await.unwrap();
        let cancel = async {
            loop {
                tokio::time::sleep(Duration::from_millis(200)).await;
                client.cancel_token().cancel_query(NoTls).await.unwrap();
            }
        };
        let error = tokio::select! {
            outcome = client.query(&join, &[]) => outcome.unwrap_err(),
            () = cancel => unreachable!(),
        };
        assert_eq!(error.code(), Some(&SqlState::QUERY_CANCELED));
    });
}

#[test]
fn a_lookup_in_repeatable_read_reads_the_state_of_the_first_one() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    let order = |customer| Record::new("orders", format!(r#"{{"customer":{customer}}}"#));
    produce(&broker, [order(7), order(8)]);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (client, other) = (connect(address).await, connect(address).await);
        let statements = "CREATE STREAM orders (customer INT) WITH (KAFKA_TOPIC = 'orders', \
                          VALUE_FORMAT = 'JSON'); CREATE MATERIALIZED VIEW counts AS SELECT \
                          customer, count(*) AS n FROM orders GROUP BY customer; \
                          CREATE INDEX by_n ON counts (n); REFRESH MATERIALIZED VIEW counts";
        client.batch_execute(statements).await.unwrap();
        let sum = async |condition: &str| {
            let query = format!("SELECT sum(n)::bigint FROM counts WHERE {condition}");
            client.query_one(&query, &[]).await.unwrap().get::<_, Option<i64>>(0)
        };

        client.batch_execute("BEGIN ISOLATION LEVEL REPEATABLE READ").await.unwrap();
        assert_eq!(sum("customer = 7").await, Some(1));
        produce(&broker, [order(8), order(9)]);
        other.batch_execute("REFRESH MATERIALIZED VIEW counts").await.unwrap();

        let conditions = ["customer = 8", "customer = 9", "n = 1", "true"];
        for (condition, expected) in conditions.into_iter().zip([Some(1), None, Some(2), Some(2)]) {
            assert_eq!(sum(condition).await, expected, "{condition}");
        }
        client.batch_execute("COMMIT").await.unwrap();
        assert_eq!(sum("customer = 8").await, Some(2));
    });
}

#[test]
fn a_public_address_needs_authentication_and_tls() {
    let options = headwater_host::Options::new("localhost:1").set(LISTENER, "0.0.0.0:9432");
    let error = Config::read(&[&SQL], &options).err().unwrap().to_string();
    assert!(error.contains("0.0.0.0:9432 can be reached from other machines"), "{error}");
}

fn frame(kind: &[u8], body: &[u8]) -> Vec<u8> {
    [kind, &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

#[test]
fn every_exchange_of_damaged_messages_ends_with_ready_or_an_error() {
    const MESSAGES: &[(&[u8], &[u8])] = &[
        (b"Q", b"BEGIN; DECLARE c CURSOR FOR SELECT generate_series(1, 3); SAVEPOINT s\0"),
        (b"Q", b"FETCH 2 c; ROLLBACK TO s; COMMIT\0"),
        (b"Q", b"COPY (SELECT version()) TO STDOUT (FORMAT binary); DISCARD ALL\0"),
        (b"P", b"\0SELECT $1 + 1, ARRAY[1.5]\0\0\x01\0\0\0\0"),
        (b"P", b"s\0FETCH c\0\0\x01\0\0\0\x17"),
        (b"B", b"\0\0\0\x01\0\x01\0\x01\0\0\0\x04\0\0\0\x07\0\x01\0\x01"),
        (b"B", b"c\0s\0\0\0\0\x01\0\0\0\x017\0\0"),
        (b"D", b"S\0"),
        (b"D", b"P\0"),
        (b"E", b"\0\0\0\0\x01"),
        (b"E", b"c\0\0\0\0\0"),
        (b"C", b"Pc\0"),
        (b"H", b""),
        (b"S", b""),
    ];
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);

    for seed in seeds(300) {
        let mut random = Random::new(seed);
        let mut sent = frame(b"", b"\0\x03\0\0user\0ann\0\0");
        for _ in 0..20 {
            let (kind, body) = random.pick(MESSAGES);
            let mut body = body.to_vec();
            if !body.is_empty() && random.one_in(8) {
                let at = random.below(body.len());
                match random.one_in(3) {
                    true => body.truncate(at),
                    false => body[at] = *random.pick(&[0, 1, b'\'', 0x7f, 0xff]),
                }
            }
            sent.extend(frame(kind, &body));
        }
        sent.extend([frame(b"S", b""), frame(b"X", b"")].concat());

        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(90))).unwrap();
        stream.write_all(&sent).unwrap();
        let mut received = Vec::new();
        stream.read_to_end(&mut received).unwrap();
        let _ = stream.shutdown(Shutdown::Both);

        // A panic would end the connection without either.
        let (mut rest, mut last, mut readies) = (&received[..], &[][..], 0);
        while let [_, a, b, c, d, ..] = *rest {
            (last, rest) = rest.split_at(1 + u32::from_be_bytes([a, b, c, d]) as usize);
            readies += usize::from(last[0] == b'Z');
        }
        let syncs = sent.windows(5).filter(|window| *window == b"S\0\0\0\x04").count();
        let is_refused = last[0] == b'E' && last[5..].starts_with(b"SFATAL");
        assert!(
            rest.is_empty() && (is_refused || last[0] == b'Z' && readies > syncs),
            "seed {seed}"
        );
    }
}

/// A client of a server with the stream `orders`.
pub async fn connect_to_orders(address: SocketAddr) -> Client {
    let client = connect(address).await;
    let stream = "CREATE STREAM orders (id INT) WITH (KAFKA_TOPIC = 'orders', FORMAT = 'JSON')";
    client.batch_execute(stream).await.expect(stream);
    client
}

pub async fn texts(client: &Client, query: &str) -> Vec<String> {
    client.query(query, &[]).await.expect(query).iter().map(|row| row.get(0)).collect()
}

const VIEWS: &str = "SELECT schemaname || '.' || matviewname FROM pg_matviews ORDER BY 1";

#[test]
fn a_migration_changes_only_its_own_schema_and_can_create_a_dropped_view_again() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    produce(&broker, [Record::new("orders", r#"{"id":1}"#.to_owned())]);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect_to_orders(address).await;
        let view = |name: &str, value: &str, input: &str| {
            format!("CREATE MATERIALIZED VIEW {name} AS SELECT {value} AS label FROM {input};")
        };
        let script = [
            view("totals", "'live'", "orders"),
            "SET search_path = staging, public;".to_owned(),
            view("totals", "'first'", "orders"),
            view("reader", "label", "totals"),
        ];
        client.batch_execute(&script.concat()).await.unwrap();
        assert_eq!(texts(&client, "SELECT label FROM shop.staging.reader").await, ["first"]);
        assert!(client.batch_execute("DROP MATERIALIZED VIEW totals").await.is_err());

        client.batch_execute("DROP MATERIALIZED VIEW totals CASCADE").await.unwrap();
        assert_eq!(texts(&client, VIEWS).await, ["public.totals"]);
        assert_eq!(texts(&client, "SELECT label FROM totals").await, ["live"]);
        let error = client.query("SELECT * FROM staging.totals", &[]).await.unwrap_err();
        assert_eq!(error.code(), Some(&SqlState::UNDEFINED_TABLE));

        client.batch_execute(&view("totals", "'second'", "orders")).await.unwrap();
        client.batch_execute("PREPARE p (text) AS SELECT label || $1 FROM totals").await.unwrap();
        assert_eq!(texts(&client, "EXECUTE p ('!')").await, ["second!"]);
    });
}

#[test]
fn a_definition_in_a_transaction_takes_effect_only_at_commit() {
    let (broker, directory) = (broker().start().unwrap(), TempDir::new("sql"));
    let (_host, address) = open(&broker, &directory);
    produce(&broker, [Record::new("orders", r#"{"id":1}"#.to_owned())]);

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let client = connect_to_orders(address).await;
        let create = "CREATE MATERIALIZED VIEW v AS SELECT id FROM orders";
        for (script, state) in [
            (format!("BEGIN; {create}; ROLLBACK"), None),
            (format!("BEGIN; SAVEPOINT s; {create}; ROLLBACK TO s; COMMIT"), None),
            (format!("BEGIN; {create}; SELECT 1 / 0"), Some(SqlState::DIVISION_BY_ZERO)),
            (format!("BEGIN; {create}; {create}"), Some(SqlState::DUPLICATE_TABLE)),
            (format!("BEGIN; {create}_2; COMMIT"), Some(SqlState::UNDEFINED_TABLE)),
        ] {
            let error = client.batch_execute(&script).await.err();
            assert_eq!(error.and_then(|it| it.code().cloned()), state, "{script}");
            client.batch_execute("COMMIT").await.unwrap();
            assert_eq!(texts(&client, VIEWS).await, [""; 0], "{script}");
        }

        let script = format!("BEGIN; SET LOCAL search_path = dev, public; {create}; COMMIT");
        client.batch_execute(&script).await.unwrap();
        assert_eq!(texts(&client, VIEWS).await, ["dev.v"]);
    });
}

//! Tests that a persistent query keeps running when another query on the same thread fails, ends or
//! waits.

use std::io::{ErrorKind, Read as _};
use std::net::TcpListener;

use headwater_client::Record;
use headwater_testkit::wait_for;

use crate::support::*;

const ONE_THREAD: (&str, &str) = ("headwater.sql.query.persistent.threads", "1");
const COUNT: &str = "CREATE TABLE counts AS SELECT item, COUNT(*) n FROM orders GROUP BY item;";

#[test]
fn a_query_continues_when_others_on_its_thread_fail_or_end() {
    // With ksqlDB's values, the sum of INTEGERs is one too, and so overflows.
    let it = Fixture::with_settings(&[], &[ONE_THREAD, KSQLDB]);
    it.run(&format!(
        "{ORDERS} {COUNT} CREATE TABLE sums AS SELECT item, SUM(count) n FROM orders GROUP BY item;"
    ));
    it.produce([order("a", i32::MAX), order("a", 1)]);
    it.await_error("SUMS", "SUM");
    it.run("DROP TABLE sums;");
    it.produce([order("a", 1)]);
    it.await_rows("SELECT n FROM counts WHERE item = 'a';", "[3]");
}

#[test]
fn a_query_continues_while_another_on_its_thread_waits_for_the_registry() {
    let registry = TcpListener::bind("127.0.0.1:0").unwrap();
    registry.set_nonblocking(true).unwrap();
    let url = format!("http://{}", registry.local_addr().unwrap());
    let it = Fixture::start(&[("avro", 1)]);
    it.run(&format!(
        "{ORDERS} {COUNT} CREATE SOURCE STREAM a (v INT) WITH (kafka_topic='avro', value_format='AVRO');
         CREATE STREAM waits WITH (value_format='JSON') AS SELECT * FROM a;"
    ));

    // Switch to the unresponsive registry only now, because the CREATE statements needed a working
    // one.
    let Fixture { server, broker } = it;
    drop(server);
    let options = options(&broker)
        .set(ONE_THREAD.0, ONE_THREAD.1)
        .set("headwater.sql.schema.registry.url", &url);
    let it = Fixture { server: Server::open(&options), broker };

    it.produce([order("a", 1)]);
    it.await_rows("SELECT n FROM counts WHERE item = 'a';", "[1]");

    it.produce([Record::new("avro", vec![0, 0, 0, 0, 1, 2])]);
    let (mut request, _) = wait_for("a request for the schema", || registry.accept().ok());
    it.produce([order("a", 1)]);
    it.await_rows("SELECT n FROM counts WHERE item = 'a';", "[2]");

    request.set_nonblocking(true).unwrap();
    assert_eq!(
        request.read_to_end(&mut Vec::new()).unwrap_err().kind(),
        ErrorKind::WouldBlock,
        "the request is still open"
    );
}

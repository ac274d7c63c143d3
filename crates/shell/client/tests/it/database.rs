//! Crash tests for the example consumer that stores its results in a database, with a crash between
//! every two of its steps.

use std::process::{Command, Output};
use std::time::Duration;

use headwater_client::config::properties;
use headwater_client::{Producer, Record};
use headwater_runtime::{ListenOptions, RealConfig, RealGround, Runtime};
use rusqlite::Connection;

use crate::mock::{self, Shared};

/// The number of order records that the test produces to each of the two partitions.
const ORDERS: i64 = 15;

/// The total of a partition's orders. Each partition has one customer, with amounts 1, 2, 3 and so
/// on.
fn sum(orders: i64) -> i64 {
    orders * (orders + 1) / 2
}

/// Builds the command that runs the compiled example program `name` against the brokers at
/// `bootstrap`.
fn program(name: &str, bootstrap: &str) -> Command {
    let here = std::env::current_exe().expect("a test has a file");
    let folder = here.ancestors().nth(2).expect("deps, and the profile's folder").join("examples");
    let program = folder.join(name);
    assert!(
        program.exists(),
        "{name}: plain `cargo test` builds it, and so does `cargo build --examples`"
    );
    let mut command = Command::new(program);
    command.env("BOOTSTRAP", bootstrap);
    command
}

/// Waits for a program without holding up the runtime.
async fn finished(runtime: &Runtime, mut command: Command) -> Output {
    let output = std::thread::spawn(move || command.output().expect("it can be run"));
    while !output.is_finished() {
        runtime.sleep(Duration::from_millis(10)).await;
    }
    output.join().expect("no panic")
}

/// For each partition, the number of processed orders and their sum.
fn counted(file: &std::path::Path) -> Vec<(i64, i64)> {
    let database = Connection::open(file).expect("the program has made it");
    let query = "SELECT next_offset, amount FROM positions JOIN sums ON customer = partition ORDER \
                 BY partition";
    let mut query = database.prepare(query).expect("its tables");
    let rows = query.query_map([], |row| Ok((row.get(0)?, row.get(1)?))).expect("rows");
    rows.collect::<Result<_, _>>().expect("numbers")
}

#[test]
fn sums_in_a_database_are_right_after_a_crash_at_any_step() {
    let ground = RealGround::start(&RealConfig { data_cores: 1 }).expect("threads");
    ground.block_on(|runtime| async move {
        let address = "127.0.0.1:0".parse().expect("an address");
        let listener = runtime.listen(address, ListenOptions::default()).await.expect("a port");
        let bootstrap = listener.local_addr().to_string();
        let broker = Shared::default();
        broker.borrow_mut().create("orders", 2);
        runtime.spawn_detached("mock", mock::serve(runtime.clone(), listener, broker));
        let given = properties([("bootstrap.servers", bootstrap.as_str())]);
        let producer = Producer::from_properties(&runtime, &given).expect("a configuration");
        for number in 0..2 * ORDERS {
            let partition = (number % 2) as i32;
            let amount = number / 2 + 1;
            let order = Record::new("orders", amount.to_string()).with_key(partition.to_string());
            drop(producer.enqueue(order.with_partition(partition)).await.expect("room"));
        }
        producer.close().await;

        let folder = headwater_testkit::TempDir::new("database");
        let file = folder.join("sums");
        let mut crashes = 0;
        loop {
            let mut command = program("database", &bootstrap);
            command.arg("orders").arg(&file).arg((crashes + 1).to_string());
            let output = finished(&runtime, command).await;
            for (orders, amount) in counted(&file) {
                assert_eq!(amount, sum(orders), "{orders} orders, after {crashes} crashes");
            }
            if output.status.success() {
                let said = String::from_utf8(output.stdout).expect("text");
                assert_eq!(said, format!("0 {0}\n1 {0}\n", sum(ORDERS)));
                break;
            }
            assert_eq!(
                output.status.code(),
                Some(99),
                "{}",
                String::from_utf8_lossy(&output.stderr)
            );
            crashes += 1;
        }
        // Expect at least 22 crashes for a transaction of ten orders: one after the poll, two per
        // order, and one after the commit.
        assert!(crashes >= 22, "{crashes} crashes");
    });
}

//! Sums orders in an SQLite database exactly once, even across crashes: one database transaction
//! updates both the sums and the offsets. An order's key is the customer, and its value is the
//! amount.
//!
//! `database TOPIC FILE`, with the broker in `$BOOTSTRAP`. `database TOPIC FILE STEP` crashes at
//! that step, to try it out.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{ConsumerRecords, SharedAdmin, SharedConsumer};
use headwater_client::{PartitionIndex, TopicPartition};
use rusqlite::{Connection, OptionalExtension, TransactionBehavior, params};

const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS sums (customer TEXT PRIMARY KEY, amount INTEGER NOT NULL);
    CREATE TABLE IF NOT EXISTS positions (
        topic TEXT, partition INTEGER, next_offset INTEGER NOT NULL, PRIMARY KEY (topic, partition));";

/// Advances the stored offset. Changes no row if the order was already counted.
const ADVANCE: &str = "
    INSERT INTO positions VALUES (?1, ?2, ?3 + 1)
    ON CONFLICT DO UPDATE SET next_offset = excluded.next_offset WHERE next_offset <= ?3";

const ADD: &str = "
    INSERT INTO sums VALUES (?1, ?2)
    ON CONFLICT DO UPDATE SET amount = amount + excluded.amount";

/// The number of steps until a simulated crash, if one was requested.
struct Crash(Option<u32>);

impl Crash {
    fn step(&mut self) {
        let Some(left) = &mut self.0 else { return };
        *left = left.saturating_sub(1);
        if *left == 0 {
            // Exit without closing or releasing anything.
            std::process::exit(99);
        }
    }
}

fn count(
    database: &mut Connection,
    orders: ConsumerRecords,
    crash: &mut Crash,
) -> rusqlite::Result<()> {
    // Take the write lock now, so that two programs on one database still count each order once.
    let transaction = database.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for order in orders {
        if transaction.execute(ADVANCE, params![&*order.topic, order.partition, order.offset])? == 1
        {
            crash.step();
            let customer = String::from_utf8_lossy(order.key.as_deref().unwrap_or_default());
            // An order without a readable amount counts as seen.
            let amount: i64 = order.text().parse().unwrap_or_default();
            transaction.execute(ADD, params![customer, amount])?;
            crash.step();
        }
    }
    transaction.commit()?;
    crash.step();
    Ok(())
}

/// The database stores the offsets, so the consumer needs no group.
async fn consumer(
    bootstrap: &str,
    topic: &str,
    database: &Connection,
) -> Result<SharedConsumer, Box<dyn std::error::Error>> {
    let mut consumer = SharedConsumer::builder(bootstrap)
        .start_at(ResetPolicy::Earliest)
        .isolation(IsolationLevel::ReadCommitted)
        .max_poll_records(10)
        .build()?;
    let described = SharedAdmin::builder(bootstrap).build()?.describe_topic(topic).await?;
    let partition =
        |index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    consumer.assign(described.partitions.iter().map(|it| partition(it.index)).collect()).await?;
    for it in &described.partitions {
        let query = "SELECT next_offset FROM positions WHERE topic = ?1 AND partition = ?2";
        let known =
            database.query_row(query, params![topic, it.index], |row| row.get(0)).optional()?;
        if let Some(next_offset) = known {
            consumer.seek(&partition(it.index), next_offset).await?;
        }
    }
    Ok(consumer)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let [topic, file, step] = [1, 2, 3].map(|index| std::env::args().nth(index));
    let (topic, file) = topic.zip(file).ok_or("database TOPIC FILE [STEP]")?;
    let mut crash = Crash(step.map(|step| step.parse()).transpose()?);
    let mut database = Connection::open(file)?;
    database.execute_batch(TABLES)?;
    let mut consumer = consumer(&bootstrap, &topic, &database).await?;
    // Consume until a poll times out.
    loop {
        let orders = consumer.poll(Duration::from_secs(2)).await?;
        if orders.is_empty() {
            break;
        }
        crash.step();
        count(&mut database, orders, &mut crash)?;
    }
    consumer.close().await?;
    let mut sums = database.prepare("SELECT customer, amount FROM sums ORDER BY customer")?;
    let mut rows = sums.query([])?;
    while let Some(row) = rows.next()? {
        println!("{} {}", row.get::<_, String>(0)?, row.get::<_, i64>(1)?);
    }
    Ok(())
}

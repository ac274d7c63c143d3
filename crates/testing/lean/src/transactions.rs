//! A closed-loop benchmark of small transactions: each producer has its own transactional id, and
//! repeatedly writes one record and commits.
//!
//! The benchmark producers use transaction protocol version 2 (KIP-890), like the Java client:
//! Produce v12 begins the transaction and EndTxn v5 returns the next epoch, so each transaction is
//! two requests. The given broker must lead the partitions; a coordinator on another broker gets
//! its own connection.

use std::thread;
use std::time::{Duration, Instant};

use crate::admin;
use crate::arguments::Arguments;
use crate::batch::{self, Shape};
use crate::groups::fresh;
use crate::latency::closed_loop;
use crate::usage::Usage;
use crate::wire::{Connection, PRODUCE, Request, ResponseReader};

const FIND_COORDINATOR: i16 = 10;
const INIT_PRODUCER_ID: i16 = 22;
const END_TXN: i16 = 26;

/// Retriable errors: COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, and
/// CONCURRENT_TRANSACTIONS (the previous transaction's markers are incomplete and the broker does
/// not wait for them).
const PASSING: [i16; 4] = [14, 15, 16, 51];
/// The Java client's backoff after CONCURRENT_TRANSACTIONS.
const RETRY: Duration = Duration::from_millis(20);
const PATIENCE: Duration = Duration::from_secs(60);
const TIMEOUT_MS: i32 = 60_000;

struct Producer {
    connection: Connection,
    /// The connection to the transaction coordinator, if that is not the broker that receives the
    /// records.
    to_coordinator: Option<Connection>,
    transactional_id: String,
    id: i64,
    epoch: i16,
    /// A one-record batch. The producer id and epoch are filled in for each transaction.
    batch: Vec<u8>,
}

/// Runs the transaction benchmark and returns its results as text. Each transaction, one record and
/// a commit, counts as one request.
pub fn run(given: &Arguments) -> Result<String, String> {
    let (connections, requests) = (given.count("connections", 1)?, given.count("requests", 1_000)?);
    let partitions = given.count("partitions", 1)?;
    let topic = given.topic.as_str();
    let name = fresh("transactions");
    let mut producers = Vec::new();
    for (index, connection) in
        Connection::open_all(&given.broker, connections)?.into_iter().enumerate()
    {
        producers.push(Producer::new(connection, format!("{name}-{index}"))?);
    }
    if !given.config()?.is_empty() {
        admin::alter(&given.about("__transaction_state"))?;
    }
    let usage = Usage::start(given.pids()?);
    let workers = producers.into_iter().enumerate().collect();
    let latencies =
        closed_loop(workers, requests.div_ceil(connections), |(index, producer), _| {
            producer.write(topic, *index % partitions)?;
            producer.commit()
        })?;
    let cost = usage.line();
    let seconds = usage.seconds();
    let count = latencies.len() as f64;
    Ok(format!("requests={count} requests_s={:.0} {} {cost}", count / seconds, latencies.line()))
}

/// Repeats a request while it fails with a retriable error.
fn with_retries(what: &str, mut ask: impl FnMut() -> Result<i16, String>) -> Result<(), String> {
    let begun = Instant::now();
    loop {
        match ask()? {
            0 => return Ok(()),
            code if PASSING.contains(&code) && begun.elapsed() < PATIENCE => thread::sleep(RETRY),
            code => return Err(format!("{what}: error {code}")),
        }
    }
}

impl Producer {
    /// Creates and initializes a producer. The first one triggers the creation of
    /// `__transaction_state`.
    fn new(connection: Connection, transactional_id: String) -> Result<Self, String> {
        let batch = batch::build(&Shape::ONE, batch::now_ms());
        let mut producer =
            Self { connection, to_coordinator: None, transactional_id, id: -1, epoch: -1, batch };

        let mut coordinator = String::new();
        with_retries("FindCoordinator", || {
            let mut request = Request::new(FIND_COORDINATOR, 2, 0);
            request.string(&producer.transactional_id).i8(1);

            let mut answer = ResponseReader(producer.connection.ask(request)?);
            answer.i32()?;
            let code = answer.i16()?;
            answer.string()?;
            answer.i32()?;
            coordinator =
                format!("{}:{}", String::from_utf8_lossy(answer.string()?), answer.i32()?);
            Ok(code)
        })?;

        if !producer.connection.is_to(&coordinator) {
            producer.to_coordinator = Connection::open_all(&coordinator, 1)?.pop();
        }

        with_retries("InitProducerId", || {
            let mut request = Request::compact(INIT_PRODUCER_ID, 5);
            request.word(&producer.transactional_id).i32(TIMEOUT_MS).i64(-1).i16(-1).tags();

            let mut answer = ResponseReader(
                producer
                    .to_coordinator
                    .as_mut()
                    .unwrap_or(&mut producer.connection)
                    .ask(request)?,
            );
            answer.tags()?;
            answer.i32()?;
            let code = answer.i16()?;
            (producer.id, producer.epoch) = (answer.i64()?, answer.i16()?);
            Ok(code)
        })?;

        Ok(producer)
    }

    /// Produces one record, which begins the transaction.
    fn write(&mut self, topic: &str, partition: usize) -> Result<(), String> {
        // Give the batch the current producer epoch and sequence 0: each transaction has a new
        // epoch, so sequences restart.
        batch::put_in_transaction(&mut self.batch, self.id, self.epoch);
        let partition = i32::try_from(partition).map_err(|_| "--partitions")?;
        with_retries("Produce", || {
            let mut request = Request::compact(PRODUCE, 12);
            request
                .word(&self.transactional_id)
                .i16(-1)
                .i32(TIMEOUT_MS)
                .length(1)
                .word(topic)
                .length(1);
            request.i32(partition).length(self.batch.len()).raw(&self.batch).tags().tags().tags();
            let mut answer = ResponseReader(self.connection.ask(request)?);
            answer.tags()?;
            answer.length()?;
            answer.word()?;
            answer.length()?;
            answer.i32()?;
            answer.i16()
        })
    }

    fn commit(&mut self) -> Result<(), String> {
        with_retries("EndTxn", || {
            let mut request = Request::compact(END_TXN, 5);
            request.word(&self.transactional_id).i64(self.id).i16(self.epoch).i8(1).tags();
            let mut answer = ResponseReader(
                self.to_coordinator.as_mut().unwrap_or(&mut self.connection).ask(request)?,
            );
            answer.tags()?;
            answer.i32()?;
            let code = answer.i16()?;
            if code == 0 {
                (self.id, self.epoch) = (answer.i64()?, answer.i16()?);
            }
            Ok(code)
        })
    }
}

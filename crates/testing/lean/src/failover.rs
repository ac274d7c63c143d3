//! The failover benchmark: measures the times at which a cluster's partitions are available for
//! writes with acks=all.
//!
//! Each partition's record is sent to every broker and only the leader accepts it, so the results
//! exclude leader discovery.

use std::collections::BTreeSet;
use std::io;
use std::sync::mpsc::{self, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

use crate::arguments::Arguments;
use crate::batch::{self, Codec, Shape};
use crate::wire::{Connection, PRODUCE, Request, ResponseReader};

/// The interval between produce attempts for one partition and broker.
const BETWEEN: Duration = Duration::from_millis(10);
/// The extra delay between produce attempts for each partition that is still unavailable, so that
/// thousands of rejected requests do not overload a broker.
const BETWEEN_EACH: Duration = Duration::from_micros(100);
/// The maximum time to wait for the cluster to accept records; after it, the benchmark fails.
const LIMIT: Duration = Duration::from_secs(300);

/// Waits until each partition of the topics has accepted a record.
pub fn touch(given: &Arguments) -> Result<String, String> {
    let begun = Instant::now();
    let mut brokers: Vec<Broker> = given.brokers().map(Broker::new).collect();
    for topic in given.topic.split(',') {
        let mut waiting: BTreeSet<i32> = (0..).take(given.count("partitions", 1)?).collect();
        loop {
            brokers.iter_mut().for_each(|broker| broker.offer(topic, &mut waiting));
            if waiting.is_empty() {
                break;
            }
            if begun.elapsed() > LIMIT {
                return Err(format!("{} partitions of {topic} take no record", waiting.len()));
            }
            thread::sleep(BETWEEN + BETWEEN_EACH * waiting.len() as u32);
        }
    }
    Ok(format!("written_ms={:.1}", begun.elapsed().as_secs_f64() * 1000.0))
}

enum Event {
    Taken { partition: usize, sent: Instant, answered: Instant },
    InputEnded(Instant),
}

/// Produces continuously and measures each partition's longest gap between acknowledgements. Prints
/// an empty line once every partition has acknowledged a record. After standard input is closed, it
/// ends as soon as every partition has acknowledged a newly sent record.
pub fn pauses(given: &Arguments) -> Result<String, String> {
    let partitions = given.count("partitions", 1)?;
    let (events, heard) = mpsc::sync_channel(1024);
    for address in given.brokers() {
        for partition in 0..partitions {
            let broker = Broker::new(address);
            let topic = given.topic.clone();
            let events = events.clone();
            thread::spawn(move || broker.keep_offering(&topic, partition, &events));
        }
    }
    thread::spawn(move || {
        io::stdin().lines().map_while(Result::ok).for_each(drop);
        events.send(Event::InputEnded(Instant::now()))
    });

    let mut last = vec![None; partitions];
    let mut longest = vec![Duration::ZERO; partitions];
    let begun = Instant::now();
    let mut input_ended = None;
    let mut over = BTreeSet::new();

    while over.len() < partitions {
        let event =
            LIMIT.checked_sub(begun.elapsed()).and_then(|left| heard.recv_timeout(left).ok());
        match event.ok_or("a partition takes no records")? {
            Event::InputEnded(at) => input_ended = Some(at),
            Event::Taken { partition, sent, answered } => {
                match last[partition].replace(answered) {
                    Some(before) => longest[partition] = longest[partition].max(answered - before),
                    None if last.iter().all(Option::is_some) => println!(),
                    None => {}
                }
                if input_ended.is_some_and(|at| sent > at) {
                    over.insert(partition);
                }
            }
        }
    }

    let figure = |(partition, pause): (usize, &Duration)| {
        format!("pause_{partition}_ms={}", pause.as_millis())
    };
    Ok(longest.iter().enumerate().map(figure).collect::<Vec<_>>().join(" "))
}

/// A broker that the failover benchmark produces to: its address, and a connection while it is
/// reachable.
struct Broker {
    address: String,
    connection: Option<Connection>,
    batch: Vec<u8>,
}

impl Broker {
    fn new(address: &str) -> Self {
        let shape =
            Shape { records: 1, size: 100, keys: 0, text: false, codec: Codec::None, seed: 1 };
        // The record has no timestamp, so retention does not delete it.
        Self { address: address.to_owned(), connection: None, batch: batch::build(&shape, -1) }
    }

    fn keep_offering(mut self, topic: &str, partition: usize, events: &SyncSender<Event>) {
        loop {
            let sent = Instant::now();
            let mut waiting = BTreeSet::from([partition as i32]);
            self.offer(topic, &mut waiting);
            let answered = Instant::now();
            if waiting.is_empty()
                && events.send(Event::Taken { partition, sent, answered }).is_err()
            {
                return;
            }
            thread::sleep(BETWEEN);
        }
    }

    /// Sends a record to each partition in `waiting`, and removes the partitions that accepted it.
    fn offer(&mut self, topic: &str, waiting: &mut BTreeSet<i32>) {
        if !waiting.is_empty() {
            self.connection = self.try_offer(topic, waiting).ok();
        }
    }

    fn try_offer(
        &mut self,
        topic: &str,
        waiting: &mut BTreeSet<i32>,
    ) -> Result<Connection, String> {
        let mut connection =
            self.connection.take().map_or_else(|| Connection::open(&self.address), Ok)?;
        let mut request = Request::new(PRODUCE, 7, 0);
        request.i16(-1).i16(-1).i32(30_000).i32(1).string(topic).i32(waiting.len() as i32);
        for partition in waiting.iter() {
            request.i32(*partition).bytes(&self.batch);
        }
        let mut answer = ResponseReader(connection.ask(request)?);
        answer.i32()?;
        answer.string()?;
        for _ in 0..answer.i32()? {
            let partition = answer.i32()?;
            let error = answer.i16()?;
            // Skip the base offset, the log append time and the log start offset.
            answer.take(24)?;
            if error == 0 {
                waiting.remove(&partition);
            }
        }
        Ok(connection)
    }
}

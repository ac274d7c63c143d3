//! Produce load, closed loop (a fixed number of requests in flight on each connection) or open loop
//! (a fixed rate).

use std::collections::VecDeque;
use std::fs;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::arguments::Arguments;
use crate::batch::{self, Codec, Shape};
use crate::driver::Driver;
use crate::feeder::Feeder;
use crate::latency::Latencies;
use crate::plan::Plan;
use crate::usage::Usage;
use crate::wire::{Connection, produce_request, produced};

/// Runs the produce benchmark and returns its results as text.
pub fn run(given: &Arguments) -> Result<String, String> {
    let shape = Shape {
        records: given.count("records", 1)?,
        size: given.count("size", 100)?,
        keys: given.number("keys", 0)?.unsigned_abs(),
        text: given.has("lines"),
        codec: Codec::parse(given.text("codec", "none"))?,
        seed: 1,
    };

    let (plan, batch_bytes) = plan(given, &shape)?;
    let total = (batch_bytes * plan.requests) as u64;
    // Count the produced bytes once per broker, because each broker stores a replica.
    let copies = plan.brokers as u64;
    let mut feeder = given.has("feed").then(|| Feeder::fill(copies * total));
    let sent = AtomicU64::new(0);
    let connections = Connection::open_all(&given.broker, plan.connections)?;

    let usage = Usage::start(given.pids()?);
    let latencies = thread::scope(|scope| {
        let plan = &plan;
        let sent = &sent;
        let workers = match plan.rate {
            Some(rate) => {
                vec![scope.spawn(move || Driver::new(plan, connections)?.open_loop(rate))]
            }
            None if plan.is_light() && plan.connections > 1 => {
                vec![scope.spawn(|| Driver::new(plan, connections)?.closed_loop())]
            }
            None => (0..)
                .zip(connections)
                .map(|(index, connection)| {
                    scope.spawn(move || closed_loop(plan, index, connection, sent))
                })
                .collect(),
        };
        while let Some(feeder) =
            feeder.as_mut().filter(|_| workers.iter().any(|worker| !worker.is_finished()))
        {
            feeder.left(copies * total.saturating_sub(sent.load(Ordering::Relaxed)));
            thread::sleep(Duration::from_millis(2));
        }

        let mut all = Latencies::default();
        for worker in workers {
            all.join(worker.join().map_err(|_| "a worker panicked")??);
        }
        Ok::<_, String>(all)
    })?;

    let cost = usage.line();
    let seconds = usage.seconds();
    let requests = latencies.len() as f64;
    let payload = requests * (shape.records * shape.size) as f64;
    Ok(format!(
        "requests={requests} requests_s={:.0} records_s={:.0} payload_mb={:.1} wire_mb={:.1} \
         mb_s={:.1} {} {cost}",
        requests / seconds,
        requests * shape.records as f64 / seconds,
        payload / 1e6,
        requests * batch_bytes as f64 / 1e6,
        payload / 1e6 / seconds,
        latencies.line()
    ))
}

/// Builds the Produce requests and their pacing from the arguments. Also returns the size of a
/// batch in bytes.
fn plan(given: &Arguments, shape: &Shape) -> Result<(Plan, usize), String> {
    let acks = i16::try_from(given.number("acks", -1)?).map_err(|_| "--acks")?;
    let now_ms = batch::now_ms();
    let partitions = given.count("partitions", 1)?;
    let batches: Vec<_> = (1..=given.count("variants", 1)? as u64)
        .map(|seed| batch::build(&Shape { seed, ..*shape }, now_ms))
        .collect();
    let plan = Plan {
        frames: (0..partitions * batches.len())
            .map(|number| {
                let batch = &batches[number / partitions];
                produce_request(&given.topic, number % partitions, acks, batch)
            })
            .collect(),
        brokers: given.brokers().count(),
        connections: given.count("connections", 1)?,
        in_flight: given.count("in-flight", 1)?,
        requests: given.count("requests", 1000)?,
        acks,
        rate: Some(given.number("rate", 0)?)
            .and_then(|rate| usize::try_from(rate).ok())
            .filter(|rate| *rate > 0),
        sleeps: given.has("sleep"),
    };
    Ok((plan, batches[0].len()))
}

fn closed_loop(
    plan: &Plan,
    index: usize,
    mut connection: Connection,
    sent: &AtomicU64,
) -> Result<Latencies, String> {
    let mut latencies = Latencies::default();
    let mut waiting = VecDeque::new();
    if plan.is_light() {
        connection.stay_awake();
    }
    for number in 0..plan.share(index) {
        if waiting.len() == plan.in_flight {
            take(&mut connection, &mut waiting, &mut latencies)?;
        }
        let frame = plan.frame(index, number);
        let begun = Instant::now();
        connection.send(frame)?;
        sent.fetch_add(frame.len() as u64, Ordering::Relaxed);
        if plan.acks == 0 { latencies.add(begun.elapsed()) } else { waiting.push_back(begun) }
    }
    while !waiting.is_empty() {
        take(&mut connection, &mut waiting, &mut latencies)?;
    }
    Ok(latencies)
}

fn take(
    connection: &mut Connection,
    waiting: &mut VecDeque<Instant>,
    into: &mut Latencies,
) -> Result<(), String> {
    produced(connection.receive()?)?;
    if let Some(begun) = waiting.pop_front() {
        into.add(begun.elapsed());
    }
    Ok(())
}

/// Reduces the thread's timer slack, so that sleeps overshoot by about 1 µs instead of the default
/// 50 µs.
pub fn sharp_timers() {
    // Ignore a failure to set the timer slack: send times are then less precise, but equally so for
    // every broker.
    let _ = fs::write("/proc/thread-self/timerslack_ns", "1");
}

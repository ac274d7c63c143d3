//! `kafka-consumer-perf-test`: measures consumer throughput
//! (`org.apache.kafka.tools.ConsumerPerformance`).
//!
//! Differences from Kafka: `--include` uses RE2 syntax; `--print-metrics` prints only the few Java
//! client metrics that this client has.

mod options;
mod report;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_base::TopicPartition;
use headwater_client::consumer::{Consumer, Offsets, RebalanceListener};
use headwater_runtime::Runtime;

use crate::clients::consumer_config;
use crate::cluster::block_on;
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::java::{DateFormat, compile_pattern};
use crate::jopt::{OptionSet, parse};
use report::{Progress, Totals};

const POLL: Duration = Duration::from_millis(100);

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(thrown.text());
            // Print an empty line after the exception, as Kafka does after its stack trace.
            console.error_line(format!("{}\n", thrown.described()));
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let rows = options::rows(format!("perf-consumer-{}", since.as_micros() % 100_000));
    let options = match parse(&rows, false, arguments) {
        Ok(options) => options,
        Err(error) => return Err(usage(console, &rows, &error.to_string())),
    };
    options::check(console, &options, arguments)?;
    if !options.has("hide-header") {
        console.line(report::header(options.has("show-detailed-stats")));
    }
    let config = consumer_config(&options::properties(&options)?)?;
    console.flush();
    block_on(async |runtime| {
        let consumer = Consumer::new(&runtime, config);
        let joins = Rc::new(RefCell::new(RebalanceTimes::default()));
        let outcome = measure(&runtime, &consumer, &options, &joins, console).await;
        // As in Kafka, close the consumer even after an error, so that the records read count as
        // consumed.
        let closed = consumer.close().await;
        outcome?;
        Ok(closed.map_err(Thrown::from)?)
    })
}

/// How long the consumer was without partitions (`ConsumerPerfRebListener`).
#[derive(Default)]
struct RebalanceTimes {
    began_ms: i64,
    total_ms: i64,
    since_report_ms: i64,
    assigned: Vec<TopicPartition>,
    rebalances: u64,
}

struct Listener {
    runtime: Runtime,
    joins: Rc<RefCell<RebalanceTimes>>,
}

impl RebalanceListener for Listener {
    fn assigned(&mut self, partitions: &[TopicPartition]) {
        let mut joins = self.joins.borrow_mut();
        joins.rebalances += 1;
        if joins.assigned.is_empty() {
            let elapsed = self.runtime.wall_clock_ms() - joins.began_ms;
            joins.total_ms += elapsed;
            joins.since_report_ms += elapsed;
        }
        joins.assigned.extend_from_slice(partitions);
    }

    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        let mut joins = self.joins.borrow_mut();
        joins.assigned.retain(|it| !partitions.contains(it));
        if joins.assigned.is_empty() {
            joins.began_ms = self.runtime.wall_clock_ms();
        }
        Offsets::new()
    }

    fn lost(&mut self, partitions: &[TopicPartition]) {
        self.revoked(partitions);
    }
}

async fn measure(
    runtime: &Runtime,
    consumer: &Consumer,
    options: &OptionSet<'_>,
    joins: &Rc<RefCell<RebalanceTimes>>,
    console: &mut Console,
) -> Result<(), Thrown> {
    let begin_ms = runtime.wall_clock_ms();
    joins.borrow_mut().began_ms = begin_ms;
    let (records, bytes) = consume(runtime, consumer, options, joins, console).await?;
    let end_ms = runtime.wall_clock_ms();
    if !options.has("show-detailed-stats") {
        let format = date_format(options)?;
        let totals = Totals { records, bytes, begin_ms, end_ms, join_ms: joins.borrow().total_ms };
        console.line(totals.line(&format));
    }
    if options.has("print-metrics") {
        let lag =
            consumer.assignment().iter().filter_map(|partition| consumer.lag(partition)).max();
        let client_id = options::properties(options)?.remove("client.id").unwrap_or_default();
        report::metrics(console, &client_id, records, lag, &joins.borrow());
    }
    console.flush();
    Ok(())
}

fn date_format(options: &OptionSet<'_>) -> Result<DateFormat, Thrown> {
    DateFormat::new(&options.value("date-format")?.unwrap_or_default())
}

/// Consumes records and returns the record and byte counts.
async fn consume(
    runtime: &Runtime,
    consumer: &Consumer,
    options: &OptionSet<'_>,
    joins: &Rc<RefCell<RebalanceTimes>>,
    console: &mut Console,
) -> Result<(i64, i64), Thrown> {
    let count = if options.has("messages") { "messages" } else { "num-records" };
    let wanted = options.long(count)?.unwrap_or_default();
    let timeout_ms = options.long("timeout")?.unwrap_or_default();
    let interval_ms = options.long("reporting-interval")?.unwrap_or_default();
    if interval_ms <= 0 {
        return Err(Thrown::illegal_argument("Reporting interval must be greater than 0."));
    }

    let detailed = options.has("show-detailed-stats");
    let format = date_format(options)?;
    consumer.set_listener(Listener { runtime: runtime.clone(), joins: joins.clone() });
    subscribe(consumer, options)?;

    let mut now = runtime.wall_clock_ms();
    let mut last_record_ms = now;
    let mut progress = Progress { begin_ms: now, ..Progress::default() };
    let (mut records, mut bytes) = (0_i64, 0_i64);

    while records < wanted && now - last_record_ms <= timeout_ms {
        let batch = consumer.poll(POLL).await?;
        now = runtime.wall_clock_ms();
        if !batch.is_empty() {
            last_record_ms = now;
        }

        for record in batch.records() {
            records += 1;
            let length = |it: Option<&[u8]>| it.map_or(0, <[u8]>::len) as i64;
            bytes += length(record.key()) + length(record.value());
            if now - progress.begin_ms < interval_ms {
                continue;
            }

            let mut joins = joins.borrow_mut();
            if detailed {
                console.line(progress.line(&format, records, bytes, now, joins.since_report_ms));
                console.flush();
            }
            joins.since_report_ms = 0;
            progress = Progress { begin_ms: now, records, bytes };
        }
    }

    if records < wanted {
        console.line(format!(
            "WARNING: Exiting before consuming the expected number of records: timeout \
             ({timeout_ms} ms) exceeded. You can use the --timeout option to increase the timeout."
        ));
    }
    Ok((records, bytes))
}

fn subscribe(consumer: &Consumer, options: &OptionSet<'_>) -> Result<(), Thrown> {
    if options.has("topic") {
        let topic = options.value("topic")?.unwrap_or_default();
        if topic.trim().is_empty() {
            let message = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(Thrown::illegal_argument(message));
        }
        return Ok(consumer.subscribe(&[topic])?);
    }
    let pattern = compile_pattern(&options.value("include")?.unwrap_or_default())?;
    Ok(consumer.subscribe_matching(move |name| pattern.matches(name))?)
}

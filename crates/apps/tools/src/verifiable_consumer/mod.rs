//! `kafka-verifiable-consumer`: prints a consumer's events, for tests
//! (`org.apache.kafka.tools.VerifiableConsumer`).

mod events;
mod options;

use std::pin::pin;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::Batch;
use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::{Consumer, Offsets};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use crate::argparse::{Halt, Values, parse};
use crate::clients::consumer_config;
use crate::cluster::block_on;
use crate::console::{Console, Stop, Thrown};
use crate::java::{hash_order, partition_hash, utf8_text};
use crate::json::Json;
use events::{Events, Listener, partition_json};
use options::{Fault, properties};

/// The timeout of each poll; the consumer polls again when it expires.
const LONG: Duration = Duration::from_secs(3600);

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(code) | Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<i32, Stop> {
    let parser = options::parser();
    if arguments.is_empty() {
        return Ok(Halt::help(&parser).show(console));
    }

    let values = parse(&parser, arguments).map_err(|halt| {
        halt.show(console);
        // This tool exits with 1 even for `--help`.
        Stop::Exit(1)
    })?;

    let properties = properties(&parser, &values, console).map_err(|fault| match fault {
        Fault::Refused(halt) => {
            halt.show(console);
            Stop::Exit(1)
        }
        Fault::Thrown(thrown) => thrown.into(),
    })?;
    let config = consumer_config(&properties)?;
    console.flush();

    block_on(async |runtime| {
        let events = Events::open(&runtime)?;
        let consumer = Consumer::new(&runtime, config);
        consumer.set_listener(Listener(events.clone()));

        let work = PollLoop {
            consumer: &consumer,
            events: &events,
            most: values.integer("maxMessages").unwrap_or(-1),
            commits: !values.flag("useAutoCommit"),
            verbose: values.flag("verbose"),
        };
        let signal = work.run(&runtime, &values, console).await;

        let close_ms =
            values.integer("closeTimeout").and_then(|ms| u64::try_from(ms).ok()).unwrap_or(0);
        let closed = runtime.timeout(Duration::from_millis(close_ms), consumer.close()).await;
        if let Ok(Err(error)) = closed {
            failed(console, &error.into());
        }

        events.tell("shutdown_complete", []);
        if signal.is_none() {
            // Emit `shutdown_requested` on a normal exit too, as Kafka's tool does.
            events.tell("shutdown_requested", []);
        }
        events.written().await;

        Ok(match signal {
            None => 0,
            Some(Signal::Interrupt) => 130,
            Some(Signal::Terminate) => 143,
            Some(Signal::Hangup) => 129,
        })
    })
}

fn failed(console: &mut Console, thrown: &Thrown) {
    let logger = "org.apache.kafka.tools.VerifiableConsumer";
    console.logged_error("Error during processing, terminating consumer process:", logger, thrown);
}

struct PollLoop<'a> {
    consumer: &'a Consumer,
    events: &'a Events,
    /// The maximum number of records; negative for no limit.
    most: i32,
    commits: bool,
    verbose: bool,
}

impl PollLoop<'_> {
    /// Consumes until the record limit, an error or a signal. Returns the signal, if any.
    async fn run(
        &self,
        runtime: &Runtime,
        values: &Values,
        console: &mut Console,
    ) -> Option<Signal> {
        self.events.tell("startup_complete", []);
        match self.read(runtime, values).await {
            Ok(Some(signal)) => {
                self.events.tell("shutdown_requested", []);
                Some(signal)
            }
            Ok(None) => None,
            Err(thrown) => {
                failed(console, &thrown);
                None
            }
        }
    }

    async fn read(&self, runtime: &Runtime, values: &Values) -> Result<Option<Signal>, Thrown> {
        let topic = values.text("topic").unwrap_or_default();
        if topic.trim().is_empty() {
            let message = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(Thrown::illegal_argument(message));
        }
        self.consumer.subscribe(&[topic])?;
        let mut signal = pin!(runtime.shutdown_signal());
        let mut count = 0;
        while self.most < 0 || count < self.most {
            // A signal interrupts only the poll, so reported records are still committed.
            let batch = match select2(signal.as_mut(), self.consumer.poll(LONG)).await {
                Either::First(signal) => return Ok(signal.ok()),
                Either::Second(batch) => batch?,
            };
            if batch.is_empty() {
                continue;
            }
            let offsets = self.take(&batch, &mut count);
            if self.commits {
                self.commit(offsets).await?;
            }
        }
        Ok(None)
    }

    /// Emits the events for a batch and returns the offsets to commit.
    fn take(&self, batch: &Batch, count: &mut i32) -> Offsets {
        let mut offsets = Offsets::new();
        let mut summaries = Vec::new();
        for (key, records) in by_partition(batch) {
            let room =
                if self.most < 0 { usize::MAX } else { (self.most - *count).max(0) as usize };
            let records = &records[..records.len().min(room)];
            let (Some(first), Some(last)) = (records.first(), records.last()) else { continue };
            let least = first.offset();
            let greatest = last.offset();
            let more =
                [("count", records.len() as i64), ("minOffset", least), ("maxOffset", greatest)];
            summaries.push(partition_json(&key.topic, key.partition.0, more));
            if self.verbose {
                records.iter().for_each(|record| self.emit_record(record));
            }
            *count += records.len() as i32;
            let offset =
                CommittedOffset { offset: greatest + 1, leader_epoch: -1, metadata: String::new() };
            offsets.insert(key, offset);
            if self.most >= 0 && *count >= self.most {
                break;
            }
        }
        let all = Json::integer(batch.len() as i64);
        self.events
            .tell("records_consumed", [("count", all), ("partitions", Json::Array(summaries))]);
        offsets
    }

    fn emit_record(&self, record: &headwater_client::ConsumedRecord<'_>) {
        let text =
            |bytes: Option<&[u8]>| bytes.map_or(Json::Null, |bytes| Json::text(utf8_text(bytes)));
        let more = [
            ("key", text(record.key())),
            ("value", text(record.value())),
            ("topic", Json::text(record.topic)),
            ("partition", Json::integer(i64::from(record.partition))),
            ("offset", Json::integer(record.offset())),
        ];
        self.events.tell("record_data", more);
    }

    async fn commit(&self, offsets: Offsets) -> Result<(), Thrown> {
        let shown: Vec<(TopicPartition, i64)> =
            offsets.iter().map(|(key, it)| (key.clone(), it.offset)).collect();
        let shown = hash_order(shown, |(key, _)| partition_hash(key))
            .iter()
            .map(|(key, offset)| partition_json(&key.topic, key.partition.0, [("offset", *offset)]))
            .collect();
        let shown = ("offsets", Json::Array(shown));
        match self.consumer.commit_offsets(offsets).await {
            Ok(()) => self.events.tell("offsets_committed", [shown, ("success", Json::Bool(true))]),
            Err(error) if error.is(headwater_base::ErrorCode::FencedInstanceId) => {
                return Err(error.into());
            }
            Err(error) => {
                let error = ("error", Json::text(error.message()));
                self.events
                    .tell("offsets_committed", [shown, error, ("success", Json::Bool(false))]);
            }
        }
        Ok(())
    }
}

/// The records of each partition, partitions in the order in which the batch has them.
fn by_partition(batch: &Batch) -> Vec<(TopicPartition, Vec<headwater_client::ConsumedRecord<'_>>)> {
    let mut all: Vec<(TopicPartition, Vec<_>)> = Vec::new();
    for record in batch.records() {
        let same =
            |key: &TopicPartition| key.partition.0 == record.partition && key.topic == record.topic;
        match all.last_mut() {
            Some((key, records)) if same(key) => records.push(record),
            _ => {
                let partition = PartitionIndex(record.partition);
                all.push((
                    TopicPartition { topic: record.topic.to_owned(), partition },
                    vec![record],
                ));
            }
        }
    }
    all
}

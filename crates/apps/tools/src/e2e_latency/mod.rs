//! `kafka-e2e-latency`: the time from writing a record to reading it
//! (`org.apache.kafka.tools.EndToEndLatency`).

mod options;

use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::NewTopic;
use headwater_client::config::Properties;
use headwater_client::consumer::{Batch, Consumer, OwnedRecord};
use headwater_client::producer::{Producer, Record};
use headwater_client::{Admin, Error, ErrorKind};
use headwater_runtime::Runtime;

use crate::clients::{consumer_config, producer_config};
use crate::cluster::{admin_config, block_on, client_properties};
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::java::{JavaRandom, double_text, fixed4, utf8_text};
use crate::jopt::{OptionSet, parse};

const POLL: Duration = Duration::from_secs(60);

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(thrown.text());
            if thrown.class != "org.apache.kafka.tools.TerseException" {
                // Print an empty line after the exception, as Kafka does after its stack trace.
                console.error_line(format!("{}\n", thrown.described()));
            }
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let arguments = options::named(console, arguments)?;
    let options = match parse(options::OPTIONS, false, &arguments) {
        Ok(options) => options,
        Err(error) => return Err(usage(console, options::OPTIONS, &error.to_string())),
    };
    options::check(console, &options, &arguments)?;
    let sizes = Sizes::of(&options)?;
    let file = options.value("command-config")?;
    let bootstrap = options.value("bootstrap-server")?;
    let properties = client_properties(file.as_deref(), bootstrap.as_deref())?;
    let acks = options.value("producer-acks")?.unwrap_or_default();
    let topic = options.value("topic")?.unwrap_or_default();
    console.flush();
    block_on(async |runtime| {
        let now = runtime.wall_clock_ms();
        let consumer =
            Consumer::new(&runtime, consumer_config(&consumer_properties(&properties, now))?);
        let producer =
            Producer::new(&runtime, producer_config(&producer_properties(&properties, acks))?);
        let test =
            Test { runtime: &runtime, consumer: &consumer, producer: &producer, topic, sizes };
        let outcome = test.run(&properties, console).await;
        producer.close().await;
        let closed = consumer.close().await;
        outcome?;
        Ok(closed.map_err(Thrown::from)?)
    })
}

fn with(properties: &Properties, own: &[(&str, &str)]) -> Properties {
    let mut properties = properties.clone();
    properties.extend(own.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())));
    properties
}

fn consumer_properties(properties: &Properties, now_ms: i64) -> Properties {
    let own = [
        ("group.id", &*format!("test-group-{now_ms}")),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "latest"),
        ("fetch.max.wait.ms", "0"),
    ];
    with(properties, &own)
}

fn producer_properties(properties: &Properties, acks: String) -> Properties {
    with(
        properties,
        &[("linger.ms", "0"), ("max.block.ms", "9223372036854775807"), ("acks", &acks)],
    )
}

/// The number and sizes of the records to produce.
struct Sizes {
    records: i32,
    value: i32,
    key: i32,
    headers: i32,
    header_key: i32,
    /// The size of each header value in bytes; −1 for a null value.
    header_value: i32,
}

impl Sizes {
    fn of(options: &OptionSet<'_>) -> Result<Sizes, Thrown> {
        let number = |name: &str| Ok::<_, Thrown>(options.integer(name)?.unwrap_or_default());
        Ok(Sizes {
            records: number("num-records")?,
            value: number("record-size")?,
            key: number("record-key-size")?,
            headers: number("num-headers")?,
            header_key: number("record-header-key-size")?,
            header_value: number("record-header-size")?,
        })
    }
}

/// Converts a topic metadata error to the Java consumer's exception.
fn metadata_failure(error: Error) -> Thrown {
    let kind = error.kind();
    let mut thrown = Thrown::from(error);
    if kind == ErrorKind::Timeout {
        thrown.message = Some("Timeout expired while fetching topic metadata".to_owned());
    }
    thrown
}

/// One random letter, repeated `length` times.
fn random_bytes(random: &mut JavaRandom, length: i32) -> Vec<u8> {
    let letter = b'A' + random.next_int(26) as u8;
    vec![letter; usize::try_from(length).unwrap_or(0)]
}

struct Test<'a> {
    runtime: &'a Runtime,
    consumer: &'a Consumer,
    producer: &'a Producer,
    topic: String,
    sizes: Sizes,
}

impl Test<'_> {
    async fn run(&self, properties: &Properties, console: &mut Console) -> Result<(), Thrown> {
        let topics = self.consumer.list_topics().await.map_err(metadata_failure)?;
        if !topics.iter().any(|it| it.name == self.topic) {
            self.create_topic(properties, console).await?;
        }
        let count = self
            .consumer
            .partitions_for(&self.topic)
            .await
            .map_err(metadata_failure)?
            .partitions
            .len();
        let partitions: Vec<TopicPartition> = (0..count as i32)
            .map(|index| TopicPartition {
                topic: self.topic.clone(),
                partition: PartitionIndex(index),
            })
            .collect();
        self.consumer.assign(partitions.clone());
        self.consumer.seek_to_end(&partitions)?;
        for partition in &partitions {
            self.consumer.position(partition).await?;
        }
        self.measure(console).await?;
        Ok(self.consumer.commit().await?)
    }

    async fn measure(&self, console: &mut Console) -> Result<(), Thrown> {
        let mut random = JavaRandom::new(0);
        let mut total = Duration::ZERO;
        let mut latencies_ms = Vec::new();

        for index in 0..self.sizes.records {
            let record = self.record(&mut random);
            let begin = self.runtime.now();
            let sent = self.producer.send(record.clone()).await;
            sent.map_err(|error| {
                Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
            })?;
            let batch = self.consumer.poll(POLL).await?;
            let elapsed = self.runtime.now().since(begin);

            if let Some(fault) = find_mismatch(&record, &batch) {
                self.consumer.commit().await?;
                return Err(Thrown::new("java.lang.RuntimeException", fault));
            }
            if index % 1000 == 0 {
                let ms = double_text(elapsed.as_nanos() as f64 / 1000.0 / 1000.0);
                console.line(format!("{index}\t{ms}"));
                console.flush();
            }

            total += elapsed;
            latencies_ms.push(elapsed.as_millis());
        }

        let average = total.as_nanos() as f64 / f64::from(self.sizes.records) / 1000.0 / 1000.0;
        console.line(format!("Avg latency: {} ms", fixed4(average)));
        latencies_ms.sort_unstable();
        let at = |part: f64| latencies_ms[(latencies_ms.len() as f64 * part) as usize];
        console.line(format!(
            "Percentiles: 50th = {}, 99th = {}, 99.9th = {}",
            at(0.5),
            at(0.99),
            at(0.999)
        ));
        Ok(())
    }

    fn record(&self, random: &mut JavaRandom) -> Record {
        let key = random_bytes(random, self.sizes.key);
        let value = random_bytes(random, self.sizes.value);
        let headers = (0..self.sizes.headers)
            .map(|_| {
                let name = utf8_text(&random_bytes(random, self.sizes.header_key));
                let size = self.sizes.header_value;
                (name, (size != -1).then(|| random_bytes(random, size)))
            })
            .collect();
        Record { headers, ..Record::new(&self.topic, value).with_key(key) }
    }

    async fn create_topic(
        &self,
        properties: &Properties,
        console: &mut Console,
    ) -> Result<(), Thrown> {
        console.line(format!(
            "Topic \"{}\" does not exist. Will create topic with 1 partition(s) and replication \
             factor = 1",
            self.topic
        ));
        console.flush();
        let admin = Admin::new(self.runtime, admin_config(properties)?);
        let topic = NewTopic {
            partitions: Some(1),
            replication_factor: Some(1),
            ..NewTopic::new(&self.topic)
        };
        let results = admin.create_topics(vec![topic], false).await;
        admin.close();
        let failure = match results {
            Ok(results) => results.into_iter().find_map(|(_, result)| result.err()),
            Err(error) => Some(error),
        };
        let Some(error) = failure else { return Ok(()) };
        console.line(format!("Creation of topic {} failed", self.topic));
        let cause = Thrown::from(error).wrapped("java.util.concurrent.ExecutionException");
        Err(cause.wrapped("java.lang.RuntimeException"))
    }
}

/// Describes the mismatch unless the poll returned exactly the record that was sent.
fn find_mismatch(sent: &Record, batch: &Batch) -> Option<String> {
    let text = |bytes: &Option<Vec<u8>>| utf8_text(bytes.as_deref().unwrap_or_default());
    let Some(read) = batch.records().next().map(|record| record.to_owned()) else {
        return Some("poll() timed out before finding a result (timeout:[60000ms])".to_owned());
    };
    if read.value != sent.value {
        let (read, sent) = (text(&read.value), text(&sent.value));
        return Some(format!(
            "The message value read [{read}] did not match the message value sent [{sent}]"
        ));
    }
    if read.key.is_none() {
        return Some("Expected message key but received null".to_owned());
    }
    if read.key != sent.key {
        let (read, sent) = (text(&read.key), text(&sent.key));
        return Some(format!(
            "The message key read [{read}] did not match the message key sent [{sent}]"
        ));
    }
    header_fault(sent, &read).or_else(|| {
        let count = batch.len();
        (count != 1)
            .then(|| format!("Only one result was expected during this test. We found [{count}]"))
    })
}

fn header_fault(sent: &Record, read: &OwnedRecord) -> Option<String> {
    if sent.headers.is_empty() {
        return None;
    }
    if read.headers.is_empty() {
        return Some("Expected message headers but received none".to_owned());
    }
    // Formats bytes like `Arrays.toString`.
    let shown = |bytes: &Option<Vec<u8>>| match bytes {
        Some(bytes) => {
            format!("{:?}", bytes.iter().map(|it| it.cast_signed()).collect::<Vec<i8>>())
        }
        None => "null".to_owned(),
    };
    for (sent, read) in sent.headers.iter().zip(&read.headers) {
        if sent != read {
            return Some(format!(
                "The message header read [{}:{}] did not match the message header sent [{}:{}]",
                read.0,
                shown(&read.1),
                sent.0,
                shown(&sent.1)
            ));
        }
    }
    (sent.headers.len() != read.headers.len())
        .then(|| "Header count mismatch between sent and received messages".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_poll_must_return_the_sent_record() {
        let sent = Record::new("t", "v").with_key("k");
        let timed_out = find_mismatch(&sent, &Batch::default());
        assert_eq!(
            timed_out.as_deref(),
            Some("poll() timed out before finding a result (timeout:[60000ms])")
        );
        let with = |value: Option<&[u8]>| vec![("h".to_owned(), value.map(<[u8]>::to_vec))];
        let sent = Record { headers: with(Some(&[1, 0xff])), ..sent };
        let read = OwnedRecord { headers: with(None), ..OwnedRecord::default() };
        assert_eq!(
            header_fault(&sent, &read).as_deref(),
            Some(
                "The message header read [h:null] did not match the message header sent [h:[1, -1]]"
            )
        );
        assert_eq!(
            header_fault(&sent, &OwnedRecord { headers: with(Some(&[1, 0xff])), ..read }),
            None
        );
    }
}

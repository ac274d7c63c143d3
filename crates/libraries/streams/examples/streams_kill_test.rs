//! The programs of `conformance/services/streams`, which kills instances and brokers.
//!
//! ```text
//! streams_kill_test instance BOOTSTRAP [KEY=VALUE…]   counts words, and prints a line of figures whenever they change
//! streams_kill_test feed BOOTSTRAP FROM TO            writes the lines FROM..TO within about two seconds
//! streams_kill_test verify BOOTSTRAP LINES            checks that the output has each count of LINES lines exactly once
//! ```

#![allow(clippy::print_stdout)]

use std::collections::BTreeMap;
use std::error::Error;
use std::time::{Duration, Instant};

use headwater_streams::TaskState;
use headwater_streams::client::admin::IsolationLevel;
use headwater_streams::client::consumer::ResetPolicy;
use headwater_streams::client::shared::{SharedConsumer, SharedProducer};
use headwater_streams::client::{self, PartitionIndex, TopicPartition};
use headwater_streams::prelude::*;

type Outcome = Result<(), Box<dyn Error>>;

/// Every line has the word `all`, one of a hundred others, and one of its own.
fn words(line: u64) -> [String; 3] {
    ["all".to_owned(), format!("common-{}", line % 100), format!("unique-{line}")]
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["instance", bootstrap, settings @ ..] => instance(bootstrap, settings).await,
        ["feed", bootstrap, from, to] => feed(bootstrap, from.parse()?..to.parse()?).await,
        ["verify", bootstrap, lines] => verify(bootstrap, lines.parse()?).await,
        _ => Err("usage: instance|feed|verify BOOTSTRAP …".into()),
    }
}

async fn instance(bootstrap: &str, settings: &[&str]) -> Outcome {
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    let app = Builder::new("kill-test");
    app.stream(&Topic::<String, String>::new("lines", Text, Text))
        .flat_map_values(|line| line.split(' ').map(str::to_owned).collect::<Vec<_>>())
        .group_by("by-word", Text, |_, word| word.clone())
        .count("words")
        .to(&Topic::new("counts", Text, Number));
    let pairs = settings.iter().filter_map(|setting| setting.split_once('='));
    let running = pairs
        .fold(app.build()?.connect(bootstrap), |it, (key, value)| it.set(key, value))
        .start()
        .await?;
    tokio::select! {
        outcome = running.until_signal() => Ok(outcome?),
        outcome = print_figures(&running) => outcome,
    }
}

async fn print_figures(running: &Running) -> Outcome {
    let table = running.table::<String, i64>("words")?;
    let mut printed = String::new();
    loop {
        // The query goes to the instance that has the word, and waits while its task moves.
        let counted = tokio::time::timeout(Duration::from_millis(500), table.get("all")).await;
        let counted = counted.ok().and_then(Result::ok).map_or(-1, Option::unwrap_or_default);
        let metrics = running.metrics();
        let tasks = metrics.tasks.iter().filter(|task| task.state == TaskState::Running).count();
        let figures =
            format!("figures: lines={counted} tasks={tasks} restored={}", metrics.restored_records);
        if figures != printed {
            println!("{figures}");
            printed = figures;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn feed(bootstrap: &str, lines: std::ops::Range<u64>) -> Outcome {
    let producer = SharedProducer::builder(bootstrap).build()?;
    let mut deliveries = Vec::new();
    let pause_every = ((lines.end - lines.start) / 40).max(1);
    for line in lines {
        if line.is_multiple_of(pause_every) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let record = client::Record::new("lines", words(line).join(" ")).with_key(line.to_string());
        deliveries.push(producer.enqueue(record).await?);
    }
    for delivery in deliveries {
        delivery.await?;
    }
    Ok(())
}

/// The committed counts of each word must rise strictly, and end at the exact number.
async fn verify(bootstrap: &str, lines: u64) -> Outcome {
    let mut expected: BTreeMap<Vec<u8>, i64> = BTreeMap::new();
    (0..lines)
        .flat_map(words)
        .for_each(|word| *expected.entry(word.into_bytes()).or_default() += 1);

    let builder = SharedConsumer::builder(bootstrap).start_at(ResetPolicy::Earliest);
    let mut consumer = builder.isolation(IsolationLevel::ReadCommitted).build()?;
    let partition =
        |index| TopicPartition { topic: "counts".to_owned(), partition: PartitionIndex(index) };
    let count = consumer.partitions_for("counts").await?.partitions.len();
    consumer.assign((0..).take(count).map(partition).collect()).await?;

    let mut counts = BTreeMap::new();
    let began = Instant::now();
    loop {
        let batch = consumer.poll_batch(Duration::from_secs(1)).await?;
        for record in batch.records() {
            let word = record.key().unwrap_or_default();
            let count = i64::from_be_bytes(record.value().unwrap_or_default().try_into()?);
            let before = counts.insert(word.to_vec(), count).unwrap_or(0);
            if count <= before || count > expected.get(word).copied().unwrap_or(0) {
                return Err(format!(
                    "{} went from {before} to {count}",
                    String::from_utf8_lossy(word)
                )
                .into());
            }
        }

        if batch.is_empty() && counts == expected {
            return Ok(());
        }
        if began.elapsed() > Duration::from_secs(120) {
            let wrong =
                expected.iter().filter(|(word, count)| counts.get(*word) != Some(count)).count();
            return Err(format!("{wrong} of {} counts are too low", expected.len()).into());
        }
    }
}

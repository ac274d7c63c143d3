//! Transactions of the producer, read at both isolation levels.

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_client::admin::{FeatureUpdate, IsolationLevel, TransactionState};
use headwater_client::config::Properties;
use headwater_client::consumer::ResetPolicy;
use headwater_client::producer::TransactionalProducer;
use headwater_client::shared::{SharedConsumer, SharedProducer};
use headwater_client::{Consumer, ErrorCode, Record, Target, TopicPartition};

use crate::{Check, Outcome, World, checks, equal, text, transactions};

pub const CHECKS: &[Check] = checks![
    transactions::transactions_commit_and_abort,
    transactions::transactional_id_in_use,
    transactions::transaction_with_a_bad_record,
    transactions::transactions_with_offsets,
    transactions::transactions_of_both_protocols,
    transactions::transactions_that_take_too_long,
    transactions::transactions_of_a_service,
];

pub(crate) async fn producer(world: &World, id: &str) -> Result<TransactionalProducer, String> {
    let given = world.with(&[("transactional.id", id), ("transaction.timeout.ms", "60000")]);
    TransactionalProducer::from_properties(&world.runtime, &given).await.map_err(text)
}

pub(crate) fn reader(world: &World, group: &str, level: &str) -> Properties {
    world.with(&[
        ("group.id", group),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "earliest"),
        ("isolation.level", level),
    ])
}

/// The values of all partitions, as far as they can be read now.
async fn values(
    world: &World,
    topic: &str,
    partitions: i32,
    level: &str,
) -> Result<BTreeSet<String>, String> {
    let mut given = reader(world, topic, level);
    // Without a group, the consumer does not wait for a coordinator.
    given.remove("group.id");
    let consumer = Consumer::from_properties(&world.runtime, &given).map_err(text)?;
    let all = (0..partitions).map(|index| TopicPartition {
        topic: topic.to_owned(),
        partition: headwater_client::PartitionIndex(index),
    });
    consumer.assign(all.collect());

    let mut found = BTreeSet::new();
    loop {
        let batch = consumer.poll(Duration::from_millis(700)).await.map_err(text)?;
        if batch.is_empty() {
            consumer.close().await.map_err(text)?;
            return Ok(found);
        }

        for record in batch.records() {
            let value = String::from_utf8_lossy(record.value().unwrap_or_default()).into_owned();
            if !found.insert(value.clone()) {
                return Err(format!("{value} came twice"));
            }
        }
    }
}

fn names(words: &[&str]) -> BTreeSet<String> {
    words.iter().flat_map(|word| (0..20).map(move |index| format!("{word} {index}"))).collect()
}

/// Covers committed, aborted and dropped transactions.
pub async fn transactions_commit_and_abort(world: World) -> Outcome {
    let topic = world.topic("ends", 4).await?;
    let mut producer = producer(&world, &topic).await?;
    for end in ["committed", "aborted", "dropped", "committed again"] {
        let transaction = producer.begin().await.map_err(text)?;
        for index in 0..20 {
            let record = Record::new(&topic, format!("{end} {index}")).with_partition(index % 4);
            drop(transaction.enqueue(record).await.map_err(text)?);
        }
        match end {
            "aborted" => {
                transaction.send(Record::new(&topic, "aborted and written")).await.map_err(text)?;
                transaction.abort().await.map_err(text)?;
            }
            "dropped" => drop(transaction),
            _ => transaction.commit().await.map_err(text)?,
        }
    }
    producer.close().await;
    equal(
        "committed",
        values(&world, &topic, 4, "read_committed").await?,
        names(&["committed", "committed again"]),
    )?;
    let all = values(&world, &topic, 4, "read_uncommitted").await?;
    equal("aborted", all.contains("aborted and written"), true)
}

/// A new producer with the same transactional id aborts the old one's transaction and fences it.
pub async fn transactional_id_in_use(world: World) -> Outcome {
    let topic = world.topic("fencing", 1).await?;
    let mut older = producer(&world, &topic).await?;
    let transaction = older.begin().await.map_err(text)?;
    transaction.send(Record::new(&topic, "older")).await.map_err(text)?;
    let mut newer = producer(&world, &topic).await?;
    let refused = transaction.commit().await.expect_err("committed by a fenced producer");
    equal("refusal", (refused.is_fenced(), refused.retriable()), (true, false))?;
    equal("next refusal", older.begin().await.err().map(|error| error.is_fenced()), Some(true))?;
    let transaction = newer.begin().await.map_err(text)?;
    transaction.send(Record::new(&topic, "newer")).await.map_err(text)?;
    transaction.commit().await.map_err(text)?;
    equal("values", values(&world, &topic, 1, "read_committed").await?, ["newer".to_owned()].into())
}

/// A failed record fails its own transaction, but not the next one.
pub async fn transaction_with_a_bad_record(world: World) -> Outcome {
    let topic = world.topic("failure", 1).await?;
    let mut producer = producer(&world, &topic).await?;
    for name in ["good", "spoilt", "good"] {
        let transaction = producer.begin().await.map_err(text)?;
        let number = world.runtime.random_u64();
        drop(
            transaction
                .enqueue(Record::new(&topic, format!("{name} {number}")))
                .await
                .map_err(text)?,
        );
        if name == "spoilt" {
            // The broker rejects timestamps in the far future.
            let future = Record::new(&topic, "future").with_timestamp(i64::MAX / 2);
            drop(transaction.enqueue(future).await.map_err(text)?);
        }
        equal("committed", transaction.commit().await.is_ok(), name == "good")?;
    }
    let found = values(&world, &topic, 1, "read_committed").await?;
    let words: Vec<_> =
        found.iter().map(|value| value.split(' ').next().unwrap_or_default()).collect();
    equal("values", words, vec!["good", "good"])
}

/// Reads, writes and commits offsets in one step, with members that stop in the middle.
pub async fn transactions_with_offsets(world: World) -> Outcome {
    let from = world.topic("from", 3).await?;
    let to = world.topic("to", 2).await?;

    let mut writer = producer(&world, &from).await?;
    let transaction = writer.begin().await.map_err(text)?;
    for index in 0..60 {
        let record = Record::new(&from, format!("{index}")).with_partition(index % 3);
        drop(transaction.enqueue(record).await.map_err(text)?);
    }
    transaction.commit().await.map_err(text)?;

    let mut left = 60;
    for stops in [true, false] {
        let consumer =
            Consumer::from_properties(&world.runtime, &reader(&world, &from, "read_committed"))
                .map_err(text)?;
        consumer.subscribe(&[&from]).map_err(text)?;
        let mut producer = producer(&world, &to).await?;

        while left > 0 {
            let batch = consumer.poll(Duration::from_secs(5)).await.map_err(text)?;
            if batch.is_empty() {
                continue;
            }

            let transaction = producer.begin().await.map_err(text)?;
            let mut count = 0;
            for record in batch.records() {
                let value =
                    format!("done {}", String::from_utf8_lossy(record.value().unwrap_or_default()));
                drop(transaction.enqueue(Record::new(&to, value)).await.map_err(text)?);
                count += 1;
            }

            let group = consumer.group_metadata().map_err(text)?;
            transaction.send_offsets(&group, consumer.positions()).await.map_err(text)?;
            if stops {
                transaction.abort().await.map_err(text)?;
                break;
            }
            transaction.commit().await.map_err(text)?;
            left -= count;
        }

        consumer.close().await.map_err(text)?;
    }

    let expected = (0..60).map(|index| format!("done {index}")).collect();
    equal("values", values(&world, &to, 2, "read_committed").await?, expected)
}

/// The epoch in which the topic's only producer writes, once its last transaction is over.
async fn epoch(world: &World, topic: &str) -> Result<i32, String> {
    let partition =
        TopicPartition { topic: topic.to_owned(), partition: headwater_client::PartitionIndex(0) };
    loop {
        let described = world.admin().describe_producers(std::slice::from_ref(&partition)).await;
        let producers = described.into_iter().next().ok_or("nothing")?.1.map_err(text)?;
        match producers.as_slice() {
            [one] if one.current_txn_start_offset < 0 => return Ok(one.producer_epoch),
            _ => world.runtime.sleep(Duration::from_millis(20)).await,
        }
    }
}

/// Changes `transaction.version` and waits until new connections report it.
async fn set_level(world: &World, level: i16, upgrade_type: i8) -> Outcome {
    let feature = "transaction.version".to_owned();
    let update = FeatureUpdate { feature, level, upgrade_type };
    let updated = world.admin().update_features(vec![update], false).await.map_err(text)?;
    updated.into_iter().try_for_each(|(_, updated)| updated).map_err(text)?;
    loop {
        let versions = world.admin().api_versions(&Target::Any).await.map_err(text)?;
        let mut finalized = versions.finalized_features.iter();
        if finalized.any(|it| it.name == "transaction.version" && it.max_version_level == level) {
            return Ok(());
        }
        world.runtime.sleep(Duration::from_millis(20)).await;
    }
}

/// A producer keeps running during an upgrade to `transaction.version` 2, in which each transaction
/// has its own epoch.
pub async fn transactions_of_both_protocols(world: World) -> Outcome {
    const LOWER: i8 = 2;
    const RAISE: i8 = 1;
    let topic = world.topic("protocols", 1).await?;
    set_level(&world, 1, LOWER).await?;
    let given =
        world.with(&[("transactional.id", topic.as_str()), ("connections.max.idle.ms", "1000")]);
    let mut producer =
        TransactionalProducer::from_properties(&world.runtime, &given).await.map_err(text)?;
    let mut epochs = Vec::new();
    for number in 0..6 {
        if number == 3 {
            set_level(&world, 2, RAISE).await?;
            // The producer learns the new level when it reconnects.
            world.runtime.sleep(Duration::from_secs(2)).await;
        }
        let transaction = producer.begin().await.map_err(text)?;
        transaction.send(Record::new(&topic, format!("{number}"))).await.map_err(text)?;
        transaction.commit().await.map_err(text)?;
        epochs.push(epoch(&world, &topic).await?);
    }
    let steps: Vec<i32> = epochs.windows(2).map(|pair| pair[1] - pair[0]).collect();
    // The fourth transaction began before the producer saw the upgrade. The epoch is bumped before
    // the fifth, and again at its end.
    equal("epochs", steps, vec![0, 0, 0, 2, 1])?;
    let expected = (0..6).map(|number| format!("{number}")).collect();
    equal("values", values(&world, &topic, 1, "read_committed").await?, expected)
}

/// The coordinator aborts timed-out transactions, and their producers can continue.
pub async fn transactions_that_take_too_long(world: World) -> Outcome {
    let topic = world.topic("late", 1).await?;
    let ids = ["commits", "sends"].map(|word| format!("{topic}-{word}"));
    let mut producers = Vec::new();
    for id in &ids {
        let given = world.with(&[("transactional.id", id), ("transaction.timeout.ms", "1000")]);
        producers.push(
            TransactionalProducer::from_properties(&world.runtime, &given).await.map_err(text)?,
        );
    }
    let [commits, sends] = producers.as_mut_slice() else { return Err("two producers".to_owned()) };

    let to_commit = commits.begin().await.map_err(text)?;
    let to_write = sends.begin().await.map_err(text)?;
    for transaction in [&to_commit, &to_write] {
        transaction.send(Record::new(&topic, "late")).await.map_err(text)?;
    }

    loop {
        let described = world.admin().describe_transactions(&ids).await;
        let states: Result<Vec<_>, _> =
            described.into_iter().map(|(_, it)| it.map(|it| it.state)).collect();
        if states.map_err(text)?.iter().all(|state| *state == TransactionState::CompleteAbort) {
            break;
        }
        world.runtime.sleep(Duration::from_millis(100)).await;
    }

    let refused = to_write.send(Record::new(&topic, "later")).await.expect_err("written");
    equal(
        "written",
        (refused.code(), refused.is_fenced()),
        (Some(ErrorCode::TransactionAbortable), false),
    )?;
    to_write.abort().await.map_err(text)?;

    let refused = to_commit.commit().await.expect_err("committed");
    equal(
        "committed",
        (refused.code(), refused.is_fenced()),
        (Some(ErrorCode::TransactionAbortable), false),
    )?;

    for (index, producer) in producers.iter_mut().enumerate() {
        let transaction = producer.begin().await.map_err(text)?;
        transaction.send(Record::new(&topic, format!("next {index}"))).await.map_err(text)?;
        transaction.commit().await.map_err(text)?;
    }
    let expected = ["next 0", "next 1"].map(str::to_owned).into();
    equal("values", values(&world, &topic, 1, "read_committed").await?, expected)
}

/// Copies a topic transactionally from tasks on a multi-threaded tokio runtime.
pub async fn transactions_of_a_service(world: World) -> Outcome {
    let from = world.topic("from", 2).await?;
    let to = world.topic("to", 1).await?;
    let mut writer = producer(&world, &from).await?;
    let transaction = writer.begin().await.map_err(text)?;
    for number in 0..40 {
        let record = Record::new(&from, format!("{number}")).with_partition(number % 2);
        drop(transaction.enqueue(record).await.map_err(text)?);
    }
    transaction.commit().await.map_err(text)?;
    let (told, outcome) = headwater_runtime::sync::oneshot::channel();
    let bootstrap = world.bootstrap.clone();
    let target = to.clone();
    std::thread::spawn(move || {
        let service = tokio::runtime::Runtime::new().expect("threads");
        let copied = service.block_on(async { tokio::spawn(copy(bootstrap, from, target)).await });
        let _ = told.send(copied.map_err(|error| error.to_string()));
    });
    outcome.await.map_err(|_| "no outcome")??.map_err(text)?;
    let expected = (0..40).map(|number| format!("copy of {number}")).collect();
    equal("values", values(&world, &to, 1, "read_committed").await?, expected)
}

async fn copy(bootstrap: String, from: String, to: String) -> headwater_client::Result<()> {
    let mut consumer = SharedConsumer::builder(&bootstrap)
        .group(&from)
        .start_at(ResetPolicy::Earliest)
        .isolation(IsolationLevel::ReadCommitted)
        .max_poll_records(9)
        .commit_by_hand()
        .build()?;
    consumer.subscribe([&from]).await?;
    let mut producer = SharedProducer::builder(&bootstrap).build_transactional(&from).await?;

    let (mut copied, mut turn) = (0, 0);
    while copied < 40 {
        let records = consumer.poll(Duration::from_secs(5)).await?;
        let transaction = producer.begin().await?;
        for record in records.iter() {
            let copy = Record::new(&to, format!("copy of {}", record.text()));
            drop(transaction.enqueue(copy).await?);
        }
        transaction
            .send_offsets(&consumer.group_metadata().await?, consumer.positions().await?)
            .await?;

        turn += 1;
        if turn % 2 == 1 {
            transaction.commit().await?;
            copied += records.len();
            continue;
        }

        transaction.abort().await?;
        // Read the input of the aborted transaction again.
        for (partition, records) in records.by_partition() {
            consumer.seek(&partition, records[0].offset).await?;
        }
    }

    producer.close().await;
    consumer.close().await
}

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::Record;
use headwater_listener::{Backoff, Failure, Guarantee, Message, Running};

use crate::support::{Calls, Cluster, HOUR, TEXT, until};

/// Starts an exactly-once listener that copies each value to the topic `out`. The value `stuck`
/// fails, and is not retried before the test ends.
async fn copier(cluster: &Cluster, calls: &Calls, stuck: &'static str) -> Running {
    let calls = calls.clone();
    let handler = move |message: Message<String>| {
        let value = message.value.unwrap();
        calls.push(&value);
        async move {
            tokio::time::sleep(Duration::from_millis(1)).await;
            if value == stuck { Err(Failure::new("stuck")) } else { Ok(Record::new("out", value)) }
        }
    };
    let listener = cluster.listener().guarantee(Guarantee::ExactlyOnce).parallel_keys(2);
    listener.retry(Backoff::fixed(HOUR, 1)).start(TEXT, handler).await.unwrap()
}

/// Reads `count` values from the topic `out`, and uses an end marker record to check that there are
/// no duplicates.
async fn copied(cluster: &Cluster, count: usize) -> Vec<String> {
    cluster.produce([Record::new("out", "end")]).await;
    let mut values: Vec<String> =
        cluster.read("out", count + 1).await.iter().map(|it| it.text().into()).collect();
    assert_eq!(values.pop().unwrap(), "end", "there are duplicates: {values:?}");
    values
}

#[tokio::test]
async fn exactly_once_holds_back_the_output_of_records_after_an_unfinished_one() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["a", "b", "c"]).await;
    let first = copier(&cluster, &calls, "b").await;
    calls.wait_for(3).await;
    first.shutdown().await.unwrap();
    assert_eq!(cluster.committed().await, 1);

    let second = copier(&cluster, &calls, "").await;
    until(async || cluster.committed().await == 3).await;
    second.shutdown().await.unwrap();
    let mut values = copied(&cluster, 3).await;
    values.sort();
    assert_eq!(values, ["a", "b", "c"]);
}

#[tokio::test]
async fn members_join_and_leave_and_each_key_is_copied_once_and_in_order() {
    const COUNT: usize = 1_500;
    let cluster = Cluster::new(3);
    let calls = Calls::default();
    cluster
        .produce(
            (0..COUNT).map(|number| {
                Record::new("t", number.to_string()).with_key((number % 20).to_string())
            }),
        )
        .await;
    let first = copier(&cluster, &calls, "").await;
    calls.wait_for(100).await;
    let second = copier(&cluster, &calls, "").await;
    calls.wait_for(800).await;
    first.shutdown().await.unwrap();
    until(async || cluster.committed().await == COUNT as i64).await;
    second.shutdown().await.unwrap();

    let mut by_key: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for number in copied(&cluster, COUNT).await.iter().map(|value| value.parse::<usize>().unwrap())
    {
        by_key.entry(number % 20).or_default().push(number);
    }
    for (key, numbers) in by_key {
        assert_eq!(numbers, (key..COUNT).step_by(20).collect::<Vec<_>>());
    }
}

#[tokio::test]
async fn at_most_once_commits_before_the_handler_ends() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["a"]).await;
    let seen = calls.clone();
    let handler = move |_: Message<String>| {
        seen.push("called");
        std::future::pending::<Result<(), Failure>>()
    };
    let _running =
        cluster.listener().guarantee(Guarantee::AtMostOnce).start(TEXT, handler).await.unwrap();
    calls.wait_for(1).await;
    assert_eq!(cluster.committed().await, 1);
}

#[tokio::test]
async fn at_most_once_skips_nothing_at_a_shutdown() {
    const COUNT: usize = 2_000;
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce((0..COUNT).map(|number| Record::new("t", number.to_string()))).await;
    let seen = calls.clone();
    let handler = move |_: Message<String>| {
        seen.push("called");
        async {
            tokio::time::sleep(Duration::from_millis(100)).await;
            Ok(())
        }
    };
    let running =
        cluster.listener().guarantee(Guarantee::AtMostOnce).start(TEXT, handler).await.unwrap();
    running.until(calls.wait_for(2)).await.unwrap();
    assert_eq!(cluster.committed().await, calls.all().len() as i64);
}

#[tokio::test]
async fn a_retry_longer_than_the_poll_interval_keeps_the_membership_and_resumes_a_full_partition() {
    const COUNT: usize = 12_000;
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce((0..COUNT).map(|number| Record::new("t", number.to_string()))).await;
    let seen = calls.clone();
    let handler = move |message: Message<String>| {
        seen.push(format!("{} {}", message.record.offset, message.attempt));
        std::future::ready(if message.record.offset == 0 && message.attempt == 1 {
            Err(Failure::new("once"))
        } else {
            Ok(())
        })
    };
    let listener = cluster
        .listener()
        .set("max.poll.interval.ms", 5_000)
        .retry(Backoff::fixed(Duration::from_secs(6), 1));
    let running = listener.start(TEXT, handler).await.unwrap();
    until(async || cluster.committed().await == COUNT as i64).await;
    running.shutdown().await.unwrap();
    assert_eq!((calls.all().len(), &*calls.all()[1]), (COUNT + 1, "0 2"));
}

#[tokio::test]
async fn exactly_once_continues_at_the_start_of_a_recreated_topic() {
    let cluster = Cluster::new(1);
    let running = copier(&cluster, &Calls::default(), "").await;
    let mut expected = Vec::new();
    // Recreate the topic twice: first with fewer records than the consumer's position, then with
    // more.
    for values in [&["a1", "a2", "a3"][..], &["a4"], &["a5", "a6"]] {
        if !expected.is_empty() {
            cluster.recreate_topic().await;
        }
        cluster.produce_values(values).await;
        until(async || cluster.committed().await == values.len() as i64).await;
        expected.extend_from_slice(values);
    }
    running.shutdown().await.unwrap();
    assert_eq!(copied(&cluster, 6).await, expected);
}

#[tokio::test]
async fn records_that_were_deleted_unread_stop_the_listener_until_it_names_a_reset() {
    let (cluster, calls) = (Cluster::new(1), Calls::default());
    cluster.produce_values(&["read"]).await;
    let running = copier(&cluster, &calls, "").await;
    until(async || cluster.committed().await == 1).await;
    running.shutdown().await.unwrap();

    cluster.produce_values(&["deleted", "kept"]).await;
    cluster.delete_records_before(2).await;
    let running = copier(&cluster, &calls, "").await;
    let error = running.until(tokio::time::sleep(Duration::from_secs(60))).await.unwrap_err();
    assert!(error.discontinuity().is_some(), "{error}");
    assert_eq!((calls.all(), cluster.committed().await), (vec!["read".to_owned()], 1));

    let copy = |it: Message<String>| async { Ok(Record::new("out", it.value.unwrap())) };
    let listener = cluster.listener().set("auto.offset.reset", "earliest");
    let running = listener.start(TEXT, copy).await.unwrap();
    until(async || cluster.committed().await == 3).await;
    running.shutdown().await.unwrap();
    assert_eq!(copied(&cluster, 2).await, ["read", "kept"]);
}

#[tokio::test]
async fn deleted_markers_and_aborted_records_do_not_stop_the_listener() {
    for guarantee in [Guarantee::AtMostOnce, Guarantee::AtLeastOnce, Guarantee::ExactlyOnce] {
        let (cluster, calls) = (Cluster::new(1), Calls::default());
        let start = async || {
            let calls = calls.clone();
            let handler = move |it: Message<String>| {
                calls.push(it.value.unwrap());
                async { Ok(()) }
            };
            cluster.listener().guarantee(guarantee).start(TEXT, handler).await.unwrap()
        };

        // The second instance gets no record of the partition.
        for (value, commits, end) in [("read", true, 2), ("aborted", false, 4)] {
            let running = start().await;
            cluster.transact(value, commits).await;
            until(async || cluster.committed().await == end).await;
            running.shutdown().await.unwrap();
            cluster.delete_records_before(end).await;
        }

        cluster.produce_values(&["next"]).await;
        let running = start().await;
        calls.wait_for(2).await;
        running.shutdown().await.unwrap();
        assert_eq!(calls.all(), ["read", "next"]);
    }
}

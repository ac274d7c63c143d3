use std::num::ParseIntError;
use std::time::Duration;

use headwater_client::{ErrorKind, Record};
use headwater_listener::{Backoff, Failure, Guarantee, Message};

use crate::support::{Calls, Cluster, HOUR, TEXT, text, until};

/// A test handler whose failure mode is selected by the record's value. It logs each call as
/// `value attempt delivery`.
fn handler(
    calls: &Calls,
) -> impl Fn(Message<String>) -> std::future::Ready<Result<(), Failure>> + use<> {
    let calls = calls.clone();
    move |message| {
        let value = message.value.as_deref().unwrap_or("tombstone");
        calls.push(format!("{value} {} {}", message.attempt, message.delivery()));
        std::future::ready(match value {
            "fail" => Err(Failure::new("no luck")),
            "never" => Err(Failure::new("no use").permanent()),
            "panic" => panic!("a planted bug"),
            "number" => value.parse::<i32>().map(drop).map_err(Failure::from),
            _ => Ok(()),
        })
    }
}

#[tokio::test]
async fn retries_in_place_keep_the_order_and_end_in_a_dead_letter() {
    let cluster = Cluster::new(2);
    let calls = Calls::default();
    let record = |value: &[u8]| {
        Record::new("t", value).with_partition(1).with_key("k").with_header("own", "kept")
    };
    let values: [&[u8]; 6] = [b"fail", b"never", b"panic", b"number", b"\xff", b"fine"];
    cluster.produce(values.map(record)).await;
    let listener = cluster
        .listener()
        .retry(Backoff::fixed(Duration::from_millis(1), 1))
        .dead_letter_suffix(".DLT");
    let running = listener
        .retry_on::<ParseIntError>(Backoff::NONE)
        .start(TEXT, handler(&calls))
        .await
        .unwrap();
    until(async || cluster.committed().await == 6).await;
    running.shutdown().await.unwrap();

    assert_eq!(
        calls.all(),
        ["fail 1 1", "fail 2 1", "never 1 1", "panic 1 1", "panic 2 1", "number 1 1", "fine 1 1"]
    );
    let letters = cluster.read("t.DLT", 5).await;
    for (offset, letter) in (0_i64..).zip(&letters) {
        assert_eq!((letter.partition, letter.value.as_deref()), (1, Some(values[offset as usize])));
        assert_eq!(letter.header("kafka_dlt-original-offset"), Some(&offset.to_be_bytes()[..]));
        assert_eq!(letter.header("kafka_dlt-original-partition"), Some(&[0, 0, 0, 1][..]));
        let texts = ["own", "kafka_dlt-original-topic", "kafka_dlt-original-consumer-group"]
            .map(|name| text(letter, name));
        assert_eq!(texts, ["kept", "t", "g"]);
    }
    assert_eq!(text(&letters[2], "kafka_dlt-exception-message"), "a planted bug");
    assert_eq!(text(&letters[3], "kafka_dlt-exception-fqcn"), "core::num::error::ParseIntError");
}

#[tokio::test]
async fn retry_topics_delay_a_record_and_block_no_other() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["fail", "never", "ok"]).await;
    let backoff = Backoff::exponential(Duration::from_millis(200), 2.0, 2);
    let running =
        cluster.listener().retry_topics(backoff).start(TEXT, handler(&calls)).await.unwrap();
    let letters = cluster.read("t-dlt", 2).await;
    running.shutdown().await.unwrap();

    assert_eq!(calls.all(), ["fail 1 1", "never 1 1", "ok 1 1", "fail 1 2", "fail 1 3"]);
    assert_eq!((letters[0].text(), letters[1].text()), ("never".into(), "fail".into()));
    let all = |name: &str| {
        letters[1]
            .headers
            .iter()
            .filter(|(it, _)| it == name)
            .filter_map(|(_, it)| it.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(all("retry_topic-attempts"), [[0, 0, 0, 2], [0, 0, 0, 3], [0, 0, 0, 4]]);
    assert_eq!(
        (all("kafka_original-topic"), all("kafka_exception-message")),
        (vec![b"t".to_vec()], vec![b"no luck".to_vec()])
    );
    let millis =
        |bytes: &Vec<u8>| bytes.iter().fold(0, |value, byte| value << 8 | i64::from(*byte));
    let due: Vec<i64> = all("retry_topic-backoff-timestamp").iter().map(millis).collect();
    assert!(
        due[1] - 400 >= due[0] && due[2] >= due[1],
        "an attempt came before its due time: {due:?}"
    );
}

#[tokio::test]
async fn an_error_of_a_type_that_is_never_retried_skips_the_retry_topics() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["number"]).await;
    let listener =
        cluster.listener().retry(Backoff::fixed(HOUR, 1)).retry_topics(Backoff::fixed(HOUR, 1));
    let _running =
        listener.never_retry::<ParseIntError>().start(TEXT, handler(&calls)).await.unwrap();
    assert_eq!(cluster.read("t-dlt", 1).await[0].text(), "number");
    assert_eq!(calls.all(), ["number 1 1"]);
}

#[tokio::test]
async fn a_failed_record_of_any_size_becomes_a_dead_letter() {
    let cluster = Cluster::new(1);
    // Produce a record at the topic's default size limit, and a larger one that fits only because
    // it is compressed.
    cluster.produce([1_048_500, 3 << 20].map(|size| Record::new("t", vec![b'x'; size]))).await;
    let handler = async |_: Message<String>| Err::<(), _>(Failure::new("no").permanent());
    let running = cluster.listener().start(TEXT, handler).await.unwrap();
    running.until(until(async || cluster.committed().await == 2)).await.unwrap();
    let letters = cluster.read("t-dlt", 2).await;
    assert_eq!((letters[0].text().len(), letters[1].value.is_none()), (1_048_500, true));
    assert_eq!(letters[1].header("kafka_dlt-original-offset"), Some(&1_i64.to_be_bytes()[..]));
}

#[tokio::test]
async fn a_failed_batch_is_split_and_only_its_bad_record_is_a_dead_letter() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["a", "bad", "c"]).await;
    let seen = calls.clone();
    let handler = move |messages: Vec<Message<String>>| {
        let values: Vec<String> = messages.into_iter().filter_map(|it| it.value).collect();
        let is_bad = values.contains(&"bad".to_owned());
        values.into_iter().filter(|_| !is_bad).for_each(|value| seen.push(value));
        async move { if is_bad { Err(Failure::new("no")) } else { Ok(()) } }
    };
    let running = cluster.listener().start_batches(TEXT, handler).await.unwrap();
    until(async || cluster.committed().await == 3).await;
    running.shutdown().await.unwrap();
    assert_eq!(calls.all(), ["a", "c"]);
    assert_eq!(cluster.read("t-dlt", 1).await[0].text(), "bad");
}

#[tokio::test]
async fn a_waiting_key_holds_back_only_itself_and_the_commit() {
    let cluster = Cluster::new(1);
    let calls = Calls::default();
    cluster.produce_values(&["a1", "fail", "f2", "b1", "a2"]).await;
    let listener = cluster.listener().retry(Backoff::fixed(HOUR, 1)).parallel_keys(1);
    let running = listener.start(TEXT, handler(&calls)).await.unwrap();
    calls.wait_for(4).await;
    running.shutdown().await.unwrap();
    let mut handled = calls.all();
    handled.sort_by_key(|call| call.as_bytes()[0]);
    assert_eq!(handled, ["a1 1 1", "a2 1 1", "b1 1 1", "fail 1 1"]);
    assert_eq!(cluster.committed().await, 1);
}

#[tokio::test]
async fn output_that_cannot_be_written_ends_the_listener_and_is_not_committed() {
    let cluster = Cluster::new(1);
    cluster.produce_values(&["a"]).await;
    let handler = async |_: Message<String>| Ok(Record::new("out", vec![0; 2 << 20]));
    let running = cluster.listener().start(TEXT, handler).await.unwrap();
    assert_eq!(
        running.until(std::future::pending()).await.unwrap_err().kind(),
        ErrorKind::RecordTooLarge
    );
    assert_eq!(cluster.committed().await, 0);
}

#[tokio::test]
async fn settings_that_contradict_each_other_are_refused() {
    let cluster = Cluster::new(1);
    for listener in [
        cluster.listener().guarantee(Guarantee::AtMostOnce).retry(Backoff::fixed(HOUR, 1)),
        cluster.listener().dead_letter_suffix(""),
        cluster.listener().retry_topics(Backoff::exponential(
            Duration::from_secs(1),
            1.01,
            u32::MAX,
        )),
    ] {
        let refused = listener.start(TEXT, handler(&Calls::default())).await.err().unwrap();
        assert_eq!(refused.kind(), ErrorKind::Config);
    }
}

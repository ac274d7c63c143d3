//! Tests of how a streams application handles bad records, panics and usage errors.

use headwater_client::Record;
use headwater_streams::prelude::*;
use headwater_streams::{ErrorKind, Status};

use crate::support::*;

fn copy() -> Topology {
    let app = Builder::new("app");
    let check = |line: String| {
        assert!(line != "panic", "a planted panic");
        line
    };
    app.stream(&text_topic("lines")).map_values(check).to(&text_topic("copies"));
    app.build().unwrap()
}

async fn with_a_bad_record() -> Cluster {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1), ("dead", 1)]);
    let bad = Record::new("lines", b"\xff".to_vec())
        .with_key("k")
        .with_header("origin", "test")
        .with_timestamp(77);
    cluster
        .write([
            Record::new("lines", "before").with_header("trace", "1"),
            bad,
            Record::new("lines", "after"),
        ])
        .await;
    cluster
}

async fn copies(cluster: &Cluster, count: usize) -> Vec<String> {
    cluster.read("copies", count).await.iter().map(|record| text(&record.value)).collect()
}

#[tokio::test]
async fn a_bad_record_fails_the_application_until_it_is_told_to_skip() {
    let cluster = with_a_bad_record().await;
    for _ in 0..2 {
        let running = cluster.application(copy()).exactly_once().start().await.unwrap();
        let error = within_limit(running.until_stopped()).await.unwrap_err();
        assert!(error.to_string().contains("offset 1 of lines-0"), "{error}");
        assert_eq!((error.kind(), running.status()), (ErrorKind::BadRecord, Status::Failed(error)));
        assert_eq!(
            (copies(&cluster, 1).await, cluster.committed("lines").await),
            (vec!["before".to_owned()], 1)
        );
    }
    let running = cluster
        .application(copy())
        .exactly_once()
        .bad_records(BadRecords::Skip)
        .start()
        .await
        .unwrap();
    assert_eq!(copies(&cluster, 2).await, ["before", "after"]);
    assert_eq!(running.metrics().bad_records, 1);
}

#[tokio::test]
async fn input_that_was_deleted_unread_fails_the_application_until_it_names_a_reset() {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1)]);
    cluster.write_lines(&["read"]).await;
    let running = cluster.application(copy()).start().await.unwrap();
    eventually(1, async || cluster.committed("lines").await).await;
    running.close().await.unwrap();

    cluster.write_lines(&["deleted", "kept"]).await;
    let admin = cluster.admin();
    let deleted = admin.run(async |it| it.delete_records(vec![(partition("lines", 0), 2)]).await);
    deleted.await.unwrap().remove(0).1.unwrap();

    for _ in 0..2 {
        let running = cluster.application(copy()).start().await.unwrap();
        let error = within_limit(running.until_stopped()).await.unwrap_err();
        assert!(error.to_string().contains("set auto.offset.reset"), "{error}");
        assert_eq!(cluster.committed("lines").await, 1);
    }
    let application = cluster.application(copy()).set("auto.offset.reset", "earliest");
    let _running = application.start().await.unwrap();
    assert_eq!(copies(&cluster, 2).await, ["read", "kept"]);
}

#[tokio::test]
async fn a_record_without_a_key_fails_an_aggregation_until_the_topology_drops_it() {
    let counter = |drops: bool| {
        let app = Builder::new("app");
        if drops {
            app.drop_null_keys();
        }
        app.stream(&text_topic("lines")).group_by_key().count("words");
        app.build().unwrap()
    };
    let cluster = Cluster::start(&[("lines", 1)]);
    cluster.write([Record::new("lines", "keyless")]).await;
    cluster.write_lines(&["keyed"]).await;

    let running = cluster.application(counter(false)).start().await.unwrap();
    let error = within_limit(running.until_stopped()).await.unwrap_err().to_string();
    assert!(error.contains("offset 0 of lines-0") && error.contains("drop_null_keys"), "{error}");
    assert_eq!(cluster.committed("lines").await, 0);

    let running = cluster.application(counter(true)).start().await.unwrap();
    eventually(2, async || cluster.committed("lines").await).await;
    assert_eq!(count_of(&running, "keyed").await, Some(1));
}

#[tokio::test]
async fn a_bad_record_goes_to_the_dead_letter_topic_with_kafka_streams_headers() {
    let cluster = with_a_bad_record().await;
    let application = cluster.application(copy()).exactly_once();
    let _running =
        application.bad_records(BadRecords::DeadLetter("dead".to_owned())).start().await.unwrap();
    assert_eq!(copies(&cluster, 2).await, ["before", "after"]);
    assert_eq!(
        cluster.read("copies", 1).await[0].headers,
        [("trace".to_owned(), Some(b"1".to_vec()))]
    );
    let dead = cluster.read("dead", 1).await.remove(0);
    assert_eq!(
        (text(&dead.key), dead.value, dead.timestamp),
        ("k".to_owned(), Some(vec![0xff]), 77)
    );
    let names: Vec<&str> =
        dead.headers.iter().map(|(name, _)| name.trim_start_matches("__streams.errors.")).collect();
    assert_eq!(
        names,
        ["origin", "exception", "message", "stacktrace", "topic", "partition", "offset"]
    );
    assert_eq!(
        dead.headers[4..].iter().map(|(_, value)| text(value)).collect::<Vec<_>>(),
        ["lines", "0", "1"]
    );
}

#[tokio::test]
async fn a_panic_in_user_code_fails_the_application_without_a_commit() {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1)]);
    cluster.write_lines(&["panic"]).await;
    let running = cluster.application(copy()).threads(2).start().await.unwrap();
    let error = within_limit(running.until_stopped()).await.unwrap_err();
    assert_eq!(
        (error.kind(), error.to_string()),
        (ErrorKind::Processing, "task 0_0 panicked: a planted panic".to_owned())
    );
    assert_eq!(cluster.committed("lines").await, 0);
}

#[tokio::test]
async fn a_record_that_is_too_large_fails_the_application() {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1)]);
    cluster.write([Record::new("lines", "x".repeat(5_000))]).await;
    let limit = [("max.message.bytes", Some("1000"))];
    cluster.admin().set_topic_config("copies", &limit).await.unwrap();
    for guarantee in ["at_least_once", "exactly_once_v2"] {
        let running = cluster
            .application(copy())
            .set("processing.guarantee", guarantee)
            .start()
            .await
            .unwrap();
        let error = within_limit(running.until_stopped()).await.unwrap_err();
        assert_eq!(
            (error.kind(), cluster.committed("lines").await),
            (ErrorKind::Broker, 0),
            "{error}"
        );
    }
}

#[tokio::test]
async fn mistakes_in_the_topics_are_named() {
    let cluster = Cluster::start(&[("copies", 1), ("left", 1), ("right", 2)]);
    let error = cluster.application(copy()).start().await.err().unwrap();
    assert_eq!(error.to_string(), "the input topic lines does not exist");

    let app = Builder::new("app");
    let joined = app
        .stream(&text_topic("left"))
        .join_table(app.table("right", &text_topic("right")), |left, _| left);
    joined.to(&text_topic("copies"));
    let running = cluster.application(app.build().unwrap()).start().await.unwrap();
    let error = within_limit(running.until_running()).await.unwrap_err();
    assert!(
        error.kind() == ErrorKind::Topology && error.to_string().contains("number of partitions"),
        "{error}"
    );
}

#[tokio::test]
async fn a_record_that_outlasts_the_transaction_timeout_raises_it() {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1)]);
    cluster.write_lines(&["slow"]).await;
    let slowly = |line: String| {
        std::thread::sleep(std::time::Duration::from_millis(1_100));
        line
    };
    let app = Builder::new("app");
    app.stream(&text_topic("lines")).map_values(slowly).to(&text_topic("copies"));

    let application = cluster
        .application(app.build().unwrap())
        .exactly_once()
        .set("transaction.timeout.ms", 1_000)
        .set("transaction.timeout.max.ms", 60_000);
    let running = application.start().await.unwrap();
    assert_eq!(copies(&cluster, 1).await, ["slow"]);

    let admin = cluster.admin();
    let is_raised = async || {
        let described = admin.run(async |admin| {
            let listed = admin.list_transactions(&Default::default()).await.unwrap();
            let ids = Vec::from_iter(listed.into_iter().map(|it| it.transactional_id));
            admin.describe_transactions(&ids).await
        });
        described.await.unwrap().into_iter().any(|(_, it)| it.unwrap().timeout_ms > 3_000)
    };
    eventually(true, is_raised).await;
    running.close().await.unwrap();
}

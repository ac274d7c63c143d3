//! Tests of interactive queries against state stores on the local instance and on other instances.

use headwater_client::Record;
use headwater_streams::prelude::*;
use headwater_streams::{Application, ErrorKind};

use crate::support::*;

/// Starts two instances, and waits until each has one of the two tasks with the store.
async fn start_two(first: Application, second: Application) -> [Running; 2] {
    let instances = [first.start().await.unwrap(), second.start().await.unwrap()];
    let stateful =
        |it: &Running| it.metrics().tasks.iter().filter(|task| task.id.subtopology == 1).count();
    eventually([1, 1], async || instances.each_ref().map(stateful)).await;
    instances
}

#[tokio::test]
async fn each_instance_can_query_all_partitions() {
    let cluster = Cluster::start(&[("lines", 2), ("counts", 1)]);
    let application = cluster.application(word_count()).serve_queries("127.0.0.1:0");
    let instances = start_two(application.clone(), application).await;
    cluster.write_lines(&["a b c d e f", "a b c", "a"]).await;
    let expected: Vec<_> = ["a", "b", "c", "d", "e", "f"]
        .map(str::to_owned)
        .into_iter()
        .zip([3, 2, 2, 1, 1, 1])
        .collect();
    for running in &instances {
        let words = running.table::<String, i64>("words").unwrap();
        eventually(expected.clone(), async || words.all().await.unwrap()).await;
        assert_eq!(words.range("b", "f", 3).await.unwrap(), expected[1..4]);
        assert_eq!(words.get("missing").await.unwrap(), None);
        let mut local = 0;
        for (word, count) in &expected {
            assert_eq!(words.get(word).await.unwrap(), Some(*count));
            let is_local = words.clone().local().get(word).await.is_ok();
            eventually(is_local, async || {
                words.locate(word).unwrap().active.as_ref() == running.endpoint()
            })
            .await;
            local += usize::from(is_local);
        }
        assert!((1..expected.len()).contains(&local));
    }

    let [first, second] = instances;
    let words = first.table::<String, i64>("words").unwrap();
    second.close().await.unwrap();
    assert_eq!(words.all().await.unwrap(), expected, "the query waits for the task to move");
    first.close().await.unwrap();
    assert_eq!(words.get("a").await.unwrap_err().kind(), ErrorKind::Stopped);
}

#[tokio::test]
async fn a_local_scan_works_as_soon_as_tasks_are_assigned() {
    let topics = [("lines", 2), ("counts", 1)];
    let cluster = Cluster::with_fault(&topics, "describe-topic-partitions:100%:3s");
    let running = cluster.application(word_count()).start().await.unwrap();
    eventually(4, async || running.metrics().tasks.len()).await;

    let words = running.table::<String, i64>("words").unwrap().local();
    assert_eq!(words.all().await.unwrap(), []);
}

#[tokio::test]
async fn a_local_lookup_works_as_soon_as_tasks_run() {
    // Two requests check the topics at the start. The third is the lookup of the partition counts.
    let topics = [("lines", 2), ("counts", 1)];
    let cluster = Cluster::with_fault(&topics, "describe-topic-partitions:3x:3s");
    let running = cluster.application(word_count()).start().await.unwrap();
    running.until_running().await.unwrap();

    let words = running.table::<String, i64>("words").unwrap().local();
    assert_eq!(words.get("a").await.unwrap(), None);
}

#[tokio::test]
async fn a_listener_needs_the_same_secret() {
    let cluster = Cluster::start(&[("lines", 2), ("counts", 1)]);
    let open = cluster.application(word_count()).serve_queries("0.0.0.0:0").start().await;
    assert!(open.err().unwrap().to_string().contains("set query.secret"));

    let application = cluster.application(word_count()).serve_queries("127.0.0.1:0");
    let [first, _second] = start_two(
        application.clone().set("query.secret", "a"),
        application.set("query.secret", "b"),
    )
    .await;
    let error = first.table::<String, i64>("words").unwrap().all().await.unwrap_err();
    assert!(
        error.kind() == ErrorKind::Config && error.to_string().contains("query.secret"),
        "{error}"
    );
}

#[tokio::test]
async fn windows_are_queried_by_key_and_time_and_mistakes_are_named() {
    let cluster = Cluster::start(&[("clicks", 2)]);
    let click = |(key, time)| Record::new("clicks", "").with_key(key).with_timestamp(time);
    cluster
        .write([("ann", 1_000), ("ann", 2_000), ("bob", 3_000), ("ann", 61_000)].map(click))
        .await;
    let app = Builder::new("app");
    let windows = TimeWindows::tumbling(minutes(1)).grace(hours(1));
    app.stream(&text_topic("clicks")).group_by_key().windowed_by(windows).count("per-minute");
    let running = cluster.application(app.build().unwrap()).start().await.unwrap();
    let table = running.table::<String, i64>("per-minute").unwrap();
    eventually(3, async || table.all_windows(0, 60_000).await.unwrap().len()).await;
    let of_ann = table.windows("ann", 0, 60_000).await.unwrap();
    assert_eq!(
        of_ann.iter().map(|it| (it.window.start, it.value)).collect::<Vec<_>>(),
        [(0, 2), (60_000, 1)]
    );

    let unknown = running.store("other").err().unwrap().to_string();
    assert_eq!(unknown, "the topology has no store other; its stores are [per-minute]");
    assert_eq!(table.get("ann").await.unwrap_err().kind(), ErrorKind::Config);
    let mistyped = running.table::<String, String>("per-minute").unwrap();
    assert_eq!(mistyped.windows("ann", 0, 1).await.unwrap_err().kind(), ErrorKind::Config);
}

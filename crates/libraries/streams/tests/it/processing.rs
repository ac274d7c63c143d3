//! End-to-end tests that produce input records and check a streams application's output.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use headwater_client::Record;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_streams::prelude::*;
use headwater_streams::{Status, TaskState};

use crate::support::*;

#[tokio::test]
async fn counts_words_with_either_guarantee() {
    for guarantee in ["at_least_once", "exactly_once_v2"] {
        let cluster = Cluster::start(&[("lines", 3), ("counts", 1)]);
        cluster.write_lines(&["tea for two", "and two for tea", "tea"]).await;
        let application = cluster.application(word_count()).set("processing.guarantee", guarantee);
        let running = application.threads(2).cache_bytes(0).start().await.unwrap();
        let output = cluster.read("counts", 8).await;
        let of_tea = output.iter().filter(|record| text(&record.key) == "tea");
        let counts: Vec<_> = of_tea.map(|record| record.value.clone().unwrap()).collect();
        assert_eq!(counts, [1_i64, 2, 3].map(i64::to_be_bytes));

        eventually(Some(3), async || count_of(&running, "tea").await).await;
        let settled = || {
            running
                .metrics()
                .tasks
                .iter()
                .filter(|it| (it.state, it.lag) == (TaskState::Running, Some(0)))
                .count()
        };
        eventually(6, async || settled()).await;
        let text = running.metrics().to_prometheus("app");
        assert!(
            text.contains("headwater_streams_processed_records_total{application_id=\"app\"} 11\n"),
            "{text}"
        );
        assert!(
            text.contains("headwater_streams_task_lag{application_id=\"app\",task_id=\"1_2\"} 0\n"),
            "{text}"
        );

        running.close().await.unwrap();
        assert_eq!((running.status(), cluster.committed("lines").await), (Status::Stopped, 3));
        cluster.admin().delete_group("app").await.expect("the members have left the group");
    }
}

#[tokio::test]
async fn closing_commits_what_the_cache_holds() {
    let cluster = Cluster::start(&[("lines", 1), ("counts", 1)]);
    cluster.write((0..5).map(|_| Record::new("lines", "x").with_key("tea"))).await;
    let app = Builder::new("app");
    app.stream(&text_topic("lines"))
        .group_by_key()
        .count("words")
        .to(&Topic::new("counts", Text, Number));
    let application =
        cluster.application(app.build().unwrap()).commit_interval(Duration::from_secs(3_600));
    let running = application.start().await.unwrap();
    eventually(5, async || running.metrics().processed_records).await;
    assert_eq!(count_of(&running, "tea").await, None, "queries see committed state only");
    running.close().await.unwrap();
    assert_eq!(cluster.read("counts", 1).await[0].value.as_deref(), Some(&5_i64.to_be_bytes()[..]));
    assert_eq!(cluster.committed("lines").await, 5);
}

#[tokio::test]
async fn uncommitted_state_beyond_its_limit_is_committed_early() {
    let cluster = Cluster::start(&[("lines", 1), ("counts", 1)]);
    cluster.write((0..3_000).map(|key| Record::new("lines", format!("w{key}")))).await;
    let application = cluster.application(word_count()).commit_interval(Duration::from_secs(3_600));
    let application =
        application.cache_bytes(4_096).set("statestore.uncommitted.max.bytes", 16_384);
    // In a transaction, the repartitioned records would reach the store only after a commit.
    let running = application.at_least_once().start().await.unwrap();
    eventually(Some(1), async || count_of(&running, "w0").await).await;
}

/// A stream-table join must process its inputs in timestamp order. Here almost all table records
/// precede the stream records, so with small fetches the join must repeatedly wait for the table.
#[tokio::test]
async fn a_join_reads_its_inputs_in_timestamp_order() {
    const COUNT: i64 = 2_000;
    let cluster = Cluster::start(&[("prices", 1), ("orders", 1), ("priced", 1)]);
    for chunk in 0..COUNT / 50 {
        let times = chunk * 50..(chunk + 1) * 50;
        let price = |time: i64| {
            Record::new("prices", time.to_string()).with_key("tea").with_timestamp(2 * time)
        };
        let order = |time: i64| {
            Record::new("orders", time.to_string())
                .with_key("tea")
                .with_timestamp(COUNT * 2 - 3 + 2 * time)
        };
        cluster.write(times.clone().map(price).chain(times.map(order))).await;
    }
    let app = Builder::new("app");
    let prices = app.table("prices", &text_topic("prices"));
    app.stream(&text_topic("orders"))
        .join_table(prices, |_, price| price.clone())
        .to(&text_topic("priced"));
    let application = cluster.application(app.build().unwrap()).set("max.partition.fetch.bytes", 1);
    let _running = application.set("buffered.records.per.partition", 10).start().await.unwrap();
    let prices: Vec<String> =
        cluster.read("priced", COUNT as usize).await.iter().map(|it| text(&it.value)).collect();
    assert_eq!(prices[0], (COUNT - 2).to_string());
    assert!(prices[1..].iter().all(|price| *price == (COUNT - 1).to_string()));
}

#[tokio::test]
async fn a_global_table_is_loaded_before_the_first_record_and_then_followed() {
    let cluster = Cluster::start(&[("names", 3), ("orders", 2), ("named", 1)]);
    cluster
        .write(
            (0..500).map(|id| Record::new("names", format!("name-{id}")).with_key(id.to_string())),
        )
        .await;
    cluster
        .write(
            (0..500)
                .map(|id| Record::new("orders", id.to_string()).with_key(format!("order-{id}"))),
        )
        .await;
    let app = Builder::new("app");
    let names = app.global_table("names", &text_topic("names"));
    let named = app.stream(&text_topic("orders")).join_global(
        names,
        |_, id| Some(id.clone()),
        |_, name| name.clone(),
    );
    named.to(&text_topic("named"));
    let running = cluster.application(app.build().unwrap()).start().await.unwrap();
    for record in cluster.read("named", 500).await {
        assert_eq!(text(&record.value), text(&record.key).replace("order", "name"));
    }
    cluster.write([Record::new("names", "renamed").with_key("7")]).await;
    let names = running.table::<String, String>("names").unwrap();
    eventually(Some("renamed".to_owned()), async || names.get("7").await.unwrap()).await;
}

#[tokio::test]
async fn repartition_topics_are_purged_after_the_commit() {
    let cluster = Cluster::start(&[("lines", 1), ("counts", 1)]);
    cluster.write_lines(&["a b c d"]).await;
    let running = cluster
        .application(word_count())
        .at_least_once()
        .set("repartition.purge.interval.ms", 100)
        .start()
        .await
        .unwrap();
    within_limit(running.until_running()).await.unwrap();
    let admin = cluster.admin();
    let log_start = async || {
        let requested = vec![(partition("app-by-word-repartition", 0), OffsetSpec::Earliest)];
        let listed = admin.run(async |admin| {
            admin.list_offsets(requested, IsolationLevel::ReadUncommitted).await
        });
        listed.await.unwrap().remove(0).1.unwrap().offset
    };
    eventually(4, log_start).await;
}

/// A topology that copies `lines` to `copies`, and blocks its thread on the first record until
/// `release` is set.
fn blocking_copy(is_blocked: &Arc<AtomicBool>, release: &Arc<AtomicBool>) -> Topology {
    let is_blocked = Arc::clone(is_blocked);
    let release = Arc::clone(release);
    let app = Builder::new("app");
    let block_once = move |line| {
        if !is_blocked.swap(true, Ordering::SeqCst) {
            while !release.load(Ordering::SeqCst) {
                std::thread::sleep(Duration::from_millis(10));
            }
        }
        line
    };
    app.stream(&text_topic("lines")).map_values(block_once).to(&text_topic("copies"));
    app.build().unwrap()
}

#[tokio::test]
async fn heartbeats_go_on_while_user_code_blocks_the_thread() {
    let session = [
        ("group.streams.min.session.timeout.ms", "5000"),
        ("group.streams.session.timeout.ms", "5000"),
    ];
    let cluster = Cluster::with_settings(&[("lines", 1), ("copies", 1)], &session);
    cluster.write_lines(&["slow"]).await;
    let (is_blocked, release) = Default::default();
    let running = cluster.application(blocking_copy(&is_blocked, &release)).start().await.unwrap();
    eventually(true, async || is_blocked.load(Ordering::SeqCst)).await;
    tokio::time::sleep(Duration::from_secs(7)).await;
    release.store(true, Ordering::SeqCst);
    eventually(1, async || cluster.committed("lines").await).await;
    assert_eq!(running.metrics().rollbacks, 0);
}

#[tokio::test]
async fn a_stalled_thread_is_replaced_and_cannot_commit_afterwards() {
    let cluster = Cluster::start(&[("lines", 1), ("copies", 1)]);
    cluster.write_lines(&["first"]).await;
    let (is_blocked, release) = Default::default();
    let application = cluster.application(blocking_copy(&is_blocked, &release)).exactly_once();
    let stalled = application.clone().set("max.poll.interval.ms", 2_000).start().await.unwrap();
    eventually(true, async || is_blocked.load(Ordering::SeqCst)).await;
    let _other = application.start().await.unwrap();
    cluster.read("copies", 1).await;

    release.store(true, Ordering::SeqCst);
    eventually(true, async || stalled.metrics().rollbacks > 0).await;
    cluster.write_lines(&["second"]).await;
    let copies: Vec<String> =
        cluster.read("copies", 2).await.iter().map(|it| text(&it.value)).collect();
    assert_eq!(copies, ["first", "second"]);
}

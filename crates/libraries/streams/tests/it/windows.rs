//! Tests what an application does with closed and expired windows.

use std::collections::BTreeMap;

use headwater_client::Record;
use headwater_client::admin::OffsetSpec;
use headwater_streams::prelude::*;

use crate::support::*;

const DAY_MS: i64 = 86_400_000;

#[tokio::test]
async fn a_changelog_is_purged_by_stream_time_and_late_records_are_counted() {
    let app = Builder::new("app");
    let store = Materialized::new("daily").retention(days(3)).purge_changelog();
    app.stream(&text_topic("lines"))
        .group_by_key()
        .windowed_by(TimeWindows::tumbling(days(1)).grace(days(0)))
        .count(store);

    let cluster = Cluster::start(&[("lines", 1)]);
    let on_day = |day: i64| Record::new("lines", "").with_key("a").with_timestamp(day * DAY_MS);
    cluster.write((0..20).chain([0]).map(on_day)).await;
    let application = cluster.application(app.build().unwrap());
    let running = application.set("repartition.purge.interval.ms", 100).start().await.unwrap();
    eventually(1, async || running.metrics().late_records).await;

    // A cached store keeps two more segments, from day 12 on, and its changelog one more day.
    let first_day = async || {
        let asked = vec![(partition("app-daily-changelog", 0), OffsetSpec::Earliest)];
        let listed = cluster.admin().list_offsets(asked).await;
        listed.unwrap()[0].1.as_ref().unwrap().offset
    };
    eventually(11, first_day).await;
}

#[tokio::test]
async fn a_repartitioned_backlog_is_counted_in_full_without_any_setting() {
    const PARTITIONS: i32 = 4;
    const SECONDS: i64 = 1_500;

    let app = Builder::new("app");
    app.stream(&text_topic("lines"))
        .group_by("by-word", Text, |_, word| word.clone())
        .windowed_by(TimeWindows::tumbling(seconds(100)))
        .count("words")
        .to_stream()
        .map(|key, count| (key.unwrap().window.start.to_string(), count.to_string()))
        .to(&text_topic("counts"));
    let cluster = Cluster::start(&[("lines", PARTITIONS), ("counts", 1)]);
    let line = |partition, second: i64| {
        Record::new("lines", "word").with_partition(partition).with_timestamp(second * 1_000)
    };
    cluster.write((0..PARTITIONS).flat_map(|it| (0..SECONDS).map(move |at| line(it, at)))).await;

    let running = cluster.application(app.build().unwrap()).start().await.unwrap();
    let records = i64::from(PARTITIONS) * SECONDS;
    eventually(records * 2, async || running.metrics().processed_records.cast_signed()).await;
    assert_eq!(running.metrics().late_records, 0);

    // The number of results depends on how many commits the backlog has taken.
    let (mut results, mut total) = (Vec::new(), 0);
    while total < records {
        results = cluster.read("counts", results.len() + 1).await;
        let counts =
            results.iter().map(|it| (text(&it.key), text(&it.value).parse::<i64>().unwrap()));
        total = BTreeMap::from_iter(counts).values().sum();
    }
    assert_eq!(total, records);
    assert!(results.iter().all(|it| it.headers.is_empty()));
}

//! Tests what an application does with closed and expired windows.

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
        .windowed_by(TimeWindows::tumbling(days(1)))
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

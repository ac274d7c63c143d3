//! Tests which changelog records a Streams instance restores into its state stores after a restart
//! or a failover.

use headwater_client::Record;
use headwater_streams::TaskState;
use headwater_streams::prelude::{Builder, Within, seconds};

use crate::support::*;

async fn with_words(count: usize) -> Cluster {
    let cluster = Cluster::start(&[("lines", 2), ("counts", 1)]);
    cluster.write((0..count).map(|index| Record::new("lines", format!("w{index}")))).await;
    cluster
}

async fn stored_words(running: &headwater_streams::Running) -> usize {
    running.table::<String, i64>("words").unwrap().local().all().await.map_or(0, |all| all.len())
}

#[tokio::test]
async fn a_restart_restores_only_what_its_directory_lacks() {
    let cluster = with_words(300).await;
    let application = cluster.application(word_count()).exactly_once();
    for (application, restored) in
        [(application.clone(), 0), (application.clone(), 0), (application.in_memory(), 300)]
    {
        let running = application.start().await.unwrap();
        eventually(300, async || stored_words(&running).await).await;
        assert_eq!(running.metrics().restored_records, restored);
        running.close().await.unwrap();
    }
}

#[tokio::test]
async fn local_state_is_discarded_after_the_application_was_reset() {
    let cluster = with_words(20).await;
    let running = cluster.application(word_count()).start().await.unwrap();
    eventually(20, async || stored_words(&running).await).await;
    running.close().await.unwrap();
    let admin = cluster.admin();
    admin.delete_group("app").await.unwrap();
    admin.delete_topic("app-words-changelog").await.unwrap();
    admin.delete_topic("app-by-word-repartition").await.unwrap();

    // Another instance fills the new changelog beyond the old checkpoint, so only the topic id
    // shows that it is stale.
    cluster.write((0..100).map(|index| Record::new("lines", format!("w{index}")))).await;
    let other = cluster.application(word_count()).in_memory().start().await.unwrap();
    eventually(100, async || stored_words(&other).await).await;
    other.close().await.unwrap();
    let running = cluster.application(word_count()).start().await.unwrap();
    eventually(100, async || stored_words(&running).await).await;
    assert_eq!(count_of(&running, "w0").await, Some(2));
}

#[tokio::test]
async fn a_standby_takes_over_without_restoring_again() {
    let cluster = with_words(0).await;
    let application = cluster.application(word_count()).exactly_once().standby_replicas(1);
    let first = application.clone().start().await.unwrap();
    let second = application.start().await.unwrap();
    let states = || {
        second
            .metrics()
            .tasks
            .iter()
            .filter(|it| it.id.subtopology == 1)
            .map(|it| it.state)
            .collect::<Vec<_>>()
    };
    eventually(true, async || states().len() == 2 && states().contains(&TaskState::Standby)).await;
    cluster.write((0..300).map(|index| Record::new("lines", format!("w{index}")))).await;
    let with_standbys = second.table::<String, i64>("words").unwrap().local().allow_standby();
    eventually(300, async || with_standbys.all().await.unwrap().len()).await;
    assert!(stored_words(&second).await < 300, "standbys are read only on request");

    let restored = second.metrics().restored_records;
    first.close().await.unwrap();
    eventually(300, async || stored_words(&second).await).await;
    assert_eq!(second.metrics().restored_records, restored);
}

#[tokio::test]
async fn a_join_finds_the_records_on_disk_from_before_and_after_a_restart() {
    let cluster = Cluster::start(&[("left", 1), ("right", 1), ("out", 1)]);
    let app = Builder::new("app");
    let [left, right] = ["left", "right"].map(|name| app.stream(&text_topic(name)));
    left.join("join", right, Within::of(seconds(100)))
        .map_values(|(a, b)| a + &b)
        .to(&text_topic("out"));
    let application = cluster.application(app.build().unwrap()).exactly_once().cache_bytes(0);

    // A window store segment spans 100 s. After the restart, key `c` goes into the existing segment
    // and key `d` into a new one.
    let runs: [&[_]; 2] = [
        &[("left", "ab", 1), ("right", "ax", 2)],
        &[("left", "c", 3), ("left", "d", 100), ("right", "bcyd", 101)],
    ];
    for steps in runs {
        let running = application.clone().start().await.unwrap();
        for (topic, keys, time_s) in steps {
            let end = cluster.committed(topic).await + keys.len() as i64;
            let record = |key: String| {
                Record::new(topic, key.clone()).with_key(key).with_timestamp(time_s * 1000)
            };
            cluster.write(keys.chars().map(String::from).map(record)).await;
            eventually(end, async || cluster.committed(topic).await).await;
        }
        running.close().await.unwrap();
    }

    let joined: Vec<_> =
        cluster.read("out", 4).await.iter().map(|record| text(&record.value)).collect();
    assert_eq!(joined, ["aa", "bb", "cc", "dd"]);
}

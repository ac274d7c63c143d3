//! Tests of the Rust client's share consumer against a test broker.

use std::pin::pin;
use std::task::{Context, Waker};
use std::time::Duration;

use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, FeatureUpdate, ResourceType,
};
use headwater_client::config::{Properties, properties};
use headwater_client::share::{ShareConsumer, ShareRecords};
use headwater_client::shared::{ClientThread, SharedShareConsumer};
use headwater_client::{Admin, Error, ErrorCode, ErrorKind, Producer, Record, Runtime};
use headwater_test_broker::TestBroker;

use crate::poll_memory::{MIB, write_batch};

const PATIENCE: Duration = Duration::from_secs(60);
const EXPLICIT: (&str, &str) = ("share.acknowledgement.mode", "explicit");

/// A test fixture with the topic `jobs`, which has five records, and the share group `workers`,
/// which starts at the earliest offset.
struct Queue {
    runtime: Runtime,
    address: String,
    admin: Admin,
}

impl Queue {
    fn test(group_settings: &[(&str, &str)], test: impl AsyncFnOnce(&Queue) -> Result<(), Error>) {
        let broker = TestBroker::builder()
            .topic("jobs", 1)
            .set("group.share.min.record.lock.duration.ms", "1000");
        let broker = broker.start().unwrap();

        headwater_client::run(async |runtime| {
            let address = broker.bootstrap_servers().to_owned();
            let settings = properties([("bootstrap.servers", &*address), ("linger.ms", "60000")]);
            let admin = Admin::from_properties(&runtime, &settings)?;
            let producer = Producer::from_properties(&runtime, &settings)?;

            let changes = [("share.auto.offset.reset", "earliest")]
                .iter()
                .chain(group_settings)
                .map(|(name, value)| AlterConfig {
                    name: (*name).to_owned(),
                    operation: AlterOperation::Set,
                    value: Some((*value).to_owned()),
                });
            let group = ConfigResource::new(ResourceType::Group, "workers");
            admin
                .incremental_alter_configs(vec![(group, changes.collect())], false)
                .await
                .remove(0)
                .1?;

            for value in ["a", "b", "c", "d", "e"] {
                drop(producer.enqueue(Record::new("jobs", value)).await?);
            }
            producer.close().await;

            test(&Queue { runtime, address, admin }).await
        })
        .unwrap();
    }

    fn consumer(&self, settings: &[(&str, &str)]) -> Result<ShareConsumer, Error> {
        let common = [("bootstrap.servers", &*self.address), ("group.id", "workers")];
        let settings: Properties = properties(common.into_iter().chain(settings.iter().copied()));
        let consumer = ShareConsumer::from_properties(&self.runtime, &settings)?;
        consumer.subscribe(["jobs"]).map(|()| consumer)
    }

    /// Waits until a member has a partition.
    async fn assigned(&self) {
        loop {
            let group = self.admin.describe_share_groups(&["workers".to_owned()]).await.remove(0).1;
            let mut members = group.iter().flat_map(|group| &group.members);
            if members.any(|member| !member.assignment.topic_partitions.is_empty()) {
                return;
            }
            self.runtime.sleep(Duration::from_millis(20)).await;
        }
    }

    async fn lag(&self) -> Result<Option<i64>, Error> {
        Ok(self
            .admin
            .list_share_group_offsets("workers", None)
            .await?
            .remove(0)
            .1?
            .and_then(|it| it.lag))
    }
}

/// Formats each record as its value followed by its delivery count, separated by spaces.
fn shown(records: &ShareRecords) -> String {
    let texts = records.iter().map(|it| {
        format!("{}{}", String::from_utf8_lossy(it.value().unwrap()), it.delivery_count())
    });
    texts.collect::<Vec<_>>().join(" ")
}

#[test]
fn explicit_mode_needs_every_acknowledgement_and_released_records_return() {
    Queue::test(&[], async |queue| {
        let consumer = queue.consumer(&[EXPLICIT])?;
        let records = consumer.poll(PATIENCE).await?;
        assert_eq!(shown(&records), "a1 b1 c1 d1 e1");
        let records: Vec<_> = records.into_iter().collect();
        records[0].accept();
        records[1].release();
        records[2].reject();
        assert_eq!(consumer.poll(PATIENCE).await.unwrap_err().kind(), ErrorKind::IllegalState);
        consumer.commit().await?;
        assert_eq!(
            (records[0].acknowledgement_result(), records[3].acknowledgement_result()),
            (Some(Ok(())), None)
        );
        assert_eq!(queue.lag().await?, Some(3));

        records[3].accept();
        records[4].release();
        let mut again = shown(&consumer.poll(PATIENCE).await?);
        // Compare only the first redelivered record. The fetch that releases record `e` can return
        // record `b` before that release is stored, so `e` may be absent.
        again.truncate(2);
        assert_eq!(again, "b2");
        consumer.close().await
    });
}

#[test]
fn implicit_mode_accepts_at_the_next_poll_and_closing_releases() {
    Queue::test(&[], async |queue| {
        let first =
            queue.consumer(&[("share.acquire.mode", "record_limit"), ("max.poll.records", "2")])?;
        assert_eq!(shown(&first.poll(PATIENCE).await?), "a1 b1");
        assert_eq!(shown(&first.poll(PATIENCE).await?), "c1 d1");
        first.close().await?;
        assert_eq!(first.poll(PATIENCE).await.unwrap_err().kind(), ErrorKind::Closed);
        let group = queue.admin.describe_share_groups(&["workers".to_owned()]).await.remove(0).1?;
        assert_eq!(group.group_state, "Empty");

        let second = queue.consumer(&[])?;
        assert_eq!(shown(&second.poll(PATIENCE).await?), "c2 d2 e1");
        second.commit().await?;
        assert_eq!(queue.lag().await?, Some(0));
        second.close().await
    });
}

#[test]
fn a_lock_can_be_renewed_only_while_it_is_held() {
    Queue::test(&[("share.record.lock.duration.ms", "4000")], async |queue| {
        let slow = queue.consumer(&[EXPLICIT])?;
        let records = slow.poll(PATIENCE).await?;
        assert_eq!(records.lock_duration(), Duration::from_secs(4));
        slow.renew().await?;

        let other = queue.consumer(&[])?;
        assert_eq!(shown(&other.poll(PATIENCE).await?), "a2 b2 c2 d2 e2");
        assert!(slow.renew().await.unwrap_err().is(ErrorCode::InvalidRecordState));
        records.iter().for_each(|record| record.accept());
        assert!(slow.commit().await.unwrap_err().is(ErrorCode::InvalidRecordState));
        other.commit().await
    });
}

#[test]
fn records_of_a_cancelled_poll_are_not_accepted() {
    Queue::test(&[], async |queue| {
        let builder = SharedShareConsumer::builder(&queue.address, "workers")
            .thread(&ClientThread::on(&queue.runtime));
        let mut consumer = builder.build()?;
        consumer.subscribe(["jobs"]).await?;
        {
            // Start a poll and drop it without taking its records.
            let mut poll = pin!(consumer.poll(PATIENCE));
            assert!(poll.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
            queue
                .runtime
                .timeout_at(queue.runtime.now() + PATIENCE, queue.assigned())
                .await
                .unwrap();
            // Give the fetch time to complete. If it takes longer, the poll is cancelled without
            // records and the test's result is the same.
            queue.runtime.sleep(Duration::from_secs(1)).await;
        }
        consumer.commit().await?;
        assert_eq!(shown(&consumer.poll(PATIENCE).await?), "a1 b1 c1 d1 e1");
        consumer.close().await
    });
}

#[test]
fn a_cluster_without_share_groups_is_named_as_the_cause() {
    Queue::test(&[], async |queue| {
        let downgrade =
            FeatureUpdate { feature: "share.version".to_owned(), level: 0, upgrade_type: 2 };
        queue.admin.update_features(vec![downgrade], false).await?;
        let error = queue.consumer(&[])?.poll(PATIENCE).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::UnsupportedVersion);
        assert!(error.message().ends_with("upgrade --feature share.version=1"), "{error}");
        Ok(())
    });
}

#[test]
fn a_response_that_exceeds_a_polls_memory_is_delivered_once_over_several_polls() {
    Queue::test(&[], async |queue| {
        for sizes in [&[5 * MIB][..], &[5 * MIB], &[3 * MIB; 4]] {
            write_batch(&queue.runtime, &queue.address, 0, sizes).await?;
        }

        let consumer = queue.consumer(&[("fetch.max.bytes", "1000000")])?;
        for offsets in [0..7, 7..10, 10..11] {
            let records = consumer.poll(PATIENCE).await?;
            let delivered = records.iter().map(|it| (it.offset(), it.delivery_count()));
            assert_eq!(Vec::from_iter(delivered), Vec::from_iter(offsets.map(|it| (it, 1))));
        }

        consumer.commit().await?;
        assert_eq!(queue.lag().await?, Some(0));
        consumer.close().await
    });
}

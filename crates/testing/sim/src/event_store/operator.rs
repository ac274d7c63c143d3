//! An operator who erases keys and deletes old records while the writers run.

use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::Admin;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_operations::erasure::Plan;

use super::{KEYS, TOPIC, Writers};

/// The operator acts in one of this many rounds of the writers.
const ACTS_ONE_IN: u64 = 12;
const TIMEOUT: Duration = Duration::from_secs(2);

impl Writers {
    fn admin(&self) -> Admin {
        let settings = self.with(&[("default.api.timeout.ms", "3000")]);
        Admin::from_properties(&self.client.runtime, &settings).expect("the settings are valid")
    }

    pub(super) async fn erase_keys(self) {
        let (admin, mut random) = (self.admin(), self.random());
        while self.think().await {
            let key = random.pick(&KEYS);
            if random.chance(ACTS_ONE_IN)
                && let Ok(plan) = Plan::new(&admin, TOPIC, key.as_bytes(), TIMEOUT).await
                && plan.status.erased_at.is_none()
                && let Ok(mark) = plan.erase(&admin, Some(plan.status.version), TIMEOUT).await
            {
                let version = plan.status.version;
                self.client.tell(format_args!("{key} is erased up to version {version} at {mark}"));
                self.histories.borrow_mut().erased.insert(key.to_owned(), version);
            }
        }
        admin.close();
    }

    /// Deletes all records, so that each key's version has to be kept. The request names its offset,
    /// because a delayed one must not reach the final reader's records.
    pub(super) async fn delete_records(self) {
        let (admin, mut random) = (self.admin(), self.random());
        while self.think().await {
            if !random.chance(ACTS_ONE_IN) {
                continue;
            }
            let index = random.below(self.topic.partitions as u64) as i32;
            let place =
                TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(index) };
            let wanted = vec![(place, OffsetSpec::Latest)];
            let listed =
                admin.list_offsets_of_existing_topics(wanted, IsolationLevel::ReadUncommitted);
            for (place, end) in listed.await {
                let Ok(end) = end else { continue };
                let outcome = admin.delete_records(vec![(place, end.offset)]).await;
                self.client.tell(format_args!("deleted before {}: {outcome:?}", end.offset));
            }
        }
        admin.close();
    }
}

//! Saves and restores which records a share group has finished after its start offsets. Without
//! that, a restored group repeats those that it acknowledged last or out of order.

use std::collections::BTreeMap;

use headwater_client::{Admin, Runtime, TopicPartition, Uuid};

use super::manifest::Topic;
use super::save::Run;
use crate::error::Result;
use crate::groups::{self, Group, GroupOffsets};
use crate::inventory::partition;
use crate::partition_log::PartitionLog;
use crate::share_state::{self, Deliveries};

/// The state of share groups, by partition and group id.
pub(super) type ShareDeliveries = BTreeMap<TopicPartition, BTreeMap<String, Vec<Deliveries>>>;

impl Run<'_> {
    /// Reads the state of the share groups with a backlog. This must precede the consistency point,
    /// so that the backup has what a consumer wrote for each record that it has finished.
    pub(super) async fn read_deliveries(&mut self) -> ShareDeliveries {
        let mut found = ShareDeliveries::new();
        // The search for the consistency point reports it if the groups cannot be listed.
        let listed = groups::list(self.admin).await.unwrap_or_default();
        for Group { id, .. } in listed.into_keys().filter(|group| group.is_share) {
            if let Err(error) = self.read_group_deliveries(&id, &mut found).await {
                self.notes.insert(format!(
                    "After a restore, share group {id} may repeat records that it has \
                     acknowledged. Its delivery state needs CLUSTER_ACTION: {error}"
                ));
            }
        }
        found
    }

    async fn read_group_deliveries(&self, id: &str, found: &mut ShareDeliveries) -> Result<()> {
        for (name, listed) in self.admin.list_share_group_offsets(id, None).await? {
            let has_backlog = listed.is_ok_and(|it| it.is_some_and(|it| it.lag != Some(0)));
            if has_backlog && self.partitions.contains_key(&name) {
                let deliveries = share_state::read(id, self.scan(&name)).await?;
                found.entry(name).or_default().insert(id.to_owned(), deliveries);
            }
        }
        Ok(())
    }
}

/// Restores the state of the share groups in a topic that has kept its offsets, after their start
/// offsets were set to `commits`. Returns a message for each group whose state was not written.
pub(super) async fn restore(
    runtime: &Runtime,
    admin: &Admin,
    (topic, topic_id): (&Topic, Uuid),
    commits: &BTreeMap<Group, GroupOffsets>,
) -> Vec<String> {
    let mut omissions = BTreeMap::new();
    for (index, stored) in (0..).zip(&topic.partitions) {
        let name = &partition(&topic.name, index);
        let log = PartitionLog { runtime, admin, name, topic_id };
        for (id, deliveries) in &stored.share_deliveries {
            let offsets = commits.get(&Group { id: id.clone(), is_share: true });
            if let Some(start) = offsets.and_then(|it| it.get(name))
                && !omissions.contains_key(id)
                && let Err(error) = share_state::write(id, log, start.offset, deliveries).await
            {
                let omission = format!(
                    "Share group {id} may repeat records of {} that it has acknowledged: {error}",
                    topic.name
                );
                omissions.insert(id, omission);
            }
        }
    }
    omissions.into_values().collect()
}

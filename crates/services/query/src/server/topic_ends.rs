//! Tells whether what the server has kept about a topic's records is still true.

use std::collections::BTreeMap;

use headwater_client::admin::{IsolationLevel, OffsetSpec, TopicDescription};
use headwater_client::shared::SharedAdmin;
use headwater_client::{Admin, PartitionIndex, TopicPartition};

use crate::failure::Result;

/// What has changed when a topic has got records.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct TopicEnds {
    pub topic_id: String,
    pub partition_count: usize,
    /// By index, the end offsets of the partitions that have reported one.
    pub offsets: BTreeMap<i32, i64>,
}

/// The ends of some topics, with one request to each broker.
pub(crate) async fn topic_ends(
    admin: &SharedAdmin,
    topics: &[TopicDescription],
    isolation: IsolationLevel,
) -> Result<BTreeMap<String, TopicEnds>> {
    let (mut all_ends, mut wanted) = (BTreeMap::new(), Vec::new());
    for TopicDescription { name, id, partitions, .. } in topics {
        let (topic_id, partition_count) = (id.to_string(), partitions.len());
        all_ends.insert(
            name.clone(),
            TopicEnds { topic_id, partition_count, offsets: BTreeMap::new() },
        );
        wanted.extend(partitions.iter().filter(|it| it.leader.is_some()).map(|it| {
            let partition = PartitionIndex(it.index);
            (TopicPartition { topic: name.clone(), partition }, OffsetSpec::Latest)
        }));
    }

    let list =
        async move |admin: &Admin| admin.list_offsets_of_existing_topics(wanted, isolation).await;
    for (TopicPartition { topic, partition }, listed) in admin.run(list).await? {
        if let Some((ends, listed)) = all_ends.get_mut(&topic).zip(listed.ok()) {
            ends.offsets.insert(partition.0, listed.offset);
        }
    }
    Ok(all_ends)
}

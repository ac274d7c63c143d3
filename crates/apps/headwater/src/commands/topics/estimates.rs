//! Finds the topics whose offsets overstate their number of records.

use std::collections::BTreeSet;

use headwater_base::AclOperation;
use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, ResourceType, TopicDescription};

use crate::remote::topic;

/// The topics that are compacted or have had a transaction recently, as far as the user may see.
pub async fn estimated_topics(admin: &Admin, topics: &[TopicDescription]) -> BTreeSet<String> {
    let allowed = |operation| topics.iter().filter(move |it| topic::allows(it, operation));
    let mut estimated = BTreeSet::new();

    let policies = allowed(AclOperation::DescribeConfigs).map(|it| {
        (
            ConfigResource::new(ResourceType::Topic, &it.name),
            Some(vec!["cleanup.policy".to_owned()]),
        )
    });
    for (resource, settings) in admin.describe_configs(policies.collect(), false, false).await {
        if settings.into_iter().flatten().filter_map(|it| it.value).any(|it| it.contains("compact"))
        {
            estimated.insert(resource.name);
        }
    }

    let others = allowed(AclOperation::Read).filter(|it| !estimated.contains(&it.name));
    let partitions =
        Vec::from_iter(others.flat_map(|it| topic::partitions(it, &[]).unwrap_or_default()));
    for (partition, producers) in admin.describe_producers(&partitions).await {
        let mut producers = producers.into_iter().flatten();
        if producers.any(|it| it.coordinator_epoch >= 0 || it.current_txn_start_offset >= 0) {
            estimated.insert(partition.topic);
        }
    }
    estimated
}

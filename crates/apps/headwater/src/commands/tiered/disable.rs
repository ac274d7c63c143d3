//! Says how many records disabling tiered storage deletes from a topic.

use headwater_client::Admin;
use headwater_client::admin::{AlterConfig, OffsetSpec};
use headwater_health::words::things;

use super::cluster::partition_name;
use crate::remote::admin::READ_ALL;

pub fn is_disabling(change: &AlterConfig) -> bool {
    change.name == "remote.storage.enable"
        && change.value.as_ref().is_none_or(|value| value.trim().eq_ignore_ascii_case("false"))
}

/// The message to print once tiering is disabled; `None` if that deletes no record.
pub async fn describe_deletion(admin: &Admin, topic: &str) -> Option<String> {
    let records = match remote_only_offsets(admin, topic).await {
        Some(0) => return None,
        // Transaction markers have offsets too, and local retention continues meanwhile.
        Some(count) => format!("about {}", things(count, "record")),
        None => "any records".to_owned(),
    };
    Some(format!("This deletes {records} that topic {topic} had only in remote storage."))
}

/// The number of a topic's offsets that its leaders have only in remote storage; `None` if a
/// partition has no leader or cannot be described.
async fn remote_only_offsets(admin: &Admin, topic: &str) -> Option<u64> {
    let described = admin.describe_topics(&[topic.to_owned()]).await.ok()?.pop()?.1.ok()?;
    if described.partitions.iter().any(|partition| partition.leader.is_none()) {
        return None;
    }

    let sum = async |spec: OffsetSpec| -> Option<i64> {
        let wanted = described.partitions.iter().map(|it| (partition_name(topic, it.index), spec));
        let listed = admin.list_offsets(wanted.collect(), READ_ALL).await;
        listed.into_iter().map(|(_, found)| found.ok().map(|it| it.offset)).sum()
    };
    let starts = sum(OffsetSpec::Earliest).await?;
    u64::try_from(sum(OffsetSpec::EarliestLocal).await? - starts).ok()
}

//! Reads many groups with a few requests to each coordinator.
//!
//! Nothing is retried here, and a result has only the groups that were read without an error. The
//! caller asks for any other group alone. That request has the retries and the error's message, and
//! also works with brokers before Kafka 3.0.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::admin::{CommittedOffset, GroupDescription};
use headwater_client::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_client::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_client::messages::list_groups_response::ListedGroup;
use headwater_client::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup,
};
use headwater_client::messages::offset_fetch_response::OffsetFetchResponseGroup;
use headwater_client::{Admin, Result, Target, TopicPartition};

use crate::inventory::partition;

const GROUPS_PER_REQUEST: usize = 100;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The last version of OffsetFetch that names its topics.
const FETCH_BY_NAME: i16 = 9;

pub type CommittedOffsets = Vec<(TopicPartition, CommittedOffset)>;

/// The committed offsets of the groups that are not share groups, without those of open
/// transactions.
pub async fn committed_offsets<'a>(
    admin: &Admin,
    groups: impl IntoIterator<Item = &'a ListedGroup>,
) -> BTreeMap<String, CommittedOffsets> {
    let groups = groups.into_iter().filter(|it| !has_type(it, "share"));

    in_batches(admin, groups, async |coordinator, ids| {
        let group = |group_id| OffsetFetchRequestGroup {
            group_id,
            member_id: None,
            member_epoch: -1,
            topics: None,
        };
        let groups = ids.into_iter().map(group).collect();
        let request = OffsetFetchRequest { groups, ..OffsetFetchRequest::default() };
        let response =
            admin.call_once_up_to(FETCH_BY_NAME, coordinator, &request, REQUEST_TIMEOUT).await?;
        Ok(response.groups.into_iter().filter_map(offsets_of).collect())
    })
    .await
}

/// A group's entry in `batch`, or else the result of a request for it alone.
pub async fn take_offsets(
    admin: &Admin,
    batch: &mut BTreeMap<String, CommittedOffsets>,
    group: &str,
) -> Result<CommittedOffsets> {
    if let Some(offsets) = batch.remove(group) {
        return Ok(offsets);
    }
    let listed = admin.list_group_offsets(group, None, false).await?.into_iter();
    Ok(listed.filter_map(|(name, it)| Some((name, it.ok()??))).collect())
}

/// The descriptions of the classic and the consumer groups.
pub async fn descriptions<'a>(
    admin: &Admin,
    groups: impl Iterator<Item = &'a ListedGroup> + Clone,
) -> BTreeMap<String, GroupDescription> {
    let classic = groups.clone().filter(|it| has_type(it, "classic") || has_type(it, ""));
    let mut found = in_batches(admin, classic, async |coordinator, groups| {
        let request = DescribeGroupsRequest { groups, include_authorized_operations: false };
        let response = admin.call_once(coordinator, &request, REQUEST_TIMEOUT).await?;

        // Before version 6, a group that has changed its protocol is described as dead.
        let described = response.groups.into_iter();
        let described = described.filter(|it| it.error_code == 0 && it.group_state != "Dead");
        Ok(described.map(|it| (it.group_id.clone(), GroupDescription::Classic(it))).collect())
    })
    .await;

    let modern = groups.filter(|it| has_type(it, "consumer"));
    let modern = in_batches(admin, modern, async |coordinator, group_ids| {
        let request =
            ConsumerGroupDescribeRequest { group_ids, include_authorized_operations: false };
        let response = admin.call_once(coordinator, &request, REQUEST_TIMEOUT).await?;

        let described = response.groups.into_iter().filter(|it| it.error_code == 0);
        Ok(described.map(|it| (it.group_id.clone(), GroupDescription::Consumer(it))).collect())
    });
    found.extend(modern.await);
    found
}

fn has_type(group: &ListedGroup, name: &str) -> bool {
    group.group_type.eq_ignore_ascii_case(name)
}

fn offsets_of(group: OffsetFetchResponseGroup) -> Option<(String, CommittedOffsets)> {
    let mut offsets = Vec::new();
    for topic in group.topics {
        for it in topic.partitions {
            if it.error_code != 0 {
                return None;
            }

            let committed = CommittedOffset {
                offset: it.committed_offset,
                leader_epoch: it.committed_leader_epoch,
                metadata: it.metadata.unwrap_or_default(),
            };
            if committed.offset >= 0 {
                offsets.push((partition(&topic.name, it.partition_index), committed));
            }
        }
    }
    (group.error_code == 0).then_some((group.group_id, offsets))
}

/// Asks each coordinator about its groups, up to its first failure.
async fn in_batches<'a, T>(
    admin: &Admin,
    groups: impl Iterator<Item = &'a ListedGroup>,
    ask: impl AsyncFn(&Target, Vec<String>) -> Result<Vec<(String, T)>>,
) -> BTreeMap<String, T> {
    let ids = Vec::from_iter(groups.map(|it| it.group_id.clone()));
    let mut by_coordinator = BTreeMap::<i32, Vec<String>>::new();
    for ids in ids.chunks(GROUPS_PER_REQUEST) {
        let request =
            FindCoordinatorRequest { coordinator_keys: ids.to_vec(), ..Default::default() };
        let Ok(response) = admin.call_once(&Target::Any, &request, REQUEST_TIMEOUT).await else {
            break;
        };
        for found in response.coordinators.into_iter().filter(|it| it.error_code == 0) {
            by_coordinator.entry(found.node_id).or_default().push(found.key);
        }
    }

    let answers = join_all(by_coordinator.into_iter().map(async |(node, ids)| {
        let mut found = Vec::new();
        for ids in ids.chunks(GROUPS_PER_REQUEST) {
            let Ok(batch) = ask(&Target::Node(node), ids.to_vec()).await else { break };
            found.extend(batch);
        }
        found
    }));
    answers.await.into_iter().flatten().collect()
}

//! Requests shared by the transactional producers and readers.

use headwater_base::ErrorCode;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use headwater_protocol::messages::offset_fetch_response::{
    OffsetFetchResponse, OffsetFetchResponseGroup,
};

use super::super::Topic;
use crate::client::{Client, Connection, Lost};
use crate::history::transactions::FetchedOffsets;

/// The FindCoordinator key type for a group.
pub(super) const GROUP: i8 = 0;
/// The FindCoordinator key type for a transactional id.
pub(super) const TRANSACTION: i8 = 1;

/// The name of the transactional id with index `id`.
pub(super) fn transactional_id(id: u32) -> String {
    format!("exact{id}")
}

/// The consumer group whose offsets are committed in the transactions of transactional id `id`.
pub(super) fn group(id: u32) -> String {
    format!("consumed{id}")
}

/// Sends FindCoordinator for `key`, and returns whether a coordinator was found.
pub(super) async fn find(
    connection: &mut Connection,
    key_type: i8,
    key: String,
) -> Result<bool, Lost> {
    let request = FindCoordinatorRequest {
        coordinator_keys: vec![key],
        key_type,
        ..FindCoordinatorRequest::default()
    };
    let answer: FindCoordinatorResponse = connection.ask(6, &request).await?;
    Ok(answer.coordinators.first().is_some_and(|found| found.error_code == 0))
}

/// Fetches and records the stable offsets of these transactional ids' groups. Returns the ids whose
/// offsets are unstable or unavailable.
pub(super) async fn fetch_offsets(
    client: &Client,
    topic: &Topic,
    ids: &[u32],
) -> Result<Vec<u32>, Lost> {
    let mut connection = client.connect().await?;
    let (incarnation, floors) = {
        let history = client.history.borrow();
        let floors: Vec<Option<u32>> =
            ids.iter().map(|id| history.transactions.last_with_offsets(*id)).collect();
        (history.incarnation(), floors)
    };

    let partitions = OffsetFetchRequestTopics {
        name: topic.name.clone(),
        topic_id: topic.id,
        partition_indexes: vec![0],
    };
    let asked = |id: &u32| OffsetFetchRequestGroup {
        group_id: group(*id),
        topics: Some(vec![partitions.clone()]),
        ..OffsetFetchRequestGroup::default()
    };
    let request = OffsetFetchRequest {
        groups: ids.iter().map(asked).collect(),
        require_stable: true,
        ..OffsetFetchRequest::default()
    };

    // The request goes to the first group's coordinator. That broker may be the deposed coordinator
    // of another group, which a real client would not ask again, and whose offsets are stale.
    let coordinators = Vec::from_iter(ids.iter().map(|id| client.coordinator(&group(*id))));
    let answer: OffsetFetchResponse = connection.ask(9, &request).await?;

    let mut unstable = Vec::new();
    for ((id, floor), coordinator) in ids.iter().copied().zip(floors).zip(&coordinators) {
        let found = answer.groups.iter().find(|found| found.group_id == group(id)).and_then(offset);
        match found.filter(|_| *coordinator == coordinators[0]) {
            Some(offset) => {
                let transaction = u32::try_from(offset).ok();
                let fetched = FetchedOffsets { incarnation, id, floor, transaction };
                client.history.borrow_mut().transactions.fetched.push(fetched);
            }
            None => unstable.push(id),
        }
    }

    Ok(unstable)
}

fn offset(group: &OffsetFetchResponseGroup) -> Option<i64> {
    let partition = group.topics.first()?.partitions.first()?;
    let good = group.error_code == 0 && partition.error_code == ErrorCode::None.code();
    good.then_some(partition.committed_offset)
}

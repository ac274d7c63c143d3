//! Recognizes offset resets and transaction aborts by admin tools, for the audit log. They use the
//! same APIs as consumers, producers and coordinators, so only the client id or the group's history
//! distinguishes them.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::offset_commit_request::OffsetCommitRequest;
use headwater_protocol::messages::write_txn_markers_request::WriteTxnMarkersRequest;

use crate::changes::{Audited, Change, ChangeList, Changes, Results};
use crate::requests::{change, of_group, partition};

/// The prefix of the default client id that Java's admin client and Headwater's tools use.
const ADMIN_CLIENT: &str = "adminclient-";
/// The client id suffix of transaction coordinators. Their WriteTxnMarkers requests are not
/// audited.
const COORDINATOR: &str = "-txn-marker-sender";

impl Changes {
    /// Decodes an offset reset or a transaction abort. `None` for ordinary traffic, which is not
    /// decoded.
    #[must_use]
    pub fn of_tool_request(
        api: ApiKey,
        version: i16,
        client_id: &str,
        body: &[u8],
    ) -> Option<Self> {
        match api {
            ApiKey::OffsetCommit if client_id.starts_with(ADMIN_CLIENT) => {
                Self::read::<OffsetCommitRequest>(version, body)
            }
            ApiKey::InitProducerId if client_id.starts_with(ADMIN_CLIENT) => {
                Self::read::<InitProducerIdRequest>(version, body)
            }
            ApiKey::WriteTxnMarkers if !client_id.ends_with(COORDINATOR) => {
                Self::read::<WriteTxnMarkersRequest>(version, body)
            }
            _ => None,
        }
    }

    /// Decodes an OffsetCommit request that no member has sent, unless [`Self::of_tool_request`]
    /// recognizes it. It is a reset if its group has had members, and otherwise the ordinary commit
    /// of a consumer that assigns its own partitions.
    #[must_use]
    pub fn of_possible_reset(
        request: &OffsetCommitRequest,
        version: i16,
        client_id: &str,
        body: &[u8],
    ) -> Option<Self> {
        if request.generation_id_or_member_epoch >= 0 || client_id.starts_with(ADMIN_CLIENT) {
            return None;
        }
        Self::read::<OffsetCommitRequest>(version, body)
    }
}

/// A topic's name, or its id if the name is empty, as in OffsetCommit from version 10.
fn name_or_id(name: &str, id: &impl ToString) -> String {
    if name.is_empty() { id.to_string() } else { name.to_owned() }
}

impl Audited for OffsetCommitRequest {
    fn changes(&self) -> ChangeList {
        let mut changes = ChangeList::default();
        for topic in &self.topics {
            let name = name_or_id(&topic.name, &topic.topic_id);
            changes.extend(topic.partitions.iter().map(|it| {
                let target = format!(" to offset {}", it.committed_offset);
                of_group(&self.group_id, partition(&name, it.partition_index), &target)
            }));
        }
        changes
    }

    fn results(response: Self::Response, results: &mut Results) {
        for topic in &response.topics {
            let name = name_or_id(&topic.name, &topic.topic_id);
            for it in &topic.partitions {
                results.add(partition(&name, it.partition_index), it.error_code);
            }
        }
    }
}

impl Audited for InitProducerIdRequest {
    fn changes(&self) -> ChangeList {
        let ids = self.transactional_id.iter();
        ids.map(|id| change(format!("TRANSACTIONAL_ID {id}"), "fence the producer".to_owned()))
            .collect()
    }
}

fn marker_key(producer_id: i64, topic: &str, index: i32) -> String {
    format!("{producer_id} {}", partition(topic, index))
}

impl Audited for WriteTxnMarkersRequest {
    fn changes(&self) -> ChangeList {
        let mut changes = ChangeList::default();
        for marker in &self.markers {
            let verb = if marker.transaction_result { "commit" } else { "abort" };
            for topic in &marker.topics {
                changes.extend(topic.partition_indexes.iter().map(|index| Change {
                    key: marker_key(marker.producer_id, &topic.name, *index),
                    resource: partition(&topic.name, *index),
                    detail: format!("{verb} the transaction of producer {}", marker.producer_id),
                }));
            }
        }
        changes
    }

    fn results(response: Self::Response, results: &mut Results) {
        for marker in &response.markers {
            for topic in &marker.topics {
                for it in &topic.partitions {
                    results.add(
                        marker_key(marker.producer_id, &topic.name, it.partition_index),
                        it.error_code,
                    );
                }
            }
        }
    }
}

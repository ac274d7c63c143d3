//! The requests and responses of a share group's clients. Times are from the clients' clock.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_share::AcknowledgeType;

/// Identifies a record in the share group's topic by its partition index and offset.
pub(super) type RecordId = (i32, i64);

/// A record that a consumer has received.
#[derive(Clone, Debug)]
pub(super) struct Delivery {
    pub record: RecordId,
    pub key: Vec<u8>,
    /// The scheduled delivery time in the record's header minus the time at which the consumer
    /// received it; negative if it was overdue.
    pub due_in_ms: Option<i64>,
    pub count: i16,
    /// The broker's leader epoch, if it was the same when the fetch was sent and when its response
    /// arrived.
    pub epoch: Option<i32>,
    pub requested: Duration,
    pub received: Duration,
    pub acknowledgement: Option<Acknowledgement>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Acknowledgement {
    pub kind: AcknowledgeType,
    pub sent: Duration,
    /// When the broker confirmed this acknowledgement; `None` if it has not.
    pub confirmed: Option<Duration>,
    /// Whether the share session, the leader epoch and the acquisition lock all stayed valid until
    /// the broker received the acknowledgement.
    pub lock_was_valid: bool,
}

#[derive(Default)]
pub(super) struct ShareHistory {
    /// All deliveries, in order of arrival.
    pub deliveries: Vec<Delivery>,
    /// By partition, the offset below which records may have been deleted.
    pub deleted_before: BTreeMap<i32, i64>,
    /// Descriptions of the responses received in this simulation that a correct broker would never
    /// send.
    pub unexpected: Vec<String>,
    /// The share group's state at the end of the simulation, recorded once the group has no lag.
    pub end: Option<End>,
}

pub(super) struct End {
    /// For each partition, the offset below which the share group has finished all records.
    pub end_offsets: BTreeMap<i32, i64>,
    pub dead_letters: BTreeSet<RecordId>,
}

impl ShareHistory {
    pub(super) fn may_be_deleted(&self, (partition, offset): RecordId) -> bool {
        self.deleted_before.get(&partition).is_some_and(|start| offset < *start)
    }
}

//! What a leader tells its followers beyond Kafka's Fetch response.
//!
//! Both values travel in the tagged field `snapshot_id`. Only the quorum uses that field, so the
//! followers of Apache Kafka ignore it.
//!
//! | the partition's response has | `end_offset` | `epoch` |
//! |---|---|---|
//! | records | [`Partition::expired_to`] | −1 |
//! | CORRUPT_MESSAGE | the end of the damaged offsets | their number |

use std::ops::Range;

use headwater_base::{ErrorCode, Offset};
use headwater_protocol::messages::fetch_response::{PartitionData, SnapshotId};
use headwater_storage::partition::{Partition, PartitionRead};

/// The first Fetch version with tagged fields.
pub(crate) const MIN_VERSION: i16 = 12;

/// The field's value for a follower's `read` at offset `from`.
pub(crate) fn encode(from: Offset, read: &PartitionRead) -> Option<SnapshotId> {
    let partition: &Partition = read.of.as_deref()?;
    match read.error {
        ErrorCode::None if read.slice.is_some() => {
            Some(SnapshotId { end_offset: partition.expired_to(from)?.0, epoch: -1 })
        }
        ErrorCode::CorruptMessage => {
            let Range { start, end } = read.damaged.clone()?;
            let count = i32::try_from(end - start).unwrap_or(i32::MAX);
            Some(SnapshotId { end_offset: start.0 + i64::from(count), epoch: count })
        }
        _ => None,
    }
}

pub(crate) fn expired_to(data: &PartitionData) -> Option<Offset> {
    let offset = data.snapshot_id.end_offset;
    (data.error_code == ErrorCode::None.code() && offset >= 0).then_some(Offset(offset))
}

pub(crate) fn damaged_offsets(data: &PartitionData) -> Option<Range<Offset>> {
    let (end, count) = (data.snapshot_id.end_offset, i64::from(data.snapshot_id.epoch));
    (data.error_code == ErrorCode::CorruptMessage.code() && (1..=end).contains(&count))
        .then(|| Offset(end - count)..Offset(end))
}

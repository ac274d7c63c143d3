//! Removes the topic ids that Headwater's services put into the metadata of committed offsets.

use headwater_client::Uuid;
use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::LogPosition;
use headwater_streams_formats::without_topic_ids;

/// Removes the old topic id from a committed offset's metadata. Otherwise a consumer would treat
/// the restored topic as recreated.
pub(crate) fn portable(offset: i64, metadata: &str, topic_id: Uuid) -> CommittedOffset {
    let committed = CommittedOffset { metadata: metadata.to_owned(), ..offset.into() };
    match LogPosition::from(&committed).topic_id {
        id if id.is_zero() => CommittedOffset {
            metadata: without_topic_ids(metadata).unwrap_or(committed.metadata),
            ..committed
        },
        id if id == topic_id => offset.into(),
        // Reset the committed offset to 0, because it belongs to an earlier topic with the same
        // name.
        _ => 0.into(),
    }
}

//! Groups a source's records by partition, so that the producer takes each group with one lookup,
//! one reservation of memory and one acknowledgement.

use headwater_client::producer::RecordRef;
use headwater_records::partitioner::partition_for_key;

use crate::encoded::{Contents, EncodedRecord};

/// For fewer records of one topic, reading its metadata may cost more than the groups save.
const MIN_RECORDS: usize = 64;

/// Whether consecutive records of one topic are worth grouping, their keys determine their
/// partitions, and no observer needs the offset of each.
pub(super) fn can_group(records: &[EncodedRecord]) -> bool {
    records.len() >= MIN_RECORDS
        && records.iter().all(|record| {
            record.key.is_some() && record.partition.is_none() && record.source_offset.is_none()
        })
}

/// The records of each partition that gets any, in their order, as the default partitioner assigns
/// them. They must have passed [`can_group`].
pub(super) fn by_partition<'a>(
    contents: &'a Contents<'_>,
    records: &'a [EncodedRecord],
    partition_count: usize,
) -> Vec<Vec<RecordRef<'a>>> {
    let mut groups = Vec::new();
    groups.resize_with(partition_count, || Vec::with_capacity(records.len() / partition_count));
    for record in records {
        let record = contents.of(record);
        let key = record.key.expect("only records with keys are grouped");
        let partition = partition_for_key(key, partition_count as i32);
        groups[partition as usize].push(RecordRef { partition: Some(partition), ..record });
    }

    groups.retain(|group| !group.is_empty());
    groups
}

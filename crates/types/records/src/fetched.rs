//! Batches that a replica has fetched from its leader, before they go into its own log.
//!
//! The batches keep the leader's offsets and epochs. A response may end within a batch or be
//! corrupted in transit, so each batch is validated first.

use headwater_base::{LeaderEpoch, Offset};

use crate::batch::{BatchError, batches};

/// The valid prefix of the fetched bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fetched<'a> {
    /// The complete, valid batches of the fetch response.
    pub bytes: &'a [u8],
    /// The log end offset after the batches are appended.
    pub next_offset: Offset,
    /// The leader epoch of the last batch.
    pub last_epoch: LeaderEpoch,
}

/// Why the fetched batches cannot be appended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FetchedError {
    /// A fetched record batch cannot be parsed or fails its checksum.
    #[error("batch after offset {at}: {error}")]
    Batch {
        /// The offset at which the corrupt batch was expected to begin.
        at: Offset,
        /// The parsing or checksum error.
        error: BatchError,
    },
    /// A fetched batch's base offset is out of order with the preceding batches.
    #[error("a batch begins at offset {first} where {expected} was expected")]
    Offset {
        /// The base offset of the out-of-order batch.
        first: Offset,
        /// The offset at which the batch was expected to start.
        expected: Offset,
    },
}

/// Validates the batches that a replica in leader epoch `epoch` fetched from `next_offset`. `None`
/// if there is no complete batch.
///
/// Stops at the first batch of a later epoch: the leader has changed since the request, so the
/// replica must fetch again to learn where its log diverges from the new leader's (KAFKA-18723).
///
/// # Errors
/// If a batch is corrupt or out of order. Any valid batches before it are returned again by the
/// next fetch.
pub fn check_fetched(
    region: &[u8],
    mut next_offset: Offset,
    epoch: LeaderEpoch,
) -> Result<Option<Fetched<'_>>, FetchedError> {
    let mut len = 0;
    let mut last_epoch = None;
    for batch in batches(region) {
        let batch = match batch {
            Ok(batch) => batch,
            Err(BatchError::Truncated { .. }) => break,
            Err(error) => return Err(FetchedError::Batch { at: next_offset, error }),
        };
        if batch.leader_epoch > epoch {
            break;
        }
        batch.verify_crc().map_err(|error| FetchedError::Batch { at: next_offset, error })?;
        // Reject offsets that go backwards. The first batch may start before the fetch offset, and
        // gaps are allowed because compaction leaves them.
        let overlaps = len == 0 && batch.last_offset() >= next_offset;
        if batch.last_offset_delta < 0 || (batch.base_offset < next_offset && !overlaps) {
            return Err(FetchedError::Offset { first: batch.base_offset, expected: next_offset });
        }
        len += batch.size();
        next_offset = batch.next_offset();
        last_epoch = Some(batch.leader_epoch);
    }
    Ok(last_epoch.map(|last_epoch| Fetched { bytes: &region[..len], next_offset, last_epoch }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{BatchBuilder, BatchOptions, patch};

    fn batch(base: i64, epoch: i32, records: usize) -> Vec<u8> {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        for _ in 0..records {
            builder.append(7, None, Some(b"value"), &[]);
        }
        let mut bytes = builder.build();
        patch::set_base_offset(&mut bytes, Offset(base));
        patch::set_leader_epoch(&mut bytes, LeaderEpoch(epoch));
        bytes
    }

    fn check(
        region: &[u8],
        from: i64,
        epoch: i32,
    ) -> Result<Option<(usize, i64, i32)>, FetchedError> {
        let found = check_fetched(region, Offset(from), LeaderEpoch(epoch))?;
        Ok(found.map(|found| (found.bytes.len(), found.next_offset.0, found.last_epoch.0)))
    }

    #[test]
    fn whole_batches_are_taken_up_to_a_torn_one_or_a_later_epoch() {
        let (first, second, third) = (batch(5, 1, 2), batch(7, 2, 3), batch(10, 3, 1));
        let region = [first.as_slice(), &second, &third].concat();
        let two = first.len() + second.len();
        assert_eq!(check(&region, 5, 3), Ok(Some((region.len(), 11, 3))));
        assert_eq!(check(&region, 5, 2), Ok(Some((two, 10, 2))));
        assert_eq!(check(&region[..region.len() - 1], 5, 3), Ok(Some((two, 10, 2))));
        assert_eq!(
            check(&region, 6, 3),
            Ok(Some((region.len(), 11, 3))),
            "the answer begins with a whole batch"
        );
        assert_eq!(check(&region, 5, 0), Ok(None));
        assert_eq!(check(&first[..20], 5, 3), Ok(None));
        assert_eq!(check(&[], 5, 3), Ok(None));
    }

    #[test]
    fn damage_and_disorder_are_refused() {
        let (first, second) = (batch(5, 1, 2), batch(7, 1, 3));
        let mut flipped = [first.as_slice(), &second].concat();
        let last = flipped.len() - 1;
        flipped[last] ^= 1;
        assert!(matches!(check(&flipped, 5, 1), Err(FetchedError::Batch { at: Offset(7), .. })));
        let twice = [first.as_slice(), &first].concat();
        assert_eq!(
            check(&twice, 5, 1),
            Err(FetchedError::Offset { first: Offset(5), expected: Offset(7) })
        );
        assert_eq!(
            check(&first, 9, 1),
            Err(FetchedError::Offset { first: Offset(5), expected: Offset(9) })
        );
    }
}

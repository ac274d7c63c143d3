//! The `.snapshot` files: version 1 of `ProducerSnapshot`, with a CRC-32C over the entries.

use headwater_base::{Offset, ProducerEpoch, ProducerId};
use headwater_records::crc32c;

use super::entry::{BatchMetadata, ProducerEntry};

const VERSION: i16 = 1;
const ENTRIES_AT: usize = 6;
const ENTRY_SIZE: usize = 46;

/// Why a snapshot cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// The file's length does not match its entries.
    #[error("a length of {0} bytes does not fit the entries")]
    Length(usize),
    /// The producer snapshot's format version is not 1, the only supported one.
    #[error("unknown version {0}")]
    Version(i16),
    /// The checksum does not match.
    #[error("stored checksum is {stored:#010x}, computed {computed:#010x}")]
    Crc {
        /// The checksum stored in the file.
        stored: u32,
        /// The checksum computed from the entries.
        computed: u32,
    },
}

/// Encodes a producer state snapshot. The format stores only the newest batch of each producer.
pub fn encode<'a>(
    producers: impl ExactSizeIterator<Item = (ProducerId, &'a ProducerEntry)>,
) -> Vec<u8> {
    let mut out = Vec::with_capacity(ENTRIES_AT + 4 + producers.len() * ENTRY_SIZE);
    out.extend(VERSION.to_be_bytes());
    out.extend([0; 4]);
    out.extend((producers.len() as i32).to_be_bytes());
    for (id, entry) in producers {
        let batch = entry.last_batch();
        out.extend(id.0.to_be_bytes());
        out.extend(entry.epoch.0.to_be_bytes());
        out.extend(entry.last_sequence().to_be_bytes());
        out.extend(batch.map_or(-1, |batch| batch.last_offset.0).to_be_bytes());
        out.extend(batch.map_or(0, |batch| batch.offset_delta).to_be_bytes());
        out.extend(entry.idle_since_ms().to_be_bytes());
        out.extend(entry.coordinator_epoch.to_be_bytes());
        out.extend(entry.transaction_first_offset.map_or(-1, |offset| offset.0).to_be_bytes());
    }
    let crc = crc32c(&out[ENTRIES_AT..]);
    out[2..ENTRIES_AT].copy_from_slice(&crc.to_be_bytes());
    out
}

/// Removes and returns the first `N` bytes. Panics if there are fewer, so the caller must check the
/// length.
fn take<const N: usize>(bytes: &mut &[u8]) -> [u8; N] {
    let (head, rest) = bytes.split_first_chunk::<N>().expect("the length was checked");
    *bytes = rest;
    *head
}

/// Reads a snapshot.
///
/// # Errors
/// See [`SnapshotError`].
pub fn decode(bytes: &[u8]) -> Result<Vec<(ProducerId, ProducerEntry)>, SnapshotError> {
    if bytes.len() < ENTRIES_AT + 4 {
        return Err(SnapshotError::Length(bytes.len()));
    }
    let mut rest = bytes;
    let version = i16::from_be_bytes(take(&mut rest));
    if version != VERSION {
        return Err(SnapshotError::Version(version));
    }
    let stored = u32::from_be_bytes(take(&mut rest));
    let computed = crc32c(&bytes[ENTRIES_AT..]);
    if stored != computed {
        return Err(SnapshotError::Crc { stored, computed });
    }
    let count = i32::from_be_bytes(take(&mut rest));
    if usize::try_from(count).ok().and_then(|count| count.checked_mul(ENTRY_SIZE))
        != Some(rest.len())
    {
        return Err(SnapshotError::Length(bytes.len()));
    }
    Ok((0..count).map(|_| decode_entry(&mut rest)).collect())
}

fn decode_entry(rest: &mut &[u8]) -> (ProducerId, ProducerEntry) {
    let id = ProducerId(i64::from_be_bytes(take(rest)));
    let epoch = ProducerEpoch(i16::from_be_bytes(take(rest)));
    let last_sequence = i32::from_be_bytes(take(rest));
    let last_offset = Offset(i64::from_be_bytes(take(rest)));
    let offset_delta = i32::from_be_bytes(take(rest));
    let timestamp = i64::from_be_bytes(take(rest));
    let coordinator_epoch = i32::from_be_bytes(take(rest));
    let transaction = i64::from_be_bytes(take(rest));
    let mut entry = ProducerEntry { epoch, ..ProducerEntry::default() };
    if last_offset.0 >= 0 {
        entry.add_batch(
            epoch,
            BatchMetadata { last_sequence, last_offset, offset_delta, timestamp },
        );
    }
    entry.last_timestamp = timestamp;
    entry.coordinator_epoch = coordinator_epoch;
    entry.set_incomplete();
    entry.transaction_first_offset = (transaction >= 0).then_some(Offset(transaction));
    (id, entry)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trip_and_d11_garbage() {
        let mut some = ProducerEntry { coordinator_epoch: 4, ..ProducerEntry::default() };
        let batch = BatchMetadata {
            last_sequence: 9,
            last_offset: Offset(99),
            offset_delta: 9,
            timestamp: 1_000,
        };
        some.add_batch(ProducerEpoch(2), batch);
        some.transaction_first_offset = Some(Offset(80));
        let none = ProducerEntry {
            epoch: ProducerEpoch(1),
            last_timestamp: 5,
            ..ProducerEntry::default()
        };
        let mut producers = vec![(ProducerId(7), some), (ProducerId(8), none)];
        producers.iter_mut().for_each(|(_, entry)| entry.set_incomplete());

        let bytes = encode(producers.iter().map(|(id, entry)| (*id, entry)));
        assert_eq!(decode(&bytes), Ok(producers));

        for cut in 0..bytes.len() {
            assert!(decode(&bytes[..cut]).is_err(), "cut at {cut}");
        }

        for at in 0..bytes.len() {
            let mut flipped = bytes.clone();
            flipped[at] ^= 0x10;
            assert!(decode(&flipped).is_err(), "flipped at {at}");
        }

        let mut longer = bytes;
        longer.push(0);
        assert!(decode(&longer).is_err());
    }
}

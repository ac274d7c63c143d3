//! The default partitioners of the common Kafka clients.

use crc_fast::{CrcAlgorithm, checksum};
use headwater_records::partitioner::murmur2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Partitioner {
    /// The default of the Java client and of Headwater's.
    Murmur2,
    /// The default of librdkafka, and so of kcat and Confluent's other clients.
    Crc32,
    /// The default of Sarama.
    Fnv1a,
}

impl Partitioner {
    pub const ALL: [Self; 3] = [Self::Murmur2, Self::Crc32, Self::Fnv1a];

    pub fn name(self) -> &'static str {
        match self {
            Self::Murmur2 => "murmur2",
            Self::Crc32 => "crc32",
            Self::Fnv1a => "fnv1a",
        }
    }

    /// The partition of a key among `partition_count`, which is positive.
    pub fn partition(self, key: &[u8], partition_count: i32) -> i32 {
        (self.hash(key) % partition_count.unsigned_abs()) as i32
    }

    pub(crate) fn hash(self, key: &[u8]) -> u32 {
        match self {
            Self::Murmur2 => (murmur2(key) & i32::MAX).unsigned_abs(),
            Self::Crc32 => checksum(CrcAlgorithm::Crc32IsoHdlc, key) as u32,
            // Sarama takes the absolute value, where Java clears the sign bit.
            Self::Fnv1a => fnv1a(key).cast_signed().unsigned_abs(),
        }
    }
}

/// A key's hash by each partitioner. It stands for the key, which may be large.
pub(crate) type Fingerprint = [u32; Partitioner::ALL.len()];

pub(crate) fn fingerprint(key: &[u8]) -> Fingerprint {
    Partitioner::ALL.map(|it| it.hash(key))
}

fn fnv1a(bytes: &[u8]) -> u32 {
    const OFFSET_BASIS: u32 = 0x811c_9dc5;
    const PRIME: u32 = 0x0100_0193;

    bytes.iter().fold(OFFSET_BASIS, |hash, byte| (hash ^ u32::from(*byte)).wrapping_mul(PRIME))
}

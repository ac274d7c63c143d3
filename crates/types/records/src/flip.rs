//! Determines whether a corrupt record batch differs from a valid one by only a single flipped bit.
//!
//! Zeroed sectors do not prove that a write was lost, because a valid record can contain as many
//! zeros. If a batch is intact except for one bit, the cause is a bit flip and not a lost write.

use headwater_base::Offset;

use crate::checksum::{crc32c, is_one_bit};
use crate::header::{HEADER_SIZE, LOG_OVERHEAD, at};

/// Whether flipping at most one bit would make `bytes` one valid batch with a base offset of at
/// least `expected`.
#[must_use]
pub fn is_flipped_bit(bytes: &[u8], expected: Offset) -> bool {
    if bytes.len() < HEADER_SIZE {
        return false;
    }
    let word = |at: usize| bytes[at..].first_chunk().map_or(0, |word| u32::from_be_bytes(*word));
    let offset = u64::from(word(at::BASE_OFFSET)) << 32 | u64::from(word(at::BASE_OFFSET + 4));
    let fits = |offset: u64| {
        (0..=i64::from(i32::MAX)).contains(&(offset.cast_signed().wrapping_sub(expected.0)))
    };
    let in_offset = match fits(offset) {
        true => 0,
        false if (0..64).any(|bit| fits(offset ^ 1 << bit)) => 1,
        false => return false,
    };
    // Check the fields that the CRC does not cover, except the leader epoch, which can have any
    // value.
    let in_length = (word(at::BATCH_LENGTH) ^ (bytes.len() - LOG_OVERHEAD) as u32).count_ones();
    let in_magic = (bytes[at::MAGIC] ^ 2).count_ones();
    let before = in_offset + in_length + in_magic;
    if before > 1 {
        return false;
    }
    let covered = &bytes[at::ATTRIBUTES..];
    let difference = word(at::CRC) ^ crc32c(covered);
    difference == 0 || (before == 0 && is_one_bit(difference, covered.len()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builder::{BatchBuilder, BatchOptions};

    #[test]
    fn single_bit_flips_are_recognized_and_double_flips_are_not() {
        let mut builder =
            BatchBuilder::new(BatchOptions { base_offset: Offset(70), ..BatchOptions::default() });
        builder.append(1_000, Some(b"key"), Some(&[0; 9]), &[]);
        let whole = builder.build();
        for bit in 0..whole.len() * 8 {
            let mut flipped = whole.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(is_flipped_bit(&flipped, Offset(70)), "bit {bit}");
            let epoch = |bit: usize| (at::LEADER_EPOCH..at::MAGIC).contains(&(bit / 8));
            for other in
                (0..whole.len() * 8).step_by(29).filter(|other| *other != bit && !epoch(*other))
            {
                let mut twice = flipped.clone();
                twice[other / 8] ^= 1 << (other % 8);
                // Two flipped bits may be mistaken for one if either of them only increases the
                // base offset, because a higher base offset is still valid.
                let grows = bit.max(other) < 64 || (bit.min(other) < 64 && fits(&twice));
                assert!(
                    epoch(bit) || grows || !is_flipped_bit(&twice, Offset(70)),
                    "bits {bit} and {other}"
                );
            }
        }
        assert!(!is_flipped_bit(&[0; 200], Offset(70)));
        assert!(!is_flipped_bit(&whole[..60], Offset(70)));
    }

    fn fits(bytes: &[u8]) -> bool {
        bytes[..4] == [0; 4] && bytes[4] < 0x80 && bytes[4..8] >= [0, 0, 0, 70][..]
    }
}

//! CRC-32C (Castagnoli), the checksum of a record batch, and CRC-32, that of the old formats.

use crc_fast::{CrcAlgorithm, checksum};

/// CRC-32C of `bytes`, as `java.util.zip.CRC32C` computes it.
#[must_use]
pub fn crc32c(bytes: &[u8]) -> u32 {
    checksum(CrcAlgorithm::Crc32Iscsi, bytes) as u32
}

/// CRC-32 of `bytes`, as `java.util.zip.CRC32` computes it.
pub(crate) fn crc32(bytes: &[u8]) -> u32 {
    checksum(CrcAlgorithm::Crc32IsoHdlc, bytes) as u32
}

/// Whether a CRC-32C mismatch could be caused by a single flipped bit, either in the `length` bytes
/// of data or in the stored checksum. `difference` is the XOR of the stored and computed checksums.
pub(crate) fn is_one_bit(difference: u32, length: usize) -> bool {
    const POLYNOMIAL: u32 = 0x82F6_3B78;
    // Compute the CRC difference that flipping each bit would cause, starting with the last bit.
    // Each earlier bit takes one more CRC step.
    let mut of_bit = POLYNOMIAL;
    let mut is_next = || {
        let found = of_bit == difference;
        of_bit = of_bit >> 1 ^ (POLYNOMIAL & (of_bit & 1).wrapping_neg());
        found
    };
    difference.count_ones() == 1 || (0..length * 8).any(|_| is_next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_values() {
        assert_eq!(crc32(b"123456789"), 0xCBF4_3926);
        assert_eq!(crc32c(b""), 0);
        assert_eq!(crc32c(b"123456789"), 0xE306_9283);
        // Test vectors from RFC 3720, appendix B.4.
        assert_eq!(crc32c(&[0; 32]), 0x8A91_36AA);
        assert_eq!(crc32c(&[0xFF; 32]), 0x62A8_AB43);
    }
}

//! The SplitMix64 random number generator. Its state is stored in source offsets to resume the same
//! sequence after a restart, so the algorithm must not change.

use std::ops::Range;

pub(crate) struct Random(pub u64);

impl Random {
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A random integer in `range`, which must not be empty.
    pub fn integer(&mut self, range: &Range<i64>) -> i64 {
        range.start.wrapping_add_unsigned(self.next_u64() % range.end.abs_diff(range.start))
    }

    /// A random number that is at least 0 and less than 1.
    pub fn fraction(&mut self) -> f64 {
        (self.next_u64() >> (u64::BITS - f64::MANTISSA_DIGITS)) as f64
            / (1_u64 << f64::MANTISSA_DIGITS) as f64
    }

    pub fn index(&mut self, count: usize) -> usize {
        self.integer(&(0..count as i64)) as usize
    }
}

//! Seeds, and random numbers that a seed reproduces.

use std::ops::Range;

/// How many seeds a seeded test runs: `HEADWATER_SEEDS`, by default `count`.
pub fn seed_count(count: u64) -> u64 {
    std::env::var("HEADWATER_SEEDS")
        .map_or(count, |text| text.parse().expect("HEADWATER_SEEDS is a number"))
}

/// The random seeds that a randomized test runs, [`seed_count`] of them from
/// `HEADWATER_FIRST_SEED`, by default 0.
pub fn seeds(count: u64) -> Range<u64> {
    let first = std::env::var("HEADWATER_FIRST_SEED")
        .map_or(0, |text| text.parse().expect("HEADWATER_FIRST_SEED is a number"));

    first..first + seed_count(count)
}

/// A SplitMix64 generator.
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// A number from 0 to `end - 1`.
    pub fn below(&mut self, end: usize) -> usize {
        (self.next_u64() % end as u64) as usize
    }

    pub fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

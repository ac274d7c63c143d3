//! A seeded random number generator (SplitMix64), so that a failure can be reproduced from its
//! message.

/// A stream of numbers from one seed.
pub struct Random(u64);

impl Random {
    /// A random number generator seeded by a message name, version and test round.
    pub fn of(name: &str, version: i16, round: u64) -> Self {
        let name = name.bytes().fold(0xcbf2_9ce4_8422_2325u64, |h, b| {
            (h ^ u64::from(b)).wrapping_mul(0x0100_0000_01b3)
        });
        let mut random = Self(name ^ (round << 16) ^ version as u64);
        random.next();
        random
    }

    /// The next 64 random bits.
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// A random number below `limit`.
    pub fn below(&mut self, limit: usize) -> usize {
        (self.next() % limit.max(1) as u64) as usize
    }

    /// Returns true with a probability of 1 in `n`.
    pub fn one_in(&mut self, n: usize) -> bool {
        self.below(n) == 0
    }
}

/// How many rounds a test runs: `HEADWATER_SEEDS`, or `quick`.
pub fn rounds(quick: u64) -> u64 {
    headwater_testkit::seed_count(quick)
}

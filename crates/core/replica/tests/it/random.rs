//! A seeded random number generator.

use std::collections::BTreeSet;

use headwater_base::NodeId;

pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1)
    }

    pub fn below(&mut self, bound: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 % bound as u64) as usize
    }

    pub fn of(&mut self, nodes: &BTreeSet<NodeId>) -> NodeId {
        *nodes.iter().nth(self.below(nodes.len())).expect("not empty")
    }
}

//! `java.util.Random`: the same numbers from the same seed.

#[derive(Clone, Debug)]
pub struct JavaRandom(u64);

const FACTOR: u64 = 0x5_DEEC_E66D;
const MASK: u64 = (1 << 48) - 1;

impl JavaRandom {
    pub fn new(seed: i64) -> Self {
        Self((seed.cast_unsigned() ^ FACTOR) & MASK)
    }

    fn next(&mut self, bits: u32) -> i32 {
        self.0 = (self.0.wrapping_mul(FACTOR) + 0xB) & MASK;
        ((self.0 >> (48 - bits)) as u32).cast_signed()
    }

    /// A random integer from 0 to `bound - 1`, like Java's `Random.nextInt(bound)`. `bound` must be
    /// positive.
    pub fn next_int(&mut self, bound: i32) -> i32 {
        if bound & (bound - 1) == 0 {
            return ((i64::from(bound) * i64::from(self.next(31))) >> 31) as i32;
        }
        loop {
            let bits = self.next(31);
            let value = bits % bound;
            if bits.wrapping_sub(value).wrapping_add(bound - 1) >= 0 {
                return value;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::JavaRandom;

    #[test]
    fn the_sequence_matches_java() {
        // The expected values come from Java's `new Random(0)`: ten calls of `nextInt(26)`, then
        // `nextInt(16)`.
        let mut random = JavaRandom::new(0);
        let drawn: Vec<i32> = (0..10).map(|_| random.next_int(26)).collect();
        assert_eq!((drawn, random.next_int(16)), (EXPECTED.to_vec(), 5));
    }

    const EXPECTED: [i32; 10] = [18, 18, 23, 21, 13, 9, 7, 15, 3, 16];
}

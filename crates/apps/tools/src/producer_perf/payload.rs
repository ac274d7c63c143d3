//! Generates record payloads.

use crate::console::{Console, Thrown};

/// Where payloads come from.
pub enum Payload {
    /// Random capital letters.
    Random(usize),
    /// Each record's payload is chosen at random from this list.
    OneOf(Vec<Vec<u8>>),
    /// The payload is the record's sequence number as decimal text.
    Number,
}

/// Java's `SplittableRandom`, so that the payloads equal Kafka's.
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    fn next(&mut self) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 33)).wrapping_mul(0x62a9_d9ed_7997_05f5);
        ((mixed ^ (mixed >> 28)).wrapping_mul(0xcb24_d0a5_c88c_35b3) >> 32) as u32
    }

    /// A random number below `bound`, which must be at least 1.
    #[inline]
    pub fn below(&mut self, bound: u32) -> u32 {
        let drawn = self.next();
        if bound.is_power_of_two() {
            return drawn & (bound - 1);
        }
        let mut half = drawn >> 1;
        loop {
            let rest = half % bound;
            // Reject values in the last, incomplete range to avoid modulo bias.
            if half - rest <= (u32::MAX >> 1) - (bound - 1) {
                return rest;
            }
            half = self.next() >> 1;
        }
    }

    /// The letter of `below(26)`, with one multiplication instead of a division.
    #[inline]
    fn letter(&mut self) -> u8 {
        /// The start of the last, incomplete range.
        const REJECTED: u32 = (1 << 31) / 26 * 26;
        loop {
            let half = self.next() >> 1;
            if half < REJECTED {
                return LETTERS[fraction_of_26(half)];
            }
        }
    }

    fn fill_with_letters(&mut self, out: &mut [u8]) {
        // A copy stays in a register, and the loop over a chunk is unrolled.
        let mut random = Self(self.0);
        let (chunks, rest) = out.as_chunks_mut::<4>();
        for chunk in chunks {
            chunk.fill_with(|| random.letter());
        }
        rest.fill_with(|| random.letter());
        *self = random;
    }
}

/// The first eight bits of the fractional part of `number / 26`, which identify the remainder.
const fn fraction_of_26(number: u32) -> usize {
    ((number as u64).wrapping_mul(u64::MAX / 26 + 1) >> 56) as usize
}

/// The letter for each result of [`fraction_of_26`].
static LETTERS: [u8; 256] = {
    let mut letters = [0; 256];
    let mut rest = 0;
    while rest < 26 {
        letters[fraction_of_26(rest)] = b'A' + rest as u8;
        rest += 1;
    }
    letters
};

impl Payload {
    /// Appends the payload of the record `number`.
    pub fn append(&self, number: u64, random: &mut Random, out: &mut Vec<u8>) {
        match self {
            Self::Random(size) => {
                let start = out.len();
                out.resize(start + size, 0);
                random.fill_with_letters(&mut out[start..]);
            }
            Self::OneOf(payloads) => {
                let count = u32::try_from(payloads.len()).unwrap_or(u32::MAX);
                out.extend_from_slice(&payloads[random.below(count.max(1)) as usize]);
            }
            Self::Number => out.extend_from_slice(number.to_string().as_bytes()),
        }
    }
}

/// Reads a payload file and splits it into payloads at the delimiter.
pub fn read(path: &str, delimiter: &str, console: &mut Console) -> Result<Vec<Vec<u8>>, Thrown> {
    let absolute =
        std::path::absolute(path).map_or_else(|_| path.to_owned(), |it| it.display().to_string());
    console.line(format!("Reading payloads from: {absolute}"));
    let bytes = std::fs::read(path).unwrap_or_default();
    if bytes.is_empty() {
        return Err(Thrown::illegal_argument("File does not exist or empty file provided."));
    }
    let text = String::from_utf8_lossy(&bytes);
    let payloads = split(&text, delimiter);
    console.line(format!("Number of records read: {}", payloads.len()));
    Ok(payloads)
}

/// Splits like Java's `Scanner`: a leading or trailing delimiter yields no empty payload.
fn split(text: &str, delimiter: &str) -> Vec<Vec<u8>> {
    if delimiter.is_empty() {
        return text.chars().map(|letter| letter.to_string().into_bytes()).collect();
    }
    let text = text.strip_prefix(delimiter).unwrap_or(text);
    let text = text.strip_suffix(delimiter).unwrap_or(text);
    if text.is_empty() {
        return Vec::new();
    }
    text.split(delimiter).map(|part| part.as_bytes().to_vec()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_payloads_match_java() {
        let mut payload = Vec::new();
        Payload::Random(20).append(0, &mut Random::new(0), &mut payload);
        assert_eq!(String::from_utf8_lossy(&payload), "YQHHNEBSEPDNSEIFGAMS");
    }

    #[test]
    fn a_draw_in_the_incomplete_range_is_rejected() {
        let seed = 0x715b_1bdd_7fbd_dceb;
        let mut draws = Random::new(seed);
        assert_eq!(draws.next(), u32::MAX);

        let rest = (draws.next() >> 1) % 26;
        assert_eq!(Random::new(seed).below(26), rest);
        assert_eq!(Random::new(seed).letter(), b'A' + rest as u8);
    }

    #[test]
    fn the_fraction_identifies_the_remainder_of_small_and_large_draws() {
        for half in (0..1000).chain((1 << 31) - 1000..1 << 31) {
            assert_eq!(LETTERS[fraction_of_26(half)], b'A' + (half % 26) as u8, "{half}");
        }
    }

    #[test]
    fn payloads_between_delimiters() {
        let texts = |text: &str| {
            split(text, "\n")
                .into_iter()
                .map(|it| String::from_utf8_lossy(&it).into_owned())
                .collect::<Vec<_>>()
        };
        assert_eq!(texts("a\nb\n"), ["a", "b"]);
        assert_eq!(texts("\na\n\nb"), ["a", "", "b"]);
        assert!(texts("\n").is_empty());
    }
}

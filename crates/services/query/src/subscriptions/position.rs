//! The decimal number with which a client names a state of a relation.
//!
//! | Partitions | Its digits, from the left |
//! | --- | --- |
//! | one | the end offset, the signature, 0 |
//! | several | the sum of all end offsets plus 1, each of them but the first with as many digits as that, that number of digits (2), the signature, 2 |
//!
//! So a later state has a greater number. That of a mark is greater by 1.

use std::fmt::Write as _;
use std::sync::Arc;

/// With up to 13 digits for one offset, Python's decimals subtract from a position without rounding.
const SIGNATURE_DIGITS: usize = 14;
/// A position then has at most [`MAX_DIGITS`].
pub(super) const MAX_PARTITIONS: usize = 200;
pub(super) const MAX_DIGITS: u32 = 3_900;

/// A committed state of a relation.
#[derive(Clone, PartialEq)]
pub(super) struct Point {
    pub topic_id: [u8; 16],
    /// The end offset of each partition.
    pub ends: Arc<[i64]>,
    /// That of a table's rows, or 0 for a stream.
    pub digest: u64,
}

impl Point {
    /// A partition that was added later was empty.
    pub(super) fn end(&self, partition: usize) -> i64 {
        self.ends.get(partition).copied().unwrap_or(0)
    }

    /// Whether the state has all records before `ends`.
    pub(super) fn includes(&self, ends: &[i64]) -> bool {
        ends.len() <= self.ends.len() && ends.iter().zip(&*self.ends).all(|(end, own)| end <= own)
    }
}

/// The default is that of no state.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Position(String);

impl Position {
    pub(super) fn new(ends: &[i64], signature: u64) -> Position {
        let signature = signature % 10_u64.pow(SIGNATURE_DIGITS as u32);
        if let [end] = ends {
            let number = *end as u128 * 10_u128.pow(SIGNATURE_DIGITS as u32) + signature as u128;
            return Position((number * 10).to_string());
        }

        let mut digits = ends.iter().fold(1_i64, |sum, end| sum.saturating_add(*end)).to_string();
        let width = digits.len();
        ends[1..].iter().for_each(|end| _ = write!(digits, "{end:0width$}"));
        _ = write!(digits, "{width:02}{signature:0SIGNATURE_DIGITS$}2");
        Position(digits)
    }

    /// Accepts the number of a mark, and that of the changes before it.
    pub(super) fn parse(text: &str) -> Option<Position> {
        let (last, rest) = text.trim().as_bytes().split_last()?;
        let digits = rest.iter().skip_while(|it| **it == b'0').copied().chain([last & !1]);
        let digits = String::from_iter(digits.map(char::from));
        digits.bytes().all(|it| it.is_ascii_digit()).then_some(Position(digits))
    }

    /// The end offsets that the position claims, which only its signature proves.
    pub(super) fn ends(&self) -> Option<Arc<[i64]>> {
        let offsets = &self.0[..self.0.len().saturating_sub(SIGNATURE_DIGITS + 1)];
        if self.0.ends_with('0') {
            return Some([if offsets.is_empty() { 0 } else { offsets.parse().ok()? }].into());
        }

        let (offsets, width) = offsets.split_at(offsets.len().checked_sub(2)?);
        let width = width.parse().ok().filter(|width| *width > 0)?;
        let number = |digits| std::str::from_utf8(digits).ok()?.parse::<i64>().ok();
        let mut ends = offsets.as_bytes().chunks(width).map(number).collect::<Option<Vec<_>>>()?;

        let (first, others) = ends.split_first_mut()?;
        *first = others.iter().try_fold(*first - 1, |rest, end| rest.checked_sub(*end))?;
        (*first >= 0).then(|| ends.into())
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// The number of the mark, which exceeds that of the changes as it does in Materialize.
    pub(crate) fn mark(&self) -> String {
        let mut digits = self.0.clone();
        let last = digits.pop().map_or(b'0', |it| it as u8);
        digits.push(char::from(last | 1));
        digits
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn a_position_has_its_offsets_and_grows_with_them() {
        assert_eq!(Position::new(&[7], 5).mark(), "7000000000000051");
        assert_eq!(Position::new(&[7, 0, 4], 5).mark(), "12000402000000000000053");
        let longest = Position::new(&[i64::MAX; MAX_PARTITIONS], u64::MAX);
        assert!(longest.as_str().len() <= MAX_DIGITS as usize);

        for seed in seeds(100) {
            let (mut random, mut ends) = (Random::new(seed), vec![0; 1 + seed as usize % 3]);
            let mut last = (0, String::new());
            for _ in 0..30 {
                let position = Position::new(&ends, random.below(1 << 50) as u64);
                assert_eq!(position.ends().as_deref(), Some(&ends[..]), "seed {seed}");
                assert_eq!(Position::parse(&position.mark()).as_ref(), Some(&position));

                let order = (position.as_str().len(), position.as_str().to_owned());
                assert!(order > last, "seed {seed}");
                last = order;

                let (index, bits) = (random.below(ends.len()), random.below(40));
                match random.one_in(10) {
                    true => ends.push(0),
                    false => ends[index] += 1 << bits,
                }
            }
        }
    }

    #[test]
    fn any_number_is_read_and_no_other_text() {
        assert!(
            ["", "-1", "1.5", "1e5", "1é", "1:"].iter().all(|it| Position::parse(it).is_none())
        );
        for seed in seeds(1_000) {
            let mut random = Random::new(seed);
            let digits = (0..=seed % 70).map(|_| ['0', '1', '2', '9'][random.below(4)]);
            let ends = Position::parse(&String::from_iter(digits)).unwrap().ends();
            assert!(ends.unwrap_or_default().iter().all(|end| *end >= 0), "seed {seed}");
        }
    }
}
